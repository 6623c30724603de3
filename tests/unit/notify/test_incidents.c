/* From causes to what a webhook gets. */
#include "incidents_scene.h"

/* --- one service --- */

TEST(a_second_outage_has_its_own_incident, set_up, tear_down) {
    struct incident_cause *staging = add(ALARM_APPROVAL_WANTED, "staging");
    pass(60000);
    assert_got("+approval_wanted/staging ");
    add(ALARM_APPROVAL_WANTED, "shop");
    pass(LOOK_MS);
    assert_got("+approval_wanted/shop ");
    assert_string_equal(last_text("service"), "shop");
    staging->concern.alarm = ALARM_NONE;
    pass(60000);
    assert_got("-approval_wanted/staging ");
    assert_int_equal(incidents_alarms(&scene.incidents, "shop"), ALARM_BIT(ALARM_APPROVAL_WANTED));
    assert_int_equal(incidents_alarms(&scene.incidents, "staging"), 0);
}

TEST(a_cause_pages_after_its_time_without_a_break, set_up, tear_down) {
    struct incident_cause *cause = add(ALARM_NOT_READY, "shop");
    cause->concern.page_after_ms = 10000;
    pass(9000);
    cause->concern.alarm = ALARM_NONE;
    pass(LOOK_MS);
    cause->concern.alarm = ALARM_NOT_READY;
    pass(9000);
    assert_got("");
    incidents_skip(&scene.incidents, ALARM_NOT_READY);
    incidents_settle(&scene.incidents, scene.now_ms, is_over, NULL);
    pass(2000);
    assert_got("+not_ready/shop ");
}

static void pass_undecided(const struct incident_cause *cause, uint64_t ms) {
    for (uint64_t end_ms = scene.now_ms + ms; scene.now_ms < end_ms; scene.now_ms += LOOK_MS) {
        incidents_skip_service(&scene.incidents, cause->concern.alarm, cause->service);
        incidents_settle(&scene.incidents, scene.now_ms, is_over, NULL);
    }
}

TEST(an_undecided_cause_starts_no_delay_and_interrupts_none, set_up, tear_down) {
    struct incident_cause *cause = add(ALARM_PRIMARY_ELSEWHERE, "shop");
    (void)TEXT_COPY(cause->region, "");
    cause->concern.page_after_ms = 60000;
    pass_undecided(cause, 120000);
    pass(40000);
    pass_undecided(cause, 30000);
    assert_got("");
    pass(2000);
    assert_got("+primary_elsewhere/shop ");
    pass_undecided(cause, 30000);
    pass(2000);
    assert_got("");
}

TEST(a_vetoed_outage_that_was_paged_pages_no_more, set_up, tear_down) {
    pass(60000);
    struct incident_cause *cause = add(ALARM_SUSPECT, "shop");
    pass(2000);
    cause->concern.alarm = ALARM_DOWN;
    cause->concern.told_once = cause->concern.is_vetoed = true;
    cause->concern.page_after_ms =
        30000; /* counts from the outage's beginning, not from the veto's end */
    pass(600000);
    assert_got("+suspect/shop -suspect/shop ");
    cause->concern.told_once = cause->concern.is_vetoed = false; /* the veto has run out */
    pass(LOOK_MS);
    assert_got("+down/shop ");
}

/* The first vote for a recovered region ends a rejection, while other nodes still see it down. */
TEST(an_answer_that_lapses_with_its_outage_pages_nobody, set_up, tear_down) {
    pass(60000);
    struct incident_cause *cause = add(ALARM_APPROVAL_WANTED, "shop");
    pass(2000);
    cause->concern.alarm = ALARM_DOWN;
    cause->concern.page_after_ms = 30000;
    for (int is_vetoed = 0; is_vetoed < 2; is_vetoed++) {
        cause->concern.told_once = true;
        cause->concern.is_vetoed = is_vetoed;
        pass(60000);
        cause->concern.told_once = false;
        pass(10000);
    }
    assert_got("+approval_wanted/shop -approval_wanted/shop ");
}

