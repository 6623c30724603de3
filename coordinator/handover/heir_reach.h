/* Compares what another node can reach with what the leader can reach, by their reports. heir.c
 * uses the result to decide on a hand-over of leadership. The functions are pure, and may be called
 * only on the leader. */
#ifndef HANDOVER_HEIR_REACH_H
#define HANDOVER_HEIR_REACH_H

#include "explain/facts.h"

struct reach_advantage {
    uint32_t gains; /* how many things only the other node reaches */
    /* How long the leader has been failing to reach a target that the other node has reached in
     * that time. 0 if the gains are links or members, for which there is no such proof. */
    uint64_t proved_for_ms;
    char reason[REASON_SIZE]; /* "n2 reaches zone Z1, and n1 doesn't" */
};

/* Returns whether the leader (`self`) may be failing to reach anything. If not, no node has an
 * advantage, so this cheap test saves the comparison. */
bool heir_leader_may_lack_reach(const struct facts *facts, uint32_t self);

/* Returns whether the other node reaches strictly more than the leader, and if so fills in *ret.
 *
 * What every move needs ranks first: voters, zones, and enough members of a replica set. If the
 * nodes are equal in these, then latches, capacity and single members decide. Targets and members
 * in a lost region don't count. The relation is an order, so leadership can't go round in a
 * circle. */
bool heir_reaches_more(const struct facts *facts, uint32_t self, uint32_t other,
                       struct reach_advantage *ret);

#endif
