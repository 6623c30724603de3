/* The leader and a run of `before_switch`: pauses, the time-out, and a program that was stopped. */
#include "driver/capacity.h"
#include "executor/runs.h"
#include "play.h"
#include "readings/table.h"

static struct {
    struct group *group;
    uv_loop_t loop;
    struct runs *runs;
    driver_send_cb on_sent; /* of the request that the cluster has yet to answer */
    void *sent_context;
} leader;

static void act_silently(struct driver *driver, const struct capacity_target *target,
                         enum capacity_aim aim, const char *eid, uint64_t deadline_boottime_ms,
                         driver_send_cb on_sent, void *context) {
    (void)driver, (void)target, (void)aim, (void)eid, (void)deadline_boottime_ms;
    leader.on_sent = on_sent;
    leader.sent_context = context;
}

static void answer_request(void) {
    driver_send_cb on_sent = leader.on_sent;
    leader.on_sent = NULL;
    if (on_sent != NULL) {
        on_sent(leader.sent_context, &(struct driver_sent){.reply = DRIVER_REPLY_ACCEPTED});
    }
}

static uint64_t stopwatch_ms(void *context) {
    (void)context;
    return leader.group->now_ms;
}

static uint64_t wall_ms(void *context) {
    (void)context;
    return leader.group->wall_ms;
}

static const struct state *state_now(void *context) {
    (void)context;
    return leader.group->state;
}

static const struct report *report_of(void *context, uint64_t node_id) {
    (void)context;
    return leader.group->reports[state_find_node(leader.group->state, node_id)];
}

static void commit(void *context, const struct command *command, propose_cb on_done,
                   void *done_context) {
    struct command *copy = group_new(command->kind);
    (void)context;
    *copy = *command;
    enum core_error answer = group_do(leader.group, copy);
    on_done(done_context, ERROR_OK, answer, leader.group->index);
}

static void on_closed(void *context) {
    (void)context;
}

static struct readings readings;

static int setup_leader(void **state) {
    static const struct clock clock = {.boottime_ms = stopwatch_ms, .wall_ms = wall_ms};
    static const struct capacity_ops capacity = {.act = act_silently};
    static const struct driver_ops ops = {.capacity = &capacity};
    static struct driver cluster = {.ops = &ops};
    const struct runs_options options = {.loop = &leader.loop,
                                         .clock = &clock,
                                         .drivers = {[KIND_KUBERNETES] = &cluster},
                                         .readings = &readings,
                                         .report = report_of,
                                         .proposer = {.propose = commit, .state = state_now}};
    *state = leader.group = play_open(WITH_RUNBOOK);
    assert_int_equal(uv_loop_init(&leader.loop), 0);
    readings_forget(&readings);
    leader.runs = runs_create(&options);
    return 0;
}

static int teardown_leader(void **state) {
    answer_request();
    runs_close(leader.runs, on_closed, NULL);
    assert_int_equal(uv_run(&leader.loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&leader.loop), 0);
    return play_teardown(state);
}

#define LEADING setup_leader, teardown_leader

/* Both clocks go on, and the leader looks at its runs once. */
static void look_after(uint64_t time_ms) {
    leader.group->now_ms += time_ms;
    leader.group->wall_ms += time_ms;
    runs_lead(leader.runs, true, leader.group->term);
    (void)uv_run(&leader.loop, UV_RUN_NOWAIT);
}

/* The run's node reports that its program is in this phase. */
static void report_program(const struct run *run, uint32_t step, enum run_step_phase phase) {
    group_report(leader.group, EVERYBODY, all_up);
    struct report *report = leader.group->reports[run->steps[step].node_id - 1];
    report->programs[0] = (struct report_program){.run = run->number, .step = step, .phase = phase};
    report->program_count = 1;
}

TEST(test_the_time_out_stands_still_under_a_pause, LEADING) {
    struct group *group = *state;
    play_order(group, EXECUTION_FAILOVER, WEST);
    const struct run *run = play_begin_run(group);
    look_after(0);
    report_program(run, 0, RUN_STEP_DONE);
    assert_int_equal(group_override(group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    look_after(RUNBOOK_TIMEOUT_MS / 2);
    assert_int_equal(run->step, 1);
    look_after(0);
    look_after(2 * RUN_START_WITHIN_MS);
    assert_int_equal(run->phase, RUN_OPEN);
    assert_int_equal(run->steps[1].phase, RUN_STEP_WAITING);
    assert_non_null(strstr(readings_run_trouble(&readings, run->number).whole, "pause"));
    play_lift(group, OVERRIDE_PAUSE, "");
    group_report(group, EVERYBODY, all_up);
    look_after(0);
    assert_int_equal(run->steps[1].phase, RUN_STEP_STARTED);
    report_program(run, 1, RUN_STEP_STARTED);
    look_after(RUNBOOK_TIMEOUT_MS / 2 - 1);
    assert_int_equal(run->phase, RUN_OPEN);
    look_after(1);
    assert_int_equal(run->phase, RUN_STOPPED);
}

TEST(test_the_time_out_does_not_wait_for_a_request_that_hangs, LEADING) {
    struct group *group = leader.group = play_open(WITH_RUNBOOK | WITH_COPIES);
    group->state->spec.services[0].runbooks[0].steps[0] = (struct spec_run_step){
        .kind = RUN_SCALE, .text = "app", .copies = 2, .timeout_ms = 2 * RUNBOOK_TIMEOUT_MS};
    play_order(group, EXECUTION_FAILOVER, WEST);
    const struct run *run = play_begin_run(group);
    look_after(0);
    look_after(0);
    assert_non_null(leader.on_sent);
    look_after(RUNBOOK_TIMEOUT_MS - 1);
    assert_int_equal(run->phase, RUN_OPEN);
    look_after(1);
    assert_int_equal(run->phase, RUN_STOPPED);
    answer_request(); /* the late answer changes nothing */
    look_after(0);
    assert_int_equal(run->phase, RUN_STOPPED);
    play_until(group, STEP_SWITCH);
}

/* Returns the run of the move back, whose first step waits for the stopped program. */
static const struct run *go_back_while_the_program_runs(struct group *group) {
    play_order(group, EXECUTION_SWITCHOVER, WEST);
    const struct run *stopped = play_begin_run(group);
    look_after(0);
    assert_int_equal(stopped->steps[0].node_id, WEST + 1);
    assert_int_equal(group_choice(group, COMMAND_CANCEL, ""), CORE_OK);
    report_program(stopped, 0, RUN_STEP_STARTED);
    play_order(group, EXECUTION_SWITCHOVER, EAST);
    const struct run *run = play_begin_run(group);
    look_after(5000);
    assert_int_equal(run->steps[0].phase, RUN_STEP_WAITING);
    assert_non_null(strstr(readings_run_trouble(&readings, run->number).whole, "stopped program"));
    return run;
}

TEST(test_a_step_waits_until_a_stopped_program_has_ended, LEADING) {
    struct group *group = *state;
    const struct run *run = go_back_while_the_program_runs(group);
    group_report(group, EVERYBODY, all_up);
    group->reports[WEST]->program_count = 0;
    look_after(0);
    assert_int_equal(run->steps[0].phase, RUN_STEP_STARTED);
}

TEST(test_a_step_does_not_wait_for_a_program_on_a_silent_node, LEADING) {
    struct group *group = *state;
    const struct run *run = go_back_while_the_program_runs(group);
    group_report(group, EVERYBODY, all_up);
    group->state->nodes[WEST].expired = true;
    look_after(0);
    assert_int_equal(run->steps[0].phase, RUN_STEP_STARTED);
}
