/* Compares the leader's reach with another node's (see heir_reach.h). Each link, target and member
 * that only one of the two nodes reaches counts as a gain or a loss of a hand-over. */
#include "heir_reach.h"

#include <assert.h>
#include <stdio.h>

#include "explain/reach.h"
#include "base/text.h"

/* RANK_NEEDED is for the things that every move needs. RANK_USEFUL only decides between nodes that
 * are equal in the needed things. */
enum rank { RANK_NEEDED, RANK_USEFUL, RANK_COUNT };

struct comparison {
    const struct facts *facts;
    uint32_t self, other;
    const struct report *own, *theirs;
    struct tally {
        /* Things that only the other node reaches; that only the leader reaches. */
        uint32_t gains, losses;
        uint64_t proved_for_ms;
        const char *first_gain; /* the name of the first gain, for the reason that people read */
    } ranks[RANK_COUNT];
};

static void count_difference(struct tally *tally, bool leader_lacks, bool other_lacks,
                             const char *name) {
    if (leader_lacks && !other_lacks) {
        tally->first_gain = tally->gains++ == 0 ? name : tally->first_gain;
    }
    tally->losses += other_lacks && !leader_lacks;
}

/* Returns whether the region is voted down, is suspected, or is being left by a failover. Reaching
 * such a region must be no advantage: a node inside it may well be the last node that reaches the
 * things there. */
static bool region_is_lost(const struct state *state, uint32_t service, uint32_t region) {
    const struct service *s = &state->services[service];
    struct votes votes;
    if (region == NONE_INDEX) {
        return false;
    }
    votes_count(state, service, region, &votes);
    return votes_verdict(&votes) == OPINION_DOWN || (s->suspect.open && region == s->active) ||
           (execution_is_open(&s->execution) && s->execution.kind == EXECUTION_FAILOVER &&
            region == s->execution.from);
}

static bool stands_in_lost_region(const struct state *state, uint32_t node) {
    uint32_t region = spec_find_region(&state->spec, state->nodes[node].region);
    bool in_lost_region = false;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        in_lost_region = in_lost_region || region_is_lost(state, s, region);
    }
    return in_lost_region;
}

/* Compares the links to the other voters. A link to a node in a lost region is only useful, because
 * that node's vote doesn't count for leaving the region. */
static void compare_links(struct comparison *comparison) {
    const struct state *state = comparison->facts->state;
    for (uint32_t n = 0; n < state->node_count; n++) {
        if (n != comparison->self && n != comparison->other &&
            !comparison->facts->links[n].joining) {
            enum rank rank = stands_in_lost_region(state, n) ? RANK_USEFUL : RANK_NEEDED;
            count_difference(&comparison->ranks[rank], !comparison->facts->links[n].up,
                             reach_find_lost_link(comparison->theirs, state->nodes[n].id) != NULL,
                             state->nodes[n].name);
        }
    }
}

/* Returns the tally in which this entry of a report counts, or NULL unless the entry is a failure
 * to reach a target that a move would need. */
static struct tally *tally_for_failure(struct comparison *comparison,
                                       const struct reach_entry *route) {
    const struct state *state = comparison->facts->state;
    bool is_used = false;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        is_used = is_used ||
                  ((route->services >> s & 1) != 0 && !region_is_lost(state, s, route->region));
    }
    if (route->works || !is_used || !reach_kind_is_of_target(route->kind)) {
        return NULL;
    }
    return &comparison->ranks[route->kind == ROUTE_ZONE ? RANK_NEEDED : RANK_USEFUL];
}

/* Compares which zones, latches and capacities the two nodes reach. It proves nothing that the
 * other node reports no failure, because Route 53 may have died for all nodes since that node's
 * last test. A gain needs a success of the other node between two failures of the leader. */
