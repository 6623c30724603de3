/* A move whose destination is dead: Noctua ends it, undoes it, or redirects it. */
#include "core/errors.h"
#include "mongo_test.h"
#include "play.h"
#include "core/level4_moves.h"

static enum move_way_out way_out(const struct group *group) {
    return level4_way_out_of(group->state, 0);
}

static void assert_ended_with_the_lease_at_home(struct group *group) {
    assert_int_equal(group_execution(group)->result, RESULT_CANCELLED);
    assert_false(group_service(group)->half_moved);
    assert_int_equal(lease_region(group->state, 0), EAST);
    assert_int_equal(service_last_move_ms(group->state, 0), 0);
}

/* --- ending --- */

TEST(test_a_switchover_ends_when_its_destination_is_dead, PLAY) {
    struct group *group = play_open(WITH_COPIES);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_SWITCH);
    assert_int_equal(group_override(group, OVERRIDE_PAUSE, "", 0), CORE_OK); /* no gate holds it */
    play_vote(group, WEST, OPINION_DOWN);
    play_wait(group, CONFIRM_S - 1);
    assert_true(execution_is_open(group_execution(group)));
    play_wait(group, 1);
    assert_ended_with_the_lease_at_home(group);
    assert_int_equal(service_recent_moves(group->state, 0), 0);
}

TEST(test_a_switchover_ends_between_dead_regions_so_that_a_failover_follows, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    play_order(group, EXECUTION_SWITCHOVER, WEST); /* no step has started */
    play_vote(group, EAST, OPINION_DOWN);
    play_kill(group, WEST);
    assert_ended_with_the_lease_at_home(group);
    assert_true(play_lead(group, 2 * CONFIRM_S));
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
        play_wait(group, CONFIRM_S - 1);
        assert_int_equal(way_out(group), WAY_NONE);
        play_wait(group, 1);
        assert_ended_with_the_lease_at_home(group);
        assert_int_equal(service_recent_moves(group->state, 0), 1); /* it took the lease */
    }
}

TEST(test_an_automatic_move_ends_when_its_switch_would_wait, PLAY) {
    struct group *group = play_open(0);
    play_failover(group);
    play_revive(group, EAST);
    assert_int_equal(way_out(group), WAY_NONE); /* it goes on to a region that is well */
    play_vote(group, WEST, OPINION_DOWN);
    play_wait(group, 0);
    assert_ended_with_the_lease_at_home(group);
}

TEST(test_a_held_move_ends_only_if_its_origin_can_serve_as_before, PLAY) {
    for (uint32_t has_promoted = 0; has_promoted < 2; has_promoted++) {
        struct group *group = play_open(has_promoted ? WITH_RUNBOOK : 0);
        play_failover(group);
        play_until(group, STEP_SWITCH);
        play_vote(group, EAST, OPINION_UP);
        play_wait(group, CONFIRM_S - 1);
        play_vote(group, WEST, OPINION_DOWN);
        assert_int_equal(way_out(group), WAY_NONE);
        play_wait(group, 1);
        assert_int_equal(execution_is_open(group_execution(group)), has_promoted);
    }
}

TEST(test_a_decision_that_has_not_begun_is_left_to_lapse, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    play_kill(group, EAST);
    assert_true(play_lead(group, 2 * CONFIRM_S));
    play_kill(group, WEST);
    assert_int_equal(play_turn(group, NORTH), CORE_NO_REGION);
}

TEST(test_a_move_that_prepares_outlasts_a_short_outage, PLAY) {
    struct group *group = play_open(WITH_COPIES);
    play_failover_for_errors(group);
    play_vote(group, WEST, OPINION_DOWN);
    play_wait(group, CONFIRM_S - 1);
    assert_true(execution_is_open(group_execution(group)));
    play_wait(group, 1);
    assert_ended_with_the_lease_at_home(group);
    assert_int_equal(service_recent_moves(group->state, 0), 0); /* it cost users nothing */
}

TEST(test_errors_raise_a_failed_cold_standby_again_only_after_cooldown, PLAY) {
    struct group *group = play_open(WITH_COLD);
    play_failover_for_errors(group);
    play_on(group);
    assert_int_equal(lease_region(group->state, 0), EAST);
    play_wait(group, 0);
    assert_ended_with_the_lease_at_home(group);
    assert_false(play_lead(group, COOLDOWN_S - 1));
    assert_false(has_suspect(group));
    assert_true(play_lead(group, 2 * CONFIRM_S));
}

