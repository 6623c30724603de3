/* Queues and runs the operations of the RFC 2136 driver (driver/rfc2136.h). A "call" is one
 * operation that a caller has requested. A call waits in the queue for its turn, opens its own
 * connection, and sends one batch of requests (batch.h) in each round trip. Only a read needs more
 * than one batch. */
#include "driver/rfc2136.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "connection.h"
#include "reading.h"

enum {
    CALL_MAX = 1024, /* the most operations that may be queued or running at once */
    /* The most connections that this node opens to one server. PowerDNS accepts 20 connections by
     * default, and the other nodes need some too. */
    CONNECTION_MAX = 8,
    REQUEST_TIMEOUT_MS = 5000,
    READ_TIMEOUT_MS = 15000,
};

/* The driver's operations: send a change, read the records, test the key's permissions, and list
 * the zone's name servers. Waiting operations are started in this order. */
enum call_kind { CALL_SEND, CALL_READ, CALL_TEST, CALL_SERVERS, CALL_KIND_COUNT };

struct call {
    struct rfc2136 *owner;
    struct call *next; /* in order of arrival */
    enum call_kind kind;
    struct zone_target target;
    ldns_rdf *zone;
    uint64_t deadline_ms; /* CLOCK_BOOTTIME; no round trip begins after this time */
    struct rfc2136_key key;
    /* The operation's own connection to the name server. NULL while the operation waits in the
     * queue, and after it has ended. */
    struct rfc2136_connection *connection;
    struct rfc2136_batch batch;
    /* The DNS update that a CALL_SEND or CALL_TEST will send. NULL once it has been moved into
     * `batch`. */
    ldns_pkt *update;
    struct rfc2136_reader *reader;

    bool has_waited, has_written, is_over;
    /* The meaning of the server's reply. It is RFC2136_UNCLEAR while there is no reply, and
     * RFC2136_BAD_KEY if this node can't read the TSIG key. */
    enum rfc2136_outcome outcome;
    struct error end;
    const struct driver_reading *reading;

    driver_read_cb on_read;
    driver_send_cb on_sent;
    driver_tested_cb on_tested;
    void *context; /* the callback's argument; for CALL_SERVERS, the struct zone_servers to fill */
};

struct rfc2136 {
    struct zone_driver base;
    struct rfc2136_options options;
    struct resolver *resolver;
    uv_timer_t timer;
    struct call *first;
    uint32_t call_count;
    bool is_closing;
};

static void run_queue(uv_timer_t *timer);

static void schedule_soon(struct rfc2136 *driver) {
    (void)uv_timer_start(&driver->timer, run_queue, 0, 0);
}

static uint64_t now_ms(const struct rfc2136 *driver) {
    return clock_boottime_ms(driver->options.clock);
}

/* --- the end of a call --- */

/* Marks the operation `call` as finished, and closes its connection. Its callback fires the next
 * time that run_queue runs. */
static void end_call(struct call *call, const struct error *error) {
    assert(!call->is_over);
    if (call->connection != NULL) {
        rfc2136_connection_close(call->connection);
        call->connection = NULL;
    }
    call->is_over = true;
    call->end = *error;
    if (error->code != ERROR_OK) {
        error_add_prefix(&call->end, "name server %-.80s", call->target.spec.server);
        (void)text_clean(call->end.message);
    }
    schedule_soon(call->owner);
}

/* Ends the operation `call` with `error`, marked as retryable. This is for failures such as a
 * broken connection, after which another attempt with the same spec may succeed. */
static void fail_call(struct call *call, const struct error *error) {
    struct error retryable = driver_error_as_retryable(error);
    end_call(call, &retryable);
}

static void end_late_call(struct call *call) {
    struct error error;
    error_fill(
        &error, ERROR_TIMEOUT, "%-s",
        call->has_waited
            ? "it is silent or slow: the time ran out while earlier requests waited for its replies"
            : "the time ran out before the request could be sent");
    end_call(call, &error);
}

static void deliver_sent(const struct call *call) {
    /* An unsigned reply may be forged. Its error message is passed on, but the outcome is reported
     * as unknown, because the server may have applied the update. */
    bool is_signed = call->batch.messages[0].reply.is_signed;
    enum rfc2136_outcome outcome = is_signed ? call->outcome : RFC2136_UNCLEAR;
    struct driver_sent sent = {
        .reply = !call->has_written           ? DRIVER_REPLY_NOT_SENT
                 : outcome == RFC2136_DONE    ? DRIVER_REPLY_ACCEPTED
                 : outcome == RFC2136_UNCLEAR ? DRIVER_REPLY_UNKNOWN
                                              : DRIVER_REPLY_REFUSED,
        .for_good = outcome == RFC2136_MISMATCH || outcome == RFC2136_MALFORMED,
        .is_denied = call->outcome == RFC2136_NO_RIGHT,
    };
    /* The Raft log needs an ID for each accepted change, but DNS servers assign none. So use the
     * fixed text "updated" as the ID. */
    (void)TEXT_COPY(sent.change_id, sent.reply == DRIVER_REPLY_ACCEPTED ? "updated" : "");
    sent.message = error_marked(&call->end);
    call->on_sent(call->context, &sent);
}

