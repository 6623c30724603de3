/* `adopt --all` adopts (puts under Noctua's control) every service that isn't adopted yet, each in
 * the region where it currently runs. The leader finds the regions, and this file sends the same
 * requests as `adopt SERVICE`. The command saves no state, so it can be interrupted and run again
 * at any point.
 *
 * One JSON document, with a row for each service, tracks the progress. A row's `state` starts as
 * "planned", "skipped", "released" or "waits", and is updated from the leader's later answers.
 * explain/adoption.h describes the states in those later answers. */
#include <stdio.h>
#include <unistd.h>

#include "base/advice.h"
#include "base/clock.h"
#include "base/text.h"
#include "commands.h"
#include "views/views.h"

#define LOOK_EVERY_MS 200
/* How long `adopt --all` keeps waiting without progress once all services can be moved, but some
 * zones or other targets still lack this group's fence (the marker that makes a target refuse
 * outdated requests). The wait is short because the user may urgently need to fail over next. */
#define QUIET_MS 3000

static json_t *rows_of(const json_t *document) {
    return json_object_get(document, "services");
}

static size_t count_state(const json_t *document, const char *state) {
    return rows_count(rows_of(document), "state", state);
}

static void set_state(json_t *row, const char *state, const char *why, const char *command) {
    (void)json_object_set_new(row, "state", json_string(state));
    (void)json_object_set_new(row, "why", why[0] == '\0' ? json_null() : json_string(why));
    (void)json_object_set_new(row, "command",
                              command[0] == '\0' ? json_null() : json_string(command));
}

/* --- showing --- */

static const char *as_action(struct cell *cell) {
    return field_is(cell->row, "state", "skipped")    ? "(see below)"
           : field_is(cell->row, "state", "released") ? "(stays released)"
           : field_is(cell->row, "state", "waits")
               ? cell_printf(cell, "%s (under way)", as_text(cell))
               : as_text(cell);
}

static const struct column columns[] = {
    {"SERVICE", "name", as_text},
    {"LAST KNOWN", "was", as_text},
    {"ADOPT IN", "to", as_action},
    {"FOUND", "found", as_text},
    {0},
};

/* Prints a line for each service that is in `state` and has a reason (`why`). The heading is
 * printed before the first such line. */
static void print_reasons(const json_t *document, const char *state, const char *heading,
                          FILE *out) {
    for (size_t i = 0; i < json_array_size(rows_of(document)); i++) {
        const json_t *row = json_array_get(rows_of(document), i);
        const char *found = field_is(row, "state", "skipped") ? field_text(row, "found") : "";
        const char *command = field_text(row, "command");
        if (field_is(row, "state", state) && !field_is_null(row, "why")) {
            prose_print(out, "%s  %s%s%s%s: %s%s%s", heading, field_text(row, "name"),
                        found[0] == '\0' ? "" : " (", found, found[0] == '\0' ? "" : ")",
                        field_text(row, "why"), command[0] == '\0' ? "" : ": ", command);
            heading = "";
        }
    }
}

static void view_planned(const json_t *document, FILE *out) {
    if (json_array_size(rows_of(document)) == 0) {
        prose_print(out, "No service is left to adopt.");
        return;
    }
    table_show(table_of(columns, document, "services"), out);
    print_reasons(document, "released", "Released:\n", out);
    print_reasons(document, "skipped", "For you to decide:\n", out);
}

static void view_outcome(const json_t *document, FILE *out) {
    prose_print(out, "Adopted: %zu of %zu.",
                count_state(document, "adopted") + count_state(document, "owes"),
                json_array_size(rows_of(document)) - count_state(document, "released"));
    print_reasons(
        document, "owes",
        "These can be moved, but a target lacks the new fence. Noctua keeps trying. Until "
        "it succeeds, the lost group could change that target, if it still runs:\n",
        out);
    print_reasons(document, "waits", "Still under way:\n", out);
    print_reasons(document, "stopped", "Stopped:\n", out);
    print_reasons(document, "released", "Released:\n", out);
    print_reasons(document, "skipped", "For you to decide:\n", out);
    prose_print(out, "Next: %s", ADVICE(status));
}

/* --- the steps of the command; each returns an exit code --- */

/* Asks the leader to adopt the service in `row`. The request carries the plan's hash, so the leader
 * refuses the request if the plan differs from the one that the user saw. After a refusal, the
 * function records it in the row and returns EXIT_DONE, so that the other services are still
 * adopted. Only a request that gets no answer from the group returns a failure. */
static int begin_adoption(struct session *session, json_t *row) {
    Noctua__MoveRequest move = NOCTUA__MOVE_REQUEST__INIT;
    move.kind = NOCTUA__MOVE_REQUEST__KIND__ADOPT;
    move.service = request_text(field_text(row, "name"));
    move.to = request_text(field_text(row, "to"));
    move.plan_hash = request_text(field_text(row, "plan"));
    move.takes_back = session->options->takes_back;
    move.reason = request_text(session->options->reason);
    struct answer answer = session_ask(session, &move.base, ASK_NEXT_COMMAND);
    bool is_lost = answer.reply == NULL || answer.status == EXIT_UNREACHABLE;
    if (answer.status == EXIT_DONE) {
        set_state(row, "waits", "", "");
    } else if (answer.status == EXIT_PLAN_CHANGED) {
        set_state(row, "stopped", "its plan has changed meanwhile. Look again", ADVICE(adopt_all));
    } else {
        set_state(row, "stopped",
                  is_lost ? "the group didn't confirm the adoption" : answer.message, "");
    }
    int status = answer_finish(&answer);
    return is_lost ? status : EXIT_DONE;
}

