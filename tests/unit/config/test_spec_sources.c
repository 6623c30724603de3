/* `prometheus` and `cloudwatch` of a check: what is kept of them, and what is refused. */
#include "config/query_window.h"
#include "config/sources.h"
#include "spec_scene.h"

#define PROMETHEUS(section) "{url: 'http://p:9090', prometheus: " section "}"
#define ARN "arn:aws:cloudwatch:eu-west-1:111122223333:alarm:"

/* The check becomes the service's first. */
static const struct spec_check *parse_check(const char *check, enum error_code code) {
    char lines[2 * QUERY_SIZE];
    (void)snprintf(lines, sizeof lines, "    checks:\n      source: %s\n", check);
    if (parse_changed("    checks:\n", lines) != code) {
        print_findings();
        fail_msg("%s", check);
    }
    return &spec->services[0].checks[0];
}

static void expect_finding(const char *words) {
    struct buffer told = {0};
    findings_format(&findings, &told);
    if (findings.count != 1 || strstr(told.data, words) == NULL) {
        print_findings();
        fail_msg("wanted: %s", words);
    }
    buffer_finish(&told);
}

TEST(a_query_is_made_for_each_region) {
    char query[QUERY_SIZE];
    const struct spec_check *check = parse_check(
        PROMETHEUS("{query: 'e{s=\"$service\",r=\"$region\",c=~\"5..$\"}', above: 0.2}"), ERROR_OK);
    assert_int_equal(findings.count, 0);
    assert_true(spec_check_is_source(check) && source_expand_query(&check->source, "west", query));
    assert_string_equal(query, "e{s=\"nocturnal\",r=\"west\",c=~\"5..$\"}");
    assert_string_equal(check->source.above, "0.2");
    assert_int_equal(check->interval_ms, 4000);
    check = parse_check("{url: 'http://$region', prometheus: {query: \"a\\n/ b\", below: -1e3}, "
                        "interval: 3s}",
                        ERROR_OK);
    assert_string_equal(check->source.query, "a\n/ b");
    assert_int_equal(check->interval_ms, 3000);
}

TEST(an_alarm_is_named_or_has_an_arn) {
    struct source_alarm alarm;
    const struct spec_check *check = parse_check(
        "{cloudwatch: {alarm: {us-east-1: $service 5xx, us-west-2: '" ARN "a:$region'}}}",
        ERROR_OK);
    assert_int_equal(findings.count, 0);
    assert_true(source_parse_alarm(check->url[0], "us-east-1", &alarm));
    assert_string_equal(alarm.region, "us-east-1");
    assert_string_equal(alarm.name, "nocturnal 5xx");
    assert_true(source_parse_alarm(check->url[1], "us-west-2", &alarm));
    assert_string_equal(alarm.region, "eu-west-1");
    assert_string_equal(alarm.name, "a:us-west-2");
    assert_string_equal(check->url[2], "");
}

TEST(one_answer_for_all_regions_is_a_warning) {
    (void)parse_check(PROMETHEUS("{query: up, below: 1}"), ERROR_OK);
    expect_finding("the same for every region");
    (void)parse_check("{cloudwatch: {alarm: '" ARN "a'}}", ERROR_OK);
    expect_finding("the same for every region");
}

TEST(the_window_of_a_query) {
    static const struct {
        const char *query;
        uint64_t window_s;
    } rows[] = {
        {"job:errors:rate5m", 0},
        {"rate(e[5m])", 300},
        {"sum by (a) (rate(e[ 1h30m ])) / sum(rate(all[1m]))", 5400},
        {"rate(e[1m]) / rate(all[1w1d2000ms])", 8 * 86400 + 2},
        {"increase(e[90])", 90},
        {"rate(e[20s] offset 1h)", 20},
        {"max_over_time(rate(e[1m])[5m:10s])", 360},
        {"avg_over_time(sum(rate(e[1m])) by (a) [2m:])", 180},
        {"rate(e{code=~\"[45]..\",a='\\'[9m]',b=`\\`,c=\")\\\"[9m]\"}[10s])", 10},
        {"rate(e[10s]) # it's not [5m]\n + rate(f[20s])", 20},
        {"e{a=\"#\"} + rate(e[1m])", 60},
        {"irate (e[5m]) + last_over_time(e[1h]) + absent_over_time(e[5m])", 0},
        {"min_over_time(e[5m])", 0},
        {"min_over_time(rate(e[3m])[1m:])", 120},
        {"1 - min_over_time(up[5m])", 300},
        {"rate(e[99999999999999999999999y])", TIME_MAX_MS / 1000},
        {"rate(e{a=\"\\", 0},
        {"rate(e[", 0},
    };
    struct check_source source = {.above = "1"};
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        (void)TEXT_COPY(source.query, rows[i].query);
        if (query_window_ms(&source) / 1000 != rows[i].window_s) {
            fail_msg("%s: %llu ms", source.query, (unsigned long long)query_window_ms(&source));
        }
    }
    source = (struct check_source){"max_over_time(up[5m]) + min_over_time(up[1m])", .below = "1"};
    assert_int_equal(query_window_ms(&source), 60000);
}

