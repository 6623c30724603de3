#ifndef EXPLAIN_RECENT_H
#define EXPLAIN_RECENT_H

#include "core/policy.h"
#include "explain/facts.h"

/* Whether less than `within_ms` has passed since a leader's clock showed `wall_ms`. A time far in
 * this node's future is not recent: one of the two clocks is wrong, and the time may be long ago.
 */
static inline bool is_recent(const struct facts *facts, uint64_t wall_ms, uint64_t within_ms) {
    return facts->wall_ms < wall_ms + within_ms && wall_ms <= facts->wall_ms + CLOCK_SPREAD_MAX_MS;
}

#endif
