/* The standings of regions, the steps of a move that wait for a destination that is down, and the
 * lease of a region that a move is about to leave. */
#include "core/capacity.h"
#include "plan_rules.h"
#include "play.h"

static enum standing standing(const struct group *group, uint32_t region) {
    return standing_of(group->state, 0, region);
}

/* --- standings --- */

TEST(test_a_region_dies_and_recovers_after_confirm_each, PLAY) {
    struct group *group = play_open(0);
    assert_int_equal(standing(group, WEST), STANDING_WELL);
    play_vote(group, WEST, OPINION_DOWN);
    assert_int_equal(standing(group, WEST), STANDING_FAILING);
    play_wait(group, CONFIRM_S - 1);
    assert_int_equal(standing(group, WEST), STANDING_FAILING);
    assert_int_equal(standing_changes_ms(group->state, 0, WEST), group->wall_ms + 1000);
    play_wait(group, 1);
    assert_int_equal(standing(group, WEST), STANDING_DEAD);
    assert_int_equal(standing_changes_ms(group->state, 0, WEST), UINT64_MAX);
    play_vote(group, WEST, OPINION_UP);
    play_wait(group, CONFIRM_S - 1);
    assert_int_equal(standing(group, WEST), STANDING_RETURNED);
    play_wait(group, 1);
    assert_int_equal(standing(group, WEST), STANDING_WELL);
    play_errors(group, WEST, ERRORS_MANY, false);
    assert_int_equal(standing(group, WEST), STANDING_SICK);
}

TEST(test_two_short_outages_do_not_add_up, PLAY) {
    struct group *group = play_open(0);
    for (uint32_t i = 0; i < 2; i++) {
        play_vote(group, WEST, OPINION_DOWN);
        play_wait(group, CONFIRM_S - 1);
        assert_int_equal(standing(group, WEST), STANDING_FAILING);
        play_vote(group, WEST, OPINION_UP);
        assert_int_equal(standing(group, WEST), STANDING_RETURNED);
    }
}

TEST(test_it_takes_a_majority_and_the_own_vote_counts, PLAY) {
    struct group *group = play_open(0);
    assert_int_equal(group_opinion(group, EU, WEST, OPINION_DOWN), CORE_OK);
    assert_int_equal(standing(group, WEST), STANDING_WELL);
    assert_int_equal(group_opinion(group, WEST, WEST, OPINION_DOWN), CORE_OK);
    assert_int_equal(standing(group, WEST), STANDING_FAILING);
}

TEST(test_missing_votes_change_no_standing, PLAY) {
    struct group *group = play_open(0);
    play_vote(group, WEST, OPINION_UNKNOWN);
    play_wait(group, 2 * CONFIRM_S);
    assert_int_equal(standing(group, WEST), STANDING_WELL);
    play_vote(group, WEST, OPINION_DOWN);
    play_wait(group, 1);
    play_vote(group, WEST, OPINION_UNKNOWN);
    play_wait(group, CONFIRM_S - 2);
    assert_int_equal(standing(group, WEST), STANDING_FAILING);
    play_wait(group, 1); /* only time does */
    assert_int_equal(standing(group, WEST), STANDING_DEAD);
}

TEST(test_the_leader_ticks_when_a_standing_is_due, PLAY) {
    struct group *group = play_open(0);
    play_vote(group, WEST, OPINION_DOWN);
    assert_false(play_lead(group, CONFIRM_S - 1));
    assert_int_equal(standing(group, WEST), STANDING_FAILING);
    assert_false(play_lead(group, 5));
    assert_int_equal(standing(group, WEST), STANDING_DEAD);
}

TEST(test_clocks_that_go_back_delay_death_by_confirm_at_most, PLAY) {
    struct group *group = play_open(0);
    group->wall_ms += DAY_MS;
    play_vote(group, WEST, OPINION_DOWN);
    play_wait(group, 1);
    group->wall_ms -= DAY_MS;
    play_wait(group, CONFIRM_S - 1);
    assert_int_equal(standing(group, WEST), STANDING_FAILING);
    play_wait(group, 1);
    assert_int_equal(standing(group, WEST), STANDING_DEAD);
}

TEST(test_a_cold_standby_fails_until_it_answers_or_its_time_is_over, PLAY) {
    for (uint32_t answers = 0; answers < 2; answers++) {
        struct group *group = play_open(WITH_COLD);
        play_failover(group);
        assert_int_equal(capacity_probed_regions(group->state, 0), BIT(WEST));
        play_kill(group, WEST);
        assert_int_equal(standing(group, WEST), STANDING_FAILING);
        if (answers) {
            play_vote(group, WEST, OPINION_UP);
        } else {
            assert_int_equal(play_start(group, STEP_CAPACITY), CORE_OK);
            assert_int_equal(play_end(group, STEP_CAPACITY, STEP_DONE), CORE_OK);
        }
        assert_int_equal(standing(group, WEST), answers ? STANDING_WELL : STANDING_DEAD);
    }
}

/* --- a destination that is down --- */

TEST(test_operations_that_move_nothing_are_never_held, PLAY) {
    static const enum execution_kind kinds[] = {EXECUTION_REPAIR, EXECUTION_ADOPT,
                                                EXECUTION_RELEASE};
    struct group *group = play_open(0);
    play_kill(group, EAST);
    for (size_t i = 0; i < ARRAY_LENGTH(kinds); i++) {
        play_order(group, kinds[i], EAST);
        play_on(group);
        assert_int_equal(group_execution(group)->result, RESULT_DONE);
    }
}

