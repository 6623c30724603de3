/* A node's tests of its routes: how many there are, when they come, and what its report says. */
#include "watch/latch_watch.h"
#include "readings/table.h"
#include "watch/reach_watch.h"

#include "driver/target_of.h"
#include "executor_test.h"
#include "path_list.h"

#define EVERY_MS 60000
#define ASKED_MAX 8

/* One node, with a driver that answers as the test has set it. */
static struct {
    struct group group;
    struct clock clock;
    struct driver driver, latch;
    struct reach_watch *watch;
    struct driver *watched[TARGET_KIND_COUNT];
    struct report report;

    struct error failure; /* of every request; OK: none */
    bool hangs, may_not_write;
    bool rehearses; /* the last look */
    uint32_t reads, looks, passed;
    struct asked {
        driver_read_cb on_read;
        capacity_look_cb on_look;
        driver_tested_cb on_tested;
        void *context;
    } asked[ASKED_MAX];
    uint32_t asked_count;
} node;

static void ask(struct asked asked) {
    assert_true(node.asked_count < ASKED_MAX);
    node.asked[node.asked_count++] = asked;
}

static void played_read(struct driver *driver, const struct driver_target *target,
                        const char *change_id, driver_read_cb on_read, void *context) {
    (void)driver, (void)target, (void)change_id;
    node.reads++;
    ask((struct asked){.on_read = on_read, .context = context});
}

static void played_look(struct driver *driver, const struct capacity_target *target,
                        enum capacity_aim aim, const char *eid, capacity_look_cb on_look,
                        void *context) {
    (void)driver, (void)aim, (void)eid;
    node.rehearses = target->rehearses;
    node.looks++;
    ask((struct asked){.on_look = on_look, .context = context});
}

static void played_test_write(struct driver *driver, const struct driver_target *target,
                              driver_tested_cb on_tested, void *context) {
    (void)driver, (void)target;
    node.looks++;
    ask((struct asked){.on_tested = on_tested, .context = context});
}

/* Without `send` and `act`: a test that changed something would crash. */
static const struct capacity_ops played_capacity = {.look = played_look};
static const struct driver_ops played_ops = {.read = played_read, .capacity = &played_capacity};
static const struct driver_ops played_latch = {.read = played_read,
                                               .test_write = played_test_write};

static void answer_last(void) {
    static const struct driver_reading reading;
    const struct capacity_seen seen = {.holds = !node.may_not_write,
                                       .words = MARKED_OF("AccessDenied"),
                                       .lacks_rights = node.may_not_write && node.rehearses,
                                       .warning = MARKED_OF("cannot patch")};
    const struct error *error = node.failure.code == ERROR_OK ? NULL : &node.failure;
    struct asked asked = node.asked[--node.asked_count];
    if (asked.on_read != NULL) {
        asked.on_read(asked.context, error, error == NULL ? &reading : NULL);
    } else if (asked.on_tested != NULL) {
        asked.on_tested(asked.context, error,
                        error == NULL && !seen.holds ? seen.words.whole : NULL);
    } else {
        asked.on_look(asked.context, error, error == NULL ? &seen : NULL);
    }
}

static void pass_s(uint32_t seconds) {
    for (uint32_t i = 0; i < seconds; i++) {
        node.group.now_ms += 1000;
        poller_run(POLLER(node.watch));
        while (!node.hangs && node.asked_count > 0) {
            answer_last();
        }
    }
    node.report.route_count = 0;
    reach_watch_add_to_report(node.watch, &node.report);
}

static uint64_t boottime_ms(void *context) {
    (void)context;
    return node.group.now_ms;
}

static const struct state *state_of(void *context) {
    (void)context;
    return node.group.state;
}

