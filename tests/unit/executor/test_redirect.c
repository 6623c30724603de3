/* The step `dns` when its target has changed behind the move's back: a person has pointed the
 * records to another region, or a request of an earlier move arrives late at the latch. */
#include "core/capacity.h"
#include "core/move.h"
#include "core/standing.h"
#include "core/steady.h"
#include "driver/latch.h"
#include "executor_test.h"
#include "play.h"

#define THIRD_ADDRESS "192.0.2.9" /* of the region that spec_add_region adds */
#define LATCH 2                   /* the latch's step in a plan with one zone */

static int setup_with(void **state, struct spec *spec) {
    static struct scene scene;
    scene_open_with(&scene, spec);
    free(spec);
    *state = &scene;
    return 0;
}

/* --- records that a person has pointed to a third region --- */

static int setup_three_regions(void **state) {
    struct spec *spec = spec_example();
    struct spec_service *service = &spec->services[0];
    assert_int_equal(spec_add_region(spec, "north"), NORTH);
    (void)TEXT_COPY(service->checks[0].url[NORTH], "http://north/");
    return setup_with(state, spec);
}

#define THREE_REGIONS setup_three_regions, teardown_scene

/* The east is dead, and a failover has switched to the west. Its read of the zone is under way. */
static void switch_from_dead_east(struct scene *scene) {
    scene->allows_all = true; /* the executor's own check must stand without the rule */
    play_vote(&scene->group, NORTH, OPINION_UP);
    play_vote(&scene->group, WEST, OPINION_UP);
    play_kill(&scene->group, EAST);
    begin_move(scene);
}

static void assert_waits_for_the_west(struct scene *scene) {
    uint32_t sends = scene->sends;
    scene_settle(scene, 100);
    assert_int_equal(scene->sends, sends);
    assert_string_equal(scene_trouble(scene, "nocturnal", DNS),
                        "the records point to north, and stay there while us-west-2 is down");
}

static void assert_arrives(struct scene *scene) {
    scene_settle(scene, 100);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_DONE);
    assert_int_equal(the_target(scene)->landed, 1);
}

TEST(test_records_stay_in_a_living_region_while_the_destination_is_down, THREE_REGIONS) {
    struct scene *scene = *state;
    switch_from_dead_east(scene);
    play_vote(&scene->group, WEST, OPINION_DOWN);
    scene_set_address(the_target(scene), THIRD_ADDRESS);
    assert_waits_for_the_west(scene);
    play_vote(&scene->group, WEST, OPINION_UP);
    assert_arrives(scene);
}

/* Nobody probes a cold standby at rest, but it may well run: a move never scales a region down. */
TEST(test_records_stay_in_a_cold_standby, THREE_REGIONS) {
    struct scene *scene = *state;
    switch_from_dead_east(scene);
    play_vote(&scene->group, WEST, OPINION_DOWN);
    struct spec *spec = &scene->group.state->spec;
    (void)spec_add_capacity(spec, "app");
    spec->services[0].capacity[0].standby = 0;
    spec->services[0].capacity[0].has_standby = true;
    spec->services[0].checks[0].standby = STANDBY_SKIP;
    assert_true(capacity_is_cold(scene->group.state, 0, NORTH));
    assert_true(move_keeps_users_in(scene->group.state, 0, NORTH));
    group_service(&scene->group)->back_ms[NORTH] = STEADY_DOWN; /* when it was last probed */
    group_service(&scene->group)->down_ms[NORTH] = DOWN_FOR_LONG;
    assert_int_equal(standing_of(scene->group.state, 0, NORTH), STANDING_DEAD);
    assert_true(move_keeps_users_in(scene->group.state, 0, NORTH));
}

TEST(test_records_leave_a_third_region_that_is_dead, THREE_REGIONS) {
    struct scene *scene = *state;
    switch_from_dead_east(scene);
    play_vote(&scene->group, WEST, OPINION_DOWN);
    scene_set_address(the_target(scene), THIRD_ADDRESS);
    play_vote(&scene->group, NORTH, OPINION_DOWN);
    assert_waits_for_the_west(scene); /* the north is only failing */
    play_wait(&scene->group, CONFIRM_S);
    assert_arrives(scene);
}

