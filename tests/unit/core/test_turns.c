/* A move whose destination is dead: the leader ends it, undoes it, or redirects it. These tests
 * play the rule and apply together. test_rule.c and test_rulings.c test each by itself. */
#include "apply/apply.h"
#include "mongo_test.h"
#include "plan_rules.h"
#include "play.h"

static void assert_ends_with_the_lease_at_home(struct group *group) {
    for (uint32_t s = 0; s < 5 * CONFIRM_S && execution_is_open(group_execution(group)); s++) {
        assert_false(play_lead(group, 1));
    }
    assert_int_equal(group_execution(group)->result, RESULT_CANCELLED);
    assert_false(group_service(group)->half_moved);
    assert_int_equal(lease_region(group->state, 0), EAST);
    assert_int_equal(service_last_move_ms(group->state, 0), 0);
    assert_int_equal(service_recent_moves(group->state, 0), 0);
}

static uint32_t ready_within_s(const struct group *group) {
    return group->state->spec.services[0].capacity[0].ready_within_ms / 1000;
}

/* --- ending --- */

TEST(test_a_switchover_ends_when_its_destination_is_dead, PLAY) {
    struct group *group = play_open(WITH_COPIES);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_SWITCH);
    assert_int_equal(group_override(group, OVERRIDE_PAUSE, "", 0), CORE_OK); /* no gate holds it */
    play_vote(group, WEST, OPINION_DOWN);
    assert_ends_with_the_lease_at_home(group);
}

TEST(test_a_failover_replaces_a_switchover_between_dead_regions, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    play_order(group, EXECUTION_SWITCHOVER, WEST); /* no step has started */
    play_vote(group, EAST, OPINION_DOWN);
    play_kill(group, WEST);
    assert_true(play_lead(group, 3 * CONFIRM_S));
    play_assert_arrives(group, NORTH);
}

TEST(test_an_automatic_move_ends_once_its_origin_can_serve, PLAY) {
    static const enum opinion_errors errors[] = {ERRORS_FEW, ERRORS_MANY};
    for (size_t i = 0; i < ARRAY_LENGTH(errors); i++) {
        struct group *group = play_open(0);
        play_failover(group);
        play_kill(group, WEST);
        group->errors[EAST] = errors[i];
        play_vote(group, EAST, OPINION_UP);
        assert_ends_with_the_lease_at_home(group);
    }
}

TEST(test_a_move_that_prepares_outlasts_a_short_outage, PLAY) {
    struct group *group = play_open(WITH_COPIES);
    play_failover_for_errors(group);
    play_vote(group, WEST, OPINION_DOWN);
    assert_false(play_lead(group, CONFIRM_S - 1));
    assert_true(execution_is_open(group_execution(group)));
    assert_ends_with_the_lease_at_home(group);
}

/* --- what is never given up --- */

TEST(test_a_failover_by_a_person_waits, PLAY) {
    for (uint32_t i = 0; i < 4; i++) {
        struct group *group = play_open(WITH_RUNBOOK | WITH_MORE_REGIONS);
        play_order(group, EXECUTION_FAILOVER, WEST);
        play_until(group, i % 2 == 0 ? STEP_BEFORE_SWITCH : STEP_SWITCH);
        play_vote(group, EAST, i < 2 ? OPINION_UP : OPINION_DOWN);
        play_kill(group, WEST);
        play_assert_waits(group);
        assert_int_equal(play_turn(group, i < 2 ? EAST : NORTH), CORE_NO_REGION);
    }
}

TEST(test_a_move_that_skipped_target_healthy_is_not_ended, PLAY) {
    struct group *group = play_open(0);
    assert_int_equal(
        group_move(group, "us-west-2", EXECUTION_SWITCHOVER, GATE_BIT(GATE_TARGET_HEALTHY)),
        CORE_OK);
    play_kill(group, WEST);
    play_assert_waits(group);
    play_assert_arrives(group, WEST);
}

TEST(test_a_move_that_is_being_cancelled_is_left_alone, PLAY) {
    struct group *group = play_open(WITH_SET);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until_sent(group, STEP_PREFER);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    play_kill(group, WEST);
    play_assert_waits(group);
}

/* --- undoing --- */

