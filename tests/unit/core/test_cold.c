/* A cold standby: no copies and no probes at rest, so a move raises it before it is judged. */
#include "core/capacity.h"
#include "core/move.h"
#include "play.h"

#define CAPACITY 1 /* the step */

static const enum opinion_value east_alone_up[REGION_MAX] = {[EAST] = OPINION_UP};
static const enum opinion_value east_alone_down[REGION_MAX] = {[EAST] = OPINION_DOWN};

static struct spec *cold_spec(void) {
    struct spec *spec = spec_example();
    spec_add_capacity(spec, "app")->has_standby = true;
    spec->services[0].checks[0].standby = STANDBY_SKIP;
    return spec;
}

static void see(struct group *group, const enum opinion_value seen[REGION_MAX]) {
    group_report(group, (1u << group->state->node_count) - 1, seen);
    (void)group_policy(group);
}

static void open_cold(struct group *group, struct spec *spec, const char *const *regions) {
    group_open_with(group, spec, regions);
    free(spec);
    group_adopt_all(group);
    see(group, east_alone_up);
}

static int setup_cold(void **state) {
    static struct group group;
    open_cold(&group, cold_spec(), group_regions);
    *state = &group;
    return 0;
}

#define COLD setup_cold, teardown_group

static enum core_error wait_step(struct group *group, enum command_kind kind,
                                 enum step_phase outcome) {
    struct command_step fields = {
        .epoch = group_service(group)->epoch, .step = CAPACITY, .outcome = outcome};
    return group_step(group, kind, &fields);
}

TEST(test_every_condition_counts, COLD) {
    struct group *group = *state;
    struct spec_service *spec = &group->state->spec.services[0];
    assert_true(capacity_is_cold(group->state, 0, WEST));
    assert_false(capacity_is_cold(group->state, 0, EAST));
    assert_false(capacity_is_cold(group->state, 0, EU));
    assert_false(capacity_is_cold(group->state, 0, NONE_INDEX));
    bool *const flags[] = {&spec->capacity[0].has_standby, &spec->checks[0].critical,
                           &group_service(group)->adopted};
    for (size_t i = 0; i < ARRAY_LENGTH(flags); i++) {
        *flags[i] = !*flags[i];
        assert_false(capacity_is_cold(group->state, 0, WEST));
        *flags[i] = !*flags[i];
    }
    spec->capacity[0].standby = 1;
    assert_false(capacity_is_cold(group->state, 0, WEST));
    spec->capacity[0].standby = 0;
    /* Another critical check can vouch for the region, if it is made there. */
    spec->checks[spec->check_count++] = spec->checks[0];
    spec->checks[1].standby = STANDBY_UP;
    assert_false(capacity_is_cold(group->state, 0, WEST));
    spec->checks[1].url[WEST][0] = '\0';
    assert_true(capacity_is_cold(group->state, 0, WEST));
}

TEST(test_a_standby_beside_a_replica_set_is_cold, COLD) {
    struct group *group = *state;
    group->state->spec.services[0].mongo.used = true;
    assert_true(capacity_is_cold(group->state, 0, WEST));
}

TEST(test_a_failover_raises_it, COLD) {
    struct group *group = *state;
    assert_int_equal(capacity_warming_region(group->state, 0), NONE_INDEX);
    assert_true(group_run(group, WITHOUT_EAST, east_alone_down, 60, 1000, has_decided));
    assert_int_equal(
        gate_cause(GATE_TARGET_HEALTHY, &group_execution(group)->gates[GATE_TARGET_HEALTHY]),
        CAUSE_COLD);
    assert_int_equal(capacity_warming_region(group->state, 0), WEST);
    assert_true(capacity_awaits_checks(group->state, 0));
    /* The east is still down: when the time is over, users have nothing to lose. */
    assert_int_equal(wait_step(group, COMMAND_INTENT, 0), CORE_OK);
    (void)group_run(group, WITHOUT_EAST, east_alone_down, 3, 1000, NULL);
    group_carry_out(group);
    assert_int_equal(group_service(group)->active, WEST);
    assert_int_equal(capacity_warming_region(group->state, 0), NONE_INDEX);
}

TEST(test_users_leave_a_living_region_only_for_checks_that_pass, COLD) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(wait_step(group, COMMAND_INTENT, 0), CORE_OK);
    assert_int_equal(wait_step(group, COMMAND_OUTCOME, STEP_DONE), CORE_OK);
    see(group, (const enum opinion_value[REGION_MAX]){OPINION_UP, OPINION_DOWN});
    group_rule(group, 0);
    assert_false(move_may_take_step(group->state, 0, STEP_SWITCH));
    see(group, all_up);
    group_rule(group, 0);
    assert_true(move_may_take_step(group->state, 0, STEP_SWITCH));
    group_carry_out(group);
    assert_int_equal(group_service(group)->active, WEST);
}

TEST(test_the_switch_waits_for_the_checks, COLD) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(wait_step(group, COMMAND_INTENT, 0), CORE_OK);
    assert_int_equal(wait_step(group, COMMAND_OUTCOME, STEP_DONE), CORE_OK);
    group_rule(group, 0);
    assert_false(move_may_take_step(group->state, 0, STEP_SWITCH));
    see(group, all_up);
    play_on(group);
    assert_int_equal(group_service(group)->active, WEST);
}

TEST(test_a_person_may_skip_the_checks, COLD) {
    struct group *group = *state;
    assert_int_equal(
        group_move(group, "us-west-2", EXECUTION_FAILOVER, GATE_BIT(GATE_TARGET_HEALTHY)), CORE_OK);
    group_carry_out(group);
    assert_int_equal(group_service(group)->active, WEST);
}

/* While it starts, its checks fail: that must not keep a failover from taking over. */
TEST(test_a_failover_replaces_a_switchover_that_waits_for_the_checks, COLD) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    assert_int_equal(wait_step(group, COMMAND_INTENT, 0), CORE_OK);
    assert_true(group_run(group, WITHOUT_EAST, both_down, 60, 1000, has_decided));
    assert_int_equal(group_execution(group)->kind, EXECUTION_FAILOVER);
}

TEST(test_a_lowering_probes_nothing, COLD) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_STANDBY, 0), CORE_OK);
    assert_int_equal(capacity_warming_region(group->state, 0), NONE_INDEX);
}

TEST(test_one_whose_nodes_are_silent_comes_last) {
    static struct group group;
    enum gate why_not[REGION_MAX];
    struct spec *spec = cold_spec();
    uint32_t north = spec_add_region(spec, "ca-central-1");
    (void)TEXT_COPY(spec->services[0].checks[0].url[north], "http://north/health");
    open_cold(&group, spec, group_regions);
    assert_int_equal(policy_choose_destination(group.state, &group.input, 0, why_not), WEST);
    group.state->nodes[1].expired = true;
    assert_int_equal(policy_choose_destination(group.state, &group.input, 0, why_not), north);
    group_close(&group);
}
