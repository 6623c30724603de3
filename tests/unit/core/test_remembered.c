/* What the state remembers of `before_switch`: regions that may be writable, a program that was
 * stopped, and the time that a pause has held the run. */
#include "core/before_switch.h"
#include "play.h"

static uint32_t stray(struct group *group) {
    return before_switch_stray_region(group_service(group));
}

static void cancel(struct group *group) {
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
}

static const struct run *begin_move(struct group *group, enum execution_kind kind, uint32_t to) {
    play_order(group, kind, to);
    return play_begin_run(group);
}

/* A switchover to the west was cancelled while its first program ran. */
static struct group *open_cancelled(uint32_t features) {
    struct group *group = play_open(features | WITH_RUNBOOK);
    const struct run *run = begin_move(group, EXECUTION_SWITCHOVER, WEST);
    assert_int_equal(play_run_step(group, run, RUN_STEP_STARTED), CORE_OK);
    cancel(group);
    return group;
}

static void assert_runs_for(const struct run *run, const char *from, const char *to) {
    assert_string_equal(run->from, from);
    assert_string_equal(run->to, to);
}

/* --- regions that may be writable --- */

TEST(test_a_move_whose_run_is_done_leaves_nothing, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    const struct run *run = begin_move(group, EXECUTION_SWITCHOVER, WEST);
    assert_int_equal(group_service(group)->writable, BIT(EAST) | BIT(WEST));
    play_finish_run(group, run);
    assert_int_equal(group_service(group)->writable, BIT(WEST));
    play_on(group);
    assert_int_equal(group_service(group)->writable, 0);
}

TEST(test_the_way_back_names_the_other_region_after_a_repair, PLAY) {
    struct group *group = open_cancelled(0);
    play_order(group, EXECUTION_REPAIR, EAST);
    play_on(group);
    assert_int_equal(stray(group), WEST);
    assert_runs_for(begin_move(group, EXECUTION_SWITCHOVER, EAST), "us-west-2", "us-east-1");
    assert_int_equal(group_execution(group)->from, WEST);
    play_on(group);
    assert_int_equal(stray(group), NONE_INDEX);
}

TEST(test_a_switch_without_a_finished_run_remembers_the_origin, PLAY) {
    for (uint32_t is_released = 0; is_released < 2; is_released++) {
        struct group *group = play_open(WITH_RUNBOOK);
        play_order(group, EXECUTION_FAILOVER, WEST);
        if (is_released) {
            play_until(group, STEP_BEFORE_SWITCH);
            assert_int_equal(group_choice(group, COMMAND_RELEASE, "before_switch"), CORE_OK);
        } else {
            play_program(group, play_begin_run(group), RUN_STEP_FAILED);
        }
        play_on(group);
        assert_int_equal(group_service(group)->active, WEST);
        assert_int_equal(group_service(group)->writable, BIT(EAST) | BIT(WEST));
    }
}

TEST(test_only_a_successful_run_of_that_runbook_forgets_a_region, PLAY) {
    struct group *group = open_cancelled(0);
    struct spec *spec = play_spec(group);
    struct spec_service *service = &spec->services[0];
    service->runbooks[service->runbook_count++] = service->runbooks[0];
    (void)TEXT_COPY(service->runbooks[1].name, "verify");
    service->runbooks[1].timeout_ms = 0;
    service->runbooks[1].after_failover = true;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    play_order(group, EXECUTION_FAILOVER, WEST);
    play_program(group, play_begin_run(group), RUN_STEP_FAILED);
    play_on(group);
    play_finish_run(group, group_start_run(group, "verify"));
    play_program(group, group_start_run(group, "prepare"), RUN_STEP_FAILED);
    assert_int_equal(stray(group), EAST);
    const struct run *run = group_start_run(group, "prepare");
    assert_runs_for(run, "us-east-1", "us-west-2");
    play_finish_run(group, run);
    assert_int_equal(stray(group), NONE_INDEX);
}

TEST(test_each_run_forgets_one_region, PLAY) {
    struct group *group = open_cancelled(WITH_MORE_REGIONS);
    assert_runs_for(begin_move(group, EXECUTION_SWITCHOVER, NORTH), "us-east-1", "north");
    play_on(group);
    assert_int_equal(group_service(group)->writable, BIT(WEST) | BIT(NORTH));
    const struct run *run = group_start_run(group, "prepare");
    assert_runs_for(run, "us-west-2", "north");
    play_finish_run(group, run);
    assert_int_equal(stray(group), NONE_INDEX);
}

/* A person starts the runbook for the east while the move's switch waits, and lets the run go on
 * after the switch. */
TEST(test_a_run_for_a_region_that_was_left_meanwhile_is_remembered, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    play_finish_run(group, begin_move(group, EXECUTION_SWITCHOVER, WEST));
    const struct run *run = group_start_run(group, "prepare");
    assert_runs_for(run, "us-west-2", "us-east-1");
    play_on(group);
    assert_int_equal(group_choose(group, run, CHOICE_RETRY), CORE_OK);
    play_finish_run(group, run);
    assert_int_equal(stray(group), EAST);
}

