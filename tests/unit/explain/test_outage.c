/* No outage is silent: for each reason that keeps a service in a dead region, what `status` says
 * and which alarms hold. Expected texts are what operators read. */
#include <string.h>

#include "test.h"
#include "golden.h"
#include "explain/concerns.h"
#include "base/text.h"
#include "shown.h"

#define FAILOVER "noctuactl failover nocturnal --to us-west-2 --reason \"...\""
#define WITHOUT_WITNESS (BIT(EAST) | BIT(WEST))

static const enum opinion_value west_down[REGION_MAX] = {OPINION_UP, OPINION_DOWN};
static const enum opinion_value nothing_known[REGION_MAX] = {OPINION_UNKNOWN};

struct heard {
    uint64_t alarms, told_once; /* bits */
    uint64_t down_after_ms;     /* `down` is not among the alarms while the usual window runs */
};

static void hear(void *context, const struct concern *concern) {
    struct heard *heard = context;
    if (concern->alarm == ALARM_DOWN && concern->page_after_ms > 30000) {
        heard->down_after_ms = concern->page_after_ms;
        return;
    }
    *(concern->told_once ? &heard->told_once : &heard->alarms) |= ALARM_BIT(concern->alarm);
}

static struct heard heard_of(const struct facts *facts) {
    struct heard heard = {0};
    concerns_of_alarms(facts, UINT64_MAX, hear, &heard);
    return heard;
}

/* On the leader, and on a follower that lives. */
static void expect_alarms(uint32_t follower, uint64_t alarms) {
    struct facts facts;
    scene_facts(&group, follower, &facts);
    assert_int_equal(heard_of(&facts).alarms, alarms);
    scene_facts(&group, LEADER_PLACE, &facts);
    assert_int_equal(heard_of(&facts).alarms, alarms);
    keep(document_status(&facts));
}

static void expect_within(const char *path, const char *part) {
    const char *text = json_string_value(at(path));
    assert_non_null(text);
    if (strstr(text, part) == NULL) {
        fail_msg("%s: '%s' is not in '%s'", path, part, text);
    }
}

static void pass_seconds(uint32_t living, const enum opinion_value *seen, uint32_t seconds) {
    (void)group_run(&group, living, seen, seconds, 1000, NULL);
}

TEST(test_all_is_well, SHOWN) {
    expect_alarms(EU, 0);
    expect_text("summary", "All is well: nocturnal serves from us-east-1.");
    expect_null("level");
    expect_within("outlook", "If one more region stops voting");
}

/* The wait for `down` runs from the start, or the page would come a minute after the suspicion. */
TEST(test_slow_probes_draw_the_window_out, SHOWN) {
    group.state->spec.services[0].checks[0].timeout_ms = 30000;
    let_east_die(12000);
    expect_alarms(EU, ALARM_BIT(ALARM_SUSPECT) | ALARM_BIT(ALARM_DOWN));
}

/* Otherwise each window would restart the wait, and a quorum that comes and goes could put the page
 * off without end. */
TEST(test_the_wait_for_down_goes_on_during_a_window, SHOWN) {
    struct facts facts;
    let_east_die(12000);
    scene_facts(&group, EU, &facts);
    assert_int_equal(heard_of(&facts).down_after_ms, 55000);
}

TEST(test_the_window_runs, SHOWN) {
    let_east_die(12000);
    expect_alarms(EU, ALARM_BIT(ALARM_SUSPECT));
    expect_text("summary", golden(1));
    expect_text("level", "now");
    assert_true(group_run(&group, WITHOUT_EAST, east_down, 40, 1000, is_moving));
    expect_alarms(EU, ALARM_BIT(ALARM_MOVING));
    expect_within("summary", "nocturnal is moving from us-east-1 to us-west-2, and serves");
    expect_text("level", "know");
}

/* A short move is told for some seconds after its end. A clock that is behind must not tell of it
 * again, however long ago the move was. */
TEST(test_a_clock_that_is_behind_pages_no_old_move, SHOWN) {
    struct facts facts;
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    group_carry_out(&group);
    scene_facts(&group, EU, &facts);
    assert_true(heard_of(&facts).alarms & ALARM_BIT(ALARM_MOVING));
    facts.wall_ms -= 2000; /* clocks that agree */
    assert_true(heard_of(&facts).alarms & ALARM_BIT(ALARM_MOVING));
    pass_seconds(EVERYBODY, all_up, 90);
    scene_facts(&group, EU, &facts);
    facts.wall_ms -= 600000;
    assert_false(heard_of(&facts).alarms & ALARM_BIT(ALARM_MOVING));
}

