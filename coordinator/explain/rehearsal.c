#include "explain/rehearsal.h"

#include <string.h>

#include "explain/reach.h"
#include "base/text.h"
#include "core/clocks.h"
#include "explain/document_mongo.h"
#include "explain/document_parts.h"

static bool has(uint32_t bits, uint32_t place) {
    return (bits >> place & 1) != 0;
}

static uint32_t count(uint32_t bits) {
    return (uint32_t)__builtin_popcount(bits);
}

/* Only the leader gets reports. Another node knows from the log who has fallen silent. */
static bool is_heard(const struct facts *facts, uint32_t node) {
    const struct node *committed = &facts->state->nodes[node];
    return facts->policy != NULL ? document_node_is_seen(facts, node)
                                 : committed->boot != 0 && !committed->expired;
}

/* The voters, or else the nodes that are still joining: those have no vote in an election, but
 * their opinions count. */
static uint32_t find_survivors(const struct facts *facts, uint32_t lost, bool joining) {
    const struct state *state = facts->state;
    uint32_t survivors = 0;
    for (uint32_t n = 0; n < state->node_count; n++) {
        if (is_heard(facts, n) && facts->links[n].joining == joining &&
            !text_equal(state->nodes[n].region, document_region_name(state, lost))) {
            survivors |= UINT32_C(1) << n;
        }
    }
    return survivors;
}

/* The survivors whose votes and reports would reach this one. */
static uint32_t heard_by(const struct facts *facts, uint32_t survivors, uint32_t leader) {
    uint32_t heard = survivors;
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        if (n != leader && has(survivors, n) && reach_link_is_cut(facts, leader, n)) {
            heard &= ~(UINT32_C(1) << n);
        }
    }
    return heard;
}

/* What `leader` (NONE_INDEX: nobody) would know: its own clock, and the reports and votes of the
 * nodes that it hears. A node that doesn't lead has one report, its own, and keeps it. */
static void input_of(const struct facts *facts, uint32_t leader, uint32_t heard,
                     struct policy_input *ret) {
    const struct state *state = facts->state;
    struct policy_input own;
    *ret = *document_policy(facts, &own);
    ret->absent_nodes = ~heard;
    if (facts->policy == NULL) {
        return;
    }
    for (uint32_t n = 0; n < state->node_count; n++) {
        ret->reports[n] = has(heard, n) ? ret->reports[n] : NULL;
    }
    uint64_t id = leader == NONE_INDEX ? 0 : state->nodes[leader].id;
    if (id != 0 && id != ret->self_id && ret->reports[leader] != NULL) {
        ret->wall_ms = ret->reports[leader]->wall_ms + (ret->now_ms - ret->received_ms[leader]);
    }
    ret->self_id = id;
}

static void silence(struct mongo_view *view, uint32_t place) {
    struct mongo_member *member = &view->facts.members[place];
    member->answers = false;
    member->writable = false;
    member->state = MONGO_UNKNOWN;
    if (view->primary == place || view->primary == NONE_INDEX) {
        view->primary = NONE_INDEX;
        view->facts.primary_age_ms = 2 * view->facts.election_timeout_ms;
    }
}

/* The replica set as the survivors reach it, once it has had its time to elect. */
static void view_without_region(const struct facts *facts, const struct policy_input *input,
                                uint32_t service, uint32_t lost, struct mongo_view *ret) {
    policy_view_set(facts->state, input, service, ret);
    if (!facts->state->spec.services[service].mongo.used) {
        return;
    }
    if (ret->primary == NONE_INDEX) {
        /* The lag that counts is today's, whichever node measures it. */
        struct mongo_view today;
        document_view_set(facts, service, &today);
        ret->head = today.head;
        ret->head_age_ms = today.head_age_ms;
    }
    for (uint32_t i = 0; i < ret->facts.member_count; i++) {
        if (ret->facts.members[i].region == lost) {
            silence(ret, i);
        }
    }
}

/* A member is elected only by voters that it reaches. Takes out those that the best connected
 * candidate of the target doesn't reach, and returns them. */
static uint32_t silence_cut_off(struct mongo_view *view, uint32_t to) {
    const struct mongo_facts *set = &view->facts;
    uint32_t voters = 0;
    uint32_t fewest = UINT32_MAX;
    for (uint32_t i = 0; i < set->member_count; i++) {
        voters |= (uint32_t)(set->members[i].answers && set->members[i].votes) << i;
    }
    for (uint32_t i = 0; i < set->member_count; i++) {
        const struct mongo_member *member = &set->members[i];
        if (has(voters, i) && member->region == to && member->priority_milli > 0 &&
            count(member->unheard & voters) < count(fewest)) {
            fewest = member->unheard & voters;
        }
    }
    uint32_t cut_off = fewest == UINT32_MAX ? 0 : fewest;
    for (uint32_t i = 0; i < set->member_count; i++) {
        if (has(cut_off, i)) {
            silence(view, i);
        }
    }
    return cut_off;
}

static uint32_t gates_failing_by_layout(const struct mongo_facts *set, uint32_t lost) {
    if (document_set_depends_on(set, lost)) {
        return GATE_BIT(GATE_MONGO_MAJORITY) | GATE_BIT(GATE_MONGO_DATA);
    }
    return document_set_stalls_without(set, lost) ? GATE_BIT(GATE_MONGO_DATA) : 0;
}

