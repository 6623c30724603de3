/* Documents as tables: the usual ones in full, and never a crash for a document of another version.
 */
#include "client_test.h"
#include "golden.h"

#include "views/views.h"

static const view_function views[] = {
    view_status,          view_service,         view_explain,      view_plan,
    view_history,         view_history_of_move, view_nodes,        view_version,
    view_event,           view_evacuation_plan, view_evacuation,   view_report,
    view_report_markdown, view_post_mortem,     view_status_short,
};

static void shows(view_function view, const char *json, const char *wanted) {
    json_t *document = json_of(json);
    char *text = printed(document, view);
    assert_text_equal(text, wanted);
    free(text);
    json_decref(document);
}

static void view_on_terminal(const json_t *document, FILE *out) {
    view_status_merged(document, true, out);
}

TEST(test_a_service_that_is_not_ready_shares_no_line_with_ready_ones) {
    json_t *status = json_of("{\"services\": [], \"concerns\": []}");
    for (int i = 0; i < 10; i++) {
        json_array_append_new(json_object_get(status, "services"),
                              json_pack("{sn sn sn sn s[] s{ss sn ss?} so}", "active", "mode",
                                        "state", "target", "rule_rows", "next", "action", "move",
                                        "obstacle", "faults", i == 4 ? "zone Z1" : NULL, "name",
                                        json_sprintf("s%d", i)));
    }
    char *text = printed(status, view_on_terminal);
    assert_non_null(strstr(text, "s0 and 8 more  "));
    assert_non_null(strstr(text, "\ns4  "));
    free(text);
    json_decref(status);
}

/* Ten services wait for approval, but s4 is blocked. */
TEST(test_alike_services_share_a_line) {
    json_t *status = json_of("{\"services\": [], \"concerns\": [], \"approvals\": [{\"region\": "
                             "\"east\", \"command\": \"all\", \"services\": [1, 2]}]}");
    for (int i = 0; i < 10; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "s%d", i);
        json_array_append_new(json_object_get(status, "services"),
                              json_pack("{sn sn sn s[] s{sn sn} ss ss si}", "active", "mode",
                                        "target", "rule_rows", "next", "action", "obstacle", "name",
                                        name, "state", i == 4 ? "blocked" : "ok", "lag_ms",
                                        i == 7 ? 9300 : 0));
        json_array_append_new(json_object_get(status, "concerns"),
                              json_pack("{ss ss ss ss ss? si}", "title", i == 4 ? "B" : "W",
                                        "service", name, "text", "down", "command", "one",
                                        "command_for_all", i == 4 ? NULL : "all", "alike", i == 4));
    }
    char *text = printed(status, view_on_terminal);
    assert_non_null(strstr(text, "\nW  s0 and 8 more: down: all\nB  s4: down: one\nSERVICE "));
    assert_non_null(strstr(text, "\ns0 and 8 more  "));
    assert_non_null(strstr(text, " 9.3s "));
    assert_non_null(strstr(text, "\ns4  "));
    assert_null(strstr(text, "s5"));
    assert_non_null(strstr(text, "To approve the 2 moves from east: all\n"));
    assert_non_null(strstr(text, "noctuactl status --all\n"));
    free(text);
    text = printed(status, view_status_short);
    assert_non_null(strstr(text, "\ns5  ")); /* a pipe gets each row of the table */
    assert_null(strstr(text, "Services that"));
    assert_non_null(strstr(text, "\nConcerns that are alike share a line."));
    free(text);
    json_decref(status);
}

#define SUSPECT(name, when)                                                                        \
    "{\"title\": \"SUSPECT\", \"alarm\": \"suspect\", \"service\": \"" name "\", \"alike\": 1, "   \
    "\"text\": \"moves in " when "\", \"command_for_all\": \"veto\"}"

