/* The executor's options. */
#ifndef EXECUTOR_OPTIONS_H
#define EXECUTOR_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/clock.h"
#include "base/entropy.h"
#include "core/proposer.h"
#include "driver/driver.h"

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
