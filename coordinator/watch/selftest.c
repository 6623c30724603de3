/* Runs the checks of a selftest in sequence (see watch/selftest.h). As in a move, each change is
 * followed by a read of the zone, and that read decides what the change has done. */
#include "selftest_private.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "driver/target_of.h"
#include "driver/zone_survey.h"

/* Each TXT value that a test writes contains a version number, from 0 to VERSION_COUNT - 1. In
 * place of a version, ABSENT means that the record doesn't exist, and FOREIGN means that it has a
 * value that this test didn't write. */
enum { ABSENT = -1, FOREIGN = -2, VERSION_COUNT = 5 };

struct versions {
    int fence, record;
};

/* For each check that sends a change: the versions that the request expects to find, the versions
 * that it writes, and the versions that the zone must have afterwards. `is_stale` marks a request
 * whose expectation is wrong on purpose, and which the provider must refuse. */
static const struct trial {
    struct versions expects, writes, leaves;
    bool is_sent, is_stale;
} trials[SELFTEST_CHECK_COUNT] = {
    [SELFTEST_NEW_FENCE] = {{ABSENT, ABSENT}, {0, ABSENT}, {0, ABSENT}, true, false},
    [SELFTEST_NEW_RECORD] = {{0, ABSENT}, {0, 0}, {0, 0}, true, false},
    [SELFTEST_CHANGE] = {{0, 0}, {1, 1}, {1, 1}, true, false},
    [SELFTEST_STALE_FENCE] = {{0, 1}, {2, 2}, {1, 1}, true, true},
    [SELFTEST_STALE_RECORD] = {{1, 0}, {3, 3}, {1, 1}, true, true},
    [SELFTEST_SECOND_FENCE] = {{ABSENT, ABSENT}, {4, ABSENT}, {1, 1}, true, true},
};

static struct selftest_result *result_of(struct selftest *test, enum selftest_check check) {
    return &test->reports[0].results[check];
}

static bool is_deleting(const struct selftest *test) {
    return test->check == SELFTEST_LEFTOVERS || test->check == SELFTEST_CLEANUP;
}

/* Writes the test's TXT value with this version to `to`, and returns it. Returns NULL for
 * ABSENT. */
static const char *text_of(const struct selftest *test, int version, char to[DRIVER_FENCE_MAX]) {
    (void)snprintf(to, DRIVER_FENCE_MAX, SELFTEST_MARK "/%s/1.%d/0", test->plan.id, version);
    return version == ABSENT ? NULL : to;
}

/* --- targets --- */

static struct driver_target fence_target(const struct selftest *test) {
    return (struct driver_target){FAMILY_ZONE,
                                  .zone = {.spec = test->plan.zone, .is_background = true}};
}

/* Returns a driver target for creating or deleting the TXT record ID.FENCE, which the self-test
 * with this `id` changes. Drivers can create and delete only fences (the TXT records that guard a
 * zone's changes), so the target presents the record as if it were a fence. */
static struct driver_target record_target(const struct selftest *test, const char *id) {
    struct driver_target target = fence_target(test);
    target.zone.spec.fence_name[0] = '\0';
    (void)TEXT_APPEND(target.zone.spec.fence_name, "%s.%s", id, test->plan.zone.fence_name);
    return target;
}

/* Returns a target with both of the test's TXT records: the fence, which guards each change, and
 * the record that is changed. That is like the target of a real move. */
static struct driver_target move_target(const struct selftest *test) {
    struct driver_target target = fence_target(test);
    struct driver_record_key *record = &target.zone.records[target.zone.record_count++];
    (void)TEXT_APPEND(record->name, "%s.%s", test->plan.id, test->plan.zone.fence_name);
    (void)TEXT_COPY(record->type, "TXT");
    return target;
}

/* Returns a target whose read lists the zone's records at the test's domain. The record type given
 * here doesn't matter. */
static struct driver_target domain_target(const struct selftest *test) {
    struct driver_target target = fence_target(test);
    struct driver_record_key *record = &target.zone.records[target.zone.record_count++];
    (void)TEXT_COPY(record->name, test->plan.domain);
    (void)TEXT_COPY(record->type, "CNAME");
    target.zone.listing = LISTING_AS_READ;
    return target;
}

