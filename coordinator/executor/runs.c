/* Carries out the runs of runbooks on the leader (see executor/runs.h). A timer calls advance_run
 * for each run, which decides whether the current step may begin or go on. run_work.c then does
 * that step's work. */
#include "executor/runs.h"

#include <assert.h>
#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"
#include "core/before_switch.h"
#include "core/pending.h"
#include "run_work.h"
#include "readings/table.h"

#define LOOK_EVERY_MS 1000

/* Returns whether `work`, the leader's memory of a step, is up to date. It must be about the run's
 * current step and that step's latest retry, and must have been filled in during the current Raft
 * term. */
static bool is_current_work(const struct work *work, const struct run *run) {
    const struct run_step *step = &run->steps[run->step];
    return work->number == run->number && work->step == run->step &&
           work->term == work->runs->term && work->retries == step->retries &&
           work->started_wall_ms == step->started_wall_ms &&
           work->timed_wall_ms == run->timed_wall_ms;
}

static void on_timer(uv_timer_t *timer);

static void schedule_round(struct runs *runs, uint64_t delay_ms) {
    if (runs->leads && !runs->closing) {
        (void)uv_timer_start(&runs->timer, on_timer, delay_ms, 0);
    }
}

static void finish_if_idle(struct runs *runs) {
    bool busy = false;
    for (uint32_t i = 0; i < RUN_MAX; i++) {
        busy = busy || runs->works[i].busy || runs->lapses[i].busy;
    }
    if (runs->closing && !busy && runs->pending_messages == 0 && runs->open_parts == 0) {
        void (*on_closed)(void *) = runs->on_closed;
        void *context = runs->closed_context;
        free(runs);
        on_closed(context);
    }
}

static void show_troubles(const struct runs *runs) {
    for (uint32_t i = 0; runs->leads && i < RUN_MAX; i++) {
        struct run_trouble *shown = &runs->options.readings->run_troubles[i];
        shown->number = runs->works[i].number;
        shown->words = runs->works[i].trouble;
    }
}

static void on_request_ended(struct runs *runs, bool has_progressed) {
    show_troubles(runs);
    if (has_progressed) {
        schedule_round(runs, 0);
    }
    finish_if_idle(runs);
}

/* Returns true if the run is a move's runbook `before_switch` and has exceeded its timeout. In that
 * case the function also proposes a RUN_STEP entry that records the timeout, even if a request of
 * the step is still under way. */
static bool lapse_if_timed_out(struct runs *runs, uint32_t run_index) {
    const struct run *run = &runs_state(runs)->runs[run_index];
    const struct work *work = &runs->works[run_index];
    struct work *lapse = &runs->lapses[run_index];
    bool is_timed = work->number == run->number && work->timed_wall_ms == run->timed_wall_ms;
    if (!is_timed || !run_is_before_switch(run) || run->phase != RUN_OPEN ||
        before_switch_is_paused(runs_state(runs), run) ||
        runs_time_passed_ms(runs, run->timed_wall_ms, work->timed_ms) < run->timeout_ms) {
        return false;
    }
    if (!lapse->busy) {
        *lapse = (struct work){.runs = runs, .number = run->number, .step = run->step};
        work_propose_phase(lapse, RUN_STEP_LAPSED, MARKED_EMPTY);
    }
    return true;
}

