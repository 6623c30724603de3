/* A lease is a region's time-limited right to write. It is for applications that must stop writing
 * by themselves when their region is no longer active. See "What apply checks" in
 * docs/internals/protocol.md, and tests/model/lease.pml.
 *
 * The committed state says which region may be granted the lease now. It doesn't say when earlier
 * grants expire; only the leader that gave them knows that (executor/leases.h). If a node asks for
 * the lease at time t0, its grant is valid until t0 plus the lease's length. The node measures this
 * with its own CLOCK_BOOTTIME. */
#ifndef CORE_LEASE_H
#define CORE_LEASE_H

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
    /* These identify the request that is being answered. `boot` identifies one start of the asking
     * node's daemon, and `number` is the number that this daemon gave to its request. */
    uint64_t boot, number;
    struct lease_grant grants[SERVICE_MAX];
    uint32_t grant_count;
};

/* Returns the region that may hold the service's lease, or NONE_INDEX if no region may. */
uint32_t lease_region(const struct state *state, uint32_t service);

/* Returns the epoch that the leader writes into grants of the service's lease. That is normally the
 * service's current epoch.
 *
 * There is one exception. A move raises the epoch when it opens, but its origin may keep the lease
 * until the cut-over begins. During that time, this function returns the previous epoch. So only
 * the destination ever gets a grant with the move's epoch. */
uint64_t lease_epoch(const struct service *service);

/* Whether a move to `to` takes the service away from a region that may still hold the lease. Such a
 * move must wait until the lease has run out. So must an adoption after a recovery, and one that
 * takes the service back, because the other group may have granted the lease to any region. */
bool lease_must_run_out(const struct state *state, uint32_t service, uint32_t to);

#endif
