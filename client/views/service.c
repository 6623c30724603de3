/* Shows one service to people (`status SERVICE`): what each node thinks of each region, the members
 * of the service's replica set, and its capacity. */
#include <inttypes.h>

#include "base/advice.h"
#include "base/text.h"
#include "views.h"

/* Longer texts are cut, so that one cell doesn't take the whole line. */
#define MEMBER_TROUBLE_SIZE 512
#define WORST_CHECK_SIZE 256
#define PRIMARY_LINE_SIZE 1024

/* What a person has to do about a service. */
static void print_concerns(const json_t *service, const char *name, FILE *out) {
    const json_t *concerns = json_object_get(service, "concerns");
    for (size_t i = 0; i < json_array_size(concerns); i++) {
        prose_print(out, "%s: %s", name, line_of(json_array_get(concerns, i)));
    }
}

/* "SECONDARY", "PRIMARY, writes" or "SECONDARY, hidden". The parent is the service. */
static const char *as_member_state(struct cell *cell) {
    const json_t *member = cell->row;
    bool writes_fail = field_true(json_object_get(cell->parent, "mongo"), "writes_fail");
    const char *more = field_true(member, "writable") && !writes_fail ? ", writes"
                       : field_true(member, "hidden")                 ? ", hidden"
                       : field_u64(member, "delay_s") > 0             ? ", delayed"
                                                                      : "";
    return cell_printf(cell, "%s%s", as_text(cell), more);
}

/* Writes that were rolled back stay on the member's disk, so a rollback is shown for as long as
 * somebody may look for them. */
#define ROLLBACK_TOLD_MS (UINT64_C(24) * 3600 * 1000)

/* Writes "rolled back 12m ago: ...", or "" if the member had no recent rollback. */
static void rollback_words(const json_t *member, char *text, size_t size) {
    char age[CELL_SIZE];
    const json_t *rolled_back = json_object_get(member, "rollback_age_ms");
    text[0] = '\0';
    if (field_true(member, "silent_in_rollback")) {
        (void)snprintf(text, size, "stopped answering while rolling back");
    } else if (json_is_integer(rolled_back) &&
               field_u64(member, "rollback_age_ms") <= ROLLBACK_TOLD_MS &&
               !field_is(member, "state", "ROLLBACK")) {
        (void)snprintf(text, size, "rolled back %s ago: see rollback/ below its data directory",
                       cell_duration(rolled_back, age));
    }
}

/* All that is wrong with a member, followed by what can be done. The parent is the service. */
static const char *as_member_trouble(struct cell *cell) {
    char rollback[128];
    char *text = cell->text;
    const char *trouble = as_text(cell);
    rollback_words(cell->row, rollback, sizeof rollback);
    bool both = trouble[0] != '\0' && rollback[0] != '\0';
    (void)text_append(text, MEMBER_TROUBLE_SIZE, "%s%s%s", trouble, both ? "; " : "", rollback);
    if (!field_true(cell->row, "kept_out")) {
        return text;
    }
    (void)text_append(text, MEMBER_TROUBLE_SIZE, "%sno vote since a forced reconfiguration",
                      text[0] != '\0' ? "; " : "");
    /* Other trouble must be repaired before a readmission. */
    if (trouble[0] == '\0' && view_may_advise(cell->parent)) {
        (void)text_append(
            text, MEMBER_TROUBLE_SIZE, ": %s",
            ADVICE(mongo_readmit, field_text(cell->parent, "name"), field_text(cell->row, "host")));
    }
    return text;
}

static const char *as_priority(struct cell *cell) {
    return cell_printf(cell, "%g", json_number_value(json_object_get(cell->row, cell->key)));
}

static const char *as_votes(struct cell *cell) {
    return field_true(cell->row, cell->key) ? "1" : "0";
}

static const struct column member_columns[] = {
    {"MEMBER", "host", as_text},
    {"REGION", "region", as_text},
    {"STATE", "state", as_member_state},
    {"LAG", "lag_ms", as_duration},
    {"AGE", "age_ms", as_duration},
    {"PRIORITY", "priority", as_priority},
    {"VOTES", "votes", as_votes},
    {"TROUBLE", "trouble", as_member_trouble},
    {0},
};

