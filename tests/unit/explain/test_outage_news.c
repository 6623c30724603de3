/* What the leader commits about an open outage, given its readings. */
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "readings/outage_news.h"
#include "explain/past.h"
#include "explain/report.h"
#include "shown.h"

#define SECOND UINT64_C(1000)
#define ELSEWHERE "records still point to us-east-1"

static struct outage_memory memory;
static struct target_facts zone;
static struct dns_answers answers;
static struct served_facts served;
static const char *trouble; /* of the step `dns` */

static const struct outage_record *open_one(void) {
    return &group_service(&group)->outage;
}

static void pass(uint64_t ms) {
    group.now_ms += ms;
    group.wall_ms += ms;
}

/* The leader looks once. Returns whether it has committed something. */
static bool look(void) {
    struct facts facts;
    struct command *command = group_new(COMMAND_OUTAGE);
    scene_facts(&group, LEADER_PLACE, &facts);
    scene_read_targets(&facts, zone);
    scene_read_answers(&facts, answers);
    scene_read_served(&facts, served);
    const struct execution *execution = group_execution(&group);
    for (uint32_t i = 0; i < execution->step_count; i++) {
        if (execution->steps[i].kind == STEP_DNS) {
            service_row_set_step_trouble(scene_row(&facts), execution->epoch, i,
                                         marked_format("%s", trouble));
        }
    }
    bool has_news =
        outage_find_news(facts.readings, facts.state, facts.policy, 0, &memory, &command->outage);
    if (has_news) {
        assert_int_equal(group_apply(&group, command), CORE_OK);
    }
    free(command);
    keep(document_report_since(&facts, "", 0));
    return has_news;
}

static void answer(enum answers_result result) {
    answers = (struct dns_answers){group.now_ms, result, .words = MARKED_OF("leads somewhere")};
}

static void request(enum served_result result) {
    served = (struct served_facts){
        .result = result, .asked_ms = group.now_ms, .words = MARKED_OF("503")};
}

static void read_records(bool are_right) {
    zone = (struct target_facts){.result = are_right ? TARGET_RIGHT : TARGET_FOREIGN,
                                 .read_ms = group.now_ms,
                                 .words = marked_format("%s", are_right ? "" : ELSEWHERE),
                                 .points_to = are_right ? "" : "us-east-1"};
}

static void change_leader(void) {
    memory = (struct outage_memory){0};
    zone = (struct target_facts){.result = TARGET_NOT_READ};
    answers = (struct dns_answers){.result = answers.result == ANSWERS_OFF ? ANSWERS_OFF
                                                                           : ANSWERS_NOT_YET};
    trouble = "";
}

static void lose_east(enum answers_result result) {
    answer(result);
    request(SERVED_OFF);
    change_leader();
    assert_true(group_run(&group, EVERYBODY, east_down, 1, 60 * SECOND, NULL));
}

/* The east dies, and ten seconds later a failover has switched. */
static void switch_to_west(enum answers_result result) {
    lose_east(result);
    pass(10 * SECOND);
    group_report(&group, EVERYBODY, east_down);
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_FAILOVER, 0), CORE_OK);
    assert_int_equal(group_do(&group, group_next_step(&group, 0)), CORE_OK);
    assert_int_equal(group_service(&group)->active, WEST);
    assert_false(look());
}

static void release_dns(void) {
    assert_int_equal(group_choice(&group, COMMAND_RELEASE, "dns"), CORE_OK);
}

static void expect_end(uint64_t lasted_ms, const char *verified_by) {
    assert_true(look());
    assert_int_equal(open_one()->began_wall_ms, 0);
    expect_number("outages.0.lasted_ms", (long long)lasted_ms);
    assert_true(json_is_boolean(at("outages.0.verified")));
    assert_int_equal(json_is_true(at("outages.0.verified")), verified_by != NULL);
    if (verified_by != NULL) {
        expect_text("outages.0.verified_by", verified_by);
    }
}

