/* Runs of runbooks: what people and the leader may say of them, and what ends them. */
#include "play.h"

enum { ASK, SCALE, WAIT };

static int setup_runs(void **state) {
    struct spec *spec = spec_example();
    (void)spec_add_capacity(spec, "app");
    (void)spec_add_capacity(spec, "worker");
    struct spec_runbook *runbook = &spec->services[0].runbooks[0];
    spec->services[0].runbook_count = 1;
    (void)TEXT_COPY(runbook->name, "app-failure");
    runbook->step_count = 3;
    runbook->steps[ASK] = (struct spec_run_step){.kind = RUN_APPROVE, .text = "Now?"};
    runbook->steps[SCALE] = (struct spec_run_step){.kind = RUN_SCALE, .text = "app", .copies = 6};
    runbook->steps[WAIT] = (struct spec_run_step){.kind = RUN_WAIT, .for_ms = 1000};
    return setup_with_spec(state, spec);
}

#define RUNS setup_runs, teardown_group

static enum core_error start(struct group *group) {
    return group_do(group, group_new_run(group, "app-failure"));
}

static struct run *find_last(const struct group *group) {
    struct run *last = &group->state->runs[0];
    for (uint32_t i = 0; i < group->state->run_count; i++) {
        if (group->state->runs[i].number > last->number) {
            last = &group->state->runs[i];
        }
    }
    return last;
}

static enum core_error choose(struct group *group, enum run_choice choice) {
    return group_choose(group, find_last(group), choice);
}

static enum core_error tell(struct group *group, enum run_step_phase phase) {
    return group_tell_run(group, find_last(group), phase, 2);
}

/* Up to its second step, which is under way. */
static struct run *start_scaling(struct group *group) {
    assert_int_equal(start(group), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_STARTED), CORE_OK);
    assert_int_equal(choose(group, CHOICE_APPROVE), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_STARTED), CORE_OK);
    struct run *run = find_last(group);
    assert_int_equal(run->step, SCALE);
    return run;
}

static const struct event *last_event(const struct state *state) {
    return &state->events[(state->event_count - 1) % EVENT_MAX];
}

TEST(test_a_question_and_its_answer_are_own_words, RUNS) {
    struct group *group = *state;
    assert_int_equal(start(group), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_STARTED), CORE_OK);
    assert_string_equal(last_event(group->state)->detail, "Now?");
    assert_int_equal(last_event(group->state)->detail_own_length, strlen("Now?"));
    assert_int_equal(choose(group, CHOICE_APPROVE), CORE_OK);
    assert_int_equal(find_last(group)->steps[ASK].detail.own_length, strlen("alice"));
}

TEST(test_a_run_goes_through, RUNS) {
    struct group *group = *state;
    assert_int_equal(start(group), CORE_OK);
    const struct run *run = find_last(group);
    assert_int_equal(run->number, group->index);
    assert_int_equal(choose(group, CHOICE_APPROVE), CORE_PHASE); /* it hasn't asked yet */
    assert_int_equal(tell(group, RUN_STEP_STARTED), CORE_OK);
    assert_true(run_waits_for_person(run));
    assert_int_equal(tell(group, RUN_STEP_DONE), CORE_PHASE); /* no leader approves */
    assert_int_equal(choose(group, CHOICE_APPROVE), CORE_OK);
    assert_string_equal(run->steps[ASK].detail.whole, "alice");
    assert_false(run_waits_for_person(run));
    assert_int_equal(tell(group, RUN_STEP_STARTED), CORE_OK);
    assert_string_equal(run->steps[SCALE].region, "us-east-1");
    assert_int_equal(tell(group, RUN_STEP_STARTED), CORE_PHASE);
    assert_int_equal(tell(group, RUN_STEP_DONE), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_STARTED), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_DONE), CORE_OK);
    assert_int_equal(run->phase, RUN_DONE);
    assert_int_equal(choose(group, CHOICE_ABORT), CORE_NOT_OPEN);
    assert_true(group_saw(group, EVENT_RUN) && group_saw(group, EVENT_RUN_ASKS) &&
                group_saw(group, EVENT_RUN_ENDED));
}

