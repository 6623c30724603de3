/* Chooses the node that takes leadership over, and the moment for it (see handover/heir.h). The
 * clocks are judged by core/clocks.h, and the nodes' reach by heir_reach.c. */
#include "handover/heir.h"

#include <assert.h>
#include <stddef.h>
#include <string.h>

#include "base/backoff.h"
#include "core/clocks.h"
#include "heir_reach.h"

uint64_t heir_entries_behind(const struct facts *facts, uint32_t node) {
    assert(node < facts->state->node_count);
    uint32_t self = state_find_node(facts->state, facts->leader_id);
    uint64_t own = self == NONE_INDEX ? 0 : facts->links[self].match_index;
    uint64_t match = facts->links[node].match_index;
    return own > match ? own - match : 0;
}

/* Reads all nodes' clocks. On a node that doesn't lead, every clock is unknown. */
static void read_clocks(const struct facts *facts, struct clocks *ret) {
    *ret = (struct clocks){0};
    if (facts->leads && facts->policy != NULL) {
        clocks_read(facts->state, facts->policy, ret);
    }
}

bool heir_has_wrong_clock(const struct facts *facts, uint32_t node) {
    struct clocks clocks;
    read_clocks(facts, &clocks);
    return clocks_is_wrong(&clocks, node);
}

/* Returns whether the node is a follower that is up, has a vote and has nearly the whole log. */
static bool is_fit_follower(const struct facts *facts, uint32_t node) {
    return facts->state->nodes[node].id != facts->leader_id && facts->links[node].up &&
           !facts->links[node].joining && heir_entries_behind(facts, node) <= HEIR_BEHIND_MAX;
}

/* Returns the follower that lacks the fewest log entries, among those that pass is_fit_follower, or
 * NONE_INDEX. If `needs_right_clock` is true, the node's clock must be known to be right. Otherwise
 * a node is excluded only if its clock is known to be wrong. */
static uint32_t choose_least_behind(const struct facts *facts, const struct clocks *clocks,
                                    bool needs_right_clock) {
    uint32_t best = NONE_INDEX;
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        bool fit = is_fit_follower(facts, n) &&
                   (needs_right_clock ? clocks_is_right(clocks, n) : !clocks_is_wrong(clocks, n));
        if (fit && (best == NONE_INDEX ||
                    heir_entries_behind(facts, n) < heir_entries_behind(facts, best))) {
            best = n;
        }
    }
    return best;
}

uint32_t heir_choose(const struct facts *facts) {
    struct clocks clocks;
    read_clocks(facts, &clocks);
    return choose_least_behind(facts, &clocks, false);
}

/* Returns true if the hand-over of the leadership must wait for an open operation. `reason_age_ms`
 * is how long the leader has had its reason to hand over. There are three reasons to wait.
 *
 * First, a move is decided but hasn't begun, and a change of leader would end it before it begins.
 * This reason applies only if `for_decisions` is true.
 *
 * Second, a forced config is under way. It is sent only once, and a change of leader would lose the
 * answer.
 *
 * Third, another request to a target is under way. This reason applies only while `reason_age_ms`
 * is below HEIR_ATTEMPT_MS, because the next leader can read that request's result from the
 * target. */
static bool hand_over_must_wait(const struct state *state, uint64_t reason_age_ms,
                                bool for_decisions) {
    bool waits = false;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct execution *execution = &state->services[s].execution;
        waits = waits || (for_decisions && execution->phase == EXECUTION_DECIDED);
        for (uint32_t i = 0; execution_is_open(execution) && i < execution->step_count; i++) {
            const struct step *step = &execution->steps[i];
            bool is_sent = step->phase == STEP_ATTEMPTED;
            waits = waits || (is_sent &&
                              (step_is(step->kind, CLASS_ONCE) || reason_age_ms < HEIR_ATTEMPT_MS));
        }
    }
    return waits;
}