static void expect_open(void) {
    (void)look();
    expect_text("outages.0.ending", "lasts");
    expect_null("outages.0.verified");
}

TEST(test_the_first_right_answer_ends_the_outage_before_the_step_is_done, SHOWN) {
    switch_to_west(ANSWERS_NOT_YET);
    answer(ANSWERS_ELSEWHERE);
    assert_false(look()); /* that is no news during a move */
    pass(3 * SECOND);
    answer(ANSWERS_RIGHT);
    pass(400);
    expect_end(13 * SECOND, "name servers");
    assert_false(look());
}

TEST(test_wrong_answers_keep_the_outage_open_after_the_step_is_done, SHOWN) {
    switch_to_west(ANSWERS_NOT_YET);
    answer(ANSWERS_ELSEWHERE);
    pass(SECOND);
    group_carry_out(&group);
    read_records(true);
    assert_false(look()); /* the answer is older than the change */
    pass(100 * SECOND);
    answer(ANSWERS_ELSEWHERE);
    assert_true(look());
    expect_text("outages.0.unserved", "leads somewhere");
    answers.words = marked_format("leads \xff elsewhere");
    assert_false(look());
    pass(10 * SECOND);
    assert_true(look());
    expect_text("outages.0.unserved", "leads ? elsewhere");
    answer(ANSWERS_NOT_YET); /* the wait for an answer begins anew */
    expect_open();
    answer(ANSWERS_RIGHT);
    expect_end(121 * SECOND, "name servers");
}

TEST(test_a_request_outranks_the_name_servers, SHOWN) {
    switch_to_west(ANSWERS_NOT_YET);
    group_carry_out(&group);
    answer(ANSWERS_RIGHT);
    request(SERVED_NOT_YET);
    expect_open();
    pass(100 * SECOND);
    answer(ANSWERS_RIGHT);
    request(SERVED_NO);
    expect_open();
    expect_text("outages.0.unserved", "503");
    request(SERVED_NOT_YET);
    expect_open();
    pass(SECOND);
    request(SERVED_YES);
    pass(SECOND);
    expect_end(111 * SECOND, "request");
}

TEST(test_name_servers_date_the_end_but_do_not_verify_it_in_place_of_a_request, SHOWN) {
    switch_to_west(ANSWERS_NOT_YET);
    release_dns();
    read_records(false);
    request(SERVED_UNKNOWN);
    expect_open();
    pass(100 * SECOND);
    answer(ANSWERS_ELSEWHERE);
    expect_open();
    pass(SECOND);
    answer(ANSWERS_RIGHT);
    expect_open(); /* the next request may tell more */
    pass(400);
    request(SERVED_UNKNOWN);
    expect_end(111 * SECOND, NULL);
}

TEST(test_the_wait_for_a_request_is_counted_only_while_the_answers_are_wrong, SHOWN) {
    switch_to_west(ANSWERS_NOT_YET);
    group_carry_out(&group);
    request(SERVED_NOT_YET);
    expect_open();
    pass(5 * SECOND);
    answer(ANSWERS_ELSEWHERE);
    expect_open();
    pass(SECOND);
    answer(ANSWERS_RIGHT);
    expect_open();
    pass(OUTAGE_PROOF_WITHIN_MS);
    answer(ANSWERS_RIGHT);
    expect_end(16 * SECOND, NULL);
}

TEST(test_an_unverified_end_is_not_dated_before_a_request_that_failed, SHOWN) {
    switch_to_west(ANSWERS_NOT_YET);
    group_carry_out(&group);
    answer(ANSWERS_RIGHT);
    request(SERVED_NO);
    expect_open();
    pass(20 * SECOND);
    request(SERVED_NO);
    expect_open();
    request(SERVED_UNKNOWN);
    expect_end(30 * SECOND, NULL);
}

TEST(test_a_request_from_before_the_recovery_is_repeated, SHOWN) {
    lose_east(ANSWERS_OFF);
    request(SERVED_UNKNOWN);
    assert_true(group_run(&group, EVERYBODY, all_up, 1, 5 * SECOND, NULL));
    expect_open();
    request(SERVED_YES);
    expect_end(5 * SECOND, "request");
}

