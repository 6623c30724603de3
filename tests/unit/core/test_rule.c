/* The rule for moves, on hand-made situations. The sections are the clauses of "Where a service
 * should be" in docs/internals/protocol.md; clauses 6 and 7 are in test_rule_loops.c.
 * test_situation.c tests where the facts come from. */
#include "core/rule_rows.h"
#include "rule_scene.h"

/* --- the users' region --- */

TEST(test_it_is_lost_from_its_death_until_it_is_voted_up) {
    static const struct {
        enum standing standing;
        bool is_lost;
    } story[] = {{STANDING_SICK, false},
                 {STANDING_FAILING, false},
                 {STANDING_DEAD, true},
                 {STANDING_FAILING, true},
                 {STANDING_RETURNED, false}};
    begin(MOVER_NOCTUA, STANDING_SICK);
    for (size_t i = 0; i < ARRAY_LENGTH(story); i++) {
        set_standing(EAST, story[i].standing);
        judge();
        assert_int_equal(ruling.is_lost, story[i].is_lost);
    }
}

TEST(test_it_is_lost_if_its_primary_cannot_return) {
    begin_between_two(MOVER_NOCTUA, STANDING_WELL);
    promote();
    is.cannot_return = true;
    set_standing(WEST, STANDING_SICK);
    EXPECT(WEST, ALL, NONE);
}

/* --- 1. Leaving needs a reason --- */

TEST(test_a_failure_is_a_reason_until_the_region_is_well) {
    begin(MOVER_NOCTUA, STANDING_RETURNED);
    EXPECT(WEST, ALL, NONE);
    set_standing(EAST, STANDING_WELL);
    EXPECT_TURN(EAST, RECOVERED, 0);
}

TEST(test_it_stays_a_reason_while_the_region_lacks_a_part) {
    begin(MOVER_NOCTUA, STANDING_WELL);
    take_lease();
    EXPECT(WEST, ALL, NONE);
}

TEST(test_a_lapsed_decision_is_no_reason) {
    begin(MOVER_NOCTUA, STANDING_WELL);
    promote();
    is.move.has_lapsed = true;
    EXPECT_TURN(EAST, LAPSED, 0);
}

/* --- 2. Candidates are ranked --- */

TEST(test_a_candidate_passes_its_gates_now) {
    begin(MOVER_NOCTUA, STANDING_DEAD);
    EXPECT(WEST, ALL, NONE);
    is.regions[WEST].gate = REASON_LAG;
    EXPECT(NORTH, PREPARING, LAG);
    is.regions[NORTH].gate = REASON_MAINTENANCE;
    EXPECT(EAST, PREPARING, LAG);
}

TEST(test_each_gate_of_a_destination_has_its_row) {
    static const struct {
        enum reason gate;
        const char *row;
    } cases[] = {{REASON_MAINTENANCE, "maintenance"},
                 {REASON_NOT_PREPARED, "not_prepared"},
                 {REASON_NO_MEMBER, "no_database"},
                 {REASON_DATABASE, "no_database"},
                 {REASON_LAG, "lag"},
                 {REASON_FAILED, "promotion_failed"}};
    for (size_t i = 0; i < ARRAY_LENGTH(cases); i++) {
        begin(MOVER_NOCTUA, STANDING_DEAD);
        is.regions[WEST].gate = cases[i].gate;
        judge();
        assert_int_equal(ruling.reason, cases[i].gate);
        assert_string_equal(rule_row_name(ruling.row), cases[i].row);
    }
}

TEST(test_a_candidate_has_been_up_for_confirm_or_is_starting) {
    begin(MOVER_NOCTUA, STANDING_DEAD);
    set_standing(WEST, STANDING_DEAD);
    set_standing(NORTH, STANDING_RETURNED);
    EXPECT(EAST, PREPARING, DOWN);
    make_cold(NORTH);
    EXPECT(NORTH, PREPARING, DOWN);
}

/* The flaws of a candidate, the worst first. */
enum flaw { UNAPPROVED, NO_DNS, FAILED, OVERDUE, ERRORS, NOT_THE_DESTINATION, RISK, FLAW_COUNT };

