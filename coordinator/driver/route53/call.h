/* What the driver remembers of a call while it lasts. driver.c decides whose turn it is;
 * request.c sends a call's next request, and knows what the answer means. */
#ifndef DRIVER_ROUTE53_CALL_H
#define DRIVER_ROUTE53_CALL_H

#include <uv.h>

#include "base/buffer.h"
#include "aws/client.h"
#include "reader.h"
#include "driver/route53.h"

/* --- budget.c --- */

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

/* --- calls --- */

#define ROUTE53_PATH_SIZE 128

/* error: NULL with status 200; body: NULL otherwise. Neither outlives the call. */
typedef void (*route53_get_cb)(void *context, const struct error *error, const struct buffer *body);

enum route53_call_kind { CALL_READ, CALL_SEND, CALL_GET };
enum route53_call_state { CALL_WAITING, CALL_BUSY, CALL_OVER };

struct route53_call {
    struct route53 *owner;
    struct route53_call *next; /* in the order of their coming */
    enum route53_call_kind kind;
    enum route53_call_state state;
    struct zone_target target;
    uint64_t not_before_ms, deadline_ms; /* CLOCK_BOOTTIME */
    struct error end;                    /* of one that is over, or came in vain */
    void *context;

    driver_read_cb on_read;
    char change_id[DRIVER_CHANGE_ID_MAX]; /* "": nothing (more) to ask about a change */
    enum driver_sync sync;
    bool asks_for_sync; /* came with a change */
    struct route53_reader *reader;
    const struct route53_call
        *listing;               /* whose request brings its next page: another's, or its own */
    struct route53_query query; /* of its own */
    bool saw_beginning;         /* a page from the zone's beginning wasn't enough */
    uint32_t backoffs;

    route53_get_cb on_got;
    char path[ROUTE53_PATH_SIZE];

    driver_send_cb on_sent;
    struct buffer body; /* of a change, or of the reply to a GET */
    struct driver_sent sent;
};

struct route53 {
    struct zone_driver base;
    struct route53_options options;
    struct aws_client *aws; /* NULL once it has begun to close */
    uv_timer_t timer;
    struct route53_call *first;
    uint32_t call_count;
    struct route53_budget budget;
    bool closing;
    driver_closed_cb on_closed;
    void *close_context;
};

/* driver.c: one GET of a path below the API's version, with the zone's role. It waits behind
 * changes and readings, and isn't repeated when it is throttled. */
void route53_get(struct route53 *route53, const struct zone_target *zone, const char *path,
                 route53_get_cb on_got, void *context);

/* driver.c: the request is over. The call goes back into the line for its next one ... */
void route53_call_again(struct route53_call *call, uint64_t delay_ms);
/* ... or ends: with a reading, with what became of a change (`sent`), or with an error. */
void route53_call_end(struct route53_call *call, const struct error *error);

/* request.c: sends what the call needs next. */
void route53_call_request(struct route53_call *call);

extern const struct zone_ops route53_zone_ops; /* in_force.c */

static inline uint64_t route53_now_ms(const struct route53 *route53) {
    return clock_boottime_ms(route53->options.clock);
}

/* Without the prefix that some tools show. */
const char *route53_zone_id(const struct zone_target *target);
bool route53_is_same_zone(const struct route53_call *a, const struct route53_call *b);

#endif
