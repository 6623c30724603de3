/* `foreign_change: repair`. The service is active in the east, and its records point to the west.
 */
#include "core/repair.h"
#include "core_test.h"
#include "plan_rules.h"

static const enum opinion_value west_down[REGION_MAX] = {OPINION_UP, OPINION_DOWN};

static void run_s(struct group *group, const enum opinion_value seen[REGION_MAX],
                  uint32_t seconds) {
    (void)group_run(group, EVERYBODY, seen, seconds, 1000, NULL);
}

static int open_with(void **state, struct spec *spec) {
    static struct group group;
    spec->services[0].policy.foreign_change = FOREIGN_REPAIR;
    group_open_adopted_with(&group, spec);
    run_s(&group, west_down, 33);
    assert_int_equal(group_tick(&group), CORE_OK);
    *state = &group;
    return 0;
}

static int setup(void **state) {
    return open_with(state, spec_example());
}

static int setup_scaled(void **state) {
    struct spec *spec = spec_example();
    (void)spec_add_capacity(spec, "app");
    return open_with(state, spec);
}

static struct command *new_repair(struct group *group, uint32_t region) {
    struct command *command = group_new(COMMAND_REPAIR);
    command->repair = (struct command_repair){.spec_index = group->state->spec_index,
                                              .epoch = group_service(group)->epoch + 1,
                                              .tick_index = group->state->tick_index,
                                              .region = region,
                                              .zones = 1};
    return command;
}

static enum core_error repair(struct group *group) {
    return group_do(group, new_repair(group, WEST));
}

static bool is_repairing(const struct group *group) {
    return execution_is_repairing(group_execution(group));
}

/* Whether the leader begins a repair within so many seconds. */
static bool leader_repairs(struct group *group, const enum opinion_value seen[REGION_MAX],
                           uint32_t seconds) {
    group->input.stray_zones[0][WEST] = 1;
    bool repairs = group_run(group, EVERYBODY, seen, seconds, 1000, is_repairing);
    group->input.stray_zones[0][WEST] = 0;
    return repairs;
}

static void advance_to(struct group *group, uint32_t step, enum step_phase phase) {
    while (group_execution(group)->steps[step].phase != phase) {
        assert_int_equal(group_do(group, group_next_step(group, 0)), CORE_OK);
    }
}

TEST(test_records_of_a_region_that_is_down_are_repaired, setup, teardown_group) {
    struct group *group = *state;
    uint64_t epoch = group_service(group)->epoch;
    run_s(group, west_down, 10);
    assert_int_equal(group_service(group)->epoch, epoch);
    assert_true(leader_repairs(group, west_down, 2));
    const struct execution *execution = group_execution(group);
    assert_int_equal(execution->epoch, epoch + 1);
    assert_int_equal(execution->to, EAST);
    assert_int_equal(execution->step_count, 1);
    assert_string_equal(execution->reason, "records pointed to a region that is down: us-west-2");
    assert_int_equal(repair(group), CORE_IN_PROGRESS);
    assert_int_equal(service_recent_moves(group->state, 0), 0);
    assert_int_equal(service_last_move_ms(group->state, 0), 0);
    group_carry_out(group);
    assert_int_equal(execution->result, RESULT_DONE);
    assert_int_equal(service_last_move_ms(group->state, 0), 0);
}

TEST(test_a_region_must_be_dead, setup, teardown_group) {
    struct group *group = *state;
    run_s(group, all_up, 1);
    assert_false(leader_repairs(group, west_down, 29));
    assert_int_equal(repair(group), CORE_NOT_CONFIRMED);
    assert_true(leader_repairs(group, west_down, 5));
}

TEST(test_users_may_be_sent_to_a_healthy_region, setup, teardown_group) {
    struct group *group = *state;
    run_s(group, all_up, 1);
    assert_false(leader_repairs(group, all_up, 10));
    assert_int_equal(repair(group), CORE_VOTES);
    assert_int_equal(group_opinion(group, 0, WEST, OPINION_DOWN), CORE_OK);
    assert_int_equal(repair(group), CORE_VOTES);
}

