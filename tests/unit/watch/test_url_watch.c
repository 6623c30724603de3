/* How often the watches request `public_url`, how long a node trusts a success, and what becomes of
 * a request that outlives its spec or its leader. The service has no record, and the URL's host is
 * the address of a server on the test's loop. */
#include "watch/served_watch.h"
#include "watch/url_watch.h"

#include "core/steady.h"
#include "executor_test.h"
#include "stub_server.h"

#define EVERY_MS 60000

static struct {
    struct scene *scene;
    struct stub_server server;
    struct url_watch *regions;
    struct served_watch *users;
    int status; /* of the server's answers, or 0 if it hangs */
    bool was_asked;
} test;

static bool answer(void *context, const struct stub_request *request, struct buffer *reply) {
    (void)context, (void)request;
    test.was_asked = true;
    if (test.status != 0) {
        stub_reply(reply, test.status, "");
    }
    return true;
}

static const struct state *state_of(void *context) {
    (void)context;
    return test.scene->group.state;
}

static void begin(struct scene *scene, int status) {
    const struct poller_options options = {.loop = &scene->loop,
                                           .readings = scene->readings,
                                           .clock = &scene->clock,
                                           .proposer = {.state = state_of},
                                           .every_ms = EVERY_MS,
                                           .drivers = SCENE_DRIVERS(scene)};
    const struct url_client client = {
        .loop = &scene->loop, .clock = &scene->clock, .name_server = "127.0.0.1:1"};
    struct spec_public_url *url = &scene->group.state->spec.services[0].public_url;
    memset(&test, 0, sizeof test);
    test.scene = scene;
    test.status = status;
    stub_server_start(&test.server, &scene->loop, answer, NULL);
    *url = (struct spec_public_url){.host = "127.0.0.1", .expect = {{200, 200}}, .expect_count = 1};
    (void)TEXT_COPY(url->url, test.server.url);
    test.regions = url_watch_create(&options, &client);
    test.users = served_watch_create(&options, &client, test.regions, NULL);
    poller_begin(POLLER(test.regions),
                 &(struct poller_schedule){.where = POLL_ON_EVERY_NODE, .pace = POLL_WITH_REPORT});
    poller_begin(POLLER(test.users),
                 &(struct poller_schedule){.where = POLL_ON_LEADER, .pace = POLL_WITH_REPORT});
    poller_lead(POLLER(test.users), true, 1);
}

static int end(void **state) {
    poller_close(POLLER(test.users));
    poller_close(POLLER(test.regions));
    stub_server_stop(&test.server);
    scene_close(*state);
    poller_destroy(POLLER(test.users));
    poller_destroy(POLLER(test.regions));
    return 0;
}

static void find_request(uv_handle_t *handle, void *context) {
    /* A request has a timer, whose data is the request, with the timer as its first member. */
    *(unsigned *)context += handle->type == UV_TIMER && handle->data == handle;
}

static unsigned count_own_timers(void) {
    unsigned count = 0;
    uv_walk(&test.scene->loop, find_request, &count);
    return count;
}

/* Lets time pass, runs the poller once, and waits for the requests that it starts. Returns how many
 * of them the server got. */
static unsigned poll_after(struct poller *poller, uint64_t ms) {
    unsigned timers_before = count_own_timers(), requests_before = test.server.requests;
    test.scene->group.now_ms += ms;
    poller_run(poller);
    while (count_own_timers() > timers_before) {
        (void)uv_run(&test.scene->loop, UV_RUN_NOWAIT);
    }
    return test.server.requests - requests_before;
}

static enum served_result served(void) {
    const struct served_facts facts =
        readings_served(test.scene->readings, test.scene->group.state, 0);
    return facts.result;
}

static enum url_history history(void) {
    return url_watch_history(test.regions, 0, test.scene->group.state->services[0].active);
}

TEST(a_success_is_forgotten_after_ten_minutes_without_an_outage, setup_scene, end) {
    begin(*state, 200);
    struct service *service = &test.scene->group.state->services[0];
    struct poller *poller = POLLER(test.regions);
    assert_int_equal(poll_after(poller, 0), 1);
    assert_int_equal(poll_after(poller, EVERY_MS - 1), 0);
    test.status = 403;
    service->outage.began_wall_ms = 1;
    for (unsigned minute = 0; minute < 15; minute++) {
        assert_int_equal(poll_after(poller, EVERY_MS), 1);
    }
    service->outage.began_wall_ms = 0;
    for (unsigned minute = 0; minute <= 10; minute++) {
        assert_int_equal(history(), URL_WORKED_THERE);
        assert_int_equal(poll_after(poller, EVERY_MS), 1);
    }
    assert_int_equal(history(), URL_WORKED_NOWHERE);
}

TEST(a_throttled_check_with_a_long_interval_finds_a_fresh_success, setup_scene, end) {
    begin(*state, 200);
    struct poller *poller = POLLER(test.regions);
    uint32_t active = test.scene->group.state->services[0].active;
    assert_int_equal(poll_after(poller, 0), 1);
    assert_true(url_watch_verify_served(test.regions, 0, active));
    for (unsigned seconds = 0; seconds < 30; seconds += 2) {
        assert_int_equal(poll_after(poller, 2000), 1);
    }
    assert_true(url_watch_verify_served(test.regions, 0, active));
    test.status = 429;
    assert_int_equal(poll_after(poller, 2000) + poll_after(poller, 1000), 2);
    assert_false(url_watch_verify_served(test.regions, 0, active));
}

static bool reports_that_the_url_works(void) {
    static struct report report;
    report.service_count = 1;
    url_watch_add_to_report(test.regions, &report);
    return report.opinions[0][test.scene->group.state->services[0].active].url_works;
}

