/* Measures for how long a step, or a whole move, has made no progress. The node keeps the start
 * times in a struct waiting_steps, and updates them regularly with waiting_steps_note. The measured
 * durations become facts->waiting. */
#ifndef EXPLAIN_WAITING_STEPS_H
#define EXPLAIN_WAITING_STEPS_H

#include "explain/facts.h"

/* Records which step of an open execution is making no progress, and since when. */
struct waiting_step {
    uint64_t epoch; /* the execution's epoch; 0 if no step is waiting */
    uint32_t step;
    uint64_t since_ms; /* CLOCK_BOOTTIME at which this node first saw the step waiting */
};

/* Records since when a move has made no progress, that is, since when course_progress has returned
 * the same value. */
struct stalled_move {
    uint64_t progress; /* the last result of course_progress; 0 if no move is being timed */
    uint64_t since_ms;
};

struct waiting_steps {
    struct waiting_step of_service[SERVICE_MAX]; /* indexed like the spec's services */
    struct stalled_move moves[SERVICE_MAX];      /* indexed like the spec's services */
};

void waiting_steps_note(struct waiting_steps *steps, const struct facts *facts);
/* Returns how long the service's current step, and its whole move, have made no progress.
 *
 * Both durations are 0 while a restarted node is still catching up with the log. But the node
 * already measures during that time, using the state on its disk. If the move hasn't advanced by
 * the time that the node has caught up, that time is included in the durations. */
struct waiting_facts waiting_steps_read(const struct waiting_steps *steps,
                                        const struct facts *facts, uint32_t service);

#endif
