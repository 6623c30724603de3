/* The tables of noctuactl's commands and options, and the commands that are a single request to the
 * group. The longer commands have their own files. An argument that was left out is NULL. */
#include "commands.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/advice.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "cli/settings.h"
#include "views/views.h"

#define LATCH_WITHIN_MS 30000   /* the leader sends several requests to S3 and Route 53 */
#define ANSWERS_WITHIN_MS 25000 /* a mail server may be slow */

static int show_status(const struct options *options) {
    const char *service = options->arguments[0];
    struct answer answer =
        ask_question(options, service == NULL ? "status" : "service", service, ASK_ANY_NODE);
    view_function view_group = options->all ? view_status : view_status_short;
    answer_show(options, &answer, service == NULL ? view_group : view_service);
    if (answer.status == EXIT_DONE && options->check && status_needs_person(answer.document)) {
        answer.status = EXIT_STOPPED;
    }
    return answer_finish(&answer);
}

#define WATCH_EVERY_S 2

/* Repeats until it is interrupted, or until the time of --wait is over. */
static int watch_status(const struct options *options) {
    bool terminal = options->output == OUTPUT_TABLE && isatty(STDOUT_FILENO) != 0;
    uint64_t begun_ms = clock_boottime_ms(&clock_system);
    for (;;) {
        (void)fputs(terminal ? SCREEN_HOME : "", stdout);
        int status = show_status(options);
        (void)fflush(stdout);
        uint64_t passed_ms = clock_boottime_ms(&clock_system) - begun_ms;
        if (status == EXIT_USAGE || ferror(stdout) != 0 ||
            (options->wait_ms > 0 && passed_ms + WATCH_EVERY_S * 1000 > options->wait_ms)) {
            return status;
        }
        (void)sleep(WATCH_EVERY_S);
        (void)fputs(terminal ? "" : "\n", stdout);
    }
}

static int run_status(const struct options *options) {
    if (options->wait && !options->watch) {
        return complain_with(EXIT_USAGE, "status takes --wait together with -w");
    }
    return options->watch ? watch_status(options) : show_status(options);
}

static int run_explain(const struct options *options) {
    return ask_query(options, "explain", options->arguments[0], ASK_ANY_NODE,
                     options->gates ? view_explain_with_gates : view_explain);
}

#define READING_WITHIN_MS 5000
#define PROBING_WITHIN_MS 20000
#define READY_EVERY_MS 250

/* After an adoption, a move, a new spec or an election, the leader needs a moment to read the
 * service's targets, and the nodes may need some probes. Until then the answer is "not ready", with
 * the key `reading` or `probing`. */
static int run_ready(const struct options *options) {
    uint64_t began_ms = clock_boottime_ms(&clock_system);
    for (uint32_t look = 0;; look++) {
        struct answer answer = ask_question(options, "ready", options->arguments[0], ASK_LEADER);
        bool is_probing = field_true(answer.document, "probing");
        uint64_t limit_ms = is_probing                               ? PROBING_WITHIN_MS
                            : field_true(answer.document, "reading") ? READING_WITHIN_MS
                                                                     : 0;
        if (clock_boottime_ms(&clock_system) - began_ms >= limit_ms) {
            answer_show(options, &answer, options->gates ? view_ready_with_gates : view_ready);
            return answer_finish(&answer);
        }
        (void)answer_finish(&answer);
        if (look == 1) { /* a shorter wait needs no explanation */
            (void)fprintf(stderr, "Waiting up to %" PRIu64 " s for %s.\n", limit_ms / 1000,
                          is_probing ? "the nodes' first probes of the service"
                                     : "the leader to read the service's targets");
        }
        (void)usleep(READY_EVERY_MS * 1000);
    }
}

static int run_history(const struct options *options) {
    return ask_query(options, "history", options->arguments[0], ASK_ANY_NODE,
                     options->epoch == 0 ? view_history : view_history_of_move);
}

static int run_nodes(const struct options *options) {
    return ask_query(options, "nodes", NULL, ASK_ANY_NODE, view_nodes);
}

static void show_own_version(const struct options *options) {
    view_version(NULL, output_for_words(options));
    output_result(options, json_pack("{ss}", "client_version", NOCTUA_VERSION), NULL);
}