TEST(test_three_an_hour, setup, teardown_group) {
    struct group *group = *state;
    for (int i = 0; i < 3; i++) {
        assert_true(leader_repairs(group, west_down, 2));
        group_carry_out(group);
        run_s(group, west_down, 100);
    }
    assert_int_equal(group_leader(group, 2), CORE_OK);
    assert_int_equal(repair(group), CORE_NO_TICK);
    assert_int_equal(group_tick(group), CORE_OK);
    assert_int_equal(repair(group), CORE_LIMIT);
    uint64_t index = group->state->applied_index;
    assert_false(leader_repairs(group, west_down, 3280));
    assert_true(group->state->applied_index < index + 10); /* the wait needs no TICKs */
    assert_true(leader_repairs(group, west_down, 30));
    group_carry_out(group);
    assert_int_equal(repair(group), CORE_LIMIT);
}

#define REFUSED(error, change)                                                                     \
    do {                                                                                           \
        struct command *command = new_repair(group, WEST);                                         \
        command->repair.change;                                                                    \
        assert_int_equal(group_do(group, command), error);                                         \
    } while (0)

TEST(test_apply_checks_the_entry, setup, teardown_group) {
    struct group *group = *state;
    REFUSED(CORE_NO_SERVICE, service = 1);
    REFUSED(CORE_CHANGED, spec_index++);
    REFUSED(CORE_CHANGED, epoch++);
    REFUSED(CORE_MALFORMED, zones = 0);
    REFUSED(CORE_MALFORMED, zones = 2);
    REFUSED(CORE_NO_TICK, tick_index--);
    REFUSED(CORE_NO_REGION, region = EAST);
    REFUSED(CORE_NO_REGION, region = EU);
    assert_int_equal(repair(group), CORE_OK);
}

#define REFUSED_WITH(error, field, value)                                                          \
    do {                                                                                           \
        typeof(field) kept = (field);                                                              \
        (field) = (value);                                                                         \
        assert_int_equal(repair(group), error);                                                    \
        (field) = kept;                                                                            \
    } while (0)

TEST(test_apply_checks_the_state, setup, teardown_group) {
    struct group *group = *state;
    struct spec_service *spec = &group->state->spec.services[0];
    struct service *service = group_service(group);
    REFUSED_WITH(CORE_GATE, spec->policy.foreign_change, FOREIGN_PAGE);
    REFUSED_WITH(CORE_GATE, spec->mode, MODE_ADVISE);
    REFUSED_WITH(CORE_GATE, group->state->halted, true);
    REFUSED_WITH(CORE_NOT_ADOPTED, service->released, true);
    REFUSED_WITH(CORE_GATE, service->half_moved, true);
    REFUSED_WITH(CORE_GATE, service->debt_count, 1);
    REFUSED_WITH(CORE_GATE, service->suspect.open, true);
    group->input.fence_epochs[0] = service->epoch + 5;
    assert_false(leader_repairs(group, west_down, 5));
    assert_int_equal(group_opinion(group, 0, EAST, OPINION_DOWN), CORE_OK);
    assert_int_equal(group_opinion(group, 1, EAST, OPINION_DOWN), CORE_OK);
    assert_int_equal(repair(group), CORE_GATE);
}

TEST(test_overrides_forbid_it, setup, teardown_group) {
    static const struct {
        const char *region;
        enum override_kind kind;
        enum core_error error;
    } rows[] = {{"", OVERRIDE_VETO, CORE_VETOED},
                {"", OVERRIDE_PAUSE, CORE_PAUSED},
                {"us-east-1", OVERRIDE_MAINTENANCE, CORE_MAINTENANCE},
                {"us-west-2", OVERRIDE_MAINTENANCE, CORE_MAINTENANCE}};
    struct group *group = *state;
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        assert_int_equal(group_override(group, rows[i].kind, rows[i].region, 5000), CORE_OK);
        assert_int_equal(repair(group), rows[i].error);
        run_s(group, west_down, 10);
    }
    assert_int_equal(repair(group), CORE_OK);
}

