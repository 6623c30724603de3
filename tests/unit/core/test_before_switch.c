/* Runbooks that moves start: `before_switch`, and `after`. */
#include "apply/apply.h"
#include "core/run_nodes.h"
#include "play.h"
#include "plan_rules.h"

enum { BEFORE, VERIFY, BACKUP };

static const enum opinion_value only_home[REGION_MAX] = {OPINION_UP, OPINION_DOWN};

static void add_runbook(struct spec_service *service, const char *name) {
    struct spec_runbook *runbook = &service->runbooks[service->runbook_count++];
    (void)TEXT_COPY(runbook->name, name);
    runbook->step_count = 2;
    runbook->steps[0] =
        (struct spec_run_step){.kind = RUN_PROGRAM, .text = "a.sh", .on_failure = FAILURE_STOP};
    runbook->steps[1] =
        (struct spec_run_step){.kind = RUN_SCALE, .text = "app", .on_failure = FAILURE_CONTINUE};
}

static int setup_moves(void **state) {
    static struct group group;
    struct spec *spec = spec_example();
    struct spec_service *service = &spec->services[0];
    (void)spec_add_capacity(spec, "app");
    service->policy.lease_ms = 5000;
    group_open_with(&group, spec, group_regions);
    group_adopt_all(&group);
    add_runbook(service, "prepare");
    add_runbook(service, "verify");
    add_runbook(service, "backup");
    (void)TEXT_COPY(service->before_switch, "prepare");
    service->runbooks[BEFORE].timeout_ms = 60000;
    service->runbooks[VERIFY].after_failover = true;
    service->runbooks[BACKUP].after_failover = true;
    service->runbooks[BACKUP].after_switchover = true;
    service->runbooks[BACKUP].counts_as = COUNTS_AS_BACKUP;
    assert_int_equal(group_spec(&group, spec), CORE_OK);
    free(spec);
    *state = &group;
    return 0;
}

#define MOVES setup_moves, teardown_group

static enum core_error send(struct group *group, enum command_kind kind, enum step_kind step,
                            enum step_phase outcome) {
    struct command_step fields = {.epoch = group_service(group)->epoch,
                                  .step = play_place_of(group, step),
                                  .outcome = outcome};
    return group_step(group, kind, &fields);
}

static const struct run *move(struct group *group, const char *to, enum execution_kind kind) {
    assert_int_equal(group_move(group, to, kind, 0), CORE_OK);
    group_carry_out(group);
    const struct run *run = state_find_before_switch(group->state, 0);
    assert_non_null(run);
    return run;
}

static enum core_error tell_on(struct group *group, const struct run *run,
                               enum run_step_phase phase, uint32_t node) {
    return group_tell_run(group, run, phase, node + 1);
}

static void do_step(struct group *group, const struct run *run, enum run_step_phase end) {
    assert_int_equal(tell_on(group, run, RUN_STEP_STARTED, EU), CORE_OK);
    assert_int_equal(tell_on(group, run, end, EU), CORE_OK);
}

static void finish(struct group *group, const struct run *run) {
    while (run_is_open(run)) {
        do_step(group, run, RUN_STEP_DONE);
    }
}

