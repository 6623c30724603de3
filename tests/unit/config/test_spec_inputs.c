/* A runbook's `inputs`, `on` and `by`. */
#include "config/input_pattern.h"
#include "spec_scene.h"

#define INPUT "inputs: {backup: {pattern: '[0-9]+'}}, "

static enum error_code parse_runbook(const char *keys) {
    char to[1024];
    (void)snprintf(to, sizeof to, "    home: us-east-1\n    runbooks: {restore: {%s}}\n", keys);
    return parse_changed("    home: us-east-1\n", to);
}

TEST(test_what_is_read) {
    assert_int_equal(
        parse_runbook("every: 1h, inputs: {to_day: {pattern: '[0-9]+', default: 007}}, steps: "
                      "[{approve: 'Take $to_day?', by: another}, {run: x $to_day, on: n2}]"),
        ERROR_OK);
    const struct spec_runbook *runbook = &spec->services[0].runbooks[0];
    assert_string_equal(runbook->inputs[0].name, "to_day");
    assert_string_equal(runbook->inputs[0].standard, "007");
    assert_int_equal(runbook->steps[0].by, APPROVER_ANOTHER);
    assert_string_equal(runbook->steps[1].on, "n2");
}

TEST(test_what_is_refused) {
    static const char *const rows[][2] = {
        {"steps: [{run: x $backup}]", "$backup is none of the runbook's `inputs`"},
        {INPUT "steps: [{run: x $backups}]", "$backups is none of"},
        {INPUT "steps: [{run: x}]", "no step uses this input"},
        {INPUT "steps: [{run: $backup}]", "not the program's name"},
        {INPUT "steps: [{http: 'http://a/$backup'}]", "variables don't work here"},
        {INPUT "every: 1h, steps: [{run: x $backup}]", "needs a `default`"},
        {"inputs: {backup: '[0-9]'}, steps: [{run: x}]", "an input needs a pattern"},
        {"inputs: {backup: {default: a}}, steps: [{run: x}]", "pattern"},
        {"inputs: {b-2: {pattern: a}}, steps: [{run: x}]", "is not an input's name"},
        {"inputs: {b: {pattern: a, default: c}}, steps: [{run: x $b}]", "default doesn't match"},
        {"inputs: {b: {pattern: '\\d'}}, steps: [{run: x $b}]", "write [0-9] for \\d"},
        {"steps: [{wait: 1s, on: n1}]", "on says nothing of a step that is wait"},
        {"steps: [{run: x, by: another}]", "by says nothing of a step that is run"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        if (parse_runbook(rows[i][0]) == ERROR_OK ||
            strstr(findings.items[0].message, rows[i][1]) == NULL) {
            print_findings();
            fail_msg("%s", rows[i][0]);
        }
    }
}

TEST(test_the_whole_value_matches) {
    static const char *const rows[][3] = {
        {"[0-9]{8}_[0-9]{6}", "20261123_040000", "20261123_040000 --drop"},
        {"^[a-z]+$", "abc", "1abc"},
        {"a|ab|latest", "ab", "abx"},
        {"[]{[:digit:](]+(\\.gz)?", "]{1(.gz", "1xgz"},
        {"[^/]+\\$", "a$", "a"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        assert_true(input_pattern_matches(rows[i][0], rows[i][1]));
        assert_false(input_pattern_matches(rows[i][0], rows[i][2]));
    }
}

TEST(test_costly_and_broken_patterns) {
    static const char *const patterns[] = {
        "(a{99}){99}",
        "a{99}{99}",
        "((a+)+)+",
        "a{200}b{1,200}",
        "a{99999999999999999999999}",
        "(a)\\1",
        "a^b",
        "[a",
        "[[:alpha",
        "[",
        "a{",
        "a{1",
        "(a",
        "a)",
        "a\\",
        "[z-a]",
    };
    for (size_t i = 0; i < ARRAY_LENGTH(patterns); i++) {
        if (input_pattern_mistake(patterns[i]) == NULL) {
            fail_msg("%s", patterns[i]);
        }
    }
}
