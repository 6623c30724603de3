/* The client API over real TLS on loopback: moves, overrides, choices and specs; each done once. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "test.h"
#include "base/text.h"
#include "played.h"

/* --- moves --- */

static void plan_of(const Noctua__Reply *reply, char hash[16]) {
    json_t *document = document_of(reply);
    (void)text_copy(hash, 16, json_string_value(json_object_get(document, "plan")));
    json_decref(document);
}

TEST(test_move_by_plan, set_up, tear_down) {
    static struct tester tester;
    Noctua__MoveRequest move;
    Noctua__Request request;
    char hash[16];
    char again[16];
    open_as(&tester, OPERATOR);
    make_move(&request, &move, "", true);
    const Noctua__Reply *reply = ask(&tester, &request);
    expect(reply, 0, "");
    plan_of(reply, hash);
    assert_int_equal(strlen(hash), 6);
    plan_of(ask(&tester, &request), again);
    assert_string_equal(hash, again);
    uint64_t before = node.group.index;
    make_move(&request, &move, "", false);
    move.plan_hash = (char *)"abcdef";
    reply = ask(&tester, &request);
    expect(reply, 8, "CHANGED");
    plan_of(reply, again);
    assert_string_equal(hash, again);
    assert_int_equal(node.group.index, before);
    move.plan_hash = hash;
    reply = ask(&tester, &request);
    expect(reply, 0, "");
    assert_int_equal(reply->index, before + 1);
    assert_non_null(strstr(reply->message, "epoch 2 to us-west-2 is under way"));
    const struct execution *execution = group_execution(&node.group);
    assert_true(execution_is_open(execution));
    assert_string_equal(execution->actor, "oscar");
    assert_string_equal(execution->reason, "INC-4711");
    assert_int_equal(execution->kind, EXECUTION_SWITCHOVER);
    assert_int_equal(execution->gates[GATE_TARGET_HEALTHY].value, 3);
    leave(&tester);
}

/* Whoever couldn't carry a plan out hears so with it, and not after a yes. */
TEST(test_plan_for_a_viewer, set_up, tear_down) {
    static struct tester tester;
    Noctua__MoveRequest move;
    Noctua__Request request;
    for (enum person who = OPERATOR; who <= VIEWER; who++) {
        open_as(&tester, who);
        make_move(&request, &move, "", true);
        const Noctua__Reply *reply = ask(&tester, &request);
        expect(reply, 0, "");
        json_t *document = document_of(reply);
        const char *why = json_string_value(json_object_get(document, "may_not"));
        assert_int_equal(why != NULL, who == VIEWER);
        assert_true(why == NULL || strstr(why, "needs the role operator") != NULL);
        json_decref(document);
        leave(&tester);
    }
}

TEST(test_move_held_by_a_gate, set_up, tear_down) {
    static struct tester tester;
    Noctua__MoveRequest move;
    Noctua__Request request;
    open_as(&tester, ADMIN);
    assert_int_equal(group_override(&node.group, OVERRIDE_VETO, "", 0), CORE_OK);
    uint64_t before = node.group.index;
    make_move(&request, &move, "us-west-2", false);
    const Noctua__Reply *reply = ask(&tester, &request);
    expect(reply, 3, "GATE");
    json_t *document = document_of(reply);
    assert_string_equal(json_string_value(json_object_get(document, "headline")),
                        "REFUSED: vetoed fails (6 of 7 gates pass)");
    json_decref(document);
    char *bad[] = {(char *)"vetod"};
    move.skip = bad;
    move.n_skip = 1;
    expect(ask(&tester, &request), 2, "MALFORMED");
    char *automatic[] = {(char *)"confirmed"};
    move.skip = automatic;
    expect(ask(&tester, &request), 2, "MALFORMED");
    assert_int_equal(node.group.index, before);
    char *skip[] = {(char *)"vetoed"};
    move.skip = skip;
    expect(ask(&tester, &request), 0, "");
    assert_int_equal(group_execution(&node.group)->skipped_gates, GATE_BIT(GATE_VETOED));
    make_move(&request, &move, "us-east-1", true);
    expect(ask(&tester, &request), 2, "NO_REGION"); /* it is there */
    make_move(&request, &move, "mars", true);
    expect(ask(&tester, &request), 2, "NO_REGION");
    leave(&tester);
}

