/* HTTP requests on libcurl's multi interface and a libuv loop. Nothing blocks, because libcurl
 * resolves names on its own threads.
 *
 * On a reused connection, or over HTTP/2, libcurl may send a request a second time by itself. So
 * only HTTP/1.1 is used, and a request that changes something (`effect`) gets a connection of
 * its own. Redirects aren't followed. A proxy comes from the environment (HTTPS_PROXY, NO_PROXY)
 * or from struct http_tls. Source: libcurl's CURLOPT_PREREQFUNCTION page. */
#ifndef HTTP_CLIENT_H
#define HTTP_CLIENT_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/clock.h"
#include "base/error.h"

#define HTTP_CLIENT_RESPONSE_MAX ((size_t)4 * 1024 * 1024)
#define HTTP_CLIENT_HEADER_MAX 12
#define HTTP_CLIENT_ETAG_SIZE 64
#define HTTP_CLIENT_CA_FILE_SIZE 1024
#define HTTP_CLIENT_CALL_MAX 256 /* at once */
#define HTTP_CLIENT_RETRY_AFTER_MAX_MS ((uint32_t)3600 * 1000)

/* The TLS settings for one server. `ca`, `certificate` and `key` are PEM texts. NULL members
 * mean the client's own CA certificates, no client certificate, and the URL's host as the
 * server's name. A key with a passphrase is refused (DENIED). */
struct http_tls {
    const char *ca, *certificate, *key;
    /* the name that the certificate must have; NO_PROXY is also matched against it */
    const char *server_name;
    const char *proxy; /* http://HOST:PORT; NULL: by the environment, but not to loopback */
    bool insecure;     /* don't check the server's certificate */
};

struct http_request {
    const char *method; /* GET, POST, PUT */
    const char *url;    /* as it goes over the wire */
    const char *body;   /* NULL: none */
    size_t body_size_bytes;
    const char *headers[HTTP_CLIENT_HEADER_MAX]; /* "Name: value"; the first NULL ends the list */
    uint32_t timeout_ms;                         /* the whole, from now */
    uint32_t connect_timeout_ms;                 /* name, TCP, TLS */
    bool effect;
    uint64_t deadline_boottime_ms; /* no byte of the request leaves after it; 0: none */
    bool direct;                   /* never through a proxy (link-local services) */
    bool connect_only; /* ends when the connection stands, without an error and with status 0 */
    /* If set, a new connection goes to this address (IPv6 in brackets) instead of the URL's host,
     * which still names the server in TLS and in the header Host. */
    const char *connect_to;
    size_t first_bytes; /* if not 0, the call ends without an error after so much of the body */
    const struct http_tls *tls; /* NULL for the client's defaults */
};

/* What kept a request from getting a reply. */
enum http_failure {
    HTTP_FAILED_OTHERWISE,
    HTTP_FAILED_CA, /* the certificates to trust can't be read */
    HTTP_FAILED_CONNECT,
    HTTP_FAILED_HANDSHAKE,
    /* The server's certificate has an unknown issuer, isn't valid now, or has another name. */
    HTTP_FAILED_TRUST,
    HTTP_FAILED_DATES,
    HTTP_FAILED_NAME,
};

struct http_response {
    /* OK: there is an HTTP reply, of any status. Else UNAVAILABLE (couldn't connect), TIMEOUT,
     * PROTOCOL, LIMIT, CANCELLED ... */
    struct error error;
    enum http_failure failure; /* meaningful only with an error */
    bool sent;                 /* the request began to be sent, so it may have arrived */
    long status;
    const char *body; /* don't rely on a NUL at its end; "" when empty */
    size_t body_size_bytes;
    const char *redirect_url; /* the absolute URL to which a redirect leads, or NULL */
    bool has_date;
    uint64_t date_wall_ms;   /* the server's clock, from its Date header */
    uint32_t retry_after_ms; /* of 429 and 503, when the server says how long; 0: it doesn't */
    char etag[HTTP_CLIENT_ETAG_SIZE]; /* as the server wrote it, with its quotes; "": none */
};

struct http_client;

/* Fires exactly once, never from inside http_client_send; nothing of the response outlives it. */
typedef void (*http_response_cb)(void *context, const struct http_response *response);

/* `ca_file` replaces the system's CA certificates, unless it is NULL. Its path must fit into
 * HTTP_CLIENT_CA_FILE_SIZE. Ends the process if there is no memory (base/allocate.h). */
struct http_client *http_client_create(uv_loop_t *loop, const struct clock *clock,
                                       const char *ca_file);

/* Copies what it needs of the request. */
void http_client_send(struct http_client *http, const struct http_request *request,
                      http_response_cb on_response, void *context);

/* Calls on_response later with this error, as if a request had failed. This is for a caller that
 * can't build its request. */
void http_client_fail(struct http_client *http, const struct error *error,
                      http_response_cb on_response, void *context);

/* Every call that is still under way ends as CANCELLED, then on_closed fires, unless it is NULL,
 * and `http` is freed. Until then, a further send ends as CANCELLED too. */
void http_client_close(struct http_client *http, void (*on_closed)(void *context), void *context);

/* http:// is for loopback only, or with allow_link_local for the addresses of AWS's own local
 * services (169.254.0.0/16, fd00:ec2::/32); https:// for all. The base may have a path, no query.
 * INVALID says what is wrong, without the URL: it may hold a secret. */
enum error_code http_check_url(const char *url, bool allow_link_local, struct error *error);

#endif