TEST(test_one_run_of_a_runbook_at_a_time, RUNS) {
    struct group *group = *state;
    assert_int_equal(start(group), CORE_OK);
    assert_int_equal(start(group), CORE_IN_PROGRESS);
    assert_int_equal(choose(group, CHOICE_ABORT), CORE_OK);
    assert_int_equal(start(group), CORE_OK);
}

/* The run that ended first makes room, but not the last one of another runbook. */
TEST(test_ended_runs_make_room, RUNS) {
    struct group *group = *state;
    uint64_t first = 0;
    for (uint32_t i = 0; i <= RUN_KEPT_MAX; i++) {
        assert_int_equal(start(group), CORE_OK);
        assert_int_equal(choose(group, CHOICE_ABORT), CORE_OK);
        first = i == 0 ? find_last(group)->number : first;
        assert_int_equal(state_find_run(group->state, first) != NULL, i < RUN_KEPT_MAX);
    }
}

TEST(test_a_person_decides_about_a_failure, RUNS) {
    struct group *group = *state;
    const struct run *run = start_scaling(group);
    assert_int_equal(tell(group, RUN_STEP_FAILED), CORE_OK);
    assert_int_equal(run->phase, RUN_ASKS);
    assert_int_equal(tell(group, RUN_STEP_STARTED), CORE_PHASE);
    assert_int_equal(choose(group, CHOICE_RETRY), CORE_OK);
    assert_int_equal(run->steps[SCALE].phase, RUN_STEP_WAITING);
    assert_int_equal(tell(group, RUN_STEP_STARTED), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_FAILED), CORE_OK);
    assert_int_equal(choose(group, CHOICE_SKIP), CORE_OK);
    assert_int_equal(run->step, WAIT);
    assert_int_equal(run->phase, RUN_OPEN);
}

TEST(test_a_failure_may_stop_or_go_on, RUNS) {
    struct group *group = *state;
    struct spec_run_step *scale = &group->state->spec.services[0].runbooks[0].steps[SCALE];
    scale->on_failure = FAILURE_CONTINUE;
    const struct run *run = start_scaling(group);
    assert_int_equal(tell(group, RUN_STEP_FAILED), CORE_OK);
    assert_int_equal(run->step, WAIT);
    assert_int_equal(choose(group, CHOICE_ABORT), CORE_OK);
    scale->on_failure = FAILURE_STOP;
    run = start_scaling(group);
    assert_int_equal(tell(group, RUN_STEP_FAILED), CORE_OK);
    assert_int_equal(run->phase, RUN_STOPPED);
}

TEST(test_a_question_lapses, RUNS) {
    struct group *group = *state;
    assert_int_equal(start(group), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_LAPSED), CORE_PHASE);
    assert_int_equal(tell(group, RUN_STEP_STARTED), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_LAPSED), CORE_OK);
    assert_int_equal(find_last(group)->phase, RUN_STOPPED);
}

/* It holds back no move, starts nothing while the service moves, and asks afterwards. */
TEST(test_a_move_comes_first, RUNS) {
    struct group *group = *state;
    const struct run *run = start_scaling(group);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_DONE), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_STARTED), CORE_IN_PROGRESS);
    group_carry_out(group);
    assert_int_equal(group_service(group)->active, WEST);
    assert_int_equal(run->phase, RUN_ASKS);
    assert_int_equal(choose(group, CHOICE_RETRY), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_STARTED), CORE_OK);
    assert_string_equal(run->steps[WAIT].region, "us-west-2");
}

static enum core_error change(struct group *group, void (*edit)(struct spec_service *service)) {
    struct spec *spec = play_spec(group);
    edit(&spec->services[0]);
    return group_spec(group, spec);
}

