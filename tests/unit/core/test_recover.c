/* RECOVER: what the new group keeps of a copy, and what it ends. */
#include "core/rule.h"
#include "core/recovery.h"
#include "play.h"

#define COPY_WALL_MS 12345

static struct command_recover on_n2(const struct group *group) {
    return (struct command_recover){group->state->incarnation + 7,
                                    {.id = 2, .name = "n2", .region = "us-west-2", .storage = {9}},
                                    COPY_WALL_MS,
                                    true,
                                    false};
}

static void recover(struct group *group) {
    struct command_recover command = on_n2(group);
    assert_int_equal(recovery_apply(group->state, &command, group->wall_ms), CORE_OK);
    group->index = group->state->applied_index;
    assert_int_equal(group_leader(group, 2), CORE_OK);
}

static void adopt(struct group *group, const char *region) {
    assert_int_equal(group_move(group, region, EXECUTION_ADOPT, 0), CORE_OK);
    group_carry_out(group);
    assert_true(group_service(group)->adopted);
}

TEST(test_the_spec_and_vetoes_stay_and_the_present_is_forgotten, PLAY) {
    struct group *group = play_open(0);
    const struct state *now = group->state;
    const struct service *service = group_service(group);
    uint64_t incarnation = now->incarnation;
    uint64_t epoch = service->epoch;
    uint64_t spec_index = now->spec_index;
    uint64_t move_count = now->move_count;
    assert_int_equal(group_override(group, OVERRIDE_VETO, "", 0), CORE_OK);
    play_vote(group, EAST, OPINION_DOWN);
    assert_false(play_lead(group, 5));
    assert_true(has_suspect(group));
    recover(group);

    assert_int_equal(now->incarnation, incarnation + 7);
    assert_int_equal(now->node_count, 1);
    assert_string_equal(now->nodes[0].region, "us-west-2");
    assert_int_equal(now->nodes[0].storage[0], 9);
    assert_int_equal(now->recovery.earlier_count, 1);
    assert_int_equal(now->recovery.earlier[0], incarnation);
    assert_int_equal(now->recovery.copy_wall_ms, COPY_WALL_MS);
    assert_true(now->halted && now->recovery.is_halting && now->recovery.from_backup);
    assert_true(group_saw(group, EVENT_RECOVERED));
    assert_int_equal(now->spec_index, spec_index);
    assert_int_equal(now->move_count, move_count);
    assert_non_null(state_override(now, OVERRIDE_VETO, "nocturnal", NULL));
    assert_in_range(service->epoch, epoch + RECOVER_EPOCHS, INT32_MAX);
    assert_in_range(now->epoch_floor, RECOVER_EPOCHS, service->epoch);
    assert_false(service->adopted || has_suspect(group));
    assert_int_equal(service->opinions[EAST][0].value, OPINION_UNKNOWN);
    assert_string_equal(service->before.active, "us-east-1");
    assert_string_equal(service->before.other, "");
    assert_int_equal(service->before.epoch, epoch);
    assert_false(service->before.was_half_moved || service->before.was_released);
}

TEST(test_no_region_has_the_lease_until_the_old_one_has_run_out, PLAY) {
    struct group *group = play_open(0);
    recover(group);
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_ADOPT, 0), CORE_OK);
    assert_true(play_step(group, STEP_SWITCH)->needs >> play_place_of(group, STEP_LEASE) & 1);
    play_until(group, STEP_SWITCH);
    assert_int_equal(lease_region(group->state, 0), NONE_INDEX);
    group_carry_out(group);
    assert_int_equal(lease_region(group->state, 0), EAST);
    assert_false(lease_must_run_out(group->state, 0, EAST));
    assert_string_equal(group_service(group)->before.active, "");
}

