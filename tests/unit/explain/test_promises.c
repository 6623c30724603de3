/* The time until the last user is served, as `status`, `plan` and `ready` show it. Expected texts
 * are what operators read. */
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "golden.h"
#include "base/text.h"
#include "explain/page.h"
#include "explain/ready.h"
#include "shown.h"

#define COPIES_ON_TOP ", plus the time for copies to start"

/* What the leader has read of the standby's copies; UINT32_MAX if it has read nothing. */
static uint32_t ready_copies;

static struct spec_service *spec(void) {
    return &group.state->spec.services[0];
}

/* The service has one zone of Route 53, and its record has a TTL of 10 s. */
static int set_up_with_ttl(void **state) {
    int result = set_up(state);
    spec()->records[0].kind = RECORD_VALUES;
    spec()->records[0].ttl_s = 10;
    ready_copies = UINT32_MAX;
    return result;
}

#define PROMISED set_up_with_ttl, tear_down

static void look(struct facts *ret) {
    scene_facts(&group, LEADER_PLACE, ret);
    for (uint32_t c = 0; c < spec()->capacity_count && ready_copies != UINT32_MAX; c++) {
        scene_read_copies(
            ret, c, NONE_INDEX,
            (struct copies_facts){.known = true, .asked = ready_copies, .ready = ready_copies});
    }
}

/* NULL stands for no promise. */
static void expect_promise(const char *text) {
    struct facts facts;
    look(&facts);
    keep(document_status(&facts));
    if (text == NULL) {
        expect_null("services.0.served");
    } else {
        expect_text("services.0.served.text", text);
    }
}

static void show_plan(enum execution_kind kind) {
    static struct move_preview move;
    struct facts facts;
    look(&facts);
    uint32_t to = execution_kind_moves(kind) ? WEST : EAST;
    assert_int_equal(preview_move(&facts, 0, kind, to, 0, &move), CORE_OK);
    keep(document_plan(&facts, &move));
}

static void pass(uint32_t seconds) {
    (void)group_run(&group, EVERYBODY, all_up, seconds, 1000, NULL);
}

/* Carries the move out until the first step of that kind is in that phase. */
static void carry_on_until(enum step_kind kind, enum step_phase phase) {
    while (execution_find_step(group_execution(&group), kind)->phase != phase) {
        group_rule(&group, 0);
        struct command *next = group_next_step(&group, 0);
        assert_non_null(next);
        assert_int_equal(group_do(&group, next), CORE_OK);
    }
}

static void begin(enum execution_kind kind, const char *to) {
    assert_int_equal(group_move(&group, to, kind, 0), CORE_OK);
}

static void move_with_copies_after(const char *to, uint32_t seconds) {
    begin(EXECUTION_SWITCHOVER, to);
    pass(seconds);
    group_carry_out(&group);
    pass(2);
}

/* Moves to the west and back. The second move finds its copies running. */
static void drill(uint32_t seconds) {
    spec()->policy.cooldown_ms = 0;
    move_with_copies_after("us-west-2", seconds);
    move_with_copies_after("us-east-1", 0);
}

TEST(test_at_rest, PROMISED) {
    expect_promise("about 112s");
    expect_number("services.0.served.in_ms", 112000);
    expect_text("services.0.served.parts.0.part", "detection");
    expect_number("services.0.served.parts.0.ms", 10000);
    assert_int_equal(json_array_size(at("services.0.served.parts")), 5);
    assert_int_equal(json_array_size(at("services.0.served.on_top")), 0);
    expect_number("services.0.next.in_ms", 40000);
    set_mode(MODE_ADVISE);
    (void)spec_add_capacity(&group.state->spec, "app");
    expect_promise(golden(1));
    expect_text("services.0.served.on_top.1", "copies");
}

TEST(test_a_service_that_would_stay_has_no_promise, PROMISED) {
    set_mode(MODE_OBSERVE);
    expect_promise(NULL);
    set_mode(MODE_AUTO);
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    expect_promise(NULL);
    let_east_die(12000);
    expect_promise(NULL);
    assert_null(strstr(json_string_value(at("summary")), "all users"));
}

