/* What people are told of each reason that the leader's rule gives. The tests commit the rulings
 * themselves, so they don't depend on when the rule gives which reason. */
#include <stdio.h>
#include <stdlib.h>

#include "explain/outlook_words.h"
#include "explain/ending.h"
#include "explain/past.h"
#include "play.h"
#include "shown.h"

#define FOLLOWER_PLACE 2
#define UNKNOWN_REASON 1000
#define SAID_SIZE 1024

static struct group *played;

static int end_test(void **state) {
    json_decref(document);
    document = NULL;
    return play_teardown(state);
}
#define TOLD NULL, end_test

/* What stands between "us-west-2" and the rest of the sentence, now and afterwards. */
static const struct words {
    uint32_t reason;
    const char *word, *waits_for, *now, *past;
} objections[] = {
    {REASON_MAINTENANCE, "maintenance", "unfit", "is in maintenance", "was in maintenance"},
    {REASON_NOT_PREPARED, "target_ready", "unfit", "fails the gate target_ready",
     "failed the gate target_ready"},
    {REASON_NO_MEMBER, "mongo_member", "unfit", "has no member that can be promoted",
     "had no member that could be promoted"},
    {REASON_DATABASE, "database_target", "unfit",
     "has a database that doesn't answer, or can't be promoted",
     "had a database that couldn't be promoted"},
    {REASON_LAG, "replication_lag", "unfit", "has no member within max_lag",
     "had no member within max_lag"},
    {REASON_DOWN, "down", "down", "is down", "was down"},
    {REASON_NOT_STARTED, "not_started", "down", "didn't pass its checks within ready_within",
     "didn't pass its checks within ready_within"},
    {REASON_RETURNED, "returned", "returned", "was down a moment ago", "didn't stay up"},
    {REASON_UNSEEN, "unseen", "unfit", "isn't seen up by enough regions",
     "wasn't seen up by enough regions"},
    {REASON_NO_DNS, "dns", "unfit", "can't get the users while DNS can't be changed",
     "couldn't get the users through DNS"},
    {REASON_FEW_COPIES, "few_copies", "unfit", "didn't get all its copies within ready_within",
     "didn't get all its copies"},
    {REASON_ERRORS, "errors", "sick", "fails many of its probes", "had errors too"},
    {REASON_FAILED, "failed", "unfit",
     "couldn't be prepared, because a step of the cut-over failed", "couldn't be prepared"},
    {REASON_NOT_READY, "not_ready", "unfit", "isn't ready, and the users' region could serve",
     "wasn't ready when the users' region could serve"},
    {REASON_FRUITLESS, "fruitless", "unfit",
     "isn't tried, because two cut-overs were given up within an hour", "could not take the users"},
    {REASON_DOUBTED, "doubted", "unfit",
     "must stay up for some more seconds, because two cut-overs were given up",
     "could not take the users"},
    {REASON_SET_BEHIND, "set_behind", "unfit",
     "can't take the service while members of the replica set lag too far behind",
     "couldn't take the service while members of the replica set lagged too far behind"},
    {REASON_UNSIGNED, "unsigned", "unfit",
     "can't get the users, because the zone's primary can't sign the records",
     "couldn't get the users, because the zone's primary couldn't sign the records"},
    {REASON_RECOVERED, "recovered", "unfit", "isn't needed any more", "wasn't needed any more"},
    {REASON_OUTRANKED, "outranked", "unfit", "is a worse choice than another region",
     "was a worse choice than another region"},
    {REASON_LAPSED, "lapsed", "unfit", "was the destination of a failover that lapsed",
     "was the destination of a failover that lapsed"},
    {REASON_PAUSED, "paused", "unfit", "gets no lease while moves are paused",
     "could get no lease while moves were paused"},
    {REASON_NEW_WRITES, "new_writes", "unfit",
     "lacks the writes that the users' region has taken since its return",
     "lacked the writes that the users' region had taken since its return"},
    {UNKNOWN_REASON, "other", "unfit",
     "is held back for a reason that only the leader's version knows", "could not take the users"},
};
static_assert(ARRAY_LENGTH(objections) == REASON_COPIES + REASON_COUNT - REASON_NEW_WRITES,
              "each objection, and an unknown one");

