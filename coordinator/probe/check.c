/* The life of one check: its timer starts a probe, the name is resolved, http.c or tcp.c talks to
 * the target, and the result goes to the debounce and the engine (see check.h). */
#include "check.h"

#include <assert.h>
#include <netdb.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/log.h"
#include "core/pace.h"
#include "prometheus.h"

enum {
    START_GRID_MS = 10,
    LAST_LOOK_MS = 1,
};

/* Returns NULL for a check whose results are fed to the engine, or whose type is unknown. */
static const struct probe_transport *transport_of(const struct probe_check *check) {
    static const struct probe_transport *const transports[PROBE_TYPE_COUNT] = {
#define X(NAME, scheme, transport) [PROBE_TYPE_##NAME] = (transport),
#include "probe/probe_types.def"
    };
    return (unsigned)check->target.type < PROBE_TYPE_COUNT ? transports[check->target.type] : NULL;
}

/* Opens what a check needs to send probes. False: libcurl refuses one of the options. */
static bool open_transport(struct probe_check *check) {
    if (!check->endpoint.is_literal) {
        check->host = resolver_acquire(check->engine->resolver, check->endpoint.host);
    }
    return transport_of(check)->open(check);
}

static bool sends_probes(const struct probe_check *check) {
    return !check->endpoint.is_unusable && transport_of(check) != NULL;
}

struct probe_check *probe_check_create(struct probe_engine *engine,
                                       const struct probe_target *target,
                                       const struct probe_endpoint *endpoint) {
    struct probe_check *check = allocate_zeroed(sizeof *check);
    check->engine = engine;
    check->target = *target;
    check->endpoint = *endpoint;
    check->hash = probe_target_hash(target);
    buffer_init(&check->http.body, PROBE_BODY_MAX);
    struct probe_rule rule = {.rise = endpoint->is_unusable ? 1 : target->rise,
                              .fall = endpoint->is_unusable ? 1 : target->fall,
                              .timeout_ms = target->timeout_ms,
                              .slack_ms = PROBE_SLACK_MS,
                              .interval_ms = target->interval_ms,
                              .errors_percent = target->errors_percent,
                              .errors_window_ms = target->errors_window_ms,
                              .is_source = target->is_source};
    probe_debounce_init(&check->debounce, &rule);
    if (sends_probes(check) && !open_transport(check)) {
        check->endpoint.is_unusable = true;
        LOG_EVENT(PROBE_TARGET_UNUSABLE, LOG_TEXT("check", target->check),
                  LOG_TEXT("why", "libcurl refuses the options of this check"));
    }
    if (check->endpoint.is_unusable) {
        check->debounce.last.code = PROBE_INTERNAL; /* `status` shows this code from now on */
    }
    return check;
}

/* Ends the probe in flight, if there is one, without a result. */
static void stop(struct probe_check *check) {
    if (check->phase == PROBE_RUNNING) {
        transport_of(check)->stop(check);
    }
    resolver_wait_cancel(&check->wait);
}

static void on_timer_closed(uv_handle_t *handle) {
    struct probe_check *check = handle->data;
    struct probe_engine *engine = check->engine;
    free(check);
    probe_engine_drop(engine);
}

void probe_check_close(struct probe_check *check) {
    const struct probe_transport *transport = transport_of(check);
    stop(check);
    if (transport != NULL && transport->close != NULL) {
        transport->close(check);
    }
    if (check->host != NULL) {
        resolver_host_release(check->host);
    }
    uv_close((uv_handle_t *)&check->timer, on_timer_closed);
}

static void on_timer(uv_timer_t *timer);

/* Starts the check's timer. libuv's cached time may be old, which would shorten a timeout, so the
 * time is updated first. */
static void arm(struct probe_check *check, uint64_t delay_ms) {
    uv_update_time(check->engine->loop);
    int rc = uv_timer_start(&check->timer, on_timer, delay_ms, 0);
    assert(rc == 0);
}

/* Draws the start of the next probe, by the loop's clock: one interval after the last start, give
 * or take the jitter. The moment lies on a grid, so that probes share the loop's wake-ups. A
 * wake-up costs about as much CPU as a probe. */
static uint64_t draw_next_start(const struct probe_check *check) {
    uint64_t due_ms = check->start_loop_ms + check->target.interval_ms;
    uint64_t jitter_ms = check->target.interval_ms / PACE_JITTER_DIVISOR;
    uint64_t grid_ms = jitter_ms >= (uint64_t)2 * START_GRID_MS ? START_GRID_MS : 1;
    uint64_t first = (due_ms - jitter_ms + grid_ms - 1) / grid_ms;
    uint64_t last = (due_ms + jitter_ms) / grid_ms;
    return entropy_between(check->engine->entropy, first, last) * grid_ms;
}

/* The delay is at least 1 ms, so that a burst of short probes leaves time for the other work of the
 * loop. */