static int run_version(const struct options *options) {
    /* Without a certificate, a user can only ask for the version of this program. */
    if (options->endpoints[0] == '\0' || options->settings_error != NULL ||
        settings_lack_certificate(options)) {
        show_own_version(options);
        return EXIT_DONE;
    }
    int status = ask_query(options, "version", NULL, ASK_ANY_NODE, view_version);
    if (status == EXIT_UNREACHABLE) {
        show_own_version(options);
    }
    return status;
}

static int run_move(const struct options *options) {
    return ask_move(options, (Noctua__MoveRequest__Kind)options->command->kind,
                    options->arguments[0]);
}

/* A person's next commands need the adopted service, so on a terminal `adopt` waits for its end. A
 * script waits only if it says --wait. */
static int run_adopt(const struct options *options) {
    if (options->all == (options->argument_count > 0)) {
        return complain_with(
            EXIT_USAGE,
            "adopt takes either a SERVICE, or --all for every service that isn't adopted");
    }
    if (options->all) {
        return run_adopt_all(options);
    }
    struct options waiting = *options;
    waiting.wait = options->wait || (options->output == OUTPUT_TABLE && isatty(STDIN_FILENO) != 0 &&
                                     isatty(STDOUT_FILENO) != 0);
    return run_move(&waiting);
}

/* Shows a failover's dry run: what it would do, and the hash for --plan-hash. */
static int run_plan(const struct options *options) {
    if (options->shell) {
        return run_plan_shell(options);
    }
    struct options dry = *options;
    dry.dry_run = true;
    return ask_move(&dry, NOCTUA__MOVE_REQUEST__KIND__FAILOVER, options->arguments[0]);
}

static int run_choice(const struct options *options) {
    Noctua__ChoiceRequest wanted = NOCTUA__CHOICE_REQUEST__INIT;
    wanted.kind = (Noctua__ChoiceRequest__Kind)options->command->kind;
    wanted.service = (char *)options->arguments[0];
    wanted.epoch = options->epoch;
    wanted.to = request_text(options->to);
    wanted.step = request_text(options->step);
    wanted.reason = request_text(options->reason);
    return ask_command(options, &wanted.base, ASK_COMMAND, NULL);
}

static int run_approve(const struct options *options) {
    if ((options->from == NULL) == (options->argument_count == 0)) {
        return complain_with(EXIT_USAGE, "approve takes either a SERVICE, or --from REGION for "
                                         "all that wait there");
    }
    if (options->from != NULL) {
        return options->to == NULL && options->epoch == 0
                   ? run_approve_from(options)
                   : complain_with(EXIT_USAGE, "approve takes --to and --epoch with a SERVICE");
    }
    if (options->dry_run) {
        return complain_with(EXIT_USAGE, "approve takes --dry-run only with --from");
    }
    return run_choice(options);
}

/* Prints only the script that an AWS admin has to run, so that it can be piped to a shell. */
static void view_prepared(const json_t *document, FILE *out) {
    const json_t *lines = json_object_get(document, "script");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const char *line = json_string_value(json_array_get(lines, i));
        (void)fprintf(out, "%s\n", line == NULL ? "" : line);
    }
}

static int run_dns_prepare(const struct options *options) {
    Noctua__MoveRequest wanted = NOCTUA__MOVE_REQUEST__INIT;
    struct options patient = *options;
    patient.timeout_ms = larger(patient.timeout_ms, LATCH_WITHIN_MS);
    wanted.kind = NOCTUA__MOVE_REQUEST__KIND__PREPARE;
    wanted.service = (char *)options->arguments[0];
    wanted.reason = request_text(options->reason);
    wanted.threshold = options->threshold;
    wanted.timer = options->timer;
    return ask_command(&patient, &wanted.base, ASK_COMMAND, view_prepared);
}

static int run_capacity(const struct options *options) {
    if (options->standby && options->tries) {
        return complain_with(EXIT_USAGE, "--try lowers the standby by itself: leave out --standby");
    }
    if (options->tries) {
        return ask_move(options, NOCTUA__MOVE_REQUEST__KIND__TRY, options->arguments[0]);
    }
    if (options->standby) {
        return ask_move(options, NOCTUA__MOVE_REQUEST__KIND__STANDBY, options->arguments[0]);
    }
    if (options->to != NULL || options->reason != NULL || options->yes || options->dry_run ||
        options->wait || options->skip_count > 0 || options->plan_hash != NULL) {
        return complain_with(EXIT_USAGE,
                             "capacity takes these options together with --standby or --try");
    }
    return ask_query(options, "service", options->arguments[0], ASK_ANY_NODE, view_capacity);
}