TEST(a_vetoed_outage_that_was_not_paged_pages_once, set_up, tear_down) {
    pass(60000);
    add(ALARM_DOWN, "shop")->concern.told_once = true;
    pass(600000);
    assert_got("+down/shop ");
}

TEST(the_page_of_a_move_that_was_given_up_silences_nothing, set_up, tear_down) {
    pass(60000);
    (void)add(ALARM_MOVE_TURNED, "shop");
    (void)add(ALARM_SUSPECT, "shop");
    pass(2000);
    scene.cause_count = 1; /* the first outage is over */
    pass(20000);
    add(ALARM_DOWN, "shop")->concern.told_once = true;
    pass(2000);
    assert_got("+move_turned/shop +suspect/shop -suspect/shop +down/shop ");
}

static struct incident_cause *add_vetoed_outage_with_errors(void) {
    struct incident_cause *down = add(ALARM_DOWN, "shop");
    down->concern.told_once = true;
    down->concern.page_after_ms = 30000;
    struct incident_cause *errors = add(ALARM_ERRORS, "shop");
    (void)TEXT_COPY(errors->region, "");
    errors->concern.page_after_ms = 3000;
    return down;
}

/* The node saw errors when the window opened, so it never paged `suspect`. */
TEST(a_vetoed_outage_that_paged_errors_pages_no_more, set_up, tear_down) {
    pass(60000);
    struct incident_cause *down = add_vetoed_outage_with_errors();
    pass(10000);
    scene.cause_count = 1;
    pass(600000);
    assert_got("+errors/shop -errors/shop ");
    down->concern.told_once = false; /* the veto has run out */
    pass(31000);
    assert_got("+down/shop ");
}

TEST(errors_that_were_not_paged_silence_nothing, set_up, tear_down) {
    pass(60000);
    (void)add_vetoed_outage_with_errors();
    pass(2000);
    scene.cause_count = 1;
    pass(600000);
    assert_got("+down/shop ");
}

TEST(a_restart_does_not_page_a_vetoed_outage_again, set_up, tear_down) {
    add(ALARM_DOWN, "shop")->concern.told_once = true;
    pass(600000);
    assert_got("");
}

TEST(a_restart_does_not_repeat_a_page_from_before_the_veto, set_up, tear_down) {
    inherit(ALARM_DOWN, "shop", INCIDENT_TOLD);
    add(ALARM_DOWN, "shop")->concern.told_once = true;
    pass(600000);
    assert_got("-down/shop ");
}

TEST(a_restart_sends_the_undelivered_page_of_a_vetoed_outage, set_up, tear_down) {
    inherit(ALARM_DOWN, "shop", INCIDENT_UNTOLD);
    inherit(ALARM_DOWN, "blog", INCIDENT_MAYBE_TOLD);
    add(ALARM_DOWN, "shop")->concern.told_once = true;
    add(ALARM_DOWN, "blog")->concern.told_once = true;
    pass(600000);
    assert_got("+down/shop +down/blog ");
}

static void inherit_incident(void *context, const struct incident *incident) {
    pager_inherit(context, incident);
}

/* Replaces the process's memory of its causes by what incident_memory.c would have saved. */
static void restart_before_any_page(void) {
    incidents_each_owed(&scene.incidents, inherit_incident, scene.pager);
    incidents_finish(&scene.incidents);
    incidents_init(&scene.incidents, scene.pager, scene.now_ms);
}

static bool is_down_open(const char *service) {
    struct incident_key key = {.alarm = ALARM_DOWN};
    assert_true(TEXT_COPY(key.subject, service));
    return pager_is_open(scene.pager, &key);
}

