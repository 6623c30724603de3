/* The staging `damaged-states`: a bit flips in one node's state, again and again. Also the judge of
 * invariant 47. */
#ifndef SIM_DAMAGE_H
#define SIM_DAMAGE_H

#include "sim.h"

struct state;

void damage_begin(struct sim *sim);
/* Whether this node runs with the damage, or has lost its state by it. The other judges ignore such
 * a node's state. */
bool damage_has_hit(const struct sim_node *node, const struct state *state);
/* After the node has run. */
void damage_judge(struct sim_node *node);

#endif
