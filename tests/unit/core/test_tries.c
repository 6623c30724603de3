/* Tries of a standby: when one may begin, its result, what interrupts it, and its lowering. */
#include "core/capacity.h"
#include "core/errors.h"
#include "core/tries.h"
#include "play.h"

static struct spec_capacity *app_of(const struct group *group) {
    return &group->state->spec.services[0].capacity[0];
}

/* The west is cold. The runbook "weekly" tries it, and then runs a program. */
static struct group *open_cold(void) {
    struct group *group = play_open(WITH_COLD);
    struct spec *spec = play_spec(group);
    struct spec_service *service = &spec->services[0];
    service->runbooks[service->runbook_count++] =
        (struct spec_runbook){.name = "weekly",
                              .step_count = 2,
                              .steps = {{.kind = RUN_TRY, .text = TRY_ANY_STANDBY},
                                        {.kind = RUN_PROGRAM, .text = "smoke.sh"}}};
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_false(play_lead(group, 2));
    return group;
}

static enum core_error try_west(struct group *group) {
    return group_move(group, "us-west-2", EXECUTION_TRY, 0);
}

static struct group *open_try(void) {
    struct group *group = open_cold();
    assert_int_equal(try_west(group), CORE_OK);
    return group;
}

static void pass_try(struct group *group) {
    play_wait(group, 40);
    play_vote(group, WEST, OPINION_UP);
    group_carry_out(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
}

static void fail_try(struct group *group) {
    play_until_sent(group, STEP_SCALE);
    assert_int_equal(play_start(group, STEP_CAPACITY), CORE_OK);
    assert_int_equal(play_end(group, STEP_CAPACITY, STEP_REFUSED), CORE_OK);
    assert_int_equal(group_execution(group)->result, RESULT_STOPPED);
}

static bool is_owed(struct group *group) {
    return group_service(group)->lowering.region[0] != '\0';
}

static void assert_lowering_opens(struct group *group) {
    assert_true(play_lead(group, 2));
    assert_int_equal(group_execution(group)->kind, EXECUTION_STANDBY);
    assert_int_equal(group_execution(group)->to, WEST);
}

static void lower(struct group *group) {
    assert_lowering_opens(group);
    group_carry_out(group);
    assert_false(is_owed(group));
}

static const struct try_record *result_of(const struct group *group) {
    return tries_find_record(group->state, 0, WEST);
}

/* --- results --- */

TEST(test_a_try_passes_and_is_lowered_while_the_east_keeps_its_lease, PLAY) {
    struct group *group = open_try();
    uint64_t move_count = group->state->move_count;
    assert_int_equal(lease_region(group->state, 0), EAST);
    assert_int_equal(capacity_probed_regions(group->state, 0), 0);
    assert_false(play_lead(group, 2));
    pass_try(group);
    assert_false(result_of(group)->has_failed);
    assert_in_range(tries_start_ms(group->state, 0, WEST), 40000, 45000);
    assert_null(tries_find_record(group->state, 0, EAST));
    lower(group);
    assert_int_equal(group_service(group)->active, EAST);
    assert_int_equal(lease_region(group->state, 0), EAST);
    assert_int_equal(group->state->move_count, move_count);
    assert_false(play_lead(group, 60));
}

TEST(test_a_try_passes_only_if_the_checks_pass, PLAY) {
    struct group *group = open_try();
    while (play_step(group, STEP_SCALE)->phase != STEP_DONE) {
        assert_int_equal(group_do(group, group_next_step(group, 0)), CORE_OK);
    }
    assert_int_equal(capacity_probed_regions(group->state, 0), BIT(WEST));
    assert_string_equal(capacity_objection(group->state, 0), CAPACITY_TRY_FAILS);
    play_vote(group, WEST, OPINION_UP);
    assert_null(capacity_objection(group->state, 0));
}

TEST(test_a_failed_try_stays_in_the_history_until_another_replaces_its_result, PLAY) {
    struct group *group = open_try();
    uint64_t move_count = group->state->move_count;
    fail_try(group);
    assert_true(result_of(group)->has_failed);
    assert_int_equal(tries_start_ms(group->state, 0, WEST), 0);
    assert_int_equal(group->state->move_count, move_count + 1);
    lower(group);
    assert_int_equal(try_west(group), CORE_OK);
    pass_try(group);
    assert_false(result_of(group)->has_failed);
    assert_int_equal(group_service(group)->try_count, 1);
}

TEST(test_a_failed_try_blocks_no_failover_and_that_move_replaces_the_result, PLAY) {
    struct group *group = open_try();
    fail_try(group);
    play_failover(group);
    play_vote(group, WEST, OPINION_UP);
    play_assert_arrives(group, WEST);
    assert_true(result_of(group)->is_of_move && !result_of(group)->has_failed);
    assert_false(is_owed(group));
}

TEST(test_the_measured_time_counts_only_for_a_similar_start, PLAY) {
    struct group *group = open_try();
    pass_try(group);
    group_service(group)->peaks[0] = 2 * result_of(group)->copies;
    assert_int_equal(tries_start_ms(group->state, 0, WEST), 0);
    group_service(group)->peaks[0] = result_of(group)->copies;
    struct spec_capacity *worker = spec_add_capacity(&group->state->spec, "worker");
    worker->tried = TRIED_NEVER;
    assert_int_equal(tries_start_ms(group->state, 0, WEST), 0);
    worker->standby = 1;
    assert_int_not_equal(tries_start_ms(group->state, 0, WEST), 0);

    group = open_cold();
    app_of(group)->standby = 1;
    assert_int_equal(try_west(group), CORE_OK);
    pass_try(group);
    assert_int_equal(tries_start_ms(group->state, 0, WEST), 0); /* no copy had to start */
}

/* --- when a try may begin --- */

TEST(test_a_try_needs_a_size_to_return_to, PLAY) {
    struct group *group = open_cold();
    struct plan plan;
    assert_int_equal(group_move(group, "us-east-1", EXECUTION_TRY, 0), CORE_NO_REGION);
    struct spec_capacity *worker = spec_add_capacity(&group->state->spec, "worker");
    assert_int_equal(policy_plan(group->state, 0, EXECUTION_TRY, WEST, 0, NULL, &plan), CORE_PLAN);
    worker->tried = TRIED_NEVER;
    assert_int_equal(policy_plan(group->state, 0, EXECUTION_TRY, WEST, 0, NULL, &plan), CORE_OK);
    assert_int_equal(plan.count, 2);
}

static void assert_refused(struct group *group, const char *why) {
    assert_non_null(strstr(tries_obstacle(group->state, 0, WEST), why));
    assert_int_equal(try_west(group), CORE_GATE);
}

TEST(test_a_try_needs_a_service_at_rest, PLAY) {
    struct group *group = open_cold();
    play_vote(group, EAST, OPINION_DOWN);
    assert_refused(group, "isn't well");
    group = open_cold();
    play_errors(group, EAST, ERRORS_MANY, false);
    assert_refused(group, "isn't well");
    group = open_cold();
    assert_int_equal(group_override(group, OVERRIDE_MAINTENANCE, "us-east-1", 0), CORE_OK);
    assert_refused(group, "maintenance");
    group = open_cold();
    group_service(group)->raised_early = BIT(WEST);
    assert_refused(group, "still raised");
    group = open_cold();
    group_service(group)->half_moved = true;
    assert_refused(group, "has stopped");
    group = open_cold();
    group_service(group)->execution.kind = EXECUTION_REPAIR;
    group_service(group)->execution.result = RESULT_STOPPED;
    assert_refused(group, "has stopped");
    group = open_try();
    pass_try(group);
    assert_refused(group, "hasn't been lowered");
}

/* --- interruptions --- */

static void assert_interrupted(struct group *group) {
    assert_false(execution_is_open(group_execution(group)));
    assert_null(result_of(group));
    assert_true(is_owed(group));
}

TEST(test_trouble_in_the_active_region_ends_a_try_and_delays_its_lowering, PLAY) {
    struct group *group = open_try();
    play_errors(group, EAST, ERRORS_MANY, false);
    assert_interrupted(group);
    assert_non_null(tries_lowering_obstacle(group->state, 0));

    group = open_try();
    play_vote(group, EAST, OPINION_DOWN);
    assert_false(play_lead(group, 5));
    assert_true(group_service(group)->suspect.open);
    assert_interrupted(group);
    play_vote(group, EAST, OPINION_UP);
    assert_true(play_lead(group, 2 * CONFIRM_S));
    assert_int_equal(group_execution(group)->kind, EXECUTION_STANDBY);
}

TEST(test_a_cancelled_try_is_lowered, PLAY) {
    struct group *group = open_try();
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    assert_interrupted(group);
    lower(group);
}

TEST(test_a_switchover_replaces_a_try_and_cancels_its_lowering, PLAY) {
    struct group *group = open_try();
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    assert_true(is_owed(group));
    assert_null(result_of(group));
    play_vote(group, WEST, OPINION_UP);
    assert_false(play_lead(group, CONFIRM_S + 2));
    play_assert_arrives(group, WEST);
    assert_false(is_owed(group));
}

TEST(test_a_move_that_replaces_a_try_knows_that_no_zone_was_touched, PLAY) {
    struct group *group = open_try();
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    assert_true(group_execution(group)->has_untouched_zones);
}

/* Its last messages are still to be sent, and DNS caches may still lead to the standby. */
TEST(test_a_lowering_does_not_follow_a_move_at_once, PLAY) {
    struct group *group = open_try();
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    assert_false(play_lead(group, 290));
    assert_true(play_lead(group, 30));
}

TEST(test_a_suspicion_ends_a_lowering_which_stays_owed, PLAY) {
    struct group *group = open_try();
    pass_try(group);
    assert_lowering_opens(group);
    play_vote(group, EAST, OPINION_DOWN);
    assert_false(play_lead(group, 5));
    assert_false(execution_is_open(group_execution(group)));
    assert_true(is_owed(group));
}

TEST(test_another_service_that_moves_there_ends_a_try, PLAY) {
    struct group *group = open_cold();
    struct spec *spec = play_spec(group);
    uint32_t other = spec_add_service(spec, "other");
    spec->services[other].runbook_count = 0;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    group_adopt_all(group);
    assert_false(play_lead(group, 2));
    assert_int_equal(try_west(group), CORE_OK);
    struct command *command = group_new_move(group, "us-west-2", EXECUTION_FAILOVER, UINT32_MAX);
    (void)TEXT_COPY(command->move.service, "other");
    command->move.epoch = group->state->services[other].epoch + 1;
    assert_int_equal(
        policy_plan(group->state, other, EXECUTION_FAILOVER, WEST, 0, NULL, &command->move.plan),
        CORE_OK);
    assert_int_equal(group_do(group, command), CORE_OK);
    assert_interrupted(group);
    lower(group);
    assert_refused(group, "is moving");
}

TEST(test_nothing_is_owed_once_the_spec_has_no_size_to_return_to, PLAY) {
    struct group *group = open_try();
    pass_try(group);
    app_of(group)->has_standby = false;
    assert_int_equal(group_tick(group), CORE_OK);
    assert_false(is_owed(group));
}

/* --- the lowering --- */

static enum core_error propose_lowering(struct group *group, struct command_lower fields) {
    struct command *command = group_new(COMMAND_LOWER);
    command->lower = fields;
    return group_do(group, command);
}

TEST(test_a_lowering_waits_for_a_veto_and_for_a_well_region, PLAY) {
    struct group *group = open_try();
    pass_try(group);
    uint64_t spec_index = group->state->spec_index, epoch = group_service(group)->epoch + 1;
    assert_int_equal(group_override(group, OVERRIDE_VETO, "", 0), CORE_OK);
    assert_false(play_lead(group, 5));
    assert_int_equal(propose_lowering(group, (struct command_lower){spec_index, epoch, 0}),
                     CORE_GATE);
    play_lift(group, OVERRIDE_VETO, "");
    group->state->halted = true;
    assert_non_null(tries_lowering_obstacle(group->state, 0));
    group->state->halted = false;
    assert_int_equal(propose_lowering(group, (struct command_lower){spec_index, epoch, 1}),
                     CORE_NO_SERVICE);
    assert_int_equal(propose_lowering(group, (struct command_lower){spec_index + 1, epoch, 0}),
                     CORE_CHANGED);
    assert_int_equal(propose_lowering(group, (struct command_lower){spec_index, epoch + 1, 0}),
                     CORE_CHANGED);
    lower(group);
}

static void fail_lowering(struct group *group) {
    play_until_sent(group, STEP_LOWER);
    assert_int_equal(play_end(group, STEP_LOWER, STEP_UNKNOWN), CORE_OK);
    assert_true(is_owed(group));
}

TEST(test_a_failed_lowering_is_repeated_after_ever_longer_pauses, PLAY) {
    struct group *group = open_try();
    pass_try(group);
    assert_lowering_opens(group);
    const uint32_t pauses_s[] = {60, 180, 420, 900, 900};
    for (size_t i = 0; i < ARRAY_LENGTH(pauses_s); i++) {
        play_wait(group, 60); /* the pause begins at its end, so that the spec can be changed */
        fail_lowering(group);
        assert_false(play_lead(group, pauses_s[i] - 2));
        assert_true(play_lead(group, pauses_s[i] / 5));
    }
    fail_lowering(group);
    assert_true(tries_lowering_is_due(group->state, 0, group->wall_ms - 2 * TRY_KEPT_MS));
}

static uint32_t defended_copies(struct group *group, uint64_t later_ms) {
    uint32_t region = WEST;
    uint32_t copies =
        tries_copies_to_defend(group->state, 0, 0, group->wall_ms + later_ms, &region);
    assert_int_equal(region, WEST);
    return copies;
}

TEST(test_a_move_is_defended_against_a_lowering_that_may_still_arrive, PLAY) {
    struct group *group = open_try();
    pass_try(group);
    assert_lowering_opens(group);
    assert_int_equal(defended_copies(group, 0), 0);
    fail_lowering(group);
    assert_int_equal(defended_copies(group, 0), 0);
    play_wait(group, 600);
    lower(group); /* it may have seen the first request's effect, and its own may be late */
    play_failover(group);
    assert_int_equal(defended_copies(group, 0), 1);
    play_assert_arrives(group, WEST);
    assert_int_equal(defended_copies(group, 0), 1);
    assert_int_equal(defended_copies(group, LOWERING_ARRIVES_MS - 300000), 1);
    assert_int_equal(defended_copies(group, LOWERING_ARRIVES_MS), 0);
}

/* --- runbooks --- */

static enum core_error start_try_step(struct group *group, const struct run *run, const char *to,
                                      enum execution_kind kind) {
    struct command *move = group_new_move(group, to, kind, 0);
    struct command *command = group_new(COMMAND_RUN_STEP);
    command->run_step = (struct command_run_step){
        .number = run->number, .phase = RUN_STEP_STARTED, .move = move->move};
    free(move);
    return group_do(group, command);
}

static const struct run *begin_weekly(struct group *group) {
    const struct run *run = group_start_run(group, "weekly");
    assert_int_equal(start_try_step(group, run, "us-west-2", EXECUTION_TRY), CORE_OK);
    assert_string_equal(run->to, "us-west-2");
    return run;
}

static const struct runbook_record *record_of(struct group *group) {
    return &group_service(group)->records[0];
}

TEST(test_the_standby_stays_raised_until_the_run_ends, PLAY) {
    struct group *group = open_cold();
    const struct run *run = begin_weekly(group);
    pass_try(group);
    assert_false(play_lead(group, 60));
    play_program(group, run, RUN_STEP_DONE);
    assert_int_equal(record_of(group)->good, 1);
    lower(group);
}

TEST(test_a_run_keeps_the_standby_raised_for_an_hour_at_most, PLAY) {
    struct group *group = open_cold();
    const struct run *run = begin_weekly(group);
    pass_try(group);
    assert_int_equal(play_run_step(group, run, RUN_STEP_STARTED), CORE_OK);
    play_wait(group, TRY_KEPT_MS / 1000);
    lower(group);
    assert_int_equal(run->phase, RUN_STOPPED);
    assert_false(run_gave_way(run));
}

TEST(test_a_failed_try_or_test_stops_the_run_and_counts_against_it, PLAY) {
    struct group *group = open_cold();
    const struct run *run = begin_weekly(group);
    fail_try(group);
    assert_int_equal(run->phase, RUN_STOPPED);
    lower(group);
    run = begin_weekly(group);
    pass_try(group);
    play_program(group, run, RUN_STEP_FAILED);
    assert_int_equal(run->phase, RUN_STOPPED);
    assert_int_equal(record_of(group)->bad, 2);
    lower(group);
}

TEST(test_an_interrupted_run_counts_neither_way, PLAY) {
    for (int has_passed = 0; has_passed <= 1; has_passed++) {
        struct group *group = open_cold();
        const struct run *run = begin_weekly(group);
        if (has_passed) {
            pass_try(group);
        }
        play_errors(group, EAST, ERRORS_MANY, false);
        assert_true(run->phase == RUN_STOPPED && run_gave_way(run));
        assert_int_equal(record_of(group)->good + record_of(group)->bad, 0);
    }
}

TEST(test_an_aborted_run_ends_its_try, PLAY) {
    struct group *group = open_cold();
    assert_int_equal(group_choose(group, begin_weekly(group), CHOICE_ABORT), CORE_OK);
    assert_interrupted(group);
    lower(group);
}

TEST(test_a_scheduled_try_that_is_refused_counts_as_missed, PLAY) {
    struct group *group = open_cold();
    const struct run *run = group_start_run(group, "weekly");
    group->state->runs[run - group->state->runs].scheduled = true;
    assert_int_equal(start_try_step(group, run, "us-west-2", EXECUTION_SWITCHOVER), CORE_MALFORMED);
    assert_int_equal(play_run_step(group, run, RUN_STEP_FAILED), CORE_OK);
    assert_true(run_gave_way(run) && group_saw(group, EVENT_RUN_MISSED));
    assert_int_equal(record_of(group)->missed, 1);
    assert_int_equal(record_of(group)->bad, 0);
}

TEST(test_the_rules_of_a_runbook_that_tries, PLAY) {
    struct spec *spec = play_spec(open_cold());
    struct spec_runbook *runbook = &spec->services[0].runbooks[0];
    const struct spec_run_step scale = {.kind = RUN_SCALE, .text = "app", .copies = 2};
    ASSERT_BREAKS(spec, runbook->steps[1] = scale);
    ASSERT_BREAKS(spec, runbook->steps[1] = runbook->steps[0]);
    ASSERT_BREAKS(spec, (runbook->steps[1] = runbook->steps[0], runbook->steps[0] = scale));
    ASSERT_BREAKS(spec, (void)TEXT_COPY(runbook->steps[0].text, "eu-west-1"));
    ASSERT_BREAKS(spec, runbook->after_failover = true);
    ASSERT_BREAKS(spec, (runbook->moves = MOVES_HOLD, runbook->expect_ms = 60000));
    (void)TEXT_COPY(runbook->steps[0].text, "us-west-2");
    assert_null(spec_broken_rule(spec));
}
