/* When the leader asks the name servers about each service. The test plays the name server. */
#include "watch/dns_watch.h"

#include "base/text.h"
#include "driver/zone.h"
#include "executor_test.h"
#include "driver/name_query.h"

#define EVERY_MS 60000
#define TICK_MS 500

struct name_query {
    name_query_cb on_reply; /* NULL: the query was cancelled */
    void *context;
};

static struct name_query queries[SERVICE_MAX];
static uint32_t query_count;
static const struct name_values east = {.count = 1, .items = {"192.0.2.1"}},
                                west = {.count = 1, .items = {"192.0.2.2"}};

struct name_query *name_query_start(uv_loop_t *loop, const char *server, const char *name,
                                    const char *type, name_query_cb on_reply, void *context) {
    (void)loop, (void)server, (void)name, (void)type;
    assert_true(query_count < ARRAY_LENGTH(queries));
    queries[query_count] = (struct name_query){on_reply, context};
    return &queries[query_count++];
}

struct name_query *name_query_resolve(uv_loop_t *loop, const char *server, const char *name,
                                      const char *type, name_query_cb on_reply, void *context) {
    return name_query_start(loop, server, name, type, on_reply, context);
}

void name_query_cancel(struct name_query *query) {
    query->on_reply = NULL;
}

/* The watch looks once, and the name server answers each of its queries. */
static void tick(struct scene *scene, struct dns_watch *watch) {
    scene_pass_ms(scene, TICK_MS);
    poller_run(POLLER(watch));
    for (uint32_t i = 0; i < query_count; i++) {
        queries[i].on_reply(queries[i].context, NULL, &west);
    }
    query_count = 0;
}

/* Outages that go on are asked about at every tick, and there aren't sockets for all of them. */
TEST(test_many_outages_take_turns_with_the_other_services) {
    static struct scene scene;
    struct spec *spec = spec_example();
    while (spec->service_count < SERVICE_MAX) {
        char name[NAME_SIZE];
        (void)snprintf(name, sizeof name, "service-%u", (unsigned)spec->service_count);
        (void)spec_add_service(spec, name);
    }
    scene_open_with(&scene, spec);
    free(spec);
    for (uint32_t s = 0; s < SERVICE_MAX - 1; s++) {
        scene.group.state->services[s].outage.may_end_wall_ms = scene.group.wall_ms;
    }
    static const struct zone_ops zone_ops;
    static const struct driver_ops ops = {.zone = &zone_ops};
    struct zone_driver zones = {.driver.ops = &ops, .lookup.address = "127.0.0.1:53"};
    const struct poller_options options = {
        .loop = &scene.loop,
        .readings = scene.readings,
        .clock = &scene.clock,
        .proposer = scene.proposer,
        .every_ms = EVERY_MS,
        .drivers = {SAME_THREE(&zones.driver), SAME_THREE(&zones.driver)}};
    struct dns_watch *watch = dns_watch_create(&options);
    scene_begin_poller(&scene, POLLER(watch));
    for (int i = 0; i < 12; i++) {
        tick(&scene, watch);
    }
    for (uint32_t s = 0; s < SERVICE_MAX; s++) {
        const struct dns_facts found = readings_dns(scene.readings, scene.group.state, s);
        assert_int_equal(found.answers.result, ANSWERS_ELSEWHERE);
        /* Only the service without an outage isn't asked about again. */
        assert_int_equal(scene.group.now_ms - found.answers.asked_ms <= 4 * TICK_MS,
                         s < SERVICE_MAX - 1);
    }
    poller_close(POLLER(watch));
    scene_end_poller(&scene, POLLER(watch));
    scene_close(&scene);
}

/* --- an own zone, each of whose name servers is asked --- */

static uint32_t server_count;

