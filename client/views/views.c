/* Shows moves to people: plans, explanations, history and events. The short views of nodes,
 * readiness and spec revisions are here too. */
#include "views.h"

#include <inttypes.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "core/gate.h"

/* Longer texts are cut, so that one cell doesn't take the whole line. */
#define STEP_TARGET_SIZE 512
#define PLAN_CELL_SIZE 256

/* Shows "2026-11-23T03:07:11.204Z" as "2026-11-23 03:07". */
static const char *as_minute(struct cell *cell) {
    const char *at = as_text(cell);
    return at[0] == '\0' ? "-"
                         : cell_printf(cell, "%.10s %.5s", at, strlen(at) > 11 ? at + 11 : "");
}

static const char *time_of_day(const char *at) {
    return strlen(at) > 11 ? at + 11 : at;
}

bool view_may_advise(const json_t *document) {
    return !field_true(document, "stale");
}

void view_lack_of(const json_t *document, const char *noun, FILE *out) {
    if (view_may_advise(document)) {
        (void)fprintf(out, "No %s yet. Next: %s\n", noun, ADVICE(spec_apply));
    } else {
        (void)fprintf(out, "This node knows of no %s.\n", noun);
    }
}

void view_line(const json_t *document, const char *key, FILE *out) {
    if (field_text(document, key)[0] != '\0') {
        prose_print(out, "%s", field_text(document, key));
    }
}

void view_list(const json_t *array, const char *head, FILE *out) {
    for (size_t i = 0; i < json_array_size(array); i++) {
        json_t *item = json_array_get(array, i);
        if (json_is_string(item)) {
            prose_print(out, "%s%s", i == 0 ? head : "  ", line_of(item));
        }
    }
}

const char *view_step_detail(const json_t *step) {
    const char *trouble = field_text(step, "trouble");
    return trouble[0] != '\0' ? trouble : field_text(step, "detail");
}

static const char *as_target_with_detail(struct cell *cell) {
    const char *detail = view_step_detail(cell->row);
    (void)snprintf(cell->text, STEP_TARGET_SIZE, "%s%s%s", as_text(cell),
                   detail[0] == '\0' ? "" : "  ", detail);
    return cell->text;
}

static const struct column step_columns[] = {
    {"STEP", "name", as_text},
    {"STATE", "phase", as_text},
    {"TOOK", "took_ms", as_duration},
    {"TRIES", "attempts", as_number},
    {"TARGET", "target", as_target_with_detail},
    {0},
};

/* Writes the regions of a plan or a move: "us-east-1 -> us-west-2". The kinds "standby" and "try"
 * only change a number of copies, so they get other words. Returns `text`. */
static const char *say_regions(const json_t *document, char text[PLAN_CELL_SIZE]) {
    const char *from = field_text(document, "from");
    const char *to = field_text(document, "to");
    if (field_is(document, "kind", "standby")) {
        (void)snprintf(text, PLAN_CELL_SIZE, "lower the copies in %s (%s stays active)", to, from);
    } else if (field_is(document, "kind", "try")) {
        (void)snprintf(text, PLAN_CELL_SIZE, "try %s (%s stays active)", to, from);
    } else {
        (void)snprintf(text, PLAN_CELL_SIZE, "%s%s%s", from, from[0] == '\0' ? "" : " -> ", to);
    }
    return text;
}

const char *view_result(const json_t *move) {
    const char *ending = field_text(move, "ending");
    return ending[0] != '\0' ? ending : field_text(move, "result");
}

void view_rule_rows(const json_t *document, const char *head, const char *verb, FILE *out) {
    const json_t *rows = json_object_get(document, "rule_rows");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const char *region = field_text(row, "region");
        prose_print(out, "%sRule %s %s%s%s: %s", head, field_text(row, "row"), verb,
                    region[0] == '\0' ? "" : " for ", region, field_text(row, "text"));
    }
}

