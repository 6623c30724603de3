/* Gathers from the node's modules the facts (struct facts, explain/facts.h) from which status,
 * alarms and everything else that people see are derived. */
#include "main/node.h"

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

static void fill_own_config(const struct node_config *config, struct facts *ret) {
    ret->node = config->node;
    ret->version = NOCTUA_VERSION;
    ret->control = config->control;
    ret->control_count = config->control_count;
    ret->api_port_offset = (int)config->listen.api.port - (int)config->listen.peer.port;
    ret->page_after.no_quorum_ms = config->alarm.no_quorum_ms;
    ret->page_after.not_ready_ms = config->alarm.not_ready_ms;
    ret->page_after.pause_forgotten_ms = config->alarm.pause_forgotten_ms;
    ret->page_after.primary_elsewhere_ms = config->alarm.primary_elsewhere_ms;
}

/* Fills in this node's place in the group. */
static void fill_group(struct noctuad *node, struct facts *ret) {
    struct replica_status status;
    replica_read_status(node->replica, &status);
    node->was_caught_up = !status.is_damaged && (node->was_caught_up || status.caught_up);
    ret->leads = status.leads;
    ret->leader_id = status.leader_id;
    ret->term = status.term;
    ret->caught_up = status.caught_up;
    ret->was_caught_up = node->was_caught_up;
    ret->is_damaged = status.is_damaged;
    ret->is_told_removed = status.is_told_removed;
    ret->quorum_contact_ms = status.quorum_contact_ms;
    ret->last_log_index = status.last_log_index;
    fill_links(&status, ret);
    fill_strangers(&status, ret);
    for (; ret->peer_count < status.peer_count; ret->peer_count++) {
        const struct replica_peer *peer = status.peers[ret->peer_count].config;
        ret->peers[ret->peer_count] = (struct peer_facts){peer->name, peer->host, peer->port};
    }
}

static void fill_if_leader(struct noctuad *node, struct facts *ret) {
    if (!leader_input(node->leader, &node->policy)) {
        return;
    }
    ret->policy = &node->policy;
    ret->readings = node->readings;
    for (uint32_t s = 0; s < node->state->spec.service_count; s++) {
        bool is_leased = leases_wait_ms(&node->leases, node->state, s, node->policy.now_ms) != 0;
        ret->leased_services |= (uint64_t)is_leased << s;
    }
}

static void gather_facts(struct noctuad *node, const struct state *state, struct facts *ret) {
    *ret = (struct facts){.state = state,
                          .readings = &readings_none,
                          .own_report = node->report.sequence == 0 ? NULL : &node->report,
                          .repeats_routes = restart_repeats_routes(node->publisher.restart),
                          .dropped_line_count = log_dropped_count(),
                          .leases = node->lease_asks.held,
                          .troubles = node->messages.troubles,
                          .trouble_count = node->messages.trouble_count};
    fill_own_config(&node->config, ret);
    fill_group(node, ret);
    fill_if_leader(node, ret);
    ret->now_ms = clock_boottime_ms(node->clock);
    ret->wall_ms = clock_wall_ms(node->clock);
    alarms_fill_facts(&node->alarms, ret);
    observer_find_primaries(&node->observer, ret->primaries);
    for (uint32_t s = 0; s < SERVICE_MAX; s++) {
        ret->waiting[s] = waiting_steps_read(&node->waiting_steps, ret, s);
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