TEST(test_a_move_without_a_destination_names_the_rules_reason, set_up, tear_down) {
    static struct tester tester;
    Noctua__MoveRequest move;
    Noctua__Request request;
    open_as(&tester, OPERATOR);
    (void)group_run(&node.group, WITHOUT_EAST, east_down, 10, 1000, NULL);
    struct service *s = group_service(&node.group);
    s->ruling = (struct ruling){.suspect_index = s->suspect.index};
    s->ruling.regions[WEST].lack = REASON_NO_DNS;
    make_move(&request, &move, "", true);
    const Noctua__Reply *reply = ask(&tester, &request);
    expect(reply, 3, "NO_REGION");
    assert_non_null(strstr(reply->message, "us-west-2 can't get the users while DNS can't be"));
    leave(&tester);
}

static const Noctua__Reply *ask_to_prepare(struct tester *tester) {
    Noctua__MoveRequest move;
    Noctua__Request request;
    make_move(&request, &move, "", false);
    move.kind = NOCTUA__MOVE_REQUEST__KIND__PREPARE;
    return ask(tester, &request);
}

TEST(test_preparing_a_latch, set_up, tear_down) {
    static struct tester tester;
    open_as(&tester, OPERATOR);
    expect(ask_to_prepare(&tester), 9, "ROLE");
    leave(&tester);
    open_as(&tester, ADMIN);
    expect(ask_to_prepare(&tester), 3, "NOT_FOUND"); /* its spec has none */
    spec_add_latch(&node.group.state->spec);
    node.latch =
        (struct latch_survey_result){LATCH_NEEDS_ADMIN, "no bucket.", "#!/bin/sh\n\naws\n", 0};
    const Noctua__Reply *reply = ask_to_prepare(&tester);
    expect(reply, 3, "NOT_READY");
    assert_non_null(strstr(reply->message, "no bucket. Run the script above"));
    json_t *document = document_of(reply);
    json_t *script = json_object_get(document, "script");
    assert_int_equal(json_array_size(script), 3);
    assert_string_equal(json_string_value(json_array_get(script, 2)), "aws");
    json_decref(document);
    node.latch = (struct latch_survey_result){LATCH_WAITS, "2 of 16 checkers", NULL, 0};
    expect(ask_to_prepare(&tester), 3, "NOT_READY");
    node.latch = (struct latch_survey_result){LATCH_NEEDS_OBJECT, "", NULL, 0};
    reply = ask_to_prepare(&tester);
    expect(reply, 0, "");
    assert_non_null(strstr(reply->message, "the latch's object is being written (epoch 2)"));
    assert_int_equal(group_execution(&node.group)->step_count, 1);
    expect(ask_to_prepare(&tester), 3, "IN_PROGRESS");
    group_carry_out(&node.group);
    node.latch.stage = LATCH_MAY_BE_ARMED;
    reply = ask_to_prepare(&tester);
    assert_non_null(strstr(reply->message, "the records are being armed"));
    group_carry_out(&node.group);
    assert_true(group_service(&node.group)->armed);
    node.latch.stage = LATCH_PREPARED;
    reply = ask_to_prepare(&tester);
    expect(reply, 0, "");
    assert_true(text_starts_with(reply->message, "prepared: "));
    group_service(&node.group)->active = WEST;
    expect(ask_to_prepare(&tester), 3, "NO_REGION");
    leave(&tester);
}

/* --- once --- */

