/* The stores that `before_switch` reports as read-only, although it can hardly have reached them.
 */
#include "core/before_switch.h"
#include "play.h"

static void silence_the_east(struct group *group) {
    const struct node *node = &group->state->nodes[EAST];
    struct command *command = group_new(COMMAND_EXPIRE);
    command->expire = (struct command_expire){node->id, node->boot, node->sequence};
    assert_int_equal(group_do(group, command), CORE_OK);
}

static struct group *open_switchover(void) {
    struct group *group = play_open(WITH_RUNBOOK);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    return group;
}

static struct group *open_failed_over(void) {
    struct group *group = play_open(WITH_RUNBOOK);
    play_failover(group);
    play_assert_arrives(group, WEST);
    return group;
}

TEST(test_a_region_that_answers_is_fenced, PLAY) {
    struct group *group = open_switchover();
    play_assert_arrives(group, WEST);
    assert_int_equal(group_service(group)->unfenced, 0);
}

TEST(test_a_region_that_is_down_when_the_run_begins_is_not, PLAY) {
    struct group *group = open_failed_over();
    assert_int_equal(group_service(group)->unfenced, BIT(EAST));
    assert_int_equal(before_switch_stray_region(group_service(group)), NONE_INDEX);
}

/* Its checks may be wrong, and may never show that it is back. */
TEST(test_a_region_whose_url_works_has_returned, PLAY) {
    struct group *group = open_failed_over();
    assert_int_equal(group_service(group)->unfenced_back, 0);
    group = play_open(WITH_RUNBOOK);
    group->url_works[EAST] = true;
    play_failover(group);
    play_assert_arrives(group, WEST);
    assert_int_equal(group_service(group)->unfenced_back, BIT(EAST));
}

TEST(test_nor_is_one_whose_nodes_fall_silent_during_the_run, PLAY) {
    struct group *group = open_switchover();
    const struct run *run = play_begin_run(group);
    silence_the_east(group);
    play_finish_run(group, run);
    assert_int_equal(group_service(group)->unfenced, BIT(EAST));
}

TEST(test_silence_counts_for_15_s_after_the_run, PLAY) {
    for (uint32_t seconds = 14; seconds <= 15; seconds++) {
        struct group *group = open_switchover();
        play_assert_arrives(group, WEST);
        play_wait(group, seconds);
        silence_the_east(group);
        assert_int_equal(group_service(group)->unfenced, seconds < 15 ? BIT(EAST) : 0);
    }
}

/* A check that needs the lease, or a restart by the runbook, fails only until the switch. */
TEST(test_a_switchover_doubts_a_region_that_is_still_down_15_s_after_the_run, PLAY) {
    for (uint32_t seconds = 14; seconds <= 15; seconds++) {
        struct group *group = open_switchover();
        const struct run *run = play_begin_run(group);
        play_vote(group, EAST, OPINION_DOWN);
        play_finish_run(group, run);
        play_on(group);
        play_wait(group, seconds);
        play_vote(group, EAST, OPINION_UP);
        assert_int_equal(group_service(group)->unfenced, seconds < 15 ? 0 : BIT(EAST));
    }
}

TEST(test_a_persons_run_fences_it_only_once_it_answers, PLAY) {
    struct group *group = open_failed_over();
    const struct run *run = group_start_run(group, "prepare");
    assert_string_equal(run->from, "us-east-1");
    play_finish_run(group, run);
    assert_int_equal(group_service(group)->unfenced, BIT(EAST));
    play_revive(group, EAST);
    play_finish_run(group, group_start_run(group, "prepare"));
    assert_int_equal(group_service(group)->unfenced, 0);
}

/* The application may take writes although a check keeps failing, such as one of a lagging member.
 */
TEST(test_a_region_has_returned_when_its_silent_nodes_report_again, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    play_failover(group);
    const struct run *run = play_begin_run(group);
    silence_the_east(group);
    play_finish_run(group, run);
    assert_int_equal(group_service(group)->unfenced_back, 0);
    play_vote(group, EAST, OPINION_DOWN);
    assert_int_equal(group_service(group)->unfenced_back, BIT(EAST));
    play_assert_arrives(group, WEST);
    play_finish_run(group, group_start_run(group, "prepare"));
    play_vote(group, WEST, OPINION_DEGRADED);
    assert_int_equal(group_service(group)->unfenced_back, 0);
}

TEST(test_so_has_a_region_whose_nodes_were_silent_before_the_run, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    play_failover(group);
    silence_the_east(group);
    const struct run *run = play_begin_run(group);
    play_vote(group, EAST, OPINION_DOWN);
    play_finish_run(group, run);
    assert_int_equal(group_service(group)->unfenced_back, BIT(EAST));
}

TEST(test_its_return_is_remembered_until_the_next_run, PLAY) {
    struct group *group = open_failed_over();
    assert_int_equal(group_service(group)->unfenced_back, 0);
    play_revive(group, EAST);
    play_kill(group, EAST);
    assert_int_equal(group_service(group)->unfenced_back, BIT(EAST));
    play_finish_run(group, group_start_run(group, "prepare"));
    assert_int_equal(group_service(group)->unfenced, BIT(EAST));
    assert_int_equal(group_service(group)->unfenced_back, 0);
}

TEST(test_a_move_back_or_an_adoption_forgets_it, PLAY) {
    for (int adopts = 0; adopts < 2; adopts++) {
        struct group *group = open_failed_over();
        play_revive(group, EAST);
        play_order(group, adopts ? EXECUTION_ADOPT : EXECUTION_SWITCHOVER, adopts ? WEST : EAST);
        play_on(group);
        assert_int_equal(group_service(group)->unfenced, 0);
    }
}
