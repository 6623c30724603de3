/* Decides from committed state which region may hold a service's lease. See core/lease.h. */
#include "core/lease.h"
#include "past/level4_moves.h"
#include "past/past.h"

#include <assert.h>

/* Whether the active region still gets its lease although a move is open. */
static bool keeps_lease(const struct execution *execution) {
    const struct step *lease = execution_find_step(execution, STEP_LEASE);
    if (past_is_old_move(execution)) {
        return level4_keeps_lease(execution);
    }
    return execution_is_move(execution) && lease != NULL && lease->phase == STEP_WAITING;
}

uint64_t lease_epoch(const struct service *service) {
    return service->epoch - keeps_lease(&service->execution);
}

uint32_t lease_region(const struct state *state, uint32_t service) {
    assert(service < SERVICE_MAX);
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    bool leaves =
        execution_is_disturbing(execution) && execution->to != s->active && !keeps_lease(execution);
    bool granted = state->spec.services[service].policy.lease_ms > 0 && s->adopted && !leaves &&
                   !s->promoted_away;
    return granted && s->active < state->spec.region_count ? s->active : NONE_INDEX;
}

bool lease_must_run_out(const struct state *state, uint32_t service, uint32_t to) {
    const struct service *s = &state->services[service];
    bool may_be_elsewhere =
        s->adopted ? s->active != to : state->recovery.index != 0 || s->successor != 0;
    return s->longest_lease_ms > 0 && may_be_elsewhere;
}
