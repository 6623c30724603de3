/* Watched databases: the merged view, the gates, and what the rule for moves makes of them. */
#include "database_scene.h"

static struct database_view view_of(struct group *group) {
    struct database_view view;
    group->input.now_ms = group->now_ms;
    database_merge_view(group->state, &group->input, 0, 0, &view);
    return view;
}

TEST(test_the_newest_answer_and_the_newest_lag_count, PLAY) {
    struct group *group = open_with(0);
    group_report(group, EVERYBODY, all_up);
    *reported(group, 0, WEST) = (struct database_reading){.role = DATABASE_UNKNOWN,
                                                          .has_lag = true,
                                                          .lag_ms = 7,
                                                          .lag_age_ms = 5000,
                                                          .lag_since_ms = 5000};
    /* This node lost the source long ago, and the age of its lag has stood still since. */
    *reported(group, 1, WEST) = (struct database_reading){.role = DATABASE_STANDBY,
                                                          .age_ms = 3000,
                                                          .has_lag = true,
                                                          .lag_age_ms = 3000,
                                                          .lag_since_ms = 90000};
    *reported(group, 2, WEST) = (struct database_reading){.role = DATABASE_PRIMARY, .age_ms = 2000};
    struct database_view view = view_of(group);
    assert_int_equal(view.primaries, 1u << EAST | 1u << WEST);
    assert_int_equal(view.regions[WEST].lag_ms, 7);

    reported(group, 1, WEST)->age_ms = reported(group, 2, WEST)->age_ms = 60000;
    assert_string_equal(database_role_text(view_of(group).regions[WEST].role), "unknown");
    group->now_ms += REPORT_EXPIRE_MS + 1;
    assert_false(view_of(group).is_read);
}

TEST(test_a_node_that_has_missed_the_switch_reports_no_lag, PLAY) {
    struct group *group = open_with(0);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_on(group);
    group_report(group, EVERYBODY, all_up);
    assert_true(view_of(group).regions[EAST].has_lag);
    for (uint32_t n = 0; n < 3; n++) {
        group->reports[n]->applied_index = play_step(group, STEP_SWITCH)->start_index - 1;
    }
    assert_false(view_of(group).regions[EAST].has_lag);
}

TEST(test_no_automatic_move_promotes_an_unfit_standby, PLAY) {
    static const struct database_reading unfit[] = {
        {.role = DATABASE_STANDBY},
        {.role = DATABASE_PRIMARY},
        {.role = DATABASE_STANDBY, .has_lag = true, .lag_ms = MAX_LAG_MS + 1},
        {.role = DATABASE_STANDBY, .has_lag = true, .lag_age_ms = MAX_LAG_AGE_MS + 1},
        {.role = DATABASE_STANDBY, .has_lag = true, .obstacle = "paused"},
        {.role = DATABASE_UNKNOWN, .has_lag = true},
    };
    struct group *group = open_with(0);
    group->database[EAST] = unknown;
    play_kill(group, EAST);
    for (size_t i = 0; i < ARRAY_LENGTH(unfit); i++) {
        group->database[WEST] = unfit[i];
        assert_false(play_lead(group, 2 * CONFIRM_S));
    }
    group->database[WEST] = standby;
    group->database[WEST].lag_ms = MAX_LAG_MS;
    assert_true(play_lead(group, 2 * CONFIRM_S));
}

TEST(test_apply_computes_the_gates_again, PLAY) {
    struct group *group = open_with(0);
    struct command *decide = group_await_decide(group, WITHOUT_EAST, east_down);
    struct command *lagging = group_copy_command(decide);
    lagging->decide.databases[0].lag_ms = MAX_LAG_MS + 1;
    assert_int_equal(group_do(group, lagging), CORE_GATE);
    struct command *paused = group_copy_command(decide);
    paused->decide.databases[0].has_obstacle = true;
    assert_int_equal(group_do(group, paused), CORE_GATE);
    assert_int_equal(group_do(group, decide), CORE_OK);
}