/* Releases one step of the open move, or the whole service. */
static int run_release(const struct options *options) {
    const char *service = options->arguments[0];
    if (options->service != NULL && service == NULL && options->step == NULL) {
        return ask_move(options, NOCTUA__MOVE_REQUEST__KIND__RELEASE, options->service);
    }
    if (service == NULL || options->step == NULL || options->service != NULL) {
        return complain_with(EXIT_USAGE,
                             "either SERVICE --step NAME (%s), or --service SERVICE for all of "
                             "it",
                             ADVICE(status, "SERVICE"));
    }
    return run_choice(options);
}

static int run_resume_automation(const struct options *options) {
    Noctua__ResumeAutomationRequest wanted = NOCTUA__RESUME_AUTOMATION_REQUEST__INIT;
    wanted.reason = request_text(options->reason);
    return ask_command(options, &wanted.base, ASK_COMMAND, NULL);
}

static const struct column answer_columns[] = {
    {"RECEIVER", "receiver", as_text},
    {"KIND", "kind", as_text},
    {"RESULT", "result", as_text},
    {"ANSWER", "answer", as_text},
    {0},
};

static void view_answers(const json_t *document, FILE *out) {
    table_show(table_of(answer_columns, document, "receivers"), out);
}

static int run_notify(const struct options *options) {
    Noctua__NotifyRequest wanted = NOCTUA__NOTIFY_REQUEST__INIT;
    struct options patient = *options;
    if (!options->test) {
        return complain_with(EXIT_USAGE, "moves are told by themselves. To send a test message to "
                                         "each receiver, add --test");
    }
    patient.timeout_ms = larger(patient.timeout_ms, ANSWERS_WITHIN_MS);
    wanted.service = request_text(options->arguments[0]);
    return ask_command(&patient, &wanted.base, ASK_NEXT_COMMAND, view_answers);
}

/* A command's list of its own options (options.def). */
#define TAKES(...) ((const enum option_id[]){__VA_ARGS__, OPTION_LIST_END})
/* The options of every command that begins a move, and those of a move that has a single plan. */
#define MOVE_OPTIONS OPTION_REASON, OPTION_SKIP, OPTION_YES, OPTION_WAIT, OPTION_DRY_RUN
#define PLAN_OPTIONS MOVE_OPTIONS, OPTION_PLAN_HASH
#define AUTHORITY_OPTIONS OPTION_DIRECTORY, OPTION_DAYS, OPTION_FORCE

