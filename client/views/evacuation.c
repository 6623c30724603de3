/* A region's services on their way out (evacuation.h). */
#include "base/text.h"
#include "views.h"

/* An RTO is written as in the spec: "15m". */
static const char *as_rto(struct cell *cell) {
    return field_is_null(cell->row, cell->key)
               ? "-"
               : text_from_duration_ms(field_u64(cell->row, cell->key), cell->text);
}

/* A service that waits for its turn has passed its gates. */
static const char *as_gates(struct cell *cell) {
    return text_equal(as_text(cell), "waits") ? "pass" : as_text(cell);
}

static const struct column plan_columns[] = {
    {"SERVICE", "name", as_text}, {"RTO", "rto_ms", as_rto},
    {"MOVE", "kind", as_text},    {"TO", "to", as_text},
    {"LAG", "lag", as_text},      {"CAPACITY", "capacity", as_text},
    {"GATES", "state", as_gates}, {0},
};

static const struct column progress_columns[] = {
    {"SERVICE", "name", as_text}, {"RTO", "rto_ms", as_rto},
    {"MOVE", "kind", as_text},    {"TO", "to", as_text},
    {"STATE", "state", as_text},  {"TOOK", "took_ms", as_duration},
    {"STEP", "step", as_text},    {0},
};

/* Prints a line for each service that has a text under `key`, with `heading` before the first. */
static void print_notes(const json_t *document, const char *heading, const char *key,
                        bool with_command, FILE *out) {
    const json_t *services = json_object_get(document, "services");
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *service = json_array_get(services, i);
        const char *note = field_text(service, key);
        const char *command = with_command ? field_text(service, "command") : "";
        if (note[0] != '\0') {
            prose_print(out, "%s  %s: %s%s%s", heading, field_text(service, "name"), note,
                        command[0] == '\0' ? "" : ": ", command);
            heading = "";
        }
    }
}

void view_evacuation_plan(const json_t *document, FILE *out) {
    table_show(table_of(plan_columns, document, "services"), out);
    print_notes(document, "WARNING:\n", "warning", false, out);
    print_notes(document, "For you to do:\n", "why", true, out);
}

/* The rows of one state that a small screen shows: from `begin` on, before `end`. */
struct shown {
    const char *state;
    size_t begin, end, seen;
};

/* Chooses which rows to leave out if there is room for only `room` rows. States lose rows in the
 * order of `states`. The first state (services that have moved) loses its first rows, and each
 * other state loses its last rows. */
static void choose_rows(const json_t *services, size_t room, struct shown states[], size_t count) {
    size_t total = json_array_size(services);
    for (size_t i = 0; i < count; i++) {
        size_t there = rows_count(services, "state", states[i].state);
        size_t excess = total > room ? total - room : 0;
        size_t out = excess < there ? excess : there;
        states[i].begin = i == 0 ? out : 0;
        states[i].end = i == 0 ? there : there - out;
        total -= out;
    }
}

static bool is_shown(const char *state, struct shown states[], size_t count) {
    for (size_t i = 0; i < count; i++) {
        if (text_equal(state, states[i].state)) {
            size_t at = states[i].seen++;
            return at >= states[i].begin && at < states[i].end;
        }
    }
    return true;
}

static void print_counts(const json_t *document, FILE *out) {
    static const char *const states[] = {"moved", "switched", "moving", "waits", "skipped"};
    const json_t *services = json_object_get(document, "services");
    (void)fprintf(out, "%s  services %zu", field_text(document, "region"),
                  json_array_size(services));
    for (size_t i = 0; i < ARRAY_LENGTH(states); i++) {
        size_t count = rows_count(services, "state", states[i]);
        if (count > 0) {
            (void)fprintf(out, "  %s %zu", states[i], count);
        }
    }
    (void)fputc('\n', out);
}

void view_evacuation_rows(const json_t *document, size_t room, FILE *out) {
    const json_t *services = json_object_get(document, "services");
    struct shown states[] = {
        {.state = "moved"}, {.state = "waits"}, {.state = "switched"}, {.state = "skipped"}};
    choose_rows(services, room, states, ARRAY_LENGTH(states));
    print_counts(document, out);
    struct table table = table_with_columns(progress_columns);
    table.cuts = room != SIZE_MAX; /* the room is counted in lines */
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *service = json_array_get(services, i);
        if (is_shown(field_text(service, "state"), states, ARRAY_LENGTH(states))) {
            table_add_object(&table, progress_columns, service, document, i);
        }
    }
    table_show(table, out);
}

void view_evacuation(const json_t *document, FILE *out) {
    view_evacuation_rows(document, SIZE_MAX, out);
    print_notes(document, "For you to do:\n", "why", true, out);
}