void view_execution(const json_t *execution, bool has_concerns, FILE *out) {
    if (!json_is_object(execution)) {
        return;
    }
    const char *phase = field_text(execution, "phase");
    bool ended = text_equal(phase, "ended");
    char regions[PLAN_CELL_SIZE];
    prose_print(out, "%s %s: %s  epoch %" PRIu64 "  by %s  %s", ended ? "Last" : "Open",
                field_text(execution, "kind"), say_regions(execution, regions),
                field_u64(execution, "epoch"), field_text(execution, "actor"),
                ended ? view_result(execution) : phase);
    const json_t *course = json_object_get(execution, "course");
    if (json_is_object(course) && !(has_concerns && field_true(course, "held"))) {
        prose_print(out, "%s", field_text(course, "text"));
    }
    char dead[1024];
    (void)join_lines(json_object_get(execution, "declared_dead"), ", ", dead, sizeof dead);
    if (dead[0] != '\0') {
        prose_print(out, "Declared dead: %s", dead);
    }
    table_show(table_of(step_columns, execution, "steps"), out);
}

void view_errors(const json_t *document, FILE *out) {
    const json_t *rows = json_object_get(document, "errors");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        prose_print(out,
                    "Failed probes in %s: %" PRIu64 "%% lately (check %s), at worst %" PRIu64
                    "%% in 24 hours.",
                    field_text(row, "region"), field_u64(row, "percent"), field_text(row, "check"),
                    field_u64(row, "day_percent"));
    }
}

static const struct column gate_columns[] = {
    {"GATE", "gate", as_text},
    {"VALUE", "value", as_text},
    {"LIMIT", "limit", as_text},
    {"RESULT", "result", as_text},
    {0},
};

struct table table_of_gates(const json_t *decision) {
    return table_of(gate_columns, decision, "gates");
}

/* Returns the rows of `array` without the gates that pass or don't apply, and counts the former in
 * *ret_passing. `key` names a row's gate; other rows are kept. The caller releases the result. */
static json_t *without_open_gates(const json_t *array, const char *key, size_t *ret_passing) {
    json_t *kept = json_array();
    *ret_passing = 0;
    for (size_t i = 0; i < json_array_size(array); i++) {
        json_t *row = json_array_get(array, i);
        const char *result = field_text(row, "result");
        bool passes = text_equal(result, "pass");
        if (gate_from_word(field_text(row, key)) == GATE_COUNT ||
            !(passes || text_equal(result, "n/a"))) {
            (void)json_array_append(kept, row);
        } else {
            *ret_passing += passes;
        }
    }
    return kept;
}

/* Prints the gates that fail or are skipped, and the number of those that pass. A document with a
 * `plan` answers a refused command, which has no --gates. */
static void print_closed_gates(const json_t *document, FILE *out) {
    const char *state = field_text(document, "state");
    bool is_refusal = !field_is_null(document, "plan");
    if (!is_refusal && (text_equal(state, "not-adopted") || text_equal(state, "released"))) {
        return; /* no gate is the reason */
    }
    size_t passing;
    json_t *closed = without_open_gates(json_object_get(document, "gates"), "gate", &passing);
    if (json_array_size(closed) > 0) {
        struct table table = table_with_columns(gate_columns);
        table_add_array(&table, gate_columns, closed, document);
        table_show(table, out);
    }
    if (passing > 0 && !is_refusal) {
        (void)fprintf(out, "%zu gates pass; --gates shows them.\n", passing);
    }
    json_decref(closed);
}

static void print_evidence(const json_t *entries, FILE *out) {
    if (json_array_size(entries) == 0) {
        return;
    }
    char numbers[PLAN_CELL_SIZE] = "";
    for (size_t i = 0; i < json_array_size(entries); i++) {
        (void)TEXT_APPEND(numbers, " %" JSON_INTEGER_FORMAT,
                          json_integer_value(json_array_get(entries, i)));
    }
    prose_print(out, "Evidence: log entries%s.", numbers);
}

static void print_explanation(const json_t *document, bool with_gates, FILE *out) {
    const char *why = field_text(document, "why");
    const char *outage = field_text(document, "outage");
    prose_print(out, "%s%s%s", field_text(document, "headline"), why[0] == '\0' ? "" : ": ", why);
    if (outage[0] != '\0') {
        prose_print(out, "%s%s", outage, outage[strlen(outage) - 1] == '?' ? "" : ".");
    }
    view_rule_rows(document, "", "holds", out);
    if (with_gates) {
        table_show(table_of_gates(document), out);
    } else {
        print_closed_gates(document, out);
    }
    view_errors(document, out);
    view_list(json_object_get(document, "unmade_checks"), "Not checked:\n  ", out);
    const char *loss = field_text(json_object_get(document, "loss"), "text");
    if (loss[0] != '\0') {
        prose_print(out, "Loss: %s.", loss);
    }
    view_line(document, "sent", out);
    if (with_gates) {
        print_evidence(json_object_get(document, "evidence"), out);
    }
    view_list(json_object_get(document, "choices"), "Choices:\n  ", out);
    /* An earlier operation that went well says nothing about a new outage. */
    const json_t *execution = json_object_get(document, "execution");
    if (field_is_null(document, "outage") || !field_is(execution, "result", "done")) {
        view_execution(execution, false, out);
    }
}