TEST(test_a_dead_region_is_left_for_a_cold_standby_that_has_failed_before, PLAY) {
    struct group *group = play_open(WITH_COLD);
    play_failover_for_errors(group);
    play_on(group);
    play_wait(group, 0);
    assert_false(errors_region_is_better(group->state, 0, WEST));
    play_failover(group);
    play_assert_arrives(group, WEST);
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

TEST(test_a_move_with_a_forced_config_is_not_undone, PLAY) {
    struct group *group = play_open(WITH_SET);
    mongo_lose_majority(play_facts());
    play_facts()->config_committed = true;
    group->dead = LOST;
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until_sent(group, STEP_FORCE);
    play_kill(group, WEST);
    assert_int_equal(way_out(group), WAY_NONE);
}

TEST(test_a_switchover_is_never_redirected, PLAY) {
    struct group *group = play_open_due_undo(WITH_MORE_REGIONS);
    play_kill(group, EAST);
    play_assert_waits(group);
    assert_int_equal(play_turn(group, NORTH), CORE_NO_REGION);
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

TEST(test_an_undo_waits_until_the_origin_has_been_alive_for_confirm, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    play_failover(group);
    (void)play_begin_run(group);
    play_kill(group, WEST);
    play_vote(group, EAST, OPINION_UP);
    assert_false(play_lead(group, CONFIRM_S - 1));
    play_errors(group, EAST, ERRORS_MANY, false);
    play_wait(group, 2);
    play_assert_turns(group, TURN_UNDO, EAST);
    play_revive(group, WEST); /* errors don't hold an undo, even if the other region is well */
    play_assert_arrives(group, EAST);
    assert_int_equal(service_recent_moves(group->state, 0), 1);
    assert_int_equal(service_last_move_ms(group->state, 0), 0);
}

TEST(test_an_undo_asks_a_person_when_its_runbook_fails, PLAY) {
    static const enum run_step_phase ends[] = {RUN_STEP_FAILED, RUN_STEP_UNKNOWN, RUN_STEP_LAPSED};
    for (size_t i = 0; i < ARRAY_LENGTH(ends); i++) {
        struct group *group = play_open_due_undo(0);
        play_assert_turns(group, TURN_UNDO, EAST);
        const struct run *run = play_begin_run(group);
        play_program(group, run, ends[i]);
        assert_int_equal(run->phase, RUN_ASKS);
        assert_null(group_next_step(group, 0));
    }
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

TEST(test_an_undo_whose_runbook_is_aborted_gives_no_lease, PLAY) {
    struct group *group = play_open_due_undo(0);
    play_assert_turns(group, TURN_UNDO, EAST);
    const struct run *run = play_begin_run(group);
    play_program(group, run, RUN_STEP_FAILED);
    struct command *abort = group_new(COMMAND_RUN_CHOICE);
    abort->run_choice = (struct command_run_choice){
        .number = run->number, .step = run->step, .choice = CHOICE_ABORT};
    assert_int_equal(group_do(group, abort), CORE_OK);
    play_on(group);
    assert_int_equal(group_execution(group)->result, RESULT_HALF_MOVED);
    assert_int_equal(lease_region(group->state, 0), NONE_INDEX);
}

TEST(test_a_switchover_ends_when_the_votes_on_its_destination_go_missing, PLAY) {
    struct group *group = play_open(0);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_SWITCH);
    play_vote(group, WEST, OPINION_DOWN);
    play_vote(group, WEST, OPINION_UNKNOWN);
    play_wait(group, CONFIRM_S);
    assert_int_equal(lease_region(group->state, 0), EAST);
}

TEST(test_a_vetoed_redirection_keeps_users_from_a_dead_cold_standby, PLAY) {
    struct group *group = play_open(WITH_COLD | WITH_MORE_REGIONS);
    play_failover(group);
    assert_int_equal(group_override(group, OVERRIDE_VETO, "", 0), CORE_OK);
    play_wait(group, CONFIRM_S);
    play_on(group);
    assert_int_equal(group_service(group)->active, EAST);
    play_lift(group, OVERRIDE_VETO, "");
    play_assert_turns(group, TURN_REDIRECT, NORTH);
}

TEST(test_an_undo_is_never_turned, PLAY) {
    struct group *group = play_open_due_undo(WITH_MORE_REGIONS);
    play_assert_turns(group, TURN_UNDO, EAST);
    play_revive(group, WEST);
    play_kill(group, EAST);
    assert_int_equal(way_out(group), WAY_NONE);
    assert_int_equal(play_turn(group, WEST), CORE_NO_REGION);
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

TEST(test_a_redirection_needs_a_dead_origin, PLAY) {
    struct group *group = play_open_due_redirection(0);
    play_vote(group, EAST, OPINION_UP);
    assert_int_equal(play_turn(group, NORTH), CORE_NO_REGION);
    play_vote(group, EAST, OPINION_DOWN);
    assert_int_equal(play_turn(group, NORTH), CORE_NO_REGION);
    play_wait(group, CONFIRM_S);
    assert_int_equal(play_turn(group, NORTH), CORE_OK);
}

TEST(test_a_redirection_prefers_a_well_region_to_a_sick_one, PLAY) {
    struct group *group = play_open_due_redirection(0);
    play_errors(group, NORTH, ERRORS_MANY, false);
    assert_int_equal(move_turn_destination(group->state, 0), SOUTH);
    play_vote(group, SOUTH, OPINION_UNKNOWN);
    assert_int_equal(move_turn_destination(group->state, 0), NORTH);
    play_vote(group, SOUTH, OPINION_DOWN);
    play_vote(group, SOUTH, OPINION_UP); /* it has only just returned */
    play_assert_turns(group, TURN_REDIRECT, NORTH);
    play_assert_arrives(group, NORTH);
}

TEST(test_a_redirection_passes_over_a_region_that_a_gate_holds, PLAY) {
    struct group *group = play_open_due_redirection(0);
    assert_int_equal(group_override(group, OVERRIDE_MAINTENANCE, "north", DAY_MS), CORE_OK);
    assert_int_equal(move_turn_destination(group->state, 0), SOUTH);
    play_assert_turns(group, TURN_REDIRECT, SOUTH);
}

TEST(test_a_redirection_may_be_ended_or_undone, PLAY) {
    for (uint32_t has_promoted = 0; has_promoted < 2; has_promoted++) {
        struct group *group = play_open_due_redirection(has_promoted ? WITH_RUNBOOK : 0);
        play_assert_turns(group, TURN_REDIRECT, NORTH);
        play_vote(group, EAST, OPINION_UP);
        play_kill(group, NORTH);
        if (has_promoted) { /* by the first move, not by the redirection */
            play_assert_turns(group, TURN_UNDO, EAST);
            play_assert_arrives(group, EAST);
        } else {
            assert_ended_with_the_lease_at_home(group);
        }
        assert_int_equal(service_recent_moves(group->state, 0), 1);
    }
}

TEST(test_a_second_redirection_counts_as_a_move, PLAY) {
    struct group *group = play_open_due_redirection(0);
    struct spec_policy *policy = &group->state->spec.services[0].policy;
    policy->max_moves = 1;
    play_assert_turns(group, TURN_REDIRECT, NORTH);
    play_kill(group, NORTH);
    play_assert_waits(group);
    assert_int_equal(move_turn_gate(group->state, 0, SOUTH), GATE_FLAPPING);
    policy->max_moves = 2;
    play_assert_turns(group, TURN_REDIRECT, SOUTH);
    play_assert_arrives(group, SOUTH);
    assert_int_equal(service_recent_moves(group->state, 0), 2);
}

TEST(test_a_redirection_counts_if_the_first_move_never_cut_over, PLAY) {
    struct group *group = play_open(WITH_COPIES | WITH_MORE_REGIONS);
    play_failover(group);
    play_kill(group, WEST);
    play_assert_turns(group, TURN_REDIRECT, NORTH);
    assert_int_equal(service_recent_moves(group->state, 0), 0);
    play_assert_arrives(group, NORTH);
    assert_int_equal(service_recent_moves(group->state, 0), 1);
}

TEST(test_one_more_cold_standby_is_tried_before_users_go_to_a_silent_one, PLAY) {
    struct group *group = play_open(WITH_COLD | WITH_MORE_REGIONS);
    play_failover(group);
    play_on(group);
    assert_int_equal(move_hold_of(group->state, 0, STEP_SWITCH), HOLD_DOWN);
    play_assert_turns(group, TURN_REDIRECT, NORTH);
    assert_int_equal(standing_of(group->state, 0, NORTH), STANDING_FAILING);
    play_assert_arrives(group, NORTH);
}

/* These are the frozen rules of level4_moves.c. test_rulings.c and test_rule.c have today's. */
int main(void) {
    group_use_level(4);
    return test_run_all(NULL, NULL);
}
