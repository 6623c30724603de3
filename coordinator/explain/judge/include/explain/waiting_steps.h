/* Measures for how long a step, or a whole move, has made no progress. The node keeps the start
 * times in a struct waiting_steps, and updates them regularly with waiting_steps_note. The measured
 * durations become facts->waiting. */
#ifndef EXPLAIN_WAITING_STEPS_H
#define EXPLAIN_WAITING_STEPS_H

#include "explain/facts.h"

/* How long a step of an operation may wait for its target to accept a request. After that, a
 * concern reports the step as late. */
#define STEP_LATE_MS 30000

/* Records which step of an open execution is making no progress, and since when. */
struct waiting_step {
    /* The epoch of the operation to which the step belongs, or 0 if no step is waiting. */
    uint64_t epoch;
    uint32_t step;
    uint64_t since_ms; /* CLOCK_BOOTTIME at which this node first saw the step waiting */
};

/* Records since when a move has made no progress, that is, since when course_progress has returned
 * the same value. */
struct stalled_move {
    /* The value that course_progress last returned for the service. It is 0 if the service has no
     * move whose progress is being watched. */
    uint64_t progress;
    uint64_t since_ms;
};

struct waiting_steps {
    struct waiting_step of_service[SERVICE_MAX]; /* indexed like the spec's services */
    struct stalled_move moves[SERVICE_MAX];      /* indexed like the spec's services */
};

void waiting_steps_note(struct waiting_steps *steps, const struct facts *facts);
/* Returns for how long the service's current step has been waiting, and for how long its whole move
 * has made no progress.
 *
 * A node that has restarted returns 0 for both durations until it has caught up with the log. But
 * its timers already run meanwhile, based on the state on its disk. So if the move is still at the
 * same point when the node has caught up, the durations include the time spent catching up. */
struct waiting_facts waiting_steps_read(const struct waiting_steps *steps,
                                        const struct facts *facts, uint32_t service);

#endif
