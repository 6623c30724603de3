/* The facts that the rule for moves gets from committed state and from the leader's readings. */
#include "core/rule.h"
#include "play.h"

static const struct situation *read_facts(struct group *group) {
    static struct situation is;
    group->input.now_ms = group->now_ms;
    group->input.wall_ms = group->wall_ms;
    situation_read(group->state, &group->input, 0, &is);
    return &is;
}

TEST(test_the_rule_rests_when_it_has_nothing_to_judge_or_remember, PLAY) {
    struct group *group = play_open(0);
    assert_false(rule_is_needed(group->state, 0) || rule_needs_dns(group->state, 0));
    play_vote(group, EAST, OPINION_DOWN);
    assert_false(play_lead(group, 3));
    assert_true(rule_is_needed(group->state, 0) && rule_needs_dns(group->state, 0));
    play_failover(group);
    assert_true(rule_needs_dns(group->state, 0));
    play_assert_arrives(group, WEST);
    assert_false(rule_needs_dns(group->state, 0));
    assert_false(play_lead(group, 4 * CONFIRM_S));
    assert_false(rule_is_needed(group->state, 0));
}

TEST(test_who_may_choose_the_destination, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    assert_int_equal(read_facts(group)->move.mover, MOVER_NONE);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    assert_int_equal(read_facts(group)->move.mover, MOVER_ORDER);
    (void)play_begin_run(group);
    assert_int_equal(play_turn(group, EAST), CORE_OK);
    assert_int_equal(read_facts(group)->move.mover, MOVER_ORDER);
    play_on(group);
    play_order(group, EXECUTION_FAILOVER, WEST);
    assert_int_equal(read_facts(group)->move.mover, MOVER_PERSON);
    play_on(group);
    play_failover(group);
    assert_int_equal(read_facts(group)->move.mover, MOVER_NOCTUA);
    assert_false(read_facts(group)->move.needs_permission);
    assert_int_equal(group_override(group, OVERRIDE_VETO, "", 0), CORE_OK);
    assert_true(read_facts(group)->move.needs_permission);
}

TEST(test_the_steps_say_what_the_users_region_lacks, PLAY) {
    struct group *group = play_open(WITH_COPIES | WITH_RUNBOOK);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    const struct situation *is = read_facts(group);
    assert_false(is->move.has_all_copies || is->move.has_waited || is->is_deprived);
    play_until(group, STEP_BEFORE_SWITCH);
    is = read_facts(group);
    assert_true(is->move.has_all_copies && is->is_deprived && !is->move.has_promoted);
    const struct run *run = play_begin_run(group);
    is = read_facts(group);
    assert_true(is->move.has_promoted && is->move.is_runbook_active);
    play_program(group, run, RUN_STEP_FAILED);
    is = read_facts(group);
    assert_true(is->move.asks && is->move.has_failed && !is->move.is_runbook_active);
}

TEST(test_a_failed_promotion_is_noted_after_it_has_stopped_the_move, PLAY) {
    struct group *group = play_open(WITH_SET);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_PREFER);
    assert_int_equal(play_end(group, STEP_PREFER, STEP_REFUSED), CORE_OK);
    assert_int_equal(group_execution(group)->result, RESULT_STOPPED);
    assert_int_equal(read_facts(group)->stopped_at, WEST);
    group_rule(group, 0);
    assert_int_equal(read_facts(group)->stopped_at, NONE_INDEX);
}

TEST(test_a_primary_cannot_return_without_a_member, PLAY) {
    struct group *group = play_open(WITH_SET);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_SWITCH);
    assert_false(read_facts(group)->cannot_return);
    mongo_lose(play_facts(), E1, 25000);
    mongo_lose(play_facts(), E2, 25000);
    group_tell(group, play_facts());
    assert_true(read_facts(group)->cannot_return);
}

static void fall_behind(struct group *group, uint32_t member, uint32_t seconds) {
    struct mongo_optime *optime = &play_facts()->members[member].optime;
    optime->seconds -= seconds;
    optime->wall_ms -= UINT64_C(1000) * seconds;
    group_tell(group, play_facts());
}

TEST(test_a_set_is_behind_if_a_majority_write_needs_a_member_that_lags, PLAY) {
    struct group *group = play_open(WITH_SET);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    fall_behind(group, W1, 40);
    fall_behind(group, W2, 40);
    fall_behind(group, E2, 20);
    assert_false(read_facts(group)->is_set_behind);
    fall_behind(group, E2, 20);
    assert_true(read_facts(group)->is_set_behind);
    group_service(group)->execution.skipped_gates = GATE_BIT(GATE_REPLICATION_LAG);
    assert_false(read_facts(group)->is_set_behind);
}

/* The primary wouldn't step down for that member, and meanwhile no region would have the lease. */
TEST(test_a_region_that_answers_keeps_its_lease_while_the_candidate_is_far_behind, PLAY) {
    struct group *group = play_open(WITH_SET);
    group->state->spec.services[0].mongo.max_lag_ms = 120000;
    play_failover_for_errors(group);
    fall_behind(group, W1, 20);
    fall_behind(group, W2, 20);
    (void)play_lead(group, 2);
    assert_int_equal(lease_region(group->state, 0), EAST);
    assert_int_equal(group->state->moves[group->state->move_count - 1].cause, REASON_SET_BEHIND);
}

