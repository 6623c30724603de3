/* The steps of a move that change how many replicas (pods, tasks or instances) a service has in a
 * region: `scale` and `lower`. Also the step `capacity`, which waits for the replicas. steps.c
 * calls these functions. */
#ifndef EXECUTOR_CAPACITY_STEPS_H
#define EXECUTOR_CAPACITY_STEPS_H

#include "task.h"

/* Runs one round of a step `scale` or `lower`. Reads how many replicas the target has, and then
 * ends the step, requests the wanted number of replicas again, or keeps waiting. */
void task_look_at_capacity(struct task *task, uint32_t service);
/* Sends the request that changes the number of replicas. Called once the step's log entry ATTEMPT
 * is applied. */
void task_change_capacity(struct task *task, uint32_t service);
/* For each step `capacity` that has begun, notes the time at which this node first saw the step
 * waiting. Followers call this too, because they may become leader during the wait. */
void executor_note_waits(struct executor *executor);
/* Runs one round of the step `capacity`, which ends when enough replicas are ready, or when more
 * waiting is of no use. */
void task_await_capacity(struct task *task, uint32_t service);

#endif
