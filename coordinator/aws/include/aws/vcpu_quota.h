/* Reads from Service Quotas how many vCPUs an account may run in a region. Source: Service Quotas
 * API reference, GetServiceQuota and GetAWSDefaultServiceQuota. */
#ifndef AWS_VCPU_QUOTA_H
#define AWS_VCPU_QUOTA_H

#include <stddef.h>
#include <stdint.h>

#include "base/aws_partition.h"
#include "core/limits.h"

enum vcpu_kind {
    VCPU_NONE,      /* Spot or GPU instances, or outside AWS: no quota is read */
    VCPU_INSTANCES, /* on-demand EC2 instances of the standard families */
    VCPU_FARGATE,   /* on-demand Fargate tasks */
};

/* Identifies the vCPU quota that limits a service's ECS tasks or EC2 instances in one region, and
 * the IAM role with which to read that quota. */
struct vcpu_pool {
    enum vcpu_kind kind;
    char region[AWS_REGION_SIZE];
    char role[ARN_SIZE], external_id[128]; /* "" for the node's own identity */
};

#define VCPU_UNKNOWN UINT32_MAX
#define VCPU_MAX 1000000000 /* a larger quota is reported as this many vCPUs */

enum vcpu_outcome {
    VCPU_READ,
    VCPU_ONLY_DEFAULT, /* the account has no quota of its own, so AWS's default applies */
    VCPU_DENIED,       /* the IAM permission to read the quota is missing */
    VCPU_FAILED,
};

/* Receives the result of vcpu_quota_ask. `vcpus` is the quota if the outcome is VCPU_READ, and
 * VCPU_UNKNOWN otherwise. */
typedef void (*vcpu_quota_cb)(void *context, enum vcpu_outcome outcome, uint32_t vcpus);

struct aws_client;

/* Requests the quota from AWS: the default value if `asks_default` is true, and otherwise the
 * account's own value. Calls on_read exactly once. `pool` must stay valid until then. */
void vcpu_quota_ask(struct aws_client *client, const struct vcpu_pool *pool, bool asks_default,
                    vcpu_quota_cb on_read, void *context);

/* Parses the body of a successful reply from AWS Service Quotas. Returns the quota in vCPUs, or
 * VCPU_UNKNOWN if the body has none. Does no I/O. */
uint32_t vcpu_quota_read(const char *body, size_t size_bytes);

#endif
