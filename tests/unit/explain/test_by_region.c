/* What `status` says of many services in one outage: its summary, the concerns that are alike, and
 * the failovers that one command approves. */
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "golden.h"
#include "base/text.h"
#include "shown.h"

#define APPROVE_ALL "noctuactl approve --from us-east-1"
#define VETO_ALL "noctuactl veto --all --for 30m --reason \"...\""

/* Adds shop, mail and files to nocturnal. */
static void add_services(enum service_mode mode) {
    static const char *const names[] = {"shop", "mail", "files"};
    set_mode(mode);
    for (size_t i = 0; i < ARRAY_LENGTH(names); i++) {
        uint32_t s = spec_add_service(&group.state->spec, names[i]);
        group.state->services[s] = group.state->services[0];
        (void)TEXT_COPY(group.state->services[s].name, names[i]);
    }
}

TEST(test_all_wait_for_approval, SHOWN) {
    add_services(MODE_ADVISE);
    let_east_die(12000);
    show(document_status, LEADER_PLACE);
    expect_text("summary", "us-east-1 is down: 4 services will ask for approval.");
    expect_null("concerns.0.command_for_all");
    assert_int_equal(json_array_size(at("approvals")), 0);
    let_east_die(40000);
    for (uint32_t node = LEADER_PLACE; node <= EU; node++) {
        show(document_status, node);
        expect_text("summary",
                    "us-east-1 is down: 4 services wait for approval. To approve: " APPROVE_ALL);
        expect_text("approvals.0.services.3.name", "files");
        expect_text("approvals.0.services.3.to", "us-west-2");
        expect_number("approvals.0.services.3.epoch",
                      (long long)group.state->services[3].epoch + 1);
        expect_number("concerns.3.alike", 0);
        expect_text("concerns.3.command_for_all", APPROVE_ALL);
    }
}

TEST(test_exceptions_are_named_and_not_approved, SHOWN) {
    add_services(MODE_ADVISE);
    assert_int_equal(group_override(&group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    let_east_die(50000);
    show(document_status, LEADER_PLACE);
    expect_text("summary_parts.statement", golden(1));
    expect_null("concerns.0.command_for_all");
    expect_number("concerns.3.alike", 1);
    group.state->services[1].suspect.rejected = true;
    show(document_status, LEADER_PLACE);
    expect_text("summary_parts.statement", golden(2));
    assert_int_equal(json_array_size(at("approvals.0.services")), 2);
    expect_text("approvals.0.services.0.name", "mail");
}

TEST(test_automatic_moves, SHOWN) {
    add_services(MODE_AUTO);
    let_east_die(12000);
    show(document_status, LEADER_PLACE);
    expect_text(
        "summary",
        "us-east-1 is down: 4 services will move, the first in 18s. To stop every move: " VETO_ALL);
    assert_true(group_run(&group, WITHOUT_EAST, east_down, 40, 1000, is_moving));
    show(document_status, LEADER_PLACE);
    expect_text("summary", "us-east-1 is down: 4 services are moving.");
}

/* A veto must come before the first move, so no screen may show only a later one. */
TEST(test_the_soonest_countdown_stands_for_all, SHOWN) {
    add_services(MODE_AUTO);
    for (uint32_t s = 0; s < 4; s++) {
        group.state->spec.services[s].policy.confirm_ms = s == 2 ? 30000 : 600000;
    }
    let_east_die(12000);
    show(document_status, LEADER_PLACE);
    expect_text("summary_parts.statement",
                "us-east-1 is down: 4 services will move, the first in 18s.");
    expect_number("concerns.0.alike", 2);
    expect_number("concerns.3.alike", 2);
    expect_text("concerns.0.command_for_all", VETO_ALL);
}

TEST(test_moves_that_are_held_up, SHOWN) {
    struct facts facts;
    add_services(MODE_AUTO);
    assert_true(group_run(&group, WITHOUT_EAST, east_down, 60, 1000, is_moving));
    scene_facts(&group, LEADER_PLACE, &facts);
    facts.waiting[1].for_ms = 60000;
    keep(document_status(&facts));
    expect_text("summary", golden(1));
    facts.waiting[3].for_ms = 60000;
    keep(document_status(&facts));
    expect_text("summary", golden(2));
}

/* All services but `waiting_count` fail over. The history then says that the last service has left
 * eu-west-1, which is down, too. */
static void let_two_regions_die(uint32_t waiting_count) {
    struct state *state = group.state;
    add_services(MODE_AUTO);
    for (uint32_t s = 0; s < waiting_count; s++) {
        state->spec.services[s].mode = MODE_ADVISE;
    }
    (void)group_run(&group, EVERYBODY, east_down, 40, 1000, NULL);
    for (uint32_t s = waiting_count; s < 4; s++) {
        group_carry_out_service(&group, s);
    }
    (void)TEXT_COPY(state->moves[(state->move_count - 1) % MOVE_MAX].from, "eu-west-1");
    for (uint32_t n = 0; n < state->node_count; n++) {
        state->services[3].opinions[EU][n].value = OPINION_DOWN;
    }
}

TEST(test_the_failovers_of_each_dead_region_are_told, SHOWN) {
    let_two_regions_die(0);
    show(document_status, LEADER_PLACE);
    const char *summary = json_string_value(at("summary"));
    assert_non_null(strstr(summary, "nocturnal, shop, mail failed over 0s ago to us-west-2, and "
                                    "us-east-1 is still down. "));
    assert_non_null(
        strstr(summary, "files failed over 0s ago to us-west-2, and eu-west-1 is still down. "));
}

TEST(test_finished_failovers_are_counted, SHOWN) {
    let_two_regions_die(3);
    show(document_status, LEADER_PLACE);
    expect_text("summary_parts.statement", golden(1));
}

TEST(test_without_a_quorum, SHOWN) {
    struct facts facts;
    add_services(MODE_AUTO);
    assert_int_equal(group_override(&group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    let_east_die(12000);
    scene_facts(&group, EU, &facts);
    facts.links[EAST].up = facts.links[WEST].up = false;
    keep(document_status(&facts));
    expect_null("concerns.4.command_for_all");
    facts.quorum_contact_ms = facts.now_ms - 20000;
    keep(document_status(&facts));
    expect_text("summary", golden(1));
    expect_number("concerns.4.alike", 1); /* the pause makes no difference now */
    keep(document_service(&facts, 1));
    assert_non_null(strstr(json_string_value(at("summary")), "wait: noctuactl plan shop --shell"));
}

/* The east's node never votes on the east, so its silence stops no failover from there. */
TEST(test_missing_votes_are_blamed_only_where_they_matter, SHOWN) {
    struct facts facts;
    add_services(MODE_AUTO);
    group.state->services[1].active = WEST;
    scene_facts(&group, LEADER_PLACE, &facts);
    facts.links[0].up = false;
    keep(document_status(&facts));
    expect_text("summary_parts.statement", golden(1));
    group.state->services[2].active = WEST;
    let_east_die(12000);
    show(document_status, LEADER_PLACE);
    expect_text("services.0.next.action", "move");
    expect_text("outlook", golden(2));
    char *concerns = json_dumps(at("concerns"), 0);
    assert_non_null(strstr(concerns, "so no failover of shop and 1 more starts by itself"));
    free(concerns);
    show(document_nodes, LEADER_PLACE);
    expect_text("sentence", golden(3));
}
