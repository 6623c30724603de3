/* Asking the group: questions, commands, moves with their plan and confirmation, and watching. */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/advice.h"
#include "base/clock.h"
#include "base/text.h"
#include "commands.h"
#include "views.h"

#define REWORDED_SIZE 768

int complain(const struct error *error) {
    (void)fprintf(stderr, "noctuactl: %s\n", error->message);
    switch (error->code) {
    case ERROR_INVALID:
    case ERROR_NOT_FOUND:
    case ERROR_EXISTS:
        return EXIT_USAGE;
    case ERROR_DENIED:
        return EXIT_NOT_AUTHORISED;
    case ERROR_NOT_LEADER:
    case ERROR_UNAVAILABLE:
    case ERROR_TIMEOUT:
    case ERROR_UNKNOWN:
        return EXIT_UNREACHABLE;
    default:
        return EXIT_INTERNAL;
    }
}

struct connection *ask_connect(const struct options *options, int *ret_exit) {
    struct connection *connection = NULL;
    struct error error = {ERROR_OK, ""};
    if (connection_create(options->endpoints, options->tls, options->id, options->timeout_ms,
                          &connection, &error) != ERROR_OK) {
        *ret_exit = complain(&error);
        return NULL;
    }
    return connection;
}

/* Prints a reply's document as asked for; without a view of its own, its sentence. */
static void show(const struct options *options, const Noctua__Reply *reply, view_function view) {
    json_error_t problem;
    json_t *document =
        reply->document[0] == '\0' ? NULL : json_loads(reply->document, JSON_DECODE_ANY, &problem);
    if (document == NULL && reply->exit_code == 0 && options->output != OUTPUT_TABLE) {
        document = json_pack("{ss}", "message", reply->message);
    }
    if (document != NULL && !options->hides_document) {
        (void)json_object_update_missing(document, options->more_keys);
        output_document(options, document, view);
    }
    json_decref(document);
    if (reply->message[0] != '\0') {
        FILE *to = reply->exit_code != 0 ? stderr : output_for_words(options);
        (void)fflush(stdout);
        (void)fprintf(to, "%s%s\n", reply->exit_code != 0 ? "noctuactl: " : "",
                      text_make_line(reply->message));
    }
}

/* A command without an answer may have taken effect: say how to repeat it safely. */
static int complain_of_command(const struct connection *connection, const struct error *error) {
    int status = complain(error);
    if (connection_id(connection)[0] != '\0') {
        (void)fprintf(stderr,
                      "The command may have taken effect. To repeat it safely, add --id %s\n",
                      connection_id(connection));
    }
    return status;
}

/* One request on a connection of its own. Returns the exit code. Without an answer, *ret_reply is
 * NULL and the reason has been printed. */
static int call_once(const struct options *options, Noctua__Request *request, bool is_command,
                     bool stale, Noctua__Reply **ret_reply) {
    int status = EXIT_INTERNAL;
    struct connection *connection = ask_connect(options, &status);
    struct error error = {ERROR_OK, ""};
    *ret_reply = NULL;
    if (connection == NULL) {
        return status;
    }
    if (connection_call(connection, request, is_command, stale, ret_reply, &error) != ERROR_OK) {
        status = is_command ? complain_of_command(connection, &error) : complain(&error);
    } else {
        status = (int)(*ret_reply)->exit_code;
    }
    connection_destroy(connection);
    return status;
}

int ask_for(const struct options *options, Noctua__Request *request, bool stale,
            Noctua__Reply **ret_reply) {
    return call_once(options, request, false, stale, ret_reply);
}

int ask_query(const struct options *options, const char *what, const char *service, bool stale,
              view_function view) {
    return ask_query_kept(options, what, service, stale, view, NULL);
}

int ask_query_kept(const struct options *options, const char *what, const char *service, bool stale,
                   view_function view, json_t **ret_document) {
    Noctua__QueryRequest query = NOCTUA__QUERY_REQUEST__INIT;
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    Noctua__Reply *reply = NULL;
    query.what = (char *)what;
    query.service = (char *)(service == NULL ? "" : service);
    query.epoch = options->epoch;
    query.limit = options->limit;
    query.since_ms = options->since_ms;
    query.to = (char *)(options->to == NULL ? "" : options->to);
    request.body_case = NOCTUA__REQUEST__BODY_QUERY;
    request.query = &query;
    int status = ask_for(options, &request, stale, &reply);
    if (reply != NULL) {
        show(options, reply, view);
        if (ret_document != NULL) {
            *ret_document = json_loads(reply->document, 0, NULL);
        }
        noctua__reply__free_unpacked(reply, NULL);
    }
    return status;
}

