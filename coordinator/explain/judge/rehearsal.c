/* Predicts what would happen if a service's active region died now (see explain/rehearsal.h). It
 * builds the input that a leader in another region would then have, and passes it to the same
 * functions of core that evaluate the gates and make the plan of a real failover. */
#include "explain/rehearsal.h"

#include <assert.h>
#include <string.h>

#include "explain/group.h"
#include "explain/reach.h"
#include "base/text.h"
#include "core/clocks.h"
#include "core/gates.h"
#include "explain/replica_set.h"
#include "explain/words.h"

static uint32_t count_bits(uint32_t bits) {
    return (uint32_t)__builtin_popcount(bits);
}

/* Returns whether `node` is alive. The leader judges that by the node's reports. A follower gets no
 * reports, so it uses the committed state, which records the nodes that have fallen silent. */
static bool is_heard(const struct facts *facts, uint32_t node) {
    const struct node *committed = &facts->state->nodes[node];
    return facts->policy != NULL ? facts_node_is_seen(facts, node)
                                 : committed->boot != 0 && !committed->expired;
}

/* Returns living nodes outside region `lost`, as bits. If `joining` is false, it returns those that
 * vote in Raft. If `joining` is true, it returns those that are still joining the group. A joining
 * node has no vote in Raft, but its opinions of regions are used like any other node's. */
static uint32_t find_survivors(const struct facts *facts, uint32_t lost, bool joining) {
    const struct state *state = facts->state;
    uint32_t survivors = 0;
    for (uint32_t n = 0; n < state->node_count; n++) {
        if (is_heard(facts, n) && facts->links[n].joining == joining &&
            !text_equal(state->nodes[n].region, region_name(state, lost))) {
            survivors |= UINT32_C(1) << n;
        }
    }
    return survivors;
}

/* Returns those of the `survivors` whose link to the node `leader` isn't cut, so that their votes
 * and reports would reach that node. Both sets of nodes are bit masks. */
static uint32_t heard_by(const struct facts *facts, uint32_t survivors, uint32_t leader) {
    uint32_t heard = survivors;
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        if (n != leader && has_bit(survivors, n) && reach_link_is_cut(facts, leader, n)) {
            heard &= ~(UINT32_C(1) << n);
        }
    }
    return heard;
}

/* Builds the input that the policy would get after the region's death, if the node `leader` were
 * elected. The input has that node's clock, and only the reports and votes of the nodes in the bit
 * mask `heard`. `leader` is NONE_INDEX if no node survives.
 *
 * A follower that runs this function has only one report, its own. It keeps that report in the
 * input, even if its own bit isn't set in the mask. */
static void build_leader_input(const struct facts *facts, uint32_t leader, uint32_t heard,
                               struct policy_input *ret) {
    const struct state *state = facts->state;
    struct policy_input own;
    *ret = *facts_policy_input(facts, &own);
    ret->absent_nodes = ~heard;
    if (facts->policy == NULL) {
        return;
    }
    for (uint32_t n = 0; n < state->node_count; n++) {
        ret->reports[n] = has_bit(heard, n) ? ret->reports[n] : NULL;
    }
    uint64_t id = leader == NONE_INDEX ? 0 : state->nodes[leader].id;
    if (id != 0 && id != ret->self_id && ret->reports[leader] != NULL) {
        ret->wall_ms = ret->reports[leader]->wall_ms + (ret->now_ms - ret->received_ms[leader]);
    }
    ret->self_id = id;
}

/* Changes `view` as if member `index` of the replica set had died. If the set then has no primary,
 * the view also says that the primary has been missing for two election timeouts. That simulates a
 * set that has already had time to elect a new one. */
static void silence_member(struct mongo_view *view, uint32_t index) {
    assert(index < view->facts.member_count);
    struct mongo_member *member = &view->facts.members[index];
    member->answers = false;
    member->writable = false;
    member->state = MONGO_UNKNOWN;
    if (view->primary == index || view->primary == NONE_INDEX) {
        view->primary = NONE_INDEX;
        view->facts.primary_age_ms = 2 * view->facts.election_timeout_ms;
    }
}

/* Builds the picture of the replica set that the surviving nodes would have after the death of
 * region `lost`, once the set has had time for an election. */
static void view_without_region(const struct facts *facts, const struct policy_input *input,
                                uint32_t service, uint32_t lost, struct mongo_view *ret) {
    policy_merge_set_view(facts->state, input, service, ret);
    if (!facts->state->spec.services[service].mongo.used) {
        return;
    }
    if (ret->primary == NONE_INDEX) {
        /* No surviving node sees a primary. Measure the members' replication lag against the newest
         * write that any node knows of now, even a node in the lost region. */
        struct mongo_view today;
        facts_view_set(facts, service, &today);
        ret->head = today.head;
        ret->head_age_ms = today.head_age_ms;
    }
    for (uint32_t i = 0; i < ret->facts.member_count; i++) {
        if (ret->facts.members[i].region == lost) {
            silence_member(ret, i);
        }
    }
}

