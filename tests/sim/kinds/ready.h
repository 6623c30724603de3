/* Worlds of invariant 31, "`ready` keeps its word". A group with the default settings gets one or
 * two lasting faults (lasting.h). Somebody asks `ready`. If `ready` promises no move, the faults
 * are mended and others begin. Then the active region dies, with the leader where leadership can be
 * brought there, and the world compares. */
#ifndef SIM_READY_H
#define SIM_READY_H

#include "faults/lasting.h"

enum ready_answer { ANSWER_PASSED, ANSWER_WARNED, ANSWER_FAILED, ANSWER_COUNT };

/* Sets of faults, by the worst that `ready` said of the services. */
struct ready_counts {
    struct ready_row {
        uint64_t said[ANSWER_COUNT];
        uint64_t judged; /* ... under which the region died after `ready` had promised a move */
    } by_fault[LASTING_COUNT];
    uint64_t worlds, judged, unwarned, leaders_died;
};

/* After all other draws: what such a world is like. */
void ready_draw(struct sim *sim);
/* Applies the spec, and adopts its services. */
void ready_adopt(struct sim *sim);
/* The whole world, from the moment at which it has a leader. */
void ready_run(struct sim *sim);

void ready_add_counts(struct ready_counts *sum, const struct ready_counts *part);
/* The table of a run. Returns 1 if too few worlds held `ready` to a promise, else 0. */
uint64_t ready_print(const struct ready_counts *counts);

#endif
