/* The steps on capacity. */
#ifndef EXECUTOR_CAPACITY_STEPS_H
#define EXECUTOR_CAPACITY_STEPS_H

#include "task.h"

void task_look_at_capacity(struct task *task, uint32_t service);
/* ATTEMPT was applied: sends. */
void task_change_capacity(struct task *task, uint32_t service);
/* Starts this node's stopwatch for each wait that has begun. Followers call it, too. */
void executor_note_waits(struct executor *executor);
/* Until enough is ready, or waiting is of no use. */
void task_await_capacity(struct task *task, uint32_t service);

#endif
