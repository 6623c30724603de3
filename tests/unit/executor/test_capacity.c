/* Capacity: what is asked of its API, and what the step that waits for it says, and when. */
#include "executor_test.h"
#include "watch/capacity_watch.h"

#define SCALE 0
#define CAPACITY 1
#define READY_WITHIN_MS 60000

static int setup_scaled(void **state) {
    static struct scene scene;
    struct spec *spec = spec_example();
    struct spec_capacity *capacity = spec_add_capacity(spec, "app");
    capacity->ready_within_ms = READY_WITHIN_MS;
    capacity->replicas = 12;
    scene_open_with(&scene, spec);
    free(spec);
    struct played_target *copies = &scene.targets[scene.target_count++];
    (void)TEXT_COPY(copies->service, scene.group.state->services[0].name);
    *state = &scene;
    return 0;
}

#define SCALED setup_scaled, teardown_scene

static bool has_decided(const struct group *group) {
    return execution_is_open(group_execution(group));
}

/* The first entries of the move are committed. */
static void begin(struct scene *scene) {
    scene->tick_proposed_ms = scene->group.now_ms;
    scene_turn(scene);
    scene_commit(scene, COMMAND_INTENT);
    scene_commit(scene, COMMAND_INTENT);
    assert_int_equal(scene_step(scene, 0, SCALE)->phase, STEP_INTENDED);
    assert_int_equal(scene_step(scene, 0, CAPACITY)->phase, STEP_INTENDED);
}

static void begin_failover(struct scene *scene) {
    assert_true(group_run(&scene->group, WITHOUT_EAST, east_down, 60, 1000, has_decided));
    begin(scene);
}

/* The executor goes on in a new term, as a leader that didn't begin the wait. */
static void change_leader(struct scene *scene) {
    while (scene->proposal_count > 0) {
        scene_tell(scene, scene->proposals[0], ERROR_CANCELLED);
    }
    assert_int_equal(group_leader(&scene->group, scene->group.state->leader_id), CORE_OK);
    executor_lead(scene->executor, true, scene->group.term);
}

TEST(test_the_leader_that_began_the_wait_ignores_the_clocks, SCALED) {
    struct scene *scene = *state;
    begin_failover(scene);
    scene->group.wall_ms += 3600000;
    assert_int_equal(group_tick(&scene->group), CORE_OK);
    scene_pass_ms(scene, 1000);
    scene_turn(scene);
    assert_int_equal(scene->proposal_count, 0);
}

/* Such a move is converted only at level 7. No ruling holds it, but none ends its wait either. */
TEST(test_a_move_from_before_level_5_waits_for_its_copies, SCALED) {
    struct scene *scene = *state;
    begin_failover(scene);
    scene->group.state->services[0].execution.is_ruled = false;
    scene_pass_ms(scene, 1000);
    scene_turn(scene);
    assert_int_equal(scene->proposal_count, 0);
}

static uint64_t queue_moved_ms;

static uint64_t played_queue_moved_ms(struct driver *driver, const char *region) {
    (void)driver;
    return text_equal(region, "us-west-2") ? queue_moved_ms : 0;
}

static bool has_withdrawn;

static void played_withdraw(struct driver *driver) {
    (void)driver;
    has_withdrawn = true;
}

static void give_driver_a_queue(struct scene *scene) {
    static struct driver_ops ops;
    static struct capacity_ops capacity;
    ops = *scene->driver.ops;
    capacity = *ops.capacity;
    capacity.queue_moved_ms = played_queue_moved_ms;
    capacity.withdraw = played_withdraw;
    ops.capacity = &capacity;
    scene->driver.ops = &ops;
}

/* The next leader can't know of them, so they could undo its changes. */
TEST(test_a_deposed_leader_withdraws_its_queued_changes, SCALED) {
    struct scene *scene = *state;
    give_driver_a_queue(scene);
    executor_lead(scene->executor, true, scene->group.term);
    assert_false(has_withdrawn);
    executor_lead(scene->executor, false, scene->group.term);
    assert_true(has_withdrawn);
}

