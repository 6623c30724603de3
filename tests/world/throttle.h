/* The default quotas of an AWS account, each a bucket of tokens.
 *
 * Route 53 limits requests of all kinds together, questions for the status of a health check, and
 * changes of records. And a zone takes one batch at a time. Source: Route 53 developer guide,
 * "Throttling for Amazon Route 53 API requests".
 *
 * STS allows 600 requests a second, and S3 3,500 writes and 5,500 reads. AWS doesn't publish the
 * quota of EKS; the world assumes that of the load balancers. AWS counts these three by region or
 * prefix, whereas the world counts all regions and prefixes together. */
#ifndef WORLD_THROTTLE_H
#define WORLD_THROTTLE_H

#include <stdint.h>

/* per_second 0: no limit. */
struct throttle_limit {
    uint64_t per_second, burst;
};

struct throttle_bucket {
    uint64_t used_milli; /* thousandths that are missing until it is full */
    uint64_t filled_ms;
};

struct throttle {
    struct throttle_bucket requests, health_statuses, changes, sts, eks, s3_reads, s3_writes;
};

struct aws_refusal;
struct aws_request;
struct world;

/* "10:50", "10" for a burst of one second, or "none". False: it is none of these. */
bool throttle_parse(const char *text, struct throttle_limit *ret_limit);

/* Takes `count` out; false, and nothing, when there are fewer. */
bool throttle_take(struct throttle_bucket *bucket, const struct throttle_limit *limit,
                   uint64_t count, uint64_t now_ms);

/* Whether the account's limits refuse the request; else it has used them up by as much. */
bool throttle_refuses(struct world *world, const struct aws_request *request,
                      struct aws_refusal *ret_refusal);

/* Whether the zone of a change is still taking in another one. Else it takes in this one, and
 * replies when it has. */
bool throttle_zone_is_busy(struct world *world, struct aws_request *request);

#endif
