/* Connects a move's step `before_switch` with the run of the service's runbook that carries it out.
 * state_apply calls the functions here when steps and runs begin and end.
 *
 * The step's INTENT entry begins the run. When the step or the run ends, the same log entry also
 * ends the other. The run may make the new region writable, so as soon as the step has begun, the
 * move is treated as if it had promoted a database there. See invariant 36
 * (docs/internals/protocol.md). */
#include "core/before_switch.h"

#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "core/capacity.h"
#include "core/pending.h"
#include "apply.h"
#include "core/steady.h"
#include "past/past.h"
#include "words.h"

/* An election and an EXPIRE show a dead node within this time. */
#define SILENCE_SHOWS_MS 15000

/* --- the regions that may be writable --- */

static uint32_t first_region_in(uint32_t regions) {
    return regions == 0 ? NONE_INDEX : (uint32_t)__builtin_ctz(regions);
}

static uint32_t writable_regions(const struct service *service) {
    return service->writable != 0 ? service->writable : region_bit(service->active);
}

/* Stores the bitmask of writable regions. The usual case, in which only the active region is
 * writable, is stored as 0. */
static void set_writable(struct service *service, uint32_t regions, uint32_t active) {
    service->writable = regions == region_bit(active) ? 0 : regions;
}

uint32_t before_switch_from(const struct service *service, uint32_t to) {
    uint32_t others = service->writable & ~region_bit(to);
    others = others == 0 && to == service->active ? service->unfenced : others;
    return (others & region_bit(service->active)) != 0 ? service->active : first_region_in(others);
}

/* Returns the index of the run's service if the run's runbook is that service's `before_switch`,
 * whether a move or a person started it. Returns NONE_INDEX for other runs, and below level 4. */
static uint32_t before_switch_service_of(const struct state *state, const struct run *run) {
    uint32_t service = state_find_service(state, run->service);
    bool is_before_switch = state_has(state, FEATURE_WRITABLE_REGIONS) && service != NONE_INDEX &&
                            text_equal(run->runbook, state->spec.services[service].before_switch);
    return is_before_switch ? service : NONE_INDEX;
}

/* Whether a program probably can't reach the store in the run's old region. */
static bool is_from_out_of_reach(const struct state *state, uint32_t service,
                                 const struct run *run) {
    uint32_t from = spec_find_region(&state->spec, run->from);
    return state_has(state, FEATURE_UNFENCED_STORES) && from != NONE_INDEX &&
           (steady_is_voted_down(state, service, from) || region_is_silent(state, from));
}

/* Whether a run that is done may have missed the old store. A region that is still down after a
 * switchover's run may have died during it. But nothing starts a cold standby again. */
static bool doubts_old_store(const struct state *state, uint32_t service, const struct run *run) {
    uint32_t from = spec_find_region(&state->spec, run->from);
    return run->doubts_from ||
           (is_from_out_of_reach(state, service, run) &&
            !(run_is_before_switch(run) && capacity_rests_cold(state, service, from)));
}

/* Updates the set of regions in which a database may be writable. Called when a run of
 * `before_switch` begins, and when it is done.
 *
 * A run that is done has made the region run->to writable and the region run->from read-only. While
 * the run is under way, either region may be writable, so both are added to the set.
 *
 * There is one exception for a run that is done. If a person started it and the service moved while
 * it ran, both regions are treated as writable. */
static void update_writable_regions(struct state *state, uint32_t service, const struct run *run) {
    struct service *s = &state->services[service];
    uint32_t from = region_bit(spec_find_region(&state->spec, run->from));
    uint32_t to = region_bit(spec_find_region(&state->spec, run->to));
    if (run->phase == RUN_DONE && (run_is_before_switch(run) || to == region_bit(s->active))) {
        bool doubts = doubts_old_store(state, service, run);
        set_writable(s, (writable_regions(s) & ~from) | to, s->active);
        s->unfenced = ((s->unfenced & ~from) | (doubts ? from : 0)) & ~to;
        s->unfenced_back &= s->unfenced & ~from;
    } else {
        set_writable(s, writable_regions(s) | from | to, s->active);
        bool is_silent = state_has(state, FEATURE_SILENT_STORES) && from != 0 &&
                         region_is_silent(state, first_region_in(from));
        s->unfenced_silent = (s->unfenced_silent & ~from) | (is_silent ? from : 0);
    }
}

/* In the seconds after a run, the doubt about its old region follows that region's health. */
static void note_old_store(struct state *state, uint32_t service, const struct run *run,
                           uint32_t from) {
    struct service *s = &state->services[service];
    if (!doubts_old_store(state, service, run)) {
        bool is_of_last_move = run_is_before_switch(run) && run->epoch == s->execution.epoch;
        s->unfenced &= ~(is_of_last_move ? region_bit(from) : 0);
    } else if (from != s->active && is_from_out_of_reach(state, service, run)) {
        s->unfenced |= region_bit(from);
    }
}

