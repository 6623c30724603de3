/* The standings of regions, the question that each step of a move asks, and the lease of a region
 * that a move is about to leave. */
#include "core/capacity.h"
#include "plan_rules.h"
#include "play.h"

#define STANDING_COUNT (STANDING_DEAD + 1)

static enum standing standing(const struct group *group, uint32_t region) {
    return standing_of(group->state, 0, region);
}

static enum move_hold hold(const struct group *group, enum step_kind kind) {
    return move_hold_of(group->state, 0, kind);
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
            play_until(group, STEP_LEASE);
        }
        assert_int_equal(standing(group, WEST), answers ? STANDING_WELL : STANDING_DEAD);
    }
}

/* --- the question --- */

/* Without a TICK, which might end the move. */
static void set_standing(struct group *group, uint32_t region, enum standing wanted) {
    struct service *service = group_service(group);
    group->errors[region] = wanted == STANDING_SICK ? ERRORS_MANY : ERRORS_FEW;
    play_vote(group, region, standing_is_alive(wanted) ? OPINION_UP : OPINION_DOWN);
    if (standing_is_alive(wanted)) {
        service->back_ms[region] = wanted == STANDING_RETURNED ? group->wall_ms : 0;
    }
    service->down_ms[region] = wanted == STANDING_DEAD ? DOWN_FOR_LONG : 0;
    assert_int_equal(standing(group, region), wanted);
}

/* A row for each standing of the destination, and a column for each standing of the origin: well,
 * sick, returned, failing, dead. A dot lets the step go ahead; a letter names the hold. */
struct answers {
    const char *rows[STANDING_COUNT];
};

static const struct answers always = {{".....", ".....", ".....", ".....", "....."}};
static const struct answers data = {{".....", ".....", ".....", "DDDD.", "DDDD."}};
static const struct answers first_automatic = {{".....", "SSS..", ".....", "DDDD.", "DDDD."}};
static const struct answers runbook_automatic = {{".....", ".....", "RRRRR", "DDDD.", "DDDD."}};
static const struct answers runbook_first = {{".....", "SSS..", "RRRRR", "DDDD.", "DDDD."}};
static const struct answers switch_by_person = {{".....", ".....", ".....", "DDDDD", "DDDDD"}};
static const struct answers switch_automatic = {{".....", ".....", "RRRRR", "DDDDD", "DDDDD"}};
static const struct answers switch_first = {{".....", "SSS..", "RRRRR", "DDDDD", "DDDDD"}};
static const struct answers records = {{".....", ".....", ".....", "DDDD.", "DDDD."}};

static void check_cell(struct group *group, const struct command *command, char wanted) {
    static const char letters[] = {[HOLD_NONE] = '.',
                                   [HOLD_PREPARING] = 'P',
                                   [HOLD_SICK] = 'S',
                                   [HOLD_RETURNED] = 'R',
                                   [HOLD_DOWN] = 'D'};
    const struct step *step = &group_execution(group)->steps[command->step.step];
    char answer = letters[hold(group, step->kind)];
    if (answer != wanted) {
        fail_msg("%s, destination %d, origin %d: '%c', not '%c'", step->name, standing(group, WEST),
                 standing(group, EAST), answer, wanted);
    }
    struct command *next = group_next_step(group, 0);
    assert_int_equal(next != NULL && next->step.step == command->step.step, wanted == '.');
    free(next);
    if (wanted != '.') {
        assert_int_equal(group_step(group, command->kind, &command->step), CORE_GATE);
    }
}

/* Tries the next command of that step in every cell, and then applies it between well regions. */
static void check_table(struct group *group, enum step_kind kind, const struct answers *answers) {
    play_until(group, kind);
    struct command *command = group_next_step(group, 0);
    for (uint32_t to = 0; to < STANDING_COUNT; to++) {
        for (uint32_t from = 0; from < STANDING_COUNT; from++) {
            set_standing(group, WEST, (enum standing)to);
            set_standing(group, EAST, (enum standing)from);
            check_cell(group, command, answers->rows[to][from]);
        }
    }
    set_standing(group, WEST, STANDING_WELL);
    set_standing(group, EAST, STANDING_WELL);
    assert_int_equal(group_do(group, command), CORE_OK);
}

