/* How far a move has come (core/move.h). These answers follow from the service alone, and are the
 * same at every feature level. */
#include "core/before_switch.h"
#include "core/move.h"
#include "plan_rules.h"

bool step_may_promote(const struct step *step) {
    return step_kinds[step->kind].may_promote && step->attempts > 0 && step->phase != STEP_REFUSED;
}

bool move_has_cut_over(const struct execution *execution) {
    bool has = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        has =
            has || (step_kinds[step->kind].move_stage == MOVE_CUTS_OVER && step->start_index != 0);
    }
    return has;
}

bool move_has_switched(const struct execution *execution) {
    const struct step *change = execution_find_step(execution, STEP_SWITCH);
    return change != NULL && change->phase == STEP_DONE;
}

bool move_has_promoted(const struct execution *execution) {
    bool has = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        has = has || step_may_promote(&execution->steps[i]);
    }
    return has;
}

bool move_has_redirected(const struct service *service) {
    const struct execution *execution = &service->execution;
    bool has = execution_find_step(execution, STEP_DNS) == NULL;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        bool is_taken = step->phase == STEP_ACCEPTED || step->phase == STEP_DONE;
        has = has || (step->kind == STEP_DNS && is_taken &&
                      (!step_is_latch(step) || service_latch_moves_users(service)));
    }
    return has && execution->to == service->active;
}

uint32_t move_users_region(const struct service *service) {
    return service->users_behind != 0 ? (uint32_t)__builtin_ctz(service->users_behind)
                                      : service->active;
}

uint32_t move_origin(const struct service *service, uint32_t to) {
    const struct execution *last = &service->execution;
    if (to != service->active) {
        return service->active;
    }
    /* The move's destination, `to`, is already the active region, so the origin must be another
     * region. If the last operation involved a region other than `to`, that region is the origin.
     * Otherwise, for example after a repair, the origin is the region in which the runbook
     * `before_switch` may have left a database writable, if there is one. */
    uint32_t from = last->from != to ? last->from : last->to;
    uint32_t stray = before_switch_stray_region(service);
    return from == to && stray != NONE_INDEX ? stray : from;
}

bool move_would_leave_parts(const struct service *service) {
    return service->half_moved || service->execution.to == service->active ||
           move_has_promoted(&service->execution);
}

bool move_is_persons_failover(const struct execution *execution) {
    return execution->kind == EXECUTION_FAILOVER && !execution->automatic;
}

bool move_follows_standings(const struct execution *execution) {
    return execution_has_stages(execution) && execution_is_open(execution) &&
           execution->phase != EXECUTION_CANCELLING &&
           (execution->skipped_gates & GATE_BIT(GATE_TARGET_HEALTHY)) == 0;
}

bool move_is_leaving(const struct service *service) {
    uint32_t users = move_users_region(service);
    return service->execution.to != users || service->active != users;
}