static void add_vetoed_outages(unsigned count) {
    add_many(ALARM_DOWN, 1, count);
    for (size_t i = 0; i < count; i++) {
        scene.causes[i].concern.told_once = true;
        scene.causes[i].concern.page_after_ms = 30000;
    }
}

TEST(a_vetoed_outage_pages_once_though_a_restart_cuts_its_wait, set_up, tear_down) {
    pass(60000);
    add_vetoed_outages(1);
    pass(10000);
    restart_before_any_page();
    pass(600000);
    assert_got("+down/s1 ");
}

TEST(an_owed_page_is_dropped_if_the_outage_ends, set_up, tear_down) {
    pass(60000);
    add_vetoed_outages(1);
    pass(10000);
    restart_before_any_page();
    assert_true(is_down_open("s1"));
    scene.cause_count = 0;
    pass(60000);
    assert_got("");
    assert_false(is_down_open("s1"));
}

TEST(owed_pages_of_a_region_share_one_incident, set_up, tear_down) {
    pass(60000);
    add_vetoed_outages(6);
    pass(10000);
    restart_before_any_page();
    pass(600000);
    assert_got("+down/region:" EAST " ");
    assert_false(is_down_open("s1")); /* or the next process would owe the page again */
}

/* --- a region --- */

TEST(five_services_have_five_incidents, set_up, tear_down) {
    add_many(ALARM_BLOCKED, 1, 5);
    pass(PAGING_GATHER_MS + LOOK_MS);
    assert_got("+blocked/s1 +blocked/s2 +blocked/s3 +blocked/s4 +blocked/s5 ");
}

TEST(a_regions_countdown_names_a_command_for_that_region, set_up, tear_down) {
    add_many(ALARM_MOVE_SOON, 1, 6);
    scene.causes[1].concern.announces = scene.causes[3].concern.announces = true;
    scene.causes[1].concern.moves_wall_ms = 90000;
    scene.causes[3].concern.moves_wall_ms = 20000;
    pass(PAGING_GATHER_MS + LOOK_MS);
    assert_non_null(strstr(last_text("summary"), "test: 6 services: s4. "));
    assert_non_null(strstr(last_text("summary"), "To stop the moves: noctuactl maintenance " EAST));
}

TEST(a_regions_page_is_repeated_when_an_outage_gets_worse, set_up, tear_down) {
    add_many(ALARM_APPROVAL_WANTED, 1, 6);
    pass(60000);
    assert_got("+approval_wanted/region:" EAST " ");
    scene.causes[2].concern.news = scene.causes[4].concern.news = 7;
    scene.causes[2].url_works = true;
    scene.causes[3].may_have_unseen_writes = true;
    pass(60000);
    assert_got("+approval_wanted/region:" EAST " ");
    assert_string_equal(last_text("summary"),
                        "test: 6 services: s5. Affected in " EAST ": s1, s2, s3, s4, "
                        "s5, s6. The public URL works for 1 of them. 1 of them may lose writes; "
                        "noctuactl approve --from " EAST);
    assert_int_equal(last_service_count(), 6);
}

TEST(a_regions_page_about_finished_failovers_names_the_maintenance, set_up, tear_down) {
    add_many(ALARM_MOVING, 1, 6);
    pass(10000);
    assert_null(strstr(last_text("summary"), "maintenance"));
    scene.causes[3].concern.news = 2;
    scene.causes[3].concern.is_region_empty = true;
    pass(LOOK_MS);
    assert_non_null(strstr(last_text("summary"), "noctuactl maintenance " EAST " --for 12h"));
}

TEST(a_regions_incident_outlasts_a_gap_although_its_alarm_has_a_delay, set_up, tear_down) {
    add_many(ALARM_DOWN, 1, 6);
    for (size_t i = 0; i < 6; i++) {
        scene.causes[i].concern.page_after_ms = 30000;
    }
    pass(60000);
    assert_got("+down/region:" EAST " ");
    scene.cause_count = 0;
    pass(LOOK_MS);
    scene.cause_count = 6;
    pass(60000);
    assert_got("");
}

