/* Describes the course of a service's open move: where the users are, why the move waits, and what
 * happens next. `status`, `explain`, the web page and the alarms all take their words from here.
 * The descriptions follow the rules in core/move.h. */
#ifndef EXPLAIN_COURSE_H
#define EXPLAIN_COURSE_H

#include <jansson.h>

#include "explain/concerns.h"

#define COURSE_STALLED_MS 60000 /* a move that makes no progress for this long pages for help */

/* What the move waits for. */
enum course_wait {
    COURSE_STEP,    /* a step is at work */
    COURSE_LEASE,   /* the origin's last lease has not run out */
    COURSE_COPIES,  /* too few of the destination's replicas are ready */
    COURSE_RUNBOOK, /* the runbook `before_switch` has not ended */
    /* A program of the runbook `before_switch` was told to stop, but may still be running. */
    COURSE_PROGRAM,
    COURSE_PAUSE,
    /* With each of the following values, the destination is in trouble. */
    COURSE_SICK,
    COURSE_RETURNED,
    COURSE_DOWN,
    COURSE_GATE,    /* a gate holds the undo or the redirection */
    COURSE_APPROVAL /* the undo or the redirection only lacks an approval */
};

struct course {
    enum course_wait wait;
    bool only_prepares; /* the move only prepares; the origin still serves as before */
    bool has_switched;  /* the destination is active, but DNS records are yet to change */
    /* If the move is due to be undone or redirected, `turn_to` is the region to which the service
     * would go instead. Otherwise it is NONE_INDEX. */
    uint32_t turn_to;
    enum gate turn_gate; /* the gate that holds that undo or redirection, or GATE_COUNT */
    /* None of the texts ends with a full stop. */
    char why[CONCERN_TEXT_SIZE];     /* "us-west-2 is down" */
    char users[CONCERN_TEXT_SIZE];   /* "Users are in us-east-1, which is up and has the lease" */
    char next[CONCERN_TEXT_SIZE];    /* "The move goes on when ..." */
    const char *purpose;             /* introduces the command: "To approve" */
    char command[CONCERN_TEXT_SIZE]; /* what a person can type */
};

/* Describes the service's open move in *ret. Returns false if no failover or switchover is open. It
 * also returns false if the users have already moved, and all that is left is to scale up the
 * destination. */
bool course_judge(const struct facts *facts, uint32_t service, struct course *ret);

/* Returns whether a person should look at the move at once. */
static inline bool course_is_held(const struct course *course) {
    return course->wait >= COURSE_SICK && !course->only_prepares;
}

/* Appends the texts `why`, `users` and `next`, with full stops between them. */
void course_say(const struct course *course, char text[CONCERN_TEXT_SIZE]);
/* Appends where the users are, and which region has the lease. No move needs to be open. */
void course_say_users(const struct state *state, uint32_t service, char text[CONCERN_TEXT_SIZE]);

/* Returns the region to which Noctua last sent the users. Unlike move_users_region, this also works
 * for a move that began while the group's feature level was below 4. */
uint32_t course_users_region(const struct service *service);

/* Returns whether Noctua may be about to replace the open move: by undoing it, by redirecting it to
 * a third region, or by starting the next failover. A veto would prevent all three. */
bool course_may_be_replaced(const struct state *state, uint32_t service);

/* Returns a number that changes whenever the open move makes progress. Returns 0 if no move is
 * open, or if the move is only preparing and costs the users nothing yet. */
uint64_t course_progress(const struct state *state, uint32_t service);

/* Returns the word for `turn` in JSON output, such as "undo", or "" for TURN_NONE. A turn is the
 * way in which an automatic move replaced another move. */
const char *course_turn_word(enum execution_turn turn);

/* Returns the result of course_judge as JSON, or NULL if course_judge returns false. */
json_t *course_document(const struct facts *facts, uint32_t service);

#endif
