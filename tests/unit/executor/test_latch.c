/* The latch in moves, in its preparation, and between moves. */
#include "watch/inspector.h"
#include "watch/latch_watch.h"

#include "executor_test.h"
#include "latch_private.h"
#include "records.h"

#define HALVES(first, second)                                                                      \
    HALF("PRIMARY", first, "<HealthCheckId>h</HealthCheckId>") HALF("SECONDARY", second, "")
#define HOME "192.0.2.1"
#define STANDBY "192.0.2.2"

static int setup_latched(void **state) {
    static struct scene scene;
    struct spec *spec = spec_example();
    spec_add_latch(spec);
    scene_open_with(&scene, spec);
    free(spec);
    *state = &scene;
    return 0;
}

#define LATCHED setup_latched, teardown_scene

static struct played_target *zone_of(struct scene *scene) {
    return scene_target(scene, "nocturnal", "Z1");
}

static struct played_target *latch_of(struct scene *scene) {
    return scene_target(scene, "nocturnal", "latch");
}

static void assert_records(struct scene *scene, const char *wanted) {
    static struct blob expected;
    records_make_state(wanted, &expected);
    assert_string_equal((const char *)zone_of(scene)->state.bytes, (const char *)expected.bytes);
}

static void ask(struct scene *scene, enum execution_kind kind) {
    assert_int_equal(group_move(&scene->group, "us-east-1", kind, 0), CORE_OK);
    scene_settle(scene, 40);
}

static const struct execution *execution_of(const struct scene *scene) {
    return group_execution(&scene->group);
}

/* What it is for: the control plane of records is dead, and traffic moves. */
TEST(test_a_dead_control_plane, LATCHED) {
    struct scene *scene = *state;
    records_make_state(HALVES(HOME, STANDBY), &zone_of(scene)->state);
    zone_of(scene)->dead = true;
    scene_move(scene, 0);
    scene_settle(scene, 40);
    assert_true(latch_state_evicts(&latch_of(scene)->state));
    assert_int_equal(latch_of(scene)->landed, 1);
    assert_true(execution_is_moving(execution_of(scene)));
    zone_of(scene)->dead = false;
    scene_settle(scene, 80);
    assert_int_equal(execution_of(scene)->result, RESULT_DONE);
    assert_records(scene, HALVES(STANDBY, STANDBY));
}

TEST(test_a_latch_that_is_not_there_yet, LATCHED) {
    struct scene *scene = *state;
    scene_move(scene, 0);
    scene_turn(scene);
    scene_commit(scene, COMMAND_SWITCH);
    scene_answer(scene, scene_read(scene)); /* the zone */
    scene_fail_read(scene, scene_read(scene), ERROR_NOT_FOUND, "no such bucket");
    scene_settle(scene, 20);
    assert_int_equal(execution_of(scene)->result, RESULT_DONE);
    assert_string_equal(scene_step(scene, 0, 2)->detail.whole, "no such bucket");
}

/* ... or of which nobody has the rights yet: that is believed after a while. */
TEST(test_a_latch_that_denies, LATCHED) {
    struct scene *scene = *state;
    latch_of(scene)->dead = true;
    scene_move(scene, 0);
    scene_settle(scene, 400);
    assert_true(execution_is_open(execution_of(scene))); /* silence is no answer */
    latch_of(scene)->denies = true;
    scene_settle(scene, 8);
    assert_true(execution_is_open(execution_of(scene)));
    scene_settle(scene, 400);
    assert_int_equal(execution_of(scene)->result, RESULT_DONE);
}

TEST(test_preparing, LATCHED) {
    struct scene *scene = *state;
    ask(scene, EXECUTION_PREPARE); /* the records aren't pairs yet */
    assert_int_equal(execution_of(scene)->result, RESULT_STOPPED);
    assert_non_null(strstr(scene_step(scene, 0, 1)->detail.whole, "isn't a failover pair yet"));
    records_make_state(HALVES(HOME, HOME), &zone_of(scene)->state);
    ask(scene, EXECUTION_PREPARE);
    assert_int_equal(execution_of(scene)->result, RESULT_DONE);
    assert_records(scene, HALVES(HOME, STANDBY));
    assert_true(group_service(&scene->group)->armed);
    ask(scene, EXECUTION_REPAIR);
    assert_records(scene, HALVES(HOME, HOME));
    assert_false(group_service(&scene->group)->armed);
}