static void list_servers(struct driver *driver, const struct zone_target *zone,
                         struct zone_servers *ret) {
    (void)driver, (void)zone;
    for (uint32_t i = 0; i < server_count; i++) {
        char name[NAME_SIZE];
        (void)snprintf(name, sizeof name, "ns%u", (unsigned)i + 1);
        server_list_add(&ret->told, name, "127.0.0.1");
    }
    ret->machines = ret->searched = ret->told; /* so that no search begins */
    ret->searched_ms = ret->asked_ms;
    ret->is_being_read = false;
}

static struct {
    struct scene scene;
    struct zone_driver zones;
    struct dns_watch *watch;
} own;

static void open_own_zone(uint32_t count) {
    static const struct zone_ops zone_ops = {.name_servers = list_servers,
                                             .servers_may_differ = true};
    static const struct driver_ops ops = {.zone = &zone_ops};
    scene_open(&own.scene);
    spec_make_zone_own(&own.scene.group.state->spec.services[0].zones[0]);
    own.zones = (struct zone_driver){.driver.ops = &ops};
    zone_lookup_init(&own.zones.lookup, &own.scene.loop, "zone", true);
    const struct poller_options options = {.loop = &own.scene.loop,
                                           .readings = own.scene.readings,
                                           .clock = &own.scene.clock,
                                           .proposer = own.scene.proposer,
                                           .every_ms = EVERY_MS,
                                           .drivers = {[KIND_RFC2136] = &own.zones.driver}};
    own.watch = dns_watch_create(&options);
    server_count = count;
    scene_begin_poller(&own.scene, POLLER(own.watch));
}

static void close_own_zone(void) {
    query_count = 0;
    poller_close(POLLER(own.watch));
    scene_end_poller(&own.scene, POLLER(own.watch));
    zone_lookup_finish(&own.zones.lookup);
    scene_close(&own.scene);
}

/* The watch asks, and each server gives its answer after `delay_ms`. NULL stands for silence. */
static void answer(const struct name_values *const *answers, uint64_t delay_ms) {
    query_count = 0;
    poller_run(POLLER(own.watch));
    assert_int_equal(query_count, server_count);
    scene_pass_ms(&own.scene, delay_ms);
    for (uint32_t i = 0; i < server_count; i++) {
        if (answers[i] != NULL) {
            queries[i].on_reply(queries[i].context, NULL, answers[i]);
        }
    }
}

/* Like `answer`, but also waits until the watch gives the silent servers up. Returns its result. */
static struct dns_answers play_round(const struct name_values *const *answers, uint64_t delay_ms) {
    struct dns_facts found;
    answer(answers, delay_ms);
    for (uint32_t i = 0; i < server_count; i++) {
        while (answers[i] == NULL && queries[i].on_reply != NULL) {
            (void)uv_run(&own.scene.loop, UV_RUN_ONCE);
        }
    }
    found = readings_dns(own.scene.readings, own.scene.group.state, 0);
    return found.answers;
}

static struct dns_answers ask_own_zone(uint32_t count, const struct name_values *const *answers,
                                       bool has_just_moved) {
    open_own_zone(count);
    struct dns_answers found = play_round(answers, has_just_moved ? 0 : 10000);
    if (count > 1 && answers[1] == NULL) {
        /* The next query doesn't wait for the silent server again. */
        scene_pass_ms(&own.scene, EVERY_MS);
        answer(answers, 0);
        assert_null(queries[1].on_reply);
    }
    close_own_zone();
    return found;
}

