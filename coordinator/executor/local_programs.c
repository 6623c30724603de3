/* Runs the programs of runbooks on this node. For each program, the log names the node that may
 * start it, and that node's boot number (which rises with each start of noctuad). So a node that
 * restarts and applies its log again starts no program twice. The node reports what became of each
 * program. If a program never began, the leader commits a new entry to start it. See Invariant 26
 * (docs/internals/protocol.md).
 *
 * This file decides what is to be done, and program_errands.c does it on another thread. */
#include "executor/local_programs.h"

#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/shell_words.h"
#include "base/text.h"
#include "core/before_switch.h"
#include "core/move.h"
#include "core/standing.h"
#include "core/steady.h"
#include "executor/runs.h"
#include "program/program.h"
#include "program_errands.h"
#include "driver/secret_variables.h"

/* A report waits so long for the first news of a program (local_programs_hold_report). */
#define HOLD_REPORT_MS 1000
/* A node keeps trying to stop a run's abandoned programs until this long after the run has ended. A
 * program that still runs after that is ended by its own timeout. */
#define STOP_WITHIN_MS 600000
#define CHECK_EVERY_MS 2000

/* check_programs tests whether this node can start each program of the runbooks. During one call,
 * it caches the results for at most this many programs. */
#define CHECKED_MAX 64

static_assert(RUN_TEXT_SIZE <= PROGRAM_COMMAND_SIZE && RUN_MAX <= PROGRAM_RUNNING_MAX,
              "every run can start its program");

static bool runs_here(const struct run *run, uint64_t node_id) {
    const struct run_step *step = &run->steps[run->step];
    return run_is_open(run) && step->what.kind == RUN_PROGRAM && step->node_id == node_id &&
           step->phase == RUN_STEP_STARTED;
}

/* Returns the news of a program about which nothing is known yet. It counts as running. */
static struct program_news no_news(uint64_t start_index, uint64_t run, uint32_t step,
                                   uint32_t retry) {
    return (struct program_news){
        .start_index = start_index,
        .said = {.run = run, .step = step, .retry = retry, .phase = RUN_STEP_STARTED}};
}

static struct program_news no_news_of_step(const struct run *run) {
    const struct run_step *step = &run->steps[run->step];
    return no_news(step->start_index, run->number, run->step, step->retries);
}

static bool is_same_program(const struct program_news *a, const struct program_news *b) {
    return a->said.run == b->said.run && a->said.step == b->said.step &&
           a->said.retry == b->said.retry && a->start_index == b->start_index;
}

/* Returns the news of the current step of state->runs[place], or NULL if there is none yet. */
static const struct program_news *news_of_step(const struct local_programs *programs,
                                               uint32_t place) {
    struct program_news wanted = no_news_of_step(&programs->state->runs[place]);
    return is_same_program(&programs->steps[place], &wanted) ? &programs->steps[place] : NULL;
}

/* Returns the service's program of the runbook `before_switch`, if its step was given up and it may
 * still run on this node. Returns NULL otherwise. */
static const struct started_program *stopped_program(const struct local_programs *programs,
                                                     uint32_t service) {
    const struct started_program *program = before_switch_stopped_program(programs->state, service);
    return program != NULL && program->node_id == programs->node_id ? program : NULL;
}

static struct errand *add_errand(struct errands *errands, enum errand_kind kind) {
    struct errand *errand = allocate_zeroed(sizeof *errand);
    errand->kind = kind;
    STAILQ_INSERT_TAIL(&errands->list, errand, link);
    return errand;
}

/* --- starting and stopping --- */

/* Returns the kind of the service's last move to the run's new region, or "" if the history
 * no longer has that move. A move enters the history only when it ends. */
static const char *last_move_kind(const struct state *state, const struct run *run) {
    const struct execution *execution =
        &state->services[state_find_service(state, run->service)].execution;
    if (execution_kind_moves(execution->kind) &&
        execution->to == spec_find_region(&state->spec, run->to)) {
        return execution_kinds[execution->kind].word;
    }
    for (uint64_t back = 1; back <= state->move_count && back <= MOVE_MAX; back++) {
        const struct move *move = &state->moves[(state->move_count - back) % MOVE_MAX];
        if (!move->would_have && execution_kind_moves(move->kind) &&
            text_equal(move->service, run->service) && text_equal(move->to, run->to)) {
            return execution_kinds[move->kind].word;
        }
    }
    return "";
}

/* Returns the value of NOCTUA_MOVE_KIND: the kind of the move that started the run, or "" if a
 * person or a schedule started it. */
static const char *move_kind_of(const struct state *state, const struct run *run) {
    if (run_is_before_switch(run)) {
        return run->of_undo ? "undo" : run->of_failover ? "failover" : "switchover";
    }
    return run->scheduled && text_equal(run->actor, "after") ? last_move_kind(state, run) : "";
}

