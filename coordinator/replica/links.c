/* The normal transport: mutual-TLS links (net/peers.h). */
#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"
#include "replica_private.h"

struct links {
    struct replica_transport transport;
    struct replica_options options; /* only what links_create_peers reads is valid */
    char cluster[NAME_SIZE], node[NAME_SIZE], listen_host[REPLICA_HOST_SIZE]; /* of `options` */
    struct peers *peers; /* NULL if the transport hasn't started */
    /* lets links_close call back from the loop if the transport never started */
    uv_idle_t idle;
    void (*closed)(void *context);
    void *closed_context;
};

static struct links *of_transport(struct replica_transport *transport) {
    return CONTAINER_OF(transport, struct links, transport);
}

enum error_code links_create_peers(const struct replica_options *options,
                                   const struct peers_callbacks *callbacks, void *context,
                                   struct peers **ret_peers, struct error *error) {
    struct peers_peer peers[NODE_MAX];
    for (uint32_t i = 0; i < options->peer_count; i++) {
        const struct replica_peer *peer = &options->peers[i];
        peers[i] = (struct peers_peer){
            .id = peer->name, .numeric_id = peer->id, .host = peer->host, .port = peer->port};
    }
    const struct peers_options converted = {
        .id = options->node,
        .numeric_id = replica_node_id(options->cluster, options->node),
        .cluster = options->cluster,
        .identity = options->identity,
        .listen_host = options->listen_host,
        .listen_port = options->listen_port,
        .peers = peers,
        .peer_count = options->peer_count,
        .callbacks = *callbacks,
        .context = context,
    };
    return peers_create(options->loop, options->clock, options->entropy, &converted, ret_peers,
                        error);
}

static enum error_code links_start(struct replica_transport *transport,
                                   const struct peers_callbacks *callbacks, void *context,
                                   struct error *error) {
    struct links *links = of_transport(transport);
    enum error_code code =
        links_create_peers(&links->options, callbacks, context, &links->peers, error);
    if (code == ERROR_OK && !links->options.is_trial) {
        peers_start(links->peers);
    }
    return code;
}

static void links_send(struct replica_transport *transport, uint64_t peer, enum peers_message type,
                       const uv_buf_t *buffers, size_t buffer_count, peers_sent_callback sent,
                       void *context) {
    peers_send(of_transport(transport)->peers, peer, type, buffers, buffer_count, sent, context);
}

static void links_disconnect(struct replica_transport *transport, uint64_t peer, const char *why) {
    peers_disconnect(of_transport(transport)->peers, peer, why);
}

static uint64_t links_round_trip_us(struct replica_transport *transport, uint64_t peer) {
    const struct links *links = of_transport(transport);
    return links->peers == NULL ? 0 : peers_round_trip_us(links->peers, peer);
}

static const struct error *links_link_error(struct replica_transport *transport, uint64_t peer) {
    const struct links *links = of_transport(transport);
    return links->peers == NULL ? NULL : peers_link_error(links->peers, peer);
}

static void links_put(struct replica_transport *transport, uint64_t old,
                      const struct peers_peer *peer) {
    peers_put(of_transport(transport)->peers, old, peer);
}

static void links_ask(struct replica_transport *transport, uint64_t peer) {
    peers_ask(of_transport(transport)->peers, peer);
}

static void links_set_identity(struct replica_transport *transport, struct tls_identity *identity) {
    struct links *links = of_transport(transport);
    if (links->peers != NULL) {
        peers_set_identity(links->peers, identity);
    }
}

static void on_idle_closed(uv_handle_t *handle) {
    struct links *links = handle->data;
    links->closed(links->closed_context);
}

static void links_close(struct replica_transport *transport, void (*closed)(void *context),
                        void *context) {
    struct links *links = of_transport(transport);
    if (links->peers != NULL) {
        peers_close(links->peers, closed, context);
        links->peers = NULL;
        return;
    }
    links->closed = closed;
    links->closed_context = context;
    (void)uv_idle_init(links->options.loop, &links->idle);
    links->idle.data = links;
    uv_close((uv_handle_t *)&links->idle, on_idle_closed);
}

enum error_code links_create(const struct replica_options *options,
                             struct replica_transport **ret_transport, struct error *error) {
    struct links *links = allocate_zeroed(sizeof *links);
    links->transport = (struct replica_transport){
        .start = links_start,
        .send = links_send,
        .disconnect = links_disconnect,
        .round_trip_us = links_round_trip_us,
        .link_error = links_link_error,
        .put = links_put,
        .ask = links_ask,
        .set_identity = links_set_identity,
        .close = links_close,
    };
    links->options = *options;
    links->options.cluster = links->cluster;
    links->options.node = links->node;
    links->options.listen_host = links->listen_host;
    if (!TEXT_COPY(links->cluster, options->cluster) || !TEXT_COPY(links->node, options->node) ||
        !TEXT_COPY(links->listen_host, options->listen_host)) {
        free(links);
        return error_set(error, ERROR_LIMIT, "a name or the listen address is too long");
    }
    *ret_transport = &links->transport;
    return ERROR_OK;
}

void links_destroy(struct replica_transport *transport) {
    if (transport != NULL) {
        free(of_transport(transport));
    }
}
