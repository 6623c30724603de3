/* No automatic move comes unannounced, and a person's answer doesn't cover a worse outage. Expected
 * texts are what the pager shows. */
#include <string.h>

#include "test.h"
#include "golden.h"
#include "base/text.h"
#include "core/steady.h"
#include "explain/concerns.h"
#include "move_scene.h"

#define VETO ". To stop it: noctuactl veto nocturnal --for 30m --reason \"...\""
#define MINUTE UINT64_C(60000)

static const enum opinion_value east_sick[REGION_MAX] = {OPINION_DEGRADED, OPINION_UP};
static const enum opinion_value west_down[REGION_MAX] = {OPINION_UP, OPINION_DOWN};
static struct concern found;

static void keep_concern(void *context, const struct concern *concern) {
    *(struct concern *)context = *concern;
}

/* Returns the node's page for that alarm, or "". */
static const char *page_of(uint32_t node, enum alarm alarm) {
    static char line[768];
    struct facts facts;
    look(&facts, node);
    found = (struct concern){.service = NONE_INDEX};
    concerns_of_alarms(&facts, ALARM_BIT(alarm), keep_concern, &found);
    line[0] = '\0';
    if (found.alarm != ALARM_NONE) {
        (void)concern_line(&facts, &found, line, sizeof line);
    }
    return line;
}

/* On the leader and on a follower. A `part` of NULL means no page. */
static void expect_page(enum alarm alarm, const char *part) {
    for (uint32_t node = 1; node < 3; node++) {
        const char *line = page_of(node, alarm);
        if (part == NULL ? line[0] != '\0' : strstr(line, part) == NULL) {
            fail_msg("n%u pages '%s', and not '%s'", node + 1, line, part == NULL ? "" : part);
        }
    }
}

static void hold(enum override_kind kind, const char *region, uint64_t for_ms) {
    assert_int_equal(group_tick(&group), CORE_OK);
    assert_int_equal(group_override(&group, kind, region, for_ms), CORE_OK);
}

static void give_east_errors(enum opinion_errors errors) {
    group.errors[EAST] = errors;
    group.is_better[WEST] = true;
    pass(east_sick, 5);
}

TEST(test_a_countdown_names_the_veto, SHOWN) {
    let_east_die(0);
    expect_page(ALARM_SUSPECT, VETO);
    assert_int_equal(found.page_after_ms, 0);
}

TEST(test_errors_advise_no_switchover_once_the_region_is_down, SHOWN) {
    give_east_errors(ERRORS_MANY);
    expect_page(ALARM_ERRORS, "the spec allows no automatic move");
    pass(east_down, 5);
    const char *page = page_of(LEADER_PLACE, ALARM_ERRORS);
    assert_non_null(strstr(page, "a failover may follow"));
    assert_null(strstr(page, "no automatic move"));
    assert_null(strstr(page, "switchover"));
}

TEST(test_a_death_after_errors_is_announced, SHOWN) {
    give_east_errors(ERRORS_MANY);
    let_east_die(0);
    expect_page(ALARM_SUSPECT, VETO);
    assert_int_equal(found.page_after_ms, 7500);
}

TEST(test_false_alarms_delay_the_page_only_while_they_delay_the_move, SHOWN) {
    give_east_errors(ERRORS_MANY);
    for (int i = 0; i < FLAP_MAX; i++) {
        pass(east_down, 10);
        pass(east_sick, 10);
    }
    pass(east_down, 10);
    expect_page(ALARM_SUSPECT, VETO);
    assert_int_equal(found.page_after_ms, 30000);
    expect_page(ALARM_ERRORS, "a failover may follow");

    pass(east_sick, 10);
    uint64_t oldest_ms = group_service(&group)->unsuspect_ms[1];
    pass(east_sick, (uint32_t)((oldest_ms + FLAP_WINDOW_MS - group.wall_ms) / 1000) - 25);
    pass(east_down, 3);
    expect_page(ALARM_SUSPECT, "moves to us-west-2 in 2"); /* the window will shrink */
    assert_int_equal(found.page_after_ms, 7500);
}

