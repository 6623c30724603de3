/* Every node tests its routes to the targets of the spec (core/reach.h), whether it leads or not.
 * A test changes nothing: it reads a zone's fence, rehearses the raise of one object, or sends the
 * latch a write whose condition can't hold. Services that share a route share its test.
 *
 * A route is also tested at once when a request on it fails or hangs, and when another node's
 * report says the opposite of it. So a leader learns within seconds whether a route fails for it
 * alone or for all nodes. */
#ifndef EXECUTOR_ROUTE_WATCH_H
#define EXECUTOR_ROUTE_WATCH_H

#include "core/policy.h"
#include "driver/driver.h"
#include "poller/poller.h"

/* Times the number of nodes: from one test of a zone to the next on a node. So the group asks
 * Route 53 at most four times a second, and once a second while a service moves. */
#define ROUTE_ZONE_GAP_MS 250
#define ROUTE_OVERDUE_MS 3000         /* a request without an answer for so long starts a test */
#define ROUTE_PASSES_AFTER_FAILURE 15 /* in a row; they take 30 s while the leader asks */

struct route_watch;

/* Creates the poller (poller/poller.h). Run it each second; nothing else starts a test.
 * The caller closes the drivers. */
struct route_watch *route_watch_create(const struct poller_options *options,
                                       struct driver *const drivers[TARGET_KIND_COUNT]);

/* Drivers that pass each request on to the real ones, and show the watch how it ends. They
 * have neither `prepare` nor `close`. */
void route_watch_drivers(struct route_watch *watch, struct driver *ret[TARGET_KIND_COUNT]);

/* Another node's report: a follower's on the leader, or the leader's on a follower. */
void route_watch_hear(struct route_watch *watch, const struct report *report, bool of_leader);
/* Adds to report->routes. */
void route_watch_report(struct route_watch *watch, struct report *report);

#endif
