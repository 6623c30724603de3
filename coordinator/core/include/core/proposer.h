/* An interface for proposing commands to the Raft log. It serves modules that must not depend on
 * the module `replica`. main/wiring.c implements it. */
#ifndef CORE_PROPOSER_H
#define CORE_PROPOSER_H

#include <stdint.h>

#include "base/error.h"
#include "core/command.h"

/* Reports how a proposal ended. If `error` is ERROR_OK, the command was applied at the log index
 * `index`, and `answer` is its result. If `error` is ERROR_UNKNOWN, the command may still be
 * applied later. After any other error, it will never be applied. */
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
