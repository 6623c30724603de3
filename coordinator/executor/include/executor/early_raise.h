/* Sends the requests of early raises, which scale up a standby while the active region is only
 * suspected (core/early_raise.h). While a RAISE log entry allows it, the leader asks each workload
 * of the standby to start its copies (pods, tasks or instances), and retries until the platform
 * accepts the request. Nothing waits for these requests, and their results aren't written to the
 * log. A new leader simply sends them again, which is safe because a request never reduces the
 * number of copies. */
#ifndef EXECUTOR_EARLY_RAISE_H
#define EXECUTOR_EARLY_RAISE_H

#include "driver/capacity.h"
#include "poller/poller.h"

struct early_raiser;

/* Creates the poller (poller/poller.h) that scales up standbys before a failover is decided. */
struct early_raiser *early_raiser_create(const struct poller_options *options);

#endif
