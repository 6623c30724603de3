/* Encodes the whole committed state as a snapshot in canonical protobuf, and computes its
 * digest. A snapshot has every member of `struct state`, so two states give the same bytes
 * exactly if they are equal. Elements beyond an array's count aren't part of the state. They are
 * never touched, so that their memory needn't become resident. The functions are pure, and any
 * thread may call them. */
#ifndef CODEC_STATE_CODEC_H
#define CODEC_STATE_CODEC_H

#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"
#include "core/state.h"

#define CODEC_SNAPSHOT_VERSION 1
#define CODEC_SNAPSHOT_SIZE_MAX (64 * 1024 * 1024) /* bytes */

/* Appends a snapshot to `out`. A state that no node could decode again is refused with
 * ERROR_INTERNAL, and `out` is unchanged. That error means a bug: the caller should log it, and
 * not write the snapshot. */
enum error_code codec_encode_state(const struct state *state, struct buffer *out,
                                   struct error *error);

/* Decodes a snapshot into `into`. That state is first zeroed by returning its pages to the
 * kernel, so it must be private memory, as from malloc, and not a mapped file. On failure its
 * content is undefined, and the caller must discard it.
 *
 * Returns ERROR_UNSUPPORTED for a newer format or feature level. ERROR_PROTOCOL, ERROR_LIMIT and
 * ERROR_INVALID mean the same as for codec_decode_batch. */
enum error_code codec_decode_state(const void *bytes, size_t size_bytes, struct state *into,
                                   struct error *error);

/* Computes SHA-256. It needs no memory, and so can't fail. */
void codec_hash(const void *bytes, size_t size_bytes, uint8_t hash[32]);

/* SHA-256 of the bytes that codec_encode_state would write. */
void codec_state_digest(const struct state *state, uint8_t digest[32]);

/* Zeroes a state without making its memory resident. */
void codec_zero_state(struct state *state);

#endif
