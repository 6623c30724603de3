/* Runs of runbooks. */
#include <inttypes.h>
#include <stdio.h>

#include "base/advice.h"
#include "base/text.h"
#include "render.h"
#include "views.h"

/* What there is to say of the step: why it isn't done, or how it ended. */
static const char *words_of(const json_t *step) {
    const char *trouble = field_text(step, "trouble");
    return trouble[0] != '\0' ? trouble : field_text(step, "detail");
}

#define DOES_SIZE 1200

/* "run backup.sh (on n2)" */
static const char *what_it_does(const json_t *step, char text[DOES_SIZE]) {
    const char *where = field_text(step, field_is_null(step, "node") ? "on" : "node");
    int length = snprintf(text, DOES_SIZE, "%.16s %.1023s%s", field_text(step, "kind"),
                          field_text(step, "text"),
                          field_true(step, "by_another") ? " (by another person)" : "");
    if (where[0] != '\0') {
        (void)snprintf(text + length, DOES_SIZE - (size_t)length, " (on %s)", where);
    }
    return text;
}

void view_run_warnings(const json_t *run, FILE *out) {
    const json_t *warnings = json_object_get(run, "warnings");
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        (void)fprintf(out, "warning: %s\n", line_of(json_array_get(warnings, i)));
    }
}

static void tell_of_output(const json_t *run, FILE *out) {
    const json_t *steps = json_object_get(run, "steps");
    char number[CELL_SIZE];
    for (size_t i = 0; i < json_array_size(steps); i++) {
        if (!field_is_null(json_array_get(steps, i), "node")) {
            (void)fprintf(out, "What the programs printed: %s\n",
                          ADVICE(runs_output, cell_u64(field_u64(run, "number"), number)));
            return;
        }
    }
}

void view_run(const json_t *run, FILE *out) {
    const json_t *steps = json_object_get(run, "steps");
    const json_t *choices = json_object_get(run, "choices");
    struct table table;
    if (!field_is_null(run, "number")) {
        const char *reason = field_text(run, "reason");
        (void)fprintf(out, "Run %" PRIu64 " of %s for %s, by %s%s%s: %s\n",
                      field_u64(run, "number"), field_text(run, "runbook"),
                      field_text(run, "service"), field_text(run, "actor"),
                      reason[0] == '\0' ? "" : ", ", reason, field_text(run, "phase"));
    }
    table_init(&table, 6);
    table_add(&table, (const char *const[]){"STEP", "DOES", "STATE", "TOOK", "USUALLY", "DETAIL"});
    for (size_t i = 0; i < json_array_size(steps); i++) {
        const json_t *step = json_array_get(steps, i);
        char number[CELL_SIZE], took[CELL_SIZE], usual[CELL_SIZE], does[DOES_SIZE];
        table_add(&table,
                  (const char *const[]){
                      cell_u64(i + 1, number), what_it_does(step, does), field_text(step, "phase"),
                      cell_duration(json_object_get(step, "took_ms"), took),
                      cell_duration(json_object_get(step, "usual_ms"), usual), words_of(step)});
    }
    table_print(&table, out);
    table_finish(&table);
    view_run_warnings(run, out);
    tell_of_output(run, out);
    for (size_t i = 0; i < json_array_size(choices); i++) {
        (void)fprintf(out, "%s%s\n", i == 0 ? "Choices:\n  " : "  ",
                      line_of(json_array_get(choices, i)));
    }
}

void view_run_step(const json_t *run, size_t index, FILE *out) {
    const json_t *steps = json_object_get(run, "steps");
    const json_t *step = json_array_get(steps, index);
    char took[CELL_SIZE], usual[CELL_SIZE], does[DOES_SIZE];
    bool has_usual = !field_is_null(step, "usual_ms");
    const char *words = words_of(step);
    (void)fprintf(out, "%zu/%zu  %s  %s  %s%s%s%s%s%s\n", index + 1, json_array_size(steps),
                  what_it_does(step, does), field_text(step, "phase"),
                  cell_duration(json_object_get(step, "took_ms"), took),
                  has_usual ? " (usually " : "",
                  has_usual ? cell_duration(json_object_get(step, "usual_ms"), usual) : "",
                  has_usual ? ")" : "", words[0] == '\0' ? "" : "  ", words);
}

