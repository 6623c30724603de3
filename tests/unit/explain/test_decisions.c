/* The decisions that Noctua leaves to a person, as pages, `status` and `explain` show them. */
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "explain/concerns.h"
#include "explain/ready.h"
#include "explain/users.h"
#include "documents/sections.h"
#include "move_scene.h"

#define FAIL_OVER "noctuactl failover nocturnal --to us-west-2 --reason \"...\""
#define GO_BACK                                                                                    \
    "noctuactl failover nocturnal --to us-east-1 --skip replication_lag --reason \"...\""

static const struct database_reading primary = {
    .role = DATABASE_PRIMARY, .followers = 1u << WEST, .has_lag = true};
static const struct database_reading unknown = {.role = DATABASE_UNKNOWN, .obstacle = "timeout"};
static const enum opinion_value west_down[REGION_MAX] = {OPINION_UP, OPINION_DOWN};

static void watch_ledger(void) {
    open_with(WITH_RUNBOOK);
    group.state->spec.services[0].databases[0] =
        (struct spec_database){"ledger", "ledger.sh", 5000, 4000, 10000, 30000};
    group.state->spec.services[0].database_count = 1;
    group.database[EAST] = primary;
    group.database[WEST] = (struct database_reading){.role = DATABASE_STANDBY, .has_lag = true};
    pass(all_up, 2);
}

static char page[2 * CONCERN_TEXT_SIZE];
static uint64_t page_news;

static void keep_page(void *context, const struct concern *concern) {
    page_news = concern->news;
    (void)concern_line(context, concern, page, sizeof page);
}

static void expect_part(const char *text, const char *part) {
    if (strstr(text, part) == NULL) {
        fail_msg("'%s' lacks '%s'", text, part);
    }
}

static void find_page(enum alarm alarm) {
    struct facts facts;
    page[0] = '\0';
    look(&facts, LEADER_PLACE);
    concerns_of_alarms(&facts, ALARM_BIT(alarm), keep_page, &facts);
}

static void expect_page(enum alarm alarm, const char *part) {
    find_page(alarm);
    expect_part(page, part);
}

static enum users_get judge_users(void) {
    struct facts facts;
    look(&facts, LEADER_PLACE);
    return users_judge(&facts, 0, 0);
}

static bool has_choice(const char *text) {
    explain();
    bool has = false;
    for (size_t i = 0; i < json_array_size(at("choices")); i++) {
        has = has || text_equal(json_string_value(json_array_get(at("choices"), i)), text);
    }
    return has;
}

static void hide_primary(void) {
    watch_ledger();
    group.database[EAST] = unknown;
    group.url_works[EAST] = true;
    pass(east_down, 3);
}

static void promote_west(void) {
    group.database[EAST] = unknown;
    begin_failover(east_down);
    carry_on_until(STEP_BEFORE_SWITCH);
    begin_step(STEP_BEFORE_SWITCH);
    finish_runbook();
    group.database[WEST].role = DATABASE_PRIMARY;
}

TEST(test_a_move_that_waits_because_the_url_works_names_the_override, SHOWN) {
    open_with(WITH_COPIES);
    group.url_works[EAST] = true;
    begin_failover(east_down);
    carry_on_until(STEP_SCALE);
    pass(east_down, 2);
    expect_page(ALARM_MOVING, "Only if users aren't served, move it now: " FAIL_OVER);
    stalled_ms = 60000;
    expect_page(
        ALARM_MOVE_STOPPED,
        "while its public URL works, us-east-1 is left only for a region that is fully ready");
    expect_part(page, "Users are in us-east-1, which fails its checks and has the lease");
    expect_part(page, "Only if users aren't served, move it now: " FAIL_OVER);
    assert_true(has_choice("wait: noctuactl watch nocturnal"));
    assert_true(has_choice("only if users aren't served, move it now: " FAIL_OVER));
}

TEST(test_a_failover_without_a_destination_names_the_override, SHOWN) {
    open_with(0);
    group.url_works[EAST] = true;
    group.input.readings[0].zones_fail = true;
    pass(east_down, 60);
    expect_page(ALARM_BLOCKED, "while its public URL works");
    expect_part(page, "Only if users aren't served, move it now: " FAIL_OVER);
}

TEST(test_a_page_says_that_the_url_works_although_the_database_is_silent, SHOWN) {
    watch_ledger();
    group.database[EAST] = unknown;
    pass(east_down, 3);
    expect_page(ALARM_SUSPECT, "us-east-1 is down");
    assert_null(strstr(page, "public URL"));
    assert_int_equal(judge_users(), USERS_SEEM_UNSERVED);
    group.url_works[EAST] = true;
    pass(east_down, 1);
    expect_page(ALARM_SUSPECT, "its database doesn't answer, but the public URL works");
    assert_int_equal(judge_users(), USERS_MAY_FAIL);
}

