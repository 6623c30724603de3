/* The standing of a region says how healthy it has lately been for a service ("Standings" in
 * docs/internals/protocol.md). It is derived from committed votes, and the rules for moves
 * (core/move.h) depend on it. Missing votes change no standing, so an election or the loss of a
 * voting region never stalls a move. */
#ifndef CORE_STANDING_H
#define CORE_STANDING_H

#include "core/state.h"

enum standing {
    STANDING_WELL, /* alive; if it was down before, alive again for at least `confirm` */
    STANDING_SICK, /* like WELL, but many of its probes fail */
    /* Alive again for less than `confirm`. A cold standby (a region scaled to zero replicas) never
     * has this standing. */
    STANDING_RETURNED,
    STANDING_FAILING, /* down for less than `confirm`, or a cold standby that is starting */
    STANDING_DEAD     /* down for `confirm` or longer; only from feature level 4 on */
};

enum standing standing_of(const struct state *state, uint32_t service, uint32_t region);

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
 * to "well", or from "failing" to "dead". The change takes effect with the first TICK entry that
 * advances committed time that far.
 *
 * Returns 0 if the time isn't known yet, because no TICK entry has followed the last change of
 * votes. Returns UINT64_MAX if the standing won't change unless the votes do. */
uint64_t standing_changes_ms(const struct state *state, uint32_t service, uint32_t region);

#endif