TEST(test_repeat_gets_first_answer, set_up, tear_down) {
    static struct tester tester;
    Noctua__MoveRequest move;
    Noctua__OverrideRequest override;
    Noctua__Request request;
    open_as(&tester, ADMIN);
    make_move(&request, &move, "us-west-2", false);
    const Noctua__Reply *reply = ask(&tester, &request);
    expect(reply, 0, "");
    uint64_t index = reply->index;
    uint64_t events = node.group.state->event_count;
    for (int i = 0; i < 2; i++) {
        reply = ask(&tester, &request);
        expect(reply, 0, "");
        assert_int_equal(reply->index, index);
        json_t *document = document_of(reply);
        assert_true(json_is_true(json_object_get(document, "repeated")));
        json_decref(document);
        group_carry_out(&node.group); /* also when it has ended */
        events = i == 0 ? node.group.state->event_count : events;
    }
    assert_int_equal(node.group.state->event_count, events);
    /* The dry run that goes before the repeated command shows the same move. */
    move.dry_run = true;
    request.sequence = 0;
    reply = ask(&tester, &request);
    expect(reply, 0, "");
    json_t *document = document_of(reply);
    assert_int_equal(json_integer_value(json_object_get(json_object_get(document, "epoch"), "new")),
                     2);
    json_decref(document);
    /* A refusal is remembered as well; and an older number is too late. */
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 0);
    override.end = true;
    expect(ask(&tester, &request), 3, "NO_OVERRIDE");
    assert_int_equal(group_override(&node.group, OVERRIDE_VETO, "", 0), CORE_OK);
    static const uint8_t groups_own[] = {'0', '1', '2', '3', '4', '5', '6', '7',
                                         '8', '9', 'a', 'b', 'c', 'd', 'e', 'f'};
    memcpy(node.client_id, groups_own, sizeof groups_own); /* it has used higher numbers */
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 0);
    request.sequence = 1;
    expect(ask(&tester, &request), 3, "SEQUENCE");
    leave(&tester);
}

/* The same command under way on two connections: done once, both are told the same. */
TEST(test_twice_at_once, set_up, tear_down) {
    static struct tester one;
    static struct tester two;
    Noctua__OverrideRequest override;
    Noctua__Request request;
    open_as(&one, ADMIN);
    open_as(&two, ADMIN);
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 0);
    node.hold = true;
    tester_send(&one, &request);
    tester_send(&two, &request);
    UNTIL(node.call_count == 2);
    node.hold = false;
    UNTIL(one.count == 1 && two.count == 1);
    expect(one.replies[0], 0, "");
    expect(two.replies[0], 0, "");
    assert_int_equal(one.replies[0]->index, two.replies[0]->index);
    assert_int_equal(node.group.state->override_count, 1);
    tester_close(&one);
    tester_close(&two);
    UNTIL(one.closed && two.closed);
}

TEST(test_unknown_outcome, set_up, tear_down) {
    static const struct {
        enum error_code fate;
        const char *error_code;
    } rows[] = {
        {ERROR_NOT_LEADER, "NOT_LEADER"}, {ERROR_UNKNOWN, "NOT_LEADER"}, {ERROR_LIMIT, "BUSY"}};
    static struct tester tester;
    Noctua__OverrideRequest override;
    Noctua__Request request;
    open_as(&tester, ADMIN);
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        node.fate = rows[i].fate;
        make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 0);
        expect(ask(&tester, &request), 4, rows[i].error_code);
    }
    leave(&tester);
}

/* The client goes, or waits too long, while its proposal is under way; the outcome finds nobody. */
TEST(test_nobody_waits, set_up, tear_down) {
    static struct tester tester;
    Noctua__OverrideRequest override;
    Noctua__Request request;
    node.hold = true;
    open_as(&tester, ADMIN);
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 0);
    tester_send(&tester, &request);
    UNTIL(node.call_count == 1);
    node.boottime_ms += OPERATOR_REQUEST_MS;
    UNTIL(tester.count == 1);
    expect(tester.replies[0], 4, "TIMEOUT");
    tester_clear(&tester);
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 0);
    tester_send(&tester, &request);
    UNTIL(node.call_count == 2);
    leave(&tester);
    node.hold = false;
    turn();
    assert_int_equal(node.group.state->override_count, 2);
}