TEST(test_a_move_that_may_have_promoted_is_undone, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    const struct run *run = play_begin_run(group);
    play_vote(group, WEST, OPINION_DOWN);
    assert_false(play_lead(group, CONFIRM_S - 1));
    play_wait(group, 2);
    play_assert_turns(group, TURN_UNDO, EAST);
    assert_int_equal(run->phase, RUN_ABORTED);
    assert_int_equal(lease_region(group->state, 0), NONE_INDEX);
    assert_int_equal(group_leader(group, 3), CORE_OK); /* it has begun, so it doesn't lapse */
    run = play_begin_run(group);
    assert_string_equal(run->from, "us-west-2");
    assert_string_equal(run->to, "us-east-1");
    play_assert_arrives(group, EAST);
    assert_int_equal(group_service(group)->writable, 0);
    assert_int_equal(service_last_move_ms(group->state, 0), 0);
    assert_int_equal(service_recent_moves(group->state, 0), 0);
}

TEST(test_errors_hold_no_undo, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    play_failover(group);
    (void)play_begin_run(group);
    play_kill(group, WEST);
    play_vote(group, EAST, OPINION_UP);
    play_errors(group, EAST, ERRORS_MANY, false);
    play_assert_turns(group, TURN_UNDO, EAST);
    play_revive(group, WEST);
    play_assert_arrives(group, EAST);
}

TEST(test_cooldown_and_max_moves_hold_no_undo, PLAY) {
    struct group *group = play_open_due_undo(0);
    group_service(group)->last_move_end_ms = group->state->time_ms;
    service_note_move(group->state, 0);
    service_note_move(group->state, 0);
    play_assert_turns(group, TURN_UNDO, EAST);
}

TEST(test_a_switchover_of_a_half_moved_service_is_not_undone, PLAY) {
    struct group *group = play_open(WITH_COPIES | WITH_RUNBOOK);
    play_order(group, EXECUTION_FAILOVER, WEST);
    (void)play_begin_run(group);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_kill(group, WEST);
    play_assert_waits(group);
}

TEST(test_a_switchover_ends_when_the_votes_on_its_destination_go_missing, PLAY) {
    struct group *group = play_open(0);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_SWITCH);
    play_vote(group, WEST, OPINION_DOWN);
    play_vote(group, WEST, OPINION_UNKNOWN);
    assert_ends_with_the_lease_at_home(group);
}

TEST(test_an_undo_first_settles_the_config_that_was_sent, PLAY) {
    struct group *group = play_open(WITH_SET);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until_sent(group, STEP_PREFER);
    mongo_lose(play_facts(), W1, 40000);
    mongo_lose(play_facts(), W2, 40000);
    play_kill(group, WEST);
    play_assert_turns(group, TURN_UNDO, EAST);
    assert_int_equal(group_service(group)->debt_count, 1);
    assert_true(group_service(group)->debts[0].of_set);
    assert_int_equal(group_execution(group)->steps[0].kind, STEP_SETTLE);
    assert_int_equal(play_step(group, STEP_PREFER)->needs, 1);
    play_assert_arrives(group, EAST);
    assert_int_equal(group_service(group)->debt_count, 0);
}

TEST(test_an_undo_obeys_the_gates_of_the_replica_set, PLAY) {
    struct group *group = play_open(WITH_SET);
    struct scene scene = {.facts = mongo_example()};
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_SWITCH);
    member(&scene, E1)->state = MONGO_SECONDARY;
    member(&scene, E1)->writable = false;
    elected(&scene, W1);
    gone(&scene, W1, 25000);
    gone(&scene, W2, 25000);
    *play_facts() = scene.facts;
    mongo_lose(play_facts(), X1, 25000); /* the east alone has no majority */
    play_kill(group, WEST);
    play_assert_waits(group);
    assert_int_equal(play_turn(group, EAST), CORE_GATE);
    *play_facts() = scene.facts;
    play_assert_turns(group, TURN_UNDO, EAST);
    assert_non_null(play_step(group, STEP_PROMOTE));
    assert_non_null(play_step(group, STEP_PREFER));
    play_assert_arrives(group, EAST);
}

/* --- redirecting --- */

