/* The limits of an account: what is saved up, how it comes back, and what is written on the command
 * line. */

#include "test.h"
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
    assert_false(throttle_parse("", &limit));
    assert_false(throttle_parse("0", &limit));
    assert_false(throttle_parse("10:", &limit));
    assert_false(throttle_parse("11111111111111111111", &limit));
}
