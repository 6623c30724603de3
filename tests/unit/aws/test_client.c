/* The one way to call AWS (aws/client.h), against a server on loopback that plays STS and every
 * other service: what happens after refused keys, and which keys the clients of a session share. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/log.h"
#include "base/text.h"
#include "aws/cloudwatch.h"
#include "aws/s3.h"
#include "stub_server.h"

#define ROLE "arn:aws:iam::111122223333:role/noctua"

static struct {
    uv_loop_t loop;
    struct stub_server server;
    struct aws_client *client, *other_client;
    /* The server. */
    unsigned refusals; /* it refuses the keys of this many further requests */
    bool sts_hangs, sts_is_hanging;
    unsigned sts_requests, requests;
    char last_headers[2048];
    /* The last result. */
    bool done;
    unsigned open_alarm_reads;
    struct error error;
    enum cloudwatch_answer answer;
    enum aws_outcome outcome;
} test;

static void answer_as_sts(struct buffer *reply) {
    char body[512];
    (void)snprintf(body, sizeof body,
                   "<AssumeRoleResponse><AssumeRoleResult><Credentials>"
                   "<AccessKeyId>STS%u</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"
                   "<SessionToken>t</SessionToken><Expiration>2026-11-23T22:03:05Z</Expiration>"
                   "</Credentials></AssumeRoleResult></AssumeRoleResponse>",
                   ++test.sts_requests);
    test.sts_is_hanging = test.sts_hangs;
    if (!test.sts_hangs) {
        stub_reply(reply, 200, body);
    }
}

static bool answer(void *context, const struct stub_request *request, struct buffer *reply) {
    (void)context;
    if (strstr(request->body, "Action=AssumeRole") != NULL) {
        answer_as_sts(reply);
        return true;
    }
    test.requests++;
    (void)TEXT_COPY(test.last_headers, request->headers);
    if (test.refusals > 0) {
        test.refusals--;
        stub_reply(reply, 403, "<Error><Code>ExpiredToken</Code><Message>old</Message></Error>");
    } else if (text_equal(request->method, "GET")) {
        stub_reply(reply, 200,
                   "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>");
    } else {
        stub_reply(reply, 200, "<R><DescribeAlarmsResult/></R>");
    }
    return true;
}

static int set_up(void **state) {
    (void)state;
    memset(&test, 0, sizeof test);
    log_configure(LOG_LEVEL_ERROR, LOG_FORMAT_TEXT, "n1");
    assert_int_equal(uv_loop_init(&test.loop), 0);
    stub_server_start(&test.server, &test.loop, answer, NULL);
    setenv("AWS_ENDPOINT_URL", test.server.url, 1);
    setenv("AWS_ACCESS_KEY_ID", "AKID", 1);
    setenv("AWS_SECRET_ACCESS_KEY", "secret", 1);
    const struct credentials_options options = {
        .loop = &test.loop, .clock = &clock_system, .entropy = &entropy_system, .node = "n1"};
    struct aws_session *session = NULL;
    assert_int_equal(aws_session_create(&options, &session, NULL), ERROR_OK);
    test.client = aws_client_create(session);
    test.other_client = aws_client_create(session);
    aws_session_release(session);
    return 0;
}

static void on_closed(void *context) {
    *(bool *)context = true;
}

static int tear_down(void **state) {
    bool closed = false, other_closed = false;
    (void)state;
    aws_client_close(test.client, on_closed, &closed);
    aws_client_close(test.other_client, on_closed, &other_closed);
    run_until(&test.loop, &closed);
    run_until(&test.loop, &other_closed);
    assert_int_equal(test.open_alarm_reads, 0);
    stub_server_stop(&test.server);
    (void)uv_run(&test.loop, UV_RUN_DEFAULT);
    return uv_loop_close(&test.loop);
}

static void on_listed(void *context, const struct error *error, const struct s3_listing *listing,
                      uint64_t wall_ms) {
    (void)context, (void)listing, (void)wall_ms;
    test.error = error == NULL ? (struct error){0} : *error;
    test.done = true;
}

static void list_backups(struct aws_client *client) {
    static const struct spec_backup backup = {.bucket = "b", .region = "us-west-2", .role = ROLE};
    test.done = false;
    s3_list(client, &backup, 0, on_listed, NULL);
    run_until(&test.loop, &test.done);
}

static void on_answer(void *context, const struct cloudwatch_page *page) {
    (void)context;
    test.answer = page->alarms[0].answer;
    test.open_alarm_reads--;
    test.done = true;
}

static void begin_reading_alarm(struct aws_client *client) {
    static const struct cloudwatch_question question = {
        .region = "us-west-2", .names = {"a"}, .name_count = 1, .role = ROLE, .timeout_ms = 5000};
    test.done = false;
    test.open_alarm_reads++;
    cloudwatch_ask(client, &question, on_answer, NULL);
}

