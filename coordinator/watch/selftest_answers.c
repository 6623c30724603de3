/* The checks of a selftest that time the zone's name servers: after a change of a record, and after
 * a change of the object of a latch's timer (core/dns.h). */
#include "selftest_private.h"

#include "base/text.h"
#include "driver/latch.h"

/* --- the name servers --- */

void selftest_cancel_queries(struct poller *poller) {
    struct selftest *test = (struct selftest *)poller;
    for (uint32_t i = 0; i < ZONE_SERVER_MAX; i++) {
        if (test->servers[i].query != NULL) {
            zone_text_query_cancel(test->servers[i].query);
        }
        test->servers[i] = (struct asked_server){.test = test};
    }
    test->asked_count = test->current_count = 0;
    test->lacks_record = false;
}

/* Schedules the next look at whether the self-test's DNS change has reached the name servers. The
 * pause is a tenth of the time since the change, within fixed bounds, so that the measured delay is
 * overstated by only about 10%. */
void selftest_poll_again(struct selftest *test) {
    uint64_t pause_ms = (poller_now_ms(&test->poller) - test->changed_ms) / 10;
    pause_ms = pause_ms < 2 * PACE_MS ? 2 * PACE_MS : pause_ms;
    poller_continue_in(&test->poller, pause_ms < POLL_MAX_MS ? pause_ms : POLL_MAX_MS);
}

static void on_text(void *context, const char *text, bool may_be_cached) {
    (void)may_be_cached;
    struct asked_server *server = context;
    struct selftest *test = server->test;
    const char *wanted = test->check != SELFTEST_LATCH          ? test->changed_text
                         : test->latch_phase == LATCH_IS_SOUGHT ? text
                         : test->latch_phase == LATCH_IS_TIMED  ? LATCH_TIMER_LEAVES
                                                                : LATCH_TIMER_STAYS;
    server->query = NULL;
    server->silences = text == NULL ? server->silences + 1 : 0;
    server->is_current = text != NULL && text_equal(text, wanted);
    if (server->is_current) {
        test->current_count++;
        test->lacks_record = test->lacks_record || text[0] == '\0';
        test->answered_ms = poller_now_ms(&test->poller);
    }
}

enum selftest_finding selftest_ask_servers(struct selftest *test) {
    const struct zone_target zone = {.spec = test->plan.zone, .is_background = true};
    char record[DNS_NAME_SIZE] = "";
    (void)TEXT_APPEND(record, "%s.%s", test->plan.id, test->plan.zone.fence_name);
    struct dns_answers why;
    if (!zone_can_query(selftest_driver_of(test), &zone, &why)) {
        return why.result == ANSWERS_OFF       ? SELFTEST_NOT_ASKED
               : why.result == ANSWERS_PRIVATE ? SELFTEST_PRIVATE
               : why.result == ANSWERS_NOT_YET ? SELFTEST_NOT_RUN
                                               : SELFTEST_SILENT;
    }
    const struct zone_servers *servers = zone_servers_learn(selftest_driver_of(test), &zone);
    if (servers == NULL && test->check == SELFTEST_SYNC) {
        /* This node is configured to query one DNS server instead of the zone's own name servers.
         * That server might cache the old answer, so don't query it before the provider reports
         * that all its name servers have the change. */
        return SELFTEST_NOT_RUN;
    }
    bool is_open = false;
    uint32_t excused_count = 0;
    test->asked_count = servers == NULL ? 1 : servers->machines.count;
    for (uint32_t i = 0; i < test->asked_count; i++) {
        struct asked_server *server = &test->servers[i];
        if (server->query == NULL && !server->is_current && server->silences < TRY_MAX) {
            server->query = zone_query_text(
                selftest_driver_of(test), servers == NULL ? NULL : &servers->machines.items[i],
                test->check == SELFTEST_LATCH ? test->plan.timer : record, on_text, server);
        }
        is_open = is_open || server->query != NULL;
        excused_count +=
            servers != NULL && servers->machines.items[i].is_optional && !server->is_current;
    }
    test->asked_count -= excused_count;
    return is_open                                   ? SELFTEST_NOT_RUN
           : test->current_count < test->asked_count ? SELFTEST_SILENT
                                                     : SELFTEST_PASSED;
}

