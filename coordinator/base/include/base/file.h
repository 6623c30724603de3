/* Files that a person names in a configuration or a spec. */
#ifndef BASE_FILE_H
#define BASE_FILE_H

#include <stddef.h>

#include "base/error.h"

/* Reads a whole file into new memory, and adds a NUL. The content may be a secret, so free it
 * with file_forget. Every error message names the path.
 *
 * Returns ERROR_LIMIT, before reading, if the file is larger than limit_bytes, and
 * ERROR_NOT_FOUND if it doesn't exist. Returns ERROR_IO if reading fails, and for a pipe, a
 * terminal or a device, because reading one of those might never end. */
enum error_code file_read(const char *path, size_t limit_bytes, char **ret_bytes,
                          size_t *ret_size_bytes, struct error *error);
/* Like file_read, but also cleans the text with saved_text_clean (base/saved_text.h). If the
 * file isn't text, returns ERROR_INVALID with the message "PATH:LINE:COLUMN: why". */
enum error_code file_read_text(const char *path, size_t limit_bytes, char **ret_text,
                               size_t *ret_size_bytes, struct error *error);
/* Overwrites the bytes and frees them. `bytes` may be NULL. */
void file_forget(char *bytes, size_t size_bytes);

/* Replaces a file atomically, so that readers see either the old content or the new. The file
 * isn't synced, so a power cut can lose it. Use this only for data that can be obtained again.
 * Fails with ERROR_IO or ERROR_LIMIT. */
enum error_code file_replace(const char *path, const char *bytes, size_t size_bytes,
                             struct error *error);

#endif
