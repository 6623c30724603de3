/* What people are told about DNS before a move, and after it. */
#include <string.h>

#include "test.h"
#include "base/allocate.h"
#include "base/text.h"
#include "explain/concerns.h"
#include "explain/ready.h"
#include "shown.h"

static struct facts facts;
static struct move_preview preview;
static struct target_facts zone, object;
static struct latch_facts latch;
static struct set_checks checks;
static struct dns_answers answers;

/* Returns the facts, with the readings above. */
static const struct facts *look(void) {
    scene_read_targets(&facts, zone);
    scene_read_latch_object(&facts, object);
    scene_read_latch(&facts, latch);
    scene_read_answers(&facts, answers);
    scene_row(&facts)->dns.checks = checks;
    return &facts;
}

static void begin(void) {
    group_report(&group, EVERYBODY, all_up);
    scene_facts(&group, LEADER_PLACE, &facts);
    checks = (struct set_checks){.read_ms = facts.now_ms};
    answers = (struct dns_answers){.result = ANSWERS_RIGHT, .words = MARKED_OF("what")};
    zone = object = (struct target_facts){.result = TARGET_RIGHT};
    latch = (struct latch_facts){.write_error = "", .checks_problem = "", .checks_error = ""};
}

static void expect_part(const json_t *text, const char *part) {
    assert_true(json_is_string(text));
    if (strstr(json_string_value(text), part) == NULL) {
        fail_msg("no '%s' in: %s", part, json_string_value(text));
    }
}

static void show_plan(enum execution_kind kind, uint32_t skip) {
    assert_int_equal(preview_move(look(), 0, kind, WEST, skip, &preview), CORE_OK);
    keep(document_plan(look(), &preview));
}

/* The row of `ready`; NULL: there is none. */
static const json_t *ready_row(const char *what) {
    bool is_ready;
    size_t i;
    json_t *row;
    assert_int_equal(document_ready_move(look(), 0, NONE_INDEX, &preview), CORE_OK);
    keep(document_ready(look(), &preview, &is_ready));
    json_array_foreach(at("rows"), i, row) {
        if (text_equal(json_string_value(json_object_get(row, "what")), what)) {
            return row;
        }
    }
    return NULL;
}

static void expect_row(const char *what, const char *result, const char *part) {
    const json_t *row = ready_row(what);
    assert_non_null(row);
    expect_part(json_object_get(row, "result"), result);
    expect_part(json_object_get(row, "value"), part);
}

TEST(test_findings_about_names_only_warn, SHOWN) {
    begin();
    assert_null(ready_row("record values"));
    bool was_ready = json_is_true(at("ready"));
    struct spec_record *record = &group.state->spec.services[0].records[0];
    record->value[WEST] = record->value[EAST];
    struct names_reading *names = &scene_row(&facts)->of_spec.names[0];
    *names = (struct names_reading){true, allocate_zeroed(sizeof *names->of_listing), NULL};
    name_findings_add(names->of_listing, NAME_LEFT_BEHIND, "left");
    name_findings_add(names->of_listing, NAME_MOVES_ITSELF, "by itself");
    expect_row("record values", "warning", "is the same for");
    expect_row("record sets", "warning", "left");
    expect_row("dns failover", "pass", "by itself");
    assert_true(was_ready && json_is_true(at("ready")));
    show_plan(EXECUTION_ADOPT, 0);
    assert_int_equal(json_array_size(at("warnings")), 3);
    expect_part(at("warnings.1"), "left.");
}

