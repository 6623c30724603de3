/* The one way out to a target. */
#ifndef EXECUTOR_ATTEMPT_H
#define EXECUTOR_ATTEMPT_H

#include "task.h"

/* Whether the step's first attempt had better wait, since others wait for their turn. */
bool task_is_crowded_out(const struct task *task, uint32_t service);
/* Whether a step `dns` must not replace these records of its zone now, because that would send
 * their users to a region that is down. If so, the task's round has ended, with the reason. */
bool task_keeps_records(struct task *task, uint32_t service, const struct blob *records);
/* Proposes ATTEMPT. `send` runs once it is applied, unless the task is late, cancelled or deposed.
 */
void task_attempt(struct task *task, uint32_t service, task_send_cb send);

#endif