TEST(test_a_move_after_a_half_move, SHOWN) {
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    group.state->services[0].half_moved = true;
    show(document_status, LEADER_PLACE);
    expect_text("concerns.0.text", golden(1));
}

TEST(test_the_witness_is_away, SHOWN) {
    pass_seconds(WITHOUT_WITNESS, all_up, 12);
    expect_alarms(EAST, 0);
    expect_text("concerns.0.word", "too few observers");
    show(document_nodes, LEADER_PLACE);
    expect_text("sentence", golden(1));
    pass_seconds(WITHOUT_WITNESS, east_down, 40);
    expect_alarms(EAST, ALARM_BIT(ALARM_DOWN));
    expect_text("services.0.state", "looks-down");
    expect_text("summary", "Users seem to get no service. us-east-1 looks down. nocturnal does not "
                           "move by itself: a move needs the votes "
                           "of 2 other regions and has 1, n3 doesn't vote. To move it: " FAILOVER);
    explain();
    expect_text("headline", golden(2));
    expect_text("choices.0", FAILOVER);
}

TEST(test_the_witness_leaves_during_the_window, SHOWN) {
    assert_true(group_run(&group, EVERYBODY, east_down, 20, 1000, is_suspected));
    pass_seconds(WITHOUT_WITNESS, east_down, 60);
    expect_alarms(EAST, ALARM_BIT(ALARM_DOWN) | ALARM_BIT(ALARM_SUSPECT));
    expect_text("concerns.0.command", FAILOVER);
}

/* Leaders come and go, and none lasts long enough to commit an opinion. */
TEST(test_nothing_is_committed, SHOWN) {
    struct facts facts;
    struct report_opinion *own = &group.reports[EU]->opinions[0][EAST];
    *own = (struct report_opinion){.value = OPINION_DOWN, .failing_ms = 3000};
    scene_facts(&group, EU, &facts);
    assert_int_equal(heard_of(&facts).alarms, 0);
    own->failing_ms = 20000;
    assert_int_equal(heard_of(&facts).alarms, ALARM_BIT(ALARM_DOWN));
}

/* One node's path to the region is broken. A majority contradicts it, or nobody can tell. */
TEST(test_nodes_disagree, SHOWN) {
    group_report(&group, BIT(WEST), east_down);
    (void)group_policy(&group);
    expect_alarms(EU, 0);
    for (uint32_t second = 0; second < 8; second++) {
        group_second(&group);
        group_report(&group, BIT(WEST), east_down);
        group_report(&group, BIT(EU), all_up);
        (void)group_policy(&group);
    }
    expect_alarms(EU, ALARM_BIT(ALARM_DOWN));
    expect_within("concerns.0.text", "n3 sees it up, n1 doesn't vote");
    expect_text("concerns.0.command", "noctuactl explain nocturnal");
}

TEST(test_without_a_quorum, SHOWN) {
    struct facts facts;
    group_report(&group, BIT(EU), east_down);
    scene_facts(&group, EU, &facts);
    facts.leader_id = 0;
    facts.links[EAST].up = facts.links[WEST].up = false;
    facts.quorum_contact_ms = facts.now_ms - 15000;
    assert_int_equal(heard_of(&facts).alarms, ALARM_BIT(ALARM_DOWN) | ALARM_BIT(ALARM_NO_QUORUM));
    keep(document_status(&facts));
    expect_text("services.0.state", "looks-down");
    expect_within("summary", "us-east-1 looks down. n3 has no quorum, so nothing can move.");
    keep(document_service(&facts, 0));
    expect_text("level", "now");
}

/* The service has switched to the west, but the records still name the east. */
TEST(test_without_a_quorum_the_region_of_the_users_counts, SHOWN) {
    struct facts facts;
    group_service(&group)->active = WEST;
    group_service(&group)->users_behind = BIT(EAST);
    group_service(&group)->half_moved = true;
    group_report(&group, BIT(EU), east_down);
    scene_facts(&group, EU, &facts);
    facts.quorum_contact_ms = facts.now_ms - 15000;
    assert_int_not_equal(heard_of(&facts).alarms & ALARM_BIT(ALARM_DOWN), 0);
}

