/* For how long a move has made no progress, as a node that starts without a quorum measures it. */

#include "test.h"
#include "explain/waiting_steps.h"

#define STARTED_MS 1000
#define ALONE_MS 90000

static struct state group_state;
static struct waiting_steps waiting_steps;

/* The disk holds a failover that has switched, and has sent its changes to two zones. */
static int start_alone(void **context) {
    (void)context;
    struct execution *execution = &group_state.services[0].execution;
    group_state.spec.service_count = 1;
    group_state.spec.region_count = 2;
    group_state.services[0].active = 1;
    *execution = (struct execution){.epoch = 2,
                                    .kind = EXECUTION_FAILOVER,
                                    .phase = EXECUTION_RUNNING,
                                    .to = 1,
                                    .step_count = 2};
    for (uint32_t i = 0; i < execution->step_count; i++) {
        execution->steps[i] = (struct step){.kind = STEP_DNS, .phase = STEP_ATTEMPTED, .zone = i};
    }
    waiting_steps = (struct waiting_steps){0};
    waiting_steps_note(&waiting_steps,
                       &(struct facts){.state = &group_state, .now_ms = STARTED_MS});
    return 0;
}

static struct waiting_facts look_later(bool was_caught_up) {
    const struct facts facts = {
        .state = &group_state, .now_ms = STARTED_MS + ALONE_MS, .was_caught_up = was_caught_up};
    return waiting_steps_read(&waiting_steps, &facts, 0);
}

TEST(test_the_time_without_a_quorum_counts, start_alone) {
    assert_int_equal(look_later(true).for_ms, ALONE_MS);
    assert_int_equal(look_later(true).stalled_ms, ALONE_MS);
}

/* The other nodes may have ended the move long ago. */
TEST(test_no_time_counts_before_the_node_has_caught_up, start_alone) {
    assert_int_equal(look_later(false).for_ms, 0);
    assert_int_equal(look_later(false).stalled_ms, 0);
}

TEST(test_the_time_begins_anew_if_the_move_has_gone_on, start_alone) {
    group_state.services[0].execution.steps[0].phase = STEP_DONE;
    assert_int_equal(look_later(true).for_ms, 1);
    assert_int_equal(look_later(true).stalled_ms, 0);
}