TEST(a_page_is_sent_again_when_its_outlook_stays_changed, set_up, tear_down) {
    struct incident_cause *cause = add(ALARM_SUSPECT, "shop");
    cause->concern.next_code = 5;
    pass(10000);
    assert_got("+suspect/shop ");
    cause->concern.next_code = 0; /* as in an election */
    pass(PAGING_CHANGE_STEADY_MS - LOOK_MS);
    cause->concern.next_code = 5;
    pass(10000);
    assert_got("");
    *cause = (struct incident_cause){.concern = {.alarm = ALARM_SUSPECT, .next_code = 7},
                                     .service = "shop",
                                     .region = EAST,
                                     .line = "north"};
    pass(60000);
    assert_got("+suspect/shop ");
    assert_string_equal(last_text("summary"), "test: north");
    for (uint32_t flip = 0; flip < 20; flip++) {
        cause->concern.next_code = 6 + flip % 2;
        pass(PAGING_CHANGE_STEADY_MS + 2 * LOOK_MS);
    }
    assert_got("");
}

static void ask_for_action(struct incident_cause *cause) {
    cause->concern.next_code++;
    cause->concern.needs_action = cause->leads = true;
    (void)TEXT_COPY(cause->line, "needs you");
    cause->statement_length = strlen(cause->line);
}

TEST(an_outlook_that_needs_action_wakes_the_person_again, set_up, tear_down) {
    struct incident_cause *cause = add(ALARM_ERRORS, "shop");
    pass(10000);
    assert_got("+errors/shop ");
    for (int change = 0; change < 6; change++) { /* they delay ordinary changes by minutes */
        cause->concern.next_code++;
        pass(400000);
        assert_got("+errors/shop ");
    }
    ask_for_action(cause);
    pass(25000);
    assert_got("-errors/shop +errors/shop ");
}

TEST(a_wake_outlasts_a_receiver_that_is_down, set_up, tear_down) {
    struct incident_cause *cause = add(ALARM_ERRORS, "shop");
    pass(10000);
    assert_got("+errors/shop ");
    scene.answer = (struct http_response){.error.code = ERROR_UNAVAILABLE};
    ask_for_action(cause);
    pass(PAGING_CHANGE_STEADY_MS + 4 * LOOK_MS);
    scene.answer = (struct http_response){.sent = true, .status = 202};
    pass(5000);
    assert_got("+errors/shop -errors/shop +errors/shop ");
}

TEST(a_receiver_that_fails_every_end_gets_the_new_text, set_up, tear_down) {
    struct incident_cause *cause = add(ALARM_ERRORS, "shop");
    pass(10000);
    assert_got("+errors/shop ");
    scene.fails_ends = true;
    ask_for_action(cause);
    pass(60000);
    assert_got("-errors/shop +errors/shop -errors/shop +errors/shop ");
    assert_non_null(strstr(last_text("summary"), "needs you"));
}

/* The leader may die between the end and the new beginning. */
TEST(a_new_leader_repeats_a_call_to_act_and_wakes_nobody_twice, set_up, tear_down) {
    struct incident_cause *cause = add(ALARM_ERRORS, "shop");
    pass(10000);
    assert_got("+errors/shop ");
    ask_for_action(cause);
    cause->leads = false;
    pass(60000);
    assert_got("+errors/shop ");
    cause->leads = true;
    pass(60000);
    assert_got("+errors/shop ");
}

TEST(a_wake_outlasts_an_election, set_up, tear_down) {
    struct incident_cause *cause = add(ALARM_ERRORS, "shop");
    pass(10000);
    assert_got("+errors/shop ");
    ask_for_action(cause);
    cause->leads = false;
    pass(3000);
    cause->concern.alarm = ALARM_NONE;
    pass(2 * LOOK_MS);
    cause->concern.alarm = ALARM_ERRORS;
    cause->leads = true;
    pass(60000);
    assert_got("-errors/shop +errors/shop ");
}