TEST(test_an_adoption_forgets_all_regions, PLAY) {
    struct group *group = open_cancelled(0);
    play_order(group, EXECUTION_ADOPT, EAST);
    play_on(group);
    assert_int_equal(group_service(group)->writable, 0);
}

/* The run's program may make the west writable after the adoption, and the run may never end. */
TEST(test_an_adoption_remembers_the_region_of_an_open_run, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    play_assert_arrives(group, WEST);
    play_order(group, EXECUTION_ADOPT, EAST);
    const struct run *run = group_start_run(group, "prepare");
    assert_string_equal(run->to, "us-west-2");
    play_on(group);
    assert_int_equal(group_service(group)->active, EAST);
    assert_int_equal(stray(group), WEST);
}

/* The runbook would make the only writable store read-only. */
TEST(test_a_run_never_leaves_the_region_in_which_the_service_was_adopted_again, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    play_finish_run(group, begin_move(group, EXECUTION_SWITCHOVER, WEST));
    play_on(group);
    group->state->services[0].adopted = false;
    group->state->services[0].active = NONE_INDEX;
    play_order(group, EXECUTION_ADOPT, EAST);
    play_on(group);
    assert_runs_for(group_start_run(group, "prepare"), "", "us-east-1");
}

TEST(test_a_spec_without_the_runbook_forgets_all_regions, PLAY) {
    struct group *group = open_cancelled(0);
    struct spec *spec = play_spec(group);
    spec->services[0].before_switch[0] = '\0';
    spec->services[0].runbooks[0].timeout_ms = 0;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_int_equal(group_service(group)->writable, 0);
}

/* --- specs that change the places of regions --- */

/* The same regions, with the same values and URLs, in another order. */
static struct spec *swap_west_and_north(const struct group *group) {
    struct spec *spec = play_spec(group);
    struct spec_service *service = &spec->services[0];
    const struct spec_service *old = &group->state->spec.services[0];
    spec->regions[WEST] = group->state->spec.regions[NORTH];
    spec->regions[NORTH] = group->state->spec.regions[WEST];
    service->targets[0] = NORTH;
    service->targets[1] = WEST;
    service->records[0].value[WEST] = old->records[0].value[NORTH];
    service->records[0].value[NORTH] = old->records[0].value[WEST];
    (void)TEXT_COPY(service->checks[0].url[WEST], old->checks[0].url[NORTH]);
    (void)TEXT_COPY(service->checks[0].url[NORTH], old->checks[0].url[WEST]);
    return spec;
}

TEST(test_what_is_remembered_follows_a_region_to_its_new_place, PLAY) {
    struct group *group = open_cancelled(WITH_MORE_REGIONS);
    struct service *service = group_service(group);
    play_kill(group, WEST);
    service->failed_start_ms[WEST] = 4711;
    service->execution.approved_to = WEST;
    service->users_behind = BIT(WEST);
    (void)TEXT_COPY(service->execution.approved_by, "alice");
    assert_int_equal(group_spec(group, swap_west_and_north(group)), CORE_OK);
    assert_int_equal(service->writable, BIT(EAST) | BIT(NORTH));
    assert_int_equal(standing_of(group->state, 0, NORTH), STANDING_DEAD);
    assert_int_equal(standing_of(group->state, 0, WEST), STANDING_WELL);
    assert_int_equal(service->failed_start_ms[NORTH], 4711);
    assert_int_equal(service->failed_start_ms[WEST], 0);
    assert_int_equal(move_users_region(service), NORTH);
    assert_int_equal(service->execution.approved_to, NORTH);
}

TEST(test_a_region_that_leaves_the_spec_is_forgotten, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK | WITH_MORE_REGIONS);
    (void)begin_move(group, EXECUTION_SWITCHOVER, SOUTH);
    cancel(group);
    struct spec *spec = play_spec(group);
    spec->region_count--;
    spec->services[0].target_count--;
    assert_int_equal(group_spec(group, spec), CORE_OK);
    assert_int_equal(group_service(group)->writable, 0);
    assert_string_equal(begin_move(group, EXECUTION_SWITCHOVER, EAST)->to, "us-east-1");
    play_on(group);
    assert_int_equal(lease_region(group->state, 0), EAST);
}

/* --- a program that was stopped --- */

static bool awaits(const struct group *group, const struct run *run, const struct report *report) {
    return before_switch_awaits_program(group->state, run, report);
}

