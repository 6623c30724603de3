/* The state of a running selftest. selftest.c leads through the checks and makes the changes in the
 * zone. selftest_answers.c times the name servers' answers. */
#ifndef WATCH_SELFTEST_PRIVATE_H
#define WATCH_SELFTEST_PRIVATE_H

#include "driver/zone.h"
#include "watch/selftest.h"

enum {
    REPORT_MAX = 4,
    /* A check of the self-test fails after this many failed requests. A name server is given up
     * after this many unanswered queries in a row. */
    TRY_MAX = 4,
    RETRY_MS = 250,
    /* The pause between two requests to a rate-limited API. The driver's rate limiter allows one
     * more request after each such pause, so a test never uses up the burst of requests that a move
     * may need. */
    PACE_MS = 125,
    POLL_MAX_MS = 1000,
    SEND_WITHIN_MS = 15000,
};

struct asked_server {
    struct selftest *test;
    struct zone_text_query *query; /* NULL unless a query is under way */
    uint32_t silences;             /* consecutive queries that got no answer */
    bool is_current;               /* it has answered with the awaited text */
};

struct selftest {
    struct poller poller;
    /* reports[0] belongs to the current or latest test. Older reports are kept for clients that
     * haven't fetched them yet. */
    struct selftest_report reports[REPORT_MAX];
    struct selftest_plan plan;
    bool is_running;

    enum selftest_check check;
    uint64_t check_began_ms;
    uint32_t tries;
    bool must_send, has_sent;
    struct driver_sent sent;
    uint64_t sent_ms;

    /* The progress of deleting a test's two TXT records: the fence, which guards changes, and the
     * test record, named ID.FENCE. `doomed` is the ID of that test, or "" until it has been read
     * from the fence. `is_at_record` is true while the test record is being deleted, and false for
     * the fence. `doomed_text` is the current value of the record to delete. */
    char doomed[NAME_SIZE];
    bool is_at_record;
    char doomed_text[DRIVER_FENCE_MAX];

    /* The self-test's TXT record as the driver read it after its creation ([0]) and after its first
     * change ([1]). Later changes state one of these as the value that they expect to find. */
    struct blob states[2];
    char change_id[DRIVER_CHANGE_ID_MAX];

    /* When the awaited change was accepted, and when a name server last showed it. */
    uint64_t changed_ms, answered_ms;
    char changed_text[DRIVER_FENCE_MAX]; /* the test record's value after SELFTEST_CHANGE */
    struct asked_server servers[ZONE_SERVER_MAX];
    uint32_t asked_count, current_count;
    bool lacks_record; /* a name server has answered that the record doesn't exist */

    /* The check SELFTEST_LATCH looks for the timer's records. It then writes the timer's object
     * three times: so that the answers stay, so that they change, which is timed, and back. */
    enum { LATCH_IS_SOUGHT, LATCH_RESTS, LATCH_IS_TIMED, LATCH_IS_RESET } latch_phase;
};

static inline struct driver *selftest_driver_of(const struct selftest *test) {
    return test->poller.options.drivers[spec_zone_kind(&test->plan.zone)];
}

/* --- selftest.c --- */

void selftest_go_on(struct selftest *test);
void selftest_end_check(struct selftest *test, enum selftest_finding finding, const char *detail);
void selftest_retry_or_fail(struct selftest *test, enum selftest_finding finding,
                            const char *detail);
/* Ends the request under way. `error` says why a read has failed, or is NULL. Returns false if
 * there is no answer to judge, because the poller is closing, the answer is out of date, or the
 * read has failed. The test's next action, if it has one, is then already scheduled. */
bool selftest_end_request(struct selftest *test, const struct error *error);
void selftest_note_time(struct selftest *test, uint64_t from_ms, uint64_t to_ms);

/* --- selftest_answers.c --- */

/* Cancels all queries, and forgets the answers. */
void selftest_cancel_queries(struct poller *poller);
/* Queries each name server that hasn't returned the awaited text yet. Returns SELFTEST_NOT_RUN
 * until all have returned it or are given up. */
enum selftest_finding selftest_ask_servers(struct selftest *test);
void selftest_poll_again(struct selftest *test);
/* Each takes the next action of its check, SELFTEST_SERVERS or SELFTEST_LATCH. */
void selftest_check_servers(struct selftest *test);
void selftest_check_latch(struct selftest *test);

#endif