static void give_flaw(uint32_t region, enum flaw flaw) {
    uint32_t other = WEST + NORTH - region;
    if (flaw == UNAPPROVED) {
        is.approved = other;
    } else if (flaw == NO_DNS) {
        is.regions[region].can_get_users = false;
    } else if (flaw == FAILED) {
        ruling.regions[region].failed_ms = is.now_ms;
    } else if (flaw == OVERDUE) {
        ruling.regions[region].due_ms = is.now_ms;
        is.regions[region].has_copies = false;
    } else if (flaw == ERRORS) {
        set_standing(region, STANDING_SICK);
    } else if (flaw == NOT_THE_DESTINATION) {
        is.move.to = other;
    } else {
        is.regions[region].shares_risk = true;
    }
}

TEST(test_each_flaw_is_worse_than_all_later_ones_and_the_spec_breaks_ties) {
    for (unsigned worse = 0; worse <= FLAW_COUNT; worse++) {
        begin(MOVER_NOCTUA, STANDING_DEAD);
        is.move.to = SOUTH;
        is.move.has_all_copies = false;
        for (unsigned flaw = worse; flaw < FLAW_COUNT; flaw++) {
            /* An earlier failure doesn't count against the present destination. */
            if (worse != FAILED || flaw != NOT_THE_DESTINATION) {
                give_flaw(flaw == worse ? WEST : NORTH, flaw);
            }
        }
        judge();
        assert_int_equal(ruling.to, worse < FLAW_COUNT ? NORTH : WEST);
    }
}

TEST(test_a_usable_destination_is_not_left_to_wait_for_a_person) {
    begin(MOVER_NOCTUA, STANDING_DEAD);
    set_standing(WEST, STANDING_SICK);
    EXPECT(NORTH, PREPARING, OUTRANKED);
    is.move.needs_permission = true;
    EXPECT(WEST, ALL, NONE);
}

TEST(test_a_failed_step_is_remembered_for_an_hour) {
    enum reason lacks[REGION_MAX];
    begin(MOVER_NONE, STANDING_DEAD);
    is.stopped_at = WEST;
    judge();
    is.stopped_at = NONE_INDEX;
    pass(HOUR_MS);
    assert_int_equal(rule_choose(&is, lacks), NORTH);
    pass(1);
    assert_int_equal(rule_choose(&is, lacks), WEST);
}

/* --- 3. The users' region sets the bar --- */

TEST(test_only_a_lost_region_is_left_for_a_flawed_one) {
    static const struct {
        enum flaw flaw;
        enum reason reason;
    } rows[] = {{NO_DNS, REASON_NO_DNS},
                {FAILED, REASON_FAILED},
                {OVERDUE, REASON_FEW_COPIES},
                {ERRORS, REASON_ERRORS}};
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        begin_between_two(MOVER_NOCTUA, STANDING_SICK);
        is.move.has_all_copies = false;
        give_flaw(WEST, rows[i].flaw);
        judge();
        assert_int_equal(ruling.to, EAST);
        assert_int_equal(ruling.reason, rows[i].reason);
        set_standing(EAST, STANDING_DEAD);
        EXPECT(WEST, ALL, NONE);
    }
}

TEST(test_a_region_that_serves_with_a_distant_primary_is_not_left_for_few_copies) {
    begin_between_two(MOVER_NOCTUA, STANDING_WELL);
    promote();
    is.cannot_return = true;
    is.move.has_all_copies = false;
    give_flaw(WEST, OVERDUE);
    EXPECT(WEST, ALL, NONE);
    is.works_from_afar = true;
    EXPECT(EAST, PREPARING, FEW_COPIES);
    set_standing(EAST, STANDING_DEAD);
    EXPECT(WEST, ALL, NONE);
    /* The switch stops the check that failed, and so the dead region is voted alive. */
    is.move.has_switched = is.has_lost_checks = true;
    set_standing(EAST, STANDING_WELL);
    EXPECT(WEST, ALL, NONE);
}

