/* What this node can reach, for its report. */
#include "node.h"

/* A link that was never up counts from the node's start. */
static void report_links(struct noctuad *node, const struct replica_status *status,
                         struct report *report) {
    const struct state *state = replica_state(node->replica);
    uint64_t now_ms = clock_boottime_ms(node->clock);
    for (uint32_t n = 0; n < state->node_count; n++) {
        uint64_t lost_ms = node->began_ms; /* `peers` may lack the node */
        for (uint32_t p = 0; p < status->peer_count; p++) {
            if (status->peers[p].id == state->nodes[n].id) {
                uint64_t *since_ms = &node->link_lost_ms[p];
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
    }
}
