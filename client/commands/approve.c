/* `approve --from REGION` approves the failovers, redirections and undos that lead out of that
 * region. It lists those moves, asks for confirmation once, and then sends each service's ordinary
 * approval. So the group checks each service's gates (the safety conditions of a move) and the
 * user's rights as usual. The command keeps no state: if it is run again, it finds the services
 * that still wait. */
#include <stdio.h>

#include "base/advice.h"
#include "base/clock.h"
#include "base/text.h"
#include "commands.h"
#include "core/limits.h"
#include "views/views.h"

/* The maximum age of the leader's `status` document when an approval is sent. An approval overrules
 * an earlier rejection of the move. With an older document, this command could miss that another
 * operator has just rejected the move, and overrule that operator. */
#define STATUS_FRESH_MS 1000
#define NAMES_SIZE (SERVICE_MAX * (NAME_SIZE + 2))

static const struct column columns[] = {
    {"SERVICE", "name", as_text},
    {"TO", "to", as_text},
    {"LAG", "lag_ms", as_duration},
    {0},
};

/* Returns the rows {name, to, epoch, lag_ms, may_not} of the services that wait for approval to
 * leave `region`, or NULL if `status` lists none. `may_not`, if set, says why this user isn't
 * allowed to approve the move. */
static json_t *waiting_in(const json_t *status, const char *region) {
    return json_object_get(rows_find(json_object_get(status, "approvals"), "region", region),
                           "services");
}

static bool is_forbidden(const json_t *row) {
    return field_text(row, "may_not")[0] != '\0';
}

/* Builds the command's output document: {region, services [{name, to, epoch, lag_ms, may_not,
 * result, message}], left_out [name]}. `result` is "waits", "approved", "moved", "changed",
 * "refused" or "unknown". `left_out` lists the services that need urgent attention because of the
 * region, but have no move out of it that waits for approval. The key `elsewhere` lists the
 * commands that approve the moves out of other regions. */
static json_t *list_services(const json_t *status, const char *region) {
    json_t *services = json_array();
    json_t *left_out = json_array();
    json_t *seen = json_object();
    size_t i;
    json_t *row;
    json_array_foreach(waiting_in(status, region), i, row) {
        json_t *copy = json_pack("{s:s, s:O?}", "result", is_forbidden(row) ? "refused" : "waits",
                                 "message", json_object_get(row, "may_not"));
        (void)json_object_update_missing(copy, row);
        (void)json_array_append_new(services, copy);
        (void)json_object_set_new(seen, field_text(row, "name"), json_true());
    }
    json_array_foreach(json_object_get(status, "concerns"), i, row) {
        const char *name = field_text(row, "service");
        if (field_is(row, "region", region) && field_is(row, "level", "now") &&
            json_object_get(seen, name) == NULL) {
            (void)json_array_append_new(left_out, json_string(name));
            (void)json_object_set_new(seen, name, json_true());
        }
    }
    json_decref(seen);
    json_t *elsewhere = json_array();
    json_array_foreach(json_object_get(status, "approvals"), i, row) {
        if (!field_is(row, "region", region)) {
            (void)json_array_append(elsewhere, json_object_get(row, "command"));
        }
    }
    return json_pack("{s:s, s:o, s:o, s:o}", "region", region, "services", services, "left_out",
                     left_out, "elsewhere", elsewhere);
}

/* Returns the document's services that the user may approve. */
static json_t *own_services(const json_t *document) {
    json_t *rows = json_array();
    size_t i;
    json_t *row;
    json_array_foreach(json_object_get(document, "services"), i, row) {
        if (!is_forbidden(row)) {
            (void)json_array_append(rows, row);
        }
    }
    return rows;
}

static void append_name(char names[NAMES_SIZE], const json_t *row) {
    (void)text_append(names, NAMES_SIZE, "%s%s", names[0] == '\0' ? "" : ", ",
                      field_text(row, "name"));
}