TEST(test_a_request_in_flight_becomes_a_debt_of_the_old_incarnation, PLAY) {
    struct group *group = play_open(WITH_COPIES);
    const struct service *service = group_service(group);
    char eid[EID_SIZE];
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_until_sent(group, STEP_DNS);
    step_eid(group->state, 0, play_place_of(group, STEP_DNS), eid);
    recover(group);
    assert_int_equal(service->debt_count, 1);
    assert_string_equal(service->debts[0].eid, eid);
    assert_int_equal(service->execution.result, RESULT_HALF_MOVED);
    assert_int_equal(blobs_used(group->state), 0);
    assert_string_equal(service->before.active, "us-west-2");
    assert_string_equal(service->before.other, "us-east-1");
    assert_true(service->before.was_half_moved);
    adopt(group, "us-west-2");
    assert_int_equal(service->debt_count, 0);
    assert_false(service->half_moved);
}

TEST(test_a_persons_repair_leaves_a_debt_too_while_there_is_room, PLAY) {
    for (uint32_t debts = DEBT_MAX - 1; debts <= DEBT_MAX; debts++) {
        struct group *group = play_open(0);
        assert_int_equal(group_move(group, "us-east-1", EXECUTION_REPAIR, 0), CORE_OK);
        play_until_sent(group, STEP_DNS);
        group_service(group)->debt_count = debts;
        group_service(group)->half_moved = true;
        recover(group);
        assert_int_equal(group_service(group)->debt_count, DEBT_MAX);
        assert_int_equal(play_step(group, STEP_DNS)->phase,
                         debts < DEBT_MAX ? STEP_RELEASED : STEP_UNKNOWN);
        assert_true(group_service(group)->before.was_half_moved);
        assert_string_equal(group_service(group)->before.other, "");
    }
}

TEST(test_a_move_that_has_not_begun_lapses, PLAY) {
    struct group *group = play_open(0);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    recover(group);
    assert_int_equal(group_execution(group)->result, RESULT_LAPSED);
    assert_false(group_service(group)->before.was_half_moved);
}

TEST(test_a_running_program_is_never_started_again, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    const struct run *run = play_begin_run(group);
    assert_int_equal(play_run_step(group, run, RUN_STEP_STARTED), CORE_OK);
    recover(group);
    assert_int_equal(run->phase, RUN_STOPPED);
    assert_int_equal(run->steps[0].phase, RUN_STEP_UNKNOWN);
    assert_true(run_gave_way(run));
    assert_false(execution_is_open(group_execution(group)));
    assert_string_equal(group_service(group)->before.other, "us-west-2");
    assert_int_equal(group_service(group)->program.run, 0);
}

TEST(test_no_run_is_due_that_the_lost_group_may_have_begun, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    struct runbook_record *record = &group_service(group)->records[0];
    record->slot_ms = 60000;
    record->moved_wall_ms = group->wall_ms;
    assert_true(schedule_counts(group->state, record, 120000));
    recover(group);
    assert_false(schedule_counts(group->state, record, 120000));
    assert_int_equal(record->moved_wall_ms, 0);
}

TEST(test_repeated_recoveries_remember_the_newest_incarnations, PLAY) {
    struct group *group = play_open(0);
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_RELEASE, 0), CORE_OK);
    group_carry_out(group);
    for (uint32_t i = 0; i < EARLIER_INCARNATION_MAX + 2; i++) {
        recover(group);
    }
    assert_int_equal(group->state->recovery.earlier_count, EARLIER_INCARNATION_MAX);
    for (uint64_t i = 0; i < EARLIER_INCARNATION_MAX; i++) {
        assert_int_equal(group->state->recovery.earlier[i],
                         group->state->incarnation - 7 * (i + 1));
    }
    assert_string_equal(group_service(group)->before.active, "us-east-1");
    assert_true(group_service(group)->before.was_released);
}

