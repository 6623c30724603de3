/* `ready`, against what happens then: what it passes, an automatic failover does. */
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "golden.h"
#include "base/text.h"
#include "explain/ready.h"
#include "explain/words.h"
#include "move_scene.h"

#define HOUR_MS 3600000

static bool is_ready_by_reports(void) {
    struct facts facts;
    static struct move_preview preview;
    bool ready = false;
    for (uint32_t n = 0; n < 3; n++) {
        group.reports[n]->certificate_days = 60;
    }
    scene_facts(&group, LEADER_PLACE, &facts);
    scene_read_targets(&facts, (struct target_facts){.result = TARGET_RIGHT});
    assert_int_equal(document_ready_move(&facts, 0, NONE_INDEX, &preview), CORE_OK);
    keep(document_ready(&facts, &preview, &ready));
    return ready;
}

static bool is_ready(void) {
    group_report(&group, EVERYBODY, all_up);
    return is_ready_by_reports();
}

/* What a row says; "pass" where there is none. */
static const char *result_of(const char *what, const char **ret_value) {
    size_t i;
    json_t *row;
    json_array_foreach(at("rows"), i, row) {
        if (text_equal(json_string_value(json_object_get(row, "what")), what)) {
            *ret_value = json_string_value(json_object_get(row, "value"));
            return json_string_value(json_object_get(row, "result"));
        }
    }
    *ret_value = "";
    return "pass";
}

static void nothing(struct service *s) {
    (void)s;
}
static void halt(struct service *s) {
    (void)s;
    group.state->halted = true;
}
static void observe(struct service *s) {
    (void)s;
    set_mode(MODE_OBSERVE);
}
static void advise(struct service *s) {
    (void)s;
    set_mode(MODE_ADVISE);
}
static void veto(struct service *s) {
    (void)s;
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
}
static void pause_all(struct service *s) {
    (void)s;
    assert_int_equal(group_override(&group, OVERRIDE_PAUSE, "", 0), CORE_OK);
}
static void maintain_target(struct service *s) {
    (void)s;
    assert_int_equal(group_override(&group, OVERRIDE_MAINTENANCE, "us-west-2", 0), CORE_OK);
}
static void maintain_active(struct service *s) {
    (void)s;
    assert_int_equal(group_override(&group, OVERRIDE_MAINTENANCE, "us-east-1", HOUR_MS), CORE_OK);
}
static void half_move(struct service *s) {
    s->half_moved = true;
}
static void owe(struct service *s) {
    s->debt_count = DEBT_MAX;
}
static void cool(struct service *s) {
    s->last_move_end_ms = group.state->time_ms;
}
static void cooled(struct service *s) {
    s->last_move_end_ms = group.state->time_ms - 1800000;
}
static void moved_often(struct service *s) {
    s->recent_move_ms[3] = group.state->time_ms - 3 * HOUR_MS;
    s->recent_move_ms[4] = group.state->time_ms - 2 * HOUR_MS;
}
static void flap(struct service *s) {
    for (int i = 0; i < 5; i++) {
        s->unsuspect_ms[i] = group.state->time_ms;
    }
}
/* Committed time has stood since: nothing needed it. */
static void flapped(struct service *s) {
    flap(s);
    group.wall_ms += HOUR_MS;
}
static void leaders_clock(struct service *s) {
    (void)s;
    group.ahead_ms[LEADER_PLACE] = HOUR_MS;
}
static void followers_clock(struct service *s) {
    (void)s;
    group.ahead_ms[EU] = HOUR_MS;
}
static void clock_of_the_active_region(struct service *s) {
    (void)s;
    group.ahead_ms[EAST] = HOUR_MS;
}
static void no_value(struct service *s) {
    (void)s;
    group.state->spec.services[0].records[0].value[WEST].text[0] = '\0';
}

