/* What is so now: status, services, nodes. Expected texts are what operators read: a change here is
 * a change of the interface. */
#include <string.h>

#include "test.h"
#include "golden.h"
#include "base/text.h"
#include "explain/page.h"
#include "shown.h"

/* --- status --- */

TEST(test_status_well, SHOWN) {
    show(document_status, LEADER_PLACE);
    expect_text("cluster", "prod");
    expect_text("leader", "n2");
    expect_text("automation", "on");
    expect_number("nodes.seen", 3);
    expect_number("nodes.total", 3);
    expect_number("spare_observers", 0);
    assert_true(json_is_false(at("stale")));
    expect_text("services.0.name", "nocturnal");
    expect_text("services.0.active", "us-east-1");
    expect_text("services.0.state", "ok");
    expect_text("services.0.target", "us-west-2");
    expect_text("services.0.if_active_died", "moves in ~40s");
    expect_null("services.0.lag_ms");
    expect_null("services.0.confirming_ms");
    show(document_status, 0);
    assert_true(json_is_true(at("stale")));
    expect_number("age_ms", 20);
    expect_text("services.0.if_active_died", "moves in ~40s");
}

/* The leader still has a recent report of a node that has just ended. */
TEST(test_a_node_without_a_link_is_not_counted, SHOWN) {
    struct facts facts;
    scene_facts(&group, LEADER_PLACE, &facts);
    facts.links[0].up = false;
    keep(document_status(&facts));
    expect_number("nodes.seen", 2);
    expect_text("summary", golden(1));
    expect_text("level", "know");
    keep(document_nodes(&facts));
    expect_text("nodes.0.role", "silent");
    expect_number("quorum.seen", 2);
}

/* The votes of a node that has just ended count for some more seconds, but people must not be told
 * that a failover could still rely on them. */
TEST(test_a_silent_witness_ends_automatic_failovers_at_once, SHOWN) {
    struct facts facts;
    scene_facts(&group, LEADER_PLACE, &facts);
    facts.links[2].up = false;
    keep(document_status(&facts));
    expect_text("summary", golden(1));
    expect_text("outlook", golden(2));
    assert_int_equal(json_array_size(at("concerns")), 0);
}

/* Links that have only just dropped raise no alarm, but nor may `status` promise a quorum. */
TEST(test_a_leader_that_has_just_lost_all_links, SHOWN) {
    struct facts facts;
    scene_facts(&group, LEADER_PLACE, &facts);
    facts.links[0].up = facts.links[2].up = false;
    keep(document_status(&facts));
    assert_int_equal(json_array_size(at("concerns")), 0);
    expect_text("summary", golden(1));
    facts.quorum_contact_ms = facts.now_ms - 20000;
    keep(document_status(&facts));
    assert_non_null(strstr(json_string_value(at("summary")), "Start the silent nodes: n1, n3."));
}

/* What `evacuate` goes by. */
TEST(test_status_of_moves, SHOWN) {
    (void)spec_add_capacity(&group.state->spec, "app");
    group.state->spec.services[0].rto_ms = 900000;
    show(document_status, LEADER_PLACE);
    expect_text("services.0.verdict", "up");
    expect_number("services.0.rto_ms", 900000);
    expect_text("services.0.move.kind", "adopt");
    expect_text("services.0.move.phase", "ended");
    expect_text("services.0.move.result", "done");
    expect_null("services.0.move.step");
    expect_text("regions.0.name", "us-east-1");
    assert_true(json_is_false(at("regions.0.maintenance")));
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    show(document_status, LEADER_PLACE);
    expect_number("services.0.move.epoch", 2);
    expect_text("services.0.move.phase", "preparing");
    expect_text("services.0.move.step", "scale-app");
    expect_text("services.0.move.from", "us-east-1");
    expect_text("services.0.move.to", "us-west-2");
    expect_text("services.0.move.result", "-");
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    show(document_status, LEADER_PLACE);
    expect_text("services.0.move.phase", "decided");
    struct execution *execution = &group.state->services[0].execution;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        bool raises = step_kinds[execution->steps[i].kind].stage == STAGE_CAPACITY;
        execution->steps[i].phase = raises ? execution->steps[i].phase : STEP_DONE;
    }
    show(document_status, LEADER_PLACE);
    expect_text("services.0.move.phase", "raising");
    expect_text("services.0.move.step", "scale-app");
    assert_int_equal(group_override(&group, OVERRIDE_MAINTENANCE, "us-east-1", 0), CORE_OK);
    show(document_status, LEADER_PLACE);
    assert_true(json_is_false(at("regions.0.maintenance"))); /* of one service */
    group.state->overrides[0].service[0] = '\0';
    show(document_status, LEADER_PLACE);
    assert_true(json_is_true(at("regions.0.maintenance")));
}