TEST(test_a_failover_between_dead_regions_is_redirected, PLAY) {
    struct group *group = play_open_due_redirection(WITH_RUNBOOK);
    play_assert_turns(group, TURN_REDIRECT, NORTH);
    assert_int_equal(group_execution(group)->from, EAST);
    assert_string_equal(play_begin_run(group)->from, "us-west-2"); /* the east is read-only */
    play_assert_arrives(group, NORTH);
    assert_int_equal(group_service(group)->writable, 0);
    assert_int_equal(service_recent_moves(group->state, 0), 1);
    assert_int_equal(service_last_move_ms(group->state, 0), group->state->time_ms);
}

TEST(test_a_redirection_prefers_a_well_region_to_a_sick_one, PLAY) {
    struct group *group = play_open_due_redirection(0);
    play_errors(group, NORTH, ERRORS_MANY, false);
    play_assert_turns(group, TURN_REDIRECT, SOUTH);

    group = play_open_due_redirection(0);
    play_errors(group, NORTH, ERRORS_MANY, false);
    play_vote(group, SOUTH, OPINION_DOWN);
    play_vote(group, SOUTH, OPINION_UP); /* it has only just returned */
    play_assert_turns(group, TURN_REDIRECT, NORTH);
    play_assert_arrives(group, NORTH);
}

TEST(test_a_redirection_passes_over_a_region_that_a_gate_holds, PLAY) {
    struct group *group = play_open_due_redirection(0);
    assert_int_equal(group_override(group, OVERRIDE_MAINTENANCE, "north", DAY_MS), CORE_OK);
    play_assert_turns(group, TURN_REDIRECT, SOUTH);
}

TEST(test_a_redirection_may_be_ended_or_undone, PLAY) {
    for (uint32_t has_promoted = 0; has_promoted < 2; has_promoted++) {
        struct group *group = play_open_due_redirection(has_promoted ? WITH_RUNBOOK : 0);
        play_assert_turns(group, TURN_REDIRECT, NORTH);
        play_vote(group, EAST, OPINION_UP);
        play_vote(group, SOUTH, OPINION_DOWN);
        play_kill(group, NORTH);
        if (has_promoted) { /* by the first move, not by the redirection */
            play_assert_turns(group, TURN_UNDO, EAST);
            play_assert_arrives(group, EAST);
        } else {
            assert_ends_with_the_lease_at_home(group);
        }
    }
}

TEST(test_one_more_cold_standby_is_tried_before_users_go_to_a_silent_one, PLAY) {
    struct group *group = play_open(WITH_COLD | WITH_MORE_REGIONS);
    play_failover(group);
    play_on(group);
    assert_false(play_lead(group, ready_within_s(group) - CONFIRM_S));
    assert_int_equal(group_service(group)->active, EAST);
    play_assert_turns(group, TURN_REDIRECT, NORTH);
    play_revive(group, NORTH);
    play_assert_arrives(group, NORTH);
}

/* --- approvals --- */

static enum core_error approve(struct group *group, const char *to, uint64_t epoch) {
    struct command *command = group_new(COMMAND_APPROVE);
    command->choice = (struct command_choice){.service = "nocturnal", .epoch = epoch};
    (void)TEXT_COPY(command->choice.to, to);
    return group_do(group, command);
}

TEST(test_without_mode_auto_a_turn_needs_an_approval, PLAY) {
    static const enum service_mode modes[] = {MODE_OBSERVE, MODE_ADVISE};
    for (size_t i = 0; i < ARRAY_LENGTH(modes); i++) {
        struct group *group = play_open_due_undo(0);
        uint64_t next = group_service(group)->epoch + 1;
        group->state->spec.services[0].mode = modes[i];
        assert_false(play_lead(group, 5 * CONFIRM_S));
        assert_int_equal(move_turn_destination(group->state, 0), EAST);
        assert_int_equal(approve(group, "us-west-2", next), CORE_NO_REGION);
        assert_int_equal(approve(group, "nowhere", next), CORE_NO_REGION);
        assert_int_equal(approve(group, "us-east-1", next - 1), CORE_CHANGED);
        assert_int_equal(approve(group, "us-east-1", next), CORE_OK);
        play_assert_turns(group, TURN_UNDO, EAST);
        assert_string_equal(group_execution(group)->actor, "alice");
    }
}

