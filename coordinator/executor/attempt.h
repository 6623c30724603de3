/* Every attempt to change a target goes through task_attempt, which commits ATTEMPT before the
 * request is sent. See Invariant 11 (docs/internals/protocol.md). */
#ifndef EXECUTOR_ATTEMPT_H
#define EXECUTOR_ATTEMPT_H

#include "task.h"

/* Returns whether the step's first attempt should wait, because too many changes of zones are
 * already queued. */
bool task_is_crowded_out(const struct task *task, uint32_t service);
/* Returns true if a step `dns` must not replace these records of its zone now, because that would
 * send their users to a region that is down. In that case the function has ended the task's round,
 * with the reason as its trouble. */
bool task_keeps_records(struct task *task, uint32_t service, const struct blob *records);
/* Proposes ATTEMPT, and calls `send` once the entry is applied. `send` isn't called if the commit
 * took too long, the execution was cancelled, or this node has lost the leadership. */
void task_attempt(struct task *task, uint32_t service, task_send_cb send);

#endif
