/* The options of executor_create. They have their own header so that the executor's private files
 * can use them without depending on executor.h. */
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
    /* Returns the CLOCK_BOOTTIME at which this process proposed the last applied TICK (the log
     * entry that records the time), or 0 if there is none in this Raft term. */
    uint64_t (*tick_proposed_ms)(void *context);
    /* Returns how much longer the service's active region may hold a lease (executor/leases.h). */
    uint64_t (*lease_wait_ms)(void *context, uint32_t service);
    void *context;
};

#endif