TEST(test_a_person_may_skip_the_lag_and_the_target, PLAY) {
    const uint32_t lag = GATE_BIT(GATE_REPLICATION_LAG), target = GATE_BIT(GATE_DATABASE_TARGET);
    struct group *group = open_with(0);
    group->database[WEST] = unknown;
    assert_int_equal(order(group, EXECUTION_FAILOVER, lag), CORE_GATE);
    assert_int_equal(order(group, EXECUTION_FAILOVER, target), CORE_GATE);
    assert_int_equal(order(group, EXECUTION_FAILOVER, lag | target), CORE_OK);
}

TEST(test_a_switchover_needs_one_primary_that_lists_the_destination, PLAY) {
    struct group *group = open_with(0);
    group->database[EAST].followers = 0;
    assert_int_equal(order(group, EXECUTION_SWITCHOVER, 0), CORE_GATE);
    assert_int_not_equal(order(group, EXECUTION_SWITCHOVER, GATE_BIT(GATE_DATABASE_SOURCE)),
                         CORE_OK);
    group->database[EAST] = group->database[WEST] = primary;
    assert_int_equal(order(group, EXECUTION_SWITCHOVER, 0), CORE_GATE);
    group->database[EAST] = standby; /* somebody has moved the primary already */
    assert_int_equal(order(group, EXECUTION_SWITCHOVER, 0), CORE_OK);
}

TEST(test_the_switch_waits_for_writable_even_if_the_runbook_has_failed, PLAY) {
    struct group *group = open_with(0);
    play_failover(group);
    const struct run *run = play_begin_run(group);
    assert_int_equal(play_start(group, STEP_WRITABLE), CORE_NEEDS);
    play_program(group, run, RUN_STEP_FAILED);
    assert_int_equal(play_start(group, STEP_WRITABLE), CORE_OK);
    group_allow(group, 0);
    struct command_step change = {.epoch = group_service(group)->epoch,
                                  .step = play_place_of(group, STEP_SWITCH)};
    assert_int_equal(group_step(group, COMMAND_SWITCH, &change), CORE_NEEDS);
    assert_int_equal(play_end(group, STEP_WRITABLE, STEP_DONE), CORE_OK);
    assert_int_equal(group_step(group, COMMAND_SWITCH, &change), CORE_OK);
}

TEST(test_a_destination_that_stays_read_only_loses_to_another_region, PLAY) {
    struct group *group = open_with(WITH_MORE_REGIONS);
    group->database[NORTH] = standby;
    play_failover(group);
    play_program(group, play_begin_run(group), RUN_STEP_FAILED);
    assert_false(play_lead(group, 2 * CONFIRM_S));
    assert_int_equal(play_start(group, STEP_WRITABLE), CORE_OK);
    assert_false(play_lead(group, CONFIRM_S)); /* the readings are older than the step */
    group->database[WEST].began_index = group->index;
    assert_true(play_lead(group, CONFIRM_S));
    assert_int_equal(group_execution(group)->to, NORTH);
}

static void fail_promotion(struct group *group, uint32_t after_s) {
    const struct run *run = play_begin_run(group);
    play_wait(group, after_s);
    play_program(group, run, RUN_STEP_FAILED);
    assert_int_equal(play_start(group, STEP_WRITABLE), CORE_OK);
    group->database[WEST].began_index = group->index;
}

/* The east dies, and each of three promotions of the west fails after `each_s`. */
static struct group *fail_three_times(uint32_t each_s) {
    struct group *group = open_with(0);
    play_failover(group);
    group->database[EAST] = unknown;
    for (int tries = 1; tries <= 3; tries++) {
        uint64_t epoch = group_service(group)->epoch;
        fail_promotion(group, each_s);
        assert_int_equal(play_lead(group, 4 * CONFIRM_S), tries < 3);
        assert_int_equal(group_execution(group)->to, WEST);
        assert_int_equal(group_service(group)->epoch, epoch + (tries < 3));
    }
    return group;
}

