/* Limits the rate of a node's requests to a regional AWS API, so that they stay within the
 * account's quota. AWS has a token bucket for each API, account and region. The "budget" is this
 * node's rate limiter, which keeps a smaller local bucket for each of AWS's buckets. A local bucket
 * gains `requests_per_s` tokens a second (struct aws_service), and refills from empty in
 * AWS_BUDGET_BURST_MS.
 *
 * The budget reads no clock. The caller passes the time, as CLOCK_BOOTTIME. */
#ifndef AWS_BUDGET_H
#define AWS_BUDGET_H

#include <stdint.h>

#include "aws/endpoint.h"
#include "aws/text.h"

#define AWS_BUDGET_BURST_MS 5000

/* The priority of an AWS request in the rate limiter, highest first: a change, a read from which a
 * change is computed, and any other read. A request of lower priority may not take the last tokens
 * of a bucket, which are reserved for the higher priorities. So however many other reads there are,
 * a change never waits so long that the data from which it was computed goes stale. */
enum aws_need { AWS_NEED_CHANGE, AWS_NEED_READ_FOR_CHANGE, AWS_NEED_LOOK, AWS_NEED_COUNT };

/* Identifies a token bucket of the rate limiter for AWS requests. `role` is the ARN of the
 * request's IAM role, or "" for the node's own credentials. All roles of one AWS account share a
 * bucket. The node's own credentials share their account's bucket too, once the node has learned
 * that account's ID (aws_budget.own_account). */
struct aws_quota {
    const struct aws_service *service;
    const char *role, *region;
};

/* A node's rate limiter for AWS requests, with a token bucket for each API, account and region. A
 * zeroed struct is ready for use. */
struct aws_budget {
    struct aws_bucket *buckets; /* a linked list; a bucket that isn't in it counts as full */
    /* The ID of the AWS account that the node's own credentials belong to, or "" until a reply from
     * AWS has shown that ID. */
    char own_account[AWS_ACCOUNT_SIZE];
    /* The AWS requests that are waiting for a token of this rate limiter, oldest first. All drivers
     * share this list (driver/aws/queue.h). */
    struct queued_request *waiting;
};

/* Applies the rate limit to one AWS request: takes a token from the quota's bucket, and returns 0.
 * If the bucket has too few tokens for a request of the priority `need`, takes nothing, and returns
 * the minimum number of milliseconds to wait before trying again. */
uint64_t aws_budget_take(struct aws_budget *budget, const struct aws_quota *quota,
                         enum aws_need need, uint64_t now_ms);
/* Empties this node's token bucket for `quota`, so that further requests must wait. Call this when
 * AWS has throttled a request, which shows that other programs are using up the account's quota
 * too. */
void aws_budget_empty(struct aws_budget *budget, const struct aws_quota *quota, uint64_t now_ms);
void aws_budget_finish(struct aws_budget *budget);

#endif
