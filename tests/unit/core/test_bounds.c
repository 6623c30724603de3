/* The two bounds on Noctua's own moves (recent_moves.c). */
#include "plan_rules.h"
#include "play.h"

#define HOUR_S 3600

/* --- `cooldown` and `max_moves` --- */

static void move_users(struct group *group, uint32_t to) {
    play_failover(group);
    play_assert_arrives(group, to);
    group_rule(group, 0);
}

TEST(test_a_move_counts_when_it_has_moved_the_users, PLAY) {
    struct group *group = play_open(0);
    play_failover(group);
    play_until_sent(group, STEP_DNS);
    assert_int_equal(service_recent_moves(group->state, 0), 0);
    assert_int_equal(group_service(group)->last_move_end_ms, 0);
    play_next(group);
    assert_int_equal(group_service(group)->last_move_end_ms, group->state->time_ms);
    play_assert_arrives(group, WEST);
    assert_int_equal(service_recent_moves(group->state, 0), 1);
}

TEST(test_a_redirection_counts_once_and_an_undo_not_at_all, PLAY) {
    for (int undoes = 0; undoes < 2; undoes++) {
        struct group *group = play_open(WITH_MORE_REGIONS);
        uint32_t to = undoes ? EAST : NORTH;
        play_failover(group);
        play_until(group, STEP_DNS);
        assert_int_equal(play_turn(group, to), CORE_OK);
        group_carry_out(group);
        assert_int_equal(group_service(group)->active, to);
        assert_int_equal(service_recent_moves(group->state, 0), !undoes);
        assert_int_equal(group_service(group)->last_move_end_ms != 0, !undoes);
    }
}

TEST(test_cooldown_holds_users_in_a_region_that_has_served_them, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    move_users(group, WEST);
    assert_false(play_lead(group, 10));
    play_kill(group, WEST);
    assert_false(play_lead(group, COOLDOWN_S - 2 * CONFIRM_S));
    assert_true(play_lead(group, 2 * CONFIRM_S));
}

TEST(test_a_region_that_never_answered_is_left_at_once_but_not_twice_in_a_row, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    group->state->spec.services[0].policy.max_moves = 1;
    move_users(group, WEST);
    move_users(group, NORTH);
    assert_int_equal(service_recent_moves(group->state, 0), 1);
    play_kill(group, NORTH);
    assert_false(play_lead(group, 10 * CONFIRM_S));
    assert_true(was_blocked(group));
}

TEST(test_errors_get_no_exemption, PLAY) {
    struct group *group = play_open(0);
    move_users(group, WEST);
    assert_int_not_equal(group_service(group)->ruling.trial_ms, 0);
    assert_false(bounds_exempt_move(group->state, 0));
    play_vote(group, WEST, OPINION_DOWN);
    assert_true(bounds_exempt_move(group->state, 0));
}

TEST(test_apply_refuses_a_decision_that_has_lost_its_exemption, PLAY) {
    static const enum opinion_value west_down[REGION_MAX] = {OPINION_UP, OPINION_DOWN};
    struct group *group = play_open(0);
    move_users(group, WEST);
    struct command *decide = group_await_decide(group, EVERYBODY, west_down);
    group_service(group)->was_exempt = true;
    assert_int_equal(group_do(group, decide), CORE_GATE);
}

/* --- fruitless cut-overs --- */

/* Committed time stands still meanwhile, as it may between two TICKs. */
static void let_lease_run_out(struct group *group) {
    assert_int_equal(play_step(group, STEP_LEASE)->phase, STEP_INTENDED);
    group_pass(group, group->state->spec.services[0].policy.lease_ms);
    assert_int_equal(play_end(group, STEP_LEASE, STEP_DONE), CORE_OK);
}

static void give_up_cut_over(struct group *group) {
    play_failover_for_errors(group);
    let_lease_run_out(group);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
}

TEST(test_two_fruitless_cut_overs_hold_a_third_for_an_hour, PLAY) {
    struct group *group = play_open(0);
    give_up_cut_over(group);
    give_up_cut_over(group);
    assert_false(play_lead(group, HOUR_S - 3 * CONFIRM_S));
    assert_true(was_blocked(group));
    assert_true(play_lead(group, 3 * CONFIRM_S));
}

TEST(test_a_region_that_stays_dead_is_left_in_spite_of_them, PLAY) {
    struct group *group = play_open(0);
    give_up_cut_over(group);
    give_up_cut_over(group);
    play_vote(group, EAST, OPINION_DOWN);
    assert_false(play_lead(group, 4 * CONFIRM_S - 2));
    assert_true(play_lead(group, 2 * CONFIRM_S));
}

/* Otherwise a region that keeps coming back would be paused again and again. */
TEST(test_the_wait_doubles_if_it_comes_back_after_all, PLAY) {
    struct group *group = play_open(0);
    give_up_cut_over(group);
    give_up_cut_over(group);
    play_vote(group, EAST, OPINION_DOWN);
    assert_true(play_lead(group, 6 * CONFIRM_S));
    play_vote(group, EAST, OPINION_UP);
    assert_false(play_lead(group, 2));
    play_vote(group, EAST, OPINION_DOWN);
    assert_false(play_lead(group, 6 * CONFIRM_S));
    assert_true(play_lead(group, 2 * CONFIRM_S));
}