static void rule(uint32_t to, enum allowance allowance, uint32_t reason, uint64_t turn_ms) {
    struct command *command = group_new_ruling(played, 0, allowance);
    struct ruling *ruling = &command->ruling.ruling;
    ruling->to = to;
    ruling->reason = reason;
    ruling->turn_ms = turn_ms;
    ruling->is_turn_due = turn_ms != 0 && turn_ms <= played->wall_ms;
    assert_int_equal(group_do(played, command), CORE_OK);
}

/* The east is dead, and a failover to the west has come as far as its switch. */
static void open_failover(uint32_t features) {
    played = play_open(features | WITH_MORE_REGIONS);
    play_failover(played);
    play_until(played, STEP_SWITCH);
}

static void expect_part(const char *path, const char *part) {
    const char *text = json_string_value(at(path));
    if (text == NULL || strstr(text, part) == NULL) {
        fail_msg("%s: '%s' isn't in: %s", path, part, text == NULL ? "nothing" : text);
    }
}

/* The leader and a follower must say the same. */
static void expect_said(json_t *(*build)(const struct facts *), const char *path,
                        const char *part) {
    for (uint32_t node = LEADER_PLACE; node <= FOLLOWER_PLACE; node++) {
        struct facts facts;
        scene_facts(played, node, &facts);
        facts.waiting[0].step = NONE_INDEX;
        keep(build(&facts));
        expect_part(path, part);
    }
}

static json_t *course_of_service(const struct facts *facts) {
    struct outlook outlook;
    outlook_judge(facts, 0, &outlook);
    return course_document(facts, &outlook);
}

static void expect_course(const char *part) {
    expect_said(course_of_service, "text", part);
}

static void expect_status(const char *word, const char *part) {
    expect_said(document_status, "summary", part);
    expect_text("concerns.0.word", word);
}

/* --- while the move is open --- */

TEST(test_each_objection_is_named_with_the_coming_turn, TOLD) {
    open_failover(0);
    for (size_t i = 0; i < ARRAY_LENGTH(objections); i++) {
        char said[SAID_SIZE];
        rule(NORTH, ALLOW_PREPARING, objections[i].reason, played->wall_ms + 30000);
        (void)snprintf(said, sizeof said,
                       "waits: us-west-2 %s. Users are in us-east-1, which is down; no region has "
                       "the lease. Unless that changes, Noctua redirects the move to north at "
                       "22:14:56 UTC (in 30s).",
                       objections[i].now);
        expect_course(said);
        expect_text("reason", objections[i].word);
        expect_text("waits_for", objections[i].waits_for);
        assert_true(json_is_true(at("held")));
        expect_status("SWITCH WAITS", said);
    }
}

TEST(test_the_three_turns_are_announced, TOLD) {
    open_failover(0);
    rule(EAST, ALLOW_PREPARING, REASON_RECOVERED, played->wall_ms + 30000);
    expect_course("Unless that changes, Noctua ends the move at 22:14:56 UTC (in 30s).");
    rule(EAST, ALLOW_PREPARING, REASON_RECOVERED, played->wall_ms);
    expect_course("Noctua ends the move now.");
    rule(NORTH, ALLOW_PREPARING, REASON_DOWN, played->wall_ms);
    expect_course("Noctua redirects the move to north now.");
    expect_text("turn_to", "north");

    open_failover(WITH_RUNBOOK);
    rule(EAST, ALLOW_PREPARING, REASON_DOWN, RULING_UNDATED);
    expect_course("Noctua undoes the move, back to us-east-1, when that region is back.");
    rule(EAST, ALLOW_PREPARING, REASON_DOWN, played->wall_ms);
    expect_course("Noctua undoes the move, back to us-east-1, now.");
}

TEST(test_a_turn_that_is_due_names_what_holds_it, TOLD) {
    open_failover(0);
    rule(NORTH, ALLOW_PREPARING, REASON_LAG, played->wall_ms);
    played->state->spec.services[0].mode = MODE_ADVISE;
    expect_status("WAITS FOR APPROVAL", "redirects the move to north when you approve. To approve: "
                                        "noctuactl approve nocturnal --to north");
    group_service(played)->fruitless_ms[0] = played->state->time_ms;
    group_service(played)->fruitless_ms[1] = played->state->time_ms;
    expect_status("BLOCKED", "has no member within max_lag, and gate flapping fails for north");
    assert_int_equal(group_override(played, OVERRIDE_MAINTENANCE, "us-east-1", 0), CORE_OK);
    expect_course("and alice put us-east-1 into maintenance");
}