TEST(test_a_preview_warns_of_records_that_cannot_follow, SHOWN) {
    static const struct {
        struct target_facts zone;
        size_t warnings;
    } rows[] = {
        {{.result = TARGET_UNREADABLE, .words = MARKED_OF("why")}, 1},
        {{.result = TARGET_IMMOVABLE, .words = MARKED_OF("why")}, 1},
        {{.result = TARGET_FOREIGN, .words = MARKED_OF("why"), .remedy = TARGET_REMEDY_ADOPT}, 1},
        {{.result = TARGET_FOREIGN, .words = MARKED_OF("why"), .remedy = TARGET_REMEDY_EDIT}, 1},
        {{.result = TARGET_FOREIGN, .words = MARKED_OF("why"), .remedy = TARGET_REMEDY_REPAIR}, 0},
        {{.result = TARGET_RIGHT}, 0},
    };
    begin();
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        zone = rows[i].zone;
        show_plan(i % 2 == 0 ? EXECUTION_SWITCHOVER : EXECUTION_FAILOVER, 0);
        assert_int_equal(preview.failing, 0);
        assert_int_equal(json_array_size(at("warnings")), rows[i].warnings);
        if (rows[i].warnings > 0) {
            expect_part(at("warnings.0"), "zone Z1 can't be changed now (why). The service moves");
        }
    }
}

TEST(test_the_policy_makes_it_a_gate_of_switchovers, SHOWN) {
    begin();
    group.state->spec.services[0].policy.switchover_needs_dns = true;
    show_plan(EXECUTION_SWITCHOVER, 0);
    assert_int_equal(preview.failing, 0);
    zone.result = TARGET_UNREADABLE;
    show_plan(EXECUTION_SWITCHOVER, 0);
    assert_int_equal(preview.failing, GATE_BIT(GATE_TARGET_READY));
    show_plan(EXECUTION_SWITCHOVER, GATE_BIT(GATE_TARGET_READY));
    assert_int_equal(preview.failing, 0);
    assert_int_equal(preview.gates[GATE_TARGET_READY].result, GATE_SKIPPED);
    show_plan(EXECUTION_FAILOVER, 0);
    assert_int_equal(preview.failing, 0);
}

TEST(test_an_armed_latch_opens_the_gate, SHOWN) {
    begin();
    spec_add_latch(&group.state->spec);
    group.state->spec.services[0].policy.switchover_needs_dns = true;
    zone.result = TARGET_UNREADABLE;
    show_plan(EXECUTION_SWITCHOVER, 0);
    assert_int_equal(preview.failing, GATE_BIT(GATE_TARGET_READY));
    group.state->services[0].armed = true;
    show_plan(EXECUTION_SWITCHOVER, 0);
    assert_int_equal(preview.failing, 0);
    expect_part(at("warnings.0"), "The latch moves the users");
    object.result = TARGET_UNREADABLE;
    show_plan(EXECUTION_SWITCHOVER, 0);
    assert_int_equal(preview.failing, GATE_BIT(GATE_TARGET_READY));
}

/* While Route 53's API is down, nobody can tell whether the checkers have recovered. */
TEST(test_a_preview_does_not_rule_out_a_latch_whose_checkers_had_failed, SHOWN) {
    begin();
    spec_add_latch(&group.state->spec);
    zone.result = TARGET_UNREADABLE;
    latch.checks_problem = "0 of 16";
    show_plan(EXECUTION_FAILOVER, 0);
    expect_part(at("warnings.0"), "stay behind until Route 53 takes the change.");
    group.state->services[0].armed = true;
    show_plan(EXECUTION_FAILOVER, 0);
    expect_part(at("warnings.0"), "Route 53 takes the change, or the faulty latch works again.");
}

TEST(test_an_armed_latch_does_not_wait_for_the_zone, SHOWN) {
    begin();
    spec_add_latch(&group.state->spec);
    group.input.readings[0].zones_fail = true;
    show_plan(EXECUTION_FAILOVER, 0);
    expect_part(at("served.text"), "plus the time for DNS changes to work again");
    group.state->services[0].armed = true;
    show_plan(EXECUTION_FAILOVER, 0);
    assert_null(strstr(json_string_value(at("served.text")), "DNS changes"));
}

TEST(test_one_url_for_two_regions, SHOWN) {
    struct spec_check *check = &group.state->spec.services[0].checks[0];
    begin();
    assert_null(ready_row("check url"));
    (void)TEXT_COPY(check->url[WEST], "http://east/health");
    expect_row("check url", "warning", "the same URL for us-east-1 and us-west-2");
}

