/* Keeps a node's requests to a regional API within the account's quota. AWS has a token bucket for
 * each API, account and region. The budget mirrors it with a smaller one, which gains
 * `requests_per_s` (struct aws_service) and holds what it gains in AWS_BUDGET_BURST_MS.
 *
 * It has no clock; times are CLOCK_BOOTTIME. */
#ifndef AWS_BUDGET_H
#define AWS_BUDGET_H

#include <stdint.h>

#include "aws/endpoint.h"
#include "aws/text.h"

#define AWS_BUDGET_BURST_MS 5000

/* Each need leaves a part of the bucket to those before it. So a change doesn't wait long after the
 * read that it is computed from, however many callers only look. */
enum aws_need { AWS_NEED_CHANGE, AWS_NEED_READ_FOR_CHANGE, AWS_NEED_LOOK, AWS_NEED_COUNT };

/* Names a bucket. Roles of one account share it. So does the node's own identity, whose role is
 * "", once `own_account` is known. */
struct aws_quota {
    const struct aws_service *service;
    const char *role, *region;
};

/* A zeroed budget is ready for use. */
struct aws_budget {
    struct aws_bucket *buckets; /* only those that aren't full */
    /* The account of the node's own identity. It is "" until a reply has shown it. */
    char own_account[AWS_ACCOUNT_SIZE];
    /* The requests of all drivers that wait for a bucket, oldest first (driver/aws/queue.h). */
    struct queued_request *waiting;
};

/* Takes one request from the bucket, and returns 0. If the bucket has too little for this need,
 * takes nothing, and returns how long the caller must wait at least. */
uint64_t aws_budget_take(struct aws_budget *budget, const struct aws_quota *quota,
                         enum aws_need need, uint64_t now_ms);
/* Empties the bucket after AWS has throttled a request, because other programs use it too. */
void aws_budget_empty(struct aws_budget *budget, const struct aws_quota *quota, uint64_t now_ms);
void aws_budget_finish(struct aws_budget *budget);

#endif
