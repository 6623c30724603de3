/* Health checks: what turns a check, who counts, and what DNS answers by it. */
#include <string.h>

#include "world_kit.h"

#include "dns_answer.h"
#include "health_check.h"
#include "health_parse.h"

#define INTERVAL_MS 10000
#define THRESHOLD 3
/* In so much time every checker has looked often enough to turn. */
#define SETTLED_MS (INTERVAL_MS * THRESHOLD)
#define EVICT "EVICT-us-east-1"

struct bench {
    struct health_checks checks;
    struct health_check *check;
    uint64_t now_ms;
    const char *object; /* what the endpoint answers; NULL: nothing */
    unsigned seeing;    /* so many checkers see EVICT there, whatever it says */
    unsigned asked;
};

static struct health_answer on_look(void *context, const struct health_config *config,
                                    const char *ip) {
    struct bench *bench = context;
    (void)config;
    (void)ip;
    const char *text = bench->object;
    if (bench->asked++ % HEALTH_CHECKERS < bench->seeing) {
        text = EVICT;
    }
    if (text == NULL) {
        return (struct health_answer){.body = "Connection timed out."};
    }
    return (struct health_answer){200, "OK", text, strlen(text)};
}

static struct health_check *add(struct bench *bench, const char *reference, bool inverted) {
    struct health_config config = {.type = "HTTPS_STR_MATCH",
                                   .search = EVICT,
                                   .interval_s = INTERVAL_MS / 1000,
                                   .threshold = THRESHOLD,
                                   .inverted = inverted};
    return health_checks_add(&bench->checks, reference, &config, &entropy_system, bench->now_ms);
}

static int setup(void **state) {
    struct bench *bench = test_calloc(1, sizeof(*bench));
    bench->checks.endpoint = on_look;
    bench->checks.context = bench;
    bench->object = "KEEP-us-east-1\n";
    bench->check = add(bench, "move", true);
    *state = bench;
    return 0;
}

static int teardown(void **state) {
    struct bench *bench = *state;
    health_checks_finish(&bench->checks);
    test_free(bench);
    return 0;
}

static bool is_healthy(const struct bench *bench) {
    return health_checks_is_healthy(&bench->checks, bench->check->id);
}

static void pass(struct bench *bench, uint64_t ms) {
    const uint64_t end_ms = bench->now_ms + ms;
    while (health_checks_next_ms(&bench->checks) <= end_ms) {
        bench->now_ms = health_checks_next_ms(&bench->checks);
        health_checks_run(&bench->checks, bench->now_ms, 1);
    }
    bench->now_ms = end_ms;
}

TEST(test_inverted_is_unhealthy_until_there_is_data, setup, teardown) {
    struct bench *bench = *state;
    const struct health_check *plain = add(bench, "plain", false);
    assert_false(is_healthy(bench));
    assert_true(health_checks_is_healthy(&bench->checks, plain->id));
    pass(bench, SETTLED_MS - INTERVAL_MS);
    assert_false(is_healthy(bench)); /* two looks of three */
    pass(bench, INTERVAL_MS);
    assert_true(is_healthy(bench));
    assert_false(health_checks_is_healthy(&bench->checks, plain->id));
}

TEST(test_evict_turns_it_and_silence_does_not, setup, teardown) {
    struct bench *bench = *state;
    pass(bench, SETTLED_MS);
    bench->object = NULL;
    pass(bench, SETTLED_MS * 10);
    assert_true(is_healthy(bench));
    bench->object = EVICT "\nfence: x\n";
    pass(bench, SETTLED_MS - INTERVAL_MS);
    assert_true(is_healthy(bench)); /* nobody has seen it three times */
    pass(bench, INTERVAL_MS);
    assert_false(is_healthy(bench));
    bench->object = NULL;
    pass(bench, SETTLED_MS);
    assert_true(is_healthy(bench));
}

