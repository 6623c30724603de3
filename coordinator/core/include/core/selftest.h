/* What `noctuactl selftest` is to do in a zone, and what the leader has found there.
 * watch/selftest.h runs the test, and operators/selftest.c puts the results into words. Nothing
 * of it is in the log or the state. */
#ifndef CORE_SELFTEST_H
#define CORE_SELFTEST_H

#include "core/spec.h"

#define SELFTEST_ID_LENGTH 16    /* random hexadecimal digits */
#define SELFTEST_LIMIT_MS 120000 /* for each check */
/* Each text that a test writes is a fence whose group is this mark, and whose service is the test's
 * ID. */
#define SELFTEST_MARK "noctua-selftest"

/* A test has two TXT records: a fence, and a record named ID.FENCE. The fence's name is the same in
 * all tests of a group. The next test so finds the ID of an interrupted one, even in a zone that
 * can't be listed. */
struct selftest_plan {
    char id[SELFTEST_ID_LENGTH + 1];
    char domain[DNS_NAME_SIZE]; /* the name just above the fence's */
    struct spec_zone zone;      /* with the name of the test's fence */
};

/* In the order in which they run. */
enum selftest_check {
    SELFTEST_LEFTOVERS,
    SELFTEST_DOMAIN,
    SELFTEST_NEW_FENCE,
    SELFTEST_NEW_RECORD,
    SELFTEST_CHANGE,
    SELFTEST_SYNC,
    SELFTEST_SERVERS,
    SELFTEST_STALE_FENCE,
    SELFTEST_STALE_RECORD,
    SELFTEST_SECOND_FENCE,
    SELFTEST_CLEANUP,
    SELFTEST_CHECK_COUNT,
};

enum selftest_finding {
    SELFTEST_NOT_RUN,
    SELFTEST_PASSED,
    SELFTEST_SWEPT, /* passed, after deleting the records of an interrupted test */
    /* The next findings say why a check was skipped. */
    SELFTEST_NOT_ASKED,
    SELFTEST_PRIVATE,
    /* The next findings are warnings. */
    SELFTEST_REPLY_LOST,
    SELFTEST_FIRST_WARNING = SELFTEST_REPLY_LOST,
    SELFTEST_SILENT,
    SELFTEST_POSTPONED, /* the cleanup follows when no service moves */
    /* The remaining findings are failures. */
    SELFTEST_LATE,
    SELFTEST_FIRST_FAILURE = SELFTEST_LATE,
    SELFTEST_NO_DOMAIN,
    SELFTEST_NO_ANSWER,
    SELFTEST_DENIED,
    SELFTEST_REFUSED,
    SELFTEST_NOT_APPLIED,
    SELFTEST_PARTLY_APPLIED,
    SELFTEST_STALE_ACCEPTED,
    SELFTEST_FOREIGN,
    SELFTEST_YIELDED,
    SELFTEST_FINDING_COUNT,
};

struct selftest_result {
    enum selftest_finding finding;
    bool is_timed;
    uint64_t took_ms;         /* a request's round trip, or the time since the change's reply */
    char detail[REASON_SIZE]; /* a failure's message, which may quote the provider; or "" */
};

struct selftest_report {
    char id[SELFTEST_ID_LENGTH + 1];
    bool is_over;
    uint32_t asked_servers, current_servers; /* name servers, and those that have the change */
    struct selftest_result results[SELFTEST_CHECK_COUNT];
};

#endif