/* A region that fails its checks may still take writes. So its alarm must not end when it is down
 * again, and must not wait for the checks if the region has come back with its nodes, or
 * if its public URL has worked while the checks failed. */
void before_switch_note_returns(struct state *state, uint32_t service) {
    struct service *s = &state->services[service];
    for (uint32_t r = 0; s->unfenced >> r != 0; r++) {
        uint32_t bit = s->unfenced & region_bit(r);
        if (region_is_silent(state, r)) {
            s->unfenced_silent |= bit;
        } else {
            s->unfenced_back |= s->unfenced_silent & bit;
            s->unfenced_silent &= ~bit;
        }
        bool may_be_up = s->ruling.url_has_worked && s->ruling.epoch != 0 && s->ruling.users == r;
        s->unfenced_back |= may_be_up || votes_say_alive(state, service, r) ? bit : 0;
    }
    s->unfenced_back &= s->unfenced;
}

void before_switch_note_health(struct apply *a) {
    struct state *state = a->state;
    for (uint32_t i = 0; i < state->run_count && state_has(state, FEATURE_UNFENCED_STORES); i++) {
        struct run *run = &state->runs[i];
        bool is_just_done =
            run->phase == RUN_DONE && a->command->wall_ms < run->ended_wall_ms + SILENCE_SHOWS_MS;
        uint32_t service =
            run_is_open(run) || is_just_done ? before_switch_service_of(state, run) : NONE_INDEX;
        uint32_t from =
            service == NONE_INDEX ? NONE_INDEX : spec_find_region(&state->spec, run->from);
        if (from == NONE_INDEX) {
            continue;
        }
        /* During a switchover's run, the old application may be stopped on purpose. */
        bool is_failing_over = run_is_open(run) && run->of_failover;
        run->doubts_from = run->doubts_from || region_is_silent(state, from) ||
                           (is_failing_over && steady_is_voted_down(state, service, from));
        state->services[service].unfenced_silent |=
            region_is_silent(state, from) ? region_bit(from) : 0;
        if (!run_is_open(run)) {
            note_old_store(state, service, run, from);
        }
    }
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        before_switch_note_returns(state, s);
    }
}

/* Returns the bit of the region that an open run of `before_switch` may still make writable. */
static uint32_t region_of_open_run(const struct state *state, uint32_t service) {
    const struct spec_service *spec = &state->spec.services[service];
    const struct run *run = run_find_open(state, spec->name, spec->before_switch);
    bool counts = run != NULL && state_has(state, FEATURE_OPEN_RUNS_AT_SWITCH);
    return counts ? region_bit(spec_find_region(&state->spec, run->to)) : 0;
}

void before_switch_note_switch(struct apply *a, uint32_t service) {
    struct service *s = &a->state->services[service];
    const struct execution *execution = &s->execution;
    bool has_run = execution_has_stages(execution) &&
                   execution_find_step(execution, STEP_BEFORE_SWITCH) != NULL;
    /* An adoption clears the set of regions that may be writable, because the person who adopts the
     * service thereby states that it runs in this region alone. But that person can't know
     * what a program that is still running will do. */
    bool keeps_list = has_run || (s->writable != 0 && execution_kind_moves(execution->kind));
    uint32_t others =
        (keeps_list ? writable_regions(s) : 0) | region_of_open_run(a->state, service);
    set_writable(s, others | region_bit(execution->to), execution->to);
}

/* --- a program that was stopped --- */

void before_switch_note_start(struct apply *a, const struct run *run) {
    const struct run_step *step = &run->steps[run->step];
    uint32_t service = before_switch_service_of(a->state, run);
    if (service != NONE_INDEX && step->what.kind == RUN_PROGRAM) {
        a->state->services[service].program = (struct started_program){.run = run->number,
                                                                       .start_index = a->index,
                                                                       .step = run->step,
                                                                       .retry = step->retries,
                                                                       .node_id = step->node_id};
    }
}

/* Whether the program belongs to the step that the run is carrying out now. */
static bool program_is_current(const struct started_program *program, const struct run *run) {
    const struct run_step *step = &run->steps[run->step];
    return run_is_open(run) && step->phase == RUN_STEP_STARTED &&
           step->start_index == program->start_index;
}

void before_switch_note_report(struct apply *a, const struct run *run) {
    struct service *s = &a->state->services[state_find_service(a->state, run->service)];
    if (s->program.run == run->number && program_is_current(&s->program, run)) {
        memset(&s->program, 0, sizeof s->program);
    }
}