TEST(test_what_passes_is_done) {
    static const struct {
        void (*change)(struct service *s);
        const char *what, *result, *value; /* a row, and words in it */
        bool moves;
    } rows[] = {
        {nothing, "clock", "pass", "", true},
        {halt, "automation", "FAIL", "halted", false},
        {observe, "mode", "warning", "observe", false},
        {advise, "mode", "warning", "advise", false},
        {veto, "vetoed", "FAIL", "yes", false},
        {pause_all, "paused", "FAIL", "yes", false},
        {maintain_target, "target_maintenance", "FAIL", "yes", false},
        {maintain_active, "maintenance", "warning", "us-east-1, until ", false},
        {half_move, "in_progress", "FAIL", "half-moved", false},
        {owe, "debts", "FAIL", "8", false},
        {cool, "cooldown", "warning", " UTC (in 30 minutes)", false},
        {cooled, "cooldown", "pass", "", true},
        {moved_often, "flapping", "warning", "2, until ", false},
        {flap, "flapping", "pass", "", true},
        {flapped, "flapping", "pass", "", true},
        {leaders_clock, "clock", "FAIL", "n2's clock is 1h ahead of the others': fix its NTP",
         false},
        {followers_clock, "clock", "FAIL", "n3's clock is 1h ahead of the others'", true},
        {clock_of_the_active_region, "clock", "pass", "", true},
        {no_value, "target_ready", "FAIL", "no value", false},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        const char *value;
        assert_int_equal(set_up(NULL), 0);
        assert_int_equal(group_tick(&group), CORE_OK);
        rows[i].change(group_service(&group));
        bool ready = is_ready();
        const char *result = result_of(rows[i].what, &value);
        if (!text_equal(result, rows[i].result) || strstr(value, rows[i].value) == NULL ||
            ready != (strcmp(result, "FAIL") != 0)) {
            fail_msg("row %zu: %s is '%s' (%s), ready %d", i, rows[i].what, value, result, ready);
        }
        if (group_run(&group, WITHOUT_EAST, east_down, 150, 1000, is_moving) != rows[i].moves) {
            fail_msg("row %zu: moves %d", i, !rows[i].moves);
        }
        assert_int_equal(tear_down(NULL), 0);
    }
}

/* Nobody is asked whether a gate has a row: a new one gets it. */
TEST(test_every_gate_has_a_row, SHOWN) {
    add_set(&group);
    group.state->spec.services[0].database_count = 1;
    (void)is_ready();
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        const char *value;
        (void)result_of(gate_word((enum gate)gate), &value);
        bool of_the_death = gate == GATE_VERDICT || gate == GATE_CONFIRMED;
        if ((of_the_death || gate == GATE_DATABASE_SOURCE) != (value[0] == '\0')) {
            fail_msg("%s: '%s'", gate_word((enum gate)gate), value);
        }
    }
}

/* No node has an opinion of the west, and its last probe there has this result. */
static bool waits_for_probes(const char *code) {
    group_report(&group, EVERYBODY, all_up);
    for (uint32_t n = 0; n < 3; n++) {
        group_service(&group)->opinions[WEST][n].value = OPINION_UNKNOWN;
        group.reports[n]->opinions[0][WEST].value = OPINION_UNKNOWN;
        (void)TEXT_COPY(group.reports[n]->opinions[0][WEST].worst_code, code);
    }
    assert_false(is_ready_by_reports());
    return json_is_true(at("probing"));
}

TEST(test_only_first_probes_are_worth_waiting_for, SHOWN) {
    assert_true(is_ready());
    assert_true(json_is_false(at("probing")));
    assert_true(waits_for_probes("ok"));
    assert_false(waits_for_probes("ca_missing"));
    veto(NULL);
    assert_false(waits_for_probes("ok"));
}

TEST(test_no_majority_of_clocks, SHOWN) {
    const char *value;
    group.ahead_ms[EU] = HOUR_MS;
    group.ahead_ms[EAST] = 2 * HOUR_MS;
    assert_false(is_ready());
    assert_string_equal(result_of("clock", &value), "FAIL");
    assert_text_equal(value, golden(1));
}

TEST(test_an_unread_secret_is_named, SHOWN) {
    const char *value;
    assert_true(is_ready());
    assert_string_equal(result_of("secrets", &value), "pass");
    (void)TEXT_COPY(group.reports[EU]->unread_secret, "alarm.pagerduty");
    assert_true(is_ready()); /* a failover goes through */
    assert_string_equal(result_of("secrets", &value), "warning");
    assert_non_null(strstr(value, "n3 can't use the secret of alarm.pagerduty"));
}

static struct latch_facts latch;