TEST(test_right_answers_show_that_the_latch_was_followed, SHOWN) {
    spec_add_latch(&group.state->spec);
    group_service(&group)->armed = true;
    switch_to_west(ANSWERS_NOT_YET);
    release_dns();
    group_carry_out(&group);
    pass(25 * SECOND);
    request(SERVED_UNKNOWN);
    answer(ANSWERS_RIGHT);
    expect_end(35 * SECOND, NULL);
    expect_number("outages.0.ttl_ms", 0);
}

TEST(test_after_errors_a_request_counts_once_the_answers_are_right, SHOWN) {
    switch_to_west(ANSWERS_NOT_YET);
    group_service(&group)->outage.of_errors = true;
    request(SERVED_YES);
    expect_open();
    pass(SECOND);
    answer(ANSWERS_RIGHT);
    expect_open();
    request(SERVED_NO);
    expect_open();
    pass(SECOND);
    request(SERVED_YES);
    expect_end(12 * SECOND, "request");
}

TEST(test_a_request_that_a_sick_region_may_have_answered_proves_nothing, SHOWN) {
    switch_to_west(ANSWERS_OFF);
    group_service(&group)->outage.of_errors = true;
    request(SERVED_YES);
    expect_open();
    group_carry_out(&group);
    expect_end(10 * SECOND, "request");
}

TEST(test_without_name_servers_the_outage_ends_with_the_step, SHOWN) {
    switch_to_west(ANSWERS_OFF);
    pass(2 * SECOND);
    expect_open();
    group_carry_out(&group);
    pass(SECOND);
    expect_end(12 * SECOND, NULL);
}

TEST(test_a_private_zone_is_not_waited_for, SHOWN) {
    switch_to_west(ANSWERS_NOT_YET);
    group_carry_out(&group);
    answer(ANSWERS_PRIVATE);
    expect_end(10 * SECOND, NULL);
}

TEST(test_the_wait_for_silent_name_servers_is_bounded_and_not_counted, SHOWN) {
    switch_to_west(ANSWERS_NOT_YET);
    group_carry_out(&group);
    expect_open();
    pass(OUTAGE_PROOF_WITHIN_MS - 1);
    answer(ANSWERS_UNVERIFIED);
    expect_open();
    pass(1);
    expect_end(10 * SECOND, NULL);
}

TEST(test_a_released_step_leaves_the_outage_open_until_the_repair, SHOWN) {
    switch_to_west(ANSWERS_OFF);
    trouble = "AccessDenied";
    assert_false(look()); /* it may pass */
    release_dns();
    expect_open();
    read_records(false);
    expect_open();
    change_leader();
    pass(100 * SECOND);
    expect_open();
    zone.result = TARGET_UNREADABLE;
    expect_open();
    zone.result = TARGET_NOT_READ;
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_REPAIR, 0), CORE_OK);
    expect_open();
    pass(SECOND);
    group_carry_out(&group);
    pass(SECOND);
    expect_end(111 * SECOND, NULL);

    struct facts facts;
    uint64_t repair = group_service(&group)->epoch;
    scene_facts(&group, LEADER_PLACE, &facts);
    keep(document_post_mortem(&facts, 0, past_find_move(group.state, "nocturnal", repair - 1)));
    expect_text("outage.held_step", "dns");
    expect_text("outage.held_error", "AccessDenied");
    expect_text("outage.unserved", ELSEWHERE);
    expect_text("mended_by.kind", "repair");
    expect_number("mended_by.epoch", (long long)repair);
}

TEST(test_records_that_were_changed_by_hand_end_the_outage_when_they_are_read, SHOWN) {
    switch_to_west(ANSWERS_OFF);
    release_dns();
    pass(20 * SECOND);
    read_records(true);
    expect_end(30 * SECOND, NULL);
    expect_null("outages.0.mended_epoch");
}