TEST(test_apply_refuses_a_third_decision, PLAY) {
    struct group *group = play_open(0);
    struct command *decide = group_await_decide(group, EVERYBODY, east_down);
    group_service(group)->fruitless_ms[0] = group->state->time_ms;
    group_service(group)->fruitless_ms[1] = group->state->time_ms;
    assert_int_equal(group_do(group, decide), CORE_GATE);
}

TEST(test_they_hold_a_redirection_but_no_undo, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK | WITH_MORE_REGIONS);
    play_failover(group);
    (void)play_begin_run(group);
    assert_int_equal(play_turn(group, NORTH), CORE_OK);
    (void)play_begin_run(group);
    assert_int_equal(play_turn(group, SOUTH), CORE_OK);
    assert_int_equal(move_turn_gate(group->state, 0, WEST), GATE_FLAPPING);
    assert_int_equal(play_turn(group, WEST), CORE_GATE);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
}

TEST(test_noctua_does_not_repeat_a_failover_that_a_person_has_cancelled, PLAY) {
    struct group *group = play_open(WITH_COPIES);
    play_failover(group);
    play_until(group, STEP_SWITCH);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    play_on(group);
    assert_true(policy_cooldown_end_ms(group->state, 0) > group->state->time_ms);
}

TEST(test_a_cancel_after_the_users_have_moved_does_not_prolong_cooldown, PLAY) {
    struct group *group = play_open(0);
    play_failover(group);
    play_until_sent(group, STEP_DNS);
    const struct command_step fields = {
        .step = play_place_of(group, STEP_DNS), .attempt = 1, .change_id = "C1"};
    assert_int_equal(group_step(group, COMMAND_ACCEPTED, &fields), CORE_OK);
    uint64_t end_ms = policy_cooldown_end_ms(group->state, 0);
    (void)play_lead(group, CONFIRM_S);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    play_on(group);
    assert_false(execution_is_open(group_execution(group)));
    assert_int_equal(policy_cooldown_end_ms(group->state, 0), end_ms);
}

TEST(test_a_doubted_region_is_not_chosen_for_a_decision, PLAY) {
    struct group *group = play_open(0);
    play_vote(group, EAST, OPINION_DOWN);
    assert_false(play_lead(group, CONFIRM_S - 2));
    uint64_t until_ms = group->wall_ms + 5000;
    group_service(group)->ruling.regions[WEST].doubted_ms = until_ms;
    assert_false(play_lead(group, 4));
    assert_true(play_lead(group, CONFIRM_S));
    assert_true(group->wall_ms >= until_ms);
}

TEST(test_a_lease_that_never_ran_out_is_no_fruitless_cut_over, PLAY) {
    struct group *group = play_open(0);
    play_failover(group);
    assert_int_equal(play_step(group, STEP_LEASE)->phase, STEP_INTENDED);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    assert_int_equal(group_service(group)->fruitless_ms[0], 0);
}

TEST(test_a_lease_that_may_have_run_out_is_a_fruitless_cut_over, PLAY) {
    struct group *group = play_open(0);
    play_failover(group);
    group_pass(group, group->state->spec.services[0].policy.lease_ms / 2 + 1000);
    assert_int_equal(group_tick(group), CORE_OK);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    assert_int_not_equal(group_service(group)->fruitless_ms[0], 0);
}

TEST(test_a_redirection_that_finds_the_lease_gone_is_not_fruitless_too, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    play_failover(group);
    let_lease_run_out(group);
    assert_int_equal(play_turn(group, NORTH), CORE_OK);
    assert_int_not_equal(group_service(group)->fruitless_ms[0], 0);
    assert_int_equal(play_start(group, STEP_LEASE), CORE_OK);
    assert_int_equal(play_end(group, STEP_LEASE, STEP_DONE), CORE_OK);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    assert_int_equal(group_service(group)->fruitless_ms[1], 0);
}

TEST(test_a_redirection_that_keeps_the_lease_away_for_long_is_fruitless, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    play_failover(group);
    let_lease_run_out(group);
    assert_int_equal(play_turn(group, NORTH), CORE_OK);
    assert_int_equal(play_start(group, STEP_LEASE), CORE_OK);
    assert_int_equal(play_end(group, STEP_LEASE, STEP_DONE), CORE_OK);
    play_wait(group, CONFIRM_S);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    assert_int_not_equal(group_service(group)->fruitless_ms[1], 0);
}

TEST(test_drills_that_were_undone_delay_no_failover, PLAY) {
    struct group *group = play_open(0);
    for (int drill = 0; drill < FRUITLESS_MAX; drill++) {
        play_order(group, EXECUTION_SWITCHOVER, WEST);
        assert_int_equal(play_start(group, STEP_LEASE), CORE_OK);
        let_lease_run_out(group);
        play_kill(group, WEST);
        assert_int_equal(play_turn(group, EAST), CORE_OK);
        group_carry_out(group);
        play_revive(group, WEST);
    }
    play_vote(group, EAST, OPINION_DOWN);
    assert_false(bounds_were_fruitless(group->state, 0));
    assert_true(play_lead(group, 3 * CONFIRM_S));
}

TEST(test_a_preparation_and_a_persons_cancel_are_not_fruitless, PLAY) {
    struct group *group = play_open(WITH_COPIES);
    play_failover(group);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    play_failover(group);
    play_until(group, STEP_SWITCH);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    play_on(group);
    assert_false(execution_is_open(group_execution(group)));
    assert_int_equal(group_service(group)->fruitless_ms[0], 0);
}