TEST(test_the_next_run_waits_until_the_node_reports_the_program_no_more, PLAY) {
    struct group *group = open_cancelled(0);
    const struct started_program *program = before_switch_stopped_program(group->state, 0);
    assert_non_null(program);
    const struct run *run = begin_move(group, EXECUTION_SWITCHOVER, EAST);
    struct report *report = group->reports[EU];
    const struct report_program running = {.run = program->run, .phase = RUN_STEP_STARTED};
    assert_true(awaits(group, run, NULL));
    assert_false(awaits(group, run, report));
    report->programs[report->program_count++] = running;
    assert_true(awaits(group, run, report));
    uint32_t *const others[] = {&report->programs[0].step, &report->programs[0].retry};
    for (size_t i = 0; i < ARRAY_LENGTH(others); i++) {
        ++*others[i];
        assert_false(awaits(group, run, report));
        report->programs[0] = running;
    }
    report->programs[0].run++;
    assert_false(awaits(group, run, report));
    report->programs[0] = (struct report_program){.run = program->run, .phase = RUN_STEP_FAILED};
    assert_false(awaits(group, run, report));
    report->applied_index = program->start_index - 1; /* the node may yet start the program */
    assert_true(awaits(group, run, report));
    group->state->nodes[EU].expired = true;
    assert_false(awaits(group, run, report));
}

TEST(test_a_program_is_stopped_unless_its_node_has_told_its_end, PLAY) {
    static const struct {
        enum run_step_phase end;
        bool is_stopped;
    } ends[] = {{RUN_STEP_DONE, false},
                {RUN_STEP_FAILED, false},
                {RUN_STEP_UNKNOWN, true},
                {RUN_STEP_LAPSED, true}};
    for (size_t i = 0; i < ARRAY_LENGTH(ends); i++) {
        struct group *group = play_open(WITH_RUNBOOK);
        const struct run *run = begin_move(group, EXECUTION_SWITCHOVER, WEST);
        assert_int_equal(play_run_step(group, run, RUN_STEP_STARTED), CORE_OK);
        assert_null(before_switch_stopped_program(group->state, 0));
        play_program(group, run, ends[i].end);
        assert_int_equal(awaits(group, run, NULL), ends[i].is_stopped);
    }
}

TEST(test_a_stopped_program_outlasts_runs_that_start_nothing, PLAY) {
    struct group *group = open_cancelled(0);
    const struct run *run = begin_move(group, EXECUTION_FAILOVER, WEST);
    assert_int_equal(play_run_step(group, run, RUN_STEP_FAILED), CORE_OK); /* it finds no node */
    play_on(group);
    assert_true(awaits(group, group_start_run(group, "prepare"), NULL));
}

/* --- pauses --- */

TEST(test_a_pause_holds_the_run_between_its_steps_and_stops_its_time, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    const struct run *run = begin_move(group, EXECUTION_FAILOVER, WEST);
    assert_int_equal(play_run_step(group, run, RUN_STEP_STARTED), CORE_OK);
    assert_int_equal(group_override(group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    assert_false(before_switch_is_paused(group->state, run));
    play_wait(group, 20); /* the program still runs, so this time counts */
    play_program(group, run, RUN_STEP_DONE);
    assert_true(before_switch_is_paused(group->state, run));
    assert_int_equal(play_run_step(group, run, RUN_STEP_STARTED), CORE_IN_PROGRESS);
    play_wait(group, 7200);
    play_lift(group, OVERRIDE_PAUSE, "");
    assert_int_equal(group->wall_ms - run->timed_wall_ms, 20000);
    assert_int_equal(run->ready_wall_ms, group->wall_ms);
    play_on(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
}

TEST(test_a_pause_that_runs_out_lets_the_run_go_on, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    const struct run *run = begin_move(group, EXECUTION_SWITCHOVER, WEST);
    group->wall_ms -= 3000; /* the next leader's clock is behind */
    assert_int_equal(group_override(group, OVERRIDE_PAUSE, "", 600000), CORE_OK);
    play_wait(group, 600);
    assert_int_equal(run->timed_wall_ms, group->wall_ms);
    assert_int_equal(play_run_step(group, run, RUN_STEP_STARTED), CORE_OK);
}

TEST(test_a_person_who_skipped_the_pause_is_not_held_by_it, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    assert_int_equal(group_override(group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_FAILOVER, GATE_BIT(GATE_PAUSED)),
                     CORE_OK);
    play_on(group);
    assert_int_equal(group_execution(group)->result, RESULT_DONE);
}

TEST(test_a_program_that_never_began_does_not_start_under_a_pause, PLAY) {
    struct group *group = play_open(WITH_RUNBOOK);
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    const struct run *run = play_begin_run(group);
    assert_int_equal(play_run_step(group, run, RUN_STEP_STARTED), CORE_OK);
    assert_int_equal(group_override(group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    assert_int_equal(play_run_step(group, run, RUN_STEP_STARTED), CORE_IN_PROGRESS);
    play_lift(group, OVERRIDE_PAUSE, "");
    assert_int_equal(play_run_step(group, run, RUN_STEP_STARTED), CORE_OK);
}
