/* Runbooks: starting them, following them, deciding about them. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/advice.h"
#include "base/clock.h"
#include "base/text.h"
#include "commands.h"
#include "views.h"

#define LOOK_EVERY_S 1

/* --- following a run --- */

/* The run as it is now; the caller's. NULL, with *ret_status: there was no answer. */
static json_t *fetch_run(struct connection *connection, uint64_t number, int *ret_status) {
    json_t *document = ask_on(connection, "runs", "", number, ret_status);
    json_t *run = json_incref(json_array_get(json_object_get(document, "runs"), 0));
    json_decref(document);
    return run;
}

static bool has_ended(const json_t *step) {
    const char *phase = field_text(step, "phase");
    return !text_equal(phase, "waiting") && !text_equal(phase, "started");
}

/* Tells what has ended since; returns how many steps that are. */
static size_t tell_steps(const json_t *run, size_t told) {
    const json_t *steps = json_object_get(run, "steps");
    while (told < json_array_size(steps) && has_ended(json_array_get(steps, told))) {
        view_run_step(run, told++, stdout);
    }
    (void)fflush(stdout);
    return told;
}

/* -1: it goes on. */
static int exit_of_run(const json_t *run) {
    const char *phase = field_text(run, "phase");
    return text_equal(phase, "done")                                   ? EXIT_DONE
           : text_equal(phase, "aborted")                              ? EXIT_CANCELLED
           : text_equal(phase, "asks") || text_equal(phase, "stopped") ? EXIT_STOPPED
                                                                       : -1;
}

/* The terminal is taken by this command, so the user may not notice that the run waits for them. */
static void tell_of_question(const json_t *run) {
    char number[CELL_SIZE];
    char step[CELL_SIZE];
    (void)cell_u64(field_u64(run, "number"), number);
    (void)cell_u64(field_u64(run, "step"), step);
    const json_t *asking =
        json_array_get(json_object_get(run, "steps"), field_u64(run, "step") - 1);
    (void)fprintf(stderr, "run %s waits for %s: %s\n", number,
                  field_true(asking, "by_another") ? "the approval of ANOTHER operator, who types"
                                                   : "YOUR approval. Type in another terminal",
                  ADVICE(runs_approve, number, step));
}

static int follow(const struct options *options, struct connection *connection, uint64_t number) {
    uint64_t begun_ms = clock_boottime_ms(&clock_system);
    size_t told = 0;
    uint64_t asked_step = 0; /* whose question was told */
    bool has_choices = false;
    bool is_table = options->output == OUTPUT_TABLE;
    for (;;) {
        int status = EXIT_INTERNAL;
        json_t *run = fetch_run(connection, number, &status);
        if (run == NULL) {
            return status;
        }
        told = is_table ? tell_steps(run, told) : 0;
        status = exit_of_run(run);
        bool asks = status < 0 && field_true(run, "waits") && field_u64(run, "step") != asked_step;
        bool had_choices = has_choices;
        has_choices = json_array_size(json_object_get(run, "choices")) > 0; /* or a silent node */
        if (is_table && (status == EXIT_STOPPED || asks || (has_choices && !had_choices))) {
            view_run(run, stdout);
            (void)fflush(stdout);
        }
        if (asks) {
            tell_of_question(run);
            asked_step = field_u64(run, "step");
        }
        json_decref(run);
        if (status >= 0) {
            (void)fputs(status == EXIT_CANCELLED ? "noctuactl: the run was aborted\n" : "", stderr);
            return status;
        }
        if (options->wait_ms > 0 &&
            clock_boottime_ms(&clock_system) - begun_ms >= options->wait_ms) {
            (void)fprintf(stderr, "still running; %s shows how far it is\n", ADVICE(runs));
            return EXIT_STILL_RUNNING;
        }
        (void)sleep(LOOK_EVERY_S);
    }
}

/* --- starting one --- */

/* The dry run: its steps. Returns an exit code; 0: it could be started. */
static int show_runbook(const struct options *options, struct connection *connection,
                        Noctua__Request *request) {
    Noctua__Reply *reply = NULL;
    struct error error = {ERROR_OK, ""};
    json_error_t problem;
    request->run->dry_run = true;
    if (connection_call(connection, request, false, false, &reply, &error) != ERROR_OK) {
        return complain(&error);
    }
    int status = (int)reply->exit_code;
    json_t *runbook = json_loads(reply->document, JSON_DECODE_ANY, &problem);
    if (status != EXIT_DONE) {
        (void)fprintf(stderr, "noctuactl: %s\n", text_make_line(reply->message));
    } else if (options->input_count > 0 && field_is_null(runbook, "inputs")) {
        (void)fprintf(stderr, "noctuactl: the leader's version would ignore --set\n");
        status = EXIT_REFUSED;
    } else if (options->dry_run) {
        output_document(options, runbook, view_run);
    } else if (!options->yes) {
        view_run(runbook, output_for_words(options));
    } else {
        view_run_warnings(runbook, stderr);
    }
    status = ask_whether_allowed(options, runbook, status);
    request->run->spec_index = field_u64(runbook, "spec_index");
    request->run->dry_run = false;
    json_decref(runbook);
    noctua__reply__free_unpacked(reply, NULL);
    return status;
}

