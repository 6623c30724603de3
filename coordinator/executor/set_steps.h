/* The work on a replica set that no fence protects: the steps `promote` and `write`, and the set's
 * part in `switch`, `prefer` and INTENT. steps.c and intents.c call these functions. */
#ifndef EXECUTOR_SET_STEPS_H
#define EXECUTOR_SET_STEPS_H

#include "task.h"

/* Runs one round of `promote` or `write`: reads the set, and then ends the step, waits, or attempts
 * it again. */
void task_look(struct task *task, uint32_t service);
/* Sends the requests of `promote` or `write`. Called once ATTEMPT is applied. */
void task_act(struct task *task, uint32_t service);
/* Reads the replica set again, and proposes SWITCH if the set still holds this move's write.
 * `write` is the index of the step `write`. */
void task_switch_verified(struct task *task, uint32_t service, uint32_t write);

/* Call this before INTENT. Returns true if the replica set can't accept a config now. The task's
 * round is then over: the step waits, or is refused if it has waited long enough. */
bool task_waits_for_set(struct task *task, uint32_t service, const struct driver_reading *reading);

/* Ends the step `prefer` as done, now that the config prefers the new region. First it unfreezes
 * the members that this move has kept out of elections, because the set could elect no others if
 * the new region failed. */
void task_end_preferred(struct task *task, uint32_t service);

#endif