TEST(test_the_end_of_each_override_is_announced, SHOWN) {
    static const struct {
        enum override_kind kind;
        const char *region, *words;
    } rows[] = {
        {OVERRIDE_VETO, "", "Then the service moves to us-west-2 at once" VETO},
        {OVERRIDE_PAUSE, "", "nocturnal: the pause ends at 22:1"},
        {OVERRIDE_MAINTENANCE, "us-east-1", "us-west-2 as soon as the outage is confirmed" VETO},
        {OVERRIDE_MAINTENANCE, "us-west-2", "us-west-2 as soon as the other gates pass" VETO},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        open_with(0);
        hold(rows[i].kind, rows[i].region, 110000);
        hold(rows[i].kind, rows[i].region, 2 * MINUTE);
        pass(east_down, 85);
        expect_page(ALARM_MOVE_SOON, NULL);
        show(document_status, LEADER_PLACE);
        expect_text("held_moves.0.hold.kind", override_kind_text(rows[i].kind));
        pass(east_down, 7);
        expect_page(ALARM_MOVE_SOON, rows[i].words);
        assert_true(group_run(&group, EVERYBODY, east_down, 70, 1000, is_moving));
        expect_page(ALARM_MOVE_SOON, NULL);
    }
}

TEST(test_only_an_end_that_lets_a_move_go_is_announced, SHOWN) {
    hold(OVERRIDE_VETO, "", 25000);
    expect_page(ALARM_MOVE_SOON, NULL); /* all is well */
    let_east_die(0);
    expect_page(ALARM_MOVE_SOON, VETO);
    hold(OVERRIDE_PAUSE, "", 0);
    expect_page(ALARM_MOVE_SOON, NULL);

    open_with(0);
    set_mode(MODE_ADVISE);
    hold(OVERRIDE_VETO, "", 25000);
    let_east_die(0);
    expect_page(ALARM_MOVE_SOON, NULL);
}

/* Only a log entry ends a veto, so the veto outlasts its time. */
TEST(test_without_a_quorum_an_end_that_has_passed_is_not_announced, SHOWN) {
    struct facts facts;
    hold(OVERRIDE_VETO, "", 25000);
    let_east_die(0);
    look(&facts, 2);
    facts.leads = false;
    facts.leader_id = 0;
    for (int has_passed = 0; has_passed < 2; has_passed++) {
        found = (struct concern){.service = NONE_INDEX};
        concerns_of_alarms(&facts, ALARM_BIT(ALARM_MOVE_SOON), keep_concern, &found);
        assert_int_equal(found.alarm, has_passed ? ALARM_NONE : ALARM_MOVE_SOON);
        facts.wall_ms += MINUTE;
    }
}

/* As when the quorum has just returned. The page is then the last warning before the move. */
TEST(test_an_end_that_has_passed_is_no_deadline, SHOWN) {
    hold(OVERRIDE_VETO, "", 25000);
    let_east_die(0);
    expect_page(ALARM_MOVE_SOON, "the veto ends at");
    group.wall_ms += MINUTE;
    expect_page(ALARM_MOVE_SOON, "the veto ended at");
}

TEST(test_down_knows_whether_a_veto_is_in_force, SHOWN) {
    let_east_die(0);
    expect_page(ALARM_DOWN, "us-east-1");
    assert_false(found.is_vetoed);
    hold(OVERRIDE_VETO, "", MINUTE);
    expect_page(ALARM_DOWN, "us-east-1");
    assert_true(found.is_vetoed);
}

TEST(test_the_end_of_cooldown_is_announced, SHOWN) {
    begin_failover(east_down);
    group_carry_out(&group);
    pass(all_up, 60);
    pass(west_down, 40);
    expect_page(ALARM_MOVE_SOON, NULL);
    uint64_t left_ms = policy_cooldown_end_ms(group.state, 0) - group.wall_ms;
    (void)group_run(&group, EVERYBODY, west_down, 1, left_ms - 20000, NULL);
    expect_page(ALARM_MOVE_SOON, "UTC (in 20s). Then the service moves to us-east-1");
}

