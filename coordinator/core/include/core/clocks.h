/* Compares the wall clocks of the nodes, as the leader knows them from their reports. No node knows
 * the true time, so the time on which a majority agrees counts as right, and a clock that is far
 * from that time counts as wrong. Schedules, the gate `clock` and the choice of the next leader
 * rely on this. */
#ifndef CORE_CLOCKS_H
#define CORE_CLOCKS_H

#include <stdint.h>

#include "core/policy.h"

struct clocks {
    /* How closely the clocks agree: a majority of them are within this many milliseconds of the
     * reference clock. The reference clock is the clock that has the most other clocks close to it.
     * The value is UINT64_MAX if too few nodes have reported. */
    uint64_t spread_ms;
    bool agree;         /* spread_ms is at most CLOCK_SPREAD_MAX_MS */
    uint64_t wall_ms;   /* the majority's time, or the leader's if no majority agrees */
    uint64_t latest_ms; /* the latest time on any clock that isn't known to be wrong */
    struct clock_reading {
        bool heard, ahead;
        uint64_t off_ms; /* distance from wall_ms */
    } nodes[NODE_MAX];   /* indexed like state->nodes */
};

void clocks_read(const struct state *state, const struct policy_input *input, struct clocks *ret);

/* Whether a majority agrees on the time, and the node's clock is known to be far from that time.
 * `node` is an index into state->nodes. */
bool clocks_is_wrong(const struct clocks *clocks, uint32_t node);
/* Whether the node's clock is good enough for the node to become leader. The clock must be within
 * half of CLOCK_SPREAD_MAX_MS of the majority's time. The other half is a safety margin. As leader,
 * the node will compare the clocks itself, with slightly different results, and it must not then
 * find its own clock wrong. */
bool clocks_is_right(const struct clocks *clocks, uint32_t node);

#endif