TEST(test_a_failed_promotion_is_tried_twice_more_if_no_other_region_can_serve, PLAY) {
    (void)fail_three_times(1);
    (void)fail_three_times(4000); /* as a runbook does that hangs until a long time-out */
}

/* The east returns after three failures, and the move is undone. */
static struct group *return_after_three_failures(void) {
    struct group *group = fail_three_times(1);
    group->database[EAST] = primary;
    play_revive(group, EAST);
    assert_true(play_lead(group, 4 * CONFIRM_S));
    play_assert_arrives(group, EAST);
    return group;
}

TEST(test_three_failed_promotions_rule_a_region_out_for_an_hour, PLAY) {
    struct group *group = return_after_three_failures();
    play_kill(group, EAST);
    assert_false(play_lead(group, 3000));
    assert_true(play_lead(group, 700));
    assert_int_equal(group_execution(group)->to, WEST);
}

TEST(test_a_person_may_try_a_region_whose_promotions_have_failed, PLAY) {
    struct group *group = return_after_three_failures();
    assert_int_equal(order(group, EXECUTION_SWITCHOVER, 0), CORE_OK);
    assert_false(play_lead(group, 2));
    assert_int_equal(group_service(group)->ruling.to, WEST);
}

TEST(test_nobody_is_asked_about_a_repetition, PLAY) {
    struct group *group = open_with(0);
    play_failover(group);
    group->state->spec.services[0].mode = MODE_ADVISE;
    fail_promotion(group, 1);
    (void)group_choice(group, COMMAND_REJECT, "");
    assert_false(group_execution(group)->is_turn_rejected);
    assert_false(play_lead(group, 4 * CONFIRM_S));
    assert_int_equal(move_turn_destination(group->state, 0), EAST);
    assert_int_equal(group_choice(group, COMMAND_APPROVE, ""), CORE_NO_REGION);
}

TEST(test_a_database_that_the_runbook_restarts_does_not_make_its_region_lost, PLAY) {
    struct group *group = open_with(0);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    const struct run *run = play_begin_run(group);
    group->database[EAST] = unknown;
    assert_false(play_lead(group, CONFIRM_S));
    assert_false(group_service(group)->ruling.is_lost);
    play_finish_run(group, run);
    assert_false(play_lead(group, CONFIRM_S + 5));
    assert_true(group_service(group)->ruling.is_lost);
}

TEST(test_a_return_needs_a_database_but_no_lag, PLAY) {
    struct group *group = open_with(0);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    (void)play_begin_run(group);
    group->database[EAST] = unknown;
    group->database[WEST] = primary;
    play_kill(group, WEST);
    assert_false(play_lead(group, 2 * CONFIRM_S));
    group->database[EAST] = (struct database_reading){.role = DATABASE_STANDBY};
    assert_true(play_lead(group, 2 * CONFIRM_S));
    assert_int_equal(group_execution(group)->to, EAST);
}

/* --- readings outrank guesses --- */

static void read_anew(struct group *group) {
    group->database[EAST].began_index = group->database[WEST].began_index = group->index;
}

static struct group *fail_switchover(void) {
    struct group *group = open_with(0);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    const struct run *run = play_begin_run(group);
    read_anew(group);
    play_program(group, run, RUN_STEP_FAILED);
    return group;
}

TEST(test_a_switchover_that_has_promoted_nothing_is_undone_at_once, PLAY) {
    struct group *group = fail_switchover();
    assert_false(play_lead(group, 2 * CONFIRM_S)); /* the readings are older than the failure */
    read_anew(group);
    assert_true(play_lead(group, 2));
    assert_int_equal(group_execution(group)->turn, TURN_UNDO);
}

