/* Finds out which region serves a service that isn't adopted, when a person is about to adopt it.
 * The finder reads the service's zones, replica set and latch. It asks name servers if a zone can't
 * be read, because they still answer while Route 53's API is down. The finder changes nothing, and
 * explain/adoption.h judges what it has found. */
#ifndef WATCH_FINDER_H
#define WATCH_FINDER_H

#include "core/adoption.h"
#include "driver/driver.h"
#include "poller/poller.h"

struct finder;

/* Creates the poller (poller/poller.h). The caller closes the drivers. */
struct finder *finder_create(const struct poller_options *options,
                             struct driver *const drivers[TARGET_KIND_COUNT]);

/* Returns the service's whereabouts, or NULL if they are still being read. The caller then asks
 * again soon. The result is valid until the loop's next turn.
 *
 * With `wants_fresh`, the targets are read again if the finder has been idle for a few seconds.
 * Otherwise any result will do that was found under the current spec and epoch. */
const struct whereabouts *finder_find(struct finder *finder, uint32_t service, bool wants_fresh);

/* Raises the element of each service that awaits adoption to the newest epoch that was found in its
 * fences, so that the adoption's epoch exceeds the epochs of the lost group. */
void finder_raise_epochs(const struct finder *finder, uint64_t epochs[SERVICE_MAX]);

#endif
