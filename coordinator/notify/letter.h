/* One message on its way to one receiver. messenger.c says when a letter is tried; letter_mail.c
 * and letter_statuspage.c make the tries of the two kinds that need more than one POST. */
#ifndef NOTIFY_LETTER_H
#define NOTIFY_LETTER_H

#include <jansson.h>

#include "http/client.h"
#include "notify/messenger.h"
#include "config/config.h"
#include "base/buffer.h"
#include "delivery.h"

struct letter {
    struct letter *next;
    struct messenger *messenger;
    message_cb on_outcome;
    void *context;
    uint64_t begun_ms, end_ms, next_ms;
    struct message message;
    struct {
        /* Bits of the receiver's components that another open incident names, too. */
        uint64_t shared;
        char incident[NAME_SIZE]; /* the id of the service's open incident, or "" */
        bool has_looked;          /* the incidents were read, so the two members above are valid */
    } page;
    struct {
        struct mail_call *call; /* the current try, or NULL */
        /* Sets of the receiver's addresses, as bits: those in the current try, those that have the
         * mail, and those that were refused permanently. */
        uint32_t asked, reached, refused;
        struct marked_text refusals;
    } mail;
    struct notify_receiver receiver;
    uint32_t delay_ms;
    bool sending;
    bool is_partly; /* the outcome MESSAGE_PARTLY was reported */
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
    } paces[2 * RECEIVER_MAX];
    struct delivery_end end;
};

#define LETTER_TEST_TIMEOUT_MS 15000 /* short, because a person waits for a test */

/* messenger.c: reports the letter's final outcome, and frees the letter. */
void letter_end(struct letter *letter, enum message_outcome outcome, struct marked_text words);
/* Ends a try. The letter is tried again later if `result` is DELIVERY_AGAIN and time is left.
 * Otherwise the letter ends and is freed. */
void letter_end_try(struct letter *letter, enum delivery_result result,
                    const struct http_response *response, struct marked_text words);
/* Judges the answer to a try, and words it for people. */
enum delivery_result letter_judge(const struct letter *letter, const struct http_response *response,
                                  enum delivery_proof proof, struct marked_text *ret_words);
/* Whether `older` has to reach the receiver before `letter`. */
bool letter_follows(const struct letter *letter, const struct letter *older);

/* Each of these two functions begins a try. They return false if there is no memory or no
 * thread. */
bool letter_send_to_statuspage(struct letter *letter, const char *key);
bool letter_send_mail(struct letter *letter, char *login);
/* Returns the addresses that this mail can go to now, as bits. These still lack the mail, and
 * aren't waiting for an older mail. */
uint32_t letter_free_addresses(const struct letter *letter);

/* messenger_body.c: how a message looks to each kind of receiver. A result of NULL, or a failed
 * buffer, means that memory ran out. */
json_t *text_for_slack(const char *text);
json_t *message_for_slack(const struct message *message);
json_t *message_for_webhook(const struct message *message, uint64_t wall_ms);
/* Returns the request that creates or updates the incident. `shared` has a bit for each of the
 * receiver's components that must keep its status when the incident is closed. */
json_t *message_for_statuspage(const struct message *message,
                               const struct notify_receiver *receiver, uint64_t shared);
/* Returns the open incident of the message's service, which always has an `id`, or NULL if there is
 * none. *ret_told says whether the incident already has this message. */
const json_t *message_find_incident(const struct message *message, const json_t *incidents,
                                    bool *ret_told);
/* Appends the whole mail, including its headers. */
void message_for_mail(const struct message *message, const struct notify_receiver *receiver,
                      uint64_t wall_ms, struct buffer *out);

#endif
