/* Regions that come and go: automation never makes an outage worse, and never gives up. */
#include "core/pending.h"
#include "core/steady.h"
#include "play.h"

#define CONFIRM_S 30

static const enum opinion_value none_up[REGION_MAX] = {OPINION_DOWN, OPINION_DOWN};
static const enum opinion_value only_home[REGION_MAX] = {OPINION_UP, OPINION_DOWN};

static bool has_ended(const struct group *group) {
    return !execution_is_open(group_execution(group));
}

static void run_s(struct group *group, uint32_t living, const enum opinion_value seen[REGION_MAX],
                  uint32_t seconds) {
    (void)group_run(group, living, seen, seconds, 1000, NULL);
}

static int setup_scaled(void **state) {
    static struct group group;
    struct spec *spec = spec_example();
    (void)spec_add_capacity(spec, "app");
    group_open_adopted_with(&group, spec);
    group.state->feature_level = group.supports = 3; /* test_stages.c has those of level 4 */
    *state = &group;
    return 0;
}

#define SCALED setup_scaled, teardown_group

/* A failover that has begun to raise copies. */
static void begin_failover(struct group *group) {
    assert_true(group_run(group, EVERYBODY, east_down, 60, 1000, has_decided));
    assert_int_equal(group_do(group, group_next_step(group, 0)), CORE_OK);
    assert_int_equal(group_service(group)->active, EAST);
}

static void assert_switch_waits(struct group *group) {
    group_carry_out(group);
    struct command_step fields = {.epoch = group_service(group)->epoch,
                                  .step = play_place_of(group, STEP_SWITCH)};
    assert_int_not_equal(move_hold_of(group->state, 0, STEP_SWITCH), HOLD_NONE);
    assert_int_equal(group_step(group, COMMAND_SWITCH, &fields), CORE_GATE);
    assert_int_equal(group_service(group)->active, EAST);
}

/* Also without the node of the active region: the standby's own vote counts. */
TEST(test_a_standby_that_blinks_gets_no_users, ADOPTED) {
    struct group *group = *state;
    run_s(group, WITHOUT_EAST, none_up, 2 * CONFIRM_S);
    assert_false(group_run(group, WITHOUT_EAST, east_down, CONFIRM_S - 1, 1000, has_decided));
    run_s(group, WITHOUT_EAST, none_up, 2);
    assert_false(group_run(group, WITHOUT_EAST, east_down, CONFIRM_S - 1, 1000, has_decided));
    assert_true(group_run(group, WITHOUT_EAST, east_down, 12, 1000, has_decided));
}

TEST(test_clocks_that_were_ahead_keep_no_region_waiting, ADOPTED) {
    struct group *group = *state;
    run_s(group, EVERYBODY, only_home, 5);
    group->wall_ms += 3600000;
    run_s(group, EVERYBODY, all_up, 3);
    group->wall_ms -= 3600000;
    run_s(group, EVERYBODY, all_up, CONFIRM_S + 15);
    assert_true(region_is_steady(group->state, 0, WEST));
}

TEST(test_at_level_4_apply_refuses_a_target_that_was_down, ADOPTED) {
    struct group *group = *state;
    group->state->feature_level = group->supports = 4;
    struct command *decide = group_await_decide(group, WITHOUT_EAST, east_down);
    group_service(group)->back_ms[WEST] = group->state->time_ms;
    assert_int_equal(group_apply(group, decide), CORE_GATE);
    free(decide);
}

TEST(test_a_person_may_move_to_a_region_that_was_down, ADOPTED) {
    struct group *group = *state;
    run_s(group, EVERYBODY, only_home, 5);
    run_s(group, EVERYBODY, all_up, 2);
    assert_false(region_is_steady(group->state, 0, WEST));
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    group_carry_out(group);
    assert_int_equal(group_service(group)->active, WEST);
}

TEST(test_the_switch_waits_for_the_new_region, SCALED) {
    struct group *group = *state;
    begin_failover(group);
    run_s(group, EVERYBODY, none_up, 3 * CONFIRM_S);
    assert_switch_waits(group);
    run_s(group, EVERYBODY, east_down, CONFIRM_S - 1);
    assert_switch_waits(group);
    run_s(group, EVERYBODY, east_down, 5);
    group_carry_out(group);
    assert_int_equal(group_service(group)->active, WEST);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
}

