/* A rehearsal predicts what would happen if a service's active region died now. It leaves that
 * region out of the facts: its nodes, their votes and links, and its members of the replica set.
 * With what is left, it evaluates the gates of an automatic failover and makes the failover's plan.
 *
 * `noctuactl ready`, `noctuactl status` and the alarm `not_ready` show the result. Invariant 31 in
 * docs/internals/protocol.md depends on it: if `ready` passes without a warning, and then only
 * the active region dies, the failover completes. The functions are pure. */
#ifndef EXPLAIN_REHEARSAL_H
#define EXPLAIN_REHEARSAL_H

#include <stdbool.h>
#include <stdint.h>

#include "explain/facts.h"
#include "core/command.h"

/* A set of nodes is a bit mask, in which bit n stands for state->nodes[n]. */
struct rehearsal {
    uint32_t lost;      /* the active region, whose death is assumed */
    uint32_t survivors; /* the voting nodes outside region `lost` that are alive now */
    /* The survivors that have links to enough other survivors for a quorum. Any of these nodes may
     * be elected leader. */
    uint32_t leaders;
    uint32_t quorum; /* how many voters it takes to elect a leader */

    /* The fields from here on describe the failover under an assumed leader: the surviving node
     * with which the failover would meet the fewest obstacles. */
    uint32_t heard; /* the assumed leader, and the survivors to which it has links */
    uint32_t to;    /* the destination; NONE_INDEX if no region is fit */
    /* True if the assumed leader can't reach a system that it needs to carry the move out, such as
     * a DNS zone (explain/reach.h). It could then decide the move, but not finish it. */
    bool lacks_reach;
    /* The gates `verdict` and `confirmed` don't apply, because the region's death is assumed. */
    struct gate_reading gates[GATE_COUNT];
    uint32_t failing; /* the failing gates, as bits */
    /* Those gates of `failing` that would fail even if every surviving member of the replica set
     * were healthy. They fail because of how the members are spread over the regions, so a person
     * must approve any move out of the active region. */
    uint32_t by_layout;
    /* The times at which the gates `cooldown` and `flapping` stop blocking a move, on the clock of
     * the committed state (state->time_ms). A time may lie in the past. It is 0 if nothing has ever
     * made the gate block. */
    uint64_t cooldown_end_ms, flapping_end_ms;
    struct mongo_view mongo;
    /* Members that are alive, but that the member to promote can't reach. Bit n stands for member n
     * of `mongo`. */
    uint32_t cut_off_members;
    struct plan plan; /* the failover's plan; empty if a failing gate makes planning impossible */
};

/* Predicts a failover to region `to` after the death of the service's active region. If `to` is
 * NONE_INDEX, the destination is the region that the surviving nodes would choose. The service must
 * be adopted. */
void rehearse(const struct facts *facts, uint32_t service, uint32_t to, struct rehearsal *ret);

/* Returns one word for the first thing that would stop the move: "quorum", the name of a gate other
 * than `mode`, or "reach". Returns NULL if nothing would stop it. */
const char *rehearsal_obstacle(const struct rehearsal *rehearsal);

#endif
