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
