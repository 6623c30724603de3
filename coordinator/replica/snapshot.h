/* The bytes of a snapshot, on disk and on the wire: the state (codec/state_codec.h), and from
 * feature level 4 on its SHA-256 before it. libraft has a checksum only for the file `.meta`.
 *
 * The checksum has the form of a protobuf field. So a version that doesn't know checksums still
 * finds the feature level, and asks for an upgrade. These functions do no I/O. */
#ifndef REPLICA_SNAPSHOT_H
#define REPLICA_SNAPSHOT_H

#include "base/buffer.h"
#include "base/error.h"
#include "core/state.h"

#define SNAPSHOT_HASH_BYTES 32
#define SNAPSHOT_HEAD_BYTES (2 + SNAPSHOT_HASH_BYTES) /* of a snapshot with a checksum */

enum snapshot_condition {
    SNAPSHOT_INTACT,
    SNAPSHOT_UNCHECKED, /* it has no checksum */
    SNAPSHOT_DAMAGED
};

void snapshot_hash(const void *bytes, size_t size_bytes, uint8_t hash[SNAPSHOT_HASH_BYTES]);

enum snapshot_condition snapshot_check(const void *bytes, size_t size_bytes);

/* `out` must be empty. The errors are those of codec_encode_state. */
enum error_code snapshot_encode(const struct state *state, struct buffer *out, struct error *error);

/* ERROR_CORRUPT: it is damaged. ERROR_UNSUPPORTED: a newer version wrote it. ERROR_NO_MEMORY.
 * After an error, `into` may hold anything. */
enum error_code snapshot_decode(const void *bytes, size_t size_bytes, struct state *into,
                                struct error *error);

#endif