static json_t *explanation_of_service(const struct facts *facts) {
    return document_explain(facts, 0, NULL);
}

static bool has_choice(const char *part) {
    bool has = false;
    for (size_t i = 0; i < json_array_size(at("choices")); i++) {
        has = has || strstr(json_string_value(json_array_get(at("choices"), i)), part) != NULL;
    }
    return has;
}

TEST(test_a_follower_advises_no_approval_of_an_undo_to_a_lost_database, TOLD) {
    struct facts facts;
    open_failover(WITH_SET);
    rule(EAST, ALLOW_PREPARING, REASON_FAILED, played->wall_ms);
    played->state->spec.services[0].mode = MODE_ADVISE;
    group_service(played)->ruling.is_lost = true;
    scene_facts(played, FOLLOWER_PLACE, &facts);
    facts.waiting[0].step = NONE_INDEX;
    keep(document_status(&facts));
    expect_part("summary",
                "unless a gate of the database blocks that. The choices: noctuactl explain");
    keep(explanation_of_service(&facts));
    assert_false(has_choice("undo the move: noctuactl explain"));
}

TEST(test_each_wait_is_named, TOLD) {
    static const struct {
        uint32_t reason;
        const char *word, *text;
    } waits[] = {
        {REASON_COPIES, "copies", "us-west-2 has too few copies ready."},
        {REASON_STARTING, "starting", "is a cold standby, and doesn't pass its checks yet."},
        {REASON_UNREAD, "unread", "may be ready, but the leader lacks a current reading"},
        {REASON_RUNBOOK, "runbook", "us-west-2 is being prepared by before_switch."},
        {REASON_RESTARTING, "restarting",
         "doesn't pass its checks yet, since before_switch began."},
        {UNKNOWN_REASON, "other", "is held back for a reason that only the leader's version"},
    };
    static_assert(ARRAY_LENGTH(waits) == REASON_NEW_WRITES - REASON_COPIES + 1,
                  "each, and unknown");
    open_failover(0);
    for (size_t i = 0; i < ARRAY_LENGTH(waits); i++) {
        rule(WEST, ALLOW_CUT_OVER, waits[i].reason, 0);
        expect_course(waits[i].text);
        expect_text("reason", waits[i].word);
        assert_true(json_is_false(at("held")));
    }
}

TEST(test_a_region_that_may_only_look_dead_waits_for_dns, TOLD) {
    open_failover(0);
    rule(WEST, ALLOW_PREPARING, REASON_NO_DNS, 0);
    group_service(played)->ruling.certain_ms = played->wall_ms + 30000;
    expect_course("when us-west-2 can get the users, or at 22:14:56 UTC (in 30s) if us-east-1 is "
                  "still down.");
    rule(WEST, ALLOW_PREPARING, REASON_FEW_COPIES, 0);
    group_service(played)->ruling.certain_ms = played->wall_ms + 30000;
    expect_course("has them all, or at 22:14:56 UTC (in 30s) if us-east-1");
}

TEST(test_the_choice_to_abort_a_runbook_says_what_follows, TOLD) {
    played = play_open(WITH_RUNBOOK);
    play_failover(played);
    (void)play_begin_run(played);
    expect_said(explanation_of_service, "choices.1", "the move goes on without it");

    played = play_open(WITH_RUNBOOK);
    play_failover_for_errors(played);
    (void)play_begin_run(played);
    expect_said(explanation_of_service, "choices.1", "which gives the move up");
}

TEST(test_a_ruling_about_an_earlier_move_is_not_shown, TOLD) {
    open_failover(0);
    rule(NORTH, ALLOW_PREPARING, REASON_DOWN, played->wall_ms);
    assert_int_equal(play_turn(played, NORTH), CORE_OK);
    expect_course("The move waits: a step has not ended.");
    expect_null("turn_to");
    expect_null("reason");
}

/* --- afterwards --- */

