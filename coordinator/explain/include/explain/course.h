/* The course of a service's open move: where the users are, why the move waits, and what happens
 * next. `status`, `explain`, the web page and the alarms all take their words from here. */
#ifndef EXPLAIN_COURSE_H
#define EXPLAIN_COURSE_H

#include <jansson.h>

#include "explain/concerns.h"

#define COURSE_STALLED_MS 60000 /* a move without progress for so long pages for help */

/* What the move waits for. */
enum course_wait {
    COURSE_STEP, /* a step does its work */
    COURSE_LEASE,
    COURSE_COPIES,
    COURSE_RUNBOOK,
    COURSE_PROGRAM, /* a stopped program of `before_switch` may still run */
    COURSE_PAUSE,
    /* From here on, the destination is in trouble. */
    COURSE_SICK,
    COURSE_RETURNED,
    COURSE_DOWN,
    COURSE_GATE,    /* a gate holds the undo or the redirection */
    COURSE_APPROVAL /* only an approval of it is missing */
};

struct course {
    enum course_wait wait;
    bool only_prepares;  /* the origin serves its users as before */
    bool has_switched;   /* only the records are left */
    uint32_t turn_to;    /* the region of an undo or a redirection that is due; else NONE_INDEX */
    enum gate turn_gate; /* that holds it; GATE_COUNT: none */
    /* None of the texts ends with a full stop. */
    char why[CONCERN_TEXT_SIZE];     /* "us-west-2 is down" */
    char users[CONCERN_TEXT_SIZE];   /* "Users are in us-east-1, which is up and has the lease" */
    char next[CONCERN_TEXT_SIZE];    /* "The move goes on when ..." */
    const char *purpose;             /* of the command: "To approve" */
    char command[CONCERN_TEXT_SIZE]; /* what a person can type */
};

/* False: no failover or switchover is open, or it only raises copies after its users have moved. */
bool course_judge(const struct facts *facts, uint32_t service, struct course *ret);

/* Whether a person should look at once. */
static inline bool course_is_held(const struct course *course) {
    return course->wait >= COURSE_SICK && !course->only_prepares;
}

/* Appends "why. Users. Next". */
void course_say(const struct course *course, char text[CONCERN_TEXT_SIZE]);
/* Appends where the users are, and who has the lease. It needs no open move. */
void course_say_users(const struct state *state, uint32_t service, char text[CONCERN_TEXT_SIZE]);

/* The region to which Noctua has last sent the users, also in a move below feature level 4. */
uint32_t course_users_region(const struct service *service);

/* Whether Noctua may be about to put another move in the open move's place: an undo, a redirection
 * or the next failover. A veto holds these. */
bool course_may_be_replaced(const struct state *state, uint32_t service);

/* A number that changes whenever the open move makes progress. 0: no move is open, or it costs the
 * users nothing yet. */
uint64_t course_progress(const struct state *state, uint32_t service);

/* "undo"; "" for TURN_NONE. */
const char *course_turn_word(enum execution_turn turn);

/* The facts of course_judge for programs; NULL where course_judge is false. */
json_t *course_document(const struct facts *facts, uint32_t service);

#endif
