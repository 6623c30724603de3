/* Puts libraft's files in <directory>/raft in order before libraft loads them, after a crash or
 * damage. The caller holds the directory's lock, and libraft isn't writing. */
#ifndef REPLICA_LOG_FILES_H
#define REPLICA_LOG_FILES_H

#include <stdint.h>

#include "base/error.h"

/* Completes a truncation or snapshot installation that a crash has interrupted, and syncs the files
 * that the node is about to rely on. Call this before raft_init. `high_water` is the highest log
 * index that this node may have acknowledged (mark.h). Returns ERROR_CORRUPT, and changes nothing,
 * if the names of the files show that a part of the log is missing. Returns ERROR_INVALID for a
 * file that is no part of the log, and that libraft can't ignore. */
enum error_code log_files_prepare(const char *directory, uint64_t high_water, struct error *error);

/* Tries to make a damaged Raft log loadable again. Call this after libraft has failed to load the
 * log, with libraft's error message as `words`. If the message names a damaged segment (a file of
 * the log) whose entries are all covered by the snapshot, removes that segment and all older
 * segments, and returns true. */
bool log_files_remove_needless(const char *directory, const char *words);

/* Removes all closed segments (finished files of the log), because a snapshot has replaced them.
 * Returns whether it did. */
bool log_files_remove_all(const char *directory);

#endif
