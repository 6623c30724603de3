/* The rules for moves that were opened below feature level 4. They must never change, so that
 * entries that are already in the Raft log have the same effect whenever they are applied. See
 * old_moves.h. */
#include "past/old_moves.h"

#include "core/errors.h"
#include "core/steady.h"
#include "past/past.h"
#include "plan_rules.h"
#include "words.h"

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

void old_move_note_time(struct apply *a, uint32_t service) {
    const struct state *state = a->state;
    const struct service *s = &state->services[service];
    if (old_move_hold_of(state, service, STEP_SWITCH) != HOLD_NONE &&
        s->execution.phase == EXECUTION_RUNNING && !move_has_promoted(&s->execution) &&
        votes_say_alive(state, service, s->active) && region_is_steady(state, service, s->active)) {
        execution_withdraw(a, service, WORDS_WITHDRAWN);
    }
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

void old_move_count(struct apply *a, uint32_t service) {
    struct service *s = &a->state->services[service];
    const struct execution *execution = &s->execution;
    if (execution->begun_index == 0 || execution->withdrawn) {
        return;
    }
    if (execution->automatic || !state_has(a->state, FEATURE_AUTOMATIC_COOLDOWN)) {
        /* Committed time advances only with TICK entries, so it may be days behind. If no TICK has
         * come during a person's move, the move's end is therefore stored as MOVE_END_UNTIMED_MS,
         * and the next TICK fills in the real time. */
        bool timed = a->state->tick_index > execution->decide_index || execution->automatic;
        s->last_move_end_ms = timed ? committed_time_nonzero(a->state) : MOVE_END_UNTIMED_MS;
    }
    if (execution->automatic) {
        service_note_move(a->state, service);
    }
}
