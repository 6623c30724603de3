/* The cache of credentials: it assumes roles, renews keys before they expire, and keeps the last
 * good keys when a renewal fails. */
#include "credentials_fixture.h"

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