/* A deadline that counted from the last ruling would be too early by the length of `confirm`. */
TEST(test_a_new_leader_without_reports_begins_no_wait_in_the_past, PLAY) {
    struct group *group = play_open(WITH_COPIES);
    play_failover(group);
    group_service(group)->ruling.time_ms = group->wall_ms - 30000;
    assert_int_equal(group_tick(group), CORE_OK);
    memset(group->input.reports, 0, sizeof group->input.reports);
    assert_int_equal(read_facts(group)->now_ms, group->state->time_ms);

    /* Neither the leader's clock nor committed time is trusted alone. */
    group->wall_ms += 3600000;
    assert_int_equal(read_facts(group)->now_ms, group->state->time_ms);
    group->state->time_ms += 2 * 3600000;
    group->wall_ms -= 3600000;
    assert_int_equal(read_facts(group)->now_ms, group->wall_ms);
}

TEST(test_a_new_leader_without_reports_holds_nothing_against_the_destination, PLAY) {
    struct group *group = play_open(WITH_SET);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    group_second(group);
    assert_int_equal(group_leader(group, 3), CORE_OK);
    const struct situation *is = read_facts(group);
    assert_true(is->is_set_unread);
    assert_int_equal(is->regions[WEST].gate, REASON_NONE);
    assert_int_equal(is->now_ms, group_service(group)->ruling.time_ms);
}

TEST(test_an_armed_latch_stands_in_for_the_zones_only_towards_its_regions, PLAY) {
    struct group *group = play_open(WITH_LATCH | WITH_MORE_REGIONS);
    struct service_readings *readings = &group->input.readings[0];
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    readings->zones_fail = readings->zones_are_unread = true;
    const struct situation *is = read_facts(group);
    assert_true(is->is_dns_unread && !is->regions[WEST].can_get_users);
    group_service(group)->armed = true;
    is = read_facts(group);
    assert_true(!is->is_dns_unread && is->regions[WEST].can_get_users);
    assert_false(is->regions[NORTH].can_get_users);
    readings->latch_fails = true;
    assert_false(read_facts(group)->regions[WEST].can_get_users);
    *readings = (struct service_readings){.refused_regions = BIT(WEST)};
    is = read_facts(group);
    assert_true(!is->regions[WEST].can_get_users && is->regions[NORTH].can_get_users);
}

TEST(test_users_fall_back_home_when_the_latch_dies_with_its_region, PLAY) {
    struct group *group = play_open(WITH_LATCH | WITH_MORE_REGIONS);
    group_service(group)->armed = true;
    group->input.readings[0] = (struct service_readings){
        .zones_fail = true, .latch_fails = true, .refused_regions = UINT32_MAX};
    assert_false(read_facts(group)->regions[EAST].can_get_users);
    play_kill(group, WEST);
    const struct situation *is = read_facts(group);
    assert_true(is->regions[EAST].can_get_users && !is->regions[NORTH].can_get_users);
}

TEST(test_users_count_as_fallen_back_only_while_home_lives, PLAY) {
    struct group *group = play_open(WITH_LATCH | WITH_MORE_REGIONS);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_on(group);
    group_service(group)->armed = true;
    play_failover(group);
    play_until(group, STEP_DNS);
    play_kill(group, WEST);
    group->input.readings[0] = (struct service_readings){.zones_fail = true, .latch_fails = true};
    assert_int_equal(read_facts(group)->users, EAST);
    play_kill(group, EAST);
    assert_int_equal(read_facts(group)->users, WEST);
}

TEST(test_the_latch_moves_nobody_once_a_zone_has_accepted_a_change, PLAY) {
    struct group *group = play_open(WITH_LATCH);
    group_service(group)->armed = true;
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until_sent(group, STEP_DNS);
    assert_false(step_is_latch(play_step(group, STEP_DNS)));
    const struct command_step fields = {
        .step = play_place_of(group, STEP_DNS), .attempt = 1, .change_id = "C1"};
    assert_int_equal(group_step(group, COMMAND_ACCEPTED, &fields), CORE_OK);
    assert_false(group_service(group)->armed);
}

TEST(test_a_zone_that_takes_no_request_counts_as_down, PLAY) {
    struct group *group = play_open(0);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until_sent(group, STEP_DNS);
    for (uint32_t attempt = 2; attempt <= 3; attempt++) {
        const struct command_step again = {.step = play_place_of(group, STEP_DNS),
                                           .attempt = attempt};
        assert_int_equal(group_step(group, COMMAND_ATTEMPT, &again), CORE_OK);
    }
    assert_true(read_facts(group)->regions[WEST].can_get_users);
    assert_false(play_lead(group, 30));
    const struct situation *is = read_facts(group);
    assert_false(is->regions[WEST].can_get_users);
    assert_true(is->move.may_arrive_ms != 0 && is->users == EAST);
    group->input.readings[0].left_regions = 1u << EAST; /* one has taken effect after all */
    assert_int_equal(read_facts(group)->users, WEST);
}