TEST(test_a_failed_switchover_that_has_changed_a_role_waits_for_a_person, PLAY) {
    const enum database_role roles[][2] = {{DATABASE_STANDBY, DATABASE_STANDBY},
                                           {DATABASE_PRIMARY, DATABASE_PRIMARY},
                                           {DATABASE_PRIMARY, DATABASE_CHANGING}};
    struct group *group = fail_switchover();
    for (size_t i = 0; i < ARRAY_LENGTH(roles); i++) {
        group->database[EAST].role = roles[i][0];
        group->database[WEST].role = roles[i][1];
        read_anew(group);
        assert_false(play_lead(group, 5));
    }
}

/* The runbook itself may have stopped the database, whose disk has writes that a failover would
 * lose. */
TEST(test_a_failed_switchover_waits_for_the_old_database_to_return, PLAY) {
    struct group *group = fail_switchover();
    group->database[EAST] = unknown;
    play_vote(group, EAST, OPINION_DOWN);
    assert_false(play_lead(group, RUNBOOK_TIMEOUT_MS / 1000 + 4 * CONFIRM_S));
    group->database[EAST] = primary;
    read_anew(group);
    assert_true(play_lead(group, 2 * CONFIRM_S));
    assert_int_equal(group_execution(group)->turn, TURN_UNDO);
}

TEST(test_a_destination_may_be_down_for_as_long_as_its_database_changes, PLAY) {
    struct group *group = open_with(0);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    (void)play_begin_run(group);
    assert_false(play_lead(group, 1));
    group->database[WEST].role = DATABASE_CHANGING;
    play_vote(group, WEST, OPINION_DOWN);
    assert_false(play_lead(group, 10 * CONFIRM_S));
    assert_int_equal(group_service(group)->ruling.allowance, ALLOW_CUT_OVER);
    group->database[WEST].role = DATABASE_STANDBY;
    assert_true(play_lead(group, 7 * CONFIRM_S));
    assert_int_equal(group_execution(group)->turn, TURN_UNDO);
}

TEST(test_a_one_way_primary_hands_over_to_nobody) {
    struct database_view view = {.primaries = BIT(EAST)};
    view.regions[EAST] =
        (struct database_reading){.role = DATABASE_PRIMARY, .followers = BIT(WEST)};
    assert_true(database_find_in_view(&view, WEST).can_hand_over);
    view.regions[EAST].is_one_way = true;
    assert_false(database_find_in_view(&view, WEST).can_hand_over);
    assert_true(database_find_in_view(&view, EAST).can_hand_over);
}

TEST(test_an_obstacle_to_a_switchover_blocks_only_that, PLAY) {
    for (uint32_t region = EAST; region <= WEST; region++) {
        struct group *group = open_with(0);
        (void)TEXT_COPY(group->database[region].obstacle, "a consumer blocks the shutdown");
        group->database[region].blocks_only_switchovers = true;
        assert_int_equal(order(group, EXECUTION_SWITCHOVER, 0), CORE_GATE);
        play_failover(group);
        assert_int_equal(group_execution(group)->to, WEST);
    }
}

TEST(test_a_primary_that_could_not_be_promoted_again_does_not_hand_over, PLAY) {
    struct group *group = open_with(0);
    (void)TEXT_COPY(group->database[EAST].obstacle, "paused");
    assert_int_equal(order(group, EXECUTION_SWITCHOVER, 0), CORE_GATE);
    assert_int_equal(order(group, EXECUTION_FAILOVER, 0), CORE_OK);
}

TEST(test_a_switchover_may_follow_a_primary_that_allows_none, PLAY) {
    struct group *group = open_with(0);
    group->database[EAST] = standby;
    group->database[WEST] = primary;
    (void)TEXT_COPY(group->database[WEST].obstacle, "a consumer blocks the shutdown");
    group->database[WEST].blocks_only_switchovers = true;
    assert_int_equal(order(group, EXECUTION_SWITCHOVER, 0), CORE_OK);
}