/* Armed, it would move traffic at once. */
TEST(test_an_object_that_evicts_is_not_armed, LATCHED) {
    struct scene *scene = *state;
    records_make_state(HALVES(HOME, HOME), &zone_of(scene)->state);
    latch_state_write(true, "us-east-1", "1", &latch_of(scene)->state);
    ask(scene, EXECUTION_PREPARE);
    assert_int_equal(execution_of(scene)->result, RESULT_STOPPED);
    assert_non_null(strstr(scene_step(scene, 0, 0)->detail.whole, "says something else"));
    assert_records(scene, HALVES(HOME, HOME));
    /* An adoption puts fences alone; a repair takes the word back. */
    ask(scene, EXECUTION_ADOPT);
    assert_true(latch_state_evicts(&latch_of(scene)->state));
    ask(scene, EXECUTION_REPAIR);
    assert_false(latch_state_evicts(&latch_of(scene)->state));
}

TEST(test_the_first_object, LATCHED) {
    struct scene *scene = *state;
    latch_of(scene)->fence_present = false;
    latch_of(scene)->state.size_bytes = 0;
    ask(scene, EXECUTION_REPAIR); /* a move never expects "no fence" */
    assert_int_equal(execution_of(scene)->result, RESULT_DONE);
    assert_int_equal(latch_of(scene)->landed, 0);
    ask(scene, EXECUTION_ADOPT);
    assert_true(latch_of(scene)->fence_present);
}

/* --- between moves --- */

struct looking {
    struct scene *scene;
    struct inspector *inspector;
};

static const struct state *state_of(void *context) {
    return ((struct looking *)context)->scene->group.state;
}

static void inspect(struct scene *scene, struct inspection *ret_zone,
                    struct inspection *ret_latch) {
    struct looking looking = {.scene = scene};
    const struct poller_options options = {
        .loop = &scene->loop,
        .readings = scene->readings,
        .clock = &scene->clock,
        .proposer = {.state = state_of, .context = &looking},
        .every_ms = 60000,
        .drivers = SCENE_DRIVERS(scene),
    };
    looking.inspector = inspector_create(&options, NULL);
    scene_begin_poller(scene, POLLER(looking.inspector));
    for (int reads = 0; reads < 2;) {
        (void)uv_run(&scene->loop, UV_RUN_ONCE);
        if (scene->request_count > 0) {
            scene_answer(scene, scene_read(scene));
            reads++;
        }
    }
    *ret_zone = scene_find_row(scene, "nocturnal")->zones[0].target;
    *ret_latch = scene_find_row(scene, "nocturnal")->latch_object;
    poller_close(POLLER(looking.inspector));
    scene_end_poller(scene, POLLER(looking.inspector));
}

/* Four services. All but `mail` keep their latches in one bucket, which `blog` reads with a role.
 */
static int setup_two_buckets(void **state) {
    static struct scene scene;
    struct spec *spec = spec_example();
    spec_add_latch(spec);
    (void)spec_add_service(spec, "shop");
    (void)TEXT_COPY(spec->services[spec_add_service(spec, "blog")].latch.bucket.role,
                    "arn:aws:iam::123456789012:role/blog");
    (void)TEXT_COPY(spec->services[spec_add_service(spec, "mail")].latch.bucket.id, "other");
    scene_open_with(&scene, spec);
    free(spec);
    *state = &scene;
    return 0;
}

TEST(test_a_silent_bucket_is_asked_once_in_a_round, setup_two_buckets, teardown_scene) {
    struct scene *scene = *state;
    struct looking looking = {.scene = scene};
    const struct poller_options options = {
        .loop = &scene->loop,
        .readings = scene->readings,
        .clock = &scene->clock,
        .proposer = {.state = state_of, .context = &looking},
        .every_ms = 60000,
        .drivers = SCENE_DRIVERS(scene),
    };
    looking.inspector = inspector_create(&options, NULL);
    scene_begin_poller(scene, POLLER(looking.inspector));
    while (scene_find_row(scene, "mail")->latch_object.facts.result == TARGET_NOT_READ) {
        (void)uv_run(&scene->loop, UV_RUN_ONCE);
        struct played_request *read = scene->request_count > 0 ? scene_read(scene) : NULL;
        if (read != NULL && read->target == latch_of(scene)) {
            scene_fail_read(scene, read, ERROR_TIMEOUT, "no answer");
        } else if (read != NULL) {
            scene_answer(scene, read);
        }
    }
    struct inspection shop = scene_find_row(scene, "shop")->latch_object;
    struct inspection blog = scene_find_row(scene, "blog")->latch_object;
    struct inspection mail = scene_find_row(scene, "mail")->latch_object;
    poller_close(POLLER(looking.inspector));
    scene_end_poller(scene, POLLER(looking.inspector));
    assert_int_equal(shop.facts.result, TARGET_UNREADABLE);
    assert_string_equal(shop.facts.words.whole, "the bucket latch didn't answer for nocturnal");
    assert_int_equal(blog.facts.result, TARGET_RIGHT);
    assert_int_equal(mail.facts.result, TARGET_RIGHT);
}

