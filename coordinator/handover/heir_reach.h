/* Compares what another node can reach with what the leader can reach, by their reports. heir.c
 * uses the result to decide on a hand-over of leadership. The functions are pure, and may be called
 * only on the leader. */
#ifndef HANDOVER_HEIR_REACH_H
#define HANDOVER_HEIR_REACH_H

#include "explain/facts.h"

struct reach_advantage {
    /* How many nodes, targets and members the other node reaches and the leader doesn't. */
    uint32_t gains;

    /* If the other node has proved that it reaches a target that the leader doesn't, this is how
     * long the leader has been failing to reach that target. It is 0 if the other node only reaches
     * more nodes or more replica set members, because reports carry such proofs only for
     * targets. */
    uint64_t proved_for_ms;
    char reason[REASON_SIZE]; /* "n2 reaches zone Z1, and n1 doesn't" */
};

/* A quick check before the costlier heir_reaches_more. Returns true if the report of the leader
 * (`self`) lists something that the leader may fail to reach. If it returns false, no other node
 * can reach more than the leader, so the caller can skip the comparison. */
bool heir_leader_may_lack_reach(const struct facts *facts, uint32_t self);

/* Returns whether the other node reaches strictly more than the leader (`self`), and if so fills in
 * *ret.
 *
 * The nodes are first compared on what every move needs: voters, zones, and enough members of a
 * replica set. If they are equal in these, they are compared on latches, capacity and single
 * members. Targets and members are ignored if their region is lost (voted down, suspected, or being
 * left by a failover).
 *
 * If node B reaches more than node A, then A doesn't reach more than B, either directly or through
 * other nodes. So the leadership can't be handed round in a circle. */
bool heir_reaches_more(const struct facts *facts, uint32_t self, uint32_t other,
                       struct reach_advantage *ret);

#endif
