/* Serves one client's connection to the HTTP endpoints: reads a request, answers it, and reads the
 * next. Nothing is read while an answer is being sent. A client therefore never takes more memory
 * than one answer and one input buffer. */
#include <stdlib.h>
#include <time.h>

#include "base/allocate.h"
#include "endpoints_private.h"

static void process(struct http_connection *connection);

static void on_closed(uv_handle_t *handle) {
    struct http_connection *connection = handle->data;
    buffer_finish(&connection->input);
    buffer_finish(&connection->output);
    buffer_finish(&connection->waiting);
    view_text_release(connection->document);
    free(connection);
}

void http_connection_close(struct http_connection *connection) {
    struct http_endpoints *endpoints = connection->listener->endpoints;
    if (connection->phase == HTTP_CLOSING) {
        return;
    }
    if (connection->phase == HTTP_STREAMING) {
        endpoints->stream_count--;
    }
    connection->phase = HTTP_CLOSING;
    connection->listener->connection_count--;
    LIST_REMOVE(connection, in_endpoints);
    uv_close((uv_handle_t *)&connection->tcp, on_closed);
}

static void enter(struct http_connection *connection, enum http_phase phase) {
    connection->phase = phase;
    connection->since_ms = uv_now(connection->tcp.loop);
    connection->progress_ms = connection->since_ms;
    connection->unsent_bytes = SIZE_MAX;
}

static void on_allocate(uv_handle_t *handle, size_t suggested, uv_buf_t *ret) {
    struct http_connection *connection = handle->data;
    struct http_endpoints *endpoints = connection->listener->endpoints;
    (void)suggested;
    *ret = uv_buf_init(endpoints->read_bytes, sizeof endpoints->read_bytes);
}

static void on_read(uv_stream_t *stream, ssize_t size, const uv_buf_t *buf) {
    struct http_connection *connection = stream->data;
    if (size < 0) {
        http_connection_close(connection);
        return;
    }
    if (connection->phase != HTTP_READING) {
        /* Discard what a client sends during a stream of events, or after its last answer. */
        return;
    }
    if (!buffer_append(&connection->input, buf->base, (size_t)size)) {
        http_connection_close(connection);
        return;
    }
    process(connection);
}

static void set_reading(struct http_connection *connection, bool on) {
    if (connection->reading == on || connection->phase == HTTP_CLOSING) {
        return;
    }
    connection->reading = on;
    if (!on) {
        (void)uv_read_stop((uv_stream_t *)&connection->tcp);
    } else if (uv_read_start((uv_stream_t *)&connection->tcp, on_allocate, on_read) != 0) {
        http_connection_close(connection);
    }
}

static void on_shutdown(uv_shutdown_t *request, int status) {
    struct http_connection *connection = request->data;
    if (status != 0) {
        http_connection_close(connection);
    }
}

static void begin_linger(struct http_connection *connection) {
    enter(connection, HTTP_LINGERING);
    connection->shutdown.data = connection;
    if (uv_shutdown(&connection->shutdown, (uv_stream_t *)&connection->tcp, on_shutdown) != 0) {
        http_connection_close(connection);
        return;
    }
    set_reading(connection, true);
}

static void on_answer_sent(struct http_connection *connection) {
    buffer_clear(&connection->output);
    buffer_clear(&connection->waiting);
    view_text_release(connection->document);
    connection->document = NULL;
    if (connection->close_after) {
        begin_linger(connection);
        return;
    }
    enter(connection, HTTP_READING);
}

static void on_written(uv_write_t *write, int status) {
    struct http_connection *connection = write->data;
    connection->write_under_way = false;
    if (connection->phase == HTTP_CLOSING) {
        return;
    }
    if (status != 0) {
        http_connection_close(connection);
    } else if (connection->phase == HTTP_STREAMING) {
        struct buffer sent = connection->output;
        connection->output = connection->waiting;
        connection->waiting = sent;
        buffer_clear(&connection->waiting);
        http_connection_push(connection, "", 0);
    } else {
        on_answer_sent(connection);
        process(connection);
    }
}

/* Sends the buffers. Returns true if the socket took all bytes at once. Otherwise the rest is sent
 * in the background, and the buffers' memory must stay valid until on_written is called. */