TEST(test_the_plan_promises_no_failover_that_would_not_come, PROMISED) {
    assert_int_equal(group_override(&group, OVERRIDE_MAINTENANCE, "us-east-1", 0), CORE_OK);
    show_plan(EXECUTION_FAILOVER);
    expect_null("served_after_outage");
}

TEST(test_the_ttl_of_the_spec_counts_only_if_the_zone_has_it, PROMISED) {
    struct facts facts;
    look(&facts);
    scene_read_targets(&facts,
                       (struct target_facts){.result = TARGET_RIGHT, .ttl = "300s in the zone"});
    keep(document_status(&facts));
    expect_text("services.0.served.text", "about 102s, plus the time for caches to expire");
}

static void show_caches(void) {
    struct facts facts;
    look(&facts);
    keep(document_status(&facts));
}

TEST(test_status_counts_the_ttl_down_after_a_move, PROMISED) {
    begin(EXECUTION_FAILOVER, "us-west-2");
    show_caches();
    expect_null("caches");
    group_carry_out(&group);
    pass(4);
    show_caches();
    expect_text("caches", "DNS caches may send users to the old region for another 6s.");
    pass(6);
    show_caches();
    expect_null("caches");
}

TEST(test_the_countdown, PROMISED) {
    let_east_die(12000);
    expect_promise("about 90s");
    expect_text("summary_parts.statement", golden(1));
    set_mode(MODE_ADVISE);
    expect_promise("about 90s, plus the time for approval");
    expect_text("summary", golden(2));
    (void)group_run(&group, WITHOUT_EAST, east_down, 60, 1000, NULL);
    expect_promise("about 72s, plus the time for approval");
    expect_text("summary_parts.statement", golden(3));
}

TEST(test_the_start_of_copies_is_known_from_earlier_moves, PROMISED) {
    struct spec_capacity *capacity = spec_add_capacity(&group.state->spec, "app");
    drill(1); /* the copies were running already */
    expect_promise("about 112s" COPIES_ON_TOP);
    drill(25);
    expect_promise("about 137s");
    drill(5);
    expect_promise("about 137s");
    capacity->ready_within_ms = 20000;
    expect_promise("about 112s" COPIES_ON_TOP);
}

static void raise_early(void) {
    struct spec_capacity *capacity = spec_add_capacity(&group.state->spec, "app");
    capacity->has_standby = true;
    capacity->standby = 1;
    capacity->replicas = 4;
    spec()->policy.prepare = PREPARE_SUSPECTED;
}

TEST(test_an_early_raise_starts_the_copies_during_confirm, PROMISED) {
    raise_early();
    expect_promise("about 112s" COPIES_ON_TOP);
    drill(25);
    expect_promise("about 112s");
    drill(50);
    expect_promise("about 132s");
    let_east_die(12000);
    assert_int_equal(group_service(&group)->suspect.raised, BIT(WEST));
    expect_promise("about 111s"); /* the raise began a second after the suspicion */
    assert_true(group_run(&group, WITHOUT_EAST, east_down, 60, 1000, is_moving));
    expect_promise("about 93s");
}

TEST(test_a_start_is_measured_from_the_early_raise, PROMISED) {
    raise_early();
    spec()->policy.cooldown_ms = 0;
    let_east_die(0);
    assert_true(group_run(&group, WITHOUT_EAST, east_down, 60, 1000, is_moving));
    carry_on_until(STEP_SCALE, STEP_ATTEMPTED);
    (void)group_run(&group, WITHOUT_EAST, east_down, 21, 1000, NULL);
    group_carry_out(&group);
    pass(40);
    move_with_copies_after("us-east-1", 0);
    show_plan(EXECUTION_FAILOVER);
    expect_text("served.text", "about 122s"); /* the copies needed 50 s, not 21 s */
}

TEST(test_copies_that_run_cost_no_time, PROMISED) {
    spec_add_capacity(&group.state->spec, "app")->replicas = 12;
    ready_copies = 5;
    expect_promise("about 112s" COPIES_ON_TOP);
    ready_copies = 6;
    expect_promise("about 112s");
    show_plan(EXECUTION_SWITCHOVER); /* which waits for all of them */
    expect_text("served.text", "about 72s" COPIES_ON_TOP);
}