static void say_left_out(const json_t *document, FILE *out) {
    const json_t *others = json_object_get(document, "left_out");
    const char *why = NULL;
    char names[NAMES_SIZE] = "";
    size_t i;
    const json_t *row;
    json_array_foreach(json_object_get(document, "services"), i, row) {
        if (is_forbidden(row)) {
            why = why != NULL ? why : field_text(row, "may_not");
            append_name(names, row);
        }
    }
    if (why != NULL) {
        prose_print(out, "Left out, because you may not approve them: %s. For example, %s", names,
                    why);
    }
    if (json_array_size(others) > 0) {
        prose_print(out, "Left out, because no failover waits for approval: %s. See: %s",
                    join_lines(others, ", ", names, sizeof names), ADVICE(status));
    }
    json_array_foreach(json_object_get(document, "elsewhere"), i, row) {
        prose_print(out, "Moves out of another region wait for approval: %s",
                    line_of((json_t *)row));
    }
}

static void view_waiting(const json_t *document, FILE *out) {
    json_t *own = own_services(document);
    if (json_array_size(json_object_get(document, "services")) == 0) {
        prose_print(out, "No service waits for approval to leave %s.",
                    field_text(document, "region"));
    } else if (json_array_size(own) > 0) {
        struct table table = table_with_columns(columns);
        table_add_array(&table, columns, own, document);
        table_show(table, out);
    }
    json_decref(own);
    say_left_out(document, out);
}

static void set_result(const struct options *options, json_t *row, const char *result,
                       const char *message) {
    (void)json_object_set_new(row, "result", json_string(result));
    (void)json_object_set_new(row, "message", json_string(message));
    if (options->output == OUTPUT_TABLE) {
        (void)printf("%s: %s\n", field_text(row, "name"), message);
        (void)fflush(stdout);
    }
}

/* Approves the move in `row`, which the user has confirmed, but only if the more recent `status`
 * still proposes the same move. Without that check, the approval could overrule a colleague who has
 * just rejected the move. Returns an exit code. */
static int approve(struct session *session, json_t *row, const json_t *status) {
    const struct options *options = session->options;
    const char *name = field_text(row, "name");
    const json_t *service = rows_find(json_object_get(status, "services"), "name", name);
    const json_t *move = json_object_get(service, "move");
    const json_t *proposed = rows_find(waiting_in(status, options->from), "name", name);
    if (field_u64(move, "epoch") == field_u64(row, "epoch") &&
        field_is(move, "to", field_text(row, "to")) && proposed == NULL) {
        set_result(options, row, "moved", "its move has begun meanwhile");
        return EXIT_DONE;
    }
    if (field_u64(proposed, "epoch") != field_u64(row, "epoch") ||
        !field_is(proposed, "to", field_text(row, "to"))) {
        set_result(options, row, "changed", "NOT approved: this move is no longer proposed");
        return EXIT_PLAN_CHANGED;
    }
    Noctua__ChoiceRequest wanted = NOCTUA__CHOICE_REQUEST__INIT;
    wanted.kind = NOCTUA__CHOICE_REQUEST__KIND__APPROVE;
    wanted.service = request_text(name);
    wanted.epoch = field_u64(row, "epoch");
    wanted.to = request_text(field_text(row, "to"));
    wanted.reason = request_text(options->reason);
    struct answer answer = session_ask(session, &wanted.base, ASK_NEXT_COMMAND);
    if (answer.reply == NULL || answer.status == EXIT_UNREACHABLE) {
        set_result(options, row, "unknown", "the group didn't confirm the approval");
    } else if (answer.status == EXIT_DONE) {
        set_result(options, row, "approved", answer.message);
    } else {
        char message[CELL_TEXT_SIZE];
        (void)snprintf(message, sizeof message, "NOT approved: %s", answer.message);
        set_result(options, row, "refused", text_clean(message));
    }
    return answer_finish(&answer);
}

