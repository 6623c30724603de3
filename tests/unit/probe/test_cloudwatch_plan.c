/* How a node gathers CloudWatch alarms into calls, against a played CloudWatch on virtual time. */
#include <stdio.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "cloudwatch_plan.h"

#define OWN "111122223333"
#define ROLE(account, name) "arn:aws:iam::" account ":role/" name
#define MOST (SERVICE_MAX * (CHECK_MAX - 1))
#define INTERVAL_MS 4000

static struct {
    struct cloudwatch_plan plan;
    struct alarm_check checks[MOST];
    uint32_t count, node_count;
    uint64_t now_ms;
    /* How CloudWatch behaves. */
    const char *denied; /* a call fails if it has a name that begins with this */
    uint32_t page_size;
    bool lacks_log_alarms;
    /* What the last run_for has seen. */
    unsigned requests, results[MOST];
    uint64_t request_ms, least_gap_ms;
    struct probe_result last[MOST];
} scene;

static void on_result(void *context, const struct alarm_check *check,
                      const struct probe_result *result) {
    (void)context;
    scene.results[check->service]++;
    scene.last[check->service] = *result;
}

/* Each check is in a service of its own. */
static void begin(uint32_t count, uint32_t node_count) {
    memset(&scene, 0, sizeof scene);
    scene.plan = (struct cloudwatch_plan){.phase_ms = 123, .on_result = on_result};
    scene.count = count;
    scene.node_count = node_count;
    scene.now_ms = 1000000;
    scene.page_size = CLOUDWATCH_NAME_MAX;
    for (uint32_t i = 0; i < count; i++) {
        scene.checks[i] = (struct alarm_check){.service = i,
                                               .alarm.region = "us-east-1",
                                               .interval_ms = INTERVAL_MS,
                                               .timeout_ms = 2000};
        (void)snprintf(scene.checks[i].alarm.name, URL_SIZE, "alarm %04u", i);
    }
}

static int end(void **state) {
    (void)state;
    cloudwatch_plan_finish(&scene.plan);
    return 0;
}

/* Every alarm fires, except those whose name begins with "missing". */
static void answer(struct alarm_call *call) {
    static struct cloudwatch_page page;
    const struct cloudwatch_question *question = &call->question;
    uint64_t first = 0;
    (void)text_to_u64(question->token, 0, CLOUDWATCH_NAME_MAX, &first);
    bool is_invalid = scene.lacks_log_alarms && !question->omits_log_alarms;
    page = (struct cloudwatch_page){.answer = is_invalid ? CLOUDWATCH_INVALID : CLOUDWATCH_OK};
    assert_in_range(question->name_count, 1, CLOUDWATCH_NAME_MAX);
    for (uint32_t i = 0; i < question->name_count && scene.denied != NULL; i++) {
        page.answer =
            text_starts_with(question->names[i], scene.denied) ? CLOUDWATCH_DENIED : page.answer;
    }
    for (uint32_t i = 0; i < question->name_count; i++) {
        page.alarms[i].answer = page.answer == CLOUDWATCH_OK ? CLOUDWATCH_NO_ALARM : page.answer;
        if (page.answer == CLOUDWATCH_OK && i >= first && i < first + scene.page_size &&
            !text_starts_with(question->names[i], "missing")) {
            page.alarms[i].answer = CLOUDWATCH_ALARM;
            aws_account_of_arn(question->role[0] != '\0' ? question->role : ROLE(OWN, "node"),
                               page.alarms[i].account);
        }
    }
    if (page.answer == CLOUDWATCH_OK && first + scene.page_size < question->name_count) {
        (void)snprintf(page.token, sizeof page.token, "%u", (unsigned)first + scene.page_size);
    }
    cloudwatch_plan_hear(call, &page, scene.now_ms);
}

