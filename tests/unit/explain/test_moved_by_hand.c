/* The DNS records point to a region that isn't active. Nobody may be told to repair them if the
 * repair would take the users away from the region that serves them. */
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "explain/concerns.h"
#include "explain/databases.h"
#include "explain/users.h"
#include "move_scene.h"

#define REPAIR "noctuactl repair nocturnal"
#define ADOPT "noctuactl adopt nocturnal --to us-west-2"
#define EXPLAIN "noctuactl explain nocturnal"
#define CHANGED "the records have changed"
#define HARMFUL CHANGED ". A repair would send the users to us-east-1, but "
#define IF_BY_HAND                                                                                 \
    ". If somebody has moved the service to us-west-2 by hand, with its data, have an admin "      \
    "accept that"
#define MAY_BE_NEWEST "the primary in us-west-2 may have the newest data"
#define EITHER "either region may have the newest data"
#define IF_MOVED                                                                                   \
    ". If somebody has moved the service from us-east-1 to us-west-2, with its data, have an "     \
    "admin run `adopt --to us-west-2`"
#define IF_NOT ". If not, repair the records"

static const enum opinion_value only_east_down[REGION_MAX] = {OPINION_DOWN, OPINION_UP};
static const enum opinion_value none_up[REGION_MAX] = {OPINION_DOWN, OPINION_DOWN};
static const struct database_reading primary = {.role = DATABASE_PRIMARY, .has_lag = true};
static const struct database_reading standby = {.role = DATABASE_STANDBY, .has_lag = true};
static const struct database_reading silent = {.role = DATABASE_UNKNOWN, .obstacle = "timeout"};

static struct facts facts;

static void point_records_to(const char *region) {
    scene_facts(&group, LEADER_PLACE, &facts);
    scene_read_targets(&facts, (struct target_facts){.result = TARGET_ELSEWHERE,
                                                     .words = MARKED_OF(CHANGED),
                                                     .remedy = TARGET_REMEDY_REPAIR,
                                                     .points_to = region});
}

static void observe(const enum opinion_value seen[REGION_MAX]) {
    set_mode(MODE_OBSERVE);
    pass(seen, 20);
    point_records_to("us-west-2");
}

static void watch_database(struct database_reading east, struct database_reading west) {
    struct spec_service *spec = &group.state->spec.services[0];
    spec->databases[0] = (struct spec_database){"ledger", "ledger.sh", 5000, 4000, 10000, 30000};
    spec->database_count = 1;
    group.database[EAST] = east;
    group.database[WEST] = west;
}

static void copy_concern(void *context, const struct concern *concern) {
    *(struct concern *)context = *concern;
}

static const struct concern *find_page(enum alarm alarm) {
    static struct concern page;
    page = (struct concern){0};
    concerns_of_alarms(&facts, ALARM_BIT(alarm), copy_concern, &page);
    return &page;
}

static void expect_page(const char *text, const char *command) {
    const struct concern *page = find_page(ALARM_RECORDS_ELSEWHERE);
    assert_string_equal(page->command, command);
    assert_string_equal(page->text, text);
    assert_int_equal(page->news, !text_equal(command, REPAIR));
}

static struct move *add_to_history(enum execution_kind kind, const char *from, const char *to) {
    struct move *move = &group.state->moves[group.state->move_count++];
    *move = (struct move){.service = "nocturnal", .kind = kind, .result = RESULT_DONE};
    (void)TEXT_COPY(move->from, from);
    (void)TEXT_COPY(move->to, to);
    return move;
}

static void plan_repair(void) {
    static struct move_preview preview;
    assert_int_equal(preview_move(&facts, 0, EXECUTION_REPAIR, EAST, 0, &preview), CORE_OK);
    assert_int_equal(preview.failing, 0);
    keep(document_plan(&facts, &preview));
}

