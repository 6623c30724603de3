/* The beginning of a step. */
#ifndef EXECUTOR_INTENTS_H
#define EXECUTOR_INTENTS_H

#include "task.h"

void task_intend(struct task *task, uint32_t service);
/* Proposes an entry that begins a step without a read: there is nothing that it could show. */
void task_intend_blind(struct task *task, uint32_t service);

#endif
