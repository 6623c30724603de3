/* Lists a service's committed debts together with those that its open operation will leave. See
 * core/debts.h. */
#include "core/debts.h"

bool step_leaves_debt(const struct execution *execution, const struct step *step) {
    bool gives_way = execution->after_recovery || step_is_latch(step) ||
                     execution_is_own_repair(execution) || execution_is_move(execution);
    return gives_way && step_is(step->kind, CLASS_FENCED) && !step_is_ended(step->phase) &&
           step->attempts > 0;
}

/* If another operation replaces the open execution, the steps whose requests may still take effect
 * become debts. This function numbers those steps from 0, leaving out the step at the latch. It
 * returns the step with the number `index`, or NULL if there is none. */
static const struct step *find_future_debt(const struct execution *execution, uint32_t index) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (step_leaves_debt(execution, step) && step->zone != TARGET_NUMBER_OF_LATCH &&
            index-- == 0) {
            return step;
        }
    }
    return NULL;
}

uint32_t debts_count(const struct service *service) {
    uint32_t count = service->debt_count;
    while (count < DEBT_MAX &&
           find_future_debt(&service->execution, count - service->debt_count) != NULL) {
        count++;
    }
    return count;
}

enum debt_target debts_target_of(const struct service *service, uint32_t debt) {
    if (debt >= service->debt_count) {
        const struct step *step = find_future_debt(&service->execution, debt - service->debt_count);
        return step != NULL && step->zone == TARGET_NUMBER_OF_SET ? DEBT_AT_SET : DEBT_AT_ZONE;
    }
    return service->debts[debt].of_set     ? DEBT_AT_SET
           : service->debts[debt].of_latch ? DEBT_AT_LATCH
                                           : DEBT_AT_ZONE;
}