TEST(test_both_choices_are_named_if_no_database_shows_where_the_data_is, SHOWN) {
    observe(all_up);
    expect_page(CHANGED IF_MOVED IF_NOT, REPAIR);
    plan_repair();
    assert_int_equal(json_array_size(at("warnings")), 0);
}

TEST(test_a_failover_by_hand_is_adopted, SHOWN) {
    observe(only_east_down);
    expect_page(HARMFUL "us-east-1 looks down" IF_BY_HAND, ADOPT);
    assert_int_equal(users_judge(&facts, 0, 0), USERS_MAY_FAIL);
    keep(document_explain(&facts, 0, NULL));
    assert_non_null(strstr(json_string_value(at("choices.0")), ADOPT));
    plan_repair();
    expect_text("warnings.0", "This repair takes the users from us-west-2 to us-east-1, but "
                              "us-east-1 looks down. Your other choices: " EXPLAIN);
}

TEST(test_a_drill_by_hand_is_adopted_if_the_database_shows_it, SHOWN) {
    watch_database(standby, primary);
    observe(all_up);
    expect_page(HARMFUL "the database's primary is in us-west-2" IF_BY_HAND, ADOPT);
    add_to_history(EXECUTION_FAILOVER, "us-west-2", "us-east-1");
    expect_page(HARMFUL "the database's primary is in us-west-2" IF_BY_HAND, ADOPT);
}

/* Home has returned after a failover by hand, before anybody has adopted the other region. */
TEST(test_nobody_is_told_to_stop_the_primary_that_has_the_users, SHOWN) {
    struct spec_service *spec = &group.state->spec.services[0];
    char command[CONCERN_TEXT_SIZE];
    watch_database(primary, primary);
    observe(all_up);
    (void)TEXT_COPY(spec->runbooks[spec->runbook_count].name, "region-is-back");
    spec->runbook_count++;
    expect_page(HARMFUL MAY_BE_NEWEST IF_BY_HAND, ADOPT);
    assert_false(databases_advise_way_back(&facts, 0, command));
    const struct concern *page = find_page(ALARM_TWO_PRIMARIES);
    assert_string_equal(
        page->text, "ledger has a second primary in us-west-2. DNS sends the users to us-west-2, "
                    "so check which side has the newest data before you stop either" IF_BY_HAND);
    assert_string_equal(page->command, ADOPT);
    uint64_t news = page->news;

    point_records_to("");
    assert_true(databases_advise_way_back(&facts, 0, command));
    assert_true(find_page(ALARM_TWO_PRIMARIES)->news < news);
}

TEST(test_a_silent_database_does_not_count_as_a_standby, SHOWN) {
    watch_database(silent, primary);
    observe(all_up);
    expect_page(HARMFUL MAY_BE_NEWEST IF_BY_HAND, ADOPT);
}

/* A tool has reset the records, and the old region has returned with its old primary. */
TEST(test_the_primary_that_a_failover_has_left_is_not_adopted, SHOWN) {
    const struct database_reading active[] = {primary, silent};
    add_to_history(EXECUTION_FAILOVER, "us-west-2", "us-east-1");
    add_to_history(EXECUTION_REPAIR, "us-east-1", "us-east-1");
    for (size_t i = 0; i < ARRAY_LENGTH(active); i++) {
        watch_database(active[i], primary);
        observe(all_up);
        expect_page(CHANGED, REPAIR);
    }
    observe(only_east_down);
    expect_page(HARMFUL "us-east-1 looks down", EXPLAIN);
}