TEST(test_a_shared_line_has_the_soonest_countdown) {
    json_t *status = json_of(
        "{\"concerns\": [" SUSPECT("a", "9m") ", " SUSPECT("b", "5s") ", " SUSPECT("c", "9m") "]}");
    char *text = printed(status, view_status_short);
    assert_non_null(
        strstr(text, "\nSUSPECT  b and 2 more: moves in 5s. To stop every move: veto\nSERVICE"));
    free(text);
    json_decref(status);
}

static void expect_advice_only_from_the_leader(view_function view, const char *json) {
    json_t *document = json_of(json);
    for (int stale = 0; stale < 2; stale++) {
        json_object_set_new(document, "stale", json_boolean(stale));
        char *text = printed(document, view);
        assert_int_equal(strstr(text, "noctuactl") == NULL, stale);
        free(text);
    }
    json_decref(document);
}

TEST(test_a_stale_answer_advises_no_change) {
    expect_advice_only_from_the_leader(view_status, "{}");
    expect_advice_only_from_the_leader(view_revisions, "{}");
    expect_advice_only_from_the_leader(view_runbooks, "{\"runbooks\": [{}]}");
    expect_advice_only_from_the_leader(view_service, "{\"mongo\": {\"left_out\": [\"x\"]}}");
    expect_advice_only_from_the_leader(view_service,
                                       "{\"mongo\": {\"members\": [{\"kept_out\": true}]}}");
}

TEST(test_status) {
    shows(view_status,
          "{\"cluster\": \"prod\", \"leader\": \"n2\", \"nodes\": {\"seen\": 3, \"total\": 3},"
          " \"automation\": \"on\", \"summary\": \"All is well.\", \"outlook\": \"No vote to "
          "spare.\", \"services\": ["
          "{\"name\": \"nocturnal\", \"active\": \"us-east-1\", \"epoch\": 7, \"mode\": \"auto\","
          " \"state\": \"ok\", \"target\": \"us-west-2\", \"lag_ms\": 400,"
          " \"if_active_died\": \"moves in ~40s\"},"
          "{\"name\": \"reports\", \"active\": null, \"epoch\": 0, \"mode\": \"observe\","
          " \"state\": \"not adopted\", \"target\": null, \"lag_ms\": null}]}",
          golden(1));
    shows(view_status,
          "{\"cluster\": \"prod\", \"leader\": null, \"nodes\": {\"seen\": 1, \"total\": 3},"
          " \"automation\": \"off\", \"spare_observers\": -1, \"stale\": true, \"age_ms\": 51000}",
          golden(2));
}

TEST(test_status_claims_no_automation_in_mode_observe) {
    shows(view_status,
          "{\"cluster\": \"c\", \"automation\": \"on\", \"services\": [{\"mode\": \"observe\"}]}",
          golden(1));
}

TEST(test_ready_says_whose_gates_it_counts) {
    shows(view_ready,
          "{\"rows\": [{\"what\": \"paused\", \"result\": \"pass\"},"
          " {\"what\": \"vetoed\", \"result\": \"pass\"}]}",
          golden(1));
}

static bool needs_person(const char *json) {
    json_t *document = json_of(json);
    bool needs = status_needs_person(document);
    json_decref(document);
    return needs;
}

TEST(test_check) {
    assert_true(needs_person("{\"level\": \"now\"}"));
    assert_false(needs_person("{\"level\": null}"));
    assert_false(needs_person("{\"level\": \"soon\", \"concerns\": [{\"word\": \"LOUD\"}]}"));
}

/* What needs a person stands above the table, with its command. */
TEST(test_concerns) {
    shows(view_status,
          "{\"cluster\": \"prod\", \"leader\": \"n2\", \"nodes\": {\"seen\": 2, \"total\": 3},"
          " \"automation\": \"on\", \"concerns\": ["
          "{\"title\": \"NO QUORUM\", \"service\": null, \"text\": \"for 3m12s: n2 sees 1 of 3"
          " nodes.\", \"command\": null},"
          "{\"title\": \"HALF MOVED\", \"service\": \"nocturnal\", \"text\": \"since epoch 8\","
          " \"command\": \"noctuactl explain nocturnal\"},"
          "{\"title\": \"vetoed\", \"service\": \"reports\", \"text\": \"by alice\","
          " \"command\": \"noctuactl unveto reports\"}], \"services\": []}",
          golden(1));
}

