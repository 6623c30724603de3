#include "explain/heir.h"

#include <stddef.h>
#include <string.h>

#include "core/clocks.h"
#include "heir_reach.h"

uint64_t heir_behind(const struct facts *facts, uint32_t node) {
    uint32_t self = state_find_node(facts->state, facts->leader_id);
    uint64_t own = self == NONE_INDEX ? 0 : facts->links[self].match_index;
    uint64_t match = facts->links[node].match_index;
    return own > match ? own - match : 0;
}

/* On a node that doesn't lead: nothing is known of any. */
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

static bool is_up_to_date(const struct facts *facts, uint32_t node) {
    return facts->state->nodes[node].id != facts->leader_id && facts->links[node].up &&
           !facts->links[node].joining && heir_behind(facts, node) <= HEIR_BEHIND_MAX;
}

/* right: only one whose clock is known to be so. */
static uint32_t choose(const struct facts *facts, const struct clocks *clocks, bool right) {
    uint32_t best = NONE_INDEX;
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        bool fit = is_up_to_date(facts, n) &&
                   (right ? clocks_is_right(clocks, n) : !clocks_is_wrong(clocks, n));
        if (fit && (best == NONE_INDEX || heir_behind(facts, n) < heir_behind(facts, best))) {
            best = n;
        }
    }
    return best;
}

uint32_t heir_choose(const struct facts *facts) {
    struct clocks clocks;
    read_clocks(facts, &clocks);
    return choose(facts, &clocks, false);
}

/* A change of leaders would undo a decision that hasn't begun, and leave a forced config, which is
 * sent once, without an answer. Any other request is read back; it is given time to end by itself.
 */
static bool must_wait(const struct state *state, uint64_t wrong_ms, bool for_decisions) {
    bool waits = false;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct execution *execution = &state->services[s].execution;
        waits = waits || (for_decisions && execution->phase == EXECUTION_DECIDED);
        for (uint32_t i = 0; execution_is_open(execution) && i < execution->step_count; i++) {
            const struct step *step = &execution->steps[i];
            bool is_sent = step->phase == STEP_ATTEMPTED;
            waits = waits ||
                    (is_sent && (step_is(step->kind, CLASS_ONCE) || wrong_ms < HEIR_ATTEMPT_MS));
        }
    }
    return waits;
}

static void count_try(struct heir_memory *memory, uint64_t now_ms) {
    memory->wait_ms = memory->wait_ms == 0 ? HEIR_FIRST_WAIT_MS : 2 * memory->wait_ms;
    if (memory->wait_ms > HEIR_LONGEST_WAIT_MS) {
        memory->wait_ms = HEIR_LONGEST_WAIT_MS;
    }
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
    uint32_t heir = choose(facts, &clocks, true);
    if (heir == NONE_INDEX || wrong_ms < HEIR_STEADY_MS || facts->now_ms < memory->again_ms ||
        must_wait(facts->state, wrong_ms, true)) {
        return NONE_INDEX;
    }
    count_try(memory, facts->now_ms);
    return heir;
}

/* Of several, the node that gains the most. */
static uint32_t choose_by_reach(const struct facts *facts, struct reach_advantage *ret) {
    uint32_t self = facts->leads && facts->policy != NULL
                        ? state_find_node(facts->state, facts->policy->self_id)
                        : NONE_INDEX;
    uint32_t best = NONE_INDEX;
    struct clocks clocks;
    if (self == NONE_INDEX || !heir_reach_is_short(facts, self)) {
        return NONE_INDEX;
    }
    read_clocks(facts, &clocks);
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        struct reach_advantage advantage;
        if (is_up_to_date(facts, n) && clocks_is_right(&clocks, n) &&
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
    uint64_t short_ms = advantage.proved_for_ms > better_ms ? advantage.proved_for_ms : better_ms;
    bool is_steady =
        better_ms >= HEIR_LINKS_STEADY_MS || advantage.proved_for_ms >= HEIR_ROUTE_STEADY_MS;
    /* A decision that hasn't begun by then can't begin for lack of reach. */
    bool waits_for_decisions = better_ms < BEGIN_WITHIN_MS;
    if (!is_steady || facts->now_ms < memory->again_ms ||
        must_wait(facts->state, short_ms, waits_for_decisions)) {
        return NONE_INDEX;
    }
    count_try(memory, facts->now_ms);
    memcpy(ret_reason, advantage.reason, REASON_SIZE);
    return heir;
}