const struct client_command client_commands[] = {
    {"status", "[SERVICE]", 0, 1, TAKES(OPTION_WATCH, OPTION_WAIT, OPTION_CHECK, OPTION_ALL),
     "who serves, who leads, what would happen now", .run = run_status},
    {"explain", "SERVICE", 1, 1, TAKES(OPTION_EPOCH, OPTION_GATES),
     "why a service moved, or why not", .run = run_explain},
    {"watch", "[SERVICE]", 0, 1, TAKES(OPTION_WAIT), "events as they happen", .run = ask_watch},
    {"history", "[SERVICE]", 0, 1, TAKES(OPTION_EPOCH, OPTION_LIMIT),
     "past moves, and the events of one move", .run = run_history},
    {"nodes", "", 0, 0, NULL, "the group's nodes, and how far each is behind", .run = run_nodes},
    {"nodes add", "NODE", 1, 1, TAKES(OPTION_REASON),
     "add a node; it gets a vote once it has caught up", .run = run_nodes_add},
    {"nodes remove", "NODE", 1, 1, TAKES(OPTION_REASON, OPTION_YES), "remove a node from the group",
     .run = run_nodes_remove},
    {"nodes replace", "OLD NEW", 2, 2, TAKES(OPTION_REASON, OPTION_WAIT),
     "add NEW, and remove OLD once NEW has a vote", .run = run_nodes_replace},
    {"nodes accept-regions", "", 0, 0, TAKES(OPTION_REASON),
     "take the nodes' regions from their files", .run = run_nodes_accept_regions},
    {"nodes prepare-stop", "NODE", 1, 1, TAKES(OPTION_WAIT),
     "wait until NODE can stop safely (5 minutes at most)", .run = run_nodes_prepare_stop},
    {"backup", "FILE", 1, 1, NULL, "save the group's state; - is standard output",
     .run = run_backup},
    {"ready", "SERVICE", 1, 1, TAKES(OPTION_TO, OPTION_GATES),
     "rehearses a failover (exit 3: it would not work)", .run = run_ready},
    {"plan", "SERVICE", 1, 1, TAKES(OPTION_TO, OPTION_SKIP, OPTION_DEAD, OPTION_SHELL),
     "what a failover would do now, and the plan's hash", .run = run_plan},
    {"failover", "SERVICE", 1, 1, TAKES(PLAN_OPTIONS, OPTION_TO, OPTION_DEAD),
     "move a service out of its region now", .run = run_move,
     .kind = NOCTUA__MOVE_REQUEST__KIND__FAILOVER},
    {"switchover", "SERVICE", 1, 1, TAKES(PLAN_OPTIONS, OPTION_TO),
     "move a service as planned, with a handover from the old region", .run = run_move,
     .kind = NOCTUA__MOVE_REQUEST__KIND__SWITCHOVER},
    {"evacuate", "REGION", 1, 1, TAKES(MOVE_OPTIONS, OPTION_TO),
     "move every service out of a region, then set its maintenance", .run = run_evacuate},
    {"capacity", "SERVICE", 1, 1, TAKES(OPTION_STANDBY, OPTION_TRY, PLAN_OPTIONS, OPTION_TO),
     "what runs in each region, and what a move needs", .run = run_capacity},
    {"run", "SERVICE [RUNBOOK]", 1, 2,
     TAKES(OPTION_REASON, OPTION_YES, OPTION_WAIT, OPTION_DRY_RUN, OPTION_SET),
     "start a runbook, or list the service's runbooks", .run = run_run},
    {"runs", "[NUMBER]", 0, 1, TAKES(OPTION_FULL_OUTPUT, OPTION_STEP),
     "runs of runbooks: the open ones and the last", .run = run_runs},
    {"runs approve", "NUMBER", 1, 1, TAKES(OPTION_REASON, OPTION_STEP), "approve what a run asks",
     .run = run_runs_choice, .kind = NOCTUA__RUN_CHOICE__CHOICE_APPROVE},
    {"runs retry", "NUMBER", 1, 1, TAKES(OPTION_REASON, OPTION_STEP, OPTION_DEAD),
     "try a run's failed step again", .run = run_runs_choice,
     .kind = NOCTUA__RUN_CHOICE__CHOICE_RETRY},
    {"runs skip", "NUMBER", 1, 1, TAKES(OPTION_REASON, OPTION_STEP, OPTION_DEAD),
     "go on with a run's next step", .run = run_runs_choice,
     .kind = NOCTUA__RUN_CHOICE__CHOICE_SKIP},
    {"runs abort", "NUMBER", 1, 1, TAKES(OPTION_REASON, OPTION_STEP), "end a run",
     .run = run_runs_choice, .kind = NOCTUA__RUN_CHOICE__CHOICE_ABORT},
    {"report", "[SERVICE]", 0, 1, TAKES(OPTION_SINCE, OPTION_MOVE),
     "outages against RTO and RPO, backups, drills and runbooks", .run = run_report},
    {"adopt", "[SERVICE]", 0, 1, TAKES(PLAN_OPTIONS, OPTION_TO, OPTION_ALL, OPTION_TAKE_BACK),
     "take control of a service: add fences, move nothing", .run = run_adopt,
     .kind = NOCTUA__MOVE_REQUEST__KIND__ADOPT},
    {"veto", "[SERVICE]", 0, 1, TAKES(OPTION_FOR, OPTION_REASON, OPTION_ALL), "let no move begin",
     .run = run_override, .kind = NOCTUA__OVERRIDE_REQUEST__KIND__VETO},
    {"unveto", "[SERVICE]", 0, 1, TAKES(OPTION_REASON, OPTION_ALL, OPTION_YES), "end a veto",
     .run = run_override, .kind = NOCTUA__OVERRIDE_REQUEST__KIND__VETO, .ends = true},
    {"pause", "[SERVICE]", 0, 1, TAKES(OPTION_FOR, OPTION_REASON, OPTION_ALL),
     "let no move begin; an open move starts no new step", .run = run_override,
     .kind = NOCTUA__OVERRIDE_REQUEST__KIND__PAUSE},
    {"resume", "[SERVICE]", 0, 1, TAKES(OPTION_REASON, OPTION_ALL, OPTION_YES), "end a pause",
     .run = run_override, .kind = NOCTUA__OVERRIDE_REQUEST__KIND__PAUSE, .ends = true},
    {"maintenance", "REGION [SERVICE]", 1, 2, TAKES(OPTION_FOR, OPTION_REASON),
     "ignore a region's failures; move nothing there", .run = run_override,
     .kind = NOCTUA__OVERRIDE_REQUEST__KIND__MAINTENANCE},
    {"unmaintenance", "REGION [SERVICE]", 1, 2, TAKES(OPTION_REASON, OPTION_YES),
     "end a region's maintenance", .run = run_override,
     .kind = NOCTUA__OVERRIDE_REQUEST__KIND__MAINTENANCE, .ends = true},
    {"approve", "[SERVICE]", 0, 1,
     TAKES(OPTION_TO, OPTION_EPOCH, OPTION_REASON, OPTION_FROM, OPTION_YES, OPTION_DRY_RUN),
     "approve the move or the undo that mode advise proposes", .run = run_approve,
     .kind = NOCTUA__CHOICE_REQUEST__KIND__APPROVE},
    {"reject", "SERVICE", 1, 1, TAKES(OPTION_REASON), "reject the move that mode advise proposes",
     .run = run_choice, .kind = NOCTUA__CHOICE_REQUEST__KIND__REJECT},
    {"cancel", "SERVICE", 1, 1, TAKES(OPTION_EPOCH, OPTION_REASON),
     "stop the open move between steps", .run = run_choice,
     .kind = NOCTUA__CHOICE_REQUEST__KIND__CANCEL},
    {"repair", "SERVICE", 1, 1, TAKES(PLAN_OPTIONS), "write the active region's records again",
     .run = run_move, .kind = NOCTUA__MOVE_REQUEST__KIND__REPAIR},
    {"dns prepare", "SERVICE", 1, 1, TAKES(OPTION_THRESHOLD, OPTION_TIMER, OPTION_REASON),
     "let a service's traffic move without Route 53's control plane; repeat until it says prepared",
     .run = run_dns_prepare},
    {"mongo readmit", "SERVICE HOST:PORT", 2, 2, TAKES(PLAN_OPTIONS),
     "give a left-out member its vote back", .run = run_move,
     .kind = NOCTUA__MOVE_REQUEST__KIND__READMIT},
    {"release", "[SERVICE]", 0, 1, TAKES(OPTION_STEP, OPTION_EPOCH, OPTION_SERVICE, PLAN_OPTIONS),
     "give up a stuck step, or stop managing a service", .run = run_release,
     .kind = NOCTUA__CHOICE_REQUEST__KIND__RELEASE},
    {"resume-automation", "", 0, 0, TAKES(OPTION_REASON), "turn automation on after it has halted",
     .run = run_resume_automation},
    {"transfer-leader", "[NODE]", 0, 1, TAKES(OPTION_REASON),
     "make another node the leader (the most up-to-date)", .run = run_transfer_leader},
    {"notify", "[SERVICE]", 0, 1, TAKES(OPTION_TEST),
     "send a test message to everybody who is told of moves", .run = run_notify},
    {"alarm test", "[NODE]", 0, 1, TAKES(OPTION_FOR),
     "have each node page, and resolve that after a minute", .run = run_alarm_test},
    {"selftest", "ZONE [DOMAIN]", 1, 2, TAKES(OPTION_YES, OPTION_DRY_RUN),
     "test a zone's fenced changes on temporary records", .run = run_selftest},
    {"spec validate", "FILE|DIR", 1, 1, NULL, "check a spec, offline", .run = run_spec_validate},
    {"spec needs", "FILE|DIR", 1, 1, NULL,
     "the rights, secrets and hosts that every node needs for a spec, offline",
     .run = run_spec_needs},
    {"spec apply", "FILE|DIR", 1, 1, TAKES(OPTION_EXPECTED, OPTION_REASON, OPTION_DRY_RUN),
     "check a spec and apply it to the group", .run = run_spec_apply},
    {"spec get", "", 0, 0, TAKES(OPTION_REVISION), "the group's spec, as it was applied",
     .run = run_spec_get},
    {"spec diff", "FILE|DIR", 1, 1, TAKES(OPTION_AGAINST, OPTION_REVISION),
     "what FILE would change in the group's spec", .run = run_spec_diff},
    {"spec history", "", 0, 0, NULL, "the applied specs: when, by whom, why",
     .run = run_spec_history},
    {"spec rollback", "", 0, 0, TAKES(OPTION_REVISION, OPTION_REASON, OPTION_YES, OPTION_DRY_RUN),
     "apply the previous spec (or --revision) again", .run = run_spec_rollback},
    {"spec schema", "", 0, 0, NULL, "a JSON Schema for specs, for editors and CI",
     .run = run_spec_schema},
    {"init", "[CLUSTER]", 0, 1,
     TAKES(OPTION_NODE, OPTION_SERVICE, OPTION_HTTP, OPTION_CONTROL, OPTION_SECRET,
           OPTION_PAGERDUTY, OPTION_WEBHOOK, OPTION_SLACK, OPTION_HEARTBEAT, OPTION_ADD,
           OPTION_IMAGE, OPTION_OUT),
     "write all files of a new group or node", .run = run_init},
    {"pki init", "CLUSTER", 1, 1, TAKES(AUTHORITY_OPTIONS, OPTION_IGNORE_OTHER_PKI),
     "make a certificate authority", .run = run_pki_init},
    {"pki issue", "node|user NAME", 2, 2,
     TAKES(AUTHORITY_OPTIONS, OPTION_CLUSTER, OPTION_ROLE, OPTION_OWNER, OPTION_OUT, OPTION_NAME),
     "issue a certificate", .run = run_pki_issue},
    {"pki revoke", "SERIAL|FILE", 1, 1,
     TAKES(OPTION_DIRECTORY, OPTION_FORCE, OPTION_IGNORE_OTHER_PKI),
     "revoke a certificate, and write crl.pem", .run = run_pki_revoke},
    {"pki crl", "", 0, 0, TAKES(AUTHORITY_OPTIONS), "write crl.pem again, with a new expiry date",
     .run = run_pki_crl},
    {"completion", "bash|zsh", 1, 3, NULL, "for the shell: source <(noctuactl completion bash)",
     .run = run_completion},
    {"reference", "man|markdown|configuration", 1, 1, NULL,
     "the manual, from the same tables as this help", .run = run_reference},
    {"version", "", 0, 0, NULL, "the version of this program and of the group", .run = run_version},
    {"help", "[COMMAND]", 0, 2, NULL, "what a command does and takes", .run = run_help},
};
const uint32_t client_command_count = ARRAY_LENGTH(client_commands);

