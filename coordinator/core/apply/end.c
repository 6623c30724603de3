/* Ends executions. An execution ends when all its steps have ended (execution_settle). It can also
 * be ended at once, for example because another operation replaces it (execution_give_way). This
 * file computes the result, and what the result means for the service, such as being half-moved.
 * The other files of apply call it whenever they have ended a step or given up an execution. */
#include <assert.h>

#include "apply.h"
#include "base/text.h"
#include "core/capacity.h"
#include "core/debts.h"
#include "past/old_moves.h"
#include "past/past.h"
#include "plan_rules.h"
#include "words.h"
#include "past/level4_moves.h"

/* Returns true if `step` can never start, because a step that it depends on has failed for good. */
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

static enum execution_result compute_execution_result(const struct execution *execution) {
    uint32_t released = 0;
    uint32_t failed = 0;
    bool has_effect = false; /* the move has changed something that users may notice */
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        bool is_done = step->phase == STEP_DONE;
        released += step->phase == STEP_RELEASED;
        /* `counts` is true if a failure of this step makes the whole execution fail. That is always
         * so for a step without continue_on_failure.
         *
         * For a step with continue_on_failure, it is so only after a cancel, because the step may
         * then never have been tried. Even then, two kinds of steps are ignored. A cancelled
         * `scale` only means that some copies were still to start. A step at the latch makes no
         * difference once the DNS records have changed. */
        bool counts = !step->continue_on_failure ||
                      (execution->cancelled && step->kind != STEP_SCALE && !step_is_latch(step));
        failed += counts && (step->phase == STEP_REFUSED || step->phase == STEP_UNKNOWN);
        has_effect =
            has_effect || step_may_promote(step) ||
            (is_done && (step_is(step->kind, CLASS_ENTRY) || step_kinds[step->kind].has_states));
    }
    if (failed == 0 && !execution->gave_way) {
        return released > 0 ? RESULT_RELEASED : RESULT_DONE;
    }
    if (has_effect && execution_kind_moves(execution->kind)) {
        return RESULT_HALF_MOVED;
    }
    /* The result "stopped" means that a person must look at the service. A failed automatic repair
     * leaves things as they were and needs no person, so it gets the result "cancelled". */
    bool needs_nobody =
        execution->cancelled || execution->gave_way || execution_is_own_repair(execution);
    return needs_nobody ? RESULT_CANCELLED : RESULT_STOPPED;
}

/* Returns true if the execution has waited for the old region's lease to run out. */
static bool lease_was_outlasted(const struct execution *execution) {
    const struct step *lease = execution_find_step(execution, STEP_LEASE);
    return lease != NULL && step_satisfies(lease);
}

/* Returns true if the execution may have made its destination writable, or may still do so,
 * although that region has not become active. */
static bool promotes_away(const struct service *service) {
    return move_has_promoted(&service->execution) && service->execution.to != service->active;
}

/* Returns true if the execution is a `noctuactl dns prepare` whose `dns` steps are all done. The
 * latch is then armed: the DNS records are set up so that it can move traffic. */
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
    execution->result = compute_execution_result(execution);
    execution->end_wall_ms = a->command->wall_ms;
    bool has_succeeded = execution->result == RESULT_DONE || execution->result == RESULT_RELEASED;
    s->promoted_away = s->promoted_away || promotes_away(s);
    s->armed = s->armed || has_armed(execution);
    if (execution->kind == EXECUTION_STANDBY && execution->result == RESULT_DONE) {
        early_raise_forget(s, UINT32_C(1) << execution->to);
    }
    if (execution_is_move(execution) && has_succeeded) {
        /* The move has succeeded, so forget that DNS records may still point to an earlier region
         * (users_behind). Do so even if a person has given up a step `dns`, because that person is
         * then responsible for the records. */
        bounds_note_arrival(a->state, service);
    }
    bounds_note_end(a->state, service);
    if (s->active == execution->to && lease_was_outlasted(execution)) {
        /* The execution has waited until all earlier leases ran out. That includes leases from an
         * older spec, which may have allowed longer ones. So the longest lease that can exist from
         * now on is the one that the current spec allows. */
        uint64_t lease_ms = a->state->spec.services[service].policy.lease_ms;
        if (state_has(a->state, FEATURE_SUCCESSORS) && s->longest_lease_ms > lease_ms &&
            s->longest_lease_ms > s->former_lease_ms) {
            s->former_lease_ms = s->longest_lease_ms;
        }
        s->longest_lease_ms = lease_ms;
    }
    if (execution->kind == EXECUTION_READMIT) {
        /* A readmission doesn't affect whether the service is half-moved. */
    } else if (!execution_kind_moves(execution->kind)) {
        /* An operation that moves nothing, such as a repair or an adoption, brings the targets in
         * line with the active region. If it is done, the service is no longer half-moved. */
        s->half_moved = s->half_moved && execution->result != RESULT_DONE;
    } else if (execution->begun_index != 0 && !execution->withdrawn) {
        s->half_moved = execution->result == RESULT_HALF_MOVED || (s->half_moved && !has_succeeded);
    }
    if (!execution_has_stages(execution) && execution_kind_moves(execution->kind)) {
        old_move_count(a, service);
    }
    /* If the primary may be outside the active region, the service stays half-moved. A repair of
     * the DNS records doesn't bring that primary back. */
    s->half_moved = s->half_moved || s->promoted_away;
    struct event *event = event_add_service(a, EVENT_MOVE_ENDED, service);
    (void)TEXT_COPY(event->region, region_name(a->state, execution->from));
    (void)TEXT_COPY(event->to, region_name(a->state, execution->to));
    event->value = execution->result;
    history_add_move(a, service);
    tries_note_end(a, service);
    runs_note_end(a, service);
}