static void plan_next(struct probe_check *check) {
    uint64_t next_ms = draw_next_start(check);
    uv_update_time(check->engine->loop);
    uint64_t now_ms = uv_now(check->engine->loop);
    (void)uv_timer_start(&check->timer, on_timer, next_ms > now_ms ? next_ms - now_ms : 1, 0);
}

/* Sends the probe. The target's name, if it has one, must have been resolved. */
static void connect_to_target(struct probe_check *check) {
    if (check->host == NULL) {
        check->addresses[0] = check->endpoint.literal;
        check->address_count = 1;
    } else {
        memcpy(check->addresses, check->host->addresses, sizeof check->addresses);
        check->address_count = check->host->address_count;
    }
    check->phase = PROBE_RUNNING;
    enum probe_result_code code = transport_of(check)->start(check);
    if (code != PROBE_OK) {
        probe_check_finish(check, code, 0);
    }
}

static void on_resolved(struct resolver_wait *wait) {
    struct probe_check *check =
        (struct probe_check *)((char *)wait - offsetof(struct probe_check, wait));
    assert(check->phase == PROBE_RESOLVING);
    if (check->host->status == 0) {
        connect_to_target(check);
        return;
    }
    /* A lack of memory or descriptors on this node says nothing about the name. */
    bool ours = check->host->status == EAI_MEMORY || check->host->status == EAI_SYSTEM;
    probe_check_finish(check, ours ? PROBE_INTERNAL : PROBE_DNS, 0);
}

static void begin(struct probe_check *check, uint64_t now_ms) {
    struct probe_engine *engine = check->engine;
    /* The index is read before anything is sent, so all that the probe finds has happened after
     * that log entry was applied. */
    check->start_index = engine->options.applied_index(engine->options.context);
    check->start_ms = now_ms;
    check->is_void = false;
    check->last_look = false;
    check->phase = PROBE_RESOLVING;
    arm(check, check->target.timeout_ms);
    check->start_loop_ms = uv_now(engine->loop);
    const struct probe_transport *transport = transport_of(check);
    enum probe_result_code files =
        transport->prepare != NULL ? transport->prepare(check) : PROBE_OK;
    if (files != PROBE_OK) {
        probe_check_finish(check, files, 0);
    } else if (check->host == NULL ||
               resolver_host_is_fresh(check->host, now_ms, check->target.interval_ms)) {
        connect_to_target(check);
    } else {
        check->wait.on_done = on_resolved;
        if (!resolver_wait(check->host, &check->wait)) {
            probe_check_finish(check, PROBE_INTERNAL, 0);
        }
    }
}

static enum probe_result_code timeout_code(const struct probe_check *check) {
    if (check->phase == PROBE_RESOLVING) {
        return PROBE_DNS_TIMEOUT;
    }
    return transport_of(check)->timeout_code(check);
}

static void on_timer(uv_timer_t *timer) {
    struct probe_check *check = timer->data;
    uint64_t now_ms = probe_engine_watch(check->engine);
    if (check->phase == PROBE_IDLE) {
        begin(check, now_ms);
    } else if (!check->last_look) {
        /* A busy loop runs its timers before it reads its sockets. Let the loop run once more, so
         * that an answer that came in time is not taken for a timeout. */
        check->last_look = true;
        arm(check, LAST_LOOK_MS);
    } else {
        enum probe_result_code code = timeout_code(check);
        stop(check);
        probe_check_finish(check, code, 0);
    }
}

void probe_check_start(struct probe_check *check) {
    int rc = uv_timer_init(check->engine->loop, &check->timer);
    assert(rc == 0);
    check->timer.data = check;
    check->started = true;
    probe_engine_hold(check->engine);
    probe_check_spread(check);
}

void probe_check_spread(struct probe_check *check) {
    assert(check->phase == PROBE_IDLE);
    if (sends_probes(check)) {
        uint64_t latest_ms =
            check->engine->options.starts_at_once ? 0 : check->target.interval_ms - 1;
        arm(check, entropy_between(check->engine->entropy, 0, latest_ms));
    }
}

void probe_check_finish(struct probe_check *check, enum probe_result_code code,
                        uint32_t http_status) {
    uint64_t now_ms = probe_engine_watch(check->engine);
    assert(check->phase != PROBE_IDLE);
    check->phase = PROBE_IDLE;
    if (check->target.query.text[0] != '\0') {
        code = prometheus_code(code, http_status);
    }
    struct probe_result result = {.code = check->is_void ? PROBE_STALLED : code,
                                  .http_status = http_status,
                                  .start_index = check->start_index,
                                  .start_ms = check->start_ms,
                                  .finish_ms = now_ms,
                                  .certificate = check->http.certificate};
    probe_debounce_feed(&check->debounce, &result);
    plan_next(check);
    probe_engine_report(check->engine, check);
}

struct probe_check_view probe_check_view_of(const struct probe_check *check) {
    bool is_up = check->debounce.state == PROBE_UP;
    return (struct probe_check_view){&check->target, &check->debounce,
                                     is_up ? check->doubt.last
                                           : (struct check_doubt){DOUBT_NOT_PASSING, 0}};
}