TEST(test_a_late_warning_of_unseen_writes_repeats_the_page, SHOWN) {
    watch_ledger();
    group.database[EAST] = unknown;
    pass(east_down, 3);
    expect_page(ALARM_SUSPECT, "us-east-1 is down");
    uint64_t first_news = page_news;
    group.url_works[EAST] = true;
    pass(east_down, 1);
    expect_page(ALARM_SUSPECT, "a failover loses them");
    assert_true(page_news > first_news);
}

/* The ruling and the outage's record change in two log entries. */
TEST(test_the_page_is_not_repeated_before_it_has_the_warning, SHOWN) {
    hide_primary();
    group.state->services[0].outage.notes.url = OUTAGE_URL_WORKS;
    expect_page(ALARM_SUSPECT, "by its checks, but the public URL works");
    assert_int_equal(page_news, 0);
}

TEST(test_a_veto_for_a_hidden_primary_is_no_answer_to_a_failing_url, SHOWN) {
    hide_primary();
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    pass(east_down, 60);
    find_page(ALARM_BLOCKED);
    assert_string_equal(page, "");
    group.url_works[EAST] = false;
    pass(east_down, 2);
    expect_page(ALARM_BLOCKED, "its database may have taken writes that a failover loses");
}

TEST(test_the_end_of_a_veto_warns_of_unseen_writes, SHOWN) {
    hide_primary();
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 20000), CORE_OK);
    pass(east_down, 2);
    expect_page(ALARM_MOVE_SOON, "may have taken writes that a failover loses");
}

TEST(test_that_page_does_not_depend_on_the_order_of_the_regions, SHOWN) {
    watch_ledger();
    promote_west();
    carry_on_until(STEP_KIND_COUNT);
    group.database[EAST] = (struct database_reading){.role = DATABASE_STANDBY, .has_lag = true};
    pass(all_up, 60);
    group.database[WEST] = unknown;
    group.url_works[WEST] = true;
    pass(west_down, 3);
    expect_page(ALARM_SUSPECT, "us-west-2 is down, and its database doesn't answer");
}

TEST(test_a_lag_that_cannot_be_measured_again_needs_a_person, SHOWN) {
    watch_ledger();
    group.database[WEST].lag_ms = 200;
    group.database[WEST].lag_age_ms = 41000;
    pass(east_down, 60);
    expect_page(ALARM_BLOCKED, "can at any moment"); /* the primary still answers */
    group.database[EAST] =
        (struct database_reading){.role = DATABASE_CHANGING, .obstacle = "stopped"};
    pass(east_down, 1);
    expect_page(ALARM_BLOCKED, "does not move by itself: ");
    expect_part(page, "a person must decide: the last lag in us-west-2 was 200ms, and a failover "
                      "may lose up to 4");
    expect_part(
        page,
        "To accept that loss: noctuactl failover nocturnal --to us-west-2 --skip replication_lag");
    assert_false(has_choice("wait"));
}

TEST(test_no_lag_bounds_the_loss_of_a_hidden_primary, SHOWN) {
    watch_ledger();
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    group.database[EAST] = unknown;
    pass(east_down, 60);
    explain();
    expect_part(json_string_value(at("loss.text")), "up to ");
    group.url_works[EAST] = true;
    pass(east_down, 2);
    group.url_works[EAST] = false;
    pass(east_down, 2);
    explain();
    expect_text("loss.text", "an unknown amount of acknowledged writes");
}

TEST(test_the_decision_about_a_hidden_primary_names_no_bound, SHOWN) {
    watch_ledger();
    group.database[WEST].lag_ms = 200;
    group.database[WEST].lag_age_ms = 41000;
    group.database[EAST] = unknown;
    group.url_works[EAST] = true;
    pass(east_down, 60);
    expect_page(ALARM_BLOCKED, "a person must decide: the last lag in us-west-2 was 200ms, and a "
                               "failover may lose any amount of writes");
}

TEST(test_the_last_page_of_a_failover_names_an_unknown_loss, SHOWN) {
    hide_primary();
    promote_west();
    pass(east_down, 1);
    group_carry_out(&group);
    expect_page(ALARM_MOVING, "us-east-1 is still down. The failover may have lost an unknown "
                              "amount of writes");
}