TEST(test_each_objection_is_the_cause_of_each_ending, TOLD) {
    static const struct {
        uint32_t features, to;
        const char *word, *rest;
    } endings[] = {
        {0, EAST, "MOVE ENDED", "ended the failover; nothing was promoted"},
        {WITH_RUNBOOK, EAST, "MOVE UNDONE",
         "began epoch 3 to undo the failover, back to us-east-1"},
        {0, NORTH, "MOVE REDIRECTED", "redirected the failover to north, as epoch 3"},
    };
    for (size_t e = 0; e < ARRAY_LENGTH(endings); e++) {
        for (size_t i = 0; i < ARRAY_LENGTH(objections); i++) {
            char said[SAID_SIZE];
            open_failover(endings[e].features);
            play_vote(played, EAST, OPINION_UP);
            rule(endings[e].to, ALLOW_PREPARING, objections[i].reason, played->wall_ms);
            assert_int_equal(play_turn(played, endings[e].to), CORE_OK);
            (void)snprintf(said, sizeof said, "us-west-2 %s, so Noctua %s", objections[i].past,
                           endings[e].rest);
            expect_status(endings[e].word, said);
        }
    }
}

TEST(test_a_later_move_is_told_apart_from_the_one_that_was_ended, TOLD) {
    open_failover(0);
    play_vote(played, EAST, OPINION_UP);
    rule(EAST, ALLOW_PREPARING, REASON_ERRORS, played->wall_ms);
    assert_int_equal(play_turn(played, EAST), CORE_OK);
    play_revive(played, EAST);
    play_order(played, EXECUTION_SWITCHOVER, WEST);
    play_assert_arrives(played, WEST);
    expect_status("MOVE ENDED",
                  "nothing was promoted. Later, epoch 3 to us-west-2 has ended (done). "
                  "Users are in us-west-2");
}

static void expect_failed_run(const char *part) {
    struct facts facts;
    scene_facts(played, FOLLOWER_PLACE, &facts);
    keep(document_status(&facts));
    char *concerns = json_dumps(at("concerns"), 0);
    assert_non_null(strstr(concerns, part));
    free(concerns);
}

TEST(test_a_failed_runbook_says_whether_its_failover_goes_on, TOLD) {
    played = play_open(WITH_RUNBOOK);
    play_failover(played);
    play_program(played, play_begin_run(played), RUN_STEP_FAILED);
    expect_failed_run("to us-west-2 had a failure in prepare");
    play_assert_arrives(played, WEST);
    expect_failed_run("to us-west-2 went on without prepare");

    played = play_open(WITH_RUNBOOK);
    play_failover_for_errors(played);
    play_program(played, play_begin_run(played), RUN_STEP_FAILED);
    expect_failed_run("to us-west-2 had a failure in prepare");
    assert_true(play_lead(played, 5));
    expect_failed_run(
        "to us-west-2 had a failure in prepare"); /* an undone move may have switched */

    played = play_open(WITH_RUNBOOK);
    play_failover(played);
    play_program(played, play_begin_run(played), RUN_STEP_FAILED);
    assert_int_equal(group_choice(played, COMMAND_CANCEL, ""), CORE_OK);
    expect_failed_run("to us-west-2 stopped at prepare");
}

TEST(test_a_persons_failover_that_cannot_promote_leads_back_to_a_region_that_is_up, TOLD) {
    struct facts facts;
    played = play_open(WITH_SET);
    play_order(played, EXECUTION_FAILOVER, WEST);
    play_until_sent(played, STEP_PROMOTE);
    scene_facts(played, LEADER_PLACE, &facts);
    facts.waiting[0].step = play_place_of(played, STEP_PROMOTE);
    facts.waiting[0].for_ms = 60000;
    keep(explanation_of_service(&facts));
    expect_part("choices.0", "the old region is up, and users can't get to the new one");
    assert_int_equal(group_choice(played, COMMAND_CANCEL, ""), CORE_OK);
    play_on(played);
    scene_facts(played, LEADER_PLACE, &facts);
    keep(explanation_of_service(&facts));
    expect_part("choices.0", "reverse: noctuactl failover nocturnal --to us-east-1");
}

/* --- a failover without a destination --- */

