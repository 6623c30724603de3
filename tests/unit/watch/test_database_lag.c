/* A node's readings of one watched database: the program's output, the source, and the lags. */
#include "database_lag.h"

#include <stdio.h>

#include "core_test.h"

#define UNKNOWN UINT64_MAX
#define PRIMARY "{\"role\": \"primary\", \"followers\": [\"us-west-2\"], \"position\": %d}"
#define ALONE "{\"role\": \"primary\", \"position\": %d}"
#define STANDBY "{\"role\": \"standby\", \"position\": %d}"
#define BY_ITSELF "{\"role\": \"standby\", \"lag_ms\": %d}"

static const struct spec_database database = {.interval_ms = 5000, .max_lag_ms = 10000};
static struct spec *spec;
static struct database_history history;
static struct database_warnings warnings;
static uint32_t active;
static bool is_settled;

static int setup(void **state) {
    (void)state;
    spec = spec_example();
    active = EAST;
    is_settled = true;
    database_history_init(&history, active, 1000000);
    return 0;
}

static int teardown(void **state) {
    (void)state;
    free(spec);
    return 0;
}
#define HISTORY setup, teardown

static void pass(uint64_t ms, bool is_source_down) {
    database_history_advance(&history, active, is_source_down, history.now_ms + ms);
}

/* A reading that takes no time. */
__attribute__((format(printf, 2, 3))) static void answer(uint32_t region, const char *format, ...) {
    struct database_answer parsed = {.began_ms = history.now_ms, .role = DATABASE_UNKNOWN};
    struct error error;
    char text[300];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    (void)database_parse_answer(spec, text, &parsed, &warnings, &error);
    database_history_add(&history, &database, region, &parsed, is_settled);
}

static void read_round(int east, int west) {
    pass(5000, false);
    answer(EAST, PRIMARY, east);
    answer(WEST, STANDBY, west);
}

static uint64_t lag_of(uint32_t region) {
    struct database_reading reading = database_history_read(&history, region);
    return reading.has_lag ? reading.lag_ms : UNKNOWN;
}

