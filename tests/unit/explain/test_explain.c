/* Why a service moved or didn't, what a move would do, what was done; and the words for all that.
 * Expected texts are what operators read: a change here is a change of the interface. */
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "golden.h"
#include "base/text.h"
#include "explain/words.h"
#include "shown.h"

/* --- explain --- */

TEST(test_explain_headlines, SHOWN) {
    explain();
    expect_text("headline", "ADOPTED: epoch 1, us-east-1, done in 0s");
    let_east_die(12000);
    explain();
    expect_text("headline", "NOT MOVED YET: the service moves to us-west-2 in 18s");
    expect_text("failing.0", "confirmed");
    expect_text("sent", "Nothing was sent to any target.");
    expect_text("choices.1", "noctuactl veto nocturnal --for 30m --reason \"...\"");
    assert_true(group_run(&group, WITHOUT_EAST, east_down, 40, 1000, is_moving));
    explain();
    expect_text("headline", "MOVING: epoch 2 to us-west-2, switch is waiting");
    expect_text("gates.4.gate", "verdict");
    expect_text("gates.4.value", "down, votes 2");
    expect_text("gates.4.limit", "2");
    expect_text("gates.4.result", "pass");
    expect_text("cited.0.node", "n2");
    assert_true(json_array_size(at("evidence")) >= 3);
    group.wall_ms += 72000;
    group_carry_out(&group);
    explain();
    expect_text("headline", "MOVED: epoch 2, us-west-2, done in 72s");
    expect_text("sent", "1 request was sent to targets.");
}

TEST(test_explain_standby, SHOWN) {
    struct spec_capacity *capacity = spec_add_capacity(&group.state->spec, "app");
    capacity->has_standby = true;
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_STANDBY, 0), CORE_OK);
    explain();
    expect_text("headline", "LOWERING: epoch 2 to us-west-2, lower-app is waiting");
    show(document_status, LEADER_PLACE);
    expect_text("services.0.state", "ok");
    expect_text("services.0.move.phase", "lowering");
    group_carry_out(&group);
    explain();
    expect_text("headline", "LOWERED: epoch 2, us-west-2, done in 0s");
}

TEST(test_the_plan_to_lower_a_standby_in_maintenance_fails_like_the_command, SHOWN) {
    const uint32_t gate = GATE_BIT(GATE_TARGET_MAINTENANCE);
    uint32_t west = spec_find_region(&group.state->spec, "us-west-2");
    struct facts facts;
    struct move_preview plan;
    spec_add_capacity(&group.state->spec, "app")->has_standby = true;
    assert_int_equal(group_override(&group, OVERRIDE_MAINTENANCE, "us-west-2", 0), CORE_OK);
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_STANDBY, 0), CORE_MAINTENANCE);
    scene_facts(&group, LEADER_PLACE, &facts);
    assert_int_equal(preview_move(&facts, 0, EXECUTION_STANDBY, west, 0, &plan), CORE_OK);
    assert_int_equal(plan.failing, gate);
    assert_int_equal(preview_move(&facts, 0, EXECUTION_STANDBY, west, gate, &plan), CORE_OK);
    assert_int_equal(plan.failing, 0);
}

TEST(test_explain_prepared, SHOWN) {
    group_service(&group)->execution.kind = EXECUTION_PREPARE;
    explain();
    expect_text("headline", "PREPARED: epoch 1, us-east-1, done in 0s");
}

TEST(test_explain_both_down, SHOWN) {
    assert_true(group_run(&group, WITHOUT_EAST, both_down, 20, 1000, is_suspected));
    (void)group_run(&group, WITHOUT_EAST, both_down, 40, 1000, NULL);
    assert_false(is_moving(&group));
    explain();
    expect_text("headline", "NOT MOVED: target_healthy fails (12 of 13 gates pass)");
    expect_null("to");
    show(document_status, LEADER_PLACE);
    expect_text("services.0.state", "blocked");
    expect_text("services.0.if_active_died", "stays: no region can take over");
}

TEST(test_explain_false_alarm, SHOWN) {
    let_east_die(5000);
    (void)group_run(&group, EVERYBODY, all_up, 3, 1000, NULL);
    explain();
    expect_text("headline", golden(1));
}

TEST(test_explain_lapsed, SHOWN) {
    let_east_die(0);
    assert_true(group_run(&group, WITHOUT_EAST, east_down, 40, 1000, is_moving));
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    explain();
    expect_text("headline", "NOT MOVED: epoch 2 lapsed: veto");
    expect_text("sent", "Nothing was sent to any target.");
}

/* --- plan --- */

