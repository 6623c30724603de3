/* The queue of the Route 53 driver (driver/route53.h). Each item in the queue is a "call": one
 * read, change or GET that a caller has requested. A call waits until the rate limit of its AWS
 * account (budget.c) allows a request, and then sends one HTTP request (request.c). The reply
 * either ends the call or makes it wait to send another request.
 *
 * Each zone has at most one change in flight, because Route 53 refuses a second change. Each zone
 * also has at most one request in flight that lists its records. The reads that were waiting when
 * that request was sent share its reply. */
#include "driver/route53.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "aws/text.h"
#include "call.h"
#include "xml_bodies.h"

enum {
    /* The most calls that the queue accepts, including those whose request is under way. */
    CALL_MAX = 256,
    REQUEST_TIMEOUT_MS = 15000,
    READ_TIMEOUT_MS = 60000,
    ZONE_ID_MAX = 32,
};

static void run_queue(struct route53 *route53);

static void on_timer(uv_timer_t *timer) {
    run_queue(timer->data);
}

static void schedule_soon(struct route53 *route53) {
    uv_timer_start(&route53->timer, on_timer, 0, 0);
}

/* --- the end of a call ---------------------------------------------------------------------- */

/* Calls the call's callback, and frees the call. The call must already be out of the queue. */
static void deliver_result(struct route53_call *call) {
    if (call->kind == CALL_SEND) {
        if (call->end.code != ERROR_OK) { /* the call failed before anything was sent */
            call->sent.reply = DRIVER_REPLY_NOT_SENT;
            call->sent.message = error_marked(&call->end);
        }
        call->on_sent(call->context, &call->sent);
    } else if (call->kind == CALL_GET) {
        bool failed = call->end.code != ERROR_OK;
        call->on_got(call->context, failed ? &call->end : NULL, failed ? NULL : &call->body);
    } else if (call->end.code != ERROR_OK) {
        call->on_read(call->context, &call->end, NULL);
    } else {
        struct driver_reading reading = {.sync = call->sync};
        route53_reader_result(call->reader, &reading);
        reading.zone.listing = call->target.listing == LISTING_NONE ? NULL : &call->seen;
        call->on_read(call->context, NULL, &reading);
    }
    assert(call->owner->call_count > 0);
    call->owner->call_count--;
    route53_reader_destroy(call->reader);
    zone_listing_finish(&call->seen);
    buffer_finish(&call->body);
    free(call);
}

/* Marks the call as finished. Its callback isn't called here, but in the next run of run_queue(),
 * because the callback may modify the queue while this function's caller is iterating over it. */
void route53_call_end(struct route53_call *call, const struct error *error) {
    call->state = CALL_OVER;
    call->end = *error;
    schedule_soon(call->owner);
}

void route53_call_again(struct route53_call *call, uint64_t delay_ms) {
    call->state = CALL_WAITING;
    call->not_before_ms = route53_now_ms(call->owner) + delay_ms;
    schedule_soon(call->owner);
}

/* --- the queue --- */

static enum route53_need need_of(const struct route53_call *call) {
    if (call->target.is_background) {
        return ROUTE53_QUESTION;
    }
    return call->kind == CALL_SEND                         ? ROUTE53_CHANGE
           : call->kind == CALL_GET || call->asks_for_sync ? ROUTE53_QUESTION
                                                           : ROUTE53_READING;
}

/* Returns true if the call `other` must wait because a request of the same kind is under way for
 * its zone. A change waits for another change, and a request that lists the records waits for
 * another such request. GetChange and the GETs from route53_get never have to wait for this
 * reason. No call waits for a background call, whose reply may hang. */
static bool zone_is_busy(const struct route53_call *other) {
    if (other->kind == CALL_GET || (other->kind == CALL_READ && other->change_id[0] != '\0')) {
        return false;
    }
    for (const struct route53_call *call = other->owner->first; call != NULL; call = call->next) {
        if (call->state == CALL_BUSY && call->kind == other->kind && call->change_id[0] == '\0' &&
            !call->target.is_background && route53_is_same_zone(call, other)) {
            return true;
        }
    }
    return false;
}

/* Returns true if a waiting call must end without sending its next request: it was rejected on
 * arrival, the driver is closing, or its deadline has passed. The reason is left in call->end. */
static bool ends_early(struct route53_call *call) {
    if (call->end.code != ERROR_OK) {
        return true;
    }
    if (call->owner->closing) {
        error_fill(&call->end, ERROR_CANCELLED, "cancelled");
    } else if (route53_now_ms(call->owner) >= call->deadline_ms) {
        error_fill(&call->end, ERROR_TIMEOUT, "the deadline passed before its turn");
    }
    return call->end.code != ERROR_OK;
}