static void check_records(struct group *group) {
    check_table(group, STEP_DNS, &records); /* INTENT */
    check_table(group, STEP_DNS, &records); /* ATTEMPT */
    play_on(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
}

TEST(test_the_table_of_a_move_by_a_person, PLAY) {
    static const enum execution_kind kinds[] = {EXECUTION_SWITCHOVER, EXECUTION_FAILOVER};
    for (size_t i = 0; i < ARRAY_LENGTH(kinds); i++) {
        struct group *group = play_open(WITH_COPIES | WITH_SET | WITH_RUNBOOK);
        play_order(group, kinds[i], WEST);
        check_table(group, STEP_SCALE, &always);
        check_table(group, STEP_CAPACITY, &always);
        check_table(group, STEP_LEASE, &data);
        check_table(group, STEP_PREFER, &data);
        check_table(group, STEP_PROMOTE, &data);
        check_table(group, STEP_WRITE, &always);
        check_table(group, STEP_BEFORE_SWITCH, &data);
        check_table(group, STEP_SWITCH, &switch_by_person);
        check_records(group);
    }
}

TEST(test_the_table_of_an_automatic_move, PLAY) {
    static void (*const decide[])(struct group *) = {play_failover, play_failover_for_errors};
    for (size_t i = 0; i < ARRAY_LENGTH(decide); i++) {
        struct group *group = play_open(WITH_COPIES | WITH_SET | WITH_RUNBOOK);
        decide[i](group);
        group->is_better[WEST] = false;
        check_table(group, STEP_CAPACITY, &always);
        check_table(group, STEP_LEASE, &first_automatic);
        check_table(group, STEP_PREFER, &first_automatic);
        check_table(group, STEP_PROMOTE, &data); /* from here on, errors hold no step */
        check_table(group, STEP_WRITE, &always);
        check_table(group, STEP_BEFORE_SWITCH, &runbook_automatic);
        check_table(group, STEP_SWITCH, &switch_automatic);
        check_records(group);
    }
}

TEST(test_the_table_of_an_automatic_move_that_has_promoted_nothing, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    play_failover(group);
    check_table(group, STEP_BEFORE_SWITCH, &runbook_first);
    group = play_open(0);
    play_failover(group);
    check_table(group, STEP_SWITCH, &switch_first);
    check_records(group);
}

TEST(test_a_person_who_skips_target_healthy_is_never_held, PLAY) {
    static const enum step_kind kinds[] = {
        STEP_LEASE, STEP_PREFER, STEP_PROMOTE, STEP_BEFORE_SWITCH, STEP_SWITCH, STEP_DNS, STEP_DNS};
    struct group *group = play_open(WITH_SET | WITH_RUNBOOK);
    assert_int_equal(
        group_move(group, "us-west-2", EXECUTION_SWITCHOVER, GATE_BIT(GATE_TARGET_HEALTHY)),
        CORE_OK);
    for (size_t i = 0; i < ARRAY_LENGTH(kinds); i++) {
        check_table(group, kinds[i], &always);
    }
}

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

TEST(test_a_sick_destination_is_taken_if_the_origin_is_clearly_sicker, PLAY) {
    struct group *group = play_open(0);
    play_failover_for_errors(group);
    play_errors(group, WEST, ERRORS_MANY, false);
    assert_int_equal(hold(group, STEP_SWITCH), HOLD_SICK);
    play_errors(group, WEST, ERRORS_MANY, true);
    assert_int_equal(hold(group, STEP_SWITCH), HOLD_NONE);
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
    check_table(group, STEP_FORCE, &data);
}

TEST(test_the_latch_waits_as_the_records_do, PLAY) {
    struct group *group = play_open(WITH_LATCH);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until(group, STEP_DNS);
    play_vote(group, WEST, OPINION_DOWN);
    assert_null(group_next_step(group, 0));
    play_vote(group, WEST, OPINION_UP);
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

TEST(test_a_silent_cold_standby_gets_users_only_from_a_dead_origin, PLAY) {
    struct group *group = play_open(WITH_COLD);
    play_failover(group);
    assert_int_equal(play_start(group, STEP_LEASE), CORE_OK);
    play_until(group, STEP_SWITCH);
    for (uint32_t from = 0; from < STANDING_COUNT; from++) {
        set_standing(group, EAST, (enum standing)from);
        assert_int_equal(hold(group, STEP_SWITCH), from == STANDING_DEAD ? HOLD_NONE : HOLD_DOWN);
    }
    play_on(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
}

TEST(test_a_cold_standby_that_has_answered_is_held_while_it_is_failing, PLAY) {
    struct group *group = play_open(WITH_COLD);
    play_failover(group);
    play_vote(group, WEST, OPINION_UP);
    play_until(group, STEP_SWITCH);
    play_vote(group, WEST, OPINION_DOWN);
    assert_int_equal(hold(group, STEP_SWITCH), HOLD_DOWN);
    play_wait(group, CONFIRM_S);
    assert_int_equal(hold(group, STEP_SWITCH), HOLD_NONE);
}

TEST(test_a_switchover_never_switches_to_a_dead_cold_standby, PLAY) {
    struct group *group = play_open(WITH_COLD | WITH_RUNBOOK);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_vote(group, WEST, OPINION_UP);
    play_until(group, STEP_SWITCH);
    play_vote(group, EAST, OPINION_DOWN);
    play_kill(group, WEST);
    assert_int_equal(play_start(group, STEP_SWITCH), CORE_GATE);
}

TEST(test_a_failover_by_a_person_cuts_over_while_the_cold_standby_starts, PLAY) {
    struct group *group = play_open(WITH_COLD | WITH_RUNBOOK);
    play_order(group, EXECUTION_FAILOVER, WEST);
    assert_int_equal(lease_region(group->state, 0), NONE_INDEX);
    assert_int_equal(play_start(group, STEP_LEASE), CORE_OK);
    assert_int_equal(play_end(group, STEP_LEASE, STEP_DONE), CORE_OK);
    assert_int_equal(play_start(group, STEP_BEFORE_SWITCH), CORE_OK);
    play_on(group);
    assert_int_equal(hold(group, STEP_SWITCH), HOLD_DOWN);
    assert_int_equal(group_service(group)->active, EAST);
}

/* --- the lease while a move prepares --- */

static void assert_lease_ends_with_the_cut_over(struct group *group) {
    uint64_t epoch = group_service(group)->epoch;
    assert_int_not_equal(play_start(group, STEP_LEASE), CORE_OK);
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
    assert_int_equal(hold(group, STEP_LEASE), HOLD_PREPARING);
    assert_lease_ends_with_the_cut_over(group);
}

TEST(test_a_dead_origin_loses_its_lease_with_the_decision, PLAY) {
    struct group *group = play_open(WITH_COPIES);
    play_failover(group);
    assert_int_equal(lease_region(group->state, 0), NONE_INDEX);
    assert_int_equal(play_start(group, STEP_LEASE), CORE_OK);
}

TEST(test_the_stages_run_side_by_side_once_a_sick_origin_is_dead, PLAY) {
    struct group *group = play_open(WITH_COPIES | WITH_RUNBOOK);
    play_failover_for_errors(group);
    play_vote(group, EAST, OPINION_DOWN);
    assert_int_equal(play_start(group, STEP_LEASE), CORE_GATE);
    play_wait(group, CONFIRM_S);
    assert_int_equal(play_start(group, STEP_LEASE), CORE_OK);
    assert_int_equal(lease_region(group->state, 0), NONE_INDEX);
    play_vote(group, EAST, OPINION_UP); /* the cut-over has begun, and doesn't wait again */
    assert_int_equal(hold(group, STEP_BEFORE_SWITCH), HOLD_NONE);
}

/* --- moves that were opened below feature level 4 --- */

static void reach_level_4(struct group *group) {
    group->supports = 4;
    group_reach_level(group, 4);
}

static struct group *open_at_level_3(uint32_t features) {
    struct group *group = play_open(features);
    group->state->feature_level = group->supports = 3;
    return group;
}

TEST(test_below_level_4_no_region_is_dead, PLAY) {
    struct group *group = open_at_level_3(0);
    play_kill(group, WEST);
    assert_int_equal(group_service(group)->down_ms[WEST], 0);
    assert_int_equal(standing(group, WEST), STANDING_FAILING);
    reach_level_4(group);
    assert_false(play_lead(group, CONFIRM_S + 5));
    assert_int_equal(standing(group, WEST), STANDING_DEAD);
}

TEST(test_an_old_switchover_goes_on_to_a_dead_region, PLAY) {
    struct group *group = open_at_level_3(WITH_RUNBOOK);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    const struct run *run = play_begin_run(group);
    reach_level_4(group);
    play_kill(group, WEST);
    assert_false(play_lead(group, 5));
    assert_int_equal(group_override(group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    play_finish_run(group, run);
    play_lift(group, OVERRIDE_PAUSE, "");
    play_on(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
    assert_int_equal(group_service(group)->writable, 0);
}

TEST(test_an_old_failover_holds_only_its_switch_and_is_withdrawn, PLAY) {
    struct group *group = open_at_level_3(WITH_COPIES);
    play_failover(group);
    reach_level_4(group);
    play_vote(group, WEST, OPINION_DOWN);
    play_vote(group, EAST, OPINION_UP);
    assert_int_equal(play_start(group, STEP_LEASE), CORE_OK);
    play_on(group);
    assert_int_equal(hold(group, STEP_SWITCH), HOLD_DOWN);
    play_vote(group, WEST, OPINION_UP);
    assert_int_equal(hold(group, STEP_SWITCH), HOLD_RETURNED);
    play_kill(group, WEST);
    assert_int_equal(group_execution(group)->result, RESULT_CANCELLED);
    assert_int_equal(service_recent_moves(group->state, 0), 0);
}

TEST(test_an_old_failover_for_errors_takes_the_lease_at_once, PLAY) {
    struct group *group = open_at_level_3(WITH_COPIES);
    play_failover_for_errors(group);
    reach_level_4(group);
    assert_int_equal(lease_region(group->state, 0), NONE_INDEX);
    play_errors(group, WEST, ERRORS_MANY, false);
    assert_int_equal(hold(group, STEP_LEASE), HOLD_NONE);
    assert_int_equal(hold(group, STEP_SWITCH), HOLD_SICK);
    play_errors(group, WEST, ERRORS_MANY, true);
    play_until(group, STEP_DNS);
    play_kill(group, WEST);
    assert_false(play_lead(group, 2 * CONFIRM_S)); /* it doesn't give way */
    play_on(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
    assert_int_equal(service_recent_moves(group->state, 0), 1);
    assert_int_equal(service_last_move_ms(group->state, 0), group->state->time_ms);
}

TEST(test_an_old_failover_that_has_promoted_goes_on_to_a_sick_region, PLAY) {
    struct group *group = open_at_level_3(WITH_RUNBOOK);
    play_failover_for_errors(group);
    play_until(group, STEP_SWITCH);
    play_errors(group, WEST, ERRORS_MANY, false);
    assert_int_equal(play_start(group, STEP_SWITCH), CORE_OK);
    assert_int_equal(hold(group, STEP_SWITCH), HOLD_NONE);
    assert_int_equal(service_recent_moves(group->state, 0), 1);
}

TEST(test_an_old_failover_leaves_no_living_region_for_a_silent_cold_standby, PLAY) {
    struct group *group = open_at_level_3(WITH_COLD);
    play_failover(group);
    play_vote(group, WEST, OPINION_DOWN);
    play_until(group, STEP_SWITCH);
    play_vote(group, EAST, OPINION_UP);
    assert_int_equal(play_start(group, STEP_SWITCH), CORE_GATE);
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

/* These are the frozen rules of level4_moves.c. test_rulings.c and test_rule.c have today's. */
int main(void) {
    group_use_level(4);
    return test_run_all(NULL, NULL);
}
