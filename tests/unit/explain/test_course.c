/* What people are told of a move that waits, or that Noctua ends, undoes or redirects. Expected
 * texts are what operators read. */
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "golden.h"
#include "base/text.h"
#include "core/message.h"
#include "core/move.h"
#include "core/steady.h"
#include "explain/concerns.h"
#include "explain/outlook_words.h"
#include "explain/ending.h"
#include "explain/users.h"
#include "move_scene.h"

static const enum opinion_value west_down[REGION_MAX] = {OPINION_UP, OPINION_DOWN};
static const enum opinion_value only_north[REGION_MAX] = {OPINION_DOWN, OPINION_DOWN,
                                                          [NORTH] = OPINION_UP};

static json_t *course_of_service(const struct facts *facts) {
    struct outlook outlook;
    outlook_judge(facts, 0, &outlook);
    return course_document(facts, &outlook);
}

static void expect_course(const char *waits_for, const char *text) {
    struct facts facts;
    look(&facts, LEADER_PLACE);
    keep(course_of_service(&facts));
    expect_text("text", text);
    expect_text("waits_for", waits_for);
}

static void expect_ending(const char *word) {
    struct facts facts;
    look(&facts, LEADER_PLACE);
    keep(document_history(&facts, &(struct history_query){.service = "nocturnal", .epoch = 2}));
    if (word == NULL) {
        expect_null("moves.0.ending");
    } else {
        expect_text("moves.0.ending", word);
    }
}

/* --- no progress --- */

TEST(test_a_runbook_that_hangs_pages_after_a_minute, SHOWN) {
    open_with(WITH_RUNBOOK);
    begin_failover(east_down);
    uint64_t before = course_progress(group.state, 0);
    carry_on_until(STEP_SWITCH);
    uint64_t progress = course_progress(group.state, 0);
    assert_true(before != 0 && progress != before);
    tell_of_program(RUN_STEP_STARTED);
    assert_int_equal(course_progress(group.state, 0), progress);
    stalled_ms = COURSE_STALLED_MS - 1;
    expect_alarms(0);
    stalled_ms = COURSE_STALLED_MS;
    expect_alarms(HELP);
    expect_status("SWITCH WAITS",
                  "Users seem to get no service. The move of nocturnal to us-west-2 waits: runbook "
                  "prepare is at step 1 of 2. "
                  "Users are in us-east-1, which is down; no region has the lease; before_switch "
                  "may have made us-west-2 writable. If the runbook hasn't ended by 22:23:54 UTC "
                  "(in 10 minutes), the "
                  "step fails. The run: noctuactl runs 31");
}

TEST(test_a_failover_that_waits_for_copies_pages, SHOWN) {
    open_with(WITH_COPIES);
    begin_failover(east_down);
    begin_step(STEP_CAPACITY);
    end_lease();
    assert_int_not_equal(course_progress(group.state, 0), 0);
    stalled_ms = COURSE_STALLED_MS;
    expect_alarms(HELP);
    expect_course("copies", golden(1));
}

TEST(test_a_move_that_only_prepares_pages_nobody, SHOWN) {
    open_with(WITH_COPIES);
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    begin_step(STEP_CAPACITY);
    assert_int_equal(course_progress(group.state, 0), 0);
    expect_status("moving",
                  "Users are served. nocturnal is moving from us-east-1 to us-west-2, and serves "
                  "all users there in "
                  "about 68s, plus the time for copies to start. The move waits: us-west-2 has too "
                  "few copies ready. Users are in us-east-1, which is up and has the lease. The "
                  "cut-over begins when us-west-2 is ready. If ready_within is over first, the "
                  "move stops. To stop it: noctuactl cancel nocturnal --reason \"...\"");
    pass(west_down, 5);
    expect_alarms(0);

    open_with(WITH_COPIES);
    group.errors[EAST] = ERRORS_TOO_MANY;
    group.is_better[WEST] = true;
    begin_failover(all_up);
    begin_step(STEP_CAPACITY);
    assert_int_equal(course_progress(group.state, 0), 0);
    expect_alarms(0);
    expect_course("copies", golden(1));
    pass(east_down, 5);
    assert_int_not_equal(course_progress(group.state, 0), 0);
}

