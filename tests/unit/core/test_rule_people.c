/* What the rule for moves makes of people's switchovers and failovers. */
#include "rule_scene.h"

TEST(test_a_switchover_is_a_reason_with_one_candidate) {
    begin(MOVER_ORDER, STANDING_WELL);
    EXPECT(WEST, ALL, NONE);
    set_standing(WEST, STANDING_FAILING);
    EXPECT_TURN(EAST, DOWN, CONFIRM_MS);
}

static void order_with_warnings(void) {
    begin(MOVER_ORDER, STANDING_WELL);
    set_standing(WEST, STANDING_SICK);
    is.regions[WEST].gate = REASON_LAG;
    is.regions[WEST].can_get_users = false;
    is.move.skipped_gates = GATE_BIT(GATE_REPLICATION_LAG);
    is.move.was_warned_of_dns = true;
}

TEST(test_it_waives_what_the_person_skipped_or_was_shown) {
    order_with_warnings();
    EXPECT(WEST, ALL, NONE);
    is.regions[WEST].gate = REASON_MAINTENANCE;
    EXPECT(EAST, PREPARING, MAINTENANCE);

    begin(MOVER_ORDER, STANDING_WELL);
    set_standing(WEST, STANDING_RETURNED);
    EXPECT(WEST, ALL, NONE);
    set_standing(WEST, STANDING_SICK);
    EXPECT(EAST, PREPARING, ERRORS);
}

TEST(test_a_destination_that_has_just_returned_stays_accepted_during_the_cut_over) {
    begin(MOVER_ORDER, STANDING_WELL);
    set_standing(WEST, STANDING_RETURNED);
    judge();
    take_lease();
    EXPECT(WEST, ALL, NONE);
    set_standing(WEST, STANDING_FAILING);
    EXPECT_TURN(EAST, DOWN, 0);
}

TEST(test_a_switchover_that_was_warned_of_dns_needs_no_reading_of_it) {
    order_with_warnings();
    is.is_dns_unread = true;
    EXPECT(WEST, ALL, NONE);
}

TEST(test_a_switchover_that_is_tried_again_is_undone_if_it_fails_again) {
    begin(MOVER_ORDER, STANDING_WELL);
    ruling.regions[WEST].failed_ms = is.now_ms - 1000;
    EXPECT(WEST, ALL, NONE);
    promote();
    is.move.asks = is.move.has_failed = true;
    EXPECT_TURN(EAST, FAILED, RUNBOOK_TIMEOUT_MS);
}

TEST(test_a_switchover_ends_if_its_cold_standby_dies_after_it_has_started) {
    begin(MOVER_ORDER, STANDING_WELL);
    make_cold(WEST);
    judge();
    set_standing(WEST, STANDING_RETURNED);
    is.move.has_all_copies = is.move.has_waited = true;
    judge();
    set_standing(WEST, STANDING_DEAD);
    pass(READY_WITHIN_MS);
    EXPECT_TURN(EAST, DOWN, CONFIRM_MS);
}

TEST(test_the_undo_of_a_switchover_turns_back_if_the_users_region_dies) {
    begin(MOVER_ORDER, STANDING_DEAD);
    is.move.to = EAST;
    is.move.was_previewed = false;
    promote();
    EXPECT_TURN(WEST, DOWN, 0);
}

TEST(test_a_switchover_that_has_left_users_in_a_dead_region_may_go_to_a_third) {
    begin(MOVER_ORDER, STANDING_DEAD);
    promote();
    is.regions[WEST].can_get_users = false;
    EXPECT(WEST, ALL, NONE);
    is.move.has_left_dead_region = true;
    EXPECT_TURN(NORTH, OUTRANKED, CONFIRM_MS);
}

TEST(test_a_region_whose_members_have_died_has_no_excuse) {
    begin(MOVER_ORDER, STANDING_WELL);
    judge();
    promote();
    judge();
    set_standing(EAST, STANDING_DEAD);
    judge();
    assert_true(ruling_excuses(&ruling, EAST));
    is.cannot_return = true;
    judge();
    assert_false(ruling_excuses(&ruling, EAST));
}

TEST(test_a_runbook_waives_nothing) {
    order_with_warnings();
    is.move.was_previewed = false;
    EXPECT(EAST, PREPARING, LAG);
}

TEST(test_a_failed_runbook_waits_for_a_person_while_the_users_region_is_up) {
    begin(MOVER_ORDER, STANDING_WELL);
    judge();
    promote();
    is.move.asks = is.move.has_failed = true;
    EXPECT_TURN(EAST, FAILED, RUNBOOK_TIMEOUT_MS);
    set_standing(EAST, STANDING_FAILING);
    EXPECT_TURN(EAST, FAILED, 0);
}

TEST(test_a_persons_failover_only_waits_while_its_destination_is_down) {
    begin(MOVER_PERSON, STANDING_WELL);
    set_standing(WEST, STANDING_SICK);
    is.regions[WEST].can_get_users = false;
    EXPECT(WEST, ALL, NONE);
    set_standing(WEST, STANDING_DEAD);
    EXPECT(WEST, PREPARING, DOWN);
    set_standing(EAST, STANDING_DEAD); /* the promotion may be what brings the west up */
    EXPECT(WEST, CUT_OVER, DOWN);
}

TEST(test_it_takes_a_silent_cold_standby_only_from_a_dead_region) {
    begin(MOVER_PERSON, STANDING_WELL);
    make_cold(WEST);
    EXPECT(WEST, CUT_OVER, STARTING);
    is.move.has_waited = true;
    EXPECT(WEST, PREPARING, STARTING);
    set_standing(EAST, STANDING_DEAD);
    EXPECT(WEST, ALL, NONE);
}

TEST(test_without_the_gate_target_healthy_a_move_waits_only_for_copies) {
    begin(MOVER_PERSON, STANDING_WELL);
    set_standing(WEST, STANDING_DEAD);
    is.move.skipped_gates = GATE_BIT(GATE_TARGET_HEALTHY);
    is.move.has_waited = false;
    EXPECT(WEST, CUT_OVER, COPIES);
    is.move.has_waited = true;
    EXPECT(WEST, ALL, NONE);
}

TEST(test_a_pause_ends_a_failover_that_has_taken_only_the_lease) {
    begin(MOVER_NOCTUA, STANDING_DEAD);
    is.move.is_paused = true;
    EXPECT(WEST, ALL, NONE);
    take_lease();
    is.regions[EAST].is_silent = true;
    EXPECT_TURN(EAST, PAUSED, 0);
    promote();
    EXPECT(WEST, ALL, NONE);
}