TEST(test_plan, SHOWN) {
    struct facts facts;
    static struct move_preview move;
    assert_int_equal(preview_failover(WEST, 0, &move), CORE_OK);
    assert_int_equal(move.failing, 0);
    scene_facts(&group, LEADER_PLACE, &facts);
    group.state->spec.services[0].rto_ms = 900000;
    keep(document_plan(&facts, &move));
    expect_text("from", "us-east-1");
    expect_text("to", "us-west-2");
    expect_number("epoch.old", 1);
    expect_number("epoch.new", 2);
    expect_text("plan", move.hash);
    expect_number("rto_ms", 900000);
    expect_text("steps.0.name", "switch");
    expect_text("steps.0.target", "nocturnal");
    expect_text("steps.0.now", "us-east-1");
    expect_text("steps.0.then", "us-west-2");
    expect_text("steps.1.name", "dns");
    expect_text("steps.1.target", "nocturnal.com");
    expect_text("steps.1.needs.0", "switch");
    expect_number("passing", 7);
    expect_number("total", 7);
    expect_number("decision_ms", 40000);
    group.state->spec.services[0].mode = MODE_ADVISE;
    keep(document_plan(&facts, &move));
    expect_null("decision_ms");
}

/* The hash is of everything that a "yes" is about. */
TEST(test_plan_hash, SHOWN) {
    static struct move_preview first;
    static struct move_preview second;
    assert_int_equal(preview_failover(WEST, 0, &first), CORE_OK);
    assert_int_equal(preview_failover(WEST, 0, &second), CORE_OK);
    assert_string_equal(first.hash, second.hash);
    assert_int_equal(preview_failover(WEST, GATE_BIT(GATE_VETOED), &second), CORE_OK);
    assert_string_not_equal(first.hash, second.hash);
    group.state->spec_index++;
    assert_int_equal(preview_failover(WEST, 0, &second), CORE_OK);
    assert_string_not_equal(first.hash, second.hash);
    group.state->spec_index--;
    group.state->services[0].epoch++;
    assert_int_equal(preview_failover(WEST, 0, &second), CORE_OK);
    assert_string_not_equal(first.hash, second.hash);
    assert_int_equal(preview_failover(EAST, 0, &second), CORE_NO_REGION); /* it is there */
    assert_int_equal(preview_failover(EU, 0, &second), CORE_NO_REGION);   /* a witness */
    assert_int_equal(preview_failover(NONE_INDEX, 0, &second), CORE_NO_REGION);
    group.state->services[0].adopted = false;
    assert_int_equal(preview_failover(WEST, 0, &second), CORE_NOT_ADOPTED);
}

/* --- history --- */

TEST(test_history, SHOWN) {
    struct facts facts;
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    group.wall_ms += 72000;
    group_carry_out(&group);
    scene_facts(&group, LEADER_PLACE, &facts);
    struct history_query query = {.service = "nocturnal", .epoch = 2, .with_events = true};
    keep(document_history(&facts, &query));
    assert_int_equal(json_array_size(at("moves")), 1);
    expect_number("moves.0.epoch", 2);
    expect_number("moves.0.took_ms", 72000);
    expect_text("moves.0.by", "alice");
    expect_text("moves.0.kind", "failover");
    expect_text("moves.0.result", "done");
    expect_text("events.0.kind", "moving");
    expect_text("events.0.text", "epoch 2, us-west-2");
    expect_text("events.1.text", "us-east-1 -> us-west-2");
    query = (struct history_query){.limit = 1};
    keep(document_history(&facts, &query));
    assert_int_equal(json_array_size(at("moves")), 1);
    assert_int_equal(json_array_size(at("events")), 0);
    query = (struct history_query){.service = "other", .with_events = true};
    keep(document_history(&facts, &query));
    assert_int_equal(json_array_size(at("moves")), 0);
}

TEST(test_every_event_has_words, SHOWN) {
    for (unsigned kind = 0; kind < EVENT_KIND_COUNT; kind++) {
        struct event event = {.kind = (enum event_kind)kind, .index = 7, .epoch = 3};
        (void)TEXT_COPY(event.region, "us-east-1");
        (void)TEXT_COPY(event.subject, "dns");
        (void)TEXT_COPY(event.actor, "alice");
        (void)TEXT_COPY(event.detail, "why \xc3"); /* cut in a letter */
        keep(document_event(&event, 9));
        assert_non_null(json_string_value(at("text")));
        expect_text("kind", event_kind_text((enum event_kind)kind));
        expect_text("detail", "why ");
    }
}

/* --- small texts --- */

TEST(test_durations) {
    static const struct {
        uint64_t ms;
        const char *text;
    } rows[] = {{0, "0s"},         {420, "420ms"},   {1000, "1.0s"},    {1890, "1.8s"},
                {9999, "9.9s"},    {44000, "44s"},   {94999, "94s"},    {120000, "2m"},
                {200000, "3m20s"}, {1800000, "30m"}, {7500000, "2h5m"}, {7200000, "2h"},
                {86400000, "24h"}, {259200000, "3d"}};
    char text[DURATION_TEXT_SIZE];
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        assert_string_equal(duration_format(rows[i].ms, text), rows[i].text);
    }
}

