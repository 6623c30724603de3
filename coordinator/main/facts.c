/* Gathers from the node's modules the facts (struct facts, explain/facts.h) from which status,
 * alarms and everything else that people see are derived. */
#include "main/node.h"

#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "core/capacity.h"
#include "core/rule.h"
#include "explain/check_doubt.h"
#include "explain/dns.h"
#include "explain/facts.h"
#include "explain/waiting_steps.h"

/* --- what only the leader knows --- */

static const char *find_step_trouble(const void *context, const char *service, uint32_t step) {
    const struct noctuad *node = context;
    return executor_trouble(node->executor, service, step);
}

static void find_target(const void *context, const char *service, const char *zone,
                        struct target_facts *ret) {
    const struct noctuad *node = context;
    inspector_find_facts(node->inspector, service, zone, ret);
}

static bool find_copies(const void *context, uint32_t service, uint32_t capacity, uint32_t region,
                        struct copies_facts *ret) {
    const struct noctuad *node = context;
    capacity_watch_find_facts(node->capacity_watch, service, capacity, region, ret);
    if (ret->read_ms != 0) {
        const char *trouble = early_raiser_trouble(node->early_raiser, service, capacity, region);
        ret->words = trouble[0] != '\0' ? trouble : ret->words;
    }
    ret->are_unheld_workers =
        ret->are_unheld_workers &&
        leases_wait_ms(&node->leases, node->state, service, clock_boottime_ms(node->clock)) == 0;
    return ret->known;
}

static void find_latch(const void *context, uint32_t service, struct latch_facts *ret) {
    const struct noctuad *node = context;
    latch_watch_find_facts(node->latch_watch, node->inspector, service, ret);
}

static const char *find_run_trouble(const void *context, uint64_t number) {
    const struct noctuad *node = context;
    return runs_trouble(node->runs, number);
}

static void find_dns(const void *context, uint32_t service, struct dns_facts *ret) {
    const struct noctuad *node = context;
    dns_watch_find(node->dns_watch, service, ret);
    rehearsal_watch_find(node->rehearsal_watch, service, ret->rehearsals);
    served_watch_find_way(node->served_watch, service, &ret->way);
}

static void find_served(const void *context, uint32_t service, struct served_facts *ret) {
    const struct noctuad *node = context;
    served_watch_find(node->served_watch, service, ret);
}

static bool find_names(const void *context, uint32_t service, struct name_findings *findings) {
    const struct noctuad *node = context;
    return name_watch_find(node->name_watch, service, findings);
}

void node_survey_names(void *context, uint32_t service, name_survey_cb callback,
                       void *callback_context) {
    struct noctuad *node = context;
    name_watch_survey(node->name_watch, service, callback, callback_context);
}

static void find_backup(const void *context, uint32_t service, uint32_t backup,
                        struct backup_facts *ret) {
    const struct noctuad *node = context;
    backup_watch_find(node->backup_watch, service, backup, ret);
}

static struct check_doubt find_check_doubt(const void *context, uint32_t service, uint32_t region,
                                           uint32_t check) {
    const struct noctuad *node = context;
    if (!observer_has_current_spec(&node->observer)) {
        return (struct check_doubt){DOUBT_NOT_PASSING, 0};
    }
    return probe_engine_doubt(node->observer.engine, service, region,
                              node->state->spec.services[service].checks[check].name);
}

static struct source_doubts find_alarm_doubts(const void *context, uint32_t service,
                                              uint32_t region, uint32_t check) {
    const struct noctuad *node = context;
    if (!observer_has_current_spec(&node->observer)) {
        return (struct source_doubts){0};
    }
    return cloudwatch_checks_doubts(node->observer.cloudwatch, service, region, check);
}

static const struct database_warnings *find_database_warnings(const void *context, uint32_t service,
                                                              uint32_t database, uint32_t region) {
    const struct noctuad *node = context;
    return database_watch_warnings(node->database_watch, service, database, region);
}

/* --- what every node knows --- */

static bool is_paged(const void *context, enum alarm alarm, const char *service) {
    return (incidents_alarms(context, service) & ALARM_BIT(alarm)) != 0;
}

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

static void read_copies(const struct noctuad *node, uint32_t service, uint32_t region,
                        struct service_readings *readings) {
    bool has_all = true;
    bool has_failed = false;
    for (uint32_t c = 0; c < node->state->spec.services[service].capacity_count; c++) {
        struct copies_facts found;
        capacity_watch_find_facts(node->capacity_watch, service, c, region, &found);
        has_all = has_all && found.known && found.ready >= capacity_wanted(node->state, service, c);
        has_failed = has_failed || (found.read_ms != 0 && !found.known);
    }
    readings->ready_regions |= (uint32_t)has_all << region;
    readings->unread_regions |= (uint32_t)has_failed << region;
}

void node_add_readings(const struct noctuad *node, struct policy_input *input) {
    const struct state *state = node->state;
    const struct facts facts = {.state = state,
                                .target = find_target,
                                .latch = find_latch,
                                .dns = find_dns,
                                .readings_context = node};
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        struct service_readings *readings = &input->readings[s];
        if (!rule_is_needed(state, s)) {
            continue;
        }
        reach_watch_read_dns(node->reach_watch, s, readings);
        readings->left_regions = dns_find_facts(&facts, s).answers.left_regions;
        readings->cannot_sign = dns_find_unsigned_zone(&facts, s) != NULL;
        if (executor_has_read_change(node->executor, s)) {
            readings->left_regions |= ~(UINT32_C(1) << state->services[s].execution.to);
        }
        for (uint32_t r = 0; r < state->spec.region_count; r++) {
            if (spec_may_serve(&state->spec, s, r)) {
                readings->refused_regions |= (uint32_t)!dns_can_follow(&facts, s, r) << r;
                read_copies(node, s, r, readings);
            }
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
    ret->is_paged = is_paged;
    ret->paged_context = &node->alarms.incidents;
    ret->leases = node->lease_asks.held;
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
    if (leads) {
        ret->trouble = find_step_trouble;
        ret->target = find_target;
        ret->check_doubt = find_check_doubt;
        ret->alarm_doubts = find_alarm_doubts;
        ret->database_warnings = find_database_warnings;
        ret->copies = find_copies;
        ret->run_trouble = find_run_trouble;
        ret->latch = find_latch;
        ret->dns = find_dns;
        ret->served = find_served;
        ret->names = find_names;
        ret->readings_context = node;
        ret->backup = find_backup;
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

/* --- a fresh reading of a latch, for `noctuactl dns prepare` --- */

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
