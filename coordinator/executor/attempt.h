/* Every attempt to change a target goes through task_attempt. It commits the log entry ATTEMPT
 * before the request is sent, so the log knows of every request that may take effect. See Invariant
 * 11 (docs/internals/protocol.md). */
#ifndef EXECUTOR_ATTEMPT_H
#define EXECUTOR_ATTEMPT_H

#include "task.h"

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

#endif