/* A look that says otherwise begins the count anew. */
TEST(test_a_word_that_is_taken_back_in_time_turns_nothing, setup, teardown) {
    struct bench *bench = *state;
    pass(bench, SETTLED_MS);
    for (int i = 0; i < 5; i++) {
        bench->object = EVICT;
        pass(bench, INTERVAL_MS * 2);
        bench->object = "KEEP-us-east-1\n";
        pass(bench, INTERVAL_MS);
        assert_true(is_healthy(bench));
    }
}

TEST(test_more_than_18_percent, setup, teardown) {
    struct bench *bench = *state;
    pass(bench, SETTLED_MS);
    bench->asked = 0;
    bench->seeing = 2; /* 12.5 % */
    pass(bench, SETTLED_MS * 2);
    assert_true(is_healthy(bench));
    bench->seeing = 3; /* 18.75 % */
    pass(bench, SETTLED_MS * 2);
    assert_false(is_healthy(bench));
}

TEST(test_cut_off_checkers, setup, teardown) {
    struct bench *bench = *state;
    pass(bench, SETTLED_MS);
    for (size_t i = 0; i < 14; i++) {
        bench->checks.checkers[i] = HEALTH_CHECKER_BLIND;
    }
    bench->object = EVICT;
    pass(bench, SETTLED_MS);
    assert_true(is_healthy(bench)); /* two of sixteen see it */
    for (size_t i = 0; i < 14; i++) {
        bench->checks.checkers[i] = HEALTH_CHECKER_SILENT;
    }
    assert_false(is_healthy(bench)); /* two of two */
}

TEST(test_disabled_and_deleted, setup, teardown) {
    struct bench *bench = *state;
    pass(bench, SETTLED_MS);
    bench->check->config.disabled = true;
    assert_false(is_healthy(bench)); /* healthy, then inverted */
    assert_true(health_checks_next_ms(&bench->checks) == HEALTH_NEVER_MS);
    bench->check->config.disabled = false;
    bench->check->deleted = true;
    assert_true(is_healthy(bench));
    assert_non_null(health_checks_find_reference(&bench->checks, "move"));
}

/* --- the settings as XML --- */

#define CREATE(config)                                                                             \
    "<CreateHealthCheckRequest><CallerReference>r</CallerReference><HealthCheckConfig>" config     \
    "</HealthCheckConfig></CreateHealthCheckRequest>"
#define HOST "<FullyQualifiedDomainName>b.s3.us-west-2.amazonaws.com</FullyQualifiedDomainName>"

TEST(test_settings) {
    static const char body[] = CREATE("<Type>HTTPS</Type>" HOST);
    static const char *const bad[] = {
        "<CreateHealthCheckRequest/>",
        "<Other/>",
        "<CreateHealthCheckRequest>",
        CREATE("<Type>TCP</Type>" HOST),
        CREATE("<Type>HTTPS</Type>"),
        CREATE("<Type>HTTPS_STR_MATCH</Type>" HOST),
        CREATE("<Type>HTTPS</Type><SearchString>x</SearchString>" HOST),
        CREATE("<Type>HTTPS</Type><RequestInterval>20</RequestInterval>" HOST),
        CREATE("<Type>HTTPS</Type><FailureThreshold>11</FailureThreshold>" HOST),
        CREATE("<Type>HTTPS</Type><Inverted>yes</Inverted>" HOST),
        CREATE("<Type>HTTPS</Type><Colour>red</Colour>" HOST),
    };
    struct health_creation creation;
    struct aws_refusal refusal;
    struct buffer out = {0};
    assert_true(health_parse_creation(body, strlen(body), &creation, &refusal));
    health_render_config(&out, &creation.config);
    assert_string_equal(
        out.data, "<HealthCheckConfig><Port>443</Port><Type>HTTPS</Type>" HOST
                  "<RequestInterval>30</RequestInterval><FailureThreshold>3</FailureThreshold>"
                  "<MeasureLatency>false</MeasureLatency><Inverted>false</Inverted>"
                  "<Disabled>false</Disabled><EnableSNI>true</EnableSNI></HealthCheckConfig>");
    buffer_finish(&out);
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        if (health_parse_creation(bad[i], strlen(bad[i]), &creation, &refusal)) {
            fail_msg("taken: %s", bad[i]);
        }
    }
}
