/* The set of a node's links: creates and closes them, and sends messages over them (see
 * net/peers.h and peers_private.h). */
#include "net/peers.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/log.h"
#include "base/text.h"
#include "hello.h"
#include "peers_private.h"

uint64_t peers_now_ms(const struct peers *peers) {
    return clock_boottime_ms(peers->clock);
}

struct link *peers_find(const struct peers *peers, uint64_t numeric_id) {
    for (size_t i = 0; i < peers->link_count; i++) {
        if (peers->links[i].numeric_id == numeric_id) {
            return (struct link *)&peers->links[i];
        }
    }
    return NULL;
}

struct link *peers_find_name(const struct peers *peers, const char *id) {
    for (size_t i = 0; i < peers->link_count; i++) {
        if (text_equal(peers->links[i].id, id)) {
            return (struct link *)&peers->links[i];
        }
    }
    return NULL;
}

/* --- completions, and the end --- */

static void on_deferred_closed(uv_handle_t *handle) {
    struct peers *peers = handle->data;
    void (*closed)(void *) = peers->closed;
    void *context = peers->closed_context;
    tls_identity_unref(peers->identity);
    free(peers);
    if (closed != NULL) {
        closed(context);
    }
}

static void on_deferred(uv_idle_t *idle) {
    struct peers *peers = idle->data;
    /* A callback may add completions. Those wait for the next iteration of the loop. */
    struct completion_list due = STAILQ_HEAD_INITIALIZER(due);
    STAILQ_CONCAT(&due, &peers->completions);
    for (struct completion *at = STAILQ_FIRST(&due), *next; at != NULL; at = next) {
        next = STAILQ_NEXT(at, in_peers);
        at->sent(at->code, at->context);
        free(at);
    }
    if (!STAILQ_EMPTY(&peers->completions)) {
        return;
    }
    if (!peers->closing) {
        uv_idle_stop(idle);
    } else if (peers->open_parts == 0 && !uv_is_closing((uv_handle_t *)idle)) {
        uv_close((uv_handle_t *)idle, on_deferred_closed);
    }
}

void peers_complete_later(struct peers *peers, enum error_code code, peers_sent_callback sent,
                          void *context) {
    if (sent == NULL) {
        return;
    }
    assert(!uv_is_closing((uv_handle_t *)&peers->deferred));
    struct completion *completion = allocate_zeroed(sizeof *completion);
    *completion = (struct completion){.code = code, .sent = sent, .context = context};
    STAILQ_INSERT_TAIL(&peers->completions, completion, in_peers);
    uv_idle_start(&peers->deferred, on_deferred);
}

static void on_part_closed(void *context) {
    struct peers *peers = context;
    peers->open_parts--;
}

static void on_link_timer_closed(uv_handle_t *handle) {
    struct link *link = handle->data;
    link->peers->open_parts--;
}

void peers_close(struct peers *peers, void (*closed)(void *context), void *context) {
    assert(!peers->closing);
    peers->closing = true;
    peers->closed = closed;
    peers->closed_context = context;
    if (peers->listener != NULL) {
        tls_listener_close(peers->listener, on_part_closed, peers);
    }
    for (size_t i = 0; i < peers->link_count; i++) {
        resolver_lookup_cancel(&peers->links[i].lookup);
        uv_close((uv_handle_t *)&peers->links[i].timer, on_link_timer_closed);
    }
    resolver_destroy(peers->resolver, on_part_closed, peers);
    connection_end_all(peers);
    uv_idle_start(&peers->deferred, on_deferred);
}

/* --- the beginning --- */

static enum error_code check_peer(const struct peers_options *options, size_t at,
                                  struct error *error) {
    const struct peers_peer *peer = &options->peers[at];
    if (!text_is_name(peer->id, TLS_NAME_SIZE - 1)) {
        return error_set(error, ERROR_INVALID, "peer %zu has no valid id", at + 1);
    }
    if (strlen(peer->host) == 0 || strlen(peer->host) >= PEERS_HOST_SIZE || peer->port == 0) {
        return error_set(error, ERROR_INVALID, "peer '%s' has no valid host and port", peer->id);
    }
    if (peer->numeric_id == 0 ||
        text_equal(peer->id, options->id) != (peer->numeric_id == options->numeric_id)) {
        return error_set(error, ERROR_INVALID, "peer '%s' has a numeric id that can't be its own",
                         peer->id);
    }
    for (size_t i = 0; i < at; i++) {
        if (text_equal(options->peers[i].id, peer->id) ||
            options->peers[i].numeric_id == peer->numeric_id) {
            return error_set(error, ERROR_INVALID, "peers '%s' and '%s' have the same id",
                             options->peers[i].id, peer->id);
        }
    }
    return ERROR_OK;
}

