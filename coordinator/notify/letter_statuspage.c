/* Sends a letter to Statuspage (letter.h). Statuspage can't detect a repeated request, and people
 * edit its incidents too. So each try first reads the open incidents, and writes only if the
 * message isn't there yet. */
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "letter.h"

#define SETTLE_MS 10000       /* a new incident isn't listed at once */
#define COMPONENTS_A_PAGE 100 /* of the API's list */

static bool has_id(const json_t *list, const char *id) {
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (text_equal(json_member_text(json_array_get(list, i), "id"), id)) {
            return true;
        }
    }
    return false;
}

/* Returns the JSON array in the response. If there is none, ends the try as failed and returns
 * NULL. */
static json_t *take_list(struct letter *letter, const struct http_response *response) {
    struct marked_text words;
    enum delivery_result result = letter_judge(letter, response, PROOF_LIST, &words);
    json_t *list = result != DELIVERY_DONE
                       ? NULL
                       : json_loadb(response->body, response->body_size_bytes, 0, NULL);
    letter->sending = false;
    if (list == NULL) {
        letter_end_try(letter, result == DELIVERY_DONE ? DELIVERY_AGAIN : result, response, words);
    }
    return list;
}

/* --- a test reads, and publishes nothing --- */

static void on_components(void *context, const struct http_response *response) {
    struct letter *letter = context;
    const struct notify_receiver *receiver = &letter->receiver;
    json_t *components = take_list(letter, response);
    if (components == NULL) {
        return;
    }
    const char *missing = NULL;
    for (uint32_t i = 0; i < receiver->component_count && missing == NULL; i++) {
        missing =
            has_id(components, receiver->components[i].id) ? NULL : receiver->components[i].id;
    }
    bool is_whole = json_array_size(components) < COMPONENTS_A_PAGE;
    json_decref(components);
    struct marked_text words =
        marked_format("the key, the page and the components are right; nothing was published");
    if (missing != NULL) {
        words = marked_format(
            is_whole
                ? "the page has no component %s; correct `components`"
                : "the key and the page are right; the page has too many components to check %s",
            missing);
    }
    letter_end(letter, missing != NULL && is_whole ? MESSAGE_FAILED : MESSAGE_SENT, words);
}

/* --- a try first reads the open incidents --- */

static uint64_t shared_components(const struct notify_receiver *receiver, const json_t *incidents,
                                  const json_t *ours) {
    uint64_t bits = 0;
    for (size_t i = 0; i < json_array_size(incidents); i++) {
        const json_t *incident = json_array_get(incidents, i);
        for (uint32_t c = 0; c < receiver->component_count && incident != ours; c++) {
            if (has_id(json_object_get(incident, "components"), receiver->components[c].id)) {
                bits |= UINT64_C(1) << c;
            }
        }
    }
    return bits;
}

static void on_incidents(void *context, const struct http_response *response) {
    struct letter *letter = context;
    const struct message *message = &letter->message;
    json_t *incidents = take_list(letter, response);
    if (incidents == NULL) {
        return;
    }
    bool is_told = false;
    const json_t *ours = message_find_incident(message, incidents, &is_told);
    bool is_open = ours != NULL && TEXT_COPY(letter->page.incident, json_member_text(ours, "id"));
    letter->page.shared = shared_components(&letter->receiver, incidents, ours);
    json_decref(incidents);
    bool may_be_new = clock_boottime_ms(&letter->messenger->clock) < letter->begun_ms + SETTLE_MS;
    if (message->test && letter->receiver.component_count == 0) {
        letter_end(
            letter, MESSAGE_SENT,
            marked_format(
                "the key and the page are right; nothing was published. Add `components`, or "
                "subscribers hear of no incident"));
    } else if (is_told) {
        letter_end(letter, MESSAGE_SENT, marked_format("it was there already"));
    } else if (is_open || message->opens || message->test) {
        letter->page.has_looked = true; /* the next try writes */
    } else if (may_be_new && (message->closes || message->kind == MESSAGE_STOPPED)) {
        letter_end_try(letter, DELIVERY_AGAIN, response,
                       marked_format("the incident isn't listed yet"));
    } else {
        letter_end(letter, MESSAGE_SENT, marked_format("no incident is open"));
    }
}

/* --- and then writes the message --- */

static void on_written(void *context, const struct http_response *response) {
    struct letter *letter = context;
    struct marked_text words;
    enum delivery_result result = letter_judge(letter, response, PROOF_INCIDENT, &words);
    /* A change that seems to have failed may have arrived, so the next try reads the incidents
     * again, and waits until a new incident is listed. After a success there is no next try. */
    memset(&letter->page, 0, sizeof letter->page);
    if (response->sent && letter->delay_ms < SETTLE_MS / 2) {
        letter->delay_ms = SETTLE_MS / 2;
    }
    letter_end_try(letter, result, response, words);
}

static bool send_to_statuspage(struct letter *letter, const char *key, const char *method,
                               const char *path, json_t *body, http_response_cb on_response) {
    char authorization[MESSENGER_SECRET_SIZE + 32];
    char url[2 * URL_SIZE];
    (void)snprintf(authorization, sizeof authorization, "Authorization: OAuth %s", key);
    (void)snprintf(url, sizeof url, "%s/v1/pages/%s/%s", letter->receiver.server,
                   letter->receiver.page, path);
    bool is_sent = delivery_send(letter->messenger->http, method, url, authorization, body,
                                 on_response, letter);
    explicit_bzero(authorization, sizeof authorization);
    return is_sent;
}

bool letter_send_to_statuspage(struct letter *letter, const char *key) {
    if (!letter->page.has_looked) {
        return send_to_statuspage(letter, key, "GET", "incidents/unresolved", NULL, on_incidents);
    }
    if (letter->message.test) {
        return send_to_statuspage(letter, key, "GET", "components", NULL, on_components);
    }
    char path[NAME_SIZE + 16];
    bool is_new = letter->page.incident[0] == '\0';
    (void)snprintf(path, sizeof path, "incidents%s%s", is_new ? "" : "/", letter->page.incident);
    return send_to_statuspage(
        letter, key, is_new ? "POST" : "PATCH", path,
        message_for_statuspage(&letter->message, &letter->receiver, letter->page.shared),
        on_written);
}