void view_explain(const json_t *document, FILE *out) {
    print_explanation(document, false, out);
}

void view_explain_with_gates(const json_t *document, FILE *out) {
    print_explanation(document, true, out);
}

/* An adoption's step has the old and the new fence in these keys, which only the protocol needs. */
static const char *as_change(struct cell *cell) {
    if (field_is(cell->row, "kind", "adopt")) {
        return "gets this group's fence";
    }
    const char *then = field_text(cell->row, "then");
    if (field_is(cell->row, "now", "-") || field_is(cell->row, "now", "")) {
        return then;
    }
    (void)snprintf(cell->text, PLAN_CELL_SIZE, "%s%s%s", field_text(cell->row, "now"),
                   then[0] == '\0' ? "" : " -> ", then);
    return cell->text;
}

static const char *as_word_list(struct cell *cell) {
    return join_lines(json_object_get(cell->row, cell->key), " ", cell->text, PLAN_CELL_SIZE);
}

static const struct column plan_columns[] = {
    {"STEP", "name", as_text},
    {"TARGET", "target", as_text},
    {"NOW -> THEN", NULL, as_change},
    {"NEEDS", "needs", as_word_list},
    {0},
};

/* Prints a sentence with the time until the last user is served, and below it the sum's parts. */
static void print_served(const json_t *served, const char *since, const char *region, FILE *out) {
    const json_t *parts = json_object_get(served, "parts");
    if (!json_is_object(served)) {
        return;
    }
    prose_print(out, "%s, %s serves all users in %s:", since, region, field_text(served, "text"));
    char sum[PLAN_CELL_SIZE] = "";
    for (size_t i = 0; i < json_array_size(parts); i++) {
        const json_t *part = json_array_get(parts, i);
        (void)TEXT_APPEND(sum, "%s%s %" PRIu64 "s", i == 0 ? "" : " + ", field_text(part, "part"),
                          field_u64(part, "ms") / 1000);
    }
    prose_print(out, "  %s", sum);
}

void view_plan(const json_t *document, FILE *out) {
    const json_t *epoch = json_object_get(document, "epoch");
    const json_t *served = json_object_get(document, "served");
    const char *to = field_text(document, "to");
    char regions[PLAN_CELL_SIZE];
    char times[CELL_SIZE] = "";
    if (!json_is_object(served) && !field_is_null(document, "expected_ms")) {
        (void)TEXT_APPEND(times, "  expected ~%s", DURATION_TEXT(document, "expected_ms"));
    }
    if (field_u64(document, "rto_ms") != 0 && !field_is(document, "kind", "standby") &&
        !field_is(document, "kind", "try")) {
        (void)TEXT_APPEND(times, "  RTO %s", DURATION_TEXT(document, "rto_ms"));
    }
    prose_print(out, "%s  epoch %" PRIu64 " -> %" PRIu64 "  plan %s%s",
                say_regions(document, regions), field_u64(epoch, "old"), field_u64(epoch, "new"),
                field_text(document, "plan"), times);
    print_served(served, "Once this move begins", to, out);
    print_served(json_object_get(document, "served_after_outage"), "If the active region dies", to,
                 out);
    table_show(table_of(plan_columns, document, "steps"), out);
    if (field_is(document, "kind", "adopt")) {
        (void)fputs("The service's DNS records don't change.\n", out);
    }
    if (!field_is_null(document, "interruption")) {
        prose_print(out, "Interruption: %s", field_text(document, "interruption"));
    }
    const char *loss = field_text(json_object_get(document, "loss"), "text");
    prose_print(out, "Gates: %" PRIu64 " of %" PRIu64 " pass.%s%s%s",
                field_u64(document, "passing"), field_u64(document, "total"),
                loss[0] == '\0' ? "" : " Loss: ", loss, loss[0] == '\0' ? "" : ".");
    const json_t *gates = json_object_get(document, "gates");
    for (size_t i = 0; i < json_array_size(gates); i++) {
        const json_t *gate = json_array_get(gates, i);
        const char *result = field_text(gate, "result");
        if (text_equal(result, "FAIL") || text_equal(result, "skipped")) {
            prose_print(out, "  %s %s: %s (limit %s); it passes when %s", field_text(gate, "gate"),
                        result, field_text(gate, "value"), field_text(gate, "limit"),
                        field_text(gate, "doc"));
        }
    }
    view_list(json_object_get(document, "choices"), "Choices:\n  ", out);
    view_list(json_object_get(document, "warnings"), "WARNING:\n  ", out);
    view_list(json_object_get(json_object_get(document, "forced"), "sentences"),
              "FORCED RECONFIGURATION:\n  ", out);
}

