/* Encodes and decodes log entries. An entry is a batch of commands that were proposed together.
 * The format is canonical protobuf, in which each value has only one valid encoding; the rules
 * are at the top of proto/noctua.proto. The functions are pure, and any thread may call them.
 *
 * A decoded command is safe to pass to core, because each length, count, enum, index, text and
 * number is within its limit. state_apply checks whether the command makes sense. */
#ifndef CODEC_COMMAND_CODEC_H
#define CODEC_COMMAND_CODEC_H

#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"
#include "core/command.h"

#define CODEC_BATCH_VERSION 1
#define CODEC_BATCH_COMMAND_MAX 256
/* In bytes. The largest command is a spec with its text. */
#define CODEC_BATCH_SIZE_MAX (2 * 1024 * 1024)

struct command_batch {
    struct command **commands;
    uint32_t count;
};

/* Appends one entry to `out`. Refuses commands that no node could decode (ERROR_INVALID,
 * ERROR_LIMIT), because such an entry would stop the whole group. On failure `out` is unchanged.
 * command.spec.text may be NULL if text_size is 0. */
enum error_code codec_encode_batch(const struct command *const *commands, uint32_t count,
                                   struct buffer *out, struct error *error);

/* Decodes one entry into commands on the heap, which codec_batch_finish frees. Unused array
 * elements, and the bytes after each text, are zero.
 *
 * Returns ERROR_UNSUPPORTED for an unknown version, kind, field or enum value, which means that
 * a newer node wrote the entry. Returns ERROR_PROTOCOL if the bytes aren't an entry in canonical
 * form, ERROR_LIMIT or ERROR_INVALID if a value is too large or out of range, and
 * ERROR_NO_MEMORY. */
enum error_code codec_decode_batch(const void *bytes, size_t size_bytes, struct command_batch *ret,
                                   struct error *error);

/* Frees all commands, with their specs and texts. A zeroed batch is fine. */
void codec_batch_finish(struct command_batch *batch);

#endif
