/* Reads the nodes' reports to tell what each node can reach (see explain/reach.h). Only the leader
 * has all reports; another node knows only what it can reach itself. */
#include "explain/reach.h"

#include <assert.h>

#include "base/text.h"
#include "core/capacity.h"
#include "core/mongo_count.h"
#include "explain/group.h"
#include "explain/replica_set.h"

const struct report *reach_report(const struct facts *facts, uint32_t node) {
    assert(node < facts->state->node_count);
    const struct report *report = facts_current_report(facts, node);
    return report != NULL && report->tells_reach ? report : NULL;
}

const struct lost_link *reach_find_lost_link(const struct report *report, uint64_t node_id) {
    for (uint32_t i = 0; i < report->lost_link_count; i++) {
        if (report->lost_links[i].node_id == node_id) {
            return &report->lost_links[i];
        }
    }
    return NULL;
}

const struct reach_entry *reach_find_entry(const struct report *report, enum reach_kind kind,
                                           uint64_t id) {
    for (uint32_t i = 0; i < report->route_count; i++) {
        if (report->routes[i].kind == kind && report->routes[i].id == id) {
            return &report->routes[i];
        }
    }
    return NULL;
}

static bool has_lost_link(const struct facts *facts, uint32_t node, uint32_t other) {
    const struct report *report = facts_node_report(facts, node);
    const struct lost_link *lost =
        report == NULL ? NULL : reach_find_lost_link(report, facts->state->nodes[other].id);
    return lost != NULL && lost->for_ms >= REACH_CUT_MS;
}

bool reach_link_is_cut(const struct facts *facts, uint32_t a, uint32_t b) {
    assert(a < facts->state->node_count && b < facts->state->node_count);
    return has_lost_link(facts, a, b) && has_lost_link(facts, b, a);
}

bool reach_entry_hinders(const struct reach_entry *route, uint32_t service, uint32_t to) {
    return !route->works && (route->services >> service & 1) != 0 &&
           (route->region == NONE_INDEX || route->region == to);
}

const char *reach_member_trouble(const struct facts *facts, uint32_t node, uint32_t service,
                                 const struct mongo_member *member) {
    const struct report *report = reach_report(facts, node);
    if (report == NULL || !member->answers) {
        return NULL;
    }
    const struct mongo_facts *own = &report->mongo[service];
    /* Don't mistake a member that has just died for one that only `node` can't reach. Nodes query a
     * member at different moments, so one node is always the first to get no answer. Therefore
     * report a failure only if the member has answered another node clearly later than it last
     * answered `node`. "Clearly" means by more than `round_ms`, the time for one query and its
     * report. */
    const struct spec_mongo *spec = &facts->state->spec.services[service].mongo;
    uint64_t round_ms = (uint64_t)spec->interval_ms + spec->timeout_ms + REPORT_INTERVAL_MS;
    const char *seed_trouble = NULL;
    for (uint32_t i = 0; i < own->member_count; i++) {
        const struct mongo_member *asked = &own->members[i];
        bool fails = !asked->answers && asked->trouble[0] != '\0';
        if (text_equal(asked->host, member->host)) {
            return fails && asked->age_ms > member->age_ms + round_ms ? asked->trouble : NULL;
        }
        seed_trouble = fails ? asked->trouble : seed_trouble;
    }
    /* A node that has never read the replica set's config doesn't know the members. It has only
     * tried the seeds, which are the hosts in the spec's `uri`. For such a node, return the error
     * that it got from a seed, whichever member the caller asks about. */
    return own->member_total == 0 ? seed_trouble : NULL;
}

bool reach_lacks_set(const struct facts *facts, uint32_t node, uint32_t service, uint32_t lost,
                     uint32_t to, const struct mongo_view *view) {
    struct {
        uint32_t voters, electable;
    } by_any = {0, 0}, by_node = {0, 0};
    uint32_t voters = 0;
    bool promotes = spec_promotes(&facts->state->spec.services[service].mongo);
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        const struct mongo_member *member = &view->facts.members[i];
        voters += member->votes;
        if (!member->answers || (lost != NONE_INDEX && member->region == lost)) {
            continue;
        }
        bool is_electable =
            (member->region == to || !promotes) && mongo_member_is_electable(member);
        bool is_reached = reach_member_trouble(facts, node, service, member) == NULL;
        by_any.voters += member->votes;
        by_any.electable += is_electable;
        by_node.voters += member->votes && is_reached;
        by_node.electable += is_electable && is_reached;
    }
    /* As the leader, `node` would be unable to promote a member in two cases. In the first, it
     * reaches no member that could be promoted, although another node does. In the second, it
     * doesn't reach a majority of the voting members, although all nodes together do. */
    uint32_t need = mongo_vote_majority(voters);
    return (by_any.electable > 0 && by_node.electable == 0) ||
           (by_any.voters >= need && by_node.voters < need);
}

bool reach_entry_is_needed(const struct state *state, const struct reach_entry *route,
                           uint32_t service, uint32_t to) {
    return route->kind == ROUTE_ZONE || (route->kind == ROUTE_CAPACITY && to != NONE_INDEX &&
                                         capacity_is_cold(state, service, to));
}

static bool lacks_needed_target(const struct state *state, const struct report *report,
                                uint32_t service, uint32_t to) {
    for (uint32_t i = 0; i < report->route_count; i++) {
        const struct reach_entry *route = &report->routes[i];
        if (reach_entry_is_needed(state, route, service, to) &&
            reach_entry_hinders(route, service, to)) {
            return true;
        }
    }
    return false;
}

uint32_t reach_unable_nodes(const struct facts *facts, uint32_t service, uint32_t to) {
    struct mongo_view view;
    uint32_t lost = facts->state->services[service].active;
    uint32_t unable = 0;
    facts_view_set(facts, service, &view);
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        const struct report *report = reach_report(facts, n);
        if (report != NULL && (lacks_needed_target(facts->state, report, service, to) ||
                               reach_lacks_set(facts, n, service, lost, to, &view))) {
            unable |= 1U << n;
        }
    }
    return unable;
}
