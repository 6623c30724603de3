/* The two clauses that keep the rule for moves from going round in circles. test_rule.c has the
 * other clauses. */
#include "rule_scene.h"

/* --- 6. Noctua's own effects are no evidence --- */

static void restart_the_west(void) {
    begin(MOVER_NOCTUA, STANDING_DEAD);
    promote();
    is.move.is_runbook_active = is.move.awaits_runbook = true;
    judge();
    set_standing(WEST, STANDING_FAILING);
    EXPECT(WEST, CUT_OVER, RESTARTING);
}

TEST(test_a_runbook_excuses_its_destination_for_four_times_confirm) {
    restart_the_west();
    is.now_ms += 4 * CONFIRM_MS - 1;
    EXPECT(WEST, CUT_OVER, RESTARTING);
    is.now_ms++;
    EXPECT(NORTH, PREPARING, DOWN);
}

TEST(test_after_the_runbook_it_has_confirm_to_come_back_and_gets_no_users_meanwhile) {
    restart_the_west();
    is.move.is_runbook_active = is.move.awaits_runbook = false;
    EXPECT(WEST, CUT_OVER, RESTARTING);
    is.now_ms += CONFIRM_MS;
    EXPECT(NORTH, PREPARING, DOWN);

    restart_the_west();
    is.move.is_runbook_active = is.move.awaits_runbook = false;
    set_standing(WEST, STANDING_RETURNED);
    EXPECT(WEST, ALL, NONE);
}

TEST(test_silent_nodes_always_count) {
    restart_the_west();
    is.regions[WEST].is_silent = true;
    EXPECT(NORTH, PREPARING, DOWN);
}

TEST(test_an_outage_from_before_the_runbook_has_no_excuse) {
    begin(MOVER_NOCTUA, STANDING_DEAD);
    set_standing(WEST, STANDING_FAILING);
    is.move.is_runbook_active = true;
    EXPECT(NORTH, PREPARING, DOWN);
}

TEST(test_the_users_region_is_not_lost_because_its_parts_were_taken) {
    begin_between_two(MOVER_ORDER, STANDING_WELL);
    judge();
    promote();
    judge();
    set_standing(EAST, STANDING_DEAD);
    pass(HOUR_MS);
    assert_false(ruling.is_lost);
    is.move = (struct move_facts){.mover = MOVER_NONE};
    is.is_deprived = false;
    judge();
    assert_true(ruling_excuses(&ruling, EAST));
    pass(CONFIRM_MS);
    assert_false(ruling_excuses(&ruling, EAST));
}

TEST(test_a_region_that_has_come_back_in_time_stays_excused_until_it_fails_again) {
    restart_the_west();
    is.move.is_runbook_active = is.move.awaits_runbook = false;
    judge();
    pass(CONFIRM_MS / 2);
    set_standing(WEST, STANDING_RETURNED);
    pass(CONFIRM_MS / 2);
    EXPECT(WEST, ALL, NONE);
    set_standing(WEST, STANDING_FAILING);
    judge();
    assert_false(ruling_excuses(&ruling, WEST));
}

TEST(test_nor_is_a_region_that_recovered_before_the_runbook_stopped_it) {
    begin_between_two(MOVER_NOCTUA, STANDING_DEAD);
    judge();
    promote();
    set_standing(EAST, STANDING_RETURNED);
    judge();
    set_standing(EAST, STANDING_DEAD);
    is.regions[WEST].can_get_users = false;
    EXPECT(EAST, PREPARING, NO_DNS);
}

TEST(test_its_excuse_lasts_while_the_runbook_of_the_undo_runs) {
    begin_between_two(MOVER_NOCTUA, STANDING_SICK);
    judge();
    promote();
    judge();
    set_standing(EAST, STANDING_DEAD);
    is.move.to = EAST;
    judge();
    is.move.is_runbook_active = true;
    judge();
    pass(HOUR_MS);
    assert_false(ruling.is_lost);
    is.move.is_runbook_active = false;
    judge();
    pass(4 * CONFIRM_MS);
    assert_true(ruling.is_lost);
}

TEST(test_a_region_does_not_recover_because_its_failing_check_has_ended) {
    begin_between_two(MOVER_NOCTUA, STANDING_DEAD);
    take_lease();
    is.move.has_all_copies = is.regions[WEST].has_copies = false;
    EXPECT(WEST, ALL, NONE);
    is.move.has_switched = is.has_lost_checks = true;
    set_standing(EAST, STANDING_RETURNED);
    EXPECT(WEST, ALL, NONE);
    is.regions[WEST].can_get_users = false;
    EXPECT(EAST, PREPARING, NO_DNS);
}

