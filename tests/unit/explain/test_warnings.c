/* What `status` and `ready` say of failing writes, silent sources and certificates that end. */
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "golden.h"
#include "base/text.h"
#include "explain/concerns.h"
#include "explain/ready.h"
#include "shown.h"

#define DAY_MS (UINT64_C(24) * 3600 * 1000)

/* --- writes --- */

static void keep_concern(void *context, const struct concern *concern) {
    *(struct concern *)context = *concern;
}

/* Its alarm is NONE when nothing would be paged. */
static struct concern paged(void) {
    struct facts facts;
    struct concern concern = {.alarm = ALARM_NONE};
    scene_facts(&group, LEADER_PLACE, &facts);
    concerns_of_alarms(&facts, ALARM_BIT(ALARM_WRITES_FAIL) | ALARM_BIT(ALARM_NO_PRIMARY),
                       keep_concern, &concern);
    return concern;
}

static void fail_writes(const char *trouble, uint32_t age_ms) {
    (void)TEXT_COPY(spec_of_set()->write_check, "n.c");
    (void)TEXT_COPY(set.write_trouble, trouble);
    set.write_age_ms = age_ms;
    tell();
}

TEST(test_failing_writes_page, SHOWN_WITH_SET) {
    fail_writes("timeout", 20000);
    assert_text_equal(paged().text, golden(1));
    assert_string_equal(paged().command,
                        "noctuactl failover nocturnal --to us-west-2 --reason \"...\"");
    assert_true(20000 + paged().page_after_ms < 60000);
    show_service(document_service, LEADER_PLACE);
    assert_true(json_is_true(at("mongo.writes_fail")));
    set.members[W1].priority_milli = set.members[W2].priority_milli = 0; /* it would be refused */
    tell();
    assert_string_equal(paged().command, "noctuactl status nocturnal");
    fail_writes("auth", MONGO_AGE_NEVER);
    assert_non_null(strstr(paged().text, "Let Noctua's user write to n.c"));
    fail_writes("wtimeout", 20000);
    assert_non_null(strstr(paged().text, "look at the secondaries"));
    set_mode(MODE_OBSERVE);
    assert_int_equal(paged().alarm, ALARM_NONE);
}

TEST(test_what_is_no_failure_of_writes, SHOWN_WITH_SET) {
    fail_writes("timeout", 9000); /* a follower has written */
    assert_int_equal(paged().alarm, ALARM_NONE);
    show_service(document_service, LEADER_PLACE);
    assert_true(json_is_false(at("mongo.writes_fail")));
    fail_writes("no_primary", 20000); /* just elected */
    assert_int_equal(paged().alarm, ALARM_NONE);
    (void)TEXT_COPY(group.reports[0]->mongo[0].write_trouble, "timeout"); /* one node */
    assert_int_equal(paged().alarm, ALARM_NONE);
    (void)TEXT_COPY(group.reports[2]->mongo[0].write_trouble, "timeout");
    assert_int_equal(paged().alarm, ALARM_WRITES_FAIL);
    gone(E1); /* an election */
    fail_writes("timeout", 20000);
    assert_int_equal(paged().alarm, ALARM_NONE);
}

TEST(test_writes_may_fail_in_a_move, SHOWN_WITH_SET) {
    assert_true(group_run(&group, WITHOUT_EAST, east_down, 90, 1000, is_moving));
    fail_writes("not_primary", 20000);
    assert_int_equal(paged().alarm, ALARM_NONE);
}

TEST(test_an_unsteered_set_without_a_primary_pages, SHOWN_WITH_SET) {
    struct opinion *opinion = &group.state->services[0].opinions[EAST][WEST];
    spec_of_set()->steer = MONGO_STEER_NONE;
    opinion->value = OPINION_DEGRADED; /* one node is cut off from the primary */
    assert_int_equal(paged().alarm, ALARM_NONE);
    gone(E1);
    tell();
    opinion->value = OPINION_DEGRADED;
    assert_int_equal(paged().alarm, ALARM_NO_PRIMARY);
    assert_non_null(strstr(paged().text, "moving won't help"));
    spec_of_set()->steer = MONGO_STEER_PRIMARY; /* the check votes, and the outage pages */
    assert_int_equal(paged().alarm, ALARM_NONE);
    spec_of_set()->steer = MONGO_STEER_NONE;
    opinion->value = OPINION_UNKNOWN; /* the node can't log in */
    assert_int_equal(paged().alarm, ALARM_NONE);
}

/* --- ready --- */

static struct source_doubts alarm_doubts[REGION_MAX];