/* Takes the spec over. */
static void begin(struct spec *spec) {
    static const char *const regions[] = {"us-east-1", "us-west-2", "eu-west-1", NULL};
    memset(&node, 0, sizeof node);
    group_open_with(&node.group, spec, regions);
    group_adopt_all(&node.group);
    free(spec);
    node.clock = (struct clock){.boottime_ms = boottime_ms};
    node.driver.ops = &played_ops;
    struct poller_options options = {.clock = &node.clock,
                                     .readings = readings_create(),
                                     .proposer = {.state = state_of},
                                     .every_ms = EVERY_MS,
                                     .drivers = SCENE_DRIVERS(&node)};
    node.latch.ops = &played_latch;
    options.drivers[KIND_LATCH] = &node.latch;
    node.watch = reach_watch_create(&options);
    poller_begin(POLLER(node.watch),
                 &(struct poller_schedule){.where = POLL_ON_EVERY_NODE, .pace = POLL_WITH_REPORT});
    assert_non_null(node.watch);
    reach_watch_drivers(node.watch, node.watched);
}

static int end(void **state) {
    (void)state;
    while (node.asked_count > 0) {
        answer_last();
    }
    readings_destroy(POLLER(node.watch)->options.readings);
    poller_destroy(POLLER(node.watch));
    group_close(&node.group);
    return 0;
}

static struct spec *spec_of_services(uint32_t count, bool share_zone) {
    struct spec *spec = spec_example();
    for (uint32_t s = 1; s < count; s++) {
        char name[NAME_SIZE];
        (void)snprintf(name, sizeof name, "s%02u", (unsigned)s);
        struct spec_zone *zone = &spec->services[spec_add_service(spec, name)].zones[0];
        (void)snprintf(zone->id, sizeof zone->id, "Z%u", share_zone ? 1 : (unsigned)s + 1);
    }
    return spec;
}

static void fail_with(enum error_code code, const char *words) {
    error_fill(&node.failure, code, "%s", words);
}

static void on_passed(void *context, const struct error *error,
                      const struct driver_reading *reading) {
    (void)context, (void)error, (void)reading;
    node.passed++;
}

/* As the leader's executor does. */
static void read_zone(const char *zone) {
    static struct driver_target target = {.family = FAMILY_ZONE};
    (void)TEXT_COPY(target.zone.spec.id, zone);
    driver_read(node.watched[KIND_ROUTE53], &target, "", on_passed, NULL);
}

#define WATCHED NULL, end

TEST(test_services_share_a_test, WATCHED) {
    begin(spec_of_services(SERVICE_MAX, true));
    pass_s(600);
    assert_int_equal(node.reads, 10);
    assert_int_equal(node.report.route_count, 0);
    fail_with(ERROR_DENIED, "AccessDenied");
    pass_s(60);
    assert_int_equal(node.report.route_count, 1);
    assert_string_equal(node.report.routes[0].name, "zone Z1");
    assert_string_equal(node.report.routes[0].cause, "AccessDenied");
    assert_int_equal(__builtin_popcountll(node.report.routes[0].services), SERVICE_MAX);
}

TEST(test_objects_of_a_namespace_share_a_test, WATCHED) {
    static const char *const settings[] = {"cluster eks/a\nnamespace shop\ndeployment web\n",
                                           "cluster eks/a\nnamespace shop\nstatefulset db\n",
                                           "cluster eks/b\nnamespace shop\ndeployment web\n"};
    static const char *const names[] = {"a", "b", "c"};
    struct spec *spec = spec_of_services(2, true);
    for (size_t i = 0; i < ARRAY_LENGTH(settings); i++) {
        (void)TEXT_COPY(spec_add_capacity(spec, names[i])->settings, settings[i]);
    }
    spec->services[1].capacity[0] = spec->services[0].capacity[0];
    (void)TEXT_COPY(spec->services[1].capacity[0].settings,
                    "cluster eks/a\nnamespace shop\ndeployment api\n");
    spec->services[1].capacity_count = 1;
    begin(spec);
    pass_s(30);
    assert_int_equal(node.looks, 4); /* two clusters in two regions */
    fail_with(ERROR_UNAVAILABLE, "no route");
    pass_s(60);
    assert_string_equal(node.report.routes[2].name, "kubernetes in us-west-2");
    assert_int_equal(node.report.routes[2].region, WEST);
    assert_int_equal(node.report.routes[2].services, 3);
    /* One object that is missing says nothing of another service's. */
    fail_with(ERROR_NOT_FOUND, "no such Deployment");
    pass_s(60);
    assert_int_equal(node.report.routes[2].services, 1);
    node.failure.code = ERROR_OK;
    node.may_not_write = true;
    pass_s(60);
    assert_string_equal(node.report.routes[1].cause, "cannot patch");
    assert_int_equal(node.report.routes[1].services, 3);
}

