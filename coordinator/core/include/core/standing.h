/* The standing of a region says how healthy it has lately been for a service ("Standings" in
 * docs/internals/protocol.md). It is derived from committed votes, and the rules for moves
 * (core/move.h) depend on it. When votes are missing, a region keeps its standing. So neither the
 * election of a leader nor the loss of a voting region stalls a move. */
#ifndef CORE_STANDING_H
#define CORE_STANDING_H

#include "core/state.h"

enum standing {
    /* The region is alive. If it was down before, it has been back for at least the time
     * `confirm`. */
    STANDING_WELL,
    /* The region is alive as for STANDING_WELL, but many of its probes fail. */
    STANDING_SICK,
    /* The region was down, and has been alive again for less than the time `confirm`. A cold
     * standby never has this standing. */
    STANDING_RETURNED,
    /* The region has been down for less than the time `confirm`, or it is a cold standby that is
     * still starting. */
    STANDING_FAILING,
    /* The region has been down for at least the time `confirm`. */
    STANDING_DEAD
};

enum standing standing_of(const struct state *state, uint32_t service, uint32_t region);
/* The same without the exceptions for a cold standby. */
enum standing standing_by_votes(const struct state *state, uint32_t service, uint32_t region);

static inline bool standing_is_alive(enum standing standing) {
    return standing < STANDING_FAILING;
}

/* Whether the standing is "well" or "sick". Such a region has been alive for long enough that users
 * may stay there, or be sent back there. */
static inline bool standing_is_settled(enum standing standing) {
    return standing < STANDING_RETURNED;
}

/* Whether the region is a cold standby (a region scaled to zero replicas), and the open move is
 * still waiting for it to start. */
bool standing_is_starting(const struct state *state, uint32_t service, uint32_t region);

/* Returns the time at which the region's standing will change if no vote changes: from "returned"
 * to "well", or from "failing" to "dead". The change takes effect with the first TICK entry whose
 * clock readings have reached that time.
 *
 * Returns 0 if the time isn't known yet, because no TICK entry has followed the last change of
 * votes. Returns UINT64_MAX if only a change of votes can change the standing. */
uint64_t standing_changes_ms(const struct state *state, uint32_t service, uint32_t region);

#endif
