/* The executor's options. The leader's other workers use the same proposer. */
#ifndef EXECUTOR_OPTIONS_H
#define EXECUTOR_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/clock.h"
#include "base/entropy.h"
#include "core/command.h"
#include "driver/driver.h"

/* How a proposal ended: OK with core's answer and index, or NOT_LEADER, or UNKNOWN (it may still be
 * applied later). */
typedef void (*propose_cb)(void *context, enum error_code error, enum core_error answer,
                           uint64_t index);

/* The way into the log. The command is copied in the call; the callback fires exactly once, never
 * from inside the call. */
struct proposer {
    void (*propose)(void *context, const struct command *command, propose_cb on_done,
                    void *done_context);
    const struct state *(*state)(void *context);
    void *context;
};

struct executor_options {
    uv_loop_t *loop;
    const struct clock *clock;
    const struct entropy *entropy;
    struct driver *drivers[TARGET_KIND_COUNT]; /* the caller closes them, after the executor */
    struct proposer proposer;
    /* CLOCK_BOOTTIME when this process proposed the last TICK that was applied; 0: none this term
     */
    uint64_t (*tick_proposed_ms)(void *context);
    /* How long a lease of the service's active region may still be held (executor/leases.h) */
    uint64_t (*lease_wait_ms)(void *context, uint32_t service);
    void *context;
};

#endif
