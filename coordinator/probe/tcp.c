/* TCP checks. A probe connects to all addresses of the target at once, and passes as soon as one of
 * the connections is made. */
#include "check.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "base/allocate.h"

/* The attempt to connect to one address. It outlives the probe until its handle is closed. */
struct probe_connect {
    uv_tcp_t tcp;
    uv_connect_t request;
    struct probe_engine *engine;
    struct probe_check *check; /* NULL: given up */
    SLIST_ENTRY(probe_connect) next;
};

static void probe_tcp_stop(struct probe_check *check);

enum probe_result_code probe_connect_result(int error_number) {
    switch (error_number) {
    case ECONNREFUSED:
        return PROBE_REFUSED;
    case ECONNRESET:
    case ECONNABORTED:
        return PROBE_RESET;
    case ETIMEDOUT:
        return PROBE_TIMEOUT_CONNECT;
    case ENETUNREACH:
    case EHOSTUNREACH:
    case ENETDOWN:
    case EHOSTDOWN:
    case EACCES:
    case EPERM:
        return PROBE_UNREACHABLE;
    default:
        return PROBE_INTERNAL; /* this node lacks descriptors, ports or memory */
    }
}

/* Notes the libuv status of an attempt that has failed. Of several addresses, the most telling
 * failure becomes the result: on a machine without IPv6, every IPv6 address is "unreachable" or
 * even "not available". */
static void note_failure(struct probe_check *check, int status) {
    static const enum probe_result_code order[] = {PROBE_REFUSED, PROBE_RESET,
                                                   PROBE_TIMEOUT_CONNECT, PROBE_UNREACHABLE};
    enum probe_result_code code = status == UV_EPIPE ? PROBE_RESET : probe_connect_result(-status);
    for (size_t i = 0; i < sizeof order / sizeof order[0]; i++) {
        if (order[i] == code || order[i] == check->connect_code) {
            check->connect_code = order[i];
            return;
        }
    }
}

static void on_closed(uv_handle_t *handle) {
    struct probe_connect *connect = handle->data;
    struct probe_engine *engine = connect->engine;
    free(connect);
    probe_engine_drop(engine);
}

static void give_up(struct probe_connect *connect) {
    SLIST_REMOVE(&connect->check->connects, connect, probe_connect, next);
    connect->check = NULL;
    uv_close((uv_handle_t *)&connect->tcp, on_closed);
}

static void on_connected(uv_connect_t *request, int status) {
    struct probe_connect *connect = request->data;
    struct probe_check *check = connect->check;
    if (check == NULL) {
        return;
    }
    give_up(connect);
    if (status == 0) {
        probe_tcp_stop(check);
        probe_check_finish(check, PROBE_OK, 0);
        return;
    }
    note_failure(check, status);
    if (SLIST_EMPTY(&check->connects)) {
        probe_check_finish(check, check->connect_code, 0);
    }
}

static void attempt(struct probe_check *check, const struct sockaddr_storage *address) {
    struct probe_connect *connect = allocate_zeroed(sizeof *connect);
    (void)uv_tcp_init(check->engine->loop, &connect->tcp); /* makes no socket, so it can't fail */
    connect->engine = check->engine;
    connect->check = check;
    connect->tcp.data = connect;
    connect->request.data = connect;
    SLIST_INSERT_HEAD(&check->connects, connect, next);
    probe_engine_hold(check->engine);
    struct sockaddr_storage to = *address;
    resolver_set_port(&to, check->endpoint.port);
    int rc = uv_tcp_connect(&connect->request, &connect->tcp, (const struct sockaddr *)&to,
                            on_connected);
    if (rc != 0) {
        note_failure(check, rc);
        give_up(connect);
    }
}

static enum probe_result_code probe_tcp_start(struct probe_check *check) {
    assert(SLIST_EMPTY(&check->connects));
    check->connect_code = PROBE_INTERNAL;
    for (size_t i = 0; i < check->address_count; i++) {
        attempt(check, &check->addresses[i]);
    }
    return SLIST_EMPTY(&check->connects) ? check->connect_code : PROBE_OK;
}

static void probe_tcp_stop(struct probe_check *check) {
    while (!SLIST_EMPTY(&check->connects)) {
        give_up(SLIST_FIRST(&check->connects));
    }
}

static bool probe_tcp_open(struct probe_check *check) {
    check->doubt.last.kind = doubt_connection(check->endpoint.host, check->endpoint.port);
    return true;
}

static enum probe_result_code probe_tcp_timeout_code(const struct probe_check *check) {
    (void)check;
    return PROBE_TIMEOUT_CONNECT;
}

const struct probe_transport probe_tcp_transport = {
    .open = probe_tcp_open,
    .start = probe_tcp_start,
    .stop = probe_tcp_stop,
    .timeout_code = probe_tcp_timeout_code,
};
