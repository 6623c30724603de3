/* Private declarations of the Route 53 driver. A "call" is one read, change or GET that a caller
 * has requested; it may take several HTTP requests. driver.c queues the calls and decides which
 * goes next, budget.c limits the rate of requests, and request.c sends a call's next request and
 * handles the reply. */
#ifndef DRIVER_ROUTE53_CALL_H
#define DRIVER_ROUTE53_CALL_H

#include <uv.h>

#include "base/buffer.h"
#include "aws/client.h"
#include "aws/text.h"
#include "reader.h"
#include "driver/route53.h"

/* --- budget.c --- */

#define ROUTE53_REQUESTS_PER_S 8
/* The token bucket that limits an AWS account's requests is full after this many seconds of
 * refilling. At 8 requests a second, it then allows a burst of 40 requests. */
#define ROUTE53_BURST_S 5
#define ROUTE53_ACCOUNT_MAX 32

/* The purpose of a request, which sets its priority. The most urgent purpose comes first. */
enum route53_need {
    ROUTE53_CHANGE,
    ROUTE53_READING,
    /* The lowest priority. It is for a read that polls whether a change has reached the name
     * servers, for a GET from route53_get, and for a background call. Such a request waits while
     * the AWS account is close to its rate limit, so that changes and other reads can still be sent
     * at once. */
    ROUTE53_QUESTION,
    ROUTE53_NEED_COUNT
};

struct route53_account {
    /* The AWS account's ID, or "" for the account of the node's own credentials. */
    char id[AWS_ACCOUNT_SIZE];
    /* When the account's token bucket (`millirequests`) was last refilled. It is 0 if this struct
     * isn't in use for any account. */
    uint64_t filled_ms;
    uint64_t refused_ms; /* when Route 53 last throttled a request; 0 if it never has */
    /* How many requests a second are added to the bucket. This rate is lowered for a while if
     * Route 53 keeps throttling requests. */
    uint32_t requests_per_s;
    uint64_t millirequests;
};

/* Limits the rate of requests, with one token bucket for each AWS account. A zeroed struct is ready
 * for use, and every account then starts with a full bucket. Times are CLOCK_BOOTTIME. */
struct route53_budget {
    struct route53_account accounts[ROUTE53_ACCOUNT_MAX];
};

/* Takes one request from the budget of the AWS account that role_arn belongs to, or of the node's
 * own account if role_arn is "". Returns false if the budget doesn't allow a request now. */
bool route53_budget_take(struct route53_budget *budget, const char *role_arn,
                         enum route53_need need, uint64_t now_ms);
/* Returns the milliseconds until route53_budget_take can succeed, or 0 if it can now. */
uint64_t route53_budget_wait_ms(struct route53_budget *budget, const char *role_arn,
                                enum route53_need need, uint64_t now_ms);
/* Records that Route 53 has throttled a request, because other programs use the account too or
 * the account has lower limits. This empties the account's budget. If the throttling continues,
 * it also lowers the account's rate for a while. */
void route53_budget_refused(struct route53_budget *budget, const char *role_arn, uint64_t now_ms);

/* --- calls --- */

#define ROUTE53_PATH_SIZE 128

/* Receives the result of route53_get. If the HTTP status was 200, `error` is NULL. Otherwise `body`
 * is NULL. Both are valid only during the callback. */
typedef void (*route53_get_cb)(void *context, const struct error *error, const struct buffer *body);

enum route53_call_kind { CALL_READ, CALL_SEND, CALL_GET };
enum route53_call_state { CALL_WAITING, CALL_BUSY, CALL_OVER };

struct route53_call {
    struct route53 *owner;
    /* The next call in the driver's queue, which is in order of arrival. */
    struct route53_call *next;
    enum route53_call_kind kind;
    enum route53_call_state state;
    struct zone_target target;
    uint64_t not_before_ms, deadline_ms; /* CLOCK_BOOTTIME */
    /* The error with which the call ends, or ERROR_OK. If the call is invalid or the queue is full,
     * this is set as soon as the call is queued. */
    struct error end;
    void *context;

    driver_read_cb on_read;
    /* For a read: the ID of the change whose status must still be fetched with GetChange, or "". */
    char change_id[DRIVER_CHANGE_ID_MAX];
    enum target_sync sync;
    /* True if the read's caller passed a change_id, and so wants to know whether that change has
     * reached Route 53's name servers. */
    bool asks_for_sync;
    struct route53_reader *reader;
    struct zone_listing seen; /* stays empty unless the target asks for a listing */
    /* While this call waits for the reply to a request that lists the zone's records, `listing`
     * points to the call that sent the request. That may be this call itself. It may also be
     * another call, because several reads of a zone can share one request. */
    const struct route53_call *listing;
    /* When this call requests the zone's records, `query` says at which record the list starts. */
    struct route53_query query;
    /* True if this call has received a reply that lists the records from the start of the zone. */
    bool saw_beginning;
    uint32_t backoffs;

    route53_get_cb on_got;
    char path[ROUTE53_PATH_SIZE];

    driver_send_cb on_sent;
    struct buffer body; /* a change's request body, or the body of the reply to a GET */
    struct driver_sent sent;
};

struct route53 {
    struct zone_driver base;
    struct route53_options options;
    struct aws_client *aws; /* NULL once the client has begun to close */
    uv_timer_t timer;
    struct route53_call *first;
    uint32_t call_count;
    struct route53_budget budget;
    bool closing;
};

/* Queues one GET request to Route 53, which is made with the zone's IAM role. `path` is the part of
 * the URL after "2013-04-01/". Changes and reads of records have priority over the GET. If Route 53
 * throttles the GET, it isn't retried. Defined in driver.c. */
void route53_get(struct route53 *route53, const struct zone_target *zone, const char *path,
                 route53_get_cb on_got, void *context);

/* Lets a call that needs another HTTP request wait in the queue again. Its next request is sent
 * after delay_ms at the earliest. Defined in driver.c. */
void route53_call_again(struct route53_call *call, uint64_t delay_ms);
/* Ends a call. If error->code is ERROR_OK, the call's callback gets the result: the records that
 * were read, the body of the GET's reply, or the outcome of the change (call->sent). Otherwise the
 * callback gets the error. Defined in driver.c. */
void route53_call_end(struct route53_call *call, const struct error *error);

/* Sends the call's next request. Defined in request.c. */
void route53_call_request(struct route53_call *call);

extern const struct zone_ops route53_zone_ops; /* servers_and_checks.c */

static inline uint64_t route53_now_ms(const struct route53 *route53) {
    return clock_boottime_ms(route53->options.clock);
}

/* Returns the zone's ID without the prefix "/hostedzone/" that some tools show. */
const char *route53_zone_id(const struct zone_target *target);
bool route53_is_same_zone(const struct route53_call *a, const struct route53_call *b);

#endif
