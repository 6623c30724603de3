/* Computes how long a service's checks can take to show that a region is dead ("The time to a
 * decision" in docs/internals/protocol.md). `status` shows these bounds to people. They rely on the
 * rule that a node never has two probes of one check under way. */
#ifndef CORE_PACE_H
#define CORE_PACE_H

#include "core/policy.h"

/* The time between the starts of two probes varies at random. The check's interval, divided by this
 * number, is the largest deviation in either direction. */
#define PACE_JITTER_DIVISOR 10

/* Returns the longest time from the start of a probe until the next `count` probes have ended. */
uint64_t pace_results_ms(uint32_t interval_ms, uint32_t timeout_ms, uint32_t count);

/* Returns the longest time that a node needs to see a dead region down. */
uint64_t pace_fall_ms(const struct spec_service *spec);
/* Returns the longest time for which a confirm window stays open before the failover is decided, if
 * the active region is dead. Normally that is `confirm`. It is longer if the slowest check needs
 * more time to fail again as often in a row as its setting `fall` requires. */
uint64_t pace_window_ms(const struct state *state, uint32_t service);

/* Returns the longest time from the death of the active region to the decision to fail over. See
 * invariant 34 (docs/internals/protocol.md). */
uint64_t pace_decision_ms(const struct spec_service *spec, uint64_t confirm_ms);

/* Returns pace_decision_ms rounded up to a multiple of 5 s, which is how people are shown it. */
uint64_t pace_promise_ms(const struct spec_service *spec, uint64_t confirm_ms);

/* Returns how long after `report` its node should report again, because a confirm window will then
 * have ended by the node's stopwatch. Returns UINT64_MAX if no window calls for such a report.
 *
 * Without that report, a decision waits up to a second for the next regular one. */
uint64_t pace_next_report_ms(const struct state *state, const struct report *report);

#endif