TEST(test_it_is_withdrawn_until_its_change_is_accepted, setup, teardown_group) {
    struct group *group = *state;
    assert_int_equal(repair(group), CORE_OK);
    run_s(group, all_up, 1);
    assert_int_equal(group_execution(group)->result, RESULT_CANCELLED);

    run_s(group, west_down, 33);
    assert_int_equal(repair(group), CORE_OK);
    advance_to(group, 0, STEP_ACCEPTED);
    run_s(group, all_up, 1);
    assert_int_equal(group_execution(group)->phase, EXECUTION_RUNNING);
    group_carry_out(group);

    run_s(group, west_down, 33);
    assert_int_equal(repair(group), CORE_OK);
    advance_to(group, 0, STEP_ATTEMPTED);
    assert_int_equal(group_override(group, OVERRIDE_VETO, "", 0), CORE_OK);
    assert_int_equal(group_step(group, COMMAND_ATTEMPT, &(struct command_step){.attempt = 2}),
                     CORE_PHASE);
}

TEST(test_a_refused_repair_waits_for_nobody, setup, teardown_group) {
    struct group *group = *state;
    assert_int_equal(repair(group), CORE_OK);
    assert_int_equal(
        group_step(group, COMMAND_OUTCOME, &(struct command_step){.outcome = STEP_REFUSED}),
        CORE_OK);
    assert_int_equal(group_execution(group)->result, RESULT_CANCELLED);
}

/* The plan is settle, switch, dns: only the records wait for the repair's request. */
static void assert_failover_passes_the_debt(struct group *group) {
    const struct execution *execution = group_execution(group);
    assert_int_equal(group_service(group)->debt_count, 1);
    assert_string_equal(execution->steps[0].debt_eid, group_service(group)->debts[0].eid);
    assert_int_equal(execution->steps[1].kind, STEP_SWITCH);
    assert_int_equal(execution->steps[1].needs, 0);
    assert_int_equal(execution->steps[2].needs, BIT(0) | BIT(1));
    group_carry_out(group);
    assert_int_equal(execution->result, RESULT_DONE);
    assert_int_equal(group_service(group)->active, WEST);
    assert_int_equal(group_service(group)->debt_count, 0);
}

TEST(test_it_gives_way_to_an_automatic_failover, setup, teardown_group) {
    struct group *group = *state;
    assert_int_equal(repair(group), CORE_OK);
    advance_to(group, 0, STEP_ATTEMPTED);
    assert_true(group_run(group, EVERYBODY, east_down, 45, 1000, has_decided));
    assert_failover_passes_the_debt(group);
}

TEST(test_it_gives_way_to_a_person, setup, teardown_group) {
    struct group *group = *state;
    assert_int_equal(repair(group), CORE_OK);
    advance_to(group, 0, STEP_ATTEMPTED);
    assert_int_equal(
        group_move(group, "us-west-2", EXECUTION_FAILOVER, GATE_BIT(GATE_TARGET_HEALTHY)), CORE_OK);
    assert_failover_passes_the_debt(group);
}

TEST(test_it_continues_the_raise, setup_scaled, teardown_group) {
    struct group *group = *state;
    struct execution *execution = &group_service(group)->execution;
    run_s(group, all_up, 1);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    group_carry_out(group);
    run_s(group, east_down, 33);
    assert_int_equal(execution->steps[0].kind, STEP_SCALE);
    execution->phase = EXECUTION_RUNNING; /* as if the copies had not come */
    execution->steps[0].phase = STEP_ATTEMPTED;
    assert_int_equal(group_do(group, new_repair(group, EAST)), CORE_OK);
    assert_int_equal(execution->step_count, 2);
    assert_string_equal(execution->steps[1].name, "scale-app");
    group_carry_out(group);
    assert_int_equal(execution->result, RESULT_DONE);
}

/* No log leads to these states, but a damaged snapshot that holds one passes its checks. */
TEST(test_damaged_scale_steps_are_not_continued, setup_scaled, teardown_group) {
    struct group *group = *state;
    struct execution *execution = &group_service(group)->execution;
    execution->phase = EXECUTION_RUNNING;
    execution->step_count = STEP_MAX;
    for (uint32_t i = 0; i < STEP_MAX; i++) {
        execution->steps[i] = (struct step){
            .name = "scale-app", .kind = STEP_SCALE, .zone = TARGET_NUMBER_OF_CAPACITY};
    }
    assert_null(state_broken_invariant(group->state));
    assert_int_equal(repair(group), CORE_PLAN); /* no room for the step `dns` */

    execution->step_count = 1;
    execution->steps[0].zone = NONE_INDEX;
    assert_null(state_broken_invariant(group->state));
    assert_int_equal(repair(group), CORE_PLAN); /* the step has no capacity */
}
