/* What people.c and people_on_call.c share. */
#ifndef SIM_PEOPLE_PRIVATE_H
#define SIM_PEOPLE_PRIVATE_H

#include "world.h"

#define EAST 0
#define WEST 1

/* Asks the leader, if there is one. Who tidies is an admin. */
void people_act_as(struct sim *sim, enum people_wish wish, uint32_t service, bool tidies);
/* Whether anybody in this world ever wants that. */
bool people_may_wish(const struct sim *sim, enum people_wish wish);
/* NULL: nobody leads. */
const struct state *people_leader_state(struct sim *sim);
/* The region that the record in the first zone names; home, if it names none. */
uint32_t people_region_of_record(struct sim *sim, uint32_t service);

#endif