/* A program may give up the writes of a region that is listed as dead. A region keeps its standing
 * while votes are missing, and a node that is cut off keeps old votes, so neither counts. */
static void describe_move(const struct local_programs *programs, const struct run *run,
                          struct errand *errand) {
    const struct state *state = programs->state;
    uint32_t service = state_find_service(state, run->service);
    errand->is_of_move = true;
    (void)TEXT_COPY(errand->users_region,
                    region_name(state, move_users_region(&state->services[service])));
    for (uint32_t r = 0; programs->is_current && r < state->spec.region_count; r++) {
        if (standing_of(state, service, r) == STANDING_DEAD &&
            steady_is_voted_down(state, service, r)) {
            (void)TEXT_APPEND(errand->dead_regions, "%s\n", region_name(state, r));
        }
    }
}

/* Starts the program of the current step of state->runs[place], if that is up to this process, and
 * reads what has become of the program. */
static void follow_program(struct local_programs *programs, uint32_t place,
                           struct errands *errands) {
    const struct state *state = programs->state;
    const struct run *run = &state->runs[place];
    const struct run_step *step = &run->steps[run->step];
    const struct program_news *news = news_of_step(programs, place);
    if (news != NULL && news->is_final) {
        return;
    }
    bool is_tried = news != NULL && news->is_tried;
    bool starts = !is_tried && step->boot == programs->boot && !step->has_begun;
    struct errand *errand = add_errand(errands, starts ? ERRAND_START : ERRAND_LOOK);
    errand->news = no_news_of_step(run);
    errand->news.is_tried = is_tried;
    errand->news_place = &programs->steps[place];
    errand->step = *step;
    run_step_eid(run, state->incarnation, errand->id);
    /* This can't fail: state_apply has checked that the command fits. */
    (void)run_step_text(run, run->step, errand->command);
    (void)TEXT_COPY(errand->service, run->service);
    if (run_is_before_switch(run)) {
        describe_move(programs, run, errand);
    }
    if (starts) {
        /* A person's run may go on after the service has moved to the region that it was to leave.
         */
        const char *left = text_equal(run->from, step->region) ? "" : run->from;
        (void)TEXT_COPY(errand->from, run->to[0] == '\0' ? step->region : left);
        (void)TEXT_COPY(errand->to, run->to[0] == '\0' ? "" : step->region);
        errand->move_kind = move_kind_of(state, run);
        if (run_tries(run)) {
            (void)TEXT_COPY(errand->from, step->region);
            (void)TEXT_COPY(errand->to, run->to);
            errand->move_kind = execution_kind_text(EXECUTION_TRY);
        }
        errand->epoch = state->services[state_find_service(state, run->service)].epoch;
        buffer_finish(&errands->secret_variables);
        secret_variables_list(state, programs->config, &errands->secret_variables);
    }
}

/* Stops any program of this run that may still be running on this node although its step was given
 * up. A step may have been given up while this node was cut off, for example. A run that ended long
 * ago is skipped, because its programs have timed out. */
static void stop_abandoned_programs(const struct local_programs *programs, const struct run *run,
                                    struct errands *errands) {
    const struct state *state = programs->state;
    uint64_t now_ms = clock_wall_ms(programs->clock);
    for (uint32_t i = 0; i <= run->step; i++) {
        const struct run_step *step = &run->steps[i];
        bool is_recent = run_is_open(run) || now_ms < run->ended_wall_ms + STOP_WITHIN_MS;
        if (step->what.kind != RUN_PROGRAM || !is_recent) {
            continue;
        }
        bool is_settled = step->phase == RUN_STEP_WAITING || step->phase == RUN_STEP_STARTED ||
                          step->phase == RUN_STEP_DONE;
        for (uint32_t retry = 0; retry < step->retries + !is_settled; retry++) {
            run_program_eid(run, i, retry, state->incarnation,
                            add_errand(errands, ERRAND_STOP)->id);
        }
    }
}

static void await_stopped_programs(struct local_programs *programs, struct errands *errands) {
    const struct state *state = programs->state;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct started_program *program = stopped_program(programs, s);
        if (program != NULL) {
            struct errand *errand = add_errand(errands, ERRAND_AWAIT);
            errand->news =
                no_news(program->start_index, program->run, program->step, program->retry);
            errand->news_place = &programs->stopped[s];
            program_eid(state->services[s].name, program, state->incarnation, errand->id);
        }
    }
}

/* --- programs that this node lacks --- */

/* A cache for one pass of check_programs, because many steps run the same few programs. */
struct checked {
    uint32_t count;
    bool lacks[CHECKED_MAX];
    char names[CHECKED_MAX][URL_SIZE];
};

