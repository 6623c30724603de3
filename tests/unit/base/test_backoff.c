/* The delays of exponential back-off: they double, and stop at their limit. */
#include "base/backoff.h"
#include "base_test.h"

TEST(test_delays_double_up_to_the_limit) {
    static const uint64_t expected_ms[] = {250, 500, 1000, 1500, 1500};
    uint64_t delay_ms = 0;
    for (uint32_t i = 0; i < ARRAY_LENGTH(expected_ms); i++) {
        delay_ms = backoff_next_ms(delay_ms, 250, 1500);
        assert_int_equal(delay_ms, expected_ms[i]);
        assert_int_equal(backoff_after_ms(i, 250, 1500), expected_ms[i]);
    }
}

TEST(test_extreme_values_keep_the_limit) {
    assert_int_equal(backoff_next_ms(0, 2000, 1500), 1500);
    assert_int_equal(backoff_next_ms(UINT64_MAX / 2 + 1, 1, UINT64_MAX), UINT64_MAX);
    assert_int_equal(backoff_after_ms(UINT32_MAX, 250, 8000), 8000);
}
