/* The leader's memory of how long each lease that it granted may be held. The step `lease` waits
 * for that time. The memory is lost with the leadership, so the next leader waits as if a lease of
 * the longest length had been granted at its own election (docs/topics/http.md#leases).
 *
 * All times are the leader's CLOCK_BOOTTIME. 1 % is added to each length, because the holder's
 * clock may be that much slower. */
#ifndef EXECUTOR_LEASES_H
#define EXECUTOR_LEASES_H

#include <stdbool.h>
#include <stdint.h>

#include "core/lease.h"

struct leases {
    bool leads;
    uint64_t term_start_ms;
    struct {
        char service[NAME_SIZE]; /* "" if the slot is free */
        uint64_t until_ms;
    } given[SERVICE_MAX];
};

/* Call this when the node gains or loses the leadership. It forgets the grants of earlier terms. */
void leases_lead(struct leases *leases, bool leads, uint64_t now_ms);

/* Grants those of the requested leases that the state allows, and remembers when they end.
 * `services` is a bitmask by index in the spec. Call this only after an entry of this term was
 * committed since the request arrived, which proves that this node still leads. The caller sets
 * `boot` and `number` in *answer. */
void leases_grant(struct leases *leases, const struct state *state, uint64_t services,
                  uint64_t now_ms, struct lease_answer *answer);

/* Returns how much longer the service's active region may hold a lease: 0 if all grants have run
 * out, and UINT64_MAX if this node isn't the leader. Once the move keeps the region from getting
 * new grants, the end of the wait is final. */
uint64_t leases_wait_ms(const struct leases *leases, const struct state *state, uint32_t service,
                        uint64_t now_ms);

#endif
