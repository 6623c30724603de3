/* Requests of `public_url` at chosen addresses, over plain HTTP. The server listens on 127.0.0.1
 * alone, so other addresses of loopback refuse. tests/integration/checks/test_public_url.py has the
 * certificates and the names. */
#include "driver/url_request.h"

#include <stdio.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "stub_server.h"

#define GOOD "127.0.0.1"
#define DEAD "127.0.0.2"
#define LARGE_BYTES (5 * 1024 * 1024)

static struct {
    uv_loop_t loop;
    struct stub_server server;
    struct url_client client;
    struct spec_public_url url;
    struct url_finding findings[URL_FAMILY_COUNT];
    const char *port;
    char location[128];
    bool done, was_asked;
} test;

static bool answer(void *context, const struct stub_request *request, struct buffer *reply) {
    (void)context;
    test.was_asked = true;
    assert_non_null(strcasestr(request->headers, "host: shop.test:"));
    if (text_equal(request->path, "/moved")) {
        buffer_append_format(reply,
                             "HTTP/1.1 301 x\r\nLocation: %s\r\nContent-Length: 5\r\n\r\nmoved",
                             test.location);
    } else if (text_equal(request->path, "/large")) {
        buffer_append_format(reply, "HTTP/1.1 200 x\r\nContent-Length: %d\r\n\r\nCart%*s",
                             LARGE_BYTES, 100 * 1024, "end");
    } else if (!text_equal(request->path, "/hang")) {
        stub_reply(reply, text_equal(request->path, "/") ? 200 : 503, "Cart");
    }
    return !text_equal(request->path, "/cut");
}

static int set_up(void **state) {
    (void)state;
    memset(&test, 0, sizeof test);
    assert_int_equal(uv_loop_init(&test.loop), 0);
    stub_server_start(&test.server, &test.loop, answer, NULL);
    test.port = strrchr(test.server.url, ':');
    test.client = (struct url_client){.loop = &test.loop,
                                      .clock = &clock_system,
                                      .name_server = GOOD ":1",
                                      .secrets = "/dev/null"};
    test.url =
        (struct spec_public_url){.host = "shop.test", .expect = {{200, 299}}, .expect_count = 1};
    return 0;
}

static int tear_down(void **state) {
    (void)state;
    url_client_close(&test.client);
    stub_server_stop(&test.server);
    (void)uv_run(&test.loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&test.loop), 0);
    return 0;
}

static void on_done(void *context, const struct url_finding findings[URL_FAMILY_COUNT]) {
    (void)context;
    memcpy(test.findings, findings, sizeof test.findings);
    test.done = true;
}

static struct url_request *start(const char *path, const char *ipv4, const char *ipv6,
                                 enum url_effort effort) {
    (void)snprintf(test.url.url, sizeof test.url.url, "http://shop.test%s%s", test.port, path);
    test.done = false;
    return url_request_start(&test.client, &test.url, (const char *const[]){ipv4, ipv6}, effort,
                             on_done, NULL);
}

static void expect(const char *path, const char *addresses, enum url_effort effort,
                   enum url_outcome outcome, unsigned status) {
    (void)start(path, addresses, "", effort);
    assert_false(test.done);
    run_until(&test.loop, &test.done);
    assert_int_equal(test.findings[URL_IPV4].outcome, outcome);
    assert_int_equal(test.findings[URL_IPV4].status, status);
    assert_int_equal(test.findings[URL_IPV6].outcome, URL_NOT_TRIED);
}

TEST(the_status_and_the_body_are_judged, set_up, tear_down) {
    expect("/", GOOD, URL_CONNECT_ONLY, URL_CONNECTED, 0);
    assert_false(test.was_asked);
    expect("/", GOOD, URL_ANY_ADDRESS, URL_WORKS, 200);
    expect("/down", GOOD, URL_ANY_ADDRESS, URL_STATUS, 503);
    expect("/cut", GOOD, URL_ANY_ADDRESS, URL_NO_ANSWER, 0);
    (void)TEXT_COPY(test.url.match, "Cart");
    expect("/large", GOOD, URL_ANY_ADDRESS, URL_WORKS, 200);
    (void)TEXT_COPY(test.url.match, "end");
    expect("/large", GOOD, URL_ANY_ADDRESS, URL_BODY, 200);
    (void)TEXT_COPY(test.url.ca_file, "ca.pem");
    expect("/", GOOD, URL_ANY_ADDRESS, URL_NO_CA, 0);
}

TEST(only_redirects_within_the_host_are_followed, set_up, tear_down) {
    static const struct {
        const char *before_port, *path;
        enum url_outcome outcome;
        unsigned status, requests;
    } rows[] = {
        {"http://SHOP.test", "/", URL_WORKS, 200, 2},
        {"http://shop.test", "/down", URL_STATUS, 503, 2},
        {"http://shop.test", "/moved", URL_REDIRECTED, 301, 6},
        {"http://login.test", "/", URL_REDIRECTED, 301, 1},
        {"http://shop.test.other.test", "/", URL_REDIRECTED, 301, 1},
        {"http://shop.test:1@other.test", "/", URL_REDIRECTED, 301, 1},
        {"ftp://shop.test", "/", URL_REDIRECTED, 301, 1},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        (void)snprintf(test.location, sizeof test.location, "%s%s%s", rows[i].before_port,
                       test.port, rows[i].path);
        test.server.requests = 0;
        expect("/moved", GOOD, URL_ANY_ADDRESS, rows[i].outcome, rows[i].status);
        assert_int_equal(test.server.requests, rows[i].requests);
    }
    (void)TEXT_COPY(test.location, "/");
    expect("/moved", GOOD, URL_ANY_ADDRESS, URL_WORKS, 200);
    test.url.expect[0] = (struct status_range){301, 301};
    expect("/moved", GOOD, URL_ANY_ADDRESS, URL_WORKS, 301);
}

TEST(every_address_must_work_or_any_one, set_up, tear_down) {
    expect("/", GOOD "\n" DEAD, URL_EVERY_ADDRESS, URL_NO_CONNECTION, 0);
    assert_int_equal(test.findings[URL_IPV4].address, 1);
    expect("/", DEAD "\n" GOOD, URL_ANY_ADDRESS, URL_WORKS, 200);
    expect("/", DEAD "\n" DEAD "\n" GOOD, URL_ANY_ADDRESS, URL_NO_CONNECTION, 0);

    (void)start("/", GOOD, GOOD, URL_ANY_ADDRESS); /* as if the URL's host were an address */
    run_until(&test.loop, &test.done);
    assert_int_equal(test.findings[URL_IPV6].outcome, URL_NOT_TRIED);
}

TEST(a_cancelled_request_stays_silent, set_up, tear_down) {
    url_request_cancel(start("/", GOOD, "", URL_ANY_ADDRESS));
    struct url_request *request = start("/hang", GOOD, "", URL_ANY_ADDRESS);
    run_until(&test.loop, &test.was_asked);
    url_request_cancel(request);
    url_client_close(&test.client);
    for (unsigned i = 0; i < 10; i++) {
        (void)uv_run(&test.loop, UV_RUN_NOWAIT);
    }
    assert_int_equal(test.server.requests, 1);
    assert_false(test.done);
}
