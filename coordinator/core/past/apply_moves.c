/* How entries change a move that was opened below feature level 5 (old_moves.h, level4_moves.h).
 * These functions must never change, so that old logs give the same state. */
#include <assert.h>
#include <string.h>

#include "apply/apply.h"
#include "core/capacity.h"
#include "past/level4_moves.h"
#include "past/old_moves.h"
#include "past/past.h"
#include "words.h"

/* --- below level 4 --- */

void old_move_note_time(struct apply *a, uint32_t service) {
    const struct state *state = a->state;
    const struct service *s = &state->services[service];
    if (old_move_hold_of(state, service, STEP_SWITCH) != HOLD_NONE &&
        s->execution.phase == EXECUTION_RUNNING && !move_has_promoted(&s->execution) &&
        votes_say_alive(state, service, s->active) && region_is_steady(state, service, s->active)) {
        execution_withdraw(a, service, WORDS_WITHDRAWN);
    }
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

/* --- level 4 --- */

/* If the move that is being given up leads to a cold standby (a region scaled to zero), remembers
 * that the standby failed to start. Without this record, an active region that keeps failing many
 * probes would cause one failover after another, and each would scale up the same standby. */
static void note_failed_start(struct state *state, uint32_t service) {
    uint32_t cold = capacity_warming_region(state, service);
    if (cold != NONE_INDEX) {
        state->services[service].failed_start_ms[cold] = committed_time_nonzero(state);
    }
}

void level4_end_if_due(struct apply *a, uint32_t service) {
    assert(service < a->state->spec.service_count);
    struct execution *execution = &a->state->services[service].execution;
    if (execution->approved_by[0] != '\0' &&
        standing_is_alive(standing_of(a->state, service, execution->to))) {
        /* A person has approved undoing or redirecting the move because its destination was down.
         * The destination has recovered since, so drop the approval. */
        memset(execution->approved_by, 0, sizeof execution->approved_by);
        execution->approved_to = 0;
    }
    if (!execution_has_stages(execution)) {
        old_move_note_time(a, service);
    } else if (level4_way_out_of(a->state, service) == WAY_END) {
        note_failed_start(a->state, service);
        execution_note_withdrawal(a, service, WORDS_ENDED);
        execution_give_way(a, service, ENDING_ENDED);
    }
}

void level4_turn(struct apply *a) {
    const struct command_decide *c = &a->command->decide;
    struct service *s = &a->state->services[c->service];
    /* `execution` points to the old move until turn_open stores the new move in the same place. */
    struct execution *execution = &s->execution;
    assert(!execution->is_ruled);
    bool undoes = c->to == s->active;
    /* An undo or a first redirection only continues the old move. So it doesn't count towards the
     * limit `max_moves` if the old move was already counted, or was a person's move. A second or
     * later redirection is always counted as a new move. */
    bool was_counted = !execution->automatic || execution->is_counted;
    bool is_counted = was_counted && (undoes || execution->turn != TURN_REDIRECT);
    note_failed_start(a->state, c->service);
    turn_open(a, undoes, undoes ? WORDS_UNDO : WORDS_REDIRECT);
    /* Keep the new move under the rules of feature level 4, even if the group has reached a higher
     * level since the old move was opened. */
    execution->is_ruled = execution->has_untouched_zones = false;
    execution->is_counted = is_counted;
    for (uint32_t i = 0; undoes && i < execution->step_count; i++) {
        if (execution->steps[i].kind == STEP_BEFORE_SWITCH) {
            /* The old move's runbook `before_switch` may have made the active region's database
             * read-only. The undo runs that runbook in the opposite direction, and may switch only
             * if it succeeds. */
            execution->steps[i].continue_on_failure = false;
        }
    }
}

static bool may_start_cooldown(const struct execution *execution) {
    return execution->automatic && execution_kind_moves(execution->kind) &&
           execution->turn != TURN_UNDO;
}

/* Counts an automatic move towards the limit `max_moves` as soon as its cut-over starts. Likewise,
 * level4_note_redirect starts the cooldown as soon as users are sent to the new region.
 *
 * Neither function waits for the move's end, because a move may stay open indefinitely. If the two
 * limits were measured only from the move's end, such a move could block the next failover
 * indefinitely. */
void level4_note_step(struct state *state, uint32_t service) {
    struct service *s = &state->services[service];
    struct execution *execution = &s->execution;
    if (follows_level4(execution) && execution->automatic && !execution->is_counted &&
        move_has_cut_over(execution)) {
        execution->is_counted = true;
        service_note_move(state, service);
    }
}

void level4_note_redirect(struct state *state, uint32_t service) {
    struct service *s = &state->services[service];
    if (follows_level4(&s->execution) && may_start_cooldown(&s->execution)) {
        s->last_move_end_ms = committed_time_nonzero(state);
    }
}

void level4_note_end(struct state *state, uint32_t service) {
    struct service *s = &state->services[service];
    if (follows_level4(&s->execution) && may_start_cooldown(&s->execution) &&
        s->execution.begun_index != 0) {
        s->last_move_end_ms = committed_time_nonzero(state);
    }
}