TEST(test_a_waiting_step_notices_that_the_records_are_back_in_the_dead_region, THREE_REGIONS) {
    struct scene *scene = *state;
    switch_from_dead_east(scene);
    play_vote(&scene->group, WEST, OPINION_DOWN);
    scene_set_address(the_target(scene), THIRD_ADDRESS);
    assert_waits_for_the_west(scene);
    scene_set_address(the_target(scene), "192.0.2.1");
    assert_arrives(scene);
}

TEST(test_the_first_attempt_waits_if_the_destination_fails_after_the_read, THREE_REGIONS) {
    struct scene *scene = *state;
    switch_from_dead_east(scene);
    scene_set_address(the_target(scene), THIRD_ADDRESS);
    scene_answer(scene, scene_read(scene));
    play_vote(&scene->group, WEST, OPINION_DOWN);
    scene_commit(scene, COMMAND_INTENT);
    assert_waits_for_the_west(scene);
    play_vote(&scene->group, WEST, OPINION_UP);
    assert_arrives(scene);
}

TEST(test_a_lost_request_is_not_repeated_while_the_destination_is_down, THREE_REGIONS) {
    struct scene *scene = *state;
    switch_from_dead_east(scene);
    scene_set_address(the_target(scene), THIRD_ADDRESS);
    scene_answer(scene, scene_read(scene));
    scene_commit(scene, COMMAND_INTENT);
    scene_commit(scene, COMMAND_ATTEMPT);
    play_vote(&scene->group, WEST, OPINION_DOWN);
    scene_reply(scene, scene_send(scene), DRIVER_REPLY_UNKNOWN, "no answer");
    assert_waits_for_the_west(scene);
    play_vote(&scene->group, WEST, OPINION_UP);
    assert_arrives(scene);
}

/* --- a late request at the latch --- */

static int setup_latched(void **state) {
    struct spec *spec = spec_example();
    spec_add_latch(spec);
    return setup_with(state, spec);
}

#define LATCHED setup_latched, teardown_scene

/* Carries the open move out until the latch's request has left, and loses the reply. Returns the
 * request, which may still arrive. The zone can't be read meanwhile. */
static struct played_request lose_latch_request(struct scene *scene) {
    scene_turn(scene);
    scene_commit(scene, COMMAND_SWITCH);
    scene_fail_read(scene, scene_read(scene), ERROR_TIMEOUT, "no answer");
    scene_answer(scene, scene_read(scene));
    scene_commit(scene, COMMAND_INTENT);
    scene_commit(scene, COMMAND_ATTEMPT);
    struct played_request request = *scene_send(scene);
    scene_reply(scene, scene_send(scene), DRIVER_REPLY_UNKNOWN, "no answer");
    return request;
}

/* A failover to the west gives way to a failover back. Both have sent a request to the latch. */
static void send_two_latch_requests(struct scene *scene, struct played_request *ret_old,
                                    struct played_request *ret_new) {
    scene_move(scene, 0);
    *ret_old = lose_latch_request(scene);
    play_vote(&scene->group, EAST, OPINION_UP);
    play_vote(&scene->group, WEST, OPINION_DOWN);
    assert_int_equal(group_move(&scene->group, "us-east-1", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(group_service(&scene->group)->debt_count, 1);
    *ret_new = lose_latch_request(scene);
}

TEST(test_the_latch_is_written_again_after_an_old_request_has_won, LATCHED) {
    struct scene *scene = *state;
    const struct played_target *latch = scene_target(scene, "nocturnal", "latch");
    struct played_request old_request;
    struct played_request new_request;
    send_two_latch_requests(scene, &old_request, &new_request);
    assert_true(scene_land(scene, &old_request));
    assert_true(latch_state_evicts(&latch->state));
    scene_settle(scene, 100);
    assert_int_equal(scene_step(scene, 0, LATCH)->phase, STEP_DONE);
    assert_false(latch_state_evicts(&latch->state));
    assert_false(scene_land(scene, &old_request));
    assert_false(scene_land(scene, &new_request));
    assert_int_equal(latch->landed, 2);
}

TEST(test_an_earlier_fence_that_is_no_debt_ends_the_latch_step, LATCHED) {
    struct scene *scene = *state;
    struct played_request old_request;
    struct played_request new_request;
    send_two_latch_requests(scene, &old_request, &new_request);
    (void)TEXT_COPY(scene_target(scene, "nocturnal", "latch")->fence, MOVED_FENCE);
    scene_settle(scene, 100);
    assert_int_equal(scene_step(scene, 0, LATCH)->phase, STEP_UNKNOWN);
}