TEST(test_wrong_output_is_named, HISTORY) {
    static const char *const wrong[][2] = {
        {"", "one JSON object"},
        {"{\"role\": \"primary\"} {}", "one JSON object"},
        {"{\"role\": \"primary\", \"role\": \"standby\"}", "one JSON object"},
        {"{}", "needs `role`"},
        {"{\"role\": \"standby\", \"lag\": 0}", "`lag` is none of these keys"},
        {"{\"role\": \"unknown\"}", "primary, standby or changing"},
        {"{\"role\": null}", "needs `role`"},
        {"{\"role\": \"standby\", \"position\": -1}", "`position` must be a number"},
        {"{\"role\": \"standby\", \"position\": \"0/1A\"}", "`position` must be a number"},
        {"{\"role\": \"standby\", \"lag_ms\": 1e30}", "`lag_ms` must be a number"},
        {"{\"role\": \"standby\", \"obstacle\": false}", "`obstacle` must be a text"},
        {"{\"role\": \"standby\", \"warnings\": \"one\"}", "`warnings` must be a list"},
        {"{\"role\": \"primary\", \"followers\": \"us-west-2\"}", "a list of regions"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(wrong); i++) {
        struct database_answer parsed = {0};
        struct error error;
        assert_int_equal(database_parse_answer(spec, wrong[i][0], &parsed, &warnings, &error),
                         ERROR_PROTOCOL);
        assert_non_null(strstr(error.message, wrong[i][1]));
    }
    answer(WEST, "{\"role\": \"changing\", \"obstacle\": \"two\\nlines %0200d\"}", 0);
    struct database_reading reading = database_history_read(&history, WEST);
    assert_null(strchr(reading.obstacle, '\n'));
    assert_int_equal(strlen(reading.obstacle), DATABASE_OBSTACLE_SIZE - 1);
}

TEST(test_null_counts_as_left_out_and_a_fraction_is_dropped, HISTORY) {
    answer(EAST, PRIMARY, 1);
    answer(WEST, "{\"role\": \"standby\", \"position\": null, \"obstacle\": null, "
                 "\"followers\": null, \"warnings\": null, \"lag_ms\": 12.75}");
    assert_int_equal(lag_of(WEST), 12);
}

TEST(test_warnings_are_clean_lines_and_block_nothing, HISTORY) {
    answer(WEST, "{\"role\": \"standby\", \"warnings\": [\"a\\nb\", null, \"\", \"c\"]}");
    assert_int_equal(warnings.count, 2);
    assert_null(strchr(warnings.each[0], '\n'));
    assert_string_equal(database_history_read(&history, WEST).obstacle, "");
}

TEST(test_a_standby_that_stands_ahead_of_its_primary_has_no_lag, HISTORY) {
    for (int position = 100; position < 1000; position += 100) { /* the primary passes it */
        read_round(position, 450);
        assert_int_equal(lag_of(WEST), UNKNOWN);
    }
    assert_int_equal(database_history_read(&history, EAST).followers, 0);
    read_round(1000, 1000); /* it was rewound */
    assert_int_equal(lag_of(WEST), 0);
    assert_int_equal(database_history_read(&history, EAST).followers, 1u << WEST);
}

TEST(test_a_standby_that_has_the_dead_primarys_last_writes_keeps_its_lag, HISTORY) {
    read_round(100, 100);
    read_round(200, 201);
    for (int i = 0; i < 3; i++) {
        pass(5000, true);
        answer(EAST, "no answer");
        answer(WEST, STANDBY, 250);
        assert_int_equal(lag_of(WEST), 0);
    }
}

TEST(test_an_idle_or_busy_primary_leaves_no_lag, HISTORY) {
    for (int i = 0; i < 100; i++) {
        read_round(i < 50 ? 7 : 100 * i, i < 50 ? 7 : 100 * i + 1);
        assert_int_equal(lag_of(WEST), 0);
    }
}

TEST(test_the_lag_rises_while_the_link_stalls, HISTORY) {
    read_round(100, 100);
    for (int i = 1; i <= 100; i++) { /* longer than the marks reach back */
        read_round(100 + i, 100);
        assert_int_equal(lag_of(WEST), 5000 * i);
    }
    read_round(201, 199);
    assert_int_equal(lag_of(WEST), 10000);
}

TEST(test_a_standby_that_nobody_lists_has_no_lag, HISTORY) {
    answer(EAST, ALONE, 100);
    answer(WEST, STANDBY, 16000000);
    assert_int_equal(lag_of(WEST), UNKNOWN);
    answer(WEST, BY_ITSELF, 0);
    assert_int_equal(lag_of(WEST), UNKNOWN);
}

TEST(test_a_standby_that_is_rebuilt_loses_its_lag, HISTORY) {
    read_round(100, 100);
    read_round(200, 5);
    assert_int_equal(lag_of(WEST), UNKNOWN);
}

TEST(test_a_standbys_own_lag_counts_only_while_it_is_listed, HISTORY) {
    answer(EAST, PRIMARY, 1);
    answer(WEST, BY_ITSELF, 40000);
    pass(5000, false);
    answer(EAST, "no answer");
    answer(WEST, BY_ITSELF, 0);
    assert_int_equal(lag_of(WEST), 40000);
    assert_int_equal(database_history_read(&history, WEST).lag_age_ms, 5000);
}

TEST(test_a_lag_that_was_measured_earlier_is_that_much_older, HISTORY) {
    answer(EAST, "{\"role\": \"primary\", \"followers\": [\"us-west-2\"], \"one_way\": true}");
    answer(WEST, "{\"role\": \"standby\", \"lag_ms\": 200, \"lag_age_ms\": 180000}");
    pass(5000, false);
    assert_int_equal(lag_of(WEST), 200);
    assert_int_equal(database_history_read(&history, WEST).lag_age_ms, 185000);
    assert_int_equal(database_history_read(&history, WEST).lag_since_ms, 185000);
    assert_true(database_history_read(&history, EAST).is_one_way);
    answer(WEST, BY_ITSELF, 0);
    assert_int_equal(database_history_read(&history, WEST).lag_age_ms, 0);
}

TEST(test_an_obstacle_to_every_move_outweighs_one_to_a_switchover, HISTORY) {
    answer(WEST,
           "{\"role\": \"standby\", \"switchover_obstacle\": \"a\", \"needs_primary\": true}");
    struct database_reading reading = database_history_read(&history, WEST);
    assert_string_equal(reading.obstacle, "a");
    assert_true(reading.needs_primary && !database_has_obstacle(&reading));
    answer(WEST, "{\"role\": \"standby\", \"obstacle\": \"b\", \"switchover_obstacle\": \"a\"}");
    reading = database_history_read(&history, WEST);
    assert_string_equal(reading.obstacle, "b");
    assert_true(database_has_obstacle(&reading));
}

TEST(test_the_age_stands_still_while_the_source_is_voted_down, HISTORY) {
    read_round(100, 100);
    pass(8000, false);
    answer(EAST, "no answer");
    pass(600000, true);
    answer(WEST, STANDBY, 100);
    assert_int_equal(lag_of(WEST), 0);
    assert_int_equal(database_history_read(&history, WEST).lag_age_ms, 8000);
    assert_int_equal(database_history_read(&history, WEST).lag_since_ms, 608000);
}

TEST(test_a_second_primary_is_not_current, HISTORY) {
    read_round(100, 100);
    answer(WEST, ALONE, 101);
    pass(5000, false);
    answer(EAST, ALONE, 102);
    assert_int_equal(lag_of(WEST), UNKNOWN);
    assert_int_equal(lag_of(EAST), 0);
    answer(EAST, STANDBY, 102); /* as during a restart */
    answer(WEST, ALONE, 103);
    assert_int_equal(lag_of(WEST), UNKNOWN);
    answer(WEST, "{\"role\": \"primary\", \"followers\": [\"us-east-1\"]}");
    assert_int_equal(lag_of(WEST), 0);
}

TEST(test_the_age_grows_while_only_the_application_is_down, HISTORY) {
    answer(EAST, PRIMARY, 1);
    answer(WEST, BY_ITSELF, 0);
    answer(EAST, ALONE, 2);
    pass(60000, true);
    assert_int_equal(database_history_read(&history, WEST).lag_age_ms, 60000);
}

TEST(test_a_new_source_voids_all_lags, HISTORY) {
    read_round(100, 100);
    active = WEST;
    pass(1, false);
    answer(EAST, PRIMARY, 200);
    answer(WEST, ALONE, 101);
    assert_int_equal(lag_of(EAST), UNKNOWN);
    assert_int_equal(lag_of(WEST), 0);
}

TEST(test_the_source_follows_a_primary_that_was_handed_over, HISTORY) {
    read_round(100, 100);
    is_settled = false;
    pass(5000, false);
    answer(EAST, STANDBY, 100);
    answer(WEST, ALONE, 101);
    assert_int_equal(history.source, WEST);
    pass(5000, false);
    answer(EAST, ALONE, 100);
    assert_int_equal(lag_of(EAST), UNKNOWN);
    is_settled = true;
    answer(EAST, ALONE, 100);
    assert_int_equal(history.source, EAST);
}

TEST(test_a_lag_follows_its_region_through_a_new_spec, HISTORY) {
    read_round(5, 5);
    read_round(9, 5);
    read_round(9, 5);
    uint64_t lag_ms = lag_of(WEST);
    assert_true(lag_ms > 0 && lag_ms != UNKNOWN);
    uint32_t indexes[REGION_MAX];
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        indexes[r] = r == EAST ? 2 : r == WEST ? 0 : NONE_INDEX;
    }
    database_history_reindex(&history, indexes);
    active = 2;
    pass(1000, true);
    assert_int_equal(lag_of(0), lag_ms);
    assert_int_equal(database_history_read(&history, 2).followers, 1);
    assert_int_equal(database_history_read(&history, 1).role, DATABASE_UNREAD);
    answer(0, STANDBY, 9); /* the marks still list it */
    assert_int_equal(lag_of(0), 0);
}