const char client_exit_statuses[] =
    "0 done, 1 internal error, 2 usage or spec error, 3 refused by a gate or too late, "
    "4 no quorum or unreachable, 5 the wait ended and it still runs, 6 stopped and needs an "
    "operator, 7 vetoed or cancelled, 8 the plan changed, 9 not authorised, 10 differences.";

const struct client_command *client_find_command(const char *words) {
    for (uint32_t i = 0; i < client_command_count; i++) {
        if (text_equal(client_commands[i].words, words)) {
            return &client_commands[i];
        }
    }
    return NULL;
}

bool client_begins_command(const char *words) {
    size_t length = strlen(words);
    for (uint32_t i = 0; i < client_command_count; i++) {
        if (text_starts_with(client_commands[i].words, words) &&
            client_commands[i].words[length] == ' ') {
            return true;
        }
    }
    return false;
}

const char *client_unknown_command(const char *words, char text[GUESS_SIZE]) {
    const char *known[ARRAY_LENGTH(client_commands)];
    for (uint32_t i = 0; i < client_command_count; i++) {
        known[i] = client_commands[i].words;
    }
    const char *nearest = guess_word(words, known, client_command_count);
    (void)snprintf(text, GUESS_SIZE, "there is no command '%.64s'%s%s%s", words,
                   nearest == NULL ? "" : "; did you mean '", nearest == NULL ? "" : nearest,
                   nearest == NULL ? "" : "'?");
    return text;
}

const struct client_option client_options[OPTION_COUNT] = {
#define OPTION(id_, section_, store, name_, value_, ...)                                           \
    {.id = OPTION_##id_,                                                                           \
     .section = SECTION_##section_,                                                                \
     .name = (name_),                                                                              \
     .value = (value_),                                                                            \
     .help = __VA_ARGS__},
#include "cli/options.def"
#undef OPTION
};

bool client_lists(const struct client_command *command, enum option_id id) {
    const enum option_id *listed = command->options;
    while (listed != NULL && *listed != OPTION_LIST_END) {
        if (*listed++ == id) {
            return true;
        }
    }
    return false;
}

bool client_is_own(const struct client_command *command, const struct client_option *option) {
    return client_lists(command, option->is_alias ? option->id - 1 : option->id);
}

bool client_takes(const struct client_command *command, const struct client_option *option) {
    return option->section == SECTION_EVERYWHERE || client_is_own(command, option);
}
