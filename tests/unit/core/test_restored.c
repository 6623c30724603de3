/* Older copies of the nodes' disks were put back, so the targets know epochs that the group
 * doesn't: nothing moves until the service is adopted, above all that is there. */
#include <stdio.h>

#include "core_test.h"

#define NEWEST 7 /* epoch at the targets; the group's is 1 */

static struct gate_reading gates[GATE_COUNT];

static void lose_history(struct group *group) {
    group_report(group, EVERYBODY, all_up);
    group->input.fence_epochs[0] = NEWEST;
}

static uint32_t read_gates(struct group *group, bool automatic, uint32_t skip) {
    return group_read_gates(group, automatic ? FOR_AUTOMATIC : FOR_FAILOVER, skip, gates);
}

TEST(test_no_target_is_ready, ADOPTED) {
    struct group *group = *state;
    enum gate why_not[REGION_MAX];
    uint32_t bit = GATE_BIT(GATE_TARGET_READY);
    lose_history(group);
    assert_int_equal(policy_choose_destination(group->state, &group->input, 0, why_not),
                     NONE_INDEX);
    assert_int_equal(why_not[WEST], GATE_TARGET_READY);
    assert_int_equal(read_gates(group, true, 0) & bit, bit);
    assert_true(gate_cause(GATE_TARGET_READY, &gates[GATE_TARGET_READY]) == CAUSE_NEWER_FENCE);
    /* A person who skips it would end half-moved. */
    assert_int_equal(read_gates(group, false, bit), bit);
    group->input.fence_epochs[0] = 1;
    assert_int_equal(policy_choose_destination(group->state, &group->input, 0, why_not), WEST);
}

static enum core_error adopt_as(struct group *group, enum execution_kind kind, uint64_t epoch) {
    const char *to = kind == EXECUTION_ADOPT ? "us-east-1" : "us-west-2";
    struct command *command = group_new_move(group, to, kind, 0);
    command->move.epoch = epoch;
    return group_do(group, command);
}

TEST(test_an_adoption_goes_on_above, ADOPTED) {
    struct group *group = *state;
    assert_int_equal(adopt_as(group, EXECUTION_SWITCHOVER, NEWEST + 1), CORE_CHANGED);
    assert_int_equal(adopt_as(group, EXECUTION_ADOPT, 1), CORE_CHANGED);
    assert_int_equal(adopt_as(group, EXECUTION_ADOPT, JUMP_MAX + 1), CORE_CHANGED);
    assert_int_equal(adopt_as(group, EXECUTION_ADOPT, NEWEST + 1), CORE_OK);
    struct command *intent = group_next_step(group, 0);
    (void)TEXT_COPY(intent->step.fence, "prod/nocturnal/5.7/1");
    assert_int_equal(group_do(group, intent), CORE_OK);
    group_carry_out(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
    assert_int_equal(group_service(group)->epoch, NEWEST + 1);
}

/* An adoption that comes before the fences were read. */
static enum core_error meet(struct group *group, const char *fence) {
    assert_int_equal(adopt_as(group, EXECUTION_ADOPT, group_service(group)->epoch + 1), CORE_OK);
    struct command_step refused = {.step = 0, .outcome = STEP_REFUSED};
    (void)snprintf(refused.fence, sizeof refused.fence, "%s", fence);
    return group_step(group, COMMAND_OUTCOME, &refused);
}

TEST(test_only_a_later_incarnation_takes_the_service, ADOPTED) {
    struct group *group = *state;
    assert_int_equal(meet(group, "prod/nocturnal/5.7/1"), CORE_OK);
    assert_true(group_service(group)->adopted);
    assert_int_equal(meet(group, "prod/nocturnal/6.1/0"), CORE_OK);
    assert_false(group_service(group)->adopted || group->state->halted);
}