TEST(test_users_follow_when_the_run_is_done, MOVES) {
    struct group *group = *state;
    const struct run *other = group_start_run(group, "verify");
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(send(group, COMMAND_INTENT, STEP_BEFORE_SWITCH, 0), CORE_NEEDS);
    assert_int_equal(play_step(group, STEP_BEFORE_SWITCH)->needs,
                     UINT64_C(1) << play_place_of(group, STEP_LEASE));
    group_carry_out(group);
    const struct run *run = state_find_before_switch(group->state, 0);
    assert_string_equal(run->from, "us-east-1");
    assert_string_equal(run->actor, "before_switch");
    assert_int_equal(send(group, COMMAND_SWITCH, STEP_SWITCH, 0), CORE_NEEDS);
    assert_int_equal(send(group, COMMAND_OUTCOME, STEP_BEFORE_SWITCH, STEP_DONE), CORE_PHASE);
    assert_int_equal(tell_on(group, other, RUN_STEP_STARTED, EU), CORE_IN_PROGRESS);
    assert_int_equal(tell_on(group, run, RUN_STEP_STARTED, EAST), CORE_NO_NODE);
    do_step(group, run, RUN_STEP_DONE);
    assert_int_equal(group_leader(group, 3), CORE_OK);
    do_step(group, run, RUN_STEP_FAILED); /* on_failure: continue */
    assert_string_equal(run->steps[1].region, "us-west-2");
    assert_int_equal(play_step(group, STEP_BEFORE_SWITCH)->phase, STEP_DONE);
    group_carry_out(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
    assert_int_equal(lease_region(group->state, 0), WEST);
}

TEST(test_a_failover_goes_on_after_any_failure, MOVES) {
    static const enum run_step_phase ends[] = {RUN_STEP_FAILED, RUN_STEP_UNKNOWN, RUN_STEP_LAPSED};
    struct group *group = *state;
    for (size_t i = 0; i < ARRAY_LENGTH(ends); i++) {
        const struct run *run =
            move(group, i % 2 == 0 ? "us-west-2" : "us-east-1", EXECUTION_FAILOVER);
        do_step(group, run, ends[i]);
        assert_int_equal(run->phase, RUN_STOPPED);
        assert_false(run_gave_way(run)); /* so it pages */
        group_carry_out(group);
        assert_int_equal(group_execution(group)->result, RESULT_DONE);
    }
    const struct run *run = move(group, "us-east-1", EXECUTION_FAILOVER);
    assert_int_equal(tell_on(group, run, RUN_STEP_FAILED, 0), CORE_OK); /* no node is up */
    group_carry_out(group);
    assert_int_equal(group_service(group)->active, EAST);
}

TEST(test_a_switchover_asks_after_any_failure, MOVES) {
    static const enum run_step_phase ends[] = {RUN_STEP_FAILED, RUN_STEP_UNKNOWN, RUN_STEP_LAPSED};
    struct group *group = *state;
    const struct run *run = move(group, "us-west-2", EXECUTION_SWITCHOVER);
    assert_true(play_step(group, STEP_BEFORE_SWITCH)->needs >> play_place_of(group, STEP_CAPACITY) &
                1);
    for (size_t i = 0; i < ARRAY_LENGTH(ends); i++) {
        do_step(group, run, ends[i]);
        assert_int_equal(run->phase, RUN_ASKS);
        assert_null(group_next_step(group, 0));
        group->wall_ms += 100000;
        assert_int_equal(group_choose(group, run, i < 2 ? CHOICE_RETRY : CHOICE_SKIP), CORE_OK);
        assert_int_equal(run->timed_wall_ms, group->wall_ms);
    }
    do_step(group, run, RUN_STEP_FAILED); /* on_failure: continue */
    group_carry_out(group);
    assert_int_equal(group_service(group)->active, WEST);
}

static void assert_stays_without_lease(struct group *group) {
    assert_int_equal(group_execution(group)->result, RESULT_HALF_MOVED);
    assert_int_equal(group_service(group)->active, EAST);
    assert_int_equal(lease_region(group->state, 0), NONE_INDEX);
}

/* The move back runs the runbook for the old region. */
TEST(test_the_run_counts_as_a_promotion, MOVES) {
    struct group *group = *state;
    const struct run *run = move(group, "us-west-2", EXECUTION_FAILOVER);
    assert_int_equal(tell_on(group, run, RUN_STEP_STARTED, WEST), CORE_OK);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    assert_int_equal(run->phase, RUN_ABORTED);
    assert_int_equal(run->steps[0].phase, RUN_STEP_UNKNOWN);
    assert_stays_without_lease(group);

    run = move(group, "us-east-1", EXECUTION_SWITCHOVER);
    assert_string_equal(run->from, "us-west-2");
    assert_string_equal(run->to, "us-east-1");
    do_step(group, run, RUN_STEP_FAILED);
    assert_int_equal(tell_on(group, run, RUN_STEP_LAPSED, 0), CORE_OK); /* nobody answers */
    assert_stays_without_lease(group);

    run = move(group, "us-east-1", EXECUTION_SWITCHOVER);
    do_step(group, run, RUN_STEP_FAILED);
    assert_int_equal(group_choice(group, COMMAND_RELEASE, "before_switch"), CORE_OK);
    assert_int_equal(run->phase, RUN_ABORTED);
    group_carry_out(group);
    assert_int_equal(lease_region(group->state, 0), EAST);
}

TEST(test_a_cancel_before_the_run_leaves_nothing, MOVES) {
    struct group *group = *state;
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(send(group, COMMAND_INTENT, STEP_LEASE, 0), CORE_OK);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    assert_int_equal(group_execution(group)->result, RESULT_CANCELLED);
    assert_int_equal(group->state->run_count, 0);
    assert_int_equal(lease_region(group->state, 0), EAST);
}

TEST(test_a_move_that_has_begun_the_run_is_not_withdrawn, MOVES) {
    struct group *group = *state;
    assert_true(group_run(group, EVERYBODY, east_down, 60, 1000, has_decided));
    group_carry_out(group);
    (void)group_run(group, EVERYBODY, only_home, 60, 1000, NULL);
    assert_int_equal(group_execution(group)->phase, EXECUTION_RUNNING);
}

static bool is_sound(const struct group *group, enum execution_kind kind, const struct plan *plan) {
    struct mongo_view view = group_execution(group)->mongo;
    return plan_is_sound(group->state, 0, kind, WEST, 0, &view, plan);
}

TEST(test_plans_in_another_order_are_refused, MOVES) {
    struct group *group = *state;
    struct plan good;
    assert_int_equal(policy_plan(group->state, 0, EXECUTION_SWITCHOVER, WEST, 0, NULL, &good),
                     CORE_OK);
    enum { SCALE, CAPACITY, LEASE, RUNBOOK, SWITCH };
    assert_int_equal(good.steps[RUNBOOK].kind, STEP_BEFORE_SWITCH);
    assert_true(is_sound(group, EXECUTION_SWITCHOVER, &good));
    static const uint32_t needs[][2] = {{RUNBOOK, LEASE}, {RUNBOOK, CAPACITY}, {SWITCH, RUNBOOK}};
    for (size_t i = 0; i < ARRAY_LENGTH(needs); i++) {
        struct plan plan = good;
        plan.steps[needs[i][0]].needs &= ~(UINT64_C(1) << needs[i][1]);
        assert_false(is_sound(group, EXECUTION_SWITCHOVER, &plan));
    }
    assert_false(is_sound(group, EXECUTION_FAILOVER, &good)); /* it would stop at a failure */
    group->state->spec.services[0].before_switch[0] = '\0';
    assert_false(is_sound(group, EXECUTION_SWITCHOVER, &good));
}

TEST(test_the_run_comes_after_the_new_primary, ADOPTED) {
    struct group *group = *state;
    struct mongo_facts facts = mongo_example();
    group_add_set(group);
    struct spec *spec = play_spec(group);
    spec->services[0].runbook_count = 0;
    add_runbook(&spec->services[0], "prepare");
    spec->services[0].runbooks[0].step_count = 1;
    spec->services[0].runbooks[0].timeout_ms = 1000;
    (void)TEXT_COPY(spec->services[0].before_switch, "prepare");
    assert_int_equal(group_spec(group, spec), CORE_OK);
    group_tell(group, &facts);
    struct command *command = group_new_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0);
    for (uint32_t i = 1; i < command->move.plan.count; i++) {
        if (command->move.plan.steps[i].kind == STEP_BEFORE_SWITCH) {
            assert_int_equal(command->move.plan.steps[i - 1].kind, STEP_WRITE);
            command->move.plan.steps[i].needs &= ~(UINT64_C(1) << (i - 1));
        }
    }
    assert_int_equal(group_do(group, command), CORE_PLAN);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
}