/* Records an attempt to hand over, and doubles the wait before the next attempt. */
static void record_attempt(struct heir_memory *memory, uint64_t now_ms) {
    memory->wait_ms = backoff_next_ms(memory->wait_ms, HEIR_FIRST_WAIT_MS, HEIR_LONGEST_WAIT_MS);
    memory->again_ms = now_ms + memory->wait_ms;
}

uint32_t heir_by_clock(const struct facts *facts, struct heir_memory *memory) {
    struct clocks clocks;
    read_clocks(facts, &clocks);
    uint32_t self =
        clocks.agree ? state_find_node(facts->state, facts->policy->self_id) : NONE_INDEX;
    if (self != NONE_INDEX && clocks_is_right(&clocks, self)) {
        *memory = (struct heir_memory){0};
    }
    if (self == NONE_INDEX || !clocks_is_wrong(&clocks, self)) {
        memory->since_ms = 0;
        return NONE_INDEX;
    }
    memory->since_ms = memory->since_ms == 0 ? facts->now_ms : memory->since_ms;
    uint64_t wrong_ms = facts->now_ms - memory->since_ms;
    uint32_t heir = choose_least_behind(facts, &clocks, true);
    if (heir == NONE_INDEX || wrong_ms < HEIR_STEADY_MS || facts->now_ms < memory->again_ms ||
        hand_over_must_wait(facts->state, wrong_ms, true)) {
        return NONE_INDEX;
    }
    record_attempt(memory, facts->now_ms);
    return heir;
}

/* Returns the follower that reaches the most nodes, targets and members that this leader can't
 * reach, and describes that advantage in *ret. Only followers that pass is_fit_follower and have a
 * right clock count. Returns NONE_INDEX if none reaches strictly more than the leader. */
static uint32_t choose_by_reach(const struct facts *facts, struct reach_advantage *ret) {
    uint32_t self = facts->leads && facts->policy != NULL
                        ? state_find_node(facts->state, facts->policy->self_id)
                        : NONE_INDEX;
    uint32_t best = NONE_INDEX;
    struct clocks clocks;
    if (self == NONE_INDEX || !heir_leader_may_lack_reach(facts, self)) {
        return NONE_INDEX;
    }
    read_clocks(facts, &clocks);
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        struct reach_advantage advantage;
        if (is_fit_follower(facts, n) && clocks_is_right(&clocks, n) &&
            heir_reaches_more(facts, self, n, &advantage) &&
            (best == NONE_INDEX || advantage.gains > ret->gains)) {
            best = n;
            *ret = advantage;
        }
    }
    return best;
}

uint32_t heir_by_reach(const struct facts *facts, struct heir_memory *memory,
                       char ret_reason[REASON_SIZE]) {
    struct reach_advantage advantage = {0};
    uint32_t heir = choose_by_reach(facts, &advantage);
    if (facts->now_ms >= memory->again_ms + HEIR_LONGEST_WAIT_MS) {
        memory->wait_ms = 0;
    }
    if (heir == NONE_INDEX) {
        memory->since_ms = 0;
        return NONE_INDEX;
    }
    memory->since_ms = memory->since_ms == 0 ? facts->now_ms : memory->since_ms;
    uint64_t better_ms = facts->now_ms - memory->since_ms;
    uint64_t lacking_ms = advantage.proved_for_ms > better_ms ? advantage.proved_for_ms : better_ms;
    bool is_steady =
        better_ms >= HEIR_LINKS_STEADY_MS || advantage.proved_for_ms >= HEIR_TARGET_STEADY_MS;
    /* A hand-over would end a move that is decided but hasn't begun. So delay the hand-over for
     * such a move, but only for BEGIN_WITHIN_MS. If the move hasn't begun by then, it needs
     * something that this leader can't reach, and waiting longer is useless. */
    bool waits_for_decisions = better_ms < BEGIN_WITHIN_MS;
    if (!is_steady || facts->now_ms < memory->again_ms ||
        hand_over_must_wait(facts->state, lacking_ms, waits_for_decisions)) {
        return NONE_INDEX;
    }
    record_attempt(memory, facts->now_ms);
    memcpy(ret_reason, advantage.reason, REASON_SIZE);
    return heir;
}