TEST(test_errors_lead_only_to_a_clearly_better_region) {
    enum reason lacks[REGION_MAX];
    begin(MOVER_NONE, STANDING_SICK);
    is.suspect_index = 7;
    is.is_suspected_of_errors = true;
    is.regions[WEST].errors_percent = 30;
    is.regions[NORTH].errors_percent = 5;
    assert_int_equal(rule_choose(&is, lacks), NORTH);
    judge();
    assert_int_equal(ruling.suspect_index, 7);
    assert_int_equal(ruling.chosen, BIT(NORTH));
    assert_int_equal(ruling.regions[WEST].lack, REASON_ERRORS);
}

TEST(test_nothing_is_taken_from_a_region_that_answers_until_all_is_ready) {
    begin_between_two(MOVER_NOCTUA, STANDING_SICK);
    make_cold(WEST);
    is.is_set_unread = true;
    EXPECT(WEST, PREPARING, STARTING);
    set_standing(WEST, STANDING_RETURNED);
    EXPECT(WEST, PREPARING, RETURNED);
    set_standing(WEST, STANDING_WELL);
    EXPECT(WEST, PREPARING, COPIES);
    is.move.has_all_copies = true;
    EXPECT(WEST, PREPARING, UNREAD);
    is.is_set_unread = false;
    is.move.awaits_runbook = true;
    EXPECT(WEST, CUT_OVER, RUNBOOK);
    is.move.awaits_runbook = false;
    EXPECT(WEST, ALL, NONE);
}

TEST(test_a_cut_over_is_not_given_up_because_the_rates_wobble) {
    begin_between_two(MOVER_NOCTUA, STANDING_SICK);
    set_standing(WEST, STANDING_SICK);
    is.regions[EAST].errors_percent = 40;
    is.regions[WEST].errors_percent = 20;
    EXPECT(EAST, PREPARING, ERRORS);
    take_lease();
    EXPECT(WEST, ALL, NONE);
    is.regions[WEST].errors_percent = 40;
    EXPECT(WEST, ALL, NONE);
    is.regions[WEST].errors_percent = 41;
    EXPECT(EAST, PREPARING, ERRORS);
}

TEST(test_the_first_probes_of_a_cold_standby_must_be_clearly_better) {
    begin(MOVER_NOCTUA, STANDING_SICK);
    is.had_errors = is.regions[WEST].is_cold = true;
    is.regions[WEST].errors_percent = is.regions[EAST].errors_percent = 30;
    EXPECT(WEST, PREPARING, ERRORS);
    is.regions[WEST].errors_percent = 10; /* one of ten probes, which may be luck */
    EXPECT(WEST, PREPARING, ERRORS);
    is.regions[WEST].errors_percent = 5;
    EXPECT(WEST, ALL, NONE);

    begin(MOVER_ORDER, STANDING_SICK);
    is.had_errors = is.regions[WEST].is_cold = true;
    is.regions[WEST].errors_percent = is.regions[EAST].errors_percent = 30;
    EXPECT(WEST, ALL, NONE);
}

TEST(test_a_cold_standby_must_still_be_clearly_better_after_ready_within) {
    begin(MOVER_NOCTUA, STANDING_SICK);
    is.had_errors = is.regions[WEST].is_cold = true;
    is.regions[WEST].errors_percent = is.regions[EAST].errors_percent = 30;
    EXPECT(WEST, PREPARING, ERRORS);
    pass(READY_WITHIN_MS);
    EXPECT(WEST, PREPARING, ERRORS);
    is.regions[WEST].errors_percent = 10;
    EXPECT(WEST, ALL, NONE);
}

TEST(test_a_region_that_answers_is_not_left_while_a_majority_write_would_hang) {
    begin_between_two(MOVER_NOCTUA, STANDING_SICK);
    is.is_set_behind = true;
    EXPECT_TURN(EAST, SET_BEHIND, CONFIRM_MS);
    promote(); /* an undo would wait for the same members */
    EXPECT(WEST, ALL, NONE);

    begin_between_two(MOVER_NOCTUA, STANDING_DEAD);
    is.is_set_behind = true;
    EXPECT(WEST, ALL, NONE);
}

TEST(test_only_a_lost_region_is_left_if_the_zone_cannot_sign) {
    begin_between_two(MOVER_NOCTUA, STANDING_SICK);
    is.cannot_sign = true;
    EXPECT_TURN(EAST, UNSIGNED, CONFIRM_MS);

    begin_between_two(MOVER_NOCTUA, STANDING_DEAD);
    is.cannot_sign = true;
    EXPECT(WEST, ALL, NONE);
}

