/* The standing of a region for a service, from committed votes (docs/internals/protocol.md,
 * "Standings"). Missing votes change no standing, so an election or a lost observer never stalls a
 * move. */
#ifndef CORE_STANDING_H
#define CORE_STANDING_H

#include "core/state.h"

enum standing {
    STANDING_WELL,     /* alive, and for `confirm` if it was down before */
    STANDING_SICK,     /* the same, with errors */
    STANDING_RETURNED, /* alive for less than `confirm`; a cold standby skips this standing */
    STANDING_FAILING,  /* down for less than `confirm`, or a cold standby that is starting */
    STANDING_DEAD      /* down for longer; only from feature level 4 on */
};

enum standing standing_of(const struct state *state, uint32_t service, uint32_t region);

static inline bool standing_is_alive(enum standing standing) {
    return standing < STANDING_FAILING;
}

/* Well or sick: the region has been alive for long enough to keep users, or to get them back. */
static inline bool standing_is_settled(enum standing standing) {
    return standing < STANDING_RETURNED;
}

/* Whether the region is a cold standby that the open move still waits for. */
bool standing_is_starting(const struct state *state, uint32_t service, uint32_t region);

/* When a returned region becomes well, or a failing one dead, by the clocks of a majority. Only a
 * TICK changes the standing. 0: the next TICK must date the last change; UINT64_MAX: never. */
uint64_t standing_changes_ms(const struct state *state, uint32_t service, uint32_t region);

#endif