TEST(test_an_old_veto_silences_nothing, SHOWN) {
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    group.state->overrides[0].wall_ms -= UINT64_C(7) * 86400000;
    let_east_die(35000);
    expect_alarms(EU, ALARM_BIT(ALARM_SUSPECT) | ALARM_BIT(ALARM_BLOCKED));
    expect_within("concerns.0.text", "alice vetoed moves 7d ago");
    expect_within("concerns.0.command", "failover nocturnal --to us-west-2 --skip vetoed");
}

TEST(test_a_veto_of_tonight_is_told_once, SHOWN) {
    struct facts facts;
    let_east_die(5000);
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    pass_seconds(WITHOUT_EAST, east_down, 40);
    expect_alarms(EU, 0);
    expect_text("concerns.0.word", "DOWN");
    scene_facts(&group, EU, &facts);
    assert_int_equal(heard_of(&facts).told_once, ALARM_BIT(ALARM_DOWN));
    /* The region recovers, and dies again. */
    pass_seconds(EVERYBODY, all_up, 5);
    let_east_die(35000);
    expect_alarms(EU, ALARM_BIT(ALARM_SUSPECT) | ALARM_BIT(ALARM_BLOCKED));
}

/* Only a log entry ends a veto, but the person has asked for no longer a silence. */
TEST(test_without_a_quorum_a_veto_silences_only_for_its_time, SHOWN) {
    struct facts facts;
    let_east_die(5000);
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 60000), CORE_OK);
    pass_seconds(WITHOUT_EAST, east_down, 10);
    scene_facts(&group, EU, &facts);
    facts.leads = false;
    facts.leader_id = 0;
    assert_int_equal(heard_of(&facts).told_once, ALARM_BIT(ALARM_DOWN));
    facts.wall_ms += 60000;
    assert_int_equal(heard_of(&facts).told_once, 0);
    /* The quorum is back, but the entry that ends the veto hasn't come yet. */
    facts.leader_id = group.state->leader_id;
    assert_int_equal(heard_of(&facts).told_once, 0);
}

/* A run with `moves: hold` sets a veto, but nobody has decided about the outage. */
TEST(test_the_veto_of_a_run_silences_nothing, SHOWN) {
    let_east_die(5000);
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    pass_seconds(WITHOUT_EAST, east_down, 40);
    group.state->runs[group.state->run_count++] =
        (struct run){.number = group.state->overrides[0].index,
                     .phase = RUN_OPEN,
                     .service = "nocturnal",
                     .step_count = 1};
    expect_alarms(EU, ALARM_BIT(ALARM_SUSPECT) | ALARM_BIT(ALARM_BLOCKED));
    group.state->overrides[1] = group.state->overrides[0];
    group.state->overrides[group.state->override_count++].index++; /* a person's */
    expect_alarms(EU, 0);
}

/* The veto makes the decided move lapse, and a new window opens. */
TEST(test_a_veto_in_the_last_moment, SHOWN) {
    assert_true(group_run(&group, WITHOUT_EAST, east_down, 60, 1000, is_moving));
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    let_east_die(35000);
    expect_alarms(EU, 0);
}

