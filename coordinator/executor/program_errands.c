/* Starts and stops runbooks' programs, and reads their status files, outside the main loop (see
 * program_errands.h). */
#include "program_errands.h"

#include "base/text.h"
#include "program/program.h"

/* A node starts a program only within this time after the leader started the program's step. If the
 * node's noctuad has stalled for longer, the leader may already have given up the step, and the
 * node may not know that yet. */
#define START_WITHIN_MS 10000

/* A node keeps a record on its disk of each runbook program that it starts. This function fills in
 * the node's report to the leader about a program that has no such record. Either the program never
 * began, or its record was lost. The report says that the program hasn't begun only if a lost
 * record can be ruled out. Otherwise it says that the outcome is unknown.
 *
 * The caller sets `is_untried` if this noctuad process hasn't started the program, and never
 * will. */
static void report_unrecorded_program(const struct errands *errands, const struct run_step *step,
                                      bool is_untried, struct report_program *ret) {
    bool never_began = is_untried && step->start_index != 0 && !step->has_begun &&
                       errands->records_since <= step->boot;
    ret->phase = never_began ? RUN_STEP_WAITING : RUN_STEP_UNKNOWN;
    ret->detail =
        marked_format("%-s", never_began ? "it hasn't begun yet" : "its node knows of no start");
}

static enum error_code launch_program(const struct errands *errands, const struct errand *errand,
                                      struct error *error) {
    const struct program_request request = {
        .id = errand->id,
        .command = errand->command,
        .programs = errands->config->programs,
        .data = errands->config->data,
        .service = errand->service,
        .from = errand->from,
        .to = errand->to,
        .move_kind = errand->move_kind,
        .users_region = errand->is_of_move ? errand->users_region : NULL,
        .epoch = errand->epoch,
        .timeout_ms = (uint32_t)errand->step.what.timeout_ms,
        .uses_proxy = errands->config->programs_use_proxy,
        .secret_variables = errands->secret_variables.data,
    };
    return errands->secret_variables.failed ? error_set(error, ERROR_NO_MEMORY, "out of memory")
                                            : program_start(&request, error);
}

/* Starts a runbook's program, unless the main loop has withdrawn the start, or the leader started
 * the program's step more than START_WITHIN_MS ago.
 *
 * If this call doesn't start the program, it reads the program's status file (its "record"), to
 * learn whether the program began earlier. If that file can't be read, errand->news is left
 * unchanged, so the next call of local_programs_run tries again. */
static void start_program(const struct errands *errands, struct errand *errand) {
    const struct run_step *step = &errand->step;
    struct program_news *news = &errand->news;
    struct error error = ERROR_OF(ERROR_OK, "its node learned of the step too late");
    struct program_report seen = {.state = PROGRAM_RUNNING};
    bool is_late = atomic_load(&errand->is_withdrawn) ||
                   clock_wall_ms(errands->clock) > step->started_wall_ms + START_WITHIN_MS;
    if ((is_late || launch_program(errands, errand, &error) != ERROR_OK) &&
        program_look(errands->config->data, errand->id, &seen, NULL) != ERROR_OK) {
        return;
    }
    news->is_tried = true;
    news->is_final = seen.state == PROGRAM_NONE;
    if (news->is_final && is_late && step->start_index != 0) {
        report_unrecorded_program(errands, step, true, &news->said);
    } else if (news->is_final) {
        news->said.phase = RUN_STEP_FAILED;
        news->said.detail = error_marked(&error);
    }
}

/* Describes the program's result, and quotes the last line of its output. If the program has failed
 * and program_check finds a defect in its file, the description names that defect, as `noctuactl
 * ready` does. The file is checked after a failing exit status too, because a defect can cause one:
 * for example, `env` exits with an error if it can't find the script's interpreter. */
static struct marked_text describe_result(const struct errands *errands, const char *command,
                                          const struct program_report *report) {
    char words[PROGRAM_WORDS_SIZE];
    char line[REASON_SIZE / 2];
    struct error fault;
    bool has_failed = report->state == PROGRAM_ENDED && !program_succeeded(report) &&
                      (report->end == PROGRAM_NO_START || report->end == PROGRAM_EXITED);
    (void)program_describe(report, words);
    (void)program_last_line(report, line, sizeof line);
    if (!has_failed ||
        program_check(errands->config->programs, command, &fault) != ERROR_UNSUPPORTED) {
        return marked_format("%-.120s%-s%s", words, line[0] == '\0' ? "" : ": ", line);
    }
    return marked_line(marked_format(
        "%-.120s: %s%s%s", report->end == PROGRAM_NO_START ? "could not be started" : words,
        fault.message, line[0] == '\0' ? "" : "; it printed: ", line));
}

/* Reads the status file (the "record") of a runbook's program from the disk, and updates what this
 * node reports to the leader about the program (errand->news.said). */
static void read_record(const struct errands *errands, struct errand *errand) {
    struct report_program *said = &errand->news.said;
    struct program_report report;
    struct error error;
    if (program_look(errands->config->data, errand->id, &report, &error) != ERROR_OK) {
        /* The program's status file can't be read. Report the error, but leave the reported phase
         * of the program's step unchanged. */
        said->detail = error_marked(&error);
        return;
    }
    if (report.state == PROGRAM_NONE) {
        report_unrecorded_program(errands, &errand->step, errand->step.boot < errands->boot, said);
        return;
    }
    said->detail = describe_result(errands, errand->command, &report);
    if (report.state == PROGRAM_ENDED && report.end != PROGRAM_INTERRUPTED) {
        said->phase = program_succeeded(&report) ? RUN_STEP_DONE : RUN_STEP_FAILED;
    } else if (report.state != PROGRAM_RUNNING) {
        said->phase = RUN_STEP_UNKNOWN;
    }
}

/* Checks whether an abandoned program (one whose runbook step has been given up) still runs. If so,
 * tells the program again to stop. Otherwise reports that the program has ended, by setting the
 * phase RUN_STEP_UNKNOWN. A program whose status file can't be read also counts as ended, so that a
 * failing disk can't delay the runbook's next run. */
static void await_program(const struct errands *errands, struct errand *errand) {
    struct program_report seen;
    if (program_look(errands->config->data, errand->id, &seen, NULL) == ERROR_OK &&
        seen.state == PROGRAM_RUNNING) {
        (void)program_stop(errands->config->data, errand->id, NULL);
    } else {
        errand->news.said.phase = RUN_STEP_UNKNOWN;
    }
}

void errands_carry_out(struct errands *errands) {
    struct errand *errand;
    if (errands->records_since == 0) {
        errands->records_since = program_records_since(errands->config->data, errands->boot);
    }
    STAILQ_FOREACH(errand, &errands->list, link) {
        if (errand->is_of_move) {
            program_tell_dead_regions(errands->config->data, errand->service, errand->dead_regions);
        }
        if (errand->kind == ERRAND_START) {
            start_program(errands, errand);
        }
        if (errand->kind == ERRAND_STOP) {
            (void)program_stop(errands->config->data, errand->id, NULL);
        } else if (errand->kind == ERRAND_AWAIT) {
            await_program(errands, errand);
        } else if (!errand->news.is_final) {
            read_record(errands, errand);
        }
    }
}