/* Removes the first finished call from the queue and returns it. Returns NULL if there is none. */
static struct route53_call *dequeue_finished_call(struct route53 *route53) {
    struct route53_call **at = &route53->first;
    while (*at != NULL && (*at)->state != CALL_OVER &&
           ((*at)->state != CALL_WAITING || !ends_early(*at))) {
        at = &(*at)->next;
    }
    struct route53_call *call = *at;
    if (call != NULL) {
        *at = call->next;
    }
    return call;
}

/* Runs the callbacks of all finished calls. Each search starts at the head of the queue again,
 * because a callback may add calls or close the driver. */
static void deliver_finished_calls(struct route53 *route53) {
    struct route53_call *call;
    while ((call = dequeue_finished_call(route53)) != NULL) {
        deliver_result(call);
    }
}

static bool can_start(const struct route53_call *call, uint64_t now) {
    return call->state == CALL_WAITING && now >= call->not_before_ms && !zone_is_busy(call);
}

/* Chooses the call that sends the next request, and charges that request to the rate limit of the
 * call's AWS account. Only calls that are ready to start, and whose account has a request to spare,
 * are considered. The most urgent of them is returned, or the oldest among equals. Returns NULL if
 * there is no such call. */
static struct route53_call *find_startable(struct route53 *route53) {
    uint64_t now = route53_now_ms(route53);
    for (enum route53_need need = 0; need < ROUTE53_NEED_COUNT; need++) {
        for (struct route53_call *call = route53->first; call != NULL; call = call->next) {
            if (need_of(call) == need && can_start(call, now) &&
                route53_budget_take(&route53->budget, call->target.spec.role, need, now)) {
                return call;
            }
        }
    }
    return NULL;
}

/* Sets the timer for the earliest moment at which a waiting call can start or times out. */
static void arm_timer(struct route53 *route53) {
    uint64_t now = route53_now_ms(route53), soonest = UINT64_MAX;
    for (const struct route53_call *call = route53->first; call != NULL; call = call->next) {
        if (call->state != CALL_WAITING) {
            continue;
        }
        uint64_t due = call->not_before_ms > now ? call->not_before_ms : call->deadline_ms;
        if (can_start(call, now)) { /* only the rate limit holds this call back */
            due = now + route53_budget_wait_ms(&route53->budget, call->target.spec.role,
                                               need_of(call), now);
        }
        due = due < call->deadline_ms ? due : call->deadline_ms;
        soonest = due < soonest ? due : soonest;
    }
    if (soonest != UINT64_MAX) {
        uv_update_time(route53->options.loop);
        uv_timer_start(&route53->timer, on_timer, soonest > now ? soonest - now : 0, 0);
    }
}

static void on_timer_closed(uv_handle_t *handle) {
    struct route53 *route53 = handle->data;
    assert(route53->first == NULL);
    zone_lookup_finish(&route53->base.lookup);
    driver_end_close(route53);
}

static void on_client_closed(void *context) {
    struct route53 *route53 = context;
    deliver_finished_calls(route53);
    uv_close((uv_handle_t *)&route53->timer, on_timer_closed);
}

static void begin_close(struct route53 *route53) {
    if (route53->aws != NULL) {
        aws_client_close(route53->aws, on_client_closed, route53);
        route53->aws = NULL;
    }
}

static void run_queue(struct route53 *route53) {
    struct route53_call *call;
    deliver_finished_calls(route53);
    if (route53->closing) {
        begin_close(route53);
        return;
    }
    while ((call = find_startable(route53)) != NULL) {
        call->state = CALL_BUSY;
        route53_call_request(call);
    }
    arm_timer(route53);
}

/* Appends a call to the queue. If the zone's ID is invalid or the queue is full, the call is still
 * queued, with the error in call->end. Its callback then reports the error later, and not from
 * inside the function that made the call. */
static struct route53_call *add_call(struct route53 *route53, enum route53_call_kind kind,
                                     const struct zone_target *target, void *context) {
    struct route53_call *call = allocate_zeroed(sizeof *call);
    assert(!route53->closing);
    call->owner = route53;
    call->kind = kind;
    call->target = *target;
    call->context = context;
    struct route53_call **at = &route53->first;
    while (*at != NULL) {
        at = &(*at)->next;
    }
    *at = call;
    route53->call_count++;
    if (route53->call_count > CALL_MAX) {
        error_fill(&call->end, ERROR_UNAVAILABLE, "more than %d calls at once", CALL_MAX);
    } else if (!aws_is_id(route53_zone_id(target), ZONE_ID_MAX)) {
        error_fill(&call->end, ERROR_INVALID, "'%s' is not the id of a hosted zone",
                   target->spec.id);
    }
    schedule_soon(route53);
    return call;
}

