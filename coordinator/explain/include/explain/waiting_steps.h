/* Measures for how long a step, or a whole move, makes no progress. The owner keeps the
 * stopwatches, and their readings become a part of the facts. */
#ifndef EXPLAIN_WAITING_STEPS_H
#define EXPLAIN_WAITING_STEPS_H

#include "explain/facts.h"

/* A step of an open execution, for as long as it makes no progress. */
struct waiting_step {
    uint64_t epoch; /* 0: there is none */
    uint32_t step;
    uint64_t since_ms; /* CLOCK_BOOTTIME when this node saw it first */
};

/* A move, for as long as course_progress stays the same. */
struct stalled_move {
    uint64_t progress; /* 0: there is none */
    uint64_t since_ms;
};

struct waiting_steps {
    struct waiting_step of_service[SERVICE_MAX]; /* by place */
    struct stalled_move moves[SERVICE_MAX];      /* likewise */
};

void waiting_steps_note(struct waiting_steps *steps, const struct facts *facts);
/* The stopwatches also run before a node has caught up, by the state on its disk. Their times count
 * only after it has caught up, and only if the move hasn't gone on meanwhile. */
struct waiting_facts waiting_steps_read(const struct waiting_steps *steps,
                                        const struct facts *facts, uint32_t service);

#endif