static struct driver_target doomed_target(const struct selftest *test) {
    return test->is_at_record ? record_target(test, test->doomed) : fence_target(test);
}

/* --- the course of a test --- */

void selftest_go_on(struct selftest *test) {
    bool is_rationed = target_kinds[spec_zone_kind(&test->plan.zone)].is_rationed;
    poller_continue_in(&test->poller, is_rationed ? PACE_MS : 0);
}

static void begin_check(struct selftest *test, enum selftest_check check) {
    assert(check < SELFTEST_CHECK_COUNT);
    test->check = check;
    test->check_began_ms = poller_now_ms(&test->poller);
    test->tries = 0;
    test->has_sent = false;
    test->must_send = trials[check].is_sent;
    test->is_at_record = check == SELFTEST_CLEANUP;
    test->latch_phase = LATCH_IS_SOUGHT;
    (void)TEXT_COPY(test->doomed, check == SELFTEST_CLEANUP ? test->plan.id : "");
    if (check != SELFTEST_SERVERS) {
        selftest_cancel_queries(&test->poller);
    }
    selftest_go_on(test);
}

/* Records the result of the current check, and starts the next check. After a failure, the test
 * skips to the cleanup, or ends at once if it hasn't created any record yet. The exception is name
 * servers that are slow to show the change: they don't affect the remaining checks, so those still
 * run. */
void selftest_end_check(struct selftest *test, enum selftest_finding finding, const char *detail) {
    struct selftest_result *result = result_of(test, test->check);
    bool stops = finding >= SELFTEST_FIRST_FAILURE &&
                 !(test->check == SELFTEST_SERVERS && finding == SELFTEST_LATE);
    result->finding = finding;
    (void)TEXT_COPY(result->detail, detail);
    if (test->check == SELFTEST_CLEANUP || (stops && test->check < SELFTEST_NEW_FENCE)) {
        test->is_running = false;
        test->reports[0].is_over = true;
    } else {
        begin_check(test, stops ? SELFTEST_CLEANUP : test->check + 1);
    }
}

void selftest_retry_or_fail(struct selftest *test, enum selftest_finding finding,
                            const char *detail) {
    if (++test->tries == TRY_MAX) {
        selftest_end_check(test, finding, detail);
    } else {
        poller_continue_in(&test->poller, (uint64_t)RETRY_MS << (test->tries - 1));
    }
}

bool selftest_end_request(struct selftest *test, const struct error *error) {
    if (!poller_end_request(&test->poller)) {
        return false;
    }
    if (test->poller.is_stale) {
        selftest_go_on(test);
        return false;
    }
    if (error != NULL) {
        bool is_denied = error->code == ERROR_DENIED || error->code == ERROR_NO_CREDENTIALS;
        selftest_retry_or_fail(test, is_denied ? SELFTEST_DENIED : SELFTEST_NO_ANSWER,
                               error->message);
    }
    return error == NULL;
}

void selftest_note_time(struct selftest *test, uint64_t from_ms, uint64_t to_ms) {
    result_of(test, test->check)->is_timed = true;
    result_of(test, test->check)->took_ms = to_ms - from_ms;
}

/* Handles a read that shows that the last change has had no effect. Depending on the provider's
 * reply to the change, reads again, sends the change again, or fails the check. */
static void handle_no_effect(struct selftest *test) {
    const struct driver_sent *sent = &test->sent;
    bool is_refused = sent->reply == DRIVER_REPLY_REFUSED && !sent->retry_later;
    test->must_send = sent->reply != DRIVER_REPLY_ACCEPTED;
    if (sent->reply == DRIVER_REPLY_ACCEPTED) {
        selftest_retry_or_fail(test, SELFTEST_NOT_APPLIED, "");
    } else if (sent->retry_later) {
        poller_continue_in(&test->poller, POLL_MAX_MS);
    } else if (is_refused && sent->for_good) {
        selftest_end_check(test, is_deleting(test) ? SELFTEST_FOREIGN : SELFTEST_REFUSED,
                           sent->message.whole);
    } else {
        selftest_retry_or_fail(test, is_refused ? SELFTEST_DENIED : SELFTEST_NO_ANSWER,
                               sent->message.whole);
    }
}