TEST(test_service) {
    shows(view_service,
          "{\"nodes\": [{\"name\": \"n1\", \"region\": \"east\"}, {\"name\": \"n2\", \"region\":"
          " \"west\"}], \"regions\": [{\"name\": \"us-east-1\", \"active\": true, \"verdict\":"
          " \"down\", \"opinions\": [null, \"down\"], \"worst\": {\"check\": \"api\", \"code\":"
          " \"timeout\", \"failing_ms\": 19000}}, {\"name\": \"us-west-2\", \"verdict\": \"up\","
          " \"opinions\": [\"up\"]}], \"sentence\": \"Confirming 12s of 30s.\", \"execution\":"
          " {\"phase\": \"running\", \"kind\": \"failover\", \"from\": \"us-east-1\", \"to\":"
          " \"us-west-2\", \"epoch\": 8, \"actor\": \"auto\", \"declared_dead\": [\"e1:1\","
          " \"x1:1\"], \"steps\": [{\"name\": \"dns\","
          " \"phase\": \"attempted\", \"took_ms\": 300, \"attempts\": 2, \"target\": \"Z1\","
          " \"detail\": \"a -> b\", \"trouble\": \"503\"}]}}",
          golden(1));
}

TEST(test_service_with_a_set) {
    shows(view_service,
          "{\"nodes\": [], \"regions\": [], \"mongo\": {\"name\": \"rs0\", \"read\": true,"
          " \"primary\": \"e1:27017\", \"primary_region\": \"east\", \"write_age_ms\": 400,"
          " \"writes_per_s\": 130.85,"
          " \"members\": [{\"host\": \"e1:27017\", \"region\": \"east\", \"state\":"
          " \"PRIMARY\", \"writable\": true, \"lag_ms\": 0, \"age_ms\": 800, \"priority\": 2,"
          " \"votes\": true, \"trouble\": null}, {\"host\": \"w1:27017\", \"region\": null,"
          " \"state\": \"UNKNOWN\", \"writable\": false, \"hidden\": true, \"lag_ms\": null,"
          " \"age_ms\": null, \"priority\": 0.5, \"votes\": false, \"trouble\":"
          " \"timeout\"}]}}",
          golden(1));
    shows(view_service,
          "{\"nodes\": [], \"regions\": [], \"mongo\": {\"name\": \"rs0\", \"read\": true,"
          " \"primary\": \"e1\", \"primary_region\": \"east\", \"writes_fail\": true,"
          " \"write_trouble\": \"timeout\", \"members\": [{\"host\": \"e1\", \"region\": \"east\","
          " \"state\": \"PRIMARY\", \"writable\": true, \"lag_ms\": 0, \"age_ms\": 0,"
          " \"priority\": 2, \"votes\": true}]}}",
          golden(2));
    shows(view_service,
          "{\"nodes\": [], \"regions\": [], \"mongo\": {\"name\": \"rs0\", \"read\": false,"
          " \"primary\": null, \"members\": []}}",
          golden(3));
}

/* The set's majority is lost, and what a person can do; a member that lost its vote earlier. */
TEST(test_service_with_a_minority) {
    shows(view_service,
          "{\"name\": \"nocturnal\", \"mongo\": {\"name\": \"rs0\", \"read\": true, \"primary\":"
          " null, \"majority\": false, \"voters\": 5, \"voters_answering\": 2, \"members\": []},"
          " \"choices\": [\"wait\", \"noctuactl failover nocturnal\"]}",
          golden(1));
    shows(view_service,
          "{\"name\": \"nocturnal\", \"mongo\": {\"name\": \"rs0\", \"read\": true, \"primary\":"
          " null, \"majority\": true, \"members\": [{\"host\": \"e1:27017\", \"kept_out\": true},"
          " {\"host\": \"e2:27017\", \"kept_out\": true, \"trouble\": \"timeout\"}],"
          " \"left_out\": [\"x1:27017\"], \"imposing\": [\"x1:27017\"]}}",
          golden(2));
}