void selftest_check_servers(struct selftest *test) {
    enum selftest_finding finding = selftest_ask_servers(test);
    test->reports[0].asked_servers = test->asked_count;
    test->reports[0].current_servers = test->current_count;
    if (finding == SELFTEST_NOT_RUN) {
        selftest_poll_again(test);
        return;
    }
    if (test->current_count > 0) {
        selftest_note_time(test, test->changed_ms, test->answered_ms);
    }
    selftest_end_check(test, finding, "");
}

/* --- the latch --- */

static struct driver_target timer_target(const struct selftest *test) {
    struct driver_target target = {
        FAMILY_LATCH, .latch = latch_timer_target(test->plan.latch_service, &test->plan.bucket)};
    target.latch.evicts = test->latch_phase == LATCH_IS_TIMED;
    return target;
}

static void on_object_sent(void *context, const struct driver_sent *sent) {
    struct selftest *test = context;
    if (!selftest_end_request(test, NULL)) {
        return;
    }
    if (sent->reply == DRIVER_REPLY_ACCEPTED) {
        test->must_send = false;
        test->changed_ms = poller_now_ms(&test->poller);
        selftest_go_on(test);
    } else {
        /* Each try reads the object anew, so a lost reply costs only the timing's accuracy. */
        bool is_denied = sent->reply == DRIVER_REPLY_REFUSED && !sent->retry_later;
        selftest_retry_or_fail(test, is_denied ? SELFTEST_DENIED : SELFTEST_NO_ANSWER,
                               sent->message.whole);
    }
}

static void on_object_read(void *context, const struct error *error,
                           const struct driver_reading *reading) {
    struct selftest *test = context;
    if (!selftest_end_request(test, error)) {
        return;
    }
    const struct driver_target target = timer_target(test);
    struct blob wanted;
    char diff[REASON_SIZE];
    latch_desired(&target.latch, &reading->state, &wanted, diff, sizeof diff);
    const struct driver_change change = {.state_before = &reading->state,
                                         .state_after = &wanted,
                                         .deadline_boottime_ms =
                                             poller_now_ms(&test->poller) + SEND_WITHIN_MS};
    poller_begin_request(&test->poller);
    driver_send(test->poller.options.drivers[KIND_LATCH], &target, &change, on_object_sent, test);
}

void selftest_check_latch(struct selftest *test) {
    if (test->must_send) {
        const struct driver_target target = timer_target(test);
        poller_begin_request(&test->poller);
        driver_read(test->poller.options.drivers[KIND_LATCH], &target, "", on_object_read, test);
        return;
    }
    if (test->plan.timer[0] == '\0' || test->latch_phase == LATCH_IS_RESET) {
        selftest_end_check(test, test->plan.timer[0] == '\0' ? SELFTEST_NOT_RUN : SELFTEST_PASSED,
                           "");
        return;
    }
    enum selftest_finding finding = selftest_ask_servers(test);
    if (finding == SELFTEST_NOT_RUN) {
        selftest_poll_again(test);
    } else if (finding != SELFTEST_PASSED || test->lacks_record) {
        selftest_end_check(test, test->lacks_record ? SELFTEST_NO_TIMER : finding, "");
    } else {
        if (test->latch_phase == LATCH_IS_TIMED) {
            selftest_note_time(test, test->changed_ms, test->answered_ms);
        }
        selftest_cancel_queries(&test->poller);
        test->latch_phase++;
        test->check_began_ms = poller_now_ms(&test->poller);
        test->must_send = true;
        selftest_go_on(test);
    }
}