/* Reports the result of a permission test. The test's update has prerequisites that can't hold, so
 * RFC2136_MISMATCH means success: the server checks the prerequisites only after it has checked the
 * key's permissions. */
static void deliver_tested(const struct call *call) {
    bool is_unclear = call->outcome == RFC2136_UNCLEAR;
    bool is_denied = !is_unclear && call->outcome != RFC2136_MISMATCH;
    call->on_tested(call->context, is_unclear ? &call->end : NULL,
                    is_denied ? call->end.message : NULL);
}

static void deliver_servers(const struct call *call) {
    struct zone_servers *servers = call->context;
    bool is_read = call->outcome == RFC2136_DONE &&
                   rfc2136_read_servers(&call->batch.messages[0].reply, call->zone, servers);
    servers->is_being_read = false;
    servers->trouble = is_read                      ? MARKED_EMPTY
                       : call->end.code == ERROR_OK ? marked_format("the zone has no NS record")
                                                    : error_marked(&call->end);
}

/* Reports the result of the finished operation `call` to whoever requested it, and frees `call`.
 * The operation must already have been removed from the queue. */
static void deliver(struct call *call) {
    assert(call->is_over && call->connection == NULL);
    if (call->kind == CALL_READ) {
        call->on_read(call->context, call->reading == NULL ? &call->end : NULL, call->reading);
    } else if (call->kind == CALL_SEND) {
        deliver_sent(call);
    } else if (call->kind == CALL_TEST) {
        deliver_tested(call);
    } else {
        deliver_servers(call);
    }
    rfc2136_reader_destroy(call->reader);
    rfc2136_batch_finish(&call->batch);
    ldns_pkt_free(call->update);
    ldns_rdf_deep_free(call->zone);
    explicit_bzero(&call->key, sizeof call->key);
    free(call);
}

/* --- round trips --- */

static void write_batch(struct call *call) {
    struct buffer wire = {0};
    struct error error;
    uint16_t first_id = (uint16_t)entropy_u64(call->owner->options.entropy);
    if (rfc2136_batch_write(&call->batch, &call->key, first_id, &wire, &error) == ERROR_OK) {
        call->has_written = true;
        rfc2136_connection_write(call->connection, &wire);
    } else {
        fail_call(call, &error);
    }
    buffer_finish(&wire);
}

/* Builds and sends the DNS requests of the operation's next round trip, or ends the operation if
 * its deadline has passed. An operation that sends an update (CALL_SEND or CALL_TEST) sends no
 * other request with it. Servers hold back a second reply until TCP has acknowledged the first, so
 * a second request would cost an extra round trip. */
static void send_batch(void *context) {
    struct call *call = context;
    if (now_ms(call->owner) >= call->deadline_ms) {
        end_late_call(call);
        return;
    }
    rfc2136_batch_finish(&call->batch);
    if (call->kind == CALL_READ) {
        rfc2136_reader_ask(call->reader, &call->batch);
    } else if (call->kind == CALL_SERVERS) {
        rfc2136_batch_ask(&call->batch, call->zone, LDNS_RR_TYPE_NS);
    } else {
        assert(call->update != NULL);
        rfc2136_batch_add(&call->batch, call->update);
        call->update = NULL;
    }
    write_batch(call);
}

/* Ends an operation that sends a single DNS request (any kind but CALL_READ), with the outcome that
 * the server's reply shows. */
static void take_reply(struct call *call) {
    struct error error = {0};
    call->outcome = rfc2136_judge(&call->batch, &call->batch.messages[0], &call->key,
                                  call->target.spec.id, &error);
    if (call->kind == CALL_TEST && call->outcome == RFC2136_DONE) {
        error_fill(&error, ERROR_UNAVAILABLE,
                   "it ignores the prerequisites of updates, so the fence can't protect the zone");
    }
    end_call(call, &error);
}

static void take_reading(struct call *call) {
    struct error error;
    if (rfc2136_reader_take(call->reader, &call->batch, &call->key, &call->reading, &error) !=
        ERROR_OK) {
        fail_call(call, &error);
    } else if (call->reading != NULL) {
        end_call(call, &(struct error){0});
    } else {
        send_batch(call);
    }
}

