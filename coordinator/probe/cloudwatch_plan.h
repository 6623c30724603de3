/* Decides which CloudWatch alarms a node requests and when, and turns each page of a response into
 * check results. This code does no I/O and reads no clock; the times passed to it are
 * CLOCK_BOOTTIME.
 *
 * Alarms that are due together share one API call if they have the same region, role and timeout.
 * All nodes share an account's request quota in a region, so each node pauses between its requests,
 * and the pause grows with the number of nodes.
 *
 * A single alarm can make a whole call fail, for example if an IAM policy denies reading it. The
 * alarms of a failed call are then split between two calls, and so on, until the failing alarm is
 * in a call of its own. */
#ifndef PROBE_CLOUDWATCH_PLAN_H
#define PROBE_CLOUDWATCH_PLAN_H

#include "aws/cloudwatch.h"
#include "probe/result.h"

/* The request rate that all nodes together may use, per account and region. AWS's default quota is
 * 9 requests per second. */
#define CLOUDWATCH_REQUESTS_PER_S 6
#define CLOUDWATCH_PAGE_MAX 10

/* The CloudWatch alarm of one check in one region. */
struct alarm_check {
    uint32_t service, region, check; /* indexes in the spec */
    char check_name[NAME_SIZE];
    struct source_alarm alarm;
    char role[ARN_SIZE], external_id[EXTERNAL_ID_SIZE];
    uint32_t interval_ms, timeout_ms;
};

/* One call of CloudWatch's DescribeAlarms. It takes one request for each page of the response. */
struct alarm_call {
    struct cloudwatch_question question;
    struct cloudwatch_plan *plan;
    struct alarm_call *next;
    struct alarm_quota *quota;
    bool is_under_way;              /* false while the call waits to request its next page */
    uint32_t page_count;            /* how many pages have arrived */
    uint64_t start_index, start_ms; /* applied Raft index and time at the latest page's request */
};

/* The caller initializes `phase_ms`, `on_result` and `context`, and zeroes the other members. */
struct cloudwatch_plan {
    /* Shifts the times at which alarms are due, so that the nodes don't all ask together. */
    uint32_t phase_ms;
    void (*on_result)(void *context, const struct alarm_check *check,
                      const struct probe_result *result);
    void *context;

    struct planned_alarm *alarms;
    struct alarm_quota *quotas;
    struct alarm_call *calls;
    uint64_t last_party;
};

/* Replaces the list of checks whose CloudWatch alarms are polled. An unchanged check keeps its
 * schedule, and still gets the result of a request that is under way. */
void cloudwatch_plan_set(struct cloudwatch_plan *plan, const struct alarm_check *checks,
                         uint32_t count, uint64_t now_ms);

/* Returns a CloudWatch API call whose request (`question`) the caller must send now. `index` is the
 * last Raft log index that the node has applied. If no API call is ready, returns NULL, and sets
 * *ret_next_ms to the time at which to call this function again, or to UINT64_MAX if nothing is
 * scheduled. Also call this function again after each page of a response has arrived. */
struct alarm_call *cloudwatch_plan_next(struct cloudwatch_plan *plan, uint32_t node_count,
                                        uint64_t index, uint64_t now_ms, uint64_t *ret_next_ms);
/* Processes one page of a call's response, and calls on_result for each check whose result is now
 * known. Frees the call if it needs no further page. */
void cloudwatch_plan_hear(struct alarm_call *call, const struct cloudwatch_page *page,
                          uint64_t now_ms);

/* Visits each check with the doubts about its last answer. */
void cloudwatch_plan_each(const struct cloudwatch_plan *plan,
                          void (*visit)(void *context, const struct alarm_check *check,
                                        struct source_doubts doubts),
                          void *context);
void cloudwatch_plan_finish(struct cloudwatch_plan *plan);

#endif
