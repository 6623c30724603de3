/* The leader reads what runs in each region of each service that has `capacity`, once a minute: so
 * that it is known how much the next region needs, how much it would have, and whether a
 * raise there would work. */
#ifndef EXECUTOR_CAPACITY_WATCH_H
#define EXECUTOR_CAPACITY_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "driver/capacity.h"
#include "poller/poller.h"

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

/* Creates the poller (poller/poller.h). It also reads the copies again as soon as a step has
 * finished changing them. The caller closes the drivers. */
struct capacity_watch *capacity_watch_create(const struct poller_options *options,
                                             struct driver *const drivers[TARGET_KIND_COUNT]);
/* Places of today's spec. NULL: nothing was read. */
const struct capacity_reading *capacity_watch_find(const struct capacity_watch *watch,
                                                   uint32_t service, uint32_t capacity,
                                                   uint32_t region);

#endif
