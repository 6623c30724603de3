/* The step `before_switch` of a move is a run of the service's own runbook. The step's INTENT
 * begins the run, and whichever of the two ends first ends the other in the same entry. The run may
 * make the new region writable, so from its beginning the step counts as a promotion (invariant
 * 36).
 */
#include "core/before_switch.h"

#include <string.h>

#include "base/text.h"
#include "core/pending.h"
#include "run_rules.h"
#include "words.h"

/* --- the regions that may be writable --- */

static uint32_t bit_of(uint32_t region) {
    return region < REGION_MAX ? UINT32_C(1) << region : 0;
}

static uint32_t first_of(uint32_t regions) {
    return regions == 0 ? NONE_INDEX : (uint32_t)__builtin_ctz(regions);
}

static uint32_t writable_regions(const struct service *service) {
    return service->writable != 0 ? service->writable : bit_of(service->active);
}

static void set_writable(struct service *service, uint32_t regions, uint32_t active) {
    service->writable = regions == bit_of(active) ? 0 : regions;
}

uint32_t before_switch_stray_region(const struct service *service) {
    return first_of(service->writable & ~bit_of(service->active));
}

uint32_t before_switch_from(const struct service *service, uint32_t to) {
    uint32_t others = service->writable & ~bit_of(to);
    return (others & bit_of(service->active)) != 0 ? service->active : first_of(others);
}

/* The service, if the run is of its runbook `before_switch`, whoever started the run. */
static uint32_t service_of(const struct state *state, const struct run *run) {
    uint32_t service = state_find_service(state, run->service);
    bool is_its = state->feature_level >= 4 && service != NONE_INDEX &&
                  text_equal(run->runbook, state->spec.services[service].before_switch);
    return is_its ? service : NONE_INDEX;
}

/* A run that is done has made the old region read-only. A move's run that has only begun may leave
 * either region writable, and so may a person's run during which the service has moved. */
static void note_regions(struct state *state, uint32_t service, const struct run *run) {
    struct service *s = &state->services[service];
    uint32_t from = bit_of(spec_find_region(&state->spec, run->from));
    uint32_t to = bit_of(spec_find_region(&state->spec, run->to));
    if (run->phase == RUN_DONE && (run_is_before_switch(run) || to == bit_of(s->active))) {
        set_writable(s, (writable_regions(s) & ~from) | to, s->active);
    } else {
        set_writable(s, writable_regions(s) | from | to, s->active);
    }
}

void before_switch_note_switch(struct apply *a, uint32_t service) {
    struct service *s = &a->state->services[service];
    const struct execution *execution = &s->execution;
    bool has_run =
        execution->has_stages && execution_find_step(execution, STEP_BEFORE_SWITCH) != NULL;
    /* An adoption is a person's word that the service runs in this region alone. */
    bool remembers = has_run || (s->writable != 0 && execution_kind_moves(execution->kind));
    set_writable(s, remembers ? writable_regions(s) | bit_of(execution->to) : 0, execution->to);
}

/* --- a program that was stopped --- */

void before_switch_note_start(struct apply *a, const struct run *run) {
    const struct run_step *step = &run->steps[run->step];
    uint32_t service = service_of(a->state, run);
    if (service != NONE_INDEX && step->what.kind == RUN_PROGRAM) {
        a->state->services[service].program = (struct started_program){.run = run->number,
                                                                       .start_index = a->index,
                                                                       .step = run->step,
                                                                       .retry = step->retries,
                                                                       .node_id = step->node_id};
    }
}

static bool is_current(const struct started_program *program, const struct run *run) {
    const struct run_step *step = &run->steps[run->step];
    return run_is_open(run) && step->phase == RUN_STEP_STARTED &&
           step->start_index == program->start_index;
}

void before_switch_note_report(struct apply *a, const struct run *run) {
    struct service *s = &a->state->services[state_find_service(a->state, run->service)];
    if (s->program.run == run->number && is_current(&s->program, run)) {
        memset(&s->program, 0, sizeof s->program);
    }
}

