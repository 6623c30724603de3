/* The inside of the driver of replica sets: driver.c keeps the operations, and reads and changes
 * the config; force.c looks before one is forced; promote.c looks at who is primary, and writes;
 * elect.c changes the primary; freeze.c keeps members out of elections. */
#ifndef DRIVER_MONGO_OP_H
#define DRIVER_MONGO_OP_H

#include <sys/queue.h>

#include "core/policy.h"
#include "driver/mongo.h"
#include "set_config.h"
#include "scan.h"

enum op_kind { OP_READ, OP_SEND, OP_LOOK, OP_ACT };

/* One attempt to promote a member. */
struct election_try {
    char candidate[MONGO_HOST_SIZE];
    uint64_t old_term; /* of the primary that is to hand over; 0: the set had no primary */
    uint64_t until_ms; /* the attempt then ends, and the next one begins anew */
    bool asked_step_down, has_stood, has_ended_catch_up;
    char obstacle[256]; /* for people: why the candidate isn't primary yet */
};

struct mongo_op {
    TAILQ_ENTRY(mongo_op) link;
    struct mongo_driver *driver;
    enum op_kind kind;
    struct database_target target;
    struct mongo_scan scan;
    struct mongo_link *sender;
    /* Beside what takes long: whether the member that has it still answers. */
    struct mongo_link *listener;
    uint32_t silences;
    uv_timer_t timer; /* it begins from the loop; later the listener or an election uses it */
    union {
        driver_read_cb on_read;
        driver_send_cb on_sent;
        database_look_cb on_look;
    };
    void *context;
    /* SEND */
    bool expects_fence, writes_fence, has_states;
    char fence_before[DRIVER_FENCE_MAX], fence_after[DRIVER_FENCE_MAX];
    struct driver_blob *before, *after;
    uint64_t deadline_ms;
    uint64_t version; /* sent */
    /* LOOK, ACT */
    enum database_aim aim;
    char eid[EID_SIZE];
    char host[MONGO_HOST_SIZE]; /* that is asked, in the end */
    struct election_try election;
    uint32_t open_freezes; /* requests without an answer yet */
    void (*after_freezes)(struct mongo_op *op);
};

struct mongo_driver {
    struct driver base; /* first */
    struct mongo_driver_options options;
    char cluster[NAME_SIZE];
    char secrets[MONGO_SECRETS_SIZE];
    TAILQ_HEAD(, mongo_op) ops;
    struct kept_links kept;
    uint32_t open_count; /* timers that aren't closed yet: of the ops, and of `kept` */
    bool closing;
    driver_closed_cb on_closed;
    void *closed_context;
};

/* Ends the operation, and answers. */
void mongo_op_answer(struct mongo_op *op, struct driver_sent *sent);
void mongo_op_answer_sent(struct mongo_op *op, enum driver_reply reply, bool retry_later,
                          const char *message);
void mongo_op_answer_error(struct mongo_op *op, const struct error *error);
void mongo_op_answer_look(struct mongo_op *op, bool holds, const char *words);

/* A link of its own to `host`, for what is sent next; false: no memory. */
bool mongo_op_open_sender(struct mongo_op *op, const char *host);
/* Ends the operation if its deadline leaves no time to send anything. */
bool mongo_op_ends_too_late(struct mongo_op *op);
/* Sends at most once, unless it is too late; then the operation is over. */
void mongo_op_send_once(struct mongo_op *op, const char *database, const bson_t *command,
                        uint32_t timeout_ms, mongo_reply_cb callback);
/* For an operation that goes on after the reply to mongo_op_send_once. Frees the timer. */
void mongo_op_stop_listening(struct mongo_op *op);
/* Answers what the reply to something that was sent once says. */
void mongo_op_on_command_reply(void *context, const struct mongo_reply *reply);

/* refusal.c: fills in retry_later, for_good and message of `ret`, by the reply that `host` gave. */
void mongo_refusal_explain(const char *host, const struct mongo_reply *reply,
                           struct driver_sent *ret);

/* force.c: the newest config that any member has, and what stands against forcing another. */
enum error_code mongo_op_read_survivors(const struct mongo_op *op, struct driver_reading *ret,
                                        struct error *error);
/* ... what stands against one coming back, in ret->obstacle. primary: the set's; NULL: none. */
void mongo_op_find_obstacle_to_return(const struct mongo_op *op, const struct scan_member *primary,
                                      struct driver_reading *ret);

/* promote.c: after the scan */
void mongo_op_view(const struct mongo_op *op, struct mongo_view *ret);
void mongo_op_look(struct mongo_op *op);
void mongo_op_act(struct mongo_op *op);
/* The region has the writable primary: answers, or goes on with the write. */
void mongo_op_on_promoted(struct mongo_op *op);

/* elect.c: makes a member of the target region primary, or answers why not. */
void mongo_op_promote(struct mongo_op *op);

/* freeze.c. Asks a member that has answered the scan not to stand for so long; 0 thaws the
 * member. Several requests run side by side. mongo_op_after_freezes must follow. */
void mongo_op_freeze(struct mongo_op *op, const char *host, uint32_t seconds);
void mongo_op_after_freezes(struct mongo_op *op, void (*next)(struct mongo_op *op));
/* Freezes the secondaries elsewhere that have a higher priority than the new primary. They would
 * take the primary back some ten seconds later, until `prefer` has changed the priorities. */
void mongo_op_freeze_rivals(struct mongo_op *op);
/* Ends that freeze, and answers. */
void mongo_op_thaw_rivals(struct mongo_op *op);
/* For a set without a primary that could take a config: thaws the region's best member, which the
 * move before may have frozen. Answers ERROR_UNAVAILABLE. */
void mongo_op_thaw_candidate(struct mongo_op *op);

#endif
