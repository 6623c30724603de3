/* The rules for moves that were opened below feature level 4. They must never change, so that
 * entries that are already in the Raft log have the same effect whenever they are applied. See
 * old_moves.h. */
#include "past/old_moves.h"

#include "core/errors.h"
#include "core/steady.h"
#include "past/past.h"
#include "plan_rules.h"

enum move_hold old_move_hold_of(const struct state *state, uint32_t service, enum step_kind kind) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    const struct step *change = execution_find_step(execution, STEP_SWITCH);
    const struct step *capacity = execution_find_step(execution, STEP_CAPACITY);
    if (!step_kinds[kind].needs_steady || !execution->automatic || !execution_is_open(execution) ||
        execution->phase == EXECUTION_CANCELLING || change == NULL ||
        change->phase != STEP_WAITING) {
        return HOLD_NONE;
    }
    bool is_down = steady_is_voted_down(state, service, execution->to);
    if (!region_is_steady(state, service, execution->to)) {
        return is_down ? HOLD_DOWN : HOLD_RETURNED;
    }
    if (!votes_say_alive(state, service, s->active)) {
        return HOLD_NONE;
    }
    if (is_down && capacity != NULL && capacity->phase == STEP_DONE) {
        /* The step `capacity` has finished waiting for the destination's copies to start, but the
         * destination is still voted down. */
        return HOLD_DOWN;
    }
    bool is_no_better = errors_are_seen(state, service, execution->to) &&
                        !errors_region_is_better(state, service, execution->to);
    return is_no_better && !move_has_promoted(execution) ? HOLD_SICK : HOLD_NONE;
}

bool old_move_keeps_users(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    return !execution_has_stages(&s->execution) && votes_say_alive(state, service, s->active);
}

bool old_move_is_uncounted(const struct execution *execution) {
    return !execution_has_stages(execution) && execution_is_open(execution) &&
           execution->automatic && execution->begun_index != 0 &&
           execution_kind_moves(execution->kind);
}

bool old_move_only_raises(const struct service *service) {
    const struct execution *execution = &service->execution;
    return old_move_is_uncounted(execution) && !execution_is_moving(execution) &&
           service->active == execution->to;
}