TEST(test_a_region_that_may_only_look_dead_keeps_its_parts_until_its_users_can_follow) {
    begin_between_two(MOVER_NOCTUA, STANDING_DEAD);
    is.regions[WEST].can_get_users = false;
    EXPECT(WEST, ALL, NONE);
    is.had_errors = true;
    EXPECT(WEST, PREPARING, NO_DNS);
    is.is_deprived = true; /* by an earlier move */
    EXPECT(WEST, ALL, NONE);
}

TEST(test_a_region_that_may_only_look_dead_is_not_left_for_too_few_copies) {
    begin_between_two(MOVER_NOCTUA, STANDING_DEAD);
    is.had_errors = is.move.gets_too_few = true;
    is.move.has_all_copies = is.regions[WEST].has_copies = false;
    EXPECT(WEST, PREPARING, FEW_COPIES);
    pass(30000);
    EXPECT(WEST, ALL, NONE);
}

TEST(test_a_region_that_may_only_look_dead_is_not_left_after_a_failed_step) {
    begin_between_two(MOVER_NOCTUA, STANDING_DEAD);
    promote();
    is.had_errors = is.move.has_failed = true;
    EXPECT(WEST, ALL, NONE); /* it was down for the default `confirm`, which is no chance */
    is.confirm_ms = 4000;
    EXPECT_TURN(EAST, FAILED, 0);
    pass(26000);
    EXPECT(WEST, ALL, NONE);
}

TEST(test_a_region_that_had_errors_is_certainly_dead_after_30_s) {
    begin_between_two(MOVER_NOCTUA, STANDING_DEAD);
    is.had_errors = true;
    is.move.has_all_copies = is.move.has_waited = is.regions[WEST].can_get_users = false;
    EXPECT(WEST, PREPARING, COPIES);
    pass(29999);
    EXPECT(WEST, PREPARING, COPIES);
    pass(1);
    EXPECT(WEST, CUT_OVER, COPIES);
    is.move.has_waited = true;
    pass(HOUR_MS);
    EXPECT(WEST, ALL, NONE);
}

TEST(test_a_region_whose_nodes_are_silent_is_not_dead_by_chance) {
    begin_between_two(MOVER_NOCTUA, STANDING_DEAD);
    is.had_errors = is.regions[EAST].is_silent = true;
    is.move.has_all_copies = is.move.has_waited = false;
    EXPECT(WEST, CUT_OVER, COPIES);
}

TEST(test_from_a_lost_region_only_a_promotion_begins_at_once) {
    begin(MOVER_NOCTUA, STANDING_DEAD);
    is.move.has_all_copies = is.move.has_waited = false;
    EXPECT(WEST, CUT_OVER, COPIES);
    is.had_errors = true;
    EXPECT(WEST, PREPARING, COPIES);
    is.had_errors = is.promotes = false;
    EXPECT(WEST, PREPARING, COPIES);
    is.move.has_waited = true; /* with `enough` copies */
    EXPECT(WEST, ALL, NONE);
}

TEST(test_users_without_service_do_not_wait_for_copies_that_will_not_come) {
    begin_between_two(MOVER_NOCTUA, STANDING_DEAD);
    is.move.has_all_copies = is.move.has_waited = is.regions[WEST].has_copies = false;
    EXPECT(WEST, CUT_OVER, COPIES);
    is.now_ms += READY_WITHIN_MS;
    EXPECT(WEST, ALL, NONE);

    begin(MOVER_NOCTUA, STANDING_DEAD);
    is.move.has_all_copies = is.regions[WEST].has_copies = false;
    is.move.gets_too_few = true;
    EXPECT(NORTH, PREPARING, OUTRANKED);
}

TEST(test_a_region_that_answers_but_lacks_a_part_waits_for_no_copies) {
    begin_between_two(MOVER_NOCTUA, STANDING_RETURNED);
    is.move.has_all_copies = is.regions[WEST].has_copies = false;
    EXPECT(WEST, PREPARING, COPIES);
    promote();
    EXPECT(EAST, PREPARING, NOT_READY);
}

