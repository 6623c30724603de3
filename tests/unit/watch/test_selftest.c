/* A selftest against a played zone that misbehaves in one way, on a clock that the test moves. */
#include "watch/selftest.h"

#include "driver/zone.h"
#include "driver/zone_survey.h"
#include "executor_test.h"
#include "driver/name_query.h"

#define ID "0123456789abcdef"
#define DOMAIN "nocturnal.com"
#define FENCE_NAME "_test." DOMAIN

enum flaw {
    NONE,
    IGNORES_FENCE,
    IGNORES_RECORD,
    OVERWRITES,
    APPLIES_PART,
    SKIPS_RECORD,
    FORGETS,
    DENIES_STALE,
    THROTTLES,
    LOSES_REPLIES,
    NEVER_IN_SYNC,
    SERVES_OLD,
    IS_PRIVATE,
};

static struct {
    struct zone_driver driver;
    struct scene *scene;
    struct selftest *selftest;
    enum flaw flaw;
    char fence[DRIVER_FENCE_MAX], record[DRIVER_FENCE_MAX];
    driver_read_cb on_read;
    driver_send_cb on_sent;
    name_query_cb on_text;
    void *context, *text_context;
    struct driver_reading reading;
    struct driver_sent sent;
    unsigned requests, sends;
    bool resolves; /* the open query asks for a name server's address */
} test;

static char *text_at(const struct driver_target *target) {
    test.requests++;
    assert_true(target->zone.is_background);
    if (text_equal(target->zone.spec.fence_name, FENCE_NAME)) {
        return test.fence;
    }
    assert_string_equal(target->zone.spec.fence_name, ID "." FENCE_NAME);
    return test.record;
}

static void read_zone(struct driver *driver, const struct driver_target *target,
                      const char *change_id, driver_read_cb on_read, void *context) {
    static struct zone_set set = {.name = "*." DOMAIN};
    static const struct zone_listing listing = {.sets = &set, .count = 1};
    struct driver_reading *reading = &test.reading;
    (void)driver;
    *reading = (struct driver_reading){.sync = change_id[0] == '\0'         ? TARGET_NOT_ASKED
                                               : test.flaw == NEVER_IN_SYNC ? TARGET_PENDING
                                                                            : TARGET_INSYNC};
    reading->zone.listing = target->zone.listing == LISTING_NONE ? NULL : &listing;
    (void)TEXT_COPY(reading->fence, text_at(target));
    reading->fence_present = reading->fence[0] != '\0';
    reading->obstacle = marked_format("%s", test.record[0] == '\0' ? "no record" : "");
    reading->state.size_bytes = (uint32_t)sprintf(
        (char *)reading->state.bytes,
        "<ResourceRecordSets><ResourceRecordSet><Name>" ID "." FENCE_NAME
        ".</Name><Type>TXT</Type><TTL>60</TTL><ResourceRecords><ResourceRecord><Value>\"%s\"</"
        "Value>"
        "</ResourceRecord></ResourceRecords></ResourceRecordSet></ResourceRecordSets>",
        test.record);
    test.on_read = on_read;
    test.context = context;
}

static void send_change(struct driver *driver, const struct driver_target *target,
                        const struct driver_change *change, driver_send_cb on_sent, void *context) {
    char *fence = text_at(target);
    bool moves = change->state_before != NULL;
    bool fence_fits = change->fence_before == NULL
                          ? fence[0] == '\0' || test.flaw == OVERWRITES
                          : text_equal(fence, change->fence_before) || test.flaw == IGNORES_FENCE;
    bool record_fits = !moves || test.flaw == IGNORES_RECORD ||
                       strstr((const char *)change->state_before->bytes, test.record) != NULL;
    (void)driver;
    test.on_sent = on_sent;
    test.context = context;
    test.sent = (struct driver_sent){.reply = DRIVER_REPLY_REFUSED};
    if (test.flaw == THROTTLES && ++test.sends % 8 != 0) {
        test.sent.retry_later = true;
    } else if (!fence_fits || !record_fits) {
        test.sent.for_good = test.flaw != DENIES_STALE;
        if (test.flaw == APPLIES_PART) {
            (void)TEXT_COPY(test.record, change->fence_after);
        }
    } else {
        test.sent = test.flaw == LOSES_REPLIES
                        ? (struct driver_sent){.reply = DRIVER_REPLY_UNKNOWN}
                        : (struct driver_sent){.reply = DRIVER_REPLY_ACCEPTED, .change_id = "C1"};
        if (!moves || test.flaw != FORGETS) {
            (void)text_copy(fence, DRIVER_FENCE_MAX,
                            change->fence_after == NULL ? "" : change->fence_after);
        }
        if (moves && test.flaw != FORGETS && test.flaw != SKIPS_RECORD) {
            assert_non_null(strstr((const char *)change->state_after->bytes, fence));
            (void)TEXT_COPY(test.record, fence);
        }
    }
}