TEST(test_the_halt_names_its_latest_reason, PLAY) {
    struct group *group = play_open(0);
    assert_int_equal(group_do(group, group_new(COMMAND_HALT)), CORE_OK);
    recover(group);
    assert_true(group->state->recovery.is_halting);
    assert_int_equal(group_do(group, group_new(COMMAND_HALT)), CORE_OK);
    assert_false(group->state->recovery.is_halting);
    recover(group);
    assert_int_equal(group_do(group, group_new(COMMAND_RESUME_AUTOMATION)), CORE_OK);
    assert_false(group->state->halted || group->state->recovery.is_halting);
}

TEST(test_a_copy_of_an_older_level_is_raised_first, ADOPTED) {
    struct group *group = *state;
    struct command *command = group_new(COMMAND_RECOVER);
    group->state->feature_level = 1;
    command->recover = on_n2(group);
    assert_int_equal(group_do(group, command), CORE_NOT_SUPPORTED);
    recover(group);
    assert_int_equal(group->state->feature_level, FEATURE_LEVEL_OF_PRODUCT);
}

TEST(test_the_rule_judges_no_move_of_the_lost_group, PLAY) {
    static const struct policy_input input;
    static struct situation situation;
    struct group *group = play_open(0);
    play_vote(group, EAST, OPINION_DOWN);
    assert_true(play_lead(group, 2 * CONFIRM_S));
    group_service(group)->execution.turn = TURN_TAKEOVER; /* which the recovery lets lapse */
    recover(group);
    situation_read(group->state, &input, 0, &situation);
    assert_int_equal(situation.users, EAST);
    assert_int_equal(situation.move.mover, MOVER_NONE);
}

TEST(test_bad_fields_are_refused, PLAY) {
    struct group *group = play_open(0);
    struct command_recover bad[] = {on_n2(group), on_n2(group), on_n2(group), on_n2(group)};
    bad[0].incarnation = group->state->incarnation;
    bad[1].incarnation = TIME_MAX_MS + 1;
    bad[2].node.id = 0;
    bad[3].node.name[0] = '\0';
    for (size_t i = 0; i < ARRAY_LENGTH(bad); i++) {
        assert_int_equal(recovery_apply(group->state, &bad[i], 1), CORE_MALFORMED);
    }
    assert_true(group_service(group)->adopted);
}

TEST(test_the_incarnation_rises_whatever_the_clock_says) {
    assert_int_equal(recovery_choose_incarnation(5000, 9000, 0), 9001);
    assert_int_equal(recovery_choose_incarnation(5000, 1, 0), 5001);
    assert_int_equal(recovery_choose_incarnation(5000, 1, 1999), 6000);
}

static void remove_last_node(struct group *group) {
    const struct state *state = group->state;
    struct command *command = group_new(COMMAND_NODES);
    struct command_nodes *nodes = &command->nodes;
    memcpy(nodes->cluster, state->cluster, sizeof nodes->cluster);
    nodes->incarnation = state->incarnation;
    nodes->nodes_index = state->nodes_index;
    nodes->count = state->node_count - 1;
    for (uint32_t n = 0; n < nodes->count; n++) {
        nodes->nodes[n].id = state->nodes[n].id;
        memcpy(nodes->nodes[n].name, state->nodes[n].name, NAME_SIZE);
        memcpy(nodes->nodes[n].region, state->nodes[n].region, NAME_SIZE);
        memcpy(nodes->nodes[n].storage, state->nodes[n].storage, sizeof state->nodes[n].storage);
    }
    assert_int_equal(group_do(group, command), CORE_OK);
}

TEST(test_removed_nodes_are_remembered_until_a_recovery, PLAY) {
    struct group *group = play_open(0);
    struct state *now = group->state;
    uint64_t second = now->nodes[1].id, third = now->nodes[2].id;
    remove_last_node(group);
    remove_last_node(group);
    assert_true(state_has_removed(now, second) && state_has_removed(now, third));
    assert_false(state_has_removed(now, now->nodes[0].id));
    recover(group);
    assert_false(state_has_removed(now, second));
}