static enum error_code check_options(const struct peers_options *options, struct error *error) {
    const struct tls_peer *self = tls_identity_self(options->identity);
    if (self->kind != TLS_KIND_NODE || !text_equal(self->name, options->id) ||
        !text_equal(self->cluster, options->cluster)) {
        return error_set(error, ERROR_INVALID,
                         "the certificate is of '%s' in cluster '%s', the configuration says '%s' "
                         "in '%s'",
                         self->name, self->cluster, options->id, options->cluster);
    }
    if (options->numeric_id == 0) {
        return error_set(error, ERROR_INVALID, "numeric id out of range");
    }
    if (options->peer_count > PEERS_MAX + 1) {
        return error_set(error, ERROR_LIMIT, "%zu nodes, the limit is %d", options->peer_count,
                         PEERS_MAX + 1);
    }
    enum error_code code = ERROR_OK;
    for (size_t i = 0; code == ERROR_OK && i < options->peer_count; i++) {
        code = check_peer(options, i, error);
    }
    return code;
}

static void on_stream(struct tls_listener *listener, struct tls_stream *stream,
                      const struct tls_peer *peer, void *context) {
    struct peers *peers = context;
    (void)listener;
    (void)peer;
    if (peers->started) {
        connection_accept(peers, stream);
    } else {
        tls_stream_close(stream);
    }
}

static void on_rejected(struct tls_listener *listener, const char *address,
                        const struct error *error, void *context) {
    struct peers *peers = context;
    uint64_t held_back = 0;
    (void)listener;
    if (log_limit_allows(&peers->rejected_log, peers_now_ms(peers), error->message, &held_back)) {
        LOG_EVENT(PEER_REJECTED, LOG_TEXT("address", address), LOG_TEXT("why", error->message),
                  LOG_U64("held_back", held_back));
    }
    for (size_t i = 0; i < peers->link_count && peers->started && error->code == ERROR_DENIED;
         i++) {
        link_examine(&peers->links[i]);
    }
}

static enum error_code open_listener(struct peers *peers, const struct peers_options *options,
                                     struct error *error) {
    const struct tls_listener_options listen = {
        .host = options->listen_host,
        .port = options->listen_port,
        .max_connections = PEER_CONNECTIONS_MAX,
        .max_buffered_bytes = PEERS_BUFFERED_MAX_BYTES,
        .on_stream = on_stream,
        .on_rejected = on_rejected,
        .context = peers,
    };
    enum error_code code =
        tls_listener_create(peers->loop, peers->identity, &listen, &peers->listener, error);
    peers->open_parts += code == ERROR_OK;
    return code == ERROR_OK || error == NULL ? code : error_prefix(error, "listen.peer");
}

enum error_code peers_create(uv_loop_t *loop, const struct clock *clock,
                             const struct entropy *entropy, const struct peers_options *options,
                             struct peers **ret_peers, struct error *error) {
    enum error_code code = check_options(options, error);
    if (code != ERROR_OK) {
        return code;
    }
    struct peers *peers = allocate_zeroed(sizeof *peers);
    /* With a thread for each link, a name lookup that hangs delays no other link. */
    peers->resolver =
        resolver_create(loop, clock, &(struct resolver_options){.thread_count = PEERS_MAX});
    peers->open_parts++;
    peers->loop = loop;
    peers->clock = clock;
    peers->entropy = entropy;
    TEXT_COPY(peers->id, options->id); /* both names equal those in the certificate, so they fit */
    TEXT_COPY(peers->cluster, options->cluster);
    peers->numeric_id = options->numeric_id;
    peers->identity = tls_identity_ref(options->identity);
    peers->callbacks = options->callbacks;
    peers->context = options->context;
    STAILQ_INIT(&peers->completions);
    int rv = uv_idle_init(loop, &peers->deferred);
    assert(rv == 0);
    peers->deferred.data = peers;
    for (size_t i = 0; i < options->peer_count; i++) {
        if (!text_equal(options->peers[i].id, options->id)) {
            if (peers->link_count == PEERS_MAX) {
                error_fill(error, ERROR_LIMIT, "more than %d peers", PEERS_MAX);
                peers_close(peers, NULL, NULL);
                return ERROR_LIMIT;
            }
            link_init(&peers->links[peers->link_count++], peers, &options->peers[i]);
        }
    }
    code = open_listener(peers, options, error);
    if (code != ERROR_OK) {
        peers_close(peers, NULL, NULL);
        return code;
    }
    *ret_peers = peers;
    return ERROR_OK;
}