static void compare_targets(struct comparison *comparison) {
    /* Ages in a report count from the report's own time, so the report's age is added to them. */
    uint64_t their_report_age_ms =
        comparison->facts->now_ms - comparison->facts->policy->received_ms[comparison->other];
    uint64_t own_report_age_ms =
        comparison->facts->now_ms - comparison->facts->policy->received_ms[comparison->self];
    for (uint32_t i = 0; i < comparison->own->route_count; i++) {
        const struct reach_entry *route = &comparison->own->routes[i];
        const struct reach_entry *proof =
            reach_find_entry(comparison->theirs, route->kind, route->id);
        struct tally *tally = tally_for_failure(comparison, route);
        uint64_t failing_ms = route->since_ms + own_report_age_ms;
        if (tally != NULL && proof != NULL && proof->works &&
            proof->since_ms + their_report_age_ms <= failing_ms &&
            proof->since_ms + their_report_age_ms >= route->last_ms + own_report_age_ms) {
            count_difference(tally, true, false, route->name);
            tally->proved_for_ms =
                failing_ms > tally->proved_for_ms ? failing_ms : tally->proved_for_ms;
        }
    }
    for (uint32_t i = 0; i < comparison->theirs->route_count; i++) {
        const struct reach_entry *route = &comparison->theirs->routes[i];
        const struct reach_entry *own = reach_find_entry(comparison->own, route->kind, route->id);
        struct tally *tally = tally_for_failure(comparison, route);
        if (tally != NULL) {
            count_difference(tally, own != NULL && !own->works, true, route->name);
        }
    }
}

/* Returns whether the node reaches too few members of the replica set for the open move. If no move
 * is open, the question is about a failover to any of the remaining standbys. */
static bool lacks_set(const struct facts *facts, uint32_t node, uint32_t service,
                      const struct mongo_view *view) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    if (execution_is_moving(&s->execution) && execution_kind_moves(s->execution.kind)) {
        uint32_t lost = s->execution.kind == EXECUTION_FAILOVER ? s->execution.from : NONE_INDEX;
        return reach_lacks_set(facts, node, service, lost, s->execution.to, view);
    }
    bool lacks = false;
    for (uint32_t to = 0; to < state->spec.region_count && !lacks; to++) {
        lacks = to != s->active && spec_may_serve(&state->spec, service, to) &&
                !region_is_lost(state, service, to) &&
                reach_lacks_set(facts, node, service, s->active, to, view);
    }
    return lacks;
}

static void compare_set(struct comparison *comparison, uint32_t service) {
    static const char *const name = "a member of a replica set";
    const struct facts *facts = comparison->facts;
    struct mongo_view view;
    policy_merge_set_view(facts->state, facts->policy, service, &view);
    count_difference(&comparison->ranks[RANK_NEEDED],
                     lacks_set(facts, comparison->self, service, &view),
                     lacks_set(facts, comparison->other, service, &view), name);
    for (uint32_t i = 0; i < view.facts.member_count; i++) {
        const struct mongo_member *member = &view.facts.members[i];
        if (!region_is_lost(facts->state, service, member->region)) {
            count_difference(
                &comparison->ranks[RANK_USEFUL],
                reach_member_trouble(facts, comparison->self, service, member) != NULL,
                reach_member_trouble(facts, comparison->other, service, member) != NULL, name);
        }
    }
}

bool heir_leader_may_lack_reach(const struct facts *facts, uint32_t self) {
    const struct report *own = reach_report(facts, self);
    bool lacks = own != NULL && (own->route_count > 0 || own->lost_link_count > 0);
    for (uint32_t s = 0; own != NULL && s < own->service_count; s++) {
        for (uint32_t i = 0; i < own->mongo[s].member_count; i++) {
            lacks = lacks || !own->mongo[s].members[i].answers;
        }
    }
    return lacks;
}

bool heir_reaches_more(const struct facts *facts, uint32_t self, uint32_t other,
                       struct reach_advantage *ret) {
    assert(facts->policy != NULL);
    const struct state *state = facts->state;
    struct comparison comparison = {facts, self, other, .own = reach_report(facts, self),
                                    .theirs = reach_report(facts, other)};
    if (comparison.own == NULL || comparison.theirs == NULL) {
        return false;
    }
    compare_links(&comparison);
    compare_targets(&comparison);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (state->spec.services[s].mongo.used) {
            compare_set(&comparison, s);
        }
    }
    const struct tally *needed = &comparison.ranks[RANK_NEEDED];
    const struct tally *useful = &comparison.ranks[RANK_USEFUL];
    const struct tally *deciding = needed->gains + needed->losses > 0 ? needed : useful;
    if (deciding->gains == 0 || deciding->losses > 0) {
        return false;
    }
    ret->gains = needed->gains + useful->gains;
    ret->proved_for_ms = deciding->proved_for_ms;
    (void)snprintf(ret->reason, sizeof ret->reason, "%.50s reaches %.120s, and %.50s doesn't",
                   state->nodes[other].name, deciding->first_gain, state->nodes[self].name);
    return true;
}