TEST(test_the_share_of_errors_is_the_median_of_the_nodes, PLAY) {
    struct group *group = play_open(0);
    group->reports[0]->opinions[0][WEST].errors_percent = 90;
    group->reports[1]->opinions[0][WEST].errors_percent = 1;
    group->reports[2]->opinions[0][WEST].errors_percent = 20;
    assert_int_equal(read_facts(group)->regions[WEST].errors_percent, 20);
}

TEST(test_a_cold_standby_that_has_just_started_has_the_share_of_its_worst_node, PLAY) {
    struct group *group = play_open(WITH_COLD);
    play_failover(group);
    play_vote(group, WEST, OPINION_UP);
    group->reports[0]->opinions[0][WEST] =
        (struct report_opinion){.value = OPINION_DOWN, .errors_percent = 100};
    group->reports[1]->opinions[0][WEST] =
        (struct report_opinion){.value = OPINION_UP, .errors_percent = 14};
    group->reports[2]->opinions[0][WEST] = (struct report_opinion){.value = OPINION_UP};
    assert_int_equal(read_facts(group)->regions[WEST].errors_percent, 14);
    group->reports[0]->opinions[0][WEST] = (struct report_opinion){.value = OPINION_UP};
    assert_int_equal(read_facts(group)->regions[WEST].errors_percent, 14);
}

TEST(test_copies_are_ready_only_by_a_reading, PLAY) {
    struct group *group = play_open(WITH_COPIES);
    assert_false(read_facts(group)->regions[WEST].has_copies);
    group->input.readings[0].ready_regions = BIT(WEST);
    assert_true(read_facts(group)->regions[WEST].has_copies);
}

/* The east has errors, and a failover is cancelled before its step `scale` has sent anything. */
TEST(test_copies_that_were_never_asked_for_are_not_overdue, PLAY) {
    struct group *group = play_open(WITH_COPIES);
    play_failover_for_errors(group);
    assert_false(play_lead(group, 2));
    assert_int_not_equal(group_service(group)->ruling.regions[WEST].due_ms, 0);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    assert_false(play_lead(group, 2));
    assert_int_equal(group_service(group)->ruling.regions[WEST].due_ms, 0);
}

TEST(test_a_lapsed_takeover_is_not_judged_once_its_destination_has_left_the_spec, PLAY) {
    struct group *group = play_open(0);
    struct execution *execution = &group_service(group)->execution;
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    execution->phase = EXECUTION_ENDED;
    execution->turn = TURN_TAKEOVER;
    execution->result = RESULT_LAPSED;
    assert_true(read_facts(group)->move.has_lapsed);
    execution->to = NONE_INDEX;
    assert_int_equal(read_facts(group)->move.mover, MOVER_NONE);
}

TEST(test_a_cold_standby_is_starting_until_the_users_arrive, PLAY) {
    struct group *group = play_open(WITH_COLD);
    play_failover(group);
    play_vote(group, WEST, OPINION_UP);
    play_until(group, STEP_DNS);
    assert_int_equal(group_service(group)->active, WEST);
    assert_true(read_facts(group)->regions[WEST].is_cold);
    group_rule(group, 0);
    assert_int_equal(move_allowance(group_service(group)), ALLOW_ALL);
}

TEST(test_a_step_at_the_set_that_never_ends_counts_as_failed, PLAY) {
    struct group *group = play_open(WITH_SET);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until_sent(group, STEP_WRITE);
    assert_false(play_lead(group, 80));
    assert_true(play_lead(group, 15));
    assert_int_equal(group_execution(group)->turn, TURN_UNDO);
}

TEST(test_the_rule_learns_when_the_earlier_of_two_fruitless_cut_overs_ended, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK | WITH_MORE_REGIONS);
    play_failover(group);
    (void)play_begin_run(group);
    assert_int_equal(play_turn(group, NORTH), CORE_OK);
    uint64_t earlier_ms = group->state->time_ms;
    (void)play_begin_run(group);
    assert_false(play_lead(group, 3));
    assert_int_equal(play_turn(group, SOUTH), CORE_OK);
    assert_true(group->state->time_ms > earlier_ms);
    assert_int_equal(read_facts(group)->fruitless_ms, earlier_ms);
}

TEST(test_a_new_move_starts_from_the_active_region_although_users_are_behind, PLAY) {
    struct group *group = play_open(0);
    enum gate why_not[REGION_MAX];
    struct situation is;
    assert_int_equal(policy_choose_standby(group->state, &group->input, 0, why_not), WEST);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_DNS);
    assert_int_equal(group_service(group)->active, WEST);
    assert_int_equal(read_facts(group)->users, EAST);
    situation_read_without_move(group->state, &group->input, 0, &is);
    assert_int_equal(is.users, WEST);
    assert_int_equal(policy_choose_standby(group->state, &group->input, 0, why_not), EAST);
}
