/* Every node, leader or not, tests its reach: its network path to each target of the spec
 * (core/reach.h). Services that share a path share its test. A test changes nothing. For a zone, it
 * reads the fence. For a capacity, it checks that one object could be scaled up. For a latch, it
 * sends a conditional write whose condition is always false.
 *
 * A path is also tested at once when a request on it fails or hangs, and when another node's report
 * contradicts this node's result. So a leader learns within seconds whether a target is unreachable
 * for the leader alone or for all nodes. */
#ifndef WATCH_REACH_WATCH_H
#define WATCH_REACH_WATCH_H

#include "core/policy.h"
#include "driver/driver.h"
#include "poller/poller.h"
#include "poller/reach_record.h"

/* Between two tests of DNS zones, a node waits this long, multiplied by the number of nodes. So the
 * whole group sends Route 53 at most four tests a second. While a service moves, the whole group
 * sends only one regular test a second. */
#define REACH_ZONE_GAP_MS 250

/* If an ordinary request to a target is unanswered for this long, its network path is tested. */
#define REACH_OVERDUE_MS 3000

/* After a network path has failed on a node, this many tests in a row must pass before the node
 * tells the leader that the path works there. If the path fails on the leader meanwhile, the node
 * runs these tests in quick succession, so that they take 30 s in all. */
#define REACH_PASSES_AFTER_FAILURE 15

struct reach_watch;

/* Creates the poller (poller/poller.h). Run the poller each second; nothing else starts a test.
 * The leader tests a service's zones every few seconds while the rule for moves needs to know
 * whether they answer (rule_needs_dns). */
struct reach_watch *reach_watch_create(const struct poller_options *options);

/* Fills `ret` with wrapper drivers. Each forwards its requests to the real driver, and tells the
 * watch whether they succeeded. The wrappers have no `prepare` or `close` function. */
void reach_watch_drivers(struct reach_watch *watch, struct driver *ret[TARGET_KIND_COUNT]);

/* Compares the network paths in another node's report with this node's own test results, and
 * schedules a test of each path on which they differ. The leader calls this with its followers'
 * reports. A follower calls it with the leader's report, and sets `of_leader`. */
void reach_watch_compare_report(struct reach_watch *watch, const struct report *report,
                                bool of_leader);
/* Returns the result of testing whether this node may write the service's latch, or NULL if this
 * poller has no such result. It has none before the first test has ended. It also has none if it
 * tests another service's latch instead: of all latches with the same S3 bucket and IAM role, it
 * tests only one. */
const struct reach_record *reach_watch_find_latch_test(const struct reach_watch *watch,
                                                       uint32_t service);
/* Adds this node's results for network paths to report->routes. It adds each path that fails on
 * this node. On a follower, it also adds each path that the leader can't use, if tests have proved
 * that the follower can. */
void reach_watch_add_to_report(struct reach_watch *watch, struct report *report);

#endif
