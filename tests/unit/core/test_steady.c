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
    play_on(group);
    assert_int_equal(play_step(group, STEP_SWITCH)->phase, STEP_WAITING);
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
    run_s(group, EVERYBODY, none_up, CONFIRM_S / 2);
    assert_switch_waits(group);
    run_s(group, EVERYBODY, east_down, CONFIRM_S - 1);
    assert_switch_waits(group);
    run_s(group, EVERYBODY, east_down, 5);
    play_on(group);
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
