/* What name servers answer, and what health checks say. The only name server is the test world's,
 * on loopback sockets of this process. */
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "driver/zone.h"
#include "driver/zone_survey.h"
#include "records.h"
#include "call.h"
#include "stub_server.h"
#include "world_names.h"
#include "node_session.h"

enum { EAST, WEST };

/* Declared here, because their types differ between the versions of c-ares. */
int ares_init_options(void **channel, void *options, int mask);
int ares_set_servers_ports_csv(void *channel, const char *servers);

static struct {
    uv_loop_t loop;
    uv_udp_t socket, resolver; /* the configured name server, and the machine's resolver */
    struct stub_server api;
    struct driver *driver;
    struct zone_target zone;
    struct dns_answers answers;
    struct set_check check;
    const char *name_server, *settings; /* in the API's replies */
    int status;
    bool refuses_keys_once;
    unsigned successes, queries, resolver_queries;
    uint16_t port;
    bool is_silent, only_has_the_zone, done, failed;
    char address[32], resolver_address[32];
} test;

static struct spec spec;

/* Takes the place of c-ares's function, so that the test's socket is the machine's resolver. */
int ares_init_options(void **channel, void *options, int mask) {
    int (*real)(void **, void *, int);
    *(void **)&real = dlsym(RTLD_NEXT, "ares_init_options");
    assert_int_equal(real(channel, options, mask), 0);
    return ares_set_servers_ports_csv(*channel, test.resolver_address);
}

static void on_room(uv_handle_t *handle, size_t wanted, uv_buf_t *ret) {
    static char bytes[1024];
    (void)handle, (void)wanted;
    *ret = uv_buf_init(bytes, sizeof bytes);
}

/* Turns the world's reply into that of a server that only holds the zone nocturnal.com. */
static void forget_other_zones(const char *query, size_t size, uv_buf_t *reply) {
    static const char cname[] = "\300\14\0\5\0\1\0\0\0\1\0\13\4east\4test";
    reply->base[3] &= 0x7f; /* no recursion is available */
    bool is_outside = memmem(query, size, "\11nocturnal", 10) == NULL;
    bool leads_outside = memmem(query, size, "\5cname", 6) != NULL;
    if (is_outside || leads_outside) {
        reply->len = 12 + strlen(query + 12) + 5; /* the header and the question */
        memset(reply->base + 6, 0, 6);
        reply->base[2] = (char)(is_outside ? 0x81 : 0x85); /* 0x04: authoritative */
        reply->base[3] = is_outside ? 5 : 0;               /* 5: REFUSED */
    }
    if (leads_outside) {
        reply->base[7] = 1;
        memcpy(reply->base + reply->len, cname, sizeof cname);
        reply->len += sizeof cname;
    }
}

static void on_query(uv_udp_t *socket, ssize_t size, const uv_buf_t *query,
                     const struct sockaddr *from, unsigned flags) {
    (void)flags;
    *(socket == &test.resolver ? &test.resolver_queries : &test.queries) += size > 0;
    if (size > 0 && !test.is_silent) {
        uv_buf_t reply = world_names_answer(query->base, (size_t)size);
        if (test.only_has_the_zone && socket != &test.resolver) {
            forget_other_zones(query->base, (size_t)size, &reply);
        }
        assert_true(uv_udp_try_send(socket, &reply, 1, from) > 0);
    }
}