int ask_command(const struct options *options, struct connection *connection,
                Noctua__Request *request, view_function refused, uint64_t *ret_index) {
    Noctua__Reply *reply = NULL;
    struct error error = {ERROR_OK, ""};
    if (connection_call(connection, request, true, false, &reply, &error) != ERROR_OK) {
        return complain_of_command(connection, &error);
    }
    show(options, reply, reply->exit_code == EXIT_REFUSED ? refused : NULL);
    int status = (int)reply->exit_code;
    if (ret_index != NULL) {
        *ret_index = reply->index;
    }
    noctua__reply__free_unpacked(reply, NULL);
    return status;
}

int ask_once(const struct options *options, Noctua__Request *request) {
    return ask_reworded(options, request, NULL);
}

int ask_reworded(const struct options *options, Noctua__Request *request,
                 bool (*reword)(const Noctua__Reply *reply, char *words, size_t size)) {
    Noctua__Reply *reply = NULL;
    int status = call_once(options, request, true, false, &reply);
    if (reply != NULL) {
        char words[REWORDED_SIZE];
        Noctua__Reply shown = *reply;
        if (reword != NULL && reword(reply, words, sizeof words)) {
            shown.message = words;
        }
        show(options, &shown, NULL);
        noctua__reply__free_unpacked(reply, NULL);
    }
    return status;
}

int ask_shown(const struct options *options, Noctua__Request *request, view_function view) {
    int status = EXIT_INTERNAL;
    struct connection *connection = ask_connect(options, &status);
    Noctua__Reply *reply = NULL;
    struct error error = {ERROR_OK, ""};
    if (connection == NULL) {
        return status;
    }
    if (connection_call(connection, request, true, false, &reply, &error) != ERROR_OK) {
        status = complain(&error);
    } else {
        show(options, reply, view);
        status = (int)reply->exit_code;
        noctua__reply__free_unpacked(reply, NULL);
    }
    connection_destroy(connection);
    return status;
}

json_t *ask_on(struct connection *connection, const char *what, const char *service, uint64_t epoch,
               int *ret_status) {
    Noctua__QueryRequest query = NOCTUA__QUERY_REQUEST__INIT;
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    Noctua__Reply *reply = NULL;
    struct error error = {ERROR_OK, ""};
    json_error_t problem;
    query.what = (char *)what;
    query.service = (char *)service;
    query.epoch = epoch;
    request.body_case = NOCTUA__REQUEST__BODY_QUERY;
    request.query = &query;
    if (connection_call(connection, &request, false, false, &reply, &error) != ERROR_OK) {
        *ret_status = complain(&error);
        return NULL;
    }
    *ret_status = (int)reply->exit_code;
    if (reply->exit_code != 0) {
        (void)fprintf(stderr, "noctuactl: %s\n", text_make_line(reply->message));
    }
    json_t *document = json_loads(reply->document, JSON_DECODE_ANY, &problem);
    noctua__reply__free_unpacked(reply, NULL);
    return document;
}

int ask_document(const struct options *options, const char *what, json_t **ret_document) {
    int status = EXIT_INTERNAL;
    struct connection *connection = ask_connect(options, &status);
    *ret_document = connection == NULL ? NULL : ask_on(connection, what, "", 0, &status);
    connection_destroy(connection);
    return status;
}

/* --- watching --- */

struct watching {
    const struct options *options;
    uint64_t last_index;
    int status; /* of the last reply: a node may refuse, or end it */
    bool is_of_move;
};

static bool on_events(void *context, const Noctua__Reply *reply) {
    struct watching *watching = context;
    json_error_t problem;
    json_t *events = json_loads(reply->document, JSON_DECODE_ANY, &problem);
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
        } else {
            view_event(event, stdout);
        }
        if (field_u64(event, "index") > watching->last_index) {
            watching->last_index = field_u64(event, "index");
        }
    }
    (void)fflush(stdout);
    json_decref(events);
    return watching->is_of_move || ferror(stdout) == 0; /* else the output is all that it is for */
}

