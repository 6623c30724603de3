/* The commands that a refusal, a page or `status` names help in the present situation. */
#include <string.h>

#include "test.h"
#include "golden.h"
#include "base/text.h"
#include "explain/documents.h"
#include "move_scene.h"

static const enum opinion_value west_down[REGION_MAX] = {OPINION_UP, OPINION_DOWN};

static void refuse(enum execution_kind kind, uint32_t to) {
    struct facts facts;
    struct move_preview asked;
    look(&facts, LEADER_PLACE);
    assert_int_equal(preview_move(&facts, 0, kind, to, 0, &asked), CORE_OK);
    assert_int_not_equal(asked.failing, 0);
    keep(document_explain(&facts, 0, &asked));
}

static void expect_choices(const char *first, const char *second) {
    expect_text("choices.0", first);
    if (second != NULL) {
        expect_text("choices.1", second);
    }
    assert_int_equal(json_array_size(at("choices")), second == NULL ? 1 : 2);
}

static bool summary_has(const char *part) {
    show(document_status, LEADER_PLACE);
    return strstr(json_string_value(at("summary")), part) != NULL;
}

TEST(test_a_refusal_offers_the_command_that_was_refused, SHOWN) {
    static const char unveto[] = "end the veto, and repeat the command: noctuactl unveto nocturnal";
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    refuse(EXECUTION_SWITCHOVER, WEST);
    expect_choices(unveto,
                   "noctuactl switchover nocturnal --to us-west-2 --skip vetoed --reason \"...\"");
    refuse(EXECUTION_FAILOVER, WEST);
    expect_choices(unveto,
                   "noctuactl failover nocturnal --to us-west-2 --skip vetoed --reason \"...\"");
    refuse(EXECUTION_REPAIR, EAST);
    expect_choices(unveto, "noctuactl repair nocturnal --skip vetoed --reason \"...\"");
    refuse(EXECUTION_RELEASE, EAST);
    expect_choices(unveto, golden(1));
}

static void expect_switchover_to_pass(void) {
    struct facts facts;
    struct move_preview asked;
    look(&facts, LEADER_PLACE);
    assert_int_equal(preview_move(&facts, 0, EXECUTION_SWITCHOVER, WEST, 0, &asked), CORE_OK);
    assert_int_equal(asked.failing, 0);
}

TEST(test_a_switchover_may_leave_a_dead_region, SHOWN) {
    let_east_die(0);
    group.state->nodes[EAST].expired = true;
    expect_switchover_to_pass();
}

TEST(test_a_switchover_whose_program_would_miss_the_old_region_is_told_of_the_failover, SHOWN) {
    open_with(WITH_RUNBOOK);
    let_east_die(0);
    expect_switchover_to_pass(); /* the region's node reports, so its store may answer too */
    group.state->nodes[EAST].expired = true;
    refuse(EXECUTION_SWITCHOVER, WEST);
    expect_choices(golden(1), NULL);
}

TEST(test_such_a_switchover_is_accepted_unless_a_failover_follows_by_itself, SHOWN) {
    open_with(WITH_RUNBOOK);
    let_east_die(0);
    group.state->nodes[EAST].expired = true;
    group.state->spec.services[0].mode = MODE_OBSERVE;
    expect_switchover_to_pass();
}

TEST(test_a_program_that_may_fail_holds_no_switchover, SHOWN) {
    open_with(WITH_RUNBOOK);
    let_east_die(0);
    group.state->nodes[EAST].expired = true;
    struct spec_service *spec = &group.state->spec.services[0];
    struct spec_runbook *runbook = &spec->runbooks[spec_find_runbook(spec, spec->before_switch)];
    for (uint32_t i = 0; i < runbook->step_count; i++) {
        runbook->steps[i].on_failure = FAILURE_CONTINUE;
    }
    expect_switchover_to_pass();
}

TEST(test_no_refusal_leads_into_a_dead_region, SHOWN) {
    pass(west_down, 10);
    refuse(EXECUTION_SWITCHOVER, WEST);
    expect_choices(golden(1), NULL);
}

TEST(test_cancel_is_advised_only_while_it_leaves_the_service_whole, SHOWN) {
    static const char watch[] =
        "repeat the command when the open operation has ended: noctuactl watch nocturnal";
    open_with(WITH_RUNBOOK);
    begin_switchover(STEP_LEASE);
    assert_true(summary_has("To stop it: noctuactl cancel"));
    refuse(EXECUTION_REPAIR, EAST);
    expect_choices(watch, golden(1));
    carry_on_until(STEP_SWITCH);
    assert_true(summary_has("To follow it: noctuactl watch"));
    refuse(EXECUTION_REPAIR, EAST);
    expect_choices(watch, "if that operation is stuck: noctuactl explain nocturnal");
}

TEST(test_the_preview_refuses_a_second_switchover_while_the_first_prepares, SHOWN) {
    open_with(WITH_COPIES);
    begin_switchover(STEP_CAPACITY);
    refuse(EXECUTION_SWITCHOVER, WEST);
    expect_text("failing.0", "in_progress");
}

