/* The limits of an account: what is saved up, how it comes back, and what is written on the command
 * line. */

#include "test.h"
#include "aws_api.h"
#include "throttle.h"

TEST(test_burst_and_rate) {
    struct throttle_bucket bucket = {0};
    const struct throttle_limit limit = {.per_second = 10, .burst = 50};
    for (int i = 0; i < 50; i++) {
        assert_true(throttle_take(&bucket, &limit, 1, 7000));
    }
    assert_false(throttle_take(&bucket, &limit, 1, 7000));
    assert_false(throttle_take(&bucket, &limit, 1, 7099));
    assert_true(throttle_take(&bucket, &limit, 1, 7100));
    assert_false(throttle_take(&bucket, &limit, 4, 7400)); /* all of a batch, or nothing */
    assert_true(throttle_take(&bucket, &limit, 3, 7400));
    assert_true(throttle_take(&bucket, &limit, 50, 60000)); /* no more than full */
    assert_false(throttle_take(&bucket, &limit, 1, 60000));
}

TEST(test_no_limit) {
    struct throttle_bucket bucket = {0};
    const struct throttle_limit none = {0};
    for (int i = 0; i < 1000; i++) {
        assert_true(throttle_take(&bucket, &none, 1000, 1));
    }
}

TEST(test_parse) {
    struct throttle_limit limit;
    assert_true(throttle_parse("10:50", &limit));
    assert_int_equal(limit.per_second, 10);
    assert_int_equal(limit.burst, 50);
    assert_true(throttle_parse("5", &limit));
    assert_int_equal(limit.burst, 5);
    assert_true(throttle_parse("none", &limit));
    assert_int_equal(limit.per_second, 0);
    assert_false(throttle_parse("", &limit));
    assert_false(throttle_parse("0", &limit));
    assert_false(throttle_parse("10:", &limit));
    assert_false(throttle_parse("11111111111111111111", &limit));
}

static uint64_t stopped_ms(void *context) {
    (void)context;
    return 7000;
}

TEST(test_each_api_has_its_default_quota) {
    static const struct {
        enum aws_action action;
        enum fault_operation operation;
        unsigned burst;
        const char *code;
    } rows[] = {
        {AWS_GET_HEALTH_STATUS, 0, 4, "Throttling"},
        {AWS_GET_ZONE, 0, 45, "Throttling"}, /* what the row above has left of 50 */
        {AWS_STS, 0, 600, "Throttling"},
        {AWS_DESCRIBE_CLUSTER, 0, 40, "TooManyRequestsException"},
        {AWS_S3, FAULT_OPERATION_PUTOBJECT, 3500, "SlowDown"},
        {AWS_S3, FAULT_OPERATION_GETOBJECT, 5500, "SlowDown"},
    };
    static struct options options;
    static struct world world = {.options = &options, .clock = {stopped_ms, stopped_ms, NULL}};
    static struct aws_request request;
    options_parse(2, (char *[]){(char[]){"world"}, (char[]){"--directory=unused"}, NULL}, &options);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct aws_refusal refusal;
        request.action = rows[i].action;
        request.operation = rows[i].operation;
        for (unsigned n = 0; n < rows[i].burst; n++) {
            assert_false(throttle_refuses(&world, &request, &refusal));
        }
        assert_true(throttle_refuses(&world, &request, &refusal));
        assert_string_equal(refusal.code, rows[i].code);
    }
}