void peers_start(struct peers *peers) {
    assert(!peers->started && !peers->closing);
    peers->started = true;
    for (size_t i = 0; i < peers->link_count; i++) {
        link_start(&peers->links[i]);
    }
}

/* --- use --- */

void peers_send(struct peers *peers, uint64_t peer, enum peers_message type,
                const uv_buf_t *buffers, size_t buffer_count, peers_sent_callback sent,
                void *context) {
    struct link *link = peers_find(peers, peer);
    size_t size_bytes = 0;
    assert(type >= PEERS_MESSAGE_RAFT && type <= PEERS_MESSAGE_ADDRESSES);
    for (size_t i = 0; i < buffer_count; i++) {
        size_bytes += buffers[i].len;
    }
    if (peers->closing) {
        peers_complete_later(peers, ERROR_CANCELLED, sent, context);
    } else if (size_bytes > frame_max_bytes((enum frame_type)type)) {
        peers_complete_later(peers, ERROR_LIMIT, sent, context);
    } else if (link == NULL || link->up == NULL) {
        peers_complete_later(peers, ERROR_UNAVAILABLE, sent, context);
    } else {
        connection_send(link->up, type, buffers, buffer_count, size_bytes, sent, context);
    }
}

void peers_disconnect(struct peers *peers, uint64_t peer, const char *why) {
    const struct link *link = peers_find(peers, peer);
    if (link != NULL && link->up != NULL) {
        connection_end(link->up, ERROR_REFUSED, why);
    }
}

void peers_put(struct peers *peers, uint64_t old, const struct peers_peer *peer) {
    struct link *link = peers_find(peers, old);
    if (link != NULL) {
        link_redirect(link, peer);
    } else {
        assert(peers->link_count < PEERS_MAX);
        link = &peers->links[peers->link_count++];
        link_init(link, peers, peer);
    }
    link_start(link);
}

void peers_ask(struct peers *peers, uint64_t peer) {
    struct link *link = peers_find(peers, peer);
    if (link != NULL && link->up == NULL && peers->started && !peers->closing) {
        link_ask(link);
    }
}

uint64_t peers_round_trip_us(const struct peers *peers, uint64_t peer) {
    const struct link *link = peers_find(peers, peer);
    return link == NULL ? 0 : link->round_trip_us;
}

void peers_set_identity(struct peers *peers, struct tls_identity *identity) {
    tls_identity_ref(identity);
    tls_identity_unref(peers->identity);
    peers->identity = identity;
    tls_listener_set_identity(peers->listener, identity);
    connection_verify_all(peers, identity);
}

const struct error *peers_link_error(const struct peers *peers, uint64_t peer) {
    const struct link *link = peers_find(peers, peer);
    return link == NULL || link->up != NULL ? NULL : &link->last_error;
}

void peers_refuse_stream(struct tls_stream *stream, const char *reason) {
    struct refusal refusal = {.code = PEERS_REFUSAL_OTHER};
    uint8_t header[FRAME_HEADER_BYTES];
    struct buffer bytes;
    (void)TEXT_COPY(refusal.reason, reason);
    buffer_init(&bytes, FRAME_CONTROL_MAX_BYTES);
    refusal_encode(&refusal, &bytes);
    if (!bytes.failed) {
        frame_encode_header(FRAME_REFUSED, bytes.size_bytes, header);
        const uv_buf_t buffers[] = {uv_buf_init((char *)header, sizeof header),
                                    uv_buf_init(bytes.data, (unsigned)bytes.size_bytes)};
        (void)tls_stream_write(stream, buffers, ARRAY_LENGTH(buffers), NULL, NULL);
    }
    buffer_finish(&bytes);
    tls_stream_finish(stream);
}