TEST(test_where_programs_run, MOVES) {
    struct group *group = *state;
    struct run run = *move(group, "us-west-2", EXECUTION_SWITCHOVER);
    group_report(group, EVERYBODY, all_up);
    const struct report *const *reports = (const struct report *const *)group->reports;
    assert_int_equal(group_leader(group, 3), CORE_OK);
    assert_int_equal(run_choose_node(group->state, &run, reports), WEST);
    group->state->nodes[WEST].expired = true;
    assert_int_equal(run_choose_node(group->state, &run, reports), EU);
    (void)TEXT_COPY(run.steps[0].what.on, "us-east-1");
    assert_int_equal(run_choose_node(group->state, &run, reports), EAST);
    run.of_failover = true;
    assert_int_equal(run_choose_node(group->state, &run, reports), NONE_INDEX);
}

TEST(test_the_run_always_has_room, MOVES) {
    struct group *group = *state;
    const struct run *by_hand = group_start_run(group, "prepare");
    assert_string_equal(by_hand->to, "us-east-1");
    finish(group, move(group, "us-west-2", EXECUTION_FAILOVER));
    assert_true(by_hand->phase == RUN_STOPPED && run_gave_way(by_hand));
    group_carry_out(group);
    struct run working = *group_start_run(group, "verify");
    assert_string_equal(working.from, "us-east-1");
    for (uint32_t i = 0; i < RUN_MAX; i++) {
        group->state->runs[i] = working;
        group->state->runs[i].number = i + 1;
        group->state->runs[i].scheduled = i == 7;
    }
    group->state->run_count = RUN_MAX;
    const struct run *run = move(group, "us-east-1", EXECUTION_SWITCHOVER);
    assert_ptr_equal(run, &group->state->runs[7]);
    do_step(group, run, RUN_STEP_FAILED); /* it waits for a person, and keeps its place */
    assert_int_equal(
        run_find_place_for_move(group->state, &group->state->spec.services[0].runbooks[0]), 0);
}

