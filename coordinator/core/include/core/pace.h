/* How long checks take to show that a region is dead (docs/internals/protocol.md, "The time to a
 * decision"). A node never has two probes of one check under way. */
#ifndef CORE_PACE_H
#define CORE_PACE_H

#include "core/state.h"

/* A probe starts one interval after the last start, give or take this part of the interval. */
#define PACE_JITTER_DIVISOR 10

/* The longest time from the start of a probe until the next `count` probes have ended. */
uint64_t pace_results_ms(uint32_t interval_ms, uint32_t timeout_ms, uint32_t count);

/* The longest time for which a window of the service stays open before a decision, when the active
 * region is dead: `confirm`, or the time that `fall` more probes take. */
uint64_t pace_window_ms(const struct state *state, uint32_t service);

/* The longest time from the death of the active region to the decision (invariant 34). */
uint64_t pace_decision_ms(const struct spec_service *spec, uint64_t confirm_ms);

/* That time as people are told it: rounded up to 5 s. */
uint64_t pace_promise_ms(const struct spec_service *spec, uint64_t confirm_ms);

#endif