static bool on_request(void *context, const struct stub_request *request, struct buffer *reply) {
    struct buffer body;
    (void)context;
    if (test.refuses_keys_once) {
        test.refuses_keys_once = false;
        stub_reply(reply, 403, "<Error><Code>ExpiredToken</Code></Error>");
        return true;
    }
    buffer_init(&body, 0);
    if (test.status != 200) {
        buffer_append_format(&body, "<ErrorResponse><Error><Code>%s</Code></Error></ErrorResponse>",
                             test.status == 403 ? "AccessDenied" : "Throttling");
    } else if (strstr(request->path, "/rrset") != NULL) {
        buffer_append_format(&body,
                             "<ListResourceRecordSetsResponse><ResourceRecordSets>" SET_A SET(
                                 NAME_TYPE("nocturnal.com.", "NS") VALUES(VALUE("gone.test.") VALUE(
                                     "%s"))) "</ResourceRecordSets><IsTruncated>false</"
                                             "IsTruncated></ListResourceRecordSetsResponse>",
                             test.name_server);
    } else if (strstr(request->path, "/status") != NULL) {
        buffer_append_text(&body, "<R><HealthCheckObservations>");
        for (unsigned i = 0; i < 16; i++) {
            buffer_append_format(&body, "<O><StatusReport><Status>%s</Status></StatusReport></O>",
                                 i < test.successes ? "Success: 200" : "Failure: 404");
        }
        buffer_append_text(&body, "</HealthCheckObservations></R>");
    } else {
        buffer_append_format(
            &body, "<R><HealthCheck><HealthCheckConfig>%s</HealthCheckConfig></HealthCheck></R>",
            test.settings);
    }
    stub_reply(reply, test.status, body.data);
    buffer_finish(&body);
    return true;
}

static uint16_t serve_names(uv_udp_t *socket, char ret_address[32]) {
    struct sockaddr_in address;
    int size = sizeof address;
    assert_int_equal(uv_ip4_addr("127.0.0.1", 0, &address), 0);
    assert_int_equal(uv_udp_init(&test.loop, socket), 0);
    assert_int_equal(uv_udp_bind(socket, (struct sockaddr *)&address, 0), 0);
    assert_int_equal(uv_udp_getsockname(socket, (struct sockaddr *)&address, &size), 0);
    assert_int_equal(uv_udp_recv_start(socket, on_room, on_query), 0);
    (void)snprintf(ret_address, 32, "127.0.0.1:%u", (unsigned)ntohs(address.sin_port));
    return ntohs(address.sin_port);
}

static int set_up(void **state) {
    (void)state;
    memset(&test, 0, sizeof test);
    test.status = 200;
    test.name_server = "ns.test.";
    world_names_forget();
    assert_int_equal(uv_loop_init(&test.loop), 0);
    test.port = serve_names(&test.socket, test.address);
    (void)serve_names(&test.resolver, test.resolver_address);
    stub_server_start(&test.api, &test.loop, on_request, NULL);
    setenv("AWS_ACCESS_KEY_ID", "AKID", 1);
    setenv("AWS_SECRET_ACCESS_KEY", "secret", 1);
    setenv("AWS_ENDPOINT_URL_ROUTE_53", test.api.url, 1);
    records_make_target(&test.zone);
    spec.region_count = 2;
    (void)TEXT_COPY(spec.regions[EAST].name, "east");
    (void)TEXT_COPY(spec.regions[WEST].name, "west");
    (void)TEXT_COPY(spec.services[0].zones[0].id, test.zone.spec.id);
    return 0;
}

static int tear_down(void **state) {
    (void)state;
    driver_close(test.driver, NULL, NULL);
    stub_server_stop(&test.api);
    uv_close((uv_handle_t *)&test.socket, NULL);
    uv_close((uv_handle_t *)&test.resolver, NULL);
    (void)uv_run(&test.loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&test.loop), 0);
    return 0;
}

static void create(const char *name_server) {
    const struct route53_options options = {.loop = &test.loop,
                                            .clock = &clock_system,
                                            .entropy = &entropy_system,
                                            .aws =
                                                node_session(&test.loop, &clock_system, "n1", NULL),
                                            .name_server = name_server};
    assert_int_equal(route53_create(&options, &test.driver, NULL), ERROR_OK);
    aws_session_release(options.aws);
}

static void describe(enum record_kind kind, const char *east, const char *west) {
    struct spec_record *record = &spec.services[0].records[0];
    *record = (struct spec_record){.name = "nocturnal.com", .type = "A", .kind = kind};
    (void)TEXT_COPY(record->value[EAST].text, east);
    (void)TEXT_COPY(record->value[WEST].text, west);
}

