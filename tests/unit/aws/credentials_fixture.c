/* The server and the helpers of credentials_fixture.h. */
#include "credentials_fixture.h"

struct credentials_test test;

static uint64_t test_boottime_ms(void *context) {
    (void)context;
    return test.boottime_ms;
}

static uint64_t test_wall_ms(void *context) {
    (void)context;
    return 12345; /* far off: only the issuer's clock may count */
}

static const struct clock test_clock = {test_boottime_ms, test_wall_ms, NULL};

static void reply_json(struct buffer *reply) {
    char body[512];
    (void)snprintf(body, sizeof body,
                   "{\"Code\":\"Success\",\"AccessKeyId\":\"LOCAL%u\",\"SecretAccessKey\":\"s\","
                   "\"Token\":\"t\",\"Expiration\":\"%s\"}",
                   ++test.given, test.expires);
    stub_reply(reply, 200, body);
}

static void reply_sts(struct buffer *reply, const char *action) {
    char body[1024];
    (void)snprintf(body, sizeof body,
                   "<%sResponse><%sResult><Credentials><AccessKeyId>STS%u</AccessKeyId>"
                   "<SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>"
                   "<Expiration>%s</Expiration></Credentials></%sResult></%sResponse>",
                   action, action, ++test.given, test.expires, action, action);
    stub_reply(reply, 200, body);
}

bool answer(void *context, const struct stub_request *request, struct buffer *reply) {
    (void)context;
    const char *path = request->path;
    (void)snprintf(test.last_headers, sizeof test.last_headers, "%s", request->headers);
    bool imds_token = strcasestr(request->headers, "x-aws-ec2-metadata-token: TOKEN\r\n") != NULL;
    if (text_equal(path, "/latest/api/token") && text_equal(request->method, "PUT") &&
        strcasestr(request->headers, "x-aws-ec2-metadata-token-ttl-seconds:") != NULL) {
        stub_reply(reply, 200, "TOKEN");
        return true;
    }
    if (text_starts_with(path, "/latest/") && !imds_token) {
        stub_reply(reply, 401, "");
        return true;
    }
    if (text_equal(path, "/latest/meta-data/iam/security-credentials/")) {
        stub_reply(reply, 200, "my-role\n");
        return true;
    }
    if (test.status == 0) {
        return true;
    }
    if (test.only_scope != NULL && strcasestr(request->headers, test.only_scope) == NULL) {
        stub_reply(
            reply, 403,
            "<ErrorResponse><Error><Code>SignatureDoesNotMatch</Code></Error></ErrorResponse>");
    } else if (test.status != 200) {
        stub_reply(reply, test.status,
                   "<ErrorResponse><Error><Code>AccessDenied</Code><Message>no role for you"
                   "</Message></Error></ErrorResponse>");
    } else if (text_equal(request->method, "POST")) {
        (void)snprintf(test.last_body, sizeof test.last_body, "%s", request->body);
        if (test.first_body[0] == '\0') {
            (void)TEXT_COPY(test.first_body, test.last_body);
        }
        bool web = strstr(request->body, "WebIdentity") != NULL;
        reply_sts(reply, web ? "AssumeRoleWithWebIdentity" : "AssumeRole");
    } else {
        reply_json(reply);
    }
    return true;
}

static void clear_environment(void) {
    static const char *const names[] = {
        "AWS_ACCESS_KEY_ID",
        "AWS_SECRET_ACCESS_KEY",
        "AWS_SESSION_TOKEN",
        "AWS_SECURITY_TOKEN",
        "AWS_PROFILE",
        "AWS_DEFAULT_PROFILE",
        "AWS_REGION",
        "AWS_DEFAULT_REGION",
        "AWS_ROLE_ARN",
        "AWS_WEB_IDENTITY_TOKEN_FILE",
        "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
        "AWS_CONTAINER_CREDENTIALS_FULL_URI",
        "AWS_CONTAINER_AUTHORIZATION_TOKEN",
        "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
        "AWS_ROLE_SESSION_NAME",
        "AWS_EC2_METADATA_DISABLED",
        "AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE",
        "AWS_CA_BUNDLE",
    };
    for (size_t i = 0; i < ARRAY_LENGTH(names); i++) {
        unsetenv(names[i]);
    }
}

