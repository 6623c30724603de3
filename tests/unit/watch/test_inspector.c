/* The inspector between moves: what it asks, what it makes of the answer, and how it ends. */
#include "watch/inspector.h"

#include "executor_test.h"
#include "readings/policy.h"

#define EVERY_MS 60000

struct looking {
    struct scene *scene;
    struct inspector *inspector;
    bool state_is_gone;
};

static const struct state *state_of(void *context) {
    const struct looking *looking = context;
    assert_false(looking->state_is_gone);
    return looking->scene->group.state;
}

static void begin(struct looking *looking, struct scene *scene) {
    *looking = (struct looking){.scene = scene};
    const struct poller_options options = {
        .loop = &scene->loop,
        .readings = scene->readings,
        .clock = &scene->clock,
        .proposer = {.state = state_of, .context = looking},
        .every_ms = EVERY_MS,
        .drivers = SCENE_DRIVERS(scene),
    };
    looking->inspector = inspector_create(&options, NULL);
    assert_non_null(looking->inspector);
    scene_begin_poller(scene, POLLER(looking->inspector));
    scene_turn(scene);
}

static void end(struct looking *looking) {
    poller_close(POLLER(looking->inspector));
    scene_end_poller(looking->scene, POLLER(looking->inspector));
}

static const struct inspection *found(const struct looking *looking) {
    return &scene_find_row(looking->scene, "nocturnal")->zones[0].target;
}

TEST(test_all_is_right, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    begin(&looking, scene);
    scene_answer(scene, scene_read(scene));
    assert_int_equal(found(&looking)->facts.result, TARGET_RIGHT);
    assert_int_equal(scene->sends, 0);
    end(&looking);
}

TEST(test_what_somebody_else_changed, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    scene_set_address(the_target(scene), "198.51.100.7");
    begin(&looking, scene);
    scene_answer(scene, scene_read(scene));
    assert_int_equal(found(&looking)->facts.result, TARGET_FOREIGN);
    assert_int_equal(found(&looking)->facts.remedy, TARGET_REMEDY_REPAIR);
    assert_non_null(strstr(found(&looking)->facts.words.whole, "198.51.100.7"));
    end(&looking);
}

static uint8_t stray_zones(const struct looking *looking, uint32_t region) {
    struct policy_input input = {0};
    readings_fill_policy_input(looking->scene->readings, looking->scene->group.state, &input);
    return input.stray_zones[0][region];
}

TEST(test_only_records_of_a_region_may_be_repaired, PLAYED) {
    struct scene *scene = *state;
    static const char *const addresses[] = {"192.0.2.1", "198.51.100.7", "192.0.2.2"};
    for (size_t i = 0; i < ARRAY_LENGTH(addresses); i++) {
        struct looking looking;
        scene_set_address(the_target(scene), addresses[i]);
        begin(&looking, scene);
        scene_answer(scene, scene_read(scene));
        assert_int_equal(stray_zones(&looking, EAST), 0);
        assert_int_equal(stray_zones(&looking, WEST), i == 2);
        group_service(&scene->group)->epoch++; /* an operation has come between */
        assert_int_equal(stray_zones(&looking, WEST), 0);
        group_service(&scene->group)->epoch--;
        end(&looking);
    }
}

TEST(test_records_of_another_region, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    scene_set_address(the_target(scene), "192.0.2.2");
    begin(&looking, scene);
    scene_answer(scene, scene_read(scene));
    assert_int_equal(found(&looking)->facts.result, TARGET_ELSEWHERE);
    assert_string_equal(found(&looking)->points_to, "us-west-2");
    assert_string_equal(found(&looking)->facts.words.whole, "records still point to us-west-2");
    assert_int_equal(found(&looking)->facts.remedy, TARGET_REMEDY_REPAIR);
    end(&looking);
}

/* The operator's word lets the move end, and says nothing of the records. */
static void release_the_dns_step(struct scene *scene) {
    bring_to_intended(scene);
    scene_commit(scene, COMMAND_ATTEMPT);
    assert_int_equal(group_choice(&scene->group, COMMAND_RELEASE, "dns"), CORE_OK);
    assert_int_equal(group_execution(&scene->group)->result, RESULT_RELEASED);
    scene_reply(scene, scene_send(scene), DRIVER_REPLY_UNKNOWN, "");
}

TEST(test_a_released_step_excuses_nothing, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    release_the_dns_step(scene);
    begin(&looking, scene);
    scene_answer(scene, scene_read(scene));
    assert_int_equal(found(&looking)->facts.result, TARGET_ELSEWHERE);
    assert_string_equal(found(&looking)->points_to, "us-east-1");
    end(&looking);
}

