/* The leader's answer to a report that asks for leases, as canonical protobuf. Pure. */
#ifndef CODEC_LEASE_CODEC_H
#define CODEC_LEASE_CODEC_H

#include <stddef.h>

#include "base/buffer.h"
#include "base/error.h"
#include "core/lease.h"

#define CODEC_LEASE_SIZE_MAX (64 * 1024) /* bytes */

/* Appends the answer to `out`. Refuses an answer that no node could decode, and then leaves
 * `out` unchanged. */
enum error_code codec_encode_lease(const struct lease_answer *answer, struct buffer *out,
                                   struct error *error);

/* Decodes an answer, and overwrites all of *ret. On failure *ret is unchanged. The errors are
 * those of codec_decode_batch. */
enum error_code codec_decode_lease(const void *bytes, size_t size_bytes, struct lease_answer *ret,
                                   struct error *error);

#endif
