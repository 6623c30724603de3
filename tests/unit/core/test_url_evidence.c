/* A region that fails its checks while its `public_url` works is left only with care. */
#include "rule_scene.h"

/* --- the rule --- */

static void begin_false_alarm(void) {
    begin_between_two(MOVER_NOCTUA, STANDING_DEAD);
    is.url_works = is.is_confirmed_dead = true;
}

TEST(test_the_region_keeps_its_parts_until_all_copies_are_ready) {
    begin_false_alarm();
    is.move.has_all_copies = is.move.has_waited = is.regions[WEST].has_copies = false;
    EXPECT(WEST, PREPARING, COPIES);
    assert_false(ruling.is_lost);
    is.move.has_all_copies = is.move.has_waited = true;
    EXPECT(WEST, ALL, NONE);
}

TEST(test_the_region_is_lost_as_soon_as_the_url_fails_too) {
    begin_false_alarm();
    is.move.has_all_copies = is.move.has_waited = is.regions[WEST].has_copies = false;
    judge();
    is.url_works = false;
    EXPECT(WEST, CUT_OVER, COPIES);
}

TEST(test_there_is_no_last_resort) {
    enum reason lacks[REGION_MAX];
    begin_false_alarm();
    make_cold(WEST);
    judge();
    pass(READY_WITHIN_MS);
    EXPECT(EAST, PREPARING, NOT_STARTED);
    is.move = (struct move_facts){.mover = MOVER_NONE};
    assert_int_equal(rule_choose(&is, lacks), NONE_INDEX);
    is.url_works = false;
    assert_int_equal(rule_choose(&is, lacks), WEST);
}

TEST(test_a_url_that_the_cut_over_breaks_is_no_evidence) {
    begin_false_alarm();
    judge();
    promote();
    judge();
    is.url_works = false;
    pass(CONFIRM_MS);
    is.move.has_failed = true;
    EXPECT_TURN(EAST, FAILED, 0);
}

TEST(test_a_front_page_that_returns_after_the_promotion_undoes_nothing) {
    begin_between_two(MOVER_NOCTUA, STANDING_DEAD);
    is.move.has_all_copies = is.move.has_waited = is.regions[WEST].has_copies = false;
    judge();
    promote();
    is.url_works = true;
    EXPECT(WEST, CUT_OVER, COPIES);
    assert_true(ruling.is_lost);
}

static void let_the_url_fail_too(void) {
    begin_false_alarm();
    judge();
    is.url_works = false;
    judge();
    assert_true(ruling.is_lost);
}

TEST(test_a_region_whose_url_has_worked_gets_its_parts_back_if_dns_fails) {
    let_the_url_fail_too();
    promote();
    EXPECT(WEST, ALL, NONE);
    is.regions[WEST].can_get_users = false;
    EXPECT_TURN(EAST, NO_DNS, CONFIRM_MS);
    is.cannot_return = true;
    EXPECT(WEST, ALL, NONE);
}

TEST(test_a_region_without_parts_loses_nothing_to_a_move_without_dns) {
    let_the_url_fail_too();
    is.regions[WEST].can_get_users = is.has_parts = is.promotes = false;
    EXPECT(WEST, ALL, NONE);
}

TEST(test_checks_that_pass_again_are_trusted_in_the_next_outage) {
    let_the_url_fail_too();
    set_standing(EAST, STANDING_RETURNED);
    judge();
    set_standing(EAST, STANDING_DEAD);
    is.regions[WEST].can_get_users = false;
    EXPECT(WEST, ALL, NONE);
}

TEST(test_the_doubt_about_the_checks_stays_with_their_region) {
    let_the_url_fail_too();
    is.users = WEST;
    set_standing(WEST, STANDING_DEAD);
    judge();
    assert_false(ruling.url_has_worked);
}

TEST(test_a_cold_standby_must_pass_its_first_probes) {
    begin_false_alarm();
    is.regions[WEST].is_cold = true;
    is.regions[WEST].errors_percent = 20;
    EXPECT(WEST, PREPARING, ERRORS);
}

/* The region dies in stages: first the nodes lose its database, and later its URL fails too. */
TEST(test_writes_that_nobody_saw_are_remembered_for_the_whole_outage) {
    begin_between_two(MOVER_NOCTUA, STANDING_DEAD);
    const struct move_facts move = is.move;
    is.move = (struct move_facts){.mover = MOVER_NONE};
    is.url_outlives_database = true;
    judge();
    assert_int_equal(ruling.loss_ms, 0);
    is.url_outlives_database = false;
    judge();
    is.move = move;
    judge();
    assert_int_equal(ruling.loss_ms, RULING_LOSS_UNKNOWN);
}

TEST(test_unseen_writes_are_forgotten_when_the_database_answers_again) {
    begin_between_two(MOVER_NOCTUA, STANDING_DEAD);
    const struct move_facts move = is.move;
    is.move = (struct move_facts){.mover = MOVER_NONE};
    is.url_outlives_database = true;
    judge();
    is.url_outlives_database = false;
    is.url_works = true;
    is.move = move;
    judge();
    assert_int_equal(ruling.loss_ms, 0);
}

TEST(test_a_database_that_the_runbook_silences_has_no_unseen_writes) {
    begin_false_alarm();
    is.move.has_run = true;
    is.move.loss_ms = 500;
    judge();
    is.url_works = false;
    is.url_outlives_database = true;
    judge();
    assert_int_equal(ruling.loss_ms, 500);
}