static void shows_trouble(const char *fields, const char *trouble) {
    char json[1024];
    char wanted[512];
    (void)snprintf(json, sizeof json,
                   "{\"nodes\": [], \"regions\": [], \"mongo\": {\"name\": \"rs0\", \"read\":"
                   " true, \"primary\": null, \"members\": [{\"host\": \"e\", \"region\": \"r\","
                   " \"lag_ms\": 0, \"age_ms\": 0, \"priority\": 1, \"votes\": true, %s}]}}",
                   fields);
    (void)snprintf(wanted, sizeof wanted,
                   "REGION  VERDICT  WORST CHECK\n"
                   "Replica set rs0: no primary takes writes\n"
                   "MEMBER  REGION  STATE  LAG  AGE  PRIORITY  VOTES  TROUBLE\n"
                   "e       r       S      0ms  0ms  1         1      %s\n",
                   trouble);
    shows(view_service, json, wanted);
}

TEST(test_rollbacks) {
    shows_trouble("\"state\": \"S\", \"trouble\": null, \"rollback_age_ms\": null", "-");
    shows_trouble("\"state\": \"S\", \"trouble\": null, \"rollback_age_ms\": 721000",
                  "rolled back 12m01s ago: see rollback/ below its data directory");
    shows_trouble("\"state\": \"S\", \"trouble\": \"timeout\", \"rollback_age_ms\": 721000",
                  "timeout; rolled back 12m01s ago: see rollback/ below its data directory");
    shows_trouble("\"state\": \"S\", \"trouble\": \"refused\", \"rollback_age_ms\": 2000,"
                  " \"silent_in_rollback\": true",
                  "refused; stopped answering while rolling back");
    shows_trouble("\"state\": \"S\", \"trouble\": null, \"rollback_age_ms\": 86400001", "-");
    shows(view_service,
          "{\"nodes\": [], \"regions\": [], \"mongo\": {\"name\": \"rs0\", \"read\": true,"
          " \"primary\": null, \"members\": [{\"host\": \"e\", \"state\": \"ROLLBACK\","
          " \"rollback_age_ms\": 300}]}}",
          golden(1));
}

static bool status_has(const char *purpose, int services, const char *wanted) {
    json_t *status = json_pack("{s{ss ss} s[]}", "summary_parts", "purpose", purpose, "command",
                               "do s0", "concerns");
    for (int i = 0; i < services; i++) {
        json_array_append_new(json_object_get(status, "concerns"),
                              json_pack("{ss ss so ss so si}", "word", "W", "title", "T", "service",
                                        json_sprintf("s%d", i), "text", "down. To go", "command",
                                        json_sprintf("do s%d", i), "alike", 0));
    }
    char *text = printed(status, view_on_terminal);
    bool has = strstr(text, wanted) != NULL;
    free(text);
    json_decref(status);
    return has;
}

TEST(test_a_concern_repeats_the_command_of_the_summary_only_if_its_text_needs_it) {
    assert_true(status_has("", 1, "\nT  s0: down. To go\n"));
    assert_true(status_has("To stop", 1, "\nT  s0: down. To go\n"));
    assert_true(status_has("To go", 1, "\nT  s0: down. To go: do s0\n"));
    assert_true(status_has("", 5, ". For s0: do s0\n"));
}

TEST(test_explain) {
    shows(view_explain,
          "{\"headline\": \"NOT MOVED\", \"why\": \"cooldown fails\", \"gates\": [{\"gate\":"
          " \"cooldown\", \"value\": \"2m\", \"limit\": \"30m\", \"result\": \"FAIL\"}],"
          " \"loss\": {\"text\": \"none acked w:majority; w:1 ~94s\"},"
          " \"sent\": \"Nothing was sent to any target.\", \"evidence\": [18211, 18213],"
          " \"choices\": [\"wait\", \"veto\"]}",
          golden(1));
}

