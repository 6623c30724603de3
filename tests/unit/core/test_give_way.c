/* A move that has switched gives way to the next move when its destination dies. */
#include "core/capacity.h"
#include "core/debts.h"
#include "core/pending.h"
#include "core/standing.h"
#include "plan_rules.h"
#include "play.h"

/* A failover has switched to the west, and its request for the records has had no answer. */
static struct group *open_switched(uint32_t features) {
    struct group *group = play_open(features);
    play_failover(group);
    play_until_sent(group, STEP_DNS);
    return group;
}

/* The latch gets its first request while the records wait. Returns the fields of the reply. */
static struct command_step send_latch(struct group *group) {
    struct command_step latch = {.step = group_execution(group)->step_count - 1,
                                 .before = {.used = true, .size_bytes = 4, .bytes = "east"},
                                 .after = {.used = true, .size_bytes = 4, .bytes = "west"}};
    (void)TEXT_COPY(latch.fence, play_step(group, STEP_DNS)->fence_before);
    assert_int_equal(group_step(group, COMMAND_INTENT, &latch), CORE_OK);
    latch = (struct command_step){.step = latch.step, .attempt = 1};
    assert_int_equal(group_step(group, COMMAND_ATTEMPT, &latch), CORE_OK);
    (void)TEXT_COPY(latch.change_id, "C1");
    return latch;
}

static void swap_health(struct group *group) {
    play_vote(group, EAST, OPINION_UP);
    play_kill(group, WEST);
}

/* The users have arrived in the west and were served there, so no exemption lets them leave it. */
static void serve_users(struct group *group) {
    assert_false(play_lead(group, 4 * CONFIRM_S));
}

TEST(test_only_the_records_of_the_next_move_wait_for_the_debt, PLAY) {
    struct group *group = open_switched(0);
    swap_health(group);
    assert_int_equal(debts_count(group_service(group)), 1);
    play_assert_turns(group, TURN_UNDO,
                      EAST); /* no user was moved, so `cooldown` doesn't hold it */
    assert_true(group_service(group)->half_moved);
    assert_int_equal(group_service(group)->debt_count, 1);
    assert_int_equal(move_users_region(group_service(group)), EAST);
    assert_int_equal(play_start(group, STEP_LEASE), CORE_OK);
    assert_int_equal(play_end(group, STEP_LEASE, STEP_DONE), CORE_OK);
    assert_int_equal(play_start(group, STEP_SWITCH), CORE_OK);
    const struct step *steps = group_execution(group)->steps;
    assert_false(
        step_can_start(group_execution(group), (uint32_t)(play_step(group, STEP_DNS) - steps)));
    play_assert_arrives(group, EAST);
}

TEST(test_records_that_were_never_sent_leave_no_debt, PLAY) {
    struct group *group = play_open(0);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_DNS);
    play_kill(group, WEST);
    play_assert_turns(group, TURN_UNDO, EAST);
    assert_int_equal(group_service(group)->debt_count, 0);
    play_assert_arrives(group, EAST);
}

TEST(test_sent_records_and_a_sent_latch_both_become_debts, PLAY) {
    struct group *group = open_switched(WITH_LATCH);
    (void)send_latch(group);
    swap_health(group);
    play_assert_turns(group, TURN_UNDO, EAST);
    assert_int_equal(group_service(group)->debt_count, 2);
    assert_string_equal(play_step(group, STEP_SETTLE)->debt_eid,
                        group_service(group)->debts[0].eid);
    assert_int_equal(debts_target_of(group_service(group), 0), DEBT_AT_ZONE);
    assert_int_equal(debts_target_of(group_service(group), 1), DEBT_AT_LATCH);
}

TEST(test_cooldown_ends_while_only_the_latch_waits_for_the_dead_region, PLAY) {
    struct group *group = open_switched(WITH_LATCH);
    play_next(group);
    play_next(group);
    assert_int_equal(play_step(group, STEP_DNS)->phase, STEP_DONE);
    serve_users(group);
    swap_health(group);
    assert_false(play_lead(group, COOLDOWN_S - 6 * CONFIRM_S));
    assert_true(play_lead(group, 4 * CONFIRM_S));
}