TEST(test_a_group_with_older_nodes_gets_readings_that_they_understand, PLAY) {
    struct group *group = open_with(0);
    struct database_reading full = {.needs_primary = true};
    memset(full.obstacle, 'x', DATABASE_OBSTACLE_SIZE - 1);
    struct database_reading limited = full;
    limited.blocks_only_switchovers = true;
    database_fit_to_level(group->state, &limited);
    assert_true(limited.blocks_only_switchovers && limited.needs_primary);
    group->state->feature_level = FEATURE_LEVEL_FLOOR;
    database_fit_to_level(group->state, &limited);
    database_fit_to_level(group->state, &full);
    assert_false(limited.blocks_only_switchovers || limited.needs_primary);
    assert_string_equal(limited.obstacle, "");
    assert_int_equal(strlen(full.obstacle), 127);
}

/* --- the new primary, and the return of the old one --- */

static enum reason reason_after_errors_in_the_west(bool was_down) {
    struct group *group = open_with(0);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    (void)play_begin_run(group);
    group->database[WEST].role = DATABASE_CHANGING;
    assert_false(play_lead(group, 1));
    play_vote(group, WEST, was_down ? OPINION_DOWN : OPINION_UP);
    assert_false(play_lead(group, 2));
    group->database[WEST].role = DATABASE_PRIMARY;
    play_vote(group, WEST, OPINION_UP);
    assert_false(play_lead(group, CONFIRM_S + 2));
    for (uint32_t n = 0; n < group->state->node_count; n++) {
        group->reports[n]->opinions[0][WEST].errors_percent = 75;
    }
    play_errors(group, WEST, ERRORS_TOO_MANY, false);
    assert_false(play_lead(group, 2));
    return group_service(group)->ruling.reason;
}

TEST(test_probes_that_failed_during_a_promotion_are_no_errors_of_the_destination, PLAY) {
    assert_int_equal(reason_after_errors_in_the_west(false), REASON_ERRORS);
    assert_int_equal(reason_after_errors_in_the_west(true), REASON_RUNBOOK);
}

/* The east dies, and the runbook promotes the west. */
static struct group *promote_west(bool has_lease) {
    struct group *group = open_with(0);
    if (!has_lease) {
        group->state->spec.services[0].policy.lease_ms = 0;
    }
    group->database[EAST] = unknown;
    play_failover(group);
    const struct run *run = play_begin_run(group);
    assert_false(play_lead(group, 1));
    play_finish_run(group, run);
    group->database[WEST].role = DATABASE_PRIMARY;
    return group;
}

static void return_as_primary(struct group *group) {
    group->database[EAST] = primary;
    read_anew(group);
    play_vote(group, EAST, OPINION_UP);
}

static const struct move *last_move(const struct group *group) {
    return &group->state->moves[(group->state->move_count - 1) % MOVE_MAX];
}

TEST(test_users_who_write_at_home_again_stay_there, PLAY) {
    struct group *group = promote_west(false);
    return_as_primary(group);
    assert_false(play_lead(group, 2));
    assert_int_equal(group_service(group)->ruling.reason, REASON_NEW_WRITES);
    assert_int_equal(group_service(group)->ruling.allowance, ALLOW_PREPARING);
    assert_true(play_lead(group, CONFIRM_S + 2));
    assert_int_equal(group_execution(group)->to, EAST);
}

static struct group *return_during_promotion(bool has_lease) {
    struct group *group = open_with(0);
    if (!has_lease) {
        group->state->spec.services[0].policy.lease_ms = 0;
    }
    group->database[EAST] = unknown;
    play_failover(group);
    (void)play_begin_run(group);
    group->database[WEST].role = DATABASE_CHANGING;
    return_as_primary(group);
    assert_false(play_lead(group, 2));
    return group;
}

TEST(test_users_also_stay_if_home_returns_during_a_slow_promotion, PLAY) {
    struct group *group = return_during_promotion(false);
    assert_int_equal(group_service(group)->ruling.reason, REASON_NEW_WRITES);
    assert_true(play_lead(group, CONFIRM_S + 2));
    assert_int_equal(group_execution(group)->to, EAST);
}

