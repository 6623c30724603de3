/* The file of `noctuactl backup`: a snapshot of the committed state (codec/state_codec.h), with a
 * head that says where and when it was taken, and a checksum. The functions are pure.
 *
 *     bytes  content; numbers are big-endian, and names are padded with NULs
 *        16  "noctua backup\n"
 *         4  the format's version
 *         8  the size of the whole file
 *         8  the beginning of the SHA-256 of the 28 bytes before
 *         4  the feature level
 *     3 x 8  incarnation, log index, wall time in ms
 *    2 x 64  the names of the group and of the node
 *         n  the snapshot
 *        32  the SHA-256 of all bytes before
 *
 * Every later format must keep the first four fields and the last, so that each version can tell a
 * newer file from a cut or damaged file. */
#ifndef CODEC_BACKUP_CODEC_H
#define CODEC_BACKUP_CODEC_H

#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"
#include "codec/state_codec.h"
#include "core/state.h"

#define CODEC_BACKUP_VERSION 1
#define CODEC_BACKUP_HEAD_BYTES 192
#define CODEC_BACKUP_CHECKSUM_BYTES 32
#define CODEC_BACKUP_SIZE_MAX                                                                      \
    (CODEC_BACKUP_HEAD_BYTES + CODEC_SNAPSHOT_SIZE_MAX + CODEC_BACKUP_CHECKSUM_BYTES)

struct backup_head {
    char cluster[NAME_SIZE];
    char node[NAME_SIZE]; /* the node that took the backup */
    uint64_t wall_ms;     /* when the backup was taken, by the wall clock of `node` */
    uint64_t incarnation;
    uint64_t index; /* the last log entry that the state includes */
    uint32_t feature_level;
};

/* Writes a whole backup into `out`, which must be empty, and stays empty on failure. Returns
 * ERROR_INVALID if the group or the node has no name. Otherwise fails like codec_encode_state. */
enum error_code codec_encode_backup(const struct state *state, const char *node, uint64_t wall_ms,
                                    struct buffer *out, struct error *error);

/* Checks that the bytes are a whole, undamaged backup, and reads the head. Doesn't decode the
 * state, so any feature level passes. An error's message is worded so that the caller can put the
 * file's name and a colon before it. The errors are:
 *
 *   ERROR_INVALID      not a backup of Noctua, or empty
 *   ERROR_CORRUPT      cut short, or damaged; the message says which
 *   ERROR_UNSUPPORTED  a newer format
 *   ERROR_LIMIT        larger than CODEC_BACKUP_SIZE_MAX */
enum error_code codec_check_backup(const void *bytes, size_t size_bytes,
                                   struct backup_head *ret_head, struct error *error);

/* Like codec_check_backup, but also decodes the state, as codec_decode_state does. Returns
 * ERROR_UNSUPPORTED for a newer feature level too. On failure the content of `into` is
 * undefined. */
enum error_code codec_decode_backup(const void *bytes, size_t size_bytes,
                                    struct backup_head *ret_head, struct state *into,
                                    struct error *error);

#endif