/* The line above the table of members: which member takes writes, or why none does. */
static void print_primary(const json_t *set, FILE *out) {
    char rate[CELL_SIZE];
    char line[PRIMARY_LINE_SIZE] = "";
    (void)TEXT_APPEND(line, "Replica set %s: ", field_text(set, "name"));
    if (!field_true(set, "read")) {
        (void)TEXT_APPEND(line, "no node has read its config");
    } else if (field_is_null(set, "primary")) {
        (void)TEXT_APPEND(line, "no primary takes writes");
        if (json_is_false(json_object_get(set, "majority"))) {
            (void)TEXT_APPEND(line, ": %" PRIu64 " of %" PRIu64 " voters answer, no majority",
                              field_u64(set, "voters_answering"), field_u64(set, "voters"));
        }
    } else {
        bool fails = field_true(set, "writes_fail");
        (void)TEXT_APPEND(
            line, "%s %s%s%s", field_text(set, "primary"), fails ? "is primary" : "takes writes",
            field_is_null(set, "primary_region") ? "" : ", in ", field_text(set, "primary_region"));
        if (fails) {
            (void)TEXT_APPEND(line, ", but write_check fails (%s)",
                              field_text(set, "write_trouble"));
        }
        if (!field_is_null(set, "write_age_ms")) {
            (void)TEXT_APPEND(line, "; w:majority write %s ago",
                              DURATION_TEXT(set, "write_age_ms"));
        }
        if (!field_is_null(set, "writes_per_s")) {
            (void)TEXT_APPEND(line, "; %s writes/s",
                              cell_about(json_object_get(set, "writes_per_s"), rate));
        }
    }
    prose_print(out, "%s", line);
}

static void print_set(const json_t *document, FILE *out) {
    const char *service = field_text(document, "name");
    const json_t *set = json_object_get(document, "mongo");
    const json_t *members = json_object_get(set, "members");
    if (!json_is_object(set)) {
        return;
    }
    print_primary(set, out);
    struct table table = table_with_columns(member_columns);
    table_add_array(&table, member_columns, members, document);
    table_show(table, out);
    const json_t *left_out = json_object_get(set, "left_out");
    for (size_t i = 0; i < json_array_size(left_out); i++) {
        const char *host = line_of(json_array_get(left_out, i));
        bool advises = view_may_advise(document);
        prose_print(out, "%s is out of the set since a forced reconfiguration%s%s", host,
                    advises ? ": when it runs, " : "",
                    advises ? ADVICE(mongo_readmit, service, host) : "");
    }
    const json_t *imposing = json_object_get(set, "imposing");
    for (size_t i = 0; i < json_array_size(imposing); i++) {
        prose_print(out,
                    "%s may have a config of a newer term than the set, which would win: start it "
                    "only with an empty data directory",
                    line_of(json_array_get(imposing, i)));
    }
}

/* The active region gets a star. */
static const char *as_region(struct cell *cell) {
    return cell_printf(cell, "%s%s", as_text(cell), field_true(cell->row, "active") ? " *" : "");
}

static const char *as_parent_number(struct cell *cell) {
    return cell_u64(field_u64(cell->parent, cell->key), cell->text);
}

static const struct column capacity_columns[] = {
    {"CAPACITY", "name", as_parent_text},
    {"REGION", "region", as_region},
    {"READY", "ready", as_number_or_unknown},
    {"ASKED", "asked", as_number_or_unknown},
    {"FOR A MOVE", "wanted", as_parent_number},
    {"AGE", "read_ms_ago", as_duration},
    {"TROUBLE", "trouble", as_text},
    {0},
};

static const struct column database_columns[] = {
    {"DATABASE", "name", as_text},
    {"REGION", "region", as_region},
    {"ROLE", "role", as_text},
    {"LAG", "lag_ms", as_duration},
    {"LAG AGE", "lag_age_ms", as_duration},
    {"TROUBLE", "trouble", as_text},
    {0},
};

static void print_capacity(const json_t *capacities, FILE *out) {
    struct table table = table_with_columns(capacity_columns);
    for (size_t i = 0; i < json_array_size(capacities); i++) {
        const json_t *capacity = json_array_get(capacities, i);
        table_add_array(&table, capacity_columns, json_object_get(capacity, "regions"), capacity);
    }
    table_show(table, out);
}

