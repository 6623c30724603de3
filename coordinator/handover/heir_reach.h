/* Compares what another node can reach with what the leader can reach, by their reports. heir.c
 * uses the result to decide on a hand-over of leadership. The functions are pure, and may be called
 * only on the leader. */
#ifndef HANDOVER_HEIR_REACH_H
#define HANDOVER_HEIR_REACH_H

#include "explain/facts.h"

struct reach_advantage {
    /* How many nodes, targets and members the other node reaches and the leader doesn't. */
    uint32_t gains;

    /* How long the leader has been failing to reach a target that the other node has provably
     * reached during that time. It is 0 if the other node's advantage consists of links to nodes or
     * of replica set members, because reports carry no such proof for those. */
    uint64_t proved_for_ms;
    char reason[REASON_SIZE]; /* "n2 reaches zone Z1, and n1 doesn't" */
};

/* Returns false if the report of the leader (`self`) shows nothing that the leader fails to reach.
 * No other node can then reach more, so the caller can skip the costlier heir_reaches_more. */
bool heir_leader_may_lack_reach(const struct facts *facts, uint32_t self);

/* Returns whether the other node reaches strictly more than the leader (`self`), and if so fills in
 * *ret.
 *
 * The nodes are first compared on what every move needs: voters, zones, and enough members of a
 * replica set. If they are equal in these, they are compared on latches, capacity and single
 * members. Targets and members don't count if their region is lost (voted down, suspected, or being
 * left by a failover). "Reaches more" is an ordering of the nodes, so the leadership can't go round
 * in a circle. */
bool heir_reaches_more(const struct facts *facts, uint32_t self, uint32_t other,
                       struct reach_advantage *ret);

#endif