static void expect_state(const char *word) {
    show(document_status, LEADER_PLACE);
    expect_text("services.0.state", word);
}

TEST(test_status_words, SHOWN) {
    assert_int_equal(group_override(&group, OVERRIDE_MAINTENANCE, "us-west-2", 0), CORE_OK);
    expect_state("ok"); /* the target's maintenance isn't the service's state */
    expect_text("services.0.if_active_died", "stays: no region can take over");
    assert_int_equal(group_override(&group, OVERRIDE_MAINTENANCE, "us-east-1", 0), CORE_OK);
    expect_state("maintenance");
    assert_int_equal(group_override(&group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    expect_state("paused");
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    expect_state("vetoed");
    group.state->services[0].half_moved = true;
    expect_state("half-moved");
    group.state->services[0].half_moved = false;
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER,
                                GATE_BIT(GATE_VETOED) | GATE_BIT(GATE_PAUSED) |
                                    GATE_BIT(GATE_TARGET_MAINTENANCE)),
                     CORE_OK);
    expect_state("moving");
    expect_null("services.0.if_active_died");
    group.state->halted = true;
    show(document_status, LEADER_PLACE);
    expect_text("automation", "halted");
}

/* The active region fails while a switchover waits for copies: that one gives way. */
TEST(test_a_suspicion_comes_before_a_preparation, SHOWN) {
    (void)spec_add_capacity(&group.state->spec, "app");
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    assert_int_equal(group_step(&group, COMMAND_INTENT, &(const struct command_step){.step = 1}),
                     CORE_OK);
    expect_state("moving");
    let_east_die(12000);
    expect_state("confirming");
    show_service(document_service, LEADER_PLACE);
    assert_true(text_starts_with(json_string_value(at("sentence")), "The service moves to"));
    set_mode(MODE_ADVISE);
    (void)group_run(&group, WITHOUT_EAST, east_down, 25, 1000, NULL);
    explain();
    expect_text("choices.0", "noctuactl approve nocturnal --to us-west-2");
}

TEST(test_status_of_a_suspicion, SHOWN) {
    let_east_die(12000);
    expect_state("confirming");
    expect_text("services.0.suspect_region", "us-east-1");
    expect_number("services.0.confirming_ms", 12000);
    expect_text("services.0.if_active_died", "moves in 18s");
    /* Votes that are missing only pause the window. */
    (void)group_run(&group, BIT(WEST), east_down, 8, 1000, NULL);
    expect_state("suspect");
}

/* Probes that hang outlast `confirm`; refused ones don't. */
TEST(test_status_of_slow_probes, SHOWN) {
    group.state->spec.services[0].checks[0].timeout_ms = 10000;
    show(document_status, LEADER_PLACE);
    expect_text("services.0.if_active_died", "moves in ~85s");
    let_east_die(12000);
    show(document_status, LEADER_PLACE);
    expect_text("services.0.if_active_died", "moves in 18s to 28s");
    assert_non_null(strstr(json_string_value(at("summary")), "to us-west-2 in 18s to 28s, "));
    show_service(document_service, LEADER_PLACE);
    expect_text("sentence", golden(1));
    group.state->spec.services[0].policy.confirm_ms = 10000;
    show(document_status, LEADER_PLACE);
    assert_non_null(strstr(json_string_value(at("summary")), "to us-west-2 within 28s, "));
}

TEST(test_status_not_adopted, SHOWN) {
    group_close(&group);
    group_open(&group);
    group_report(&group, EVERYBODY, all_up);
    expect_state("not-adopted");
    expect_null("services.0.active");
    expect_null("spare_observers");
    show_service(document_service, LEADER_PLACE);
    expect_text("sentence", golden(1));
    explain();
    expect_text("headline", "NOT MOVED: the service has not been adopted");
    expect_text("choices.0", "noctuactl adopt nocturnal --to us-east-1 --reason \"...\"");
}

/* --- service --- */

