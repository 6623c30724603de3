/* When the name watch makes a zone be read, and how long a preview waits for it. */
#include "watch/name_watch.h"

#include "driver/zone.h"
#include "executor_test.h"

static struct {
    struct zone_driver driver; /* asks no name server */
    struct scene *scene;
    struct name_watch *watch;
    struct zone_target target;
    driver_read_cb on_read;
    void *context;
    unsigned reads, surveys;
    bool misses_apex;
} test;

static void read_zone(struct driver *driver, const struct driver_target *target,
                      const char *change_id, driver_read_cb on_read, void *context) {
    (void)driver, (void)change_id;
    test.target = target->zone;
    test.on_read = on_read;
    test.context = context;
    test.reads++;
}

static const struct state *state_of(void *context) {
    (void)context;
    return test.scene->group.state;
}

static void begin(struct scene *scene) {
    static const struct driver_ops ops = {.read = read_zone};
    const struct poller_options options = {.loop = &scene->loop,
                                           .readings = scene->readings,
                                           .clock = &scene->clock,
                                           .proposer = {.state = state_of},
                                           .drivers = {[KIND_ROUTE53] = &test.driver.driver}};
    memset(&test, 0, sizeof test);
    test.scene = scene;
    test.driver.driver.ops = &ops;
    test.watch = name_watch_create(&options);
    scene_begin_poller(scene, POLLER(test.watch));
}

static void end(void) {
    poller_close(POLLER(test.watch));
    scene_end_poller(test.scene, POLLER(test.watch));
}

static void on_surveyed(void *context) {
    (void)context;
    test.surveys++;
}

static void turn(void) {
    (void)uv_run(&test.scene->loop, UV_RUN_NOWAIT);
}

static void survey(void) {
    name_watch_survey(test.watch, 0, on_surveyed, NULL);
    turn();
}

/* The zone has an AAAA record that the spec doesn't move. */
static void answer(bool is_whole) {
    static struct driver_reading reading = {.obstacle = MARKED_OF("no state")};
    struct zone_set sets[] = {
        {.name = "nocturnal.com", .type = "AAAA", .identifier = "", .values = "::1"},
        {.name = "nocturnal.com", .type = "SOA", .identifier = "", .values = ""}};
    const struct zone_listing listing = {sets, ARRAY_LENGTH(sets) - test.misses_apex, is_whole,
                                         false};
    reading.zone.listing = &listing;
    test.on_read(test.context, NULL, &reading);
    reading.zone.listing = NULL;
    turn();
}

/* Returns the number of findings, or -1 if the zone hasn't been judged. */
static int count_findings(void) {
    struct name_findings findings = {.count = 0};
    return readings_add_name_findings(test.scene->readings, test.scene->group.state, 0, &findings)
               ? (int)findings.count
               : -1;
}

static bool lists_from_start(void) {
    name_watch_ask_for_listing(test.watch, 0, 0, &test.target);
    return test.target.listing == LISTING_FROM_START;
}

TEST(test_previews_share_a_read, PLAYED) {
    begin(*state);
    survey();
    survey();
    assert_int_equal(test.surveys, 0);
    assert_int_equal(count_findings(), -1);
    answer(true);
    assert_int_equal(test.surveys, 2);
    assert_int_equal(count_findings(), 1);
    survey();
    assert_int_equal(test.surveys, 3);
    assert_int_equal(test.reads, 1);
    assert_true(lists_from_start());
    end();
}

TEST(test_a_large_zone_costs_one_more_request_once, PLAYED) {
    begin(*state);
    survey();
    assert_int_equal(test.target.listing, LISTING_FROM_START);
    answer(false);
    assert_false(lists_from_start());
    end();
}

/* A read that shares the requests of another one can miss the start of a large zone. */
TEST(test_a_zone_is_listed_from_its_start_until_its_apex_is_known, PLAYED) {
    begin(*state);
    survey();
    test.misses_apex = true;
    answer(false);
    assert_true(lists_from_start());
    end();
}

TEST(test_no_request_during_a_move, PLAYED) {
    begin(*state);
    scene_move(test.scene, 0);
    survey();
    assert_int_equal(test.surveys, 1);
    assert_int_equal(test.reads, 0);
    assert_false(lists_from_start());
    end();
}

TEST(test_a_read_that_outlasts_the_leadership, PLAYED) {
    begin(*state);
    survey();
    poller_lead(POLLER(test.watch), false, 9);
    turn();
    assert_int_equal(test.surveys, 1);
    answer(true);
    assert_int_equal(count_findings(), -1);
    end();
}
