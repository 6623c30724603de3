/* A region's services on their way out (evacuation.h). */
#include <string.h>

#include "base/text.h"
#include "render.h"
#include "views.h"

/* "15m", as in the spec. */
static const char *cell_rto(const json_t *service, char cell[TEXT_DURATION_SIZE]) {
    return field_is_null(service, "rto_ms")
               ? "-"
               : text_from_duration_ms(field_u64(service, "rto_ms"), cell);
}

static void print_explained(const json_t *services, FILE *out) {
    bool any = false;
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *service = json_array_get(services, i);
        const char *why = field_text(service, "why");
        const char *command = field_text(service, "command");
        if (why[0] != '\0') {
            (void)fprintf(out, "%s  %s: %s%s%s\n", any ? "" : "For you to do:\n",
                          field_text(service, "name"), why, command[0] == '\0' ? "" : ": ",
                          command);
            any = true;
        }
    }
}

static void print_warnings(const json_t *services, FILE *out) {
    bool any = false;
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *service = json_array_get(services, i);
        const char *warning = field_text(service, "warning");
        if (warning[0] != '\0') {
            (void)fprintf(out, "%s  %s: %s\n", any ? "" : "WARNING:\n", field_text(service, "name"),
                          warning);
            any = true;
        }
    }
}

void view_evacuation_plan(const json_t *document, FILE *out) {
    const json_t *services = json_object_get(document, "services");
    struct table table;
    table_init(&table, 7);
    table_add(&table,
              (const char *const[]){"SERVICE", "RTO", "MOVE", "TO", "LAG", "CAPACITY", "GATES"});
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *service = json_array_get(services, i);
        char rto[TEXT_DURATION_SIZE];
        const char *state = field_text(service, "state");
        bool waits = text_equal(state, "waits");
        table_add(&table,
                  (const char *const[]){field_text(service, "name"), cell_rto(service, rto),
                                        field_text(service, "kind"), field_text(service, "to"),
                                        field_text(service, "lag"), field_text(service, "capacity"),
                                        waits ? "pass" : state});
    }
    table_print(&table, out);
    table_finish(&table);
    print_warnings(services, out);
    print_explained(services, out);
}

static size_t count_state(const json_t *services, const char *state) {
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(services); i++) {
        count += text_equal(field_text(json_array_get(services, i), "state"), state);
    }
    return count;
}

/* The rows of one state that a small screen shows: from `begin` on, before `end`. */
struct shown {
    const char *state;
    size_t begin, end, seen;
};

/* What is left out first: who has left long ago, then who comes last. */
static void choose_rows(const json_t *services, size_t room, struct shown states[], size_t count) {
    size_t total = json_array_size(services);
    for (size_t i = 0; i < count; i++) {
        size_t there = count_state(services, states[i].state);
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
        size_t count = count_state(services, states[i]);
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
    struct table table;
    choose_rows(services, room, states, ARRAY_LENGTH(states));
    print_counts(document, out);
    table_init(&table, 7);
    table_add(&table,
              (const char *const[]){"SERVICE", "RTO", "MOVE", "TO", "STATE", "TOOK", "STEP"});
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *service = json_array_get(services, i);
        char rto[TEXT_DURATION_SIZE], took[CELL_SIZE];
        const char *state = field_text(service, "state");
        if (!is_shown(state, states, ARRAY_LENGTH(states))) {
            continue;
        }
        table_add(&table, (const char *const[]){
                              field_text(service, "name"), cell_rto(service, rto),
                              field_text(service, "kind"), field_text(service, "to"), state,
                              cell_duration(json_object_get(service, "took_ms"), took),
                              field_text(service, "step")});
    }
    table_print(&table, out);
    table_finish(&table);
}

void view_evacuation(const json_t *document, FILE *out) {
    view_evacuation_rows(document, SIZE_MAX, out);
    print_explained(json_object_get(document, "services"), out);
}
