/* What starts a runbook without a person: `at`, `time_zone`, `after`, `before_switch`. */
#include "config/schedule_text.h"
#include "config/time_zone.h"
#include "spec_scene.h"

#define STEPS "steps: [{run: x}]"
#define BEFORE "before_switch: a"

static enum error_code parse_runbook(const char *of_service, const char *keys) {
    char to[1024];
    (void)snprintf(to, sizeof to, "    home: us-east-1\n    %s\n    runbooks: {a: {%s}}\n",
                   of_service, keys);
    return parse_changed("    home: us-east-1\n", to);
}

TEST(test_what_is_read) {
    static const char *const rows[][3] = {
        {"", "at: 'last fri 10:00', " STEPS, "last fri 10:00"},
        {"", "at: Mon-Fri 03:00, " STEPS, "mon-fri 03:00"},
        {"", "at: 'mon,tue, wed,fri 03:00', " STEPS, "mon-wed,fri 03:00"},
        {"", "at: 'fri - mon, wed 03:00', " STEPS, "mon,wed,fri-sun 03:00"},
        {"", "at: 'day 31 03:00', time_zone: UTC, " STEPS, "day 31 03:00"},
        {"", "at: '2nd Tue of Jan, apr,jul,oct 10:00', time_zone: America/New_York, " STEPS,
         "2nd tue of jan,apr,jul,oct 10:00 America/New_York"},
        {"", "at: 'day 1 of dec 00:00', after: failover, " STEPS,
         "day 1 of dec 00:00, after failover"},
        {"", "after: [failover, switchover], " STEPS, "after failover, after switchover"},
        {BEFORE, "timeout: 15m, " STEPS, "before switch"},
    };
    const struct spec_runbook *runbook = &spec->services[0].runbooks[0];
    char text[SCHEDULE_TEXT_SIZE];
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        assert_int_equal(parse_runbook(rows[i][0], rows[i][1]), ERROR_OK);
        assert_string_equal(schedule_format_starts(runbook, text), rows[i][2]);
        assert_int_equal(runbook->steps[0].on_failure, FAILURE_STOP);
    }
    assert_int_equal(runbook->timeout_ms, 900000);
    assert_int_equal(parse_runbook(BEFORE, "steps: [{run: x, timeout: 20m}]"), ERROR_OK);
    assert_non_null(strstr(findings.items[0].message, "a move waits only 10m"));
}

TEST(test_what_is_refused) {
    static const char *const rows[][3] = {
        {"", "at: 'day 32 03:00', " STEPS, "is no time"},
        {"", "at: 'mon- 03:00', " STEPS, "is no time"},
        {"", "at: 'mon, 03:00', " STEPS, "is no time"},
        {"", "at: 'mon-wed-fri 03:00', " STEPS, "is no time"},
        {"", "at: '2nd mon-fri 03:00', " STEPS, "is no time"},
        {"", "at: mon-fri, " STEPS, "is no time"},
        {"", "at: 'day 03:00', " STEPS, "is no time"},
        {"", "at: 'last 03:00', " STEPS, "is no time"},
        {"", "at: 'sun of jan 03:00', " STEPS, "is no time"},
        {"", "at: 'day 1 of jan, 03:00', " STEPS, "is no time"},
        {"", "every: 1h, time_zone: UTC, " STEPS, "time_zone needs `at`"},
        {"", "at: '03:00', time_zone: America/Gotham, " STEPS, "is not in /usr/share/zoneinfo"},
        {"", "at: '03:00', time_zone: Etc/../UTC, " STEPS, "is no name of a time zone"},
        {"", "at: '03:00', time_zone: localtime, " STEPS, "is no name of a time zone"},
        {"", "after: repair, " STEPS, "write failover, switchover or"},
        {"", "after: [], " STEPS, "write failover, switchover or"},
        {"", "after: failover, steps: [{switchover: us-east-1}]", "can't start a move"},
        {"", "timeout: 1m, " STEPS, "only the runbook of `before_switch`"},
        {"before_switch: b", STEPS, "is not among the `runbooks`"},
        {BEFORE, "timeout: 2d, " STEPS, "timeout:"},
        {BEFORE, "steps: [{approve: Now}]", "asks nobody"},
        {BEFORE, "steps: [{failover: us-east-1}]", "can't start a move"},
        {BEFORE, "steps: [{run: x, on_failure: ask}]", "write stop or continue"},
        {BEFORE, "moves: hold, expect: 1m, " STEPS, "is part of a move"},
        {BEFORE, "inputs: {b: {pattern: a}}, steps: [{run: x $b}]", "needs a `default`"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        if (parse_runbook(rows[i][0], rows[i][1]) == ERROR_OK ||
            strstr(findings.items[0].message, rows[i][2]) == NULL) {
            print_findings();
            fail_msg("%s", rows[i][1]);
        }
    }
}

TEST(test_rules_of_time_zones) {
    static const char *const wrong[] = {"",
                                        "EST",
                                        "EST5EDT",
                                        "<+01-1",
                                        "A24",
                                        "A1:60",
                                        "A0:0:30",
                                        "A0B,0/0,J365/25",
                                        "A0B,M0.1.0,M1.1.0",
                                        "A0B,M1.0.0,M2.1.0",
                                        "A0B,M1.1.0,M2.1.0/168"};
    struct spec_time_zone zone = {.name = "a"};
    assert_true(time_zone_parse_rule("<-02>2<-01>,M3.5.0/-1,M10.4.6", &zone));
    const struct spec_time_zone nuuk = {.name = "a",
                                        .standard_minutes = ZONE_MINUTES_ZERO - 120,
                                        .summer_minutes = ZONE_MINUTES_ZERO - 60,
                                        .to_summer = {3, 5, 0, ZONE_MINUTES_ZERO - 60},
                                        .to_standard = {10, 4, 6, ZONE_MINUTES_ZERO + 120}};
    assert_memory_equal(&zone, &nuuk, sizeof zone);
    assert_true(time_zone_parse_rule("<+1030>-10:30<+11>-11,M10.1.0,M4.1.0", &zone));
    assert_int_equal(zone.standard_minutes, ZONE_MINUTES_ZERO + 630);
    assert_int_equal(zone.summer_minutes, ZONE_MINUTES_ZERO + 660);
    for (size_t i = 0; i < ARRAY_LENGTH(wrong); i++) {
        zone = (struct spec_time_zone){.name = "a"};
        if (time_zone_parse_rule(wrong[i], &zone)) {
            fail_msg("%s", wrong[i]);
        }
    }
}
