/* What people are told of a store that `before_switch` may have left writable. */
#include "test.h"
#include "golden.h"
#include "explain/concerns.h"
#include "move_scene.h"

static void copy_concern(void *context, const struct concern *concern) {
    *(struct concern *)context = *concern;
}

static void fail_over_with_failed_run(void) {
    open_with(WITH_RUNBOOK);
    begin_failover(east_down);
    carry_on_until(STEP_SWITCH);
    tell_of_program(RUN_STEP_STARTED);
    tell_of_program(RUN_STEP_FAILED);
}

TEST(test_the_alarm_about_a_store_does_not_end_because_a_move_begins, SHOWN) {
    fail_over_with_failed_run();
    group_carry_out(&group);
    (void)group_run(&group, EVERYBODY, all_up, 60, 1000, NULL);
    assert_int_equal(group_move(&group, "us-east-1", EXECUTION_SWITCHOVER, 0), CORE_OK);
    struct facts facts;
    look(&facts, LEADER_PLACE);
    facts.service_alarms[0] = ALARM_BIT(ALARM_STORE_WRITABLE);
    struct concern concern = {0};
    concerns_of_alarms(&facts, ALARM_BIT(ALARM_STORE_WRITABLE), copy_concern, &concern);
    assert_text_equal(concern.text, golden(1));
}

/* After how long `store_writable` fires; -1 if it has no cause. */
static int64_t store_pages_after_ms(void) {
    struct facts facts;
    struct concern concern = {0};
    look(&facts, LEADER_PLACE);
    concerns_of_alarms(&facts, ALARM_BIT(ALARM_STORE_WRITABLE), copy_concern, &concern);
    return concern.alarm == ALARM_NONE ? -1 : (int64_t)concern.page_after_ms;
}

TEST(test_a_store_that_may_be_writable, SHOWN) {
    fail_over_with_failed_run();
    assert_int_equal(store_pages_after_ms(), 30000);
    step_waits_ms = 60000; /* a move that is stuck puts nothing right */
    expect_alarms(ALARM_BIT(ALARM_STORE_WRITABLE));
    step_waits_ms = 0;
    group_carry_out(&group);
    expect_alarms(ALARM_BIT(ALARM_STORE_WRITABLE));
    expect_status("STORE WRITABLE",
                  "Users may be affected. nocturnal failed over 0s ago to us-west-2, and us-east-1 "
                  "is still down. "
                  "nocturnal: before_switch may have left the store writable in us-east-1, and the "
                  "active region is us-west-2. Runbook prepare must succeed from us-east-1 to "
                  "us-west-2, while us-east-1 stays up. If it restarts the application, users will "
                  "notice. To put it right: noctuactl run nocturnal prepare");

    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_ADOPT, 0), CORE_OK);
    group_carry_out(&group);
    expect_alarms(0);

    open_with(WITH_RUNBOOK);
    begin_switchover(STEP_SWITCH);
    assert_int_equal(group_choice(&group, COMMAND_CANCEL, ""), CORE_OK);
    show(document_status, LEADER_PLACE);
    expect_text("concerns.1.word", "STORE WRITABLE");
    expect_text("concerns.1.command", "noctuactl switchover nocturnal --to us-east-1");
}

TEST(test_an_old_region_that_fails_only_the_check_of_the_set_is_back, SHOWN) {
    open_with(WITH_RUNBOOK);
    begin_failover(east_down);
    carry_on_until(STEP_SWITCH);
    finish_runbook();
    group_carry_out(&group);
    struct report_opinion *opinion = &group.reports[LEADER_PLACE]->opinions[0][EAST];
    for (uint32_t n = 0; n < group.state->node_count; n++) {
        group.reports[n]->opinions[0][EAST].failing_ms = 0;
    }
    *opinion = (struct report_opinion){
        .value = OPINION_DOWN, .failing_ms = 1000, .worst_check = MONGO_CHECK_NAME};
    assert_int_equal(store_pages_after_ms(), -1);
    opinion->fails_alone = true;
    assert_int_equal(store_pages_after_ms(), 0);
}

TEST(test_the_second_run_waits_for_the_end_of_the_move, SHOWN) {
    fail_over_with_failed_run();
    carry_on_until(STEP_DNS);
    for (int has_ended = 0; has_ended < 2; has_ended++) {
        struct facts facts;
        struct concern concern = {0};
        look(&facts, LEADER_PLACE);
        concerns_of_alarms(&facts, ALARM_BIT(ALARM_STORE_WRITABLE), copy_concern, &concern);
        assert_string_equal(concern.command, has_ended ? "noctuactl run nocturnal prepare"
                                                       : "noctuactl watch nocturnal");
        assert_int_equal(concern.needs_action, has_ended);
        group_carry_out(&group);
    }
}

TEST(test_the_second_run_holds_moves_until_it_ends, SHOWN) {
    fail_over_with_failed_run();
    group_carry_out(&group);
    struct command *command = group_new(COMMAND_RUN);
    command->run = (struct command_run){
        .service = "nocturnal", .runbook = "prepare", .spec_index = group.state->spec_index};
    assert_int_equal(group_do(&group, command), CORE_OK);
    const struct override *veto = state_override(group.state, OVERRIDE_VETO, "nocturnal", NULL);
    assert_non_null(veto);
    assert_int_equal(veto->until_ms, group.wall_ms + 600000);
    command = group_new(COMMAND_RUN_STEP);
    command->run_step = (struct command_run_step){
        .number = group.state->applied_index, .phase = RUN_STEP_STARTED, .node_id = EU + 1};
    uint64_t number = command->run_step.number;
    assert_int_equal(group_do(&group, command), CORE_OK);
    pass((enum opinion_value[REGION_MAX]){OPINION_UP, OPINION_DOWN}, 40);
    assert_true(group_service(&group)->suspect.open);
    command = group_new(COMMAND_RUN_STEP);
    command->run_step =
        (struct command_run_step){.number = number, .phase = RUN_STEP_FAILED, .node_id = EU + 1};
    assert_int_equal(group_do(&group, command), CORE_OK);
    assert_null(state_override(group.state, OVERRIDE_VETO, "nocturnal", NULL));
    assert_false(group_service(&group)->suspect.open);
}

TEST(test_a_second_run_during_a_move_does_not_hold_its_undo, SHOWN) {
    fail_over_with_failed_run();
    assert_true(is_moving(&group));
    struct command *command = group_new(COMMAND_RUN);
    command->run = (struct command_run){
        .service = "nocturnal", .runbook = "prepare", .spec_index = group.state->spec_index};
    assert_int_equal(group_do(&group, command), CORE_OK);
    assert_null(state_override(group.state, OVERRIDE_VETO, "nocturnal", NULL));
}

TEST(test_an_unfinished_run_pages_unless_the_undo_is_quick, SHOWN) {
    const enum opinion_value west_down[REGION_MAX] = {OPINION_UP, OPINION_DOWN};
    open_with(WITH_RUNBOOK);
    begin_switchover(STEP_SWITCH);
    assert_int_equal(store_pages_after_ms(), -1);
    pass(west_down, 155);
    assert_int_equal(group_execution(&group)->turn, TURN_UNDO);
    assert_int_equal(store_pages_after_ms(), 30000);
    carry_on_until(STEP_SWITCH);
    finish_runbook();
    assert_int_equal(store_pages_after_ms(), -1);
}
