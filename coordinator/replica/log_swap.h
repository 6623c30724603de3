/* The part of a recovery that changes files. The simulator (tests/sim) links its own version of
 * this function. */
#ifndef REPLICA_LOG_SWAP_H
#define REPLICA_LOG_SWAP_H

#include <limits.h>
#include <raft.h>

#include "replica/replica.h"

/* Replaces raft/ with a log that consists of `snapshot`, by one atomic rename. ret_old_log receives
 * the folder that keeps the old log. If old_incarnation is 0, the old log is empty; it is then
 * removed, and ret_old_log receives "". */
enum error_code log_swap(const struct replica_options *options,
                         const struct raft_snapshot *snapshot, uint64_t old_incarnation,
                         uint64_t new_incarnation, char ret_old_log[PATH_MAX], struct error *error);

#endif