/* Sentinel has made the promoted server a replica, which kept its data. */
TEST(test_a_promotion_that_was_undone_is_repeated_unless_users_have_moved, SHOWN) {
    const char *promote = "noctuactl run nocturnal prepare";
    const struct database_reading changing = {.role = DATABASE_CHANGING};
    open_with(WITH_RUNBOOK);
    watch_database(changing, (struct database_reading){.role = DATABASE_PRIMARY});
    pass(all_up, 2);
    scene_facts(&group, LEADER_PLACE, &facts);
    assert_string_equal(find_page(ALARM_PRIMARY_ELSEWHERE)->command, "noctuactl status nocturnal");
    add_to_history(EXECUTION_FAILOVER, "us-west-2", "us-east-1");
    assert_string_equal(find_page(ALARM_PRIMARY_ELSEWHERE)->command, promote);
    point_records_to("us-west-2");
    assert_string_equal(find_page(ALARM_PRIMARY_ELSEWHERE)->command, "noctuactl status nocturnal");

    watch_database(changing, silent);
    pass(all_up, 2);
    scene_facts(&group, LEADER_PLACE, &facts);
    assert_string_equal(find_page(ALARM_NO_PRIMARY)->command, promote);

    watch_database(changing, standby); /* the old primary has followed since */
    pass(all_up, 2);
    scene_facts(&group, LEADER_PLACE, &facts);
    assert_string_equal(find_page(ALARM_NO_PRIMARY)->command,
                        "noctuactl plan nocturnal --to us-west-2");
}

/* The failover has switched DNS, and still waits for copies. The history doesn't have it yet. */
TEST(test_the_primary_that_an_open_failover_has_left_is_not_adopted, SHOWN) {
    watch_database(primary, primary);
    observe(all_up);
    add_to_history(EXECUTION_SWITCHOVER, "us-west-2", "us-east-1");
    group_service(&group)->execution = (struct execution){
        .kind = EXECUTION_FAILOVER,
        .phase = EXECUTION_RUNNING,
        .from = WEST,
        .to = EAST,
        .steps = {{.kind = STEP_DNS, .phase = STEP_DONE}, {.kind = STEP_CAPACITY}},
        .step_count = 2};
    assert_false(execution_is_moving(&group_service(&group)->execution));
    expect_page(CHANGED, REPAIR);
}

/* Noctua can't know whether the earlier move by hand has left its primary behind, or whether the
 * team has demoted that primary, and has now moved by hand again. */
TEST(test_neither_side_is_advised_in_a_region_that_was_left_by_hand, SHOWN) {
    struct spec_service *spec = &group.state->spec.services[0];
    char command[CONCERN_TEXT_SIZE];
    watch_database(primary, primary);
    observe(all_up);
    (void)TEXT_COPY(spec->runbooks[spec->runbook_count].name, "region-is-back");
    spec->runbook_count++;
    add_to_history(EXECUTION_ADOPT, "us-west-2", "us-east-1");
    expect_page(HARMFUL EITHER IF_MOVED IF_NOT, EXPLAIN);
    assert_false(databases_advise_way_back(&facts, 0, command));
    const struct concern *page = find_page(ALARM_TWO_PRIMARIES);
    assert_string_equal(page->text,
                        "ledger has a second primary in us-west-2. DNS sends the users to "
                        "us-west-2, so check which side has the newest data before you stop "
                        "either" IF_MOVED IF_NOT);
    assert_string_equal(page->command, EXPLAIN);
    keep(document_explain(&facts, 0, NULL));
    expect_text("choices.0", "if somebody has moved the service from us-east-1 to us-west-2 by "
                             "hand, with its data: " ADOPT);
    expect_text("choices.1", "if the records were changed by mistake: " REPAIR);
    plan_repair();
    expect_text("warnings.0", "This repair takes the users from us-west-2 to us-east-1, but " EITHER
                              ". Your other choices: " EXPLAIN);

    watch_database(silent, primary);
    observe(only_east_down);
    expect_page(HARMFUL "us-east-1 looks down" IF_MOVED, EXPLAIN);
    keep(document_explain(&facts, 0, NULL));
    assert_non_null(strstr(json_string_value(at("choices.0")), ADOPT));
    assert_null(strstr(json_string_value(at("choices.1")), REPAIR));
}