static void resume_events(void *context, Noctua__Request *request) {
    const struct watching *watching = context;
    if (watching->last_index > request->watch->from_index) {
        request->watch->from_index = watching->last_index;
    }
}

/* *ret_status: the exit code with which the series ended. */
static enum error_code watch(const struct options *options, struct connection *connection,
                             const char *service, uint64_t epoch, uint64_t from_index,
                             int *ret_status, struct error *error) {
    Noctua__WatchRequest wanted = NOCTUA__WATCH_REQUEST__INIT;
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    struct watching watching = {options, from_index, EXIT_DONE, epoch != 0};
    wanted.from_index = from_index;
    wanted.service = (char *)service;
    wanted.epoch = epoch;
    request.body_case = NOCTUA__REQUEST__BODY_WATCH;
    request.watch = &wanted;
    enum error_code code = connection_watch(connection, &request, options->wait_ms, on_events,
                                            resume_events, &watching, error);
    *ret_status = watching.status;
    return code;
}

int ask_watch(const struct options *options) {
    int status = EXIT_INTERNAL;
    struct connection *connection = ask_connect(options, &status);
    if (connection == NULL) {
        return status;
    }
    struct error error = {ERROR_OK, ""};
    const char *service = options->argument_count > 0 ? options->arguments[0] : "";
    enum error_code code = watch(options, connection, service, options->epoch, 0, &status, &error);
    if (code != ERROR_OK) {
        status = code == ERROR_TIMEOUT ? EXIT_STILL_RUNNING : complain(&error);
    }
    connection_destroy(connection);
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

/* How the move of that epoch ended, by history (a later one may be open already). */
static int result_of_epoch(const struct options *options, struct connection *connection,
                           const char *service, uint64_t epoch) {
    int status = EXIT_INTERNAL;
    json_t *document = ask_on(connection, "history", service, epoch, &status);
    if (document == NULL || status != EXIT_DONE) {
        json_decref(document);
        return status;
    }
    const json_t *moves = json_object_get(document, "moves");
    status = EXIT_STILL_RUNNING;
    for (size_t i = 0; i < json_array_size(moves); i++) {
        const json_t *move = json_array_get(moves, i);
        if (field_u64(move, "epoch") == epoch) {
            char took[CELL_SIZE];
            const char *ending = field_text(move, "ending_text");
            if (options->output == OUTPUT_TABLE) {
                (void)printf("epoch %" PRIu64 " %s in %s\n", epoch, view_result(move),
                             cell_duration(json_object_get(move, "took_ms"), took));
            }
            if (ending[0] != '\0') {
                (void)fflush(stdout);
                (void)fprintf(stderr, "noctuactl: %s. See: %s\n", ending, ADVICE(status, service));
            }
            status = exit_of_result(field_text(move, "result"));
        }
    }
    json_decref(document);
    return status;
}

/* A repair that continues a move's raise stays open when its own steps are done. */
static void tell_of_raise(const struct options *options, const json_t *document,
                          const char *service, uint64_t epoch) {
    const json_t *execution = json_object_get(document, "execution");
    if (options->output == OUTPUT_TABLE && field_u64(execution, "epoch") == epoch &&
        field_true(execution, "only_raises")) {
        (void)printf("Noctua continues to raise the copies: %s\n", ADVICE(capacity, service));
    }
}

#define ANSWERS_WITHIN_MS 10000
#define ANSWERS_EVERY_MS 250

/* The leader asks the name servers as soon as a move has ended. Their answer changes no exit
 * status.
 */
static void tell_what_follows(const struct options *options, struct connection *connection,
                              const char *service, uint64_t epoch) {
    uint64_t end_ms = clock_boottime_ms(&clock_system) + ANSWERS_WITHIN_MS;
    for (bool waits = true; waits;) {
        int status;
        json_t *document = ask_on(connection, "service", service, 0, &status);
        const json_t *answers = json_object_get(document, "dns_answers");
        const char *result = field_text(answers, "result");
        bool counts = json_is_object(answers) && field_u64(document, "epoch") == epoch;
        waits =
            counts && text_equal(result, "pending") && clock_boottime_ms(&clock_system) < end_ms;
        if (waits) {
            (void)usleep(ANSWERS_EVERY_MS * 1000);
        } else if (counts) {
            (void)fprintf(output_for_words(options), "%sDNS: %s\n",
                          text_equal(result, "elsewhere") ? "WARNING: " : "",
                          field_text(answers, "text"));
        }
        if (!waits) {
            tell_of_raise(options, document, service, epoch);
        }
        json_decref(document);
    }
}

static int wait_for_move(const struct options *options, struct connection *connection,
                         const char *service, uint64_t epoch, uint64_t index) {
    struct error error = {ERROR_OK, ""};
    int ended; /* however the events end, history has the result */
    enum error_code code =
        watch(options, connection, service, epoch, index == 0 ? 0 : index - 1, &ended, &error);
    if (code == ERROR_TIMEOUT) {
        (void)fprintf(stderr, "still running; %s shows how far it is\n", ADVICE(status, service));
        return EXIT_STILL_RUNNING;
    }
    if (code != ERROR_OK) {
        return complain(&error);
    }
    int status = result_of_epoch(options, connection, service, epoch);
    if (status == EXIT_DONE) {
        tell_what_follows(options, connection, service, epoch);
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
        line[strcspn(line, "\n")] = '\0';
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
    (void)fprintf(stderr, "noctuactl: %s\n", may_not);
    return EXIT_NOT_AUTHORISED;
}

struct shown_plan {
    char hash[16];
    uint64_t epoch;
};

/* The dry run: plan and gates as they are now. Returns an exit code; 0: it could go. */
static int show_plan(const struct options *options, struct connection *connection,
                     Noctua__Request *request, struct shown_plan *ret) {
    Noctua__Reply *reply = NULL;
    struct error error = {ERROR_OK, ""};
    request->move->dry_run = true;
    if (connection_call(connection, request, false, false, &reply, &error) != ERROR_OK) {
        return complain(&error);
    }
    int status = (int)reply->exit_code;
    json_error_t problem;
    json_t *document = json_loads(reply->document, JSON_DECODE_ANY, &problem);
    (void)TEXT_COPY(ret->hash, field_text(document, "plan"));
    ret->epoch = field_u64(json_object_get(document, "epoch"), "new");
    bool quiet =
        status == 0 && options->yes && !options->dry_run && options->output != OUTPUT_TABLE;
    if (!quiet) {
        bool explains = json_object_get(document, "headline") != NULL;
        show(options, reply, explains ? view_explain : view_plan);
    }
    status = ask_whether_allowed(options, document, status);
    json_decref(document);
    noctua__reply__free_unpacked(reply, NULL);
    request->move->dry_run = false;
    return status;
}

static int go(const struct options *options, struct connection *connection,
              Noctua__Request *request, const struct shown_plan *plan) {
    uint64_t index = 0;
    /* Only the plan that was shown, or the one that --plan-hash names. */
    request->move->plan_hash =
        (char *)(options->plan_hash != NULL ? options->plan_hash : plan->hash);
    int status = ask_command(options, connection, request, view_explain, &index);
    if (status != EXIT_DONE || !options->wait) {
        return status;
    }
    return wait_for_move(options, connection, request->move->service, plan->epoch, index);
}

int ask_move(const struct options *options, Noctua__MoveRequest__Kind kind, const char *service) {
    int status = EXIT_INTERNAL;
    struct connection *connection = ask_connect(options, &status);
    if (connection == NULL) {
        return status;
    }
    Noctua__MoveRequest move = NOCTUA__MOVE_REQUEST__INIT;
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    struct shown_plan plan = {"", 0};
    move.kind = kind;
    move.service = (char *)service;
    move.to = (char *)(options->to == NULL ? "" : options->to);
    move.reason = (char *)(options->reason == NULL ? "" : options->reason);
    bool readmits = kind == NOCTUA__MOVE_REQUEST__KIND__READMIT;
    move.member = (char *)(readmits ? options->arguments[1] : "");
    move.n_dead = options->dead_count;
    move.dead = (char **)options->dead;
    move.n_skip = options->skip_count;
    move.skip = (char **)options->skip;
    move.plan_hash = (char *)(options->plan_hash == NULL ? "" : options->plan_hash);
    request.body_case = NOCTUA__REQUEST__BODY_MOVE;
    request.move = &move;
    status = show_plan(options, connection, &request, &plan);
    if (status == EXIT_DONE && !options->dry_run) {
        status = options->yes || ask_to_type(options, service, "go")
                     ? go(options, connection, &request, &plan)
                     : EXIT_CANCELLED;
    }
    connection_destroy(connection);
    return status;
}
