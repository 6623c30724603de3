/* Every node, leader or not, tests its reach: its network path to each target of the spec
 * (core/reach.h). Services that share a path share its test. A test changes nothing. For a zone, it
 * reads the fence. For a capacity, it checks that one object could be scaled up. For a latch, it
 * sends a conditional write whose condition is always false.
 *
 * A path is also tested at once when a request on it fails or hangs, and when another node's report
 * contradicts this node's result. So a leader learns within seconds whether a target is unreachable
 * for the leader alone or for all nodes. */
#ifndef EXECUTOR_REACH_WATCH_H
#define EXECUTOR_REACH_WATCH_H

#include "core/policy.h"
#include "driver/driver.h"
#include "poller/poller.h"
#include "poller/reach_record.h"

/* A node waits this long, multiplied by the number of nodes, between two tests of DNS zones. So all
 * nodes together send Route 53 at most four tests a second. While a service moves, the regular
 * tests slow down to one a second. */
#define REACH_ZONE_GAP_MS 250

/* If an ordinary request to a target is unanswered for this long, its network path is tested. */
#define REACH_OVERDUE_MS 3000

/* After a network path has failed, this many tests in a row must pass before the node reports that
 * the path works. While the leader reports that it can't reach the target, the tests follow each
 * other quickly, and take 30 s in all. */
#define REACH_PASSES_AFTER_FAILURE 15

struct reach_watch;

/* Creates the poller (poller/poller.h). Run the poller each second; nothing else starts a test. The
 * caller closes the drivers. */
struct reach_watch *reach_watch_create(const struct poller_options *options,
                                       struct driver *const drivers[TARGET_KIND_COUNT]);

/* Fills `ret` with wrapper drivers. Each forwards its requests to the real driver, and tells the
 * watch whether they succeeded. The wrappers have no `prepare` or `close` function. */
void reach_watch_drivers(struct reach_watch *watch, struct driver *ret[TARGET_KIND_COUNT]);

/* Compares the network paths in another node's report with this node's own test results, and
 * schedules a test of each path on which they differ. The leader calls this with its followers'
 * reports. A follower calls it with the leader's report, and sets `of_leader`. */
void reach_watch_compare_report(struct reach_watch *watch, const struct report *report,
                                bool of_leader);
/* Returns the test results of the network path to this service's latch. Services that share a
 * bucket and a role share a path, and its test tries to write the latch of only one of them. The
 * function returns NULL for the other services, and also if the path has no result yet. */
const struct reach_record *reach_watch_find_latch_test(const struct reach_watch *watch,
                                                       uint32_t service);
/* Adds two kinds of network paths to report->routes: the paths that fail on this node, and the
 * paths that fail on the leader but that tests have proved to work on this node. */
void reach_watch_add_to_report(struct reach_watch *watch, struct report *report);

#endif