TEST(test_a_latch_that_may_not_be_written, WATCHED) {
    struct spec *spec = spec_example();
    spec_add_latch(spec);
    begin(spec);
    node.may_not_write = true;
    pass_s(3);
    assert_int_equal(node.report.route_count, 1);
    assert_int_equal(node.report.routes[0].kind, ROUTE_LATCH);
    assert_string_equal(node.report.routes[0].cause, "AccessDenied");
}

/* Runs a follower's latch watch through all services once. Returns the latches it can't write. */
static uint64_t watch_latches_once(void) {
    struct latch_watch *latches = latch_watch_create(&POLLER(node.watch)->options, node.watch);
    poller_begin(POLLER(latches),
                 &(struct poller_schedule){.where = POLL_ON_EVERY_NODE, .pace = POLL_WITH_REPORT});
    for (uint32_t s = 0; s < node.group.state->spec.service_count; s++) {
        poller_run(POLLER(latches));
        while (node.asked_count > 0) {
            answer_last();
        }
    }
    uint64_t unwritable = latch_watch_unwritable(latches);
    poller_destroy(POLLER(latches));
    return unwritable;
}

/* The two latches share a bucket, and so a network path. The right to write may differ by object.
 */
TEST(test_each_latch_is_tested_once, WATCHED) {
    struct spec *spec = spec_of_services(2, false);
    spec_add_latch(spec);
    spec->services[1].latch = spec->services[0].latch;
    begin(spec);
    node.may_not_write = true;
    pass_s(1);
    assert_int_equal(node.looks, 1);
    assert_int_equal(watch_latches_once(), 3);
    assert_int_equal(node.looks, 2);
}

/* The reach watch may not have tested the latch yet. */
TEST(test_a_latch_is_tested_without_the_reach_watch, WATCHED) {
    struct spec *spec = spec_example();
    spec_add_latch(spec);
    begin(spec);
    node.may_not_write = true;
    assert_int_equal(watch_latches_once(), 1);
    assert_int_equal(node.looks, 1);
}

/* Every service learns of its failure, also beyond the room in a report. */
TEST(test_many_zones_keep_to_the_budget, WATCHED) {
    begin(spec_of_services(SERVICE_MAX, false));
    node.group.state->node_count = NODE_MAX;
    fail_with(ERROR_UNAVAILABLE, "no route");
    pass_s(600);
    assert_true(node.reads * NODE_MAX <= 600 * 4);
    uint64_t services = 0;
    for (uint32_t i = 0; i < node.report.route_count; i++) {
        services |= node.report.routes[i].services;
    }
    assert_true(node.report.route_count <= REACH_OF_KIND_MAX);
    assert_int_equal(__builtin_popcountll(services), SERVICE_MAX);
}

TEST(test_one_failure_warns_nobody, WATCHED) {
    begin(spec_example());
    fail_with(ERROR_UNAVAILABLE, "reset");
    pass_s(1);
    assert_int_equal(node.report.route_count, 0);
    pass_s(1);
    assert_int_equal(node.report.route_count, 1);
    pass_s(600);
    assert_in_range(node.reads, 10, 20); /* retries slow down to the usual interval */
    node.failure.code = ERROR_OK;
    pass_s(60);
    assert_int_equal(node.report.route_count, 0);
}

TEST(test_a_failed_request_starts_a_test, WATCHED) {
    begin(spec_example());
    pass_s(10);
    fail_with(ERROR_UNAVAILABLE, "no route");
    read_zone("Z1");
    answer_last();
    assert_int_equal(node.passed, 1);
    pass_s(2);
    assert_int_equal(node.report.route_count, 1);
    /* ... and one that succeeds ends the failure. */
    node.failure.code = ERROR_OK;
    read_zone("Z1");
    answer_last();
    pass_s(0);
    assert_int_equal(node.report.route_count, 0);
}