TEST(test_only_an_armed_latch_starts_the_cooldown, PLAY) {
    for (uint32_t is_armed = 0; is_armed < 2; is_armed++) {
        struct group *group = open_switched(WITH_LATCH);
        struct command_step latch = send_latch(group);
        group_service(group)->armed = is_armed;
        assert_int_equal(group_step(group, COMMAND_ACCEPTED, &latch), CORE_OK);
        assert_int_equal(move_users_region(group_service(group)), is_armed ? WEST : EAST);
        assert_int_equal(service_last_move_ms(group->state, 0) != 0, is_armed);
    }
}

/* The latch sends users home or to the west, so it has moved none of them to the north. */
TEST(test_the_latch_moves_no_users_to_a_third_region, PLAY) {
    struct group *group = play_open(WITH_LATCH | WITH_MORE_REGIONS);
    play_kill(group, WEST);
    play_failover(group);
    assert_int_equal(group_execution(group)->to, NORTH);
    play_until_sent(group, STEP_DNS);
    struct command_step latch = send_latch(group);
    group_service(group)->armed = true;
    assert_int_equal(group_step(group, COMMAND_ACCEPTED, &latch), CORE_OK);
    assert_int_equal(move_users_region(group_service(group)), EAST);
    assert_int_equal(service_last_move_ms(group->state, 0), 0);
}

TEST(test_max_moves_holds_the_way_back_until_its_window_has_passed, PLAY) {
    struct group *group = open_switched(0);
    struct spec_policy *policy = &group->state->spec.services[0].policy;
    policy->max_moves = 1;
    policy->max_moves_window_ms = 600000;
    policy->cooldown_ms = 0;
    play_on(group);
    serve_users(group);
    swap_health(group);
    assert_false(play_lead(group, 600 - 6 * CONFIRM_S));
    assert_true(play_lead(group, 4 * CONFIRM_S));
}

TEST(test_a_failover_by_a_person_gives_way_only_to_a_person, PLAY) {
    struct group *group = play_open(0);
    play_order(group, EXECUTION_FAILOVER, WEST);
    play_until(group, STEP_SWITCH);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_IN_PROGRESS);
    play_until_sent(group, STEP_DNS);
    play_kill(group, WEST);
    assert_false(play_lead(group, 3 * CONFIRM_S));
    assert_false(has_suspect(group));
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_SWITCHOVER, 0), CORE_IN_PROGRESS);
    play_order(group, EXECUTION_FAILOVER, EAST);
    play_assert_arrives(group, EAST);
}

TEST(test_a_move_home_to_a_dead_region_gives_way_to_a_person, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    (void)play_begin_run(group);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    play_order(group, EXECUTION_SWITCHOVER, EAST);
    play_kill(group, EAST);
    assert_false(play_lead(group, 2 * CONFIRM_S));
    play_order(group, EXECUTION_FAILOVER, WEST);
    play_assert_arrives(group, WEST);
}

TEST(test_a_move_does_not_give_way_while_its_forced_config_is_under_way, PLAY) {
    struct group *group = play_open(WITH_SET);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_DNS);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    mongo_lose_majority(play_facts());
    play_facts()->config_committed = true;
    group->dead = LOST;
    play_order(group, EXECUTION_FAILOVER, WEST);
    play_until_sent(group, STEP_FORCE);
    play_vote(group, WEST, OPINION_DOWN);
    assert_true(move_holds_failover(group_service(group), false));
    play_next(group);
    assert_false(move_holds_failover(group_service(group), false));
}

TEST(test_a_move_does_not_give_way_without_room_for_its_debts, PLAY) {
    struct group *group = open_switched(0);
    play_vote(group, WEST, OPINION_DOWN);
    group_service(group)->debt_count = DEBT_MAX - 2;
    assert_false(move_holds_failover(group_service(group), false));
    group_service(group)->debt_count++;
    assert_true(move_holds_failover(group_service(group), false));
}