void view_tries(const json_t *service, uint64_t epoch, FILE *out) {
    const json_t *tries = json_object_get(service, "tries");
    for (size_t i = 0; i < json_array_size(tries); i++) {
        const json_t *row = json_array_get(tries, i);
        if (epoch == 0 ? !field_is(row, "result", "moved") : field_u64(row, "epoch") == epoch) {
            prose_print(out, "Result: %s.", field_text(row, "text"));
        }
    }
    if (!field_is_null(service, "owed_lowering")) {
        prose_print(out, "%s.", field_text(service, "owed_lowering"));
    }
}

void view_capacity(const json_t *document, FILE *out) {
    const json_t *capacities = json_object_get(document, "capacity");
    if (json_array_size(capacities) == 0) {
        (void)fprintf(out, "%s has no `capacity` in its spec\n", field_text(document, "name"));
        return;
    }
    print_capacity(capacities, out);
    view_tries(document, 0, out);
}

/* The check, its result, and for how long it has failed: "web http_status 503 for 12s". */
static const char *as_worst_check(struct cell *cell) {
    const json_t *worst = json_object_get(cell->row, cell->key);
    bool has_status = !field_is_null(worst, "http_status");
    if (!json_is_object(worst)) {
        return "";
    }
    (void)text_append(cell->text, WORST_CHECK_SIZE, "%s %s", field_text(worst, "check"),
                      field_text(worst, "code"));
    if (has_status) {
        (void)text_append(cell->text, WORST_CHECK_SIZE, " %" PRIu64,
                          field_u64(worst, "http_status"));
    }
    if (field_u64(worst, "failing_ms") != 0) { /* it is 0 if the check can't be made at all */
        (void)text_append(cell->text, WORST_CHECK_SIZE, " for %s",
                          DURATION_TEXT(worst, "failing_ms"));
    }
    return cell->text;
}

#define FIRST_NODE_COLUMN 2
#define NODE_COLUMN_MAX (TABLE_COLUMN_MAX - FIRST_NODE_COLUMN - 1)

static const char *as_opinion(struct cell *cell) {
    return line_of(
        json_array_get(json_object_get(cell->row, cell->key), cell->column - FIRST_NODE_COLUMN));
}

/* The table has a row for each region, and a column for each node's opinion of the region. */
static void print_verdicts(const json_t *document, FILE *out) {
    const json_t *nodes = json_object_get(document, "nodes");
    char headings[NODE_COLUMN_MAX][CELL_SIZE];
    struct column columns[TABLE_COLUMN_MAX + 1] = {{"REGION", "name", as_region},
                                                   {"VERDICT", "verdict", as_text}};
    uint32_t count = FIRST_NODE_COLUMN;
    for (size_t n = 0; n < json_array_size(nodes) && n < NODE_COLUMN_MAX; n++) {
        const json_t *node = json_array_get(nodes, n);
        (void)snprintf(headings[n], CELL_SIZE, "%s/%s", field_text(node, "name"),
                       field_text(node, "region"));
        columns[count++] = (struct column){headings[n], "opinions", as_opinion};
    }
    columns[count] = (struct column){"WORST CHECK", "worst", as_worst_check};
    struct table table = table_of(columns, document, "regions");
    for (uint32_t i = FIRST_NODE_COLUMN; i < count; i++) {
        table_colour(&table, i);
    }
    table_show(table, out);
}

void view_service(const json_t *document, FILE *out) {
    view_summary(document, out);
    print_verdicts(document, out);
    view_errors(document, out);
    view_line(json_object_get(document, "users"), "text", out);
    view_line(document, "sentence", out);
    print_concerns(document, field_text(document, "name"), out);
    print_set(document, out);
    if (json_array_size(json_object_get(document, "databases")) > 0) {
        table_show(table_of(database_columns, document, "databases"), out);
    }
    if (json_array_size(json_object_get(document, "capacity")) > 0) {
        print_capacity(json_object_get(document, "capacity"), out);
    }
    view_backups(document, out);
    view_rule_rows(document, "", "holds", out);
    view_list(json_object_get(document, "choices"), "Choices:\n  ", out);
    view_execution(json_object_get(document, "execution"), true, out);
}
