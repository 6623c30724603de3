/* Credentials in memory: every source over HTTP, renewal before the end, last good ones kept. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "test.h"
#include "base/log.h"
#include "base/text.h"
#include "credentials/local.h"
#include "aws/credential_source.h"
#include "aws/credentials.h"
#include "stub_server.h"

#define ROLE "arn:aws:iam::111122223333:role/noctua-dns"

#define USER 1 /* of the cache */

enum { HOUR_MS = 3600 * 1000 };

static struct {
    uv_loop_t loop;
    struct stub_server server;
    struct aws_http *http;
    struct credentials *credentials;
    uint64_t boottime_ms;
    bool closed;
    /* What the server does. */
    int status;             /* of the call that gives credentials; 0: never answered */
    const char *only_scope; /* of signatures; NULL: any */
    const char *expires;    /* by the clock of STUB_DATE */
    unsigned given;         /* so many sets of keys */
    char first_body[1024], last_body[1024]; /* of POSTs */
    char last_headers[2048];
    char token_file[64];
    char directory[64]; /* with config, credentials */
} test;

struct outcome {
    unsigned count;
    struct error error;
    struct aws_keys keys;
    bool done;
};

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

static bool answer(void *context, const struct stub_request *request, struct buffer *reply) {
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

/* In AWS_CONFIG_FILE or AWS_SHARED_CREDENTIALS_FILE. */
static void write_file(const char *variable, const char *text) {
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

static const char *path_in(const char *variable) {
    const char *path = getenv(variable);
    return path == NULL ? "" : path;
}

static void remove_files(void) {
    (void)unlink(path_in("AWS_SHARED_CREDENTIALS_FILE"));
    (void)unlink(path_in("AWS_CONFIG_FILE"));
    assert_int_equal(rmdir(test.directory), 0);
}

static int set_up(void **state) {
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
    assert_int_equal(aws_http_create(&test.loop, &test_clock, &test.http, NULL), ERROR_OK);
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

static void close_all(void) {
    if (!test.closed) {
        credentials_stop(test.credentials);
        aws_http_close(test.http, on_http_closed, NULL);
        run_until(&test.loop, &test.closed);
    }
}

static int tear_down(void **state) {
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

static void begin(struct outcome *outcome, const char *role, const char *external_id) {
    memset(outcome, 0, sizeof *outcome);
    inside_get = true;
    credentials_get(test.credentials, USER, role, external_id, on_keys, outcome);
    inside_get = false;
}

static void get(struct outcome *outcome, const char *role, const char *external_id) {
    begin(outcome, role, external_id);
    run_until(&test.loop, &outcome->done);
    assert_int_equal(outcome->count, 1);
}

static void assert_keys(const char *role, const char *access_key_id) {
    struct outcome o;
    get(&o, role, "");
    assert_string_equal(o.error.message, "");
    assert_string_equal(o.keys.access_key_id, access_key_id);
}

static void assert_fails(const char *words) {
    struct outcome o;
    get(&o, "", "");
    assert_true(error_retryable(o.error.code)); /* or a step would end for it */
    assert_non_null(strstr(o.error.message, words));
}

/* The node's own, once those that it has are refused. */
static void assert_next_keys(const char *access_key_id) {
    credentials_distrust(test.credentials, USER, "", "");
    assert_keys("", access_key_id);
}

static void set_static_keys(void) {
    setenv("AWS_ACCESS_KEY_ID", "AKIAENV", 1);
    setenv("AWS_SECRET_ACCESS_KEY", "secret", 1);
}

TEST(test_environment, set_up, tear_down) {
    setenv("AWS_ACCESS_KEY_ID", "AKIAENV", 1);
    assert_fails("only one of");
    setenv("AWS_SECRET_ACCESS_KEY", "secret\n", 1); /* of a Kubernetes secret made by `echo` */
    setenv("AWS_SESSION_TOKEN", " token\r\n", 1);
    struct outcome o;
    test.boottime_ms += HOUR_MS;
    get(&o, "", "ignored for the node's own");
    assert_string_equal(o.keys.secret_access_key, "secret");
    assert_string_equal(o.keys.session_token, "token");
    assert_int_equal(test.server.requests, 0);
}

TEST(test_a_profile_that_is_not_there, set_up, tear_down) {
    setenv("AWS_PROFILE", "nobody", 1);
    assert_fails("nobody");
    assert_int_equal(test.server.requests, 0); /* and nobody else's identity is taken */
}

TEST(test_web_identity, set_up, tear_down) {
    setenv("AWS_ROLE_ARN", ROLE, 1);
    setenv("AWS_WEB_IDENTITY_TOKEN_FILE", test.token_file, 1);
    assert_keys("", "STS1");
    assert_non_null(strstr(test.last_body, "Action=AssumeRoleWithWebIdentity&"));
    assert_non_null(strstr(test.last_body, "RoleSessionName=noctua-n1"));
    assert_non_null(strstr(test.last_body, "WebIdentityToken=file-token"));
    assert_null(strcasestr(test.last_headers, "authorization:"));
}

TEST(test_web_identity_without_its_file, set_up, tear_down) {
    setenv("AWS_ROLE_ARN", ROLE, 1);
    setenv("AWS_WEB_IDENTITY_TOKEN_FILE", "/nonexistent/token", 1);
    assert_fails("/nonexistent/token");
}

TEST(test_container, set_up, tear_down) {
    char url[128];
    (void)snprintf(url, sizeof url, "%s/creds?id=1", test.server.url);
    setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", url, 1);
    setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN", "plain", 1);
    assert_keys("", "LOCAL1");
    assert_non_null(strcasestr(test.last_headers, "authorization: plain\r\n"));
    setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", test.token_file, 1);
    credentials_distrust(test.credentials, USER, "", "");
    assert_keys("", "LOCAL2");
    assert_non_null(strcasestr(test.last_headers, "authorization: file-token\r\n"));
}

TEST(test_container_elsewhere_is_refused, set_up, tear_down) {
    setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://example.com/creds", 1);
    setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN", "plain", 1);
    assert_fails("https");
}

TEST(test_instance_metadata, set_up, tear_down) {
    assert_keys("", "LOCAL1");
    assert_int_equal(test.server.requests, 3);
}

/* As a service without a right to the home has it. */
TEST(test_instance_metadata_beside_closed_files, set_up, tear_down) {
    const char *files[] = {path_in("AWS_SHARED_CREDENTIALS_FILE"), path_in("AWS_CONFIG_FILE")};
    for (size_t i = 0; i < ARRAY_LENGTH(files); i++) {
        assert_int_equal(mkdir(files[i], 0700), 0); /* root could read any file */
    }
    assert_keys("", "LOCAL1");
    for (size_t i = 0; i < ARRAY_LENGTH(files); i++) {
        assert_int_equal(rmdir(files[i]), 0);
    }
}

TEST(test_instance_metadata_switched_off, set_up, tear_down) {
    setenv("AWS_EC2_METADATA_DISABLED", "true", 1);
    assert_fails("no AWS credentials");
    assert_int_equal(test.server.requests, 0);
}

TEST(test_no_instance_metadata, set_up, tear_down) {
    setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://127.0.0.1:1", 1);
    assert_fails("no AWS credentials");
}

TEST(test_metadata_address) {
    char url[AWS_URL_SIZE];
    assert_int_equal(credential_metadata_find("", "", url, NULL), ERROR_OK);
    assert_string_equal(url, "http://169.254.169.254");
    assert_int_equal(credential_metadata_find("", "IPv6", url, NULL), ERROR_OK);
    assert_string_equal(url, "http://[fd00:ec2::254]");
    assert_int_equal(credential_metadata_find("http://[::1]:80/", "ipv6", url, NULL), ERROR_OK);
    assert_string_equal(url, "http://[::1]:80");
    assert_int_equal(credential_metadata_find("", "ipv5", url, NULL), ERROR_INVALID);
    assert_int_equal(credential_metadata_find("http://example.com", "", url, NULL), ERROR_INVALID);
}

TEST(test_region, set_up, tear_down) {
    char region[AWS_REGION_SIZE];
    credential_find_region(NULL, region);
    assert_string_equal(region, "us-east-1");
    credential_find_region("hetzner-fsn-1", region); /* none of AWS's */
    assert_string_equal(region, "us-east-1");
    credential_find_region("eu-west-1", region);
    assert_string_equal(region, "eu-west-1");
    write_file("AWS_CONFIG_FILE", "[default]\nregion = us-gov-west-1\n");
    credential_find_region("eu-west-1", region);
    assert_string_equal(region, "us-gov-west-1");
    setenv("AWS_DEFAULT_REGION", "cn-north-1", 1);
    setenv("AWS_REGION", "here", 1);
    credential_find_region("eu-west-1", region);
    assert_string_equal(region, "cn-north-1");
}

static void assert_sts_regions(const char *own, const char *configured, const char *expected) {
    struct sts_regions regions;
    char names[STS_REGION_MAX * AWS_REGION_SIZE] = "";
    sts_choose_regions(own, configured, &regions);
    for (uint32_t i = 0; i < regions.count; i++) {
        size_t used = strlen(names);
        (void)snprintf(names + used, sizeof names - used, "%s ", regions.names[i]);
    }
    assert_string_equal(names, expected);
}

TEST(test_regions_of_sts) {
    assert_sts_regions("eu-west-1", "us-east-1", "eu-west-1 us-east-1 us-west-2 ");
    assert_sts_regions("us-west-2", "us-west-2", "us-west-2 eu-west-1 ");
    assert_sts_regions("hetzner-fsn-1", "us-east-1", "us-east-1 us-west-2 eu-west-1 ");
    assert_sts_regions("us-east-1", "cn-north-1", "cn-north-1 cn-northwest-1 ");
    assert_sts_regions("eusc-de-east-1", "eusc-de-east-1", "eusc-de-east-1 ");
}

/* A proxy sees which hosts are asked for. */
static bool answer_as_proxy(void *context, const struct stub_request *request,
                            struct buffer *reply) {
    buffer_append_format(context, "%s ", request->path);
    stub_reply(reply, 503, "");
    return true;
}

TEST(test_another_sts_is_asked_when_the_own_one_fails, set_up, tear_down) {
    struct stub_server proxy;
    struct buffer hosts;
    struct outcome o;
    buffer_init(&hosts, 0);
    stub_server_start(&proxy, &test.loop, answer_as_proxy, &hosts);
    set_static_keys();
    setenv("AWS_REGION", "us-east-1", 1);
    setenv("https_proxy", proxy.url, 1);
    setenv("no_proxy", "", 1);
    setenv("NO_PROXY", "", 1);
    unsetenv("AWS_ENDPOINT_URL_STS");
    get(&o, ROLE, "");
    close_all();
    unsetenv("https_proxy");
    stub_server_stop(&proxy);
    uv_run(&test.loop, UV_RUN_NOWAIT);
    assert_int_equal(o.error.code, ERROR_UNAVAILABLE);
    assert_string_equal(hosts.data, "sts.us-west-2.amazonaws.com:443 "
                                    "sts.us-east-1.amazonaws.com:443 "
                                    "sts.eu-west-1.amazonaws.com:443 ");
    buffer_finish(&hosts);
}

TEST(test_nothing_anywhere_says_where, set_up, tear_down) {
    char words[256];
    setenv("AWS_EC2_METADATA_DISABLED", "true", 1);
    setenv("AWS_SHARED_CREDENTIALS_FILE", "/dev/null/credentials", 1);
    write_file("AWS_CONFIG_FILE", "[profile dns]\nregion = eu-west-1\n");
    (void)snprintf(words, sizeof words,
                   "no AWS credentials: none in the environment, no container's; instance metadata "
                   "is switched off; /dev/null/credentials: Not a directory; %s/config has no "
                   "profile 'default'",
                   test.directory);
    assert_fails(words);
}

#define PROCESS                                                                                    \
    "credential_process = sh -c 'echo \"{\\\"Version\\\": 1, \\\"AccessKeyId\\\": "                \
    "\\\"PROCESS\\\", "                                                                            \
    "\\\"SecretAccessKey\\\": \\\"s\\\"}\"'\n"

/* Each place that is taken away leaves it to the next. */
TEST(test_order, set_up, tear_down) {
    char url[128];
    (void)snprintf(url, sizeof url, "%s/creds", test.server.url);
    set_static_keys();
    setenv("AWS_WEB_IDENTITY_TOKEN_FILE", test.token_file, 1);
    setenv("AWS_ROLE_ARN", ROLE, 1);
    setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", url, 1);
    write_file("AWS_SHARED_CREDENTIALS_FILE",
               "[default]\naws_access_key_id = SHARED\naws_secret_access_key = s\n");
    write_file("AWS_CONFIG_FILE", "[default]\naws_access_key_id = CONFIG\n"
                                  "aws_secret_access_key = s\n" PROCESS);
    assert_keys("", "AKIAENV");
    unsetenv("AWS_ACCESS_KEY_ID");
    unsetenv("AWS_SECRET_ACCESS_KEY");
    assert_next_keys("STS1");
    unsetenv("AWS_WEB_IDENTITY_TOKEN_FILE");
    assert_next_keys("SHARED");
    write_file("AWS_SHARED_CREDENTIALS_FILE", "");
    assert_next_keys("PROCESS");
    write_file("AWS_CONFIG_FILE",
               "[default]\naws_access_key_id = CONFIG\naws_secret_access_key = s\n");
    assert_next_keys("CONFIG");
    write_file("AWS_CONFIG_FILE", "[default]\n");
    assert_next_keys("LOCAL2");
    unsetenv("AWS_CONTAINER_CREDENTIALS_FULL_URI");
    assert_next_keys("LOCAL3");
    assert_non_null(strcasestr(test.last_headers, "x-aws-ec2-metadata-token: TOKEN\r\n"));
}

TEST(test_profile_over_profiles, set_up, tear_down) {
    setenv("AWS_PROFILE", "a b", 1);
    write_file("AWS_SHARED_CREDENTIALS_FILE",
               "[base]\naws_access_key_id = BASE\naws_secret_access_key = s\n");
    write_file("AWS_CONFIG_FILE",
               "[profile \"a b\"]\nrole_arn = arn:aws:iam::1:role/last\nsource_profile = middle\n"
               "external_id = e1\nregion = cn-north-1\n"
               "[profile middle]\nrole_arn = arn:aws:iam::1:role/first\nsource_profile = base\n"
               "role_session_name = me\n");
    assert_keys("", "STS2");
    assert_int_equal(test.server.requests, 2);
    assert_non_null(strstr(test.first_body, "role%2Ffirst"));
    assert_non_null(strstr(test.first_body, "RoleSessionName=me&"));
    assert_non_null(strstr(test.last_body, "role%2Flast"));
    assert_non_null(strstr(test.last_body, "ExternalId=e1"));
    assert_non_null(strstr(test.last_body, "RoleSessionName=noctua-n1"));
    assert_non_null(strcasestr(test.last_headers, "Credential=STS1/"));
    assert_non_null(strcasestr(test.last_headers, "/cn-north-1/sts/aws4_request"));
}

TEST(test_profile_over_a_place, set_up, tear_down) {
    write_file("AWS_CONFIG_FILE", "[default]\nrole_arn = " ROLE "\n"
                                  "credential_source = Ec2InstanceMetadata\n");
    assert_keys("", "STS2");
    assert_non_null(strcasestr(test.last_headers, "Credential=LOCAL1/"));
    write_file("AWS_CONFIG_FILE", "[default]\nrole_arn = " ROLE "\n"
                                  "credential_source = EcsContainer\n");
    test.boottime_ms += HOUR_MS;
    credentials_distrust(test.credentials, USER, "", "");
    assert_keys("", "STS2"); /* the last good ones */
}

TEST(test_profiles_that_lead_nowhere, set_up, tear_down) {
    static const struct {
        const char *config, *words;
    } table[] = {
        {"[default]\nrole_arn = r\n", "source_profile or credential_source"},
        {"[default]\nrole_arn = r\nsource_profile = default\n", "in a circle"},
        {"[default]\nrole_arn = r\nsource_profile = x\n", "no profile 'x'"},
        {"[default]\nrole_arn = r\ncredential_source = EcsContainer\n", "'EcsContainer' gives no"},
        {"[default]\nweb_identity_token_file = /x\n", "AWS_ROLE_ARN"},
        {"[default]\naws_access_key_id = A\n", "no aws_secret_access_key"},
        {"[default]\nsso_session = x\n", "log in"},
        {"[default]\ncredential_process = /nonexistent/x\n", "can't be started: no such file"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(table); i++) {
        write_file("AWS_CONFIG_FILE", table[i].config);
        assert_fails(table[i].words);
        test.boottime_ms += HOUR_MS; /* past the pause between tries */
    }
    assert_int_equal(test.server.requests, 0);
}

TEST(test_close_with_a_process_under_way, set_up, tear_down) {
    struct outcome own;
    write_file("AWS_CONFIG_FILE", "[default]\ncredential_process = sleep 1000\n");
    begin(&own, "", "");
    uv_run(&test.loop, UV_RUN_NOWAIT); /* it has started */
    close_all();
    assert_int_equal(own.count, 1);
    assert_int_equal(own.error.code, ERROR_CANCELLED);
}

TEST(test_role, set_up, tear_down) {
    struct outcome o;
    set_static_keys();
    get(&o, ROLE, "ext id");
    assert_string_equal(o.keys.access_key_id, "STS1");
    assert_non_null(strstr(test.last_body, "Action=AssumeRole&"));
    assert_non_null(strstr(test.last_body, "ExternalId=ext%20id"));
    assert_non_null(strstr(test.last_body, "RoleSessionName=noctua-n1"));
    assert_non_null(strcasestr(test.last_headers, "/us-west-2/sts/aws4_request"));
    get(&o, ROLE, "another");
    assert_string_equal(o.keys.access_key_id, "STS2");
    get(&o, ROLE, "ext id");
    assert_string_equal(o.keys.access_key_id, "STS1");
    get(&o, "arn:aws:iam::1:role/y", "");
    assert_null(strstr(test.last_body, "ExternalId"));
    setenv("AWS_REGION", "eu-west-1", 1);
    get(&o, "arn:aws:iam::1:role/z", "");
    assert_non_null(strcasestr(test.last_headers, "/us-west-2/sts/aws4_request")); /* its own */
}

/* As an endpoint in a VPC of another region does. */
TEST(test_an_endpoint_that_wants_the_configured_region, set_up, tear_down) {
    set_static_keys();
    setenv("AWS_REGION", "eu-west-1", 1);
    test.only_scope = "/eu-west-1/sts/aws4_request";
    assert_keys(ROLE, "STS1");
    assert_int_equal(test.server.requests, 2);
}

TEST(test_many_ask_one_fetch, set_up, tear_down) {
    struct outcome outcomes[20];
    set_static_keys();
    for (size_t i = 0; i < ARRAY_LENGTH(outcomes); i++) {
        begin(&outcomes[i], ROLE, "");
    }
    for (size_t i = 0; i < ARRAY_LENGTH(outcomes); i++) {
        run_until(&test.loop, &outcomes[i].done);
        assert_string_equal(outcomes[i].keys.access_key_id, "STS1");
    }
    assert_int_equal(test.server.requests, 1);
}

static bool second_is_given;

static bool answer_and_note(void *context, const struct stub_request *request,
                            struct buffer *reply) {
    bool keep = answer(context, request, reply);
    second_is_given = test.given >= 2;
    return keep;
}

TEST(test_renewed_before_the_end, set_up, tear_down) {
    set_static_keys();
    test.server.answer = answer_and_note;
    second_is_given = false;
    assert_keys(ROLE, "STS1");
    test.boottime_ms += HOUR_MS / 2;
    assert_keys(ROLE, "STS1");
    assert_int_equal(test.given, 1);
    test.boottime_ms += HOUR_MS * 3 / 10; /* beyond three quarters */
    assert_keys(ROLE, "STS1");            /* at once, while new ones are on their way */
    run_until(&test.loop, &second_is_given);
    while (true) {
        struct outcome o;
        get(&o, ROLE, "");
        if (text_equal(o.keys.access_key_id, "STS2")) {
            break;
        }
    }
    assert_int_equal(test.given, 2);
}

TEST(test_last_good_ones_are_kept, set_up, tear_down) {
    set_static_keys();
    assert_keys(ROLE, "STS1");
    test.status = 503;
    test.boottime_ms += 2 * HOUR_MS; /* long past their end */
    assert_keys(ROLE, "STS1");
    assert_keys(ROLE, "STS1");
    test.status = 200;
    test.boottime_ms += HOUR_MS; /* past the pause between tries */
    assert_keys(ROLE, "STS2");
}

TEST(test_distrusted_ones_are_fetched_anew, set_up, tear_down) {
    set_static_keys();
    assert_keys(ROLE, "STS1");
    credentials_distrust(test.credentials, USER, ROLE, "");
    assert_keys(ROLE, "STS2");
    test.status = 403;
    credentials_distrust(test.credentials, USER, ROLE, "");
    assert_keys(ROLE, "STS2");
}

TEST(test_failure_says_why_and_pauses, set_up, tear_down) {
    struct outcome o;
    set_static_keys();
    test.status = 403;
    get(&o, ROLE, "");
    assert_int_equal(o.error.code, ERROR_NO_CREDENTIALS);
    assert_non_null(strstr(o.error.message, "no role for you"));
    unsigned requests = test.server.requests;
    get(&o, ROLE, "");
    assert_int_equal(o.error.code, ERROR_NO_CREDENTIALS);
    assert_int_equal(test.server.requests, requests); /* not again within the same moment */
    test.status = 200;
    test.boottime_ms += HOUR_MS;
    assert_keys(ROLE, "STS1");
}

TEST(test_exchanged_files_are_seen, set_up, tear_down) {
    set_static_keys();
    assert_keys("", "AKIAENV");
    setenv("AWS_ACCESS_KEY_ID", "AKIANEW", 1);
    assert_keys("", "AKIAENV");
    test.boottime_ms += HOUR_MS;
    struct outcome o;
    get(&o, "", "");
    get(&o, "", "");
    assert_string_equal(o.keys.access_key_id, "AKIANEW");
}

TEST(test_close_with_a_fetch_under_way, set_up, tear_down) {
    struct outcome role, own;
    set_static_keys();
    test.status = 0;
    begin(&role, ROLE, "");
    bool asked = false;
    for (int i = 0; i < 100 && !asked; i++) {
        uv_run(&test.loop, UV_RUN_NOWAIT);
        asked = test.server.requests > 0;
    }
    begin(&own, "arn:aws:iam::1:role/later", "");
    close_all();
    assert_int_equal(role.count, 1);
    assert_int_equal(role.error.code, ERROR_CANCELLED);
    assert_int_equal(own.count, 1);
    assert_int_equal(own.error.code, ERROR_CANCELLED);
}

TEST(test_more_roles_than_are_kept, set_up, tear_down) {
    struct outcome o;
    set_static_keys();
    for (int i = 0; i < CREDENTIALS_ROLE_MAX + 10; i++) {
        char role[64];
        (void)snprintf(role, sizeof role, "arn:aws:iam::1:role/r%d", i);
        test.boottime_ms++;
        get(&o, role, "");
        assert_int_equal(o.error.code, ERROR_OK);
        assert_int_equal(test.given, i + 1);
    }
    get(&o, "arn:aws:iam::1:role/r20", "");
    assert_int_equal(test.given, CREDENTIALS_ROLE_MAX + 10);
    get(&o, "arn:aws:iam::1:role/r0", ""); /* was idle longest */
    assert_int_equal(test.given, CREDENTIALS_ROLE_MAX + 11);
}

static void highest(void *context, void *bytes, size_t size_bytes) {
    (void)context;
    memset(bytes, 0, size_bytes);
}

TEST(test_when_to_renew) {
    const struct entropy none = {highest, NULL}; /* draws 0: no jitter */
    assert_int_equal(credentials_renew_after_ms(0, &none), 0);
    assert_int_equal(credentials_renew_after_ms(HOUR_MS, &none), HOUR_MS / 4 * 3);
    assert_int_equal(credentials_renew_after_ms(12 * HOUR_MS, &none), 9 * HOUR_MS);
    assert_int_equal(credentials_renew_after_ms(600000, &none), 300000);
    assert_int_equal(credentials_renew_after_ms(300000, &none), 225000);
    for (int i = 0; i < 1000; i++) {
        uint64_t after_ms = credentials_renew_after_ms(HOUR_MS, &entropy_system);
        assert_in_range(after_ms, HOUR_MS / 4 * 3 * 9 / 10, HOUR_MS / 4 * 3);
    }
}

int main(void) {
    log_configure(LOG_LEVEL_ERROR, LOG_FORMAT_TEXT, "n1");
    return test_run_all(NULL, NULL);
}
