/* A small file of the data directory that a thread of its own replaces, so that the caller never
 * waits for the disk. Nothing is synced: after a crash the file may be older, cut short or gone. */
#ifndef REPLICA_BACKGROUND_FILE_H
#define REPLICA_BACKGROUND_FILE_H

#include "base/buffer.h"
#include "base/error.h"

struct background_file;

/* Appends what <directory>/<name> holds to `content`, and starts the thread. A file that is
 * missing, unreadable or larger than the buffer's limit counts as empty. */
enum error_code background_file_create(const char *directory, const char *name,
                                       struct buffer *content, struct background_file **ret_file,
                                       struct error *error);

/* Takes the buffer's memory. Content that still waits for the thread is dropped. A failure to write
 * is logged, once until a write succeeds. */
void background_file_replace(struct background_file *file, struct buffer *content);

/* Writes what waits, and ends the thread. This call does wait for the disk. NULL: nothing. */
void background_file_destroy(struct background_file *file);

#endif
