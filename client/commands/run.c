/* The commands about runbooks: `run` starts one and can follow it, `runs` shows runs and what their
 * programs printed, and its subcommands decide about a run that waits. `report` is here too. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/advice.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/text.h"
#include "commands.h"
#include "views/views.h"

#define LOOK_EVERY_S 1
#define TROUBLE_SIZE 512

/* --- following a run --- */

/* Returns the run's current state, which the caller must release. After a failure it returns NULL,
 * and *ret_status is the exit code. */
static json_t *fetch_run(struct session *session, uint64_t number, int *ret_status) {
    json_t *document = ask_document(session, "runs", "", number, ret_status);
    json_t *run = json_incref(json_array_get(json_object_get(document, "runs"), 0));
    json_decref(document);
    return run;
}

static bool has_ended(const json_t *step) {
    const char *phase = field_text(step, "phase");
    return !text_equal(phase, "waiting") && !text_equal(phase, "started");
}

/* Prints the steps that have ended, except the first `told`, which were printed before. Returns how
 * many steps have been printed in all. */
static size_t tell_steps(const json_t *run, size_t told) {
    const json_t *steps = json_object_get(run, "steps");
    while (told < json_array_size(steps) && has_ended(json_array_get(steps, told))) {
        view_run_step(run, told++, stdout);
    }
    (void)fflush(stdout);
    return told;
}

/* Prints how far the run's current step is, or what it waits for, unless that is the text in
 * `told`. */
static void tell_trouble(const json_t *run, char told[TROUBLE_SIZE]) {
    const json_t *step = json_array_get(json_object_get(run, "steps"), field_u64(run, "step") - 1);
    char line[TROUBLE_SIZE];
    (void)snprintf(line, sizeof line, "step %s: %s", NUMBER_TEXT(run, "step"),
                   field_text(step, "trouble"));
    if (field_text(step, "trouble")[0] != '\0' && !text_equal(line, told)) {
        (void)text_copy(told, TROUBLE_SIZE, line);
        (void)printf("%s\n", line);
        (void)fflush(stdout);
    }
}

/* Returns the exit code for the run's phase, or -1 if the run goes on. */
static int exit_of_run(const json_t *run) {
    const char *phase = field_text(run, "phase");
    return text_equal(phase, "done")                                   ? EXIT_DONE
           : text_equal(phase, "aborted")                              ? EXIT_CANCELLED
           : text_equal(phase, "asks") || text_equal(phase, "stopped") ? EXIT_STOPPED
                                                                       : -1;
}

/* The terminal is taken by this command, so the user may not notice that the run waits for them. */
static void tell_of_question(const json_t *run) {
    const char *number = NUMBER_TEXT(run, "number");
    const json_t *asking =
        json_array_get(json_object_get(run, "steps"), field_u64(run, "step") - 1);
    (void)fprintf(stderr, "run %s waits for %s: %s\n", number,
                  field_true(asking, "by_another") ? "the approval of ANOTHER operator, who types"
                                                   : "YOUR approval. Type in another terminal",
                  ADVICE(runs_approve, number, NUMBER_TEXT(run, "step")));
}