static int list_runbooks(const struct options *options) {
    /* A script whose variable is empty must not believe that it has started something. */
    if (options->yes || options->wait || options->dry_run || options->reason != NULL ||
        options->input_count > 0) {
        (void)fprintf(stderr, "noctuactl: run needs SERVICE RUNBOOK; %s lists the runbooks\n",
                      ADVICE(runbooks, options->arguments[0]));
        return EXIT_USAGE;
    }
    return ask_query(options, "report", options->arguments[0], true, view_runbooks);
}

int run_run(const struct options *options) {
    if (options->argument_count == 1) {
        return list_runbooks(options);
    }
    int status = EXIT_INTERNAL;
    struct connection *connection = ask_connect(options, &status);
    if (connection == NULL) {
        return status;
    }
    Noctua__RunRequest run = NOCTUA__RUN_REQUEST__INIT;
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    run.service = (char *)options->arguments[0];
    run.runbook = (char *)options->arguments[1];
    run.reason = (char *)(options->reason == NULL ? "" : options->reason);
    Noctua__RunInput inputs[INPUT_MAX];
    Noctua__RunInput *input_list[INPUT_MAX];
    for (uint32_t i = 0; i < options->input_count; i++) {
        input_list[i] = &inputs[i];
        noctua__run_input__init(&inputs[i]);
        inputs[i].value = options->inputs[i];
        inputs[i].name = strsep(&inputs[i].value, "=");
    }
    run.inputs = input_list;
    run.n_inputs = options->input_count;
    request.body_case = NOCTUA__REQUEST__BODY_RUN;
    request.run = &run;
    status = show_runbook(options, connection, &request);
    if (status == EXIT_DONE && !options->dry_run) {
        uint64_t number = 0;
        status = options->yes || ask_to_type(options, run.runbook, "start it")
                     ? ask_command(options, connection, &request, NULL, &number)
                     : EXIT_CANCELLED;
        if (status == EXIT_DONE && options->wait) {
            status = follow(options, connection, number);
        }
    }
    connection_destroy(connection);
    return status;
}

/* --- runs --- */

static bool take_number(const struct options *options, uint64_t *ret) {
    if (text_to_u64(options->arguments[0], 1, UINT64_MAX, ret)) {
        return true;
    }
    (void)fprintf(stderr, "noctuactl: '%s' is no number of a run: %s lists them\n",
                  options->arguments[0], ADVICE(runs));
    return false;
}

/* Without --step: 0. */
static bool take_step(const struct options *options, uint32_t *ret) {
    uint64_t step = 0;
    if (options->step != NULL && !text_to_u64(options->step, 1, UINT32_MAX, &step)) {
        (void)fprintf(stderr, "noctuactl: --step takes the step's number, from 1 on\n");
        return false;
    }
    *ret = (uint32_t)step;
    return true;
}

int run_runs(const struct options *options) {
    struct options wanted = *options;
    uint32_t step = 0;
    if ((options->argument_count > 0 && !take_number(options, &wanted.epoch)) ||
        !take_step(options, &step)) {
        return EXIT_USAGE;
    }
    if (options->full_output && wanted.epoch != 0) {
        return show_output(options, wanted.epoch, step);
    }
    if (options->full_output || step != 0) {
        (void)fprintf(stderr, "noctuactl: to read what a run's programs printed: %s\n",
                      ADVICE(runs_output));
        return EXIT_USAGE;
    }
    return ask_query(&wanted, "runs", NULL, true, view_runs);
}

int run_report(const struct options *options) {
    const char *service = options->argument_count > 0 ? options->arguments[0] : NULL;
    if (options->epoch != 0 && options->since_ms != 0) {
        (void)fputs("noctuactl: report takes --move or --since, not both\n", stderr);
        return EXIT_USAGE;
    }
    return ask_query(options, "report", service, true,
                     options->epoch != 0 ? view_post_mortem
                     : options->markdown ? view_report_markdown
                                         : view_report);
}

static int choose(const struct options *options, Noctua__RunChoice choice) {
    Noctua__RunChoiceRequest wanted = NOCTUA__RUN_CHOICE_REQUEST__INIT;
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    if (!take_number(options, &wanted.number) || !take_step(options, &wanted.step)) {
        return EXIT_USAGE;
    }
    if (options->dead_count > 1) {
        (void)fprintf(stderr, "noctuactl: --declare-dead takes the name of the step's node\n");
        return EXIT_USAGE;
    }
    wanted.dead_node = options->dead_count == 0 ? (char *)"" : options->dead[0];
    wanted.choice = choice;
    wanted.reason = (char *)(options->reason == NULL ? "" : options->reason);
    request.body_case = NOCTUA__REQUEST__BODY_RUN_CHOICE;
    request.run_choice = &wanted;
    return ask_once(options, &request);
}

int run_runs_approve(const struct options *options) {
    return choose(options, NOCTUA__RUN_CHOICE__CHOICE_APPROVE);
}

int run_runs_retry(const struct options *options) {
    return choose(options, NOCTUA__RUN_CHOICE__CHOICE_RETRY);
}

int run_runs_skip(const struct options *options) {
    return choose(options, NOCTUA__RUN_CHOICE__CHOICE_SKIP);
}

int run_runs_abort(const struct options *options) {
    return choose(options, NOCTUA__RUN_CHOICE__CHOICE_ABORT);
}
