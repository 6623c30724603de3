/* Invariant 15: steps in their order. By the plan as it was when the move was opened, and by what
 * the commands since then have made of its steps. */
#include <string.h>

#include "base/text.h"
#include "private.h"

void judge_plan(struct judged_service *kept, const struct execution *execution) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        kept->needs[i] = execution->steps[i].needs;
        kept->goes_on[i] = execution->steps[i].continue_on_failure;
    }
}

/* What needs it may start: it has worked as far as anybody knows, or nobody minds. */
static bool is_satisfied(const struct judged_service *kept, uint32_t i) {
    switch (kept->phases[i]) {
    case STEP_ACCEPTED:
    case STEP_DONE:
    case STEP_RELEASED:
        return true;
    case STEP_REFUSED:
    case STEP_UNKNOWN:
        return kept->goes_on[i];
    default:
        return false;
    }
}

/* The switch of an adoption after a recovery may pass the open steps at the fences. */
static bool may_pass(const struct judged_service *kept, const struct execution *execution,
                     uint32_t i, uint32_t need) {
    enum step_kind kind = execution->steps[need].kind;
    return execution->after_recovery && execution->steps[i].kind == STEP_SWITCH &&
           (kind == STEP_ADOPT || kind == STEP_SETTLE) && kept->phases[need] < STEP_DONE;
}

/* Before this command the step was waiting. */
static void judge_start(struct sim *sim, const struct execution *execution, uint32_t s,
                        uint32_t i) {
    const struct judged_service *kept = &sim->judged->services[s];
    for (uint32_t k = 0; k < execution->step_count; k++) {
        if ((kept->needs[i] >> k & 1) != 0 && !is_satisfied(kept, k) &&
            !may_pass(kept, execution, i, k)) {
            sim_broken(sim, "steps in their order (15)", "svc%u: %s starts while %s is %s", s + 1,
                       execution->steps[i].name, execution->steps[k].name,
                       step_phase_text(kept->phases[k]));
        }
    }
}

/* Whatever a plan says, a region's last lease runs out before the switch, and the switch comes
 * before the records. */
static void judge_switched(struct sim *sim, const struct execution *execution, uint32_t s) {
    bool outlasted = true;
    bool switched = !execution_kind_moves(execution->kind);
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (step->kind == STEP_LEASE && step->phase != STEP_DONE) {
            outlasted = step->phase == STEP_RELEASED;
        }
        if (step->kind == STEP_SWITCH && step->phase == STEP_DONE) {
            switched = true;
            if (!outlasted) {
                sim_broken(sim, "steps in their order (15)", "svc%u switched before its lease",
                           s + 1);
            }
        }
        if (step->kind == STEP_DNS && judged_is_begun(step) && !switched) {
            sim_broken(sim, "steps in their order (15)", "svc%u: %s before the switch", s + 1,
                       step->name);
        }
    }
}

void judge_order(struct sim *sim, const struct execution *execution, uint32_t s) {
    const struct judged_service *kept = &sim->judged->services[s];
    for (uint32_t i = 0; i < execution->step_count; i++) {
        if (kept->phases[i] == STEP_WAITING && judged_is_begun(&execution->steps[i])) {
            judge_start(sim, execution, s, i);
        }
    }
    judge_switched(sim, execution, s);
}

/* --- debts --- */

static bool settles_at_zone(const struct service *service, const struct step *step) {
    for (uint32_t i = 0; step->kind == STEP_SETTLE && i < service->debt_count; i++) {
        if (text_equal(service->debts[i].eid, step->debt_eid)) {
            return !service->debts[i].of_set && !service->debts[i].of_latch;
        }
    }
    return false;
}

/* Of a failover, the records wait for a debt at a zone, and no other step does. */
static void judge_who_waits(struct sim *sim, const struct execution *execution, uint32_t s,
                            uint32_t debt) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        bool waits = (step->needs >> debt & 1) != 0;
        if (waits != (step->kind == STEP_DNS && !step_is_latch(step))) {
            sim_broken(sim, "steps in their order (15)", "svc%u: %s %s for %s", s + 1, step->name,
                       waits ? "waits" : "doesn't wait", execution->steps[debt].name);
        }
    }
}

void judge_debts(struct sim *sim, const struct state *state, uint32_t s) {
    const struct service *service = &state->services[s];
    const struct execution *execution = &service->execution;
    bool *has_open_request = &sim->judged->services[s].has_open_request;
    bool is_new =
        execution->decide_index == state->applied_index && execution_kind_moves(execution->kind);
    if (is_new && *has_open_request && service->debt_count == 0) {
        sim_broken(sim, "an execution is never lost (16)", "svc%u: a sent step has left no debt",
                   s + 1);
    }
    *has_open_request = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        *has_open_request |=
            step->kind == STEP_DNS && step->attempts > 0 && !step_is_ended(step->phase);
        if (is_new && execution->kind == EXECUTION_FAILOVER && settles_at_zone(service, step)) {
            judge_who_waits(sim, execution, s, i);
        }
    }
}