TEST(test_the_log_entries_of_a_decision_are_a_detail) {
    shows(view_explain_with_gates, "{\"headline\": \"MOVED\", \"evidence\": [55, 56]}", golden(1));
}

TEST(test_plan) {
    shows(view_plan,
          "{\"from\": \"us-east-1\", \"to\": \"us-west-2\", \"epoch\": {\"old\": 7, \"new\": 8},"
          " \"plan\": \"9f3c21\", \"rto_ms\": 900000,"
          " \"steps\": [{\"name\": \"switch\", \"target\":"
          " \"nocturnal\", \"now\": \"east\", \"then\": \"west\", \"needs\": []}, {\"name\":"
          " \"dns\", \"target\": \"Z1\", \"now\": \"east\", \"then\": \"west\", \"needs\":"
          " [\"switch\", \"settle\"]}], \"loss\": {\"text\": \"none acked\"}, \"passing\": 13, "
          "\"total\": 14, \"gates\": [{\"gate\":"
          " \"paused\", \"result\": \"pass\"}, {\"gate\": \"cooldown\", \"result\": \"FAIL\","
          " \"value\": \"2m\", \"limit\": \"30m\", \"doc\": \"too soon\"}]}",
          golden(1));
}

TEST(test_plan_of_an_adoption_says_that_the_records_stay) {
    shows(view_plan,
          "{\"kind\": \"adopt\", \"to\": \"east\", \"epoch\": {\"old\": 0, \"new\": 1},"
          " \"plan\": \"9f3c21\"}",
          golden(1));
}

TEST(test_plan_leads_with_the_time_until_users_are_served) {
    shows(
        view_plan,
        "{\"from\": \"east\", \"to\": \"west\", \"epoch\": {\"old\": 7, \"new\": 8},"
        " \"plan\": \"9f3c21\", \"rto_ms\": 900000, \"expected_ms\": 30000,"
        " \"served\": {\"text\": \"about 12s\", \"parts\": [{\"part\": \"switch\", \"ms\": 2000},"
        " {\"part\": \"ttl\", \"ms\": 10000}]}, \"served_after_outage\": {\"text\": \"about 52s\","
        " \"parts\": [{\"part\": \"confirm\", \"ms\": 52000}]}}",
        golden(1));
}

TEST(test_status_shows_the_time_until_users_are_served) {
    shows(
        view_status,
        "{\"cluster\": \"c\", \"automation\": \"on\", \"caches\": \"Wait.\", \"services\": ["
        "{\"name\": \"a\", \"if_active_died\": \"moves in ~40s\", \"served\": {\"in_ms\": 53000}},"
        "{\"name\": \"b\", \"if_active_died\": \"asks for approval in ~40s\","
        " \"served\": {\"in_ms\": 162000, \"on_top\": [\"approval\", \"copies\"]}},"
        "{\"name\": \"moves\", \"if_active_died\": null, \"served\": {\"in_ms\": 13000}},"
        "{\"name\": \"d\", \"if_active_died\": \"nothing: observe\", \"served\": null}]}",
        golden(1));
}

/* The last thing that is read before the name is typed. */
TEST(test_forced_plan) {
    shows(view_plan,
          "{\"from\": \"us-east-1\", \"to\": \"us-west-2\", \"epoch\": {\"old\": 7, \"new\": 8},"
          " \"plan\": \"9f3c21\", \"steps\": [{\"name\": \"force\", \"target\": \"rs0 w1:27017\","
          " \"now\": \"no majority\", \"then\": \"survivors only\", \"needs\": []}], \"passing\":"
          " 14, \"total\": 14, \"gates\": [], \"forced\": {\"asked\": \"w1:27017\", \"sentences\":"
          " [\"rs0 goes on without e1:27017: 2 voters are left.\", \"us-east-1 is declared dead by"
          " you.\"]}}",
          golden(1));
    shows(view_plan, "{\"from\": \"a\", \"to\": \"b\", \"forced\": {\"sentences\": [7]}}",
          golden(2));
}

