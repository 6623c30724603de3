/* S3's objects: conditions are judged at the write; who reads without credentials. */
#include <string.h>

#include "world_kit.h"

#include "bucket_policy.h"
#include "object_store.h"

#define BUCKET "nocturnal-latch-usw2"
#define KEY "noctua/prod/nocturnal"
#define CHECKER "15.177.2.10"
#define ALLOW "{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":\"s3:GetObject\","
#define RESOURCE "\"Resource\":\"arn:aws:s3:::" BUCKET "/noctua/*\""
#define CHECKERS ",\"Condition\":{\"IpAddress\":{\"aws:SourceIp\":[\"15.177.2.0/23\"]}}"
#define POLICY(statement) "{\"Statement\":[" statement "]}"

static int setup(void **state) {
    struct object_store *store = test_calloc(1, sizeof(*store));
    struct aws_refusal refusal;
    assert_true(object_store_add(store, BUCKET, "us-west-2", &refusal));
    *state = store;
    return 0;
}

static int teardown(void **state) {
    object_store_finish(*state);
    test_free(*state);
    return 0;
}

/* Returns the status of the refusal, 200 if there was none. */
static int put(struct bucket *bucket, const char *text, const char *if_match,
               const char *if_none_match) {
    struct object_version version = {
        .body = (char *)text, .body_bytes = strlen(text), .encryption = "AES256"};
    const struct object_condition condition = {if_match, if_none_match};
    struct aws_refusal refusal = {.status = 200};
    return bucket_put(bucket, KEY, &version, &condition, &refusal) ? 200 : refusal.status;
}

TEST(test_conditions, setup, teardown) {
    struct bucket *bucket = object_store_find(*state, BUCKET);
    char first[OBJECT_ETAG_SIZE];
    assert_int_equal(put(bucket, "one", "\"anything\"", NULL), 404);
    assert_int_equal(put(bucket, "one", NULL, "*"), 200);
    assert_int_equal(put(bucket, "two", NULL, "*"), 412);
    /* md5 of "one" */
    assert_string_equal(bucket_find(bucket, KEY)->etag, "f97c5d29941bfb1b2fdab0874906ab82");
    assert_true(TEXT_COPY(first, bucket_find(bucket, KEY)->etag));
    assert_int_equal(put(bucket, "two", first, NULL), 200);
    assert_int_equal(put(bucket, "three", first, NULL), 412);
    assert_string_equal(bucket_find(bucket, KEY)->body, "two");
    /* Somebody restores the first: its ETag is back, and a late write matches. */
    assert_true(bucket_restore(bucket, KEY, 1, 0));
    assert_int_equal(put(bucket, "three", first, NULL), 200);
    assert_false(bucket_restore(bucket, KEY, 99, 0));
    bucket_delete(bucket, KEY, 0);
    assert_null(bucket_find(bucket, KEY));
    assert_int_equal(put(bucket, "four", NULL, "*"), 200);
}

static void set_policy(struct bucket *bucket, const char *text) {
    struct aws_refusal refusal = {.message = ""};
    json_decref(bucket->policy);
    bucket->policy = NULL;
    if (!bucket_policy_parse(text, strlen(text), BUCKET, &bucket->policy, &refusal)) {
        fail_msg("%s", refusal.message);
    }
}

TEST(test_anonymous_readers, setup, teardown) {
    struct bucket *bucket = object_store_find(*state, BUCKET);
    const struct object_version *version = NULL;
    assert_int_equal(put(bucket, "KEEP", NULL, NULL), 200);
    assert_int_equal(bucket_read_anonymously(bucket, KEY, CHECKER, &version), 403);
    set_policy(bucket, POLICY(ALLOW RESOURCE CHECKERS "}"));
    assert_int_equal(bucket_read_anonymously(bucket, KEY, CHECKER, &version), 200);
    assert_string_equal(version->body, "KEEP");
    assert_int_equal(bucket_read_anonymously(bucket, KEY, "15.177.4.1", &version), 403);
    assert_int_equal(bucket_read_anonymously(bucket, "noctua/other", CHECKER, &version), 403);
    bucket->checkers_shut_out = true;
    assert_int_equal(bucket_read_anonymously(bucket, KEY, CHECKER, &version), 403);
    bucket->checkers_shut_out = false;

    /* A public policy isn't followed while Block Public Access is on. */
    set_policy(bucket, POLICY(ALLOW RESOURCE "}"));
    assert_int_equal(bucket_read_anonymously(bucket, KEY, CHECKER, &version), 403);
    bucket->restricts_policy = false;
    assert_int_equal(bucket_read_anonymously(bucket, KEY, CHECKER, &version), 200);
    set_policy(bucket, POLICY(ALLOW RESOURCE "},{\"Effect\":\"Deny\",\"Principal\":\"*\","
                                             "\"Action\":[\"s3:*\"]," RESOURCE "}"));
    assert_int_equal(bucket_read_anonymously(bucket, KEY, CHECKER, &version), 403);
}

TEST(test_kms_shuts_the_checkers_out, setup, teardown) {
    struct bucket *bucket = object_store_find(*state, BUCKET);
    const struct object_version *read = NULL;
    const struct object_version version = {
        .body = "KEEP", .body_bytes = 4, .encryption = "aws:kms"};
    const struct object_condition none = {0};
    set_policy(bucket, POLICY(ALLOW RESOURCE CHECKERS "}"));
    assert_true(bucket_put(bucket, KEY, &version, &none, NULL));
    assert_int_equal(bucket_read_anonymously(bucket, KEY, CHECKER, &read), 400);
}

TEST(test_bad_policies, setup, teardown) {
    static const char *const rows[] = {
        "",
        "{}",
        POLICY(""),
        POLICY("{\"Effect\":\"Maybe\",\"Principal\":\"*\",\"Action\":\"s3:GetObject\"," RESOURCE
               "}"),
        POLICY("{\"Effect\":\"Allow\",\"Action\":\"s3:GetObject\"," RESOURCE "}"),
        POLICY(ALLOW "\"Resource\":\"arn:aws:s3:::" BUCKET "2/*\"}"),
        POLICY(ALLOW "\"Resource\":[]}"),
        POLICY(ALLOW RESOURCE ",\"Condition\":{\"Bool\":{\"aws:SecureTransport\":\"true\"}}}"),
        POLICY(ALLOW RESOURCE
               ",\"Condition\":{\"IpAddress\":{\"aws:SourceIp\":[\"15.177.2.0/33\"]}}}"),
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct aws_refusal refusal = {0};
        json_t *policy = NULL;
        assert_false(bucket_policy_parse(rows[i], strlen(rows[i]), BUCKET, &policy, &refusal));
        assert_string_equal(refusal.code, "MalformedPolicy");
    }
}

TEST(test_names_of_buckets, setup, teardown) {
    struct aws_refusal refusal;
    assert_false(object_store_add(*state, BUCKET, "us-west-2", &refusal));
    assert_int_equal(refusal.status, 409);
    assert_false(object_store_add(*state, "Upper", "us-west-2", &refusal));
    assert_false(object_store_add(*state, "ab", "us-west-2", &refusal));
    assert_false(object_store_add(*state, "-ab", "us-west-2", &refusal));
    assert_int_equal(refusal.status, 400);
}