TEST(test_without_zones_the_switch_starts_the_cooldown, PLAY) {
    struct group *group = play_open(WITH_COPIES);
    struct spec_service *spec = &group->state->spec.services[0];
    spec->zone_count = spec->record_count = 0;
    play_failover(group);
    assert_int_equal(play_start(group, STEP_CAPACITY), CORE_OK);
    assert_int_equal(play_end(group, STEP_CAPACITY, STEP_DONE), CORE_OK);
    assert_int_equal(play_start(group, STEP_LEASE), CORE_OK);
    assert_int_equal(play_end(group, STEP_LEASE, STEP_DONE), CORE_OK);
    assert_int_equal(play_start(group, STEP_SWITCH), CORE_OK);
    assert_true(execution_is_open(group_execution(group))); /* it still raises copies */
    assert_int_equal(group_service(group)->last_move_end_ms, group->state->time_ms);
}

TEST(test_errors_open_no_window_while_the_move_arrives, PLAY) {
    struct group *group = open_switched(0);
    play_revive(group, EAST);
    play_errors(group, WEST, ERRORS_TOO_MANY, false);
    play_errors(group, EAST, ERRORS_FEW, true);
    assert_false(play_lead(group, 2 * CONFIRM_S));
    assert_false(has_suspect(group));
    play_on(group);
    assert_false(play_lead(group, 5));
    assert_true(has_suspect(group));
}

TEST(test_the_window_outlasts_steps_and_a_cancel_of_the_move, PLAY) {
    struct group *group = play_open(0);
    play_failover(group);
    play_until_sent(group, STEP_DNS);
    play_next(group); /* the records are accepted */
    play_vote(group, WEST, OPINION_DOWN);
    assert_false(play_lead(group, 5));
    uint64_t index = group_service(group)->suspect.index;
    assert_true(has_suspect(group));
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    play_on(group);
    assert_int_equal(group_service(group)->suspect.index, index);
}

TEST(test_an_undo_gives_way_when_the_origin_dies, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK | WITH_MORE_REGIONS);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    (void)play_begin_run(group);
    play_kill(group, WEST);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    play_kill(group, EAST);
    assert_true(play_lead(group, 8 * CONFIRM_S));
    assert_int_equal(group_execution(group)->turn, TURN_TAKEOVER);
    play_assert_arrives(group, NORTH);
}

/* A switchover's records are accepted, and a failover out of the west has just taken its place. */
static struct group *open_takeover(uint32_t features) {
    struct group *group = play_open(features);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until_sent(group, STEP_DNS);
    play_next(group);
    play_kill(group, WEST);
    assert_true(play_lead(group, 2 * CONFIRM_S));
    assert_int_equal(group_execution(group)->turn, TURN_TAKEOVER);
    return group;
}

TEST(test_a_takeover_that_lapses_is_decided_again, PLAY) {
    struct group *group = open_takeover(0);
    assert_int_equal(group_leader(group, 3), CORE_OK);
    assert_int_equal(group_execution(group)->result, RESULT_LAPSED);
    play_assert_turns(group, TURN_UNDO, WEST); /* a new leader needs `confirm` to decide */
    assert_true(play_lead(group, 2 * CONFIRM_S));
    assert_int_equal(group_execution(group)->turn, TURN_TAKEOVER);
    play_assert_arrives(group, EAST);
}

/* Nobody else would put the records right, or give the lease to anybody. */
TEST(test_a_takeover_is_undone_rather_than_ended, PLAY) {
    struct group *group = open_takeover(WITH_COPIES);
    play_next(group);
    play_vote(group, WEST, OPINION_UP);
    play_kill(group, EAST);
    play_assert_turns(group, TURN_UNDO, WEST);
    play_assert_arrives(group, WEST);
}

