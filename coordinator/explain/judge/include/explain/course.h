/* The course of a service's open move: how far it has come, and for what it waits. Screens take the
 * course from the outlook, and its words from explain/outlook_words.h. */
#ifndef EXPLAIN_COURSE_H
#define EXPLAIN_COURSE_H

#include "explain/facts.h"

/* If a move makes no progress for this long, an alarm calls a person. */
#define COURSE_STALLED_MS 60000

/* The reasons for which an open move may be waiting. */
enum course_wait {
    COURSE_STEP,    /* a step is being carried out */
    COURSE_LEASE,   /* the last lease of the region being left hasn't expired yet */
    COURSE_COPIES,  /* too few of the destination's replicas are ready */
    COURSE_RUNBOOK, /* the runbook `before_switch` is not finished yet */
    /* Noctua has asked a program of the runbook `before_switch` to stop, but the program may still
     * be running. */
    COURSE_PROGRAM,
    COURSE_PAUSE,
    /* All values from here on mean that the move's destination is unhealthy. COURSE_SICK means that
     * many of its probes fail. COURSE_RETURNED means that it has only just come back up.
     * COURSE_DOWN means that it is down. */
    COURSE_SICK,
    COURSE_RETURNED,
    COURSE_DOWN,
    COURSE_UNFIT,   /* the rule has another reason against the destination */
    COURSE_GATE,    /* a failing gate keeps Noctua from undoing or redirecting the move */
    COURSE_APPROVAL /* Noctua needs a person's approval to undo or redirect the move */
};

struct course {
    enum course_wait wait;
    enum reason reason; /* why the rule doesn't let the move go further */
    /* True while the move is only preparing the destination, for example by scaling it up. Users
     * are still served by the old region, as before. */
    bool only_prepares;
    /* True if the destination has become the active region, but the move isn't finished: the DNS
     * records still have to be changed. */
    bool has_switched;
    /* If Noctua now wants to undo or redirect the move, this is the region to which the service
     * would go instead. Otherwise it is NONE_INDEX. */
    uint32_t turn_to;
    /* The region that `approve --from` names for that change. A redirection leads from the users'
     * region. An undo leads back to that region, so it leads from the move's destination. */
    uint32_t turn_from;
    /* The gate that blocks the undo or redirection to `turn_to`; GATE_COUNT if no gate does. */
    enum gate turn_gate;
    bool knows_all_gates;         /* false on a follower, if the service has a database */
    bool is_doubtful;             /* an approval may not help, and this node can't tell */
    const struct ruling *ruling;  /* NULL unless the rule has judged this move */
    const struct override *pause; /* NULL if there is none, or if the move has skipped it */
    /* The step that is awaited, or that the pause holds back. NONE_INDEX if there is none, as when
     * the pause holds the runbook. */
    uint32_t step;
    uint32_t awaited_node; /* for COURSE_PROGRAM: the node that runs the program */
};

/* Describes the service's open move in *ret. Returns false if no failover or switchover is open. It
 * also returns false if the users have already moved, and all that is left is to scale up the
 * destination. */
bool course_judge(const struct facts *facts, uint32_t service, struct course *ret);

/* Returns whether a person should look at the move at once. That is so if the move waits because
 * its destination is unhealthy, and the move has got past merely preparing that destination. */
static inline bool course_is_held(const struct course *course) {
    return course->wait >= COURSE_SICK && !course->only_prepares;
}

/* Whether the execution is a move that has a course. */
bool course_is_open(const struct execution *execution);
bool course_has_open_step(const struct execution *execution, enum step_kind kind);

/* Returns whether Noctua may be about to replace the open move: by undoing it, by redirecting it to
 * a third region, or by starting the next failover. A veto would prevent all three. */
bool course_may_be_replaced(const struct state *state, uint32_t service);

/* Returns a number that changes whenever the open move makes progress, so that a caller can detect
 * a stalled move by comparing results. Returns 0 if no move is open, or if the move is only
 * preparing its destination and doesn't affect users yet. */
uint64_t course_progress(const struct state *state, uint32_t service);

#endif
