/* Finds out which region serves a service, when a person is about to adopt it (put it under
 * Noctua's control). The finder reads the service's zones, replica set and latch. The finder asks
 * name servers if a zone can't be read, because they still answer while Route 53's API is down. The
 * finder changes nothing, and explain/adoption.h judges what it has found. */
#ifndef WATCH_FINDER_H
#define WATCH_FINDER_H

#include "core/adoption.h"
#include "poller/poller.h"

struct finder;

/* Creates the poller (poller/poller.h) that finds out where services run before their adoption. */
struct finder *finder_create(const struct poller_options *options);

/* Returns what the service's targets (zones, replica set and latch) show about the region in which
 * the service runs. Returns NULL while the targets are still being read; the caller should then
 * call again soon. The result is valid until the next iteration of the event loop.
 *
 * With `wants_fresh`, the targets are read again if the finder has been idle for a few seconds.
 * Otherwise any result from the current spec and epoch is returned. */
const struct whereabouts *finder_find(struct finder *finder, uint32_t service, bool wants_fresh);

/* For each service that awaits adoption, raises epochs[service] to the highest epoch (move number)
 * found in the service's fences, the markers that moves leave in zones and replica sets. So if this
 * group replaces a lost group of nodes, the adoption gets a higher epoch than any that the lost
 * group used. */
void finder_raise_epochs(const struct finder *finder, uint64_t epochs[SERVICE_MAX]);

#endif