const struct started_program *before_switch_stopped_program(const struct state *state,
                                                            uint32_t service) {
    const struct started_program *program = &state->services[service].program;
    const struct run *run = state_find_run(state, program->run);
    return program->run != 0 && (run == NULL || !is_current(program, run)) ? program : NULL;
}

bool before_switch_awaits_program(const struct state *state, const struct run *run,
                                  const struct report *report) {
    uint32_t service = service_of(state, run);
    const struct started_program *program =
        service == NONE_INDEX ? NULL : before_switch_stopped_program(state, service);
    uint32_t node = program == NULL ? NONE_INDEX : state_find_node(state, program->node_id);
    if (node == NONE_INDEX || state->nodes[node].expired) {
        return false;
    }
    bool may_run = report == NULL || report->applied_index < program->start_index;
    for (uint32_t i = 0; !may_run && i < report->program_count; i++) {
        const struct report_program *told = &report->programs[i];
        may_run = told->run == program->run && told->step == program->step &&
                  told->retry == program->retry && told->phase == RUN_STEP_STARTED;
    }
    return may_run;
}

/* --- pauses --- */

bool before_switch_is_under_pause(const struct state *state, const struct run *run) {
    if (!run_is_before_switch(run) || run->phase != RUN_OPEN) {
        return false;
    }
    const struct execution *execution =
        &state->services[state_find_service(state, run->service)].execution;
    return execution->has_stages && (execution->skipped_gates & GATE_BIT(GATE_PAUSED)) == 0 &&
           state_override(state, OVERRIDE_PAUSE, run->service, NULL) != NULL;
}

bool before_switch_is_paused(const struct state *state, const struct run *run) {
    return before_switch_is_under_pause(state, run) &&
           run->steps[run->step].phase == RUN_STEP_WAITING;
}

void before_switch_follow_pauses(struct apply *a) {
    uint64_t now_ms = a->command->wall_ms;
    for (uint32_t i = 0; i < a->state->run_count; i++) {
        struct run *run = &a->state->runs[i];
        bool is_paused = before_switch_is_paused(a->state, run);
        if (is_paused && run->paused_wall_ms == 0) {
            run->paused_wall_ms = now_ms;
        } else if (!is_paused && run->paused_wall_ms != 0) {
            /* The entries may be those of leaders whose clocks differ. */
            uint64_t used_ms = run->paused_wall_ms > run->timed_wall_ms
                                   ? run->paused_wall_ms - run->timed_wall_ms
                                   : 0;
            run->timed_wall_ms = now_ms > used_ms ? now_ms - used_ms : 0;
            run->ready_wall_ms = now_ms;
            run->paused_wall_ms = 0;
        }
    }
}

/* --- the step and its run --- */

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
    uint32_t from = before_switch_from(&state->services[service], execution->to);
    memset(run->from, 0, sizeof run->from);
    (void)TEXT_COPY(run->from, region_name(state, from != NONE_INDEX ? from : execution->from));
    (void)TEXT_COPY(run->to, region_name(state, execution->to));
    run->epoch = execution->epoch;
    run->of_failover = execution->kind == EXECUTION_FAILOVER;
    run->of_undo = execution->turn == TURN_UNDO;
    run->timeout_ms = spec->runbooks[runbook].timeout_ms;
    run->timed_wall_ms = a->command->wall_ms;
    step->attempts = 1; /* nobody may say any more that nothing was sent */
    if (state->feature_level >= 4) {
        note_regions(state, service, run);
    }
}

void before_switch_note_step(struct apply *a, uint32_t service) {
    const struct run *run = state_find_before_switch(a->state, service);
    if (run != NULL && find_open_step(&a->state->services[service].execution) == NULL) {
        run_cut_short(a, &a->state->runs[run - a->state->runs], WORDS_STEP_GIVEN_UP, RUN_ABORTED);
    }
}

void before_switch_note_run(struct apply *a, const struct run *run) {
    uint32_t service = state_find_service(a->state, run->service);
    bool is_done = run->phase == RUN_DONE;
    if (is_done && service_of(a->state, run) != NONE_INDEX) {
        note_regions(a->state, service, run);
    }
    struct step *step =
        run_is_before_switch(run) ? find_open_step(&a->state->services[service].execution) : NULL;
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
