/* What people are told about watched databases. */
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "golden.h"
#include "base/text.h"
#include "explain/concerns.h"
#include "explain/ready.h"
#include "move_scene.h"

static const struct database_reading primary = {
    .role = DATABASE_PRIMARY, .followers = 1u << WEST, .has_lag = true};
static const struct database_reading standby = {.role = DATABASE_STANDBY, .has_lag = true};
static const struct database_reading unknown = {.role = DATABASE_UNKNOWN, .obstacle = "timeout"};
static const struct spec_database ledger = {"ledger", "ledger.sh", 5000, 4000, 10000, 30000};

static void watch_ledger(void) {
    open_with(WITH_RUNBOOK);
    group.state->spec.services[0].databases[0] = ledger;
    group.state->spec.services[0].database_count = 1;
    group.database[EAST] = primary;
    group.database[WEST] = standby;
    pass(all_up, 2);
}

static void ask_for(enum execution_kind kind) {
    static struct move_preview preview;
    struct facts facts;
    look(&facts, LEADER_PLACE);
    assert_int_equal(preview_move(&facts, 0, kind, WEST, 0, &preview), CORE_OK);
    keep(document_explain(&facts, 0, &preview));
}

TEST(test_a_refusal_names_the_database_and_the_cause, SHOWN) {
    const struct {
        struct database_reading east, west;
        const char *cause;
    } rows[] = {
        {primary, primary, "ledger has two primaries"},
        {unknown, standby, "no primary of ledger answers"},
        {primary, unknown, "ledger in us-west-2 is unknown (timeout)"},
        {{.role = DATABASE_PRIMARY},
         standby,
         "the primary of ledger in us-east-1 doesn't list us-west-2 as a follower"},
        {{.role = DATABASE_PRIMARY, .followers = 1u << WEST, .obstacle = "paused"},
         standby,
         "ledger in us-east-1 allows no switchover (paused)"},
        {primary,
         {.role = DATABASE_STANDBY,
          .has_lag = true,
          .blocks_only_switchovers = true,
          .obstacle = "w2 has diverged"},
         "ledger in us-west-2 allows no switchover (w2 has diverged)"},
    };
    watch_ledger();
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        group.database[EAST] = rows[i].east;
        group.database[WEST] = rows[i].west;
        pass(all_up, 1);
        ask_for(EXECUTION_SWITCHOVER);
        char wanted[CONCERN_TEXT_SIZE] = "";
        concern_say(wanted, "%s, so the gate fails", rows[i].cause);
        expect_text("choices.0", wanted);
    }
}

TEST(test_a_refusal_blames_only_a_database_whose_gate_fails, SHOWN) {
    watch_ledger();
    group.database[EAST] = unknown;
    pass(all_up, 1);
    group.state->spec.services[0].databases[1] = ledger;
    (void)TEXT_COPY(group.state->spec.services[0].databases[1].name, "cache");
    group.state->spec.services[0].database_count = 2;
    ask_for(EXECUTION_FAILOVER);
    expect_text("choices.0", "cache in us-west-2 is unread, so the gate fails");
}

TEST(test_a_blocked_failover_says_why_the_lag_stays_unknown, SHOWN) {
    watch_ledger();
    group.database[EAST] = unknown;
    group.database[WEST].has_lag = false;
    pass(east_down, 120);
    explain();
    assert_non_null(strstr(json_string_value(at("outage")),
                           "gate replication_lag fails for us-west-2, and no primary of ledger "
                           "answers"));
}

TEST(test_a_dead_database_leads_to_the_plan_of_a_failover, SHOWN) {
    watch_ledger();
    group.database[EAST] = unknown;
    pass(all_up, 1);
    show(document_status, LEADER_PLACE);
    expect_text("concerns.0.word", "DATABASE DOWN");
    expect_text("concerns.0.command", "noctuactl plan nocturnal --to us-west-2");
    group.database[WEST] = unknown;
    pass(all_up, 1);
    show(document_status, LEADER_PLACE);
    expect_text("concerns.0.command", "noctuactl status nocturnal");
}

/* The primary has restarted with an old `replicaof`, so each server follows the other. */
TEST(test_a_primary_that_has_become_a_standby_is_promoted_again, SHOWN) {
    watch_ledger();
    group.database[EAST] = standby;
    pass(all_up, 1);
    show(document_status, LEADER_PLACE);
    expect_text("concerns.0.command", "noctuactl run nocturnal prepare");
    group.database[EAST].lag_ms = 500; /* so the other region has been the primary since */
    pass(all_up, 1);
    show(document_status, LEADER_PLACE);
    expect_text("concerns.0.command", "noctuactl plan nocturnal --to us-west-2");
    group.database[EAST] = standby;
    group.database[WEST] = unknown; /* it may be a primary that nobody can read */
    pass(all_up, 1);
    show(document_status, LEADER_PLACE);
    expect_text("concerns.0.command", "noctuactl status nocturnal");
}