TEST(test_a_service_without_parts_does_not_wait_for_dns) {
    begin_between_two(MOVER_NOCTUA, STANDING_SICK);
    is.has_parts = is.promotes = is.regions[WEST].can_get_users = false;
    EXPECT(WEST, ALL, NONE);
}

TEST(test_a_cold_standby_that_never_answers_is_the_last_resort) {
    begin(MOVER_NOCTUA, STANDING_DEAD);
    make_cold(WEST);
    set_standing(NORTH, STANDING_DEAD);
    EXPECT(WEST, CUT_OVER, STARTING);
    is.now_ms += READY_WITHIN_MS;
    EXPECT(WEST, ALL, NONE);
    set_standing(NORTH, STANDING_SICK);
    EXPECT(NORTH, PREPARING, OUTRANKED);
}

TEST(test_the_last_resort_waits_until_the_death_is_certain) {
    begin_between_two(MOVER_NOCTUA, STANDING_SICK);
    make_cold(WEST);
    EXPECT(WEST, PREPARING, STARTING);
    is.now_ms += READY_WITHIN_MS;
    set_standing(EAST, STANDING_DEAD);
    is.had_errors = true;
    EXPECT(WEST, PREPARING, NOT_STARTED);
    is.now_ms += 30000;
    EXPECT(WEST, ALL, NONE);
}

TEST(test_it_is_none_for_users_whose_own_region_never_answered) {
    begin_between_two(MOVER_NOCTUA, STANDING_DEAD);
    make_cold(WEST);
    ruling.trial_ms = 1;
    judge();
    is.now_ms += READY_WITHIN_MS;
    EXPECT(EAST, PREPARING, NOT_STARTED);
}

/* The users' region may be about to answer, since a move ends just when its copies are ready. */
TEST(test_a_region_on_trial_keeps_its_parts_for_a_while_unless_the_destination_answers) {
    begin_between_two(MOVER_NOCTUA, STANDING_DEAD);
    is.promotes = is.has_parts = true;
    make_cold(WEST);
    ruling.trial_ms = 1;
    EXPECT(WEST, PREPARING, STARTING);
    is.now_ms += 30000;
    EXPECT(WEST, CUT_OVER, STARTING);
}

TEST(test_nor_is_one_that_has_answered_and_died) {
    begin_between_two(MOVER_NOCTUA, STANDING_DEAD);
    make_cold(WEST);
    set_standing(WEST, STANDING_RETURNED);
    judge();
    set_standing(WEST, STANDING_DEAD);
    is.now_ms += READY_WITHIN_MS;
    EXPECT(EAST, PREPARING, DOWN);

    enum reason lacks[REGION_MAX];
    is.move = (struct move_facts){0};
    is.last = &ruling;
    assert_int_equal(rule_choose(&is, lacks), WEST); /* it may have been scaled down since */
    is.was_fruitless = true;
    assert_int_equal(rule_choose(&is, lacks), NONE_INDEX);
}

/* --- 4. Without a reason or a destination, the answer is the users' region --- */

TEST(test_the_parts_return_to_a_dead_region_unless_its_nodes_are_silent) {
    begin_between_two(MOVER_NOCTUA, STANDING_DEAD);
    promote();
    set_standing(WEST, STANDING_DEAD);
    is.regions[EAST].is_silent = true;
    judge();
    pass(HOUR_MS);
    assert_int_equal(ruling.turn_ms, RULING_UNDATED);
    assert_false(ruling.is_turn_due);
    is.regions[EAST].is_silent = false;
    EXPECT(EAST, PREPARING, DOWN);
    assert_true(ruling.is_turn_due);
}

/* --- 5. A different answer replaces the open move --- */

TEST(test_the_move_is_held_at_once_and_replaced_after_confirm) {
    begin(MOVER_NOCTUA, STANDING_DEAD);
    set_standing(WEST, STANDING_FAILING);
    EXPECT(NORTH, PREPARING, DOWN);
    pass(CONFIRM_MS - 1);
    assert_false(ruling.is_turn_due);
    pass(1);
    assert_true(ruling.is_turn_due);
    set_standing(WEST, STANDING_WELL);
    EXPECT(WEST, ALL, NONE);
    assert_true(!ruling.is_turn_due && ruling.differs_ms == 0);
}