static void on_failure(void *context, const struct error *error) {
    struct call *call = context;
    const struct rfc2136_batch *batch = &call->batch;
    /* If the server had already refused a request, and `error` only interrupted the extra requests
     * that diagnose the refusal (the "probe"), report the refusal instead of `error`. */
    for (uint32_t i = 0; batch->has_probe && i < batch->count; i++) {
        if (rfc2136_is_refusal(&batch->messages[i].reply)) {
            struct error refusal;
            call->outcome = rfc2136_judge(batch, &batch->messages[i], &call->key,
                                          call->target.spec.id, &refusal);
            end_call(call, &refusal);
            return;
        }
    }
    fail_call(call, error);
}

static void on_message(void *context, const uint8_t *bytes, size_t size_bytes) {
    struct call *call = context;
    struct error error;
    if (rfc2136_batch_take(&call->batch, &call->key, bytes, size_bytes, &error) != ERROR_OK) {
        on_failure(call, &error);
    } else if (call->batch.reply_count < call->batch.count) {
        return;
    } else if (rfc2136_batch_probe(&call->batch, call->zone)) {
        write_batch(call);
    } else if (call->kind == CALL_READ) {
        take_reading(call);
    } else {
        take_reply(call);
    }
}

static void start_call(struct call *call) {
    const struct rfc2136 *driver = call->owner;
    struct error error;
    if (rfc2136_key_read(call->target.spec.key, driver->options.secrets, &call->key, &error) !=
        ERROR_OK) {
        call->outcome = RFC2136_BAD_KEY;
        error.code = ERROR_NO_CREDENTIALS;
        end_call(call, &error);
        return;
    }
    const struct rfc2136_connection_options options = {
        .loop = driver->options.loop,
        .resolver = driver->resolver,
        .zone = &call->target.spec,
        .timeout_ms = driver->options.request_timeout_ms,
        .on_open = send_batch,
        .on_message = on_message,
        .on_failure = on_failure,
        .context = call,
    };
    call->connection = rfc2136_connection_open(&options);
}

/* --- the queue --- */

/* Whether fewer than CONNECTION_MAX connections are open to the server of the waiting call. */
static bool has_room(const struct call *waiting) {
    uint32_t count = 0;
    for (const struct call *call = waiting->owner->first; call != NULL && count < CONNECTION_MAX;
         call = call->next) {
        count += call->connection != NULL &&
                 text_equal(call->target.spec.server, waiting->target.spec.server);
    }
    return count < CONNECTION_MAX;
}

/* Starts queued operations ("calls") in order of priority, as far as the limit on connections to
 * each server allows. Ends the queued operations whose deadline has passed. These deadlines need no
 * timer: an operation waits only for running operations, those end within a bounded time, and this
 * function runs whenever an operation ends. */
static void start_calls(struct rfc2136 *driver) {
    for (enum call_kind kind = 0; kind < CALL_KIND_COUNT; kind++) {
        for (struct call *call = driver->first; call != NULL; call = call->next) {
            if (call->kind != kind || call->is_over || call->connection != NULL) {
                continue;
            }
            if (now_ms(driver) >= call->deadline_ms) {
                end_late_call(call);
            } else if (has_room(call)) {
                start_call(call);
            } else {
                call->has_waited = true;
            }
        }
    }
}

/* Removes the first finished operation from the queue and returns it, or returns NULL. The search
 * always restarts at the head of the queue, because the callback of the operation that was removed
 * before may have added operations or closed the driver. */
static struct call *dequeue_finished_call(struct rfc2136 *driver) {
    struct call **at = &driver->first;
    while (*at != NULL && !(*at)->is_over) {
        at = &(*at)->next;
    }
    struct call *call = *at;
    if (call != NULL) {
        *at = call->next;
        driver->call_count--;
    }
    return call;
}

static void on_timer_closed(uv_handle_t *timer) {
    struct rfc2136 *driver = timer->data;
    zone_lookup_finish(&driver->base.lookup);
    driver_end_close(driver);
}

static void on_resolver_closed(void *context) {
    struct rfc2136 *driver = context;
    uv_close((uv_handle_t *)&driver->timer, on_timer_closed);
}

static void run_queue(uv_timer_t *timer) {
    struct rfc2136 *driver = timer->data;
    for (struct call *call; (call = dequeue_finished_call(driver)) != NULL;) {
        deliver(call);
    }
    if (driver->is_closing) {
        assert(driver->first == NULL);
        (void)uv_timer_stop(timer);
        resolver_destroy(driver->resolver, on_resolver_closed, driver);
    } else {
        start_calls(driver);
    }
}

