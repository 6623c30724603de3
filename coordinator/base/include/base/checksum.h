/* Checksums for the small text files of a data directory. They detect damage, not forgery.
 *
 * The first releases wrote these files without a checksum, so such a file is accepted.
 * A single damaged byte never makes a file's checksum look absent. */
#ifndef BASE_CHECKSUM_H
#define BASE_CHECKSUM_H

#include "base/buffer.h"

#define CHECKSUM_BYTES 11      /* bytes that checksum_append adds */
#define CHECKSUM_JSON_BYTES 22 /* bytes that checksum_append_json adds */

/* Returns the FNV-1a hash of the bytes. A change of any single byte changes this hash. */
uint32_t checksum_of(const char *bytes, size_t size_bytes);

/* Appends a checksum to the text: a NUL, and a line of '#' and eight hexadecimal digits. The text
 * must contain neither a NUL nor a '#'. */
bool checksum_append(struct buffer *text);

/* Verifies the checksum that checksum_append has put into a file, and returns false if the file is
 * damaged. Otherwise sets *size_bytes to the size of the text without the checksum. A file that has
 * no checksum is accepted. Bytes after the checksum are ignored, because a file that is overwritten
 * in place may keep the end of its former content. */
bool checksum_strip(const char *bytes, size_t *size_bytes);

/* Copies the text of a JSON object to `out`, and inserts "checksum" as its first member. The object
 * must not be empty. It may be followed by white space, which the checksum covers too. */
bool checksum_append_json(struct buffer *out, const char *object, size_t size_bytes);

/* Verifies the checksum that checksum_append_json has put into a file. Returns false if the file is
 * damaged, and true if it is intact or has no checksum. */
bool checksum_json_holds(const char *bytes, size_t size_bytes);

#endif