static int follow(struct session *session, uint64_t number) {
    const struct options *options = session->options;
    uint64_t begun_ms = clock_boottime_ms(&clock_system);
    size_t told = 0;
    uint64_t asked_step = 0; /* the last step whose request for approval was printed */
    bool has_choices = false;
    char trouble[TROUBLE_SIZE] = "";
    bool is_table = options->output == OUTPUT_TABLE;
    for (;;) {
        int status = EXIT_INTERNAL;
        json_t *run = fetch_run(session, number, &status);
        if (run == NULL) {
            return status;
        }
        told = is_table ? tell_steps(run, told) : 0;
        status = exit_of_run(run);
        if (is_table && status < 0) {
            tell_trouble(run, trouble);
        }
        bool asks = status < 0 && field_true(run, "waits") && field_u64(run, "step") != asked_step;
        bool had_choices = has_choices;
        /* A run also offers choices while the node of its current step is silent. */
        has_choices = json_array_size(json_object_get(run, "choices")) > 0;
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

/* Shows the steps of a dry run. Returns EXIT_DONE if the runbook could be started. */
static int show_runbook(const struct options *options, const struct answer *plan) {
    if (plan->status != EXIT_DONE) {
        return plan->reply == NULL ? plan->status
                                   : complain_with(plan->status, "%s", plan->message);
    }
    if (options->dry_run) {
        output_document(options, plan->document, view_run);
    } else if (!options->yes) {
        view_run(plan->document, output_for_words(options));
    } else {
        view_warnings(plan->document, stderr);
    }
    return ask_whether_allowed(options, plan->document, EXIT_DONE);
}

static int start(struct session *session, Noctua__RunRequest *run) {
    struct answer answer = session_ask(session, &run->base, ASK_COMMAND);
    answer_show(session->options, &answer, NULL);
    if (answer.status == EXIT_DONE && session->options->wait) {
        answer.status = follow(session, answer.reply->index); /* a run's number is its log index */
    }
    return answer_finish(&answer);
}

static int list_runbooks(const struct options *options) {
    /* If a script passes an empty variable as the runbook, the command must fail. Otherwise the
     * script would believe that it has started a run. */
    if (options->yes || options->wait || options->dry_run || options->reason != NULL ||
        options->input_count > 0) {
        return complain_with(EXIT_USAGE, "run needs SERVICE RUNBOOK; %s lists the runbooks",
                             ADVICE(runbooks, options->arguments[0]));
    }
    return ask_query(options, "report", options->arguments[0], ASK_ANY_NODE, view_runbooks);
}

int run_run(const struct options *options) {
    if (options->argument_count == 1) {
        return list_runbooks(options);
    }
    struct session session = {.options = options};
    Noctua__RunRequest run = NOCTUA__RUN_REQUEST__INIT;
    run.service = (char *)options->arguments[0];
    run.runbook = (char *)options->arguments[1];
    run.reason = request_text(options->reason);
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
    run.dry_run = true;
    struct answer plan = session_ask(&session, &run.base, ASK_LEADER);
    int status = show_runbook(options, &plan);
    if (status == EXIT_DONE && !options->dry_run) {
        run.dry_run = false;
        run.spec_index = field_u64(plan.document, "spec_index");
        bool goes = options->yes || ask_to_type(options, run.runbook, "start it");
        status = goes ? start(&session, &run) : EXIT_CANCELLED;
    }
    (void)answer_finish(&plan);
    session_end(&session);
    return status;
}

/* --- `runs NUMBER --output`: each step's output comes from the node that ran the step --- */

/* Returns {index, text, node, output, is_tail} for one step, or NULL as answer_take_document does.
 */
static json_t *fetch_output(struct session *session, uint64_t number, const json_t *step,
                            int *ret_status) {
    static const char *const keys[] = {"index", "text", "node"};
    Noctua__OutputRequest output = NOCTUA__OUTPUT_REQUEST__INIT;
    output.node = (char *)field_text(step, "node");
    output.number = number;
    output.step = (uint32_t)field_u64(step, "index");
    output.retries = (uint32_t)field_u64(step, "retries");
    json_t *row =
        answer_take_document(session_ask(session, &output.base, ASK_ANY_NODE), ret_status);
    for (size_t i = 0; row != NULL && i < ARRAY_LENGTH(keys); i++) {
        (void)json_object_set(row, keys[i], json_object_get(step, keys[i]));
    }
    return row;
}

/* Standard output gets only what the programs printed. */
static void view_outputs(const json_t *document, FILE *out) {
    const json_t *rows = json_object_get(document, "steps");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const char *output = json_member_text(row, "output");
        size_t length = strlen(output);
        (void)fflush(out);
        (void)fprintf(stderr, "--- step %" PRIu64 " on %s: %s%s\n", field_u64(row, "index"),
                      field_text(row, "node"), field_text(row, "text"),
                      field_true(row, "is_tail") ? " (only the last 4 KiB are kept)" : "");
        if (length > 0) {
            (void)fprintf(out, "%s%s", output, output[length - 1] == '\n' ? "" : "\n");
        }
    }
}

/* `step` counts from 1, and 0 means all steps. */
static int show_output(const struct options *options, uint64_t number, uint32_t step) {
    int status = EXIT_DONE;
    struct session session = {.options = options};
    Noctua__QueryRequest query = NOCTUA__QUERY_REQUEST__INIT;
    query.what = (char *)"runs";
    query.epoch = number;
    json_t *runs = answer_take_document(session_ask(&session, &query.base, ASK_ANY_NODE), &status);
    const json_t *steps =
        json_object_get(json_array_get(json_object_get(runs, "runs"), 0), "steps");
    json_t *rows = json_array();
    for (size_t i = 0; i < json_array_size(steps); i++) {
        const json_t *shown = json_array_get(steps, i);
        if ((step == 0 || step == i + 1) && field_text(shown, "node")[0] != '\0') {
            (void)json_array_append_new(rows, fetch_output(&session, number, shown, &status));
        }
    }
    if (status == EXIT_DONE && json_array_size(rows) == 0) {
        status = complain_with(EXIT_REFUSED,
                               "run %" PRIu64 " has started no program%s on a node of the group",
                               number, step == 0 ? "" : " in this step");
    }
    if (json_array_size(rows) > 0) {
        output_result(options, json_pack("{sIsO}", "number", (json_int_t)number, "steps", rows),
                      view_outputs);
    }
    json_decref(rows);
    json_decref(runs);
    session_end(&session);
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

/* Reads --step as a number. Without that option, *ret is 0. */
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
        return complain_with(EXIT_USAGE, "to read what a run's programs printed: %s",
                             ADVICE(runs_output));
    }
    return ask_query(&wanted, "runs", NULL, ASK_ANY_NODE, view_runs);
}

int run_report(const struct options *options) {
    if (options->epoch != 0 && options->since_ms != 0) {
        return complain_with(EXIT_USAGE, "report takes --move or --since, not both");
    }
    return ask_query(options, "report", options->arguments[0], ASK_ANY_NODE,
                     options->epoch != 0 ? view_post_mortem
                     : options->markdown ? view_report_markdown
                                         : view_report);
}

int run_runs_choice(const struct options *options) {
    Noctua__RunChoiceRequest wanted = NOCTUA__RUN_CHOICE_REQUEST__INIT;
    if (!take_number(options, &wanted.number) || !take_step(options, &wanted.step)) {
        return EXIT_USAGE;
    }
    if (options->dead_count > 1) {
        return complain_with(EXIT_USAGE, "--declare-dead takes the name of the step's node");
    }
    wanted.dead_node = request_text(options->dead[0]);
    wanted.choice = (Noctua__RunChoice)options->command->kind;
    wanted.reason = request_text(options->reason);
    return ask_command(options, &wanted.base, ASK_COMMAND, NULL);
}
