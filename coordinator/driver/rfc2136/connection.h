/* One TCP connection to a name server. Each DNS message on it is preceded by its length in two
 * bytes. */
#ifndef DRIVER_RFC2136_CONNECTION_H
#define DRIVER_RFC2136_CONNECTION_H

#include "base/buffer.h"
#include "core/spec.h"
#include "net/resolver.h"

struct rfc2136_connection;

/* The callbacks are called from the event loop, and may close the connection. on_failure must close
 * the connection. */
struct rfc2136_connection_options {
    uv_loop_t *loop;
    struct resolver *resolver;
    const struct spec_zone *zone; /* names the server; must outlive the connection */
    /* The timeout for resolving the host, and for connecting to each of its addresses. It also
     * limits the wait for replies: each write restarts the timer, and on_failure fires if the timer
     * expires before the caller writes again or closes the connection. Receiving a reply doesn't
     * stop the timer. */
    uint32_t timeout_ms;
    void (*on_open)(void *context);
    void (*on_message)(void *context, const uint8_t *bytes, size_t size_bytes);
    void (*on_failure)(void *context, const struct error *error);
    void *context;
};

struct rfc2136_connection *
rfc2136_connection_open(const struct rfc2136_connection_options *options);
/* Sends the bytes in `wire`, takes ownership of them, and leaves `wire` empty. Call this only after
 * on_open has fired. */
void rfc2136_connection_write(struct rfc2136_connection *connection, struct buffer *wire);
/* No callback fires after this call. The connection frees itself. */
void rfc2136_connection_close(struct rfc2136_connection *connection);

#endif