/* `row` describes a service whose adoption is unfinished. Updates the row from the leader's latest
 * list of adoptions, `progress`. Returns true if the row's state has changed. */
static bool take_progress(json_t *row, const json_t *progress) {
    const json_t *now = rows_find(progress, "name", field_text(row, "name"));
    if (now == NULL || field_u64(now, "epoch") != field_u64(row, "epoch")) {
        set_state(row, "stopped", "another operation has followed its adoption",
                  ADVICE(status, field_text(row, "name")));
        return true;
    }
    bool has_changed = !field_is(row, "state", field_text(now, "state"));
    set_state(row, field_text(now, "state"), field_text(now, "why"), field_text(now, "command"));
    return has_changed;
}

/* Polls the leader and updates the document until the adoptions have ended, or until the time limit
 * of --wait has passed. If all services can be moved, and only some targets' fences are still
 * missing, it also stops after QUIET_MS without progress. Returns an exit code. */
static int follow(struct session *session, json_t *document) {
    const struct options *options = session->options;
    uint64_t began_ms = clock_boottime_ms(&clock_system), changed_ms = began_ms;
    bool has_told = false;
    for (;;) {
        int status = EXIT_INTERNAL;
        json_t *progress = ask_document(session, "adoptions", "", 0, &status);
        uint64_t now_ms = clock_boottime_ms(&clock_system);
        for (size_t i = 0; status == EXIT_DONE && i < json_array_size(rows_of(document)); i++) {
            json_t *row = json_array_get(rows_of(document), i);
            bool is_open = field_is(row, "state", "waits") || field_is(row, "state", "owes");
            changed_ms = is_open && take_progress(row, rows_of(progress)) ? now_ms : changed_ms;
        }
        json_decref(progress);
        bool is_quiet = now_ms - changed_ms >= QUIET_MS;
        bool is_late = options->wait_ms > 0 && now_ms - began_ms >= options->wait_ms;
        if (status != EXIT_DONE || (count_state(document, "waits") == 0 &&
                                    (count_state(document, "owes") == 0 || is_quiet || is_late))) {
            return status;
        }
        if (is_late) {
            return EXIT_STILL_RUNNING;
        }
        if (is_quiet && !has_told) {
            has_told = true;
            print_reasons(document, "waits", "Waiting (Ctrl-C doesn't stop the adoptions):\n",
                          output_for_words(options));
            (void)fflush(stdout);
        }
        (void)usleep(LOOK_EVERY_MS * 1000);
    }
}

static int carry_out(struct session *session, json_t *document) {
    int status = EXIT_DONE;
    for (size_t i = 0; status == EXIT_DONE && i < json_array_size(rows_of(document)); i++) {
        json_t *row = json_array_get(rows_of(document), i);
        status = field_is(row, "state", "planned") ? begin_adoption(session, row) : EXIT_DONE;
    }
    status = status == EXIT_DONE ? follow(session, document) : status;
    output_document(session->options, document, view_outcome);
    if (status != EXIT_DONE) {
        (void)fflush(stdout);
        return complain_with(status, "not finished. To go on: %s",
                             session->options->takes_back ? ADVICE(take_all_back)
                                                          : ADVICE(adopt_all));
    }
    bool needs_person = count_state(document, "skipped") + count_state(document, "stopped") > 0;
    return needs_person ? EXIT_STOPPED : EXIT_DONE;
}

static int confirm_and_adopt(struct session *session, json_t *document) {
    const struct options *options = session->options;
    size_t count = count_state(document, "planned");
    char purpose[64];
    if (options->dry_run || count + count_state(document, "waits") == 0) {
        output_document(options, document, view_planned);
        return count_state(document, "skipped") > 0 ? EXIT_STOPPED : EXIT_DONE;
    }
    if (!options->yes || options->output == OUTPUT_TABLE) {
        view_planned(document, output_for_words(options));
    }
    if (count > 0 && ask_whether_allowed(options, document, EXIT_DONE) != EXIT_DONE) {
        return EXIT_NOT_AUTHORISED;
    }
    (void)snprintf(purpose, sizeof purpose, "adopt %zu service%s, which moves nothing", count,
                   count == 1 ? "" : "s");
    if (count > 0 && !options->yes &&
        !ask_to_type(options, field_text(document, "cluster"), purpose)) {
        return EXIT_CANCELLED;
    }
    return carry_out(session, document);
}

int run_adopt_all(const struct options *options) {
    struct options own = *options;
    struct session session = {.options = &own};
    if (options->to != NULL || options->skip_count > 0 || options->plan_hash != NULL) {
        return complain_with(EXIT_USAGE, "adopt takes --to, --skip and --plan-hash with a SERVICE. "
                                         "With --all, it finds each service's region");
    }
    /* Send no request ID (--id), by which the group would recognise a repeated command. `adopt
     * --all` is safe to repeat without an ID, because the group's state shows which adoptions an
     * earlier run began. */
    own.id = NULL;
    int status;
    json_t *document =
        ask_document(&session, options->takes_back ? "taking-back" : "adoption", "", 0, &status);
    status = status == EXIT_DONE ? confirm_and_adopt(&session, document) : status;
    json_decref(document);
    session_end(&session);
    return status;
}
