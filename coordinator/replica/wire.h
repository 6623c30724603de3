/* Our own encoding of Raft's messages, which wire.c describes. libraft fails an assertion on
 * unexpected values, so the decoder checks every field from a peer first. These functions do no
 * I/O.
 *
 * Decoded entries come from malloc, in the shape that raft.h requires: one array of entries, and
 * one block for all their data, which every entry names as its `batch`. */
#ifndef REPLICA_WIRE_H
#define REPLICA_WIRE_H

#include <raft.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/buffer.h"
#include "base/error.h"

#define WIRE_FORMAT 1
#define WIRE_INDEX_MAX (UINT64_C(1) << 56) /* of a term and of a log index: no overflow, ever */
#define WIRE_ENTRY_MAX 512                 /* entries a message */
#define WIRE_ENTRY_BYTES_MAX (2 * 1024 * 1024)
#define WIRE_MESSAGE_BYTES_MAX (8 * 1024 * 1024) /* of one without snapshot, all in all */
#define WIRE_ADDRESS_MAX 255                     /* of a server, in a configuration */

/* A message to be sent, or a part of one. Entries' and snapshot's data is not copied: it must
 * outlive the buffers' use. Begin with a zeroed one, end with buffer_finish(&part.head). */
struct wire_part {
    struct buffer head;
    uv_buf_t buffers[1 + WIRE_ENTRY_MAX]; /* the head, then the data */
    uint32_t buffer_count;
    uint32_t entry_count; /* entries that went in */
};

/* Encodes a message. For APPEND_ENTRIES, encodes only as many entries from index `first` on as
 * fit, and at least one if there is any. Call it again for the rest, which becomes a message of
 * its own. Returns false for an unknown type, for data over a limit, or if memory is short. */
bool wire_encode(const struct raft_message *message, uint32_t first, struct wire_part *ret_part);

/* Checks and decodes. Fills all but server_id and server_address. On success the library's memory
 * in it is the caller's: hand it to the library or to wire_release. Untouched on failure:
 * ERROR_PROTOCOL, ERROR_LIMIT, ERROR_UNSUPPORTED, ERROR_NO_MEMORY. */
enum error_code wire_decode(const uint8_t *bytes, size_t size_bytes,
                            struct raft_message *ret_message, struct error *error);
void wire_release(struct raft_message *message);

/* What a node has on its disk, in a message of its own (PEERS_MESSAGE_NOTE). */
struct wire_note {
    raft_term term;  /* the sender's current term */
    raft_index held; /* the log up to this index is committed and on the sender's disk */
};

#define WIRE_NOTE_BYTES 17

void wire_encode_note(const struct wire_note *note, uint8_t bytes[WIRE_NOTE_BYTES]);
/* Untouched on failure: ERROR_PROTOCOL. */
enum error_code wire_decode_note(const uint8_t *bytes, size_t size_bytes,
                                 struct wire_note *ret_note, struct error *error);

enum wire_audit_kind {
    WIRE_AUDIT_NONE,     /* never sent */
    WIRE_AUDIT_QUESTION, /* with the leader's digest */
    WIRE_AUDIT_PROVEN,   /* the three answers say how far the sender trusts its state */
    WIRE_AUDIT_UNPROVEN,
    WIRE_AUDIT_DAMAGED /* has no digest */
};

/* The digest of the sender's state after a log entry (PEERS_MESSAGE_AUDIT). */
struct wire_audit {
    enum wire_audit_kind kind;
    raft_index log_index;
    uint8_t digest[32];
};

#define WIRE_AUDIT_BYTES 42

void wire_encode_audit(const struct wire_audit *audit, uint8_t bytes[WIRE_AUDIT_BYTES]);
/* Untouched on failure: ERROR_PROTOCOL. */
enum error_code wire_decode_audit(const uint8_t *bytes, size_t size_bytes,
                                  struct wire_audit *ret_audit, struct error *error);

/* The leader's state after a log entry (PEERS_MESSAGE_STATE). */
struct wire_state {
    raft_term term;
    raft_index log_index;
    const uint8_t *snapshot; /* points into the message */
    size_t size_bytes;
};

#define WIRE_STATE_HEAD_BYTES 17

/* The bytes of the snapshot follow this head. */
void wire_encode_state_head(raft_term term, raft_index log_index,
                            uint8_t bytes[WIRE_STATE_HEAD_BYTES]);
/* Untouched on failure: ERROR_PROTOCOL. */
enum error_code wire_decode_state(const uint8_t *bytes, size_t size_bytes,
                                  struct wire_state *ret_state, struct error *error);

/* Whether a configuration, as the library encodes it, is whole and within our limits. The library's
 * own decoder reads beyond the end of a bad one. */
bool wire_configuration_is_valid(const uint8_t *bytes, size_t size_bytes);

#endif
