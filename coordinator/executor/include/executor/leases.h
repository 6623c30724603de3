/* The leader's memory of how long each lease that it granted may be held. A move's step `lease`
 * waits until the old region's lease has run out. This memory is lost with the leadership. So a new
 * leader assumes that a lease of the longest length was granted at the moment of its own election,
 * and waits for that one (docs/topics/http.md#leases).
 *
 * All times are the leader's CLOCK_BOOTTIME. 1 % is added to the length of each lease, because the
 * holder's clock may be that much slower. */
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

/* Call this when the node gains or loses the leadership. It forgets the leases that were granted in
 * earlier Raft terms. */
void leases_lead(struct leases *leases, bool leads, uint64_t now_ms);

/* Grants those of the requested leases that the state allows, and remembers when they end.
 * `services` has a bit for each service whose lease is requested, by index in the spec. The caller
 * sets `boot` and `number` in *answer.
 *
 * The caller must first make sure that this node is still the leader. It does so by waiting until a
 * log entry of this node's Raft term is committed after the request for the leases arrived. */
void leases_grant(struct leases *leases, const struct state *state, uint64_t services,
                  uint64_t now_ms, struct lease_answer *answer);

/* Returns how much longer the service's active region may hold a lease: 0 if all its leases have
 * run out, and UINT64_MAX if this node isn't the leader. Each new lease extends this time. Once a
 * move has stopped new leases for the region, the time can only run down. */
uint64_t leases_wait_ms(const struct leases *leases, const struct state *state, uint32_t service,
                        uint64_t now_ms);

#endif