static void on_answered(void *context, const struct dns_answers *answers) {
    (void)context;
    test.answers = *answers;
    test.done = true;
}

static void expect_part(const char *text, const char *part) {
    if (strstr(text, part) == NULL) {
        fail_msg("no '%s' in: %s", part, text);
    }
}

static void expect_answers(uint32_t active, enum answers_result result, const char *words) {
    bool can_ask;
    while (!(can_ask = zone_can_query(test.driver, &test.zone, &test.answers)) &&
           test.answers.result == ANSWERS_NOT_YET) {
        (void)uv_run(&test.loop, UV_RUN_ONCE); /* the request has its own time limit */
    }
    if (can_ask) {
        test.done = false;
        (void)zone_query_record(test.driver, &spec, 0, 0, active, on_answered, NULL);
        run_until(&test.loop, &test.done);
    }
    expect_part(test.answers.words.whole, words);
    assert_int_equal(test.answers.result, result);
}

#define IN_FORCE set_up, tear_down

TEST(test_another_endpoint_means_no_name_server, IN_FORCE) {
    create("zone");
    assert_false(zone_queries_name_servers(test.driver));
    assert_null(zone_servers_learn(test.driver, &test.zone));
    expect_answers(EAST, ANSWERS_OFF, "");
    struct zone_lookup servers;
    zone_lookup_init(&servers, &test.loop, "zone", true);
    assert_true(servers.of_zones);
    zone_lookup_init(&servers, &test.loop, "none", true);
    assert_true(!servers.of_zones && servers.address[0] == '\0');
}

TEST(test_values, IN_FORCE) {
    create(test.address);
    world_names_publish("nocturnal.com=192.0.2.1");
    world_names_publish("nocturnal.com=192.0.2.3");
    describe(RECORD_VALUES, "192.0.2.1\n192.0.2.3", "192.0.2.2\n192.0.2.3");
    expect_answers(EAST, ANSWERS_RIGHT, "nocturnal.com A leads to east");
    expect_answers(WEST, ANSWERS_ELSEWHERE, "leads to east");
    assert_true(test.answers.may_be_cached);
    describe(RECORD_VALUES, "192.0.2.1", "192.0.2.1");
    expect_answers(WEST, ANSWERS_RIGHT, "leads to west");
    describe(RECORD_VALUES, "192.0.2.8", "192.0.2.9");
    expect_answers(EAST, ANSWERS_UNVERIFIED, "belongs to no region");
    assert_int_equal(test.api.requests, 0);
}

static void expect_alias_to_east(void) {
    world_names_publish("nocturnal.com=192.0.2.1");
    world_names_publish("east.test=192.0.2.1");
    world_names_publish("west.test=192.0.2.2");
    describe(RECORD_ALIAS, "east.test", "west.test");
    expect_answers(EAST, ANSWERS_RIGHT, "leads to east");
    expect_answers(WEST, ANSWERS_ELSEWHERE, "leads to east");
}

TEST(test_aliases, IN_FORCE) {
    create(test.address);
    expect_alias_to_east();
    describe(RECORD_ALIAS, "east.test", "refused.test");
    expect_answers(EAST, ANSWERS_RIGHT, "leads to east");
    expect_answers(WEST, ANSWERS_UNVERIFIED, "can't be looked up");
    assert_int_equal(test.resolver_queries, 0); /* a resolver's refusal is final */
}

TEST(test_aliases_at_a_server_that_only_has_the_zone, IN_FORCE) {
    create(test.address);
    test.only_has_the_zone = true;
    expect_alias_to_east();
    /* A resolver's old answer must not stand in for the record itself. */
    test.resolver_queries = 0;
    (void)TEXT_COPY(spec.services[0].records[0].name, "east.test");
    expect_answers(EAST, ANSWERS_UNVERIFIED, "gets no answer");
    assert_int_equal(test.resolver_queries, 0);
}

