/* Encodes and decodes the report that each node sends to the leader every second, as canonical
 * protobuf. Only open confirm windows and known opinions are sent. The functions are pure, and
 * any thread may call them. */
#ifndef CODEC_REPORT_CODEC_H
#define CODEC_REPORT_CODEC_H

#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"
#include "core/policy.h"

#define CODEC_REPORT_VERSION 1
#define CODEC_REPORT_SIZE_MAX (512 * 1024) /* bytes */

/* Appends a report to `out`. Only the first service_count (and region_count) elements of
 * `opinions` and `windows` are read. Refuses a report that no node could decode, and then leaves
 * `out` unchanged. */
enum error_code codec_encode_report(const struct report *report, struct buffer *out,
                                    struct error *error);

/* Decodes a report into *ret, which must be zeroed or hold an earlier report. Members that
 * weren't sent become zero, and on failure all of *ret does. The errors are those of
 * codec_decode_batch. `struct report` is large (about 400 KB), so don't put it on a small stack. */
enum error_code codec_decode_report(const void *bytes, size_t size_bytes, struct report *ret,
                                    struct error *error);

#endif
