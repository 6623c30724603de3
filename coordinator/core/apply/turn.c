/* Gives up an open move whose destination is down. There are two ways to do that. A TICK entry may
 * simply end the move. Or the leader's TURN entry replaces the move with a failover, either back to
 * the active region (an undo) or to a third region (a redirection). core/move.c decides which of
 * these is due. See "When the destination is dead" in docs/internals/protocol.md. */
#include <assert.h>
#include <string.h>

#include "apply.h"
#include "base/text.h"
#include "core/capacity.h"
#include "core/move.h"
#include "old_moves.h"
#include "plan_rules.h"
#include "words.h"

/* If the move that is being given up leads to a cold standby, remembers that the standby failed to
 * start. Without this record, an active region that keeps failing many probes would cause one
 * failover after another, and each would scale up the same standby. */
static void note_failed_start(struct state *state, uint32_t service) {
    uint32_t cold = capacity_warming_region(state, service);
    if (cold != NONE_INDEX) {
        state->services[service].failed_start_ms[cold] = committed_time_nonzero(state);
    }
}

void move_end_if_due(struct apply *a, uint32_t service) {
    assert(service < a->state->spec.service_count);
    struct execution *execution = &a->state->services[service].execution;
    if (execution->approved_by[0] != '\0' &&
        standing_is_alive(standing_of(a->state, service, execution->to))) {
        /* A person has approved undoing or redirecting the move because its destination was down.
         * The destination has recovered since, so drop the approval. */
        memset(execution->approved_by, 0, sizeof execution->approved_by);
        execution->approved_to = 0;
    }
    if (!execution->has_stages) {
        old_move_note_time(a, service);
    } else if (move_way_out_of(a->state, service) == WAY_END) {
        note_failed_start(a->state, service);
        execution_note_withdrawal(a, service, WORDS_ENDED);
        execution_give_way(a, service, ENDING_ENDED);
    }
}

enum core_error turn_approve(struct apply *a, uint32_t service, uint32_t to) {
    struct execution *execution = &a->state->services[service].execution;
    if (!move_may_turn_to(a->state, service, to)) {
        return CORE_NO_REGION;
    }
    execution->approved_to = to;
    memcpy(execution->approved_by, a->command->origin.actor, sizeof execution->approved_by);
    return CORE_OK;
}

static enum core_error check_turn(const struct state *state, const struct command_decide *c) {
    if (!state_has(state, FEATURE_MOVE_RULE)) {
        return CORE_NOT_SUPPORTED;
    }
    if (c->service >= state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    if (c->spec_index != state->spec_index || c->epoch != state->services[c->service].epoch + 1) {
        return CORE_CHANGED;
    }
    if (c->to >= state->spec.region_count || !move_may_turn_to(state, c->service, c->to)) {
        return CORE_NO_REGION;
    }
    if (move_turn_gate(state, c->service, c->to) != GATE_COUNT || !leaders_gates_pass(state, c)) {
        return CORE_GATE;
    }
    bool is_sound =
        plan_is_sound(state, c->service, EXECUTION_FAILOVER, c->to, 0, &c->mongo, &c->plan);
    return is_sound ? CORE_OK : CORE_PLAN;
}

enum core_error apply_turn(struct apply *a) {
    const struct command_decide *c = &a->command->decide;
    enum core_error error = check_turn(a->state, c);
    if (error != CORE_OK) {
        return error;
    }
    struct service *s = &a->state->services[c->service];
    /* `execution` points to the old move until open_execution is called below. That call stores the
     * new move in the same place. */
    struct execution *execution = &s->execution;
    bool undoes = c->to == s->active;
    /* The spec's key `max_moves` limits the number of automatic moves. is_counted is true if the
     * new move must not add to that number.
     *
     * An undo or a first redirection only continues the old move. So it adds nothing if the old
     * move was already counted, or was a person's move, to which the limit doesn't apply. A second
     * or later redirection is always counted as a new move. */
    bool was_counted = !execution->automatic || execution->is_counted;
    bool is_counted = was_counted && (undoes || execution->turn != TURN_REDIRECT);
    bool is_approved = execution->approved_by[0] != '\0' && execution->approved_to == c->to;
    char actor[ACTOR_SIZE] = "";
    (void)TEXT_COPY(actor, is_approved ? execution->approved_by : WORDS_AUTO);
    uint32_t dead = execution->to;
    note_failed_start(a->state, c->service);
    execution_give_way(a, c->service, undoes ? ENDING_UNDONE : ENDING_REDIRECTED);
    (void)open_execution(a, c->service, c->to, EXECUTION_FAILOVER, c->epoch, &c->plan);
    /* The new move begins at once, instead of waiting in the phase DECIDED for its first step. A
     * move in that phase can still be dropped. The old move has already ended, so it would then
     * have no replacement. move_hold_of still checks the health of both regions before the new
     * move's steps start. */
    execution->phase = execution_transition_find(execution, ON_BEGIN)->to;
    execution->begun_index = a->index;
    execution->automatic = true;
    execution->turn = undoes ? TURN_UNDO : TURN_REDIRECT;
    execution->is_counted = is_counted;
    for (uint32_t i = 0; undoes && i < execution->step_count; i++) {
        if (execution->steps[i].kind == STEP_BEFORE_SWITCH) {
            /* The new move undoes the old one. The old move's runbook `before_switch` may have made
             * the active region's database read-only. The undo runs that runbook again, for the
             * opposite direction, and may switch only if this run succeeds. */
            execution->steps[i].continue_on_failure = false;
        }
    }
    memcpy(execution->actor, actor, sizeof execution->actor);
    (void)TEXT_COPY(execution->reason, undoes ? WORDS_UNDO : WORDS_REDIRECT);
    (void)text_copy(execution->reason + strlen(execution->reason), NAME_SIZE,
                    region_name(a->state, dead));
    memcpy(execution->gates, c->gates, sizeof execution->gates);
    execution->mongo = c->mongo;
    return CORE_OK;
}