TEST(test_no_answer_is_not_verified, IN_FORCE) {
    create(test.address);
    describe(RECORD_VALUES, "192.0.2.1", "192.0.2.2");
    expect_answers(EAST, ANSWERS_UNVERIFIED, "gets no answer"); /* refused */
    test.is_silent = true;
    expect_answers(EAST, ANSWERS_UNVERIFIED, "gets no answer");
    test.done = false;
    zone_query_cancel(zone_query_record(test.driver, &spec, 0, 0, EAST, on_answered, NULL));
    (void)uv_run(&test.loop, UV_RUN_NOWAIT);
    assert_false(test.done);
}

/* The world's server plays the machine's resolver and the zone's server. */
static void create_for_zones(void) {
    create(test.address);
    struct zone_lookup *servers = &((struct zone_driver *)test.driver)->lookup;
    servers->of_zones = true;
    servers->port = test.port;
    describe(RECORD_VALUES, "192.0.2.1", "192.0.2.2");
    world_names_publish("nocturnal.com=192.0.2.1");
    world_names_publish("ns.test=127.0.0.1");
}

TEST(test_the_zone_names_its_servers, IN_FORCE) {
    create_for_zones();
    driver_prepare(test.driver, &(struct driver_target){.zone = test.zone});
    expect_answers(WEST, ANSWERS_ELSEWHERE, "leads to east");
    test.status = 403; /* the servers are known by now */
    expect_answers(EAST, ANSWERS_RIGHT, "leads to east");
    assert_int_equal(test.api.requests, 1);
}

TEST(test_a_zone_that_cannot_be_listed, IN_FORCE) {
    create_for_zones();
    test.status = 403;
    expect_answers(EAST, ANSWERS_UNVERIFIED, "AccessDenied");
}

TEST(test_a_private_zone_is_not_asked, IN_FORCE) {
    create_for_zones();
    test.name_server = "ns-0.awsdns-00.com.";
    expect_answers(EAST, ANSWERS_PRIVATE, "is private");
    assert_int_equal(test.queries, 0);
}

TEST(test_a_record_of_a_private_zone_is_looked_up_at_the_resolver, IN_FORCE) {
    create_for_zones();
    test.name_server = "ns-0.awsdns-00.com.";
    expect_answers(EAST, ANSWERS_PRIVATE, "is private");
    (void)zone_query_record(test.driver, &spec, 0, 0, EAST, on_answered, NULL);
    run_until(&test.loop, &test.done);
    expect_part(test.answers.words.whole, "leads to east");
    assert_true(test.answers.may_be_cached);
    assert_int_equal(test.queries, 1);
}

static void on_looked_up(void *context, const struct zone_questions *questions) {
    *(struct zone_questions *)context = *questions;
    test.done = true;
}

static void look_up(struct zone_questions *questions) {
    test.done = false;
    assert_non_null(zone_look_up(test.driver, questions, on_looked_up, questions));
    run_until(&test.loop, &test.done);
}

TEST(test_looking_up_targets, IN_FORCE) {
    struct zone_questions questions = {.count = 5,
                                       .items = {{.name = "cname.nocturnal.com"},
                                                 {.name = "east.test"},
                                                 {.name = "east.test", .wants_ipv6 = true},
                                                 {.name = "gone.invalid"},
                                                 {.name = "refused.test"}}};
    static const enum zone_presence answers[][2] = {{ZONE_PRESENT, ZONE_UNKNOWN},
                                                    {ZONE_PRESENT, ZONE_UNKNOWN},
                                                    {ZONE_ABSENT, ZONE_PRESENT},
                                                    {ZONE_ABSENT, ZONE_ABSENT},
                                                    {ZONE_UNKNOWN, ZONE_UNKNOWN}};
    create(test.address);
    test.only_has_the_zone = true;
    world_names_publish("east.test=192.0.2.1");
    world_names_publish("cname.nocturnal.com=192.0.2.1");
    look_up(&questions);
    for (size_t i = 0; i < ARRAY_LENGTH(answers); i++) {
        assert_int_equal(questions.items[i].wanted, answers[i][0]);
        assert_int_equal(questions.items[i].other, answers[i][1]);
    }
    zone_lookups_cancel(zone_look_up(test.driver, &questions, NULL, NULL));
}

