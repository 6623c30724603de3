/* Valid texts that don't mean what they seem to mean, and their look-alikes that do. */
#include "spec_scene.h"

#define STEP(text) "    runbooks:\n      r:\n        - " text "\n"
#define LINE "\n            "
#define MESSAGE(text) "    notify:\n      initial: " text "\n"
#define CHECK(text) "        match: '\"ok\":true'\n", "        " text "\n"
#define QUERY(text)                                                                                \
    "    dns:\n",                                                                                  \
        "      p: {url: 'http://p', prometheus: {above: 1, query: '" text "'}}\n    dns:\n"

struct doubt {
    const char *from, *to;
    const char *words; /* of the one warning; NULL: there is none */
};

static void check(const struct doubt *doubts, size_t count) {
    unsigned wrong = 0;
    for (size_t i = 0; i < count; i++) {
        const struct doubt *doubt = &doubts[i];
        if (parse_changed(doubt->from, doubt->to) != ERROR_OK ||
            findings.count != (doubt->words != NULL) ||
            (doubt->words != NULL && strstr(findings.items[0].message, doubt->words) == NULL)) {
            print_message("%swanted: %s\n", doubt->to,
                          doubt->words == NULL ? "nothing" : doubt->words);
            print_findings();
            wrong++;
        }
    }
    assert_int_equal(wrong, 0);
}

TEST(no_shell_reads_a_program) {
    static const struct doubt doubts[] = {
        {"", STEP("run: a.sh && b.sh"), "gets && as plain text; write a step for each program"},
        {"", STEP("run: a.sh || true"), "use `on_failure`"},
        {"", STEP("run: a.sh; b.sh"), "gets ; as"},
        {"", STEP("run: dump.sh | gzip"), "put the pipe into a script"},
        {"", STEP("run: dump.sh >out"), "gets > as"},
        {"", STEP("run: dump.sh 2>&1"), "gets > as"},
        {"", STEP("run: load.sh < in"), "gets < as"},
        {"", STEP("run: a.sh &"), "gets & as"},
        {"", STEP("run: a.sh \"$(date)\""), "gets $( as"},
        {"", STEP("run: a.sh `date`"), "gets ` as"},
        {"", STEP("run: a.sh backups/*.gz"), "gets * as"},
        {"", STEP("run: a.sh ~/backups"), "write the whole path"},
        {"", STEP("run: 'a.sh # nightly'"), "move the comment"},
        {"", STEP("run: DRY_RUN=1 a.sh"), "'DRY_RUN=...' is taken for the program's name"},
        {"",
         STEP("run: a.sh \xe2\x80\x9c"
              "a b\xe2\x80\x9d"),
         "is plain text here; type \" or '"},
        {"",
         STEP("run: a.sh \xe2\x80\x93"
              "force"),
         "type the one on the keyboard"},
        {"", STEP("run: a.sh\xc2\xa0now"), "type a plain blank"},
        {"", STEP("run: a.sh 'x && y' \"a|b\" \\; '$(date)' --to=1 a#b x~/y"), NULL},
        {"", STEP("run: a.sh https://example.org/?a=1&b=2"), NULL},
    };
    check(doubts, ARRAY_LENGTH(doubts));
}

TEST(lines_are_one_command) {
    static const struct doubt doubts[] = {
        {"", STEP("run: |" LINE "stop" LINE "restore latest"), "'restore' is an argument"},
        {"", STEP("run: >" LINE "stop.sh" LINE "restore.sh latest"), "'restore.sh' is an argument"},
        {"", STEP("run: kubectl stop" LINE "kubectl start"), "'kubectl' is an argument"},
        {"", STEP("run: |" LINE "a.sh \\" LINE "--all"), "a backslash at the end of a line"},
        {"", STEP("run: a.sh \\" LINE "--all"), "a backslash at the end of a line"},
        {"", STEP("run: |" LINE "a.sh" LINE "--all"), NULL},
        {"", STEP("run: >" LINE "a.sh --from" LINE "production"), NULL},
        {"", STEP("run: |" LINE "a.sh"), NULL},
    };
    check(doubts, ARRAY_LENGTH(doubts));
}