TEST(test_rules_of_the_spec, MOVES) {
    struct group *group = *state;
    struct spec *spec = play_spec(group);
    struct spec_service *service = &spec->services[0];
    struct spec_runbook *before = &service->runbooks[BEFORE];
    const struct spec_run_step moves = {
        .kind = RUN_SWITCHOVER, .text = "us-west-2", .on_failure = FAILURE_STOP};
    ASSERT_BREAKS(spec, service->before_switch[0] = 'x');
    ASSERT_BREAKS(spec, before->timeout_ms = 0);
    ASSERT_BREAKS(spec, before->timeout_ms = DAY_MS + 1);
    ASSERT_BREAKS(spec, before->steps[0].kind = RUN_APPROVE);
    ASSERT_BREAKS(spec, before->steps[0].on_failure = FAILURE_ASK);
    ASSERT_BREAKS(spec, before->steps[0] = moves);
    ASSERT_BREAKS(spec, before->input_count = 1);
    ASSERT_BREAKS(spec, (before->moves = MOVES_HOLD, before->expect_ms = 1000));
    ASSERT_BREAKS(spec, service->runbooks[VERIFY].steps[0] = moves);
    (void)move(group, "us-west-2", EXECUTION_FAILOVER);
    service->before_switch[0] = '\0';
    before->timeout_ms = 0;
    assert_int_equal(group_spec(group, spec), CORE_SPEC_IN_USE);
}

/* --- after --- */

static uint32_t count_runs(const struct group *group, const char *runbook) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < group->state->run_count; i++) {
        const struct run *run = &group->state->runs[i];
        count += text_equal(run->runbook, runbook) && text_equal(run->actor, "after");
    }
    return count;
}

static void switch_to(struct group *group, const char *to, enum execution_kind kind) {
    finish(group, move(group, to, kind));
    assert_int_equal(send(group, COMMAND_SWITCH, STEP_SWITCH, 0), CORE_OK);
}

TEST(test_each_move_begins_one_run_of_its_kind, MOVES) {
    struct group *group = *state;
    switch_to(group, "us-west-2", EXECUTION_FAILOVER);
    group_pass(group, 1000);
    assert_int_equal(count_runs(group, "verify"), 0); /* the records come first */
    group_carry_out(group);
    group_pass(group, 1000);
    assert_int_equal(group_leader(group, 3), CORE_OK);
    group_pass(group, 1000);
    assert_int_equal(count_runs(group, "verify"), 1);
    assert_int_equal(count_runs(group, "backup"), 1);
    switch_to(group, "us-east-1", EXECUTION_SWITCHOVER);
    group_carry_out(group);
    group_pass(group, 1000);
    assert_int_equal(count_runs(group, "verify"), 1);
    assert_int_equal(count_runs(group, "backup"), 2);
}

TEST(test_after_does_not_wait_for_dead_dns, MOVES) {
    struct group *group = *state;
    switch_to(group, "us-west-2", EXECUTION_FAILOVER);
    group_pass(group, AFTER_WAITS_MS);
    assert_int_equal(count_runs(group, "verify"), 1);
    group_carry_out(group);
    group->wall_ms += DAY_MS; /* the clocks are ahead at the switch */
    switch_to(group, "us-east-1", EXECUTION_FAILOVER);
    group->wall_ms -= DAY_MS;
    group_pass(group, 0);
    assert_int_equal(count_runs(group, "verify"), 2);
}

static enum core_error tell_after(struct group *group, uint64_t moved_ms, enum slot_choice choice) {
    struct command *command = group_new(COMMAND_SLOT);
    command->slot = (struct command_slot){.service = "nocturnal",
                                          .runbook = "verify",
                                          .spec_index = group->state->spec_index,
                                          .slot_ms = moved_ms,
                                          .choice = choice,
                                          .after_move = true};
    return group_do(group, command);
}

TEST(test_a_run_that_cannot_follow_is_missed, MOVES) {
    struct group *group = *state;
    const struct runbook_record *record = &group_service(group)->records[VERIFY];
    switch_to(group, "us-west-2", EXECUTION_FAILOVER);
    group_carry_out(group);
    switch_to(group, "us-east-1", EXECUTION_FAILOVER);
    group_carry_out(group);
    assert_int_equal(record->missed, 1);
    uint64_t moved_ms = record->moved_wall_ms;
    assert_int_equal(tell_after(group, moved_ms, SLOT_NOTED), CORE_MALFORMED);
    assert_int_equal(group_override(group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    group_pass(group, 1000);
    assert_int_equal(count_runs(group, "backup"), 1);
    group_pass(group, SLOT_LATE_MS);
    assert_int_equal(record->missed, 2);
    assert_int_equal(record->missed_ms, moved_ms);
    assert_int_equal(tell_after(group, moved_ms, SLOT_BEGUN), CORE_CHANGED);
    (void)group_start_run(group, "verify");
    assert_int_equal(record->missed_ms, 0);
}
