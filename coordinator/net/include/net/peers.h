/* The links of one node to its peers. Each pair of nodes keeps one mutual-TLS connection open.
 *
 * The node with the lower numeric id dials, and the other accepts. After the TLS handshake both
 * send a HELLO, and each may refuse the other. A link is up only when both have accepted. A
 * broken link is dialled again with jittered backoff. The peer's name is resolved again each
 * time, on another thread; if the lookup is slow, the last known addresses are used. A new
 * connection from a peer replaces its old one.
 *
 * This module checks the frames and the HELLO of a peer. Its owner must check the payloads of
 * other messages. All functions and callbacks run on the loop's thread, and a callback may call
 * any function here. */
#ifndef NET_PEERS_H
#define NET_PEERS_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/clock.h"
#include "base/entropy.h"
#include "base/error.h"
#include "core/adoption.h"
#include "net/stream.h"
#include "net/tls.h"

struct peers;

enum {
    PEERS_MAX = 8, /* the other nodes of a group of nine */
    PEERS_HOST_SIZE = 256,
    PEERS_VERSION_SIZE = 32,
    PEERS_STORAGE_UUID_BYTES = 16,
    PEERS_REASON_SIZE = 256,
    PEERS_BUFFERED_MAX_BYTES = 16 * 1024 * 1024, /* of a link's output; see peers_send */
    PEERS_BACKOFF_MIN_MS = 100,
    PEERS_BACKOFF_MAX_MS = 2000,
    PEERS_HELLO_DEADLINE_MS = 3000, /* TLS handshake done -> link up */
    PEERS_PING_INTERVAL_MS = 1000,
    PEERS_SILENCE_MAX_MS = 5000, /* a link that receives nothing for so long is closed */
    /* If a name lookup takes longer, the last known addresses are dialled. */
    PEERS_RESOLVE_WAIT_MS = 1000
};

/* Who a node says it is, and what its data directory holds. A node fills in its own HELLO again
 * for each handshake. */
struct peer_hello {
    char cluster[TLS_NAME_SIZE];
    char node[TLS_NAME_SIZE];
    uint64_t numeric_id;
    uint64_t incarnation;
    uint8_t storage_uuid[PEERS_STORAGE_UUID_BYTES];
    uint64_t boot;
    uint64_t last_log_index;
    uint32_t feature_level; /* the highest that it supports */
    char version[PEERS_VERSION_SIZE];
};

/* Why a node is not let in. Numbers are part of the wire format.       text */
#define PEERS_REFUSAL_TABLE(X)                                                                     \
    X(NONE, 0, "accepted")                                                                         \
    X(CERTIFICATE, 1, "its certificate is another node's")                                         \
    X(CLUSTER, 2, "it belongs to another cluster")                                                 \
    X(UNKNOWN_NODE, 3, "it is not among the configured peers")                                     \
    X(SELF, 4, "it has the id of this node")                                                       \
    X(INCARNATION, 5, "it belongs to another incarnation of the group")                            \
    X(STORAGE, 6, "its data directory is not the one known under its id")                          \
    X(LOG_BEHIND, 7, "its log is shorter than what it had acknowledged")                           \
    X(VERSION, 8, "its version can't work in this group")                                          \
    X(OTHER, 9, "refused")                                                                         \
    X(REMOVED, 10, "it was removed from the group")

enum peers_refusal {
#define X(name, number, text) PEERS_REFUSAL_##name = (number),
    PEERS_REFUSAL_TABLE(X)
#undef X
};

const char *peers_refusal_text(enum peers_refusal refusal);

/* The messages that owners exchange; values are of enum frame_type. Limits: net/frame.h. */
enum peers_message {
    PEERS_MESSAGE_RAFT = 16,
    PEERS_MESSAGE_SNAPSHOT = 17, /* a Raft message with a snapshot: may be longer */
    PEERS_MESSAGE_REPORT = 18,
    PEERS_MESSAGE_NOTE = 19,
    PEERS_MESSAGE_LEASE = 20,
    PEERS_MESSAGE_PASSED = 21,
    PEERS_MESSAGE_ANSWERED = 22,
    PEERS_MESSAGE_INCIDENTS = 23,
    PEERS_MESSAGE_AUDIT = 24,
    PEERS_MESSAGE_STATE = 25,
    PEERS_MESSAGE_ADDRESSES = 26,
};