/* A reason with a newline, or with what steers the terminal, makes no line of its own. */
TEST(test_text_stays_text) {
    shows(
        view_event,
        "{\"at\": \"2026-11-23T03:07:11.204Z\", \"kind\": \"override\", \"service\": \"a\","
        " \"text\": \"veto by x: y\\n03:07:12.000  done  a\\u001b[2J\\u202e\", \"took_ms\": 1800}",
        golden(1));
}

#define ROWS "\"rule_rows\": [{\"region\": \"west\", \"row\": \"no_dns\", \"text\": \"No DNS.\"}]"
#define BLOCKED                                                                                    \
    "{\"at\": \"2026-11-23T03:07:11.204Z\", \"kind\": \"blocked\", \"service\": \"a\","            \
    " \"text\": \"to west: not ready\", " ROWS "}"

TEST(test_the_history_names_the_rows_that_held_moves) {
    json_t *history = json_of("{\"moves\": [{\"epoch\": 8, \"service\": \"a\", " ROWS
                              "}], \"blocked\": [" BLOCKED "]}");
    char *text = printed(history, view_history);
    assert_non_null(strstr(text, "\na, epoch 8: Rule no_dns held for west: No DNS.\n"
                                 "2026-11-23 03:07  a couldn't fail over to west: not ready\n"
                                 "  Rule no_dns held for west: No DNS.\n"));
    free(text);
    json_decref(history);
    shows(view_event, BLOCKED, golden(1));
}

TEST(test_history) {
    shows(
        view_history_of_move,
        "{\"moves\": [{\"epoch\": 8, \"at\": \"2026-11-23T03:07:11.204Z\", \"service\": \"a\","
        " \"to\": \"west\", \"kind\": \"failover\", \"by\": \"auto\", \"took_ms\": 72000, \"lost\":"
        " \"0\", \"result\": \"done\"}, {\"epoch\": 7, \"at\": \"2026-11-22T03:07:11.204Z\","
        " \"service\": \"a\", \"to\": \"east\", \"kind\": \"failover\", \"by\": \"alice\","
        " \"took_ms\": 94000, \"lost\": \"~4.2s, ~550 writes\", \"result\": \"half-moved\", "
        "\"reason\": \"INC-4711\"},"
        " {\"epoch\": null, \"at\": \"2026-11-19T11:20:00.000Z\","
        " \"service\": \"a\", \"to\": \"west\", \"kind\": \"would-have\", \"by\": \"auto\","
        " \"took_ms\": null, \"lost\": null, \"result\": \"observe\"}], \"events\": [{\"at\":"
        " \"2026-11-23T03:07:11.204Z\", \"kind\": \"suspect\", \"service\": \"a\", \"text\":"
        " \"us-east-1 down\"}]}",
        golden(1));
}

TEST(test_nodes) {
    shows(view_nodes,
          "{\"nodes\": [{\"name\": \"n1\", \"region\": \"east\", \"role\": \"silent\","
          " \"applied_index\": 18190, \"behind_ms\": 51000, \"control\": null,"
          " \"certificate_days\": null, \"version\": \"0.3.0\"}, {\"name\": \"n2\", \"region\":"
          " \"west\", \"role\": \"leader\", \"applied_index\": null, \"behind_ms\": 0, \"control\":"
          " {\"reachable\": 2, \"total\": 2}, \"certificate_days\": 61}, {\"name\": \"n4\","
          " \"region\": null, \"role\": \"joining\", \"applied_index\": null, \"behind_ms\": null,"
          " \"control\": null, \"certificate_days\": null, \"match_index\": 60, \"last_index\":"
          " 100}], \"sentence\": \"Quorum 2 of 3.\"}",
          golden(1));
}

