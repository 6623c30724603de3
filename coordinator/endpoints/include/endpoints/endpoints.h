/* The HTTP endpoints that load balancers, health checkers and people poll (docs/topics/http.md).
 * They have their own thread and event loop. They answer from the last published view, and use no
 * disk, lock or name lookup. So a flood of requests can't slow the main loop down, and a stalled
 * disk can't delay the answers.
 *
 *   /livez /readyz [?verbose]         200/503
 *   /leader                           200 on the leader, else 503
 *   /services/S/regions/R/active      200 if R serves S by committed state, else 503
 *   /services/S/regions/R/lease       200 {"epoch", "expires_in_ms"} while R holds it, else 503
 *   /services/S/primary               200 with the region, 503 while none takes writes
 *   /switch/S/R                       200, body KEEP-R or EVICT-R; 503 while nothing is known
 *   /status /metrics /events          JSON, Prometheus text, server-sent events
 *   / /page/...                       the web page, its files and its documents
 *
 * The methods are GET, HEAD and OPTIONS, and no answer is a redirect. Losing the quorum changes
 * only the answers of /readyz and /lease. The other paths keep their last committed answer, and
 * give its age in the header Noctua-Age-Ms. That header is absent if there never was a quorum. The
 * `public` listener serves /switch, /lease and /livez only. */
#ifndef ENDPOINTS_ENDPOINTS_H
#define ENDPOINTS_ENDPOINTS_H

#include <stdint.h>
#include <uv.h>

#include "endpoints/view.h"
#include "base/clock.h"
#include "base/error.h"

#define HTTP_HEADER_MAX_BYTES 8192 /* request line and headers; over it: 431 */
#define HTTP_BODY_MAX_BYTES 1024   /* read and ignored; over it: 413 */
#define HTTP_CONNECTION_MAX 4096   /* highest max_connections */
#define HTTP_CONNECTION_DEFAULT 512
#define HTTP_EVENT_CLIENT_MAX 16 /* streams of /events at once; over it: 503 */
#define HTTP_EVENT_KEPT_MAX 256  /* events that a new stream can be given (Last-Event-ID) */
#define HTTP_OUTPUT_MAX_BYTES (1024 * 1024) /* a client with more unread bytes is closed */
#define HTTP_IDLE_MS 30000                  /* between requests */
#define HTTP_HEADER_MS 5000                 /* from a request's first byte to its last */
#define HTTP_WRITE_MS 10000     /* a client that reads nothing for this long is closed */
#define HTTP_LIVE_MS 60000      /* /livez fails if the newest view is older */
#define HTTP_PAGE_OPEN_MS 10000 /* a page's document is renewed for so long after a request */
#define HTTP_PAGE_FRESH_MS 4000 /* an older document isn't served */

struct http_endpoints;

struct http_endpoints_options {
    const struct clock *clock;
    const char *http_host;   /* IP literal; NULL: no such listener */
    uint16_t http_port;      /* 0: any free one */
    const char *public_host; /* NULL: no public listener */
    uint16_t public_port;
    /* The limit for each listener, or 0 for HTTP_CONNECTION_DEFAULT. A full listener closes the
     * connection that has been idle longest. If none is idle, it answers 503. */
    uint32_t max_connections;
    uint32_t idle_ms, header_ms, write_ms; /* 0 for the defaults above; tests shorten them */
    /* The endpoint thread signals `lease_polled` when an application polls a lease that is due to
     * be requested from the leader. It signals `page_opened` when a browser begins to ask for a
     * document of the web page. Both may be NULL. The caller owns them, and they must outlive the
     * endpoints. */
    uv_async_t *lease_polled;
    uv_async_t *page_opened;
};

/* Opens the listeners and starts the thread. Returns ERROR_INVALID for a bad address, and ERROR_IO
 * if it can't listen. The error's message names the address in both cases. */
enum error_code http_endpoints_create(const struct http_endpoints_options *options,
                                      struct http_endpoints **ret_endpoints, struct error *error);

/* The port of the `http` listener (as chosen, when 0 was asked for); 0: no such listener. */
uint16_t http_endpoints_port(const struct http_endpoints *endpoints);

/* Makes the endpoints answer from `view`, and takes over the caller's reference to it. Never
 * blocks. Call this after each log entry is applied, and at least once a second. */
void http_endpoints_publish(struct http_endpoints *endpoints, struct view *view);

/* Sends /events the events that were added to state->events since the last call, but at most the
 * newest HTTP_EVENT_KEPT_MAX. Never blocks. */
void http_endpoints_publish_events(struct http_endpoints *endpoints, const struct state *state);

/* Returns the CLOCK_BOOTTIME at which /lease was last polled for this service and region (indexes
 * in the view), or 0 if it never was. Any thread may call this. */
uint64_t http_endpoints_lease_polled_ms(const struct http_endpoints *endpoints, uint32_t service,
                                        uint32_t region);

/* Returns whether a browser has lately asked for view.pages[page]. Any thread may call this. */
bool http_endpoints_page_is_open(const struct http_endpoints *endpoints, uint32_t page,
                                 uint64_t now_ms);

/* Closes all connections, joins the thread and frees the endpoints. Accepts NULL. */
void http_endpoints_destroy(struct http_endpoints *endpoints);

#endif