/* As Route 53 does, the zone names its name servers without their addresses. */
static void name_servers(struct driver *driver, const struct zone_target *zone,
                         struct zone_servers *ret) {
    (void)driver, (void)zone;
    server_list_add(&ret->told, "ns.test", "");
    ret->is_private = test.flaw == IS_PRIVATE;
    ret->is_being_read = false;
}

/* These three take the place of the driver's, so no name server is asked. */
struct name_query *name_query_start(uv_loop_t *loop, const char *server, const char *name,
                                    const char *type, name_query_cb on_reply, void *context) {
    (void)loop;
    test.resolves = text_equal(type, "A");
    assert_string_equal(name, test.resolves ? "ns.test" : ID "." FENCE_NAME);
    assert_string_equal(server, test.resolves ? "" : "192.0.2.1:53");
    test.on_text = on_reply;
    test.text_context = context;
    return NULL;
}

struct name_query *name_query_resolve(uv_loop_t *loop, const char *server, const char *name,
                                      const char *type, name_query_cb on_reply, void *context) {
    return name_query_start(loop, server, name, type, on_reply, context);
}

void name_query_cancel(struct name_query *query) {
    (void)query;
    test.on_text = NULL;
}

static const struct state *state_of(void *context) {
    (void)context;
    return test.scene->group.state;
}

static const struct selftest_report *begin(struct scene *scene, enum flaw flaw) {
    static const struct zone_ops zone_ops = {.name_servers = name_servers};
    static const struct driver_ops ops = {
        .read = read_zone, .send = send_change, .zone = &zone_ops};
    const struct poller_options options = {.loop = &scene->loop,
                                           .clock = &scene->clock,
                                           .proposer = {.state = state_of},
                                           .drivers = {[KIND_ROUTE53] = &test.driver.driver}};
    memset(&test, 0, sizeof test);
    test.scene = scene;
    test.flaw = flaw;
    test.driver =
        (struct zone_driver){{.ops = &ops}, {.loop = &scene->loop, .port = 53, .of_zones = true}};
    test.selftest = selftest_create(&options);
    scene_begin_poller(scene, POLLER(test.selftest));
    return selftest_begin(
        test.selftest,
        &(struct selftest_plan){ID, DOMAIN, .zone = {.id = "Z1", .fence_name = FENCE_NAME}});
}

static void end(void) {
    poller_close(POLLER(test.selftest));
    scene_end_poller(test.scene, POLLER(test.selftest));
    zone_lookup_finish(&test.driver.lookup);
}

/* Lets the poller's pause pass, polls, and answers what the poll has asked. */
static void turn(void) {
    static struct name_values values = {.count = 1};
    struct poller *poller = POLLER(test.selftest);
    scene_pass_ms(test.scene, uv_timer_get_due_in(&poller->timer));
    test.on_read = NULL, test.on_sent = NULL, test.on_text = NULL;
    poller_run(poller);
    for (name_query_cb on_text; (on_text = test.on_text) != NULL;) {
        const char *text = test.flaw == SERVES_OLD ? "old" : test.record;
        (void)TEXT_COPY(values.items[0], test.resolves ? "192.0.2.1" : text);
        test.on_text = NULL;
        on_text(test.text_context, NULL, &values);
    }
    if (test.on_read != NULL) {
        test.on_read(test.context, NULL, &test.reading);
    } else if (test.on_sent != NULL) {
        test.on_sent(test.context, &test.sent);
    }
}

