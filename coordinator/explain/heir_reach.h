/* How another node's reach compares with the leader's own, by their reports. Pure. */
#ifndef EXPLAIN_HEIR_REACH_H
#define EXPLAIN_HEIR_REACH_H

#include "explain/facts.h"

struct reach_advantage {
    uint32_t gains; /* how many things only the other node reaches */
    /* For how long the leader has failed on a route that the other node has proved since; 0: the
     * gains are links or members, which have no such proof. */
    uint64_t proved_for_ms;
    char reason[REASON_SIZE]; /* "n2 reaches zone Z1, and n1 doesn't" */
};

/* Whether the leader (`self`) lacks anything. Cheap; if not, no node has an advantage. */
bool heir_reach_is_short(const struct facts *facts, uint32_t self);

/* Whether the other node reaches strictly more. What no move can do without ranks first: voters,
 * zones, enough of a replica set. Between equals in that, latches, capacity and single members
 * decide. What lies in a lost region doesn't count. This is an order, so it has no circle. */
bool heir_reaches_more(const struct facts *facts, uint32_t self, uint32_t other,
                       struct reach_advantage *ret);

#endif