TEST(test_a_queue_that_moves_is_no_silent_api, SCALED) {
    struct scene *scene = *state;
    give_driver_a_queue(scene);
    begin_failover(scene);
    for (unsigned i = 0; i < 3; i++) {
        queue_moved_ms = scene->group.now_ms;
        scene_pass_ms(scene, 9000);
        scene_turn(scene);
        assert_int_equal(scene->proposal_count, 0);
    }
    scene_pass_ms(scene, 1000);
    scene_turn(scene);
    scene_commit(scene, COMMAND_OUTCOME);
    assert_int_equal(scene_step(scene, 0, CAPACITY)->phase, STEP_DONE);
}

TEST(test_an_earlier_leader_has_waited_too, SCALED) {
    struct scene *scene = *state;
    begin_failover(scene);
    change_leader(scene);
    scene_pass_ms(scene, 1000);
    scene_turn(scene);
    assert_int_equal(scene->proposal_count, 0);
    /* Committed time jumps when a node with a wrong clock comes or goes: that alone says nothing.
     */
    scene->group.state->time_ms += READY_WITHIN_MS + RIGHT_CLOCKS_APART_MS;
    scene_pass_ms(scene, 1000);
    group_report(&scene->group, WITHOUT_EAST, east_down);
    scene_turn(scene);
    assert_int_equal(scene->proposal_count, 0);
    /* The stopwatch is this leader's own; the clocks are older. */
    scene->group.wall_ms += READY_WITHIN_MS + RIGHT_CLOCKS_APART_MS;
    scene->group.state->time_ms = scene->group.wall_ms;
    scene_pass_ms(scene, 1000);
    scene_turn(scene);
    scene_commit(scene, COMMAND_OUTCOME);
    assert_int_equal(scene_step(scene, 0, CAPACITY)->phase, STEP_DONE);
}

/* After most clocks were ahead, committed time stands still, and tells a new leader nothing. */
TEST(test_the_wait_as_a_follower_counts, SCALED) {
    struct scene *scene = *state;
    begin_failover(scene);
    executor_lead(scene->executor, false, scene->group.term);
    executor_poke(scene->executor);
    scene->group.now_ms += READY_WITHIN_MS - 1000;
    assert_int_equal(group_leader(&scene->group, scene->group.state->leader_id), CORE_OK);
    executor_lead(scene->executor, true, scene->group.term);
    scene_turn(scene);
    assert_int_equal(scene->proposal_count, 0);
    scene->group.now_ms += 1000;
    scene_turn(scene);
    scene_commit(scene, COMMAND_OUTCOME);
    assert_int_equal(scene_step(scene, 0, CAPACITY)->phase, STEP_DONE);
}

/* Committed time had stood since yesterday when the move was asked for. */
TEST(test_a_persons_move_begins_when_it_is_asked_for, SCALED) {
    struct scene *scene = *state;
    scene->group.wall_ms += 86400000;
    scene_move(scene, 0);
    begin(scene);
    change_leader(scene);
    scene->group.state->time_ms = scene->group.wall_ms + 1000;
    scene_pass_ms(scene, 1000);
    scene_turn(scene);
    assert_int_equal(scene->proposal_count, 0);
    scene->group.state->time_ms += READY_WITHIN_MS + RIGHT_CLOCKS_APART_MS;
    scene->group.wall_ms += READY_WITHIN_MS + RIGHT_CLOCKS_APART_MS;
    scene_pass_ms(scene, 1000);
    scene_turn(scene);
    scene_commit(scene, COMMAND_OUTCOME);
    assert_int_equal(scene_step(scene, 0, CAPACITY)->phase, STEP_DONE);
}

/* The leader that begins the wait has a clock that is an hour behind, and the next leader's is
 * right. Committed time has stood since yesterday. */
