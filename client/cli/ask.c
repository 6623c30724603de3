/* Sends requests to the group and prints the answers: queries, commands, watches, and moves with
 * their plan and confirmation. connection.c finds a node that answers. */
#include <assert.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/advice.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "commands/commands.h"
#include "core/limits.h"
#include "settings.h"
#include "views/views.h"

char *request_text(const char *text) {
    return (char *)(text == NULL ? "" : text);
}

/* Each type of body has its own field in the Request's oneof, and the case of a oneof is the number
 * of the field that is set. */
Noctua__Request request_with(ProtobufCMessage *body) {
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    for (unsigned i = 0; i < noctua__request__descriptor.n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &noctua__request__descriptor.fields[i];
        if (field->descriptor == body->descriptor) {
            request.body_case = (Noctua__Request__BodyCase)field->id;
            request.hello = (Noctua__HelloRequest *)body; /* all bodies share one union */
        }
    }
    assert(request.body_case != NOCTUA__REQUEST__BODY__NOT_SET);
    return request;
}

/* Opens the session's connection unless it is open. */
static enum error_code session_open(struct session *session, struct error *error) {
    const struct options *options = session->options;
    if (session->connection != NULL) {
        return ERROR_OK;
    }
    if (options->settings_error != NULL) {
        *error = *options->settings_error;
        return error->code;
    }
    return connection_create(options->endpoints, options->tls, options->id, options->timeout_ms,
                             &session->connection, error);
}

/* The user may not know which settings were used, so a failure to reach the group names them. */
static int complain_of_connection(const struct options *options, const struct error *error) {
    int status = complain(error);
    if (options->settings_error == NULL && options->settings_origin != NULL) {
        prose_print(stderr, "%s", options->settings_origin);
    }
    return status;
}

void session_end(struct session *session) {
    settings_follow_group(session->options, connection_greeting(session->connection));
    connection_destroy(session->connection);
}

struct answer session_ask(struct session *session, ProtobufCMessage *body, enum asking how) {
    Noctua__Request request = request_with(body);
    struct answer answer = {.message = ""};
    struct error error = {0};
    if (session_open(session, &error) != ERROR_OK) {
        answer.status = complain_of_connection(session->options, &error);
        return answer;
    }
    if (how == ASK_NEXT_COMMAND) {
        connection_next_command(session->connection);
    }
    bool is_command = how == ASK_COMMAND || how == ASK_NEXT_COMMAND;
    if (connection_call(session->connection, &request, is_command, how == ASK_ANY_NODE,
                        &answer.reply, &error) != ERROR_OK) {
        answer.status = complain_of_connection(session->options, &error);
        const char *id = connection_id(session->connection);
        if (how == ASK_COMMAND && id[0] != '\0') {
            (void)fprintf(stderr,
                          "The command may have taken effect. To repeat it safely, add --id %s\n",
                          id);
        }
        return answer;
    }
    answer.status = (int)answer.reply->exit_code;
    answer.message = text_make_line(answer.reply->message);
    answer.document = json_loads(answer.reply->document, JSON_DECODE_ANY, NULL);
    return answer;
}

int answer_finish(struct answer *answer) {
    json_decref(answer->document);
    if (answer->reply != NULL) {
        noctua__reply__free_unpacked(answer->reply, NULL);
    }
    return answer->status;
}

json_t *answer_take_document(struct answer answer, int *ret_status) {
    json_t *document = json_incref(answer.document);
    if (document == NULL) {
        *ret_status = answer.status == EXIT_DONE ? EXIT_INTERNAL : answer.status;
    }
    if (document == NULL && answer.reply != NULL) {
        (void)fflush(stdout);
        (void)complain_with(answer.status, "%s", answer.message);
    }
    (void)answer_finish(&answer);
    return document;
}

/* Each warning begins a line, because the text before it may end with a command to copy. */
static void print_message(FILE *out, const char *head, const char *message) {
    for (const char *end; (end = strstr(message, " warning: ")) != NULL; message = end + 1) {
        prose_print(out, "%s%.*s", head, (int)(end - message), message);
        head = "";
    }
    prose_print(out, "%s%s", head, message);
}

void answer_show(const struct options *options, const struct answer *answer, view_function view) {
    json_t *document = json_incref(answer->document);
    bool failed = answer->status != EXIT_DONE;
    bool has_result = !failed || options->more_keys != NULL;
    if (document == NULL && has_result && options->output != OUTPUT_TABLE) {
        document = json_pack("{ss}", "message", answer->message);
    }
    if (document != NULL && !options->hides_document) {
        (void)json_object_update_missing(document, options->more_keys);
        output_document(options, document, view);
    }
    json_decref(document);
    if (answer->message[0] != '\0') {
        (void)fflush(stdout);
        print_message(failed ? stderr : output_for_words(options), failed ? "noctuactl: " : "",
                      answer->message);
    }
}