TEST(test_a_follower_knows_why_the_leader_has_no_destination, TOLD) {
    static const struct {
        uint32_t lack;
        const char *text;
    } lacks[] = {
        {REASON_NOT_STARTED, "us-west-2 didn't pass its checks within ready_within"},
        {REASON_NO_DNS, "us-west-2 can't get the users while DNS can't be changed"},
        {REASON_FEW_COPIES, "us-west-2 didn't get all its copies within ready_within"},
        {REASON_FAILED, "us-west-2 couldn't be prepared"},
        {UNKNOWN_REASON, "us-west-2 is held back for a reason that only the leader's version"},
    };
    played = play_open(0);
    play_vote(played, EAST, OPINION_DOWN);
    assert_false(play_lead(played, 5));
    for (size_t i = 0; i < ARRAY_LENGTH(lacks); i++) {
        group_service(played)->ruling.chosen = 0;
        group_service(played)->ruling.regions[WEST].lack = lacks[i].lack;
        expect_said(document_status, "summary", lacks[i].text);
        expect_said(document_status, "summary",
                    lacks[i].lack == REASON_FAILED ? "does not move by itself: " : "at any moment");
    }
    group_service(played)->ruling.regions[WEST].lack = REASON_FAILED;
    expect_said(document_status, "summary", "for an hour, or until us-east-1 is certainly dead");
    /* No death ends the ban that follows three failed promotions. */
    played->state->spec.services[0].database_count = 1;
    expect_said(document_status, "summary", "a failed cut-over counts for up to an hour.");
    played->state->spec.services[0].target_count = 0;
    expect_said(document_status, "summary", "does not move by itself");
    assert_null(strstr(json_string_value(at("summary")), "failed cut-over"));
}

/* A person's failover goes on if its runbook fails, and would leave these users without service. */
TEST(test_no_failover_is_advised_from_a_region_that_answers, TOLD) {
    played = play_open(WITH_RUNBOOK);
    play_errors(played, EAST, ERRORS_TOO_MANY, false);
    play_errors(played, WEST, ERRORS_FEW, true);
    assert_false(play_lead(played, 5));
    group_service(played)->ruling.regions[WEST].failed_ms = played->state->time_ms;
    assert_false(play_lead(played, 2 * CONFIRM_S));
    expect_said(explanation_of_service, "headline", "NOT MOVED: no region can take over");
    assert_true(has_choice("noctuactl switchover nocturnal --to us-west-2"));
    assert_false(has_choice("noctuactl failover"));

    play_vote(played, WEST, OPINION_DOWN);
    expect_said(explanation_of_service, "headline", "NOT MOVED");
    assert_false(has_choice("every region"));
}

TEST(test_fruitless_cut_overs_are_named, TOLD) {
    played = play_open(0);
    play_errors(played, EAST, ERRORS_TOO_MANY, false);
    play_errors(played, WEST, ERRORS_FEW, true);
    assert_false(play_lead(played, 5));
    group_service(played)->fruitless_ms[0] = played->state->time_ms;
    group_service(played)->fruitless_ms[1] = played->state->time_ms;
    assert_false(play_lead(played, 2 * CONFIRM_S));
    expect_said(document_status, "summary", "because two cut-overs were given up");
}

static void kill_east_after_two_fruitless_cut_overs(void) {
    played = play_open(0);
    group_service(played)->fruitless_ms[0] = played->wall_ms;
    group_service(played)->fruitless_ms[1] = played->wall_ms;
    play_vote(played, EAST, OPINION_DOWN);
    assert_false(play_lead(played, 5));
}

TEST(test_the_first_page_after_fruitless_cut_overs_names_the_time_of_the_move, TOLD) {
    kill_east_after_two_fruitless_cut_overs();
    uint64_t wait_s = (policy_flapping_end_ms(played->state, 0) - played->wall_ms) / 1000;
    assert_in_range(wait_s, 3 * CONFIRM_S, 4 * CONFIRM_S);
    assert_false(play_lead(played, (uint32_t)wait_s - 1));
    assert_true(play_lead(played, 10));
}

static void wait_for_dns(void) {
    kill_east_after_two_fruitless_cut_overs();
    played->input.readings[0].zones_fail = true;
    group_service(played)->ruling.has_come_back = true;
    assert_false(play_lead(played, 2));
}