TEST(test_a_clock_that_was_behind_does_not_shorten_a_failovers_wait, SCALED) {
    struct scene *scene = *state;
    assert_int_equal(group_tick(&scene->group), CORE_OK);
    scene->group.wall_ms += 86400000;
    scene_move(scene, 0);
    begin(scene);
    change_leader(scene);
    scene->group.wall_ms += 3600000;
    assert_int_equal(group_tick(&scene->group), CORE_OK);
    scene_pass_ms(scene, 1000);
    scene_turn(scene);
    assert_int_equal(scene->proposal_count, 0);
}

/* The first TICK of the move needs the wrong clock for its majority, so committed time stands. */
TEST(test_a_clock_that_held_committed_time_back_does_not_shorten_the_wait, SCALED) {
    struct scene *scene = *state;
    assert_int_equal(group_tick(&scene->group), CORE_OK);
    scene->group.wall_ms -= 3600000;
    scene_move(scene, 0);
    begin(scene);
    assert_int_equal(group_tick(&scene->group), CORE_OK);
    change_leader(scene);
    scene->group.wall_ms += 7200000;
    assert_int_equal(group_tick(&scene->group), CORE_OK);
    scene_pass_ms(scene, 1000);
    scene_turn(scene);
    assert_int_equal(scene->proposal_count, 0);
}