/* The one warning of that name; "": there is none. */
static const char *warning(const char *what) {
    struct facts facts;
    struct move_preview *preview = calloc(1, sizeof *preview);
    const char *value = "";
    bool ready;
    assert_non_null(preview);
    scene_facts(&group, LEADER_PLACE, &facts);
    for (uint32_t c = 0; c < CHECK_MAX; c++) {
        memcpy(scene_row(&facts)->of_spec.alarm_doubts[c], alarm_doubts, sizeof alarm_doubts);
    }
    assert_int_equal(document_ready_move(&facts, 0, WEST, preview), CORE_OK);
    keep(document_ready(&facts, preview, &ready));
    free(preview);
    for (size_t i = 0; i < json_array_size(at("rows")); i++) {
        const json_t *row = json_array_get(at("rows"), i);
        if (text_equal(json_string_value(json_object_get(row, "what")), what)) {
            assert_string_equal(json_string_value(json_object_get(row, "result")), "warning");
            assert_string_equal(value, "");
            value = json_string_value(json_object_get(row, "value"));
        }
    }
    return value;
}

static struct report_checks *checks_of(uint32_t node, uint32_t region) {
    return &group.reports[node]->opinions[0][region].checks;
}

TEST(test_ready_warns_of_silent_sources, SHOWN) {
    struct spec_service *service = &group.state->spec.services[0];
    uint32_t place = service->check_count++;
    service->checks[place] = (struct spec_check){.name = "5xx", .type = CHECK_CLOUDWATCH};
    checks_of(0, WEST)->silences[place] = SILENCE_NO_DATA; /* an idle standby */
    assert_string_equal(warning("sources"), "");
    checks_of(0, EAST)->silences[place] = checks_of(2, EAST)->silences[place] = SILENCE_NO_DATA;
    assert_text_equal(warning("sources"), golden(1));
    checks_of(0, EAST)->silences[place] = checks_of(2, EAST)->silences[place] = 0;
    checks_of(1, WEST)->silences[place] = SILENCE_NO_ANSWER;
    assert_text_equal(warning("sources"), golden(2));
    checks_of(1, WEST)->silences[place] = SILENCE_OWN;
    assert_non_null(strstr(warning("sources"), "event credentials_not_renewed in its log"));
    service->checks[place].type = CHECK_HTTP;
    (void)TEXT_COPY(service->checks[place].source.query, "up");
    checks_of(1, WEST)->silences[place] = SILENCE_NO_NUMBER;
    assert_non_null(strstr(warning("sources"), "the query's result is no number"));
}

TEST(test_ready_doubts_alarms, SHOWN) {
    struct spec_service *service = &group.state->spec.services[0];
    struct spec_check *check = &service->checks[service->check_count++];
    *check = (struct spec_check){.name = "5xx", .type = CHECK_CLOUDWATCH, .critical = true};
    service->policy.confirm_ms = 60000;
    for (unsigned kind = 0; kind < SOURCE_DOUBT_COUNT; kind++) {
        alarm_doubts[EAST] = alarm_doubts[WEST] = (struct source_doubts){1u << kind, 60};
        assert_true(text_starts_with(warning("check alarm"),
                                     kind == SOURCE_IDLE_ALARM
                                         ? "check 5xx of us-west-2: the alarm is in ALARM"
                                         : "check 5xx of us-east-1, us-west-2: "));
    }
    alarm_doubts[EAST] = (struct source_doubts){0, 300};
    alarm_doubts[WEST] = (struct source_doubts){1 << SOURCE_IDLE_ALARM, 0};
    check->standby = STANDBY_SKIP;
    assert_true(text_starts_with(warning("check alarm"),
                                 "check 5xx of us-east-1: the alarm remembers errors for 5m"));

    check->critical = false; /* it can't move the service */
    alarm_doubts[EAST].kinds = 1 << SOURCE_ACTIONS_DISABLED;
    assert_string_equal(warning("check alarm"), "");
    alarm_doubts[EAST].kinds = 1 << SOURCE_NOT_EVALUATED;
    assert_non_null(strstr(warning("check alarm"), "fails to evaluate"));
    memset(alarm_doubts, 0, sizeof alarm_doubts);
}

TEST(test_ready_warns_of_certificates, SHOWN) {
    assert_string_equal(warning("check certificate"), "");
    checks_of(0, WEST)->certificate_end_wall_ms = group.wall_ms + 3 * DAY_MS;
    assert_non_null(strstr(warning("check certificate"),
                           "of us-west-2: a certificate of the server expires in 3d"));
    *checks_of(2, WEST) = (struct report_checks){.certificate_end_wall_ms = group.wall_ms - 1,
                                                 .certificate_is_own = true};
    assert_non_null(
        strstr(warning("check certificate"), "the client certificate on n3 has expired"));
}