TEST(test_a_paused_move_and_a_vetoed_undo_are_announced, SHOWN) {
    open_with(WITH_RUNBOOK);
    begin_switchover(STEP_SWITCH);
    hold(OVERRIDE_PAUSE, "", 5000);
    expect_page(ALARM_MOVE_SOON, "goes on with its move to us-west-2. To stop it: noctuactl pause");
    hold(OVERRIDE_VETO, "", 3 * MINUTE);
    pass(west_down, 165);
    expect_page(ALARM_MOVE_SOON, "moves to us-east-1 at once" VETO);
}

TEST(test_a_blocked_move_says_that_it_needs_no_new_countdown, SHOWN) {
    pass(both_down, 40);
    expect_page(ALARM_BLOCKED,
                "does not move by itself now, but can at any moment if this changes: ");
}

TEST(test_an_answer_about_errors_does_not_cover_a_death, SHOWN) {
    for (int vetoes = 0; vetoes < 2; vetoes++) {
        open_with(0);
        give_east_errors(ERRORS_TOO_MANY);
        pass(east_down, 3); /* the page still speaks of errors */
        assert_int_equal(vetoes ? group_override(&group, OVERRIDE_VETO, "", 0)
                                : group_choice(&group, COMMAND_REJECT, ""),
                         CORE_OK);
        pass(east_down, 20); /* perhaps by chance */
        expect_page(ALARM_SUSPECT, NULL);
        pass(east_down, 12);
        expect_page(vetoes ? ALARM_BLOCKED : ALARM_SUSPECT, "us-east-1 is down");
        assert_int_equal(found.page_after_ms, 0);
        assert_false(is_moving(&group));

        hold(OVERRIDE_VETO, "", 0); /* now about the death */
        expect_page(ALARM_SUSPECT, NULL);
    }
}

TEST(test_the_rejection_of_a_death_after_errors_stays, SHOWN) {
    set_mode(MODE_ADVISE);
    give_east_errors(ERRORS_TOO_MANY);
    pass(east_down, 40);
    expect_page(ALARM_APPROVAL_WANTED, "us-east-1 is down");
    assert_int_equal(group_choice(&group, COMMAND_REJECT, ""), CORE_OK);
    assert_int_equal(group_tick(&group), CORE_OK);
    pass(east_down, 40);
    expect_page(ALARM_APPROVAL_WANTED, NULL);
}

TEST(test_an_undo_waits_for_approval_to_leave_the_destination, SHOWN) {
    open_with(WITH_RUNBOOK);
    set_mode(MODE_ADVISE);
    begin_switchover(STEP_SWITCH);
    pass(west_down, 130);
    expect_page(ALARM_MOVE_STOPPED, ", if you approve then");
    pass(west_down, 25);
    show(document_status, LEADER_PLACE);
    expect_text("approvals.0.command", "noctuactl approve --from us-west-2");
    expect_text("approvals.0.services.0.to", "us-east-1");
}

TEST(test_a_rejected_undo_waits_until_somebody_approves, SHOWN) {
    open_with(WITH_RUNBOOK);
    set_mode(MODE_ADVISE);
    begin_switchover(STEP_SWITCH);
    pass(west_down, 155);
    expect_page(ALARM_APPROVAL_WANTED, "waits, and needs a person");
    assert_int_equal(group_choice(&group, COMMAND_REJECT, ""), CORE_OK);
    set_mode(MODE_AUTO);
    pass(west_down, 60);
    assert_int_equal(group_execution(&group)->turn, TURN_NONE);
    expect_page(ALARM_APPROVAL_WANTED, NULL);
    expect_page(ALARM_BLOCKED, NULL);
    expect_page(ALARM_MOVE_STOPPED, "region dies. To approve: noctuactl approve nocturnal");
    struct command *approve = group_new(COMMAND_APPROVE);
    approve->choice = (struct command_choice){
        .service = "nocturnal", .to = "us-east-1", .epoch = group_service(&group)->epoch + 1};
    assert_int_equal(group_do(&group, approve), CORE_OK);
    pass(west_down, 2);
    assert_int_equal(group_execution(&group)->turn, TURN_UNDO);
}