TEST(test_a_hanging_request_starts_a_test, WATCHED) {
    begin(spec_example());
    pass_s(10);
    node.hangs = true;
    read_zone("Z1");
    pass_s((REACH_OVERDUE_MS + REACH_SILENT_MS) / 1000);
    assert_int_equal(node.report.route_count, 1);
    assert_string_equal(node.report.routes[0].cause, "no answer within 8s");
    pass_s(30);
    assert_int_equal(node.report.routes[0].last_ms, 0);
    assert_int_equal(node.asked_count, 2); /* tests don't pile up */
}

/* In a move of many services, requests wait for Route 53's budget. */
TEST(test_waiting_in_line_is_no_failure, WATCHED) {
    begin(spec_of_services(2, false));
    node.hangs = true;
    for (uint32_t second = 0; second < 30; second++) {
        pass_s(1);
        assert_int_equal(node.report.route_count, 0);
        read_zone("Z2");
        answer_last();
    }
    assert_int_equal(node.asked_count, 1);
}

/* What another node would report on which the zone has failed for so long. */
static const struct report *failure_elsewhere(uint64_t since_ms) {
    static struct report other;
    begin(spec_example());
    fail_with(ERROR_UNAVAILABLE, "no route");
    pass_s(2);
    other = node.report;
    other.routes[0].since_ms = since_ms;
    (void)end(NULL);
    return &other;
}

TEST(test_a_follower_answers_the_leader, WATCHED) {
    const struct report *leaders = failure_elsewhere(30000);
    begin(spec_example());
    pass_s(10);
    reach_watch_compare_report(node.watch, leaders, true);
    pass_s(0);
    assert_int_equal(node.report.route_count, 0); /* the test before proves nothing */
    for (uint32_t second = 0; second < 10; second++) {
        pass_s(1);
        reach_watch_compare_report(node.watch, leaders, true);
    }
    assert_int_equal(node.reads, 2);
    assert_int_equal(node.report.route_count, 1);
    assert_true(node.report.routes[0].works);
    assert_int_equal(node.report.routes[0].since_ms, 9000);
    pass_s(10); /* the leader asks no more */
    assert_int_equal(node.report.route_count, 0);
}

/* Whether the node reports a success after the leader has asked for so long. */
static bool proves_after_s(const struct report *leaders, uint32_t seconds) {
    for (uint32_t second = 0; second < seconds; second++) {
        reach_watch_compare_report(node.watch, leaders, true);
        pass_s(1);
    }
    return node.report.route_count == 1 && node.report.routes[0].works;
}

/* When some requests of every node hang, each node has a success now and then. Leadership would go
 * from one node to the next for ever. */
TEST(test_a_node_that_has_failed_itself_needs_many_successes, WATCHED) {
    const struct report *leaders = failure_elsewhere(3600000);
    begin(spec_example());
    for (uint32_t round = 0; round < 3; round++) {
        node.hangs = true;
        assert_false(proves_after_s(leaders, 12));
        node.hangs = false;
        for (uint32_t second = 0; second < 10; second++) {
            assert_false(proves_after_s(leaders, 1));
        }
    }
    assert_true(proves_after_s(leaders, 25));
    uint32_t reads = node.reads;
    assert_true(proves_after_s(leaders, 30));
    assert_int_equal(node.reads, reads);
    pass_s(60); /* when the leader asks again, one test is enough */
    assert_true(proves_after_s(leaders, 3));
}

TEST(test_a_leader_tests_again_after_the_answer, WATCHED) {
    static struct report followers;
    begin(spec_example());
    fail_with(ERROR_UNAVAILABLE, "no route");
    pass_s(100);
    assert_true(node.report.routes[0].last_ms > 10000);
    followers = node.report;
    followers.routes[0].works = true;
    followers.routes[0].since_ms = 0;
    reach_watch_compare_report(node.watch, &followers, false);
    pass_s(1);
    assert_int_equal(node.report.routes[0].last_ms, 0);
}

