/* A standby whose database answers no query without its primary (`needs_primary`). */
#include "database_scene.h"

static struct group *fall_together(struct database_reading home, uint32_t west_earlier_s) {
    struct group *group = open_with(0);
    group->database[WEST].needs_primary = true;
    play_vote(group, WEST, OPINION_DOWN);
    assert_false(play_lead(group, west_earlier_s));
    group->database[EAST] = home;
    play_vote(group, EAST, OPINION_DOWN);
    return group;
}

static void assert_users_follow_the_promotion(struct group *group) {
    const struct run *run = play_begin_run(group);
    assert_false(play_lead(group, 10 * CONFIRM_S));
    play_finish_run(group, run);
    group->database[WEST] = primary;
    assert_false(play_lead(group, CONFIRM_S / 2));
    assert_int_equal(group_service(group)->ruling.allowance, ALLOW_CUT_OVER);
    play_vote(group, WEST, OPINION_UP);
    assert_false(play_lead(group, 2));
    play_assert_arrives(group, WEST);
}

TEST(test_a_standby_that_fell_with_its_primary_is_promoted_before_it_gets_users, PLAY) {
    struct group *group = fall_together(unknown, 5);
    assert_true(play_lead(group, CONFIRM_S + 5));
    assert_users_follow_the_promotion(group);
}

TEST(test_a_person_needs_to_skip_nothing_for_such_a_standby, PLAY) {
    struct group *group = fall_together(unknown, 5);
    group->state->spec.services[0].mode = MODE_OBSERVE;
    assert_false(play_lead(group, 3 * CONFIRM_S));
    struct command *move = group_new_move(group, "us-west-2", EXECUTION_FAILOVER, 0);
    assert_int_equal(group_do(group, group_copy_command(move)), CORE_GATE);
    assert_int_equal(group_read_gates(group, FOR_FAILOVER, 0, move->move.gates), 0);
    assert_int_equal(group_do(group, move), CORE_OK);
    assert_users_follow_the_promotion(group);
}

TEST(test_a_primary_whose_death_is_read_late_still_explains_the_standbys_outage, PLAY) {
    struct group *group = fall_together(primary, 5);
    assert_false(play_lead(group, 4 * CONFIRM_S)); /* one cause may have stopped both regions */
    group->database[EAST] = unknown;
    assert_true(play_lead(group, 10));
}

TEST(test_a_short_recovery_of_home_does_not_explain_the_standbys_outage_away, PLAY) {
    struct group *group = fall_together(primary, 5);
    assert_false(play_lead(group, 2 * CONFIRM_S));
    play_vote(group, EAST, OPINION_UP);
    group->database[EAST] = unknown;
    assert_false(play_lead(group, 2 * CONFIRM_S));
    struct gate_reading gates[GATE_COUNT];
    assert_int_equal(group_read_gates(group, FOR_FAILOVER, 0, gates),
                     GATE_BIT(GATE_TARGET_HEALTHY));
    play_vote(group, EAST, OPINION_DOWN);
    assert_true(play_lead(group, CONFIRM_S + 5));
}

TEST(test_a_new_leader_without_readings_does_not_give_up_such_a_standby, PLAY) {
    struct group *group = fall_together(unknown, 5);
    assert_true(play_lead(group, CONFIRM_S + 5));
    play_until(group, STEP_BEFORE_SWITCH);
    memset(group->database, 0, sizeof group->database);
    assert_false(play_lead(group, 10));
    assert_int_equal(group_service(group)->ruling.to, WEST);
}

TEST(test_a_failover_to_such_a_standby_is_undone_if_only_home_recovers, PLAY) {
    struct group *group = fall_together(unknown, 5);
    assert_true(play_lead(group, CONFIRM_S + 5));
    (void)play_begin_run(group);
    group->database[EAST] = primary;
    play_vote(group, EAST, OPINION_UP);
    assert_true(play_lead(group, 8 * CONFIRM_S));
    assert_int_equal(group_execution(group)->to, EAST);
}

TEST(test_a_standby_that_was_dead_before_its_primary_is_not_promoted, PLAY) {
    assert_false(play_lead(fall_together(unknown, 2 * CONFIRM_S), 4 * CONFIRM_S));
}

TEST(test_a_standby_that_needs_no_primary_is_not_promoted_while_it_is_down, PLAY) {
    struct group *group = fall_together(unknown, 5);
    group->database[WEST].needs_primary = false;
    assert_false(play_lead(group, 4 * CONFIRM_S));
}

TEST(test_a_region_that_is_up_outranks_one_that_awaits_its_promotion, PLAY) {
    struct group *group = open_with(WITH_MORE_REGIONS);
    group->database[NORTH] = standby;
    group->database[WEST].needs_primary = true;
    group->database[EAST] = unknown;
    play_vote(group, WEST, OPINION_DOWN);
    play_vote(group, EAST, OPINION_DOWN);
    assert_true(play_lead(group, CONFIRM_S + 5));
    assert_int_equal(group_execution(group)->to, NORTH);
}
