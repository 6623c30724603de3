/* The private types and functions of the replica set driver (driver/mongo.h). Each call of the
 * driver creates an operation, which first reads all members of the set (scan.h) and then continues
 * in one of the files below.
 *
 * driver.c owns the operations, and reads and changes the config. force.c checks the conditions for
 * a forced config and for a readmission. promote.c finds the primary, and sends the test write,
 * which proves that the new primary takes writes. elect.c changes the primary. freeze.c keeps
 * members out of elections. */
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
    /* The MongoDB election term of the old primary when this attempt began; 0 if the set had no
     * primary. A primary with another term has been elected since. */
    uint64_t old_term;
    /* The time at which this attempt is given up. A later attempt starts again from the
     * beginning. */
    uint64_t until_ms;
    uint32_t retry_ms; /* see driver_sent.retry_ms */
    bool asked_step_down, has_stood, has_ended_catch_up;
    struct marked_text obstacle; /* for people: why the candidate isn't primary yet */
};

struct mongo_op {
    TAILQ_ENTRY(mongo_op) link;
    struct mongo_driver *driver;
    enum op_kind kind;
    struct database_target target;
    struct mongo_scan scan;
    struct mongo_link *sender;
    /* A second connection to the member that has received a request on the connection `sender`.
     * While the reply is outstanding, the driver sends `hello` on this second connection, to check
     * that the member is still alive. */
    struct mongo_link *listener;
    /* How many of the `hello` requests on the connection `listener` have gone unanswered in a
     * row. */
    uint32_t silences;
    /* This timer has three uses, one at a time. First, it starts the operation from the event loop.
     * Second, it schedules the `hello` requests that check whether a slow member is still alive.
     * Third, during an election, it times the pause before the members are read again. */
    uv_timer_t timer;
    union {
        driver_read_cb on_read;
        driver_send_cb on_sent;
        database_look_cb on_look;
    };
    void *context;
    /* For OP_SEND. OP_ACT uses `deadline_ms` too. */
    bool expects_fence, writes_fence, has_states;
    char fence_before[DRIVER_FENCE_MAX], fence_after[DRIVER_FENCE_MAX];
    struct blob before, after;
    uint64_t deadline_ms;
    uint64_t version; /* the version of the config that was sent */
    /* The fields `aim` and `eid` are only for the operations that promote a member or check a
     * promotion (OP_ACT and OP_LOOK). */
    enum database_aim aim;
    char eid[EID_SIZE];
    char host[MONGO_HOST_SIZE]; /* the member to which the latest request went */
    struct election_try election;
    uint32_t open_freezes; /* replSetFreeze requests that have no reply yet */
    void (*after_freezes)(struct mongo_op *op);
};

struct mongo_driver {
    struct driver base; /* must be the first member */
    struct mongo_driver_options options;
    char cluster[NAME_SIZE];
    char secrets[MONGO_SECRETS_SIZE];
    TAILQ_HEAD(, mongo_op) ops;
    struct kept_links kept;
    uint32_t open_count; /* libuv timers that must close before the driver is freed */
    bool closing;
};

/* Each of these functions ends the operation and calls its callback. The caller must not use `op`
 * afterwards. */
void mongo_op_answer(struct mongo_op *op, struct driver_sent *sent);
void mongo_op_answer_sent(struct mongo_op *op, enum driver_reply reply, bool retry_later,
                          struct marked_text message);
void mongo_op_answer_error(struct mongo_op *op, const struct error *error);
void mongo_op_answer_unavailable(struct mongo_op *op, const char *message);
void mongo_op_answer_look(struct mongo_op *op, bool holds, struct marked_text words);

/* Ends the operation if its deadline leaves no time to send anything. Returns true if the operation
 * has ended. */
bool mongo_op_ends_too_late(struct mongo_op *op);
/* Sends the command to `host` on a new link (op->sender), at most once. If the deadline is too
 * near, this sends nothing and ends the operation instead of calling `callback`. */