/* Nobody has seen them written, and nobody can look. */
TEST(test_a_released_step_of_a_zone_that_cannot_be_read, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    release_the_dns_step(scene);
    begin(&looking, scene);
    scene_fail_read(scene, scene_read(scene), ERROR_UNAVAILABLE, "nobody answers");
    assert_int_equal(found(&looking)->facts.result, TARGET_ELSEWHERE);
    assert_string_equal(found(&looking)->facts.words.whole,
                        "records may still point to us-east-1 (nobody answers)");
    end(&looking);
}

TEST(test_elsewhere_without_a_fence, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    scene_set_address(the_target(scene), "192.0.2.2");
    the_target(scene)->fence_present = false;
    begin(&looking, scene);
    scene_answer(scene, scene_read(scene));
    assert_int_equal(found(&looking)->facts.result, TARGET_FOREIGN);
    assert_string_equal(found(&looking)->points_to, "us-west-2");
    assert_int_equal(found(&looking)->facts.remedy, TARGET_REMEDY_ADOPT);
    assert_non_null(strstr(found(&looking)->facts.words.whole, "us-west-2, and the fence is gone"));
    end(&looking);
}

/* A move that can't end must not hide what befalls the others. */
TEST(test_another_service_is_stuck) {
    static struct scene scene;
    struct looking looking;
    struct spec *spec = spec_example();
    (void)spec_add_service(spec, "reports");
    scene_open_with(&scene, spec);
    free(spec);
    scene_move(&scene, 0);
    begin(&looking, &scene);
    for (int i = 0; i < 3; i++) {
        (void)uv_run(&scene.loop, UV_RUN_ONCE);
        assert_int_equal(scene.reads, 0);
    }
    scene_pass_ms(&scene, 60000);
    while (scene.request_count == 0) {
        (void)uv_run(&scene.loop, UV_RUN_ONCE);
    }
    assert_string_equal(scene_read(&scene)->target->service, "reports");
    scene_answer(&scene, scene_read(&scene));
    assert_int_equal(scene_find_row(looking.scene, "reports")->zones[0].target.facts.result,
                     TARGET_RIGHT);
    end(&looking);
    scene_close(&scene);
}

/* Returns the pause after a round that reads one zone. */
static uint64_t pause_after_round_ms(struct looking *looking) {
    struct poller *poller = POLLER(looking->inspector);
    if (looking->scene->request_count == 0) {
        poller_run(poller);
    }
    scene_answer(looking->scene, scene_read(looking->scene));
    poller_run(poller);
    return uv_timer_get_due_in(&poller->timer);
}

TEST(test_an_outage_hurries_the_rounds, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    group_service(&scene->group)->outage.may_end_wall_ms = scene->group.wall_ms;
    begin(&looking, scene);
    assert_int_equal(pause_after_round_ms(&looking), 5000);
    end(&looking);
}

/* The move needs Route 53's requests more. */
/* The move ends after the round has read the zone, but before the round is over. */
TEST(test_an_own_zone_is_read_soon_after_a_quick_move, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    (void)TEXT_COPY(scene->group.state->spec.services[0].zones[0].server, "10.2.0.53:53");
    begin(&looking, scene);
    scene_answer(scene, scene_read(scene));
    group_service(&scene->group)->epoch++;
    poller_on_applied(POLLER(looking.inspector));
    poller_run(POLLER(looking.inspector));
    assert_true(uv_timer_get_due_in(&POLLER(looking.inspector)->timer) < 1000);
    end(&looking);
}

TEST(test_an_outage_hurries_no_round_during_a_move) {
    static struct scene scene;
    struct looking looking;
    struct spec *spec = spec_example();
    (void)spec_add_service(spec, "reports");
    scene_open_with(&scene, spec);
    free(spec);
    scene_move(&scene, 0);
    begin(&looking, &scene);
    scene.group.state->services[0].outage.may_end_wall_ms = scene.group.wall_ms;
    scene_pass_ms(&scene, 60000);
    assert_int_equal(pause_after_round_ms(&looking), EVERY_MS);
    end(&looking);
    scene_close(&scene);
}

TEST(test_a_fence_that_is_gone, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    the_target(scene)->fence_present = false;
    begin(&looking, scene);
    scene_answer(scene, scene_read(scene));
    assert_int_equal(found(&looking)->facts.result, TARGET_FOREIGN);
    assert_int_equal(found(&looking)->facts.remedy, TARGET_REMEDY_ADOPT);
    end(&looking);
}