/* --- the fact --- */

static struct situation read_facts(struct group *group) {
    struct situation facts;
    group->input.now_ms = group->now_ms;
    situation_read(group->state, &group->input, 0, &facts);
    return facts;
}

static struct group *open_false_alarm(void) {
    struct group *group = play_open(WITH_RUNBOOK);
    group->url_works[EAST] = true;
    play_vote(group, EAST, OPINION_DOWN);
    assert_false(play_lead(group, 3));
    return group;
}

static void report_url(struct group *group, uint32_t node, bool works) {
    group->reports[node]->opinions[0][EAST].url_works = works;
}

TEST(test_one_node_outside_the_region_is_enough, PLAY) {
    struct group *group = open_false_alarm();
    group->reports[1]->opinions[0][EAST].errors_percent = 100;
    group->reports[2]->opinions[0][EAST].errors_percent = 100;
    report_url(group, 1, false);
    assert_true(read_facts(group).url_works);
    assert_int_equal(read_facts(group).regions[EAST].errors_percent, 30);
    report_url(group, 2, false);
    assert_false(read_facts(group).url_works);
}

TEST(test_a_new_leader_without_reports_keeps_the_last_finding, PLAY) {
    struct group *group = open_false_alarm();
    assert_true(group_service(group)->ruling.url_works);
    memset(group->input.reports, 0, sizeof group->input.reports);
    assert_true(read_facts(group).url_works);
    group_service(group)->ruling.url_works = false;
    assert_false(read_facts(group).url_works);
}

static struct group *open_hidden_primary(void) {
    struct group *group = open_false_alarm();
    struct spec_service *spec = &group->state->spec.services[0];
    spec->databases[spec->database_count++] =
        (struct spec_database){"ledger", "ledger.sh", 5000, 4000, 10000, 30000};
    group->database[EAST].role = DATABASE_UNKNOWN;
    assert_false(play_lead(group, 1));
    return group;
}

TEST(test_a_new_leader_without_reports_keeps_the_doubt_about_the_database, PLAY) {
    struct group *group = open_hidden_primary();
    memset(group->input.reports, 0, sizeof group->input.reports);
    assert_true(read_facts(group).url_outlives_database);
    assert_false(read_facts(group).url_works);
}

static bool gets_worse_with_url(struct group *group, bool works) {
    uint64_t before = group_service(group)->outage.worse_index;
    group->url_works[EAST] = works;
    assert_false(play_lead(group, 1));
    return group_service(group)->outage.worse_index > before;
}

TEST(test_the_outage_gets_worse_if_the_url_fails_after_the_database, PLAY) {
    struct group *group = open_hidden_primary();
    assert_false(gets_worse_with_url(group, true));
    assert_true(gets_worse_with_url(group, false));
}

TEST(test_a_flapping_url_makes_the_outage_worse_once_for_each_answer, PLAY) {
    struct group *group = open_hidden_primary();
    assert_true(gets_worse_with_url(group, false));
    assert_false(gets_worse_with_url(group, true));
    assert_false(gets_worse_with_url(group, false));
    assert_false(gets_worse_with_url(group, true));
    group_service(group)->suspect.rejected = true;
    assert_true(gets_worse_with_url(group, false));
    assert_false(group_service(group)->suspect.rejected);
    assert_false(gets_worse_with_url(group, true));
    assert_int_equal(group_override(group, OVERRIDE_VETO, "", 0), CORE_OK);
    assert_true(gets_worse_with_url(group, false));
    assert_false(gets_worse_with_url(group, true));
    assert_false(gets_worse_with_url(group, false));
}

TEST(test_the_outage_gets_no_worse_while_the_database_starts_again, PLAY) {
    struct group *group = open_hidden_primary();
    group->database[EAST] =
        (struct database_reading){.role = DATABASE_CHANGING, .obstacle = "stopped"};
    assert_false(gets_worse_with_url(group, true));
    group->database[EAST] = (struct database_reading){.role = DATABASE_PRIMARY};
    assert_false(gets_worse_with_url(group, true));
    assert_false(group_service(group)->ruling.url_outlives_database);
}

TEST(test_the_url_counts_only_while_the_database_answers, PLAY) {
    struct group *group = open_false_alarm();
    struct spec_service *spec = &group->state->spec.services[0];
    spec->databases[spec->database_count++] =
        (struct spec_database){"ledger", "ledger.sh", 5000, 4000, 10000, 30000};
    group->database[EAST].role = DATABASE_PRIMARY;
    assert_false(play_lead(group, 1));
    assert_true(group_service(group)->ruling.url_works);
    group->database[EAST] =
        (struct database_reading){.role = DATABASE_CHANGING, .obstacle = "stopped"};
    assert_false(play_lead(group, 1));
    assert_false(group_service(group)->ruling.url_works);
    group->database[EAST].role = DATABASE_UNKNOWN;
    assert_false(play_lead(group, 1));
    assert_false(group_service(group)->ruling.url_works);
}

TEST(test_the_finding_ends_with_the_outage, PLAY) {
    struct group *group = open_false_alarm();
    play_vote(group, EAST, OPINION_UP);
    assert_false(play_lead(group, 2));
    assert_false(group_service(group)->ruling.url_works);
}