static void overrule(struct rehearsal *rehearsal, enum gate gate, enum gate_result result) {
    rehearsal->gates[gate].result = result;
    rehearsal->failing &= ~GATE_BIT(gate);
}

/* Committed time stands still while nothing happens; the first suspicion would move it on. */
static void let_time_pass(const struct facts *facts, uint32_t service,
                          struct rehearsal *rehearsal) {
    const struct state *state = facts->state;
    struct clocks clocks = {.wall_ms = facts->wall_ms};
    if (facts->policy != NULL) {
        clocks_read(state, facts->policy, &clocks);
    }
    uint64_t now_ms = clocks.wall_ms > state->time_ms ? clocks.wall_ms : state->time_ms;
    rehearsal->cooldown_end_ms = policy_cooldown_end_ms(state, service);
    rehearsal->flapping_end_ms = policy_flapping_end_ms(state, service);
    if (rehearsal->cooldown_end_ms <= now_ms) {
        overrule(rehearsal, GATE_COOLDOWN, GATE_PASS);
    }
    if (rehearsal->flapping_end_ms <= now_ms) {
        overrule(rehearsal, GATE_FLAPPING, GATE_PASS);
    }
}

/* Fills in what depends on who leads (NONE_INDEX: nobody survives). */
static void rehearse_under(const struct facts *facts, uint32_t service, uint32_t to,
                           uint32_t leader, struct rehearsal *ret) {
    const struct state *state = facts->state;
    struct policy_input input;
    enum gate why_not[REGION_MAX];
    ret->heard = leader == NONE_INDEX ? 0 : heard_by(facts, ret->survivors, leader);
    input_of(facts, leader, ret->heard | find_survivors(facts, ret->lost, true), &input);
    view_without_region(facts, &input, service, ret->lost, &ret->mongo);
    ret->to = to != NONE_INDEX ? to : policy_choose_target(state, &input, service, why_not);
    ret->cut_off_members = silence_cut_off(&ret->mongo, ret->to);
    ret->failing =
        policy_read_gates(state, &input, service, ret->to, true, 0, &ret->mongo, ret->gates);
    overrule(ret, GATE_VERDICT, GATE_NOT_APPLICABLE);
    overrule(ret, GATE_CONFIRMED, GATE_NOT_APPLICABLE);
    if (facts->policy == NULL || ret->leaders == 0) {
        overrule(ret, GATE_CLOCK, GATE_NOT_APPLICABLE); /* no majority of clocks to compare */
    }
    let_time_pass(facts, service, ret);
    ret->lacks_reach = leader != NONE_INDEX && ret->to != NONE_INDEX &&
                       has(reach_unable_nodes(facts, service, ret->to), leader);
    ret->by_layout = ret->failing & gates_failing_by_layout(&ret->mongo.facts, ret->lost);
    if (policy_plan(state, service, EXECUTION_FAILOVER, ret->to, 0, &ret->mongo, &ret->plan) !=
        CORE_OK) {
        ret->plan.count = 0;
    }
}

static uint32_t closed_gates(const struct rehearsal *rehearsal) {
    return rehearsal->failing & ~GATE_BIT(GATE_MODE);
}

static uint32_t count_obstacles(const struct rehearsal *rehearsal) {
    return count(closed_gates(rehearsal)) + rehearsal->lacks_reach;
}

/* Leadership goes to a node that reaches more and has a right clock (explain/heir.h), so the
 * survivor with the fewest obstacles stands for all. */
static void rehearse_under_best(const struct facts *facts, uint32_t service, uint32_t to,
                                uint32_t candidates, struct rehearsal *ret) {
    uint32_t best = NONE_INDEX;
    uint32_t fewest = UINT32_MAX;
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        if (!has(candidates, n)) {
            continue;
        }
        rehearse_under(facts, service, to, n, ret);
        uint32_t obstacles = count_obstacles(ret);
        if (obstacles == 0) {
            return;
        }
        if (obstacles < fewest) {
            fewest = obstacles;
            best = n;
        }
    }
    rehearse_under(facts, service, to, best, ret);
}

void rehearse(const struct facts *facts, uint32_t service, uint32_t to, struct rehearsal *ret) {
    memset(ret, 0, sizeof *ret);
    ret->lost = facts->state->services[service].active;
    ret->survivors = find_survivors(facts, ret->lost, false);
    ret->quorum = document_quorum(facts, NONE_INDEX).need;
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        if (has(ret->survivors, n) && count(heard_by(facts, ret->survivors, n)) >= ret->quorum) {
            ret->leaders |= UINT32_C(1) << n;
        }
    }
    rehearse_under_best(facts, service, to, ret->leaders != 0 ? ret->leaders : ret->survivors, ret);
}

const char *rehearsal_obstacle(const struct rehearsal *rehearsal) {
    if (rehearsal->leaders == 0) {
        return "quorum";
    }
    uint32_t gates = closed_gates(rehearsal);
    if (gates != 0) {
        return gate_word((enum gate)__builtin_ctz(gates));
    }
    return rehearsal->lacks_reach ? "reach" : NULL;
}