TEST(text_is_cut_at_a_comment) {
    static const struct doubt doubts[] = {
        {"", STEP("approve: Restore backup #12 now?"), "ends before '#12 now?'"},
        {"", STEP("approve: Restore backup # 12 now?"), "ends before '# 12 now?'"},
        {"", STEP("notify: Caf\xc3\xa9 is down, join #incidents"), "ends before '#incidents'"},
        {"", STEP("run: tell.sh #ops"), "ends before '#ops'"},
        {"", MESSAGE("See ticket #7"), "ends before '#7'"},
        {CHECK("match: build #1"), "ends before '#1'"},
        {"", STEP("approve: \"Restore backup #12?\" #ask"), NULL},
        {"", STEP("approve: Go on? # the lead decides"), NULL},
        {"", STEP("approve: Go on?  # 2 people"), NULL},
        {"", STEP("approve: Go on? #"), NULL},
        {"", STEP("wait: 10m #long"), NULL},
    };
    check(doubts, ARRAY_LENGTH(doubts));
}

TEST(variables_of_other_tools_stay) {
    static const struct doubt doubts[] = {
        {"/api/health", "/${service}",
         "url: ${service} isn't replaced, and stays as it is; write $service"},
        {"/api/health", "/{region}", "write $region"},
        {"/api/health", "/${var.path}", "render the template first"},
        {"", "    capacity: {web: {autoscaling: {group: 'web-${REGION}'}}}\n", "write $region"},
        {"", MESSAGE("We are back at {{ .eta }}"), "write $eta"},
        {"", MESSAGE("Issues with [service]"), "write $service"},
        {"", STEP("run: restore.sh ${region}"), "read NOCTUA_FROM"},
        {"", "    runbooks: {r: {inputs: {day: {pattern: a}}, steps: [run: 'a.sh $day ${day}']}}\n",
         "write $day"},
        {"", STEP("approve: Leave <region>?"), "write the value itself"},
        {"", "notify: {a: {webhook: 'https://example.org/${TOKEN}'}}\n", "${TOKEN} isn't replaced"},
        {QUERY("up{a=\"$region\", b=\"${service}\"}"), "write $service"},
        {QUERY("up{a=\"$region\", b=\xe2\x80\x9cx\xe2\x80\x9d}"), "type \" or '"},
        {QUERY("label_replace(up{a=\"$region\"}, \"a\", \"${name}\", \"b\", \"c\")"), NULL},
        {CHECK("match: '<service>'"), NULL},
        {"", MESSAGE("Down [again], 5% of $service, {sorry}"), NULL},
    };
    check(doubts, ARRAY_LENGTH(doubts));
}

TEST(a_word_is_no_message) {
    static const struct doubt doubts[] = {
        {"", STEP("notify: Resolution"), "write `notify: resolution`"},
        {"", STEP("notify: resolved"), "write `notify: resolution`"},
        {"", STEP("notify: inital"), "write `notify: initial`"},
        {"", STEP("notify: PROGRESS."), "write `notify: progress`"},
        {"", STEP("notify: \xef\xbc\xa9\xef\xbd\x8eitial"), "write `notify: initial`"},
        {"", STEP("notify: stopped"), "sends just the word 'stopped'"},
        {"", STEP("notify: ops") "notify: {ops: {slack: file:s}}\n", "to all receivers"},
        {"", MESSAGE("Because of $reason") "notify: {a: {statuspage: file:s, page: p}}\n",
         "write $cause"},
        {"", MESSAGE("Because of $reason") "notify: {a: {slack: file:s}}\n", NULL},
        {"", STEP("notify: initial"), "add the step `notify: resolution`"},
        {"", STEP("notify: initial") "      end: [notify: resolution]\n", NULL},
        {"", STEP("notify: resolution"), NULL},
        {"", STEP("notify: Done."), NULL},
        {"", STEP("notify: Progress is slow \xe2\x80\x93 sorry"), NULL},
    };
    check(doubts, ARRAY_LENGTH(doubts));
}