struct answer ask_once(const struct options *options, ProtobufCMessage *body, enum asking how) {
    struct session session = {.options = options};
    struct answer answer = session_ask(&session, body, how);
    session_end(&session);
    return answer;
}

int ask_command(const struct options *options, ProtobufCMessage *body, enum asking how,
                view_function view) {
    struct answer answer = ask_once(options, body, how);
    answer_show(options, &answer, view);
    return answer_finish(&answer);
}

struct answer ask_question(const struct options *options, const char *what, const char *service,
                           enum asking how) {
    Noctua__QueryRequest query = NOCTUA__QUERY_REQUEST__INIT;
    query.what = (char *)what;
    query.service = request_text(service);
    query.epoch = options->epoch;
    query.limit = options->limit;
    query.since_ms = options->since_ms;
    query.to = request_text(options->to);
    return ask_once(options, &query.base, how);
}

int ask_query(const struct options *options, const char *what, const char *service, enum asking how,
              view_function view) {
    struct answer answer = ask_question(options, what, service, how);
    answer_show(options, &answer, view);
    return answer_finish(&answer);
}

json_t *ask_document(struct session *session, const char *what, const char *service, uint64_t epoch,
                     int *ret_status) {
    Noctua__QueryRequest query = NOCTUA__QUERY_REQUEST__INIT;
    query.what = (char *)what;
    query.service = (char *)service;
    query.epoch = epoch;
    struct answer answer = session_ask(session, &query.base, ASK_LEADER);
    if (answer.reply != NULL && answer.status != EXIT_DONE) {
        (void)complain_with(answer.status, "%s", answer.message);
    }
    json_t *document = json_incref(answer.document);
    *ret_status = answer_finish(&answer);
    return document;
}

json_t *ask_document_once(const struct options *options, const char *what, int *ret_status) {
    struct session session = {.options = options};
    json_t *document = ask_document(&session, what, "", 0, ret_status);
    session_end(&session);
    return document;
}

int check_region(const json_t *status, const char *region) {
    const json_t *regions = json_object_get(status, "regions");
    const char *names[REGION_MAX];
    char words[GUESS_SIZE];
    uint32_t count = 0;
    for (size_t i = 0; i < json_array_size(regions) && count < REGION_MAX; i++) {
        names[count++] = field_text(json_array_get(regions, i), "name");
        if (text_equal(names[count - 1], region)) {
            return EXIT_DONE;
        }
    }
    return complain_with(EXIT_USAGE, "%s", guess_sentence("region", region, names, count, words));
}

/* --- watching --- */

struct watching {
    const struct options *options;
    uint64_t last_index;
    int status; /* the exit code of the last reply; a node may refuse or end the watch */
    bool is_of_move;
};

/* The leader tells once why a step must be tried again. `history` lists each attempt. */
static bool is_retry(const json_t *event) {
    return field_is(event, "kind", "attempt") && field_u64(event, "value") > 1;
}

static bool on_events(void *context, const Noctua__Reply *reply) {
    struct watching *watching = context;
    json_t *events = json_loads(reply->document, JSON_DECODE_ANY, NULL);
    watching->status = (int)reply->exit_code;
    if (reply->exit_code != 0) {
        (void)fflush(stdout);
        (void)fprintf(stderr, "noctuactl: %s\n", reply->message);
    }
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);
        if (watching->options->output == OUTPUT_JSON) {
            (void)json_dumpf(event, stdout, JSON_COMPACT);
            (void)fputc('\n', stdout);
        } else if (!is_retry(event)) {
            view_event(event, stdout);
        }
        watching->last_index = larger(watching->last_index, field_u64(event, "index"));
    }
    (void)fflush(stdout);
    json_decref(events);
    /* A plain watch exists only for its output, so it ends when the output fails. */
    return watching->is_of_move || ferror(stdout) == 0;
}

static void resume_events(void *context, Noctua__Request *request) {
    const struct watching *watching = context;
    request->watch->from_index = larger(request->watch->from_index, watching->last_index);
}

