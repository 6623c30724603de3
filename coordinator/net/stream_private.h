/* What stream.c (one connection) and listener.c (which accepts connections) share. */
#ifndef NET_STREAM_PRIVATE_H
#define NET_STREAM_PRIVATE_H

#include <openssl/bio.h>
#include <sys/queue.h>

#include "net/stream.h"
#include "base/buffer.h"
#include "tls_private.h"

enum { STREAM_READ_BYTES = 32 * 1024 };

/* stream_bio.c: the two ends between OpenSSL and a stream, in memory. OpenSSL reads straight from
 * the bytes that libuv has just read, and writes into a buffer that libuv then sends. This saves
 * one copy in each direction, compared with OpenSSL's own memory BIO. */
struct stream_bio {
    const uint8_t *input; /* not consumed yet */
    size_t input_bytes;
    struct buffer output;
};

/* `ends` must outlive the BIO. NULL: out of memory. */
BIO *stream_bio_create(struct stream_bio *ends);

/*  CONNECTING -> HANDSHAKE -> READY -> LINGERING -> CLOSING; each may fall to CLOSING at once.
 *  A handshake that we refuse goes to LINGERING, so that the other side hears why. */
enum stream_state {
    STREAM_CONNECTING,
    STREAM_HANDSHAKE,
    STREAM_READY,
    STREAM_LINGERING,
    STREAM_CLOSING
};

struct tls_stream {
    enum stream_state state;
    unsigned open_handles;
    uv_tcp_t tcp;
    uv_timer_t timer; /* the deadline of the current state; READY has none */
    uv_connect_t connect;
    uv_shutdown_t shutdown;
    struct tls_identity *identity;
    SSL *ssl;
    struct tls_check check;
    struct stream_bio ends;
    bool has_received; /* the other side has sent at least one byte */
    bool abandoned;    /* the owner never got this stream, so on_closed isn't called */
    size_t max_buffered_bytes;
    struct tls_stream_callbacks callbacks;
    void *context;
    struct error error; /* why it ends */
    struct tls_listener *listener;
    TAILQ_ENTRY(tls_stream) in_listener;
    bool attached;
    char address[TLS_STREAM_ADDRESS_SIZE];
    char read_buffer[STREAM_READ_BYTES];
};

/* Accepts the next connection of `server`. Returns NULL if there was none, or memory is short.
 * The returned stream may already be closing. */
struct tls_stream *stream_accept(uv_stream_t *server, struct tls_identity *identity,
                                 size_t max_buffered_bytes, struct tls_listener *listener);
void stream_end(struct tls_stream *stream, enum error_code code, const char *message);

/* A stream calls these functions while stream->listener isn't NULL. */
void listener_on_accepted(struct tls_stream *stream);
void listener_on_ready(struct tls_stream *stream);
void listener_on_ending(struct tls_stream *stream);
void listener_on_closed(struct tls_stream *stream);

#endif