static bool send_buffers(struct http_connection *connection, uv_buf_t *buffers, unsigned count) {
    uv_stream_t *stream = (uv_stream_t *)&connection->tcp;
    int sent = uv_try_write(stream, buffers, count);
    size_t left = sent > 0 ? (size_t)sent : 0;
    while (count > 0 && left >= buffers->len) {
        left -= buffers->len;
        buffers++;
        count--;
    }
    if (count == 0) {
        return true;
    }
    buffers->base += left;
    buffers->len -= left;
    connection->write.data = connection;
    if (uv_write(&connection->write, stream, buffers, count, on_written) != 0) {
        http_connection_close(connection);
        return false;
    }
    connection->write_under_way = true;
    connection->progress_ms = uv_now(connection->tcp.loop);
    connection->unsent_bytes = uv_stream_get_write_queue_size(stream);
    return false;
}

/* Appends a decimal number. The headers of an answer are written without printf, because printf
 * would take a large share of the time that an answer needs. */
static void append_number(struct buffer *head, uint64_t number) {
    char digits[sizeof "18446744073709551615"];
    size_t first = sizeof digits;
    do {
        digits[--first] = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    buffer_append(head, digits + first, sizeof digits - first);
}

static void append_number_line(struct buffer *head, const char *name, uint64_t number) {
    buffer_append_text(head, name);
    append_number(head, number);
    buffer_append_text(head, "\r\n");
}

static void append_date(struct http_endpoints *endpoints, struct buffer *head) {
    time_t now = (time_t)(clock_wall_ms(&endpoints->clock) / 1000);
    char *line = endpoints->date_line;
    struct tm parts;
    if (now != endpoints->date_s || line[0] == '\0') {
        endpoints->date_s = now;
        if (gmtime_r(&now, &parts) == NULL ||
            strftime(line, sizeof endpoints->date_line, "Date: %a, %d %b %Y %H:%M:%S GMT\r\n",
                     &parts) == 0) {
            line[0] = '\0';
        }
    }
    buffer_append_text(head, line);
}

static void append_head(struct http_connection *connection, const struct http_scene *scene,
                        const struct http_answer *answer, size_t body_bytes) {
    struct buffer *head = &connection->output;
    buffer_append_text(head, "HTTP/1.1 ");
    append_number(head, answer->status);
    buffer_append_text(head, " ");
    buffer_append_text(head, http_status_str((enum http_status)answer->status));
    buffer_append_text(head, "\r\n");
    append_date(connection->listener->endpoints, head);
    if (answer->allow) {
        buffer_append_text(head, "Allow: GET, HEAD, OPTIONS\r\n");
    }
    buffer_append_text(head, "Content-Type: ");
    buffer_append_text(head, answer->content_type);
    buffer_append_text(head, "\r\nCache-Control: no-store\r\n");
    if (answer->headers != NULL) {
        buffer_append_text(head, answer->headers);
    }
    if (!answer->stream) {
        append_number_line(head, "Content-Length: ", body_bytes);
    }
    if (answer->has_lease_length) {
        append_number_line(head, "Noctua-Lease-Ms: ", answer->lease_length_ms);
    }
    const struct view *view = scene->view;
    if (view != NULL) {
        append_number_line(head, "Noctua-Applied-Index: ", view->applied_index);
        if (view->age_ms != UINT64_MAX) {
            uint64_t since_ms = scene->now_ms > view->built_ms ? scene->now_ms - view->built_ms : 0;
            append_number_line(head, "Noctua-Age-Ms: ", view->age_ms + since_ms);
        }
    }
    buffer_append_text(head, connection->close_after ? "Connection: close\r\n\r\n"
                                                     : "Connection: keep-alive\r\n\r\n");
}

/* Sends an answer. Its body is left out if the request's method (`verb`) is HEAD or OPTIONS. */
static void answer_request(struct http_connection *connection, const struct http_scene *scene,
                           const struct http_answer *answer, enum http_method verb) {
    struct http_endpoints *endpoints = connection->listener->endpoints;
    size_t document_bytes = 0;
    const char *document = NULL;
    const struct buffer *tail = &connection->waiting;
    http_endpoints_count(endpoints, answer->route, answer->status);
    buffer_append_text(&connection->waiting, answer->body);
    if (answer->document != NULL) {
        document = answer->document->bytes;
        document_bytes = answer->document->size_bytes;
        connection->document = view_text_acquire(answer->document);
        if (answer->route == HTTP_ROUTE_METRICS) {
            http_endpoints_render(endpoints, &connection->waiting);
        }
    } else if (answer->file != NULL) {
        document = (const char *)answer->file->bytes;
        document_bytes = answer->file->size_bytes;
    }
    /* For OPTIONS, Content-Length is 0. For HEAD, it is the same as for GET. */
    size_t body_bytes = verb == HTTP_OPTIONS ? 0 : document_bytes + tail->size_bytes;
    append_head(connection, scene, answer, body_bytes);
    if (connection->output.failed || tail->failed) {
        http_connection_close(connection);
        return;
    }
    bool with_body = verb != HTTP_HEAD && verb != HTTP_OPTIONS;
    uv_buf_t buffers[3];
    unsigned count = 0;
    buffers[count++] =
        uv_buf_init(connection->output.data, (unsigned)connection->output.size_bytes);
    if (with_body && document_bytes > 0) {
        buffers[count++] = uv_buf_init((char *)document, (unsigned)document_bytes);
    }
    if (with_body && tail->size_bytes > 0) {
        buffers[count++] = uv_buf_init(tail->data, (unsigned)tail->size_bytes);
    }
    enter(connection, HTTP_WRITING);
    if (send_buffers(connection, buffers, count)) {
        on_answer_sent(connection);
    }
}

static void refuse(struct http_connection *connection, unsigned status) {
    struct http_scene scene =
        http_endpoints_scene(connection->listener->endpoints, connection->listener->is_public);
    struct http_answer answer;
    http_route_refusal(status, &answer);
    connection->close_after = true;
    answer_request(connection, &scene, &answer, HTTP_GET);
}

static void begin_stream(struct http_connection *connection, const struct http_scene *scene,
                         const struct http_answer *answer, uint64_t last_event_id) {
    struct http_endpoints *endpoints = connection->listener->endpoints;
    if (endpoints->stream_count >= HTTP_EVENT_CLIENT_MAX) {
        refuse(connection, HTTP_STATUS_SERVICE_UNAVAILABLE);
        return;
    }
    http_endpoints_count(endpoints, answer->route, answer->status);
    connection->close_after = true; /* a stream of events ends only with its connection */
    append_head(connection, scene, answer, 0);
    enter(connection, HTTP_STREAMING);
    endpoints->stream_count++;
    http_connection_push(connection, "", 0);
    if (connection->phase == HTTP_STREAMING) {
        http_events_begin(connection, last_event_id);
    }
}

void http_connection_push(struct http_connection *connection, const char *bytes,
                          size_t size_bytes) {
    if (connection->phase != HTTP_STREAMING) {
        return;
    }
    struct buffer *to = connection->write_under_way ? &connection->waiting : &connection->output;
    if (size_bytes > 0 && !buffer_append(to, bytes, size_bytes)) {
        http_connection_close(connection); /* the client reads too slowly */
        return;
    }
    if (connection->write_under_way || connection->output.size_bytes == 0) {
        return;
    }
    connection->since_ms = uv_now(connection->tcp.loop);
    uv_buf_t buffer = uv_buf_init(connection->output.data, (unsigned)connection->output.size_bytes);
    if (send_buffers(connection, &buffer, 1)) {
        buffer_clear(&connection->output);
    }
}

static void answer_complete(struct http_connection *connection) {
    struct http_endpoints *endpoints = connection->listener->endpoints;
    struct http_scene scene = http_endpoints_scene(endpoints, connection->listener->is_public);
    struct http_request *request = &connection->request;
    struct http_answer answer;
    http_endpoints_answer(endpoints, &scene, request, &answer);
    enum http_method verb = request->verb;
    uint64_t last_event_id = request->last_event_id;
    connection->close_after = !request->keep_alive;
    http_request_init(request);
    if (answer.stream) {
        begin_stream(connection, &scene, &answer, last_event_id);
    } else {
        answer_request(connection, &scene, &answer, verb);
    }
}

/* Answers the requests in the input buffer, until the buffer is empty or an answer can't be sent at
 * once. */
static void process(struct http_connection *connection) {
    struct buffer *input = &connection->input;
    while (connection->phase == HTTP_READING && input->size_bytes > 0) {
        struct http_request *request = &connection->request;
        if (!request->started) {
            connection->since_ms = uv_now(connection->tcp.loop);
        }
        size_t taken = http_request_feed(request, input->data, input->size_bytes);
        buffer_consume(input, taken);
        if (request->complete) {
            answer_complete(connection);
        } else if (request->refusal != 0) {
            unsigned status = request->refusal;
            http_request_init(request);
            refuse(connection, status);
        }
    }
    if (connection->phase == HTTP_LINGERING || connection->phase == HTTP_STREAMING) {
        buffer_clear(input);
    }
    set_reading(connection, connection->phase != HTTP_WRITING);
}

void http_connection_sweep(struct http_connection *connection) {
    const struct http_endpoints *endpoints = connection->listener->endpoints;
    uint64_t now_ms = uv_now(connection->tcp.loop);
    uint64_t phase_ms = now_ms - connection->since_ms;
    if (connection->write_under_way) {
        size_t unsent = uv_stream_get_write_queue_size((uv_stream_t *)&connection->tcp);
        if (unsent != connection->unsent_bytes) {
            connection->unsent_bytes = unsent;
            connection->progress_ms = now_ms;
        } else if (now_ms - connection->progress_ms >= endpoints->write_ms) {
            http_connection_close(connection);
        }
        return;
    }
    switch (connection->phase) {
    case HTTP_READING:
        if (connection->request.started && phase_ms >= endpoints->header_ms) {
            http_request_init(&connection->request);
            buffer_clear(&connection->input);
            refuse(connection, HTTP_STATUS_REQUEST_TIMEOUT);
        } else if (!connection->request.started && phase_ms >= endpoints->idle_ms) {
            http_connection_close(connection);
        }
        break;
    case HTTP_STREAMING:
        if (phase_ms >= HTTP_STREAM_PING_MS) {
            http_connection_push(connection, ":\n\n", 3);
        }
        break;
    case HTTP_LINGERING:
        if (phase_ms >= HTTP_LINGER_MS) {
            http_connection_close(connection);
        }
        break;
    case HTTP_WRITING:
    case HTTP_CLOSING:
        break;
    }
}

/* Closes the listener's connection that has been idle longest, to make room for a new one. Returns
 * false if no connection is idle. */
static bool make_room(struct http_listener *listener) {
    struct http_connection *idlest = NULL;
    for (struct http_connection *c = LIST_FIRST(&listener->endpoints->connections); c != NULL;
         c = LIST_NEXT(c, in_endpoints)) {
        if (c->listener == listener && c->phase == HTTP_READING && !c->request.started &&
            (idlest == NULL || c->since_ms < idlest->since_ms)) {
            idlest = c;
        }
    }
    if (idlest != NULL) {
        http_connection_close(idlest);
    }
    return idlest != NULL;
}

void http_connection_accept(struct http_listener *listener) {
    struct http_endpoints *endpoints = listener->endpoints;
    struct http_connection *connection = allocate_zeroed(sizeof *connection);
    bool room = listener->connection_count < endpoints->max_connections || make_room(listener);
    connection->listener = listener;
    connection->tcp.data = connection;
    buffer_init(&connection->input, HTTP_READ_BYTES + HTTP_HEADER_MAX_BYTES);
    buffer_init(&connection->output, HTTP_OUTPUT_MAX_BYTES);
    buffer_init(&connection->waiting, HTTP_OUTPUT_MAX_BYTES);
    http_request_init(&connection->request);
    (void)uv_tcp_init(&endpoints->loop, &connection->tcp);
    listener->connection_count++;
    LIST_INSERT_HEAD(&endpoints->connections, connection, in_endpoints);
    if (uv_accept((uv_stream_t *)&listener->tcp, (uv_stream_t *)&connection->tcp) != 0) {
        http_connection_close(connection);
        return;
    }
    (void)uv_tcp_nodelay(&connection->tcp, 1);
    enter(connection, HTTP_READING);
    if (room) {
        set_reading(connection, true);
        return;
    }
    endpoints->refused_connections++;
    refuse(connection, HTTP_STATUS_SERVICE_UNAVAILABLE);
    /* Close at once, without the phase HTTP_LINGERING. Otherwise a flood of refused clients could
     * keep more connections open than the limit allows. */
    http_connection_close(connection);
}