/* --- overrides and choices --- */

/* "--for" ends at the latest of three clocks, plus it; but for one that is wrong. */
TEST(test_end_of_an_override, set_up, tear_down) {
    static struct tester tester;
    Noctua__OverrideRequest override;
    Noctua__Request request;
    const struct state *s = node.group.state;
    open_as(&tester, ADMIN);
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__PAUSE, 60000);
    const Noctua__Reply *reply = ask(&tester, &request);
    expect(reply, 0, "");
    assert_int_equal(s->overrides[0].until_ms, node.group.wall_ms + 60000);
    assert_string_equal(reply->message,
                        "paused until 22:14:23 UTC (in 60s) by alice. Nothing was sent.");
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__PAUSE, 60000);
    request.wall_ms = node.group.wall_ms + 5000;
    expect(ask(&tester, &request), 0, "");
    assert_int_equal(s->overrides[1].until_ms, node.group.wall_ms + 65000);
    node.group.wall_ms += 9000;
    assert_int_equal(group_tick(&node.group), CORE_OK);
    node.group.wall_ms -= 9000;
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__PAUSE, 60000);
    expect(ask(&tester, &request), 0, "");
    assert_int_equal(s->overrides[2].until_ms, node.group.wall_ms + 69000);
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__PAUSE,
                  OPERATOR_OVERRIDE_FOR_MAX_MS + 1);
    expect(ask(&tester, &request), 2, "MALFORMED");
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__PAUSE, 60000);
    request.wall_ms = node.group.wall_ms + 3600000; /* far from the nodes': it doesn't count */
    expect(ask(&tester, &request), 0, "");
    assert_int_equal(s->overrides[3].until_ms, node.group.wall_ms + 69000);
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__PAUSE, 0);
    override.reason = (char *)"";
    expect(ask(&tester, &request), 2, "MALFORMED");
    override.reason = (char *)"\xff\xfe";
    expect(ask(&tester, &request), 2, "MALFORMED");
    override.reason = (char *)"why";
    override.service = (char *)"Not a name";
    expect(ask(&tester, &request), 2, "MALFORMED");
    request.sequence = 0;
    expect(ask(&tester, &request), 2, "MALFORMED");
    leave(&tester);
}

TEST(test_veto_too_late, set_up, tear_down) {
    static struct tester tester;
    Noctua__OverrideRequest override;
    Noctua__Request request;
    open_as(&tester, OPERATOR);
    assert_int_equal(group_move(&node.group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    carry_out_the_switch();
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 0);
    const Noctua__Reply *reply = ask(&tester, &request);
    expect(reply, 3, "TOO_LATE");
    assert_string_equal(
        reply->message,
        "too late: epoch 2 began at 22:13:23 UTC. It has already moved a part of the service. To "
        "follow it: noctuactl watch nocturnal");
    assert_int_equal(node.group.state->override_count, 0);
    leave(&tester);
}

/* The suspicion of the new region advises a veto, although a move is open. */
TEST(test_a_move_that_gives_way_can_be_vetoed, set_up, tear_down) {
    static const enum opinion_value west_down[REGION_MAX] = {OPINION_UP, OPINION_DOWN};
    static struct tester tester;
    Noctua__OverrideRequest override;
    Noctua__Request request;
    open_as(&tester, OPERATOR);
    assert_int_equal(group_move(&node.group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    carry_out_the_switch();
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 0);
    expect(ask(&tester, &request), 3, "TOO_LATE");
    (void)group_run(&node.group, EVERYBODY, west_down, 5, 1000, NULL);
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 0);
    const Noctua__Reply *reply = ask(&tester, &request);
    expect(reply, 0, "");
    assert_non_null(strstr(reply->message, "The open move goes on, but Noctua begins no undo"));
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__MAINTENANCE, 0);
    override.region = (char *)"us-west-2";
    reply = ask(&tester, &request);
    expect(reply, 0, "");
    assert_non_null(strstr(reply->message, "Noctua begins no undo or redirection"));
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__MAINTENANCE, 0);
    override.region = (char *)"us-east-1";
    reply = ask(&tester, &request);
    assert_non_null(strstr(reply->message, "The open move goes on."));
    leave(&tester);
}