/* --- sending --- */

static void on_sent(void *context, const struct driver_sent *sent) {
    struct selftest *test = context;
    if (!selftest_end_request(test, NULL)) {
        return;
    }
    uint64_t now_ms = poller_now_ms(&test->poller);
    test->sent = *sent;
    test->has_sent = true;
    test->must_send = false;
    selftest_note_time(test, test->sent_ms, now_ms);
    if (test->check == SELFTEST_CHANGE) {
        test->changed_ms = now_ms;
        (void)text_of(test, trials[SELFTEST_CHANGE].leaves.record, test->changed_text);
        (void)TEXT_COPY(test->change_id, sent->change_id);
    }
    selftest_go_on(test);
}

static void send_change(struct selftest *test, const struct driver_target *target,
                        struct driver_change *change) {
    test->sent_ms = poller_now_ms(&test->poller);
    change->comment = SELFTEST_MARK;
    change->deadline_boottime_ms = test->sent_ms + SEND_WITHIN_MS;
    poller_begin_request(&test->poller);
    driver_send(selftest_driver_of(test), target, change, on_sent, test);
}

/* Sends the deletion of one of a self-test's two TXT records. The change doesn't pass on the form
 * in which the record was read (`fence_form`). So the deletion succeeds only if the record is still
 * exactly as a test wrote it, and nobody has edited its TTL or values. */
static void send_deletion(struct selftest *test) {
    const struct driver_target target = doomed_target(test);
    send_change(test, &target, &(struct driver_change){.fence_before = test->doomed_text});
}

static void send_trial(struct selftest *test) {
    const struct trial *trial = &trials[test->check];
    assert(trial->is_sent);
    char before[DRIVER_FENCE_MAX], after[DRIVER_FENCE_MAX], diff[ZONE_DIFF_MAX];
    struct driver_target target = move_target(test);
    struct driver_change change = {.fence_before = text_of(test, trial->expects.fence, before),
                                   .fence_after = text_of(test, trial->writes.fence, after)};
    struct blob wanted;
    if (test->check == SELFTEST_NEW_RECORD) {
        target = record_target(test, test->plan.id);
        change.fence_before = NULL;
    } else if (trial->writes.record != ABSENT) {
        struct zone_value value = {.action = ZONE_VALUES};
        struct error error;
        (void)text_of(test, trial->writes.record, value.text);
        change.state_before = &test->states[trial->expects.record];
        change.state_after = &wanted;
        if (zone_desired_state(&target.zone, change.state_before, &value, 1, &wanted, diff,
                               &error) != ERROR_OK) {
            selftest_end_check(test, SELFTEST_FOREIGN, error.message);
            return;
        }
    }
    send_change(test, &target, &change);
}

/* --- judging what was read --- */

static struct versions versions_in(const struct selftest *test,
                                   const struct driver_reading *reading) {
    const struct driver_target target = move_target(test);
    struct versions seen = {reading->fence_present ? FOREIGN : ABSENT,
                            marked_is_empty(&reading->obstacle) ? FOREIGN : ABSENT};
    for (int version = 0; version < VERSION_COUNT; version++) {
        struct zone_value value = {.action = ZONE_VALUES};
        uint32_t differing = 1;
        (void)text_of(test, version, value.text);
        if (seen.fence == FOREIGN && text_equal(reading->fence, value.text)) {
            seen.fence = version;
        }
        if (seen.record == FOREIGN) {
            (void)zone_differing(&target.zone, &reading->state, &value, 1, &differing, NULL);
            seen.record = differing == 0 ? version : FOREIGN;
        }
    }
    return seen;
}

static bool are_same(struct versions a, struct versions b) {
    return a.fence == b.fence && a.record == b.record;
}

