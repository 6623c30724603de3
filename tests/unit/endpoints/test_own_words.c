/* What the HTTP port shows of a message, and that no reading or stored text gets past that rule. */
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "explain/open_facts.h"
#include "explain/own_words.h"
#include "explain/page.h"
#include "shown.h"

#define MARK "hunter2"
#define FOREIGN "a new message about " MARK

TEST(test_messages_keep_own_words_and_the_code, SHOWN) {
    static const char *const rows[][2] = {
        {"", ""},
        {"4 of 12 ready", "4 of 12 ready"},
        {"us-east-1 may hold its lease for another 1m30s", NULL},
        {"records still point to us-east-1 (nocturnal.com A and others)", NULL},
        {"the fence or a record is no longer as it was read (NXRRSET)", NULL},
        {FOREIGN, "[see C]"},
        {"Route 53: AccessDenied: User " MARK " is not authorized",
         "Route 53: AccessDenied [see C]"},
        {"STS: Code.Of2030: Hunter: " MARK, "STS: Code.Of2030 [see C]"},
        /* None of these is a code. */
        {"STS: " MARK ": no", "STS [see C]"},
        {"STS: Key=" MARK ": no", "STS [see C]"},
        {"STS: Two words: no", "STS [see C]"},
        {"STS: A123456789012345678901234567890123456789012345678: no", "STS [see C]"},
        {"HTTP status 123456789012", "[see C]"},
        /* What follows the last own words is never read. */
        {"ended with status 3: Hunter: 4 of 12 ready", "ended with status 3 [see C]"},
        {"credential_process /bin/k: it ended with status 1: " MARK,
         "credential_process ...: it ended with status 1 [see C]"},
        /* Version 0.4.0 has stored the program's arguments. */
        {"credential_process k --pin " MARK ": it ended with status 1",
         "credential_process [see C]"},
        {"EKS in us-west-2: HTTP status 403: User: " MARK,
         "EKS in us-west-2: HTTP status 403 [see C]"},
        {"4 of 12 ready: FailedCreate: Pods: " MARK, "4 of 12 ready: FailedCreate [see C]"},
        {"6 asked for, 4 ready: AWS reports a quota: " MARK,
         "6 asked for, 4 ready: AWS reports a quota [see C]"},
        {"1 of 6 ready: the load balancer calls 1 of 6 running copies healthy: Target.Timeout",
         NULL},
        {"refused (403): " MARK, "refused (403) [see C]"},
        {"eks/a in us-west-2 answers 503: " MARK, "... in us-west-2 answers 503 [see C]"},
        {"m:1: " MARK " (4711) failed (13): give a role", "m:1: ... (13) [see C]"},
        {"m:1: Hunter2: no", "m:1 [see C]"},
        {"name server a:53: it answers SERVFAIL for zone Z1: see the server's log",
         "name server ...: it answers SERVFAIL for zone Z1 [see C]"},
        {"nocturnal.com A leads to us-west-2 (" MARK ") at " MARK,
         "nocturnal.com A leads to us-west-2 (...) at ... [see C]"},
        {"the fence is " MARK ", not this service's",
         "the fence is ..., not this service's [see C]"},
        {"Route 53: SSL: no alternative certificate subject name matches " MARK,
         "Route 53: SSL: no alternative certificate subject name matches [see C]"},
        {"ops: the mail server answers 550: " MARK, "...: the mail server answers 550 [see C]"},
    };
    char text[REASON_SIZE];
    (void)TEXT_COPY(group.state->services[0].roster.hosts[0], "m:1");
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        assert_string_equal(own_words(group.state, 0, rows[i][0], "C", text),
                            rows[i][1] == NULL ? rows[i][0] : rows[i][1]);
    }
}

TEST(test_a_long_message_still_names_the_command, SHOWN) {
    char message[4 * REASON_SIZE] = "", text[REASON_SIZE];
    while (TEXT_APPEND(message, "Route 53: ")) {
    }
    assert_true(text_ends_with(own_words(group.state, NONE_INDEX, message, "C", text), " [see C]"));
}

