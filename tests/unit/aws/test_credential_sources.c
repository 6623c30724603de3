/* Where the node's own credentials come from: the environment, profiles, web identity, a container
 * or the instance's metadata. Also, which region's STS is asked. */
#include "credentials_fixture.h"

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