static void judge_trial(struct selftest *test, const struct driver_reading *reading) {
    const struct trial *trial = &trials[test->check];
    const struct versions seen = versions_in(test, reading);
    bool is_right = are_same(seen, trial->leaves);
    bool is_refused = test->sent.reply == DRIVER_REPLY_REFUSED && test->sent.for_good;
    if (trial->is_stale &&
        (test->sent.reply == DRIVER_REPLY_ACCEPTED || are_same(seen, trial->writes))) {
        selftest_end_check(test, SELFTEST_STALE_ACCEPTED, "");
    } else if (is_right && (!trial->is_stale || is_refused)) {
        if (seen.record != ABSENT) {
            assert(seen.record >= 0 && (size_t)seen.record < ARRAY_LENGTH(test->states));
            test->states[seen.record] = reading->state;
        }
        selftest_end_check(test, SELFTEST_PASSED, "");
    } else if (is_right || (!trial->is_stale && are_same(seen, trial->expects))) {
        handle_no_effect(test);
    } else if (seen.fence == FOREIGN || seen.record == FOREIGN) {
        selftest_end_check(test, SELFTEST_FOREIGN, "");
    } else {
        selftest_end_check(test, SELFTEST_PARTLY_APPLIED, test->sent.message.whole);
    }
}

/* Decides the next step of deleting a test's two TXT records, from a read of one of them. The test
 * record is deleted before the fence (the record that guards changes), because the test record's
 * name can only be learned from the fence's value. */
static void judge_deletion(struct selftest *test, const struct driver_reading *reading) {
    struct fence mark;
    bool is_marked = reading->fence_present && fence_parse(reading->fence, SELFTEST_MARK, &mark) &&
                     strlen(mark.service) == SELFTEST_ID_LENGTH &&
                     strspn(mark.service, "0123456789abcdef") == SELFTEST_ID_LENGTH;
    bool is_doomed = is_marked && text_equal(mark.service, test->doomed);
    if (!reading->fence_present && !test->is_at_record) {
        bool has_swept = test->check == SELFTEST_LEFTOVERS && test->doomed[0] != '\0';
        result_of(test, test->check)->is_timed = false;
        selftest_end_check(test, has_swept ? SELFTEST_SWEPT : SELFTEST_PASSED, "");
    } else if (!reading->fence_present) {
        test->is_at_record = test->has_sent = false;
        selftest_go_on(test);
    } else if (is_marked && test->doomed[0] == '\0') {
        (void)TEXT_COPY(test->doomed, mark.service);
        test->is_at_record = true;
        selftest_go_on(test);
    } else if (!is_doomed) {
        selftest_end_check(test, SELFTEST_FOREIGN, "");
    } else if (test->has_sent && text_equal(reading->fence, test->doomed_text)) {
        handle_no_effect(test);
    } else {
        (void)TEXT_COPY(test->doomed_text, reading->fence);
        test->must_send = true;
        selftest_go_on(test);
    }
}

/* Checks that the domain below which the self-test creates its TXT records already exists. A DNS
 * name exists as soon as there is any record below it, and wildcards don't apply to names that
 * exist (RFC 4592). So if only a wildcard answered for the domain, creating the test's records
 * would stop the domain from resolving for its users. */
static void judge_domain(struct selftest *test, const struct driver_reading *reading) {
    bool exists = zone_listing_has_domain(reading->zone.listing, test->plan.domain);
    selftest_end_check(test, exists ? SELFTEST_PASSED : SELFTEST_NO_DOMAIN, "");
}

static void judge_sync(struct selftest *test, const struct driver_reading *reading) {
    if (reading->sync == TARGET_INSYNC) {
        selftest_note_time(test, test->changed_ms, poller_now_ms(&test->poller));
        selftest_end_check(test, SELFTEST_PASSED, "");
    } else if (reading->sync == TARGET_NO_SUCH_CHANGE) {
        selftest_retry_or_fail(test, SELFTEST_NOT_APPLIED, "");
    } else if (reading->sync == TARGET_NOT_ASKED) {
        selftest_end_check(test, SELFTEST_REPLY_LOST, "");
    } else {
        selftest_poll_again(test);
    }
}

