/* Begins a step by proposing its INTENT, the entry that records what the step will change.
 * executor.c calls task_intend for EFFECT_INTEND (core/pending.h). */
#ifndef EXECUTOR_INTENTS_H
#define EXECUTOR_INTENTS_H

#include "task.h"

/* Begins a step. If the step has a fence, reads its target first. Then proposes one of three log
 * entries: normally INTENT; CLOSING if the step only burns a fence; or OUTCOME if the step must be
 * refused. */
void task_intend(struct task *task, uint32_t service);
/* Starts a step over: proposes a second INTENT entry, based on `reading`. Call this when
 * step_after_read (core/pending.h) has returned ACTION_INTEND for that reading. */
void task_intend_again(struct task *task, uint32_t service, const struct driver_reading *reading);
/* Proposes INTENT without reading the target, for a step that has no fence to record. */
void task_intend_blind(struct task *task, uint32_t service);

#endif
