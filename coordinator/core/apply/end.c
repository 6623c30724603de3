/* How an execution ends: when, with which result, and what that says of its service. */
#include <string.h>

#include "apply.h"
#include "base/text.h"
#include "core/capacity.h"
#include "core/debts.h"
#include "old_moves.h"
#include "plan_rules.h"
#include "words.h"

/* A step whose needs have failed for good will never start. */
static bool can_never_start(const struct execution *execution, uint32_t step) {
    for (uint32_t i = 0; i < step; i++) {
        const struct step *need = &execution->steps[i];
        bool needed = (execution->steps[step].needs >> i & 1) != 0;
        if (needed && step_is_ended(need->phase) && !step_satisfies(need)) {
            return true;
        }
    }
    return false;
}

bool step_may_promote(const struct step *step) {
    bool promotes = step->kind == STEP_PREFER || step->kind == STEP_PROMOTE ||
                    step->kind == STEP_FORCE || step->kind == STEP_BEFORE_SWITCH;
    return promotes && step->attempts > 0 && step->phase != STEP_REFUSED;
}

static enum execution_result result_of(const struct execution *execution) {
    uint32_t released = 0;
    uint32_t failed = 0;
    bool stands = false; /* something of the move can be seen by users */
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        bool is_done = step->phase == STEP_DONE;
        released += step->phase == STEP_RELEASED;
        /* What a cancel has kept from being tried hasn't failed harmlessly, but for copies that
         * were still to come, and the latch, which says nothing once the records have changed. */
        bool counts = !step->continue_on_failure ||
                      (execution->cancelled && step->kind != STEP_SCALE && !step_is_latch(step));
        failed += counts && (step->phase == STEP_REFUSED || step->phase == STEP_UNKNOWN);
        stands =
            stands || step_may_promote(step) ||
            (is_done && (step_is(step->kind, CLASS_ENTRY) || step_kinds[step->kind].has_states));
    }
    if (failed == 0 && !execution->gave_way) {
        return released > 0 ? RESULT_RELEASED : RESULT_DONE;
    }
    if (stands && execution_kind_moves(execution->kind)) {
        return RESULT_HALF_MOVED;
    }
    /* An automatic repair that fails leaves things as they were: nobody has to end it. */
    bool needs_nobody =
        execution->cancelled || execution->gave_way || execution_is_own_repair(execution);
    return needs_nobody ? RESULT_CANCELLED : RESULT_STOPPED;
}

static bool lease_was_outlasted(const struct execution *execution) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        if (execution->steps[i].kind == STEP_LEASE) {
            return step_satisfies(&execution->steps[i]);
        }
    }
    return false;
}

/* Whether the set's primary may be, or come to be, where this execution wanted it. */
static bool promotes_away(const struct service *service) {
    return move_has_promoted(&service->execution) && service->execution.to != service->active;
}

/* Every zone's records were. */
static bool has_armed(const struct execution *execution) {
    bool any = false;
    bool all = true;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        bool counts = execution->steps[i].kind == STEP_DNS;
        any = any || counts;
        all = all && (!counts || execution->steps[i].phase == STEP_DONE);
    }
    return any && all && execution->kind == EXECUTION_PREPARE;
}

static void execution_end(struct apply *a, uint32_t service) {
    struct service *s = &a->state->services[service];
    struct execution *execution = &s->execution;
    execution->phase = EXECUTION_ENDED;
    execution->result = result_of(execution);
    execution->end_wall_ms = a->command->wall_ms;
    bool through = execution->result == RESULT_DONE || execution->result == RESULT_RELEASED;
    s->promoted_away = s->promoted_away || promotes_away(s);
    s->armed = s->armed || has_armed(execution);
    if (execution->has_stages && through) {
        s->users_behind = 0; /* a person who releases a step `dns` takes care of the records */
    }
    if (s->active == execution->to && lease_was_outlasted(execution)) {
        /* What stands now was granted by this spec. */
        s->longest_lease_ms = a->state->spec.services[service].policy.lease_ms;
    }
    if (execution->kind == EXECUTION_READMIT) {
        /* It says nothing of where the service is. */
    } else if (!execution_kind_moves(execution->kind)) {
        /* Its targets say what it says: nothing is between two regions any more. */
        s->half_moved = s->half_moved && execution->result != RESULT_DONE;
    } else if (execution->begun_index != 0 && !execution->withdrawn) {
        s->half_moved = execution->result == RESULT_HALF_MOVED || (s->half_moved && !through);
    }
    if (!execution->has_stages && execution_kind_moves(execution->kind)) {
        old_move_count(a, service);
    }
    s->half_moved = s->half_moved || s->promoted_away; /* no repair of records brings it back */
    struct event *event = event_add_service(a, EVENT_MOVE_ENDED, service);
    (void)TEXT_COPY(event->region, region_name(a->state, execution->from));
    (void)TEXT_COPY(event->to, region_name(a->state, execution->to));
    event->value = execution->result;
    move_add(a, service);
    runs_note_end(a, service);
}

