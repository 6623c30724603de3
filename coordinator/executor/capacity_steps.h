/* The steps that change a service's replicas (`scale` and `lower`), and the step `capacity`, which
 * waits for the replicas. steps.c calls these functions. */
#ifndef EXECUTOR_CAPACITY_STEPS_H
#define EXECUTOR_CAPACITY_STEPS_H

#include "task.h"

/* Reads the replicas, and then ends the step, changes the number again, or keeps waiting. */
void task_look_at_capacity(struct task *task, uint32_t service);
/* Sends the request that changes the number of replicas. Called once ATTEMPT is applied. */
void task_change_capacity(struct task *task, uint32_t service);
/* Starts this node's stopwatch for each step `capacity` that has begun. Followers call this too,
 * because they may become leader during the wait. */
void executor_note_waits(struct executor *executor);
/* Runs one round of the step `capacity`, which ends when enough replicas are ready, or when more
 * waiting is of no use. */
void task_await_capacity(struct task *task, uint32_t service);

#endif
