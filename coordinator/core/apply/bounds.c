/* Records the moves of users, and the cut-overs that were given up. recent_moves.c reads these
 * records for the gates `cooldown` and `flapping`. */
#include <assert.h>

#include "apply.h"
#include "core/move.h"
#include "past/level4_moves.h"
#include "past/past.h"

void service_note_move(struct state *state, uint32_t service) {
    assert(service < SERVICE_MAX);
    struct service *s = &state->services[service];
    s->recent_move_ms[s->recent_move_next] = committed_time_nonzero(state);
    s->recent_move_next = (s->recent_move_next + 1) % RECENT_MOVE_MAX;
}

void bounds_note_arrival(struct state *state, uint32_t service) {
    struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    if (execution_is_ruled(execution) && s->users_behind != 0) {
        s->was_exempt = execution->is_counted;
        if (execution->automatic) {
            s->last_move_end_ms = committed_time_nonzero(state);
        }
        if (execution->automatic && !execution->is_counted) {
            service_note_move(state, service);
        }
    }
    s->users_behind = 0;
}

void move_note_redirect(struct state *state, uint32_t service) {
    if (move_has_redirected(&state->services[service])) {
        bounds_note_arrival(state, service);
        level4_note_redirect(state, service);
    }
}

/* Users lose nothing while the last lease is still running out. But that lease was partly over when
 * the step began, and a renewal takes time, so only the first half of the wait is harmless. The
 * step ends at once if an earlier move has taken the lease, and then adds nothing to the pause. */
static bool has_disturbed_users(const struct state *state, uint32_t service) {
    const struct execution *execution = &state->services[service].execution;
    uint64_t lease_ms = state->spec.services[service].policy.lease_ms;
    bool has = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        uint64_t half_ms = step->started_wall_ms + lease_ms / 2;
        bool has_waited = step->phase == STEP_DONE && step->ended_wall_ms > half_ms;
        bool is_harmless = step->kind == STEP_LEASE && !has_waited && state->time_ms <= half_ms;
        has = has || (step_kinds[step->kind].move_stage == MOVE_CUTS_OVER &&
                      step->start_index != 0 && !is_harmless);
    }
    return has;
}

void bounds_note_end(struct state *state, uint32_t service) {
    struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    bool is_persons_choice = execution->cancelled && !execution->withdrawn;
    /* Noctua would otherwise decide at once what the person has just cancelled. */
    if (execution_is_ruled(execution) && is_persons_choice && execution->automatic &&
        execution->to != move_users_region(s) && execution->begun_index != 0) {
        s->last_move_end_ms = committed_time_nonzero(state);
    }
    /* The bound is on Noctua's own attempts. A failed drill must not delay a real failover. */
    bool is_drill = execution->kind == EXECUTION_SWITCHOVER && !past_counts_drills(state);
    if (execution_is_ruled(execution) && has_disturbed_users(state, service) &&
        !is_persons_choice && !is_drill && execution->to != move_users_region(s)) {
        s->fruitless_ms[1] = s->fruitless_ms[0];
        s->fruitless_ms[0] = committed_time_nonzero(state);
    }
}