TEST(test_a_name_that_the_zone_lacks_is_not_asked_elsewhere, IN_FORCE) {
    struct zone_questions questions = {.count = 1, .items = {{.name = "gone.nocturnal.com"}}};
    create(test.address);
    test.only_has_the_zone = true;
    world_names_add_zone("nocturnal.com", "ns.example.org");
    look_up(&questions);
    assert_int_equal(questions.items[0].wanted, ZONE_ABSENT);
    assert_int_equal(test.resolver_queries, 0);
}

TEST(test_looking_up_the_servers_in_force, IN_FORCE) {
    create(test.address);
    world_names_add_zone("nocturnal.com", "NS.example.org");
    world_names_add_zone("private.com", "ns-0.awsdns-00.com");
    static const char *const rows[][2] = {{"nocturnal.com", "ns.example.org\n"},
                                          {"not.delegated.nocturnal.com", "ns.example.org\n"},
                                          {"private.com", ""},
                                          {"refused.test", ""}};
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        struct zone_questions questions = {.count = 0};
        (void)TEXT_COPY(questions.domain, rows[i][0]);
        look_up(&questions);
        assert_string_equal(questions.servers, rows[i][1]);
    }
}

static void on_check(void *context, const struct error *error, const struct set_check *check) {
    (void)context;
    test.failed = error != NULL;
    test.check = error == NULL ? *check : (struct set_check){.result = SET_CHECK_NONE};
    test.done = true;
}

#define HTTPS "<Type>HTTPS</Type>"
#define INVERTED "<Inverted>true</Inverted>"
#define DISABLED "<Disabled>true</Disabled>"

TEST(test_health_checks, IN_FORCE) {
    static const struct {
        const char *settings, *words;
        int status;
        unsigned successes;
        enum set_check_result result;
    } rows[] = {
        {HTTPS, "passes (3 of 16", 200, 3, SET_CHECK_PASSES},
        {"<Type>TCP</Type>", "fails (2 of 16", 200, 2, SET_CHECK_FAILS},
        {HTTPS INVERTED, "inverted", 200, 16, SET_CHECK_FAILS},
        {HTTPS INVERTED, "inverted", 200, 0, SET_CHECK_PASSES},
        {HTTPS DISABLED, "disabled", 200, 0, SET_CHECK_PASSES},
        {HTTPS DISABLED INVERTED, "disabled", 200, 0, SET_CHECK_FAILS},
        {"<Type>CALCULATED</Type>", "not verified", 200, 0, SET_CHECK_OPAQUE},
        {"", "no settings", 200, 0, SET_CHECK_UNREAD},
        {HTTPS, "allow route53:GetHealthCheck", 403, 0, SET_CHECK_UNREAD},
        {HTTPS, "", 400, 0, SET_CHECK_NONE},
    };
    create(NULL);
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        test.settings = rows[i].settings;
        test.status = rows[i].status;
        test.successes = rows[i].successes;
        test.done = false;
        test.driver->ops->zone->read_check(test.driver, &test.zone, "a-1", on_check, NULL);
        run_until(&test.loop, &test.done);
        expect_part(test.check.words.whole, rows[i].words);
        assert_int_equal(test.check.result, rows[i].result);
        assert_int_equal(test.failed, rows[i].status == 400);
    }
}

TEST(test_a_health_check_is_read_again_after_refused_keys, IN_FORCE) {
    create(NULL);
    test.settings = HTTPS DISABLED;
    test.refuses_keys_once = true;
    test.driver->ops->zone->read_check(test.driver, &test.zone, "a-1", on_check, NULL);
    run_until(&test.loop, &test.done);
    assert_int_equal(test.check.result, SET_CHECK_PASSES);
    assert_int_equal(test.api.requests, 2);
}
