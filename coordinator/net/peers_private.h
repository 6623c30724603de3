/* What the three files behind net/peers.h share. peers.c has the set of links, sending and
 * closing. link.c decides when to dial one peer. connection.c runs one connection: its HELLO,
 * heartbeat and messages. */
#ifndef NET_PEERS_PRIVATE_H
#define NET_PEERS_PRIVATE_H

#include <sys/queue.h>

#include "log_limit.h"
#include "net/frame.h"
#include "net/peers.h"
#include "net/resolver.h"

enum {
    /* While a link has more unsent output than this, a report waits, and a newer report replaces
     * it. */
    REPORT_ROOM_BYTES = 256 * 1024,
    PEER_CONNECTIONS_MAX = 128, /* at the peer port, at once */
    /* The backoff is reset only if a link had been up for this long before it broke. */
    LINK_PROVEN_MS = 1000
};

struct completion {
    STAILQ_ENTRY(completion) in_peers;
    enum error_code code;
    peers_sent_callback sent;
    void *context;
};
STAILQ_HEAD(completion_list, completion);

struct connection;

enum dial_phase { DIAL_IDLE, DIAL_BACKOFF, DIAL_RESOLVING };

struct link {
    struct peers *peers;
    char id[TLS_NAME_SIZE];
    uint64_t numeric_id;
    char host[PEERS_HOST_SIZE];
    uint16_t port;
    bool dials;
    bool is_examined; /* only if this node doesn't dial; see link.c */
    /* The owner wants the peer's claim; the last connection has asked for it. */
    bool is_to_ask, has_asked;
    struct connection *up;
    struct connection *dialing;
    uv_timer_t timer;
    enum dial_phase phase;
    uint64_t backoff_ms;
    struct resolver_lookup lookup;
    size_t address_count, next_address;
    struct sockaddr_storage addresses[RESOLVER_ADDRESSES_MAX];
    uint64_t up_ms;          /* when the link last came up; 0: never */
    uint64_t round_trip_us;  /* of the last PING; 0: not measured */
    struct error last_error; /* why the link is down */
    struct log_limit dial_log, refused_log, refusal_log;
};

struct peers {
    uv_loop_t *loop;
    const struct clock *clock;
    const struct entropy *entropy;
    char id[TLS_NAME_SIZE];
    uint64_t numeric_id;
    char cluster[TLS_NAME_SIZE];
    struct tls_identity *identity;
    struct peers_callbacks callbacks;
    void *context;
    struct tls_listener *listener;
    struct resolver *resolver;
    struct link links[PEERS_MAX];
    size_t link_count;
    LIST_HEAD(, connection) connections;
    uv_idle_t deferred; /* active while there are completions, and while closing */
    struct completion_list completions;
    bool started, closing;
    unsigned open_parts; /* listener, resolver, timers of links, connections */
    void (*closed)(void *context);
    void *closed_context;
    struct log_limit rejected_log;
};

/* peers.c */
struct link *peers_find(const struct peers *peers, uint64_t numeric_id);
struct link *peers_find_name(const struct peers *peers, const char *id);
/* Calls `sent` (may be NULL) from the loop. */
void peers_complete_later(struct peers *peers, enum error_code code, peers_sent_callback sent,
                          void *context);
uint64_t peers_now_ms(const struct peers *peers);

/* link.c */
void link_init(struct link *link, struct peers *peers, const struct peers_peer *peer);
/* Makes the link lead to another peer, or to another address. link_start must follow. */
void link_redirect(struct link *link, const struct peers_peer *peer);
void link_start(struct link *link);
/* If the peer should dial and the link is down, looks for a fault in the certificates. */
void link_examine(struct link *link);
void link_ask(struct link *link);
/* Called when a dialled connection is ready. Returns true if it is to exchange claims. */
bool link_take_turn_to_ask(struct link *link);
void link_on_claim_heard(struct link *link);
void link_on_up(struct link *link, struct connection *connection, const struct tls_stream *stream,
                const struct peer_hello *hello);
/* A connection calls one of these two functions when it ends. `refused` is true if one side
 * refused the other, and the next attempt then waits for the longest backoff. */
void link_on_down(struct link *link, const struct error *error);
void link_on_attempt_failed(struct link *link, const struct error *error, bool refused);

/* connection.c */
enum error_code connection_dial(struct link *link, const struct sockaddr *address,
                                struct error *error);
void connection_accept(struct peers *peers, struct tls_stream *stream);
/* Ends the connection, and tells its link before returning. A second call does nothing. */
void connection_end(struct connection *connection, enum error_code code, const char *message);
bool connection_ended(const struct connection *connection);
void connection_send(struct connection *connection, enum peers_message type,
                     const uv_buf_t *buffers, size_t buffer_count, size_t size_bytes,
                     peers_sent_callback sent, void *context);
/* Ends each connection whose peer's certificate isn't valid under `identity`. */
void connection_verify_all(struct peers *peers, struct tls_identity *identity);
void connection_end_of_link(const struct link *link, const char *why);
void connection_end_all(struct peers *peers);

#endif