void mongo_op_send_once(struct mongo_op *op, const char *host, const char *database,
                        const bson_t *command, uint32_t timeout_ms, mongo_reply_cb callback);
/* While mongo_op_send_once waits for a member's reply, it uses op->timer and the connection
 * op->listener to check regularly that the member is alive. This function stops those checks, so
 * that op->timer is free for other uses. Call it after the reply, if the operation continues. */
void mongo_op_stop_listening(struct mongo_op *op);
/* A callback for mongo_op_send_once that ends the operation with the result of the command. */
void mongo_op_on_command_reply(void *context, const struct mongo_reply *reply);

/* Interprets the reply of the member `host` to a command (refusal.c). Sets ret->retry_later if the
 * replica set must change before a retry can succeed, and ret->for_good if a retry would be refused
 * again. Writes a text for people into ret->message. */
void mongo_refusal_explain(const char *host, const struct mongo_reply *reply,
                           struct driver_sent *ret);

/* Checks whether a forced config may be sent now (force.c). If it may not, writes the reason to
 * `words`. Otherwise writes "". */
struct marked_text mongo_op_find_obstacle_to_force(const struct mongo_op *op);
/* force.c: if the member op->target.hosts[0] can't be readmitted now, writes the reason to
 * ret->obstacle. `primary` is NULL if the set has no primary. */
void mongo_op_find_obstacle_to_return(const struct mongo_op *op, const struct scan_member *primary,
                                      struct driver_reading *ret);

/* These three functions are in promote.c, and need a finished scan.
 *
 * mongo_op_view combines the members' answers into a view of the replica set.
 *
 * mongo_op_look continues a call of database_look: it reports whether the condition op->aim is met.
 * mongo_op_act continues a call of database_act: it makes one attempt to bring that condition
 * about. */
struct mongo_view mongo_op_view(const struct mongo_op *op);
void mongo_op_look(struct mongo_op *op);
void mongo_op_act(struct mongo_op *op);
/* Call this when the destination has a writable primary. The function first freezes the secondaries
 * that have a higher priority, so that they can't replace that primary (mongo_op_freeze_rivals). If
 * the operation is to prove that the primary accepts writes (DATABASE_WRITTEN), it then sends the
 * test write. Otherwise it ends the operation with success. */
void mongo_op_on_promoted(struct mongo_op *op);

/* elect.c: makes a member in the destination primary, or ends the operation with the reason why
 * that failed. */
void mongo_op_promote(struct mongo_op *op);

/* mongo_op_freeze (freeze.c) asks a member not to try to become primary for `seconds`. A value of 0
 * ends an earlier freeze, which is called thawing. The member must have answered the scan.
 *
 * Call mongo_op_freeze for any number of members, and then call mongo_op_after_freezes. That
 * function runs `next` when all of the requests have ended. */
void mongo_op_freeze(struct mongo_op *op, const char *host, uint32_t seconds);
void mongo_op_after_freezes(struct mongo_op *op, void (*next)(struct mongo_op *op));
/* Freezes the primary's rivals: the secondaries in other regions that have a higher priority.
 * Without the freeze, MongoDB would make a rival primary after about ten seconds. If the primary is
 * in the destination, the freeze must last until the step `prefer` has changed the priorities. If
 * the primary has yet to step down, the freeze lasts only for mongo_hold_s. */
void mongo_op_freeze_rivals(struct mongo_op *op);
/* Ends the freezes of the members outside the destination, so that they can be elected again. Then
 * ends the operation. */
void mongo_op_thaw_rivals(struct mongo_op *op);
/* Call this if a new config can't be sent because the set has no primary. The function first ends
 * any freeze of the destination's best candidate for primary. The previous move may have frozen
 * that member, and the set can't elect a frozen member. The function then ends the operation with
 * the reply DRIVER_REPLY_NOT_SENT. */
void mongo_op_thaw_candidate(struct mongo_op *op);

#endif
