/* A check's share of failures, and what it adds to the opinion. */

#include "test.h"
#include "probe/debounce.h"

#define INTERVAL_MS 2000
#define HOUR_MS UINT64_C(3600000)

static struct probe_debounce check;
static uint64_t now_ms, probes;

/* 60 probes in the window, 12 failures at the limit. */
static void begin(uint32_t errors_percent) {
    probe_debounce_init(&check, &(struct probe_rule){.rise = 2,
                                                     .fall = 3,
                                                     .timeout_ms = 1000,
                                                     .interval_ms = INTERVAL_MS,
                                                     .errors_percent = errors_percent,
                                                     .errors_window_ms = 120000});
    now_ms = probes = 0;
}

/* results: + good, - bad, 0 void. Each probe's index is its number. */
static void feed(const char *results, uint32_t times) {
    for (uint32_t i = 0; i < times; i++) {
        for (const char *at = results; *at != '\0'; at++) {
            enum probe_result_code code = *at == '+'   ? PROBE_OK
                                          : *at == '-' ? PROBE_STATUS
                                                       : PROBE_STALLED;
            now_ms += INTERVAL_MS;
            probe_debounce_feed(&check, &(struct probe_result){.code = code,
                                                               .start_index = ++probes,
                                                               .start_ms = now_ms,
                                                               .finish_ms = now_ms});
        }
    }
}

static struct probe_opinion opinion(void) {
    struct probe_opinion formed;
    probe_opinion_form(
        &(struct probe_opinion_check){.name = "api", .critical = true, .debounce = &check}, 1,
        &formed);
    return formed;
}

TEST(test_errors_begin_at_the_limit_and_end_at_half) {
    begin(0);
    feed("+", 60);
    feed("++-", 11);
    assert_int_equal(opinion().value, OPINION_UP);
    feed("++-", 1);
    assert_int_equal(opinion().value, OPINION_DEGRADED);
    assert_int_equal(opinion().errors, ERRORS_MANY);
    assert_int_equal(opinion().errors_percent, 20);
    assert_false(opinion().has_evidence);
    feed("+++++++++-", 20);
    assert_int_equal(opinion().errors, ERRORS_MANY);
    feed("+", 10);
    assert_int_equal(opinion().errors, ERRORS_FEW);
    assert_int_equal(opinion().value, OPINION_UP);
}

TEST(test_one_outage_is_no_errors) {
    for (uint32_t length = 1; length < 130; length++) {
        begin(20);
        feed("+", 7);
        feed("-", length);
        for (uint32_t i = 0; i < 60; i++) {
            assert_int_equal(opinion().errors, ERRORS_FEW);
            feed("+", 1);
        }
    }
}

/* Whatever their lengths and their distance, and also with the lowest limit that a spec may have.
 */
TEST(test_two_outages_are_no_errors) {
    static const uint32_t percents[] = {0, 20, 6};
    for (size_t p = 0; p < sizeof percents / sizeof percents[0]; p++) {
        for (uint32_t shape = 0; shape < 12 * 12 * 12; shape++) {
            begin(percents[p]);
            feed("+", 60);
            feed("-", 3 + shape % 12 * 3);
            feed("+", 1 + shape / 12 % 12 * 4);
            feed("-", 3 + shape / 144 * 3);
            for (uint32_t i = 0; i < 60; i++) {
                feed("+", 1);
                assert_int_equal(opinion().errors, ERRORS_FEW);
            }
        }
    }
}

/* A cold standby fails its probes until it has started. */
TEST(test_failures_before_the_first_success_do_not_count) {
    begin(6);
    feed("-----------++++++--+", 1);
    assert_int_equal(opinion().errors, ERRORS_FEW);
    begin(6);
    feed("--++++++--+", 1);
    assert_int_equal(opinion().errors, ERRORS_FEW);
}

TEST(test_a_few_failures_beside_two_outages_are_no_errors) {
    begin(20);
    feed("+-++++------------++++-+++------------+++-+++-++", 1);
    assert_int_equal(opinion().errors, ERRORS_FEW);
}

