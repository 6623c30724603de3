/* How many requests an AWS account may still get. Route 53 counts all of an account's together,
 * whoever sends them, and refuses what is too much: a bucket of 50 requests that gets 10 a second.
 * Here each account has a little less, which all services and zones share; the rest is for the
 * account's other programs. Pure.
 * Source: Route 53 developer guide, "Throttling for Amazon Route 53 API requests". */
#ifndef DRIVER_ROUTE53_BUDGET_H
#define DRIVER_ROUTE53_BUDGET_H

#include <stdbool.h>
#include <stdint.h>

#define ROUTE53_REQUESTS_PER_S 8
#define ROUTE53_BURST_S 5 /* so long may be saved up: 40 requests */
#define ROUTE53_ACCOUNT_MAX 32

/* What a request is for, the most urgent first. */
enum route53_need {
    ROUTE53_CHANGE,
    ROUTE53_READING,
    ROUTE53_QUESTION, /* whether a change is in sync: leaves something for the others */
    ROUTE53_NEED_COUNT
};

struct route53_account {
    char id[16];             /* "": the node's own */
    uint64_t filled_ms;      /* 0: the place is free */
    uint64_t refused_ms;     /* when Route 53 last found it too much; 0: never */
    uint32_t requests_per_s; /* as much as it lets us have lately */
    uint64_t millirequests;
};

/* All zero: nothing was used yet. Times are of CLOCK_BOOTTIME. */
struct route53_budget {
    struct route53_account accounts[ROUTE53_ACCOUNT_MAX];
};

/* Takes a request out of the budget of the role's account ("": the node's own identity). False:
 * there is none now. */
bool route53_budget_take(struct route53_budget *budget, const char *role_arn,
                         enum route53_need need, uint64_t now_ms);
/* In how many milliseconds there will be one; 0: now. */
uint64_t route53_budget_wait_ms(struct route53_budget *budget, const char *role_arn,
                                enum route53_need need, uint64_t now_ms);
/* Route 53 refused a request as one too many: others use the account as well, or it has lower
 * limits. What was saved up is gone; if that isn't enough, all go slower for a while. */
void route53_budget_refused(struct route53_budget *budget, const char *role_arn, uint64_t now_ms);

#endif
