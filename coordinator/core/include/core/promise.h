/* Adds up the time until a service's last user is served by the new region ("The time until users
 * are served" in docs/internals/protocol.md). `status`, `plan`, `ready` and `spec validate` all
 * show this sum. No decision depends on it.
 *
 * A caller gets the times of the parts from promise_times_of_spec, replaces the times for which it
 * has better figures (explain/promises.h), and passes them to promise_add_up. */
#ifndef CORE_PROMISE_H
#define CORE_PROMISE_H

#include "core/promise_part.h"
#include "core/state.h"

/* The time that Route 53's health checkers need to notice a change of the latch's object
 * (docs/topics/latch.md), with the default failure threshold. */
#define LATCH_FOLLOWS_MS 40000

/* The value for a part of a move (enum promise_part) whose duration Noctua can't predict. Such a
 * part is left out of the sum, so users wait longer than the sum says. */
#define PROMISE_UNKNOWN UINT64_MAX

/* The estimates from which `status` predicts when users will be served: how long each part of a
 * move, such as detection or promotion, takes by itself. Some parts overlap. */
struct promise_times {
    uint64_t ms[PART_COUNT]; /* 0 if the move has no such part; may be PROMISE_UNKNOWN */
    /* True if the cut-over waits for the new region's copies (pods, tasks or instances), as it does
     * while the old region is alive. Otherwise the copies start in parallel with the wait for the
     * lease, the promotion, and the other parts from PART_DEBTS to PART_RUNBOOK. */
    bool copies_first;
    /* True if the new region is already scaled up during the confirm window. */
    bool copies_early;
};

struct promise {
    /* What each part of the move adds to the time until users are served, in milliseconds rounded
     * up to whole seconds, or PROMISE_UNKNOWN. PART_COPIES adds only the time by which scaling up
     * takes longer than the parts that run in parallel with it. */
    uint64_t ms[PART_COUNT];
    uint64_t sum_ms; /* the sum of the parts whose duration is known */
};

/* Returns the time in which an accepted change reaches all of the zone's name servers. */
uint64_t promise_zone_ms(const struct spec_zone *zone);

/* Returns the duration of each part of an automatic failover, beginning at the death of the active
 * region, as far as the spec alone determines it. Pass true as `by_latch` if an armed latch can
 * send the users to the new region. */
struct promise_times promise_times_of_spec(const struct spec_service *spec, uint64_t confirm_ms,
                                           bool by_latch);

struct promise promise_add_up(const struct promise_times *times);

#endif
