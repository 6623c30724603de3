/* The answers of Prometheus and CloudWatch; the first byte chooses which, and CloudWatch's status.
 * Nothing but a value beyond a bound, or the word ALARM in a good reply, counts against a region.
 * Prometheus' input is also read as the answer to an ordinary check, as that check's `json`, and as
 * a query. */
#include <assert.h>
#include <math.h>
#include <stdio.h>

#include "aws/cloudwatch.h"
#include "config/query_window.h"
#include "doubt.h"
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

static const char *give_header(void *context, const char *name) {
    return name[0] == 'L' ? context : ""; /* only Location has a syntax that we parse */
}

/* The input up to its first NUL is also the query, the fields of `json` and the header. */
static void read_as_check(const char *body, size_t size_bytes) {
    static struct check_source source = {.above = "1"};
    static struct probe_target target = {
        .url = "http://a/b", .expect = {{200, 302}}, .expect_count = 1};
    struct doubt_memory memory = {0};
    (void)snprintf(source.query, sizeof source.query, "%.*s", (int)size_bytes, body);
    assert(query_window_ms(&source) <= TIME_MAX_MS);
    struct probe_answer answer = {200, body, size_bytes, false, give_header, source.query};
    target.json[0] = '\0';
    doubt_answer(&memory, &target, &answer);
    assert(memory.last.kind != DOUBT_NOT_PASSING);
    (void)snprintf(target.json, sizeof target.json, "data.result.0.value.1\t0.3\n%.200s",
                   source.query);
    assert(answer_judge(&target, &answer) != PROBE_BODY);
    answer.status = 302;
    doubt_answer(&memory, &target, &answer);
}

static void read_cloudwatch(long status, const char *body, size_t size_bytes) {
    static const struct cloudwatch_question question = {.names = {"a", "b"}, .name_count = 2};
    static struct cloudwatch_page page;
    cloudwatch_read(status, body, size_bytes, &question, &page);
    enum cloudwatch_answer answer = page.alarms[0].answer;
    assert(page.alarms[0].doubts.kinds >> SOURCE_DOUBT_COUNT == 0);
    assert(page.answer == CLOUDWATCH_OK || (answer == page.answer && page.token[0] == '\0'));
    assert(answer < CLOUDWATCH_ANSWER_COUNT);
    assert(status == 200 || (answer != CLOUDWATCH_OK && answer != CLOUDWATCH_ALARM));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const long statuses[] = {200, 403, 503};
    uint8_t mode = fuzz_take(&data, &size) % 4;
    if (mode == 0) {
        read_prometheus((const char *)data, size);
        read_as_check(size == 0 ? "" : (const char *)data, size);
    } else {
        read_cloudwatch(statuses[mode - 1], (const char *)data, size);
    }
    return 0;
}