TEST(test_an_undo_can_be_rejected, set_up, tear_down) {
    static const enum opinion_value west_down[REGION_MAX] = {OPINION_UP, OPINION_DOWN};
    static struct tester tester;
    open_as(&tester, OPERATOR);
    node.group.state->spec.services[0].mode = MODE_ADVISE;
    assert_int_equal(group_move(&node.group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    struct execution *move = &node.group.state->services[0].execution;
    move->phase = EXECUTION_RUNNING;
    move->begun_index = 1;
    move->steps[move->step_count++] =
        (struct step){.kind = STEP_PROMOTE, .phase = STEP_DONE, .attempts = 1};
    (void)group_run(&node.group, EVERYBODY, west_down, 40, 1000, NULL);
    const Noctua__Reply *reply = ask_choice(&tester, NOCTUA__CHOICE_REQUEST__KIND__REJECT, "");
    expect(reply, 0, "");
    assert_non_null(strstr(reply->message, "the move of nocturnal keeps waiting for us-west-2"));
    leave(&tester);
}

TEST(test_a_preparing_switchover_can_be_vetoed, set_up, tear_down) {
    static struct tester tester;
    Noctua__OverrideRequest override;
    Noctua__Request request;
    open_as(&tester, OPERATOR);
    (void)spec_add_capacity(&node.group.state->spec, "app");
    assert_int_equal(group_move(&node.group, "us-west-2", EXECUTION_SWITCHOVER, 0), CORE_OK);
    struct command_step fields = {.epoch = group_service(&node.group)->epoch, .step = 1};
    assert_int_equal(group_step(&node.group, COMMAND_INTENT, &fields), CORE_OK);
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 0);
    expect(ask(&tester, &request), 0, "");
    leave(&tester);
}

TEST(test_choices, set_up, tear_down) {
    static struct tester tester;
    open_as(&tester, ADMIN);
    expect(ask_choice(&tester, NOCTUA__CHOICE_REQUEST__KIND__CANCEL, ""), 3, "NOT_OPEN");
    expect(ask_choice(&tester, NOCTUA__CHOICE_REQUEST__KIND__APPROVE, ""), 3, "NOT_SUSPECTED");
    assert_int_equal(group_move(&node.group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    carry_out_the_switch();
    expect(ask_choice(&tester, NOCTUA__CHOICE_REQUEST__KIND__RELEASE, "nope"), 2, "NO_STEP");
    expect(ask_choice(&tester, NOCTUA__CHOICE_REQUEST__KIND__RELEASE, "dns"), 0, "");
    assert_int_equal(group_execution(&node.group)->phase, EXECUTION_ENDED);
    assert_int_equal(group_move(&node.group, "us-east-1", EXECUTION_FAILOVER, 0), CORE_OK);
    const Noctua__Reply *reply = ask_choice(&tester, NOCTUA__CHOICE_REQUEST__KIND__CANCEL, "");
    expect(reply, 0, "");
    assert_string_equal(reply->message, "epoch 3 of nocturnal is cancelled. Nothing was sent.");
    leave(&tester);
}

static bool is_moving_by_itself(const struct group *group) {
    return execution_is_open(&group->state->services[0].execution);
}

TEST(test_a_cancelled_automatic_failover_names_the_cooldown, set_up, tear_down) {
    static struct tester tester;
    open_as(&tester, ADMIN);
    (void)spec_add_capacity(&node.group.state->spec, "app");
    assert_true(group_run(&node.group, WITHOUT_EAST, east_down, 60, 1000, is_moving_by_itself));
    group_rule(&node.group, 0);
    while (execution_find_step(group_execution(&node.group), STEP_SCALE)->phase != STEP_DONE) {
        assert_int_equal(group_do(&node.group, group_next_step(&node.group, 0)), CORE_OK);
    }
    const Noctua__Reply *reply = ask_choice(&tester, NOCTUA__CHOICE_REQUEST__KIND__CANCEL, "");
    expect(reply, 0, "");
    assert_non_null(strstr(reply->message, "more copies may stay in effect. cooldown holds the "
                                           "next automatic move until "));
    leave(&tester);
}

/* --- specs --- */

static const char good_spec[] = "version: 1\n"
                                "regions:\n"
                                "  us-east-1: {}\n"
                                "  us-west-2: {}\n"
                                "  eu-west-1: {role: witness}\n"
                                "services:\n"
                                "  nocturnal:\n"
                                "    mode: auto\n"
                                "    home: us-east-1\n"
                                "    checks:\n"
                                "      api: {url: 'http://$region.example.com/health'}\n"
                                "  reports:\n"
                                "    home: us-west-2\n"
                                "    checks:\n"
                                "      api: {url: 'http://r.$region.example.com/health'}\n";

static const Noctua__Reply *ask_spec_bytes(struct tester *tester, const char *text,
                                           size_t size_bytes, bool dry_run,
                                           uint64_t expected_index) {
    Noctua__SpecApplyRequest apply = NOCTUA__SPEC_APPLY_REQUEST__INIT;
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    apply.text.data = (uint8_t *)text;
    apply.text.len = size_bytes;
    apply.file_name = (char *)"s.yaml";
    apply.dry_run = dry_run;
    apply.expected_index = expected_index;
    apply.any_index = expected_index == 0;
    fill(&request);
    request.sequence = ++node.sequence;
    request.body_case = NOCTUA__REQUEST__BODY_SPEC_APPLY;
    request.spec_apply = &apply;
    return ask(tester, &request);
}

static const Noctua__Reply *ask_spec(struct tester *tester, const char *text, bool dry_run,
                                     uint64_t expected_index) {
    return ask_spec_bytes(tester, text, strlen(text), dry_run, expected_index);
}

/* noctuactl decodes a file before it sends the text, but another client may not. */
TEST(test_only_utf8_with_unix_line_ends_is_stored, set_up, tear_down) {
    static struct tester tester;
    char returns[sizeof good_spec], utf16[2 * sizeof good_spec] = "\xff\xfe";
    for (size_t i = 0; i < sizeof good_spec - 1; i++) {
        returns[i] = good_spec[i] == '\n' ? '\r' : good_spec[i];
        utf16[2 + 2 * i] = good_spec[i];
    }
    open_as(&tester, ADMIN);
    expect(ask_spec_bytes(&tester, utf16, sizeof utf16, false, 0), 2, "SPEC");
    expect(ask_spec_bytes(&tester, returns, sizeof good_spec - 1, false, 0), 0, "");
    assert_memory_equal(state_find_revision(node.group.state, 0)->text, good_spec,
                        sizeof good_spec - 1);
    leave(&tester);
}

TEST(test_spec, set_up, tear_down) {
    static struct tester tester;
    open_as(&tester, ADMIN);
    uint64_t revision = node.group.state->spec_index;
    const Noctua__Reply *reply = ask_spec(&tester, "version: 1\nregins: {}\n", false, 0);
    expect(reply, 2, "SPEC");
    json_t *document = document_of(reply);
    assert_true(json_array_size(json_object_get(document, "findings")) > 0);
    assert_string_equal(json_string_value(json_object_get(document, "file")), "s.yaml");
    json_decref(document);
    reply = ask_spec(&tester, good_spec, true, 0);
    expect(reply, 0, "");
    document = document_of(reply);
    json_t *services = json_object_get(document, "services");
    assert_string_equal(json_string_value(json_array_get(json_object_get(services, "added"), 0)),
                        "reports");
    json_decref(document);
    assert_int_equal(node.group.state->spec_index, revision);
    expect(ask_spec(&tester, good_spec, false, revision + 1), 8, "CHANGED");
    reply = ask_spec(&tester, good_spec, false, revision);
    expect(reply, 0, "");
    assert_non_null(strstr(reply->message, "2 services. Next: noctuactl adopt reports"));
    assert_int_equal(node.group.state->spec_index, reply->index);
    assert_memory_equal(state_find_revision(node.group.state, 0)->text, good_spec,
                        sizeof good_spec - 1);
    leave(&tester);
}

/* An old member would stop at an entry with what it can't read, so there is none. */
TEST(test_spec_of_a_later_level, set_up, tear_down) {
    static const char with_headers[] =
        "version: 1\n"
        "regions: {us-east-1: {}, us-west-2: {}}\n"
        "services:\n"
        "  nocturnal:\n"
        "    home: us-east-1\n"
        "    checks:\n"
        "      api: {url: 'http://$region.test/', headers: {X-A: a}}\n";
    static const char words[] = "the group's feature level is too low for this. It rises by itself "
                                "within seconds once every node runs this version: noctuactl nodes "
                                "shows their versions";
    static const char key[] = "`headers` of a check: ";
    static struct tester tester;
    open_as(&tester, ADMIN);
    node.group.state->feature_level = FEATURE_LEVEL_FIRST; /* no key is above the floor */
    uint64_t applied_index = node.group.state->applied_index;
    const Noctua__Reply *reply = ask_spec(&tester, with_headers, false, 0);
    expect(reply, 3, "NOT_SUPPORTED");
    assert_non_null(strstr(reply->message, words));
    assert_true(text_starts_with(reply->message, key));
    reply = ask_spec(&tester, with_headers, true, 0);
    expect(reply, 3, "NOT_SUPPORTED");
    assert_true(text_starts_with(reply->message, key));
    assert_non_null(strstr(reply->message, words));
    assert_int_equal(node.group.state->applied_index, applied_index);
    node.group.state->feature_level = FEATURE_LEVEL_FLOOR;
    expect(ask_spec(&tester, with_headers, false, 0), 0, "");
    leave(&tester);
}

/* Who answers knows both the new regions and its own control targets. */
TEST(test_spec_and_control, set_up, tear_down) {
    static const char warning[] = "control: sts.us-west-2.amazonaws.com lies in us-west-2, where "
                                  "services run";
    static struct tester tester;
    open_as(&tester, ADMIN);
    node.control = (struct config_address){"sts.us-west-2.amazonaws.com", 443};
    json_t *document = document_of(ask_spec(&tester, good_spec, true, 0));
    const json_t *findings = json_object_get(document, "findings");
    const json_t *last = json_array_get(findings, json_array_size(findings) - 1);
    assert_non_null(strstr(json_string_value(json_object_get(last, "message")), warning));
    json_decref(document);
    assert_non_null(strstr(ask_spec(&tester, good_spec, false, 0)->message, warning));
    node.control = (struct config_address){"sts.eu-west-1.amazonaws.com", 443};
    assert_null(strstr(ask_spec(&tester, good_spec, false, 0)->message, "control"));
    leave(&tester);
}

int main(void) {
    (void)alarm(120);
    return test_run_all(make_certificates, remove_certificates);
}

TEST(test_a_shorter_override_says_that_a_longer_one_holds, set_up, tear_down) {
    static struct tester tester;
    Noctua__OverrideRequest override;
    Noctua__Request request;
    open_as(&tester, OPERATOR);
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 0);
    expect(ask(&tester, &request), 0, "");
    make_override(&request, &override, NOCTUA__OVERRIDE_REQUEST__KIND__VETO, 60000);
    assert_non_null(strstr(ask(&tester, &request)->message, "An earlier veto holds for longer."));
    leave(&tester);
}
