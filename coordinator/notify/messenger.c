/* Queues letters, and decides when each is tried. A letter is one message to one receiver (see
 * notify/messenger.h and letter.h). */
#include "notify/messenger.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "config/secret.h"
#include "letter.h"
#include "mail.h"

#define LOOK_EVERY_MS 100
#define GAP_MS 1000 /* between two requests with one secret */

static uint64_t now_of(const struct messenger *messenger) {
    return clock_boottime_ms(&messenger->clock);
}

/* --- how it ended --- */

void letter_end(struct letter *letter, enum message_outcome outcome, struct marked_text words) {
    struct letter **at = &letter->messenger->letters;
    while (*at != letter) {
        at = &(*at)->next;
    }
    *at = letter->next;
    letter->on_outcome(letter->context, outcome, words);
    free(letter);
}

static struct pace *pace_of(struct messenger *messenger, const struct notify_receiver *receiver) {
    const char *const secrets[RECEIVER_KIND_COUNT] = {receiver->slack, receiver->statuspage,
                                                      receiver->server, receiver->webhook};
    const char *secret = secrets[receiver->kind];
    struct pace *oldest = &messenger->paces[0];
    for (size_t i = 0; i < ARRAY_LENGTH(messenger->paces); i++) {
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

void letter_end_try(struct letter *letter, enum delivery_result result,
                    const struct http_response *response, struct marked_text words) {
    struct messenger *messenger = letter->messenger;
    uint64_t now_ms = now_of(messenger);
    letter->sending = false;
    if (result == DELIVERY_DONE) {
        letter_end(letter, MESSAGE_SENT, words);
        return;
    }
    letter->delay_ms = delivery_longer_ms(letter->delay_ms, response);
    letter->next_ms = now_ms + letter->delay_ms;
    if (response->retry_after_ms > 0) {
        pace_of(messenger, &letter->receiver)->next_ms = now_ms + response->retry_after_ms;
    }
    if (response->error.code == ERROR_CANCELLED) {
        letter_end(letter, MESSAGE_DROPPED, marked_format("this node ends"));
    } else if (result == DELIVERY_REFUSED || letter->next_ms > letter->end_ms) {
        letter_end(letter, MESSAGE_FAILED, words);
    } else {
        letter->on_outcome(letter->context, letter->is_partly ? MESSAGE_PARTLY : MESSAGE_LATE,
                           words);
    }
}

enum delivery_result letter_judge(const struct letter *letter, const struct http_response *response,
                                  enum delivery_proof proof, struct marked_text *ret_words) {
    const struct notify_receiver *receiver = &letter->receiver;
    const char *unproven;
    enum delivery_result result = delivery_prove(response, proof, &unproven);
    /* Many servers repeat the URL in their answer. So if the URL is a secret, the body isn't
     * quoted. */
    bool is_secret = receiver->kind == RECEIVER_WEBHOOK && !config_is_url(receiver->webhook);
    size_t size = is_secret ? 0 : response->body_size_bytes;
    struct marked_text words;
    if (response->error.code != ERROR_OK) {
        words = error_marked(&response->error);
    } else if (unproven != NULL) {
        words = marked_format("HTTP %ld, but %-s", response->status, unproven);
    } else {
        words = marked_format("HTTP %ld%-s%.*s", response->status, size == 0 ? "" : ": ",
                              size < 120 ? (int)size : 120, response->body);
    }
    *ret_words = marked_line(words);
    return result;
}

/* Handles the answer of Slack or of a webhook. */
static void on_answer(void *context, const struct http_response *response) {
    struct letter *letter = context;
    struct marked_text words;
    enum delivery_proof proof =
        letter->receiver.kind == RECEIVER_SLACK ? PROOF_SLACK : PROOF_WEBHOOK;
    enum delivery_result result = letter_judge(letter, response, proof, &words);
    letter_end_try(letter, result, response, words);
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
    if (code == ERROR_OK && is_url && !config_is_private_url(secret)) {
        /* The message names the reference, and never the URL. */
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
        return letter_send_to_statuspage(letter, secret);
    case RECEIVER_EMAIL:
        return letter_send_mail(letter, secret);
    default:
        return delivery_send(http, "POST", secret, NULL,
                             message_for_webhook(message, clock_wall_ms(&letter->messenger->clock)),
                             on_answer, letter);
    }
}

static void try_letter(struct letter *letter) {
    static const struct http_response nothing = {.status = 0};
    struct messenger *messenger = letter->messenger;
    char secret[MESSENGER_SECRET_SIZE];
    struct error error = {0};
    if (messenger_read_secret(&letter->receiver, messenger->secrets, secret, &error) != ERROR_OK) {
        /* A person may mend the secret, so the letter is tried again. */
        letter_end_try(letter, DELIVERY_AGAIN, &nothing, error_marked(&error));
    } else {
        letter->sending = send_by_kind(letter, secret);
        pace_of(messenger, &letter->receiver)->next_ms = now_of(messenger) + GAP_MS;
        if (!letter->sending) {
            letter_end_try(letter, DELIVERY_AGAIN, &nothing,
                           marked_format("no memory or no thread to send it"));
        }
    }
    explicit_bzero(secret, sizeof secret);
}

bool letter_follows(const struct letter *letter, const struct letter *older) {
    return text_equal(older->receiver.name, letter->receiver.name) &&
           text_equal(older->message.service, letter->message.service) && !older->message.test &&
           !letter->message.test;
}

static bool has_to_wait(const struct letter *letter) {
    for (const struct letter *at = letter->messenger->letters; at != letter; at = at->next) {
        if (letter_follows(letter, at) && !at->is_partly) {
            return true;
        }
    }
    return letter->receiver.kind == RECEIVER_EMAIL && letter_free_addresses(letter) == 0;
}

static void on_look(uv_timer_t *timer) {
    struct messenger *messenger = timer->data;
    uint64_t now_ms = now_of(messenger);
    struct letter *next = NULL;
    for (struct letter *letter = messenger->letters; letter != NULL; letter = next) {
        next = letter->next; /* a try may free this letter, but no other */
        uint64_t free_ms = pace_of(messenger, &letter->receiver)->next_ms;
        if (!letter->sending && now_ms >= letter->next_ms && now_ms >= free_ms &&
            !has_to_wait(letter)) {
            try_letter(letter);
        } else if (!letter->sending && letter->message.test &&
                   free_ms > now_ms + LETTER_TEST_TIMEOUT_MS) {
            letter_end(letter, MESSAGE_FAILED,
                       marked_format("it wants no more messages for a while"));
        }
    }
    if (messenger->letters == NULL) {
        (void)uv_timer_stop(timer);
    }
}

bool messenger_send(struct messenger *messenger, const struct notify_receiver *receiver,
                    const struct message *message, uint64_t within_ms, message_cb on_outcome,
                    void *context) {
    if (messenger->end.owner != NULL) {
        return false;
    }
    struct letter *letter = allocate_zeroed(sizeof *letter);
    struct letter **end = &messenger->letters;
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
            letter_end(letter, MESSAGE_DROPPED, marked_format("another node goes on"));
        }
    }
}

void messenger_drop(struct messenger *messenger) {
    drop(messenger, false);
}

/* --- life --- */

struct messenger *messenger_create(uv_loop_t *loop, const struct clock *clock,
                                   const char *secrets) {
    struct messenger *messenger = allocate_zeroed(sizeof *messenger);
    messenger->http = http_client_create(loop, clock, NULL);
    messenger->clock = *clock;
    messenger->end.open_parts = DELIVERY_PARTS;
    (void)TEXT_COPY(messenger->secrets, secrets);
    (void)uv_timer_init(loop, &messenger->timer);
    messenger->timer.data = messenger;
    return messenger;
}

void messenger_close(struct messenger *messenger, void (*on_closed)(void *context), void *context) {
    delivery_end_begin(&messenger->end, messenger, &messenger->timer, messenger->http, on_closed,
                       context); /* the messenger is freed in a later turn of the loop */
    for (const struct letter *letter = messenger->letters; letter != NULL; letter = letter->next) {
        if (letter->mail.call != NULL) {
            mail_cancel(letter->mail.call);
        }
    }
    drop(messenger, true);
}