static void return_as_primary(bool has_lag) {
    group.database[EAST] = (struct database_reading){
        .role = DATABASE_PRIMARY, .began_index = group.index, .has_lag = has_lag};
    pass(all_up, 3);
}

TEST(test_every_page_names_the_way_back_after_the_switch, SHOWN) {
    watch_ledger();
    promote_west();
    carry_on_until(STEP_DNS);
    return_as_primary(false);
    stalled_ms = 60000;
    expect_page(ALARM_TWO_PRIMARIES, "If DNS can be changed, keep the one in us-west-2, where the "
                                     "service is moving, and stop the other's writes");
    expect_part(page, "If DNS can't be changed, stop nothing, but go back, and lose the new "
                      "region's writes; " GO_BACK);
    expect_page(ALARM_MOVE_STOPPED, GO_BACK);
    explain();
    expect_text("choices.0", "go back, and lose what the new region has written: " GO_BACK);
}

TEST(test_without_a_lease_a_move_that_has_switched_waits_for_a_person, SHOWN) {
    watch_ledger();
    group.state->spec.services[0].policy.lease_ms = 0;
    promote_west();
    carry_on_until(STEP_DNS);
    return_as_primary(false);
    pass(all_up, 40);
    expect_page(ALARM_TWO_PRIMARIES, "Keep the one in us-east-1, where the users are");
    expect_page(ALARM_BLOCKED, "The move goes on only if you stop the old primary");
    expect_part(page, GO_BACK);
}

TEST(test_the_primary_to_keep_is_where_the_rule_wants_the_service, SHOWN) {
    watch_ledger();
    group.state->spec.services[0].policy.lease_ms = 0;
    promote_west();
    return_as_primary(true);
    expect_page(ALARM_TWO_PRIMARIES, "Keep the one in us-east-1");
    expect_part(page, "stop neither before the move has ended");
    expect_page(ALARM_MOVE_STOPPED, "Noctua undoes the move, back to us-east-1");
    expect_part(page,
                "us-west-2 lacks the writes that the users' region has taken since its return");
    pass(east_down, 40);
    expect_page(ALARM_TWO_PRIMARIES, "Keep the one in us-west-2, where the service is moving");
    carry_on_until(STEP_KIND_COUNT);
    assert_string_equal(group.state->moves[group.state->move_count - 1].to, "us-west-2");
    json_t *row = json_object();
    document_fill_lost(&group.state->moves[group.state->move_count - 1], row);
    keep(row);
    expect_text("lost", "an unknown amount");
}

TEST(test_an_undo_is_not_called_a_failover, SHOWN) {
    open_with(0);
    begin_failover(east_down);
    carry_on_until(STEP_SWITCH);
    group_carry_out(&group);
    expect_page(ALARM_MOVING,
                "nocturnal has failed over to us-west-2, and us-east-1 is still down");
    group_service(&group)->execution.turn = TURN_UNDO;
    expect_page(ALARM_MOVING, "nocturnal has ended its move to us-west-2");
}

static bool ready_says(const char *part) {
    static struct move_preview preview;
    struct facts facts;
    bool is_ready;
    look(&facts, LEADER_PLACE);
    assert_int_equal(document_ready_move(&facts, 0, NONE_INDEX, &preview), CORE_OK);
    keep(document_ready(&facts, &preview, &is_ready));
    char *rows = json_dumps(at("rows"), 0);
    bool says = strstr(rows, part) != NULL;
    free(rows);
    return says;
}

TEST(test_ready_warns_of_a_cooldown_beyond_the_objective, SHOWN) {
    struct spec_service *spec = &group.state->spec.services[0];
    spec->rto_ms = spec->policy.cooldown_ms = 900000;
    assert_false(ready_says("Shorten `cooldown`"));
    spec->policy.cooldown_ms = 1800000;
    assert_true(ready_says("keeps its users there for up to 30m"));
}

TEST(test_ready_warns_of_a_database_that_another_service_promotes, SHOWN) {
    watch_ledger();
    assert_false(ready_says("shared database"));
    (void)spec_add_service(&group.state->spec, "admin");
    assert_true(ready_says("admin promotes ledger too"));
}

TEST(test_a_sentence_that_is_too_long_loses_whole_sentences, SHOWN) {
    struct concern concern = {.command = "noctuactl cancel shop"};
    char words[CONCERN_TEXT_SIZE] = "It waits. ";
    memset(words + strlen(words), 'x', CONCERN_TEXT_SIZE - 20);
    concern_end_sentence(&concern, words, "To stop it");
    assert_string_equal(concern.sentence, "It waits. To stop it: noctuactl cancel shop");
}
