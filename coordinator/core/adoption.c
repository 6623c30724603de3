/* A fence is a value in a DNS zone or replica set that identifies the last move. This file
 * distinguishes the fences that this group or its predecessors wrote from the fences of other
 * groups, and decides which of two groups goes on (see core/adoption.h). */
#include "core/adoption.h"

#include "base/number.h"

bool incarnation_supersedes(const struct state *state, uint32_t service, uint64_t incarnation) {
    const struct service *s = &state->services[service];
    bool is_wanted =
        s->adopted || service_is_to_be_adopted_again(s) || execution_is_open(&s->execution);
    return is_wanted && incarnation <= JUMP_MAX &&
           incarnation > service_incarnation(state, service) && incarnation > s->successor;
}

bool fence_is_of_stranger(const struct state *state, uint32_t service, const char *text) {
    const struct last_recovery *recovery = &state->recovery;
    struct fence fence;
    if (recovery->earlier_count == 0 || !fence_parse(text, state->cluster, &fence)) {
        return false;
    }
    bool is_known = fence.incarnation == state->incarnation ||
                    fence.incarnation == service_incarnation(state, service) ||
                    fence.incarnation <= state->services[service].successor;
    for (uint32_t i = 0; i < recovery->earlier_count; i++) {
        is_known = is_known || fence.incarnation == recovery->earlier[i];
    }
    /* Each recovery gives the group a higher incarnation number, and the state lists the group's
     * earlier numbers. A fence with an unknown number is another group's, unless that number is
     * below the oldest one in the list. Such a fence is merely old: a predecessor of this group had
     * already taken over from the fence's writer. */
    return !is_known && fence.incarnation > recovery->earlier[recovery->earlier_count - 1];
}

bool execution_refuses_fence(const struct state *state, uint32_t service, const char *text) {
    const struct execution *execution = &state->services[service].execution;
    bool is_accepted = execution->kind == EXECUTION_ADOPT &&
                       (execution->skipped_gates & GATE_BIT(GATE_TARGET_READY)) != 0;
    return !is_accepted && fence_is_of_stranger(state, service, text);
}

bool service_doubts_spec(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    return s->execution.overrules && s->successor == 0 && state->recovery.index != 0 &&
           state->spec_index < s->execution.decide_index;
}

struct claim claim_of_state(const struct state *state) {
    struct claim claim = {.group = state->incarnation, .incarnation = state->incarnation};
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct service *service = &state->services[s];
        claim.has_adopted =
            claim.has_adopted || service->adopted || execution_is_open(&service->execution);
        claim.has_given_up = claim.has_given_up || service->successor != 0;
        claim.incarnation = larger(claim.incarnation, service->incarnation);
    }
    return claim;
}

enum claim_verdict claim_judge(const struct claim *other, const struct claim *own) {
    if (own->group == 0 || other->group == 0 || other->group == own->group || !other->has_adopted) {
        return CLAIM_GO_ON;
    }
    if (own->has_adopted || own->has_given_up) {
        return other->incarnation > own->incarnation ? CLAIM_STAY_STOPPED : CLAIM_GO_ON;
    }
    return other->has_quorum ? CLAIM_STOP : CLAIM_GO_ON;
}