/* A step-down without its step-up would leave the set without a primary. */
TEST(test_a_promotion_that_has_started_goes_on, PLAY) {
    struct group *group = play_open(WITH_SET);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_PROMOTE);
    play_next(group);
    play_vote(group, WEST, OPINION_DOWN);
    play_on(group);
    assert_int_equal(play_step(group, STEP_PROMOTE)->phase, STEP_DONE);
    assert_int_equal(play_step(group, STEP_SWITCH)->phase, STEP_WAITING);
}

TEST(test_a_forced_config_waits_for_a_destination_that_is_down, PLAY) {
    struct group *group = play_open(WITH_SET);
    mongo_lose_majority(play_facts());
    play_facts()->config_committed = true;
    group->dead = LOST;
    play_order(group, EXECUTION_FAILOVER, WEST);
    play_until(group, STEP_FORCE);
    play_vote(group, WEST, OPINION_DOWN);
    play_on(group);
    assert_int_equal(play_step(group, STEP_FORCE)->phase, STEP_WAITING);
    play_vote(group, WEST, OPINION_UP);
    play_until_sent(group, STEP_FORCE);
}

TEST(test_the_latch_waits_as_the_records_do, PLAY) {
    struct group *group = play_open(WITH_LATCH);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_DNS);
    play_vote(group, WEST, OPINION_DOWN);
    assert_null(group_next_step(group, 0));
    play_revive(group, WEST);
    play_on(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
}

TEST(test_a_request_for_records_is_not_repeated_towards_a_down_region, PLAY) {
    struct group *group = play_open(0);
    const char *why;
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until_sent(group, STEP_DNS);
    uint32_t dns = (uint32_t)(play_step(group, STEP_DNS) - group_execution(group)->steps);
    const struct target_reading reading = {.sync = TARGET_NOT_ASKED,
                                           .fence_present = true,
                                           .fence = play_step(group, STEP_DNS)->fence_before,
                                           .state_as_before = true};
    assert_int_equal(step_after_read(group->state, 0, dns, &reading, &why), ACTION_ATTEMPT);
    play_vote(group, WEST, OPINION_DOWN);
    assert_int_equal(step_after_read(group->state, 0, dns, &reading, &why), ACTION_WAIT);
    const struct command_step again = {.step = dns, .attempt = 2};
    assert_int_equal(group_step(group, COMMAND_ATTEMPT, &again), CORE_GATE);
}

/* --- cold standbys --- */

TEST(test_a_switchover_never_switches_to_a_dead_cold_standby, PLAY) {
    struct group *group = play_open(WITH_COLD | WITH_RUNBOOK);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_revive(group, WEST);
    play_until(group, STEP_SWITCH);
    play_vote(group, EAST, OPINION_DOWN);
    play_kill(group, WEST);
    play_on(group);
    assert_int_equal(group_service(group)->active, EAST);
}

TEST(test_a_failover_by_a_person_cuts_over_while_the_cold_standby_starts, PLAY) {
    struct group *group = play_open(WITH_COLD | WITH_RUNBOOK);
    play_order(group, EXECUTION_FAILOVER, WEST);
    assert_true(move_may_take_step(group->state, 0, STEP_BEFORE_SWITCH));
    assert_false(move_may_take_step(group->state, 0, STEP_SWITCH));
    assert_int_equal(group_service(group)->active, EAST);
}

/* --- the lease while a move prepares --- */

static void assert_lease_ends_with_the_cut_over(struct group *group) {
    uint64_t epoch = group_service(group)->epoch;
    assert_false(move_may_take_step(group->state, 0, STEP_LEASE));
    for (uint32_t is_prepared = 0; is_prepared < 2; is_prepared++) {
        play_until(group, is_prepared ? STEP_LEASE : STEP_CAPACITY);
        assert_int_equal(lease_region(group->state, 0), EAST);
        assert_int_equal(lease_epoch(group_service(group)), epoch - 1);
    }
    play_next(group);
    assert_int_equal(lease_region(group->state, 0), NONE_INDEX);
    play_on(group);
    assert_int_equal(lease_region(group->state, 0), WEST);
    assert_int_equal(lease_epoch(group_service(group)), epoch);
}

TEST(test_a_living_origin_keeps_its_lease_while_the_move_prepares, PLAY) {
    struct group *group = play_open(WITH_COPIES);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    assert_lease_ends_with_the_cut_over(group);
    group = play_open(WITH_COPIES);
    play_failover_for_errors(group);
    assert_lease_ends_with_the_cut_over(group);
}

/* One vote for up is a majority only once the nodes without an opinion have left. */
TEST(test_a_change_of_the_nodes_counts_the_votes_again, PLAY) {
    struct group *group = play_open(0);
    struct command *command = group_new(COMMAND_NODES);
    struct command_nodes *c = &command->nodes;
    play_kill(group, WEST);
    assert_int_equal(group_opinion(group, 0, WEST, OPINION_UNKNOWN), CORE_OK);
    assert_int_equal(group_opinion(group, 2, WEST, OPINION_UNKNOWN), CORE_OK);
    assert_int_equal(group_opinion(group, 1, WEST, OPINION_UP), CORE_OK);
    assert_int_equal(standing(group, WEST), STANDING_DEAD);
    *c = (struct command_nodes){.incarnation = group->state->incarnation,
                                .nodes_index = group->state->nodes_index,
                                .count = 1};
    const struct node *kept = &group->state->nodes[1];
    memcpy(c->cluster, group->state->cluster, sizeof c->cluster);
    c->nodes[0].id = kept->id;
    memcpy(c->nodes[0].name, kept->name, sizeof kept->name);
    memcpy(c->nodes[0].region, kept->region, sizeof kept->region);
    memcpy(c->nodes[0].storage, kept->storage, sizeof kept->storage);
    assert_int_equal(group_do(group, command), CORE_OK);
    assert_int_equal(standing(group, WEST), STANDING_RETURNED);
}
