#include "heir_reach.h"

#include <stdio.h>

#include "explain/reach.h"
#include "base/text.h"

enum rank { RANK_NEEDED, RANK_USEFUL, RANK_COUNT };

struct comparison {
    const struct facts *facts;
    uint32_t self, other;
    const struct report *own, *theirs;
    struct tally {
        uint32_t gains, losses;
        uint64_t proved_for_ms;
        const char *first_gain;
    } ranks[RANK_COUNT];
};

static void weigh(struct tally *tally, bool leader_lacks, bool other_lacks, const char *name) {
    if (leader_lacks && !other_lacks) {
        tally->first_gain = tally->gains++ == 0 ? name : tally->first_gain;
    }
    tally->losses += other_lacks && !leader_lacks;
}

/* A node in a failing region may well be the last to reach what stands there. */
static bool is_lost(const struct state *state, uint32_t service, uint32_t region) {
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
    bool is = false;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        is = is || is_lost(state, s, region);
    }
    return is;
}

/* A vote from a lost region doesn't count for leaving that region. */
static void compare_links(struct comparison *c) {
    const struct state *state = c->facts->state;
    for (uint32_t n = 0; n < state->node_count; n++) {
        if (n != c->self && n != c->other && !c->facts->links[n].joining) {
            enum rank rank = stands_in_lost_region(state, n) ? RANK_USEFUL : RANK_NEEDED;
            weigh(&c->ranks[rank], !c->facts->links[n].up,
                  reach_find_lost_link(c->theirs, state->nodes[n].id) != NULL,
                  state->nodes[n].name);
        }
    }
}

/* NULL: the entry is no failure of a route that moves need. */
static struct tally *tally_of(struct comparison *c, const struct report_route *route) {
    const struct state *state = c->facts->state;
    bool is_used = false;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        is_used = is_used || ((route->services >> s & 1) != 0 && !is_lost(state, s, route->region));
    }
    if (route->works || !is_used || !route_is_of_target(route->kind)) {
        return NULL;
    }
    return &c->ranks[route->kind == ROUTE_ZONE ? RANK_NEEDED : RANK_USEFUL];
}

/* Silence about a route proves nothing: Route 53 may have died for all nodes since the other node's
 * last test. Its success must lie between two failures of the leader. */
static void compare_routes(struct comparison *c) {
    uint64_t late_ms = c->facts->now_ms - c->facts->policy->received_ms[c->other];
    uint64_t own_late_ms = c->facts->now_ms - c->facts->policy->received_ms[c->self];
    for (uint32_t i = 0; i < c->own->route_count; i++) {
        const struct report_route *route = &c->own->routes[i];
        const struct report_route *proof = reach_find_route(c->theirs, route->kind, route->id);
        struct tally *tally = tally_of(c, route);
        uint64_t failing_ms = route->since_ms + own_late_ms;
        if (tally != NULL && proof != NULL && proof->works &&
            proof->since_ms + late_ms <= failing_ms &&
            proof->since_ms + late_ms >= route->last_ms + own_late_ms) {
            weigh(tally, true, false, route->name);
            tally->proved_for_ms =
                failing_ms > tally->proved_for_ms ? failing_ms : tally->proved_for_ms;
        }
    }
    for (uint32_t i = 0; i < c->theirs->route_count; i++) {
        const struct report_route *route = &c->theirs->routes[i];
        const struct report_route *own = reach_find_route(c->own, route->kind, route->id);
        struct tally *tally = tally_of(c, route);
        if (tally != NULL) {
            weigh(tally, own != NULL && !own->works, true, route->name);
        }
    }
}

/* For the move that is open, else for a failover to any region that is left. */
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
                !is_lost(state, service, to) &&
                reach_lacks_set(facts, node, service, s->active, to, view);
    }
    return lacks;
}

static void compare_set(struct comparison *c, uint32_t service) {
    static const char *const name = "a member of a replica set";
    const struct facts *facts = c->facts;
    struct mongo_view view;
    policy_view_set(facts->state, facts->policy, service, &view);
    weigh(&c->ranks[RANK_NEEDED], lacks_set(facts, c->self, service, &view),
          lacks_set(facts, c->other, service, &view), name);
    for (uint32_t i = 0; i < view.facts.member_count; i++) {
        const struct mongo_member *member = &view.facts.members[i];
        if (!is_lost(facts->state, service, member->region)) {
            weigh(&c->ranks[RANK_USEFUL],
                  reach_member_trouble(facts, c->self, service, member) != NULL,
                  reach_member_trouble(facts, c->other, service, member) != NULL, name);
        }
    }
}

bool heir_reach_is_short(const struct facts *facts, uint32_t self) {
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
    const struct state *state = facts->state;
    struct comparison c = {facts, self, other, .own = reach_report(facts, self),
                           .theirs = reach_report(facts, other)};
    if (c.own == NULL || c.theirs == NULL) {
        return false;
    }
    compare_links(&c);
    compare_routes(&c);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (state->spec.services[s].mongo.used) {
            compare_set(&c, s);
        }
    }
    const struct tally *needed = &c.ranks[RANK_NEEDED];
    const struct tally *useful = &c.ranks[RANK_USEFUL];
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
