/* What the driver remembers of a call while it lasts. route53.c decides whose turn it is;
 * route53_request.c sends a call's next request, and knows what the answer means. */
#ifndef DRIVER_ROUTE53_CALL_H
#define DRIVER_ROUTE53_CALL_H

#include <uv.h>

#include "base/buffer.h"
#include "aws/client.h"
#include "route53_budget.h"
#include "route53_reader.h"
#include "route53_servers.h"
#include "driver/route53.h"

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
    struct driver_target target;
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
    struct driver driver;
    struct route53_options options;
    struct aws_client *aws; /* NULL once it has begun to close */
    uv_timer_t timer;
    struct route53_call *first;
    uint32_t call_count;
    struct route53_budget budget;
    struct route53_servers servers;
    bool closing;
    driver_closed_cb on_closed;
    void *close_context;
};

/* route53.c: one GET of a path below the API's version, with the zone's role. It waits behind
 * changes and readings, and isn't repeated when it is throttled. */
void route53_get(struct route53 *route53, const struct driver_target *zone, const char *path,
                 route53_get_cb on_got, void *context);

/* route53.c: the request is over. The call goes back into the line for its next one ... */
void route53_call_again(struct route53_call *call, uint64_t delay_ms);
/* ... or ends: with a reading, with what became of a change (`sent`), or with an error. */
void route53_call_end(struct route53_call *call, const struct error *error);

/* route53_request.c: sends what the call needs next. */
void route53_call_request(struct route53_call *call);

static inline uint64_t route53_now_ms(const struct route53 *route53) {
    return clock_boottime_ms(route53->options.clock);
}

/* Without the prefix that some tools show. */
const char *route53_zone_id(const struct driver_target *target);
bool route53_is_same_zone(const struct route53_call *a, const struct route53_call *b);

#endif