/* Ends what isn't ended. What was sent may still land: more copies than
 * wanted harm nobody. */
static void end_steps(struct apply *a, struct execution *execution, bool of_capacity_only,
                      const char *why) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        struct step *step = &execution->steps[i];
        bool counts = !of_capacity_only || step_kinds[step->kind].stage == STAGE_CAPACITY;
        if (counts && !step_is_ended(step->phase)) {
            step_end(a, step, step->attempts > 0 ? STEP_UNKNOWN : STEP_REFUSED);
            (void)text_copy(step->detail, sizeof step->detail, why);
        }
    }
}

void execution_give_way(struct apply *a, uint32_t service, enum move_ending ending) {
    struct execution *execution = &a->state->services[service].execution;
    if (execution_transition_find(execution, ON_GIVE_WAY) == NULL) {
        return;
    }
    if (execution->has_stages && !execution->withdrawn && execution_is_moving(execution)) {
        execution->gave_way = true;
    }
    for (uint32_t i = 0; i < execution->step_count; i++) {
        struct step *step = &execution->steps[i];
        if (step_leaves_debt(execution, step) && debt_add(a, service, i) == CORE_OK) {
            step_end(a, step, STEP_RELEASED);
        }
    }
    end_steps(a, execution, false,
              execution->withdrawn && execution->has_stages ? WORDS_MOVE_ENDED : WORDS_NEXT_MOVE);
    before_switch_note_step(a, service);
    execution_end(a, service);
    if (execution->has_stages &&
        (execution->result == RESULT_CANCELLED || execution->result == RESULT_HALF_MOVED)) {
        a->state->moves[(a->state->move_count - 1) % MOVE_MAX].ending = ending;
    }
}

void execution_note_withdrawal(struct apply *a, uint32_t service, const char *why) {
    struct execution *execution = &a->state->services[service].execution;
    struct event *event = event_add_service(a, EVENT_CANCEL, service);
    (void)TEXT_COPY(event->actor, WORDS_AUTO);
    (void)TEXT_COPY(event->detail, why);
    if (execution->automatic) { /* a person's reason stays */
        (void)TEXT_COPY(execution->reason, why);
    }
    execution->withdrawn = true;
    execution->cancelled = true;
}

void execution_withdraw(struct apply *a, uint32_t service, const char *why) {
    struct execution *execution = &a->state->services[service].execution;
    execution_note_withdrawal(a, service, why);
    execution->phase = execution_transition_find(execution, ON_WITHDRAW)->to;
    execution_settle(a, service);
}

/* Nobody will come to the region that was to take over: nothing is raised there any more. */
static bool needs_no_capacity(const struct execution *execution) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (step->kind == STEP_SWITCH && step_is_ended(step->phase) && step->phase != STEP_DONE) {
            return true;
        }
    }
    return execution->phase == EXECUTION_CANCELLING;
}

void execution_settle(struct apply *a, uint32_t service) {
    struct execution *execution = &a->state->services[service].execution;
    bool cancelling = execution->phase == EXECUTION_CANCELLING;
    bool all_ended = true;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        struct step *step = &execution->steps[i];
        bool never = can_never_start(execution, i);
        const struct step_transition *row =
            cancelling || never ? step_transition_find(step, cancelling ? ON_CANCEL : ON_REFUSED)
                                : NULL;
        bool unsent = step->phase == STEP_WAITING || step->phase == STEP_INTENDED;
        if (row != NULL && unsent) {
            step_end(a, step, row->to);
            const char *cancelled = step->attempts > 0 ? WORDS_CANCELLED_SENT : WORDS_CANCELLED;
            (void)TEXT_COPY(step->detail, cancelling ? cancelled : WORDS_NEEDS);
        }
    }
    before_switch_note_step(a, service);
    if (needs_no_capacity(execution)) {
        end_steps(a, execution, true, cancelling ? WORDS_CANCELLED_SENT : WORDS_NEEDS);
    }
    if (capacity_only_continues(execution) && execution->kind != EXECUTION_READMIT &&
        result_of(execution) == RESULT_DONE) {
        /* As at its end: missing copies must not keep a repaired service from failing over. */
        struct service *s = &a->state->services[service];
        s->half_moved = s->promoted_away;
    }
    for (uint32_t i = 0; i < execution->step_count; i++) {
        all_ended = all_ended && step_is_ended(execution->steps[i].phase);
    }
    if (all_ended && execution_transition_find(execution, ON_ALL_ENDED) != NULL) {
        move_note_end(a->state, service);
        execution_end(a, service);
    }
}