TEST(test_a_read_of_an_earlier_term_is_repeated, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    begin(&looking, scene);
    poller_lead(POLLER(looking.inspector), true, scene->group.term + 1);
    (void)pause_after_round_ms(&looking);
    scene_answer(scene, scene_read(scene));
    assert_int_equal(found(&looking)->facts.result, TARGET_RIGHT);
    end(&looking);
}

/* The group's disks were put back from older copies: its targets know more than it. */
TEST(test_a_fence_that_is_newer_than_the_group, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    static struct policy_input input;
    (void)TEXT_COPY(the_target(scene)->fence, "prod/nocturnal/5.9/1");
    begin(&looking, scene);
    inspector_add_fences(looking.inspector, &input);
    assert_int_equal(input.fence_epochs[0], 0);
    scene_answer(scene, scene_read(scene));
    assert_int_equal(found(&looking)->facts.result, TARGET_FOREIGN);
    assert_true(found(&looking)->facts.is_newer);
    assert_non_null(
        strstr(found(&looking)->facts.words.whole, "newer than the group (epoch 9, here 1)"));
    inspector_add_fences(looking.inspector, &input);
    assert_int_equal(input.fence_epochs[0], 9);
    assert_int_equal(input.fence_epochs[1], 0);
    end(&looking);
}

/* Its adoption must go above them; nothing is said of it yet. */
TEST(test_fences_of_what_is_not_adopted, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    static struct policy_input input;
    group_service(&scene->group)->adopted = false;
    (void)TEXT_COPY(the_target(scene)->fence, "prod/nocturnal/5.9/1");
    begin(&looking, scene);
    scene_answer(scene, scene_read(scene));
    inspector_add_fences(looking.inspector, &input);
    assert_int_equal(input.fence_epochs[0], 9);
    assert_int_equal(found(&looking)->facts.result, TARGET_NOT_READ);
    end(&looking);
}

/* A replica set comes after the zones: as far as the reading of it, which is open then. */
static struct played_request *begin_with_a_set(struct looking *looking, struct scene *scene,
                                               const char *fence) {
    struct played_target *set = &scene->targets[scene->target_count++];
    group_add_set(&scene->group);
    memcpy(set->service, "nocturnal", sizeof "nocturnal");
    set->fence_present = fence != NULL;
    (void)TEXT_COPY(set->fence, fence == NULL ? "" : fence);
    begin(looking, scene);
    scene_answer(scene, scene_read(scene));
    while (scene->request_count == 0) {
        (void)uv_run(&scene->loop, UV_RUN_ONCE);
    }
    assert_ptr_equal(scene_read(scene)->target, set);
    return scene_read(scene);
}

static const struct inspection *found_of_set(const struct looking *looking) {
    return &scene_find_row(looking->scene, "nocturnal")->set;
}

TEST(test_the_fence_of_a_replica_set, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    scene_answer(scene, begin_with_a_set(&looking, scene, ADOPTED_FENCE));
    assert_int_equal(found_of_set(&looking)->facts.result, TARGET_RIGHT);
    assert_int_equal(found(&looking)->facts.result, TARGET_RIGHT);
    end(&looking);
}

/* The service was adopted before its spec got the set: every move's `prefer` would be refused. */
TEST(test_a_replica_set_without_a_fence, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    scene_answer(scene, begin_with_a_set(&looking, scene, NULL));
    assert_int_equal(found_of_set(&looking)->facts.result, TARGET_FOREIGN);
    assert_int_equal(found_of_set(&looking)->facts.remedy, TARGET_REMEDY_ADOPT);
    end(&looking);
}

TEST(test_a_new_config_is_read_at_once, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    struct played_request *read = begin_with_a_set(&looking, scene, ADOPTED_FENCE);
    struct played_target *set = read->target;
    inspector_see_config(looking.inspector, 0, 3); /* while a read is under way */
    scene_answer(scene, read);
    scene_answer(scene, scene_read(scene));
    inspector_see_config(looking.inspector, 0, 3);
    assert_int_equal(scene->request_count, 0);

    set->fence_present = false;
    inspector_see_config(looking.inspector, 0, 4);
    scene_fail_read(scene, scene_read(scene), ERROR_UNAVAILABLE, "config 4 can still be lost");
    assert_int_equal(found_of_set(&looking)->facts.result, TARGET_RIGHT);
    inspector_see_config(looking.inspector, 0, 4);
    assert_ptr_equal(scene_read(scene)->target, set);
    scene_answer(scene, scene_read(scene));
    assert_int_equal(found_of_set(&looking)->facts.result, TARGET_FOREIGN);
    assert_int_equal(found_of_set(&looking)->facts.remedy, TARGET_REMEDY_ADOPT);
    end(&looking);
}

