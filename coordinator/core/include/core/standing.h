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

/* Whether the region is well or sick, and so has been alive for long enough to keep its users or to
 * get them back. */
static inline bool standing_is_settled(enum standing standing) {
    return standing < STANDING_RETURNED;
}

/* Whether the region is a cold standby (a region scaled to zero replicas), and the open move is
 * still waiting for it to start. */
bool standing_is_starting(const struct state *state, uint32_t service, uint32_t region);

/* Returns when the region's standing (recent health) will change by the passing of time alone: from
 * "returned" to "well", or from "failing" to "dead". The time is by the clocks of a majority, and
 * the change takes effect only with a TICK entry, which advances committed time. Returns 0 if the
 * last change of votes has no time yet, because no TICK has followed it. Returns UINT64_MAX if time
 * alone won't change the standing. */
uint64_t standing_changes_ms(const struct state *state, uint32_t service, uint32_t region);

#endif