const char *view_activity(const char *kind) {
    static const char *const words[][2] = {
        {"adopt", "adopting"},      {"release", "releasing"}, {"repair", "repairing"},
        {"readmit", "readmitting"}, {"standby", "lowering"},  {"prepare", "preparing"},
        {"try", "trying"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(words); i++) {
        if (text_equal(kind, words[i][0])) {
            return words[i][1];
        }
    }
    return NULL;
}

void view_event(const json_t *event, FILE *out) {
    bool timed = !field_is_null(event, "took_ms");
    const char *activity = view_activity(field_text(event, "operation"));
    /* An event stays short, so it gets only the rows' names. */
    const json_t *rows = json_object_get(event, "rule_rows");
    char names[PLAN_CELL_SIZE] = "";
    for (size_t i = 0; i < json_array_size(rows); i++) {
        (void)TEXT_APPEND(names, "%s%s", i == 0 ? "; rule " : ", ",
                          field_text(json_array_get(rows, i), "row"));
    }
    const char *service = field_text(event, "service");
    prose_print(out, "%.12s  %-12s %s%s%s%s%s%s", time_of_day(field_text(event, "at")),
                activity != NULL ? activity : field_text(event, "kind"), service,
                service[0] == '\0' ? "" : "  ", field_text(event, "text"), timed ? "  " : "",
                timed ? DURATION_TEXT(event, "took_ms") : "", names);
}

/* A row of the history that moved nothing has no epoch. */
static const char *as_epoch(struct cell *cell) {
    return field_u64(cell->row, cell->key) == 0 ? "-" : as_number(cell);
}

static const char *as_result(struct cell *cell) {
    return view_result(cell->row);
}

static const struct column history_columns[] = {
    {"EPOCH", "epoch", as_epoch},
    {"UTC", "at", as_minute},
    {"SERVICE", "service", as_text},
    {"TO", "to", as_text},
    {"KIND", "kind", as_text},
    {"BY", "by", as_text},
    {"TOOK", "took_ms", as_duration},
    {"LOST", "lost", as_text},
    {"RESULT", NULL, as_result},
    {"REASON", "reason", as_text},
    {0},
};

/* Prints the row of the rule for which Noctua gave up each of the history's moves. */
static void print_rows_of_moves(const json_t *moves, FILE *out) {
    for (size_t i = 0; i < json_array_size(moves); i++) {
        const json_t *move = json_array_get(moves, i);
        char head[CELL_SIZE] = "";
        (void)TEXT_APPEND(head, "%s, epoch %" PRIu64 ": ", field_text(move, "service"),
                          field_u64(move, "epoch"));
        view_rule_rows(move, head, "held", out);
    }
}

static void print_assumption_of_loss(const json_t *moves, FILE *out) {
    for (size_t i = 0; i < json_array_size(moves); i++) {
        if (json_is_true(json_object_get(json_array_get(moves, i), "lost_assumes_death"))) {
            prose_print(out, LOSS_IF_ONLY_CUT_OFF);
            return;
        }
    }
}

static void print_blocked_failovers(const json_t *events, FILE *out) {
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);
        const char *at = field_text(event, "at");
        prose_print(out, "%.10s %.5s  %s couldn't fail over %s", at, time_of_day(at),
                    field_text(event, "service"), field_text(event, "text"));
        view_rule_rows(event, "  ", "held", out);
    }
}