TEST(a_call_to_act_wakes_only_if_it_lasts_and_is_new, set_up, tear_down) {
    struct incident_cause *cause = add(ALARM_ERRORS, "shop");
    cause->concern.needs_action = cause->leads = true;
    for (int change = 0; change < 10; change++) { /* the beginning has woken the person */
        cause->concern.next_code++;
        cause->concern.needs_action = !cause->concern.needs_action || change == 0;
        pass(60000);
    }
    cause->concern.needs_action = false;
    pass(180000);
    cause->concern.needs_action = true;
    pass(LOOK_MS);
    cause->concern.needs_action = false;
    pass(20000);
    assert_null(strchr(scene.got, '-'));
    scene.got[0] = '\0';
    cause->concern.needs_action = true;
    pass(20000);
    assert_got("-errors/shop +errors/shop ");
}

TEST(a_call_that_was_too_short_to_be_paged_hides_no_later_one, set_up, tear_down) {
    struct incident_cause *cause = add(ALARM_ERRORS, "shop");
    cause->leads = true;
    pass(2 * LOOK_MS);
    cause->concern.needs_action = true;
    pass(LOOK_MS);
    cause->concern.needs_action = false;
    pass(100000);
    assert_got("+errors/shop ");
    ask_for_action(cause);
    pass(4500);
    assert_got("-errors/shop ");
    cause->concern.next_code++; /* in the round after the wake */
    cause->concern.needs_action = false;
    (void)TEXT_COPY(cause->line, "calm again");
    pass(60000);
    assert_non_null(strstr(last_text("summary"), "calm again"));
}

TEST(a_page_is_sent_again_when_its_command_stays_changed, set_up, tear_down) {
    struct incident_cause *cause = add(ALARM_APPROVAL_WANTED, "shop");
    (void)TEXT_COPY(cause->line, "shop; approve --to a");
    pass(10000);
    assert_got("+approval_wanted/shop ");
    (void)TEXT_COPY(cause->line, "shop; approve --to b");
    pass(60000);
    assert_got("+approval_wanted/shop ");
    assert_non_null(strstr(last_text("summary"), "--to b"));
}

#define BLOCKED_EAST "blocked/region:" EAST " "

TEST(a_regions_wake_names_the_service_that_needs_the_person, set_up, tear_down) {
    add_many(ALARM_BLOCKED, 1, 8);
    scene.causes[1].url_works = true;
    pass(10000);
    (void)TEXT_COPY(scene.causes[0].line,
                    "s1; another command, which the region's page doesn't show");
    pass(10000);
    assert_got("+" BLOCKED_EAST);
    ask_for_action(&scene.causes[1]);
    pass(60000);
    assert_got("-" BLOCKED_EAST "+" BLOCKED_EAST);
    assert_non_null(strstr(last_text("summary"), "8 services: needs you"));
    scene.cause_count = 2; /* their own incidents wake the person by beginning */
    pass(60000);
    assert_got("+blocked/s1 +blocked/s2 -" BLOCKED_EAST);
}

TEST(a_regions_countdown_that_begins_anew_is_paged_again, set_up, tear_down) {
    add_many(ALARM_SUSPECT, 1, 8);
    for (size_t i = 0; i < 8; i++) {
        scene.causes[i].concern.announces = true;
    }
    pass(10000);
    assert_got("+suspect/region:" EAST " ");
    scene.cause_count = 0;
    pass(2 * LOOK_MS);
    scene.cause_count = 8;
    pass(20000);
    assert_got("+suspect/region:" EAST " ");
}

TEST(a_request_for_approval_is_not_paged_after_its_answer, set_up, tear_down) {
    add_many(ALARM_APPROVAL_WANTED, 1, 6);
    pass(LOOK_MS);
    scene.cause_count = 0;
    pass(60000);
    assert_got("");
}

