/* Holds the requests of scaler.c back until the account's quota allows them (aws/budget.h). When
 * many services leave a region together, their steps would otherwise send hundreds of requests a
 * second, and AWS would refuse the changes along with the reads.
 *
 * Among requests of the same need, that of the oldest operation goes first. So operations end one
 * after the other, instead of all together at the end. Each driver has a queue, but the queues of
 * one budget keep their requests in one list, because ECS services and Auto Scaling groups both ask
 * the load balancers. */
#ifndef DRIVER_AWS_QUEUE_H
#define DRIVER_AWS_QUEUE_H

#include <uv.h>

#include "aws/budget.h"
#include "base/clock.h"

/* An operation embeds one of these, zeroed, and uses it for each of its requests. Times are
 * CLOCK_BOOTTIME. */
struct queued_request {
    struct aws_quota quota;
    enum aws_need need;
    uint64_t begun_ms; /* when the operation began */
    /* After this time the request leaves the queue at no cost, because its sender will drop it. It
     * is 0 if there is no deadline. */
    uint64_t deadline_ms;

    /* The queue's own members. */
    struct queued_request *next;
    struct request_queue *queue;
    bool has_waited;
};

struct request_queue;
typedef void (*request_send_cb)(struct queued_request *request);

struct request_queue *request_queue_create(uv_loop_t *loop, const struct clock *clock,
                                           struct aws_budget *budget, request_send_cb send);
/* `send` is called once for the request, from the loop. */
void request_queue_add(struct request_queue *queue, struct queued_request *request);
/* Makes the request late, and so also the later ones of its operation. It needn't be waiting. */
void request_queue_expire(struct request_queue *queue, struct queued_request *request);

/* Notes that the reply to the request has described an object of this account, which may be "". */
void request_queue_note_account(struct request_queue *queue, const struct queued_request *request,
                                const char *account);
/* The account of the node's own identity, or "" if no reply has shown it. */
const char *request_queue_own_account(const struct request_queue *queue);
void request_queue_note_throttled(struct request_queue *queue,
                                  const struct queued_request *request);
/* Notes that the request's operation has succeeded. */
void request_queue_note_success(struct request_queue *queue, const struct queued_request *request);
/* See `queue_moved_ms` in driver/capacity.h. */
uint64_t request_queue_moved_ms(const struct request_queue *queue, const char *region);

/* Calls `send` at once for this queue's waiting and later requests, and stops using the budget. */
void request_queue_stop(struct request_queue *queue);
/* Frees a stopped queue, and calls on_closed from the loop. */
void request_queue_close(struct request_queue *queue, void (*on_closed)(void *context),
                         void *context);

#endif
