/* The step `before_switch` of a move is a run of the service's own runbook. The step's INTENT
 * begins the run, and whichever of the two ends first ends the other in the same entry. The run may
 * make the new region writable, so from its beginning the step counts as a promotion (invariant 2).
 */
#include "base/text.h"
#include "core/pending.h"
#include "run_rules.h"
#include "words.h"

/* NULL: the step isn't under way. */
static struct step *find_open_step(struct execution *execution) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        struct step *step = &execution->steps[i];
        if (step->kind == STEP_BEFORE_SWITCH && step->phase == STEP_INTENDED) {
            return step;
        }
    }
    return NULL;
}

void before_switch_begin(struct apply *a, uint32_t service, struct step *step) {
    struct state *state = a->state;
    const struct spec_service *spec = &state->spec.services[service];
    const struct execution *execution = &state->services[service].execution;
    /* No spec changes the name during a move, and every spec has the runbook that it names. */
    uint32_t runbook = spec_find_runbook(spec, spec->before_switch);
    struct run *earlier = run_find_open(state, spec->name, spec->before_switch);
    if (earlier != NULL) {
        run_cut_short(a, earlier, WORDS_MOVE_RUNS_IT, RUN_STOPPED);
    }
    uint32_t place = run_find_place_for_move(state, &spec->runbooks[runbook]);
    struct run *run = run_begin(a, service, runbook, place, WORDS_BEFORE_SWITCH);
    (void)TEXT_COPY(run->from, region_name(state, execution->from));
    (void)TEXT_COPY(run->to, region_name(state, execution->to));
    run->epoch = execution->epoch;
    run->of_failover = execution->kind == EXECUTION_FAILOVER;
    run->timeout_ms = spec->runbooks[runbook].timeout_ms;
    run->timed_wall_ms = a->command->wall_ms;
    step->attempts = 1; /* nobody may say any more that nothing was sent */
}

void before_switch_note_step(struct apply *a, uint32_t service) {
    const struct run *run = state_find_before_switch(a->state, service);
    if (run != NULL && find_open_step(&a->state->services[service].execution) == NULL) {
        run_cut_short(a, &a->state->runs[run - a->state->runs], WORDS_STEP_GIVEN_UP, RUN_ABORTED);
    }
}

void before_switch_note_run(struct apply *a, const struct run *run) {
    uint32_t service = state_find_service(a->state, run->service);
    struct step *step = find_open_step(&a->state->services[service].execution);
    bool is_done = run->phase == RUN_DONE;
    if (step == NULL) {
        return;
    }
    step_end(a, step, step_transition_find(step, is_done ? ON_DONE : ON_UNKNOWN)->to);
    (void)TEXT_COPY(step->detail, is_done ? WORDS_RUN_DONE : WORDS_RUN_NOT_DONE);
    struct event *event =
        event_add_service(a, is_done ? EVENT_STEP_DONE : EVENT_STEP_UNKNOWN, service);
    (void)TEXT_COPY(event->subject, step->name);
    (void)TEXT_COPY(event->detail, step->detail);
    event->value = step->attempts;
    execution_settle(a, service);
}
