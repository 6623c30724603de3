/* The answers of Prometheus and CloudWatch; the first byte chooses which, and CloudWatch's status.
 * Nothing but a value beyond a bound, or the word ALARM in a good reply, counts against a region.
 */
#include <assert.h>
#include <math.h>

#include "aws/cloudwatch.h"
#include "fuzz.h"
#include "prometheus.h"

static void read_prometheus(const char *body, size_t size_bytes) {
    static const struct probe_query bounded = {"q", .above = 0.2, .below = 0};
    static const struct probe_query unbounded = {"q", .above = INFINITY, .below = -INFINITY};
    enum probe_result_code code = prometheus_judge(&bounded, body, size_bytes);
    assert(probe_result_kind(code) != PROBE_KIND_FAIL || code == PROBE_THRESHOLD);
    assert(prometheus_judge(&unbounded, body, size_bytes) ==
           (code == PROBE_THRESHOLD ? PROBE_OK : code));
}

static void read_cloudwatch(long status, const char *body, size_t size_bytes) {
    enum cloudwatch_answer answer = cloudwatch_read(status, body, size_bytes, "a");
    assert(answer < CLOUDWATCH_ANSWER_COUNT);
    assert(status == 200 || (answer != CLOUDWATCH_OK && answer != CLOUDWATCH_ALARM));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const long statuses[] = {200, 403, 503};
    uint8_t mode = fuzz_take(&data, &size) % 4;
    if (mode == 0) {
        read_prometheus((const char *)data, size);
    } else {
        read_cloudwatch(statuses[mode - 1], (const char *)data, size);
    }
    return 0;
}
