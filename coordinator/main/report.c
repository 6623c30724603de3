/* The report that every node sends to the leader. This file collects its parts from the modules,
 * and on the leader it answers the reports that ask for leases.
 *
 * A leader of the last release refuses a report with a field that it doesn't know, so a new field
 * stays empty until the group has reached its feature level. */
#include "main/node.h"

#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "config/control.h"

/* Adds to the report a list of the other nodes to which this node has no working link, and for how
 * long each link has been down. A node may be in the group but missing from the key `peers` of this
 * node's configuration. Its link is then reported as down since this process started. */
static void report_links(struct noctuad *node, const struct replica_status *status,
                         struct report *report) {
    const struct state *state = node->state;
    uint64_t now_ms = clock_boottime_ms(node->clock);
    for (uint32_t n = 0; n < state->node_count; n++) {
        uint64_t lost_ms = node->began_ms;
        bool is_in_peers = false;
        for (uint32_t p = 0; p < status->peer_count; p++) {
            if (status->peers[p].id == state->nodes[n].id) {
                uint64_t *since_ms = &node->link_lost_ms[p];
                *since_ms = status->peers[p].up ? 0 : *since_ms == 0 ? now_ms : *since_ms;
                lost_ms = *since_ms;
                is_in_peers = true;
            }
        }
        if (lost_ms != 0) {
            report->lost_links[report->lost_link_count++] =
                (struct lost_link){state->nodes[n].id, now_ms - lost_ms, !is_in_peers};
        }
    }
}

static void report_reach(struct noctuad *node, const struct replica_status *status,
                         struct report *report) {
    report->tells_reach = true;
    report->pages = config_has_alarm(&node->config);
    report->lost_link_count = 0;
    report->route_count = 0;
    report_links(node, status, report);
    reach_watch_add_to_report(node->reach_watch, report);
    receiver_reach_add_to_report(node->receiver_reach, node->alarms.pager, report);
}

/* Fills in the report's header: which node reports, and how much of the log it has applied. */
static void begin_report(struct noctuad *node, const struct replica_status *status,
                         struct report *report) {
    const struct state *state = node->state;
    uint64_t sequence = report->sequence + 1;
    if (report->spec_index != state->spec_index) {
        /* The spec has changed, and may have fewer services. Clear the report, so that it keeps no
         * data of services that are gone. */
        report_clear(report);
    }
    report->node_id = status->id;
    report->boot = status->boot;
    report->sequence = sequence;
    report->applied_index = state->applied_index;
    report->spec_index = state->spec_index;
    report->service_count = state->spec.service_count;
    report->region_count = state->spec.region_count;
    report->wall_ms = clock_wall_ms(node->clock);
    report->feature_level = node->feature_level;
    (void)TEXT_COPY(report->region, node->config.region);
    memcpy(report->storage, status->storage, sizeof report->storage);
    (void)TEXT_COPY(report->version, NOCTUA_VERSION);
}

static void report_own_troubles(const struct noctuad *node, struct report *report) {
    int64_t days = tls_identity_days_left(node->identity, report->wall_ms);
    report->certificate_days = days < 0 ? 0 : (uint32_t)days;
    (void)TEXT_COPY(report->certificate_trouble, node->certificate_trouble);
    (void)TEXT_COPY(report->expiring, tls_identity_expiring(node->identity));
    report->has_refused_files = node->has_refused_files;
    report->has_broken_config = node->has_broken_config;
    report->has_older_crl = node->has_older_crl;
    (void)TEXT_COPY(report->key_for_restart, node->key_for_restart);
    (void)TEXT_COPY(report->unread_secret, node->alarms.unread_secret);
    report->unwritable_latches = latch_watch_unwritable(node->latch_watch);
    report->disk_is_full = replica_disk_is_full(node->replica);
    report->has_other_members = replica_has_other_members(node->replica);
    report->abstains_without = control_needed_regions(&node->config, node->state);
}

void node_see_leader(struct noctuad *node) {
    if (leases_see_leader(&node->leases, clock_boottime_ms(node->clock))) {
        fence_watch_note_return(node->fence_watch);
    }
}

void node_send_report(struct noctuad *node) {
    struct report *report = &node->report;
    struct replica_status status;
    replica_read_status(node->replica, &status);
    if (status.caught_up && (node->leases.leads || status.leader_id != status.id)) {
        node_see_leader(node);
    }
    begin_report(node, &status, report);
    report_own_troubles(node, report);
    lease_asks_report(&node->lease_asks, report);
    report_reach(node, &status, report);
    observer_report_sets(&node->observer, report);
    local_programs_report(&node->programs, report);
    observer_report(&node->observer, report);
    url_watch_add_to_report(node->url_watch, report);
    database_watch_add_to_report(node->database_watch, report);
    replica_send_report(node->replica, report);
}

void node_spread_reach_failures(struct noctuad *node) {
    const struct report *report = &node->report;
    struct replica_status status;
    bool fails = false;
    for (uint32_t i = 0; i < report->route_count; i++) {
        const struct reach_entry *route = &report->routes[i];
        fails = fails || (!route->works && reach_kind_is_of_target(route->kind));
    }
    replica_read_status(node->replica, &status);
    if (fails && status.leads) {
        replica_spread_report(node->replica, report);
    }
}

/* --- granting leases (core/lease.h) --- */

struct lease_request {
    struct noctuad *node;
    uint64_t from, boot, number;
    /* `services` says which services' leases are requested: bit n stands for service n of the spec.
     * `spec_index` is the log index of that spec. */
    uint64_t services, spec_index;
};

/* Grants the leases that a node has requested. Only a leader may do that, so node_grant_leases
 * first has Raft confirm that this node still leads (replica_barrier). `error` is the result of
 * that confirmation. If nothing is granted, the requesting node asks again. */
static void on_lease_barrier(void *context, enum error_code error) {
    const struct lease_request request = *(struct lease_request *)context;
    struct noctuad *node = request.node;
    free(context);
    if (error != ERROR_OK || node->stopping || !node->leases.leads || request.services == 0 ||
        request.spec_index != node->state->spec_index) {
        return;
    }
    struct lease_answer answer = {.boot = request.boot, .number = request.number};
    node_see_leader(node);
    uint64_t services = request.services & ~fence_watch_doubts(node->fence_watch);
    leases_grant(&node->leases, node->state, services, clock_boottime_ms(node->clock), &answer);
    if (request.from == node->id) {
        node_on_lease(node, &answer);
    } else {
        replica_send_lease(node->replica, request.from, &answer);
    }
}

void node_grant_leases(struct noctuad *node, const struct report *report) {
    if (report->lease_ask == 0 || !node->leases.leads ||
        state_find_node(node->state, report->node_id) == NONE_INDEX) {
        return;
    }
    struct lease_request *request = allocate_zeroed(sizeof *request);
    *request = (struct lease_request){.node = node,
                                      .from = report->node_id,
                                      .boot = report->boot,
                                      .number = report->lease_ask,
                                      .services = report->lease_services,
                                      .spec_index = report->spec_index};
    replica_barrier(node->replica, on_lease_barrier, request);
}