/* The state that approve_all keeps while it approves one service after another. `status` is the
 * leader's latest status document, which was requested at `asked_ms`. */
struct approving {
    json_t *status;
    uint64_t asked_ms;
    int silence; /* EXIT_DONE, or the exit code of a request that the group didn't answer */
};

/* Approves the failover of the service in `row`, after fetching `status` again if the last copy is
 * too old. Sends nothing if the group has failed to answer an earlier request. Returns an exit
 * code. */
static int approve_next(struct session *session, struct approving *approving, json_t *row) {
    uint64_t now_ms = clock_boottime_ms(&clock_system);
    if (is_forbidden(row)) {
        return EXIT_NOT_AUTHORISED;
    }
    if (approving->silence == EXIT_DONE &&
        (approving->status == NULL || now_ms - approving->asked_ms >= STATUS_FRESH_MS)) {
        json_decref(approving->status);
        approving->status = ask_document(session, "status", "", 0, &approving->silence);
        approving->asked_ms = now_ms;
    }
    if (approving->silence != EXIT_DONE) {
        return approving->silence;
    }
    int code = approve(session, row, approving->status);
    approving->silence = field_is(row, "result", "unknown") ? code : EXIT_DONE;
    return code;
}

/* Approves each service in the document. If one approval is refused, the others are still sent. If
 * the group stops answering, no more are sent. Returns the exit code of the last failure, or
 * EXIT_DONE. */
static int approve_all(struct session *session, const json_t *document) {
    const json_t *rows = json_object_get(document, "services");
    struct approving approving = {.silence = EXIT_DONE};
    char failed[NAMES_SIZE] = "";
    size_t done = 0;
    int result = EXIT_DONE;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        int code = approve_next(session, &approving, row);
        if (code == EXIT_DONE) {
            done++;
        } else {
            result = approving.silence != EXIT_DONE ? approving.silence : code;
            append_name(failed, row);
        }
    }
    json_decref(approving.status);
    FILE *out = output_for_words(session->options);
    output_document(session->options, document, NULL);
    prose_print(out, "Approved: %zu of %zu.%s%s", done, json_array_size(rows),
                done > 0 ? " To follow the moves: " : "", done > 0 ? ADVICE(watch) : "");
    say_left_out(document, out);
    (void)fflush(stdout);
    return result == EXIT_DONE
               ? result
               : complain_with(result, "not approved: %s. See: %s", failed, ADVICE(status));
}

static int confirm_and_approve(struct session *session, const json_t *document) {
    const struct options *options = session->options;
    json_t *own = own_services(document);
    size_t count = json_array_size(own);
    char purpose[64];
    json_decref(own);
    if (json_array_size(json_object_get(document, "services")) == 0 || options->dry_run) {
        output_document(options, document, view_waiting);
        return EXIT_DONE;
    }
    if (!options->yes && count > 0) {
        view_waiting(document, output_for_words(options));
        (void)snprintf(purpose, sizeof purpose, "approve %zu failover%s", count,
                       count == 1 ? "" : "s");
        if (!ask_to_type(options, options->from, purpose)) {
            return EXIT_CANCELLED;
        }
    }
    return approve_all(session, document);
}

int run_approve_from(const struct options *options) {
    struct options own = *options;
    struct session session = {.options = &own};
    int result = EXIT_INTERNAL;
    /* Send no request ID (--id), by which the group would recognise a repeated command. `approve
     * --from` is safe to repeat without an ID, because the group's status shows which moves an
     * earlier run approved. */
    own.id = NULL;
    json_t *status = ask_document(&session, "status", "", 0, &result);
    if (result == EXIT_DONE) {
        result = check_region(status, options->from);
    }
    if (result == EXIT_DONE) {
        json_t *document = list_services(status, options->from);
        result = confirm_and_approve(&session, document);
        json_decref(document);
    }
    json_decref(status);
    session_end(&session);
    return result;
}
