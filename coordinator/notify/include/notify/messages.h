/* Decides which messages about moves and runs go out (docs/topics/messages.md). Only the leader
 * sends messages. The leader derives what is due from the committed state (core/message.h), and
 * commits what each receiver has got, so that the next leader can continue from there. compose.c
 * writes the texts, and messenger.c delivers them. */
#ifndef NOTIFY_MESSAGES_H
#define NOTIFY_MESSAGES_H

#include "explain/facts.h"
#include "notify/messenger.h"
#include "poller/poller.h"

struct pager;
struct replica;

/* What this node has sent to one receiver about the services in mode `observe`. */
struct observer_told {
    struct messages *messages;
    char receiver[NAME_SIZE];
    uint64_t indexes[SERVICE_MAX]; /* of each service's last row in the history */
};

struct messages {
    /* The owner sets these three members before messages_open. */
    const struct node_config *config;
    const struct clock *clock;
    struct replica *replica;

    struct messenger *messenger;
    struct outgoing *outbox;    /* the messages that are being sent or committed */
    struct notify *notify;      /* the spec's key `notify`, or NULL if it wasn't read yet */
    uint64_t notify_spec_index; /* the spec from which `notify` was read */
    struct receiver_trouble troubles[RECEIVER_MAX];
    uint32_t trouble_count;
    struct observer_told observers[RECEIVER_MAX];
    bool is_closing;
};

void messages_open(struct messages *messages, uv_loop_t *loop);
/* Sends the messages that are due. Call this function twice a second. If `leads` is false, drops
 * the messages that are under way. */
void messages_send_due(struct messages *messages, bool leads);
void messages_close(struct messages *messages, void (*on_closed)(void *context), void *context);

/* --- announce.c: one message to every receiver --- */

typedef void (*messages_answered_cb)(void *context, const struct receiver_answer *answers,
                                     uint32_t count);
/* Sends a test message. Returns false, and never calls back, if no receiver can be tried. */
bool messages_send_test(struct messages *messages, const char *service,
                        messages_answered_cb callback, void *context);

typedef void (*messages_told_cb)(void *context, struct marked_text words);
/* Sends the message of the run's current step. on_told fires once, perhaps inside this call.
 * Returns false, and never calls back, if the spec has no messages for the run's service. */
bool messages_send_for_run(struct messages *messages, const struct run *run,
                           messages_told_cb on_told, void *context);

/* --- receiver_reach.c: whether this node can reach the receivers of pages and messages --- */

struct receiver_reach;

struct receiver_reach *receiver_reach_create(const struct poller_options *options,
                                             struct messages *messages);
/* Adds the receivers that this node can't reach, or that have refused its alarm, to the report. */
void receiver_reach_add_to_report(struct receiver_reach *routes, const struct pager *pager,
                                  struct report *report);

/* --- for the other files of this module --- */

/* observations.c: sends the messages that are due about the service's would-have failover. */
void messages_send_observations(struct messages *messages, const struct state *state,
                                uint32_t service);
/* Reads messages->notify again if the committed spec has changed. Returns false if there is no
 * spec. */
bool messages_read_notify(struct messages *messages);
/* Records what is wrong with a receiver, or that it works if `words` is "". */
void messages_note_receiver(struct messages *messages, const char *name, struct marked_text words);
/* Tries to deliver the message for up to an hour, and commits `told` afterwards. on_first, which
 * may be NULL, gets only the first outcome. Returns false, and never calls back, if the message
 * can't be sent. */
bool outbox_send(struct messages *messages, const struct notify_receiver *receiver,
                 const struct message *message, const struct command_told *told,
                 message_cb on_first, void *context);

#endif
