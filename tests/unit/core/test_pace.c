/* Slow checks: how long a decision takes, and its TICK. */
#include "core_test.h"

#include "core/pace.h"

static void set_pace(struct spec_check *check, uint32_t interval_ms, uint32_t timeout_ms) {
    check->interval_ms = interval_ms;
    check->timeout_ms = timeout_ms;
}

TEST(test_time_to_a_decision, OPENED) {
    static const struct {
        uint32_t interval_ms, timeout_ms, fall, confirm_ms;
        uint64_t window_ms, decision_ms;
    } rows[] = {
        {2000, 1000, 3, 30000, 30000, 39600}, /* the defaults */
        {200, 150, 3, 1000, 1000, 8000},      /* an election takes longer than the probes */
        {5000, 4800, 3, 10000, 21300, 44600}, /* the probes take longer than `confirm` */
        {2000, 10000, 3, 30000, 40000, 82000},  {2000, 30000, 3, 30000, 120000, 242000},
        {30000, 30000, 20, 0, 690000, 1382000},
    };
    struct group *group = *state;
    struct spec_service *spec = &group->state->spec.services[0];
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        set_pace(&spec->checks[0], rows[i].interval_ms, rows[i].timeout_ms);
        spec->checks[0].fall = rows[i].fall;
        spec->policy.confirm_ms = rows[i].confirm_ms;
        assert_int_equal(pace_window_ms(group->state, 0), rows[i].window_ms);
        assert_int_equal(pace_decision_ms(spec, rows[i].confirm_ms), rows[i].decision_ms);
    }
}

TEST(test_the_slowest_check_that_vouches_counts, OPENED) {
    struct group *group = *state;
    struct spec_service *spec = &group->state->spec.services[0];
    struct spec_check *slow = &spec->checks[spec->check_count++];
    spec->policy.confirm_ms = 0;
    *slow = spec->checks[0];
    set_pace(slow, 2000, 10000);
    assert_int_equal(pace_window_ms(group->state, 0), 40000);
    slow->type = CHECK_CLOUDWATCH;
    assert_int_equal(pace_window_ms(group->state, 0), 3800);
    slow->type = CHECK_HTTP;
    slow->critical = false;
    assert_int_equal(pace_window_ms(group->state, 0), 3800);
    spec->mongo =
        (struct spec_mongo){.used = true, .interval_ms = 5000, .timeout_ms = 4000, .fall = 2};
    assert_int_equal(pace_window_ms(group->state, 0), 15000);
}

TEST(test_a_spec_may_have_slow_checks, OPENED) {
    static const struct {
        uint32_t interval_ms, timeout_ms;
        bool critical;
        enum service_mode mode;
    } rows[] = {
        {5000, 4999, true, MODE_AUTO},       {600000, 30000, false, MODE_AUTO},
        {600000, 30000, true, MODE_OBSERVE}, {5001, 1000, true, MODE_ADVISE},
        {30000, 30000, true, MODE_AUTO},     {2000, 2000, false, MODE_OBSERVE},
    };
    struct group *group = *state;
    struct spec *spec = spec_example();
    struct spec_service *service = &spec->services[0];
    struct spec_check *check = &service->checks[service->check_count++];
    *check = service->checks[0];
    (void)TEXT_COPY(check->name, "slow");
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        set_pace(check, rows[i].interval_ms, rows[i].timeout_ms);
        check->critical = rows[i].critical;
        service->mode = rows[i].mode;
        assert_int_equal(group_spec(group, spec), CORE_OK);
    }
    free(spec);
}

/* Something else has asked for a TICK 6 s before the window's end. */
TEST(test_a_decided_move_can_wait_for_a_hanging_member, ADOPTED) {
    struct group *group = *state;
    assert_true(group_run(group, WITHOUT_EAST, east_down, 10, 1000, has_suspect));
    assert_true(group_run(group, WITHOUT_EAST, east_down, 24, 1000, NULL));
    assert_int_equal(group_tick(group), CORE_OK);
    assert_true(group_run(group, WITHOUT_EAST, east_down, 6, 1000, has_decided));
    uint64_t tick_age_ms = group->now_ms - group->input.tick_proposed_ms;
    assert_true(tick_age_ms + QUICK_INTERVAL_MAX_MS < BEGIN_WITHIN_MS);
}

TEST(test_a_node_reports_when_the_window_ends, OPENED) {
    struct group *group = *state;
    group_report(group, EVERYBODY, all_up);
    struct report *report = group->reports[WEST];
    report->windows[0].age_ms = 29400;
    assert_int_equal(pace_next_report_ms(group->state, report), UINT64_MAX);
    group_service(group)->suspect.open = true;
    assert_int_equal(pace_next_report_ms(group->state, report), 600);
    report->windows[0].age_ms = 30000;
    assert_int_equal(pace_next_report_ms(group->state, report), UINT64_MAX);
}