TEST(test_a_rejection_ends_with_the_trouble_that_it_was_about, SHOWN) {
    open_with(WITH_RUNBOOK);
    set_mode(MODE_ADVISE);
    begin_switchover(STEP_SWITCH);
    pass(west_down, 155);
    assert_int_equal(group_choice(&group, COMMAND_REJECT, ""), CORE_OK);
    pass(all_up, 35);
    pass(west_down, 155);
    expect_page(ALARM_APPROVAL_WANTED, "us-west-2 is down");
}

TEST(test_a_rejected_redirection_does_not_cover_the_death_of_the_users_region, SHOWN) {
    static const enum opinion_value sick_and_down[REGION_MAX] = {OPINION_DEGRADED, OPINION_DOWN,
                                                                 OPINION_UP, OPINION_UP};
    static const enum opinion_value two_down[REGION_MAX] = {OPINION_DOWN, OPINION_DOWN, OPINION_UP,
                                                            OPINION_UP};
    open_with(WITH_COPIES | WITH_NORTH);
    group.errors[EAST] = ERRORS_TOO_MANY;
    for (uint32_t r = WEST; r < group.state->spec.region_count; r++) {
        group.is_better[r] = true;
    }
    begin_failover(
        (enum opinion_value[REGION_MAX]){OPINION_DEGRADED, OPINION_UP, OPINION_UP, OPINION_UP});
    begin_step(STEP_CAPACITY);
    uint64_t epoch = group_execution(&group)->epoch;
    pass(sick_and_down, 5); /* the redirection is announced, but not due */
    assert_int_equal(group_choice(&group, COMMAND_REJECT, ""), CORE_OK);
    pass(sick_and_down, 60);
    assert_int_equal(group_execution(&group)->epoch, epoch);
    pass(two_down, 40);
    assert_int_equal(group_execution(&group)->turn, TURN_REDIRECT);
}

TEST(test_a_turn_rejected_during_errors_is_free_for_another_reason, SHOWN) {
    static const enum reason reasons[] = {REASON_ERRORS, REASON_ERRORS, REASON_DOWN};
    open_with(WITH_RUNBOOK);
    begin_switchover(STEP_SWITCH);
    for (size_t i = 0; i < ARRAY_LENGTH(reasons); i++) {
        struct command *ruling = group_new_ruling(&group, 0, ALLOW_PREPARING);
        ruling->ruling.ruling.to = EAST;
        ruling->ruling.ruling.reason = reasons[i];
        group_service(&group)->execution.is_turn_rejected = true;
        assert_int_equal(group_do(&group, ruling), CORE_OK);
        assert_int_equal(group_execution(&group)->is_turn_rejected, i == 1);
    }
}

TEST(test_the_end_of_a_veto_opens_no_second_countdown, SHOWN) {
    let_east_die(0);
    hold(OVERRIDE_VETO, "", 2 * MINUTE);
    pass(east_down, 60);
    struct command *end = group_new(COMMAND_OVERRIDE_END);
    (void)TEXT_COPY(end->override.service, "nocturnal");
    assert_int_equal(group_do(&group, end), CORE_OK);
    (void)page_of(LEADER_PLACE, ALARM_SUSPECT);
    assert_int_equal(found.page_after_ms, UINT32_MAX);
}

TEST(test_a_persons_own_pause_is_no_call_to_act, SHOWN) {
    hold(OVERRIDE_PAUSE, "", 0);
    pass(east_down, 60);
    expect_page(ALARM_BLOCKED, "nocturnal does not move by itself: ");
    assert_false(found.needs_action);
}

TEST(test_a_held_move_says_when_it_follows, SHOWN) {
    hold(OVERRIDE_PAUSE, "", 10 * MINUTE);
    pass(east_down, 60);
    expect_page(ALARM_BLOCKED, "nocturnal does not move by itself yet: ");
    expect_page(ALARM_BLOCKED, " UTC (in 9 minutes), it moves to us-west-2 at once");
}

