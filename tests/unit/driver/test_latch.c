/* The latch's object, and its driver against an S3 that judges conditions when it applies them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "latch_private.h"
#include "records.h"
#include "stub_server.h"
#include "driver/latch.h"
#include "node_session.h"

#define PATH "/latch-usw2/noctua/prod/nocturnal"
#define EVICTS "EVICT-us-east-1"
#define KEEPS "KEEP-us-east-1"

static struct {
    uv_loop_t loop;
    struct stub_server server;
    struct driver *driver;
    struct latch_target target;
    bool done, closed;
    /* The object; "": there is none. */
    char text[8192];
    unsigned version;
    int status; /* instead of an answer; 0: none is given */
    const char *code;
    unsigned puts;
    char headers[2048];
    /* What came back. */
    struct error error;
    struct driver_reading reading;
    struct driver_sent sent;
    bool may_write;
    char denial[256];
} test;

static void reply_error(struct buffer *reply, int status, const char *code) {
    char body[256];
    (void)snprintf(body, sizeof body, "<Error><Code>%s</Code><Message>words</Message></Error>",
                   code);
    stub_reply(reply, status, body);
}

static void reply_object(struct buffer *reply, const char *body) {
    buffer_append_format(reply,
                         "HTTP/1.1 200 OK\r\nDate: " STUB_DATE
                         "\r\nETag: \"%u\"\r\nContent-Length: %zu\r\n\r\n%s",
                         test.version, strlen(body), body);
}

static bool condition_holds(const struct stub_request *request) {
    char wanted[64];
    (void)snprintf(wanted, sizeof wanted, "If-Match: \"%u\"\r\n", test.version);
    return test.text[0] == '\0' ? strstr(request->headers, "If-None-Match: *\r\n") != NULL
                                : strstr(request->headers, wanted) != NULL;
}

static bool answer(void *context, const struct stub_request *request, struct buffer *reply) {
    (void)context;
    bool puts = text_equal(request->method, "PUT");
    (void)TEXT_COPY(test.headers, request->headers);
    test.puts += puts;
    assert_string_equal(request->path, PATH);
    if (test.status != 200) {
        if (test.status != 0) {
            reply_error(reply, test.status, test.code);
        }
        return true;
    }
    if (!puts && test.text[0] == '\0') {
        reply_error(reply, 404, "NoSuchKey");
    } else if (!puts) {
        reply_object(reply, test.text);
    } else if (condition_holds(request)) {
        (void)TEXT_COPY(test.text, request->body);
        test.version++;
        reply_object(reply, "");
    } else {
        reply_error(reply, 412, "PreconditionFailed");
    }
    return true;
}

static int set_up(void **state) {
    (void)state;
    memset(&test, 0, sizeof test);
    test.status = 200;
    test.code = "AccessDenied";
    setenv("AWS_ACCESS_KEY_ID", "AKID", 1);
    setenv("AWS_SECRET_ACCESS_KEY", "secret", 1);
    unsetenv("AWS_SESSION_TOKEN");
    uv_loop_init(&test.loop);
    stub_server_start(&test.server, &test.loop, answer, NULL);
    setenv("AWS_ENDPOINT_URL_S3", test.server.url, 1);
    setenv("AWS_ENDPOINT_URL_ROUTE_53", test.server.url, 1);
    struct latch_options options = {.aws = node_session(&test.loop, &clock_system, "n1", NULL),
                                    .cluster = "prod"};
    assert_int_equal(latch_create(&options, &test.driver, NULL), ERROR_OK);
    aws_session_release(options.aws);
    (void)TEXT_COPY(test.target.service, "nocturnal");
    (void)TEXT_COPY(test.target.bucket.id, "latch-usw2");
    (void)TEXT_COPY(test.target.bucket.fence_name, "latch-usw2.s3.us-west-2.amazonaws.com");
    (void)TEXT_COPY(test.target.home, "us-east-1");
    return 0;
}

static void on_closed(void *context) {
    (void)context;
    test.closed = true;
}

static int tear_down(void **state) {
    (void)state;
    if (test.driver != NULL) {
        driver_close(test.driver, on_closed, NULL);
        run_until(&test.loop, &test.closed);
    }
    stub_server_stop(&test.server);
    uv_run(&test.loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&test.loop), 0);
    return 0;
}

static void take_error(const struct error *error) {
    test.done = true;
    test.error = error == NULL ? (struct error){0} : *error;
}

static void on_read(void *context, const struct error *error,
                    const struct driver_reading *reading) {
    (void)context;
    take_error(error);
    if (reading != NULL) {
        test.reading = *reading;
    }
}

static void on_tested(void *context, const struct error *error, const char *denial) {
    (void)context;
    take_error(error);
    test.may_write = error == NULL && denial == NULL;
    (void)TEXT_COPY(test.denial, denial == NULL ? "" : denial);
}

