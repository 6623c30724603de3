/* When the fences of services with a lease are read, and how long leases wait for that. */
#include "watch/fence_watch.h"

#include "executor_test.h"

#define EVERY_MS 60000
#define LEASED 6 /* the bits of the services with a lease */

static struct scene scene;
static struct fence_watch *watch;

static const struct state *state_of(void *context) {
    (void)context;
    return scene.group.state;
}

static int begin(void **state) {
    (void)state;
    struct spec *spec = spec_example();
    (void)spec_add_service(spec, "reports");
    (void)spec_add_service(spec, "billing");
    spec->services[1].policy.lease_ms = spec->services[2].policy.lease_ms = 10000;
    scene_open_with(&scene, spec);
    free(spec);
    const struct poller_options options = {.loop = &scene.loop,
                                           .clock = &scene.clock,
                                           .proposer = {.state = state_of},
                                           .every_ms = EVERY_MS,
                                           .drivers = SCENE_DRIVERS(&scene)};
    watch = fence_watch_create(&options);
    scene.holds_background = true;
    poller_begin(POLLER(watch), &(struct poller_schedule){.pace = POLL_WITH_REPORT});
    poller_lead(POLLER(watch), true, scene.group.term);
    return 0;
}

static int end(void **state) {
    (void)state;
    poller_close(POLLER(watch));
    scene_close(&scene);
    poller_destroy(POLLER(watch));
    return 0;
}

#define WATCHED begin, end

/* Returns the number of open reads. */
static uint32_t poll_after(uint64_t ms) {
    scene_pass_ms(&scene, ms);
    poller_run(POLLER(watch));
    return scene.request_count;
}

static void answer_all(void) {
    while (scene.request_count > 0) {
        scene_answer(&scene, scene_read(&scene));
    }
}

TEST(test_an_ordinary_leader_reads_in_turn_and_doubts_nothing, WATCHED) {
    assert_int_equal(poll_after(0), 1);
    assert_int_equal(poll_after(249), 1);
    assert_int_equal(poll_after(1), 2);
    assert_int_equal(fence_watch_doubts(watch), 0);
    answer_all();
    assert_int_equal(poll_after(EVERY_MS / 2 - 251), 0);
    assert_int_equal(poll_after(1), 1);
    assert_string_equal(scene_read(&scene)->target->service, "reports");
}

TEST(test_a_read_that_hangs_holds_only_its_own_lease_and_not_for_long, WATCHED) {
    fence_watch_note_return(watch);
    assert_int_equal(poll_after(0), 2);
    assert_int_equal(fence_watch_doubts(watch), LEASED);
    scene_answer(&scene, scene.requests[1]);
    (void)poll_after(3249);
    assert_int_equal(fence_watch_doubts(watch), 2);
    (void)poll_after(1);
    assert_int_equal(fence_watch_doubts(watch), 0);
}

TEST(test_a_read_that_fails_ends_the_wait_and_is_repeated_in_turn, WATCHED) {
    fence_watch_note_return(watch);
    assert_int_equal(poll_after(0), 2);
    scene_fail_read(&scene, scene_read(&scene), ERROR_UNAVAILABLE, "status 503");
    answer_all();
    assert_int_equal(fence_watch_doubts(watch), 0);
    assert_int_equal(poll_after(EVERY_MS / 2), 1);
    assert_string_equal(scene_read(&scene)->target->service, "reports");
}

TEST(test_a_read_from_before_the_return_is_repeated, WATCHED) {
    assert_int_equal(poll_after(0), 1);
    fence_watch_note_return(watch);
    answer_all();
    assert_int_equal(fence_watch_doubts(watch), LEASED);
    assert_int_equal(poll_after(0), 2);
    answer_all();
    assert_int_equal(fence_watch_doubts(watch), 0);
}

TEST(test_only_an_election_soon_after_the_return_renews_the_doubt, WATCHED) {
    poller_lead(POLLER(watch), false, scene.group.term);
    fence_watch_note_return(watch);
    scene_pass_ms(&scene, 14000);
    poller_lead(POLLER(watch), true, scene.group.term + 1);
    assert_int_equal(fence_watch_doubts(watch), LEASED);
    assert_int_equal(poll_after(0), 2);
    answer_all();
    scene.group.state->spec_index++;
    (void)poll_after(0);
    assert_int_equal(fence_watch_doubts(watch), 0);
    scene_pass_ms(&scene, 1000);
    poller_lead(POLLER(watch), true, scene.group.term + 2);
    assert_int_equal(fence_watch_doubts(watch), 0);
}

TEST(test_a_successors_fence_stops_the_lease_at_once, WATCHED) {
    static struct policy_input input;
    (void)TEXT_COPY(scene_target(&scene, "reports", "Z1")->fence, "prod/reports/900.9/1");
    (void)TEXT_COPY(scene_target(&scene, "billing", "Z1")->fence, "prod/reports/900.9/1");
    (void)poll_after(0);
    (void)poll_after(250);
    answer_all();
    assert_int_equal(fence_watch_doubts(watch), 2);
    fence_watch_add_fences(watch, &input);
    assert_int_equal(input.newest_fences[1].incarnation, 900);
    assert_int_equal(input.newest_fences[2].incarnation, 0);
}
