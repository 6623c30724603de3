/* The table of noctuactl's commands, and the commands that are a single request to the group. The
 * longer commands have their own files, which commands.h lists. */
#include "commands.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "base/advice.h"
#include "base/clock.h"
#include "base/text.h"
#include "views.h"

#define LATCH_WITHIN_MS 30000   /* S3 and Route 53 are asked a few questions, one after the other */
#define ANSWERS_WITHIN_MS 25000 /* a mail server takes its time */

static const char *first(const struct options *options) {
    return options->argument_count > 0 ? options->arguments[0] : NULL;
}

static const char *reason_of(const struct options *options) {
    return options->reason == NULL ? "" : options->reason;
}

static int show_status(const struct options *options) {
    const char *service = first(options);
    json_t *document = NULL;
    int status = ask_query_kept(options, service == NULL ? "status" : "service", service, true,
                                service == NULL ? view_status : view_service, &document);
    if (status == EXIT_DONE && options->check && status_needs_person(document)) {
        status = EXIT_STOPPED;
    }
    json_decref(document);
    return status;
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
        (void)fprintf(stderr, "noctuactl: status takes --wait together with -w\n");
        return EXIT_USAGE;
    }
    return options->watch ? watch_status(options) : show_status(options);
}

static int run_explain(const struct options *options) {
    return ask_query(options, "explain", first(options), true, view_explain);
}

static int run_ready(const struct options *options) {
    return ask_query(options, "ready", first(options), false, view_ready);
}

static int run_history(const struct options *options) {
    return ask_query(options, "history", first(options), true,
                     options->epoch == 0 ? view_history : view_history_of_move);
}

static int run_nodes(const struct options *options) {
    return ask_query(options, "nodes", NULL, true, view_nodes);
}

/* Without a certificate, a user can only ask for the version of this program. */
static bool lacks_certificate(const struct options *options) {
    char path[PATH_MAX];
    int length = snprintf(path, sizeof path, "%s/user.pem", options->tls);
    return length > 0 && length < (int)sizeof path && access(path, F_OK) != 0 && errno == ENOENT;
}

static void show_own_version(const struct options *options) {
    view_version(NULL, output_for_words(options));
    output_result(options, json_pack("{ss}", "client_version", NOCTUA_VERSION));
}

static int run_version(const struct options *options) {
    if (options->endpoints[0] == '\0' || lacks_certificate(options)) {
        show_own_version(options);
        return EXIT_DONE;
    }
    int status = ask_query(options, "version", NULL, true, view_version);
    if (status == EXIT_UNREACHABLE) {
        show_own_version(options);
    }
    return status;
}

static int run_failover(const struct options *options) {
    return ask_move(options, NOCTUA__MOVE_REQUEST__KIND__FAILOVER, first(options));
}

/* A failover's dry run: what it would do, and its hash for --plan-hash. */
static int run_plan(const struct options *options) {
    if (options->shell) {
        return run_plan_shell(options);
    }
    struct options dry = *options;
    dry.dry_run = true;
    return ask_move(&dry, NOCTUA__MOVE_REQUEST__KIND__FAILOVER, first(options));
}

static int run_switchover(const struct options *options) {
    return ask_move(options, NOCTUA__MOVE_REQUEST__KIND__SWITCHOVER, first(options));
}

static int run_adopt(const struct options *options) {
    return ask_move(options, NOCTUA__MOVE_REQUEST__KIND__ADOPT, first(options));
}

static int send_override(const struct options *options, Noctua__OverrideRequest__Kind kind,
                         bool end, const char *service, const char *region) {
    Noctua__OverrideRequest wanted = NOCTUA__OVERRIDE_REQUEST__INIT;
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    wanted.kind = kind;
    wanted.end = end;
    wanted.service = (char *)(service == NULL ? "" : service);
    wanted.region = (char *)region;
    wanted.for_ms = options->for_ms;
    wanted.reason = (char *)reason_of(options);
    request.body_case = NOCTUA__REQUEST__BODY_OVERRIDE;
    request.override = &wanted;
    return ask_once(options, &request);
}