static void on_sent(void *context, const struct driver_sent *sent) {
    (void)context;
    test.done = true;
    test.sent = *sent;
}

static enum error_code read_object(void) {
    test.done = false;
    driver_read(test.driver, &(struct driver_target){.latch = test.target}, "", on_read, NULL);
    run_until(&test.loop, &test.done);
    return test.error.code;
}

static enum driver_reply send_change(struct driver_change change) {
    test.done = false;
    change.comment = "c";
    change.deadline_boottime_ms = clock_boottime_ms(&clock_system) + 5000;
    driver_send(test.driver, &(struct driver_target){.latch = test.target}, &change, on_sent, NULL);
    run_until(&test.loop, &test.done);
    return test.sent.reply;
}

static enum driver_reply send_fence(const char *before, const char *after) {
    return send_change((struct driver_change){.fence_before = before, .fence_after = after});
}

static enum driver_reply send_word(const struct blob *before, const char *fence, bool evicts) {
    static struct blob after;
    char diff[64];
    test.target.evicts = evicts;
    latch_desired(&test.target, before, &after, diff, sizeof diff);
    return send_change((struct driver_change){.fence_before = "prod/nocturnal/1.1/0",
                                              .fence_after = fence,
                                              .state_before = before,
                                              .state_after = &after});
}

#define SERVED set_up, tear_down

/* Created by an adoption, then changed by a move, by what was read alone. */
TEST(test_a_life, SERVED) {
    static struct blob old;
    assert_int_equal(read_object(), ERROR_OK);
    assert_false(test.reading.fence_present);
    assert_int_equal(test.reading.state.size_bytes, 0);
    assert_int_equal(send_fence(NULL, "prod/nocturnal/1.1/0"), DRIVER_REPLY_ACCEPTED);
    assert_string_equal(test.sent.change_id, "written");
    assert_true(text_starts_with(test.text, KEEPS "\nfence: prod/nocturnal/1.1/0\nWritten by"));
    assert_non_null(strstr(test.headers, "X-Amz-Server-Side-Encryption: AES256\r\n"));
    assert_non_null(strstr(test.headers, "X-Amz-Content-Sha256: "));
    assert_non_null(strstr(test.headers, "/us-west-2/s3/aws4_request"));
    assert_int_equal(read_object(), ERROR_OK);
    assert_int_equal(test.reading.sync, TARGET_INSYNC);
    assert_string_equal(test.reading.fence, "prod/nocturnal/1.1/0");
    old = test.reading.state;
    assert_int_equal(send_word(&old, "prod/nocturnal/1.2/4", true), DRIVER_REPLY_ACCEPTED);
    assert_true(text_starts_with(test.text, EVICTS "\nfence: prod/nocturnal/1.2/4\n"));
    /* Late or doubled, it finds another ETag. */
    assert_int_equal(send_word(&old, "prod/nocturnal/1.2/4", true), DRIVER_REPLY_REFUSED);
    assert_int_equal(test.version, 2);
}

/* A burn keeps the word, and touches no other fence than the one that was read. */
TEST(test_a_fence_alone, SERVED) {
    (void)TEXT_COPY(test.text, EVICTS "\nfence: prod/nocturnal/1.2/4\n");
    assert_int_equal(send_fence("prod/nocturnal/1.1/0", "void(prod/nocturnal/1.2/4)"),
                     DRIVER_REPLY_REFUSED);
    assert_int_equal(send_fence(NULL, "prod/nocturnal/1.3/0"), DRIVER_REPLY_REFUSED);
    assert_int_equal(test.puts, 0);
    assert_int_equal(send_fence("prod/nocturnal/1.2/4", "void(prod/nocturnal/1.2/4)"),
                     DRIVER_REPLY_ACCEPTED);
    assert_true(text_starts_with(test.text, EVICTS "\nfence: void(prod/nocturnal/1.2/4)\n"));
    assert_int_equal(send_fence("void(prod/nocturnal/1.2/4)", NULL), DRIVER_REPLY_ACCEPTED);
    assert_int_equal(read_object(), ERROR_OK);
    assert_false(test.reading.fence_present);
    assert_true(latch_state_evicts(&test.reading.state));
}

TEST(test_replies, SERVED) {
    static struct blob before;
    static const struct {
        int status;
        enum driver_reply reply;
        bool later;
    } rows[] = {
        {412, DRIVER_REPLY_REFUSED, false}, {404, DRIVER_REPLY_REFUSED, false},
        {403, DRIVER_REPLY_REFUSED, false}, {409, DRIVER_REPLY_REFUSED, true},
        {503, DRIVER_REPLY_UNKNOWN, true},  {500, DRIVER_REPLY_UNKNOWN, false},
    };
    latch_state_write(false, "us-east-1", "\"0\"", &before);
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        test.status = rows[i].status;
        assert_int_equal(send_word(&before, "prod/nocturnal/1.2/4", true), rows[i].reply);
        assert_int_equal(test.sent.retry_later, rows[i].later);
        assert_non_null(strstr(test.sent.message.whole, "bucket latch-usw2"));
    }
}