static const char *latch_row(const char *what, const char *words) {
    struct facts facts;
    static struct move_preview preview;
    const char *value = "";
    bool ready = false;
    scene_facts(&group, LEADER_PLACE, &facts);
    scene_read_targets(&facts, (struct target_facts){.result = TARGET_RIGHT});
    scene_read_latch(&facts, latch);
    assert_int_equal(document_ready_move(&facts, 0, NONE_INDEX, &preview), CORE_OK);
    keep(document_ready(&facts, &preview, &ready));
    const char *result = result_of(what, &value);
    assert_non_null(strstr(value, words));
    return result;
}

TEST(test_rows_of_a_latch, SHOWN) {
    spec_add_latch(&group.state->spec);
    latch = (struct latch_facts){
        .write_error = "", .checks_problem = "", .checks_error = "nobody answers"};
    assert_string_equal(latch_row("latch object", "as it should be"), "pass");
    assert_string_equal(latch_row("latch rights", "not tried yet"), "warning");
    assert_string_equal(latch_row("latch checkers", "nobody answers"), "warning");
    assert_string_equal(latch_row("latch records", "dns prepare nocturnal"), "FAIL");
    latch = (struct latch_facts){
        .write_error = "AccessDenied", .write_ms = 1, .checks_problem = "", .checks_ms = 1};
    assert_string_equal(latch_row("latch rights", "AccessDenied"), "FAIL");
    assert_string_equal(latch_row("latch checkers", "they can read it"), "pass");
    latch.write_error = "";
    assert_string_equal(latch_row("latch rights", "every node may write it"), "pass");
    group.reports[EU]->spec_index = group.state->spec_index;
    group.reports[EU]->unwritable_latches = 1;
    assert_string_equal(latch_row("latch rights", "n3 couldn't write it"), "FAIL");
    latch.checks_problem = "3 of 16";
    latch.is_armed = true;
    assert_string_equal(latch_row("latch checkers", "3 of 16"), "FAIL");
    assert_string_equal(latch_row("latch records", "armed"), "pass");
    latch.is_armed = false;
    group_service(&group)->active = WEST;
    assert_string_equal(latch_row("latch records", "away from home"), "pass");
}

static void expect_a_standby_to_be_rehearsed(void) {
    (void)is_ready_by_reports();
    assert_string_not_equal(json_string_value(at("to")),
                            region_name(group.state, group_service(&group)->active));
}

/* Asks before each entry of the open move, until a step of this kind comes next. */
static void ask_at_each_entry_until(enum step_kind kind) {
    for (;;) {
        group_rule(&group, 0);
        expect_a_standby_to_be_rehearsed();
        struct command *next = group_next_step(&group, 0);
        if (next == NULL || group_execution(&group)->steps[next->step.step].kind == kind) {
            free(next);
            return;
        }
        assert_int_equal(group_do(&group, next), CORE_OK);
    }
}

TEST(test_ready_answers_at_every_moment_of_a_move, SHOWN) {
    static const struct {
        bool is_switchover;
        enum opinion_value east, west; /* from the switch on */
        enum execution_turn turn;
    } rows[] = {
        {true, OPINION_UP, OPINION_UP, TURN_NONE},
        {true, OPINION_UP, OPINION_DOWN, TURN_UNDO},
        {false, OPINION_DOWN, OPINION_UP, TURN_NONE},
        {false, OPINION_UP, OPINION_DOWN, TURN_REDIRECT},
        {false, OPINION_DOWN, OPINION_DOWN, TURN_REDIRECT},
    };
    static const enum opinion_value outage[REGION_MAX] = {OPINION_DOWN, OPINION_UP,
                                                          [NORTH] = OPINION_UP};
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        const enum opinion_value later[REGION_MAX] = {rows[i].east, rows[i].west,
                                                      [NORTH] = OPINION_UP};
        open_with(WITH_NORTH);
        if (rows[i].is_switchover) {
            begin_switchover(STEP_LEASE);
        } else {
            begin_failover(outage);
        }
        ask_at_each_entry_until(STEP_DNS);
        for (int second = 0; second < 70 && group_execution(&group)->turn == TURN_NONE; second++) {
            pass(later, 1);
            expect_a_standby_to_be_rehearsed();
        }
        assert_int_equal(group_execution(&group)->turn, rows[i].turn);
        ask_at_each_entry_until(STEP_KIND_COUNT);
        assert_false(is_moving(&group));
    }
}
