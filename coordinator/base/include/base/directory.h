/* Puts files into directories, for the commands that write certificates and configuration. */
#ifndef BASE_DIRECTORY_H
#define BASE_DIRECTORY_H

#include <limits.h>
#include <stddef.h>
#include <sys/types.h>

#include "base/error.h"

#define DIRECTORY_OWN_GROUP ((gid_t) - 1)

/* Stores the path "directory/name" in ret_path. Returns ERROR_LIMIT if the path is too long. */
enum error_code directory_path(const char *directory, const char *name, char ret_path[PATH_MAX],
                               struct error *error);

/* Makes the directory unless it exists. Its parent must exist. A new directory gets exactly this
 * mode, whatever the umask is. The function briefly changes the process's umask, so no other thread
 * may be creating files meanwhile. */
enum error_code directory_make(const char *directory, mode_t mode, gid_t group,
                               struct error *error);

/* Writes a file atomically: writes and syncs a temporary file, and then renames it to `name`. So a
 * reader never sees a partial file, or a file with the wrong mode or group. An existing file is
 * replaced. */
enum error_code directory_write(const char *directory, const char *name, mode_t mode, gid_t group,
                                const void *bytes, size_t size_bytes, struct error *error);

/* Calls fsync(2) on the path. That makes a directory's entries, or a file's content, durable. */
enum error_code directory_sync(const char *path, struct error *error);

/* Removes the directory and everything in it, and ignores errors. Doesn't follow symbolic links. */
void directory_remove(const char *directory);

#endif