TEST(test_health_checks_of_record_sets, SHOWN) {
    static const char *const results[] = {[SET_CHECK_PASSES] = "pass",
                                          [SET_CHECK_OPAQUE] = "pass",
                                          [SET_CHECK_UNREAD] = "warning",
                                          [SET_CHECK_FAILS] = "warning"};
    begin();
    group.state->spec.services[0].records[0].routing = ROUTING_WEIGHTED;
    assert_null(ready_row("record health"));
    for (enum set_check_result result = SET_CHECK_PASSES; result <= SET_CHECK_FAILS; result++) {
        checks.regions[WEST] = (struct set_check){result, MARKED_OF("why")};
        expect_row("record health", results[result], "us-west-2, why");
        show_plan(EXECUTION_SWITCHOVER, 0);
        assert_int_equal(json_array_size(at("warnings")), result == SET_CHECK_FAILS);
    }
    group.state->spec.services[0].policy.switchover_needs_dns = true;
    show_plan(EXECUTION_SWITCHOVER, 0);
    assert_int_equal(preview.failing, GATE_BIT(GATE_TARGET_READY));
    checks = (struct set_checks){.read_ms = facts.now_ms,
                                 .regions[EAST] = {SET_CHECK_FAILS, MARKED_OF("why")}};
    expect_row("record health", "warning", "us-east-1, why");
}

static void count_page(void *context, const struct concern *concern) {
    (void)concern;
    ++*(unsigned *)context;
}

static unsigned count_pages(void) {
    unsigned count = 0;
    concerns_of_alarms(look(), ALARM_BIT(ALARM_RECORDS_ELSEWHERE), count_page, &count);
    return count;
}

TEST(test_only_an_answer_for_another_region_pages, SHOWN) {
    static const struct {
        const char *result, *words;
    } rows[] = {
        [ANSWERS_RIGHT] = {"pass", "what"},
        [ANSWERS_PRIVATE] = {"pass", "not verified: what"},
        [ANSWERS_NOT_YET] = {"warning", "not verified yet"},
        [ANSWERS_UNVERIFIED] = {"warning", "not verified: what"},
        [ANSWERS_ELSEWHERE] = {"warning", "what, but us-east-1 is active"},
    };
    begin();
    for (enum answers_result result = ANSWERS_RIGHT; result < ARRAY_LENGTH(rows); result++) {
        answers.result = result;
        expect_row("dns answers", rows[result].result, rows[result].words);
        assert_int_equal(count_pages(), result == ANSWERS_ELSEWHERE);
    }
    answers.result = ANSWERS_OFF;
    assert_null(ready_row("dns answers"));
    answers.result = ANSWERS_ELSEWHERE;
    zone.points_to = "us-west-2"; /* the records themselves: one page says so */
    assert_int_equal(count_pages(), 1);
    zone.points_to = NULL;
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(count_pages(), 0);
}

static void note_delay(void *context, const struct concern *concern) {
    *(uint32_t *)context = concern->page_after_ms;
}

TEST(test_a_cached_answer_pages_only_after_its_ttl, SHOWN) {
    uint32_t delay_ms = 0;
    begin();
    group.state->spec.services[0].records[0].kind = RECORD_VALUES;
    group.state->spec.services[0].records[0].ttl_s = 300;
    answers.result = ANSWERS_ELSEWHERE;
    answers.may_be_cached = true;
    concerns_of_alarms(look(), ALARM_BIT(ALARM_RECORDS_ELSEWHERE), note_delay, &delay_ms);
    assert_int_equal(delay_ms, 330000);
    answers.may_be_cached = false;
    concerns_of_alarms(look(), ALARM_BIT(ALARM_RECORDS_ELSEWHERE), note_delay, &delay_ms);
    assert_int_equal(delay_ms, 30000);
}

TEST(test_the_latch_has_moved_users_only_if_dns_says_so, SHOWN) {
    struct execution *execution = &group.state->services[0].execution;
    begin();
    spec_add_latch(&group.state->spec);
    group.state->services[0].armed = true;
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(group_do(&group, group_next_step(&group, 0)), CORE_OK); /* switch */
    execution->steps[2].phase = STEP_DONE;
    facts.waiting[0] = (struct waiting_facts){.step = 1, .for_ms = 60000};
    keep(document_status(look()));
    expect_part(at("concerns.0.text"), "Traffic moved by latch");
    answers.result = ANSWERS_ELSEWHERE;
    keep(document_status(look()));
    expect_part(at("concerns.0.text"), "The latch is written, but what");
}