void view_history(const json_t *document, FILE *out) {
    table_show(table_of(history_columns, document, "moves"), out);
    print_assumption_of_loss(json_object_get(document, "moves"), out);
    print_rows_of_moves(json_object_get(document, "moves"), out);
    print_blocked_failovers(json_object_get(document, "blocked"), out);
    const json_t *damage = json_object_get(document, "damage");
    for (size_t i = 0; i < json_array_size(damage); i++) {
        const json_t *event = json_array_get(damage, i);
        const char *at = field_text(event, "at");
        prose_print(out, "%.10s %.5s  %s", at, time_of_day(at), field_text(event, "text"));
    }
}

void view_history_of_move(const json_t *document, FILE *out) {
    view_history(document, out);
    const json_t *events = json_object_get(document, "events");
    for (size_t i = 0; i < json_array_size(events); i++) {
        view_event(json_array_get(events, i), out);
    }
}

/* How far a node is behind: a time, or a number of entries while the node is joining. */
static const char *as_backlog(struct cell *cell) {
    const json_t *node = cell->row;
    if (field_is_null(node, "match_index") || field_is_null(node, "last_index")) {
        return as_duration(cell);
    }
    return cell_printf(cell, "%" PRIu64 " entries",
                       field_u64(node, "last_index") - field_u64(node, "match_index"));
}

static const char *as_reachable_share(struct cell *cell) {
    const json_t *control = json_object_get(cell->row, cell->key);
    if (!json_is_object(control)) {
        return "?";
    }
    return cell_printf(cell, "%" PRIu64 "/%" PRIu64, field_u64(control, "reachable"),
                       field_u64(control, "total"));
}

static const char *as_days(struct cell *cell) {
    return field_is_null(cell->row, cell->key)
               ? "?"
               : cell_printf(cell, "%" PRIu64 "d", field_u64(cell->row, cell->key));
}

static const struct column node_columns[] = {
    {"NODE", "name", as_text},
    {"REGION", "region", as_text},
    {"ROLE", "role", as_text},
    {"APPLIED", "applied_index", as_number_or_none},
    {"BEHIND", "behind_ms", as_backlog},
    {"CONTROL", "control", as_reachable_share},
    {"CERT", "certificate_days", as_days},
    {"VERSION", "version", as_text},
    {0},
};

void view_nodes(const json_t *document, FILE *out) {
    table_show(table_of(node_columns, document, "nodes"), out);
    view_line(document, "sentence", out);
    view_line(document, "outlook", out);
    view_warnings(document, out);
}

void view_version(const json_t *document, FILE *out) {
    (void)fprintf(out, "noctuactl %s\n", NOCTUA_VERSION);
    if (json_is_object(document)) {
        (void)fprintf(out, "noctuad   %s  cluster %s  node %s  feature level %" PRIu64 "\n",
                      field_text(document, "version"), field_text(document, "cluster"),
                      field_text(document, "node"), field_u64(document, "feature_level"));
    }
}

static const struct column ready_columns[] = {
    {"WHAT", "what", as_text},
    {"VALUE", "value", as_text},
    {"LIMIT", "limit", as_text},
    {"RESULT", "result", as_text},
    {0},
};

static void print_ready_rows(const json_t *rows, FILE *out) {
    struct table table = table_with_columns(ready_columns);
    table_add_array(&table, ready_columns, rows, NULL);
    table_show(table, out);
}

void view_ready(const json_t *document, FILE *out) {
    size_t passing;
    json_t *rows = without_open_gates(json_object_get(document, "rows"), "what", &passing);
    print_ready_rows(rows, out);
    if (passing > 0) {
        prose_print(out,
                    "For an automatic failover, %zu gates pass; --gates shows them. Manual moves "
                    "have fewer.",
                    passing);
    }
    json_decref(rows);
}

void view_ready_with_gates(const json_t *document, FILE *out) {
    print_ready_rows(json_object_get(document, "rows"), out);
}

/* The first row is the current revision, and gets a star. */
static const char *as_revision(struct cell *cell) {
    return cell_printf(cell, "%" PRIu64 "%s", field_u64(cell->row, cell->key),
                       cell->index == 0 ? " *" : "");
}

static const struct column revision_columns[] = {
    {"REVISION", "index", as_revision},
    {"UTC", "at", as_minute},
    {"BY", "by", as_text},
    {"REASON", "reason", as_text},
    {0},
};

void view_revisions(const json_t *document, FILE *out) {
    table_show(table_of(revision_columns, document, "revisions"), out);
    if (json_array_size(json_object_get(document, "revisions")) == 0) {
        view_lack_of(document, "spec", out);
    }
}