TEST(test_a_listing_is_repeated_with_new_keys, set_up, tear_down) {
    test.refusals = 1;
    list_backups(test.client);
    assert_string_equal(test.error.message, "");
    assert_non_null(strstr(test.last_headers, "Credential=STS2/"));
}

TEST(test_an_alarm_is_read_again_with_new_keys, set_up, tear_down) {
    test.refusals = 1;
    begin_reading_alarm(test.client);
    run_until(&test.loop, &test.done);
    assert_int_equal(test.answer, CLOUDWATCH_NO_ALARM);
    assert_non_null(strstr(test.last_headers, "Credential=STS2/"));
}

TEST(test_a_request_is_repeated_only_once, set_up, tear_down) {
    test.refusals = 10;
    list_backups(test.client);
    assert_string_equal(test.error.message, "ExpiredToken: old");
    assert_int_equal(test.requests, 2);
    assert_int_equal(test.sts_requests, 2);
}

TEST(test_clients_share_the_keys_of_a_role, set_up, tear_down) {
    list_backups(test.client);
    list_backups(test.other_client);
    assert_int_equal(test.requests, 2);
    assert_int_equal(test.sts_requests, 1);
}

/* The read of the alarm waits for new keys until tear_down closes its client. */
TEST(test_a_refusal_makes_no_other_client_wait_for_sts, set_up, tear_down) {
    list_backups(test.client);
    test.sts_hangs = true;
    test.refusals = 1;
    begin_reading_alarm(test.other_client);
    run_until(&test.loop, &test.sts_is_hanging);
    list_backups(test.client);
    assert_string_equal(test.error.message, "");
    assert_int_equal(test.requests, 3);
    assert_int_equal(test.open_alarm_reads, 1);
}

static enum error_code write_effect(void *context, struct aws_call_request *request,
                                    struct error *error) {
    (void)context, (void)error;
    request->service = &aws_route53;
    request->method = "POST";
    request->timeout_ms = 5000;
    request->connect_timeout_ms = 5000;
    request->effect = true;
    buffer_append_text(&request->body, "change");
    return ERROR_OK;
}

static void on_effect_reply(void *context, const struct aws_reply *reply) {
    (void)context;
    test.outcome = reply->outcome;
    test.done = true;
}

static enum aws_outcome send_effect(void) {
    test.done = false;
    aws_call(test.client, ROLE, "", write_effect, on_effect_reply, NULL);
    run_until(&test.loop, &test.done);
    return test.outcome;
}

TEST(test_an_effect_is_not_repeated_but_its_keys_are_dropped, set_up, tear_down) {
    test.refusals = 1;
    assert_int_equal(send_effect(), AWS_REFUSED);
    assert_int_equal(test.requests, 1);
    assert_int_equal(send_effect(), AWS_SUCCEEDED);
    assert_non_null(strstr(test.last_headers, "Credential=STS2/"));
}

TEST(test_too_long_a_path_of_ca_certificates) {
    char path[HTTP_CLIENT_CA_FILE_SIZE + 1] = "";
    const struct credentials_options options = {.node = "n1"};
    struct aws_session *session = NULL;
    memset(path, 'x', HTTP_CLIENT_CA_FILE_SIZE);
    setenv("AWS_CA_BUNDLE", path, 1);
    enum error_code code = aws_session_create(&options, &session, NULL);
    unsetenv("AWS_CA_BUNDLE");
    assert_int_equal(code, ERROR_INVALID);
    assert_null(session);
}

static void assert_s3_url(const char *bucket, const char *host, const char *path,
                          const char *expected) {
    struct buffer url;
    struct error error;
    buffer_init(&url, 0);
    assert_int_equal(aws_append_s3_url(&url, "cn-north-1", bucket, host, path, &error), ERROR_OK);
    assert_string_equal(url.data, expected);
    buffer_finish(&url);
}

/* This test only builds addresses. It sends nothing. */
TEST(test_addresses_of_buckets) {
    unsetenv("AWS_ENDPOINT_URL");
    assert_s3_url("b", NULL, "?q=1", "https://b.s3.cn-north-1.amazonaws.com.cn/?q=1");
    assert_s3_url("a.b", NULL, "?q=1", "https://s3.cn-north-1.amazonaws.com.cn/a.b?q=1");
    assert_s3_url("b", "b.example", "k/l", "https://b.example/k/l");
    setenv("AWS_ENDPOINT_URL", "https://store.example/", 1);
    assert_s3_url("b", NULL, "?q=1", "https://store.example/b?q=1");
    assert_s3_url("b", "b.example", "k/l", "https://store.example/b/k/l");
}