static void change_worker(struct spec_service *service) {
    (void)TEXT_COPY(service->capacity[1].settings, "another worker");
}

static void change_app(struct spec_service *service) {
    (void)TEXT_COPY(service->capacity[0].settings, "another app");
}

static void drop_runbooks(struct spec_service *service) {
    service->runbook_count = 0;
}

TEST(test_a_run_keeps_its_steps_and_targets, RUNS) {
    struct group *group = *state;
    const struct run *run = start_scaling(group);
    assert_int_equal(change(group, change_worker), CORE_OK);
    assert_int_equal(change(group, drop_runbooks), CORE_OK);
    assert_int_equal(run->phase, RUN_OPEN);
    assert_int_equal(change(group, change_app), CORE_OK);
    assert_int_equal(run->phase, RUN_STOPPED);
    assert_string_equal(run->steps[SCALE].detail.whole, "the spec changed");
}

TEST(test_a_choice_about_an_earlier_step_is_refused, RUNS) {
    struct group *group = *state;
    const struct run *run = start_scaling(group);
    struct command *command = group_new(COMMAND_RUN_CHOICE);
    command->run_choice =
        (struct command_run_choice){.number = run->number, .step = ASK, .choice = CHOICE_ABORT};
    assert_int_equal(group_do(group, command), CORE_CHANGED);
    assert_int_equal(run->phase, RUN_OPEN);
}

static void add_reports(struct group *group) {
    struct spec *spec = play_spec(group);
    spec->services[spec_add_service(spec, "reports")].runbook_count = 0;
    assert_int_equal(group_spec(group, spec), CORE_OK);
}

TEST(test_a_move_leaves_the_runs_of_other_services_alone, RUNS) {
    struct group *group = *state;
    add_reports(group);
    struct run *run = start_scaling(group);
    (void)TEXT_COPY(run->service, "reports");
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    group_carry_out(group);
    assert_int_equal(group_service(group)->active, WEST);
    assert_int_equal(run->phase, RUN_OPEN);
    assert_int_equal(run->steps[SCALE].phase, RUN_STEP_STARTED);
}

/* Two services may each have a runbook of that name. */
TEST(test_the_last_run_of_another_service_is_kept, RUNS) {
    struct group *group = *state;
    uint64_t numbers[RUN_KEPT_MAX + 1];
    add_reports(group);
    for (uint32_t i = 0; i < ARRAY_LENGTH(numbers); i++) {
        assert_int_equal(start(group), CORE_OK);
        assert_int_equal(choose(group, CHOICE_ABORT), CORE_OK);
        numbers[i] = find_last(group)->number;
        if (i == 0) {
            (void)TEXT_COPY(find_last(group)->service, "reports");
        }
    }
    assert_non_null(state_find_run(group->state, numbers[0]));
    assert_null(state_find_run(group->state, numbers[1]));
}

TEST(test_what_is_refused, RUNS) {
    struct group *group = *state;
    assert_int_equal(group_do(group, group_new_run(group, "other")), CORE_NO_RUN);
    assert_int_equal(choose(group, CHOICE_ABORT), CORE_NO_RUN);
    assert_int_equal(tell(group, RUN_STEP_DONE), CORE_NO_RUN);
    group_service(group)->released = true;
    assert_int_equal(start(group), CORE_NOT_ADOPTED);
}

