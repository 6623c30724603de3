/* Prepares the trial start of `noctuad --check-config`. A start writes to its data directory, so a
 * trial runs on a copy. The copy is as readable and writable as the original, so that the trial
 * fails where the real start would. */
#ifndef REPLICA_TRIAL_H
#define REPLICA_TRIAL_H

#include <stdbool.h>

#include "base/error.h"

struct trial {
    const char *directory; /* the node's data directory, which stays as it is */
    const char *folder;    /* a temporary folder */
    const char *copy;      /* in `folder`; doesn't exist yet */
    const char *cluster, *node;
    bool is_locked; /* by trial_is_locked */
    bool may_make;  /* the node makes a missing directory by itself */
};

/* Whether a process, which is the running node, has locked the data directory. */
bool trial_is_locked(const char *directory);

/* Makes the copy, and checks what a copy can't show: the room and the kind of the real file system.
 * The log of a running node isn't copied: it changes all the time, and the node has loaded it.
 *
 * Returns ERROR_UNAVAILABLE if `folder` is unfit for a trial. Other errors would fail the start. */
enum error_code trial_prepare(const struct trial *trial, struct error *error);

/* Makes a message about the copy name the real data directory. */
void trial_name_real_directory(const struct trial *trial, struct error *error);

#endif