TEST(test_a_destination_that_has_just_returned_gets_four_times_as_long) {
    begin(MOVER_NOCTUA, STANDING_DEAD);
    set_standing(WEST, STANDING_RETURNED);
    EXPECT_TURN(NORTH, RETURNED, 4 * CONFIRM_MS);
}

TEST(test_a_failed_step_is_acted_on_at_once) {
    begin(MOVER_NOCTUA, STANDING_SICK);
    promote();
    is.move.has_failed = true;
    EXPECT_TURN(NORTH, FAILED, 0);
    assert_int_equal(ruling.regions[WEST].failed_ms, is.now_ms);
}

TEST(test_a_region_that_lacks_only_its_lease_gets_it_back_at_once) {
    begin_between_two(MOVER_NOCTUA, STANDING_SICK);
    take_lease();
    set_standing(WEST, STANDING_FAILING);
    EXPECT_TURN(EAST, DOWN, 0);
}

TEST(test_a_region_that_is_back_with_its_primary_lacks_only_its_lease) {
    begin_between_two(MOVER_NOCTUA, STANDING_RETURNED);
    take_lease();
    promote();
    is.has_lease = true;
    set_standing(WEST, STANDING_FAILING);
    EXPECT_TURN(EAST, DOWN, CONFIRM_MS);
    is.has_old_primary = true;
    EXPECT_TURN(EAST, DOWN, 0);
}

TEST(test_an_undo_is_interrupted_only_if_its_region_is_lost) {
    begin(MOVER_NOCTUA, STANDING_SICK);
    promote();
    is.move.to = EAST;
    EXPECT(EAST, ALL, NONE);
    set_standing(EAST, STANDING_DEAD);
    EXPECT_TURN(WEST, DOWN, 0);
    is.move.has_switched = true; /* only a new failover leaves it now */
    EXPECT(EAST, ALL, NONE);
}

TEST(test_an_undo_waits_until_a_change_without_a_reply_would_show) {
    begin_between_two(MOVER_NOCTUA, STANDING_SICK);
    promote();
    is.regions[WEST].can_get_users = false;
    is.move.may_arrive_ms = 2 * CONFIRM_MS;
    EXPECT_TURN(EAST, NO_DNS, 2 * CONFIRM_MS);
}

TEST(test_clocks_that_go_back_do_not_put_a_turn_off) {
    begin(MOVER_NOCTUA, STANDING_DEAD);
    set_standing(WEST, STANDING_DEAD);
    judge();
    is.now_ms -= HOUR_MS;
    judge();
    assert_int_equal(ruling.turn_ms, is.now_ms + CONFIRM_MS);
    assert_int_equal(ruling.regions[WEST].due_ms, is.now_ms + READY_WITHIN_MS);
}

/* --- missing readings --- */

TEST(test_a_missing_reading_only_delays_a_cut_over_from_a_region_that_answers) {
    begin(MOVER_NOCTUA, STANDING_SICK);
    is.regions[WEST].is_voted_alive = false;
    EXPECT(WEST, PREPARING, UNREAD);
    take_lease();
    EXPECT(WEST, ALL, NONE);

    begin(MOVER_NOCTUA, STANDING_DEAD);
    is.is_set_unread = true;
    is.regions[WEST].is_voted_alive = false;
    EXPECT(WEST, ALL, NONE);
}

TEST(test_a_region_that_dies_during_a_window_about_errors_is_lost) {
    enum reason lacks[REGION_MAX];
    begin_between_two(MOVER_NONE, STANDING_SICK);
    is.is_suspected_of_errors = true;
    is.regions[WEST].can_get_users = false;
    assert_int_equal(rule_choose(&is, lacks), NONE_INDEX);
    set_standing(EAST, STANDING_DEAD);
    assert_int_equal(rule_choose(&is, lacks), WEST);
}

/* The request for copies may never have reached it. */
TEST(test_a_standby_that_was_dead_while_its_copies_were_due_is_raised_anew) {
    enum reason lacks[REGION_MAX];
    begin_between_two(MOVER_NOCTUA, STANDING_SICK);
    make_cold(WEST);
    is.regions[WEST].is_silent = is.is_suspected_of_errors = true;
    judge();
    is.move = (struct move_facts){.mover = MOVER_NONE};
    pass(READY_WITHIN_MS);
    assert_int_equal(rule_choose(&is, lacks), NONE_INDEX);
    is.regions[WEST].is_silent = false;
    assert_int_equal(rule_choose(&is, lacks), WEST);
}

