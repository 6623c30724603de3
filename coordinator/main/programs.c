/* Programs of runbooks on this node. The log says who starts one: the node, and its boot number. So
 * a node that restarts, and reads its log again, starts none of them; it only looks what became of
 * them. */
#include "programs.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "program/program.h"

/* A process that slept since then may not know that others gave the program up. */
#define START_WITHIN_MS 10000
#define STOP_WITHIN_MS 600000 /* after it was given up; later its timeout ends it */

static void refuse(struct noctuad *node, const struct report_program *program) {
    node->programs->refused[node->programs->refused_count++ % REPORT_PROGRAM_MAX] = *program;
}

static bool was_refused(const struct noctuad *node, struct report_program *program) {
    for (uint32_t i = 0; i < REPORT_PROGRAM_MAX; i++) {
        const struct report_program *refused = &node->programs->refused[i];
        if (refused->run == program->run && refused->step == program->step &&
            refused->retry == program->retry) {
            *program = *refused;
            return true;
        }
    }
    return false;
}

/* A refusal is kept for the reports. */
static void start(struct noctuad *node, const struct run *run, const char *id,
                  struct report_program *ret) {
    const struct run_step *step = &run->steps[run->step];
    const struct state *state = replica_state(node->replica);
    uint64_t now_ms = clock_wall_ms(node->clock);
    struct error error = {ERROR_OK, ""};
    struct program_request request = {
        .id = id,
        .command = step->what.text,
        .programs = node->config.programs,
        .data = node->config.data,
        .service = run->service,
        .from = step->region,
        .to = "",
        .epoch = state->services[state_find_service(state, run->service)].epoch,
        .timeout_ms = (uint32_t)step->what.timeout_ms,
    };
    struct program_report seen;
    if (now_ms > step->started_wall_ms + START_WITHIN_MS ||
        program_start(&request, &error) == ERROR_OK || error.code == ERROR_EXISTS ||
        program_look(node->config.data, id, &seen, NULL) != ERROR_OK ||
        seen.state != PROGRAM_NONE) {
        return; /* what became of it, its result says */
    }
    ret->phase = RUN_STEP_FAILED;
    (void)TEXT_COPY(ret->detail, error.message);
    refuse(node, ret);
}

/* may_start: this process is the one that was to start it. Another one's record may be lost. */
static void look(const struct noctuad *node, const char *id, bool may_start,
                 struct report_program *ret) {
    struct program_report report;
    struct error error;
    char words[PROGRAM_WORDS_SIZE];
    char line[REASON_SIZE / 2];
    ret->phase = RUN_STEP_STARTED;
    if (program_look(node->config.data, id, &report, &error) != ERROR_OK) {
        (void)TEXT_COPY(ret->detail, error.message); /* that says nothing of the program */
        return;
    }
    (void)program_last_line(&report, line, sizeof line);
    (void)snprintf(ret->detail, sizeof ret->detail, "%.120s%s%s",
                   report.state == PROGRAM_NONE ? "this node knows of no start"
                                                : program_describe(&report, words),
                   line[0] == '\0' ? "" : ": ", line);
    if (report.state == PROGRAM_ENDED) {
        ret->phase = program_succeeded(&report) ? RUN_STEP_DONE : RUN_STEP_FAILED;
    } else if (report.state != PROGRAM_RUNNING) {
        ret->phase = report.state == PROGRAM_NONE && may_start ? RUN_STEP_FAILED : RUN_STEP_UNKNOWN;
    }
}

/* Programs that this node may still run, though nobody waits for them any more: their step was
 * given up while the node was cut off. Long after that, their timeouts have ended them. */
static void stop_old_ones(const struct noctuad *node, const struct run *run) {
    const struct state *state = replica_state(node->replica);
    uint64_t now_ms = clock_wall_ms(node->clock);
    for (uint32_t i = 0; i <= run->step; i++) {
        const struct run_step *step = &run->steps[i];
        bool is_recent = run_is_open(run) || now_ms < run->ended_wall_ms + STOP_WITHIN_MS;
        if (step->what.kind != RUN_PROGRAM || !is_recent) {
            continue;
        }
        bool is_settled = step->phase == RUN_STEP_WAITING || step->phase == RUN_STEP_STARTED ||
                          step->phase == RUN_STEP_DONE;
        for (uint32_t retry = 0; retry < step->retries + !is_settled; retry++) {
            char id[EID_SIZE];
            run_program_eid(run, i, retry, state->incarnation, id);
            (void)program_stop(node->config.data, id, NULL);
        }
    }
}

static bool runs_here(const struct run *run, uint64_t node_id) {
    const struct run_step *step = &run->steps[run->step];
    return run_is_open(run) && step->what.kind == RUN_PROGRAM && step->node_id == node_id &&
           step->phase == RUN_STEP_STARTED;
}

static struct report_program program_of(const struct run *run) {
    return (struct report_program){
        .run = run->number, .step = run->step, .retry = run->steps[run->step].retries};
}

/* Whether the log gives the run's current step to this very process. */
static bool is_of_boot(const struct run *run, uint64_t boot) {
    return run->steps[run->step].boot == boot;
}

void node_run_programs(struct noctuad *node) {
    const struct state *state = replica_state(node->replica);
    struct replica_status status;
    replica_read_status(node->replica, &status);
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        struct report_program program = program_of(run);
        char id[EID_SIZE];
        stop_old_ones(node, run);
        if (runs_here(run, status.id) && is_of_boot(run, status.boot) &&
            !was_refused(node, &program)) {
            run_step_eid(run, state->incarnation, id);
            start(node, run, id, &program);
        }
    }
}

void node_report_programs(const struct noctuad *node, struct report *report) {
    const struct state *state = replica_state(node->replica);
    memset(report->programs, 0, sizeof report->programs);
    report->program_count = 0;
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        char id[EID_SIZE];
        if (!runs_here(run, report->node_id)) {
            continue;
        }
        run_step_eid(run, state->incarnation, id);
        struct report_program *program = &report->programs[report->program_count++];
        *program = program_of(run);
        if (!was_refused(node, program)) {
            look(node, id, is_of_boot(run, report->boot), program);
        }
        (void)text_clean(program->detail); /* perhaps cut within a character */
    }
}
