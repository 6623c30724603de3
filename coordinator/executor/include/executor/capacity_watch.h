/* The leader reads what runs in each region of each service that has `capacity`, once a minute: so
 * that it is known how much the next region needs, how much it would have, and whether a
 * raise there would work. */
#ifndef EXECUTOR_CAPACITY_WATCH_H
#define EXECUTOR_CAPACITY_WATCH_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/clock.h"
#include "executor/executor.h"
#include "driver/capacity.h"

struct capacity_watch_options {
    uv_loop_t *loop;
    const struct clock *clock;
    struct driver *drivers[TARGET_KIND_COUNT]; /* the caller's; closed after the watch */
    struct proposer proposer;
    uint64_t every_ms;
};

/* What was read last. */
struct capacity_reading {
    uint64_t read_ms; /* CLOCK_BOOTTIME; 0: not yet */
    uint64_t epoch;   /* the service's when `copies` were asked for; 0: a raise was under way */
    struct driver_copies copies;
    bool failed;               /* the last reading; `copies` and `epoch` are of the one before */
    char caution[REASON_SIZE]; /* capacity_seen's */
    char words[REASON_SIZE];   /* why it failed, or what is in the way of a raise; "": nothing */
};

struct capacity_watch;

/* Never fails but for memory (NULL). */
struct capacity_watch *capacity_watch_create(const struct capacity_watch_options *options);
void capacity_watch_lead(struct capacity_watch *watch, bool leads, uint64_t term);
/* An entry was applied: if a step has finished changing copies, the watch reads them again. */
void capacity_watch_poke(struct capacity_watch *watch);
/* Places of today's spec. NULL: nothing was read. */
const struct capacity_reading *capacity_watch_find(const struct capacity_watch *watch,
                                                   uint32_t service, uint32_t capacity,
                                                   uint32_t region);
/* on_closed fires when the last request has come back; then it is freed. */
void capacity_watch_close(struct capacity_watch *watch, void (*on_closed)(void *context),
                          void *context);

#endif