TEST(test_service, SHOWN) {
    let_east_die(12000);
    for (uint32_t n = 1; n < 3; n++) {
        struct report_opinion *opinion = &group.reports[n]->opinions[0][EAST];
        opinion->failing_ms = 16000 + 1000 * n;
        (void)TEXT_COPY(opinion->worst_check, "api");
        (void)TEXT_COPY(opinion->worst_code, "timeout");
    }
    show_service(document_service, LEADER_PLACE);
    expect_text("nodes.0.name", "n1");
    expect_text("nodes.0.region", "us-east-1");
    expect_text("regions.0.name", "us-east-1");
    expect_text("regions.0.verdict", "down");
    expect_text("regions.0.opinions.0", "silent");
    expect_text("regions.0.opinions.1", "down");
    expect_number("regions.0.votes.down", 2);
    expect_number("regions.0.votes.need", 2);
    expect_text("regions.0.worst.check", "api");
    expect_text("regions.0.worst.code", "timeout");
    expect_number("regions.0.worst.failing_ms", 18000);
    expect_text("regions.1.name", "us-west-2");
    expect_text("regions.1.verdict", "up");
    expect_null("regions.1.worst");
    assert_int_equal(json_array_size(at("regions")), 2); /* the witness can't serve */
    expect_number("suspect.confirming_ms", 12000);
    expect_text("suspect.moves_to", "us-west-2");
    expect_text("sentence", golden(1));
    /* A follower knows its own stopwatch, and no clocks. */
    show_service(document_service, 2);
    expect_number("suspect.confirming_ms", 12000);
    expect_text("sentence", golden(2));
    /* Without a report about the window, it knows the age only of a window that has just opened. */
    group.reports[2]->windows[0] = (struct report_window){0};
    show_service(document_service, 2);
    expect_null("suspect.confirming_ms");
    group_service(&group)->suspect.since_wall_ms = group.wall_ms;
    show_service(document_service, 2);
    expect_number("suspect.confirming_ms", 0);
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 60000), CORE_OK);
    show_service(document_service, LEADER_PLACE);
    expect_text("sentence", "The service stays in us-east-1: alice vetoed moves 0s ago.");
    expect_text("overrides.0.kind", "veto");
    expect_text("overrides.0.until_at", "2023-11-14T22:14:36.000Z");
}

/* A vote stays in the state for some seconds after its node has ended, and for ever without a
 * quorum. */
TEST(test_old_votes_are_not_shown_as_current, SHOWN) {
    struct facts facts;
    scene_facts(&group, LEADER_PLACE, &facts);
    facts.links[EAST].up = false;
    keep(document_service(&facts, 0));
    expect_text("regions.0.opinions.0", "silent");
    expect_text("regions.0.opinions.2", "up");
    expect_text("regions.0.verdict", "up");

    scene_facts(&group, EU, &facts);
    facts.links[EAST].up = false;
    facts.quorum_contact_ms = facts.now_ms - 20000;
    group.reports[EU]->opinions[0][EAST].value = OPINION_DOWN;
    keep(document_service(&facts, 0));
    expect_text("regions.0.opinions.0", "silent");
    expect_text("regions.0.opinions.1", "unknown");
    expect_text("regions.0.opinions.2", "down");
    expect_text("regions.0.verdict", "unknown");
    expect_number("regions.0.votes.up", 0);
    keep(document_status(&facts));
    expect_text("services.0.verdict", "unknown");
    keep(document_page(&facts, "", "n3"));
    expect_text("services.0.places.0.verdict", "unknown");
}

/* A follower may lag behind the log, and reads no target. */
TEST(test_only_the_leader_says_that_all_is_well, SHOWN) {
    show(document_status, EU);
    expect_text("summary", golden(1));
    expect_null("level");
}

static void expect_blocked(const char *to, uint32_t gates, const char *text) {
    struct event event = {.kind = EVENT_BLOCKED, .value = gates};
    (void)TEXT_COPY(event.to, to);
    keep(document_event(&event, 1));
    expect_text("text", text);
}

TEST(test_a_blocked_move_in_the_history, SHOWN) {
    expect_blocked("us-west-2", GATE_BIT(GATE_MODE) | GATE_BIT(GATE_PAUSED),
                   "to us-west-2: moves are paused (gate paused)");
    expect_blocked("", GATE_BIT(GATE_COOLDOWN) | GATE_BIT(GATE_TARGET_HEALTHY), golden(1));
    for (enum gate gate = 0; gate < GATE_COUNT; gate++) {
        keep(document_event(&(struct event){.kind = EVENT_BLOCKED, .value = GATE_BIT(gate)}, 1));
        assert_non_null(strstr(json_string_value(at("text")), gate_word(gate)));
        assert_null(strstr(json_string_value(at("text")), "(null)"));
    }
}

TEST(test_a_blocked_move_without_a_destination_leaves_the_cause_to_its_rows, SHOWN) {
    struct event event = {.kind = EVENT_BLOCKED,
                          .value = GATE_BIT(GATE_COOLDOWN) | GATE_BIT(GATE_TARGET_HEALTHY) |
                                   GATE_BIT(GATE_REPLICATION_LAG) | GATE_BIT(GATE_DATABASE_TARGET),
                          .lack_rows = 1 << 1};
    keep(document_event(&event, 1));
    expect_text("text", golden(1));
    expect_text("rule_rows.0.row", "maintenance");
}

