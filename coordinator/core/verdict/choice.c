/* Chooses the destination of a failover, of a turn (an undo or redirection of an open move), and of
 * an early raise. */
#include <assert.h>
#include <string.h>

#include "core/capacity.h"
#include "core/early_raise.h"
#include "core/move.h"
#include "core/rule.h"
#include "plan_rules.h"

/* Returns the rule's choice. During a confirm window that is the committed ruling, so all nodes
 * name the same region, although only the leader has the readings. */
static uint32_t read_choice(const struct state *state, const struct policy_input *input,
                            uint32_t service, enum reason lacks[REGION_MAX]) {
    const struct service *s = &state->services[service];
    if (!s->suspect.open || s->ruling.suspect_index != s->suspect.index) {
        struct situation situation;
        situation_read(state, input, service, &situation);
        return rule_choose(&situation, lacks);
    }
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        lacks[r] = (enum reason)s->ruling.regions[r].lack;
    }
    return s->ruling.chosen == 0 ? NONE_INDEX : (uint32_t)__builtin_ctz(s->ruling.chosen);
}

/* Fills in `why_not` from the rule's `lacks`. Returns `to`, the rule's choice, or without a choice
 * a region that must only stay up a little longer. */
static uint32_t complete_choice(const struct state *state, uint32_t service, uint32_t to,
                                const enum reason lacks[REGION_MAX],
                                enum gate why_not[REGION_MAX]) {
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        why_not[r] = reason_gate(lacks[r]);
    }
    const struct spec_service *spec = &state->spec.services[service];
    for (uint32_t i = 0; to == NONE_INDEX && i <= spec->target_count; i++) {
        uint32_t r = i == 0 ? spec->home : spec->targets[i - 1];
        if (lacks[r] == REASON_RETURNED && !capacity_is_cold(state, service, r)) {
            to = r;
            why_not[r] = GATE_COUNT;
        }
    }
    return to;
}

uint32_t policy_choose_destination(const struct state *state, const struct policy_input *input,
                                   uint32_t service, enum gate why_not[REGION_MAX]) {
    assert(service < SERVICE_MAX);
    enum reason lacks[REGION_MAX];
    uint32_t to = read_choice(state, input, service, lacks);
    return complete_choice(state, service, to, lacks, why_not);
}

uint32_t policy_choose_standby(const struct state *state, const struct policy_input *input,
                               uint32_t service, enum gate why_not[REGION_MAX]) {
    assert(service < SERVICE_MAX);
    const struct service *s = &state->services[service];
    if (move_users_region(s) == s->active) {
        return policy_choose_destination(state, input, service, why_not);
    }
    struct situation situation;
    enum reason lacks[REGION_MAX];
    situation_read_without_move(state, input, service, &situation);
    uint32_t to = rule_choose(&situation, lacks);
    return complete_choice(state, service, to, lacks, why_not);
}

enum gate policy_choose_turn(const struct state *state, const struct policy_input *input,
                             uint32_t service, uint32_t *ret_to,
                             struct gate_reading gates[GATE_COUNT]) {
    const struct service *s = &state->services[service];
    *ret_to = move_turn_destination(state, service);
    memset(gates, 0, GATE_COUNT * sizeof gates[0]);
    return *ret_to == NONE_INDEX || move_turn_only_ends(s, *ret_to)
               ? GATE_COUNT
               : policy_read_turn_gates(state, input, service, *ret_to, gates);
}

uint32_t early_raise_choose(const struct state *state, const struct policy_input *input,
                            uint32_t service) {
    const struct suspect *suspect = &state->services[service].suspect;
    enum gate why_not[REGION_MAX];
    if (!suspect->open || state->spec.services[service].policy.prepare != PREPARE_SUSPECTED) {
        return NONE_INDEX;
    }
    uint32_t region = policy_choose_destination(state, input, service, why_not);
    /* If no region qualifies for an automatic failover now, scale up the first region that could
     * still become the destination. A person may move to a region that is ruled out, and so may
     * Noctua if the active region goes from failing some probes to being dead. */
    for (uint32_t r = 0; region == NONE_INDEX && r < state->spec.region_count; r++) {
        bool may_come =
            why_not[r] != GATE_MONGO_MEMBER && early_raise_refusal(state, service, r) == CORE_OK;
        region = may_come ? r : NONE_INDEX;
    }
    bool is_due = region != NONE_INDEX && (suspect->raised >> region & 1) == 0 &&
                  early_raise_refusal(state, service, region) == CORE_OK;
    return is_due ? region : NONE_INDEX;
}
