/* Shortens the output of `status` for a group with many services. Services in the same situation
 * share one line, so that the services that differ stand out. The functions here merge rows in a
 * copy of the status document, and view_status prints that copy. */
#include <string.h>

#include "base/advice.h"
#include "base/alarm.h"
#include "base/text.h"
#include "views.h"

#define ALIKE_MIN 3      /* the fewest alike rows that `status` merges into one line */
#define TABLE_ROWS_MAX 8 /* up to this many services, `status` shows each in its own row */

/* Describes how to merge the rows of one array in the status document. */
struct merging {
    /* The JSON key of the array, and the key under which each row has its service's name. */
    const char *list, *name;
    bool (*are_alike)(const json_t *a, const json_t *b);
    /* Updates `merged`, the row that will be printed for a set of alike rows, so that it also
     * covers `row`. */
    void (*take)(json_t *merged, const json_t *row);
};

static bool agree(const json_t *a, const json_t *b, const char *key) {
    return json_equal(json_object_get(a, key), json_object_get(b, key)) != 0;
}

static bool concerns_are_alike(const json_t *a, const json_t *b) {
    return json_is_integer(json_object_get(a, "alike")) && agree(a, b, "alike");
}

/* `merged` is one line of `status` that shows the same concern for several services, and `row` is
 * one of those concerns. Adjusts the command that the line advises. If one noctuactl command
 * handles all the services at once, the line advises that command. Otherwise, if the advised
 * command names one service, the line's text says that the command is only for that service. */
static void take_concern(json_t *merged, const json_t *row) {
    const char *service = field_text(row, "service");
    const char *text = field_text(row, "text");
    if (!agree(merged, row, "service")) {
        return;
    }
    if (field_text(row, "command_for_all")[0] != '\0') {
        (void)json_object_set(merged, "command", json_object_get(row, "command_for_all"));
        if (field_is(row, "alarm", alarm_word(ALARM_SUSPECT))) {
            (void)json_object_set_new(merged, "text", json_sprintf("%s. To stop every move", text));
            (void)json_object_set_new(merged, "leads_to_command", json_true());
        }
    } else if (strstr(field_text(row, "command"), service) != NULL) {
        (void)json_object_set_new(merged, "text", json_sprintf("%s. For %s", text, service));
        (void)json_object_set_new(merged, "leads_to_command", json_true());
    }
}

static bool services_are_alike(const json_t *a, const json_t *b) {
    const json_t *next_a = json_object_get(a, "next");
    const json_t *next_b = json_object_get(b, "next");
    return agree(a, b, "active") && agree(a, b, "mode") && agree(a, b, "state") &&
           agree(a, b, "target") && agree(a, b, "rule_rows") && agree(next_a, next_b, "action") &&
           agree(next_a, next_b, "obstacle") &&
           text_equal(field_text(next_a, "faults"), field_text(next_b, "faults"));
}

/* Adds the service in `row` to `merged`, a row of the status table that stands for several
 * services. `merged` shows the worst case of its services: the highest epoch (move number), the
 * longest replication lag, and the longest expected time until users are served. */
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

/* In the array of the status document that `how` names, replaces each set of at least ALIKE_MIN
 * alike rows with a single row, named "NAME and N more". Returns true if the array became
 * shorter. */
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
        /* Print only one row of each set of alike rows. For concerns, the key `alike` has the index
         * of the row that the server has chosen to represent the set, such as the one whose
         * countdown ends first. For other rows, take the first. */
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

/* For each region that several services are waiting for approval to leave, prints the command that
 * approves all those failovers. Skips a command that the summary sentence of `status` already
 * shows. */
static void offer_approvals(const json_t *document, FILE *out) {
    const char *offered = field_text(json_object_get(document, "summary_parts"), "command");
    size_t i;
    const json_t *region;
    json_array_foreach(json_object_get(document, "approvals"), i, region) {
        size_t count = json_array_size(json_object_get(region, "services"));
        if (count > 1 && !field_is(region, "command", offered)) {
            prose_print(out, "To approve the %zu moves from %s: %s", count,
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
        prose_print(out, "%s that are alike share a line. To see each: %s", merged,
                    ADVICE(status_all));
    }
}

void view_status_short(const json_t *document, FILE *out) {
    /* Merge the table of services only on a terminal. A script that reads the output from a pipe
     * may look for a particular service's row. */
    view_status_merged(document, screen_of(out).width > 0, out);
}