TEST(a_cause_that_vanishes_for_a_moment_keeps_its_incident, set_up, tear_down) {
    add(ALARM_BLOCKED, "shop");
    pass(60000);
    assert_got("+blocked/shop ");
    for (int gap = 0; gap < 3; gap++) {
        scene.cause_count = 0;
        pass(PAGING_GONE_MS);
        struct incident_cause *back = add(ALARM_BLOCKED, "shop");
        (void)TEXT_COPY(back->line, "another text");
        pass(10000);
        assert_got("+blocked/shop ");
        assert_string_equal(last_text("summary"), "test: another text");
    }
    scene.cause_count = 0;
    pass(PAGING_GONE_MS + LOOK_MS);
    assert_got("-blocked/shop ");
}

TEST(six_services_one_after_the_other_have_one, set_up, tear_down) {
    for (unsigned i = 1; i <= 6; i++) {
        add_many(ALARM_SUSPECT, i, 1);
        pass(1000);
    }
    pass(PAGING_GATHER_MS);
    assert_got("+suspect/region:" EAST " ");
    assert_non_null(strstr(last_text("summary"), EAST ": s1, s2, s3, s4, s5, s6; "));
    assert_string_equal(last_text("region"), EAST);
    add_many(ALARM_SUSPECT, 7, 1);
    pass(PAGING_GATHER_MS + LOOK_MS);
    assert_got("+suspect/region:" EAST " ");
    assert_int_equal(last_service_count(), 7);
    scene.cause_count = 0;
    pass(60000);
    assert_got("-suspect/region:" EAST " ");
}

TEST(a_later_outage_is_not_hidden_in_the_regions, set_up, tear_down) {
    add_many(ALARM_APPROVAL_WANTED, 1, 6);
    pass(600000);
    add(ALARM_APPROVAL_WANTED, "shop")->is_crowded = true;
    pass(PAGING_GATHER_MS + LOOK_MS);
    assert_got("+approval_wanted/region:" EAST " +approval_wanted/shop ");
}

TEST(a_service_that_stays_behind_gets_its_own, set_up, tear_down) {
    add_many(ALARM_APPROVAL_WANTED, 1, 8);
    pass(60000);
    scene.cause_count = 1;
    pass(PAGING_SPLIT_OFF_MS);
    assert_got("+approval_wanted/region:" EAST " ");
    pass(LOOK_MS);
    assert_non_null(strstr(scene.got, "+approval_wanted/s1 "));
    pass(PAGING_GONE_MS);
    assert_non_null(strstr(scene.got, "-approval_wanted/region:" EAST " "));
}

TEST(a_short_move_among_many_services_is_paged, set_up, tear_down) {
    add_many(ALARM_MOVING, 1, 1);
    pass(LOOK_MS);
    scene.cause_count = 0;
    pass(60000);
    assert_got("+moving/s1 -moving/s1 ");
}

TEST(the_longest_names_are_all_listed, set_up, tear_down) {
    for (unsigned i = 0; i < 64; i++) {
        char name[NAME_SIZE];
        (void)snprintf(name, sizeof name, "%063u", i);
        add(ALARM_SUSPECT, name);
    }
    pass(PAGING_GATHER_MS + LOOK_MS);
    assert_int_equal(last_service_count(), 64);
    assert_non_null(strstr(last_text("summary"), " more; noctuactl status"));
}

/* --- restarts and receivers --- */

TEST(an_inherited_incident_ends_once_the_node_can_tell, set_up, tear_down) {
    inherit(ALARM_FOREIGN_CHANGE, "shop", INCIDENT_TOLD);
    inherit(ALARM_CAPACITY, "shop", INCIDENT_UNTOLD);
    scene.can_tell = false;
    pass(60000);
    assert_got("");
    scene.can_tell = true;
    pass(60000);
    assert_got("-foreign_change/shop ");
}

