/* What the leader makes of a node's word on a program. */
#include "../../../coordinator/executor/run_programs.h"

#include "core_test.h"

#define NOW_MS UINT64_C(1800000000000)
#define TIMEOUT_MS 60000

static struct run run;
static struct program_sight sight;
static struct command_run_step said;

/* n1 was given the program at its boot 1, and reports this of it at its boot 2. */
static struct report *arrange(struct group *group, enum run_step_phase phase) {
    struct report *report = group->reports[0];
    run = (struct run){.number = 7,
                       .service = "nocturnal",
                       .phase = RUN_OPEN,
                       .step_count = 1,
                       .ready_wall_ms = NOW_MS};
    run.steps[0] = (struct run_step){.what = {.kind = RUN_PROGRAM, .timeout_ms = TIMEOUT_MS},
                                     .phase = RUN_STEP_STARTED,
                                     .node_id = 1,
                                     .boot = 1,
                                     .start_index = group->index};
    report->boot = 2;
    report->wall_ms = NOW_MS;
    report->applied_index = group->index;
    report->programs[0] =
        (struct report_program){.run = 7, .phase = phase, .detail = MARKED_OF("its words")};
    report->program_count = 1;
    sight = (struct program_sight){.report = report, .wall_ms = NOW_MS};
    return report;
}

/* RUN_STEP_WAITING: nothing is proposed. */
static enum run_step_phase proposed(const struct group *group) {
    memset(&said, 0, sizeof said);
    return run_program_judge(group->state, &run, &sight, &said) ? said.phase : RUN_STEP_WAITING;
}

TEST(test_a_beginning_is_committed_once, ADOPTED) {
    (void)arrange(*state, RUN_STEP_STARTED);
    assert_int_equal(proposed(*state), RUN_STEP_STARTED);
    assert_true(said.has_begun);
    run.steps[0].has_begun = true;
    assert_int_equal(proposed(*state), RUN_STEP_WAITING);
    assert_string_equal(said.detail.whole, "its words");
    (void)arrange(*state, RUN_STEP_STARTED);
    run.steps[0].start_index = 0; /* as old releases have stored it */
    assert_int_equal(proposed(*state), RUN_STEP_WAITING);
}

TEST(test_what_never_began_starts_again, ADOPTED) {
    struct group *group = *state;
    struct report *report = arrange(group, RUN_STEP_WAITING);
    assert_int_equal(proposed(group), RUN_STEP_STARTED);
    assert_false(said.has_begun);
    assert_int_equal(said.boot, 2);
    report->applied_index--; /* of the start before */
    assert_int_equal(proposed(group), RUN_STEP_WAITING);
    arrange(group, RUN_STEP_WAITING)->wall_ms += 20000;
    assert_int_equal(proposed(group), RUN_STEP_FAILED);
    (void)arrange(group, RUN_STEP_WAITING);
    run.ready_wall_ms -= RUN_START_WITHIN_MS;
    assert_int_equal(proposed(group), RUN_STEP_UNKNOWN);
    (void)arrange(group, RUN_STEP_WAITING);
    run.steps[0].has_begun = true;
    assert_int_equal(proposed(group), RUN_STEP_UNKNOWN);
    (void)arrange(group, RUN_STEP_WAITING);
    group->state->nodes_index = group->index + 1;
    assert_int_equal(proposed(group), RUN_STEP_UNKNOWN);
}

TEST(test_a_silent_node_is_named, ADOPTED) {
    struct group *group = *state;
    struct report *report = arrange(group, RUN_STEP_STARTED);
    group->state->nodes[0].expired = true;
    assert_int_equal(proposed(group), RUN_STEP_WAITING);
    assert_string_equal(said.detail.whole, "n1 is silent; the program may still run there");
    sight.passed_ms = TIMEOUT_MS + RUN_SILENT_MS;
    assert_int_equal(proposed(group), RUN_STEP_UNKNOWN);
    assert_string_equal(said.detail.whole, "n1 hasn't told how it ended");
    report->programs[0].phase = RUN_STEP_DONE; /* its last word counts */
    assert_int_equal(proposed(group), RUN_STEP_DONE);
    run.steps[0].node_id = 9;
    sight = (struct program_sight){.wall_ms = NOW_MS};
    assert_int_equal(proposed(group), RUN_STEP_UNKNOWN);
    assert_string_equal(said.detail.whole, "its node has left the group");
}