TEST(test_reads_that_fail, SERVED) {
    static const struct {
        const char *code;
        int status;
        enum error_code error;
    } rows[] = {
        {"NoSuchBucket", 404, ERROR_NOT_FOUND},
        {"AccessDenied", 403, ERROR_DENIED},
        {"PermanentRedirect", 301, ERROR_INVALID},
        {"SlowDown", 503, ERROR_UNAVAILABLE},
        /* Keys get renewed: no reason to give the latch up. */
        {"ExpiredToken", 400, ERROR_UNAVAILABLE},
        {"InvalidAccessKeyId", 403, ERROR_UNAVAILABLE},
        {"TemporaryRedirect", 307, ERROR_PROTOCOL},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        test.status = rows[i].status;
        test.code = rows[i].code;
        assert_int_equal(read_object(), rows[i].error);
        assert_non_null(strstr(test.error.message, rows[i].code));
    }
    assert_int_equal(send_fence(NULL, "prod/nocturnal/1.1/0"), DRIVER_REPLY_NOT_SENT);
}

static bool may_write(void) {
    test.done = false;
    driver_test_write(test.driver, &(struct driver_target){.latch = test.target}, on_tested, NULL);
    run_until(&test.loop, &test.done);
    assert_int_equal(test.error.code, ERROR_OK);
    return test.may_write;
}

TEST(test_a_look_changes_nothing, SERVED) {
    assert_true(may_write()); /* ... where there is no object either */
    (void)TEXT_COPY(test.text, KEEPS "\n");
    assert_true(may_write());
    assert_string_equal(test.text, KEEPS "\n");
    test.status = 403;
    assert_false(may_write());
    assert_non_null(strstr(test.denial, "AccessDenied"));
}

TEST(test_the_end_cancels, SERVED) {
    test.status = 0;
    test.done = false;
    driver_read(test.driver, &(struct driver_target){.latch = test.target}, "", on_read, NULL);
    while (test.server.requests == 0) {
        uv_run(&test.loop, UV_RUN_ONCE);
    }
    driver_close(test.driver, on_closed, NULL);
    test.driver = NULL;
    run_until(&test.loop, &test.closed);
    assert_true(test.done);
    assert_int_equal(test.error.code, ERROR_CANCELLED);
}

/* Without a NUL behind it. */
static void write_over(char *to, const char *text) {
    while (*text != '\0') {
        *to++ = *text++;
    }
}

/* As the checkers read it: the word anywhere in what they look at. */
TEST(test_any_text_is_an_object) {
    static char text[LATCH_SEEN_MAX + 64];
    struct latch_object object;
    latch_object_read("", 0, "us-east-1", &object);
    assert_false(object.evicts || object.fence[0] != '\0');
    const char *hand = "please " EVICTS ", now\nfence: not a fence\n";
    latch_object_read(hand, strlen(hand), "us-east-1", &object);
    assert_true(object.evicts);
    assert_string_equal(object.fence, "");
    latch_object_read(hand, strlen(hand), "eu-west-1", &object);
    assert_false(object.evicts);
    memset(text, ' ', sizeof text);
    write_over(text + LATCH_SEEN_MAX - 4, EVICTS);
    latch_object_read(text, sizeof text, "us-east-1", &object);
    assert_false(object.evicts);
    memset(text, 'a', sizeof text);
    write_over(text, "\nfence: ");
    latch_object_read(text, sizeof text, "us-east-1", &object);
    assert_string_equal(object.fence, "");
}

TEST(test_states) {
    static struct blob as_read, wanted;
    char diff[64], etag[64];
    struct latch_target target = {.home = "us-east-1"};
    latch_state_write(false, "us-east-1", "\"e\"", &as_read);
    latch_state_etag(&as_read, etag, sizeof etag);
    assert_string_equal(etag, "\"e\"");
    latch_desired(&target, &as_read, &wanted, diff, sizeof diff);
    assert_string_equal(diff, "");
    target.evicts = true;
    latch_desired(&target, &as_read, &wanted, diff, sizeof diff);
    assert_string_equal(diff, KEEPS " -> " EVICTS);
    latch_state_etag(&wanted, etag, sizeof etag);
    assert_string_equal(etag, "");
}

