/* Which starts a node withdraws while they wait for the thread that uses the disk. */
#include "../../../coordinator/executor/program_errands.h"

#include "core_test.h"

static uv_sem_t disk;
static bool was_started;

/* Replaces program_errands.c with a disk that hangs until the test releases it. */
void errands_carry_out(struct errands *errands) {
    const struct errand *errand = STAILQ_FIRST(&errands->list);
    uv_sem_wait(&disk);
    was_started = errand->kind == ERRAND_START && !atomic_load(&errand->is_withdrawn);
}

static uint64_t read_clock(void *context) {
    (void)context;
    return 1000;
}

static void ignore_news(void *context) {
    (void)context;
}

/* Returns whether the program is started if `meanwhile` happens while the disk hangs. */
static bool starts_despite(struct state *state, enum run_phase phase,
                           void (*meanwhile)(struct local_programs *programs)) {
    static const struct clock clock = {read_clock, read_clock, NULL};
    static const struct node_config config;
    static struct local_programs programs;
    uv_loop_t loop;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(uv_sem_init(&disk, 0), 0);
    programs = (struct local_programs){.loop = &loop,
                                       .config = &config,
                                       .clock = &clock,
                                       .state = state,
                                       .node_id = 1,
                                       .boot = 1,
                                       .on_news = ignore_news};
    state->run_count = 1;
    state->runs[0] =
        (struct run){.number = 7, .service = "nocturnal", .phase = RUN_OPEN, .step_count = 1};
    state->runs[0].steps[0] = (struct run_step){.what = {.kind = RUN_PROGRAM, .text = "flush"},
                                                .phase = RUN_STEP_STARTED,
                                                .node_id = 1,
                                                .boot = 1,
                                                .start_index = 5};
    local_programs_run(&programs);
    state->runs[0].phase = phase;
    meanwhile(&programs);
    uv_sem_post(&disk);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&loop), 0);
    uv_sem_destroy(&disk);
    state->run_count = 0;
    return was_started;
}

TEST(test_a_start_is_withdrawn_if_its_run_ends, ADOPTED) {
    struct group *group = *state;
    assert_true(starts_despite(group->state, RUN_OPEN, local_programs_on_applied));
    assert_false(starts_despite(group->state, RUN_ABORTED, local_programs_on_applied));
}

/* The step is the same after the repair, but the waiting start has a copy of the damaged command.
 */
TEST(test_a_start_from_a_damaged_state_is_withdrawn, ADOPTED) {
    struct group *group = *state;
    assert_false(starts_despite(group->state, RUN_OPEN, local_programs_withdraw_all));
}
