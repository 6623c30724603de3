#include "notify/messenger.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "http/client.h"
#include "yaml/config.h"
#include "yaml/secret.h"
#include "delivery.h"
#include "mail.h"
#include "messenger_body.h"

#define LOOK_EVERY_MS 100
#define GAP_MS 1000 /* between two requests with one secret */
#define MAIL_TIMEOUT_MS                                                                            \
    (11 * 60 * 1000)          /* ten minutes for the answer to the last dot, and more              \
                               */
#define TEST_TIMEOUT_MS 15000 /* somebody waits */
#define SETTLE_MS 10000       /* a new incident isn't listed at once */
#define URL_TEXT_SIZE (MESSENGER_SECRET_SIZE + 128)
#define PACE_MAX (2 * RECEIVER_MAX)

/* One message on its way to one receiver. */
struct letter {
    struct letter *next;
    struct messenger *messenger;
    struct notify_receiver receiver;
    struct message message;
    message_cb on_outcome;
    void *context;
    uint64_t begun_ms, end_ms, next_ms;
    uint32_t delay_ms;
    bool sending;
    struct mail_call *mail; /* on its way */
    bool found;             /* statuspage: what was told before is known, and where: */
    char incident[NAME_SIZE];
};

struct messenger {
    struct http_client *http;
    struct clock clock;
    uv_timer_t timer;
    char secrets[CONFIG_PATH_SIZE];
    struct letter *letters; /* oldest first */
    struct pace {
        char secret[URL_SIZE];
        uint64_t next_ms;
    } paces[PACE_MAX];
    struct delivery_end end;
};

static uint64_t now_of(const struct messenger *messenger) {
    return clock_boottime_ms(&messenger->clock);
}

/* --- how it ended --- */

static void letter_end(struct letter *letter, enum message_outcome outcome, const char *words) {
    struct letter **at = &letter->messenger->letters;
    while (*at != letter) {
        at = &(*at)->next;
    }
    *at = letter->next;
    letter->on_outcome(letter->context, outcome, words);
    free(letter);
}

static struct pace *pace_of(struct messenger *messenger, const struct notify_receiver *receiver) {
    const char *secret = receiver->slack[0] != '\0'        ? receiver->slack
                         : receiver->statuspage[0] != '\0' ? receiver->statuspage
                         : receiver->webhook[0] != '\0'    ? receiver->webhook
                                                           : receiver->server;
    struct pace *oldest = &messenger->paces[0];
    for (size_t i = 0; i < PACE_MAX; i++) {
        if (text_equal(messenger->paces[i].secret, secret)) {
            return &messenger->paces[i];
        }
        if (messenger->paces[i].next_ms < oldest->next_ms) {
            oldest = &messenger->paces[i];
        }
    }
    (void)TEXT_COPY(oldest->secret, secret);
    oldest->next_ms = 0;
    return oldest;
}

/* Once more later, or never. */
static void fail(struct letter *letter, enum delivery_result result,
                 const struct http_response *response, const char *words) {
    struct messenger *messenger = letter->messenger;
    uint64_t now_ms = now_of(messenger);
    letter->delay_ms = delivery_longer_ms(letter->delay_ms, response);
    letter->next_ms = now_ms + letter->delay_ms;
    if (response->retry_after_ms > 0) {
        pace_of(messenger, &letter->receiver)->next_ms = now_ms + response->retry_after_ms;
    }
    if (response->error.code == ERROR_CANCELLED) {
        letter_end(letter, MESSAGE_DROPPED, "this node ends");
    } else if (result == DELIVERY_REFUSED || letter->next_ms > letter->end_ms) {
        letter_end(letter, MESSAGE_FAILED, words);
    } else {
        letter->on_outcome(letter->context, MESSAGE_LATE, words);
    }
}

/* The first line of what the receiver said, for people. */
static const char *words_of(const struct http_response *response, char words[REASON_SIZE]) {
    if (response->error.code != ERROR_OK) {
        (void)snprintf(words, REASON_SIZE, "%s", response->error.message);
    } else {
        size_t size = response->body_size_bytes < 120 ? response->body_size_bytes : 120;
        (void)snprintf(words, REASON_SIZE, "HTTP %ld%s%.*s", response->status,
                       size == 0 ? "" : ": ", (int)size, response->body);
    }
    return text_make_line(text_clean(words));
}