/* The redirection's origin is the west, but the records still name the east. */
TEST(test_records_leave_only_a_dead_region_for_one_that_is_down, PLAY) {
    struct group *group = open_switched(WITH_MORE_REGIONS);
    play_kill(group, WEST);
    play_assert_turns(group, TURN_REDIRECT, NORTH);
    play_until(group, STEP_DNS);
    play_vote(group, NORTH, OPINION_DOWN);
    assert_int_equal(move_hold_of(group->state, 0, STEP_DNS), HOLD_NONE);
    play_vote(group, EAST, OPINION_UP);
    assert_int_equal(move_hold_of(group->state, 0, STEP_DNS), HOLD_DOWN);
}

TEST(test_a_cold_region_is_probed_while_the_records_name_it, PLAY) {
    struct group *group = play_open(WITH_COLD | WITH_MORE_REGIONS);
    play_order(group, EXECUTION_FAILOVER, WEST);
    play_vote(group, WEST, OPINION_UP);
    play_until_sent(group, STEP_DNS);
    assert_int_equal(capacity_probed_regions(group->state, 0), BIT(EAST));
    assert_true(move_holds_failover(group_service(group), false)); /* the west is well */
    play_vote(group, WEST, OPINION_DOWN);
    play_order(group, EXECUTION_FAILOVER, NORTH);
    assert_int_equal(capacity_probed_regions(group->state, 0), BIT(EAST) | BIT(NORTH));
}

/* After the switch the east is a cold standby, but one that is probed and known to be down. */
TEST(test_no_failover_goes_back_to_a_cold_origin_that_is_down, PLAY) {
    struct group *group = play_open(WITH_COLD);
    play_failover(group);
    play_vote(group, WEST, OPINION_UP);
    play_until_sent(group, STEP_DNS);
    play_kill(group, WEST);
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_FAILOVER, 0), CORE_GATE);
    play_vote(group, EAST, OPINION_UP);
    play_order(group, EXECUTION_FAILOVER, EAST);
}

TEST(test_the_records_of_a_cancelled_move_stay_in_the_living_region, PLAY) {
    struct group *group = play_open(0);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_DNS);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_DNS);
    play_kill(group, WEST);
    assert_int_equal(move_hold_of(group->state, 0, STEP_DNS), HOLD_DOWN);
}

TEST(test_a_cancel_does_not_hide_where_the_users_are, PLAY) {
    struct group *group = play_open(WITH_MORE_REGIONS);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_DNS);
    play_kill(group, WEST);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    play_order(group, EXECUTION_FAILOVER, NORTH);
    play_until(group, STEP_DNS);
    play_kill(group, NORTH);
    assert_int_equal(move_hold_of(group->state, 0, STEP_DNS), HOLD_DOWN);
}

TEST(test_the_second_zone_follows_the_first_out_of_a_dead_region, PLAY) {
    struct group *group = play_open(0);
    struct spec_service *spec = &group->state->spec.services[0];
    spec->zones[spec->zone_count++] = spec->zones[0];
    play_failover(group);
    play_wait(group, CONFIRM_S);
    play_until_sent(group, STEP_DNS);
    play_next(group);
    assert_int_equal(move_users_region(group_service(group)), WEST);
    play_vote(group, WEST, OPINION_DOWN);
    assert_int_equal(move_hold_of(group->state, 0, STEP_DNS), HOLD_NONE);
    play_vote(group, EAST, OPINION_UP);
    assert_int_equal(move_hold_of(group->state, 0, STEP_DNS), HOLD_DOWN);
}

TEST(test_users_count_as_moved_after_a_person_has_released_the_records, PLAY) {
    struct group *group = open_switched(WITH_MORE_REGIONS);
    assert_int_equal(group_choice(group, COMMAND_RELEASE, play_step(group, STEP_DNS)->name),
                     CORE_OK);
    assert_int_equal(group_execution(group)->result, RESULT_RELEASED);
    assert_int_equal(move_users_region(group_service(group)), WEST);
    play_order(group, EXECUTION_FAILOVER, NORTH);
    play_until(group, STEP_DNS);
    assert_int_equal(move_users_region(group_service(group)), WEST);
}