TEST(test_the_person_learns_that_noctua_has_stopped_trying_without_dns, TOLD) {
    wait_for_dns();
    expect_said(document_status, "summary", "Noctua waits up to an hour for DNS");
    uint64_t wait_s = (policy_flapping_end_ms(played->state, 0) - played->wall_ms) / 1000;
    assert_in_range(wait_s, 6 * CONFIRM_S, 7 * CONFIRM_S);
    assert_false(play_lead(played, 10 * CONFIRM_S));
    expect_said(document_status, "summary", "Noctua waits up to an hour for DNS");
}

TEST(test_no_move_is_announced_while_noctua_waits_for_dns, TOLD) {
    wait_for_dns();
    for (int i = 0; i < 8; i++) {
        assert_false(play_lead(played, CONFIRM_S));
        expect_said(document_status, "summary", "Noctua waits up to an hour for DNS");
    }
}

TEST(test_the_end_of_the_wait_after_fruitless_cut_overs_is_not_called_cooldown, TOLD) {
    kill_east_after_two_fruitless_cut_overs();
    assert_false(play_lead(played, 3 * CONFIRM_S + 5));
    expect_said(document_status, "summary", "the wait between moves ends at");
}

TEST(test_a_ruling_from_before_the_death_is_not_told_as_several_tries, TOLD) {
    played = play_open(0);
    play_vote(played, EAST, OPINION_DOWN);
    play_vote(played, WEST, OPINION_DOWN);
    assert_false(play_lead(played, 5));
    /* The rule found this while the home region only had errors. */
    group_service(played)->ruling.regions[WEST].lack = REASON_NO_DNS;
    expect_said(document_status, "summary", reason_text(REASON_NO_DNS));
    assert_null(strstr(json_string_value(at("summary")), "several tries"));
}

/* --- the row of the rule that holds a move --- */

static json_t *last_blocked_event(const struct facts *facts) {
    const struct event *event;
    uint64_t number = facts->state->event_count;
    while ((event = past_find_event(facts->state, number)) != NULL &&
           event->kind != EVENT_BLOCKED) {
        number--;
    }
    assert_non_null(event);
    return document_timed_event(facts->state, number);
}

static json_t *all_history(const struct facts *facts) {
    return document_history(facts, &(struct history_query){0});
}

static void expect_row_against_west(const char *row) {
    expect_said(document_status, "services.0.rule_rows.0.region", "us-west-2");
    expect_text("services.0.rule_rows.0.row", row);
    expect_said(explanation_of_service, "rule_rows.0.region", "us-west-2");
    expect_text("rule_rows.0.row", row);
}

static void block_errors_for_want_of_dns(void) {
    played = play_open(0);
    played->input.readings[0].zones_fail = true;
    play_errors(played, EAST, ERRORS_TOO_MANY, false);
    play_errors(played, WEST, ERRORS_FEW, true);
    assert_false(play_lead(played, 2 * CONFIRM_S));
}

TEST(test_the_row_that_keeps_a_region_with_errors_is_named, TOLD) {
    block_errors_for_want_of_dns();
    expect_row_against_west("no_dns");
    expect_part("rule_rows.0.text", "A region that still answers keeps its lease");
    expect_said(last_blocked_event, "text", "every region is ruled out");
    expect_text("rule_rows.0.row", "no_dns");
}

TEST(test_the_history_has_each_row_that_holds_behind_one_gate, TOLD) {
    block_errors_for_want_of_dns();
    played->input.readings[0].zones_fail = false;
    played->input.readings[0].cannot_sign = true;
    assert_false(play_lead(played, 2 * CONFIRM_S));
    expect_said(all_history, "blocked.0.rule_rows.0.row", "no_dns");
    expect_text("blocked.1.rule_rows.0.row", "no_signatures");
    assert_int_equal(json_array_size(at("blocked")), 2);
}

TEST(test_another_row_with_the_same_reason_is_told_apart, TOLD) {
    wait_for_dns();
    assert_false(play_lead(played, 2 * CONFIRM_S));
    expect_row_against_west("no_dns_after_recovery");
}

