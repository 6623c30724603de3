/* How a replica reaches its peers. The daemon uses the TLS links of net/peers.h
 * (replica/links.c). Tests and the simulator supply their own transport, which may delay, drop,
 * cut or reorder messages. The interface uses the types of net/peers.h, so that a transport
 * needs little code. */
#ifndef REPLICA_TRANSPORT_H
#define REPLICA_TRANSPORT_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/error.h"
#include "net/peers.h"

struct tls_identity;

struct replica_transport {
    /* Begins to connect and to accept. `callbacks` and `context` stay valid until `close` is
     * through; callbacks come from the loop, never from inside start or send. */
    enum error_code (*start)(struct replica_transport *transport,
                             const struct peers_callbacks *callbacks, void *context,
                             struct error *error);
    /* As peers_send: the buffers may go on return; `sent` comes exactly once, later. */
    void (*send)(struct replica_transport *transport, uint64_t peer, enum peers_message type,
                 const uv_buf_t *buffers, size_t buffer_count, peers_sent_callback sent,
                 void *context);
    /* Ends a link that is up; from the loop, a new one begins with a HELLO. */
    void (*disconnect)(struct replica_transport *transport, uint64_t peer, const char *why);
    /* Of a link that is up; 0: not measured. */
    uint64_t (*round_trip_us)(struct replica_transport *transport, uint64_t peer);
    /* As peers_link_error. May be NULL. */
    const struct error *(*link_error)(struct replica_transport *transport, uint64_t peer);
    /* As peers_put. May be NULL. */
    void (*put)(struct replica_transport *transport, uint64_t old, const struct peers_peer *peer);
    /* As peers_ask. May be NULL. */
    void (*ask)(struct replica_transport *transport, uint64_t peer);
    /* May be NULL. */
    void (*set_identity)(struct replica_transport *transport, struct tls_identity *identity);
    /* Call this once, whether or not the transport was started. `closed` is called from the loop
     * after all `sent` callbacks. No callback follows it, and the transport may then be freed. */
    void (*close)(struct replica_transport *transport, void (*closed)(void *context),
                  void *context);
};

#endif
