/* What people are told about DNS before a move, and after it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/text.h"
#include "explain/concerns.h"
#include "shown.h"

static struct api_facts facts;
static struct move_preview preview;
static struct target_facts zone, object;
static struct latch_facts latch;

static void read_target(const void *context, const char *service, const char *id,
                        struct target_facts *ret) {
    (void)context, (void)service;
    *ret = id != NULL && text_equal(id, LATCH_NAME) ? object : zone;
}

static void read_latch(const void *context, uint32_t service, struct latch_facts *ret) {
    (void)context, (void)service;
    *ret = latch;
}

static void begin(void) {
    group_report(&group, EVERYBODY, all_up);
    scene_facts(&group, LEADER_PLACE, &facts);
    facts.target = read_target;
    facts.latch = read_latch;
    zone = object = (struct target_facts){.result = TARGET_RIGHT, .words = ""};
    latch = (struct latch_facts){.write = "", .checks = "", .silence = ""};
}

static void expect_part(const json_t *text, const char *part) {
    assert_true(json_is_string(text));
    if (strstr(json_string_value(text), part) == NULL) {
        fail_msg("no '%s' in: %s", part, json_string_value(text));
    }
}

static void show_plan(enum execution_kind kind, uint32_t skip) {
    assert_int_equal(preview_move(&facts, 0, kind, WEST, skip, &preview), CORE_OK);
    keep(document_plan(&facts, &preview));
}

/* The row of `ready`; NULL: there is none. */
static const json_t *ready_row(const char *what) {
    bool is_ready;
    size_t i;
    json_t *row;
    assert_int_equal(document_ready_move(&facts, 0, NONE_INDEX, &preview), CORE_OK);
    keep(document_ready(&facts, &preview, &is_ready));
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

static void test_a_preview_warns_of_records_that_cannot_follow(void **state) {
    static const struct {
        struct target_facts zone;
        size_t warnings;
    } rows[] = {
        {{.result = TARGET_UNREADABLE, .words = "why"}, 1},
        {{.result = TARGET_IMMOVABLE, .words = "why"}, 1},
        {{.result = TARGET_FOREIGN, .words = "why", .remedy = "adopt"}, 1},
        {{.result = TARGET_FOREIGN, .words = "why", .remedy = "edit"}, 1},
        {{.result = TARGET_FOREIGN, .words = "why", .remedy = "repair"}, 0},
        {{.result = TARGET_RIGHT, .words = ""}, 0},
    };
    (void)state;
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

static void test_the_policy_makes_it_a_gate_of_switchovers(void **state) {
    (void)state;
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

static void test_an_armed_latch_opens_the_gate(void **state) {
    (void)state;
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

static void test_one_url_for_two_regions(void **state) {
    struct spec_check *check = &group.state->spec.services[0].checks[0];
    (void)state;
    begin();
    assert_null(ready_row("check url"));
    (void)TEXT_COPY(check->url[WEST], "http://east/health");
    expect_row("check url", "warning", "the same URL for us-east-1 and us-west-2");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        SHOWN(test_a_preview_warns_of_records_that_cannot_follow),
        SHOWN(test_the_policy_makes_it_a_gate_of_switchovers),
        SHOWN(test_an_armed_latch_opens_the_gate),
        SHOWN(test_one_url_for_two_regions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