#define WINDOW(range, more)                                                                        \
    "{url: 'http://$region', prometheus: {query: 'rate(e[" range "])', above: 1}" more "}"

TEST(a_window_that_outlasts_confirm_is_a_warning) {
    (void)parse_check(WINDOW("1m", ""), ERROR_OK);
    expect_finding("its window of 1m outlasts `confirm` (30s)");
    expect_finding("`confirm: 90s` in `policy`, which delays every failover");
    (void)parse_check(WINDOW("1h", ""), ERROR_OK); /* `confirm` can't be that long */
    expect_finding("shorten the window, or write `critical: false`");
    assert_null(strstr(findings.items[0].message, "policy"));
    (void)parse_check(WINDOW("30s", ""), ERROR_OK);
    assert_int_equal(findings.count, 0);
    (void)parse_check(WINDOW("5m", ", critical: false"), ERROR_OK);
    assert_int_equal(findings.count, 0);
}

TEST(mistakes_are_told) {
    static const char *const rows[][2] = {
        {PROMETHEUS("{query: a$region}"), "say which values fail"},
        {PROMETHEUS("{query: a$region, above: 20%}"), "a share of 20% is 0.2"},
        {PROMETHEUS("{query: a$region, above: 1e999}"), "a number"},
        {PROMETHEUS("{query: a$region, above: 1, below: 2}"), "every value would fail"},
        {"{url: 'http://$region', prometheus: {above: 1}}", "needs 'query'"},
        {"{url: 'http://$region', prometheus: {query: $regoin, above: 1}}", "isn't a variable"},
        {"{prometheus: {query: a, above: 1}}", "a check needs 'url'"},
        {"{url: 'http://$region/api/v1/query', prometheus: {query: a, above: 1}}", "Noctua adds"},
        {"{url: 'tcp://$region:1', prometheus: {query: a, above: 1}}", "address of Prometheus"},
        {"{url: 'http://$region', match: a, prometheus: {query: a, above: 1}}", "match: not in"},
        {"{url: 'http://$region', cloudwatch: {alarm: a}}", "url: not in a check with `cloudw"},
        {"{url: 'http://$region', json: {a: 1}, prometheus: {query: a, above: 1}}", "json: not in"},
        {"{json: {a: 1}, cloudwatch: {alarm: a}}", "json: not in"},
        {"{cloudwatch: {}}", "needs 'alarm'"},
        {"{cloudwatch: {alarm: {us-east-1: a}}}", "nothing for us-west-2"},
        {"{cloudwatch: {alarm: 'arn:aws:sns:us-east-1:1:a'}}", "not an alarm's ARN"},
        {"{cloudwatch: {alarm: 'arn:aws:cloudwatch:moon:1:alarm:a'}}", "not one of AWS"},
        {"{cloudwatch: {alarm: a, role: b}}", "not a role's ARN"},
        {"{cloudwatch: {alarm: a, external_id: xy}}", "only with `role`"},
    };
    char check[QUERY_SIZE + 128];
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        (void)parse_check(rows[i][0], ERROR_INVALID);
        expect_finding(rows[i][1]);
    }
    /* It fits as it is written, and not with a region's name. */
    (void)snprintf(check, sizeof check,
                   "{url: 'http://$region', prometheus: {query: a%0*d$region, above: 1}}",
                   QUERY_SIZE - 9, 0);
    (void)parse_check(check, ERROR_INVALID);
    expect_finding("over 1023 characters");
}

TEST(sources_alone_are_refused) {
    assert_int_equal(parse_changed("      api:\n        url",
                                   "      alarm: {cloudwatch: {alarm: a}}\n      api:\n   "
                                   "     critical: false\n        url"),
                     ERROR_INVALID);
    expect_finding("a dead region has no metrics");
}
