/* Compares what the leader can reach with what another node can reach (see heir_reach.h). Each
 * node, target and replica set member that only the other node reaches is a gain of handing the
 * leadership to that node. Each that only the leader reaches is a loss. */
#include "heir_reach.h"

#include <assert.h>
#include <stdio.h>

#include "explain/reach.h"
#include "core/early_raise.h"

/* How important it is that the leader reaches something. RANK_NEEDED is for what every move needs:
 * voters, zones, and enough members of a replica set. RANK_USEFUL is for the rest, and only decides
 * between nodes that are equal in RANK_NEEDED. */
enum rank { RANK_NEEDED, RANK_USEFUL, RANK_COUNT };

struct comparison {
    const struct facts *facts;
    uint32_t self, other;
    const struct report *own, *theirs;
    struct tally {
        /* `gains` counts what only the other node reaches. `losses` counts what only the leader
         * reaches. */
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

/* Returns whether the region is lost: it is voted down, is suspected, or is being left by a
 * failover. A node gets no credit for reaching targets or members in a lost region. Otherwise a
 * node inside that region, which may be the last to reach them, would look like the best leader. */
static bool region_is_lost(const struct state *state, uint32_t service, uint32_t region) {
    const struct service *s = &state->services[service];
    struct votes votes;
    if (region == NONE_INDEX || early_raise_is_starting(state, service, region)) {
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

/* Compares which of the other voters the two nodes are connected to. A connection is normally
 * tallied under RANK_NEEDED. If the voter is in a lost region (see region_is_lost), it is tallied
 * only under RANK_USEFUL, because a failover out of that region ignores that voter's opinion. */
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

/* `route` is an entry of a node's report. Returns NULL unless the entry says that the node fails to
 * reach a target that a move would need. Otherwise returns the tally to which that failure belongs:
 * the one of RANK_NEEDED for a zone, and the one of RANK_USEFUL for other targets. */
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

/* Compares which zones, latches and capacities the two nodes reach.
 *
 * If the leader fails to reach a target, the other node must prove that it does better. It must
 * have reached the target after the leader's first failure, and before the leader's latest failure.
 * It isn't enough that the other node reports no failure, because Route 53 may have died for all
 * nodes since that node's last test. */
static void compare_targets(struct comparison *comparison) {
    /* A report says how long ago each test was, as of the time of the report. To get the ages as of
     * now, the age of the report itself is added to them below. */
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

/* Returns true if the node reaches too few members of the service's replica set to carry out a
 * move. If a move is open, the function checks that move. Otherwise it checks a failover to each
 * standby that isn't lost (see region_is_lost), and returns true if any of these lacks members. */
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
