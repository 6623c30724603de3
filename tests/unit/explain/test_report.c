/* The figures of `report`, held against outages of known length. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "core/schedule.h"
#include "readings/outage_news.h"
#include "explain/past.h"
#include "explain/report.h"
#include "shown.h"

#define SECOND 1000LL
#define HOUR (3600 * SECOND)

static void report(uint64_t since_ms) {
    struct facts facts;
    scene_facts(&group, LEADER_PLACE, &facts);
    keep(document_report_since(&facts, "", since_ms));
}

/* The leader asks no name server, and ends the outage if nothing speaks against that. */
static void let_outage_end(void) {
    struct facts facts;
    struct outage_memory memory = {0};
    struct command *command = group_new(COMMAND_OUTAGE);
    scene_facts(&group, LEADER_PLACE, &facts);
    if (outage_find_news(facts.readings, facts.state, facts.policy, 0, &memory, &command->outage)) {
        assert_int_equal(group_apply(&group, command), CORE_OK);
    }
    free(command);
}

static void see_after(uint64_t ms, const enum opinion_value seen[REGION_MAX]) {
    assert_true(group_run(&group, EVERYBODY, seen, 1, ms, NULL));
    let_outage_end();
}

static void move_west_after(uint64_t ms) {
    group.now_ms += ms;
    group.wall_ms += ms;
    group_report(&group, EVERYBODY, east_down);
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    group_carry_out(&group);
    let_outage_end();
}

/* Up for 10 h, down for 5 s, up for 20 h, down for 17 s until a move, up for 6 h. */
static void live_through_two_outages(void) {
    group.state->spec.services[0].records[0].ttl_s = 10;
    group_service(&group)->watched_wall_ms = group.wall_ms;
    see_after(10 * HOUR, east_down);
    see_after(5 * SECOND, all_up);
    see_after(20 * HOUR, east_down);
    move_west_after(17 * SECOND);
    see_after(6 * HOUR, all_up);
}

TEST(test_figures, SHOWN) {
    live_through_two_outages();
    group.state->spec.services[0].rto_ms = 27 * SECOND;
    report(0);
    expect_number("outages.0.lasted_ms", 17 * SECOND);
    expect_text("outages.0.ending", "moved");
    expect_number("outages.1.lasted_ms", 5 * SECOND);
    expect_text("outages.1.ending", "came back");
    expect_number("services.0.outages", 2);
    expect_number("services.0.down_ms", 22 * SECOND);
    expect_number("services.0.mttr_ms", 11 * SECOND);
    expect_number("services.0.mtbf_ms", 18 * HOUR);
    expect_number("services.0.objectives.0.real_ms", 27 * SECOND);
    expect_text("services.0.objectives.0.result", "met");
    assert_true(json_is_array(at("runbooks")));
    group.state->spec.services[0].rto_ms--;
    report(0);
    expect_text("services.0.objectives.0.result", "MISSED");
}

TEST(test_since_and_how_far_the_data_reach, SHOWN) {
    live_through_two_outages();
    report(6 * HOUR + 7 * SECOND);
    assert_int_equal(json_array_size(at("outages")), 1);
    expect_number("services.0.down_ms", 7 * SECOND);
    expect_number("services.0.mttr_ms", 17 * SECOND);
    expect_number("services.0.mtbf_ms", 6 * HOUR);
    assert_true(json_is_false(at("services.0.is_cut")));
    report(HOUR);
    expect_number("services.0.outages", 0);
    expect_null("services.0.mtbf_ms");
    report(30 * DAY_MS);
    assert_true(json_is_true(at("services.0.is_cut")));
    expect_number("services.0.mtbf_ms", 18 * HOUR);

    group.state->outage_count += OUTAGE_MAX - 1; /* the ring has lost all before the second */
    report(7 * HOUR);
    assert_true(json_is_true(at("services.0.is_cut")));
    group_service(&group)->watched_wall_ms = 0;
    report(0);
    expect_null("services.0.from_at");
    expect_null("services.0.outages");
}

TEST(test_an_outage_that_lasts, SHOWN) {
    group.state->spec.services[0].rto_ms = HOUR;
    see_after(HOUR, east_down);
    see_after(9 * SECOND, east_down);
    report(0);
    expect_text("outages.0.ending", "lasts");
    expect_number("services.0.down_ms", 9 * SECOND);
    expect_null("services.0.mttr_ms");
    expect_text("services.0.objectives.0.result", "unknown");
}

TEST(test_the_database_against_its_objectives, SHOWN_WITH_SET) {
    group.state->spec.services[0].database_rpo_ms = 4 * SECOND;
    see_after(HOUR, east_down);
    move_west_after(SECOND);
    report(0);
    expect_number("services.0.objectives.1.real_ms", SECOND);
    expect_text("services.0.objectives.2.result", "met");
    struct move *move = &group.state->moves[group.state->move_count - 1];
    move->lost_ms = 4200;
    report(0);
    expect_number("services.0.objectives.2.real_ms", 4200);
    expect_text("services.0.objectives.2.result", "MISSED");
    move->lost_ms = UINT64_MAX;
    report(0);
    expect_text("services.0.objectives.2.result", "unknown");
}

TEST(test_success_rates, SHOWN) {
    uint64_t today = group.wall_ms / DAY_MS;
    struct run_day *days = group.state->run_days;
    days[0] = (struct run_day){today - 40, .backups = {.bad = 500}, .drills = {.good = 1},
                               .service = "nocturnal"};
    days[1] = (struct run_day){today, .backups = {.bad = 7}, .service = "other"};
    days[2] =
        (struct run_day){today, .backups = {.good = 499, .missed = 1}, .service = "nocturnal"};
    group.state->run_day_count = 3;
    report(30 * DAY_MS);
    expect_number("services.0.backups.percent", 99);
    expect_null("services.0.drills.percent");
    report(0);
    expect_number("services.0.backups.percent", 49);
    expect_number("services.0.drills.percent", 100);
}

TEST(test_post_mortem, SHOWN) {
    struct facts facts;
    live_through_two_outages();
    scene_facts(&group, LEADER_PLACE, &facts);
    assert_null(past_find_move(group.state, "nocturnal", 99));
    keep(document_post_mortem(
        &facts, 0, past_find_move(group.state, "nocturnal", group_service(&group)->epoch)));
    expect_text("move.by", "alice");
    expect_number("outage.lasted_ms", 17 * SECOND);
    expect_text("timeline.0.text", "n1 sees us-east-1 down");
    const json_t *timeline = at("timeline");
    const json_t *end = json_array_get(timeline, json_array_size(timeline) - 1);
    assert_string_equal(json_string_value(json_object_get(end, "kind")), "ended");
    assert_int_equal(json_integer_value(json_object_get(end, "wall_ms")) -
                         json_integer_value(at("timeline.0.wall_ms")),
                     17 * SECOND);
}
