/* The functions that executor.c calls for the effects (the kinds of pending work) of
 * core/pending.h. Each runs one round of work on a step. The function for EFFECT_INTEND is in
 * intents.h. */
#ifndef EXECUTOR_STEPS_H
#define EXECUTOR_STEPS_H

#include "task.h"

/* Proposes SWITCH, the log entry that makes the destination the active region. If the move has made
 * a test write to a replica set, checks first that the set still has that write. */
void task_switch(struct task *task, uint32_t service);
/* Attempts the step without reading its target first. */
void task_attempt_first(struct task *task, uint32_t service);
/* Runs one round of a step that only waits: `lease` or `capacity`. */
void task_outlast(struct task *task, uint32_t service);
/* Reads the target to learn what became of the step's requests, and acts on the result. */
void task_resolve(struct task *task, uint32_t service);

#endif