TEST(test_modes, SHOWN) {
    set_mode(MODE_OBSERVE);
    show(document_status, LEADER_PLACE);
    expect_text("services.0.if_active_died", "nothing: observe");
    set_mode(MODE_ADVISE);
    show(document_status, LEADER_PLACE);
    expect_text("services.0.if_active_died", "asks for approval in ~40s");
    let_east_die(35000);
    show_service(document_service, LEADER_PLACE);
    expect_text("suspect.note", "approval-wanted");
    expect_text("sentence", "The service moves to us-west-2 when you approve.");
    explain();
    expect_text("headline", golden(1));
    expect_text("choices.0", "noctuactl approve nocturnal --to us-west-2");
    set_mode(MODE_OBSERVE);
    (void)group_run(&group, WITHOUT_EAST, east_down, 1, 1000, NULL);
    struct facts facts;
    scene_facts(&group, LEADER_PLACE, &facts);
    struct history_query query = {.service = "nocturnal"};
    keep(document_history(&facts, &query));
    expect_text("moves.0.kind", "would-have");
    expect_text("moves.0.result", "observe");
    expect_null("moves.0.epoch");
    expect_text("moves.0.to", "us-west-2");
}

/* --- nodes --- */

TEST(test_nodes, SHOWN) {
    (void)group_run(&group, WITHOUT_EAST, all_up, 8, 1000, NULL);
    (void)TEXT_COPY(group.reports[2]->version, "0.3.0");
    group.reports[2]->control_total = 2;
    group.reports[2]->control_reachable = 1;
    show(document_nodes, LEADER_PLACE);
    expect_text("nodes.0.role", "silent");
    expect_number("nodes.0.behind_ms", 8000);
    expect_null("nodes.0.control");
    expect_text("nodes.1.role", "leader");
    expect_number("nodes.1.behind_ms", 0);
    expect_text("nodes.2.role", "follower");
    expect_text("nodes.2.version", "0.3.0");
    expect_number("nodes.2.control.reachable", 1);
    expect_text("sentence", "Quorum 2 of 3. Losing one more stops automation.");
}

/* A check that some nodes can't make counts neither way; what a region fails by goes before it. */
TEST(test_unmade_checks, SHOWN) {
    struct spec_check *check = &group.state->spec.services[0].checks[0];
    struct report_opinion *first = &group.reports[0]->opinions[0][EAST];
    struct report_opinion *third = &group.reports[2]->opinions[0][EAST];
    show_service(document_service, LEADER_PLACE);
    assert_int_equal(json_array_size(at("concerns")), 0);
    (void)TEXT_COPY(check->ca_file, "/etc/ca.pem");
    (void)TEXT_COPY(check->key_file, "/etc/client.key");
    (void)TEXT_COPY(first->worst_check, "api");
    (void)TEXT_COPY(first->worst_code, "key_encrypted");
    (void)TEXT_COPY(third->worst_check, "api");
    (void)TEXT_COPY(third->worst_code, "ca_file");
    show_service(document_service, LEADER_PLACE);
    expect_text("concerns.0", golden(1));
    expect_text("concerns.1", golden(2));
    expect_text("regions.0.worst.check", "api");
    expect_number("regions.0.worst.failing_ms", 0);
    (void)TEXT_COPY(third->worst_code, "ca_missing");
    (void)TEXT_COPY(first->worst_code, "key_other");
    show_service(document_service, LEADER_PLACE);
    expect_text("concerns.0", "check api on n3: /etc/ca.pem isn't there (`ca`)");
    expect_text("concerns.1", golden(3));
    (void)TEXT_COPY(third->worst_code, "compressed");
    show_service(document_service, LEADER_PLACE);
    expect_text("concerns.2", golden(4));
    third->failing_ms = 4000;
    (void)TEXT_COPY(third->worst_code, "timeout");
    show_service(document_service, LEADER_PLACE);
    expect_text("regions.0.worst.code", "timeout");
    assert_int_equal(json_array_size(at("concerns")), 1);
}

TEST(test_an_intent_is_explained, SHOWN) {
    keep(document_event(&(struct event){.kind = EVENT_INTENT, .subject = "dns"}, 1));
    expect_text("text", "dns: the nodes have recorded this step before it begins");
}

static void show_adoption(void) {
    struct facts facts;
    struct move_preview preview;
    scene_facts(&group, LEADER_PLACE, &facts);
    assert_int_equal(preview_move(&facts, 0, EXECUTION_ADOPT, EAST, 0, &preview), CORE_OK);
    keep(document_plan(&facts, &preview));
}

TEST(test_an_own_zone_is_expected_to_change_at_once, SHOWN) {
    group.state->move_count = 0; /* an earlier adoption would give the estimate */
    show_adoption();
    expect_number("expected_ms", 30000);
    (void)TEXT_COPY(group.state->spec.services[0].zones[0].server, "192.0.2.53:53");
    show_adoption();
    expect_number("expected_ms", 2000);
}