#define CHECK(reference, type, more)                                                               \
    "<HealthCheck><Id>id-" type "</Id><CallerReference>" reference                                 \
    "</CallerReference><HealthCheckConfig><Type>" type                                             \
    "</Type><FullyQualifiedDomainName>latch-usw2.s3.us-west-2.amazonaws.com"                       \
    "</FullyQualifiedDomainName><ResourcePath>/noctua/prod/nocturnal</ResourcePath>" more          \
    "</HealthCheckConfig></HealthCheck>"
#define WORD "<SearchString>EVICT-us-east-1</SearchString>"

static void read_list(const char *checks, struct latch_checks *ret, char next[LATCH_MARKER_SIZE]) {
    char body[4096];
    struct latch_wanted wanted;
    latch_wanted("prod", &test.target, &wanted);
    (void)TEXT_COPY(wanted.move, "m-");
    (void)TEXT_COPY(wanted.proof, "p-");
    (void)snprintf(body, sizeof body,
                   "<L><HealthChecks>%s</HealthChecks><NextMarker>n</NextMarker></L>", checks);
    memset(ret, 0, sizeof *ret);
    assert_int_equal(latch_parse_check_list(body, strlen(body), &wanted, ret, next, NULL),
                     ERROR_OK);
}

TEST(test_health_checks, SERVED) {
    struct latch_checks checks;
    char next[LATCH_MARKER_SIZE], reference[LATCH_REFERENCE_SIZE];
    read_list(CHECK("m-2", "HTTPS_STR_MATCH", WORD "<Inverted>true</Inverted>")
                  CHECK("p-", "HTTPS", "") CHECK("else", "TCP", ""),
              &checks, next);
    assert_string_equal(checks.move.id, "id-HTTPS_STR_MATCH");
    assert_string_equal(checks.proof.id, "id-HTTPS");
    assert_string_equal(checks.move.wrong, "");
    assert_string_equal(checks.proof.wrong, "");
    assert_string_equal(next, "n");
    read_list(CHECK("m-", "HTTPS_STR_MATCH", WORD)
                  CHECK("p-", "HTTPS", "<Disabled>true</Disabled>"),
              &checks, next);
    assert_string_equal(checks.move.wrong, "Inverted");
    assert_string_equal(checks.proof.wrong, "Disabled");
    const char *status = "<R><HealthCheckObservations>"
                         "<O><StatusReport><Status>Success: OK</Status></StatusReport></O>"
                         "<O><StatusReport><Status>Failure: no</Status></StatusReport></O>"
                         "<O/></HealthCheckObservations></R>";
    assert_int_equal(latch_parse_check_status(status, strlen(status), &checks.proof, NULL),
                     ERROR_OK);
    assert_int_equal(checks.proof.reports, 2);
    assert_int_equal(checks.proof.successes, 1);
    assert_int_equal(latch_parse_check_status("<R/>", 4, &checks.proof, NULL), ERROR_PROTOCOL);
    latch_reference("prod", &test.target, true, reference);
    assert_int_equal(strlen(reference), strlen("noctua-") + 32 + strlen("-proof"));
}

/* Plays a Route 53 that refuses the keys of the first request. */
static bool answer_as_route53(void *context, const struct stub_request *request,
                              struct buffer *reply) {
    (void)context;
    assert_non_null(strstr(request->path, "/2013-04-01/healthcheck?"));
    if (test.server.requests == 1) {
        reply_error(reply, 403, "ExpiredToken");
    } else {
        stub_reply(reply, 200, "<L><HealthChecks/></L>");
    }
    return true;
}

static void on_checks(void *context, const struct error *error, const struct latch_checks *checks) {
    (void)context, (void)checks;
    take_error(error);
}

TEST(test_health_checks_are_listed_again_after_refused_keys, SERVED) {
    test.server.answer = answer_as_route53;
    latch_read_checks(test.driver, &test.target, on_checks, NULL);
    run_until(&test.loop, &test.done);
    assert_string_equal(test.error.message, "");
    assert_int_equal(test.server.requests, 2);
}

TEST(test_the_script, SERVED) {
    static struct blob records;
    struct buffer script;
    records_make_state(SET_ALIAS SET_TXT, &records);
    const struct latch_zone zones[] = {{"Z1", &records}, {"Z2", NULL}};
    buffer_init(&script, 0);
    assert_int_equal(latch_write_script("prod", &test.target, 0, zones, 2, &script, NULL),
                     ERROR_OK);
    assert_non_null(strstr(script.data, "--hosted-zone-id Z1"));
    assert_null(strstr(script.data, "Z2"));
    assert_non_null(strstr(script.data, "\"EvaluateTargetHealth\": true")); /* as it is there */
    assert_non_null(strstr(script.data, "\"EvaluateTargetHealth\": false"));
    assert_non_null(strstr(script.data, "\\\"b & c\\\""));
    assert_non_null(strstr(script.data, "LocationConstraint=us-west-2"));
    buffer_finish(&script);
}
