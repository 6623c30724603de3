/* A fence is a value in a DNS zone or replica set that identifies the last move. This file
 * distinguishes the fences that this group or its predecessors wrote from the fences of other
 * groups (see core/adoption.h). */
#include "core/adoption.h"

bool fence_is_of_stranger(const struct state *state, const char *text) {
    const struct last_recovery *recovery = &state->recovery;
    struct fence fence;
    if (recovery->earlier_count == 0 || !fence_parse(text, state->cluster, &fence)) {
        return false;
    }
    bool is_known = fence.incarnation == state->incarnation;
    for (uint32_t i = 0; i < recovery->earlier_count; i++) {
        is_known = is_known || fence.incarnation == recovery->earlier[i];
    }
    /* Each recovery gives the group a higher incarnation number, and the state lists the group's
     * earlier numbers. A fence with an unknown number is another group's, unless that number is
     * below the oldest one in the list. Such a fence is merely old: a predecessor of this group had
     * already taken over from the fence's writer. */
    return !is_known && fence.incarnation > recovery->earlier[recovery->earlier_count - 1];
}

bool execution_refuses_fence(const struct state *state, const struct execution *execution,
                             const char *text) {
    bool is_accepted = execution->kind == EXECUTION_ADOPT &&
                       (execution->skipped_gates & GATE_BIT(GATE_TARGET_READY)) != 0;
    return !is_accepted && fence_is_of_stranger(state, text);
}
