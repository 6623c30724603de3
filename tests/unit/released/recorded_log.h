/* Replays the logs in tests/released/logs through the codec and state_apply.
 *
 * A log is named by its path without a suffix, and has these files:
 *
 *   .snapshot  the state before the first entry; without this file, the state is new
 *   .entries   for each entry, its size in four bytes (the lowest first), and a batch of one
 * command .digests   for each entry, the line that recorded_log_describe gave in the release
 *
 * A missing or malformed file fails the running test. */
#ifndef TEST_RECORDED_LOG_H
#define TEST_RECORDED_LOG_H

#include <glob.h>
#include <stddef.h>

#include "core/command.h"
#include "core/state.h"

#define RECORDED_LINE_SIZE 96
#define RECORDED_PREFIX_BYTES 4

/* Replaces `state`, which comes from allocate_zeroed, with the state at the end of the log. Fails
 * the test if an entry has another effect than it had in the release. */
void recorded_log_replay(const char *path, struct state *state);

/* Lists the logs of a folder whose names match a pattern, such as "open-*". Fails the test if there
 * are none. The caller frees the list with globfree. */
void recorded_log_find(const char *folder, const char *pattern, glob_t *ret);

/* A replay that goes entry by entry. */
struct recorded_log {
    struct state *state;
    char *entries, *digests;
    size_t entries_bytes, entries_read_bytes, digests_read_bytes;
    /* Of the entry that was applied last: */
    enum command_kind kind;
    enum core_error result;
    char recorded[RECORDED_LINE_SIZE];
};

/* Replaces `state` with the state at the beginning of the log. */
void recorded_log_init(struct recorded_log *log, const char *path, struct state *state);
void recorded_log_finish(struct recorded_log *log);
/* Returns false at the end of the log. */
bool recorded_log_apply_next(struct recorded_log *log);
/* Describes the entry that has just been applied to `state`: its index, the start of the state's
 * digest, its kind and its result. */
void recorded_log_describe(const struct state *state, enum command_kind kind,
                           enum core_error result, char line[RECORDED_LINE_SIZE]);

#endif