TEST(test_a_second_primary_that_cannot_follow_is_to_be_replaced, SHOWN) {
    watch_ledger();
    group.database[WEST] = primary;
    group.database[WEST].is_one_way = true;
    pass(all_up, 1);
    show(document_status, LEADER_PLACE);
    assert_non_null(
        strstr(json_string_value(at("concerns.0.text")), "replace it with a new replica"));
}

/* A failover would go on even if the standby lacked writes. */
TEST(test_a_cancelled_switchover_goes_on_as_a_switchover, SHOWN) {
    watch_ledger();
    begin_switchover(STEP_BEFORE_SWITCH);
    begin_step(STEP_BEFORE_SWITCH);
    tell_of_program(RUN_STEP_STARTED);
    assert_int_equal(group_choice(&group, COMMAND_CANCEL, ""), CORE_OK);
    pass(all_up, 1);
    explain();
    expect_text("choices.0", "continue: noctuactl switchover nocturnal --to us-west-2");
    expect_text("choices.1", "reverse: noctuactl switchover nocturnal --to us-east-1");

    group.database[WEST].lag_ms = 60000;
    pass(all_up, 1);
    explain();
    expect_text("choices.0", golden(1));
    expect_text("choices.1", golden(2));

    group.database[WEST] = standby;
    assert_int_equal(group_override(&group, OVERRIDE_MAINTENANCE, "us-east-1", 0), CORE_OK);
    pass(all_up, 1);
    explain();
    expect_text("choices.0", "continue: noctuactl switchover nocturnal --to us-west-2");
    group.state->override_count = 0;

    /* The runbook of a switchover would fail without the other region. */
    group.database[WEST] = standby;
    pass((const enum opinion_value[REGION_MAX]){OPINION_UP, OPINION_DOWN, OPINION_UP}, 2);
    explain();
    expect_text("choices.0", golden(3));
}

/* After the switch, the newest writes are in the new region. */
TEST(test_the_way_back_from_a_cancelled_switchover_warns_of_lost_writes, SHOWN) {
    watch_ledger();
    begin_switchover(STEP_WRITABLE);
    finish_runbook();
    carry_on_until(STEP_DNS);
    assert_int_equal(group_service(&group)->active, WEST);
    assert_int_equal(group_choice(&group, COMMAND_CANCEL, ""), CORE_OK);
    group.database[WEST] = (struct database_reading){.role = DATABASE_PRIMARY};
    group.database[EAST] = unknown;
    pass(all_up, 1);
    explain();
    expect_text("choices.0", golden(1));
    assert_true(text_starts_with(json_string_value(at("choices.1")),
                                 "reverse, even if that loses writes: noctuactl failover"));
}

/* Without a lease, the new region may take writes as soon as it is promoted. */
TEST(test_without_a_lease_the_way_back_warns_of_lost_writes_before_the_switch, SHOWN) {
    watch_ledger();
    begin_switchover(STEP_WRITABLE);
    finish_runbook();
    assert_int_equal(group_choice(&group, COMMAND_CANCEL, ""), CORE_OK);
    group.state->spec.services[0].policy.lease_ms = 0;
    pass((const enum opinion_value[REGION_MAX]){OPINION_UP, OPINION_DOWN, OPINION_UP}, 2);
    explain();
    assert_true(text_starts_with(json_string_value(at("choices.0")),
                                 "reverse, even if that loses writes: noctuactl failover"));
}

TEST(test_ready_warns_of_an_obstacle_that_one_node_has, SHOWN) {
    static struct move_preview preview;
    struct facts facts;
    bool is_ready;
    watch_ledger();
    group.reports[2]->opinions[0][WEST].databases[0] = unknown;
    look(&facts, LEADER_PLACE);
    assert_int_equal(document_ready_move(&facts, 0, NONE_INDEX, &preview), CORE_OK);
    keep(document_ready(&facts, &preview, &is_ready));
    char *rows = json_dumps(at("rows"), 0);
    assert_non_null(strstr(rows, "for n3, ledger in us-west-2 is unknown (timeout)"));
    assert_null(strstr(rows, "for n1, ledger"));
    free(rows);
}

TEST(test_the_loss_covers_a_replica_set_and_a_watched_database, SHOWN_WITH_SET) {
    ask_for(EXECUTION_FAILOVER);
    char wanted[CONCERN_TEXT_SIZE] = "";
    concern_say(wanted, "up to 3.0s of acknowledged writes; MongoDB: %s",
                json_string_value(at("loss.text")));
    group.state->spec.services[0].databases[0] = ledger;
    group.state->spec.services[0].database_count = 1;
    group.database[WEST] = standby;
    group.database[WEST].lag_ms = 3000;
    tell();
    ask_for(EXECUTION_FAILOVER);
    expect_text("loss.text", wanted);
    expect_number("loss.lag_ms", 3000);
    assert_true(json_is_true(at("loss.acked")));
}