const struct started_program *before_switch_stopped_program(const struct state *state,
                                                            uint32_t service) {
    assert(service < SERVICE_MAX);
    const struct started_program *program = &state->services[service].program;
    const struct run *run = state_find_run(state, program->run);
    return program->run != 0 && (run == NULL || !program_is_current(program, run)) ? program : NULL;
}

bool before_switch_awaits_program(const struct state *state, const struct run *run,
                                  const struct report *report) {
    uint32_t service = before_switch_service_of(state, run);
    const struct started_program *program =
        service == NONE_INDEX ? NULL : before_switch_stopped_program(state, service);
    uint32_t node = program == NULL ? NONE_INDEX : state_find_node(state, program->node_id);
    if (node == NONE_INDEX || state->nodes[node].expired) {
        return false;
    }
    /* Assume that the program still runs if its node has sent no report since the program was
     * started. Otherwise, look for the program in the report. */
    bool may_run = report == NULL || report->applied_index < program->start_index;
    for (uint32_t i = 0; !may_run && i < report->program_count; i++) {
        const struct report_program *reported = &report->programs[i];
        may_run = reported->run == program->run && reported->step == program->step &&
                  reported->retry == program->retry && reported->phase == RUN_STEP_STARTED;
    }
    return may_run;
}

/* --- pauses --- */

void before_switch_follow_pauses(struct apply *a) {
    uint64_t now_ms = a->command->wall_ms;
    for (uint32_t i = 0; i < a->state->run_count; i++) {
        struct run *run = &a->state->runs[i];
        bool is_paused = before_switch_is_paused(a->state, run);
        if (is_paused && run->paused_wall_ms == 0) {
            run->paused_wall_ms = now_ms;
        } else if (!is_paused && run->paused_wall_ms != 0) {
            /* The pause is over. It must not count towards the run's timeout, so move the start of
             * the timeout forward by the length of the pause. The times may come from leaders whose
             * clocks differ, so both subtractions are guarded against going below 0. */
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

/* Returns the execution's step `before_switch` if it is under way, or else NULL. */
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
    /* The runbook exists: its name can't change during a move, and a spec that names a missing
     * runbook is refused. */
    uint32_t runbook = spec_find_runbook(spec, spec->before_switch);
    assert(runbook < spec->runbook_count);
    struct run *earlier = run_find_open(state, spec->name, spec->before_switch);
    if (earlier != NULL) {
        run_cut_short(a, earlier, WORDS_MOVE_RUNS_IT, RUN_STOPPED);
    }
    uint32_t run_index = run_find_place_for_move(state, &spec->runbooks[runbook]);
    struct run *run = run_begin(a, service, runbook, run_index, WORDS_BEFORE_SWITCH);
    uint32_t from = before_switch_from(&state->services[service], execution->to);
    memset(run->from, 0, sizeof run->from);
    (void)TEXT_COPY(run->from, region_name(state, from != NONE_INDEX ? from : execution->from));
    (void)TEXT_COPY(run->to, region_name(state, execution->to));
    run->epoch = execution->epoch;
    run->of_failover = execution->kind == EXECUTION_FAILOVER && !execution->hands_over;
    run->of_undo = execution->turn == TURN_UNDO && !execution->hands_over;
    run->never_asks = execution_is_ruled(execution) && step->continue_on_failure;
    run->doubts_from = is_from_out_of_reach(state, service, run);
    run->timeout_ms = spec->runbooks[runbook].timeout_ms;
    run->timed_wall_ms = a->command->wall_ms;
    /* The run may change a database. So count it as one attempt of the step, like a request that
     * was sent to a target. The step can then no longer end with a result that says that nothing
     * was changed. */
    step->attempts = 1;
    if (state_has(state, FEATURE_WRITABLE_REGIONS)) {
        update_writable_regions(state, service, run);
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
    if (is_done && before_switch_service_of(a->state, run) != NONE_INDEX) {
        update_writable_regions(a->state, service, run);
        before_switch_note_returns(a->state, service);
    }
    struct step *step =
        run_is_before_switch(run) ? find_open_step(&a->state->services[service].execution) : NULL;
    if (step == NULL) {
        return;
    }
    step_end(a, step, step_transition_find(step, is_done ? ON_DONE : ON_UNKNOWN)->to);
    step->detail = own_words(a, is_done ? WORDS_RUN_DONE : WORDS_RUN_NOT_DONE);
    struct event *event =
        event_add_service(a, is_done ? EVENT_STEP_DONE : EVENT_STEP_UNKNOWN, service);
    (void)TEXT_COPY(event->subject, step->name);
    event_set_detail(event, step->detail);
    event->value = step->attempts;
    execution_settle(a, service);
}