TEST(test_a_fence_that_vanishes_again, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    scene->group.state->services[0].set_fence_restored = true;
    scene_answer(scene, begin_with_a_set(&looking, scene, NULL));
    assert_int_equal(found_of_set(&looking)->facts.remedy, TARGET_REMEDY_SPEC);
    assert_non_null(strstr(found_of_set(&looking)->facts.words.whole, "`steer: primary`"));
    end(&looking);
}

TEST(test_a_set_with_the_fence_of_another_service, PLAYED) {
    struct scene *scene = *state;
    struct state *s = scene->group.state;
    struct looking looking;
    struct played_request *read = begin_with_a_set(&looking, scene, ADOPTED_FENCE);
    (void)TEXT_COPY(s->services[spec_add_service(&s->spec, "admin")].name, "admin");
    fence_format(read->target->fence, s->cluster, "admin/1.1/1");
    scene_answer(scene, read);
    assert_int_equal(found_of_set(&looking)->facts.remedy, TARGET_REMEDY_SPEC);
    assert_string_equal(found_of_set(&looking)->facts.words.whole,
                        "the set has the fence of admin, and only one service can steer a set: "
                        "write `steer: none` in `mongo` of nocturnal");
    end(&looking);
}

/* Nothing that Noctua does takes such tags back: a person must look first. */
TEST(test_a_replica_set_with_two_fences, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    scene_fail_read(scene, begin_with_a_set(&looking, scene, ADOPTED_FENCE), ERROR_CONFLICT,
                    "members carry different fences");
    assert_int_equal(found_of_set(&looking)->facts.result, TARGET_FOREIGN);
    assert_int_equal(found_of_set(&looking)->facts.remedy, TARGET_REMEDY_INVESTIGATE);
    end(&looking);
}

/* Whom a forced config had left out are back with the config from before it: no step follows on
 * that one, so people hear of it before a move needs it. */
TEST(test_the_old_side_of_a_forced_config, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    scene->group.state->services[0].forced_epoch = 2;
    scene->group.state->services[0].epoch = 2;
    scene_answer(scene, begin_with_a_set(&looking, scene, ADOPTED_FENCE));
    assert_int_equal(found_of_set(&looking)->facts.result, TARGET_FOREIGN);
    assert_int_equal(found_of_set(&looking)->facts.remedy, TARGET_REMEDY_INVESTIGATE);
    assert_non_null(strstr(found_of_set(&looking)->facts.words.whole, "older than the forced one"));
    assert_int_equal(found(&looking)->facts.result, TARGET_RIGHT);
    end(&looking);
}

TEST(test_a_replica_set_that_hangs, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    scene_fail_read(scene, begin_with_a_set(&looking, scene, ADOPTED_FENCE), ERROR_UNAVAILABLE,
                    "no member tells the set's config");
    assert_int_equal(found_of_set(&looking)->facts.result, TARGET_UNREADABLE);
    end(&looking);
}

TEST(test_a_zone_that_cannot_be_read, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    begin(&looking, scene);
    scene_fail_read(scene, scene_read(scene), ERROR_DENIED, "AccessDenied");
    assert_int_equal(found(&looking)->facts.result, TARGET_UNREADABLE);
    end(&looking);
}

/* Found by the simulator: a node ends, and the replica with its state goes before the driver has
 * cancelled the reading. */
TEST(test_it_ends_while_a_reading_is_under_way, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    begin(&looking, scene);
    struct played_request *read = scene_read(scene);
    poller_close(POLLER(looking.inspector));
    looking.state_is_gone = true;
    scene_fail_read(scene, read, ERROR_CANCELLED, "cancelled");
    scene_end_poller(scene, POLLER(looking.inspector));
}

/* What was read while a move began says nothing of what it leaves behind. */
TEST(test_a_move_makes_a_reading_void, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    begin(&looking, scene);
    struct played_request *read = scene_read(scene);
    scene_move(scene, 0);
    scene_answer(scene, read);
    assert_int_equal(found(&looking)->facts.result, TARGET_NOT_READ);
    end(&looking);
}

/* A switchover that waits for capacity has its epoch already, and has changed no record yet. */
TEST(test_a_reading_ends_with_the_preparation, PLAYED) {
    struct scene *scene = *state;
    struct looking looking;
    struct group *group = &scene->group;
    (void)spec_add_capacity(&group->state->spec, "app");
    assert_int_equal(group_move(group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    begin(&looking, scene);
    scene_answer(scene, scene_read(scene));
    assert_true(inspection_is_current(found(&looking), group_service(group)));
    group_carry_out(group);
    assert_false(inspection_is_current(found(&looking), group_service(group)));
    end(&looking);
}
