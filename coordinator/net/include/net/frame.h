/* Frames divide a stream of bytes into messages. These functions do no I/O.
 *
 *     0        1        2                 4                                   8
 *     +--------+--------+--------+--------+--------+--------+--------+--------+----------...
 *     |version | type   | flags (0)       | size of the payload, big-endian   | payload
 *     +--------+--------+--------+--------+--------+--------+--------+--------+----------...
 *
 * A parser accepts only the types that it was given. It checks the whole header before it
 * allocates memory for the payload. After an error the parser can't continue, so close the
 * connection. */
#ifndef NET_FRAME_H
#define NET_FRAME_H

#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"

enum {
    FRAME_VERSION = 0xA1,
    FRAME_HEADER_BYTES = 8,
    FRAME_CONTROL_MAX_BYTES = 4 * 1024,
    FRAME_REPORT_MAX_BYTES = 512 * 1024,
    FRAME_RAFT_MAX_BYTES = 8 * 1024 * 1024 + 64 * 1024, /* 8 MiB of entries and their heads */
    FRAME_SNAPSHOT_MAX_BYTES = 64 * 1024 * 1024,
    FRAME_REQUEST_MAX_BYTES = 2 * 1024 * 1024, /* a spec and what goes with it */
    FRAME_RESPONSE_MAX_BYTES = 8 * 1024 * 1024,
    FRAME_PASSED_HEAD_BYTES = 1024, /* who asked, around a request or response */
};

/* Numbers are part of the wire format: never reuse one.     limit of the payload */
#define FRAME_TYPE_TABLE(X)                                                                        \
    X(HELLO, 1, FRAME_CONTROL_MAX_BYTES)    /* first word of the side that dialled */              \
    X(HELLO_OK, 2, FRAME_CONTROL_MAX_BYTES) /* the other side's, when it accepts */                \
    X(READY, 3, 0)                          /* and the dialler accepts, too */                     \
    X(REFUSED, 4, FRAME_CONTROL_MAX_BYTES)  /* last word: why not */                               \
    X(PING, 5, 8)                           /* 8 bytes that PONG repeats */                        \
    X(PONG, 6, 8)                                                                                  \
    X(CLAIM, 7, FRAME_CONTROL_MAX_BYTES) /* instead of HELLO, and as its answer: see peers_ask */  \
    X(RAFT, 16, FRAME_RAFT_MAX_BYTES)    /* a Raft message */                                      \
    X(SNAPSHOT, 17, FRAME_SNAPSHOT_MAX_BYTES) /* a Raft message that carries a snapshot */         \
    X(REPORT, 18, FRAME_REPORT_MAX_BYTES)     /* a node's report to the leader */                  \
    X(NOTE, 19, FRAME_CONTROL_MAX_BYTES)      /* a short word between nodes, besides reports */    \
    X(LEASE, 20, FRAME_REPORT_MAX_BYTES) /* the leader's answer to one that asks for leases */     \
    /* A user's request, passed on to the leader, and the leader's answer. */                      \
    X(PASSED, 21, FRAME_REQUEST_MAX_BYTES + FRAME_PASSED_HEAD_BYTES)                               \
    X(ANSWERED, 22, FRAME_RESPONSE_MAX_BYTES + FRAME_PASSED_HEAD_BYTES)                            \
    X(INCIDENTS, 23, FRAME_REPORT_MAX_BYTES)  /* what the leader has paged */                      \
    X(AUDIT, 24, FRAME_CONTROL_MAX_BYTES)     /* the digest of a state: question or answer */      \
    X(STATE, 25, FRAME_SNAPSHOT_MAX_BYTES)    /* the leader's state, for a damaged node */         \
    X(ADDRESSES, 26, FRAME_CONTROL_MAX_BYTES) /* where the members can be reached */               \
    X(REQUEST, 32, FRAME_REQUEST_MAX_BYTES)   /* client API: from the client */                    \
    X(RESPONSE, 33, FRAME_RESPONSE_MAX_BYTES) /* client API: an answer, or one of a series */

enum frame_type {
#define X(name, number, limit) FRAME_##name = (number),
    FRAME_TYPE_TABLE(X)
#undef X
};

#define FRAME_SET(type) (UINT64_C(1) << (type))

struct frame_parser {
    uint64_t types;
    uint8_t header[FRAME_HEADER_BYTES];
    uint8_t header_bytes; /* how many bytes of the header have arrived */
    bool failed;
    bool feeding;
    struct buffer payload;
};

/* `types` is the set of accepted types, made with FRAME_SET. */
void frame_parser_init(struct frame_parser *parser, uint64_t types);
void frame_parser_finish(struct frame_parser *parser);
/* Changes the accepted types from the next frame on. May be called in a frame's callback. */
void frame_parser_set_types(struct frame_parser *parser, uint64_t types);

/* Receives a complete frame. The payload is valid only during the call. Returning false drops
 * the rest of the input, for a connection that is closing. The callback must not call
 * frame_parser_finish. */
typedef bool (*frame_callback)(enum frame_type type, const uint8_t *payload, size_t size_bytes,
                               void *context);

/* Takes any piece of the stream and calls back for each frame that is complete. ERROR_PROTOCOL:
 * wrong version, type not accepted, flags; ERROR_LIMIT: too long for its type; ERROR_NO_MEMORY. */
enum error_code frame_parser_feed(struct frame_parser *parser, const void *bytes, size_t size_bytes,
                                  frame_callback callback, void *context, struct error *error);

/* Returns the largest payload of a type, or 0 for an unknown type. */
uint32_t frame_max_bytes(enum frame_type type);
const char *frame_type_text(unsigned type); /* "?" when there is none */
/* Asserts that the size is within the type's limit. */
void frame_encode_header(enum frame_type type, size_t payload_bytes,
                         uint8_t ret_header[FRAME_HEADER_BYTES]);

#endif
