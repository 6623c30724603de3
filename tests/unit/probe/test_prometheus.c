/* What the answers of Prometheus say of a region. */
#include <math.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "prometheus.h"

#define ANSWER(type, result)                                                                       \
    "{\"status\":\"success\",\"data\":{\"resultType\":\"" type "\",\"result\":[" result "]}}"
#define SERIES(value) "{\"metric\":{},\"value\":[1795403261.2,\"" value "\"]}"
#define VECTOR(series) ANSWER("vector", series)

TEST(test_answers) {
    static const struct probe_query query = {"q", .above = 0.2, .below = 0};
    static const struct {
        const char *body;
        enum probe_result_code code;
    } rows[] = {
        {VECTOR(SERIES("0")), PROBE_OK},
        {VECTOR(SERIES("0.2")), PROBE_OK},
        {VECTOR(SERIES("2.1e-1")), PROBE_THRESHOLD},
        {VECTOR(SERIES("-1")), PROBE_THRESHOLD},
        {VECTOR(SERIES("+Inf")), PROBE_THRESHOLD},
        {VECTOR(SERIES("0") "," SERIES("1") "," SERIES("0")), PROBE_THRESHOLD},
        {VECTOR(SERIES("0") "," SERIES("NaN")), PROBE_OK},
        {VECTOR(SERIES("NaN")), PROBE_NO_DATA},
        {VECTOR(""), PROBE_NO_DATA},
        {ANSWER("scalar", "1795403261.2,\"1\""), PROBE_THRESHOLD},
        {ANSWER("matrix", ""), PROBE_BAD_QUERY},
        {VECTOR("{\"histogram\":[1,{}]}"), PROBE_BAD_QUERY},
        {VECTOR(SERIES("1") "," SERIES("1x")), PROBE_BAD_ANSWER},
        {VECTOR(SERIES("")), PROBE_BAD_ANSWER},
        {VECTOR("1"), PROBE_BAD_ANSWER},
        {"{\"status\":\"error\"}", PROBE_BAD_ANSWER},
        {"<html>Sign in</html>", PROBE_BAD_ANSWER},
        {"", PROBE_BAD_ANSWER},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        enum probe_result_code code = prometheus_judge(&query, rows[i].body, strlen(rows[i].body));
        if (code != rows[i].code) {
            fail_msg("%s: %s", rows[i].body, probe_result_text(code));
        }
    }
}

TEST(test_a_missing_bound_fails_nothing) {
    static const struct probe_query query = {"q", .above = INFINITY, .below = 1};
    static const char body[] = VECTOR(SERIES("+Inf"));
    assert_int_equal(prometheus_judge(&query, body, strlen(body)), PROBE_OK);
}

TEST(test_only_a_value_counts_against_the_region) {
    for (int code = 0; code < PROBE_RESULT_COUNT; code++) {
        enum probe_result_code counted = prometheus_code((enum probe_result_code)code, 503);
        assert_int_equal(probe_result_kind(counted) == PROBE_KIND_FAIL, code == PROBE_THRESHOLD);
        assert_int_equal(counted == PROBE_OK, code == PROBE_OK);
    }
    assert_int_equal(prometheus_code(PROBE_STATUS, 400), PROBE_BAD_QUERY);
    assert_int_equal(prometheus_code(PROBE_STATUS, 401), PROBE_AUTH);
    assert_int_equal(prometheus_code(PROBE_STATUS, 404), PROBE_BAD_ANSWER);
    assert_int_equal(prometheus_code(PROBE_STATUS, 503), PROBE_NO_ANSWER);
}
