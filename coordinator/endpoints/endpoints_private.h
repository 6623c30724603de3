/* What the files of the endpoint thread share. The main loop and that thread exchange data only
 * through the atomic members of struct http_endpoints. Unless a comment says otherwise, everything
 * else is used only on the endpoint thread while that thread runs. */
#ifndef ENDPOINTS_PRIVATE_H
#define ENDPOINTS_PRIVATE_H

#include <jansson.h>
#include <stdatomic.h>
#include <sys/queue.h>
#include <uv.h>

#include "endpoints/endpoints.h"
#include "request.h"
#include "paths.h"

#define HTTP_READ_BYTES 16384
#define HTTP_LINGER_MS 2000
#define HTTP_STREAM_PING_MS 15000
#define HTTP_CODE_MAX 12 /* the number of counters for HTTP statuses */
#define HTTP_EVENT_PENDING_MAX 4096

/* An event for the stream /events. The main loop makes it and passes it to the endpoint
 * thread, which keeps it for clients that reconnect. */
struct http_event {
    struct http_event *next;
    uint64_t number;
    const char *kind;
    json_t *document;
    char *text; /* NULL until a client needs the event */
};

enum http_phase {
    HTTP_READING,   /* waiting for a request, or reading one */
    HTTP_WRITING,   /* one answer is under way; nothing more is read */
    HTTP_STREAMING, /* /events */
    /* The last answer has been sent, and further input is read and discarded. Closing a socket with
     * unread input would send a TCP reset, and the client might then lose the answer. */
    HTTP_LINGERING,
    HTTP_CLOSING
};

struct http_listener {
    struct http_endpoints *endpoints;
    uv_tcp_t tcp;
    bool is_public;
    uint16_t port;
    uint32_t connection_count; /* without those that are closing */
};

struct http_connection {
    LIST_ENTRY(http_connection) in_endpoints;
    struct http_listener *listener;
    uv_tcp_t tcp;
    uv_write_t write;
    uv_shutdown_t shutdown;
    enum http_phase phase;
    bool reading, write_under_way, close_after;
    uint64_t since_ms;     /* when the phase or the request began, by uv_now */
    uint64_t progress_ms;  /* when the client last accepted some bytes */
    size_t unsent_bytes;   /* the bytes that were still unsent at progress_ms */
    struct buffer input;   /* not parsed yet */
    struct buffer output;  /* being sent */
    struct buffer waiting; /* a stream's next bytes, or the end of an answer's body */
    struct view_text *document;
    struct http_request request;
};

struct http_endpoints {
    struct clock clock;
    uint32_t max_connections, idle_ms, header_ms, write_ms;
    uv_loop_t loop;
    uv_thread_t thread;
    uv_async_t wakeup;
    uv_timer_t sweep;
    struct http_listener listeners[2]; /* http, public */

    _Atomic(struct view *) next_view;
    _Atomic(struct http_event *) next_events; /* newest first */
    _Atomic uint32_t pending_events;
    atomic_bool stopping;
    uv_async_t *lease_polled; /* wakes the main loop when a lease is polled; may be NULL */
    _Atomic uint64_t lease_polled_ms[SERVICE_MAX][REGION_MAX];
    uv_async_t *page_opened; /* wakes the main loop when a web page is opened; may be NULL */
    _Atomic uint64_t page_open_until_ms[VIEW_PAGE_MAX];
    uint64_t published_event; /* the last event passed to the thread; used by the main loop only */

    struct view *view;
    uint64_t lease_woken_ms[SERVICE_MAX][REGION_MAX];
    LIST_HEAD(, http_connection) connections;
    uint32_t stream_count;
    struct http_event *events[HTTP_EVENT_KEPT_MAX]; /* a ring buffer, indexed by event number */
    uint64_t last_event;
    uint64_t counts[HTTP_ROUTE_COUNT][HTTP_CODE_MAX];
    uint64_t refused_connections;
    time_t date_s;      /* the second that date_line names */
    char date_line[64]; /* the Date header; "": none yet */
    char read_bytes[HTTP_READ_BYTES];
};

/* connection.c */
void http_connection_accept(struct http_listener *listener);
void http_connection_close(struct http_connection *connection);
/* Enforces the connection's timeouts, and sends a keep-alive line on an idle stream of events. */
void http_connection_sweep(struct http_connection *connection);
/* Sends bytes on a stream of events. Does nothing if the connection isn't such a stream. With
 * no bytes, it only sends what the connection's `output` already holds. */
void http_connection_push(struct http_connection *connection, const char *bytes, size_t size_bytes);

/* events.c */
/* Takes the events that the main loop has published, stores them, and sends them on all streams. */
void http_events_take(struct http_endpoints *endpoints);
/* Sends a new stream the stored events whose numbers are greater than `last`, unless that is 0. */
void http_events_begin(struct http_connection *connection, uint64_t last);
void http_events_finish(struct http_endpoints *endpoints);

/* scene.c */
/* Returns what an answer is made from: the newest published view, the listener and the time. */
struct http_scene http_endpoints_scene(struct http_endpoints *endpoints, bool is_public);
/* Builds the answer to a request. If the request polls a lease or a document of the web page, also
 * records that poll for the main loop. */
void http_endpoints_answer(struct http_endpoints *endpoints, const struct http_scene *scene,
                           const struct http_request *request, struct http_answer *ret);

/* endpoints.c */
void http_endpoints_count(struct http_endpoints *endpoints, enum http_route route, unsigned status);
/* Appends the thread's own metrics. */
void http_endpoints_render(const struct http_endpoints *endpoints, struct buffer *out);

#endif