TEST(test_after_a_refused_step_the_records_must_be_as_the_spec_says, SHOWN) {
    switch_to_west(ANSWERS_OFF);
    const struct command_step refused = {.step = 1,
                                         .outcome = STEP_REFUSED,
                                         .cause = STEP_CAUSE_NO_FENCE,
                                         .detail = MARKED_OF("no fence")};
    assert_int_equal(group_step(&group, COMMAND_OUTCOME, &refused), CORE_OK);
    zone =
        (struct target_facts){.result = TARGET_FOREIGN, .words = MARKED_OF("somebody's address")};
    expect_open();
    expect_text("outages.0.held_error", "no fence");
    read_records(true);
    expect_end(10 * SECOND, NULL);
}

TEST(test_a_latch_moves_users_whatever_the_records_say, SHOWN) {
    spec_add_latch(&group.state->spec);
    group_service(&group)->armed = true;
    switch_to_west(ANSWERS_OFF);
    release_dns();
    read_records(false);
    expect_open();
    group_carry_out(&group);
    expect_end(10 * SECOND, NULL);
    expect_number("outages.0.ttl_ms", 40 * SECOND);
}

TEST(test_an_answer_from_before_the_recovery_proves_nothing, SHOWN) {
    lose_east(ANSWERS_NOT_YET);
    answer(ANSWERS_RIGHT);
    expect_open();
    assert_true(group_run(&group, EVERYBODY, all_up, 1, 5 * SECOND, NULL));
    expect_open();
    answer(ANSWERS_RIGHT);
    expect_end(5 * SECOND, "name servers");
    expect_text("outages.0.ending", "came back");
}

TEST(test_the_longest_hold_is_kept_with_few_entries, SHOWN) {
    uint32_t entries = 0;
    switch_to_west(ANSWERS_OFF);
    trouble = "AccessDenied";
    for (uint32_t second = 0; second < 3600; second++) {
        pass(SECOND);
        entries += look();
    }
    assert_in_range(entries, 1, 40);
    release_dns();
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_REPAIR, 0), CORE_OK);
    trouble = "Throttling";
    pass(10 * SECOND);
    expect_open();
    expect_text("outages.0.held_error", "AccessDenied");
}

TEST(test_the_check_that_most_nodes_blame_is_noted_once, SHOWN) {
    static const char *const codes[] = {"timeout", "status 503", "status 503"};
    lose_east(ANSWERS_OFF);
    for (uint32_t n = 0; n < ARRAY_LENGTH(codes); n++) {
        (void)TEXT_COPY(group.reports[n]->opinions[0][EAST].worst_check, "api");
        (void)TEXT_COPY(group.reports[n]->opinions[0][EAST].worst_code, codes[n]);
    }
    assert_true(look());
    expect_text("outages.0.check", "api");
    expect_text("outages.0.check_code", "status 503");
    assert_false(look());
}

/* --- the checks fail, and `public_url` works --- */

static void request_for(uint32_t seconds, enum served_result result) {
    for (uint32_t i = 0; i < seconds; i++) {
        (void)group_run(&group, EVERYBODY, east_down, 1, SECOND, NULL);
        group.reports[LEADER_PLACE]->opinions[0][EAST].failing_ms = 1;
        (void)TEXT_COPY(group.reports[LEADER_PLACE]->opinions[0][EAST].worst_check, "api");
        request(result);
        (void)look();
    }
}

static bool summary_has(const char *part) {
    show(document_status, EU);
    return strstr(json_string_value(at("summary")), part) != NULL;
}