TEST(test_the_runbook_begins_no_step_while_users_write_at_home, PLAY) {
    struct group *group = return_during_promotion(false);
    const struct run *run = state_find_before_switch(group->state, 0);
    assert_int_equal(play_run_step(group, run, RUN_STEP_STARTED), CORE_IN_PROGRESS);
    group->database[EAST] = unknown;
    play_vote(group, EAST, OPINION_DOWN);
    assert_false(play_lead(group, 2));
    assert_int_equal(play_run_step(group, run, RUN_STEP_STARTED), CORE_OK);
}

TEST(test_a_promotion_goes_on_once_it_has_stopped_the_primary_that_is_back, PLAY) {
    struct group *group = return_during_promotion(false);
    group->database[EAST] = standby;
    assert_false(play_lead(group, CONFIRM_S + 2));
    assert_int_equal(group_service(group)->ruling.to, WEST);
}

TEST(test_a_promotion_goes_on_beside_a_primary_without_a_lease, PLAY) {
    assert_int_equal(group_service(return_during_promotion(true))->ruling.to, WEST);
}

TEST(test_the_switch_waits_for_the_next_reading_of_a_primary_that_is_back, PLAY) {
    struct group *group = promote_west(false);
    group->database[EAST] = primary; /* read before the runbook ended */
    play_vote(group, EAST, OPINION_UP);
    assert_false(play_lead(group, 2));
    assert_int_equal(group_service(group)->ruling.allowance, ALLOW_CUT_OVER);
    group->database[EAST] = standby;
    assert_false(play_lead(group, 1));
    assert_int_equal(group_service(group)->ruling.allowance, ALLOW_ALL);
}

TEST(test_a_missing_reading_does_not_release_the_move, PLAY) {
    struct group *group = promote_west(false);
    return_as_primary(group);
    assert_false(play_lead(group, 2));
    memset(group->database, 0, sizeof group->database);
    assert_false(play_lead(group, 2));
    assert_int_equal(group_service(group)->ruling.reason, REASON_NEW_WRITES);
}

TEST(test_if_home_dies_again_the_loss_is_unknown, PLAY) {
    struct group *group = promote_west(false);
    return_as_primary(group);
    assert_false(play_lead(group, 2));
    group->database[EAST] = unknown;
    play_vote(group, EAST, OPINION_DOWN);
    assert_false(play_lead(group, CONFIRM_S + 2));
    play_on(group);
    assert_int_equal(group_service(group)->active, WEST);
    assert_int_equal(last_move(group)->ruled_loss_ms, RULING_LOSS_UNKNOWN);
}

TEST(test_a_lease_keeps_users_from_writing_at_home_again, PLAY) {
    struct group *group = promote_west(true);
    return_as_primary(group);
    assert_false(play_lead(group, 2));
    assert_int_equal(group_service(group)->ruling.to, WEST);
    assert_true(group_service(group)->ruling.loss_ms < MAX_LAG_MS);
}

/* With a lease, the front page may stop working before the runbook begins. */
static uint64_t loss_behind_front_page(struct database_reading home, bool url_works) {
    struct group *group = open_with(0);
    group->database[EAST] = home;
    group->url_works[EAST] = url_works;
    play_failover(group);
    assert_false(play_lead(group, 1));
    group->url_works[EAST] = false;
    const struct run *run = play_begin_run(group);
    assert_false(play_lead(group, 1));
    play_finish_run(group, run);
    group->database[WEST].role = DATABASE_PRIMARY;
    play_on(group);
    assert_int_equal(group_service(group)->active, WEST);
    return last_move(group)->ruled_loss_ms;
}

TEST(test_the_loss_is_unknown_if_users_reach_a_region_whose_database_is_cut_off, PLAY) {
    const struct database_reading stopped = {.role = DATABASE_CHANGING, .obstacle = "stopped"};
    assert_int_equal(loss_behind_front_page(unknown, true), RULING_LOSS_UNKNOWN);
    assert_true(loss_behind_front_page(unknown, false) < RULING_LOSS_UNKNOWN);
    assert_true(loss_behind_front_page(stopped, true) < RULING_LOSS_UNKNOWN);
}

