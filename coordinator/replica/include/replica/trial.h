/* Prepares the trial start of `noctuad --check-config`. A start writes to its data directory, so a
 * trial runs on a copy. Each copied file gives this process the same access rights as the original,
 * so that the trial fails where the real start would. */
#ifndef REPLICA_TRIAL_H
#define REPLICA_TRIAL_H

#include "base/error.h"

struct trial {
    const char *directory; /* the node's data directory, which stays as it is */
    const char *folder;    /* a temporary folder */
    const char *copy;      /* the path of the copy, in `folder`; it must not exist yet */
    const char *cluster, *node;
    bool is_locked; /* the result of trial_is_locked: the node is running */
    bool may_make;  /* a real start would create the data directory if it is missing */
};

/* Whether the data directory is locked, which means that the node is running. */
bool trial_is_locked(const char *directory);

/* Copies the data directory to trial->copy, for a trial start of the node. Also checks the free
 * space and the type of the real file system, which a start on the copy can't test. The Raft log of
 * a running node isn't copied, because it changes all the time, and the node has already shown that
 * it can be loaded.
 *
 * Returns ERROR_UNAVAILABLE if the temporary folder trial->folder can't be used. Any other error
 * means that a real start would fail. */
enum error_code trial_prepare(const struct trial *trial, struct error *error);

/* A trial start runs on a temporary copy of the data directory, so its errors name that copy.
 * Replaces the copy's path in the error's message with the path of the real data directory. */
void trial_name_real_directory(const struct trial *trial, struct error *error);

#endif