static void read_foreign_texts(struct facts *facts) {
    group.state->spec.services[0].records[0].routing = ROUTING_WEIGHTED;
    scene_trouble_steps(facts, 0, FOREIGN);
    scene_trouble_run(facts, 7, FOREIGN);
    scene_read_targets(
        facts, (struct target_facts){.result = TARGET_FOREIGN, .words = FOREIGN, .ttl = FOREIGN});
    scene_read_copies(
        facts, 0, 0,
        (struct copies_facts){
            .known = true, .words = FOREIGN, .caution = FOREIGN, .manager = MARK, .ready = 3});
    scene_read_latch(facts, (struct latch_facts){.write_error = FOREIGN,
                                                 .checks_problem = FOREIGN,
                                                 .checks_error = FOREIGN});
    scene_read_answers(facts, (struct dns_answers){
                                  .result = ANSWERS_UNVERIFIED, .values = MARK, .words = FOREIGN});
    scene_read_served(facts, (struct served_facts){.result = SERVED_NO, .words = FOREIGN});
    scene_read_backup(facts,
                      (struct backup_facts){.selector = MARK, .key = MARK, .trouble = FOREIGN});
    struct service_row *row = scene_row(facts);
    row->dns.checks.regions[0] = (struct set_check){SET_CHECK_FAILS, FOREIGN};
    row->zones[0].rehearsal = (struct zone_rehearsal){.result = REHEARSAL_FAILS, .words = FOREIGN};
    row->of_spec.way = (struct public_way){.result = WAY_PAST, .words = FOREIGN};
}

static void expect_withheld(const char *text) {
    assert_true(text_starts_with(text, "[see noctuactl "));
}

TEST(test_every_reading_is_reduced, SHOWN) {
    struct facts full;
    struct open_facts open;
    scene_facts(&group, LEADER_PLACE, &full);
    read_foreign_texts(&full);
    const struct facts *facts = open_facts_init(&open, &full);
    const struct target_facts t = facts_read_target(facts, 0, "Z1");
    const struct copies_facts c = facts_read_copies(facts, 0, 0, 0);
    const struct latch_facts l = facts_read_latch(facts, 0);
    const struct dns_facts d = dns_find_facts(facts, 0);
    const struct served_facts s = served_find_facts(facts, 0);
    const struct backup_facts b = facts_read_backup(facts, 0, 0);
    const char *const texts[] = {facts_read_step_trouble(facts, 0, 0),
                                 facts_read_run_trouble(facts, 7),
                                 t.words,
                                 t.ttl,
                                 c.words,
                                 c.caution,
                                 l.write_error,
                                 l.checks_problem,
                                 l.checks_error,
                                 d.answers.words,
                                 d.checks->regions[0].words,
                                 s.words,
                                 b.trouble};
    for (size_t i = 0; i < ARRAY_LENGTH(texts); i++) {
        expect_withheld(texts[i]);
    }
    assert_null(c.manager);
    assert_string_equal(d.answers.values, "");
    assert_string_equal(b.selector, "");
    assert_string_equal(b.key, "...");
    assert_int_equal(c.ready, 3);
    assert_int_equal(d.checks->regions[0].result, SET_CHECK_FAILS);
    open_facts_finish(&open);
}

TEST(test_a_status_without_foreign_text_is_that_of_noctuactl, SHOWN) {
    struct facts facts;
    let_east_die(0);
    scene_facts(&group, LEADER_PLACE, &facts);
    json_t *full = document_status(&facts);
    keep(document_status_for_http(&facts));
    assert_true(json_equal(full, document));
    json_decref(full);
}

TEST(test_the_details_of_steps_are_reduced_in_events, SHOWN) {
    struct state *s = group.state;
    for (enum event_kind kind = EVENT_INTENT; kind <= EVENT_STEP_UNKNOWN; kind++) {
        s->events[s->event_count++ % EVENT_MAX] =
            (struct event){.kind = kind, .service = "nocturnal", .epoch = 2, .detail = FOREIGN};
        keep(document_event_for_http(s, s->event_count));
        expect_text("detail", "[see noctuactl history nocturnal --epoch 2]");
        assert_null(strstr(json_string_value(at("text")), MARK));
    }
}

TEST(test_the_cause_of_a_halt_is_shown, SHOWN) {
    struct state *s = group.state;
    s->events[s->event_count++ % EVENT_MAX] =
        (struct event){.kind = EVENT_HALT, .detail = "a fence of a later incarnation was read"};
    keep(document_event_for_http(s, s->event_count));
    expect_text("detail", "a fence of a later incarnation was read");
}

TEST(test_a_missing_backup_has_no_key, SHOWN) {
    const struct facts full = {.state = group.state, .readings = &readings_none};
    struct open_facts open;
    const struct facts *facts = open_facts_init(&open, &full);
    assert_string_equal(facts_read_backup(facts, 0, 0).key, "");
    open_facts_finish(&open);
}

/* A follower of 0.7.0 drops a page without these bytes. */
TEST(test_a_page_says_that_it_has_only_own_words, SHOWN) {
    struct facts facts;
    scene_facts(&group, LEADER_PLACE, &facts);
    keep(document_page(&facts, "", "n1"));
    char *text = json_dumps(document, JSON_COMPACT);
    assert_non_null(strstr(text, "\"own_words_only\":true"));
    free(text);
}
