/* Declares the functions that carry out the steps of an execution. core/pending.h tells executor.c
 * what each step needs next. Depending on that, executor.c calls task_intend, task_attempt_first,
 * task_resolve, task_outlast or task_switch. Each of these five runs one round of work on the step
 * (task.h). The other functions here are their helpers. */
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

/* Begins a step. If the step has a fence, the function reads the step's target first. It then
 * normally proposes the log entry INTENT. For a step whose only job is to burn a fence, it proposes
 * CLOSING instead. If the step can't be carried out, it proposes an OUTCOME entry that ends the
 * step as refused. */
void task_intend(struct task *task, uint32_t service);
/* Starts a step over, by proposing a second INTENT entry that is based on `reading`, the latest
 * read of the target. Call this when step_after_read (core/pending.h) has decided from that read
 * that the step must start over (ACTION_INTEND). */
void task_intend_again(struct task *task, uint32_t service, const struct driver_reading *reading);

/* --- attempt.c: committing an attempt before its request is sent --- */

/* Returns true if the step's first attempt should wait, because too many other changes of DNS zones
 * are under way, either in total or in the step's own zone. A step `lower` in AWS likewise waits
 * for others of its kind. */
bool task_is_crowded_out(const struct task *task, uint32_t service);
/* Ends the task's round and returns true if a step `dns` must leave its zone's current records
 * (`records`) unchanged for now, because the move's destination is down and new records would send
 * users there. The reason is then in task->trouble. Otherwise, and for all other kinds of steps,
 * changes nothing and returns false. */
bool task_end_if_records_must_stay(struct task *task, uint32_t service, const struct blob *records);
/* Proposes the log entry ATTEMPT, and calls `send` once the entry is applied. `send` isn't called
 * if the commit took too long, the execution was cancelled, or this node has lost the
 * leadership. */
void task_attempt(struct task *task, uint32_t service, task_send_cb send);

/* --- lookout.c: whether a change of DNS without a reply has taken effect --- */

/* Notes whether `reading` shows the step's change of the records, for executor_has_read_change. */
void task_note_fence(struct task *task, const struct driver_reading *reading);
/* Starts a read of one zone whose change has no reply, if such a read is due. */
void executor_look_out(struct executor *executor);

/* --- set_steps.c: steps on a replica set whose requests carry no fence --- */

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

/* Ends the step `prefer` as done. Call this once the replica set's config gives the destination's
 * members the highest priority to become primary.
 *
 * The move may have "frozen" other members, which keeps them out of elections. The function first
 * unfreezes them. Otherwise the set could elect no primary if the destination failed. */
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
/* Returns true if the step `lower` must send nothing now, because its region may have users. The
 * function has then ended the task's round, or the step. */
bool task_holds_lowering(struct task *task, uint32_t service);

#endif