/* --- 7. Two bounds prevent loops --- */

TEST(test_a_region_is_on_trial_until_it_has_answered_its_new_users) {
    begin(MOVER_NOCTUA, STANDING_DEAD);
    judge();
    is.users = WEST;
    is.move.has_switched = is.move.is_arriving = true;
    pass(HOUR_MS);
    is.move.is_arriving = false;
    judge();
    pass(NOTICE_MS - 1);
    assert_int_not_equal(ruling.trial_ms, 0);
    set_standing(WEST, STANDING_FAILING);
    pass(HOUR_MS);
    assert_int_not_equal(ruling.trial_ms, 0);
    set_standing(WEST, STANDING_RETURNED);
    judge();
    assert_int_equal(ruling.trial_ms, 0);
}

TEST(test_after_two_fruitless_cut_overs_a_new_try_needs_time) {
    begin(MOVER_NOCTUA, STANDING_DEAD);
    is.was_fruitless = is.is_bounded = true;
    EXPECT(WEST, ALL, NONE);
    set_standing(WEST, STANDING_DEAD);
    EXPECT(EAST, PREPARING, DOWN);
    is.is_bounded = false;
    EXPECT(NORTH, PREPARING, DOWN);
}

/* Load balancers that poll the nodes follow a move without DNS. */
TEST(test_a_region_that_stays_dead_is_left_without_dns_unless_it_keeps_coming_back) {
    enum reason lacks[REGION_MAX];
    begin_between_two(MOVER_NONE, STANDING_DEAD);
    is.was_fruitless = true;
    is.regions[WEST].can_get_users = false;
    judge();
    pass(3 * is.confirm_ms);
    assert_int_equal(rule_choose(&is, lacks), WEST);

    set_standing(EAST, STANDING_WELL);
    judge();
    set_standing(EAST, STANDING_DEAD);
    judge();
    pass(HOUR_MS / 2);
    assert_int_equal(rule_choose(&is, lacks), NONE_INDEX);
    assert_int_equal(lacks[WEST], REASON_NO_DNS);
}

TEST(test_a_region_that_stays_dead_gets_only_two_more_cut_overs_without_dns) {
    enum reason lacks[REGION_MAX];
    begin_between_two(MOVER_NONE, STANDING_DEAD);
    is.was_fruitless = true;
    is.fruitless_ms = is.now_ms;
    is.regions[WEST].can_get_users = false;
    judge();
    pass(HOUR_MS / 2);
    assert_int_equal(rule_choose(&is, lacks), WEST);

    is.fruitless_ms = is.now_ms;
    assert_int_equal(rule_choose(&is, lacks), NONE_INDEX);
    assert_int_equal(lacks[WEST], REASON_NO_DNS);
    is.regions[WEST].can_get_users = true;
    assert_int_equal(rule_choose(&is, lacks), WEST);
}

TEST(test_after_two_fruitless_cut_overs_a_destination_must_stay_up_for_longer) {
    begin(MOVER_NOCTUA, STANDING_DEAD);
    is.was_fruitless = true;
    set_standing(WEST, STANDING_DEAD);
    set_standing(NORTH, STANDING_RETURNED);
    EXPECT(EAST, PREPARING, DOWN);
    set_standing(NORTH, STANDING_WELL);
    EXPECT(EAST, PREPARING, DOWN);
    is.suspect_index = 1;
    judge();
    assert_int_equal(ruling.regions[NORTH].lack, REASON_DOUBTED);
    pass(is.notice_ms);
    EXPECT(NORTH, PREPARING, DOWN);
}

TEST(test_a_third_cut_over_that_moves_the_users_is_no_comeback) {
    begin(MOVER_NOCTUA, STANDING_DEAD);
    is.was_fruitless = true;
    judge();
    is.users = WEST;
    pass(HOUR_MS / 2);
    assert_false(ruling.has_come_back);
}

TEST(test_a_comeback_is_not_held_against_the_users_next_region) {
    begin(MOVER_NOCTUA, STANDING_DEAD);
    is.was_fruitless = true;
    judge();
    set_standing(EAST, STANDING_WELL);
    pass(HOUR_MS / 2);
    assert_true(ruling.has_come_back);
    is.users = WEST;
    judge();
    assert_false(ruling.has_come_back);
}