static void on_read(void *context, const struct error *error,
                    const struct driver_reading *reading) {
    struct selftest *test = context;
    if (!selftest_end_request(test, error)) {
        return;
    }
    if (is_deleting(test)) {
        judge_deletion(test, reading);
    } else if (test->check == SELFTEST_DOMAIN) {
        judge_domain(test, reading);
    } else if (test->check == SELFTEST_SYNC) {
        judge_sync(test, reading);
    } else {
        judge_trial(test, reading);
    }
}

/* --- the poller --- */

static void read_zone(struct selftest *test) {
    const struct driver_target target = is_deleting(test)                ? doomed_target(test)
                                        : test->check == SELFTEST_DOMAIN ? domain_target(test)
                                                                         : move_target(test);
    if (test->check == SELFTEST_SYNC) {
        /* Start querying the name servers now, because they may have the change before the provider
         * reports it as in sync. */
        (void)selftest_ask_servers(test);
    }
    poller_begin_request(&test->poller);
    driver_read(selftest_driver_of(test), &target,
                test->check == SELFTEST_SYNC ? test->change_id : "", on_read, test);
}

/* Takes the test's next action. While any service is moving, the test sends nothing: it abandons
 * its remaining checks, marks its report as finished, and postpones the cleanup until the move has
 * ended. */
static void poll_test(struct poller *poller) {
    struct selftest *test = (struct selftest *)poller;
    if (!test->is_running) {
        return;
    }
    bool yields = any_service_moves(poller_state(poller));
    if (yields && test->check == SELFTEST_CLEANUP) {
        result_of(test, SELFTEST_CLEANUP)->finding = SELFTEST_POSTPONED;
        test->reports[0].is_over = true;
        test->check_began_ms = poller_now_ms(poller);
        poller_continue_in(poller, RETRY_MS);
    } else if (yields) {
        selftest_end_check(test, SELFTEST_YIELDED, "");
    } else if (poller_now_ms(poller) - test->check_began_ms >= SELFTEST_LIMIT_MS) {
        selftest_end_check(test, SELFTEST_LATE, test->has_sent ? test->sent.message.whole : "");
    } else if (test->check == SELFTEST_SERVERS) {
        selftest_check_servers(test);
    } else if (test->check == SELFTEST_LATCH) {
        selftest_check_latch(test);
    } else if (!test->must_send) {
        read_zone(test);
    } else if (is_deleting(test)) {
        send_deletion(test);
    } else {
        send_trial(test);
    }
}

static void forget_tests(struct poller *poller) {
    struct selftest *test = (struct selftest *)poller;
    selftest_cancel_queries(poller);
    memset(test->reports, 0, sizeof test->reports);
    test->is_running = false;
}

struct selftest *selftest_create(const struct poller_options *options) {
    static const struct poller_ops ops = {
        .poll = poll_test, .reset = forget_tests, .close = selftest_cancel_queries};
    return poller_create(sizeof(struct selftest), &ops, options);
}

/* Clears any earlier failure to fetch the list of the zone's name servers. That failure may be out
 * of date, so the test should wait for the result of a new attempt. */
static void learn_servers_anew(struct selftest *test) {
    const struct driver_target target = fence_target(test);
    struct zone_servers *servers = zone_servers_learn(selftest_driver_of(test), &target.zone);
    if (servers != NULL) {
        servers->trouble = MARKED_EMPTY;
    }
}

const struct selftest_report *selftest_begin(struct selftest *test,
                                             const struct selftest_plan *plan) {
    if (test->is_running) {
        return NULL;
    }
    memmove(&test->reports[1], &test->reports[0], (REPORT_MAX - 1) * sizeof test->reports[0]);
    test->reports[0] = (struct selftest_report){.is_over = false};
    (void)TEXT_COPY(test->reports[0].id, plan->id);
    test->plan = *plan;
    test->is_running = true;
    learn_servers_anew(test);
    begin_check(test, SELFTEST_LEFTOVERS);
    return &test->reports[0];
}

const struct selftest_report *selftest_find(const struct selftest *test, const char *id) {
    for (uint32_t i = 0; i < REPORT_MAX; i++) {
        if (text_equal(test->reports[i].id, id)) {
            return &test->reports[i];
        }
    }
    return NULL;
}