TEST(test_gate_texts) {
    static const struct {
        enum gate gate;
        struct gate_reading reading;
        const char *value, *limit;
    } rows[] = {
        {GATE_MODE, {GATE_FAIL, MODE_OBSERVE, MODE_AUTO, 0, 0}, "observe", "auto, or approved"},
        {GATE_MODE,
         {GATE_PASS, MODE_ADVISE, MODE_AUTO, 0, 0},
         "advise, approved",
         "auto, or approved"},
        {GATE_AUTOMATION, {GATE_FAIL, 1, 0, 0, 0}, "halted", "on"},
        {GATE_PAUSED, {GATE_PASS, 0, 0, 0, 0}, "no", "no"},
        {GATE_VETOED, {GATE_FAIL, 1, 0, 0, 0}, "yes", "no"},
        {GATE_VERDICT, {GATE_PASS, 2, 2, 0, 0}, "down, votes 2", "2"},
        {GATE_VERDICT, {GATE_FAIL, 1, 2, 0, 0}, "votes 1", "2"},
        {GATE_CONFIRMED, {GATE_PASS, 44000, 30000, 0, 0}, "44s", "30s"},
        {GATE_OBSERVERS, {GATE_FAIL, 1, 2, 0, 0}, "1", "2"},
        {GATE_IN_PROGRESS, {GATE_FAIL, 1, 0, 0, 0}, "one is open", "none"},
        {GATE_IN_PROGRESS, {GATE_FAIL, 0, 0, 0, 0}, "half-moved", "none"},
        {GATE_COOLDOWN, {GATE_PASS, UINT64_MAX, 1800000, 0, 0}, "never", "30m"},
        {GATE_COOLDOWN, {GATE_FAIL, 600000, 1800000, 0, 0}, "10m", "30m"},
        {GATE_FLAPPING, {GATE_FAIL, 2, 2, 0, 0}, "2", "2"},
        {GATE_TARGET_HEALTHY, {GATE_PASS, 2, 2, 0, 0}, "up, votes 2", "2"},
        {GATE_TARGET_MAINTENANCE, {GATE_FAIL, 0, 0, 0, 0}, "yes", "no"},
        {GATE_TARGET_READY, {GATE_FAIL, 1, 1, 0, 0}, "a record has no value for it", "ready"},
        {GATE_TARGET_READY, {GATE_FAIL, 2, 1, 0, 0}, "no room (max_active)", "ready"},
        {GATE_DEBTS, {GATE_PASS, 0, 7, 0, 0}, "0", "7"},
        {GATE_CLOCK, {GATE_FAIL, UINT64_MAX, 5000, 0, 0}, "not known", "5.0s"},
        {GATE_REPLICATION_LAG,
         {GATE_FAIL, 94000, 10000, 51000, 30000},
         "94s (51s old)",
         "10s (30s)"},
        {GATE_REPLICATION_LAG,
         {GATE_FAIL, UINT64_MAX, 10000, UINT64_MAX, 30000},
         "not known",
         "10s (30s)"},
        {GATE_MONGO_MEMBER, {GATE_FAIL, 0, 1, 0, 0}, "none", "one"},
        {GATE_MONGO_MAJORITY, {GATE_FAIL, 2, 3, 0, 0}, "2", "3"},
        {GATE_MONGO_DATA, {GATE_PASS, 3, 3, 0, 0}, "3", "3"},
        {GATE_MONGO_ELECTION, {GATE_PASS, 0, 20000, 0, 0}, "has a primary", "20s"},
        {GATE_MONGO_ELECTION, {GATE_FAIL, 12000, 20000, 0, 0}, "12s", "20s"},
        {GATE_MONGO_ROLLBACK, {GATE_FAIL, 1, 0, 0, 0}, "1", "0"},
        {GATE_MONGO_CONFIG, {GATE_FAIL, 0, 1, 0, 0}, "not committed", "committed"},
        {GATE_MONGO_OPLOG, {GATE_FAIL, 90000, 60000, 0, 0}, "90s", "60s"},
        {GATE_MONGO_VERSIONS, {GATE_PASS, 404, 404, 0, 0}, "of one kind", "of one kind"},
    };
    char text[GATE_TEXT_SIZE];
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        document_gate_value(rows[i].gate, &rows[i].reading, text);
        assert_string_equal(text, rows[i].value);
        document_gate_limit(rows[i].gate, &rows[i].reading, text);
        assert_string_equal(text, rows[i].limit);
    }
}