/* The INTENT of a latch step that has been attempted, after a read that showed this fence. */
static enum core_error intend_latch_again(struct group *group, const char *fence) {
    struct command_step latch = {.step = group_execution(group)->step_count - 1,
                                 .before = {.used = true, .size_bytes = 4, .bytes = "west"},
                                 .after = {.used = true, .size_bytes = 4, .bytes = "east"}};
    (void)TEXT_COPY(latch.fence, fence);
    return group_step(group, COMMAND_INTENT, &latch);
}

TEST(test_only_the_fence_of_a_debt_allows_a_second_intent_at_the_latch, PLAY) {
    struct group *group = open_switched(WITH_LATCH);
    char of_latch[FENCE_SIZE];
    (void)send_latch(group);
    swap_health(group);
    play_assert_turns(group, TURN_UNDO, EAST);
    play_until_sent(group, STEP_DNS);
    (void)send_latch(group);
    const struct service *service = group_service(group);
    fence_format_void(of_latch, group->state->cluster, service->debts[service->debt_count - 1].eid);
    assert_int_equal(intend_latch_again(group, "prod/nocturnal/5.1/0"), CORE_PHASE);
    assert_int_equal(intend_latch_again(group, "prod/nocturnal/5.2/0"), CORE_PHASE);
    assert_int_equal(intend_latch_again(group, of_latch), CORE_OK);
    assert_int_equal(intend_latch_again(group, of_latch), CORE_PHASE);
}

TEST(test_a_read_of_a_debts_fence_at_the_latch_starts_the_step_over, PLAY) {
    struct group *group = open_switched(WITH_LATCH);
    struct target_reading reading = {.fence_present = true};
    char fence[FENCE_SIZE];
    const char *why;
    (void)send_latch(group);
    swap_health(group);
    play_assert_turns(group, TURN_UNDO, EAST);
    play_until_sent(group, STEP_DNS);
    uint32_t latch = send_latch(group).step;
    struct service *service = group_service(group);
    struct debt *debt = &service->debts[service->debt_count - 1];
    fence_format(fence, group->state->cluster, debt->eid);
    reading.fence = fence;
    assert_int_equal(step_after_read(group->state, 0, latch, &reading, &why), ACTION_INTEND);
    assert_false(step_has_lost_to_debt(group->state, 0, latch, "not a fence"));
    debt->of_latch = false;
    assert_int_equal(step_after_read(group->state, 0, latch, &reading, &why), ACTION_UNKNOWN);
    debt->of_latch = true;
    service->execution.phase = EXECUTION_CANCELLING;
    assert_false(step_has_lost_to_debt(group->state, 0, latch, fence));
}

TEST(test_users_stay_in_a_living_region_while_the_destination_is_down, PLAY) {
    struct group *group = open_switched(WITH_MORE_REGIONS);
    assert_false(move_keeps_users_in(group->state, 0, NORTH));
    play_vote(group, WEST, OPINION_DOWN);
    assert_true(move_keeps_users_in(group->state, 0, NORTH));
    assert_false(move_keeps_users_in(group->state, 0, EAST)); /* the east is dead */
    group_service(group)->execution.skipped_gates |= GATE_BIT(GATE_TARGET_HEALTHY);
    assert_false(move_keeps_users_in(group->state, 0, NORTH));
}

TEST(test_a_cold_standby_counts_as_dead_only_while_it_is_probed, PLAY) {
    struct group *group = play_open(WITH_COLD | WITH_MORE_REGIONS);
    play_failover(group);
    play_vote(group, WEST, OPINION_UP);
    play_until_sent(group, STEP_DNS);
    play_vote(group, WEST, OPINION_DOWN);
    struct service *service = group_service(group);
    service->back_ms[NORTH] = service->back_ms[EAST];
    service->down_ms[NORTH] = service->down_ms[EAST];
    assert_int_equal(standing_of(group->state, 0, NORTH), STANDING_DEAD);
    assert_true(move_keeps_users_in(group->state, 0, NORTH));
    assert_false(move_keeps_users_in(group->state, 0, EAST)); /* the move's origin is probed */
}