TEST(test_a_second_failover_by_hand_without_a_watched_database_names_the_adoption, SHOWN) {
    add_to_history(EXECUTION_ADOPT, "us-west-2", "us-east-1");
    observe(all_up);
    expect_page(CHANGED IF_MOVED IF_NOT, REPAIR);
    observe(only_east_down);
    expect_page(HARMFUL "us-east-1 looks down" IF_MOVED, EXPLAIN);
}

/* After `noctuad recover`, the group doesn't know the active region, so the adoption has no origin.
 */
TEST(test_an_adoption_after_a_recovery_leaves_the_region_of_the_move_before, SHOWN) {
    watch_database(primary, primary);
    observe(all_up);
    add_to_history(EXECUTION_ADOPT, "", "us-west-2");
    add_to_history(EXECUTION_ADOPT, "", "us-east-1");
    expect_page(HARMFUL EITHER IF_MOVED IF_NOT, EXPLAIN);
}

TEST(test_the_advised_adoption_skips_the_gates_that_would_refuse_it, SHOWN) {
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 600000), CORE_OK);
    observe(only_east_down);
    expect_page(HARMFUL "us-east-1 looks down" IF_BY_HAND, ADOPT " --skip vetoed --reason \"...\"");
}

TEST(test_only_the_last_departure_from_the_region_counts, SHOWN) {
    watch_database(primary, primary);
    observe(all_up);
    add_to_history(EXECUTION_FAILOVER, "us-west-2", "us-east-1");
    add_to_history(EXECUTION_SWITCHOVER, "us-west-2", "us-east-1")->result = RESULT_CANCELLED;
    expect_page(CHANGED, REPAIR);
    /* A switchover demotes the primary that it leaves, so somebody has promoted it again. */
    add_to_history(EXECUTION_SWITCHOVER, "us-west-2", "us-east-1");
    add_to_history(EXECUTION_FAILOVER, "us-west-2", "us-east-1")->would_have = true;
    add_to_history(EXECUTION_ADOPT, "us-east-1", "us-east-1");
    (void)TEXT_COPY(add_to_history(EXECUTION_FAILOVER, "us-west-2", "us-east-1")->service, "other");
    expect_page(HARMFUL MAY_BE_NEWEST IF_BY_HAND, ADOPT);
}

TEST(test_the_adoption_follows_its_condition_at_once, SHOWN) {
    group.state->spec.services[0].policy.foreign_change = FOREIGN_REPAIR;
    observe(only_east_down);
    expect_page(HARMFUL "us-east-1 looks down" IF_BY_HAND, ADOPT);
}

TEST(test_records_that_left_without_the_database_are_repaired, SHOWN) {
    watch_database(primary, standby);
    observe(all_up);
    expect_page(CHANGED, REPAIR);
}

TEST(test_a_region_whose_database_is_a_standby_is_not_adopted, SHOWN) {
    watch_database(silent, standby);
    observe(only_east_down);
    expect_page(HARMFUL "us-east-1 looks down", EXPLAIN);
}

/* The records were left behind by Noctua's own move, so the data is in the active region. */
TEST(test_the_origin_of_an_unfinished_move_is_not_adopted, SHOWN) {
    group_service(&group)->execution.steps[0] =
        (struct step){.kind = STEP_DNS, .phase = STEP_RELEASED};
    group_service(&group)->execution.step_count = 1;
    observe(all_up);
    expect_page(CHANGED, REPAIR);
    observe(only_east_down);
    expect_page(HARMFUL "us-east-1 looks down", EXPLAIN);
}

TEST(test_a_dead_region_is_not_adopted, SHOWN) {
    observe(none_up);
    expect_page(CHANGED, REPAIR);
    assert_int_equal(users_judge(&facts, 0, 0), USERS_SEEM_UNSERVED);
}

TEST(test_only_a_region_of_the_service_is_adopted, SHOWN) {
    const char *const others[] = {"another region", group.state->spec.regions[EU].name};
    observe(only_east_down);
    for (size_t i = 0; i < ARRAY_LENGTH(others); i++) {
        point_records_to(others[i]);
        expect_page(CHANGED, REPAIR);
    }
}
