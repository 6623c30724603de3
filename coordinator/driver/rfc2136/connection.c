/* Looks up a name server, connects to it, and splits the received bytes into DNS messages
 * (connection.h). */
#include "connection.h"

#include <assert.h>
#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"

enum { LENGTH_BYTES = 2, READ_BYTES = 4096 };

/* One attempt to connect. Each of the server's addresses gets a new socket, because libuv can't
 * connect the same handle twice. */
struct socket {
    uv_tcp_t tcp;
    uv_connect_t connect;
    struct rfc2136_connection *connection; /* NULL once the socket is closing */
    char room[READ_BYTES];
};

struct write {
    uv_write_t request;
    char *bytes;
};

struct rfc2136_connection {
    struct rfc2136_connection_options options;
    uv_timer_t timer;
    struct resolver_lookup lookup;
    struct resolver_answer addresses;
    size_t tried_count;
    struct socket *socket;
    bool is_open;
    struct buffer input; /* received bytes that don't form a complete message yet */
};

static void free_data(uv_handle_t *handle) {
    free(handle->data);
}

static void close_socket(struct rfc2136_connection *connection) {
    if (connection->socket != NULL) {
        connection->socket->connection = NULL;
        uv_close((uv_handle_t *)&connection->socket->tcp, free_data);
        connection->socket = NULL;
    }
}

static void fail(struct rfc2136_connection *connection, const char *what, int status) {
    struct error error;
    error_fill(&error, status == UV_ETIMEDOUT ? ERROR_TIMEOUT : ERROR_UNAVAILABLE, "%-s: %-s", what,
               status == UV_EOF ? "the server closed the connection" : uv_strerror(status));
    connection->options.on_failure(connection->options.context, &error);
}

static void connect_next(struct rfc2136_connection *connection, int status);

static void on_timeout(uv_timer_t *timer) {
    struct rfc2136_connection *connection = timer->data;
    char duration[TEXT_DURATION_SIZE];
    struct error error;
    if (connection->socket != NULL && !connection->is_open) {
        connect_next(connection, UV_ETIMEDOUT);
        return;
    }
    error_fill(&error, ERROR_TIMEOUT, "%-s within %-s",
               connection->is_open ? "no reply" : "its name wasn't resolved",
               text_from_duration_ms(connection->options.timeout_ms, duration));
    connection->options.on_failure(connection->options.context, &error);
}

static void restart_timer(struct rfc2136_connection *connection) {
    uv_update_time(connection->options.loop);
    (void)uv_timer_start(&connection->timer, on_timeout, connection->options.timeout_ms, 0);
}

static void on_room(uv_handle_t *handle, size_t wanted_bytes, uv_buf_t *ret_room) {
    struct socket *socket = handle->data;
    (void)wanted_bytes;
    *ret_room = uv_buf_init(socket->room, sizeof socket->room);
}

static void on_bytes(uv_stream_t *stream, ssize_t size_bytes, const uv_buf_t *room) {
    const struct socket *socket = stream->data;
    struct rfc2136_connection *connection = socket->connection;
    struct buffer *input = &connection->input;
    if (size_bytes < 0 || !buffer_append(input, room->base, (size_t)size_bytes)) {
        fail(connection, "no reply", size_bytes < 0 ? (int)size_bytes : UV_ENOMEM);
        return;
    }
    while (socket->connection != NULL && input->size_bytes >= LENGTH_BYTES) {
        const uint8_t *bytes = (const uint8_t *)input->data;
        size_t length = (size_t)bytes[0] << 8 | bytes[1];
        if (input->size_bytes < LENGTH_BYTES + length) {
            return;
        }
        connection->options.on_message(connection->options.context, bytes + LENGTH_BYTES, length);
        buffer_consume(input, LENGTH_BYTES + length);
    }
}

static void on_connected(uv_connect_t *request, int status) {
    struct socket *socket = request->handle->data;
    struct rfc2136_connection *connection = socket->connection;
    if (connection == NULL) {
        return;
    }
    status = status == 0 ? uv_read_start((uv_stream_t *)&socket->tcp, on_room, on_bytes) : status;
    if (status != 0) {
        connect_next(connection, status);
        return;
    }
    (void)uv_tcp_nodelay(&socket->tcp, 1);
    connection->is_open = true;
    connection->options.on_open(connection->options.context);
}

/* Tries the host's next address. `status` says why the previous address failed. */
static void connect_next(struct rfc2136_connection *connection, int status) {
    assert(!connection->is_open);
    while (connection->tried_count < connection->addresses.count) {
        const void *address = &connection->addresses.addresses[connection->tried_count++];
        close_socket(connection);
        struct socket *socket = allocate_zeroed(sizeof *socket);
        (void)uv_tcp_init(connection->options.loop, &socket->tcp);
        socket->tcp.data = socket;
        socket->connection = connection;
        connection->socket = socket;
        status = uv_tcp_connect(&socket->connect, &socket->tcp, address, on_connected);
        if (status == 0) {
            restart_timer(connection);
            return;
        }
    }
    fail(connection, "can't connect over TCP", status);
}

static void on_resolved(const struct resolver_answer *answer, void *context) {
    struct rfc2136_connection *connection = context;
    if (answer->error.code != ERROR_OK) {
        connection->options.on_failure(connection->options.context, &answer->error);
        return;
    }
    connection->addresses = *answer;
    connect_next(connection, UV_EAI_NODATA);
}

static void on_begin(uv_timer_t *timer) {
    struct rfc2136_connection *connection = timer->data;
    struct resolver_answer answer = {.count = 1};
    char host[URL_SIZE];
    uint16_t port = spec_zone_server(connection->options.zone, host);
    restart_timer(connection);
    if (resolver_parse_numeric(host, port, &answer.addresses[0]) ||
        resolver_lookup_start(connection->options.resolver, &connection->lookup, host, port,
                              on_resolved, connection, &answer.error) != ERROR_OK) {
        on_resolved(&answer, connection);
    }
}

struct rfc2136_connection *
rfc2136_connection_open(const struct rfc2136_connection_options *options) {
    struct rfc2136_connection *connection = allocate_zeroed(sizeof *connection);
    connection->options = *options;
    (void)uv_timer_init(options->loop, &connection->timer);
    connection->timer.data = connection;
    (void)uv_timer_start(&connection->timer, on_begin, 0, 0);
    return connection;
}

/* Frees a finished write. A write error is ignored here, because it also leads to a read error or a
 * timeout, and those are reported. */
static void on_written(uv_write_t *request, int status) {
    struct write *write = (struct write *)request;
    (void)status;
    free(write->bytes);
    free(write);
}

void rfc2136_connection_write(struct rfc2136_connection *connection, struct buffer *wire) {
    assert(connection->is_open && connection->socket != NULL);
    struct write *write = allocate_zeroed(sizeof *write);
    const uv_buf_t bytes = uv_buf_init(wire->data, (unsigned)wire->size_bytes);
    write->bytes = buffer_take(wire);
    restart_timer(connection);
    int status =
        uv_write(&write->request, (uv_stream_t *)&connection->socket->tcp, &bytes, 1, on_written);
    if (status != 0) {
        on_written(&write->request, status);
    }
}

static void on_closed(uv_handle_t *timer) {
    struct rfc2136_connection *connection = timer->data;
    buffer_finish(&connection->input);
    free(connection);
}

void rfc2136_connection_close(struct rfc2136_connection *connection) {
    resolver_lookup_cancel(&connection->lookup);
    close_socket(connection);
    uv_close((uv_handle_t *)&connection->timer, on_closed);
}