static void on_answer(void *context, const struct http_response *response) {
    struct letter *letter = context;
    enum delivery_result result = delivery_judge(response);
    char words[REASON_SIZE];
    const struct notify_receiver *receiver = &letter->receiver;
    bool is_secret = receiver->kind == RECEIVER_WEBHOOK && !config_is_url(receiver->webhook);
    letter->sending = false;
    (void)words_of(response, words);
    if (is_secret && response->error.code == ERROR_OK) { /* many servers repeat the URL */
        (void)snprintf(words, sizeof words, "HTTP %ld", response->status);
    }
    if (receiver->kind == RECEIVER_STATUSPAGE && response->sent &&
        letter->delay_ms < SETTLE_MS / 2) {
        letter->delay_ms = SETTLE_MS / 2; /* the next look must find what did arrive */
    }
    if (result == DELIVERY_DONE) {
        letter_end(letter, MESSAGE_SENT, words);
    } else {
        letter->found = false; /* it may have arrived all the same: look again */
        fail(letter, result, response, words);
    }
}

/* --- Statuspage: first a look at what is there --- */

static void take_incidents(struct letter *letter, const struct http_response *response) {
    const struct http_response not_listed = {.status = 200};
    const struct message *message = &letter->message;
    bool told = false;
    json_t *incidents = json_loadb(response->body, response->body_size_bytes, 0, NULL);
    const char *id = message_find_incident(message, incidents, &told);
    letter->found = TEXT_COPY(letter->incident, id == NULL ? "" : id);
    bool is_there = id != NULL;
    json_decref(incidents);
    if (incidents == NULL || !letter->found) {
        letter->found = false;
        fail(letter, DELIVERY_AGAIN, &not_listed, "the answer is no list of incidents");
    } else if (message->test) {
        letter_end(letter, MESSAGE_SENT, "the key and the page are right; nothing was published");
    } else if (told) {
        letter_end(letter, MESSAGE_SENT, "it was there already");
    } else if (!is_there && message->joins) {
        letter_end(letter, MESSAGE_SENT, "no incident is open");
    } else if (!is_there && message->kind == MESSAGE_RESOLUTION) {
        letter->found = false;
        if (now_of(letter->messenger) < letter->begun_ms + SETTLE_MS) {
            fail(letter, DELIVERY_AGAIN, &not_listed, "the incident isn't listed yet");
        } else {
            letter_end(letter, MESSAGE_SENT, "somebody has closed the incident");
        }
    }
}

static void on_incidents(void *context, const struct http_response *response) {
    struct letter *letter = context;
    enum delivery_result result = delivery_judge(response);
    char words[REASON_SIZE];
    letter->sending = false;
    if (result == DELIVERY_DONE) {
        take_incidents(letter, response);
    } else {
        fail(letter, result, response, words_of(response, words));
    }
}

static bool send_to_statuspage(struct letter *letter, const char *key) {
    const struct notify_receiver *receiver = &letter->receiver;
    struct http_client *http = letter->messenger->http;
    char authorization[MESSENGER_SECRET_SIZE + 32];
    char url[URL_TEXT_SIZE];
    (void)snprintf(authorization, sizeof authorization, "Authorization: OAuth %s", key);
    bool is_new = letter->incident[0] == '\0';
    (void)snprintf(url, sizeof url, "%s/v1/pages/%s/incidents%s%s", receiver->server,
                   receiver->page,
                   !letter->found ? "/unresolved"
                   : is_new       ? ""
                                  : "/",
                   letter->found ? letter->incident : "");
    bool sent = letter->found
                    ? delivery_send(http, is_new ? "POST" : "PATCH", url, authorization,
                                    message_for_statuspage(&letter->message), on_answer, letter)
                    : delivery_send(http, "GET", url, authorization, NULL, on_incidents, letter);
    explicit_bzero(authorization, sizeof authorization);
    return sent;
}

/* --- e-mail --- */

