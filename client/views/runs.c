/* Shows runbooks and their runs to people: `run`, `runs`, and the runbooks in `report`. */
#include <inttypes.h>
#include <stdio.h>

#include "base/advice.h"
#include "base/text.h"
#include "views.h"

/* "run backup.sh (on n2)" */
static const char *what_it_does(const json_t *step, char text[CELL_TEXT_SIZE]) {
    const char *where = field_text(step, field_is_null(step, "node") ? "on" : "node");
    (void)snprintf(text, CELL_TEXT_SIZE, "%.16s %.1023s%s", field_text(step, "kind"),
                   field_text(step, "text"),
                   field_true(step, "by_another") ? " (by another person)" : "");
    if (where[0] != '\0') {
        (void)text_append(text, CELL_TEXT_SIZE, " (on %s)", where);
    }
    return text;
}

void view_warnings(const json_t *document, FILE *out) {
    const json_t *warnings = json_object_get(document, "warnings");
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        prose_print(out, "warning: %s", line_of(json_array_get(warnings, i)));
    }
}

static void tell_of_output(const json_t *run, FILE *out) {
    const json_t *steps = json_object_get(run, "steps");
    for (size_t i = 0; i < json_array_size(steps); i++) {
        if (!field_is_null(json_array_get(steps, i), "node")) {
            (void)fprintf(out, "What the programs printed: %s\n",
                          ADVICE(runs_output, NUMBER_TEXT(run, "number")));
            return;
        }
    }
}

static const char *as_position(struct cell *cell) {
    return cell_u64(cell->index + 1, cell->text);
}

static const char *as_action(struct cell *cell) {
    return what_it_does(cell->row, cell->text);
}

static const char *as_detail(struct cell *cell) {
    return view_step_detail(cell->row);
}

static const struct column step_columns[] = {
    {"STEP", NULL, as_position},
    {"DOES", NULL, as_action},
    {"STATE", "phase", as_text},
    {"TOOK", "took_ms", as_duration},
    {"USUALLY", "usual_ms", as_duration},
    {"DETAIL", NULL, as_detail},
    {0},
};

void view_run(const json_t *run, FILE *out) {
    if (!field_is_null(run, "number")) {
        const char *reason = field_text(run, "reason");
        prose_print(out, "Run %" PRIu64 " of %s for %s, by %s%s%s: %s", field_u64(run, "number"),
                    field_text(run, "runbook"), field_text(run, "service"),
                    field_text(run, "actor"), reason[0] == '\0' ? "" : ", ", reason,
                    field_text(run, "phase"));
    }
    table_show(table_of(step_columns, run, "steps"), out);
    view_warnings(run, out);
    tell_of_output(run, out);
    view_list(json_object_get(run, "choices"), "Choices:\n  ", out);
}

void view_run_step(const json_t *run, size_t index, FILE *out) {
    const json_t *steps = json_object_get(run, "steps");
    const json_t *step = json_array_get(steps, index);
    char does[CELL_TEXT_SIZE];
    bool has_usual = !field_is_null(step, "usual_ms");
    const char *words = view_step_detail(step);
    prose_print(out, "%zu/%zu  %s  %s  %s%s%s%s%s%s", index + 1, json_array_size(steps),
                what_it_does(step, does), field_text(step, "phase"), DURATION_TEXT(step, "took_ms"),
                has_usual ? " (usually " : "", has_usual ? DURATION_TEXT(step, "usual_ms") : "",
                has_usual ? ")" : "", words[0] == '\0' ? "" : "  ", words);
}

/* "3/4 restart", or "-" if the run has ended. */
static const char *as_current_step(struct cell *cell) {
    const json_t *steps = json_object_get(cell->row, "steps");
    uint64_t step = field_u64(cell->row, cell->key);
    if (step == 0) {
        return "-";
    }
    return cell_printf(cell, "%" PRIu64 "/%zu %.64s", step, json_array_size(steps),
                       field_text(json_array_get(steps, step - 1), "kind"));
}

/* "2026-11-23T03:07" */
static const char *as_iso_minute(struct cell *cell) {
    return cell_printf(cell, "%.16s", as_text(cell));
}

static const char *as_run_state(struct cell *cell) {
    return field_true(cell->row, "waits") ? "waits for you" : as_text(cell);
}

static const struct column run_columns[] = {
    {"RUN", "number", as_number},
    {"UTC", "began_at", as_iso_minute},
    {"SERVICE", "service", as_text},
    {"RUNBOOK", "runbook", as_text},
    {"STATE", "phase", as_run_state},
    {"STEP", "step", as_current_step},
    {"TOOK", "took_ms", as_duration},
    {"BY", "actor", as_text},
    {0},
};

void view_runs(const json_t *document, FILE *out) {
    const json_t *runs = json_object_get(document, "runs");
    if (json_array_size(runs) == 1) {
        view_run(json_array_get(runs, 0), out);
        return;
    }
    table_show(table_of(run_columns, document, "runs"), out);
}

static const struct column runbook_columns[] = {
    {"RUNBOOK", "runbook", as_text},
    {"SCHEDULE", "starts", as_text},
    {"STEPS", "outline", as_text},
    {0},
};

void view_runbooks(const json_t *document, FILE *out) {
    const json_t *rows = json_object_get(document, "runbooks");
    if (json_array_size(rows) == 0) {
        (void)fputs("The service has no `runbooks` in its spec.\n", out);
        return;
    }
    table_show(table_of(runbook_columns, document, "runbooks"), out);
    if (view_may_advise(document)) {
        (void)fprintf(out, "To see a runbook's steps and start it: %s\n",
                      ADVICE(run, field_text(json_array_get(rows, 0), "service")));
    }
}

static const struct column runbook_result_columns[] = {
    {"SERVICE", "service", as_text},     {"RUNBOOK", "runbook", as_text},
    {"COUNTS AS", "counts_as", as_text}, {"SCHEDULE", "starts", as_text},
    {"NEXT", "next_at", as_iso_minute},  {"LAST GOOD", "good_at", as_iso_minute},
    {"GOOD", "good", as_number},         {"BAD", "bad", as_number},
    {"MISSED", "missed", as_number},     {0},
};

struct table table_of_runbooks(const json_t *document) {
    return table_of(runbook_result_columns, document, "runbooks");
}