struct peers_callbacks {
    /* Fills incarnation, storage_uuid, boot, last_log_index, feature_level, version; the rest is
     * filled already. */
    void (*fill_hello)(struct peer_hello *hello, void *context);
    /* Decides whether to accept the node. Returns PEERS_REFUSAL_NONE, or a refusal with its
     * explanation in reason->message, which the other node logs. The names and the certificate
     * have already been checked. If this member is NULL, every node is accepted. */
    enum peers_refusal (*check_hello)(const struct peer_hello *hello, struct error *reason,
                                      void *context);
    /* Called when a peer refuses this node. A node that is refused for its storage or log must
     * stop. */
    void (*on_refused)(uint64_t peer, enum peers_refusal refusal, const char *reason,
                       void *context);
    /* Called when a link comes up (with the peer's HELLO) or goes down (`hello` is NULL). A FIN
     * or RST is reported at once. For each peer the calls alternate, beginning with up. */
    void (*on_link)(uint64_t peer, bool up, const struct peer_hello *hello, void *context);
    /* A message, within the limits of its type; the payload is valid during the call only. If this
     * member is NULL, messages are dropped. */
    void (*on_message)(uint64_t peer, enum peers_message type, const uint8_t *payload,
                       size_t size_bytes, void *context);
    /* The next two serve peers_ask, on both sides. Each may be NULL. `node` need not be a peer.
     * `claim` is NULL if a node runs at the peer's address but gives no claim, as the nodes
     * of an old release do. `recover` must not overlook those. */
    void (*fill_claim)(struct claim *claim, void *context);
    void (*on_claim)(const char *node, const struct claim *claim, void *context);
};

struct peers_peer {
    const char *id;      /* as in its certificate */
    uint64_t numeric_id; /* not 0; the same in the configuration of all nodes */
    const char *host;    /* name, or numeric address */
    uint16_t port;
};

struct peers_options {
    const char *id;
    uint64_t numeric_id;
    const char *cluster;
    struct tls_identity *identity;  /* a reference is taken; must be node `id` of `cluster` */
    const char *listen_host;        /* numeric */
    uint16_t listen_port;           /* 0: the kernel chooses */
    const struct peers_peer *peers; /* without this node, or with it: it is skipped */
    size_t peer_count;
    struct peers_callbacks callbacks;
    void *context;
};

/* Checks the options and binds the port, but neither accepts nor dials before peers_start. The
 * options are copied; clock and entropy must outlive the peers. After a failure handles may yet
 * close in the loop's next iterations. */
enum error_code peers_create(uv_loop_t *loop, const struct clock *clock,
                             const struct entropy *entropy, const struct peers_options *options,
                             struct peers **ret_peers, struct error *error);
void peers_start(struct peers *peers);

/* ERROR_OK: handed to the kernel. ERROR_UNAVAILABLE: no link, or it broke before. ERROR_LIMIT: the
 * link's output is full, or the message is longer than its type allows. ERROR_CANCELLED: peers are
 * closing, or (a report) a newer one took its place. */
typedef void (*peers_sent_callback)(enum error_code code, void *context);

/* Sends the buffers as one message; they may be freed on return. `sent` (may be NULL) is called
 * exactly once, never from inside this call; all have been called before peers_close completes.
 * A full output (PEERS_BUFFERED_MAX_BYTES) drops Raft messages, which Raft sends again; of reports
 * the newest waits for room. Out of memory for the few bytes of a request ends the process. */
void peers_send(struct peers *peers, uint64_t peer, enum peers_message type,
                const uv_buf_t *buffers, size_t buffer_count, peers_sent_callback sent,
                void *context);

/* Closes the link if it is up, and calls on_link before returning. The link is then dialled
 * again. To keep a peer out, refuse it in check_hello. */
void peers_disconnect(struct peers *peers, uint64_t peer, const char *why);

/* If the link is down, exchanges claims with the peer once, on a connection that then ends. Unlike
 * a link, this works whichever of the two dials, and even if the peer doesn't know this node's
 * name. Calling it often doesn't make the attempts more frequent than those of a link. */
void peers_ask(struct peers *peers, uint64_t peer);

/* Gives this node another peer, or another address for a peer. `old` is the peer whose place it
 * takes, and whose link ends, or 0 for a free place, which must exist. */
void peers_put(struct peers *peers, uint64_t old, const struct peers_peer *peer);

/* Returns how long the last PING on the link took, or 0 if none was measured since the link came
 * up, or if there is no such peer. */
uint64_t peers_round_trip_us(const struct peers *peers, uint64_t peer);

/* Returns why the link is down, or NULL if it is up or there is no such peer. The code is
 * ERROR_DENIED or ERROR_REFUSED if one side has refused the other. The error stays in its place as
 * long as the peers exist. */
const struct error *peers_link_error(const struct peers *peers, uint64_t peer);

/* Answers a HELLO that came to another port than that of the peers, and finishes the stream. */
void peers_refuse_stream(struct tls_stream *stream, const char *reason);

/* New connections use the new identity. Existing links are closed if the peer's certificate
 * isn't valid under the new identity, for example because it is revoked. */
void peers_set_identity(struct peers *peers, struct tls_identity *identity);

/* Closes all links, frees the peers, and calls `closed` (which may be NULL) from the loop. Until
 * then only `sent` callbacks are called, and none from inside this call. Call this function
 * once, whether or not the peers were started. */
void peers_close(struct peers *peers, void (*closed)(void *context), void *context);

#endif
