#include "delivery.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define FIRST_DELAY_MS 1000
#define LONGEST_DELAY_MS 60000

enum delivery_result delivery_judge(const struct http_response *response) {
    long status = response->status;
    if (response->error.code != ERROR_OK) {
        /* A status beside an error is SMTP's. */
        return status / 100 == 5 ? DELIVERY_REFUSED : DELIVERY_AGAIN;
    }
    if (status / 100 == 2) {
        return DELIVERY_DONE;
    }
    return status / 100 == 4 && status != 408 && status != 420 && status != 429 ? DELIVERY_REFUSED
                                                                                : DELIVERY_AGAIN;
}

uint32_t delivery_longer_ms(uint32_t last_ms, const struct http_response *response) {
    uint32_t delay_ms = last_ms == 0                      ? FIRST_DELAY_MS
                        : last_ms >= LONGEST_DELAY_MS / 2 ? LONGEST_DELAY_MS
                                                          : last_ms * 2;
    return response->retry_after_ms > delay_ms ? response->retry_after_ms : delay_ms;
}

bool delivery_send(struct http_client *http, const char *method, const char *url,
                   const char *authorization, json_t *body, http_response_cb on_response,
                   void *context) {
    char *text = body == NULL ? NULL : json_dumps(body, JSON_COMPACT);
    bool has_memory = body == NULL || text != NULL;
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
