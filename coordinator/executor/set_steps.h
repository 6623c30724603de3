/* The steps on a replica set that have no fence. */
#ifndef EXECUTOR_SET_STEPS_H
#define EXECUTOR_SET_STEPS_H

#include "task.h"

void task_look(struct task *task, uint32_t service);
/* ATTEMPT was applied: sends. */
void task_act(struct task *task, uint32_t service);
/* Switches when the set still holds the write of this move, by a look of its own. */
void task_switch_verified(struct task *task, uint32_t service, uint32_t write);

/* Before INTENT. True: the round is over, since the replica set can't take a config now; the step
 * waits, or has waited long enough and is refused. */
bool task_waits_for_set(struct task *task, uint32_t service, const struct driver_reading *reading);

/* The config prefers the region: whom this move has kept from standing meanwhile may do so again,
 * since they are all that the set could elect, should the region fall. Then the step is done. */
void task_end_preferred(struct task *task, uint32_t service);

#endif
