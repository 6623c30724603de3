/* Records the tests of whether this node can reach one outside system, such as a DNS zone or a
 * receiver of alarms (core/reach.h). The record says when the next test is due, and what the node's
 * report says about the system. watch/reach_watch.c and notify/receiver_reach.c run the tests.
 *
 * Times are CLOCK_BOOTTIME. The functions do no I/O except for logging. */
#ifndef POLLER_REACH_RECORD_H
#define POLLER_REACH_RECORD_H

#include <stdint.h>

#include "core/policy.h"

#define REACH_SILENT_MS 8000 /* a test without an answer for so long counts as failed */
/* The delay before the next test after a failure. It doubles with each failure, up to the usual
 * interval. */
#define REACH_RETRY_MS 1000

struct reach_record {
    uint64_t id;
    enum reach_kind kind;
    uint64_t services;
    uint32_t region;
    char name[REACH_NAME_SIZE];

    uint64_t due_ms;   /* when the next test is due; 0 if it is due at once */
    uint64_t began_ms; /* when the last test began */
    bool is_busy;      /* the last test has not ended */
    uint32_t failures; /* consecutive failed tests */
    uint64_t failing_since_ms, failed_ms;
    /* Whether the node's report to the leader lists this system as unreachable. That happens only
     * after two failed tests, or after REACH_SILENT_MS of failing, so that one lost packet causes
     * no warning. */
    bool is_reported;
    char cause[REASON_SIZE];
};

#define REACH_ID_START UINT64_C(0xcbf29ce484222325)
/* Hashes one more text into an id, and returns the new id. Begin with REACH_ID_START, and add all
 * texts that distinguish the outside system from others. */
uint64_t reach_id_add(uint64_t id, const char *text);

static inline bool reach_test_is_due(const struct reach_record *route, uint64_t now_ms) {
    return !route->is_busy && now_ms >= route->due_ms;
}

void reach_begin_test(struct reach_record *route, uint64_t now_ms);
/* Records the result of a test. `cause` says why the test failed, or is NULL if it passed. every_ms
 * is the interval between tests that pass. */
void reach_end_test(struct reach_record *route, const char *cause, uint64_t now_ms,
                    uint64_t every_ms);
/* Records that an ordinary request, rather than a test, has reached the system. */
void reach_note_working(struct reach_record *route, uint64_t now_ms, uint64_t every_ms);
/* Counts a test that hangs as failed, before the test's own timeout. Call this function every
 * second. */
void reach_note_silence(struct reach_record *route, uint64_t now_ms);

/* Adds an entry to the node's report if the outside system can't be reached. A report has room for
 * REACH_OF_KIND_MAX entries about each kind of system (route->kind). If those are used up, the
 * failure is merged into the last entry of that kind. */
void reach_report_failure(const struct reach_record *route, uint64_t now_ms, struct report *report);
/* Adds an entry which says that the system was reached at worked_ms, if the report has room. */
void reach_report_success(const struct reach_record *route, uint64_t worked_ms, uint64_t now_ms,
                          struct report *report);

#endif