TEST(test_a_released_service_is_left_alone, RUNS) {
    struct group *group = *state;
    const struct run *run = start_scaling(group);
    assert_int_equal(tell(group, RUN_STEP_FAILED), CORE_OK);
    group_service(group)->released = true;
    assert_int_equal(choose(group, CHOICE_RETRY), CORE_NOT_ADOPTED);
    assert_int_equal(choose(group, CHOICE_SKIP), CORE_NOT_ADOPTED);
    assert_int_equal(choose(group, RUN_CHOICE_COUNT), CORE_NOT_ADOPTED);
    group_service(group)->released = false;
    assert_int_equal(choose(group, RUN_CHOICE_COUNT), CORE_MALFORMED);
    assert_int_equal(choose(group, CHOICE_SKIP), CORE_OK);
    group_service(group)->released = true;
    assert_int_equal(tell(group, RUN_STEP_STARTED), CORE_NOT_ADOPTED);
    assert_int_equal(tell(group, RUN_STEP_WAITING), CORE_MALFORMED);
    assert_int_equal(tell(group, RUN_STEP_FAILED), CORE_PHASE);
    assert_int_equal(choose(group, CHOICE_ABORT), CORE_OK);
    assert_int_equal(run->phase, RUN_ABORTED);
}

/* Its node may be cut off: a person must know that before it starts again. */
TEST(test_a_move_leaves_a_program_unknown, RUNS) {
    struct group *group = *state;
    const struct spec_run_step program = {.kind = RUN_PROGRAM, .text = "restore.sh"};
    group->state->spec.services[0].runbooks[0].steps[ASK] = program;
    assert_int_equal(start(group), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_STARTED), CORE_OK);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    group_carry_out(group);
    assert_int_equal(find_last(group)->phase, RUN_ASKS);
    assert_int_equal(find_last(group)->steps[ASK].phase, RUN_STEP_UNKNOWN);
}

/* The group was down for long: nobody started it. */
TEST(test_a_step_that_is_too_late_asks, RUNS) {
    struct group *group = *state;
    assert_int_equal(start(group), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_UNKNOWN), CORE_OK);
    assert_int_equal(find_last(group)->phase, RUN_ASKS);
    assert_int_equal(choose(group, CHOICE_RETRY), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_STARTED), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_UNKNOWN), CORE_PHASE); /* a question is never unknown */
}

TEST(test_why_a_step_failed_stays, RUNS) {
    struct group *group = *state;
    struct run *run = start_scaling(group);
    run->steps[SCALE].detail = marked_format("no room");
    assert_int_equal(tell(group, RUN_STEP_FAILED), CORE_OK);
    assert_int_equal(choose(group, CHOICE_SKIP), CORE_OK);
    assert_int_equal(run->steps[SCALE].phase, RUN_STEP_SKIPPED);
    assert_string_equal(run->steps[SCALE].detail.whole, "no room");
}

/* Whatever `on_failure` says: nobody knows whether it may be done again. */
TEST(test_an_unknown_end_asks, RUNS) {
    struct group *group = *state;
    group->state->spec.services[0].runbooks[0].steps[SCALE].on_failure = FAILURE_CONTINUE;
    const struct run *run = start_scaling(group);
    assert_int_equal(tell(group, RUN_STEP_UNKNOWN), CORE_OK);
    assert_int_equal(run->phase, RUN_ASKS);
}

TEST(test_invariants_of_runs, RUNS) {
    struct group *group = *state;
    struct run *run = start_scaling(group);
    const struct run good = *run;
    assert_null(state_broken_invariant(group->state));
    run->phase = RUN_NONE;
    assert_non_null(state_broken_invariant(group->state));
    *run = good;
    run->number = 0;
    assert_non_null(state_broken_invariant(group->state));
    *run = good;
    run->step = run->step_count;
    assert_non_null(state_broken_invariant(group->state));
    *run = good;
    run->service[0] = 'x';
    assert_non_null(state_broken_invariant(group->state));
    *run = good;
}

