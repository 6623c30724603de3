/* The work on the steps of an execution. For each effect (a piece of pending work, core/pending.h),
 * executor.c calls task_intend, task_attempt_first, task_resolve, task_outlast or task_switch. Each
 * runs one round of the step's task (task.h), with the help of the other functions here. */
#ifndef EXECUTOR_STEPS_H
#define EXECUTOR_STEPS_H

#include "task.h"

/* --- steps.c: sending a request, and finding out what became of it --- */

/* Attempts the step without reading its target first. */
void task_attempt_first(struct task *task, uint32_t service);
/* Runs one round of a step that only waits: `lease` or `capacity`. */
void task_outlast(struct task *task, uint32_t service);
/* Reads the target to learn what became of the step's requests, and acts on the result. */
void task_resolve(struct task *task, uint32_t service);

/* --- intents.c: beginning a step --- */

/* Begins a step. If the step has a fence, reads its target first. Then proposes one of three log
 * entries: normally INTENT; CLOSING if the step only burns a fence; or OUTCOME if the step must be
 * refused. */
void task_intend(struct task *task, uint32_t service);
/* Starts a step over: proposes a second INTENT entry, based on `reading`. Call this when
 * step_after_read (core/pending.h) has returned ACTION_INTEND for that reading. */
void task_intend_again(struct task *task, uint32_t service, const struct driver_reading *reading);

/* --- attempt.c: committing an attempt before its request is sent --- */

/* Returns true if the step's first attempt should wait, because too many other changes of DNS zones
 * are under way, either in total or in the step's own zone. */
bool task_is_crowded_out(const struct task *task, uint32_t service);
/* Returns true if the task's step is a step `dns` that must not replace `records` (the DNS records
 * of its zone) now, because that would send users to a region that is down. In that case the
 * function has also ended the task's round, and has stored the reason in task->trouble. */
bool task_keeps_records(struct task *task, uint32_t service, const struct blob *records);
/* Proposes the log entry ATTEMPT, and calls `send` once the entry is applied. `send` isn't called
 * if the commit took too long, the execution was cancelled, or this node has lost the
 * leadership. */
void task_attempt(struct task *task, uint32_t service, task_send_cb send);

/* --- set_steps.c: work on a replica set that no fence protects --- */

/* Runs one round of `promote` or `write`: reads the set, and then ends the step, waits, or attempts
 * it again. */
void task_look(struct task *task, uint32_t service);
/* Sends the requests of a step `promote` or `write` to the replica set. Called once the step's log
 * entry ATTEMPT is applied. */
void task_act(struct task *task, uint32_t service);
/* Proposes SWITCH, the log entry that makes the destination the active region. If the move has made
 * a test write to a replica set, checks first that the set still has that write. */
void task_switch(struct task *task, uint32_t service);

/* Call this before proposing a step's INTENT. Returns true if the step's target is a replica set
 * that can't accept a new config now. In that case the function has ended the task's round: the
 * step keeps waiting, or is refused if it has waited SET_WAITS_MS. The step `prefer` is never
 * refused here. */
bool task_waits_for_set(struct task *task, uint32_t service, const struct driver_reading *reading);

/* Ends the step `prefer` as done. Call this once the replica set's config prefers members in the
 * new region as primary. The function first unfreezes the members that this move has kept out of
 * elections. If they stayed frozen and the new region failed, the set could elect no primary. */
void task_end_preferred(struct task *task, uint32_t service);

/* --- capacity_steps.c: the steps `scale`, `lower` and `capacity` --- */

/* Runs one round of a step `scale` or `lower`. Reads how many replicas the target has, and then
 * ends the step, requests the wanted number of replicas again, or keeps waiting. */
void task_look_at_capacity(struct task *task, uint32_t service);
/* Sends the request that changes the number of replicas. Called once the step's log entry ATTEMPT
 * is applied. */
void task_change_capacity(struct task *task, uint32_t service);
/* For each step `capacity` that has begun, notes the time at which this node first saw the step
 * waiting. Followers call this too, because they may become leader during the wait. */
void executor_note_waits(struct executor *executor);
/* Runs one round of the step `capacity`, which ends when enough replicas are ready, or when more
 * waiting is of no use. */
void task_await_capacity(struct task *task, uint32_t service);

#endif