TEST(test_the_leader_names_a_region_that_lacks_only_an_approval, PLAY) {
    struct group *group = play_open_due_redirection(0);
    struct gate_reading gates[GATE_COUNT];
    uint32_t to;
    group->state->spec.services[0].mode = MODE_ADVISE;
    assert_int_equal(group_override(group, OVERRIDE_MAINTENANCE, "north", DAY_MS), CORE_OK);
    play_assert_waits(group);
    assert_int_equal(policy_choose_turn(group->state, &group->input, 0, &to, gates), GATE_MODE);
    assert_int_equal(to, SOUTH);
}

static void expect_turn_to_fail(const struct group *group, enum gate gate) {
    struct gate_reading gates[GATE_COUNT];
    uint32_t to;
    assert_int_equal(policy_choose_turn(group->state, &group->input, 0, &to, gates), gate);
    assert_int_equal(gates_failing(gates), gate == GATE_COUNT ? 0 : GATE_BIT(gate));
}

TEST(test_the_readings_of_a_turn_show_the_gate_that_blocks_it, PLAY) {
    struct group *group = play_open_due_redirection(0);
    struct service *s = group_service(group);
    group->state->spec.services[0].mode = MODE_ADVISE;
    play_assert_waits(group);
    expect_turn_to_fail(group, GATE_MODE);
    const char *to = region_name(group->state, move_turn_destination(group->state, 0));
    assert_int_equal(approve(group, to, s->epoch + 1), CORE_OK);
    expect_turn_to_fail(group, GATE_COUNT);
    group->state->halted = true;
    expect_turn_to_fail(group, GATE_AUTOMATION);
    group->state->halted = false;
    s->execution.is_turn_rejected = true;
    expect_turn_to_fail(group, GATE_VETOED);
    s->execution.is_turn_rejected = false;
    s->fruitless_ms[0] = s->fruitless_ms[1] = group->state->time_ms;
    expect_turn_to_fail(group, GATE_FLAPPING);
    s->fruitless_ms[0] = s->fruitless_ms[1] = 0;
    assert_int_equal(group_override(group, OVERRIDE_MAINTENANCE, "us-east-1", DAY_MS), CORE_OK);
    expect_turn_to_fail(group, GATE_TARGET_MAINTENANCE);
}

static enum core_error reject(struct group *group) {
    return group_choice(group, COMMAND_REJECT, "");
}

TEST(test_a_rejection_holds_the_turn_and_drops_its_approval, PLAY) {
    struct group *group = play_open_due_undo(0);
    group->state->spec.services[0].mode = MODE_ADVISE;
    assert_false(play_lead(group, 5 * CONFIRM_S));
    assert_int_equal(approve(group, "us-east-1", group_service(group)->epoch + 1), CORE_OK);
    assert_int_equal(reject(group), CORE_OK);
    assert_true(group_saw(group, EVENT_REJECTED));
    assert_string_equal(group_execution(group)->approved_by, "");
    assert_int_equal(move_turn_gate(group->state, 0, EAST), GATE_VETOED);
    play_assert_waits(group);
}

TEST(test_a_rejection_of_a_redirection_leaves_the_move_open, PLAY) {
    struct group *group = play_open_due_redirection(0);
    group->state->spec.services[0].mode = MODE_ADVISE;
    assert_false(play_lead(group, 5 * CONFIRM_S));
    assert_int_equal(reject(group), CORE_OK);
    group->state->spec.services[0].mode = MODE_AUTO;
    play_assert_waits(group);
    assert_int_equal(group_execution(group)->to, WEST);
}

TEST(test_only_a_turn_that_needs_permission_can_be_rejected, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    struct ruling *ruling = &group_service(group)->ruling;
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    assert_int_equal(reject(group), CORE_NOT_SUSPECTED); /* the rule agrees with the move */
    ruling->to = EAST;
    assert_int_equal(reject(group), CORE_NOT_SUSPECTED); /* that turn only ends the move */
    ruling->to = NORTH;
    assert_int_equal(reject(group), CORE_NOT_SUSPECTED); /* no switchover is redirected */
    ruling->epoch--;
    assert_int_equal(reject(group), CORE_NOT_SUSPECTED); /* the ruling is about another move */
}
