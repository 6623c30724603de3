/* Reads a service's key `databases`, which names the programs that read the roles and positions of
 * databases other than MongoDB (docs/topics/databases.md). */
#include "reader.h"

#define LAG_MAX_MS (UINT64_C(7) * 24 * 3600 * 1000)

#define AT(member) VALUE_AT(struct spec_database, member)

static const struct value_row database_rows[] = {
    {"program", VALUE_TEXT, AT(program), .required = true,
     .doc = "the command that prints a region's role and position"},
    {"interval", VALUE_DURATION, AT(interval_ms), .low = 1000, .high = DATABASE_TIME_MAX_MS,
     .standard = "5s", .doc = "time from one reading to the next"},
    {"timeout", VALUE_DURATION, AT(timeout_ms), .low = 100, .high = DATABASE_TIME_MAX_MS,
     .standard = "4s", .doc = "how long the program may take"},
    {"max_lag", VALUE_DURATION, AT(max_lag_ms), .low = 0, .high = LAG_MAX_MS, .standard = "10s",
     .doc = "how far behind a standby may be to be promoted"},
    {"max_lag_age", VALUE_DURATION, AT(max_lag_age_ms), .low = 1000, .high = LAG_MAX_MS,
     .standard = "30s", .doc = "how old the measured lag may be"},
};
const struct value_table spec_database_keys = {database_rows, ARRAY_LENGTH(database_rows),
                                               "a database"};

/* Returns how many programs a node runs in one round for all services so far. */
static uint32_t count_readings(const struct spec *spec) {
    uint32_t count = 0;
    for (uint32_t s = 0; s < spec->service_count; s++) {
        count += spec->services[s].database_count * (1 + spec->services[s].target_count);
    }
    return count;
}

void read_databases(const struct service_reader *s, const struct yaml_node *node) {
    if (yaml_is_null(node) || !reader_expect_mapping(s->findings, node)) {
        return;
    }
    for (const struct yaml_node *one = node->first; one != NULL; one = one->next) {
        if (s->service->database_count == DATABASE_MAX) {
            find_error_at_key(s->findings, one, "more than %d databases in one service",
                              DATABASE_MAX);
            return;
        }
        struct spec_database *database = &s->service->databases[s->service->database_count++];
        value_read_name(one, "a database", database->name, s->findings);
        if (!value_table_read(&spec_database_keys, one, one, database, s->findings)) {
            continue;
        }
        if (database->program[0] != '\0') {
            check_program(s, yaml_find(one, "program"), database->program, false);
        }
        if (database->max_lag_age_ms != 0 && database->interval_ms >= database->max_lag_age_ms) {
            find_error_at_key(s->findings, one,
                              "%s: interval must be shorter than max_lag_age, or the lag is too "
                              "old for a failover",
                              database->name);
        }
    }
    if (node->first != NULL && yaml_is_null(yaml_find(s->places->node, "before_switch"))) {
        find_error_at_key(s->findings, node,
                          "databases: Noctua only reads them; name the runbook that promotes them "
                          "in `before_switch`");
    }
    if (count_readings(s->spec) > DATABASE_READING_MAX) {
        find_error_at_key(s->findings, node,
                          "databases: over %d in the spec, counting each once for every region "
                          "of its service",
                          DATABASE_READING_MAX);
    }
}