TEST(test_a_move_that_home_has_outlived_counts_for_nothing, SCALED) {
    struct group *group = *state;
    begin_failover(group);
    assert_false(group_run(group, EVERYBODY, only_home, CONFIRM_S - 1, 1000, has_ended));
    assert_true(group_run(group, EVERYBODY, only_home, 5, 1000, has_ended));
    assert_int_equal(group_execution(group)->result, RESULT_CANCELLED);
    assert_int_equal(group_service(group)->active, EAST);
    assert_false(group_service(group)->half_moved);
    assert_int_equal(group_service(group)->last_move_end_ms, 0);
    assert_int_equal(group_service(group)->recent_move_ms[0], 0);
    assert_true(group_run(group, EVERYBODY, east_down, 2 * CONFIRM_S, 1000, has_decided));
}

TEST(test_a_move_that_has_promoted_is_not_withdrawn, SCALED) {
    struct group *group = *state;
    begin_failover(group);
    struct execution *execution = &group_service(group)->execution;
    execution->steps[execution->step_count++] = (struct step){.kind = STEP_PROMOTE,
                                                              .phase = STEP_DONE,
                                                              .attempts = 1,
                                                              .zone = TARGET_NUMBER_OF_SET,
                                                              .state_before = NONE_INDEX,
                                                              .state_after = NONE_INDEX};
    assert_false(group_run(group, EVERYBODY, only_home, 3 * CONFIRM_S, 1000, has_ended));
    assert_switch_waits(group);
}

TEST(test_a_cold_standby_that_has_died_gets_no_users_of_a_living_region, SCALED) {
    struct group *group = *state;
    struct spec_service *spec = &group->state->spec.services[0];
    begin_failover(group);
    run_s(group, EVERYBODY, only_home, 3);
    assert_switch_waits(group);
    spec->capacity[0].has_standby = true;
    spec->capacity[0].standby = 0;
    for (uint32_t i = 0; i < spec->check_count; i++) {
        spec->checks[i].standby = STANDBY_SKIP;
    }
    assert_true(region_is_steady(group->state, 0, WEST));
    assert_switch_waits(group);
    run_s(group, EVERYBODY, none_up, 3);
    assert_int_equal(move_hold_of(group->state, 0, STEP_SWITCH), HOLD_NONE);
}

TEST(test_false_alarms_lengthen_the_window, ADOPTED) {
    struct group *group = *state;
    for (uint32_t i = 0; i < FLAP_MAX; i++) {
        assert_int_equal(steady_confirm_ms(group->state, 0), CONFIRM_S * 1000);
        assert_true(group_run(group, EVERYBODY, east_down, 10, 1000, has_suspect));
        run_s(group, EVERYBODY, all_up, 2);
    }
    assert_false(group_run(group, WITHOUT_EAST, east_down, 4 * CONFIRM_S - 1, 1000, has_decided));
    assert_true(group_run(group, WITHOUT_EAST, east_down, 15, 1000, has_decided));
    assert_false(group_saw(group, EVENT_BLOCKED));
}

/* Returns the confirm window after FLAP_MAX outages that outlasted it, and that `cooldown` held. */
static uint64_t confirm_ms_after_blocked_outages(struct group *group) {
    assert_int_equal(group_tick(group), CORE_OK);
    group_service(group)->last_move_end_ms = group->state->time_ms;
    for (uint32_t i = 0; i < FLAP_MAX; i++) {
        run_s(group, EVERYBODY, east_down, CONFIRM_S + 10);
        assert_int_equal(group_service(group)->suspect.note, NOTE_BLOCKED);
        run_s(group, EVERYBODY, all_up, 2);
    }
    return steady_confirm_ms(group->state, 0);
}

/* A longer window would hide the next outages, and nobody would be asked to help. */
TEST(test_a_confirmed_outage_is_no_false_alarm, ADOPTED) {
    assert_int_equal(confirm_ms_after_blocked_outages(*state), CONFIRM_S * 1000);
}

TEST(test_level_4_counts_a_confirmed_outage_as_a_false_alarm, ADOPTED) {
    struct group *group = *state;
    group->state->feature_level = group->supports = 4;
    assert_int_equal(confirm_ms_after_blocked_outages(group), 4 * CONFIRM_S * 1000);
}

TEST(test_older_levels_keep_no_memory_of_regions, ADOPTED) {
    struct group *group = *state;
    group->state->feature_level = group->supports = 2;
    run_s(group, EVERYBODY, only_home, 5);
    assert_int_equal(group_service(group)->back_ms[WEST], 0);
}