void write_file(const char *variable, const char *text) {
    FILE *file = fopen(getenv(variable), "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

static void place_files(void) {
    char path[128];
    (void)TEXT_COPY(test.directory, "/tmp/driver-files-XXXXXX");
    assert_non_null(mkdtemp(test.directory));
    (void)snprintf(path, sizeof path, "%s/credentials", test.directory);
    setenv("AWS_SHARED_CREDENTIALS_FILE", path, 1);
    (void)snprintf(path, sizeof path, "%s/config", test.directory);
    setenv("AWS_CONFIG_FILE", path, 1);
}

const char *path_in(const char *variable) {
    const char *path = getenv(variable);
    return path == NULL ? "" : path;
}

static void remove_files(void) {
    (void)unlink(path_in("AWS_SHARED_CREDENTIALS_FILE"));
    (void)unlink(path_in("AWS_CONFIG_FILE"));
    assert_int_equal(rmdir(test.directory), 0);
}

int set_up(void **state) {
    (void)state;
    memset(&test, 0, sizeof test);
    test.boottime_ms = 1000000;
    test.status = 200;
    test.expires = "2026-11-23T22:03:05Z"; /* an hour after STUB_DATE */
    clear_environment();
    place_files();
    uv_loop_init(&test.loop);
    stub_server_start(&test.server, &test.loop, answer, NULL);
    setenv("AWS_ENDPOINT_URL_STS", test.server.url, 1);
    setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", test.server.url, 1);
    test.http = aws_http_create(&test.loop, &test_clock);
    struct credentials_options options = {
        .loop = &test.loop,
        .clock = &test_clock,
        .entropy = &entropy_system,
        .http = test.http,
        .node = "n1",
        .region = "us-west-2",
    };
    test.credentials = credentials_create(&options);
    (void)TEXT_COPY(test.token_file, "/tmp/driver-token-XXXXXX");
    int file = mkstemp(test.token_file);
    assert_true(file >= 0);
    assert_int_equal(write(file, "file-token\n", 11), 11);
    close(file);
    return 0;
}

static void on_credentials_closed(void *context) {
    (void)context;
    test.closed = true;
}

static void on_http_closed(void *context) {
    credentials_close(test.credentials, on_credentials_closed, context);
}

void close_all(void) {
    if (!test.closed) {
        credentials_stop(test.credentials);
        aws_http_close(test.http, on_http_closed, NULL);
        run_until(&test.loop, &test.closed);
    }
}

int tear_down(void **state) {
    (void)state;
    close_all();
    stub_server_stop(&test.server);
    uv_run(&test.loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&test.loop), 0);
    unlink(test.token_file);
    remove_files();
    return 0;
}

static bool inside_get;

static void on_keys(void *context, const struct error *error, const struct aws_keys *keys) {
    struct outcome *outcome = context;
    assert_false(inside_get);
    assert_true((error == NULL) != (keys == NULL));
    outcome->done = true;
    outcome->count++;
    if (error != NULL) {
        outcome->error = *error;
    }
    if (keys != NULL) {
        outcome->keys = *keys;
    }
}

void begin(struct outcome *outcome, const char *role, const char *external_id) {
    memset(outcome, 0, sizeof *outcome);
    inside_get = true;
    credentials_get(test.credentials, USER, role, external_id, on_keys, outcome);
    inside_get = false;
}

void get(struct outcome *outcome, const char *role, const char *external_id) {
    begin(outcome, role, external_id);
    run_until(&test.loop, &outcome->done);
    assert_int_equal(outcome->count, 1);
}

void assert_keys(const char *role, const char *access_key_id) {
    struct outcome o;
    get(&o, role, "");
    assert_string_equal(o.error.message, "");
    assert_string_equal(o.keys.access_key_id, access_key_id);
}

void assert_fails(const char *words) {
    struct outcome o;
    get(&o, "", "");
    assert_true(error_retryable(o.error.code)); /* or a step would end for it */
    assert_non_null(strstr(o.error.message, words));
}

void assert_next_keys(const char *access_key_id) {
    credentials_distrust(test.credentials, USER, "", "");
    assert_keys("", access_key_id);
}

void set_static_keys(void) {
    setenv("AWS_ACCESS_KEY_ID", "AKIAENV", 1);
    setenv("AWS_SECRET_ACCESS_KEY", "secret", 1);
}

int main(void) {
    log_configure(LOG_LEVEL_ERROR, LOG_FORMAT_TEXT, "n1");
    return test_run_all(NULL, NULL);
}