/* A member of the replica set can get votes only from the voters that it reaches. This function
 * picks the best candidate in region `to`: the electable member that reaches the most voters. The
 * voters that this candidate doesn't reach are of no use to it. They are marked as dead in `view`,
 * and returned as bits. */
static uint32_t silence_cut_off_voters(struct mongo_view *view, uint32_t to) {
    const struct mongo_facts *set = &view->facts;
    uint32_t voters = 0;
    uint32_t fewest = UINT32_MAX;
    for (uint32_t i = 0; i < set->member_count; i++) {
        voters |= (uint32_t)(set->members[i].answers && set->members[i].votes) << i;
    }
    for (uint32_t i = 0; i < set->member_count; i++) {
        const struct mongo_member *member = &set->members[i];
        if (has_bit(voters, i) && member->region == to && member->priority_milli > 0 &&
            count_bits(member->unheard & voters) < count_bits(fewest)) {
            fewest = member->unheard & voters;
        }
    }
    uint32_t cut_off = fewest == UINT32_MAX ? 0 : fewest;
    for (uint32_t i = 0; i < set->member_count; i++) {
        if (has_bit(cut_off, i)) {
            silence_member(view, i);
        }
    }
    return cut_off;
}

/* Returns the gates, as bits, that would fail after the loss of region `lost` even if all members
 * of the replica set in other regions were healthy. */
static uint32_t gates_failing_by_layout(const struct mongo_facts *set, uint32_t lost) {
    if (set_depends_on(set, lost)) {
        return GATE_BIT(GATE_MONGO_MAJORITY) | GATE_BIT(GATE_MONGO_DATA);
    }
    return set_stalls_without(set, lost) ? GATE_BIT(GATE_MONGO_DATA) : 0;
}

/* Returns the time that the suspicion would commit in a real outage. Committed time doesn't advance
 * while the group is idle, so `cooldown` and `flapping` could otherwise fail for no real reason. */
static uint64_t find_present_ms(const struct facts *facts) {
    struct clocks clocks = {.wall_ms = facts->wall_ms};
    if (facts->policy != NULL) {
        clocks_read(facts->state, facts->policy, &clocks);
    }
    return clocks.wall_ms > facts->state->time_ms ? clocks.wall_ms : facts->state->time_ms;
}

/* Simulates the failover on the assumption that the node `leader` is elected, and fills in the
 * members of *ret that depend on this choice. `leader` is NONE_INDEX if no node survives. */
static void rehearse_under(const struct facts *facts, uint32_t service, uint32_t to,
                           uint32_t leader, struct rehearsal *ret) {
    const struct state *state = facts->state;
    struct policy_input input;
    enum gate why_not[REGION_MAX];
    ret->heard = leader == NONE_INDEX ? 0 : heard_by(facts, ret->survivors, leader);
    build_leader_input(facts, leader, ret->heard | find_survivors(facts, ret->lost, true), &input);
    input.is_stand_in = input.is_stand_in || ret->leaders == 0; /* no quorum would survive */
    view_without_region(facts, &input, service, ret->lost, &ret->mongo);
    ret->to = to != NONE_INDEX ? to : policy_choose_standby(state, &input, service, why_not);
    ret->cut_off_members = silence_cut_off_voters(&ret->mongo, ret->to);
    const struct gate_question question = {.purpose = FOR_REHEARSAL,
                                           .service = service,
                                           .to = ret->to,
                                           .set = &ret->mongo,
                                           .time_ms = find_present_ms(facts)};
    ret->failing = gates_read(state, &input, &question, ret->gates);
    ret->lacks_reach = leader != NONE_INDEX && ret->to != NONE_INDEX &&
                       has_bit(reach_unable_nodes(facts, service, ret->to), leader);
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
    return count_bits(closed_gates(rehearsal)) + rehearsal->lacks_reach;
}

/* Predicts the failover with each node in `candidates` as the leader, and keeps the result that has
 * the fewest obstacles. It is realistic to assume the best leader. If a worse node is elected, it
 * hands the leadership over to a node that reaches more systems and has a correct clock
 * (handover/heir.h). */
static void rehearse_under_best(const struct facts *facts, uint32_t service, uint32_t to,
                                uint32_t candidates, struct rehearsal *ret) {
    uint32_t best = NONE_INDEX;
    uint32_t fewest = UINT32_MAX;
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        if (!has_bit(candidates, n)) {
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
    assert(service < facts->state->spec.service_count);
    memset(ret, 0, sizeof *ret);
    ret->lost = facts->state->services[service].active;
    ret->cooldown_end_ms = policy_cooldown_end_ms(facts->state, service);
    ret->flapping_end_ms = policy_flapping_end_ms(facts->state, service);
    ret->survivors = find_survivors(facts, ret->lost, false);
    ret->quorum = facts_quorum(facts, NONE_INDEX).need;
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        if (has_bit(ret->survivors, n) &&
            count_bits(heard_by(facts, ret->survivors, n)) >= ret->quorum) {
            ret->leaders |= UINT32_C(1) << n;
        }
    }
    rehearse_under_best(facts, service, to, ret->leaders != 0 ? ret->leaders : ret->survivors, ret);
}