#define INPUT(keys, step)                                                                          \
    "    runbooks:\n      r:\n        inputs: {file: {" keys "}}\n        steps:\n"                \
    "          - approve: Restore $file?\n" step
#define PATTERN(text) INPUT("pattern: '" text "'", "")
#define AT(keys) "    runbooks:\n      r: {" keys ", steps: [{run: a.sh}]}\n"

TEST(patterns_of_other_dialects) {
    static const struct doubt doubts[] = {
        {"", PATTERN("[\\w.-]+"), "a backslash between brackets"},
        {"", PATTERN("[\\d_]+"), "a backslash between brackets"},
        {"", PATTERN("[^\\s]+"), "a backslash between brackets"},
        {"", PATTERN("[a-z\\-_]+"), "a backslash between brackets"},
        {"", PATTERN("[:digit:]+"), "a class needs two brackets"},
        {"", PATTERN("[A-z]+"), "write A-Za-z"},
        {"", PATTERN("[prod|test]"), "(one|other)"},
        {"", PATTERN("[1-31]"), "a range of numbers"},
        {"", PATTERN("dump-*.gz"), "write .* for any text"},
        {"", PATTERN("/[0-9]+/"), "between slashes"},
        {"", PATTERN("[[:alnum:]._-]+\\.tar\\[1\\]"), NULL},
        {"", PATTERN("^(prod|test)-[0-9a-f]{8}[_-]*[\\\\/][0-46-9].*$"), NULL},
    };
    check(doubts, ARRAY_LENGTH(doubts));
}

TEST(texts_that_are_taken_letter_by_letter) {
    static const struct doubt doubts[] = {
        {"", INPUT("pattern: a", "          - {http: 'http://a/', match: $file}\n"),
         "match: $file isn't replaced here"},
        {"", INPUT("pattern: a", "          - {http: 'http://a/', match: 'of ${file}'}\n"),
         "only `run` and `approve` take inputs"},
        {"", INPUT("pattern: '.+', default: $region", ""), "default: $region isn't replaced"},
        {"", INPUT("pattern: '.+', default: 'env:FILE'", ""), "no secret is read here"},
        {"", STEP("{run: a.sh, on: none}"), "none doesn't turn this key off"},
        {CHECK("match: in $region"), "match: $region isn't replaced here"},
        {CHECK("match: ok|healthy"), "not a regular expression"},
        {CHECK("match: ^OK$"), "not a regular expression"},
        {CHECK("match: 'status.*UP'"), "not a regular expression"},
        {CHECK("match: none"), "none doesn't turn this key off"},
        {CHECK("json: {free: '>0'}"), "free must be exactly '>0'"},
        {CHECK("json: {db: {status: UP|OK}}"), "status must be exactly"},
        {CHECK("headers: {X-Key: 'Token env:KEY'}"), "no secret is read here"},
        {CHECK("match: 'none'"), NULL},
        {CHECK("match: '\"$ref\": 5 $'"), NULL},
        {CHECK("match: Shop | Home"), NULL},
        {CHECK("json: {match: none, on: none, tag: <b>}"), NULL},
        {CHECK("headers: {match: none, X-Key: 'env:KEY', Accept: '*/*'}"), NULL},
        {"", STEP("{http: 'http://a/', expect: [200, 299]}"), "write 200-299"},
        {"", STEP("{http: 'http://a/', expect: [200, 204]}"), NULL},
        {"", AT("at: '03:00', time_zone: Etc/GMT+5"), "means UTC-5"},
        {"", AT("at: '03:00', time_zone: Europe/Berlin"), NULL},
    };
    check(doubts, ARRAY_LENGTH(doubts));
}

TEST(what_a_tool_for_yaml_1_1_has_changed) {
    assert_int_equal(parse_changed("", STEP("{run: a.sh, true: n2}")), ERROR_INVALID);
    assert_non_null(strstr(findings.items[0].message, "has made it of the key `on`"));
    assert_int_equal(parse_changed("", AT("at: 750")), ERROR_INVALID);
    assert_non_null(strstr(findings.items[0].message, "that number of 12:30"));
}
