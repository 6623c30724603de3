/* Regions that fail in part: when errors move a service, and when they must not. */
#include "core/errors.h"
#include "core/steady.h"
#include "core_test.h"

#define CONFIRM_S 30

static void see(struct group *group, enum opinion_errors east, enum opinion_errors west,
                bool west_is_better) {
    group->errors[EAST] = east;
    group->errors[WEST] = west;
    group->is_better[WEST] = west_is_better;
}

static bool runs_into(struct group *group, uint32_t seconds, bool (*until)(const struct group *)) {
    return group_run(group, EVERYBODY, all_up, seconds, 1000, until);
}

TEST(test_too_many_errors_move_the_service_after_confirm, ADOPTED) {
    struct group *group = *state;
    see(group, ERRORS_TOO_MANY, ERRORS_FEW, true);
    assert_false(runs_into(group, CONFIRM_S - 1, has_decided));
    assert_true(errors_are_the_reason(group->state, 0));
    assert_true(runs_into(group, 8, has_decided));
    group_carry_out(group);
    assert_int_equal(group_service(group)->active, WEST);
}

TEST(test_errors_without_the_key_move_nothing, ADOPTED) {
    struct group *group = *state;
    see(group, ERRORS_MANY, ERRORS_FEW, true);
    assert_false(runs_into(group, 3 * CONFIRM_S, has_suspect));
    assert_true(errors_are_seen(group->state, 0, EAST));
    assert_false(errors_are_seen(group->state, 0, WEST));
}

TEST(test_the_own_vote_moves_nothing, ADOPTED) {
    struct group *group = *state;
    see(group, ERRORS_TOO_MANY, ERRORS_FEW, true);
    assert_false(group_run(group, BIT(EAST) | BIT(WEST), all_up, 60, 1000, has_suspect));
    assert_true(errors_are_seen(group->state, 0, EAST));
}

TEST(test_regions_that_fail_alike_stay_until_one_dies, ADOPTED) {
    struct group *group = *state;
    see(group, ERRORS_TOO_MANY, ERRORS_TOO_MANY, false);
    assert_false(runs_into(group, 3 * CONFIRM_S, has_suspect));
    assert_int_equal(group_tick(group), CORE_OK);
    struct command *suspect = group_new(COMMAND_SUSPECT);
    assert_int_equal(group_do(group, suspect), CORE_VOTES);
    assert_true(region_is_steady(group->state, 0, WEST));
    assert_false(group_run(group, WITHOUT_EAST, east_down, CONFIRM_S - 1, 1000, has_decided));
    assert_true(group_run(group, WITHOUT_EAST, east_down, 8, 1000, has_decided));
    group_carry_out(group);
    assert_int_equal(group_service(group)->active, WEST);
}

TEST(test_the_end_of_errors_is_no_false_alarm, ADOPTED) {
    struct group *group = *state;
    for (uint32_t i = 0; i < 2 * FLAP_MAX; i++) {
        see(group, ERRORS_TOO_MANY, ERRORS_FEW, true);
        assert_true(runs_into(group, 5, has_suspect));
        see(group, i % 2 == 0 ? ERRORS_FEW : ERRORS_TOO_MANY, ERRORS_FEW, false);
        (void)runs_into(group, 2, NULL);
        assert_false(has_suspect(group));
    }
    assert_int_equal(steady_confirm_ms(group->state, 0), CONFIRM_S * 1000);
}

TEST(test_errors_that_begin_in_a_window_need_their_own, ADOPTED) {
    struct group *group = *state;
    assert_false(group_run(group, EVERYBODY, east_down, CONFIRM_S - 5, 1000, has_decided));
    see(group, ERRORS_TOO_MANY, ERRORS_FEW, true);
    (void)group_run(group, EVERYBODY, east_down, 1, 1000, NULL);
    assert_false(runs_into(group, CONFIRM_S - 1, has_decided));
    assert_int_equal(group_service(group)->unsuspect_ms[0], 0);
    assert_true(runs_into(group, 8, has_decided));
}

TEST(test_apply_refuses_failures_from_before_the_tick, ADOPTED) {
    struct group *group = *state;
    see(group, ERRORS_TOO_MANY, ERRORS_FEW, true);
    struct command *decide = group_await_decide(group, EVERYBODY, all_up);
    decide->decide.cited[EU].first_index = group_service(group)->suspect.index;
    decide->decide.cited[EU].last_index = group->state->tick_index - 1;
    assert_int_equal(group_do(group, decide), CORE_EVIDENCE);
}

TEST(test_a_veto_holds_the_move, ADOPTED) {
    struct group *group = *state;
    assert_int_equal(group_override(group, OVERRIDE_VETO, "", 3600000), CORE_OK);
    see(group, ERRORS_TOO_MANY, ERRORS_FEW, true);
    assert_false(runs_into(group, 3 * CONFIRM_S, has_decided));
    assert_true(group_saw(group, EVENT_BLOCKED));
}

TEST(test_only_a_better_region_gets_the_users) {
    static const enum opinion_value seen[REGION_MAX] = {OPINION_UP, OPINION_UP, OPINION_UP,
                                                        OPINION_UP};
    struct group group;
    struct spec *spec = spec_example();
    uint32_t south = spec_add_region(spec, "ap-south-1");
    group_open_adopted_with(&group, spec);
    group.errors[EAST] = ERRORS_TOO_MANY;
    group.errors[WEST] = ERRORS_MANY;
    group.is_better[south] = true;
    struct command *decide = group_await_decide(&group, EVERYBODY, seen);
    assert_int_equal(decide->decide.to, south);
    assert_int_equal(group_do(&group, decide), CORE_OK);
    group_close(&group);
}

TEST(test_a_move_is_withdrawn_when_the_errors_change_sides) {
    struct group group;
    struct spec *spec = spec_example();
    (void)spec_add_capacity(spec, "app");
    group_open_adopted_with(&group, spec);
    see(&group, ERRORS_TOO_MANY, ERRORS_FEW, true);
    assert_true(runs_into(&group, 2 * CONFIRM_S, has_decided));
    assert_int_equal(group_do(&group, group_next_step(&group, 0)), CORE_OK);
    see(&group, ERRORS_FEW, ERRORS_TOO_MANY, false);
    (void)runs_into(&group, 1, NULL);
    for (struct command *next; (next = group_next_step(&group, 0)) != NULL;) {
        assert_int_equal(group_do(&group, next), CORE_OK);
    }
    (void)runs_into(&group, 5, NULL);
    assert_int_equal(group_execution(&group)->result, RESULT_CANCELLED);
    assert_int_equal(group_service(&group)->active, EAST);
    group_close(&group);
}

TEST(test_errors_need_a_window) {
    struct spec *spec = spec_example();
    struct spec_check *check = &spec->services[0].checks[0];
    check->errors_percent = 20;
    assert_string_equal(spec_broken_rule(spec), "a check's errors is out of range");
    check->errors_window_ms = 120000;
    assert_null(spec_broken_rule(spec));
    free(spec);
}
