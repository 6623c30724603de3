/* Looks at everything that people could read on the leader and on one follower. With --screens, the
 * trace tells it, so that tests/sim/compare can show that a change leaves all documents as they
 * were. With --agreement, judge/agreement.h compares the screens with each other. */
#ifndef SIM_SCREENS_H
#define SIM_SCREENS_H

#include "sim.h"

/* It runs outside of any node, and changes
 * nothing in the world. */
void screens_look(struct sim *sim);

#endif
