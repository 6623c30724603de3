/* The work on a MongoDB replica set that no fence protects. That is the steps `promote` (make a
 * member in the destination primary) and `write` (make a test write), and what the set needs before
 * a step's INTENT, before the step `switch` and at the end of the step `prefer`. steps.c and
 * intents.c call these functions. */
#ifndef EXECUTOR_SET_STEPS_H
#define EXECUTOR_SET_STEPS_H

#include "task.h"

/* Runs one round of `promote` or `write`: reads the set, and then ends the step, waits, or attempts
 * it again. */
void task_look(struct task *task, uint32_t service);
/* Sends the requests of a step `promote` or `write` to the replica set. Called once the step's log
 * entry ATTEMPT is applied. */
void task_act(struct task *task, uint32_t service);
/* Reads the replica set again, and proposes SWITCH if the set still holds the test write that this
 * move made. `write` is the index of the step `write`, which made it. */
void task_switch_verified(struct task *task, uint32_t service, uint32_t write);

/* Call this before proposing a step's INTENT. Returns true if the step's target is a replica set
 * that can't accept a new config now. In that case the function has ended the task's round: the
 * step keeps waiting, or is refused if it has waited SET_WAITS_MS. The step `prefer` is never
 * refused here. */
bool task_waits_for_set(struct task *task, uint32_t service, const struct driver_reading *reading);

/* Ends the step `prefer` as done. Call this once the replica set's config prefers members in the
 * new region as primary. The function first unfreezes the members that this move has kept out of
 * elections. If they stayed frozen and the new region failed, the set could elect no primary. */
void task_end_preferred(struct task *task, uint32_t service);

#endif
