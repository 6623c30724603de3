/* Sends messages to people: by Slack's incoming webhooks, as an incident of Statuspage, by e-mail,
 * and as JSON to a webhook. Each kind gets a text as text: markup in it means nothing.
 *
 * A message that doesn't arrive is tried again with growing delays for as long as its sender wants.
 * Those to one receiver about one service keep their order; other receivers don't wait. A
 * Statuspage incident carries what it was told last, so a message that is sent twice shows once
 * there. A mail has the same Message-ID each time. Slack has no key against doubles. On the main
 * loop. Sources: Slack, "Sending messages using incoming webhooks", "Rate limits"; Statuspage's
 * API; RFC 5321, 4.5.3.2.6 (ten minutes for the answer to a mail, or it may arrive twice). */
#ifndef NOTIFY_MESSENGER_H
#define NOTIFY_MESSENGER_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/clock.h"
#include "base/error.h"
#include "yaml/notify.h"

#define MESSENGER_TEXT_SIZE 4096
#define MESSENGER_TITLE_SIZE 256
#define MESSENGER_ID_SIZE 256
#define MESSENGER_SECRET_SIZE 1024

struct message {
    enum message_kind kind;
    enum occasion occasion;
    bool test; /* nobody outside sees it: Statuspage is only asked whether it would take one */
    /* Of a Statuspage. A message that doesn't open an incident is published only while one is open.
     */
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
    MESSAGE_LATE,   /* not now; it is tried again, and another outcome follows */
    MESSAGE_PARTLY, /* likewise, but some addresses have the mail, and later ones don't wait */
    MESSAGE_DROPPED /* by messenger_drop, or since the messenger closes */
};

/* `words`: what the receiver said. Fires until the outcome is final; never from inside
 * messenger_send. */
typedef void (*message_cb)(void *context, enum message_outcome outcome, const char *words);

static inline bool message_outcome_is_final(enum message_outcome outcome) {
    return outcome != MESSAGE_LATE && outcome != MESSAGE_PARTLY;
}

struct messenger;

/* secrets: the node's directory of secrets, which are read anew for each try. */
enum error_code messenger_create(uv_loop_t *loop, const struct clock *clock, const char *secrets,
                                 struct messenger **ret_messenger, struct error *error);
/* Copies both. within_ms: no new try begins after it; 0: one try. False: no memory, no callback. */
bool messenger_send(struct messenger *messenger, const struct notify_receiver *receiver,
                    const struct message *message, uint64_t within_ms, message_cb on_outcome,
                    void *context);
/* What the receiver's secret holds, or the URL that stands there itself; "": it has none. */
enum error_code messenger_read_secret(const struct notify_receiver *receiver, const char *secrets,
                                      char secret[MESSENGER_SECRET_SIZE], struct error *error);
/* Gives up what isn't on its way, but for tests. */
void messenger_drop(struct messenger *messenger);
/* Drops everything; then `on_closed`. */
void messenger_close(struct messenger *messenger, void (*on_closed)(void *context), void *context);

#endif
