/* A lease is a region's time-limited right to write, for writers that must fence themselves
 * ("Lease" in docs/internals/protocol.md; tests/model/lease.pml).
 *
 * Committed state says which region may be granted the lease. How long an earlier grant may still
 * be held is known only to the leader that gave it (executor/leases.h). A node that asks at time t0
 * holds its grant until t0 + length, both by its own CLOCK_BOOTTIME. */
#ifndef CORE_LEASE_H
#define CORE_LEASE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/state.h"

struct lease_grant {
    char service[NAME_SIZE], region[NAME_SIZE];
    uint64_t epoch;
    uint64_t length_ms; /* counted from the moment at which the node asked */
};

/* The leader's answer to a node that asked for leases. Services whose lease isn't granted are left
 * out. */
#define LEASE_ANSWER_VERSION 1
struct lease_answer {
    uint32_t version;
    uint64_t boot, number; /* the asking node's boot number, and the number of its request */
    struct lease_grant grants[SERVICE_MAX];
    uint32_t grant_count;
};

/* Returns the region that may hold the service's lease, or NONE_INDEX if no region may. */
uint32_t lease_region(const struct state *state, uint32_t service);

/* Returns the epoch for the grants to that region. While a move hasn't begun its cut-over, the
 * origin keeps the previous epoch, because the move's epoch is reserved for the destination. */
uint64_t lease_epoch(const struct service *service);

/* Whether a move to `to` takes the service away from a region that may hold a grant. */
bool lease_must_run_out(const struct state *state, uint32_t service, uint32_t to);

#endif