/* The same in a switchover, where the wrong clock is even behind committed time. */
TEST(test_a_clock_that_was_behind_does_not_shorten_a_switchovers_wait, SCALED) {
    struct scene *scene = *state;
    assert_int_equal(group_tick(&scene->group), CORE_OK);
    scene->group.wall_ms -= 3600000;
    assert_int_equal(group_move(&scene->group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    begin(scene);
    change_leader(scene);
    scene->group.wall_ms += 7200000;
    scene_pass_ms(scene, 1000);
    scene_turn(scene);
    assert_int_equal(scene->proposal_count, 0);
}

/* The group lost its quorum before it had the move: nobody has raised anything meanwhile. */
TEST(test_a_move_that_is_committed_late_waits_too, SCALED) {
    struct scene *scene = *state;
    scene_move(scene, 0);
    scene->group.wall_ms += 2 * READY_WITHIN_MS;
    begin(scene);
    change_leader(scene);
    scene->group.state->time_ms = scene->group.wall_ms;
    scene_pass_ms(scene, 1000);
    scene_turn(scene);
    assert_int_equal(scene->proposal_count, 0);
}

/* One of the two copies that the standby runs is ready, and nothing more can come. */
static const struct capacity_seen stuck = {
    .copies = {.asked = 2, .ready = 1, .floor = NONE_INDEX, .is_stuck = true}};

/* For so long the capacity's API shows `seen`, and answers each change with `reply`. */
static void play_api(struct scene *scene, uint32_t for_ms, const struct capacity_seen *seen,
                     enum driver_reply reply) {
    for (uint32_t ms = 0; ms < for_ms; ms += 250) {
        while (scene->proposal_count > 0) {
            struct played_proposal *proposal = scene->proposals[0];
            scene_apply(scene, proposal);
            scene_tell(scene, proposal, ERROR_OK);
        }
        for (uint32_t i = 0; i < scene->request_count; i++) {
            struct played_request *request = scene->requests[i];
            if (request->target->zone[0] != '\0') {
                continue;
            }
            if (!request->is_send) {
                scene_show_seen(scene, request, seen);
            } else if (reply == DRIVER_REPLY_ACCEPTED) {
                scene_accept(scene, request);
            } else {
                scene_reply(scene, request, reply, "forbidden");
            }
        }
        scene_pass_ms(scene, 250);
        scene_turn(scene);
    }
}

static bool waits(const struct scene *scene) {
    return !step_is_ended(scene_step(scene, 0, CAPACITY)->phase);
}

/* The API says so of the standby's two copies, and doesn't show the raise yet. */
TEST(test_an_old_obstacle_is_no_verdict, SCALED) {
    struct scene *scene = *state;
    begin_failover(scene);
    play_api(scene, 20000, &stuck, DRIVER_REPLY_ACCEPTED);
    assert_true(waits(scene));
}

TEST(test_an_undo_waits_for_copies_only_if_the_users_are_elsewhere, SCALED) {
    struct scene *scene = *state;
    const struct capacity_seen seen = {.holds = true, .copies = {.asked = 12, .ready = 1}};
    begin_failover(scene);
    group_service(&scene->group)->execution.turn = TURN_UNDO;
    play_api(scene, 3000, &seen, DRIVER_REPLY_ACCEPTED);
    assert_true(waits(scene));
    group_service(&scene->group)->users_behind = 1u << WEST;
    play_api(scene, 3000, &seen, DRIVER_REPLY_ACCEPTED);
    assert_false(waits(scene));
}

/* A quota has room for 11 of 12. */
TEST(test_copies_that_come_are_waited_for, SCALED) {
    struct scene *scene = *state;
    struct capacity_seen seen = {
        .holds = true, .copies = {.asked = 12, .ready = 1, .obstacle = MARKED_OF("quota")}};
    begin_failover(scene);
    /* The refusal shows before the copies that start are counted. */
    seen.copies.is_stuck = true;
    play_api(scene, 3000, &seen, DRIVER_REPLY_ACCEPTED);
    seen.copies.is_stuck = false;
    play_api(scene, 20000, &seen, DRIVER_REPLY_ACCEPTED);
    seen.copies.is_stuck = true;
    for (seen.copies.ready = 2; seen.copies.ready < 5; seen.copies.ready++) {
        play_api(scene, 3000, &seen, DRIVER_REPLY_ACCEPTED);
    }
    assert_true(waits(scene));
    play_api(scene, 8000, &seen, DRIVER_REPLY_ACCEPTED);
    assert_int_equal(scene_step(scene, 0, CAPACITY)->phase, STEP_DONE);
    assert_string_equal(scene_step(scene, 0, CAPACITY)->detail.whole, "app: 5 of 12 ready: quota");
}

/* Enough is asked for already, and only Noctua's mark is refused. */
TEST(test_copies_come_without_the_right_to_write, SCALED) {
    struct scene *scene = *state;
    const struct capacity_seen seen = {.holds = true, .copies = {.asked = 12, .ready = 1}};
    begin_failover(scene);
    play_api(scene, READY_WITHIN_MS - 2000, &seen, DRIVER_REPLY_REFUSED);
    assert_true(waits(scene));
    play_api(scene, 4000, &seen, DRIVER_REPLY_REFUSED);
    assert_false(waits(scene));
}

/* The controller is quicker than any look. Attempts that got no answer don't count. */
TEST(test_a_number_is_raised_again_three_times, SCALED) {
    struct scene *scene = *state;
    const struct capacity_seen seen = {.copies = {.asked = 2, .ready = 2, .manager = "argocd"}};
    begin_failover(scene);
    const struct step *step = scene_step(scene, 0, SCALE);
    play_api(scene, 20000, &seen, DRIVER_REPLY_UNKNOWN);
    uint32_t unanswered = step->attempts;
    assert_true(unanswered >= 3);
    play_api(scene, 200000, &seen, DRIVER_REPLY_ACCEPTED);
    assert_int_equal(step->attempts, unanswered + 4);
    assert_int_equal(step->phase, STEP_UNKNOWN);
    assert_string_equal(step->detail.whole,
                        "argocd sets the number back to 2, and wins: raise it there");
}

TEST(test_a_target_that_backed_off_is_woken, SCALED) {
    struct scene *scene = *state;
    struct capacity_seen raised = stuck;
    raised.holds = true;
    begin_failover(scene);
    play_api(scene, 50000, &raised, DRIVER_REPLY_ACCEPTED);
    assert_int_equal(scene_step(scene, 0, SCALE)->attempts, 1);
    raised.needs_waking = true;
    play_api(scene, 50000, &raised, DRIVER_REPLY_ACCEPTED);
    assert_int_equal(scene_step(scene, 0, SCALE)->attempts, 4);
    /* Waking doesn't use up the tries against somebody who sets the number back. */
    play_api(scene, 25000, &stuck, DRIVER_REPLY_ACCEPTED);
    assert_int_equal(scene_step(scene, 0, SCALE)->phase, STEP_ATTEMPTED);
    assert_int_equal(scene_step(scene, 0, SCALE)->attempts, 5);
}

TEST(test_what_is_forbidden_is_asked_for_seldom, SCALED) {
    struct scene *scene = *state;
    begin_failover(scene);
    play_api(scene, 600000, &stuck, DRIVER_REPLY_REFUSED);
    assert_in_range(scene_step(scene, 0, SCALE)->attempts, 10, 30);
    assert_string_equal(scene_trouble(scene, "nocturnal", SCALE), "forbidden");
}

/* The west runs nothing, and no check looks at it. */
static void begin_cold_failover(struct scene *scene) {
    static const enum opinion_value seen[REGION_MAX] = {[EAST] = OPINION_DOWN};
    struct spec_service *spec = &scene->group.state->spec.services[0];
    spec->capacity[0].has_standby = true;
    spec->checks[0].standby = STANDBY_SKIP;
    assert_true(group_run(&scene->group, WITHOUT_EAST, seen, 60, 1000, has_decided));
    begin(scene);
}

static void survivors_see(struct scene *scene, uint32_t region, enum opinion_value value) {
    assert_int_equal(group_opinion(&scene->group, 1, region, value), CORE_OK);
    assert_int_equal(group_opinion(&scene->group, 2, region, value), CORE_OK);
}

static void tick_after(struct scene *scene, uint64_t ms) {
    scene->group.wall_ms += ms;
    assert_int_equal(group_tick(&scene->group), CORE_OK);
}

static const struct capacity_seen all_ready = {
    .holds = true, .copies = {.asked = 12, .ready = 12, .floor = NONE_INDEX}};

TEST(test_a_cold_standby_is_waited_for_until_its_checks_pass, SCALED) {
    struct scene *scene = *state;
    begin_cold_failover(scene);
    play_api(scene, 5000, &all_ready, DRIVER_REPLY_ACCEPTED);
    assert_int_equal(scene_step(scene, 0, SCALE)->phase, STEP_DONE);
    assert_string_equal(scene_trouble(scene, "nocturnal", CAPACITY),
                        "the checks of us-west-2 don't pass yet");
    survivors_see(scene, WEST, OPINION_UP);
    play_api(scene, 2000, &all_ready, DRIVER_REPLY_ACCEPTED);
    assert_int_equal(group_service(&scene->group)->active, WEST);
    assert_string_equal(scene_step(scene, 0, CAPACITY)->detail.whole, "all copies are ready");
}

/* Unlike a warm one, also when its API refuses: nothing would answer users there. */
TEST(test_a_cold_standby_takes_over_late_from_a_dead_region, SCALED) {
    struct scene *scene = *state;
    begin_cold_failover(scene);
    play_api(scene, READY_WITHIN_MS - 2000, &stuck, DRIVER_REPLY_REFUSED);
    tick_after(scene, 10000);
    play_api(scene, 500, &stuck, DRIVER_REPLY_REFUSED);
    assert_int_equal(group_service(&scene->group)->active, EAST);
    play_api(scene, 4000, &stuck, DRIVER_REPLY_REFUSED);
    assert_int_equal(group_service(&scene->group)->active, WEST);
}

static void expect_peak(struct scene *scene, const struct capacity_seen *seen, uint32_t peak) {
    const struct poller_options options = {
        .loop = &scene->loop,
        .readings = scene->readings,
        .clock = &scene->clock,
        .proposer = scene->proposer,
        .every_ms = 60000,
        .drivers = SCENE_DRIVERS(scene),
    };
    struct capacity_watch *watch = capacity_watch_create(&options, NULL);
    scene_begin_poller(scene, POLLER(watch));
    for (uint32_t i = 0; i < 1000 && scene->request_count == 0; i++) {
        (void)uv_run(&scene->loop, UV_RUN_ONCE);
    }
    scene_show_seen(scene, scene_read(scene), seen);
    assert_int_equal(scene_proposal(scene, COMMAND_PEAK)->command.peak.copies, peak);
    scene_commit(scene, COMMAND_PEAK);
    poller_close(POLLER(watch));
    scene_end_poller(scene, POLLER(watch));
}

/* A rolling update runs 15 for a while, where 12 are asked for. */
TEST(test_pods_in_excess_are_no_peak, SCALED) {
    const struct capacity_seen rolling = {
        .copies = {.asked = 12, .ready = 15, .floor = NONE_INDEX}};
    expect_peak(*state, &rolling, 13);
}

TEST(test_the_peak_needs_no_load_balancer, SCALED) {
    const struct capacity_seen unconfirmed = {
        .copies = {.asked = 12, .unconfirmed = 12, .lacks_ready = true, .floor = NONE_INDEX},
        .caution = "the watch must free this text"};
    expect_peak(*state, &unconfirmed, 13);
}

/* --- scaling down --- */

static int setup_standby(void **state) {
    static struct scene scene;
    struct spec *spec = spec_example();
    for (uint32_t i = 0; i < CAPACITY_MAX; i++) {
        struct spec_capacity *capacity = spec_add_capacity(spec, (char[]){(char)('a' + i), '\0'});
        capacity->kind = KIND_ECS;
        capacity->has_standby = true;
    }
    scene_open_with(&scene, spec);
    free(spec);
    (void)TEXT_COPY(scene.targets[scene.target_count].service, "nocturnal");
    scene.target_count++;
    *state = &scene;
    return 0;
}

static void commit_all(struct scene *scene) {
    scene_turn(scene);
    while (scene->proposal_count > 0) {
        scene_commit(scene, scene->proposals[0]->command.kind);
    }
}

/* The leader reads the zone as `zone` says, once the lowering has begun. */
static void begin_lowering(struct scene *scene, struct inspection zone) {
    assert_int_equal(group_move(&scene->group, "us-west-2", EXECUTION_STANDBY, 0), CORE_OK);
    zone.epoch = scene->group.state->services[0].epoch;
    readings_row(scene->readings, scene->group.state, 0)->zones[0].target = zone;
}

/* A lowering is sent only once, so it must not miss its deadline in the queue for AWS's quota. */
TEST(test_lowerings_in_aws_take_turns, setup_standby, teardown_scene) {
    struct scene *scene = *state;
    give_driver_a_queue(scene);
    begin_lowering(scene, (struct inspection){.facts.result = TARGET_RIGHT});
    scene->tick_proposed_ms = scene->group.now_ms;
    for (commit_all(scene); scene->request_count > 0; commit_all(scene)) {
        struct played_request *request = scene->requests[0];
        assert_in_range(scene->request_count, 1, 4);
        if (request->is_send) {
            scene_accept(scene, request);
        } else {
            scene_show(scene, request, true);
        }
    }
    assert_int_equal(scene->sends, CAPACITY_MAX);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_DONE);
}

TEST(test_no_lowering_is_sent_to_a_region_that_has_users, setup_standby, teardown_scene) {
    struct scene *scene = *state;
    begin_lowering(scene,
                   (struct inspection){.facts.result = TARGET_ELSEWHERE, .points_to = "us-west-2"});
    scene->tick_proposed_ms = scene->group.now_ms;
    commit_all(scene);
    assert_int_equal(scene->sends, 0);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_STOPPED);
}
