/* Delays the requests of scaler.c until the AWS account's rate limit allows them (aws/budget.h).
 * When many services leave a region together, their steps would otherwise send hundreds of requests
 * a second, and AWS would throttle the changes along with the reads.
 *
 * Among requests of the same priority (enum aws_need), the request of the oldest operation goes
 * first. So operations finish one after the other, instead of all finishing late. Each driver has
 * its own queue. But all queues that use the same rate limiter (struct aws_budget) keep their
 * requests in one shared list, because the drivers for ECS and for Auto Scaling compete for the
 * quota of the load balancers' API. */
#ifndef DRIVER_AWS_QUEUE_H
#define DRIVER_AWS_QUEUE_H

#include <uv.h>

#include "aws/budget.h"
#include "base/clock.h"

/* A request's entry in the queue. Each operation of the driver embeds one such struct, initially
 * zeroed, and reuses it for each of its requests. Times are CLOCK_BOOTTIME. */
struct queued_request {
    struct aws_quota quota;
    enum aws_need need;
    uint64_t begun_ms; /* when the operation began */
    /* After this time, the queue passes the request to `send` without waiting for the rate limit or
     * counting against it, because `send` will then discard the request. 0 means that there is no
     * deadline. */
    uint64_t deadline_ms;

    /* The remaining members are private to queue.c. */
    struct queued_request *next;
    struct request_queue *queue;
    bool has_waited;
};

struct request_queue;
typedef void (*request_send_cb)(struct queued_request *request);

struct request_queue *request_queue_create(uv_loop_t *loop, const struct clock *clock,
                                           struct aws_budget *budget, request_send_cb send);
/* Queues the request. When its turn comes, the queue calls `send` for it once, from the event loop.
 * A stopped queue calls `send` immediately. */
void request_queue_add(struct request_queue *queue, struct queued_request *request);
/* Used to cancel a request. Moves its deadline into the past, so that the queue calls `send`
 * without waiting for the rate limit, and the request then fails instead of going to AWS. Later
 * requests of the same operation inherit that deadline. The request doesn't have to be in the queue
 * now. */
void request_queue_expire(struct request_queue *queue, struct queued_request *request);

/* Remembers which AWS account the node's own credentials belong to. `account` is the owner of the
 * AWS resource that the reply to `request` described, or "" if unknown. Does nothing if the request
 * was made under an assumed IAM role, which may belong to another account. */
void request_queue_note_account(struct request_queue *queue, const struct queued_request *request,
                                const char *account);
/* Returns the ID of the AWS account that the node's own credentials belong to, or "" if no reply
 * from AWS has shown that ID. */
const char *request_queue_own_account(const struct request_queue *queue);
/* Records that AWS has throttled the request. This empties the rate limiter's token bucket for that
 * API, account and region, so that further requests wait. */
void request_queue_note_throttled(struct request_queue *queue,
                                  const struct queued_request *request);
/* Records that the request's operation has succeeded. If the operation had to wait for the rate
 * limit, its success shows that the queue is advancing, which request_queue_moved_ms reports. */
void request_queue_note_success(struct request_queue *queue, const struct queued_request *request);
/* Returns when an operation in the region last succeeded after waiting in the queue, or 0 if none
 * has. See `queue_moved_ms` in driver/capacity.h. */
uint64_t request_queue_moved_ms(const struct request_queue *queue, const char *region);

/* Stops limiting the rate: calls `send` immediately for this queue's waiting requests, and for any
 * that are added later. The queue no longer accesses the shared rate limiter (`budget`). Call this
 * only once. */
void request_queue_stop(struct request_queue *queue);
/* Frees a stopped queue, and calls on_closed from the loop. */
void request_queue_close(struct request_queue *queue, void (*on_closed)(void *context),
                         void *context);

#endif