static void on_mail(void *context, const struct http_response *response) {
    struct letter *letter = context;
    struct messenger *messenger = letter->messenger;
    letter->mail = NULL;
    on_answer(letter, response);
    delivery_end_part(&messenger->end);
}

static bool send_mail(struct letter *letter, char *login) {
    const struct notify_receiver *receiver = &letter->receiver;
    const char *to[NOTIFY_EMAIL_MAX + 1] = {NULL};
    char addresses[NOTIFY_EMAIL_SIZE];
    char *rest = addresses;
    (void)TEXT_COPY(addresses, receiver->email);
    for (size_t i = 0; i < NOTIFY_EMAIL_MAX; i++) {
        to[i] = strtok_r(rest, ", ", &rest);
        if (to[i] == NULL) {
            break;
        }
    }
    char *colon = strchr(login, ':');
    if (colon != NULL) {
        *colon = '\0';
    }
    struct buffer body;
    buffer_init(&body, 0);
    message_for_mail(&letter->message, receiver, clock_wall_ms(&letter->messenger->clock), &body);
    const struct mail mail = {.url = receiver->server,
                              .from = receiver->from,
                              .to = to,
                              .user = colon == NULL ? NULL : login,
                              .password = colon == NULL ? NULL : colon + 1,
                              .text = body.data,
                              .timeout_ms =
                                  letter->message.test ? TEST_TIMEOUT_MS : MAIL_TIMEOUT_MS};
    letter->mail =
        body.failed ? NULL : mail_send(letter->messenger->timer.loop, &mail, on_mail, letter);
    letter->messenger->end.open_parts += letter->mail != NULL;
    buffer_finish(&body);
    return letter->mail != NULL;
}

/* --- sending --- */

enum error_code messenger_read_secret(const struct notify_receiver *receiver, const char *secrets,
                                      char secret[MESSENGER_SECRET_SIZE], struct error *error) {
    const char *const texts[RECEIVER_KIND_COUNT] = {receiver->slack, receiver->statuspage,
                                                    receiver->login, receiver->webhook};
    const char *text = texts[receiver->kind];
    secret[0] = '\0';
    if (text[0] == '\0' || config_is_url(text)) {
        (void)text_copy(secret, MESSENGER_SECRET_SIZE, text);
        return ERROR_OK;
    }
    enum error_code code = secret_read(text, secrets, secret, MESSENGER_SECRET_SIZE, error);
    bool is_url = receiver->kind == RECEIVER_SLACK || receiver->kind == RECEIVER_WEBHOOK;
    if (code == ERROR_OK && is_url &&
        !config_is_private_url(secret)) { /* which the message doesn't tell */
        return error_set(error, ERROR_INVALID, "%s holds no https:// URL", text);
    }
    if (code == ERROR_OK && receiver->kind == RECEIVER_EMAIL && strchr(secret, ':') == NULL) {
        return error_set(error, ERROR_INVALID, "%s doesn't hold USER:PASSWORD", text);
    }
    return code;
}

static bool send_by_kind(struct letter *letter, char *secret) {
    struct http_client *http = letter->messenger->http;
    const struct message *message = &letter->message;
    switch (letter->receiver.kind) {
    case RECEIVER_SLACK:
        return delivery_send(http, "POST", secret, NULL, message_for_slack(message), on_answer,
                             letter);
    case RECEIVER_STATUSPAGE:
        return send_to_statuspage(letter, secret);
    case RECEIVER_EMAIL:
        return send_mail(letter, secret);
    default:
        return delivery_send(http, "POST", secret, NULL,
                             message_for_webhook(message, clock_wall_ms(&letter->messenger->clock)),
                             on_answer, letter);
    }
}

static void try_letter(struct letter *letter) {
    struct messenger *messenger = letter->messenger;
    char secret[MESSENGER_SECRET_SIZE];
    struct error error = {ERROR_OK, ""};
    enum error_code code =
        messenger_read_secret(&letter->receiver, messenger->secrets, secret, &error);
    if (code != ERROR_OK) {
        const struct http_response nothing = {.status = 0};
        fail(letter, DELIVERY_AGAIN, &nothing, error.message); /* a person may mend it */
    } else {
        letter->sending = send_by_kind(letter, secret);
        pace_of(messenger, &letter->receiver)->next_ms = now_of(messenger) + GAP_MS;
        if (!letter->sending) {
            const struct http_response nothing = {.status = 0};
            fail(letter, DELIVERY_AGAIN, &nothing, "no memory or no thread to send it");
        }
    }
    explicit_bzero(secret, sizeof secret);
}

