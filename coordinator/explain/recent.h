/* Tells whether a time in the committed state is recent by this node's wall clock. The JSON output
 * and the concerns use this to show something only for a while after it happened. */
#ifndef EXPLAIN_RECENT_H
#define EXPLAIN_RECENT_H

#include "core/policy.h"
#include "explain/facts.h"

/* Returns whether less than `within_ms` has passed since `wall_ms`, a time taken from a leader's
 * clock. Returns false if `wall_ms` is far ahead of this node's clock. One of the two clocks is
 * then wrong, and the event may have happened long ago. */
static inline bool is_recent(const struct facts *facts, uint64_t wall_ms, uint64_t within_ms) {
    return facts->wall_ms < wall_ms + within_ms && wall_ms <= facts->wall_ms + CLOCK_SPREAD_MAX_MS;
}

#endif
