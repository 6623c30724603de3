/* A lease is a region's time-limited right to write, for applications that must stop writing by
 * themselves when their region is no longer active ("Lease" in docs/internals/protocol.md;
 * tests/model/lease.pml).
 *
 * Committed state says which region may be granted the lease. How long an earlier grant may still
 * be held is known only to the leader that gave it (executor/leases.h). A node that asks for the
 * lease at time t0 holds the grant until t0 plus the lease's length. The node measures both times
 * with its own CLOCK_BOOTTIME. */
#ifndef CORE_LEASE_H
#define CORE_LEASE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/state.h"

struct lease_grant {
    char service[NAME_SIZE], region[NAME_SIZE];
    uint64_t epoch;
    uint64_t length_ms; /* measured from the moment at which the node asked for the lease */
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

/* Returns the epoch that the leader writes into grants of the service's lease. That is normally the
 * service's current epoch. The exception is an open move whose origin still gets the lease, because
 * the cut-over hasn't begun. The origin's grants then have the previous epoch, so that only the
 * destination ever gets a grant with the move's epoch. */
uint64_t lease_epoch(const struct service *service);

/* Whether a move to `to` takes the service away from a region that may still hold the lease. Such a
 * move must wait until the lease has run out. */
bool lease_must_run_out(const struct state *state, uint32_t service, uint32_t to);

#endif