/* Prints events until the series ends. *ret_status gets the exit code of the last reply. */
static enum error_code watch(struct session *session, const char *service, uint64_t epoch,
                             uint64_t from_index, int *ret_status, struct error *error) {
    Noctua__WatchRequest wanted = NOCTUA__WATCH_REQUEST__INIT;
    Noctua__Request request = request_with(&wanted.base);
    struct watching watching = {session->options, from_index, EXIT_DONE, epoch != 0};
    wanted.from_index = from_index;
    wanted.service = request_text(service);
    wanted.epoch = epoch;
    enum error_code code = session_open(session, error);
    if (code == ERROR_OK) {
        code = connection_watch(session->connection, &request, session->options->wait_ms, on_events,
                                resume_events, &watching, error);
    }
    *ret_status = watching.status;
    return code;
}

int ask_watch(const struct options *options) {
    struct session session = {.options = options};
    struct error error = {0};
    int status;
    enum error_code code =
        watch(&session, options->arguments[0], options->epoch, 0, &status, &error);
    if (code != ERROR_OK) {
        status =
            code == ERROR_TIMEOUT ? EXIT_STILL_RUNNING : complain_of_connection(options, &error);
    }
    session_end(&session);
    return status;
}

/* --- moves --- */

static int exit_of_result(const char *result) {
    if (text_equal(result, "done") || text_equal(result, "released")) {
        return EXIT_DONE;
    }
    return text_equal(result, "cancelled") || text_equal(result, "lapsed") ? EXIT_CANCELLED
                                                                           : EXIT_STOPPED;
}

/* Prints how the move with this epoch ended, and returns the exit code for that result. The history
 * is asked, because a later move may already be open. */
static int result_of_epoch(struct session *session, const char *service, uint64_t epoch) {
    int status = EXIT_INTERNAL;
    json_t *document = ask_document(session, "history", service, epoch, &status);
    if (document == NULL || status != EXIT_DONE) {
        json_decref(document);
        return status;
    }
    const json_t *moves = json_object_get(document, "moves");
    status = EXIT_STILL_RUNNING;
    for (size_t i = 0; i < json_array_size(moves); i++) {
        const json_t *move = json_array_get(moves, i);
        if (field_u64(move, "epoch") == epoch) {
            const char *ending = field_text(move, "ending_text");
            if (session->options->output == OUTPUT_TABLE) {
                (void)printf("epoch %" PRIu64 " %s in %s\n", epoch, view_result(move),
                             DURATION_TEXT(move, "took_ms"));
            }
            if (ending[0] != '\0') {
                (void)fflush(stdout);
                prose_print(stderr, "noctuactl: %s. See: %s", ending, ADVICE(status, service));
            }
            status = exit_of_result(field_text(move, "result"));
        }
    }
    json_decref(document);
    return status;
}

/* A repair that takes over the raising of capacity from a move stays open after its own steps are
 * done, and so may an adoption after a recovery. Tell the user so. */
static void tell_what_goes_on(const struct options *options, const json_t *document,
                              const char *service, uint64_t epoch) {
    const json_t *execution = json_object_get(document, "execution");
    if (options->output != OUTPUT_TABLE || field_u64(execution, "epoch") != epoch) {
        return;
    }
    if (field_true(execution, "only_raises")) {
        (void)printf("Noctua continues to raise the copies: %s\n", ADVICE(capacity, service));
    }
    if (field_true(execution, "owes_fences")) {
        (void)printf("Noctua continues to write the fences that keep the lost group out: %s\n",
                     ADVICE(status, service));
    }
}

#define ANSWERS_WITHIN_MS 10000
#define ANSWERS_EVERY_MS 250

/* The leader checks the name servers as soon as a move has ended. Wait a short time for the result,
 * and print it. The result doesn't change the exit code. */
static void tell_what_follows(struct session *session, const char *service, uint64_t epoch) {
    uint64_t end_ms = clock_boottime_ms(&clock_system) + ANSWERS_WITHIN_MS;
    for (bool waits = true; waits;) {
        int status;
        json_t *document = ask_document(session, "service", service, 0, &status);
        const json_t *answers = json_object_get(document, "dns_answers");
        const char *result = field_text(answers, "result");
        bool counts = json_is_object(answers) && field_u64(document, "epoch") == epoch;
        waits =
            counts && text_equal(result, "pending") && clock_boottime_ms(&clock_system) < end_ms;
        if (waits) {
            (void)usleep(ANSWERS_EVERY_MS * 1000);
        } else if (counts) {
            prose_print(output_for_words(session->options), "%sDNS: %s",
                        text_equal(result, "elsewhere") ? "WARNING: " : "",
                        field_text(answers, "text"));
        }
        if (!waits) {
            tell_what_goes_on(session->options, document, service, epoch);
        }
        json_decref(document);
    }
}