TEST(test_only_a_later_veto_by_a_person_counts_as_an_answer, RUNS) {
    struct group *group = *state;
    struct run *run = start_scaling(group);
    assert_int_equal(group_override(group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    assert_false(state_has_persons_veto_after(group->state, "nocturnal", 0, 0));
    assert_int_equal(group_override(group, OVERRIDE_VETO, "", 0), CORE_OK);
    uint64_t index = group->index;
    assert_true(state_has_persons_veto_after(group->state, "nocturnal", index - 1, 0));
    assert_false(state_has_persons_veto_after(group->state, "nocturnal", index, 0));
    run->number = index; /* a run's veto has the index of the entry that began the run */
    assert_false(state_has_persons_veto_after(group->state, "nocturnal", 0, 0));
    run->phase = RUN_DONE;
    assert_true(state_has_persons_veto_after(group->state, "nocturnal", 0, 0));
}

TEST(test_all_places_are_open, RUNS) {
    struct group *group = *state;
    const struct run *run = start_scaling(group);
    for (uint32_t i = 1; i < RUN_MAX; i++) {
        group->state->runs[i] = *run;
        group->state->runs[i].number += i;
        (void)TEXT_COPY(group->state->runs[i].runbook, "other");
    }
    group->state->run_count = RUN_MAX;
    group->state->runs[0].runbook[0] = 'x';
    assert_int_equal(start(group), CORE_LIMIT);
}

/* --- steps that move the service --- */

enum { AWAY, PAUSE, BACK };

static int setup_drill(void **state) {
    (void)setup_runs(state);
    struct group *group = *state;
    struct spec_runbook *runbook = &group->state->spec.services[0].runbooks[0];
    runbook->steps[AWAY] = (struct spec_run_step){.kind = RUN_SWITCHOVER, .text = "us-west-2"};
    runbook->steps[PAUSE] = (struct spec_run_step){.kind = RUN_WAIT, .for_ms = 1000};
    runbook->steps[BACK] = (struct spec_run_step){.kind = RUN_FAILOVER, .text = "us-east-1"};
    return 0;
}

#define DRILL setup_drill, teardown_group

static enum core_error begin_move(struct group *group, const char *to, enum execution_kind kind) {
    const struct run *run = find_last(group);
    struct command *move = group_new_move(group, to, kind, 0);
    struct command *command = group_new(COMMAND_RUN_STEP);
    command->run_step = (struct command_run_step){
        .number = run->number, .step = run->step, .phase = RUN_STEP_STARTED, .move = move->move};
    free(move);
    return group_do(group, command);
}

/* The plan is: scale twice, capacity, switch, dns, dns-latch. Route 53's API is dead. */
TEST(test_a_move_by_the_latch_ends_its_step, DRILL) {
    struct group *group = *state;
    struct service *service = group_service(group);
    spec_add_latch(&group->state->spec);
    assert_int_equal(start(group), CORE_OK);
    struct run *run = find_last(group);
    assert_int_equal(begin_move(group, "us-west-2", EXECUTION_SWITCHOVER), CORE_OK);
    struct execution *execution = &service->execution;
    service->armed = true;
    assert_int_equal(tell(group, RUN_STEP_DONE), CORE_PHASE);
    assert_int_equal(group_do(group, group_next_step(group, 0)), CORE_OK); /* it begins */
    for (uint32_t i = 0; i < execution->step_count; i++) {
        execution->steps[i].phase = execution->steps[i].zone == 0 ? STEP_WAITING : STEP_DONE;
    }
    assert_true(run_move_is_latched(group->state, run));
    service->armed = false;
    assert_false(run_move_is_latched(group->state, run));
    service->armed = true;
    execution->epoch++;
    assert_false(run_move_is_latched(group->state, run));
    execution->epoch--;
    run->phase = RUN_ASKS;
    assert_int_equal(tell(group, RUN_STEP_DONE), CORE_PHASE);
    run->phase = RUN_OPEN;
    assert_int_equal(tell(group, RUN_STEP_DONE), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_STARTED), CORE_OK);
    assert_int_equal(run->step, PAUSE);
    assert_false(run_move_is_latched(group->state, run));
}

TEST(test_a_drill_goes_there_and_back, DRILL) {
    struct group *group = *state;
    assert_int_equal(start(group), CORE_OK);
    const struct run *run = find_last(group);
    assert_int_equal(tell(group, RUN_STEP_STARTED), CORE_MALFORMED); /* without its move */
    assert_int_equal(begin_move(group, "us-west-2", EXECUTION_FAILOVER), CORE_MALFORMED);
    assert_int_equal(begin_move(group, "us-west-2", EXECUTION_SWITCHOVER), CORE_OK);
    assert_string_equal(group_execution(group)->actor, "alice");
    assert_int_equal(tell(group, RUN_STEP_DONE), CORE_PHASE); /* apply knows it itself */
    group_carry_out(group);
    assert_int_equal(run->step, PAUSE);
    assert_int_equal(run->phase, RUN_OPEN);
    assert_string_equal(run->steps[AWAY].detail.whole, "done");
    assert_int_equal(tell(group, RUN_STEP_STARTED), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_DONE), CORE_OK);
    assert_int_equal(begin_move(group, "us-east-1", EXECUTION_FAILOVER), CORE_OK);
    group_carry_out(group);
    assert_int_equal(run->phase, RUN_DONE);
    assert_int_equal(group_service(group)->active, EAST);
}

