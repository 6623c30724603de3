/* Every node, leader or not, tests its reach: its network path to each target of the spec
 * (core/reach.h). A test changes nothing. It reads a zone's fence, rehearses scaling one object up,
 * or sends the latch a write whose condition can't hold. Services that share a path share its test.
 *
 * A path is also tested at once when a request on it fails or hangs, and when another node's report
 * contradicts this node's result. So a leader learns within seconds whether a target is unreachable
 * for the leader alone or for all nodes. */
#ifndef EXECUTOR_REACH_WATCH_H
#define EXECUTOR_REACH_WATCH_H

#include "core/policy.h"
#include "driver/driver.h"
#include "poller/poller.h"

/* A node waits this long, multiplied by the number of nodes, between two tests of zones. So the
 * whole group asks Route 53 at most four times a second, and once a second while a service
 * moves. */
#define REACH_ZONE_GAP_MS 250
#define REACH_OVERDUE_MS 3000 /* a request that is unanswered for this long starts a test */
/* After a failure, this many tests in a row must pass before the node reports a success. They take
 * 30 s while the leader reports the target as unreachable. */
#define REACH_PASSES_AFTER_FAILURE 15

struct reach_watch;

/* Creates the poller (poller/poller.h). Run the poller each second; nothing else starts a test. The
 * caller closes the drivers. */
struct reach_watch *reach_watch_create(const struct poller_options *options,
                                       struct driver *const drivers[TARGET_KIND_COUNT]);

/* Fills `ret` with drivers that forward each request to the real driver, and let the watch see how
 * the request ends. These drivers have neither `prepare` nor `close`. */
void reach_watch_drivers(struct reach_watch *watch, struct driver *ret[TARGET_KIND_COUNT]);

/* Compares another node's report with this node's results, and schedules tests where they differ.
 * The leader passes in the followers' reports, and a follower the leader's. */
void reach_watch_compare_report(struct reach_watch *watch, const struct report *report,
                                bool of_leader);
/* Adds this node's failing paths to report->routes, and the paths that fail for the leader but are
 * proved to work here. */
void reach_watch_add_to_report(struct reach_watch *watch, struct report *report);

#endif