/* Each outage is shorter than `confirm`, so only the share can move the service. */
TEST(test_outages_that_go_on_are_errors) {
    begin(20);
    feed("+", 1);
    feed("--------------++++++++++++++", 3);
    for (uint32_t i = 0; i < 10; i++) {
        assert_int_equal(opinion().errors, ERRORS_TOO_MANY);
        feed("--------------++++++++++++++", 1);
    }
    /* Later outages are counted anew. */
    feed("+", 60);
    feed("--------------++++++++++++++", 2);
    assert_int_equal(opinion().errors, ERRORS_FEW);
}

/* A move needs errors that last from one outage to the next, also across a long quiet time. */
TEST(test_errors_last_between_outages_that_go_on) {
    for (uint32_t quiet = 20; quiet <= 45; quiet++) {
        begin(20);
        feed("+", 1);
        for (uint32_t outage = 1; outage <= 8; outage++) {
            feed("-", 14);
            for (uint32_t i = 0; i < quiet; i++) {
                feed("+", 1);
                assert_true(outage < 3 || opinion().errors == ERRORS_TOO_MANY);
            }
        }
        feed("+", 60 - quiet);
        assert_int_equal(opinion().errors, ERRORS_FEW);
    }
}

TEST(test_errors_end_when_no_probe_fails_any_more) {
    begin(20);
    feed("++++------------", 4);
    feed("+", 29);
    assert_int_not_equal(opinion().errors, ERRORS_FEW);
    feed("+", 1);
    assert_int_equal(opinion().value, OPINION_UP);
    feed("-+", 1); /* one failure doesn't bring the old ones back */
    assert_int_equal(opinion().errors, ERRORS_FEW);
    assert_int_equal(opinion().errors_percent, 1);
}

TEST(test_the_last_failures_are_cited_while_the_share_lasts) {
    begin(20);
    feed("+-+", 20);
    assert_int_equal(opinion().errors, ERRORS_TOO_MANY);
    assert_int_equal(opinion().first_start_index, 53);
    assert_int_equal(opinion().last_start_index, 59);
    assert_int_equal(opinion().evidence_start_ms, 59 * INTERVAL_MS);
    feed("+", 28);
    assert_int_equal(opinion().errors, ERRORS_TOO_MANY);
    assert_false(opinion().has_evidence);
}

TEST(test_a_death_ends_the_call_for_a_better_region) {
    begin(20);
    feed("++-", 20);
    feed("-", 60);
    assert_int_equal(opinion().value, OPINION_DOWN);
    assert_int_equal(opinion().errors, ERRORS_MANY);
}

TEST(test_so_does_a_death_after_many_outages) {
    begin(20);
    feed("++++++++--------", 6);
    feed("-", 60);
    assert_int_equal(opinion().errors, ERRORS_MANY);
}

/* As the check `mongo` with `steer: none`, when the set loses its primary again and again. */
TEST(test_a_common_check_never_votes_against_a_region) {
    const struct probe_opinion_check common = {"mongo", true, true, &check};
    struct probe_opinion formed;
    begin(20);
    feed("++-", 20);
    probe_opinion_form(&common, 1, &formed);
    assert_int_equal(formed.value, OPINION_UP);
    assert_int_equal(formed.errors, ERRORS_FEW);
    feed("-", 3);
    probe_opinion_form(&common, 1, &formed);
    assert_int_equal(formed.value, OPINION_DEGRADED);
    assert_string_equal(formed.worst_check, "mongo");
    assert_false(formed.has_evidence);
}

TEST(test_a_node_that_cannot_probe_forgets) {
    begin(20);
    feed("++-", 20);
    feed("0", PROBE_VOID_MAX);
    assert_int_equal(opinion().errors, ERRORS_FEW);
    assert_int_equal(opinion().errors_percent, 0);
    assert_int_equal(opinion().errors_day_percent, 33);
}

TEST(test_the_worst_share_lasts_a_day) {
    begin(0);
    feed("+-++", 15);
    feed("+", 60);
    now_ms += 24 * HOUR_MS;
    feed("+", 1);
    assert_int_equal(probe_share_percent(&check.share), 0);
    assert_int_equal(probe_share_day_percent(&check.share), 25);
    now_ms += HOUR_MS;
    feed("+", 1);
    assert_int_equal(probe_share_day_percent(&check.share), 0);
}