static void vote_active_region_down(void) {
    struct service *service = &test.scene->group.state->services[0];
    service->back_ms[service->active] = STEADY_DOWN;
}

TEST(only_a_recent_success_since_the_vote_is_evidence, setup_scene, end) {
    begin(*state, 200);
    struct state *kept = test.scene->group.state;
    struct spec_service *spec = &kept->spec.services[0];
    struct poller *poller = POLLER(test.regions);
    spec->records[0] = (struct spec_record){.name = "example.test", .type = "A"};
    spec->record_count = 1;
    (void)TEXT_COPY(spec->records[0].value[kept->services[0].active].text, "127.0.0.1");
    (void)TEXT_COPY(spec->public_url.record, "example.test");
    assert_int_equal(poll_after(poller, 0), 1);
    vote_active_region_down();
    assert_false(reports_that_the_url_works());
    assert_int_equal(poll_after(poller, 100), 1);
    assert_int_equal(poll_after(poller, 2000), 1);
    assert_true(reports_that_the_url_works());
    test.scene->group.now_ms += 6000;
    assert_false(reports_that_the_url_works());
    assert_int_equal(poll_after(poller, 0), 1);
    test.status = 503;
    assert_int_equal(poll_after(poller, 2000) + poll_after(poller, 1000), 2);
    assert_false(reports_that_the_url_works());
}

TEST(a_request_to_the_public_name_is_no_evidence, setup_scene, end) {
    begin(*state, 200);
    vote_active_region_down();
    assert_int_equal(poll_after(POLLER(test.regions), 0), 1);
    assert_int_equal(poll_after(POLLER(test.regions), 2000), 0);
    assert_false(reports_that_the_url_works());
}

TEST(a_success_outlasts_a_new_spec_that_asks_for_the_same, setup_scene, end) {
    begin(*state, 200);
    struct state *kept = test.scene->group.state;
    struct spec_service *spec = &kept->spec.services[0];
    struct spec_record *record = &spec->records[0];
    uint32_t active = kept->services[0].active;
    *record = (struct spec_record){.name = "example.test", .type = "A"};
    spec->record_count = 1;
    (void)TEXT_COPY(record->value[active].text, "127.0.0.1");
    (void)TEXT_COPY(spec->public_url.record, record->name);
    const struct {
        char *text;
        const char *addition;
        enum url_history history;
    } changes[] = {
        {kept->spec.regions[active + 1].name, "x", URL_WORKED_THERE},
        {kept->spec.regions[active].name, "x", URL_WORKED_NOWHERE},
        {spec->name, "x", URL_WORKED_NOWHERE},
        {spec->public_url.url, "/x", URL_WORKED_NOWHERE},
        {record->value[active].text, "\n127.0.0.1", URL_WORKED_NOWHERE},
        {spec->public_url.match, "x", URL_WORKED_NOWHERE},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(changes); i++) {
        test.status = 200;
        (void)poll_after(POLLER(test.regions), EVERY_MS);
        assert_int_equal(history(), URL_WORKED_THERE);
        test.status = 403;
        (void)text_append(changes[i].text, NAME_SIZE, "%s", changes[i].addition);
        kept->spec_index++;
        poller_lead(POLLER(test.regions), false, 2);
        assert_int_equal(poll_after(POLLER(test.regions), 0), 1);
        assert_int_equal(history(), changes[i].history);
    }
}

TEST(without_a_record_all_regions_have_one_history, setup_scene, end) {
    begin(*state, 200);
    assert_int_equal(poll_after(POLLER(test.regions), 0), 1);
    test.status = 403;
    test.scene->group.state->services[0].active++;
    for (unsigned minute = 0; minute <= 11; minute++) {
        assert_int_equal(history(), URL_WORKED_THERE);
        test.scene->group.state->spec_index += minute == 5; /* and the next try is repeated */
        assert_int_equal(poll_after(POLLER(test.regions), EVERY_MS), 1);
    }
    assert_int_equal(history(), URL_WORKED_NOWHERE);
}

TEST(the_leader_hurries_only_while_users_are_known_to_fail, setup_scene, end) {
    begin(*state, 401);
    struct poller *poller = POLLER(test.users);
    assert_int_equal(poll_after(poller, 0), 1);
    assert_int_equal(poll_after(poller, 1000), 1);
    assert_int_equal(served(), SERVED_UNKNOWN);
    assert_int_equal(poll_after(poller, EVERY_MS - 1), 0);
    test.status = 503;
    assert_int_equal(poll_after(poller, 1), 1);
    assert_int_equal(poll_after(poller, 1000), 1);
    assert_int_equal(served(), SERVED_NO);
    test.status = 200;
    assert_int_equal(poll_after(poller, 5000), 1);
    assert_int_equal(served(), SERVED_YES);
}

/* Both watches start a request that hangs. */
static void start_requests(void) {
    unsigned wanted = test.server.requests + 2;
    poller_run(POLLER(test.regions));
    poller_run(POLLER(test.users));
    while (test.server.requests < wanted) {
        test.was_asked = false;
        run_until(&test.scene->loop, &test.was_asked);
    }
}

TEST(requests_outlive_the_spec_the_leadership_and_the_watches, setup_scene, end) {
    begin(*state, 0);
    start_requests();
    test.scene->group.state->spec_index++;
    start_requests();
    poller_lead(POLLER(test.users), false, 2);
    poller_lead(POLLER(test.users), true, 3);
    test.scene->group.state->spec_index++;
    start_requests();
    assert_int_equal(served(), SERVED_NOT_YET);
}
