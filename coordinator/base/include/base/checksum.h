/* Checksums for the small text files of a data directory. They detect damage, not forgery.
 *
 * Older versions wrote these files without a checksum, and must still read them after a roll-back.
 * So a checksum stands where those versions don't look, and a file without one is accepted. One
 * damaged byte never makes a file with a checksum look like a file without one. */
#ifndef BASE_CHECKSUM_H
#define BASE_CHECKSUM_H

#include "base/buffer.h"

#define CHECKSUM_BYTES 11      /* what checksum_append adds */
#define CHECKSUM_JSON_BYTES 22 /* what checksum_append_json adds */

/* Appends a NUL and the line "#HEX" to a text, which must have neither a NUL nor a '#'. */
bool checksum_append(struct buffer *text);

/* Returns false if the file is damaged. Otherwise lowers *size_bytes to the size of the text.
 * Bytes after the checksum are ignored, because a file that is overwritten in place may keep the
 * end of its former content. */
bool checksum_strip(const char *bytes, size_t *size_bytes);

/* Appends the text of a JSON object that has members, with the member "checksum" before them. The
 * object may be followed by white space, which the checksum covers too. */
bool checksum_append_json(struct buffer *out, const char *object, size_t size_bytes);

/* Returns false if a file from checksum_append_json is damaged. */
bool checksum_json_holds(const char *bytes, size_t size_bytes);

#endif
