/* Which features and faults have met in one world. */
#ifndef SIM_PAIRS_H
#define SIM_PAIRS_H

#include "world_features.h"

#define PAIRS_ITEM_COUNT (WITH_COUNT + SIM_FAULT_COUNT) /* the features, then the faults */

struct pairs {
    bool have_met[PAIRS_ITEM_COUNT][PAIRS_ITEM_COUNT];
};

/* Adds the pairs of a world that has ended. */
void pairs_add_world(struct pairs *pairs, const struct sim *sim);
void pairs_add(struct pairs *sum, const struct pairs *part);
/* Lists the possible pairs that have not met: all if the run demands them, else the first few.
 * Returns their number. */
uint64_t pairs_print(const struct pairs *pairs, bool is_demanded);

#endif