TEST(test_the_plan, PROMISED) {
    spec()->policy.lease_ms = group_service(&group)->longest_lease_ms = 15000;
    (void)spec_add_capacity(&group.state->spec, "app");
    drill(25);
    show_plan(EXECUTION_FAILOVER);
    expect_text("served.text", "about 97s"); /* the copies start while the lease runs out */
    /* After an outage, a service with nothing to promote keeps its lease until they are ready. */
    expect_text("served_after_outage.text", "about 153s");
    show_plan(EXECUTION_SWITCHOVER);
    expect_text("served.text", "about 113s");
    show_plan(EXECUTION_REPAIR);
    expect_null("served");
    expect_null("served_after_outage");
    let_east_die(1000);
    show_plan(EXECUTION_FAILOVER);
    expect_null("served_after_outage");
}

TEST(test_a_lease_that_waits_for_the_copies_counts_on_top_of_them, PROMISED) {
    spec()->policy.lease_ms = group_service(&group)->longest_lease_ms = 15000;
    (void)spec_add_capacity(&group.state->spec, "app");
    drill(25);
    let_east_die(12000);
    expect_promise("about 131s");
    assert_true(group_run(&group, WITHOUT_EAST, east_down, 60, 1000, is_moving));
    expect_promise("about 113s");
    carry_on_until(STEP_SCALE, STEP_ATTEMPTED);
    (void)group_run(&group, WITHOUT_EAST, east_down, 24, 1000, NULL);
    expect_promise("about 89s");
}

TEST(test_a_move_counts_down, PROMISED) {
    (void)spec_add_capacity(&group.state->spec, "app");
    drill(25);
    begin(EXECUTION_FAILOVER, "us-west-2");
    pass(10);
    expect_promise("about 87s");
    assert_non_null(strstr(json_string_value(at("summary")),
                           "to us-west-2, and serves all users there in about 87s. "));
    pass(21);
    expect_promise("about 72s" COPIES_ON_TOP);
    carry_on_until(STEP_DNS, STEP_ATTEMPTED);
    expect_promise("about 70s");
    pass(10); /* Route 53 doesn't answer */
    expect_promise(NULL);
    carry_on_until(STEP_DNS, STEP_ACCEPTED);
    pass(20);
    expect_promise("about 50s");
    pass(50);
    expect_promise(NULL);
}

