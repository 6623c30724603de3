/* Shortens `status` for a group with many services: those of which the same is true share a line,
 * so that the ones that differ stand out. The functions merge rows in a copy of the document, and
 * view_status prints that copy. */
#include <string.h>

#include "base/advice.h"
#include "base/alarm.h"
#include "base/text.h"
#include "views.h"

#define ALIKE_MIN 3      /* so many rows become one */
#define TABLE_ROWS_MAX 8 /* a table of at most so many services stays whole */

/* A kind of row that can be merged. */
struct merging {
    const char *list, *name; /* the keys of the array, and of a row's service */
    bool (*are_alike)(const json_t *a, const json_t *b);
    /* Changes `merged`, a copy of the row that stands for all, so that it is true of `row` too. */
    void (*take)(json_t *merged, const json_t *row);
};

static bool agree(const json_t *a, const json_t *b, const char *key) {
    return json_equal(json_object_get(a, key), json_object_get(b, key)) != 0;
}

static bool concerns_are_alike(const json_t *a, const json_t *b) {
    return json_is_integer(json_object_get(a, "alike")) && agree(a, b, "alike");
}

/* Prefers the command for all services. Otherwise the text says that the command is for one. */
static void take_concern(json_t *merged, const json_t *row) {
    const char *service = field_text(row, "service");
    const char *text = field_text(row, "text");
    if (!agree(merged, row, "service")) {
        return;
    }
    if (field_text(row, "command_for_all")[0] != '\0') {
        (void)json_object_set(merged, "command", json_object_get(row, "command_for_all"));
        if (text_equal(field_text(row, "alarm"), alarm_word(ALARM_SUSPECT))) {
            (void)json_object_set_new(merged, "text", json_sprintf("%s. To stop every move", text));
        }
    } else if (strstr(field_text(row, "command"), service) != NULL) {
        (void)json_object_set_new(merged, "text", json_sprintf("%s. For %s", text, service));
    }
}

static bool services_are_alike(const json_t *a, const json_t *b) {
    const json_t *next_a = json_object_get(a, "next");
    const json_t *next_b = json_object_get(b, "next");
    return agree(a, b, "active") && agree(a, b, "mode") && agree(a, b, "state") &&
           agree(a, b, "target") && agree(next_a, next_b, "action") &&
           agree(next_a, next_b, "obstacle");
}

/* The merged row has the highest epoch, the longest lag, and the outlook of the slowest service. */
static void take_service(json_t *merged, const json_t *row) {
    static const char *const numbers[] = {"epoch", "lag_ms"};
    for (size_t i = 0; i < ARRAY_LENGTH(numbers); i++) {
        if (field_u64(row, numbers[i]) > field_u64(merged, numbers[i])) {
            (void)json_object_set(merged, numbers[i], json_object_get(row, numbers[i]));
        }
    }
    if (field_u64(json_object_get(row, "served"), "in_ms") >
        field_u64(json_object_get(merged, "served"), "in_ms")) {
        (void)json_object_set(merged, "served", json_object_get(row, "served"));
    }
}

/* Replaces an array of the document by one in which alike rows are merged. Returns whether that
 * array is shorter. */
static bool merge(json_t *document, const struct merging *how) {
    json_t *rows = json_object_get(document, how->list);
    json_t *merged_rows = json_array();
    size_t i, k;
    json_t *row, *other;
    json_array_foreach(rows, i, row) {
        json_t *merged = json_copy(row);
        size_t count = 0;
        bool is_first = true;
        json_array_foreach(rows, k, other) {
            if (how->are_alike(row, other)) {
                is_first = is_first && k >= i;
                count++;
                how->take(merged, other);
            }
        }
        /* The group says which concern stands for the others, such as the soonest countdown. */
        bool is_example = field_is_null(row, "alike") ? is_first : field_u64(row, "alike") == i;
        if (count < ALIKE_MIN) {
            (void)json_array_append(merged_rows, row);
        } else if (is_example) {
            (void)json_object_set_new(
                merged, how->name,
                json_sprintf("%s and %zu more", field_text(row, how->name), count - 1));
            (void)json_array_append(merged_rows, merged);
        }
        json_decref(merged);
    }
    bool is_shorter = json_array_size(merged_rows) < json_array_size(rows);
    (void)json_object_set_new(document, how->list, merged_rows);
    return is_shorter;
}

/* Offers each command that approves several failovers, unless the summary has it. */
static void offer_approvals(const json_t *document, FILE *out) {
    const char *offered = field_text(json_object_get(document, "summary_parts"), "command");
    size_t i;
    const json_t *region;
    json_array_foreach(json_object_get(document, "approvals"), i, region) {
        size_t count = json_array_size(json_object_get(region, "services"));
        if (count > 1 && !text_equal(field_text(region, "command"), offered)) {
            (void)fprintf(out, "To approve the %zu moves from %s: %s\n", count,
                          field_text(region, "region"), field_text(region, "command"));
        }
    }
}

void view_status_merged(const json_t *document, bool merges_table, FILE *out) {
    static const struct merging concerns = {"concerns", "service", concerns_are_alike,
                                            take_concern};
    static const struct merging services = {"services", "name", services_are_alike, take_service};
    json_t *copy = json_deep_copy(document);
    const char *merged = merge(copy, &concerns) ? "Concerns" : NULL;
    if (merges_table && json_array_size(json_object_get(copy, "services")) > TABLE_ROWS_MAX &&
        merge(copy, &services)) {
        merged = "Services";
    }
    view_status(copy, out);
    json_decref(copy);
    offer_approvals(document, out);
    if (merged != NULL) {
        (void)fprintf(out, "%s that are alike share a line. To see each: %s\n", merged,
                      ADVICE(status_all));
    }
}

void view_status_short(const json_t *document, FILE *out) {
    /* A pipe keeps the table's row for each service, because scripts may look for it. */
    view_status_merged(document, screen_of(out).width > 0, out);
}
