/* The option --screens: the trace tells everything that people could read on the leader and on one
 * follower. tests/sim/compare can then show that a change leaves all documents as they were. */
#ifndef SIM_SCREENS_H
#define SIM_SCREENS_H

#include "sim.h"

/* Prints the values that have changed since the last look. It runs outside of any node, and changes
 * nothing in the world. */
void screens_look(struct sim *sim);

#endif
