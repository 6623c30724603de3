/* The client API's listener, its connections, and their limits. */
#include "operators/server.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/log.h"
#include "base/text.h"
#include "explain/document_memory.h"
#include "net/peers.h"
#include "server_private.h"

#define SWEEP_MS 500
#define REFUSED_LOG_MS 1000 /* log at most one refused connection in this time */

void operator_server_settle(struct operator_server *server) {
    if (!server->closing || server->clients != NULL || server->request_count > 0 ||
        !server->listener_closed || !server->sweep_closed) {
        return;
    }
    void (*closed)(void *) = server->closed;
    void *context = server->closed_context;
    free(server);
    closed(context);
}

void operator_client_close(struct operator_client *client) {
    if (client->closing) {
        return;
    }
    client->closing = true;
    client->watch.open = false;
    if (client->stream != NULL) {
        tls_stream_close(client->stream);
    } else {
        pass_send_reply(client, NULL, 0);
    }
}

void operator_client_add(struct operator_server *server, struct operator_client *client) {
    client->server = server;
    client->active_ms = clock_boottime_ms(&server->clock);
    frame_parser_init(&client->parser, FRAME_SET(FRAME_REQUEST) | FRAME_SET(FRAME_HELLO));
    client->next = server->clients;
    server->clients = client;
    server->connection_count += client->stream != NULL;
}

static void remove_client(struct operator_client *client) {
    struct operator_server *server = client->server;
    if (client->request != NULL) {
        request_abandon(client->request);
    }
    struct operator_client **at = &server->clients;
    while (*at != client) {
        at = &(*at)->next;
    }
    *at = client->next;
    server->connection_count -= client->stream != NULL;
    frame_parser_finish(&client->parser);
    free(client);
}

static void on_closed(struct tls_stream *stream, const struct error *error, void *context) {
    struct operator_client *client = context;
    struct operator_server *server = client->server;
    (void)stream;
    (void)error;
    remove_client(client);
    operator_server_settle(server);
}

/* Frees the clients of passed requests that have been answered. These clients have no stream, so
 * on_closed never runs for them. */
static void remove_answered(struct operator_server *server) {
    struct operator_client *next;
    for (struct operator_client *c = server->clients; c != NULL; c = next) {
        next = c->next;
        if (c->stream == NULL && c->closing) {
            remove_client(c);
        }
    }
}

/* Handles one whole frame. Returns false if the connection is being closed. */
static bool on_frame(enum frame_type type, const uint8_t *payload, size_t size_bytes,
                     void *context) {
    struct operator_client *client = context;
    if (type == FRAME_HELLO && client->stream != NULL) {
        client->closing = true;
        client->watch.open = false;
        peers_refuse_stream(client->stream, "this is its port for noctuactl (listen.api); in "
                                            "`peers`, write its port for nodes (listen.peer)");
    } else if (type != FRAME_REQUEST || !session_begin(client, payload, size_bytes)) {
        operator_client_close(client);
    }
    return !client->closing;
}

static void on_data(struct tls_stream *stream, const void *bytes, size_t size_bytes,
                    void *context) {
    struct operator_client *client = context;
    struct error error;
    (void)stream;
    if (!client->closing && frame_parser_feed(&client->parser, bytes, size_bytes, on_frame, client,
                                              &error) != ERROR_OK) {
        operator_client_close(client);
    }
}

static enum role role_of(const struct tls_peer *peer) {
    static const enum role roles[] = {ROLE_NONE, ROLE_VIEWER, ROLE_OPERATOR, ROLE_ADMIN};
    if (peer->kind != TLS_KIND_USER) {
        return ROLE_NODE;
    }
    return (unsigned)peer->role < ARRAY_LENGTH(roles) ? roles[peer->role] : ROLE_NONE;
}

/* Closes the connection that has been idle longest. Returns false if no connection is idle. */
static bool make_room(struct operator_server *server) {
    struct operator_client *idlest = NULL;
    for (struct operator_client *c = server->clients; c != NULL; c = c->next) {
        bool idle = !c->closing && c->stream != NULL && c->request == NULL && !c->watch.open;
        if (idle && (idlest == NULL || c->active_ms < idlest->active_ms)) {
            idlest = c;
        }
    }
    if (idlest != NULL) {
        operator_client_close(idlest);
    }
    return idlest != NULL;
}

static void log_refused(struct operator_server *server, const char *address, const char *why) {
    uint64_t now_ms = clock_boottime_ms(&server->clock);
    if (server->refused_logged_ms == 0 || now_ms - server->refused_logged_ms >= REFUSED_LOG_MS) {
        server->refused_logged_ms = now_ms;
        LOG_EVENT(API_CLIENT_REFUSED, LOG_TEXT("address", address), LOG_TEXT("why", why));
    }
}