TEST(test_a_pause, SHOWN) {
    assert_int_equal(group_override(&group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    let_east_die(35000);
    expect_alarms(EU, ALARM_BIT(ALARM_SUSPECT) | ALARM_BIT(ALARM_BLOCKED));
    expect_within("concerns.0.command", "--skip paused");
    group.state->overrides[0].wall_ms -= UINT64_C(5) * 3600000;
    expect_alarms(EU, ALARM_BIT(ALARM_SUSPECT) | ALARM_BIT(ALARM_BLOCKED) |
                          ALARM_BIT(ALARM_PAUSE_FORGOTTEN));
}

TEST(test_a_forgotten_maintenance, SHOWN) {
    assert_int_equal(group_override(&group, OVERRIDE_MAINTENANCE, "us-east-1", 0), CORE_OK);
    pass_seconds(WITHOUT_EAST, east_down, 40);
    expect_alarms(EU, ALARM_BIT(ALARM_DOWN));
    expect_text("services.0.state", "looks-down");
    expect_within("concerns.0.text", "alice put us-east-1 into maintenance");
    expect_text("concerns.0.command", FAILOVER);
    explain();
    expect_within("choices.0", "noctuactl unmaintenance us-east-1");
}

TEST(test_cooldown, SHOWN) {
    assert_true(group_run(&group, WITHOUT_EAST, east_down, 60, 1000, is_moving));
    group_carry_out(&group);
    pass_seconds(EVERYBODY, all_up, 10);
    pass_seconds(EVERYBODY, west_down, 40);
    expect_alarms(EU, ALARM_BIT(ALARM_SUSPECT) | ALARM_BIT(ALARM_BLOCKED));
    expect_within("summary", "gate cooldown blocks the move until 22:");
    expect_within("concerns.0.command", "failover nocturnal --to us-east-1 --reason");
}

TEST(test_clocks_differ, SHOWN) {
    struct facts facts;
    group.ahead_ms[EAST] = 7200000;
    group.ahead_ms[EU] = 3600000;
    pass_seconds(EVERYBODY, east_down, 60);
    assert_int_equal(group_service(&group)->epoch, 1);
    scene_facts(&group, LEADER_PLACE, &facts);
    assert_true(heard_of(&facts).alarms & (ALARM_BIT(ALARM_DOWN) | ALARM_BIT(ALARM_BLOCKED)));
    keep(document_status(&facts));
    expect_within("summary", "the nodes' clocks differ. To move it: " FAILOVER);
}

TEST(test_an_open_repair, SHOWN) {
    assert_int_equal(group_move(&group, "us-east-1", EXECUTION_REPAIR, 0), CORE_OK);
    pass_seconds(WITHOUT_EAST, east_down, 40);
    expect_alarms(EU, ALARM_BIT(ALARM_DOWN));
    expect_within("summary", "its repair is still open. The choices: noctuactl explain nocturnal");
}

/* A firewall answers the probes of both regions. */
TEST(test_both_regions_are_down, SHOWN) {
    pass_seconds(EVERYBODY, both_down, 40);
    for (uint32_t region = EAST; region <= WEST; region++) {
        struct report_opinion *opinion = &group.reports[EU]->opinions[0][region];
        opinion->failing_ms = 40000;
        (void)TEXT_COPY(opinion->worst_check, "api");
        (void)TEXT_COPY(opinion->worst_code, "status 403");
    }
    expect_alarms(EU, ALARM_BIT(ALARM_SUSPECT) | ALARM_BIT(ALARM_BLOCKED));
    expect_text("concerns.0.text", golden(1));
    show_service(document_service, LEADER_PLACE);
    expect_text("regions.0.worst.code", "status");
    expect_number("regions.0.worst.http_status", 403);
    explain();
    assert_int_equal(json_array_size(at("choices")), 3);
    expect_within("choices.2", "every region of the service looks down");
}

TEST(test_mode_observe_pages_nobody, SHOWN) {
    set_mode(MODE_OBSERVE);
    let_east_die(35000);
    expect_alarms(EU, 0);
    expect_within("summary", "mode observe only records moves. To move it: " FAILOVER);
    explain();
    expect_text("choices.0", FAILOVER);
}

TEST(test_nobody_can_probe, SHOWN) {
    struct facts facts;
    pass_seconds(EVERYBODY, nothing_known, 20);
    scene_facts(&group, LEADER_PLACE, &facts);
    assert_int_equal(heard_of(&facts).alarms, ALARM_BIT(ALARM_NOT_READY));
    keep(document_status(&facts));
    expect_text("concerns.0.word", "NOT WATCHED");
    expect_text("level", "soon");
    expect_number("spare_observers", -1);
    facts.wall_ms -= 3600000; /* a clock that is behind doesn't make the spec new again */
    keep(document_status(&facts));
    expect_text("concerns.0.word", "NOT WATCHED");
}

/* Right after an adoption, or a restart. */
TEST(test_first_probes_are_no_concern, SHOWN) {
    pass_seconds(EVERYBODY, nothing_known, 20);
    for (uint32_t n = 0; n < 3; n++) {
        (void)TEXT_COPY(group.reports[n]->opinions[0][EAST].worst_check, "api");
        (void)TEXT_COPY(group.reports[n]->opinions[0][EAST].worst_code, "ok");
    }
    show(document_status, LEADER_PLACE);
    assert_int_equal(json_array_size(at("concerns")), 0);
    expect_number("spare_observers", 0);
    for (uint32_t n = 0; n < 3; n++) {
        group.reports[n]->control_total = 3;
        group.reports[n]->control_reachable = 2;
    }
    show(document_status, LEADER_PLACE);
    assert_int_equal(json_array_size(at("concerns")), 0);
    for (uint32_t n = 0; n < 3; n++) { /* with so few control hosts, a node never votes */
        group.reports[n]->control_reachable = 1;
    }
    show(document_status, LEADER_PLACE);
    expect_text("concerns.0.word", "NOT WATCHED");
}

TEST(test_the_sentence_names_every_service, SHOWN) {
    uint32_t shop = spec_add_service(&group.state->spec, "shop");
    group.state->services[shop] = group.state->services[0];
    (void)TEXT_COPY(group.state->services[shop].name, "shop");
    let_east_die(12000);
    show(document_status, LEADER_PLACE);
    expect_within("summary", "nocturnal, shop need attention. us-east-1 is down.");
}

TEST(test_a_page_keeps_its_command_whole, SHOWN) {
    struct facts facts;
    struct concern concern = {.page = "nocturnal: a text that is too long",
                              .command = "noctuactl nodes"};
    char line[40];
    scene_facts(&group, LEADER_PLACE, &facts);
    concern_line(&facts, &concern, line, sizeof line);
    assert_string_equal(line, "nocturnal: a text that; noctuactl nodes");
}

static void let_fail(uint32_t region, enum opinion_errors errors, uint32_t percent) {
    group.errors[region] = errors;
    for (uint32_t n = 0; n < group.state->node_count; n++) {
        group.reports[n]->opinions[0][region].errors_percent = percent + n;
        group.reports[n]->opinions[0][region].errors_day_percent = 2 * percent;
    }
}

TEST(test_errors_without_the_key, SHOWN) {
    let_fail(EAST, ERRORS_MANY, 32);
    group.is_better[WEST] = true;
    pass_seconds(EVERYBODY, all_up, 2);
    expect_alarms(EU, ALARM_BIT(ALARM_ERRORS));
    expect_text("services.0.state", "errors");
    expect_within("summary", "us-east-1 fails 33% of its probes");
    expect_within("summary", "noctuactl switchover nocturnal --to us-west-2");
    assert_int_equal(json_integer_value(at("services.0.errors.0.day_percent")), 64);
    pass_seconds(EVERYBODY, east_down, 4); /* test_announcements.c has the second page's delay */
    assert_true(group_service(&group)->suspect.open);
    expect_alarms(EU, ALARM_BIT(ALARM_ERRORS) | ALARM_BIT(ALARM_SUSPECT));
}

TEST(test_all_is_not_well_beside_a_high_error_rate_without_an_alarm, SHOWN) {
    let_fail(EAST, ERRORS_FEW, 3);
    pass_seconds(EVERYBODY, all_up, 2);
    show(document_status, LEADER_PLACE);
    expect_within("summary", "All is well");
    let_fail(EAST, ERRORS_FEW, 32);
    pass_seconds(EVERYBODY, all_up, 2);
    expect_alarms(EU, 0);
    show(document_status, LEADER_PLACE);
    expect_within("summary", "but 33% of its recent probes in us-east-1 have failed");
}

TEST(test_errors_everywhere, SHOWN) {
    let_fail(EAST, ERRORS_TOO_MANY, 40);
    let_fail(WEST, ERRORS_TOO_MANY, 38);
    pass_seconds(EVERYBODY, all_up, 60);
    expect_alarms(EU, ALARM_BIT(ALARM_ERRORS));
    expect_within("summary", "moving won't help: us-west-2 fails 39% of its probes");
}

TEST(test_errors_that_will_move_the_service, SHOWN) {
    let_fail(EAST, ERRORS_TOO_MANY, 40);
    group.is_better[WEST] = true;
    pass_seconds(EVERYBODY, all_up, 10);
    expect_alarms(EU, ALARM_BIT(ALARM_ERRORS) | ALARM_BIT(ALARM_SUSPECT));
    expect_text("services.0.state", "confirming");
    expect_within("summary", "us-east-1 fails 41% of its probes");
    expect_within("summary", "nocturnal moves to us-west-2 in ");
}

TEST(test_errors_of_a_standby_page_nobody, SHOWN) {
    let_fail(WEST, ERRORS_MANY, 30);
    pass_seconds(EVERYBODY, all_up, 2);
    expect_alarms(EU, 0);
    expect_text("concerns.0.word", "standby errors");
}