static int override(const struct options *options, Noctua__OverrideRequest__Kind kind, bool end) {
    if (first(options) == NULL && !options->all) {
        (void)fprintf(stderr, "noctuactl: name a service, or --all for every one\n");
        return EXIT_USAGE;
    }
    return send_override(options, kind, end, first(options), "");
}

/* A region's maintenance: for one service, or for all services in the region. */
static int maintenance(const struct options *options, bool end) {
    const char *service = options->argument_count > 1 ? options->arguments[1] : NULL;
    return send_override(options, NOCTUA__OVERRIDE_REQUEST__KIND__MAINTENANCE, end, service,
                         first(options));
}

static int run_maintenance(const struct options *options) {
    return maintenance(options, false);
}

static int run_unmaintenance(const struct options *options) {
    return maintenance(options, true);
}

static int run_veto(const struct options *options) {
    return override(options, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, false);
}

static int run_unveto(const struct options *options) {
    return override(options, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, true);
}

static int run_pause(const struct options *options) {
    return override(options, NOCTUA__OVERRIDE_REQUEST__KIND__PAUSE, false);
}

static int run_resume(const struct options *options) {
    return override(options, NOCTUA__OVERRIDE_REQUEST__KIND__PAUSE, true);
}

static int choose(const struct options *options, Noctua__ChoiceRequest__Kind kind) {
    Noctua__ChoiceRequest wanted = NOCTUA__CHOICE_REQUEST__INIT;
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    wanted.kind = kind;
    wanted.service = (char *)first(options);
    wanted.epoch = options->epoch;
    wanted.to = (char *)(options->to == NULL ? "" : options->to);
    wanted.step = (char *)(options->step == NULL ? "" : options->step);
    wanted.reason = (char *)reason_of(options);
    request.body_case = NOCTUA__REQUEST__BODY_CHOICE;
    request.choice = &wanted;
    return ask_once(options, &request);
}

static int run_approve(const struct options *options) {
    return choose(options, NOCTUA__CHOICE_REQUEST__KIND__APPROVE);
}

static int run_reject(const struct options *options) {
    return choose(options, NOCTUA__CHOICE_REQUEST__KIND__REJECT);
}

static int run_cancel(const struct options *options) {
    return choose(options, NOCTUA__CHOICE_REQUEST__KIND__CANCEL);
}

static int run_repair(const struct options *options) {
    return ask_move(options, NOCTUA__MOVE_REQUEST__KIND__REPAIR, first(options));
}

/* What an admin has to run goes to standard output, and nothing else. */
static void view_prepared(const json_t *document, FILE *out) {
    const json_t *lines = json_object_get(document, "script");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const char *line = json_string_value(json_array_get(lines, i));
        (void)fprintf(out, "%s\n", line == NULL ? "" : line);
    }
}

static int run_dns_prepare(const struct options *options) {
    Noctua__MoveRequest wanted = NOCTUA__MOVE_REQUEST__INIT;
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    struct options patient = *options;
    if (patient.timeout_ms < LATCH_WITHIN_MS) {
        patient.timeout_ms = LATCH_WITHIN_MS;
    }
    wanted.kind = NOCTUA__MOVE_REQUEST__KIND__PREPARE;
    wanted.service = (char *)first(options);
    wanted.reason = (char *)reason_of(options);
    request.body_case = NOCTUA__REQUEST__BODY_MOVE;
    request.move = &wanted;
    return ask_shown(&patient, &request, view_prepared);
}

static int run_mongo_readmit(const struct options *options) {
    return ask_move(options, NOCTUA__MOVE_REQUEST__KIND__READMIT, first(options));
}