TEST(test_a_standby_whose_platform_was_down_is_raised_anew) {
    enum reason lacks[REGION_MAX];
    begin_between_two(MOVER_NOCTUA, STANDING_SICK);
    make_cold(WEST);
    is.is_suspected_of_errors = true;
    is.regions[WEST].is_platform_down = true;
    judge();
    is.move = (struct move_facts){.mover = MOVER_NONE};
    pass(READY_WITHIN_MS);
    judge();
    assert_int_equal(rule_choose(&is, lacks), NONE_INDEX);
    is.regions[WEST].is_platform_down = false;
    assert_int_equal(rule_choose(&is, lacks), WEST);
}

TEST(test_a_later_failure_of_the_platform_does_not_excuse_missing_copies) {
    enum reason lacks[REGION_MAX];
    begin_between_two(MOVER_NOCTUA, STANDING_SICK);
    make_cold(WEST);
    is.is_suspected_of_errors = true;
    judge();
    is.move = (struct move_facts){.mover = MOVER_NONE};
    pass(2 * READY_WITHIN_MS);
    is.regions[WEST].is_platform_down = true;
    judge();
    is.regions[WEST].is_platform_down = false;
    assert_int_equal(rule_choose(&is, lacks), NONE_INDEX);
}

TEST(test_a_cold_standby_that_has_answered_an_earlier_move_is_raised_anew) {
    enum reason lacks[REGION_MAX];
    begin_between_two(MOVER_NONE, STANDING_DEAD);
    make_cold(WEST);
    ruling.regions[WEST] = (struct region_notes){.due_ms = is.now_ms - 1000, .has_answered = true};
    assert_int_equal(rule_choose(&is, lacks), WEST);
    is.move.mover = MOVER_NOCTUA;
    EXPECT(WEST, CUT_OVER, STARTING);
}

TEST(test_a_failed_runbook_does_not_redirect_a_failover_out_of_a_dead_region) {
    begin(MOVER_NOCTUA, STANDING_DEAD);
    promote();
    is.move.has_failed = true;
    EXPECT(WEST, ALL, NONE);
}

TEST(test_records_are_tried_until_the_move_is_undone_for_lack_of_dns) {
    begin_between_two(MOVER_NOCTUA, STANDING_SICK);
    take_lease();
    is.move.has_switched = true;
    is.move.may_arrive_ms = 60000;
    is.regions[WEST].can_get_users = false;
    EXPECT(EAST, ALL, NO_DNS);
    assert_string_equal(rule_row_name(ruling.row), "keeps_trying_dns");
    assert_int_equal(ruling.turn_ms - ruling.differs_ms, 60000);
}

TEST(test_a_region_without_votes_is_no_new_candidate) {
    enum reason lacks[REGION_MAX];
    begin(MOVER_NONE, STANDING_DEAD);
    is.regions[WEST].is_voted_alive = false;
    assert_int_equal(rule_choose(&is, lacks), NORTH);
    assert_int_equal(lacks[WEST], REASON_UNSEEN);
}

/* --- the rows' words --- */

TEST(test_a_row_of_a_later_version_has_a_general_name) {
    assert_string_equal(rule_row_name(5), "no_dns");
    assert_string_not_equal(rule_row_sentence(5), rule_row_sentence(6));
    assert_string_equal(rule_row_name(99), "other");
    assert_string_equal(rule_row_name(UINT32_MAX), "other");
    assert_string_equal(rule_row_sentence(99), rule_row_sentence(UINT32_MAX));
}

TEST(test_two_rows_need_dns_only_after_fruitless_tries) {
    for (uint32_t row = 0; row < RULE_LACK_ROW_LIMIT; row++) {
        bool is_after_tries =
            strncmp(rule_row_name(row), "no_dns_after_", strlen("no_dns_after_")) == 0;
        assert_int_equal(rule_row_needs_dns_after_tries(row), is_after_tries);
    }
}