TEST(test_a_wrong_check_is_no_outage_until_the_url_fails_too, SHOWN) {
    lose_east(ANSWERS_OFF);
    request_for(2, SERVED_YES);
    assert_false(summary_has("public URL works"));
    request_for(1, SERVED_YES);
    expect_number("services.0.outages", 1); /* the checks may have yet to notice a recovery */
    assert_true(summary_has("us-east-1 is down by its checks, but the public URL works"));
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    request_for(1, SERVED_NO);
    assert_false(summary_has("public URL works"));
    request_for(40, SERVED_YES);
    expect_number("services.0.outages", 0);
    assert_true(json_is_true(at("outages.0.false_alarm")));
    assert_true(summary_has("public URL works"));
    expect_text("concerns.0.word", "DOWN");

    request_for(5, SERVED_NO);
    expect_number("services.0.outages", 1);
    assert_false(summary_has("public URL works"));
    expect_text("concerns.0.word", "BLOCKED"); /* the veto no longer silences the outage */
}

static void watch_ledger(enum database_role in_east) {
    group.state->spec.services[0].databases[0] =
        (struct spec_database){"ledger", "ledger.sh", 5000, 4000, 10000, 30000};
    group.state->spec.services[0].database_count = 1;
    group.database[EAST] = (struct database_reading){.role = in_east};
}

/* The first page waits while the outage's record says OUTAGE_URL_UNTRIED. */
TEST(test_the_url_is_tried_although_the_database_is_silent, SHOWN) {
    watch_ledger(DATABASE_UNKNOWN);
    lose_east(ANSWERS_OFF);
    request_for(2, SERVED_YES);
    assert_int_equal(open_one()->notes.url, OUTAGE_URL_UNTRIED);
    request_for(1, SERVED_YES);
    assert_int_equal(open_one()->notes.url, OUTAGE_URL_FAILS);
}

TEST(test_one_failed_request_ends_the_wait_for_the_url, SHOWN) {
    watch_ledger(DATABASE_UNKNOWN);
    lose_east(ANSWERS_OFF);
    request_for(1, SERVED_NO);
    assert_int_equal(open_one()->notes.url, OUTAGE_URL_FAILS);
}

TEST(test_the_url_is_not_awaited_if_the_database_is_known_to_be_dead, SHOWN) {
    watch_ledger(DATABASE_CHANGING);
    (void)TEXT_COPY(group.database[EAST].obstacle, "stopped");
    lose_east(ANSWERS_OFF);
    request_for(1, SERVED_YES);
    assert_int_equal(open_one()->notes.url, OUTAGE_URL_FAILS);
}

TEST(test_the_url_says_nothing_once_a_watched_database_has_died, SHOWN) {
    watch_ledger(DATABASE_PRIMARY);
    lose_east(ANSWERS_OFF);
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    request_for(40, SERVED_YES);
    assert_true(summary_has("public URL works"));
    group.database[EAST] = (struct database_reading){.role = DATABASE_UNKNOWN};
    request_for(5, SERVED_YES);
    expect_number("services.0.outages", 1);
    assert_false(summary_has("public URL works"));
    expect_text("concerns.0.word", "BLOCKED");
}

TEST(test_a_url_that_has_failed_once_keeps_the_outage, SHOWN) {
    lose_east(ANSWERS_OFF);
    request_for(1, SERVED_NO);
    request_for(20, SERVED_YES);
    expect_number("services.0.outages", 1);
}

TEST(test_an_outage_counts_unless_the_url_was_seen_to_work_throughout, SHOWN) {
    set_mode(MODE_ADVISE);
    lose_east(ANSWERS_OFF);
    request_for(40, SERVED_YES);
    assert_int_equal(group_choice(&group, COMMAND_REJECT, ""), CORE_OK);
    for (int i = 0; i < 3; i++) {
        expect_number("services.0.outages", 0);
        request_for(1, SERVED_NO);
        request_for(1, SERVED_YES);
    }
    expect_number("services.0.outages", 1);
    request_for(40, SERVED_YES);
    expect_number("services.0.outages", 0);
    pass(60 * SECOND); /* without a quorum */
    request_for(40, SERVED_YES);
    expect_number("services.0.outages", 1);

    request_for(5, SERVED_UNKNOWN);
    assert_false(summary_has("public URL works"));
    assert_true(group_service(&group)->suspect.rejected);
    request_for(5, SERVED_NO);
    assert_false(group_service(&group)->suspect.rejected);
}