static int run_capacity(const struct options *options) {
    if (options->standby) {
        return ask_move(options, NOCTUA__MOVE_REQUEST__KIND__STANDBY, first(options));
    }
    if (options->to != NULL || options->reason != NULL || options->yes || options->dry_run ||
        options->wait || options->skip_count > 0 || options->plan_hash != NULL) {
        (void)fprintf(stderr, "noctuactl: capacity takes these options together with --standby\n");
        return EXIT_USAGE;
    }
    return ask_query(options, "service", first(options), true, view_capacity);
}

/* Releases one step of the open move, or the whole service. */
static int run_release(const struct options *options) {
    const char *service = first(options);
    if (options->service != NULL && service == NULL && options->step == NULL) {
        return ask_move(options, NOCTUA__MOVE_REQUEST__KIND__RELEASE, options->service);
    }
    if (service == NULL || options->step == NULL || options->service != NULL) {
        (void)fprintf(stderr,
                      "noctuactl: either SERVICE --step NAME (%s), or --service SERVICE for all of "
                      "it\n",
                      ADVICE(status, "SERVICE"));
        return EXIT_USAGE;
    }
    return choose(options, NOCTUA__CHOICE_REQUEST__KIND__RELEASE);
}

static int run_resume_automation(const struct options *options) {
    Noctua__ResumeAutomationRequest wanted = NOCTUA__RESUME_AUTOMATION_REQUEST__INIT;
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    wanted.reason = (char *)reason_of(options);
    request.body_case = NOCTUA__REQUEST__BODY_RESUME_AUTOMATION;
    request.resume_automation = &wanted;
    return ask_once(options, &request);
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
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    struct options patient = *options;
    if (!options->test) {
        (void)fprintf(stderr, "noctuactl: moves are told by themselves. To send a test message to "
                              "each receiver, add --test\n");
        return EXIT_USAGE;
    }
    if (patient.timeout_ms < ANSWERS_WITHIN_MS) {
        patient.timeout_ms = ANSWERS_WITHIN_MS;
    }
    wanted.service = (char *)(options->argument_count > 0 ? options->arguments[0] : "");
    request.body_case = NOCTUA__REQUEST__BODY_NOTIFY;
    request.notify = &wanted;
    return ask_shown(&patient, &request, view_answers);
}

/* A command's list of its own options (options.def). */
#define TAKES(...) ((const enum option_id[]){__VA_ARGS__, OPTION_LIST_END})
/* The options of every command that begins a move, and those of a move that has a single plan. */
#define MOVE_OPTIONS OPTION_REASON, OPTION_SKIP, OPTION_YES, OPTION_WAIT, OPTION_DRY_RUN
#define PLAN_OPTIONS MOVE_OPTIONS, OPTION_PLAN_HASH
#define AUTHORITY_OPTIONS OPTION_DIRECTORY, OPTION_DAYS, OPTION_FORCE

