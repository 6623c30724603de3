/* Keeps the last reading of each vCPU quota, and renews those that are still wanted (see
 * watch/vcpu_watch.h). A failure isn't reported, because the IAM permission to read quotas is
 * optional. */
#include "watch/vcpu_watch.h"

#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"
#include "aws/client.h"

#define READ_EVERY_MS (UINT64_C(15) * 60 * 1000)
#define QUOTA_MAX 1024 /* further quotas aren't read */

/* The quotas' names in AWS's console. */
#define FARGATE_QUOTA "Fargate On-Demand vCPU resource count"
#define INSTANCES_QUOTA "Running On-Demand Standard (A, C, D, H, I, M, R, T, Z) instances"

struct quota {
    struct quota *next;
    struct vcpu_pool pool;
    struct quota_reading reading;
    uint64_t due_ms;   /* CLOCK_BOOTTIME before which the quota isn't read again */
    bool is_wanted;    /* the quota waits to be read */
    bool asks_default; /* the next request is for AWS's default value of the quota */
};

struct vcpu_watch {
    struct poller poller;
    struct aws_session *aws;
    struct aws_client *client; /* NULL until this node first reads a quota */
    struct quota *quotas;
    struct quota *asked; /* the quota of the request under way */
    uint32_t count;
};

static bool is_same_pool(const struct vcpu_pool *a, const struct vcpu_pool *b) {
    return a->kind == b->kind && text_equal(a->region, b->region) && text_equal(a->role, b->role) &&
           text_equal(a->external_id, b->external_id);
}

const struct quota_reading *vcpu_watch_want(struct vcpu_watch *watch,
                                            const struct vcpu_pool *pool) {
    struct quota *quota = watch->quotas;
    while (quota != NULL && !is_same_pool(&quota->pool, pool)) {
        quota = quota->next;
    }
    if (quota == NULL) {
        if (pool->kind == VCPU_NONE || watch->count == QUOTA_MAX) {
            return NULL;
        }
        quota = allocate_zeroed(sizeof *quota);
        *quota = (struct quota){.next = watch->quotas, .pool = *pool};
        quota->reading.name = pool->kind == VCPU_FARGATE ? FARGATE_QUOTA : INSTANCES_QUOTA;
        watch->quotas = quota;
        watch->count++;
    }
    quota->is_wanted = poller_now_ms(&watch->poller) >= quota->due_ms;
    return &quota->reading;
}

/* Stores AWS's answer about a vCPU quota. The answer is valid even if the spec or the leader has
 * changed, because a quota depends on neither. After a failure that may be temporary, the last
 * value is kept, and the next read is due after `inspect.every` instead of READ_EVERY_MS. */
static void on_quota_read(void *context, enum vcpu_outcome outcome, uint32_t vcpus) {
    struct vcpu_watch *watch = context;
    struct quota *quota = watch->asked;
    if (!poller_end_request(&watch->poller)) {
        return;
    }
    quota->is_wanted = quota->asks_default = outcome == VCPU_ONLY_DEFAULT;
    if (outcome == VCPU_FAILED) {
        quota->due_ms = poller_now_ms(&watch->poller) + watch->poller.options.every_ms;
    } else if (outcome != VCPU_ONLY_DEFAULT) {
        quota->due_ms = poller_now_ms(&watch->poller) + READ_EVERY_MS;
        quota->reading.vcpus = vcpus;
        quota->reading.is_known = vcpus != VCPU_UNKNOWN;
    }
    poller_continue_in(&watch->poller, VCPU_WATCH_GAP_MS);
}

/* Requests the wanted quota that has been due longest, so that a quota whose reads keep failing
 * can't starve the others. */
static void read_next_quota(struct poller *poller) {
    struct vcpu_watch *watch = (struct vcpu_watch *)poller;
    struct quota *next = NULL;
    for (struct quota *quota = watch->quotas; quota != NULL; quota = quota->next) {
        if (quota->is_wanted && (next == NULL || quota->due_ms < next->due_ms)) {
            next = quota;
        }
    }
    if (next == NULL) {
        return;
    }
    if (watch->client == NULL) {
        watch->client = aws_client_create(watch->aws);
    }
    watch->asked = next;
    poller_begin_request(poller);
    vcpu_quota_ask(watch->client, &next->pool, next->asks_default, on_quota_read, watch);
}

static void close_client(struct poller *poller) {
    struct vcpu_watch *watch = (struct vcpu_watch *)poller;
    if (watch->client != NULL) {
        aws_client_close(watch->client, NULL, NULL);
    }
}

static void free_quotas(struct poller *poller) {
    struct vcpu_watch *watch = (struct vcpu_watch *)poller;
    while (watch->quotas != NULL) {
        struct quota *quota = watch->quotas;
        watch->quotas = quota->next;
        free(quota);
    }
}

struct vcpu_watch *vcpu_watch_create(const struct poller_options *options,
                                     struct aws_session *aws) {
    static const struct poller_ops ops = {
        .poll = read_next_quota, .close = close_client, .finish = free_quotas};
    struct vcpu_watch *watch = poller_create(sizeof *watch, &ops, options);
    watch->aws = aws;
    return watch;
}
