/* How urgent a page is, how often one trouble wakes a person, and what a chat gets. */
#include "incidents_scene.h"

#define assert_chat(wanted) (assert_string_equal(scene.chat, wanted), scene.chat[0] = '\0')

static struct incident_cause *add_on_leader(enum alarm alarm) {
    struct incident_cause *cause = add(alarm, "shop");
    cause->leads = true;
    return cause;
}

/* --- urgency --- */

TEST(an_incident_whose_urgency_rises_begins_anew, set_up, tear_down) {
    struct incident_cause *cause = add_on_leader(ALARM_NOT_READY);
    cause->concern.urgency = URGENCY_KNOW;
    pass(60000);
    assert_string_equal(last_text("urgency"), "know");
    cause->concern.urgency = URGENCY_NOW;
    pass(60000);
    assert_got("+not_ready/shop -not_ready/shop +not_ready/shop ");
    assert_int_equal(scene.wake_count, 1);
    cause->concern.urgency = URGENCY_KNOW;
    pass(60000);
    assert_got("-not_ready/shop +not_ready/shop ");
    assert_int_equal(scene.wake_count, 1);
}

TEST(a_follower_wakes_only_if_the_leader_does_not, set_up, tear_down) {
    struct incident woken = {
        .key = {ALARM_MOVING, "shop"}, .holds = true, .known[INCIDENT_WEBHOOK] = INCIDENT_TOLD};
    struct incident_cause *cause = add(ALARM_MOVING, "shop");
    struct incident_cause *other = add(ALARM_MOVING, "mail");
    cause->concern.urgency = other->concern.urgency = URGENCY_KNOW;
    pass(5000);
    cause->concern.urgency = other->concern.urgency = URGENCY_NOW;
    pass(1000);
    assert_got("+moving/shop +moving/mail +moving/shop +moving/mail ");
    pager_hear_leader(scene.pager, &(struct incident_list){&woken, 1});
    pass(60000);
    assert_got("-moving/mail +moving/mail ");
}

TEST(an_inherited_incident_keeps_its_urgency, set_up, tear_down) {
    const struct incident quiet = {.key = {ALARM_NOT_READY, "shop"},
                                   .holds = true,
                                   .known = {INCIDENT_TOLD, INCIDENT_TOLD, INCIDENT_TOLD},
                                   .urgency = URGENCY_KNOW};
    struct buffer text = {0};
    struct incident_list list;
    codec_begin_incidents(&text);
    codec_encode_incident(&quiet, &text);
    codec_end_incidents(&text);
    assert_int_equal(codec_decode_incidents(text.data, text.size_bytes, &list, NULL), ERROR_OK);
    assert_int_equal(list.count, 1);
    assert_int_equal(list.items[0].known[INCIDENT_CHAT], INCIDENT_TOLD);
    pager_inherit(scene.pager, &list.items[0]);
    free(list.items);
    buffer_finish(&text);
    (void)add_on_leader(ALARM_NOT_READY);
    pass(2000);
    assert_got("-not_ready/shop +not_ready/shop ");
}

static void encode_incident(void *context, const struct incident *incident) {
    codec_encode_incident(incident, context);
}

TEST(a_list_in_the_format_of_0_7_0_is_inherited_whole, set_up, tear_down) {
    static const char saved[] = "noctua-incidents 1\n"
                                "moving nocturnal holds untold untold\n"
                                "+know - holds untold untold\n"
                                "moving shop holds told maybe\n"
                                "suspect region:us-east-1 holds maybe told\n"
                                "+soon - holds told told\n"
                                "no_quorum - holds told untold\n"
                                "+now - holds maybe untold\n"
                                "end\n";
    struct buffer text = {0};
    struct incident_list list;
    assert_int_equal(codec_decode_incidents(saved, strlen(saved), &list, NULL), ERROR_OK);
    for (uint32_t i = 0; i < list.count; i++) {
        pager_inherit(scene.pager, &list.items[i]);
    }
    free(list.items);
    codec_begin_incidents(&text);
    pager_each(scene.pager, encode_incident, &text);
    codec_end_incidents(&text);
    assert_string_equal(text.data, saved);
    buffer_finish(&text);
}

/* --- one trouble, few wakes --- */

static struct incident_cause *crash(unsigned times) {
    struct incident_cause *suspect = add_on_leader(ALARM_SUSPECT);
    suspect->concern.announces = true;
    for (unsigned i = 0; i < times; i++) {
        suspect->concern.alarm = ALARM_SUSPECT;
        pass(10000);
        suspect->concern.alarm = ALARM_NONE;
        pass(15000);
    }
    return suspect;
}

TEST(a_crash_loop_wakes_twice_in_ten_minutes, set_up, tear_down) {
    (void)crash(23);
    assert_int_equal(scene.wake_count, 2);
    assert_string_equal(last_text("urgency"), "soon");
}

TEST(a_move_after_a_crash_loop_is_announced_once, set_up, tear_down) {
    struct incident_cause *suspect = crash(5);
    suspect->concern.alarm = ALARM_SUSPECT;
    pass(20000);
    suspect->concern.is_imminent = true;
    pass(2000);
    assert_int_equal(scene.wake_count, 3);
    (void)add_on_leader(ALARM_MOVING);
    pass(200000);
    assert_int_equal(scene.wake_count, 3);
}

TEST(a_move_without_a_countdown_always_wakes, set_up, tear_down) {
    (void)crash(12);
    (void)add_on_leader(ALARM_MOVING);
    pass(2000);
    assert_int_equal(scene.wake_count, 3);
}