TEST(an_inherited_incident_that_holds_is_not_repeated_at_once, set_up, tear_down) {
    inherit(ALARM_NOT_READY, "shop", INCIDENT_TOLD);
    inherit(ALARM_BLOCKED, "region:" EAST, INCIDENT_TOLD);
    add(ALARM_NOT_READY, "shop")->concern.page_after_ms = 900000;
    add_many(ALARM_BLOCKED, 1, 6);
    pass(10000);
    assert_got("");
    pass(60000);
    assert_got("+not_ready/shop +blocked/region:" EAST " ");
}

TEST(an_inherited_incident_is_not_repeated_once_its_cause_is_gone, set_up, tear_down) {
    inherit(ALARM_DOWN, "shop", INCIDENT_TOLD);
    add(ALARM_DOWN, "shop");
    pass(10000);
    scene.cause_count = 0;
    pass(60000);
    assert_got("-down/shop ");
}

TEST(an_end_follows_only_a_beginning_that_may_have_arrived, set_up, tear_down) {
    const struct http_response accepted = scene.answer;
    for (int sent = 0; sent < 2; sent++) {
        scene.answer = (struct http_response){.error.code = ERROR_TIMEOUT, .sent = sent};
        add(ALARM_DOWN, "shop");
        pass(LOOK_MS);
        scene.cause_count = 0;
        pass(PAGING_GONE_MS + LOOK_MS);
        scene.answer = accepted;
        pass(60000);
        assert_true(sent ? strstr(scene.got, "+down/shop -down/shop ") != NULL
                         : scene.got[0] == '\0');
        assert_true(pager_is_told(scene.pager));
    }
}

TEST(a_new_receiver_gets_what_is_open, set_up, tear_down) {
    add(ALARM_DOWN, "shop");
    pass(LOOK_MS);
    configure("http://127.0.0.1/hook");
    pass(60000);
    assert_got("+down/shop ");
    configure("http://127.0.0.1/other");
    pass(60000);
    assert_got("+down/shop ");
}

/* --- the list of open incidents --- */

static enum error_code decode(const char *text, struct incident_list *ret) {
    return codec_decode_incidents(text, strlen(text), ret, NULL);
}

TEST(a_list_leaves_out_the_alarms_of_later_versions) {
    struct incident_list list;
    assert_int_equal(decode("noctua-incidents 1\nlater a holds told told\n"
                            "suspect region:r ends maybe untold\nno_quorum - holds untold told\n"
                            "end\nof a longer list",
                            &list),
                     ERROR_OK);
    assert_int_equal(list.count, 2);
    assert_true(
        incident_key_equal(&list.items[0].key, &(struct incident_key){ALARM_SUSPECT, "region:r"}));
    assert_false(list.items[0].holds);
    assert_int_equal(list.items[0].known[INCIDENT_PAGERDUTY], INCIDENT_MAYBE_TOLD);
    assert_string_equal(list.items[1].key.subject, "");
    assert_int_equal(list.items[1].known[INCIDENT_WEBHOOK], INCIDENT_TOLD);
    free(list.items);
}

TEST(a_damaged_list_is_refused) {
    static const char *const texts[] = {
        "",
        "noctua-incidents 2\nend\n",
        "noctua-incidents 1\ndown a holds told told\n",
        "noctua-incidents 1\ndown a holds told\nend\n",
        "noctua-incidents 1\ndown a holds told told told\nend\n",
        "noctua-incidents 1\ndown a/b holds told told\nend\n",
        "noctua-incidents 1\ndown a open told told\nend\n",
        "noctua-incidents 1\ndown a holds told yes\nend\n",
    };
    for (size_t i = 0; i < ARRAY_LENGTH(texts); i++) {
        struct incident_list list;
        assert_int_equal(decode(texts[i], &list), ERROR_CORRUPT);
    }
}