static void run_for(uint64_t duration_ms) {
    uint64_t end_ms = scene.now_ms + duration_ms;
    cloudwatch_plan_set(&scene.plan, scene.checks, scene.count, scene.now_ms);
    memset(scene.results, 0, sizeof scene.results);
    scene.requests = 0;
    scene.least_gap_ms = UINT64_MAX;
    while (scene.now_ms < end_ms) {
        uint64_t next_ms = 0;
        struct alarm_call *call =
            cloudwatch_plan_next(&scene.plan, scene.node_count, 7, scene.now_ms, &next_ms);
        if (call == NULL) {
            assert_true(next_ms > scene.now_ms);
            scene.now_ms = next_ms < end_ms ? next_ms : end_ms;
            continue;
        }
        uint64_t gap_ms = scene.now_ms - scene.request_ms;
        scene.least_gap_ms = gap_ms < scene.least_gap_ms ? gap_ms : scene.least_gap_ms;
        scene.request_ms = scene.now_ms;
        scene.requests++;
        answer(call);
    }
}

static void note_lateness(void *context, const struct alarm_check *check,
                          struct source_doubts doubts) {
    bool *are_late = context;
    are_late[check->service] = doubts.kinds >> SOURCE_ASKED_LATE & 1;
}

static bool is_late(uint32_t i) {
    bool are_late[MOST] = {0};
    cloudwatch_plan_each(&scene.plan, note_lateness, are_late);
    return are_late[i];
}

/* Each check from `first` on has had at least so many results, and the last was ALARM. */
static void assert_all_fire(uint32_t first, unsigned least) {
    for (uint32_t i = first; i < scene.count; i++) {
        assert_in_range(scene.results[i], least, 1000);
        assert_int_equal(scene.last[i].code, PROBE_ALARM);
    }
}

TEST(test_two_alarms_of_64_services_take_two_calls, NULL, end) {
    begin(128, 9);
    run_for(INTERVAL_MS);
    run_for(10 * INTERVAL_MS);
    assert_int_equal(scene.requests, 20);
    assert_all_fire(0, 10);
    assert_false(is_late(0) || is_late(127));
    assert_int_equal(scene.last[127].start_index, 7);
}

TEST(test_the_most_alarms_at_the_shortest_interval_stay_within_the_quota, NULL, end) {
    for (uint32_t nodes = 3; nodes <= 9; nodes += 6) {
        begin(MOST, nodes);
        for (uint32_t i = 0; i < MOST; i++) {
            scene.checks[i].interval_ms = 200;
        }
        uint64_t round_ms = 20 * nodes * 1000 / CLOUDWATCH_REQUESTS_PER_S;
        run_for(3 * round_ms + 200);
        assert_true(scene.least_gap_ms * CLOUDWATCH_REQUESTS_PER_S >= nodes * 1000);
        assert_all_fire(0, 3);
        assert_true(is_late(0) && is_late(MOST - 1));
        assert_in_range(scene.last[MOST - 1].held_ms, round_ms * 9 / 10, round_ms);
        cloudwatch_plan_finish(&scene.plan);
    }
}

TEST(test_checks_of_one_alarm_share_its_name, NULL, end) {
    begin(200, 3);
    for (uint32_t i = 0; i < scene.count; i++) {
        (void)TEXT_COPY(scene.checks[i].alarm.name, "shared");
    }
    run_for(INTERVAL_MS);
    assert_int_equal(scene.requests, 1);
    assert_all_fire(0, 1);
}

TEST(test_roles_and_regions_stay_apart, NULL, end) {
    begin(5, 3);
    scene.plan.phase_ms = INTERVAL_MS / 2; /* all calls of a round fall into one run_for */
    (void)TEXT_COPY(scene.checks[1].role, ROLE("444455556666", "a"));
    scene.checks[2] = scene.checks[1];
    scene.checks[2].service = 2;
    (void)TEXT_COPY(scene.checks[2].external_id, "id");
    (void)TEXT_COPY(scene.checks[3].alarm.region, "us-west-2");
    run_for(INTERVAL_MS);
    run_for(INTERVAL_MS);
    assert_int_equal(scene.requests, 4);
    assert_int_equal(scene.last[4].start_ms, scene.last[0].start_ms);
    /* Only calls to the same account and region wait for each other. */
    assert_int_equal(scene.last[1].start_ms, scene.last[0].start_ms);
    assert_int_equal(scene.last[3].start_ms, scene.last[0].start_ms);
    assert_int_equal(scene.last[2].start_ms, scene.last[0].start_ms + 500);
}