TEST(test_the_preview_lets_nobody_skip_an_open_operation, SHOWN) {
    const uint32_t skip = GATE_BIT(GATE_IN_PROGRESS);
    struct facts facts;
    struct move_preview asked;
    open_with(WITH_RUNBOOK);
    begin_switchover(STEP_SWITCH);
    look(&facts, LEADER_PLACE);
    assert_int_equal(preview_move(&facts, 0, EXECUTION_REPAIR, EAST, skip, &asked), CORE_OK);
    assert_int_equal(group_move(&group, "us-east-1", EXECUTION_REPAIR, skip), CORE_IN_PROGRESS);
    assert_int_equal(asked.failing, skip);
}

TEST(test_a_failure_that_follows_the_users_gets_no_third_move, SHOWN) {
    begin_failover(east_down);
    group_carry_out(&group);
    pass(all_up, 60);
    pass(west_down, 40);
    assert_true(summary_has("To move it: noctuactl failover nocturnal --to us-east-1"));
    assert_int_equal(group_move(&group, "us-east-1", EXECUTION_FAILOVER, 0), CORE_OK);
    group_carry_out(&group);
    pass(all_up, 60);
    pass(east_down, 40);
    assert_true(summary_has("it has moved 2 times within an hour, so the failure may follow"));
    assert_true(summary_has("The choices: noctuactl explain nocturnal"));
}

TEST(test_a_drill_withholds_no_advice_about_a_death, SHOWN) {
    for (uint32_t i = 0; i < 2; i++) {
        assert_int_equal(
            group_move(&group, i == 0 ? "us-west-2" : "us-east-1", EXECUTION_SWITCHOVER, 0),
            CORE_OK);
        group_carry_out(&group);
        pass(all_up, 5);
    }
    assert_int_equal(group_override(&group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    pass(east_down, 40);
    assert_true(summary_has("To move it: noctuactl failover nocturnal --to us-west-2"));
}

TEST(test_no_move_is_advised_while_a_person_reruns_before_switch, SHOWN) {
    open_with(WITH_RUNBOOK);
    assert_int_equal(group_override(&group, OVERRIDE_MAINTENANCE, "us-east-1", 0), CORE_OK);
    struct command *run = group_new(COMMAND_RUN);
    (void)TEXT_COPY(run->run.service, "nocturnal");
    (void)TEXT_COPY(run->run.runbook, "prepare");
    run->run.spec_index = group.state->spec_index;
    assert_int_equal(group_do(&group, run), CORE_OK);
    pass(east_down, 10);
    assert_true(summary_has("runbook prepare is running, and may be the cause"));
    assert_false(summary_has("noctuactl failover"));
}

TEST(test_the_summary_after_a_failover_says_only_what_happened, SHOWN) {
    begin_failover(east_down);
    group_carry_out(&group);
    (void)group_run(&group, EVERYBODY & ~1u, east_down, 10, 1000, NULL);
    show(document_status, LEADER_PLACE);
    expect_text("concerns.0.word", "too few observers");
    expect_text("summary", golden(1));
}

TEST(test_a_standby_in_maintenance_is_named_as_the_obstacle, SHOWN) {
    assert_int_equal(group_override(&group, OVERRIDE_MAINTENANCE, "us-west-2", 0), CORE_OK);
    pass(east_down, 40);
    explain();
    expect_text("failing.0", "target_maintenance");
    assert_int_equal(json_array_size(at("failing")), 1);
    expect_text("choices.0", golden(1));
}

TEST(test_no_failover_is_advised_while_users_are_served, SHOWN) {
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    pass(east_down, 40);
    assert_true(summary_has("To move it: noctuactl failover"));
    group_service(&group)->outage.notes.url = OUTAGE_URL_KEEPS_WORKING;
    assert_true(summary_has("find out whether users are served. The choices: noctuactl explain"));
    explain();
    const json_t *last = json_array_get(at("choices"), json_array_size(at("choices")) - 1);
    assert_non_null(strstr(json_string_value(last), "only if users aren't served: noctuactl fail"));
}

TEST(test_explain_has_a_choice_for_errors, SHOWN) {
    static const enum opinion_value east_sick[REGION_MAX] = {OPINION_DEGRADED, OPINION_UP};
    group.errors[EAST] = ERRORS_MANY;
    pass(east_sick, 5);
    explain();
    expect_choices(golden(1), NULL);
    group.is_better[WEST] = true;
    pass(east_sick, 5);
    explain();
    expect_choices("noctuactl switchover nocturnal --to us-west-2", NULL);
}

TEST(test_a_paused_move_is_told_to_resume, SHOWN) {
    open_with(WITH_RUNBOOK);
    begin_failover(east_down);
    carry_on_until(STEP_BEFORE_SWITCH);
    begin_step(STEP_BEFORE_SWITCH);
    assert_int_equal(group_override(&group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    assert_true(summary_has("To go on: noctuactl resume nocturnal"));
    explain();
    expect_choices("let the move go on: noctuactl resume nocturnal", golden(1));
}