TEST(test_the_row_that_holds_and_then_ends_a_move_is_named, TOLD) {
    played = play_open(0);
    play_failover(played);
    play_vote(played, WEST, OPINION_DOWN);
    (void)play_lead(played, 2);
    expect_row_against_west("not_up");
    (void)play_lead(played, 2 * CONFIRM_S);
    expect_said(all_history, "moves.0.ending", "ended");
    expect_text("moves.0.rule_rows.0.row", "not_up");
}

TEST(test_a_move_that_nothing_holds_names_no_row, TOLD) {
    open_failover(0);
    (void)play_lead(played, 1);
    expect_said(document_status, "services.0.state", "moving");
    assert_true(json_is_array(at("services.0.rule_rows")));
    assert_int_equal(json_array_size(at("services.0.rule_rows")), 0);
}

TEST(test_a_row_of_a_later_version_is_called_other, TOLD) {
    open_failover(0);
    rule(WEST, ALLOW_PREPARING, REASON_COPIES, 0);
    group_service(played)->ruling.row = 1000;
    expect_row_against_west("other");
}

TEST(test_the_gates_do_not_blame_a_standby_that_only_lacks_dns, TOLD) {
    played = play_open(WITH_SET);
    played->input.readings[0].zones_fail = true;
    play_errors(played, EAST, ERRORS_TOO_MANY, false);
    play_errors(played, WEST, ERRORS_FEW, true);
    assert_false(play_lead(played, 2 * CONFIRM_S));
    expect_said(explanation_of_service, "failing.0", "target_healthy");
    assert_int_equal(json_array_size(at("failing")), 1);
    char *gates = json_dumps(at("gates"), JSON_COMPACT);
    assert_non_null(strstr(gates, "\"target_healthy\",\"value\":\"no destination\""));
    free(gates);
}

TEST(test_a_failed_runbook_does_not_hide_an_open_failover, TOLD) {
    played = play_open(WITH_RUNBOOK);
    play_failover(played);
    play_program(played, play_begin_run(played), RUN_STEP_FAILED);
    expect_said(document_status, "summary", "nocturnal has a runbook that failed");
    expect_said(document_status, "summary", "The move of nocturnal to us-west-2 has not ended");
    expect_said(document_status, "summary", "Users are in us-east-1, which is down");
}

/* --- a store that the runbook couldn't reach --- */

static bool warns_of_store(void) {
    struct facts facts;
    scene_facts(played, FOLLOWER_PLACE, &facts);
    keep(document_status(&facts));
    return strstr(json_string_value(at("summary")), "may have left the store writable") != NULL;
}

TEST(test_an_unfenced_store_is_named_when_its_region_answers_again, TOLD) {
    open_failover(WITH_RUNBOOK);
    play_assert_arrives(played, WEST);
    assert_false(warns_of_store());
    play_vote(played, EAST, OPINION_UP);
    assert_true(warns_of_store());
    expect_status("STORE WRITABLE", "noctuactl run nocturnal prepare");
    play_vote(played, EAST, OPINION_DOWN);
    assert_true(warns_of_store());
    play_vote(played, EAST, OPINION_UP);
    play_finish_run(played, group_start_run(played, "prepare"));
    assert_false(warns_of_store());
}

TEST(test_an_outage_stays_blocked_when_its_confirm_window_begins_anew, TOLD) {
    played = play_open(0);
    assert_int_equal(group_override(played, OVERRIDE_MAINTENANCE, "us-west-2", 0), CORE_OK);
    play_vote(played, EAST, OPINION_DOWN);
    assert_false(play_lead(played, 2 * CONFIRM_S));
    expect_status("BLOCKED", "maintenance");
    uint64_t window = group_service(played)->suspect.index;
    struct spec *spec = play_spec(played);
    spec->services[0].records[0].ttl_s++;
    assert_int_equal(group_spec(played, spec), CORE_OK);
    assert_false(play_lead(played, 5));
    assert_true(group_service(played)->suspect.index > window);
    expect_status("BLOCKED", "maintenance");
    for (size_t i = 1; i < json_array_size(at("concerns")); i++) {
        const json_t *word = json_object_get(json_array_get(at("concerns"), i), "word");
        assert_string_not_equal(json_string_value(word), "SUSPECT");
    }
}