TEST(test_another_spec, WATCHED) {
    begin(spec_of_services(2, false));
    fail_with(ERROR_UNAVAILABLE, "no route");
    pass_s(10);
    node.hangs = true;
    pass_s(20);
    (void)TEXT_COPY(node.group.state->spec.services[0].zones[0].id, "Z9");
    node.group.state->spec_index++;
    pass_s(0);
    assert_int_equal(node.report.route_count, 1);
    assert_string_equal(node.report.routes[0].name, "zone Z2");
    node.hangs = false;
    node.failure.code = ERROR_OK;
    pass_s(5);
    assert_int_equal(node.report.route_count, 0);
}

static uint64_t queue_moved_ms;

static uint64_t played_queue_moved_ms(struct driver *driver, const char *region) {
    (void)driver, (void)region;
    return queue_moved_ms;
}

/* Each service has a cluster of its own, and so a path in each of its two regions. */
static void begin_with_quota(uint32_t service_count) {
    static const struct capacity_ops capacity = {.look = played_look,
                                                 .queue_moved_ms = played_queue_moved_ms};
    static const struct driver_ops ops = {.read = played_read, .capacity = &capacity};
    struct spec *spec = spec_of_services(service_count, true);
    (void)spec_add_capacity(spec, "app");
    for (uint32_t s = 0; s < service_count; s++) {
        struct spec_capacity *own = &spec->services[s].capacity[0];
        *own = spec->services[0].capacity[0];
        (void)snprintf(own->settings, sizeof own->settings, "cluster c%u\n", (unsigned)s);
        spec->services[s].capacity_count = 1;
    }
    begin(spec);
    node.driver.ops = &ops;
    queue_moved_ms = 0;
}

TEST(test_many_clusters_keep_to_the_quota, WATCHED) {
    begin_with_quota(SERVICE_MAX);
    node.group.state->node_count = NODE_MAX;
    pass_s(90);
    assert_in_range(node.looks * NODE_MAX, 2 * 90, 2 * 90 * 2); /* two a second in two regions */
}

TEST(test_values_by_region_share_a_path_where_they_are_equal, WATCHED) {
    struct spec *spec = spec_of_services(2, true);
    struct spec_capacity *plain = spec_add_capacity(spec, "app");
    struct spec_capacity *mapped = &spec->services[1].capacity[spec->services[1].capacity_count++];
    *mapped = *plain;
    (void)TEXT_COPY(plain->settings, "cluster a\nservice x\n");
    (void)TEXT_COPY(mapped->settings, "@us-east-1 cluster a\n@us-west-2 cluster b\n"
                                      "@us-east-1 service y\n@us-west-2 service z\n");
    begin(spec);
    struct target_path *paths = path_list_rebuild(NULL, node.group.state);
    unsigned counts[REGION_MAX] = {0};
    for (const struct target_path *path = paths; path != NULL; path = path->next) {
        if (path->route.kind == ROUTE_CAPACITY) {
            counts[path->route.region]++;
        }
    }
    path_list_free(paths);
    assert_int_equal(counts[EAST], 1);
    assert_int_equal(counts[WEST], 2);
}

TEST(test_waiting_in_a_moving_queue_is_no_failure, WATCHED) {
    begin_with_quota(1);
    pass_s(EVERY_MS / 1000 - 1);
    node.hangs = true;
    for (uint32_t second = 0; second < 20; second++) {
        queue_moved_ms = node.group.now_ms;
        pass_s(1);
    }
    assert_int_equal(node.report.route_count, 1); /* only the zone */
    pass_s(REACH_SILENT_MS / 1000);
    assert_int_equal(node.report.route_count, 3);
}

TEST(test_three_latches_share_the_rate_of_health_checks) {
    struct spec *spec = spec_of_services(3, false);
    spec_add_latch(spec);
    spec->services[1].latch = spec->services[0].latch;
    assert_int_equal(health_status_slowdown(spec), 1);
    spec->services[2].latch = spec->services[0].latch;
    assert_int_equal(health_status_slowdown(spec), 2);
    free(spec);
}
