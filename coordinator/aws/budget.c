/* Implements the token buckets of aws/budget.h. A bucket has no counter of tokens. It stores the
 * time at which it will be full again, and each request moves that time further into the future. */
#include "aws/budget.h"

#include <assert.h>
#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"
#include "core/limits.h"

struct aws_bucket {
    struct aws_bucket *next;
    const struct aws_service *service;
    char account[AWS_ACCOUNT_SIZE], region[NAME_SIZE];
    uint64_t full_ms;
};

/* Returns the token bucket for the quota's API, account and region, or adds a full bucket if there
 * is none. The search also frees each full bucket that it visits, because a full bucket can be
 * created again when it is needed. */
static struct aws_bucket *find_bucket(struct aws_budget *budget, const struct aws_quota *quota,
                                      uint64_t now_ms) {
    char account[AWS_ACCOUNT_SIZE];
    aws_account_of_arn(quota->role, account);
    if (quota->role[0] == '\0') {
        (void)TEXT_COPY(account, budget->own_account);
    }
    struct aws_bucket **link = &budget->buckets;
    while (*link != NULL) {
        struct aws_bucket *bucket = *link;
        if (bucket->full_ms < now_ms) {
            *link = bucket->next;
            free(bucket);
        } else if (bucket->service == quota->service && text_equal(bucket->account, account) &&
                   text_equal(bucket->region, quota->region)) {
            return bucket;
        } else {
            link = &bucket->next;
        }
    }
    struct aws_bucket *added = allocate_zeroed(sizeof *added);
    *added = (struct aws_bucket){.service = quota->service, .full_ms = now_ms};
    (void)TEXT_COPY(added->account, account);
    (void)TEXT_COPY(added->region, quota->region);
    *link = added;
    return added;
}

uint64_t aws_budget_take(struct aws_budget *budget, const struct aws_quota *quota,
                         enum aws_need need, uint64_t now_ms) {
    static const uint64_t reserves_ms[AWS_NEED_COUNT] = {[AWS_NEED_READ_FOR_CHANGE] = 1500,
                                                         [AWS_NEED_LOOK] = 3000};
    assert(need < AWS_NEED_COUNT);
    unsigned per_s = quota->service->requests_per_s;
    if (per_s == 0) {
        return 0;
    }
    struct aws_bucket *bucket = find_bucket(budget, quota, now_ms);
    uint64_t full_ms = bucket->full_ms + (1000 + per_s - 1) / per_s;
    uint64_t latest_ms = now_ms + AWS_BUDGET_BURST_MS - reserves_ms[need];
    if (full_ms > latest_ms) {
        return full_ms - latest_ms;
    }
    bucket->full_ms = full_ms;
    return 0;
}

void aws_budget_empty(struct aws_budget *budget, const struct aws_quota *quota, uint64_t now_ms) {
    find_bucket(budget, quota, now_ms)->full_ms = now_ms + AWS_BUDGET_BURST_MS;
}

void aws_budget_finish(struct aws_budget *budget) {
    while (budget->buckets != NULL) {
        struct aws_bucket *bucket = budget->buckets;
        budget->buckets = bucket->next;
        free(bucket);
    }
}
