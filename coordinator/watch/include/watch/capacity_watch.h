/* Once a minute, the leader counts the replicas in each region of every service that has `capacity`
 * in the spec. The readings tell how many replicas the next move needs, how many each standby has,
 * and whether scaling the standby up would work. main/facts.c passes them on to `noctuactl status`
 * and `noctuactl ready`. */
#ifndef WATCH_CAPACITY_WATCH_H
#define WATCH_CAPACITY_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "driver/capacity.h"
#include "poller/poller.h"
#include "watch/vcpu_watch.h"

/* The last reading of one capacity (a scalable object, such as a Deployment) in one region. */
struct capacity_reading {
    uint64_t read_ms; /* CLOCK_BOOTTIME; 0 if nothing was read yet */
    /* The service's epoch at the time when the read of `copies` began. It is 0 if a move was still
     * scaling this capacity up at that time. */
    uint64_t epoch;
    struct driver_copies copies;
    /* True if the last reading failed. `copies` and `epoch` then still have their values from the
     * last successful reading. */
    bool failed;

    /* The warnings from the dry run of scaling up (capacity_seen.caution), or NULL. They name what
     * a person should check, although scaling up may still work. The watch owns the text. */
    char *caution;

    const struct vcpu_reading *quota; /* the AWS quota that limits the copies, or NULL */

    /* Why the reading failed, or what would prevent scaling up; "" if there is no problem. */
    char words[REASON_SIZE];
};

struct capacity_watch;

/* Creates the poller (poller/poller.h). The poller also reads the replicas again as soon as a step
 * has finished changing them. The caller closes the drivers. */
struct capacity_watch *capacity_watch_create(const struct poller_options *options,
                                             struct driver *const drivers[TARGET_KIND_COUNT]);
/* From now on, each reading tells `quotas` which vCPU quota the capacity depends on. */
void capacity_watch_share_pools(struct capacity_watch *watch, struct vcpu_watch *quotas);
/* Returns the last reading. The arguments are indexes in the current spec. Returns NULL if this
 * node isn't the leader, or has read nothing under the current spec. */
const struct capacity_reading *capacity_watch_find(const struct capacity_watch *watch,
                                                   uint32_t service, uint32_t capacity,
                                                   uint32_t region);

#endif
