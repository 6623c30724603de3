/* Measures for how long a step of a move has made no progress; the code in explain/concerns/
 * decides when that is too long. A move normally takes seconds. While a step is stuck, the users
 * stay in the region that the move is leaving. A step can be stuck because a control plane is down,
 * an AWS role was taken away, or the replica set accepts no writes. */
#include "explain/waiting_steps.h"

#include "core/move.h"
#include "explain/course.h"

static bool waits(const struct execution *execution, uint32_t i) {
    const struct step *step = &execution->steps[i];
    return !step_is_ended(step->phase) &&
           (step->phase != STEP_WAITING || step_can_start(execution, i));
}

/* Returns whether step `i` of service `s` is expected to end quickly, so that a long wait is worth
 * reporting. Returns false for:
 * - a step that waits for a lease or for capacity, which may take as long as the spec allows;
 * - the readmission of a member, which may have to copy all data first;
 * - a step that must wait because of a region's recent health, which another concern reports;
 * - every step while the move is still preparing its destination. */
static bool should_be_quick(const struct state *state, uint32_t s, uint32_t i) {
    const struct execution *execution = &state->services[s].execution;
    enum step_kind kind = execution->steps[i].kind;
    bool is_held = execution->steps[i].phase == STEP_WAITING && !move_may_take_step(state, s, kind);
    return !step_kinds[kind].may_be_slow && !is_held && !execution_is_preparing(execution);
}

static uint32_t find_waiting(const struct state *state, uint32_t s) {
    const struct execution *execution = &state->services[s].execution;
    for (uint32_t i = 0; execution_is_open(execution) && i < execution->step_count; i++) {
        if (waits(execution, i) && should_be_quick(state, s, i)) {
            return i;
        }
    }
    return NONE_INDEX;
}

void waiting_steps_note(struct waiting_steps *steps, const struct facts *facts) {
    const struct state *state = facts->state;
    for (uint32_t s = 0; s < SERVICE_MAX; s++) {
        struct waiting_step *waiting = &steps->of_service[s];
        uint32_t step = s < state->spec.service_count ? find_waiting(state, s) : NONE_INDEX;
        uint64_t epoch = step == NONE_INDEX ? 0 : state->services[s].execution.epoch;
        if (waiting->epoch != epoch || waiting->step != step) {
            *waiting = (struct waiting_step){epoch, step, facts->now_ms};
        }
        struct stalled_move *move = &steps->moves[s];
        uint64_t progress = s < state->spec.service_count ? course_progress(state, s) : 0;
        if (move->progress != progress) {
            *move = (struct stalled_move){progress, facts->now_ms};
        }
    }
}

struct waiting_facts waiting_steps_read(const struct waiting_steps *steps,
                                        const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    const struct waiting_step *waiting = &steps->of_service[service];
    const struct stalled_move *move = &steps->moves[service];
    struct waiting_facts ret = {.step = waiting->step};
    if (!facts->was_caught_up || service >= state->spec.service_count) {
        return ret;
    }
    if (waiting->epoch != 0 && waiting->epoch == state->services[service].execution.epoch) {
        /* waiting_steps_note periodically records which step waits, and since when. If a different
         * step waits now, that step has only just begun to wait. Report 1 ms for it, because 0
         * would mean that no step waits, and would end the alarm about a stuck step. */
        bool is_same = waiting->step == find_waiting(state, service);
        ret.for_ms = is_same ? facts->now_ms - waiting->since_ms : 1;
    }
    if (move->progress != 0 && move->progress == course_progress(state, service)) {
        ret.stalled_ms = facts->now_ms - move->since_ms;
    }
    return ret;
}