TEST(test_a_move_that_ends_otherwise_asks, DRILL) {
    struct group *group = *state;
    assert_int_equal(start(group), CORE_OK);
    const struct run *run = find_last(group);
    assert_int_equal(begin_move(group, "us-west-2", EXECUTION_SWITCHOVER), CORE_OK);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    assert_int_equal(run->phase, RUN_ASKS);
    assert_string_equal(run->steps[AWAY].detail.whole,
                        execution_result_text(group_execution(group)->result));
    assert_int_equal(choose(group, CHOICE_RETRY), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_FAILED), CORE_OK); /* it may not begin */
    assert_int_equal(choose(group, CHOICE_RETRY), CORE_OK);
    assert_int_equal(tell(group, RUN_STEP_DONE), CORE_OK); /* there already */
    assert_int_equal(run->step, PAUSE);
}

/* A run's move is of whoever started the run: their services only. */
TEST(test_a_move_needs_the_starters_right, DRILL) {
    struct group *group = *state;
    assert_int_equal(group_do(group, group_new_run(group, "app-failure")), CORE_OK);
    struct run *run = find_last(group);
    assert_string_equal(run->owner, "");
    (void)TEXT_COPY(run->owner, "others");
    assert_int_equal(begin_move(group, "us-west-2", EXECUTION_SWITCHOVER), CORE_OWNER);
    assert_int_equal(run->steps[AWAY].phase, RUN_STEP_WAITING);
}

static void drop_target(struct spec_service *service) {
    service->target_count = 0;
}

TEST(test_a_spec_may_take_its_region_away, DRILL) {
    struct group *group = *state;
    assert_int_equal(start(group), CORE_OK);
    group->state->spec.services[0].runbook_count = 0; /* else the new spec breaks a rule */
    assert_int_equal(change(group, drop_target), CORE_OK);
    assert_int_equal(find_last(group)->phase, RUN_STOPPED);
}

TEST(test_words) {
    assert_string_equal(run_step_kind_text(RUN_PROGRAM), "run");
    assert_string_equal(run_step_phase_text(RUN_STEP_UNKNOWN), "unknown");
    assert_string_equal(run_phase_text(RUN_ABORTED), "aborted");
}

TEST(test_a_run_that_gave_way_has_not_failed) {
    static const struct {
        const char *why;
        bool scheduled, gave_way;
    } rows[] = {
        {"the spec changed", false, true},
        {"the service was released", false, true},
        {"the service moved meanwhile", true, true},
        {"the service moved meanwhile", false, false}, /* it asked, and a person ended it */
        {"exit status 1", true, false},
    };
    static struct run run = {.step_count = 2};
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        run.scheduled = rows[i].scheduled;
        run.steps[0].detail = marked_format("%s", rows[i].why);
        assert_int_equal(run_gave_way(&run), rows[i].gave_way);
    }
}
