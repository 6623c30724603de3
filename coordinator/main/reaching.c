#include "reaching.h"

#include <string.h>

#include "receiver_routes.h"

static const struct state *current_state(void *context) {
    const struct noctuad *node = context;
    return replica_state(node->replica);
}

enum error_code node_watch_routes(struct noctuad *node,
                                  struct driver *ret_drivers[TARGET_KIND_COUNT],
                                  struct error *error) {
    struct route_watch_options options = {
        .clock = node->clock,
        .state = current_state,
        .context = node,
        .every_ms = node->config.inspect.every_ms,
    };
    memcpy(options.drivers, node->drivers, sizeof options.drivers);
    node->route_watch = route_watch_create(&options);
    if (node->route_watch == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "out of memory");
    }
    route_watch_drivers(node->route_watch, ret_drivers);
    return node_watch_receivers(node, error);
}

/* Below feature level 3 no report can carry the results. */
void node_test_routes(struct noctuad *node) {
    if (replica_state(node->replica)->feature_level >= 3 && !node->ending) {
        route_watch_run(node->route_watch);
        node_test_receivers(node);
    }
}

void node_spread_failures(struct noctuad *node, const struct report *report) {
    struct replica_status status;
    bool fails = false;
    for (uint32_t i = 0; i < report->route_count; i++) {
        const struct report_route *route = &report->routes[i];
        fails = fails || (!route->works && route_is_of_target(route->kind));
    }
    replica_read_status(node->replica, &status);
    if (fails && status.leads) {
        replica_spread_report(node->replica, report);
    }
}

void node_on_leader_report(void *context, const struct report *report) {
    struct noctuad *node = context;
    if (!node->stopping) {
        route_watch_hear(node->route_watch, report, true);
        node_test_routes(node);
    }
}

/* A link that was never up counts from the node's start. */
static void report_links(struct noctuad *node, const struct replica_status *status,
                         struct report *report) {
    const struct state *state = replica_state(node->replica);
    uint64_t now_ms = clock_boottime_ms(node->clock);
    for (uint32_t n = 0; n < state->node_count; n++) {
        uint64_t lost_ms = node->began_ms; /* `peers` may lack the node */
        for (uint32_t p = 0; p < status->peer_count; p++) {
            if (status->peers[p].id == state->nodes[n].id) {
                uint64_t *since_ms = &node->reaching->link_lost_ms[p];
                *since_ms = status->peers[p].up ? 0 : *since_ms == 0 ? now_ms : *since_ms;
                lost_ms = *since_ms;
            }
        }
        if (lost_ms != 0) {
            report->lost_links[report->lost_link_count++] =
                (struct lost_link){state->nodes[n].id, now_ms - lost_ms};
        }
    }
}

void node_report_reach(struct noctuad *node, const struct replica_status *status,
                       struct report *report) {
    /* An older leader would refuse a report with these fields. */
    report->tells_reach = replica_state(node->replica)->feature_level >= 3;
    report->pages = report->tells_reach && config_has_alarm(&node->config);
    report->lost_link_count = 0;
    report->route_count = 0;
    if (report->tells_reach) {
        report_links(node, status, report);
        route_watch_report(node->route_watch, report);
        node_report_receivers(node, report);
    }
}