TEST(test_no_page_advises_a_cold_standby_whose_nodes_are_silent, SHOWN) {
    spec_add_capacity(&group.state->spec, "app")->has_standby = true;
    group.state->spec.services[0].checks[0].standby = STANDBY_SKIP;
    hold(OVERRIDE_PAUSE, "", 0);
    pass((enum opinion_value[REGION_MAX]){OPINION_DOWN}, 45);
    expect_page(ALARM_BLOCKED, "To move it: noctuactl failover");
    group.state->nodes[WEST].expired = true;
    expect_page(ALARM_BLOCKED, "The choices: noctuactl explain");
    explain();
    expect_text("choice_parts.1.words", golden(1));
}

TEST(test_a_switchover_that_was_undone_is_not_advised_again, SHOWN) {
    open_with(WITH_RUNBOOK);
    give_east_errors(ERRORS_MANY);
    expect_page(ALARM_ERRORS, "noctuactl switchover");
    begin_switchover(STEP_SWITCH);
    expect_page(ALARM_ERRORS, "its move is under way");
    uint32_t outlook = found.next_code;
    pass((enum opinion_value[REGION_MAX]){OPINION_DEGRADED, OPINION_DOWN}, 160);
    assert_int_equal(group_execution(&group)->turn, TURN_UNDO);
    for (int turn = 0; turn < 3 && is_moving(&group); turn++) {
        finish_runbook();
        group_carry_out(&group);
        pass(east_sick, 60);
    }
    expect_page(ALARM_ERRORS, "the last switchover, to us-west-2, has failed");
    assert_int_not_equal(found.next_code, outlook); /* so the page is sent again */
}

TEST(test_a_persons_failover_to_a_region_that_dies_has_a_way_back, SHOWN) {
    open_with(WITH_RUNBOOK);
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    carry_on_until(STEP_SWITCH);
    finish_runbook();
    pass(west_down, 160);
    explain();
    expect_text("choice_parts.0.command", "noctuactl cancel nocturnal --reason \"...\"");
    assert_int_equal(group_choice(&group, COMMAND_CANCEL, ""), CORE_OK);
    pass(west_down, 2);
    explain();
    expect_text("choice_parts.0.words", "reverse");
    expect_text("choice_parts.1.words", golden(1));
}

/* A phone shows about 100 characters, and the pager puts the cluster's name first. */
static void expect_start(enum alarm alarm, const char *wrong, const char *next) {
    char start[100 - sizeof "nocturnal-prod:" + 1] = "";
    (void)strncat(start, page_of(LEADER_PLACE, alarm), sizeof start - 1);
    if (strstr(start, wrong) == NULL || strstr(start, next) == NULL) {
        fail_msg("the page begins with '%s'", start);
    }
}

TEST(test_a_page_begins_with_what_is_wrong_and_what_follows, SHOWN) {
    let_east_die(0);
    expect_start(ALARM_SUSPECT, "us-east-1 is down", "moves to us-west-2 in 30s");
    assert_non_null(strstr(page_of(LEADER_PLACE, ALARM_SUSPECT), ". It can be stopped until 22:1"));
    pass(both_down, 40);
    expect_start(ALARM_BLOCKED, "us-east-1 is down", "but can at any moment");

    open_with(0);
    give_east_errors(ERRORS_MANY);
    expect_start(ALARM_ERRORS, "nocturnal has errors", "moves only if you order it");
    give_east_errors(ERRORS_TOO_MANY);
    expect_start(ALARM_SUSPECT, "us-east-1 fails many of its probes", "moves to us-west-2 in");

    open_with(WITH_RUNBOOK);
    begin_switchover(STEP_SWITCH);
    expect_start(ALARM_MOVING, "is moving to us-west-2", "you are paged if that fails");
    pass(west_down, 130);
    expect_start(ALARM_MOVE_STOPPED, "the move to us-west-2 waits", "may be given up");
    pass(west_down, 30);
    expect_start(ALARM_MOVE_TURNED, "Noctua gave up a move", "goes back to us-east-1");

    for (enum alarm alarm = ALARM_NONE + 1; alarm < ALARM_COUNT; alarm++) {
        assert_in_range(strlen(alarm_doc(alarm)), 1, 70);
    }
}
