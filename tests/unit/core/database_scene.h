/* A service with one watched database, for the tests of such databases. */
#ifndef TEST_CORE_DATABASE_SCENE_H
#define TEST_CORE_DATABASE_SCENE_H

#include "core/database.h"
#include "play.h"

#define MAX_LAG_MS 10000
#define MAX_LAG_AGE_MS 30000

static const struct database_reading primary = {
    .role = DATABASE_PRIMARY, .followers = 1u << WEST, .has_lag = true};
static const struct database_reading standby = {.role = DATABASE_STANDBY, .has_lag = true};
static const struct database_reading unknown = {.role = DATABASE_UNKNOWN, .obstacle = "timeout"};

static inline struct group *open_with(uint32_t features) {
    struct group *group = play_open(WITH_RUNBOOK | features);
    struct spec *spec = play_spec(group);
    spec->services[0].databases[spec->services[0].database_count++] =
        (struct spec_database){"ledger", "ledger.sh", 5000, 4000, MAX_LAG_MS, MAX_LAG_AGE_MS};
    assert_int_equal(group_spec(group, spec), CORE_OK);
    group->database[EAST] = primary;
    group->database[WEST] = standby;
    assert_false(play_lead(group, 2));
    return group;
}

static inline enum core_error order(struct group *group, enum execution_kind kind, uint32_t skip) {
    group_report(group, EVERYBODY, all_up);
    return group_move(group, "us-west-2", kind, skip);
}

static inline struct database_reading *reported(struct group *group, uint32_t node,
                                                uint32_t region) {
    return &group->reports[node]->opinions[0][region].databases[0];
}

#endif
