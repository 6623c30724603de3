/* One message on its way to one receiver. messenger.c says when a letter is tried; letter_mail.c
 * and letter_statuspage.c make the tries of the two kinds that need more than one POST. */
#ifndef NOTIFY_LETTER_H
#define NOTIFY_LETTER_H

#include <jansson.h>

#include "http/client.h"
#include "notify/messenger.h"
#include "yaml/config.h"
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
        char incident[NAME_SIZE]; /* the id of the open one; "": none */
        bool has_looked;          /* both are known */
    } page;
    struct {
        struct mail_call *call; /* on its way */
        /* Bits of the receiver's addresses: in this try; have the mail; are refused for good. */
        uint32_t asked, reached, refused;
        char refusals[REASON_SIZE];
    } mail;
    struct notify_receiver receiver;
    uint32_t delay_ms;
    bool sending;
    bool is_partly; /* MESSAGE_PARTLY was told */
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

#define LETTER_TEST_TIMEOUT_MS 15000 /* somebody waits */

/* messenger.c: reports the letter's final outcome, and frees the letter. */
void letter_end(struct letter *letter, enum message_outcome outcome, const char *words);
/* Ends a try. The letter is tried again later if `result` is DELIVERY_AGAIN and time is left.
 * Otherwise the letter ends and is freed. */
void letter_end_try(struct letter *letter, enum delivery_result result,
                    const struct http_response *response, const char *words);
/* Judges the answer to a try, and words it for people. */
enum delivery_result letter_judge(const struct letter *letter, const struct http_response *response,
                                  enum delivery_proof proof, char words[REASON_SIZE]);
/* Whether `older` has to reach the receiver before `letter`. */
bool letter_follows(const struct letter *letter, const struct letter *older);

/* Each begins a try. False: no memory or no thread. */
bool letter_send_to_statuspage(struct letter *letter, const char *key);
bool letter_send_mail(struct letter *letter, char *login);
/* Bits of the addresses that lack this mail, and wait for no older one. */
uint32_t letter_free_addresses(const struct letter *letter);

/* messenger_body.c: how a message looks to each kind of receiver. A result of NULL, or a failed
 * buffer, means that memory ran out. */
json_t *message_for_slack(const struct message *message);
json_t *message_for_webhook(const struct message *message, uint64_t wall_ms);
/* The incident as it is to be from now on. shared: bits of the receiver's components whose status
 * stays when the incident is closed. */
json_t *message_for_statuspage(const struct message *message,
                               const struct notify_receiver *receiver, uint64_t shared);
/* Among the open incidents, the one of this message's service, which has an `id`; and whether it
 * has been told this message already. NULL: there is none. */
const json_t *message_find_incident(const struct message *message, const json_t *incidents,
                                    bool *ret_told);
/* With its headers. */
void message_for_mail(const struct message *message, const struct notify_receiver *receiver,
                      uint64_t wall_ms, struct buffer *out);

#endif
