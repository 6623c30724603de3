/* A service is given up to a newer group and taken back, and the claims of two groups meet. */
#include "core/adoption.h"
#include "core/recovery.h"
#include "play.h"

#define NEWER 900
#define ITS_EPOCH 70000

static enum core_error supersede(struct group *group, uint64_t incarnation, uint64_t epoch) {
    struct command command = {.kind = COMMAND_SUPERSEDED};
    command.superseded =
        (struct command_superseded){group->state->spec_index, 0, incarnation, epoch};
    return group_apply(group, &command);
}

TEST(test_a_service_that_was_given_up_has_no_region_lease_or_move, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    const struct service *service = group_service(group);
    play_failover(group);
    play_until(group, STEP_SWITCH);
    assert_int_equal(supersede(group, NEWER, ITS_EPOCH), CORE_OK);
    assert_true(service_is_given_up(service) && group_saw(group, EVENT_SUPERSEDED));
    assert_false(execution_is_open(&service->execution) || group->state->halted);
    assert_int_equal(service->active, NONE_INDEX);
    assert_int_equal(lease_region(group->state, 0), NONE_INDEX);
    assert_false(play_lead(group, 10 * CONFIRM_S));
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_NOT_ADOPTED);
}

TEST(test_only_news_about_a_newer_group_counts, PLAY) {
    struct group *group = play_open(0);
    assert_int_equal(supersede(group, group->state->incarnation, 9), CORE_CHANGED);
    assert_int_equal(supersede(group, JUMP_MAX + 1, 9), CORE_CHANGED);
    assert_int_equal(supersede(group, NEWER, JUMP_MAX + 1), CORE_OK);
    assert_in_range(group_service(group)->epoch, RECOVER_EPOCHS, INT32_MAX);
    assert_int_equal(supersede(group, NEWER, 9), CORE_CHANGED);
    assert_int_equal(supersede(group, NEWER + 1, 9), CORE_OK);
}

static void take_back(struct group *group) {
    assert_int_equal(supersede(group, NEWER, ITS_EPOCH), CORE_OK);
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_ADOPT, 0), CORE_OK);
}

TEST(test_taking_back_outranks_the_successor_and_waits_for_its_lease, PLAY) {
    struct group *group = play_open(0);
    take_back(group);
    assert_true(service_incarnation(group->state, 0) > NEWER);
    assert_true(claim_of_state(group->state).incarnation > NEWER);
    assert_true(group_execution(group)->epoch > ITS_EPOCH + RECOVER_EPOCHS);
    assert_true(play_step(group, STEP_SWITCH)->needs >> play_place_of(group, STEP_LEASE) & 1);
    assert_int_equal(lease_region(group->state, 0), NONE_INDEX);
    group_carry_out(group);
    assert_int_equal(lease_region(group->state, 0), EAST);
    assert_false(service_is_given_up(group_service(group)));
    assert_int_equal(supersede(group, NEWER, ITS_EPOCH), CORE_CHANGED);
}

TEST(test_a_recovery_outranks_what_was_taken_back, PLAY) {
    struct group *group = play_open(0);
    take_back(group);
    uint64_t highest = service_incarnation(group->state, 0), epoch = group_service(group)->epoch;
    struct command_recover command = {.incarnation = highest, .node = {.id = 2, .name = "n2"}};
    assert_int_equal(recovery_apply(group->state, &command, 0), CORE_MALFORMED);
    command.incarnation++;
    assert_int_equal(recovery_apply(group->state, &command, 0), CORE_OK);
    assert_int_equal(service_incarnation(group->state, 0), highest + 1);
    assert_int_equal(group->state->recovery.earlier[0], highest);
    /* Epochs rise even if the clock is wrong. */
    assert_int_equal(group_service(group)->epoch, epoch + RECOVER_EPOCHS);
}

TEST(test_a_released_service_is_given_up_too, PLAY) {
    struct group *group = play_open(0);
    group->state->services[0].released = true;
    assert_int_equal(supersede(group, NEWER, ITS_EPOCH), CORE_OK);
    assert_int_equal(lease_region(group->state, 0), NONE_INDEX);
    assert_true(service_is_to_be_adopted_again(group_service(group)));
}

TEST(test_so_is_a_service_whose_first_adoption_meets_a_newer_fence, PLAY) {
    struct group *group = play_open(0);
    group->state->services[0].adopted = false;
    group->state->services[0].active = NONE_INDEX;
    assert_int_equal(supersede(group, NEWER, ITS_EPOCH), CORE_CHANGED);
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_ADOPT, 0), CORE_OK);
    take_back(group);
    assert_true(service_incarnation(group->state, 0) > NEWER);
}

static struct claim claim(uint64_t group, uint64_t incarnation, bool has_adopted, bool has_quorum) {
    return (struct claim){.group = group,
                          .incarnation = incarnation,
                          .has_adopted = has_adopted,
                          .has_quorum = has_quorum};
}

TEST(test_who_displaces_whom) {
    const struct claim old = claim(1, 1, true, true), old_minority = claim(1, 1, true, false);
    const struct claim idle = claim(5, 5, false, true), newer = claim(9, 9, true, false);
    const struct claim taken_back = claim(1, 12, true, true), unknown = {0};
    const struct claim given_up = {.group = 1, .incarnation = 1, .has_given_up = true};
    assert_int_equal(claim_judge(&newer, &old), CLAIM_STAY_STOPPED);
    assert_int_equal(claim_judge(&newer, &given_up), CLAIM_STAY_STOPPED);
    assert_int_equal(claim_judge(&old, &newer), CLAIM_GO_ON);
    assert_int_equal(claim_judge(&idle, &old_minority), CLAIM_GO_ON);
    assert_int_equal(claim_judge(&old, &idle), CLAIM_STOP);
    assert_int_equal(claim_judge(&old_minority, &idle), CLAIM_GO_ON);
    assert_int_equal(claim_judge(&taken_back, &newer), CLAIM_STAY_STOPPED);
    assert_int_equal(claim_judge(&newer, &taken_back), CLAIM_GO_ON);
    assert_int_equal(claim_judge(&taken_back, &old), CLAIM_GO_ON);
    assert_int_equal(claim_judge(&newer, &unknown), CLAIM_GO_ON);
}
