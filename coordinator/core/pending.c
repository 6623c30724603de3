/* Derives the leader's outstanding work from the committed state, and interprets what the executor
 * has read at a target. See core/pending.h, and "Exactly once at a target" in
 * docs/internals/protocol.md. */
#include "core/pending.h"

#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "core/before_switch.h"
#include "core/move.h"
#include "past/past.h"

static bool new_steps_are_held(const struct state *state, const struct service *service) {
    const struct execution *execution = &service->execution;
    bool paused = state_override(state, OVERRIDE_PAUSE, service->name, NULL) != NULL;
    return execution->phase == EXECUTION_CANCELLING ||
           (paused && (execution->skipped_gates & GATE_BIT(GATE_PAUSED)) == 0);
}

/* Whether the step must wait before it sends its next request, for example because the move's
 * destination is down (see move_hold_of in core/move.h). Only a step `dns` can be made to wait
 * here, because each of its requests may send users to the destination. The steps of the cut-over
 * test the same condition only once, before they start. */
static bool attempt_is_held(const struct state *state, uint32_t service, const struct step *step) {
    return step_kinds[step->kind].move_stage == MOVE_REDIRECTS &&
           !move_may_take_step(state, service, step->kind);
}

/* Returns what the leader must do next for step `i`, or EFFECT_KIND_COUNT if there is nothing to do
 * now. */
static enum effect_kind effect_of(const struct state *state, const struct service *service,
                                  uint32_t i) {
    const struct step *step = &service->execution.steps[i];
    uint32_t service_index = (uint32_t)(service - state->services);
    switch (step->phase) {
    case STEP_WAITING:
        if (new_steps_are_held(state, service) || !step_can_start(&service->execution, i) ||
            !move_may_take_step(state, service_index, step->kind)) {
            return EFFECT_KIND_COUNT;
        }
        return step_is(step->kind, CLASS_ENTRY) ? EFFECT_SWITCH : EFFECT_INTEND;
    case STEP_INTENDED:
        if (step->kind == STEP_BEFORE_SWITCH) {
            /* The step has no request of its own to send. Its work is a run of a runbook, which the
             * leader carries out like any other run. */
            return EFFECT_KIND_COUNT;
        }
        if (attempt_is_held(state, service_index, step)) {
            return EFFECT_KIND_COUNT;
        }
        if (step_is(step->kind, CLASS_WAIT)) {
            return EFFECT_OUTLAST;
        }
        return step_is(step->kind, CLASS_REPEATABLE) ||
                       (step->kind == STEP_UNMARK && step->fence_before[0] == '\0')
                   ? EFFECT_RESOLVE
                   : EFFECT_ATTEMPT;
    case STEP_ATTEMPTED:
    case STEP_ACCEPTED:
    case STEP_CLOSING:
        return EFFECT_RESOLVE;
    default:
        return EFFECT_KIND_COUNT;
    }
}

void state_pending(const struct state *state,
                   void (*on_effect)(void *context, const struct effect *), void *context) {
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct service *service = &state->services[s];
        if (!execution_is_open(&service->execution)) {
            continue;
        }
        for (uint32_t i = 0; i < service->execution.step_count; i++) {
            struct effect effect = {.kind = effect_of(state, service, i),
                                    .service = s,
                                    .step = i,
                                    .epoch = service->execution.epoch};
            if (effect.kind != EFFECT_KIND_COUNT) {
                on_effect(context, &effect);
            }
        }
    }
}

void step_eid(const struct state *state, uint32_t service, uint32_t step, char eid[EID_SIZE]) {
    assert(service < SERVICE_MAX && step < STEP_MAX);
    const struct service *s = &state->services[service];
    const struct step *at = &s->execution.steps[step];
    if (step_is(at->kind, CLASS_BURN)) {
        memcpy(eid, at->debt_eid, EID_SIZE);
    } else {
        eid_format(eid, s->name, service_incarnation(state, service), s->execution.epoch, step);
    }
}

struct step_fences step_fences_of(const struct state *state, uint32_t service, uint32_t step) {
    struct step_fences fences;
    char eid[EID_SIZE];
    step_eid(state, service, step, eid);
    fence_format(fences.own, state->cluster, eid);
    fence_format_void(fences.burnt, state->cluster, eid);
    return fences;
}

