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
    /* The election term of the primary that is to hand over; 0 if the set had no primary. */
    uint64_t old_term;
    uint64_t until_ms; /* when this attempt ends; the next attempt starts from the beginning */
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
    /* While a slow request is waiting for its reply on the link `sender`, this second link checks
     * that the member which got the request still answers. */
    struct mongo_link *listener;
    uint32_t silences; /* how many checks in a row on `listener` got no answer */
    /* The timer first starts the operation from the event loop. Later it times the checks on
     * `listener`, or the pauses between the reads of the members during an election. */
    uv_timer_t timer;
    union {
        driver_read_cb on_read;
        driver_send_cb on_sent;
        database_look_cb on_look;
    };
    void *context;
    /* For OP_SEND. */
    bool expects_fence, writes_fence, has_states;
    char fence_before[DRIVER_FENCE_MAX], fence_after[DRIVER_FENCE_MAX];
    struct driver_blob *before, *after;
    uint64_t deadline_ms;
    uint64_t version; /* the version of the config that was sent */
    /* For OP_LOOK and OP_ACT. */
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
    uint32_t open_count; /* timers not closed yet: those of the operations, and of `kept` */
    bool closing;
    driver_closed_cb on_closed;
    void *closed_context;
};

/* Each of these functions ends the operation and calls its callback. The caller must not use `op`
 * afterwards. */
void mongo_op_answer(struct mongo_op *op, struct driver_sent *sent);
void mongo_op_answer_sent(struct mongo_op *op, enum driver_reply reply, bool retry_later,
                          const char *message);
void mongo_op_answer_error(struct mongo_op *op, const struct error *error);
void mongo_op_answer_unavailable(struct mongo_op *op, const char *message);
void mongo_op_answer_look(struct mongo_op *op, bool holds, const char *words);

/* Ends the operation if its deadline leaves no time to send anything. Returns true if the operation
 * has ended. */
bool mongo_op_ends_too_late(struct mongo_op *op);
/* Sends the command to `host` on a new link (op->sender), at most once. If the deadline is too
 * near, this sends nothing and ends the operation instead of calling `callback`. */
void mongo_op_send_once(struct mongo_op *op, const char *host, const char *database,
                        const bson_t *command, uint32_t timeout_ms, mongo_reply_cb callback);
/* Stops the periodic checks (on op->listener) that the member which got a request still answers.
 * op->timer is then free for other uses. Call this if the operation continues after the reply to
 * mongo_op_send_once. */
void mongo_op_stop_listening(struct mongo_op *op);
/* A callback for mongo_op_send_once that ends the operation with the result of the command. */
void mongo_op_on_command_reply(void *context, const struct mongo_reply *reply);

/* refusal.c: fills in retry_later, for_good and message of `ret` from the reply that `host`
 * gave. */
void mongo_refusal_explain(const char *host, const struct mongo_reply *reply,
                           struct driver_sent *ret);

/* force.c: writes to `words` why no config may be forced now, or "" if nothing is in the way. */
void mongo_op_find_obstacle_to_force(const struct mongo_op *op, char *words, size_t size);
/* force.c: if the member op->target.hosts[0] can't be readmitted now, writes the reason to
 * ret->obstacle. `primary` is NULL if the set has no primary. */
void mongo_op_find_obstacle_to_return(const struct mongo_op *op, const struct scan_member *primary,
                                      struct driver_reading *ret);

/* promote.c. These functions need a finished scan. mongo_op_view converts the members' answers to a
 * `struct mongo_view`, the summary of a replica set that the rules in `core` judge. mongo_op_look
 * continues an operation of the kind OP_LOOK, and mongo_op_act one of the kind OP_ACT. */
void mongo_op_view(const struct mongo_op *op, struct mongo_view *ret);
void mongo_op_look(struct mongo_op *op);
void mongo_op_act(struct mongo_op *op);
/* Call this when the writable primary is in the destination. It keeps the secondaries that could
 * take over from that primary out of elections (mongo_op_freeze_rivals). Then it ends the
 * operation, or sends the test write if the aim is DATABASE_WRITTEN. */
void mongo_op_on_promoted(struct mongo_op *op);

/* elect.c: makes a member in the destination primary, or ends the operation with the reason why
 * that failed. */
void mongo_op_promote(struct mongo_op *op);

/* freeze.c. mongo_op_freeze asks a member not to stand for election for `seconds`. A value of 0
 * thaws the member: it may stand again. The member must have answered the scan. Several requests
 * may run side by side. The caller must then call mongo_op_after_freezes, which runs `next` when
 * all of the requests have ended. */
void mongo_op_freeze(struct mongo_op *op, const char *host, uint32_t seconds);
void mongo_op_after_freezes(struct mongo_op *op, void (*next)(struct mongo_op *op));
/* Keeps the rivals of the new primary out of elections. A rival is a secondary outside the
 * destination with a higher priority than the new primary. Unless it is frozen, a rival takes over
 * after about ten seconds, as long as the move's step `prefer` hasn't changed the priorities. */
void mongo_op_freeze_rivals(struct mongo_op *op);
/* Lets the members outside the destination stand for election again, and ends the operation. */
void mongo_op_thaw_rivals(struct mongo_op *op);
/* Called when a new config can't be sent because the set has no primary. Lets the destination's
 * best candidate stand for election again, because the previous move may have frozen that member.
 * Then ends the operation with ERROR_UNAVAILABLE. */
void mongo_op_thaw_candidate(struct mongo_op *op);

#endif