/* One that has moved, one that moves, one that waits and one that is skipped. */
static json_t *evacuation(void) {
    static const char *const states[] = {"moved", "moving", "waits", "skipped"};
    json_t *services = json_array();
    for (size_t i = 0; i < ARRAY_LENGTH(states); i++) {
        bool skipped = text_equal(states[i], "skipped");
        json_t *row = json_pack("{s:s, s:s, s:s, s:i, s:s, s:i, s:s, s:s}", "name", states[i],
                                "state", states[i], "kind", "failover", "rto_ms", 900000, "to",
                                "us-west-2", "took_ms", 3200, "why", skipped ? "vetoed" : "",
                                "command", skipped ? "noctuactl unveto skipped" : "");
        assert_int_equal(json_array_append_new(services, row), 0);
    }
    return json_pack("{s:s, s:o}", "region", "us-east-1", "services", services);
}

TEST(test_evacuation) {
    json_t *document = evacuation();
    char *text = printed(document, view_evacuation);
    assert_text_equal(text, golden(1));
    free(text);
    json_decref(document);
}

static void print_two_rows(const json_t *document, FILE *out) {
    view_evacuation_rows(document, 2, out);
}

/* Where there is no room for all, those with news are left. */
TEST(test_evacuation_on_a_small_screen) {
    json_t *document = evacuation();
    char *text = printed(document, print_two_rows);
    assert_text_equal(text, golden(1));
    free(text);
    json_decref(document);
}

/* --- whatever comes: documents with parts missing, null, or of another kind --- */

static void survive(const json_t *document) {
    for (size_t i = 0; i < ARRAY_LENGTH(views); i++) {
        char *text = printed(document, views[i]);
        assert_non_null(text);
        free(text);
    }
}

TEST(test_documents_that_are_none) {
    static const char *const texts[] = {"null", "[]",  "{}",      "7",        "\"x\"",
                                        "true", "1.5", "[[],{}]", "[null, 7]"};
    survive(NULL);
    for (size_t i = 0; i < ARRAY_LENGTH(texts); i++) {
        json_t *document = json_of(texts[i]);
        survive(document);
        json_decref(document);
    }
}

/* Every key that a view asks for, in every document at once. */
#define EVERYTHING                                                                                 \
    "{\"cluster\": \"c\", \"leader\": \"n1\", \"automation\": \"on\", \"spare_observers\": 1,"     \
    " \"stale\": true, \"age_ms\": 5, \"sentence\": \"s\", \"headline\": \"h\", \"why\": \"w\","   \
    " \"sent\": \"x\", \"from\": \"a\", \"to\": \"b\", \"plan\": \"p\", \"rto_ms\": 7,"            \
    " \"passing\": 1, \"total\": 2, \"file\": \"f\", \"at\": \"2026-11-23T03:07:11.204Z\","        \
    " \"kind\": \"k\", \"service\": \"s\", \"text\": \"t\", \"version\": \"v\", \"node\": \"n\","  \
    " \"feature_level\": 1, \"epoch\": {\"old\": 1, \"new\": 2}, \"evidence\": [1, 2],"            \
    " \"choices\": [\"a\", \"b\"],"                                                                \
    " \"nodes\": [{\"name\": \"n1\", \"region\": \"r\", \"role\": \"leader\", \"applied_index\":"  \
    " 1, \"behind_ms\": 1, \"control\": {\"reachable\": 1, \"total\": 1}, \"certificate_days\":"   \
    " 1, \"version\": \"v\"}],"                                                                    \
    " \"services\": [{\"name\": \"s\", \"active\": \"a\", \"epoch\": 1, \"mode\": \"auto\","       \
    " \"state\": \"ok\", \"target\": \"b\", \"lag_ms\": 1, \"if_active_died\": \"x\"}],"           \
    " \"regions\": [{\"name\": \"a\", \"active\": true, \"verdict\": \"up\", \"opinions\":"        \
    " [\"up\"], \"worst\": {\"check\": \"c\", \"code\": \"tls\", \"failing_ms\": 1}}],"            \
    " \"gates\": [{\"gate\": \"g\", \"value\": \"1\", \"limit\": \"2\", \"result\": \"FAIL\","     \
    " \"doc\": \"d\"}],"                                                                           \
    " \"steps\": [{\"name\": \"dns\", \"target\": \"z\", \"now\": \"a\", \"then\": \"b\","         \
    " \"needs\": [\"switch\"]}],"                                                                  \
    " \"execution\": {\"phase\": \"ended\", \"kind\": \"k\", \"from\": \"a\", \"to\": \"b\","      \
    " \"epoch\": 1, \"actor\": \"x\", \"result\": \"done\", \"steps\": [{\"name\": \"dns\","       \
    " \"phase\": \"done\", \"took_ms\": 1, \"attempts\": 1, \"target\": \"z\", \"detail\":"        \
    " \"d\", \"trouble\": \"t\"}]},"                                                               \
    " \"moves\": [{\"epoch\": 1, \"at\": \"2026-11-23T03:07:11.204Z\", \"service\": \"s\","        \
    " \"to\": \"b\", \"kind\": \"k\", \"by\": \"x\", \"took_ms\": 1, \"lost\": \"0\", \"result\":" \
    " \"done\"}], \"events\": [{\"at\": \"x\", \"kind\": \"k\", \"service\": \"s\", \"text\":"     \
    " \"t\"}], \"findings\": [{\"line\": 1, \"column\": 1, \"severity\": \"error\", \"message\":"  \
    " \"m\"}]}"