/* Returns the debt with this eid, or NULL if it has been settled meanwhile. */
static const struct debt *find_debt(const struct service *service, const char *eid) {
    for (uint32_t i = 0; i < service->debt_count; i++) {
        if (text_equal(service->debts[i].eid, eid)) {
            return &service->debts[i];
        }
    }
    return NULL;
}

const struct spec_zone *step_zone(const struct state *state, uint32_t service, uint32_t step) {
    assert(service < SERVICE_MAX && step < STEP_MAX);
    const struct service *s = &state->services[service];
    const struct step *at = &s->execution.steps[step];
    if (!step_is(at->kind, CLASS_BURN)) {
        const struct spec_service *spec = &state->spec.services[service];
        bool of_latch = at->zone == TARGET_NUMBER_OF_LATCH && spec_has_latch(spec);
        return at->zone < spec->zone_count ? &spec->zones[at->zone]
               : of_latch                  ? &spec->latch.bucket
                                           : NULL;
    }
    const struct debt *debt = find_debt(s, at->debt_eid);
    return debt != NULL && !debt->of_set ? &debt->zone : NULL;
}

enum target_kind step_target_kind(const struct state *state, uint32_t service, uint32_t step) {
    assert(service < SERVICE_MAX && step < STEP_MAX);
    const struct service *s = &state->services[service];
    const struct step *at = &s->execution.steps[step];
    if (!step_is(at->kind, CLASS_BURN)) {
        return spec_target_kind(&state->spec.services[service], at->zone);
    }
    const struct debt *debt = find_debt(s, at->debt_eid);
    return debt == NULL     ? TARGET_KIND_COUNT
           : debt->of_set   ? KIND_MONGO
           : debt->of_latch ? KIND_LATCH
                            : spec_zone_kind(&debt->zone);
}

bool step_is_of_set(const struct state *state, uint32_t service, uint32_t step) {
    return step_target_kind(state, service, step) == KIND_MONGO;
}

bool state_holds_runs(const struct state *state, uint32_t service, bool run_moves) {
    const struct execution *execution = &state->services[service].execution;
    bool holds = run_moves || past_holds_runs_for_dns(state);
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        enum step_target target = step_kinds[step->kind].target;
        bool of_dns =
            target == TARGET_ZONE || (target == TARGET_DEBT && !step_is_of_set(state, service, i));
        bool of_capacity = step_kinds[step->kind].stage == STAGE_CAPACITY;
        holds = holds || (!step_is_ended(step->phase) && !of_dns && !of_capacity);
    }
    return holds && execution_is_moving(execution);
}

bool run_move_is_latched(const struct state *state, const struct run *run) {
    uint32_t s = state_find_service(state, run->service);
    const struct service *service = &state->services[s];
    const struct execution *execution = &service->execution;
    bool is_written = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        is_written = is_written || (step_is_latch(step) && step->phase == STEP_DONE);
    }
    return is_written && service_latch_moves_users(service) &&
           run->steps[run->step].epoch == execution->epoch && execution_is_moving(execution) &&
           !state_holds_runs(state, s, false);
}

bool state_holds_run(const struct state *state, const struct run *run, enum run_step_kind kind) {
    return run_is_before_switch(run)
               ? before_switch_is_under_pause(state, run) || before_switch_spares_writes(state, run)
               : state_holds_runs(state, state_find_service(state, run->service),
                                  run_step_opens(kind));
}

const struct run *state_find_before_switch(const struct state *state, uint32_t service) {
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        if (run_is_before_switch(run) && run_is_open(run) &&
            text_equal(run->service, state->services[service].name)) {
            return run;
        }
    }
    return NULL;
}

/* Called when a read has shown the wanted fence at the target. That isn't enough to end the step,
 * because the target can still lose a change until it reports the change as in sync.
 *
 * If the change is in sync, returns the caller's argument `proved`. If it isn't in sync yet, the
 * leader must wait. If no change is known that the target could report on, the leader must write
 * the fence again. */
