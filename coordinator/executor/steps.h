/* One function for each effect of core/pending.h but INTEND (intents.h). */
#ifndef EXECUTOR_STEPS_H
#define EXECUTOR_STEPS_H

#include "task.h"

void task_switch(struct task *task, uint32_t service);
void task_attempt_first(struct task *task, uint32_t service);
void task_outlast(struct task *task, uint32_t service);
void task_resolve(struct task *task, uint32_t service);

#endif
