/* Requests a service's `public_url` as a user would, but connects to addresses that the caller
 * chooses. The URL's host is still used for the Host header and as the TLS server name, and the
 * certificate is fully verified.
 *
 * A redirect counts as a success only if the spec's `expect` lists its status, because a load
 * balancer can send a redirect even if no application runs behind it. A redirect to the same host
 * is followed, using the same address. */
#ifndef DRIVER_URL_REQUEST_H
#define DRIVER_URL_REQUEST_H

#include <uv.h>

#include "base/clock.h"
#include "core/public_url.h"

/* The state that all requests of one caller share. It must stay in memory until the event loop has
 * ended. */
struct url_client {
    uv_loop_t *loop;
    const struct clock *clock;
    /* The key `inspect.name_server` of the node's configuration. If its value is "IP:port", names
     * are looked up at that server, and otherwise with the machine's resolvers. */
    const char *name_server;
    const char *secrets;      /* the node's directory of secrets */
    struct http_client *http; /* NULL until the first request */
};

/* Closes the client's connections. The caller must first cancel all requests that are under way. */
void url_client_close(struct url_client *client);

enum url_effort {
    URL_ANY_ADDRESS, /* like a browser, go on to the next address if there is no connection */
    /* If the destination is a list of addresses, each of them must work. If it is a DNS name, one
     * working address is enough. */
    URL_EVERY_ADDRESS,
    URL_CONNECT_ONLY, /* like URL_EVERY_ADDRESS, but stop after the TLS handshake */
};

/* Receives the request's results for IPv4 and for IPv6, which are valid only during the call. */
typedef void (*url_request_cb)(void *context, const struct url_finding findings[URL_FAMILY_COUNT]);

struct url_request;

/* Requests the URL, first over IPv4 and then over IPv6. `destinations` says where to connect for
 * each of the two address families: a DNS name, a list of addresses with one on each line, or "" to
 * skip the family. The arguments are copied. The callback fires once, and never from inside this
 * call. The request then frees itself. */
struct url_request *url_request_start(struct url_client *client, const struct spec_public_url *url,
                                      const char *const destinations[URL_FAMILY_COUNT],
                                      enum url_effort effort, url_request_cb on_done,
                                      void *context);
/* Cancels a request whose callback hasn't fired yet. The callback will not fire. */
void url_request_cancel(struct url_request *request);

#endif
