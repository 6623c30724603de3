/* The standing of a region says how healthy it has lately been for a service ("Standings" in
 * docs/internals/protocol.md). It is derived from committed votes, and the rules for moves
 * (core/move.h) depend on it. Missing votes change no standing, so an election or a lost observer
 * never stalls a move. */
#ifndef CORE_STANDING_H
#define CORE_STANDING_H

#include "core/state.h"

enum standing {
    STANDING_WELL,     /* alive; if it was down before, alive again for at least `confirm` */
    STANDING_SICK,     /* like WELL, but with errors */
    STANDING_RETURNED, /* alive for less than `confirm`; a cold standby skips this standing */
    STANDING_FAILING,  /* down for less than `confirm`, or a cold standby that is starting */
    STANDING_DEAD      /* down for `confirm` or longer; only from feature level 4 on */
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

/* Whether the region is a cold standby that the open move still waits for. */
bool standing_is_starting(const struct state *state, uint32_t service, uint32_t region);

/* Returns when a returned region becomes well, or a failing region becomes dead, by the clocks of a
 * majority. The standing changes only with a TICK. Returns 0 if a TICK is needed first to date the
 * last change of votes, and UINT64_MAX if time alone won't change the standing. */
uint64_t standing_changes_ms(const struct state *state, uint32_t service, uint32_t region);

#endif
