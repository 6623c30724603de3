/* An interface for proposing commands to the Raft log. It serves modules that must not depend on
 * the module `replica`. main/wiring.c implements it. */
#ifndef CORE_PROPOSER_H
#define CORE_PROPOSER_H

#include <stdint.h>

#include "base/error.h"
#include "core/command.h"

/* Tells how a proposal ended. With ERROR_OK the command was applied at `index`, and `answer` is the
 * result. After ERROR_UNKNOWN it may still be applied later; after any other error it won't be. */
typedef void (*propose_cb)(void *context, enum error_code error, enum core_error answer,
                           uint64_t index);

struct proposer {
    /* Copies the command. The callback fires exactly once, and never from inside the call. */
    void (*propose)(void *context, const struct command *command, propose_cb on_done,
                    void *done_context);
    /* Returns the committed state. */
    const struct state *(*state)(void *context);
    void *context;
};

#endif