const struct client_command client_commands[] = {
    {"status", "[SERVICE]", 0, 1, TAKES(OPTION_WATCH, OPTION_WAIT, OPTION_CHECK),
     "who serves, who leads, what would happen now", run_status},
    {"explain", "SERVICE", 1, 1, TAKES(OPTION_EPOCH), "why a service moved, or why not: every gate",
     run_explain},
    {"watch", "[SERVICE]", 0, 1, TAKES(OPTION_WAIT), "events as they happen", ask_watch},
    {"history", "[SERVICE]", 0, 1, TAKES(OPTION_EPOCH, OPTION_LIMIT),
     "past moves, and the events of one move", run_history},
    {"nodes", "", 0, 0, NULL, "the group's nodes, and how far each is behind", run_nodes},
    {"nodes add", "NODE", 1, 1, TAKES(OPTION_REASON),
     "add a node; it gets a vote once it has caught up", run_nodes_add},
    {"nodes remove", "NODE", 1, 1, TAKES(OPTION_REASON, OPTION_YES), "remove a node from the group",
     run_nodes_remove},
    {"nodes replace", "OLD NEW", 2, 2, TAKES(OPTION_REASON, OPTION_WAIT),
     "add NEW, and remove OLD once NEW has a vote", run_nodes_replace},
    {"ready", "SERVICE", 1, 1, TAKES(OPTION_TO), "rehearses a failover (exit 3: it would not work)",
     run_ready},
    {"plan", "SERVICE", 1, 1, TAKES(OPTION_TO, OPTION_SKIP, OPTION_DEAD, OPTION_SHELL),
     "what a failover would do now, and the plan's hash", run_plan},
    {"failover", "SERVICE", 1, 1, TAKES(PLAN_OPTIONS, OPTION_TO, OPTION_DEAD),
     "move a service out of its region now", run_failover},
    {"switchover", "SERVICE", 1, 1, TAKES(PLAN_OPTIONS, OPTION_TO),
     "move a service while both regions are well", run_switchover},
    {"evacuate", "REGION", 1, 1, TAKES(MOVE_OPTIONS, OPTION_TO),
     "move every service out of a region, then set its maintenance", run_evacuate},
    {"capacity", "SERVICE", 1, 1, TAKES(OPTION_STANDBY, PLAN_OPTIONS, OPTION_TO),
     "what runs in each region, and what a move needs", run_capacity},
    {"run", "SERVICE [RUNBOOK]", 1, 2,
     TAKES(OPTION_REASON, OPTION_YES, OPTION_WAIT, OPTION_DRY_RUN, OPTION_SET),
     "start a runbook, or list the service's runbooks", run_run},
    {"runs", "[NUMBER]", 0, 1, TAKES(OPTION_FULL_OUTPUT, OPTION_STEP),
     "runs of runbooks: the open ones and the last", run_runs},
    {"runs approve", "NUMBER", 1, 1, TAKES(OPTION_REASON, OPTION_STEP), "approve what a run asks",
     run_runs_approve},
    {"runs retry", "NUMBER", 1, 1, TAKES(OPTION_REASON, OPTION_STEP, OPTION_DEAD),
     "try a run's failed step again", run_runs_retry},
    {"runs skip", "NUMBER", 1, 1, TAKES(OPTION_REASON, OPTION_STEP, OPTION_DEAD),
     "go on with a run's next step", run_runs_skip},
    {"runs abort", "NUMBER", 1, 1, TAKES(OPTION_REASON, OPTION_STEP), "end a run", run_runs_abort},
    {"report", "[SERVICE]", 0, 1, TAKES(OPTION_SINCE, OPTION_MOVE),
     "outages against RTO and RPO, backups, drills and runbooks", run_report},
    {"adopt", "SERVICE", 1, 1, TAKES(PLAN_OPTIONS, OPTION_TO),
     "take control of a service: add fences, move nothing", run_adopt},
    {"veto", "[SERVICE]", 0, 1, TAKES(OPTION_FOR, OPTION_REASON, OPTION_ALL), "let no move begin",
     run_veto},
    {"unveto", "[SERVICE]", 0, 1, TAKES(OPTION_REASON, OPTION_ALL), "end a veto", run_unveto},
    {"pause", "[SERVICE]", 0, 1, TAKES(OPTION_FOR, OPTION_REASON, OPTION_ALL),
     "let no move begin; an open move starts no new step", run_pause},
    {"resume", "[SERVICE]", 0, 1, TAKES(OPTION_REASON, OPTION_ALL), "end a pause", run_resume},
    {"maintenance", "REGION [SERVICE]", 1, 2, TAKES(OPTION_FOR, OPTION_REASON),
     "ignore a region's failures; move nothing there", run_maintenance},
    {"unmaintenance", "REGION [SERVICE]", 1, 2, TAKES(OPTION_REASON), "end a region's maintenance",
     run_unmaintenance},
    {"approve", "SERVICE", 1, 1, TAKES(OPTION_TO, OPTION_EPOCH, OPTION_REASON),
     "approve the move or the undo that mode advise proposes", run_approve},
    {"reject", "SERVICE", 1, 1, TAKES(OPTION_REASON), "reject the move that mode advise proposes",
     run_reject},
    {"cancel", "SERVICE", 1, 1, TAKES(OPTION_EPOCH, OPTION_REASON),
     "stop the open move between steps", run_cancel},
    {"repair", "SERVICE", 1, 1, TAKES(PLAN_OPTIONS), "write the active region's records again",
     run_repair},
    {"dns prepare", "SERVICE", 1, 1, TAKES(OPTION_REASON),
     "let a service's traffic move without Route 53's control plane; repeat until it says prepared",
     run_dns_prepare},
    {"mongo readmit", "SERVICE HOST:PORT", 2, 2, TAKES(PLAN_OPTIONS),
     "give a left-out member its vote back", run_mongo_readmit},
    {"release", "[SERVICE]", 0, 1, TAKES(OPTION_STEP, OPTION_EPOCH, OPTION_SERVICE, PLAN_OPTIONS),
     "give up a stuck step, or stop managing a service", run_release},
    {"resume-automation", "", 0, 0, TAKES(OPTION_REASON),
     "turn automation on after nodes' states differed", run_resume_automation},
    {"transfer-leader", "[NODE]", 0, 1, TAKES(OPTION_REASON),
     "make another node the leader (the most up-to-date)", run_transfer_leader},
    {"notify", "[SERVICE]", 0, 1, TAKES(OPTION_TEST),
     "send a test message to everybody who is told of moves", run_notify},
    {"spec validate", "FILE|DIR", 1, 1, NULL, "check a spec, offline", run_spec_validate},
    {"spec needs", "FILE|DIR", 1, 1, NULL,
     "the rights, secrets and hosts that every node needs for a spec, offline", run_spec_needs},
    {"spec apply", "FILE|DIR", 1, 1, TAKES(OPTION_EXPECTED, OPTION_REASON, OPTION_DRY_RUN),
     "check a spec and apply it to the group", run_spec_apply},
    {"spec get", "", 0, 0, TAKES(OPTION_REVISION), "the group's spec, as it was applied",
     run_spec_get},
    {"spec diff", "FILE|DIR", 1, 1, TAKES(OPTION_AGAINST, OPTION_REVISION),
     "what FILE would change in the group's spec", run_spec_diff},
    {"spec history", "", 0, 0, NULL, "the applied specs: when, by whom, why", run_spec_history},
    {"spec rollback", "", 0, 0, TAKES(OPTION_REVISION, OPTION_REASON, OPTION_YES, OPTION_DRY_RUN),
     "apply the previous spec (or --revision) again", run_spec_rollback},
    {"spec schema", "", 0, 0, NULL, "a JSON Schema for specs, for editors and CI", run_spec_schema},
    {"pki init", "CLUSTER", 1, 1, TAKES(AUTHORITY_OPTIONS, OPTION_IGNORE_OTHER_PKI),
     "make a certificate authority", run_pki_init},
    {"pki issue", "node|user NAME", 2, 2,
     TAKES(AUTHORITY_OPTIONS, OPTION_CLUSTER, OPTION_ROLE, OPTION_OWNER, OPTION_OUT, OPTION_NAME),
     "issue a certificate", run_pki_issue},
    {"pki revoke", "SERIAL|FILE", 1, 1,
     TAKES(OPTION_DIRECTORY, OPTION_FORCE, OPTION_IGNORE_OTHER_PKI),
     "revoke a certificate, and write crl.pem", run_pki_revoke},
    {"pki crl", "", 0, 0, TAKES(AUTHORITY_OPTIONS), "write crl.pem again, with a new expiry date",
     run_pki_crl},
    {"completion", "bash|zsh", 1, 3, NULL, "for the shell: source <(noctuactl completion bash)",
     run_completion},
    {"reference", "man|markdown|configuration", 1, 1, NULL,
     "the manual, from the same tables as this help", run_reference},
    {"version", "", 0, 0, NULL, "the version of this program and of the group", run_version},
    {"help", "[COMMAND]", 0, 2, NULL, "what a command does and takes", run_help},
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