static enum step_action action_by_sync(enum target_sync sync, enum step_action proved,
                                       const char **why) {
    switch (sync) {
    case TARGET_INSYNC:
        *why = "the fence is there, and in sync since before it was read";
        return proved;
    case TARGET_PENDING:
        *why = "the fence is there, not in sync yet";
        return ACTION_WAIT;
    default:
        *why = "the fence is there, but no change is known that proves it durable";
        return ACTION_TOUCH;
    }
}

/* Called when a read of the replica set doesn't show the forced config that the step has sent. That
 * config is never sent twice. So the leader waits for it to appear, and if it doesn't appear in
 * time, leaves the step to a person. */
static enum step_action action_after_force(const struct execution *execution,
                                           const struct target_reading *reading, const char **why) {
    if (execution->phase == EXECUTION_CANCELLING) {
        *why = "cancelled: the forced config was sent, and may still land";
        return ACTION_UNKNOWN;
    }
    *why = "the forced config doesn't show: it may still land, and is never sent again";
    return reading->late ? ACTION_UNKNOWN : ACTION_WAIT;
}

/* Whether a later operation of the same service has written the fence, which was read at a step's
 * target. The step's ID (eid) names its service and epoch.
 *
 * If so, none of the step's requests can succeed any more. They expect an older fence, and a target
 * never goes back to an older fence. */
bool step_is_overtaken(const struct state *state, uint32_t service, uint32_t step,
                       const char *fence) {
    struct fence there;
    struct fence own;
    char eid[EID_SIZE];
    step_eid(state, service, step, eid);
    return eid_parse(eid, &own) && fence_parse(fence, state->cluster, &there) &&
           text_equal(there.service, own.service) &&
           fence_is_after(&there, own.incarnation, own.epoch);
}

bool step_fence_is_overwritten(const struct state *state, uint32_t service, uint32_t step,
                               const char *fence) {
    const struct step *at = &state->services[service].execution.steps[step];
    const struct step_fences fences = step_fences_of(state, service, step);
    struct fence there;
    if (step_is(at->kind, CLASS_BURN)) {
        return !fence_parse(fence, state->cluster, &there) ||
               !text_equal(there.service, state->services[service].name);
    }
    bool ours = at->kind != STEP_UNMARK && text_equal(fence, fences.own);
    return at->attempts > 0 && !ours && !text_equal(fence, fences.burnt) &&
           !text_equal(fence, at->fence_before);
}

bool step_has_lost_to_debt(const struct state *state, uint32_t service, uint32_t step,
                           const char *fence) {
    const struct service *s = &state->services[service];
    const struct step *at = &s->execution.steps[step];
    struct fence there;
    if (past_loses_latch_to_debts(state) || !step_is_latch(at) || at->phase != STEP_ATTEMPTED ||
        s->execution.phase == EXECUTION_CANCELLING || text_equal(fence, at->fence_before) ||
        !fence_parse(fence, state->cluster, &there)) {
        return false;
    }
    char eid[EID_SIZE];
    eid_format(eid, there.service, there.incarnation, there.epoch, there.step);
    const struct debt *debt = find_debt(s, eid);
    return debt != NULL && debt->of_latch;
}

enum step_action step_after_unfenced_read(const struct state *state, uint32_t service,
                                          uint32_t step, bool holds, const char **why) {
    const struct execution *execution = &state->services[service].execution;
    bool attempted = execution->steps[step].phase == STEP_ATTEMPTED;
    if (holds) {
        *why = "it is so already";
        return ACTION_DONE;
    }
    if (execution->phase == EXECUTION_CANCELLING) {
        *why = "cancelled: a late request of it may still land";
        return attempted ? ACTION_UNKNOWN : ACTION_REFUSED;
    }
    *why = "it isn't so yet";
    return ACTION_ATTEMPT;
}