static uint64_t loss_after_return(bool has_lease, uint32_t after_s) {
    struct group *group = promote_west(has_lease);
    play_on(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
    assert_false(play_lead(group, after_s));
    assert_true(last_move(group)->ruled_loss_ms < RULING_LOSS_UNKNOWN);
    return_as_primary(group);
    assert_false(play_lead(group, 2));
    group->database[EAST] = standby;
    assert_false(play_lead(group, 2));
    return last_move(group)->ruled_loss_ms;
}

TEST(test_the_loss_is_unknown_if_cached_answers_lead_to_the_old_primary, PLAY) {
    assert_int_equal(loss_after_return(false, 2), RULING_LOSS_UNKNOWN);
}

TEST(test_the_loss_stays_known_if_the_old_primary_returns_later, PLAY) {
    assert_true(loss_after_return(false, 400) < RULING_LOSS_UNKNOWN);
}

TEST(test_the_loss_stays_known_if_the_old_primary_returns_without_its_lease, PLAY) {
    assert_true(loss_after_return(true, 2) < RULING_LOSS_UNKNOWN);
}

TEST(test_the_loss_covers_writes_until_the_runbook_stops_the_old_primary, PLAY) {
    struct group *group = open_with(0);
    group->state->spec.services[0].policy.lease_ms = 0;
    play_failover(group);
    group->database[WEST].lag_ms = 3000; /* it has grown since the decision */
    (void)play_begin_run(group);
    assert_false(play_lead(group, 1));
    assert_in_range(group_service(group)->ruling.loss_ms, 3000, 5000);
    group->database[WEST].lag_ms = 8000;
    assert_false(play_lead(group, 1));
    assert_in_range(group_service(group)->ruling.loss_ms, 8000, 10000);
    group->database[EAST] = standby;
    group->database[WEST].lag_age_ms = 20000;
    assert_false(play_lead(group, 1));
    assert_in_range(group_service(group)->ruling.loss_ms, 8000, 10000);
}

TEST(test_a_person_may_go_back_after_the_switch_only_to_a_primary, PLAY) {
    struct group *group = promote_west(true);
    play_until(group, STEP_DNS);
    play_vote(group, EAST, OPINION_UP);
    assert_false(play_lead(group, 2));
    assert_true(move_holds_failover(group_service(group), false));
    return_as_primary(group);
    group->database[EAST].has_lag = false;
    assert_false(play_lead(group, 2));
    assert_true(move_holds_failover(group_service(group), true));
    assert_int_equal(
        group_move(group, "us-east-1", EXECUTION_FAILOVER, GATE_BIT(GATE_REPLICATION_LAG)),
        CORE_OK);
    play_assert_arrives(group, EAST);
}

TEST(test_services_share_a_database_if_they_read_it_alike, PLAY) {
    struct spec *spec = play_spec(open_with(0));
    uint32_t admin = spec_add_service(spec, "admin");
    spec->services[admin].databases[0] =
        (struct spec_database){.name = "ledger", .program = "ledger.sh admin"};
    spec->services[admin].database_count = 1;
    assert_int_equal(spec_find_database_sharer(spec, 0, 0), NONE_INDEX);
    (void)TEXT_COPY(spec->services[admin].databases[0].program, "ledger.sh");
    assert_int_equal(spec_find_database_sharer(spec, 0, 0), admin);
    assert_int_equal(spec_find_database_sharer(spec, admin, 0), 0);
}

TEST(test_databases_need_a_runbook, PLAY) {
    struct spec *spec = play_spec(open_with(0));
    ASSERT_BREAKS(spec, spec->services[0].before_switch[0] = '\0');
    ASSERT_BREAKS(spec, spec->services[0].database_count = DATABASE_MAX + 1);
}