/* A new leader must not end the page before it has asked. */
TEST(test_a_page_outlasts_an_election, SHOWN) {
    begin();
    facts.now_ms += 60000;
    assert_true(concerns_can_tell(look(), ALARM_RECORDS_ELSEWHERE, 0));
    answers.result = ANSWERS_NOT_YET;
    assert_false(concerns_can_tell(look(), ALARM_RECORDS_ELSEWHERE, 0));
}

TEST(test_a_foreign_change_stays_paged_while_the_zone_is_unreadable, SHOWN) {
    begin();
    facts.now_ms += 60000;
    assert_true(concerns_can_tell(look(), ALARM_FOREIGN_CHANGE, 0));
    zone.result = TARGET_UNREADABLE;
    assert_false(concerns_can_tell(look(), ALARM_FOREIGN_CHANGE, 0));
    zone.result = TARGET_RIGHT;
    object.result = TARGET_UNREADABLE;
    assert_true(concerns_can_tell(look(), ALARM_FOREIGN_CHANGE, 0));
    (void)TEXT_COPY(group.state->spec.services[0].latch.bucket.id, "latch");
    assert_false(concerns_can_tell(look(), ALARM_FOREIGN_CHANGE, 0));
}

TEST(test_where_the_primary_of_an_own_zone_is, SHOWN) {
    begin();
    assert_null(ready_row("dns server"));
    struct spec *spec = &group.state->spec;
    struct spec_zone *own = &spec->services[0].zones[0];
    spec_make_zone_own(own);
    expect_row("dns server", "pass", "10.2.0.53:53 is in eu-west-1");
    (void)TEXT_COPY(own->server_region, "");
    expect_row("dns server", "pass", "outside");
    (void)TEXT_COPY(own->server_region, "us-west-2");
    expect_row("dns server", "warning", "move the primary of nocturnal.com");
    (void)TEXT_COPY(own->server_region, "us-east-1");
    expect_row("dns server", "FAIL", "would die with it");
    (void)TEXT_COPY(own->server_region, "eu-west-1");
    (void)TEXT_COPY(spec->regions[EU].risk_group, "one");
    (void)TEXT_COPY(spec->regions[EAST].risk_group, "one");
    expect_row("dns server", "FAIL", "`risk_group`");
}

TEST(test_advice_about_an_own_zone_names_its_servers, SHOWN) {
    begin();
    spec_make_zone_own(&group.state->spec.services[0].zones[0]);
    answers.has_weakness = true;
    expect_row("dns answers", "warning", "what");
    answers = (struct dns_answers){
        .result = ANSWERS_ELSEWHERE, .may_lag = true, .words = MARKED_OF("what")};
    keep(document_status(look()));
    expect_part(at("concerns.0.text"), "gets the zone from the primary");
    zone.result = TARGET_UNREADABLE;
    show_plan(EXECUTION_SWITCHOVER, 0);
    expect_part(at("warnings.0"), "until the primary server takes the change");
}

TEST(test_a_skipped_record_pages_until_the_zone_is_read, SHOWN) {
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    while (execution_is_open(&group_service(&group)->execution)) {
        assert_int_equal(group_do(&group, group_next_step(&group, 0)), CORE_OK);
    }
    begin();
    zone.result = TARGET_NOT_READ;
    keep(document_status(look()));
    size_t others = json_array_size(at("concerns"));
    group.state->services[0].execution.steps[1].cause = STEP_CAUSE_SKIPPED;
    keep(document_status(look()));
    expect_text("concerns.0.word", "RECORDS ELSEWHERE");
    zone.result = TARGET_RIGHT;
    keep(document_status(look()));
    assert_int_equal(json_array_size(at("concerns")), others);
    zone.result = TARGET_NOT_READ; /* by a later leader */
    group.state->services[0].execution.end_wall_ms = facts.wall_ms - 600000;
    keep(document_status(look()));
    assert_int_equal(json_array_size(at("concerns")), others);
}