static void tell_result_of_try(struct session *session, const char *service, uint64_t epoch) {
    int status;
    json_t *document = ask_document(session, "service", service, 0, &status);
    view_tries(document, epoch, output_for_words(session->options));
    json_decref(document);
}

static int wait_for_move(struct session *session, const char *service, uint64_t epoch,
                         uint64_t index) {
    struct error error = {0};
    int ended; /* not used: the history has the move's result */
    enum error_code code =
        watch(session, service, epoch, index == 0 ? 0 : index - 1, &ended, &error);
    if (code == ERROR_TIMEOUT) {
        (void)fprintf(stderr, "still running; %s shows how far it is\n", ADVICE(status, service));
        return EXIT_STILL_RUNNING;
    }
    if (code != ERROR_OK) {
        return complain(&error);
    }
    int status = result_of_epoch(session, service, epoch);
    if (session->options->tries) {
        tell_result_of_try(session, service, epoch);
    } else if (status == EXIT_DONE) {
        tell_what_follows(session, service, epoch);
    }
    return status;
}

bool ask_to_type(const struct options *options, const char *word, const char *purpose) {
    char line[NAME_MAX + 2];
    FILE *out = output_for_words(options);
    (void)fflush(stdout);
    (void)fprintf(out, "Type '%s' to %s: ", word, purpose);
    (void)fflush(out);
    bool typed = fgets(line, sizeof line, stdin) != NULL;
    if (typed) {
        line[strcspn(line, "\r\n")] = '\0';
    } else {
        (void)fputc('\n', out);
    }
    if (!typed || !text_equal(line, word)) {
        (void)fflush(stdout);
        (void)fprintf(stderr, "noctuactl: nothing was done\n");
        return false;
    }
    return true;
}

int ask_whether_allowed(const struct options *options, const json_t *document, int status) {
    const char *may_not = field_text(document, "may_not");
    if (status != EXIT_DONE || may_not[0] == '\0' || options->dry_run) {
        return status;
    }
    (void)fflush(stdout);
    return complain_with(EXIT_NOT_AUTHORISED, "%s", may_not);
}

/* Shows the plan and the gates of a dry run. Returns EXIT_DONE if the move could begin. */
static int show_plan(const struct options *options, const struct answer *plan) {
    bool quiet = plan->status == EXIT_DONE && options->yes && !options->dry_run &&
                 options->output != OUTPUT_TABLE;
    if (quiet) {
        view_warnings(plan->document, stderr);
    } else {
        bool explains = json_object_get(plan->document, "headline") != NULL;
        answer_show(options, plan, explains ? view_explain : view_plan);
    }
    return ask_whether_allowed(options, plan->document, plan->status);
}

/* The group begins the move only if its plan is still the one that was shown, or the one that
 * --plan-hash names. */
static int begin_move(struct session *session, Noctua__MoveRequest move, const json_t *plan) {
    const struct options *options = session->options;
    move.dry_run = false;
    if (options->plan_hash == NULL) {
        move.plan_hash = request_text(field_text(plan, "plan"));
    }
    struct answer answer = session_ask(session, &move.base, ASK_COMMAND);
    answer_show(options, &answer, answer.status == EXIT_REFUSED ? view_explain : NULL);
    if (answer.reply != NULL && answer.status == EXIT_DONE && options->wait) {
        uint64_t epoch = field_u64(json_object_get(plan, "epoch"), "new");
        answer.status = wait_for_move(session, move.service, epoch, answer.reply->index);
    }
    return answer_finish(&answer);
}

int ask_move(const struct options *options, Noctua__MoveRequest__Kind kind, const char *service) {
    struct session session = {.options = options};
    Noctua__MoveRequest move = NOCTUA__MOVE_REQUEST__INIT;
    move.kind = kind;
    move.service = (char *)service;
    move.to = request_text(options->to);
    move.reason = request_text(options->reason);
    move.takes_back = options->takes_back;
    move.member = request_text(options->arguments[1]); /* only `mongo readmit` has this argument */
    move.n_dead = options->dead_count;
    move.dead = (char **)options->dead;
    move.n_skip = options->skip_count;
    move.skip = (char **)options->skip;
    move.plan_hash = request_text(options->plan_hash);
    move.dry_run = true;
    struct answer plan = session_ask(&session, &move.base, ASK_LEADER);
    int status = show_plan(options, &plan);
    if (status == EXIT_DONE && !options->dry_run) {
        bool goes = options->yes || ask_to_type(options, service, "go");
        status = goes ? begin_move(&session, move, plan.document) : EXIT_CANCELLED;
    }
    (void)answer_finish(&plan);
    session_end(&session);
    return status;
}