static void turn_until_over(const struct selftest_report *report) {
    for (unsigned turns = 0; !report->is_over; turns++) {
        assert_true(turns < 1000);
        turn();
    }
}

TEST(test_each_flaw_is_found_and_the_records_go, PLAYED) {
    static const struct {
        enum flaw flaw;
        enum selftest_check check;
        enum selftest_finding finding;
    } cases[] = {
        {NONE, SELFTEST_SECOND_FENCE, SELFTEST_PASSED},
        {THROTTLES, SELFTEST_SECOND_FENCE, SELFTEST_PASSED},
        {IGNORES_FENCE, SELFTEST_STALE_FENCE, SELFTEST_STALE_ACCEPTED},
        {IGNORES_RECORD, SELFTEST_STALE_RECORD, SELFTEST_STALE_ACCEPTED},
        {OVERWRITES, SELFTEST_SECOND_FENCE, SELFTEST_STALE_ACCEPTED},
        {APPLIES_PART, SELFTEST_STALE_FENCE, SELFTEST_PARTLY_APPLIED},
        {SKIPS_RECORD, SELFTEST_CHANGE, SELFTEST_PARTLY_APPLIED},
        {FORGETS, SELFTEST_CHANGE, SELFTEST_NOT_APPLIED},
        {DENIES_STALE, SELFTEST_STALE_FENCE, SELFTEST_DENIED},
        {LOSES_REPLIES, SELFTEST_SYNC, SELFTEST_REPLY_LOST},
        {NEVER_IN_SYNC, SELFTEST_SYNC, SELFTEST_LATE},
        {SERVES_OLD, SELFTEST_SERVERS, SELFTEST_LATE},
        {IS_PRIVATE, SELFTEST_SERVERS, SELFTEST_PRIVATE},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(cases); i++) {
        const struct selftest_report *report = begin(*state, cases[i].flaw);
        uint64_t began_ms = test.scene->group.now_ms;
        turn_until_over(report);
        for (enum selftest_check check = 0; check < SELFTEST_CHECK_COUNT; check++) {
            bool is_skipped =
                check == SELFTEST_LATCH ||
                /* the plan has none */ (cases[i].finding >= SELFTEST_FIRST_FAILURE &&
                                         cases[i].flaw != SERVES_OLD && check > cases[i].check &&
                                         check != SELFTEST_CLEANUP);
            assert_int_equal(report->results[check].finding, check == cases[i].check
                                                                 ? cases[i].finding
                                                             : is_skipped ? SELFTEST_NOT_RUN
                                                                          : SELFTEST_PASSED);
        }
        assert_string_equal(test.fence, "");
        assert_string_equal(test.record, "");
        /* Route 53's budget gains 8 requests a second. */
        assert_true(test.requests * 125 <= test.scene->group.now_ms - began_ms);
        end();
    }
}

static unsigned turn_until_created(void) {
    while (test.record[0] == '\0') {
        turn();
    }
    return test.requests;
}

TEST(test_the_cleanup_waits_for_a_move_however_long, PLAYED) {
    const struct selftest_report *report = begin(*state, NONE);
    struct execution *execution = &test.scene->group.state->services[0].execution;
    const struct execution idle = *execution;
    unsigned requests = turn_until_created();
    scene_move(*state, 0);
    turn_until_over(report);
    scene_pass_ms(*state, 2 * SELFTEST_LIMIT_MS);
    turn();
    assert_int_equal(test.requests, requests);
    *execution = idle;
    for (unsigned turns = 0; turns < 10; turns++) {
        turn();
    }
    assert_string_equal(test.fence, "");
    assert_string_equal(test.record, "");
    end();
}

TEST(test_a_former_leader_sends_nothing, PLAYED) {
    (void)begin(*state, NONE);
    unsigned requests = turn_until_created();
    poller_lead(POLLER(test.selftest), false, 9);
    poller_lead(POLLER(test.selftest), true, 10);
    turn();
    assert_int_equal(test.requests, requests);
    assert_null(selftest_find(test.selftest, ID));
    end();
}