static void on_stream(struct tls_listener *listener, struct tls_stream *stream,
                      const struct tls_peer *peer, void *context) {
    static const struct tls_stream_callbacks callbacks = {.on_data = on_data,
                                                          .on_closed = on_closed};
    struct operator_server *server = context;
    (void)listener;
    bool full = server->connection_count >= OPERATOR_CLIENT_MAX && !make_room(server);
    if (full || server->closing) {
        log_refused(server, tls_stream_address(stream), "too many connections");
        tls_stream_close(stream);
        return;
    }
    struct operator_client *client = allocate_zeroed(sizeof *client);
    client->stream = stream;
    client->role = role_of(peer);
    (void)TEXT_COPY(client->actor, peer->name);
    memcpy(client->owners, peer->owners, sizeof client->owners);
    operator_client_add(server, client);
    tls_stream_attach(stream, &callbacks, client);
}

static void on_rejected(struct tls_listener *listener, const char *address,
                        const struct error *error, void *context) {
    (void)listener;
    log_refused(context, address, error->message);
}

static void sweep_client(struct operator_client *client, uint64_t now_ms) {
    struct operator_request *request = client->request;
    if (request != NULL && now_ms - request->begun_ms >= OPERATOR_REQUEST_MS) {
        request_fail(request, EXIT_CODE_UNREACHABLE, "TIMEOUT",
                     "no answer from the group in %d s; a command may still take effect: "
                     "repeat it with the same id",
                     OPERATOR_REQUEST_MS / 1000);
    } else if (request == NULL && !client->watch.open &&
               now_ms - client->active_ms >= OPERATOR_IDLE_MS) {
        operator_client_close(client);
    }
}

static void on_sweep(uv_timer_t *timer) {
    struct operator_server *server = timer->data;
    uint64_t now_ms = clock_boottime_ms(&server->clock);
    for (struct operator_client *c = server->clients; c != NULL; c = c->next) {
        if (!c->closing) {
            sweep_client(c, now_ms); /* a connection's memory goes later, in on_closed */
        }
    }
    remove_answered(server);
    pass_sweep(server);
    operator_backups_sweep(server);
    operator_server_on_applied(server); /* sends heartbeats and delayed events to watches */
}

void operator_server_on_applied(struct operator_server *server) {
    struct facts facts;
    bool gathered = false;
    for (struct operator_client *c = server->clients; c != NULL; c = c->next) {
        if (!c->watch.open || c->closing) {
            continue;
        }
        if (!gathered) {
            gathered = true;
            server->calls.facts(server->calls.context, &facts);
        }
        watch_feed(c, &facts, false);
    }
}

static void on_sweep_closed(uv_handle_t *handle) {
    struct operator_server *server = handle->data;
    server->sweep_closed = true;
    remove_answered(server);
    operator_server_settle(server);
}

static void on_listener_closed(void *context) {
    struct operator_server *server = context;
    server->listener_closed = true;
    operator_server_settle(server);
}

enum error_code operator_server_create(const struct operator_server_options *options,
                                       struct operator_server **ret_server, struct error *error) {
    struct operator_server *server = allocate_zeroed(sizeof *server);
    document_memory_watch();
    server->clock = *options->clock;
    server->calls = options->calls;
    struct tls_listener_options listen = {
        .host = options->host,
        .port = options->port,
        .max_connections = 2 * OPERATOR_CLIENT_MAX,
        .max_buffered_bytes = OPERATOR_OUTPUT_MAX_BYTES,
        .on_stream = on_stream,
        .on_rejected = on_rejected,
        .context = server,
    };
    enum error_code code =
        tls_listener_create(options->loop, options->identity, &listen, &server->listener, error);
    if (code != ERROR_OK) {
        free(server);
        return error_prefix(error, "listen.api");
    }
    (void)uv_timer_init(options->loop, &server->sweep);
    server->sweep.data = server;
    (void)uv_timer_start(&server->sweep, on_sweep, SWEEP_MS, SWEEP_MS);
    LOG_EVENT(API_LISTENING, LOG_TEXT("host", options->host),
              LOG_U64("port", tls_listener_port(server->listener)));
    *ret_server = server;
    return ERROR_OK;
}

uint16_t operator_server_port(const struct operator_server *server) {
    return tls_listener_port(server->listener);
}

void operator_server_set_identity(struct operator_server *server, struct tls_identity *identity) {
    struct error why;
    tls_listener_set_identity(server->listener, identity);
    for (struct operator_client *c = server->clients; c != NULL; c = c->next) {
        if (!c->closing && c->stream != NULL &&
            tls_stream_verify_again(c->stream, identity, &why) != ERROR_OK) {
            LOG_EVENT(API_CLIENT_CLOSED, LOG_TEXT("actor", c->actor),
                      LOG_TEXT("address", tls_stream_address(c->stream)),
                      LOG_TEXT("why", why.message));
            operator_client_close(c); /* its memory goes later, in on_closed */
        }
    }
}

uint32_t operator_server_request_count(const struct operator_server *server) {
    return server->request_count;
}

void operator_server_close(struct operator_server *server, void (*closed)(void *context),
                           void *context) {
    assert(!server->closing);
    server->closing = true;
    server->closed = closed;
    server->closed_context = context;
    for (struct operator_client *c = server->clients; c != NULL; c = c->next) {
        operator_client_close(c);
    }
    pass_end(server);
    operator_backups_sweep(server);
    uv_close((uv_handle_t *)&server->sweep, on_sweep_closed);
    tls_listener_close(server->listener, on_listener_closed, server);
}