static void advance_run(struct runs *runs, uint32_t run_index) {
    assert(run_index < RUN_MAX);
    const struct state *state = runs_state(runs);
    const struct run *run = &state->runs[run_index];
    struct work *work = &runs->works[run_index];
    if (!run_is_open(run)) {
        return;
    }
    const struct run_step *step = &run->steps[run->step];
    if (!work->busy && !is_current_work(work, run)) {
        uint64_t now_ms = clock_boottime_ms(runs->options.clock);
        bool is_timed = work->number == run->number && work->timed_wall_ms == run->timed_wall_ms;
        *work = (struct work){.runs = runs,
                              .number = run->number,
                              .step = run->step,
                              .retries = step->retries,
                              .term = runs->term,
                              .started_wall_ms = step->started_wall_ms,
                              .timed_wall_ms = run->timed_wall_ms,
                              .timed_ms = is_timed ? work->timed_ms : now_ms,
                              .seen_ms = now_ms};
    }
    if (lapse_if_timed_out(runs, run_index) || work->busy) {
        return;
    }
    if (run_waits_for_person(run)) {
        if (runs_since_ms(runs, run->asked_wall_ms) >= RUN_ANSWER_WITHIN_MS) {
            work_propose_phase(work, RUN_STEP_LAPSED, MARKED_EMPTY);
        }
        return;
    }
    uint32_t s = state_find_service(state, run->service);
    const struct service *service = &state->services[s];
    if (before_switch_is_paused(state, run)) {
        work->trouble = marked_format("waits until the pause has ended");
    } else if (step->phase == RUN_STEP_STARTED) {
        work_continue_step(work, run, step);
    } else if (before_switch_spares_writes(state, run)) {
        work->trouble = marked_format("waits, because users write to the old primary again");
    } else if (state_holds_run(state, run, step->what.kind)) {
        /* A person may start this runbook in the hope of repeating the move's own run. */
        bool prepares = text_equal(run->runbook, state->spec.services[s].before_switch);
        work->trouble = marked_format("waits until the move has ended");
        marked_append(&work->trouble, "%-s",
                      prepares ? ", and then runs for the active region" : "");
        work->wanted_ms = 0;
    } else if (runs_since_ms(runs, run->ready_wall_ms) >= RUN_START_WITHIN_MS) {
        work_propose_phase(work, RUN_STEP_UNKNOWN,
                           marked_format("nothing was done for an hour: is it still wanted?"));
    } else if (service->program.run != 0 &&
               before_switch_awaits_program(
                   state, run,
                   runs->options.report(runs->options.context, service->program.node_id))) {
        work->trouble = marked_format("waits until a stopped program of this runbook has ended");
    } else {
        work_begin_step(work, run, service);
    }
}

static void on_timer(uv_timer_t *timer) {
    struct runs *runs = timer->data;
    const struct state *state = runs_state(runs);
    bool any = false;
    for (uint32_t i = 0; i < state->run_count; i++) {
        advance_run(runs, i);
        any = any || run_is_open(&state->runs[i]);
    }
    show_troubles(runs);
    if (any) {
        schedule_round(runs, LOOK_EVERY_MS);
    }
}

void runs_poke(struct runs *runs) {
    const struct state *state = runs_state(runs);
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        const struct work *work = &runs->works[i];
        /* Schedule a round at once only if a run has reached a new step or state. A step that the
         * leader is already working on waits for the regular timer. */
        if (run_is_open(run) && !is_current_work(work, run)) {
            schedule_round(runs, 0);
            return;
        }
    }
}

void runs_lead(struct runs *runs, bool leads, uint64_t term) {
    runs->leads = leads;
    runs->term = term;
    if (!leads && !runs->closing) {
        (void)uv_timer_stop(&runs->timer);
    }
    schedule_round(runs, 0);
}

struct runs *runs_create(const struct runs_options *options) {
    struct runs *runs = allocate_zeroed(sizeof *runs);
    runs->options = *options;
    runs->on_request_ended = on_request_ended;
    runs->http = http_client_create(options->loop, options->clock, NULL);
    (void)uv_timer_init(options->loop, &runs->timer);
    runs->timer.data = runs;
    return runs;
}

/* --- closing --- */

static void on_part_closed(void *context) {
    struct runs *runs = context;
    assert(runs->open_parts > 0);
    runs->open_parts--;
    finish_if_idle(runs);
}

static void on_timer_closed(uv_handle_t *handle) {
    on_part_closed(handle->data);
}

void runs_close(struct runs *runs, void (*on_closed)(void *context), void *context) {
    runs->closing = true;
    runs->leads = false;
    runs->on_closed = on_closed;
    runs->closed_context = context;
    runs->open_parts = 2;
    uv_close((uv_handle_t *)&runs->timer, on_timer_closed);
    http_client_close(runs->http, on_part_closed, runs);
}