TEST(test_the_node_and_a_role_of_its_account_share_the_quota, NULL, end) {
    begin(2, 3);
    (void)TEXT_COPY(scene.checks[1].role, ROLE(OWN, "a"));
    run_for(INTERVAL_MS);
    run_for(2 * INTERVAL_MS);
    assert_int_equal(scene.least_gap_ms, 500);
}

TEST(test_an_alarm_of_another_account_is_void, NULL, end) {
    begin(2, 3);
    (void)TEXT_COPY(scene.checks[0].alarm.account, "999988887777");
    (void)TEXT_COPY(scene.checks[1].alarm.account, OWN);
    run_for(INTERVAL_MS);
    assert_int_equal(scene.last[0].code, PROBE_OTHER_ACCOUNT);
    assert_int_equal(probe_result_kind(PROBE_OTHER_ACCOUNT), PROBE_KIND_VOID);
    assert_all_fire(1, 1);
}

TEST(test_pages_are_followed_at_the_same_pace, NULL, end) {
    begin(100, 3);
    scene.page_size = 40;
    (void)TEXT_COPY(scene.checks[0].alarm.name, "missing");
    run_for(INTERVAL_MS);
    run_for(INTERVAL_MS);
    assert_int_equal(scene.requests, 3);
    assert_int_equal(scene.least_gap_ms, 500);
    assert_int_equal(scene.last[0].code, PROBE_NO_ALARM);
    assert_all_fire(1, 1);

    scene.page_size = 0; /* the pages never end */
    run_for(3 * INTERVAL_MS);
    assert_int_equal(scene.last[50].code, PROBE_BAD_ANSWER);
}

TEST(test_a_denied_alarm_is_singled_out_and_returns, NULL, end) {
    begin(100, 3);
    scene.denied = "alarm 0000";
    run_for(10 * INTERVAL_MS);
    run_for(5 * INTERVAL_MS);
    assert_int_equal(scene.requests, 10);
    assert_int_equal(scene.last[0].code, PROBE_AUTH);
    assert_true(scene.last[0].lacks_right);
    assert_all_fire(1, 5);

    scene.denied = NULL;
    run_for(2 * INTERVAL_MS);
    run_for(INTERVAL_MS);
    assert_int_equal(scene.requests, 1);
    assert_all_fire(0, 1);
}

TEST(test_many_denied_alarms_leave_turns_to_the_others, NULL, end) {
    begin(101, 3);
    scene.denied = "alarm 00";
    run_for(100 * INTERVAL_MS);
    run_for(10 * INTERVAL_MS);
    assert_all_fire(100, 9);
}

TEST(test_a_region_without_log_alarms_is_asked_without_them, NULL, end) {
    begin(4, 3);
    scene.lacks_log_alarms = true;
    run_for(3 * INTERVAL_MS);
    run_for(2 * INTERVAL_MS);
    assert_int_equal(scene.requests, 2);
    assert_all_fire(0, 2);
}

TEST(test_a_new_list_keeps_the_answers_of_unchanged_checks, NULL, end) {
    uint64_t next_ms;
    begin(3, 3);
    run_for(0);
    scene.now_ms += INTERVAL_MS;
    struct alarm_call *call = cloudwatch_plan_next(&scene.plan, 3, 7, scene.now_ms, &next_ms);
    assert_non_null(call);
    (void)TEXT_COPY(scene.checks[1].alarm.name, "changed");
    cloudwatch_plan_set(&scene.plan, scene.checks, 2, scene.now_ms);
    answer(call);
    assert_int_equal(scene.results[0], 1);
    assert_int_equal(scene.results[1] + scene.results[2], 0);
}
