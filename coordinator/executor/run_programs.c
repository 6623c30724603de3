/* Turns a node's report about a program into the RUN_STEP entry that the leader should propose (see
 * run_programs.h). local_programs.c writes these reports. This file also formats the IDs of runs'
 * steps (executor/runs.h). */
#include "run_programs.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/text.h"
#include "core/pending.h"
#include "core/run_nodes.h"
#include "executor/runs.h"

void program_eid(const char *service, const struct started_program *program, uint64_t incarnation,
                 char eid[EID_SIZE]) {
    uint32_t retry = program->retry;
    int length = snprintf(eid, EID_SIZE, "%s/%" PRIu64 ".r%" PRIu64 "/%" PRIu32, service,
                          incarnation, program->run, program->step);
    if (retry > 0 && length > 0 && length < EID_SIZE) {
        (void)snprintf(eid + length, EID_SIZE - (size_t)length, ".%" PRIu32, retry);
    }
}

void run_program_eid(const struct run *run, uint32_t step, uint32_t retry, uint64_t incarnation,
                     char eid[EID_SIZE]) {
    const struct started_program program = {.run = run->number, .step = step, .retry = retry};
    program_eid(run->service, &program, incarnation, eid);
}

void run_step_eid(const struct run *run, uint64_t incarnation, char eid[EID_SIZE]) {
    run_program_eid(run, run->step, run->steps[run->step].retries, incarnation, eid);
}

static const struct report_program *find_program(const struct report *report,
                                                 const struct run *run) {
    const struct run_step *step = &run->steps[run->step];
    if (report == NULL || report->applied_index < step->start_index) {
        /* The node has sent no report, or made it before it applied the log entry that starts the
         * program. */
        return NULL;
    }
    for (uint32_t i = 0; i < report->program_count; i++) {
        const struct report_program *program = &report->programs[i];
        if (program->run == run->number && program->step == run->step &&
            program->retry == step->retries) {
            return program;
        }
    }
    return NULL;
}

static bool end_step_as(struct command_run_step *ret, enum run_step_phase phase,
                        struct marked_text why) {
    ret->phase = phase;
    ret->detail = why;
    return true;
}

/* Handles a node's report that a program never began there: the node has no record of the program,
 * and won't act on the old log entry that told it to start the program.
 *
 * Fills *ret with a new log entry. That entry either ends the step, or tells the noctuad process
 * that now runs on the node to start the program. Returns true if *ret should be proposed. */
static bool judge_never_begun(const struct state *state, const struct run *run,
                              const struct program_sight *sight, struct command_run_step *ret) {
    const struct run_step *step = &run->steps[run->step];
    uint64_t node_wall_ms = sight->report->wall_ms;
    if (step->has_begun || state->nodes_index > step->start_index) {
        return end_step_as(ret, RUN_STEP_UNKNOWN,
                           marked_format("its node has no record of the program"));
    }
    if (sight->wall_ms >= run->ready_wall_ms + RUN_START_WITHIN_MS) {
        return end_step_as(ret, RUN_STEP_UNKNOWN,
                           marked_format("it hasn't begun for an hour; is it still wanted?"));
    }
    /* A node starts a program only if the log entry that orders the start is recent by the node's
     * own clock. If that clock is far ahead of the leader's, the node would reject every new entry
     * as too old. Trying again is then useless, so the step fails. */
    if (node_wall_ms > sight->wall_ms + CLOCK_SPREAD_MAX_MS) {
        return end_step_as(
            ret, RUN_STEP_FAILED,
            marked_format("it never began; the clock of its node is ahead of the leader's"));
    }
    ret->boot = sight->report->boot;
    return !state_holds_run(state, run, RUN_PROGRAM);
}

bool run_program_judge(const struct state *state, const struct run *run,
                       const struct program_sight *sight, struct command_run_step *ret) {
    const struct run_step *step = &run->steps[run->step];
    const struct node *node = run_step_node(state, step);
    const struct report_program *program = find_program(sight->report, run);
    ret->phase = RUN_STEP_STARTED;
    ret->node_id = step->node_id;
    ret->detail = program == NULL ? MARKED_EMPTY : program->detail;
    if (program != NULL && program->phase != RUN_STEP_STARTED &&
        program->phase != RUN_STEP_WAITING) {
        return end_step_as(ret, program->phase, program->detail);
    }
    if (node == NULL) {
        return end_step_as(ret, RUN_STEP_UNKNOWN, marked_format("its node has left the group"));
    }
    if (program != NULL && program->phase == RUN_STEP_WAITING && !node->expired) {
        return judge_never_begun(state, run, sight, ret);
    }
    if (sight->passed_ms >= step->what.timeout_ms + RUN_SILENT_MS) {
        ret->phase = RUN_STEP_UNKNOWN;
        ret->detail = marked_format("%-s hasn't told how it ended", node->name);
        return true;
    }
    if (node->expired || sight->report == NULL) {
        ret->detail = marked_format("%-s is silent; the program may still run there", node->name);
        return false;
    }
    ret->has_begun = true;
    return program != NULL && step->start_index != 0 && !step->has_begun;
}