static void route53_read(struct driver *driver, const struct driver_target *target,
                         const char *change_id, driver_read_cb on_read, void *context) {
    struct route53 *route53 = (struct route53 *)driver;
    struct route53_call *call = add_call(route53, CALL_READ, &target->zone, context);
    call->on_read = on_read;
    call->deadline_ms = route53_now_ms(route53) + route53->options.read_timeout_ms;
    call->sync = TARGET_NOT_ASKED;
    call->asks_for_sync = change_id[0] != '\0';
    if (text_starts_with(change_id, "/change/")) {
        change_id += strlen("/change/");
    }
    if (call->end.code == ERROR_OK && change_id[0] != '\0' &&
        (!aws_is_id(change_id, DRIVER_CHANGE_ID_MAX - 1) ||
         !TEXT_COPY(call->change_id, change_id))) {
        error_fill(&call->end, ERROR_INVALID, "'%.64s' is not the id of a change", change_id);
    }
    if (call->end.code == ERROR_OK) {
        call->end.code = route53_reader_create(&call->target, &call->reader, &call->end);
    }
}

static void route53_send(struct driver *driver, const struct driver_target *target,
                         const struct driver_change *change, driver_send_cb on_sent,
                         void *context) {
    struct route53 *route53 = (struct route53 *)driver;
    struct route53_call *call = add_call(route53, CALL_SEND, &target->zone, context);
    call->on_sent = on_sent;
    call->deadline_ms = change->deadline_boottime_ms;
    if (call->end.code == ERROR_OK) {
        call->end.code = route53_write_change(&target->zone, change, &call->body, &call->end);
    }
}

void route53_get(struct route53 *route53, const struct zone_target *zone, const char *path,
                 route53_get_cb on_got, void *context) {
    struct route53_call *call = add_call(route53, CALL_GET, zone, context);
    call->on_got = on_got;
    call->deadline_ms = route53_now_ms(route53) + route53->options.request_timeout_ms;
    (void)TEXT_COPY(call->path, path);
}

static void route53_prepare(struct driver *driver, const struct driver_target *target) {
    struct route53 *route53 = (struct route53 *)driver;
    assert(!route53->closing);
    aws_prefetch_keys(route53->aws, target->zone.spec.role, target->zone.spec.external_id);
    (void)zone_servers_learn(driver, &target->zone);
}

/* --- creating and closing the driver --- */

static void route53_close(struct driver *driver) {
    struct route53 *route53 = (struct route53 *)driver;
    assert(!route53->closing);
    route53->closing = true;
    schedule_soon(route53);
}

static const struct driver_ops route53_ops = {
    .read = route53_read,
    .send = route53_send,
    .close = route53_close,
    .prepare = route53_prepare,
    .zone = &route53_zone_ops,
};

enum error_code route53_create(const struct route53_options *options, struct driver **ret_driver,
                               struct error *error) {
    const struct aws_partition *partition = aws_session_partition(options->aws);
    char endpoint[AWS_URL_SIZE];
    enum error_code code =
        aws_service_url(&aws_route53, partition->route53_region, endpoint, error);
    if (code != ERROR_OK) {
        return code;
    }
    struct route53 *route53 = allocate_zeroed(sizeof *route53);
    route53->base.driver.ops = &route53_ops;
    route53->options = *options;
    if (options->request_timeout_ms == 0) {
        route53->options.request_timeout_ms = REQUEST_TIMEOUT_MS;
    }
    if (options->read_timeout_ms == 0) {
        route53->options.read_timeout_ms = READ_TIMEOUT_MS;
    }
    route53->aws = aws_client_create(options->aws);
    /* Query a zone's own name servers only if the endpoint is the real Route 53. Any other endpoint
     * may be a simulation, whose zones have no real name servers. */
    zone_lookup_init(&route53->base.lookup, options->loop, options->name_server,
                     text_equal(endpoint, partition->route53_url));
    uv_timer_init(options->loop, &route53->timer);
    route53->timer.data = route53;
    *ret_driver = &route53->base.driver;
    return ERROR_OK;
}
