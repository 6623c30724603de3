/* Sends messages to people: through Slack's incoming webhooks, as an incident of Statuspage, by
 * e-mail, or as JSON to a webhook. Markup in a text is shown literally by every kind of
 * receiver.
 *
 * A message that doesn't arrive is tried again with growing delays, for as long as the caller
 * allows. Messages to one receiver about one service keep their order, and don't delay other
 * receivers.
 *
 * A retry may repeat a message. A Statuspage incident stores the id of its last message, so a
 * repeat isn't shown there. A repeated mail has the same Message-ID. Slack has no way to detect
 * a repeat. All functions run on the main loop.
 *
 * Sources: Slack, "Sending messages using incoming webhooks", "Rate limits"; Statuspage's API;
 * RFC 5321, 4.5.3.2.6 (wait ten minutes for the answer to a mail, or the mail may arrive twice). */
#ifndef NOTIFY_MESSENGER_H
#define NOTIFY_MESSENGER_H

#include <stdint.h>
#include <uv.h>

#include "base/clock.h"
#include "base/error.h"
#include "config/notify.h"

#define MESSENGER_TEXT_SIZE 4096
#define MESSENGER_TITLE_SIZE 256
#define MESSENGER_ID_SIZE 256
#define MESSENGER_SECRET_SIZE 1024

struct message {
    enum message_kind kind;
    enum occasion occasion;
    bool test;           /* customers never see a test: Statuspage is only read, not written */
    bool is_observation; /* of a failover that mode `observe` would have made; `kind` is unused */
    /* Whether the message opens or closes an incident on Statuspage. A message that doesn't open an
     * incident is published only while an incident is open. */
    bool opens, closes;
    enum severity severity;
    char cluster[NAME_SIZE], service[NAME_SIZE], from[NAME_SIZE], to[NAME_SIZE];
    uint64_t epoch;
    char id[MESSENGER_ID_SIZE]; /* the same whenever this message is sent: "prod-1/nocturnal/7/1" */
    char title[MESSENGER_TITLE_SIZE];
    char text[MESSENGER_TEXT_SIZE]; /* UTF-8 */
};

enum message_outcome {
    MESSAGE_SENT,
    MESSAGE_FAILED, /* refused, or given up */
    MESSAGE_LATE,   /* not delivered yet; it is tried again, and another outcome follows */
    MESSAGE_PARTLY, /* like LATE, but some addresses have the mail, so later mails go ahead */
    MESSAGE_DROPPED /* by messenger_drop, or since the messenger closes */
};

/* Reports an outcome. `words` is the receiver's answer, or why there is none. The callback fires
 * for each try until the outcome is final, but never inside messenger_send. */
typedef void (*message_cb)(void *context, enum message_outcome outcome, struct marked_text words);

static inline bool message_outcome_is_final(enum message_outcome outcome) {
    return outcome != MESSAGE_LATE && outcome != MESSAGE_PARTLY;
}

struct messenger;

/* secrets: the node's directory of secrets, which are read anew for each try. */
struct messenger *messenger_create(uv_loop_t *loop, const struct clock *clock, const char *secrets);
/* Queues a copy of the message for a copy of the receiver. No new try begins after within_ms, so 0
 * means a single try. Returns false, and never calls back, if the messenger is closing. */
bool messenger_send(struct messenger *messenger, const struct notify_receiver *receiver,
                    const struct message *message, uint64_t within_ms, message_cb on_outcome,
                    void *context);
/* Reads the receiver's secret. The result is the URL itself if the spec gives a plain URL, and ""
 * if the receiver needs no secret. */
enum error_code messenger_read_secret(const struct notify_receiver *receiver, const char *secrets,
                                      char secret[MESSENGER_SECRET_SIZE], struct error *error);
/* Drops the messages that wait for a try. Tests, and messages that are being sent right now, are
 * kept. */
void messenger_drop(struct messenger *messenger);
/* Drops everything; then `on_closed`. */
void messenger_close(struct messenger *messenger, void (*on_closed)(void *context), void *context);

#endif