static void note_fault(struct local_programs *programs, const char *name, const char *cause) {
    if (programs->fault_count < REPORT_PROGRAM_FAULT_MAX) {
        struct report_program_fault *fault = &programs->faults[programs->fault_count++];
        (void)TEXT_COPY(fault->name, name);
        (void)TEXT_COPY(fault->cause, cause);
        (void)text_clean(fault->name);
        (void)text_make_line(text_clean(fault->cause));
    }
}

static bool lacks_program(struct local_programs *programs, const char *command,
                          struct checked *checked) {
    char text[URL_SIZE];
    char *words[PROGRAM_WORD_MAX];
    size_t word_count = 0;
    (void)TEXT_COPY(text, command);
    if (!shell_words_split(text, words, PROGRAM_WORD_MAX, &word_count) || word_count == 0) {
        return true;
    }
    for (uint32_t i = 0; i < checked->count; i++) {
        if (text_equal(checked->names[i], words[0])) {
            return checked->lacks[i];
        }
    }
    struct error error;
    enum error_code code = program_check(programs->config->programs, command, &error);
    bool lacks = code != ERROR_OK;
    if (lacks && code != ERROR_NOT_FOUND) {
        note_fault(programs, words[0], error.message);
    }
    if (checked->count < CHECKED_MAX) {
        checked->lacks[checked->count] = lacks;
        (void)TEXT_COPY(checked->names[checked->count], words[0]);
        checked->count++;
    }
    return lacks;
}

/* Finds the runbook steps whose programs this node can't run, and stores them in programs->lacking,
 * from where they go into the node's reports. */
static void check_programs(struct local_programs *programs, const struct state *state) {
    uint64_t now_ms = clock_boottime_ms(programs->clock);
    if (programs->checked_spec_index == state->spec_index &&
        now_ms - programs->checked_ms < CHECK_EVERY_MS) {
        return;
    }
    struct checked checked = {.count = 0};
    programs->checked_spec_index = state->spec_index;
    programs->checked_ms = now_ms;
    memset(programs->lacking, 0, sizeof programs->lacking);
    memset(programs->faults, 0, sizeof programs->faults);
    programs->fault_count = 0;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        for (uint32_t r = 0; r < state->spec.services[s].runbook_count; r++) {
            const struct spec_runbook *runbook = &state->spec.services[s].runbooks[r];
            for (uint32_t i = 0; i < runbook->step_count; i++) {
                bool lacks = runbook->steps[i].kind == RUN_PROGRAM &&
                             lacks_program(programs, runbook->steps[i].text, &checked);
                programs->lacking[s * RUNBOOK_MAX + r] |= (uint32_t)lacks << i;
            }
        }
    }
}

/* --- the round --- */

static void carry_out_errands(uv_work_t *work) {
    const struct local_programs *programs = work->data;
    errands_carry_out(programs->errands);
}

/* The node may be shutting down, and its state may be gone. */
static void on_errands_done(uv_work_t *work, int status) {
    struct local_programs *programs = work->data;
    struct errands *errands = programs->errands;
    bool is_due = programs->is_report_held;
    (void)status;
    programs->errands = NULL;
    programs->is_report_held = false;
    programs->records_since = errands->records_since;
    while (!STAILQ_EMPTY(&errands->list)) {
        struct errand *errand = STAILQ_FIRST(&errands->list);
        struct program_news *place = errand->news_place;
        STAILQ_REMOVE_HEAD(&errands->list, link);
        if (place != NULL) {
            is_due = is_due || !is_same_program(place, &errand->news) ||
                     place->said.phase != errand->news.said.phase;
            *place = errand->news;
        }
        free(errand);
    }
    buffer_finish(&errands->secret_variables);
    free(errands);
    if (is_due) {
        programs->on_news(programs->context);
    }
}

void local_programs_run(struct local_programs *programs) {
    const struct state *state = programs->state;
    check_programs(programs, state);
    if (programs->errands != NULL) {
        return;
    }
    struct errands *errands = allocate_zeroed(sizeof *errands);
    *errands = (struct errands){.config = programs->config,
                                .clock = programs->clock,
                                .boot = programs->boot,
                                .records_since = programs->records_since};
    STAILQ_INIT(&errands->list);
    for (uint32_t i = 0; i < state->run_count; i++) {
        stop_abandoned_programs(programs, &state->runs[i], errands);
        if (runs_here(&state->runs[i], programs->node_id)) {
            follow_program(programs, i, errands);
        }
    }
    await_stopped_programs(programs, errands);
    if (STAILQ_EMPTY(&errands->list) && programs->records_since != 0) {
        free(errands);
        return;
    }
    programs->errands = errands;
    programs->work.data = programs;
    (void)uv_queue_work(programs->loop, &programs->work, carry_out_errands, on_errands_done);
}

