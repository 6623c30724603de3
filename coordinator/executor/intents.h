/* Begins a step by proposing its INTENT, the entry that records what the step will change.
 * executor.c calls task_intend for EFFECT_INTEND (core/pending.h). */
#ifndef EXECUTOR_INTENTS_H
#define EXECUTOR_INTENTS_H

#include "task.h"

/* Reads the target if the step has a fence. Then proposes INTENT, CLOSING for a step that only
 * burns a fence, or an OUTCOME that refuses the step. */
void task_intend(struct task *task, uint32_t service);
/* Proposes a second INTENT, from a reading for which step_after_read says ACTION_INTEND. */
void task_intend_again(struct task *task, uint32_t service, const struct driver_reading *reading);
/* Proposes INTENT without reading the target, for a step that has no fence to record. */
void task_intend_blind(struct task *task, uint32_t service);

#endif
