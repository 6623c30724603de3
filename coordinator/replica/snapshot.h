/* The format of a snapshot, on disk and on the wire. A snapshot is the encoded state
 * (codec/state_codec.h). The state's SHA-256 precedes it, because libraft's own checksum covers
 * only the snapshot's file `.meta`. Snapshots of releases before 0.5.0 lack that checksum.
 *
 * The checksum has the form of a protobuf field. So a version that doesn't know checksums still
 * finds the feature level, and asks for an upgrade. These functions do no I/O. */
#ifndef REPLICA_SNAPSHOT_H
#define REPLICA_SNAPSHOT_H

#include "base/buffer.h"
#include "base/error.h"
#include "core/state.h"

#define SNAPSHOT_HASH_BYTES 32
#define SNAPSHOT_HEAD_BYTES (2 + SNAPSHOT_HASH_BYTES) /* the checksum's tag, length and hash */

enum snapshot_condition {
    SNAPSHOT_INTACT,
    SNAPSHOT_UNCHECKED, /* it has no checksum */
    SNAPSHOT_DAMAGED
};

enum snapshot_condition snapshot_check(const void *bytes, size_t size_bytes);

/* Encodes the state as a snapshot into `out`, which must be empty. The errors are those of
 * codec_encode_state. */
enum error_code snapshot_encode(const struct state *state, struct buffer *out, struct error *error);

/* Checks and decodes a snapshot. Returns ERROR_CORRUPT if it is damaged, ERROR_UNSUPPORTED if a
 * newer version wrote it, or ERROR_NO_MEMORY. After an error, `into` may hold anything. */
enum error_code snapshot_decode(const void *bytes, size_t size_bytes, struct state *into,
                                struct error *error);

#endif