static bool is_current_step(const struct local_programs *programs, const struct errand *errand) {
    const struct state *state = programs->state;
    for (uint32_t i = 0; i < state->run_count; i++) {
        char id[EID_SIZE];
        const struct run *run = &state->runs[i];
        if (runs_here(run, programs->node_id) &&
            run->steps[run->step].start_index == errand->step.start_index) {
            run_step_eid(run, state->incarnation, id);
            if (text_equal(id, errand->id)) {
                return true;
            }
        }
    }
    return false;
}

static void withdraw_starts(struct local_programs *programs, bool keeps_current) {
    struct errand *errand;
    if (programs->errands == NULL) {
        return;
    }
    STAILQ_FOREACH(errand, &programs->errands->list, link) {
        if (errand->kind == ERRAND_START && !(keeps_current && is_current_step(programs, errand))) {
            atomic_store(&errand->is_withdrawn, true);
        }
    }
}

void local_programs_on_applied(struct local_programs *programs) {
    withdraw_starts(programs, true);
}

void local_programs_withdraw_all(struct local_programs *programs) {
    withdraw_starts(programs, false);
}

/* --- reports --- */

bool local_programs_hold_report(struct local_programs *programs) {
    const struct state *state = programs->state;
    uint64_t now_ms = clock_boottime_ms(programs->clock);
    bool lacks_news = false;
    for (uint32_t i = 0; i < state->run_count && !lacks_news; i++) {
        lacks_news = runs_here(&state->runs[i], programs->node_id) && !news_of_step(programs, i);
    }
    if (!lacks_news) {
        programs->hold_until_ms = 0;
    } else if (programs->hold_until_ms == 0) {
        programs->hold_until_ms = now_ms + HOLD_REPORT_MS;
    }
    programs->is_report_held = now_ms < programs->hold_until_ms;
    return programs->is_report_held;
}

/* A program of the runbook `before_switch` may still run on this node although its step was given
 * up. As long as the report lists the program, the leader delays the runbook's next run. */
static void report_stopped_programs(const struct local_programs *programs, struct report *report) {
    for (uint32_t s = 0; s < programs->state->spec.service_count; s++) {
        const struct started_program *program = stopped_program(programs, s);
        if (program == NULL || report->program_count == REPORT_PROGRAM_MAX) {
            continue;
        }
        struct program_news running =
            no_news(program->start_index, program->run, program->step, program->retry);
        const struct program_news *news = &programs->stopped[s];
        if (!is_same_program(news, &running) || news->said.phase == RUN_STEP_STARTED) {
            report->programs[report->program_count++] = running.said;
        }
    }
}

void local_programs_report(const struct local_programs *programs, struct report *report) {
    const struct state *state = programs->state;
    memset(report->programs, 0, report->program_count * sizeof report->programs[0]);
    report->program_count = 0;
    memcpy(report->lacking_programs, programs->lacking, sizeof report->lacking_programs);
    memcpy(report->program_faults, programs->faults, sizeof report->program_faults);
    report->program_fault_count = programs->fault_count;
    for (uint32_t i = 0; i < state->run_count; i++) {
        if (runs_here(&state->runs[i], programs->node_id)) {
            const struct program_news *news = news_of_step(programs, i);
            report->programs[report->program_count++] =
                news != NULL ? news->said : no_news_of_step(&state->runs[i]).said;
        }
    }
    report_stopped_programs(programs, report);
    for (uint32_t i = 0; i < report->program_count; i++) {
        report->programs[i].detail = state_fit_detail(state, report->programs[i].detail);
    }
}

/* --- output --- */

struct output_reading {
    uv_work_t work;
    const char *data;
    char id[EID_SIZE];
    struct buffer text;
    bool is_tail;
    struct error error;
    local_output_cb callback;
    void *context;
};

static void read_output(uv_work_t *work) {
    struct output_reading *reading = work->data;
    reading->error.code = program_read_output(reading->data, reading->id, &reading->text,
                                              &reading->is_tail, &reading->error);
}

static void on_output_read(uv_work_t *work, int status) {
    struct output_reading *reading = work->data;
    (void)status;
    reading->callback(reading->context, reading->error.code == ERROR_OK ? NULL : &reading->error,
                      reading->text.data == NULL ? "" : reading->text.data, reading->is_tail);
    buffer_finish(&reading->text);
    free(reading);
}

void local_programs_read_output(const struct local_programs *programs, const char *id,
                                local_output_cb callback, void *context) {
    struct output_reading *reading = allocate_zeroed(sizeof *reading);
    reading->work.data = reading;
    reading->data = programs->config->data;
    (void)TEXT_COPY(reading->id, id);
    reading->callback = callback;
    reading->context = context;
    (void)uv_queue_work(programs->loop, &reading->work, read_output, on_output_read);
}
