/* The key `try` of a capacity, and the step `try` of a runbook. */
#include "spec_scene.h"

static enum error_code parse_try(const char *capacity, const char *runbook) {
    char to[1024];
    (void)snprintf(to, sizeof to,
                   "    home: us-east-1\n    capacity: {app: {ecs: {cluster: a, service: b}, %s}}\n"
                   "    runbooks: {weekly: {%s}}\n",
                   capacity, runbook);
    return parse_changed("    home: us-east-1\n", to);
}

TEST(test_what_is_read) {
    assert_int_equal(parse_try("standby: 0", "at: tue 10:00, steps: [try: standby, run: smoke.sh]"),
                     ERROR_OK);
    assert_int_equal(spec->services[0].runbooks[0].steps[0].kind, RUN_TRY);
    assert_int_equal(spec->services[0].capacity[0].tried, TRIED_UNLESS_WORKERS);
    assert_int_equal(parse_try("standby: 0, try: true", "steps: [try: us-west-2]"), ERROR_OK);
    assert_int_equal(spec->services[0].capacity[0].tried, TRIED_ALWAYS);
    assert_int_equal(parse_try("try: false", "steps: [wait: 1s]"), ERROR_OK);
    assert_int_equal(spec->services[0].capacity[0].tried, TRIED_NEVER);
}

TEST(test_what_is_refused) {
    static const char *const rows[][3] = {
        {"try: weekly", "steps: [wait: 1s]", "true"},
        {"minimum: 2", "steps: [try: standby]", "write `standby`, or `try: false`"},
        {"try: false", "steps: [try: standby]", "no `capacity` that a try could raise"},
        {"standby: 0", "steps: [try: true]", "write `try: standby`"},
        {"standby: 0", "steps: [try: mars]", "mars"},
        {"standby: 0", "steps: [wait: 1s, try: standby]", "first step"},
        {"standby: 0", "steps: [try: standby, restart: app]", "would act on the active region"},
        {"standby: 0", "after: [failover], steps: [try: standby]", "can't try a standby"},
        {"standby: 0", "steps: [try: standby, {run: a, on_failure: ask}]", "always stops the run"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        if (parse_try(rows[i][0], rows[i][1]) == ERROR_OK ||
            strstr(findings.items[0].message, rows[i][2]) == NULL) {
            print_findings();
            fail_msg("%s; %s", rows[i][0], rows[i][1]);
        }
    }
}
