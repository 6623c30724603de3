/* What the leader's readings mean for a try, and what people are told of a raised standby. */
#include <string.h>

#include "base/text.h"
#include "core/tries.h"
#include "explain/concerns.h"
#include "explain/tries.h"
#include "readings/tries.h"
#include "shown.h"
#include "test.h"

static struct copies_facts copies;
static struct target_facts zone;
static enum answers_result answers;
static char text[2 * CONCERN_TEXT_SIZE];

static struct facts look(void) {
    struct facts facts;
    scene_facts(&group, LEADER_PLACE, &facts);
    scene_read_copies(&facts, 0, NONE_INDEX, copies);
    scene_read_targets(&facts, zone);
    scene_read_answers(&facts, (struct dns_answers){.result = answers});
    return facts;
}

static struct spec_capacity *add_app(void) {
    struct spec_capacity *app = spec_add_capacity(&group.state->spec, "app");
    app->has_standby = true;
    app->replicas = 3;
    answers = ANSWERS_RIGHT;
    copies = (struct copies_facts){.known = true, .read_ms = 1};
    zone = (struct target_facts){.result = TARGET_RIGHT};
    return app;
}

/* "" means that nothing speaks against the operation. */
static void expect_obstacle(enum execution_kind kind, const char *part) {
    const struct facts facts = look();
    struct try_obstacle found;
    assert_int_equal(readings_forbid_operation(facts.readings, facts.state, 0, kind, WEST, &found),
                     part[0] != '\0');
    assert_non_null(strstr(found.why, part));
    /* The HTTP port shows all of the reason, apart from the platform's words. */
    const char *foreign = strstr(found.why, "forbidden");
    assert_int_equal(marked_from(found.why, found.own_length).own_length,
                     foreign != NULL ? (size_t)(foreign - found.why) : strlen(found.why));
}

TEST(test_a_try_leaves_alone_a_standby_that_somebody_has_raised, SHOWN) {
    add_app();
    expect_obstacle(EXECUTION_TRY, "");
    copies.least = 3;
    expect_obstacle(EXECUTION_TRY, "app is scaled to 3 in us-west-2");
    copies.least = 0;
    copies.asked = 3;
    expect_obstacle(EXECUTION_TRY, "an autoscaler still runs 3");
    copies = (struct copies_facts){.read_ms = 1, .words = marked_format("%s", "forbidden")};
    expect_obstacle(EXECUTION_TRY, "can't be read: forbidden");
    copies.read_ms = 0;
    expect_obstacle(EXECUTION_TRY, "hasn't been read yet");
}

TEST(test_a_try_waits_until_the_size_of_a_move_is_known, SHOWN) {
    add_app()->replicas = 0;
    copies.ready = 1;
    expect_obstacle(EXECUTION_TRY, "hasn't counted");
}

TEST(test_an_open_try_is_explained_as_such, SHOWN) {
    add_app();
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_TRY, 0), CORE_OK);
    explain();
    assert_non_null(strstr(json_string_value(at("headline")), "TRYING"));
}

TEST(test_idle_workers_are_tried_only_on_request, SHOWN) {
    struct spec_capacity *app = add_app();
    copies.are_workers = true;
    expect_obstacle(EXECUTION_TRY, "Write `try: false` in that capacity");
    app->tried = TRIED_ALWAYS;
    expect_obstacle(EXECUTION_TRY, "");
}

TEST(test_a_try_needs_dns_to_lead_home_but_a_persons_lowering_does_not, SHOWN) {
    add_app();
    answers = ANSWERS_NOT_YET;
    expect_obstacle(EXECUTION_TRY, "haven't answered yet");
    zone.result = TARGET_NOT_READ;
    expect_obstacle(EXECUTION_TRY, "haven't been read yet");
    expect_obstacle(EXECUTION_STANDBY, "");
    zone = (struct target_facts){.result = TARGET_ELSEWHERE, .points_to = "us-west-2"};
    expect_obstacle(EXECUTION_TRY, "DNS records send users to us-west-2");
    expect_obstacle(EXECUTION_STANDBY, "DNS records send users to us-west-2");
}

static void keep_page(void *context, const struct concern *concern) {
    assert_int_equal(concern->urgency, URGENCY_SOON);
    (void)concern_line(context, concern, text, sizeof text);
}

static const char *page_after(uint64_t time_ms) {
    struct facts facts = look();
    facts.wall_ms += time_ms;
    text[0] = '\0';
    concerns_of_alarms(&facts, ALARM_BIT(ALARM_LEFT_RAISED), keep_page, &facts);
    return text;
}

static void pass_try(void) {
    add_app();
    assert_int_equal(group_move(&group, "us-west-2", EXECUTION_TRY, 0), CORE_OK);
    group_carry_out(&group);
}

TEST(test_a_standby_that_is_still_raised_after_an_hour_is_paged_with_the_cause, SHOWN) {
    pass_try();
    assert_int_equal(group_override(&group, OVERRIDE_VETO, "", 0), CORE_OK);
    assert_string_equal(page_after(TRY_KEPT_MS - 1000), "");
    assert_non_null(strstr(page_after(TRY_KEPT_MS), "isn't lowered while a veto"));
    group_service(&group)->lowering.run = 1; /* a run that goes on */
    assert_string_equal(page_after(TRY_KEPT_MS), "");
    assert_non_null(strstr(page_after(2 * TRY_KEPT_MS), "isn't lowered while a veto"));
}

TEST(test_so_is_an_autoscaler_that_keeps_the_copies, SHOWN) {
    pass_try();
    group_report(&group, EVERYBODY, all_up);
    (void)group_policy(&group);
    assert_int_equal(group_execution(&group)->kind, EXECUTION_STANDBY);
    group_carry_out(&group);
    assert_string_equal(page_after(TRY_KEPT_MS), "");
    copies.asked = 8;
    assert_string_equal(page_after(TRY_KEPT_MS - 1000), "");
    assert_non_null(strstr(page_after(TRY_KEPT_MS), "still runs 8 copies of app"));
    copies.least = 8; /* the try's own request has come late */
    assert_non_null(strstr(page_after(TRY_KEPT_MS), "noctuactl capacity nocturnal --standby"));
}
