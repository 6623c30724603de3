/* Puts files into directories, for the commands that write certificates and configuration. */
#ifndef BASE_DIRECTORY_H
#define BASE_DIRECTORY_H

#include <limits.h>
#include <stddef.h>
#include <sys/types.h>

#include "base/error.h"

#define DIRECTORY_OWN_GROUP ((gid_t)-1)

/* Writes "directory/name". Fails with ERROR_LIMIT. */
enum error_code directory_path(const char *directory, const char *name, char ret_path[PATH_MAX],
                               struct error *error);

/* Makes the directory unless it exists. Its parent must exist. A new directory gets exactly this
 * mode, whatever the umask is. No other thread may be making files. */
enum error_code directory_make(const char *directory, mode_t mode, gid_t group,
                               struct error *error);

/* Writes and syncs a temporary file, and then renames it. So the name never shows a partial file,
 * or one with another mode or group. An existing file is replaced. */
enum error_code directory_write(const char *directory, const char *name, mode_t mode, gid_t group,
                                const void *bytes, size_t size_bytes, struct error *error);

/* Waits until the disk has the names in a directory, or the content of a file. */
enum error_code directory_sync(const char *path, struct error *error);

/* Removes the directory with all that it holds, as far as that is possible. Follows no link. */
void directory_remove(const char *directory);

#endif
