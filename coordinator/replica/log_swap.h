/* Replaces the Raft log on disk for `noctuad recover` and `noctuad restore`. The simulator
 * (tests/sim) links its own version of log_swap. */
#ifndef REPLICA_LOG_SWAP_H
#define REPLICA_LOG_SWAP_H

#include <limits.h>
#include <raft.h>

#include "replica/replica.h"

/* Replaces raft/ with a log that consists of `snapshot`, by one atomic rename. ret_old_log receives
 * the path of the folder that keeps the old log. An old_incarnation of 0 means that the old log
 * belongs to no group and is empty. Such a log is removed instead of kept, and ret_old_log receives
 * "". */
enum error_code log_swap(const struct replica_options *options,
                         const struct raft_snapshot *snapshot, uint64_t old_incarnation,
                         uint64_t new_incarnation, char ret_old_log[PATH_MAX], struct error *error);

#endif
