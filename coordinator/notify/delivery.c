#include "delivery.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/backoff.h"
#include "base/json.h"
#include "base/text.h"

#define PAGE_BEGINS_WITHIN 1024 /* bytes */
#define SECRET_STRETCH 6        /* so many equal bytes are hardly chance */
#define FIRST_DELAY_MS 1000
#define LONGEST_DELAY_MS 60000

enum delivery_result delivery_judge(const struct http_response *response) {
    long status = response->status;
    if (response->error.code != ERROR_OK) {
        /* Only SMTP reports a status together with an error. */
        return status / 100 == 5 ? DELIVERY_REFUSED : DELIVERY_AGAIN;
    }
    if (status / 100 == 2) {
        return DELIVERY_DONE;
    }
    return status / 100 == 4 && status != 408 && status != 420 && status != 429 ? DELIVERY_REFUSED
                                                                                : DELIVERY_AGAIN;
}

/* The body without blanks around it, and without a byte order mark. */
static const char *trim_body(const struct http_response *response, size_t *ret_size) {
    const char *body = response->body;
    size_t size = response->body_size_bytes;
    while (size > 0 && strchr(" \t\r\n\xef\xbb\xbf", body[0]) != NULL) {
        body++;
        size--;
    }
    while (size > 0 && strchr(" \t\r\n", body[size - 1]) != NULL) {
        size--;
    }
    *ret_size = size;
    return body;
}

static bool is_web_page(const char *body, size_t size) {
    static const char *const tags[] = {"<!doctype html", "<html",  "<head>", "<body ",
                                       "<title>",        "<form ", "<meta ", "<script"};
    for (size_t at = 0; at < size && at < PAGE_BEGINS_WITHIN && body[0] == '<'; at++) {
        for (size_t i = 0; i < ARRAY_LENGTH(tags); i++) {
            size_t length = strlen(tags[i]);
            if (length <= size - at && strncasecmp(body + at, tags[i], length) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* Services that imitate the API of Slack or PagerDuty report their success in JSON. */
static bool says_success(const json_t *answer) {
    return json_is_true(json_object_get(answer, "ok")) ||
           json_is_true(json_object_get(answer, "success")) ||
           text_equal(json_member_text(answer, "status"), "success");
}

/* Returns why the answer doesn't prove a delivery, or NULL if it does. */
static const char *missing_proof(long status, const char *body, size_t size,
                                 enum delivery_proof proof) {
    json_t *answer = size == 0 ? NULL : json_loadb(body, size, 0, NULL);
    const char *missing = NULL;
    if (proof == PROOF_SLACK && !(size == 2 && memcmp(body, "ok", 2) == 0) &&
        !says_success(answer)) {
        missing = "the answer isn't Slack's `ok`; check the URL";
    } else if (proof == PROOF_PAGERDUTY && status != 202 && !says_success(answer)) {
        missing = "the answer isn't PagerDuty's 202; check the URL";
    } else if ((proof == PROOF_LIST && !json_is_array(answer)) ||
               (proof == PROOF_INCIDENT && !json_is_string(json_object_get(answer, "id")))) {
        missing = "the answer isn't Statuspage's; check `server`";
    }
    json_decref(answer);
    return missing;
}

enum delivery_result delivery_prove(const struct http_response *response, enum delivery_proof proof,
                                    const char **ret_why) {
    enum delivery_result result = delivery_judge(response);
    *ret_why = NULL;
    if (result != DELIVERY_DONE) {
        return result;
    }
    size_t size;
    const char *body = trim_body(response, &size);
    bool is_page = is_web_page(body, size);
    *ret_why = is_page ? "a web page answers, perhaps to sign in; check the URL and the proxy"
                       : missing_proof(response->status, body, size, proof);
    /* After a 2xx answer without proof, retry only if the retry can't show the message twice. An
     * unknown service may have taken the message, and would show each repeat. A retry is safe for
     * Statuspage, whose incidents are read first. It is also safe if a web page answered in place
     * of Slack or PagerDuty, which never do that. */
    bool is_repeat_harmless =
        proof == PROOF_LIST || proof == PROOF_INCIDENT || (is_page && proof != PROOF_WEBHOOK);
    return *ret_why == NULL     ? DELIVERY_DONE
           : is_repeat_harmless ? DELIVERY_AGAIN
                                : DELIVERY_REFUSED;
}

void delivery_quote(const struct http_response *response, const char *secret,
                    char ret[DELIVERY_QUOTE_SIZE]) {
    size_t size;
    const char *body = trim_body(response, &size);
    size_t length = is_web_page(body, size) ? 0 : size;
    length = length < DELIVERY_QUOTE_SIZE ? length : DELIVERY_QUOTE_SIZE - 1;
    for (size_t at = 0; at < length; at++) {
        ret[at] = body[at];
    }
    ret[length] = '\0';
    for (size_t at = 0; at < length && at + SECRET_STRETCH <= size; at++) {
        if (memmem(secret, strlen(secret), body + at, SECRET_STRETCH) != NULL) {
            memset(ret + at, '*', at + SECRET_STRETCH < length ? SECRET_STRETCH : length - at);
        }
    }
    (void)text_make_line(text_clean(ret));
}

uint32_t delivery_longer_ms(uint32_t last_ms, const struct http_response *response) {
    uint32_t delay_ms = (uint32_t)backoff_next_ms(last_ms, FIRST_DELAY_MS, LONGEST_DELAY_MS);
    return response->retry_after_ms > delay_ms ? response->retry_after_ms : delay_ms;
}

bool delivery_send(struct http_client *http, const char *method, const char *url,
                   const char *authorization, json_t *body, http_response_cb on_response,
                   void *context) {
    char *text = body == NULL ? NULL : json_dumps(body, JSON_COMPACT);
    bool has_memory = text != NULL || strcmp(method, "GET") == 0;
    json_decref(body);
    if (has_memory) {
        const struct http_request request = {
            .method = method,
            .url = url,
            .body = text,
            .body_size_bytes = text == NULL ? 0 : strlen(text),
            .headers = {"Content-Type: application/json", authorization},
            .timeout_ms = DELIVERY_TIMEOUT_MS,
            .connect_timeout_ms = DELIVERY_CONNECT_MS,
            .effect = text != NULL,
        };
        http_client_send(http, &request, on_response, context);
    }
    free(text);
    return has_memory;
}

void delivery_end_part(struct delivery_end *end) {
    if (--end->open_parts > 0) {
        return;
    }
    const struct delivery_end ended = *end;
    if (ended.finish != NULL) {
        ended.finish(ended.owner);
    }
    free(ended.owner);
    if (ended.on_closed != NULL) {
        ended.on_closed(ended.context);
    }
}

static void on_timer_closed(uv_handle_t *timer) {
    delivery_end_part(timer->data);
}

static void on_http_closed(void *context) {
    delivery_end_part(context);
}

void delivery_end_begin(struct delivery_end *end, void *owner, uv_timer_t *timer,
                        struct http_client *http, void (*on_closed)(void *context), void *context) {
    assert(end->owner == NULL && end->open_parts >= DELIVERY_PARTS);
    end->owner = owner;
    end->on_closed = on_closed;
    end->context = context;
    timer->data = end;
    uv_close((uv_handle_t *)timer, on_timer_closed);
    http_client_close(http, on_http_closed, end);
}