/* Puts each of these in the place of each part of a document, one at a time. */
static void spoil(const json_t *document, json_t *at) {
    static const char *const spoilt[] = {"null", "7", "-7", "\"\"", "[]", "{}", "[null]", "true"};
    const char *key;
    json_t *member;
    void *next;
    if (json_is_object(at)) {
        json_object_foreach_safe(at, next, key, member) {
            char name[64];
            json_t *kept = json_incref(member);
            assert_true(TEXT_COPY(name, key));
            spoil(document, member);
            for (size_t i = 0; i < ARRAY_LENGTH(spoilt); i++) {
                assert_int_equal(json_object_set_new(at, name, json_of(spoilt[i])), 0);
                survive(document);
            }
            assert_int_equal(json_object_set_new(at, name, kept), 0);
        }
    }
    for (size_t place = 0; json_is_array(at) && place < json_array_size(at); place++) {
        json_t *kept = json_incref(json_array_get(at, place));
        spoil(document, kept);
        for (size_t i = 0; i < ARRAY_LENGTH(spoilt); i++) {
            assert_int_equal(json_array_set_new(at, place, json_of(spoilt[i])), 0);
            survive(document);
        }
        assert_int_equal(json_array_set_new(at, place, kept), 0);
    }
}

TEST(test_spoilt_documents) {
    json_t *document = json_of(EVERYTHING);
    json_t *before = json_deep_copy(document);
    survive(document);
    spoil(document, document);
    assert_true(json_equal(document, before));
    json_decref(before);
    json_decref(document);
}

TEST(test_more_and_longer_than_expected) {
    char words[3000];
    json_t *document = json_of(EVERYTHING);
    memset(words, 'w', sizeof words - 1);
    words[sizeof words - 1] = '\0';
    json_t *nodes = json_object_get(document, "nodes");
    json_t *needs = json_object_get(json_array_get(json_object_get(document, "steps"), 0), "needs");
    json_t *region = json_array_get(json_object_get(document, "regions"), 0);
    for (int i = 0; i < 40; i++) {
        assert_int_equal(
            json_array_append_new(nodes, json_pack("{s: s, s: s}", "name", words, "region", words)),
            0);
        assert_int_equal(json_array_append_new(needs, json_string("another-step")), 0);
        assert_int_equal(
            json_array_append_new(json_object_get(region, "opinions"), json_string("down")), 0);
    }
    static const char *const keys[] = {"at", "sentence", "plan", "from", "to", "headline"};
    for (size_t i = 0; i < ARRAY_LENGTH(keys); i++) {
        assert_int_equal(json_object_set_new(document, keys[i], json_string(words)), 0);
    }
    json_t *worst = json_object_get(region, "worst");
    assert_int_equal(json_object_set_new(worst, "check", json_string(words)), 0);
    survive(document);
    json_decref(document);
}