/* Appends a new operation to the driver's queue, and returns it. If the queue is full or the zone's
 * name is invalid, the returned operation has already ended with an error (`is_over`). */
static struct call *add_call(struct driver *base, enum call_kind kind,
                             const struct zone_target *target, void *context) {
    struct rfc2136 *driver = (struct rfc2136 *)base;
    struct call *call = allocate_zeroed(sizeof *call), **at = &driver->first;
    struct error error;
    char name[DNS_NAME_SIZE];
    assert(!driver->is_closing);
    call->owner = driver;
    call->kind = kind;
    call->target = *target;
    call->context = context;
    call->outcome = RFC2136_UNCLEAR;
    call->deadline_ms = now_ms(driver) + driver->options.read_timeout_ms;
    call->zone = rfc2136_name_parse(spec_zone_name(&target->spec, name), &error);
    while (*at != NULL) {
        at = &(*at)->next;
    }
    *at = call;
    if (++driver->call_count > CALL_MAX) {
        error_fill(&error, ERROR_UNAVAILABLE, "more than %d calls at once", CALL_MAX);
        end_call(call, &error);
    } else if (call->zone == NULL) {
        end_call(call, &error);
    }
    schedule_soon(driver);
    return call;
}

/* --- operations --- */

static void read_zone(struct driver *driver, const struct driver_target *target,
                      const char *change_id, driver_read_cb on_read, void *context) {
    struct call *call = add_call(driver, CALL_READ, &target->zone, context);
    struct error error;
    (void)change_id;
    call->on_read = on_read;
    if (!call->is_over &&
        rfc2136_reader_create(&call->target, call->zone, &call->reader, &error) != ERROR_OK) {
        end_call(call, &error);
    }
}

static void send_change(struct driver *driver, const struct driver_target *target,
                        const struct driver_change *change, driver_send_cb on_sent, void *context) {
    struct call *call = add_call(driver, CALL_SEND, &target->zone, context);
    struct error error;
    call->on_sent = on_sent;
    call->deadline_ms = change->deadline_boottime_ms;
    if (!call->is_over) {
        call->update = rfc2136_update_create(call->zone);
        if (rfc2136_update_change(call->update, &call->target, change, &error) != ERROR_OK) {
            end_call(call, &error);
        }
    }
}

static void test_write(struct driver *driver, const struct driver_target *target,
                       driver_tested_cb on_tested, void *context) {
    struct call *call = add_call(driver, CALL_TEST, &target->zone, context);
    struct error error;
    call->on_tested = on_tested;
    if (!call->is_over) {
        call->update = rfc2136_update_create(call->zone);
        if (rfc2136_update_rehearse(call->update, &call->target, &error) != ERROR_OK) {
            end_call(call, &error);
        }
    }
}

static void read_name_servers(struct driver *driver, const struct zone_target *zone,
                              struct zone_servers *ret) {
    (void)add_call(driver, CALL_SERVERS, zone, ret);
}

static void prepare(struct driver *driver, const struct driver_target *target) {
    (void)zone_servers_learn(driver, &target->zone);
}

static void close_driver(struct driver *base) {
    struct rfc2136 *driver = (struct rfc2136 *)base;
    assert(!driver->is_closing);
    driver->is_closing = true;
    for (struct call *call = driver->first; call != NULL; call = call->next) {
        if (!call->is_over) {
            end_call(call, &(struct error)ERROR_OF(ERROR_CANCELLED, "cancelled"));
        }
    }
    schedule_soon(driver);
}

static const struct zone_ops zone_ops = {
    .name_servers = read_name_servers,
    .servers_may_differ = true,
};

static const struct driver_ops ops = {
    .read = read_zone,
    .send = send_change,
    .test_write = test_write,
    .prepare = prepare,
    .close = close_driver,
    .zone = &zone_ops,
};

struct driver *rfc2136_create(const struct rfc2136_options *options) {
    const struct resolver_options threads = {.thread_count = RESOLVER_THREAD_MAX};
    struct rfc2136 *driver = allocate_zeroed(sizeof *driver);
    driver->base.driver.ops = &ops;
    driver->resolver = resolver_create(options->loop, options->clock, &threads);
    driver->options = *options;
    if (options->request_timeout_ms == 0) {
        driver->options.request_timeout_ms = REQUEST_TIMEOUT_MS;
    }
    if (options->read_timeout_ms == 0) {
        driver->options.read_timeout_ms = READ_TIMEOUT_MS;
    }
    zone_lookup_init(&driver->base.lookup, options->loop, options->name_server, true);
    (void)uv_timer_init(options->loop, &driver->timer);
    driver->timer.data = driver;
    return &driver->base.driver;
}