/* An older one to the same receiver about the same service goes first. */
static bool has_to_wait(const struct letter *letter) {
    for (const struct letter *at = letter->messenger->letters; at != letter; at = at->next) {
        if (text_equal(at->receiver.name, letter->receiver.name) &&
            text_equal(at->message.service, letter->message.service) && !at->message.test) {
            return !letter->message.test;
        }
    }
    return false;
}

static void on_look(uv_timer_t *timer) {
    struct messenger *messenger = timer->data;
    uint64_t now_ms = now_of(messenger);
    struct letter *next = NULL;
    for (struct letter *letter = messenger->letters; letter != NULL; letter = next) {
        next = letter->next; /* a letter ends itself at most */
        uint64_t free_ms = pace_of(messenger, &letter->receiver)->next_ms;
        if (!letter->sending && now_ms >= letter->next_ms && now_ms >= free_ms &&
            !has_to_wait(letter)) {
            try_letter(letter);
        } else if (!letter->sending && letter->message.test && free_ms > now_ms + TEST_TIMEOUT_MS) {
            letter_end(letter, MESSAGE_FAILED, "it wants no more messages for a while");
        }
    }
    if (messenger->letters == NULL) {
        (void)uv_timer_stop(timer);
    }
}

bool messenger_send(struct messenger *messenger, const struct notify_receiver *receiver,
                    const struct message *message, uint64_t within_ms, message_cb on_outcome,
                    void *context) {
    struct letter *letter = messenger->end.owner != NULL ? NULL : calloc(1, sizeof *letter);
    struct letter **end = &messenger->letters;
    if (letter == NULL) {
        return false;
    }
    letter->messenger = messenger;
    letter->receiver = *receiver;
    letter->message = *message;
    letter->on_outcome = on_outcome;
    letter->context = context;
    letter->begun_ms = now_of(messenger);
    letter->end_ms = letter->begun_ms + within_ms;
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = letter;
    if (!uv_is_active((uv_handle_t *)&messenger->timer)) {
        (void)uv_timer_start(&messenger->timer, on_look, 0, LOOK_EVERY_MS);
    }
    return true;
}

static void drop(struct messenger *messenger, bool tests) {
    struct letter *next = NULL;
    for (struct letter *letter = messenger->letters; letter != NULL; letter = next) {
        next = letter->next;
        if (!letter->sending && (tests || !letter->message.test)) {
            letter_end(letter, MESSAGE_DROPPED, "another node goes on");
        }
    }
}

void messenger_drop(struct messenger *messenger) {
    drop(messenger, false);
}

/* --- life --- */

enum error_code messenger_create(uv_loop_t *loop, const struct clock *clock, const char *secrets,
                                 struct messenger **ret_messenger, struct error *error) {
    struct messenger *messenger = calloc(1, sizeof *messenger);
    if (messenger == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "no memory for the messenger");
    }
    enum error_code code = http_client_create(loop, clock, NULL, &messenger->http, error);
    if (code != ERROR_OK) {
        free(messenger);
        return code;
    }
    messenger->clock = *clock;
    messenger->end.open_parts = DELIVERY_PARTS;
    (void)TEXT_COPY(messenger->secrets, secrets);
    (void)uv_timer_init(loop, &messenger->timer);
    messenger->timer.data = messenger;
    *ret_messenger = messenger;
    return ERROR_OK;
}

void messenger_close(struct messenger *messenger, void (*on_closed)(void *context), void *context) {
    delivery_end_begin(&messenger->end, messenger, &messenger->timer, messenger->http, on_closed,
                       context); /* the timer ends in the next turn of the loop: so does all */
    for (const struct letter *letter = messenger->letters; letter != NULL; letter = letter->next) {
        if (letter->mail != NULL) {
            mail_cancel(letter->mail);
        }
    }
    drop(messenger, true);
}