TEST(test_what_is_right, LATCHED) {
    struct scene *scene = *state;
    struct inspection zone, latch;
    inspect(scene, &zone, &latch);
    assert_int_equal(zone.facts.result, TARGET_RIGHT);
    assert_int_equal(latch.facts.result, TARGET_RIGHT);
    assert_false(zone.are_pairs || zone.is_armed);
    records_make_state(HALVES(HOME, HOME), &zone_of(scene)->state);
    inspect(scene, &zone, &latch);
    assert_int_equal(zone.facts.result, TARGET_RIGHT);
    assert_true(zone.are_pairs && !zone.is_armed);
    records_make_state(HALVES(HOME, STANDBY), &zone_of(scene)->state);
    inspect(scene, &zone, &latch);
    assert_int_equal(zone.facts.result, TARGET_RIGHT);
    assert_true(zone.are_pairs && zone.is_armed);
}

TEST(test_what_is_wrong, LATCHED) {
    struct scene *scene = *state;
    struct inspection zone, latch;
    records_make_state(HALVES(STANDBY, STANDBY), &zone_of(scene)->state);
    latch_state_write(true, "us-east-1", "2", &latch_of(scene)->state);
    inspect(scene, &zone, &latch);
    assert_int_equal(zone.facts.result, TARGET_ELSEWHERE);
    assert_int_equal(latch.facts.result, TARGET_FOREIGN);
    assert_int_equal(latch.facts.remedy, TARGET_REMEDY_REPAIR);
    assert_non_null(strstr(latch.facts.words.whole, "EVICT-us-east-1 -> KEEP-us-east-1"));
    records_make_state(HALVES(STANDBY, HOME), &zone_of(scene)->state);
    latch_of(scene)->fence_present = false;
    inspect(scene, &zone, &latch);
    assert_int_equal(zone.facts.result, TARGET_FOREIGN);
    assert_int_equal(latch.facts.result, TARGET_UNREADABLE);
    assert_string_equal(latch.facts.words.whole, "its object isn't Noctua's");
    latch_of(scene)->state.size_bytes = 0;
    inspect(scene, &zone, &latch);
    assert_string_equal(latch.facts.words.whole, "there is no object yet");
}

/* --- what it lacks --- */

static struct latch_findings found;

static void make_found(void) {
    found = (struct latch_findings){
        .object = {.fence_present = true},
        .checks = {.move = {.id = "m", .reports = 16},
                   .proof = {.id = "p", .reports = 16, .successes = 15}},
        .are_pairs = true,
        .follow = true,
    };
    latch_state_write(false, "us-east-1", "1", &found.object.state);
}

static void assert_stage(enum latch_stage stage, const char *words) {
    char said[REASON_SIZE];
    assert_int_equal(latch_find_stage(&found, "us-east-1", said), stage);
    assert_non_null(strstr(said, words));
    make_found();
}

TEST(test_stages) {
    make_found();
    assert_stage(LATCH_MAY_BE_ARMED, "");
    found.are_armed = true;
    assert_stage(LATCH_PREPARED, "");
    found.are_pairs = false;
    assert_stage(LATCH_NEEDS_ADMIN, "no failover pairs");
    found.checks.move.id[0] = '\0';
    assert_stage(LATCH_NEEDS_ADMIN, "`move`");
    found.checks.proof.id[0] = '\0';
    assert_stage(LATCH_NEEDS_ADMIN, "`proof`");
    (void)TEXT_COPY(found.no_bucket, "no bucket");
    assert_stage(LATCH_NEEDS_ADMIN, "no bucket");
    found.follow = false;
    assert_stage(LATCH_WAITS, "the first record needs the health check m");
    (void)TEXT_COPY(found.write_error, "AccessDenied");
    assert_stage(LATCH_WAITS, "AccessDenied");
    found.object.fence_present = false;
    assert_stage(LATCH_NEEDS_OBJECT, "");
    latch_state_write(true, "us-east-1", "1", &found.object.state);
    assert_stage(LATCH_WAITS, "traffic leaves us-east-1");
    found.checks.proof.successes = 12;
    assert_stage(LATCH_WAITS, "12 of 16 checkers can read");
    found.checks.proof.reports = 0;
    assert_stage(LATCH_WAITS, "of 0 checkers");
    found.checks.move.successes = 1;
    assert_stage(LATCH_WAITS, "1 checkers still see the word");
    found.checks.move.reports = 3; /* armed now, it would move traffic */
    assert_stage(LATCH_WAITS, "3 of 16 checkers have looked");
    (void)TEXT_COPY(found.checks.move.wrong, "Disabled");
    assert_stage(LATCH_WAITS, "Disabled of the health check `move` (m) was changed");
}
