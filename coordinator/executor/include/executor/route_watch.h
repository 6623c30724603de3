/* Every node tests its routes to the targets of the spec (core/reach.h), whether it leads or not.
 * A test changes nothing: it reads a zone's fence, rehearses the raise of one object, or sends the
 * latch a write whose condition can't hold. Services that share a route share its test.
 *
 * A route is also tested at once when a request on it fails or hangs, and when another node's
 * report says the opposite of it. So a leader learns within seconds whether a route fails for it
 * alone or for all nodes. */
#ifndef EXECUTOR_ROUTE_WATCH_H
#define EXECUTOR_ROUTE_WATCH_H

#include "base/clock.h"
#include "core/policy.h"
#include "driver/driver.h"

/* Times the number of nodes: from one test of a zone to the next on a node. So the group asks
 * Route 53 at most four times a second, and once a second while a service moves. */
#define ROUTE_ZONE_GAP_MS 250
#define ROUTE_OVERDUE_MS 3000         /* a request without an answer for so long starts a test */
#define ROUTE_PASSES_AFTER_FAILURE 15 /* in a row; they take 30 s while the leader asks */

struct route_watch_options {
    const struct clock *clock;
    struct driver *drivers[TARGET_KIND_COUNT]; /* the caller's */
    const struct state *(*state)(void *context);
    void *context;
    uint64_t every_ms;
};

struct route_watch;

/* NULL: no memory. */
struct route_watch *route_watch_create(const struct route_watch_options *options);
/* Only after the drivers have closed. */
void route_watch_destroy(struct route_watch *watch);

/* Drivers that pass each request on to those of the options, and show the watch how it ends. They
 * have neither `prepare` nor `close`. */
void route_watch_drivers(struct route_watch *watch, struct driver *ret[TARGET_KIND_COUNT]);

/* Starts the tests that are due; nothing else starts one. Call it each second, until the drivers
 * close. */
void route_watch_run(struct route_watch *watch);
/* Another node's report: a follower's on the leader, or the leader's on a follower. */
void route_watch_hear(struct route_watch *watch, const struct report *report, bool of_leader);
/* Adds to report->routes. */
void route_watch_report(struct route_watch *watch, struct report *report);

#endif
