/* Predicts what would happen if a service's active region died now. The rehearsal removes that
 * region from the facts: its nodes, their votes and links, and its members of the replica set. It
 * then reads the gates of an automatic failover, and makes its plan, with what is left.
 *
 * `ready`, `status` and the alarm `not_ready` show the result, on which Invariant 31
 * (docs/internals/protocol.md) rests. The functions are pure. */
#ifndef EXPLAIN_REHEARSAL_H
#define EXPLAIN_REHEARSAL_H

#include <stdbool.h>
#include <stdint.h>

#include "explain/facts.h"
#include "core/command.h"

/* A set of nodes is a bit mask, in which bit n stands for state->nodes[n]. */
struct rehearsal {
    uint32_t lost;      /* the active region, whose death is assumed */
    uint32_t survivors; /* voters outside that region that are heard from now */
    uint32_t leaders;   /* survivors with links to a quorum: any of them may be elected */
    uint32_t quorum;    /* how many voters it takes to elect a leader */

    /* The remaining members are the view of the survivor that would make the best leader. */
    uint32_t heard;   /* the survivors to which that node has links, and the node itself */
    uint32_t to;      /* the destination; NONE_INDEX if no region is fit */
    bool lacks_reach; /* The node could decide the move, but not carry it out (explain/reach.h). */
    /* The gates `verdict` and `confirmed` don't apply, because the region's death is assumed. */
    struct gate_reading gates[GATE_COUNT];
    uint32_t failing; /* the failing gates, as bits */
    /* The gates of `failing` that would fail even if every surviving member were well. The replica
     * set is laid out in such a way that a person must approve any move out of this region. */
    uint32_t by_layout;
    /* The committed times at which the gates `cooldown` and `flapping` open. They may lie in the
     * past, and are 0 if nothing has closed the gate. */
    uint64_t cooldown_end_ms, flapping_end_ms;
    struct mongo_view mongo;
    /* Members that are alive, but that the member to promote can't reach. Bit n stands for member n
     * of `mongo`. */
    uint32_t cut_off_members;
    struct plan plan; /* has no steps if a gate rules out every plan */
};

/* Rehearses a failover to region `to`, or with NONE_INDEX to the region that the survivors would
 * choose. The service must be adopted. */
void rehearse(const struct facts *facts, uint32_t service, uint32_t to, struct rehearsal *ret);

/* Returns one word for the first thing that would stop the move: "quorum", the name of a gate other
 * than `mode`, or "reach". Returns NULL if nothing would stop it. */
const char *rehearsal_obstacle(const struct rehearsal *rehearsal);

#endif
