/* A rehearsal predicts what would happen if a service's active region died now. It leaves that
 * region out of the facts: its nodes, their votes and links, and its members of the replica set.
 * With what is left, it evaluates the gates of an automatic failover and makes the failover's plan.
 *
 * `noctuactl ready`, `noctuactl status` and the alarm `not_ready` show the result. Invariant 31 in
 * docs/internals/protocol.md depends on it: if `ready` passes without a warning, and then only
 * the active region dies, the failover completes. The functions are pure. */
#ifndef EXPLAIN_REHEARSAL_H
#define EXPLAIN_REHEARSAL_H

#include <stdint.h>

#include "explain/facts.h"
#include "core/command.h"

/* The predicted result of a failover after the death of the active region. The fields that are sets
 * of nodes are bit masks, in which bit n represents state->nodes[n]. */
struct rehearsal {
    uint32_t lost; /* the active region, whose death is assumed */
    /* The set of voting nodes that would survive: they are alive now, and aren't in the active
     * region. */
    uint32_t survivors;
    /* The set of surviving nodes that could be elected leader. Each of them has links to enough
     * other surviving nodes to form a quorum. */
    uint32_t leaders;
    uint32_t quorum; /* how many voters it takes to elect a leader */

    /* The remaining fields depend on which surviving node becomes the leader. The prediction
     * assumes the best case: the leader with which the fewest problems would stop the failover. */

    /* The set of nodes that the new leader would hear from: itself, and the surviving nodes to
     * which it has links. */
    uint32_t heard;
    /* The failover's destination, or NONE_INDEX if no region could take the service over. */
    uint32_t to;
    /* True if the node that is assumed to become the leader can't reach a system that the failover
     * needs, such as a DNS zone (explain/reach.h). That node could decide on the failover, but
     * couldn't finish it. */
    bool lacks_reach;
    /* The result of each gate for the predicted failover. The gates `verdict` and `confirmed` test
     * whether the active region is down. The prediction assumes that it is, so these two are marked
     * as not applicable. */
    struct gate_reading gates[GATE_COUNT];
    uint32_t failing; /* a bit mask of the gates that would fail */
    /* A bit mask of the gates that would fail because of how the replica set's members are spread
     * over the regions. They would fail even if every surviving member were healthy. If there is
     * such a gate, a person must approve any move out of the active region. */
    uint32_t by_layout;
    /* The times at which the gates `cooldown` and `flapping` stop blocking a move, in committed
     * time (state->time_ms). Each time may lie in the past, and is 0 if its gate has never had a
     * reason to block. */
    uint64_t cooldown_end_ms, flapping_end_ms;
    struct mongo_view mongo;
    /* A bit mask of the replica set's members that are alive, but can't be reached by the member
     * that the failover would promote. Bit n represents member n of the view in the field
     * `mongo`. */
    uint32_t cut_off_members;
    struct plan plan; /* the failover's plan; empty if a failing gate makes planning impossible */
};

/* Predicts a failover to region `to` after the death of the service's active region. If `to` is
 * NONE_INDEX, the destination is the region that the surviving nodes would choose. The service must
 * be adopted. */
void rehearse(const struct facts *facts, uint32_t service, uint32_t to, struct rehearsal *ret);

#endif
