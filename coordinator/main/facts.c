#include "facts.h"

#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "backup_watch.h"
#include "incidents.h"
#include "latching.h"
#include "verifying.h"
#include "leasing.h"
#include "messages.h"
#include "reporting.h"
#include "waiting_steps.h"
#include "watching.h"

static const char *trouble(const void *context, const char *service, uint32_t step) {
    const struct noctuad *node = context;
    return executor_trouble(node->executor, service, step);
}

void node_target_facts(const struct inspection *found, struct target_facts *ret) {
    *ret = (struct target_facts){
        .result = found->result == INSPECTION_RIGHT        ? TARGET_RIGHT
                  : found->result == INSPECTION_UNREADABLE ? TARGET_UNREADABLE
                  : found->result == INSPECTION_IMMOVABLE  ? TARGET_IMMOVABLE
                                                           : TARGET_FOREIGN,
        .read_ms = found->read_ms,
        .words = found->words,
        .is_newer = found->is_newer,
        .is_fenced = found->result == INSPECTION_ELSEWHERE,
        .of_old_side = found->of_old_side,
        .write_concern = found->write_concern,
        .remedy = found->result == INSPECTION_UNREADABLE ? "" : found->remedy,
        .points_to = found->points_to,
        .ttl = found->ttl,
        .sets = found->sets,
    };
}

static void target(const void *context, const char *service, const char *zone,
                   struct target_facts *ret) {
    const struct noctuad *node = context;
    const struct inspection *found =
        inspector_find(node->inspector, service, zone == NULL ? INSPECTION_SET : zone);
    const struct state *state = replica_state(node->replica);
    uint32_t place = state_find_service(state, service);
    *ret = (struct target_facts){.result = TARGET_NOT_READ, .words = "not read yet"};
    if (found != NULL && place != NONE_INDEX &&
        inspection_is_current(found, &state->services[place])) {
        node_target_facts(found, ret);
    }
}

static bool copies(const void *context, uint32_t service, uint32_t capacity, uint32_t region,
                   struct copies_facts *ret) {
    const struct noctuad *node = context;
    const struct capacity_reading *found =
        capacity_watch_find(node->capacity_watch, service, capacity, region);
    *ret = (struct copies_facts){.words = "not read yet"};
    if (found != NULL) {
        const struct driver_copies *read = &found->copies;
        bool is_scaled = read->floor != NONE_INDEX && read->asked >= read->floor;
        *ret = (struct copies_facts){.known = !found->failed,
                                     .lacks_ready = read->lacks_ready,
                                     .restart = read->restart,
                                     .asked = read->asked,
                                     .ready = read->ready,
                                     .scales_to = is_scaled ? read->ceiling : 0,
                                     .read_ms = found->read_ms,
                                     .epoch = found->epoch,
                                     .words = found->words,
                                     .caution = found->caution[0] == '\0' ? NULL : found->caution,
                                     .manager = read->manager[0] == '\0' ? NULL : read->manager};
    }
    return ret->known;
}

static const char *run_trouble(const void *context, uint64_t number) {
    const struct noctuad *node = context;
    return runs_trouble(node->runs, number);
}

static bool is_paged(const void *context, enum alarm alarm, const char *service) {
    return (incidents_alarms(context, service) & ALARM_BIT(alarm)) != 0;
}

static void fill_strangers(const struct noctuad *node, const struct replica_status *status,
                           struct facts *ret) {
    for (uint32_t p = 0; p < status->peer_count; p++) {
        const struct replica_peer_status *peer = &status->peers[p];
        if (state_find_node(ret->state, peer->id) != NONE_INDEX) {
            continue;
        }
        struct stranger_facts *stranger = &ret->strangers[ret->stranger_count++];
        *stranger = (struct stranger_facts){.up = peer->up,
                                            .joining = peer->member != REPLICA_STRANGER,
                                            .match_index = peer->match_log_index};
        (void)TEXT_COPY(stranger->name, node->config.peers[p].name);
    }
}

void node_facts(struct noctuad *node, struct facts *ret) {
    node_facts_of(node, replica_state(node->replica), ret);
}

void node_facts_of(struct noctuad *node, const struct state *state, struct facts *ret) {
    struct replica_status status;
    replica_read_status(node->replica, &status);
    memset(ret, 0, sizeof *ret);
    ret->state = state;
    bool leads = leader_input(node->leader, &node->known->policy);
    ret->policy = leads ? &node->known->policy : NULL;
    ret->own_report = node->reporting->report.sequence == 0 ? NULL : &node->reporting->report;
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
    node->known->was_caught_up = node->known->was_caught_up || status.caught_up;
    ret->was_caught_up = node->known->was_caught_up;
    ret->repeats_routes = node->known->repeats_routes;
    ret->quorum_contact_ms = status.quorum_contact_ms;
    for (uint32_t n = 0; n < state->node_count; n++) {
        for (uint32_t p = 0; p < status.peer_count; p++) {
            if (status.peers[p].id == state->nodes[n].id) {
                ret->links[n] = (struct link_facts){status.peers[p].up,
                                                    status.peers[p].member == REPLICA_JOINING,
                                                    status.peers[p].match_log_index};
            }
        }
    }
    ret->page_after.no_quorum_ms = node->config.alarm.no_quorum_ms;
    ret->page_after.not_ready_ms = node->config.alarm.not_ready_ms;
    ret->page_after.pause_forgotten_ms = node->config.alarm.pause_forgotten_ms;
    ret->page_after.primary_elsewhere_ms = node->config.alarm.primary_elsewhere_ms;
    ret->is_paged = is_paged;
    ret->paged_context = node->incidents;
    ret->leases = node->leasing->held;
    node_primaries(node, ret->primaries);
    for (uint32_t s = 0; s < SERVICE_MAX; s++) {
        ret->waiting[s] = node_waiting_facts(node, ret, s);
    }
    ret->last_log_index = status.last_log_index;
    ret->dropped_line_count = log_dropped_count();
    ret->troubles = node->messages->troubles;
    ret->trouble_count = node->messages->trouble_count;
    fill_strangers(node, &status, ret);
    if (leads) {
        ret->trouble = trouble;
        ret->target = target;
        ret->copies = copies;
        ret->run_trouble = run_trouble;
        ret->latch = node_latch_facts;
        ret->dns = node_dns_facts;
        ret->trouble_context = node;
        ret->backup = node_backup_facts;
    }
}