TEST(test_a_pause_inside_the_runbook, SHOWN) {
    open_with(WITH_RUNBOOK);
    begin_switchover(STEP_SWITCH);
    tell_of_program(RUN_STEP_STARTED);
    assert_int_equal(group_override(&group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    tell_of_program(RUN_STEP_DONE);
    stalled_ms = COURSE_STALLED_MS;
    expect_status("SWITCH WAITS",
                  "Users may be unable to write. The move of nocturnal to "
                  "us-west-2 waits: alice paused "
                  "moves. Users are in "
                  "us-east-1, which is up; no region has the lease; before_switch may have made "
                  "us-west-2 writable. After the pause, runbook prepare goes on with step 2 of 2. "
                  "To go on: noctuactl resume nocturnal");
}

TEST(test_a_pause_after_the_promotion_stops_all_writes, SHOWN) {
    open_with(WITH_RUNBOOK);
    begin_switchover(STEP_SWITCH);
    finish_runbook();
    assert_int_equal(group_override(&group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    struct facts facts;
    look(&facts, LEADER_PLACE);
    assert_int_equal(users_judge(&facts, 0, 0), USERS_CANNOT_WRITE);
}

/* --- a destination in trouble --- */

TEST(test_a_switchover_that_has_taken_only_the_lease_is_ended_at_once, SHOWN) {
    open_with(0);
    begin_switchover(STEP_SWITCH);
    pass(west_down, 2);
    expect_alarms(TURNED);
    expect_status(
        "MOVE ENDED",
        "Users are served. nocturnal: us-west-2 was down, so Noctua ended the switchover; "
        "nothing was promoted. Users are in us-east-1, which is up and has the lease. "
        "The details: noctuactl history nocturnal");
    expect_ending("ended");
    pass(all_up, 300);
    expect_alarms(0);
}

/* Old releases recorded no cause. */
TEST(test_an_ending_without_a_cause, SHOWN) {
    struct move move = {.kind = EXECUTION_SWITCHOVER, .epoch = 2, .to = "us-west-2"};
    char ended[CONCERN_TEXT_SIZE] = "", undone[CONCERN_TEXT_SIZE] = "";
    ending_say(&(struct ending){ENDING_ENDED, &move, ""}, ended);
    assert_text_equal(ended, golden(1));
    ending_say(&(struct ending){ENDING_UNDONE, &move, "us-east-1"}, undone);
    assert_text_equal(undone, golden(2));
}

/* The leader's clock was an hour ahead when the move began. */
TEST(test_the_end_of_a_move_pages_whenever_the_move_began, SHOWN) {
    open_with(0);
    begin_switchover(STEP_SWITCH);
    group.state->services[0].execution.start_wall_ms += 3600000;
    pass(west_down, 35);
    expect_alarms(TURNED);
    pass(all_up, 300);
    expect_alarms(0);
}

TEST(test_a_cancel_is_no_ending, SHOWN) {
    open_with(0);
    begin_switchover(STEP_SWITCH);
    assert_int_equal(group_choice(&group, COMMAND_CANCEL, ""), CORE_OK);
    expect_alarms(0);
    expect_ending(NULL);
}

/* The runbook may have stopped the application on purpose. */
TEST(test_a_destination_may_fail_during_the_runbook, SHOWN) {
    open_with(WITH_RUNBOOK);
    begin_switchover(STEP_SWITCH);
    pass(west_down, 5);
    expect_alarms(0);
    finish_runbook();
    expect_course("step", golden(1));
    pass(west_down, 32); /* it has `confirm` to come back */
    expect_alarms(HELP);
}

TEST(test_a_destination_that_has_returned, SHOWN) {
    open_with(0);
    begin_failover(east_down);
    carry_on_until(STEP_SWITCH);
    pass(both_down, 3);
    expect_course("down", golden(1));
    pass(east_down, 3);
    expect_course("returned", golden(2));
    expect_alarms(HELP);
}

TEST(test_an_undo_asks_nobody_to_mend_the_service, SHOWN) {
    open_with(WITH_RUNBOOK);
    begin_switchover(STEP_SWITCH);
    tell_of_program(RUN_STEP_STARTED);
    pass(west_down, 155); /* the runbook may explain the first two minutes */
    assert_true(group_execution(&group)->turn == TURN_UNDO && group_service(&group)->half_moved);
    carry_on_until(STEP_SWITCH);
    group.reports[EU]->applied_index = 0;
    expect_alarms(TURNED);
    expect_status(
        "MOVE UNDONE",
        "Users may be unable to write. nocturnal: us-west-2 was down, so "
        "Noctua began epoch 3 to undo the "
        "switchover, back to "
        "us-east-1. Epoch 3 is under way: a stopped program of runbook prepare may still run on "
        "n3. Users are in us-east-1, which is up; no region has the lease; its store may be "
        "read-only until before_switch has ended. The runbook goes on "
        "when that program ends, or n3 falls silent. The details: noctuactl history nocturnal");
    expect_ending("undone");
    finish_runbook();
    group_carry_out(&group);
    expect_alarms(TURNED);
    expect_status("MOVE UNDONE",
                  "Users are served. nocturnal: us-west-2 was down, so Noctua began epoch 3 to "
                  "undo the switchover, "
                  "back to us-east-1. Users are in us-east-1, which is up and has the lease. Epoch "
                  "3 is over (done). The details: noctuactl history nocturnal");
    expect_ending("undone");
}

TEST(test_an_undo_waits_for_a_gate_and_for_approval, SHOWN) {
    open_with(WITH_RUNBOOK);
    set_mode(MODE_ADVISE);
    begin_switchover(STEP_SWITCH);
    pass(west_down, 155);
    expect_alarms(HELP | ALARM_BIT(ALARM_APPROVAL_WANTED));
    expect_status("WAITS FOR APPROVAL",
                  "Users may be unable to write. The move of nocturnal to "
                  "us-west-2 waits: us-west-2 is down. "
                  "Users are in "
                  "us-east-1, which is up; no region has the lease; before_switch may have made "
                  "us-west-2 writable. Noctua undoes the move, back to us-east-1, when you "
                  "approve. To approve: noctuactl approve nocturnal --to us-east-1");
    explain();
    expect_text("choices.0", golden(1));
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    expect_alarms(HELP | ALARM_BIT(ALARM_BLOCKED));
    expect_status(
        "BLOCKED",
        "Users may be unable to write. The move of nocturnal to us-west-2 "
        "waits: us-west-2 is down, and alice "
        "vetoed moves. "
        "Users are in us-east-1, which is up; no region has the lease; before_switch may have made "
        "us-west-2 writable. Noctua undoes the move, back to us-east-1, as soon as nothing blocks "
        "that"
        ". To allow it: noctuactl unveto nocturnal");
}

TEST(test_a_redirection, SHOWN) {
    const enum opinion_value seen[REGION_MAX] = {OPINION_DOWN, OPINION_UP, [NORTH] = OPINION_UP};
    open_with(WITH_NORTH);
    begin_failover(seen);
    carry_on_until(STEP_SWITCH);
    pass(only_north, 5);
    expect_course("down", golden(1));
    pass(only_north, 30);
    group_carry_out(&group);
    expect_alarms(TURNED);
    expect_status(
        "MOVE REDIRECTED",
        "Users are served. nocturnal: us-west-2 was down, so Noctua redirected the failover to "
        "ca-central-1, as epoch 3. Users are in ca-central-1, which is up and has the "
        "lease. Epoch 3 is over (done). The details: noctuactl history nocturnal");
    expect_ending("redirected");
}

TEST(test_messages_continue_in_a_redirection, SHOWN) {
    const enum opinion_value seen[REGION_MAX] = {OPINION_DOWN, OPINION_UP, [NORTH] = OPINION_UP};
    open_with(WITH_NORTH);
    begin_failover(seen);
    carry_on_until(STEP_SWITCH);
    struct service *s = group_service(&group);
    s->told[s->told_count++] =
        (struct told){.receiver = "slack", .epoch = 2, .number = MESSAGE_FIRST};
    pass(only_north, 35);
    uint64_t delay_ms = 60000;
    assert_true(ending_continues_thread(group.state, 0, "slack", &delay_ms));
    assert_int_equal(delay_ms, 0);
    delay_ms = 60000;
    assert_false(ending_continues_thread(group.state, 0, "customers", &delay_ms));
    assert_in_range(delay_ms, 25000, 30000);
}

TEST(test_errors_say_why_a_cold_standby_is_not_tried_again, SHOWN) {
    static const enum opinion_value east_alone[REGION_MAX] = {OPINION_UP};
    open_with(WITH_COPIES);
    group.state->spec.services[0].capacity[0].has_standby = true;
    group.state->spec.services[0].checks[0].standby = STANDBY_SKIP;
    assert_int_equal(group_tick(&group), CORE_OK);
    group_service(&group)->failed_start_ms[WEST] = group.state->time_ms;
    group.errors[EAST] = ERRORS_TOO_MANY;
    pass(east_alone, 5);
    show(document_status, LEADER_PLACE);
    expect_text("concerns.0.text", golden(1));
}

TEST(test_records_wait_for_a_destination_that_is_down, SHOWN) {
    open_with(0);
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    carry_on_until(STEP_DNS);
    pass(west_down, 8);
    expect_course("down", golden(1));
    show(document_status, LEADER_PLACE);
    expect_text("concerns.1.word", "RECORDS WAIT");
}

TEST(test_a_failover_of_a_person_waits, SHOWN) {
    open_with(0);
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    carry_on_until(STEP_SWITCH);
    pass(west_down, 60);
    expect_alarms(HELP);
    expect_course("down", golden(1));
}

static void expect_course_part(uint32_t node, const char *part) {
    struct facts facts;
    look(&facts, node);
    keep(course_of_service(&facts));
    if (strstr(json_string_value(at("text")), part) == NULL) {
        fail_msg("'%s' isn't in: %s", part, json_string_value(at("text")));
    }
}

TEST(test_no_undo_is_promised_for_a_half_moved_service, SHOWN) {
    open_with(0);
    begin_switchover(STEP_SWITCH);
    group_service(&group)->half_moved = true;
    pass(west_down, 60);
    expect_course_part(LEADER_PLACE, "Noctua doesn't give this move up by itself");
    assert_int_equal(group_override(&group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    expect_course_part(LEADER_PLACE, "us-west-2 is down, and alice paused moves");
    expect_course_part(LEADER_PLACE, "After the pause, the move goes on when us-west-2 is up");
    expect_text("command", "noctuactl cancel nocturnal --reason \"...\"");
}

TEST(test_a_step_at_work_does_not_hide_a_dead_destination, SHOWN) {
    open_with(0);
    begin_switchover(STEP_DNS);
    for (int i = 0; i < 3; i++) { /* INTENT, ATTEMPT, ACCEPTED */
        assert_int_equal(group_do(&group, group_next_step(&group, 0)), CORE_OK);
    }
    group.state->services[0].back_ms[WEST] = STEADY_DOWN;
    expect_course_part(LEADER_PLACE, "not yet in force everywhere, and us-west-2 is down");
}

static void expect_users_in(size_t region_count) {
    show(document_status, LEADER_PLACE);
    assert_int_equal(json_array_size(at("services.0.users_may_be_in")), region_count);
}

TEST(test_the_status_says_where_users_may_be, SHOWN) {
    open_with(WITH_NORTH);
    expect_users_in(1);
    begin_switchover(STEP_DNS);
    group_service(&group)->users_behind = 0; /* the first of several zones has changed */
    expect_users_in(2);
    expect_text("services.0.users_may_be_in.0", "us-east-1");
    struct execution *move = &group_service(&group)->execution;
    struct step *dns = &move->steps[execution_find_step(move, STEP_DNS) - move->steps];
    dns->phase = STEP_REFUSED; /* the move stays open while it raises capacity */
    expect_users_in(2);
    dns->phase = STEP_DONE;
    expect_users_in(1);
    dns->phase = STEP_WAITING;
    group_service(&group)->execution.phase = EXECUTION_ENDED;
    expect_users_in(1);
    expect_text("services.0.users_may_be_in.0", "us-west-2");
    group_service(&group)->half_moved = true;
    expect_users_in(3);
}

TEST(test_users_may_be_where_a_zone_points, SHOWN) {
    static const struct {
        const char *points_to;
        size_t region_count;
    } zones[] = {{"", 1}, {"us-west-2", 2}, {"another region", 3}};
    struct facts facts;
    open_with(WITH_NORTH);
    scene_facts(&group, LEADER_PLACE, &facts);
    for (size_t i = 0; i < ARRAY_LENGTH(zones); i++) {
        scene_read_targets(&facts, (struct target_facts){.result = TARGET_FOREIGN,
                                                         .words = MARKED_OF("edited"),
                                                         .remedy = TARGET_REMEDY_REPAIR,
                                                         .points_to = zones[i].points_to});
        keep(document_status(&facts));
        assert_int_equal(json_array_size(at("services.0.users_may_be_in")), zones[i].region_count);
    }
}

TEST(test_only_the_leader_knows_the_gates_of_a_replica_set, SHOWN) {
    open_with(WITH_RUNBOOK);
    set_mode(MODE_ADVISE);
    begin_switchover(STEP_SWITCH);
    pass(west_down, 155);
    group.state->spec.services[0].mode = MODE_AUTO;
    group.state->spec.services[0].mongo.used = true;
    expect_course_part(0, "back to us-east-1, unless a gate of the database blocks that");
}

TEST(test_a_cold_standby_gets_the_users_of_a_dead_region, SHOWN) {
    static const enum opinion_value seen[REGION_MAX] = {OPINION_DOWN};
    open_with(WITH_COPIES);
    group.state->spec.services[0].capacity[0].has_standby = true;
    group.state->spec.services[0].checks[0].standby = STANDBY_SKIP;
    begin_failover(seen);
    begin_step(STEP_CAPACITY);
    pass(seen, 35);
    end_lease();
    expect_course_part(LEADER_PLACE, "doesn't pass its checks yet");
    expect_course_part(LEADER_PLACE, "The wait (ready_within) ends at 22:16:54 UTC");
    pass(seen, 150);
    assert_true(move_may_take_step(group.state, 0, STEP_DNS));
}

TEST(test_records_may_have_changed_without_a_reply, SHOWN) {
    open_with(0);
    begin_switchover(STEP_DNS);
    struct execution *execution = &group_service(&group)->execution;
    const struct step *dns = execution_find_step(execution, STEP_DNS);
    execution->steps[dns - execution->steps].phase = STEP_ATTEMPTED;
    expect_course_part(LEADER_PLACE, "has the lease; the records may point to us-west-2 already");
}

TEST(test_released_records_do_not_play_down_a_later_outage, SHOWN) {
    open_with(0);
    begin_switchover(STEP_DNS);
    assert_int_equal(group_choice(&group, COMMAND_RELEASE, "dns"), CORE_OK);
    pass(west_down, 8);
    show(document_status, LEADER_PLACE);
    assert_true(text_starts_with(json_string_value(at("summary")),
                                 "Users seem to get no service. us-west-2 is down. "));
}