enum step_action step_after_read(const struct state *state, uint32_t service, uint32_t step,
                                 const struct target_reading *reading, const char **why) {
    assert(service < SERVICE_MAX && step < STEP_MAX);
    const struct execution *execution = &state->services[service].execution;
    const struct step *at = &execution->steps[step];
    const struct step_fences fences = step_fences_of(state, service, step);
    bool closing = at->phase == STEP_CLOSING;
    bool cancelled = execution->phase == EXECUTION_CANCELLING;
    bool deletes = at->kind == STEP_UNMARK;
    bool burns = step_is(at->kind, CLASS_BURN);
    bool once = step_is(at->kind, CLASS_ONCE);
    const char *fence = reading->fence_present ? reading->fence : "";
    if (deletes && !reading->fence_present) {
        /* The service is being released, so Noctua won't rely on this target again. It therefore
         * needs no proof that the deletion of the fence is durable. */
        *why = "the fence is gone, as wanted";
        return ACTION_DONE;
    }
    if (deletes && at->phase == STEP_INTENDED) {
        *why = "somebody has put a fence there meanwhile";
        return ACTION_REFUSED;
    }
    bool landed = text_equal(fence, fences.own) && !deletes;
    if (once && landed && cancelled && reading->sync != TARGET_INSYNC) {
        *why = "cancelled: the forced config isn't on a majority of the survivors";
        return ACTION_UNKNOWN;
    }
    if (landed) {
        return action_by_sync(reading->sync, ACTION_DONE, why);
    }
    if (once) {
        return action_after_force(execution, reading, why);
    }
    bool of_marks = execution_kind_marks(execution->kind);
    bool obscured =
        reading->fence_present && step_fence_is_overwritten(state, service, step, fence);
    if (burns && (!reading->fence_present || obscured) && of_marks) {
        /* This step settles a debt by burning a fence, but that fence is gone, or somebody else has
         * overwritten it. In an adoption or a release (`of_marks`), treat the debt as settled
         * anyway. Otherwise the debt could never be settled, and it would block every later
         * operation of the service. */
        *why =
            "no fence is there that a late request could match, and what follows is about fences "
            "alone";
        return ACTION_DONE;
    }
    if (!reading->fence_present && (at->fence_before[0] != '\0' || closing || cancelled)) {
        *why = "the fence is gone: nobody can know any more what lands";
        return ACTION_UNKNOWN;
    }
    if (step_is_overtaken(state, service, step, fence)) {
        if (burns) {
            /* This step is to settle a debt, but the target already has a fence of a later epoch.
             * That fence makes the debt's request fail, so no burn is needed. A burn would even do
             * harm, because it would write a fence with the debt's older epoch. */
            return action_by_sync(reading->sync, ACTION_DONE, why);
        }
        *why = "a fence of a later epoch is there, which this group doesn't know";
        return ACTION_UNKNOWN;
    }
    if (step_has_lost_to_debt(state, service, step, fence)) {
        *why = "an earlier move's request has arrived first: start over from its fence";
        return attempt_is_held(state, service, at) ? ACTION_WAIT : ACTION_INTEND;
    }
    if (obscured) {
        *why = "somebody has put another fence there: nobody can know any more what had landed";
        return ACTION_UNKNOWN;
    }
    /* The steps `adopt` and `unmark` change only the fence, so they may be tried again even if
     * somebody has edited the records meanwhile. */
    bool fence_alone = !step_kinds[at->kind].has_states;
    bool as_before =
        text_equal(fence, at->fence_before) && (reading->state_as_before || fence_alone);
    if (!closing && !cancelled && reading->late && reading->obstacle != NULL) {
        /* A step `readmit` has been unable to send its request for too long, for the reason in
         * reading->obstacle. Only a person can remove that cause. Give the step up (ACTION_CLOSE),
         * so that a failover doesn't have to wait for that person. */
        *why = reading->obstacle;
        return ACTION_CLOSE;
    }
    if (!closing && !cancelled && as_before && attempt_is_held(state, service, at)) {
        *why = "the move is held, so the request isn't repeated now";
        return ACTION_WAIT;
    }
    if (!closing && !cancelled && as_before) {
        *why = "fence and records are as before the attempt";
        return ACTION_ATTEMPT;
    }
    if (!closing) {
        *why = cancelled ? "cancelled: make sure that nothing of it lands"
                         : "somebody else changed it: make sure that nothing of it lands";
        return ACTION_CLOSE;
    }
    if (text_equal(fence, fences.burnt)) {
        return action_by_sync(reading->sync, burns ? ACTION_DONE : ACTION_REFUSED, why);
    }
    *why = "burn the fence: no older request can match it any more";
    return ACTION_BURN;
}
