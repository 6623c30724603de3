/* The leader remembers here when the leases that it has granted will end. A move's step `lease`
 * needs that, because it waits until the old region's lease has run out.
 *
 * A new leader doesn't know which leases its predecessor granted. So it assumes the worst case:
 * that a lease of the longest possible length was granted at the moment of its own election. It
 * waits until that lease would have run out (docs/topics/http.md#leases).
 *
 * All times are the leader's CLOCK_BOOTTIME. 1 % is added to the length of each lease, because the
 * holder's clock may be that much slower. */
#ifndef EXECUTOR_LEASES_H
#define EXECUTOR_LEASES_H

#include <stdint.h>

#include "core/lease.h"

struct leases {
    bool leads;
    uint64_t term_start_ms;
    uint64_t led_ms; /* when this node last knew a working leader, itself included; 0: never */
    uint64_t first_grant_ms; /* no lease is granted before this time */
    struct {
        char service[NAME_SIZE]; /* "" if the slot is free */
        uint64_t until_ms;
    } given[SERVICE_MAX];
};

/* Call this when the node gains or loses the leadership. It forgets the leases that were granted in
 * earlier Raft terms. */
void leases_lead(struct leases *leases, bool leads, uint64_t now_ms);

/* Call this every second while the node knows a working leader, itself included, and before
 * leases_grant. Returns true if the node knew none for a while, or was frozen. The group may have
 * been replaced meanwhile, so nothing is granted for a moment, in which the node asks the others.
 */
bool leases_see_leader(struct leases *leases, uint64_t now_ms);

/* Grants each requested lease that the committed state allows, and remembers when the lease ends.
 * `services` has a bit for each service whose lease is requested, by index in the spec. The caller
 * fills in answer->boot and answer->number.
 *
 * Before the call, the caller must prove that this node is still the leader. The proof is a log
 * entry of this node's Raft term that was committed after the request for the leases arrived. */
void leases_grant(struct leases *leases, const struct state *state, uint64_t services,
                  uint64_t now_ms, struct lease_answer *answer);

/* Returns how much longer the service's active region may hold a lease. The result is 0 if all of
 * the region's leases have run out, and UINT64_MAX if this node isn't the leader. Each newly
 * granted lease raises the result again. Once a move has stopped the granting of leases to the
 * region, the result only falls. */
uint64_t leases_wait_ms(const struct leases *leases, const struct state *state, uint32_t service,
                        uint64_t now_ms);

/* Returns how long to wait until a lease of this length has run out, even for a holder whose clock
 * is 1 % slow. */
uint64_t leases_outlasting_ms(uint64_t length_ms);

#endif
