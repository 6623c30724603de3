/* The beginning of a step. */
#ifndef EXECUTOR_INTENTS_H
#define EXECUTOR_INTENTS_H

#include "task.h"

void task_intend(struct task *task, uint32_t service);
/* Proposes a second INTENT, from a reading for which step_after_read says ACTION_INTEND. */
void task_intend_again(struct task *task, uint32_t service, const struct driver_reading *reading);
/* Proposes an entry that begins a step without a read: there is nothing that it could show. */
void task_intend_blind(struct task *task, uint32_t service);

#endif
