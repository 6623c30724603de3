/* Gathers from the node's modules the facts (struct facts, explain/facts.h) from which status,
 * alarms and everything else that people see are derived. */
#include "main/node.h"

#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "explain/facts.h"
#include "explain/waiting_steps.h"

static bool is_refusal(const struct error *link_error) {
    return link_error->code == ERROR_DENIED || link_error->code == ERROR_REFUSED;
}

/* Fills ret->strangers with this node's peers that are not in the group's committed list of nodes.
 */
static void fill_strangers(const struct replica_status *status, struct facts *ret) {
    for (uint32_t p = 0; p < status->peer_count; p++) {
        const struct replica_peer_status *peer = &status->peers[p];
        if (state_find_node(ret->state, peer->id) != NONE_INDEX) {
            continue;
        }
        /* Once the group exists, it is normal that a node outside of it doesn't run. */
        if (peer->link_error != NULL &&
            (ret->state->node_count == 0 || is_refusal(peer->link_error))) {
            ret->stranger_link_errors[ret->stranger_count] = peer->link_error->message;
        }
        struct stranger_facts *stranger = &ret->strangers[ret->stranger_count++];
        *stranger = (struct stranger_facts){.up = peer->up,
                                            .joining = peer->member != REPLICA_STRANGER,
                                            .match_index = peer->match_log_index};
        (void)TEXT_COPY(stranger->name, peer->config->name);
    }
}

static void fill_links(const struct replica_status *status, struct facts *ret) {
    ret->missing_peers = (UINT32_C(1) << ret->state->node_count) - 1;
    for (uint32_t p = 0; p < status->peer_count; p++) {
        const struct replica_peer_status *peer = &status->peers[p];
        const struct error *error = peer->link_error;
        uint32_t n = state_find_node(ret->state, peer->id);
        if (n == NONE_INDEX) {
            continue;
        }
        ret->missing_peers &= ~(UINT32_C(1) << n);
        ret->links[n] =
            (struct link_facts){peer->up, peer->member == REPLICA_JOINING, peer->match_log_index};
        if (error != NULL) {
            ret->refused_links |= (uint32_t)is_refusal(error) << n;
            ret->link_errors[n] = error->message;
        }
    }
}

static void gather_facts(struct noctuad *node, const struct state *state, struct facts *ret) {
    struct replica_status status;
    replica_read_status(node->replica, &status);
    memset(ret, 0, sizeof *ret);
    ret->state = state;
    bool leads = leader_input(node->leader, &node->policy);
    ret->policy = leads ? &node->policy : NULL;
    ret->readings = leads ? node->readings : &readings_none;
    ret->own_report = node->report.sequence == 0 ? NULL : &node->report;
    ret->node = node->config.node;
    ret->version = NOCTUA_VERSION;
    ret->control = node->config.control;
    ret->control_count = node->config.control_count;
    ret->now_ms = clock_boottime_ms(node->clock);
    ret->wall_ms = clock_wall_ms(node->clock);
    ret->leads = status.leads;
    ret->leader_id = status.leader_id;
    ret->term = status.term;
    ret->caught_up = status.caught_up;
    ret->is_damaged = status.is_damaged;
    ret->is_told_removed = status.is_told_removed;
    node->was_caught_up = !status.is_damaged && (node->was_caught_up || status.caught_up);
    ret->was_caught_up = node->was_caught_up;
    ret->repeats_routes = restart_repeats_routes(node->publisher.restart);
    ret->quorum_contact_ms = status.quorum_contact_ms;
    fill_links(&status, ret);
    ret->page_after.no_quorum_ms = node->config.alarm.no_quorum_ms;
    ret->page_after.not_ready_ms = node->config.alarm.not_ready_ms;
    ret->page_after.pause_forgotten_ms = node->config.alarm.pause_forgotten_ms;
    ret->page_after.primary_elsewhere_ms = node->config.alarm.primary_elsewhere_ms;
    alarms_fill_facts(&node->alarms, ret);
    ret->leases = node->lease_asks.held;
    for (uint32_t s = 0; leads && s < node->state->spec.service_count; s++) {
        bool is_leased = leases_wait_ms(&node->leases, node->state, s, ret->now_ms) != 0;
        ret->leased_services |= (uint64_t)is_leased << s;
    }
    observer_find_primaries(&node->observer, ret->primaries);
    for (uint32_t s = 0; s < SERVICE_MAX; s++) {
        ret->waiting[s] = waiting_steps_read(&node->waiting_steps, ret, s);
    }
    ret->last_log_index = status.last_log_index;
    ret->dropped_line_count = log_dropped_count();
    ret->troubles = node->messages.troubles;
    ret->trouble_count = node->messages.trouble_count;
    fill_strangers(&status, ret);
    ret->api_port_offset = (int)node->config.listen.api.port - (int)node->config.listen.peer.port;
    for (; ret->peer_count < status.peer_count; ret->peer_count++) {
        const struct replica_peer *peer = status.peers[ret->peer_count].config;
        ret->peers[ret->peer_count] = (struct peer_facts){peer->name, peer->host, peer->port};
    }
}

void node_facts(void *context, struct facts *ret) {
    struct noctuad *node = context;
    gather_facts(node, node->state, ret);
}

void node_disk_facts(void *context, const struct state *on_disk, struct facts *ret) {
    struct noctuad *node = context;
    gather_facts(node, on_disk, ret);
    /* `on_disk` may have a newer spec than the applied state, so a service's index may differ
     * between the two. This node's report uses the indexes of the applied spec. So if the specs
     * differ, replace the report with one that is made for `on_disk`.
     *
     * The primaries that this node has observed are stored by the same indexes. The loop below
     * therefore always marks each replica set's primary as unknown. */
    if (ret->own_report != NULL &&
        (node->observer.is_from_disk || ret->own_report->spec_index != on_disk->spec_index)) {
        ret->own_report = observer_report_by_disk(&node->observer, on_disk, &node->report);
    }
    for (uint32_t s = 0; s < on_disk->spec.service_count; s++) {
        ret->primaries[s] = (struct primary_facts){
            .is_watched = on_disk->spec.services[s].mongo.used, .region = NONE_INDEX};
    }
}

/* --- fresh readings that an operator asks for --- */

void node_survey_names(void *context, uint32_t service, name_survey_cb callback,
                       void *callback_context) {
    struct noctuad *node = context;
    name_watch_survey(node->name_watch, service, callback, callback_context);
}

void node_read_latch(void *context, uint32_t service, struct latch_wish wish,
                     latch_surveyed_cb callback, void *callback_context) {
    struct noctuad *node = context;
    latch_watch_survey(node->latch_watch, service, wish, callback, callback_context);
}

const struct selftest_report *node_selftest(void *context, const struct selftest_plan *plan,
                                            bool begins) {
    struct noctuad *node = context;
    return begins ? selftest_begin(node->selftest, plan) : selftest_find(node->selftest, plan->id);
}
