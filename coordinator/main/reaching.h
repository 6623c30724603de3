/* Tests this node's links and routes, for its report. */
#ifndef MAIN_REACHING_H
#define MAIN_REACHING_H

#include "node.h"

struct reaching {
    /* By place in config.peers: CLOCK_BOOTTIME since when the link is down; 0: it is up. */
    uint64_t link_lost_ms[NODE_MAX];
};

/* ret_drivers: those through which the leader's work goes, so that its failures are noticed. */
enum error_code node_watch_routes(struct noctuad *node,
                                  struct driver *ret_drivers[TARGET_KIND_COUNT],
                                  struct error *error);
/* Each second: starts the tests that are due. */
void node_test_routes(struct noctuad *node);
/* Each second: the followers test the routes that fail on the leader. */
void node_spread_failures(struct noctuad *node, const struct report *report);
/* replica_callbacks.on_leader_report */
void node_on_leader_report(void *context, const struct report *report);
void node_report_reach(struct noctuad *node, const struct replica_status *status,
                       struct report *report);

#endif