TEST(test_each_name_server_of_an_own_zone_counts) {
    static const struct name_values other = {.count = 1, .items = {"192.0.2.9"}};
    static const struct {
        const struct name_values *answers[3];
        uint32_t count;
        enum answers_result result;
        const char *weakness;
    } rows[] = {
        {{&east, &east, &east}, 3, ANSWERS_RIGHT, NULL},
        {{&east},
         1,
         ANSWERS_RIGHT,
         "as it should. Consider a secondary: ns1 is the zone's only name server"},
        {{&east, NULL, &east}, 3, ANSWERS_RIGHT, "ns2 gives no answer"},
        {{&other, &east}, 2, ANSWERS_RIGHT, "ns1 has other records"},
        {{&east, &other, &west}, 3, ANSWERS_ELSEWHERE, "leads to us-west-2 (192.0.2.2) at ns3"},
        {{&other, &other}, 2, ANSWERS_UNVERIFIED, "no region of the spec at ns1"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        struct dns_answers found = ask_own_zone(rows[i].count, rows[i].answers, false);
        assert_int_equal(found.result, rows[i].result);
        assert_int_equal(found.left_regions & 3, rows[i].result == ANSWERS_RIGHT ? 1u << WEST : 0);
        assert_int_equal(found.has_weakness,
                         rows[i].result == ANSWERS_RIGHT && rows[i].weakness != NULL);
        assert_true(rows[i].weakness == NULL ||
                    strstr(found.words.whole, rows[i].weakness) != NULL);
    }
}

TEST(test_a_secondary_gets_time_to_follow) {
    const struct name_values *const answers[] = {&east, &west};
    assert_int_equal(ask_own_zone(2, answers, true).result, ANSWERS_NOT_YET);
}

TEST(test_silence_does_not_acquit_a_stale_secondary) {
    static const struct {
        uint64_t after_ms;
        const struct name_values *answers[3];
        enum answers_result result;
    } rounds[] = {
        {0, {&east, &west, &east}, ANSWERS_ELSEWHERE},
        {5000, {&east, NULL, &east}, ANSWERS_ELSEWHERE},
        {5000, {&east, NULL, &east}, ANSWERS_ELSEWHERE},
        {60000, {&east, NULL, &east}, ANSWERS_RIGHT},
        /* Another server's silence doesn't hide that the stale one has caught up. */
        {EVERY_MS, {&east, NULL, &west}, ANSWERS_ELSEWHERE},
        {5000, {&east, NULL, &east}, ANSWERS_RIGHT},
    };
    open_own_zone(3);
    for (size_t i = 0; i < ARRAY_LENGTH(rounds); i++) {
        scene_pass_ms(&own.scene, rounds[i].after_ms);
        assert_int_equal(play_round(rounds[i].answers, 10000).result, rounds[i].result);
    }
    close_own_zone();
}

TEST(test_a_new_spec_keeps_the_findings_about_unchanged_records) {
    const struct name_values *const stale[] = {&east, &west}, *const silent[] = {&east, NULL};
    open_own_zone(2);
    struct state *now = own.scene.group.state;
    assert_int_equal(play_round(stale, 10000).result, ANSWERS_ELSEWHERE);
    now->spec_index++;
    assert_int_equal(play_round(silent, 0).result, ANSWERS_ELSEWHERE);
    now->spec_index++;
    assert_true(TEXT_COPY(now->spec.services[0].records[0].name, "other.example.com"));
    assert_int_equal(play_round(silent, 0).result, ANSWERS_RIGHT);
    close_own_zone();
}

TEST(test_findings_follow_their_service_as_soon_as_a_spec_is_applied) {
    const struct name_values *const stale[] = {&east, &west};
    struct dns_facts found;
    open_own_zone(2);
    struct state *now = own.scene.group.state;
    assert_int_equal(play_round(stale, 10000).result, ANSWERS_ELSEWHERE);
    now->spec.services[1] = now->spec.services[0];
    now->services[1] = now->services[0];
    now->spec.service_count = 2;
    assert_true(TEXT_COPY(now->spec.services[0].name, "first"));
    assert_true(TEXT_COPY(now->services[0].name, "first"));
    now->spec_index++;
    poller_on_applied(POLLER(own.watch));
    for (uint32_t s = 0; s < 2; s++) {
        found = readings_dns(own.scene.readings, own.scene.group.state, s);
        assert_int_equal(found.answers.result, s == 0 ? ANSWERS_NOT_YET : ANSWERS_ELSEWHERE);
    }
    close_own_zone();
}
