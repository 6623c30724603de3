/* Builds the answer to an HTTP request from the current view. The functions are pure: they use no
 * socket and no clock. */
#ifndef ENDPOINTS_PATHS_H
#define ENDPOINTS_PATHS_H

#include <stdint.h>

#include "endpoints/view.h"
#include "base/buffer.h"
#include "request.h"
#include "page_files.h"

/* The kinds of request. Their words are the values of the label `path` in
 * noctua_http_requests_total. */
enum http_route {
#define HTTP_ROUTE_TABLE(X)                                                                        \
    X(LIVEZ, "livez")                                                                              \
    X(READYZ, "readyz")                                                                            \
    X(LEADER, "leader")                                                                            \
    X(ACTIVE, "active")                                                                            \
    X(PRIMARY, "primary")                                                                          \
    X(LEASE, "lease")                                                                              \
    X(SWITCH, "switch")                                                                            \
    X(STATUS, "status")                                                                            \
    X(METRICS, "metrics")                                                                          \
    X(EVENTS, "events")                                                                            \
    X(PAGE, "page")                                                                                \
    X(OTHER, "other")
#define X(name, text) HTTP_ROUTE_##name,
    HTTP_ROUTE_TABLE(X)
#undef X
        HTTP_ROUTE_COUNT
};

/* What an answer depends on, apart from the request. */
struct http_scene {
    const struct view *view; /* NULL: none published yet */
    bool is_public;          /* asked on the public listener */
    uint64_t now_ms;         /* CLOCK_BOOTTIME */
};

#define HTTP_SMALL_MAX 512

struct http_answer {
    enum http_route route;
    unsigned status;
    const char *content_type;
    char body[HTTP_SMALL_MAX];    /* text of most answers */
    struct view_text *document;   /* if not NULL, replaces `body`; the view owns it */
    const struct page_file *file; /* if not NULL, replaces `body` */
    const char *headers;          /* more lines of the header, each with its CRLF; NULL: none */
    bool polls_page;              /* a browser wants view.pages[page] */
    bool allow;                   /* send the header Allow */
    bool stream;                  /* events follow the headers (/events) */
    /* For /lease, the time between two renewals of the lease while it is polled. It is 0 for other
     * paths, and if the lease isn't to be renewed. */
    uint64_t lease_ask_ms;
    bool has_lease_length; /* for /lease: the spec's `lease`, which is 0 if the service has none */
    uint64_t lease_length_ms;
    uint32_t service, region; /* of the polled lease, as indexes in the view */
    uint32_t page;
};

void http_route_request(const struct http_scene *scene, const struct http_request *request,
                        struct http_answer *ret);
/* Builds the answer to a request that is malformed, too large or too slow, or that would exceed a
 * limit on connections. */
void http_route_refusal(unsigned status, struct http_answer *ret);

const char *http_route_text(enum http_route route);

#endif