/* Ends all open steps of the execution. If `of_capacity_only` is set, ends only the steps that
 * scale the service or wait for its copies. A step that has sent a request ends as unknown, because
 * the request may still take effect. A late request to scale is harmless: it only leaves more
 * copies running than are needed. */
static void end_steps(struct apply *a, struct execution *execution, bool of_capacity_only,
                      const char *why) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        struct step *step = &execution->steps[i];
        bool counts = !of_capacity_only || step_kinds[step->kind].stage == STAGE_CAPACITY;
        if (counts && !step_is_ended(step->phase)) {
            step_end(a, step, step->attempts > 0 ? STEP_UNKNOWN : STEP_REFUSED);
            step->detail = own_words(a, why);
        }
    }
}

void execution_give_way(struct apply *a, uint32_t service, enum move_ending ending) {
    assert(service < a->state->spec.service_count);
    struct execution *execution = &a->state->services[service].execution;
    if (execution_transition_find(execution, ON_GIVE_WAY) == NULL) {
        return;
    }
    if (execution_is_move(execution) && !execution->withdrawn && execution_is_moving(execution)) {
        execution->gave_way = true;
    }
    execution->cancelled = execution->cancelled || execution->is_of_try;
    /* An adoption that only owes fences has succeeded, so its open steps don't count as failed. */
    bool owes_fences = execution_owes_fences(execution);
    for (uint32_t i = 0; i < execution->step_count; i++) {
        struct step *step = &execution->steps[i];
        if (step_leaves_debt(execution, step) ? debt_add(a, service, i) == CORE_OK
                                              : owes_fences && !step_is_ended(step->phase)) {
            step_end(a, step, STEP_RELEASED);
        }
    }
    end_steps(a, execution, false,
              execution->withdrawn && execution_is_move(execution) ? WORDS_MOVE_ENDED
                                                                   : WORDS_NEXT_MOVE);
    before_switch_note_step(a, service);
    execution_end(a, service);
    if (execution_has_stages(execution) &&
        (execution->result == RESULT_CANCELLED || execution->result == RESULT_HALF_MOVED)) {
        struct move *move = &a->state->moves[(a->state->move_count - 1) % MOVE_MAX];
        const struct ruling *ruling = &a->state->services[service].ruling;
        move->ending = ending;
        bool is_ruled = ending >= ENDING_ENDED && ruling->epoch == execution->epoch;
        move->cause = is_ruled ? ruling->reason : 0;
        move->cause_row = is_ruled ? ruling->row : 0;
    }
}

void execution_note_withdrawal(struct apply *a, uint32_t service, const char *why) {
    struct execution *execution = &a->state->services[service].execution;
    struct event *event = event_add_service(a, EVENT_CANCEL, service);
    (void)TEXT_COPY(event->actor, WORDS_AUTO);
    (void)TEXT_COPY(event->detail, why);
    if (execution->automatic) { /* a person's move keeps the person's reason */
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

/* Returns true if the execution is being cancelled, or its switch or its try has failed. No users
 * will then come to the destination, so there is no need to scale it up any further. */
static bool needs_no_capacity(const struct execution *execution) {
    const struct step *change = execution_find_step(
        execution, execution->kind == EXECUTION_TRY ? STEP_CAPACITY : STEP_SWITCH);
    bool has_failed = change != NULL && step_is_ended(change->phase) && change->phase != STEP_DONE;
    return has_failed || execution->phase == EXECUTION_CANCELLING;
}

void execution_settle(struct apply *a, uint32_t service) {
    assert(service < a->state->spec.service_count);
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
            step->detail = own_words(a, cancelling ? cancelled : WORDS_NEEDS);
        }
    }
    before_switch_note_step(a, service);
    if (needs_no_capacity(execution)) {
        end_steps(a, execution, true, cancelling ? WORDS_CANCELLED_SENT : WORDS_NEEDS);
    }
    if (capacity_only_continues(execution) && execution->kind != EXECUTION_READMIT &&
        compute_execution_result(execution) == RESULT_DONE) {
        /* The operation, such as a repair, has finished its own steps. It stays open only for the
         * `scale` steps that it inherited from an earlier move. Update half_moved now instead of
         * waiting for execution_end. Otherwise a repaired service would stay half-moved, and
         * couldn't fail over, until all its copies had started. */
        struct service *s = &a->state->services[service];
        s->half_moved = s->promoted_away;
    }
    for (uint32_t i = 0; i < execution->step_count; i++) {
        all_ended = all_ended && step_is_ended(execution->steps[i].phase);
    }
    if (all_ended && execution_transition_find(execution, ON_ALL_ENDED) != NULL) {
        level4_note_end(a->state, service);
        execution_end(a, service);
    }
}