TEST(test_a_paused_move_has_no_promise, PROMISED) {
    begin(EXECUTION_FAILOVER, "us-west-2");
    expect_promise("about 72s");
    assert_int_equal(group_override(&group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    expect_promise(NULL);
}

TEST(test_the_latch_moves_users_while_route_53_is_silent, PROMISED) {
    spec_add_latch(&group.state->spec);
    expect_promise("about 112s");
    group_service(&group)->armed = true;
    expect_promise("about 92s");
    begin(EXECUTION_FAILOVER, "us-west-2");
    carry_on_until(STEP_SWITCH, STEP_DONE);
    struct execution *execution = &group_service(&group)->execution;
    struct step *latch = &execution->steps[execution->step_count - 1];
    assert_true(step_is_latch(latch));
    latch->phase = STEP_DONE;
    latch->ended_wall_ms = group.wall_ms;
    pass(30);
    expect_promise("about 20s");
    pass(14);
    expect_promise("about 6s");
    pass(6);
    expect_promise(NULL);
}

TEST(test_the_http_port_makes_the_same_promise, PROMISED) {
    struct facts facts;
    spec_add_latch(&group.state->spec);
    group_service(&group)->armed = true;
    look(&facts);
    scene_read_latch(&facts, (struct latch_facts){.follows_ms = 20000});
    keep(document_status(&facts));
    expect_text("services.0.served.text", "about 72s");
    keep(document_status_for_http(&facts));
    expect_text("services.0.served.text", "about 72s");
}

#define SERVER_ON_TOP ", plus the time for DNS changes to work again"

TEST(test_users_wait_for_a_primary_server_that_dies_with_the_region, PROMISED) {
    struct spec_zone *zone = &spec()->zones[0];
    struct spec_region *regions = group.state->spec.regions;
    spec_make_zone_own(zone);
    expect_promise("about 54s");
    (void)TEXT_COPY(regions[EU].risk_group, "one");
    (void)TEXT_COPY(regions[EAST].risk_group, "one");
    expect_promise("about 54s" SERVER_ON_TOP);
    regions[EAST].risk_group[0] = '\0';
    (void)TEXT_COPY(zone->server_region, "us-west-2");
    expect_promise("about 54s");
    (void)TEXT_COPY(zone->server_region, "us-east-1");
    expect_promise("about 54s" SERVER_ON_TOP);
    expect_text("services.0.served.on_top.0", "dns_server");
    show_plan(EXECUTION_SWITCHOVER);
    expect_text("served.text", "about 14s");
    show_plan(EXECUTION_FAILOVER);
    expect_text("served.text", "about 14s" SERVER_ON_TOP);

    let_east_die(12000);
    expect_promise("about 32s" SERVER_ON_TOP);
    assert_non_null(strstr(json_string_value(at("summary")), SERVER_ON_TOP));
    assert_true(group_run(&group, WITHOUT_EAST, east_down, 60, 1000, is_moving));
    carry_on_until(STEP_DNS, STEP_ATTEMPTED);
    expect_promise("about 12s" SERVER_ON_TOP);
    carry_on_until(STEP_DNS, STEP_ACCEPTED);
    expect_promise("about 12s");
}

TEST(test_users_wait_for_a_zone_that_the_leader_cannot_reach, PROMISED) {
    let_east_die(12000);
    group.input.readings[0].zones_fail = true;
    expect_promise("about 90s" SERVER_ON_TOP);
    assert_true(group_run(&group, WITHOUT_EAST, east_down, 60, 1000, is_moving));
    carry_on_until(STEP_DNS, STEP_ATTEMPTED);
    expect_promise("about 70s" SERVER_ON_TOP);
    carry_on_until(STEP_DNS, STEP_ACCEPTED);
    expect_promise("about 70s");
}

static void expect_rto_row(uint64_t rto_ms, const char *result) {
    static struct move_preview move;
    struct facts facts;
    bool is_ready;
    const char *found = NULL;
    size_t i;
    const json_t *row;
    spec()->rto_ms = rto_ms;
    look(&facts);
    assert_int_equal(document_ready_move(&facts, 0, WEST, &move), CORE_OK);
    keep(document_ready(&facts, &move, &is_ready));
    json_array_foreach(at("rows"), i, row) {
        if (text_equal(json_string_value(json_object_get(row, "what")), "rto")) {
            assert_string_equal(json_string_value(json_object_get(row, "value")),
                                "a failover serves all users in about 137s");
            found = json_string_value(json_object_get(row, "result"));
        }
    }
    assert_string_equal(found == NULL ? "no row" : found, result);
}

TEST(test_ready_compares_the_time_with_the_objective, PROMISED) {
    (void)spec_add_capacity(&group.state->spec, "app");
    drill(25);
    expect_rto_row(0, "no row");
    expect_rto_row(137000, "pass");
    expect_rto_row(136000, "warning");
}

TEST(test_a_switchover_says_what_users_will_notice, PROMISED) {
    show_plan(EXECUTION_FAILOVER);
    expect_null("interruption");
    show_plan(EXECUTION_SWITCHOVER);
    expect_text("interruption", golden(1));
    spec()->policy.lease_ms = group_service(&group)->longest_lease_ms = 20000;
    show_plan(EXECUTION_SWITCHOVER);
    expect_text("interruption", golden(2));
    uint32_t zone_count = spec()->zone_count;
    spec()->zone_count = 0;
    show_plan(EXECUTION_SWITCHOVER);
    assert_non_null(
        strstr(json_string_value(at("interruption")),
               "Load balancers still send users to us-east-1 for a time that Noctua can't"));
    spec()->zone_count = zone_count;
    let_east_die(0);
    show_plan(EXECUTION_SWITCHOVER);
    expect_text("interruption", golden(3));
}