/* "3/4 restart"; "-": it has ended. */
static const char *current_step(const json_t *run, char text[CELL_SIZE]) {
    const json_t *steps = json_object_get(run, "steps");
    uint64_t step = field_u64(run, "step");
    (void)snprintf(text, CELL_SIZE, "%" PRIu64 "/%zu %.64s", step, json_array_size(steps),
                   step == 0 ? "" : field_text(json_array_get(steps, step - 1), "kind"));
    return step == 0 ? "-" : text;
}

void view_runs(const json_t *document, FILE *out) {
    const json_t *runs = json_object_get(document, "runs");
    struct table table;
    if (json_array_size(runs) == 1) {
        view_run(json_array_get(runs, 0), out);
        return;
    }
    table_init(&table, 8);
    table_add(&table, (const char *const[]){"RUN", "UTC", "SERVICE", "RUNBOOK", "STATE", "STEP",
                                            "TOOK", "BY"});
    for (size_t i = 0; i < json_array_size(runs); i++) {
        const json_t *run = json_array_get(runs, i);
        char number[CELL_SIZE], at[CELL_SIZE], took[CELL_SIZE], step[CELL_SIZE];
        (void)snprintf(at, sizeof at, "%.16s", field_text(run, "began_at"));
        table_add(&table,
                  (const char *const[]){
                      cell_u64(field_u64(run, "number"), number), at, field_text(run, "service"),
                      field_text(run, "runbook"),
                      field_true(run, "waits") ? "waits for you" : field_text(run, "phase"),
                      current_step(run, step), cell_duration(json_object_get(run, "took_ms"), took),
                      field_text(run, "actor")});
    }
    table_print(&table, out);
    table_finish(&table);
}

/* An older node knows only schedules. */
static const char *starts_of(const json_t *runbook) {
    return field_text(runbook, field_is_null(runbook, "starts") ? "schedule" : "starts");
}

void view_runbooks(const json_t *document, FILE *out) {
    const json_t *rows = json_object_get(document, "runbooks");
    struct table table;
    if (json_array_size(rows) == 0) {
        (void)fputs("The service has no `runbooks` in its spec.\n", out);
        return;
    }
    table_init(&table, 3);
    table_add(&table, (const char *const[]){"RUNBOOK", "SCHEDULE", "STEPS"});
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        table_add(&table, (const char *const[]){field_text(row, "runbook"), starts_of(row),
                                                field_text(row, "outline")});
    }
    table_print(&table, out);
    table_finish(&table);
    (void)fprintf(out, "To see a runbook's steps and start it: %s\n",
                  ADVICE(run, field_text(json_array_get(rows, 0), "service")));
}

struct table table_of_runbooks(const json_t *document) {
    const json_t *rows = json_object_get(document, "runbooks");
    struct table table;
    table_init(&table, 9);
    table_add(&table, (const char *const[]){"SERVICE", "RUNBOOK", "COUNTS AS", "SCHEDULE", "NEXT",
                                            "LAST GOOD", "GOOD", "BAD", "MISSED"});
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        char next[CELL_SIZE], last[CELL_SIZE], good[CELL_SIZE], bad[CELL_SIZE], missed[CELL_SIZE];
        (void)snprintf(next, sizeof next, "%.16s", field_text(row, "next_at"));
        (void)snprintf(last, sizeof last, "%.16s", field_text(row, "good_at"));
        table_add(&table,
                  (const char *const[]){field_text(row, "service"), field_text(row, "runbook"),
                                        field_text(row, "counts_as"), starts_of(row), next, last,
                                        cell_u64(field_u64(row, "good"), good),
                                        cell_u64(field_u64(row, "bad"), bad),
                                        cell_u64(field_u64(row, "missed"), missed)});
    }
    return table;
}