TEST(a_countdown_that_was_withdrawn_announces_nothing, set_up, tear_down) {
    add_on_leader(ALARM_SUSPECT)->concern.announces = true;
    pass(30000);
    (void)add_on_leader(ALARM_BLOCKED);
    pass(30000);
    (void)add_on_leader(ALARM_MOVING);
    pass(1000);
    assert_int_equal(scene.wake_count, 3);
}

TEST(an_outage_of_the_new_region_wakes_at_once, set_up, tear_down) {
    (void)crash(5);
    struct incident_cause *moving = add_on_leader(ALARM_MOVING);
    pass(10000);
    moving->concern.alarm = ALARM_NONE;
    pass(30000);
    assert_int_equal(scene.wake_count, 3);
    (void)add_on_leader(ALARM_DOWN);
    pass(LOOK_MS);
    assert_int_equal(scene.wake_count, 4);
    (void)add_on_leader(ALARM_BLOCKED);
    pass(120000);
    assert_int_equal(scene.wake_count, 4);
}

TEST(errors_leave_the_last_wake_to_a_long_countdown, set_up, tear_down) {
    struct incident_cause *suspect = crash(4);
    (void)add_on_leader(ALARM_ERRORS);
    pass(120000);
    assert_int_equal(scene.wake_count, 2);
    suspect->concern.alarm = ALARM_SUSPECT;
    pass(PAGING_LASTING_MS + 1000);
    assert_int_equal(scene.wake_count, 3);
    (void)add_on_leader(ALARM_MOVING);
    pass(10000);
    assert_int_equal(scene.wake_count, 3);
}

TEST(a_regions_crash_loop_wakes_twice_too, set_up, tear_down) {
    add_many(ALARM_SUSPECT, 0, 7);
    for (unsigned i = 0; i < 20; i++) {
        scene.cause_count = 7;
        pass(10000);
        scene.cause_count = 0;
        pass(15000);
    }
    assert_int_equal(scene.wake_count, 2);
}

TEST(an_outage_that_lasts_wakes_once_more, set_up, tear_down) {
    (void)crash(4);
    (void)add_on_leader(ALARM_DOWN);
    pass(PAGING_LASTING_MS - 1000);
    assert_int_equal(scene.wake_count, 2);
    pass(2000);
    assert_int_equal(scene.wake_count, 3);
}

TEST(a_bad_deployment_everywhere_wakes_twice, set_up, tear_down) {
    (void)add_on_leader(ALARM_ERRORS);
    pass(5000);
    (void)add_on_leader(ALARM_SUSPECT);
    pass(30000);
    add_on_leader(ALARM_BLOCKED)->concern.needs_action = true;
    pass(3600000);
    assert_int_equal(scene.wake_count, 2);
}

TEST(other_alarms_are_never_held_back, set_up, tear_down) {
    (void)crash(4);
    (void)add_on_leader(ALARM_TWO_PRIMARIES);
    (void)add_on_leader(ALARM_APPROVAL_WANTED);
    pass(1000);
    assert_int_equal(scene.wake_count, 4);
}

/* --- the chat --- */

static void configure_chat(bool follows) {
    pager_configure(scene.pager, &(struct pager_receivers){.slack_url = "http://127.0.0.1/chat"});
    pager_set_follows(scene.pager, follows);
}

TEST(a_chat_gets_no_repetition, set_up, tear_down) {
    configure_chat(false);
    struct incident_cause *cause = add_on_leader(ALARM_SUSPECT);
    pass(2000);
    cause->concern.news = 1;
    pass(60000);
    cause->concern.alarm = ALARM_NONE;
    pass(60000);
    assert_chat("[URGENT] [resolved] ");
}

TEST(a_follower_leaves_the_chat_to_the_leader, set_up, tear_down) {
    struct incident told = {
        .key = {ALARM_SUSPECT, "shop"}, .holds = true, .known[INCIDENT_CHAT] = INCIDENT_TOLD};
    configure_chat(true);
    struct incident_cause *cause = add(ALARM_SUSPECT, "shop");
    pass(2000);
    pager_hear_leader(scene.pager, &(struct incident_list){&told, 1});
    pass(60000);
    cause->concern.alarm = ALARM_NONE;
    pass(5000);
    pager_hear_leader(scene.pager, &(struct incident_list){NULL, 0});
    pass(60000);
    assert_chat("");
    assert_true(pager_is_told(scene.pager));
}

TEST(a_follower_tells_the_chat_if_the_leader_does_not, set_up, tear_down) {
    configure_chat(true);
    struct incident_cause *cause = add(ALARM_SUSPECT, "shop");
    pass(15000);
    pager_hear_leader(scene.pager, &(struct incident_list){NULL, 0});
    cause->concern.alarm = ALARM_NONE;
    pass(5000);
    assert_chat("[URGENT] [resolved] ");
}

/* --- refusals --- */

TEST(a_refusal_is_kept_without_the_secret_until_an_alarm_is_accepted, set_up, tear_down) {
    static const char body[] = "no such\nhook: /T0K3N5ECRET";
    configure("http://127.0.0.1/T0K3N5ECRET");
    scene.answer = (struct http_response){
        .sent = true, .status = 404, .body = body, .body_size_bytes = strlen(body)};
    (void)add_on_leader(ALARM_DOWN);
    pass(60000);
    assert_string_equal(pager_last_refusal(scene.pager, INCIDENT_WEBHOOK)->words,
                        "status 404: no such hook: ************");
    scene.answer = (struct http_response){.sent = true, .status = 202};
    (void)add_on_leader(ALARM_BLOCKED);
    pass(1000);
    assert_null(pager_last_refusal(scene.pager, INCIDENT_WEBHOOK));
}
