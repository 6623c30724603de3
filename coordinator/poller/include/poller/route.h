/* What a node remembers of the tests of one route (core/reach.h): when the next test is due, and
 * what the node's report says of the route. Times are CLOCK_BOOTTIME. No I/O but the log. */
#ifndef POLLER_ROUTE_H
#define POLLER_ROUTE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/policy.h"

#define ROUTE_SILENT_MS 8000 /* a test without an answer for so long counts as failed */
#define ROUTE_RETRY_MS 1000  /* after a failure; doubled each time, up to the usual interval */

struct route {
    uint64_t id;
    enum route_kind kind;
    uint64_t services;
    uint32_t region;
    char name[ROUTE_NAME_SIZE];

    uint64_t due_ms;   /* of the next test; 0: at once */
    uint64_t began_ms; /* of the last test */
    bool is_busy;      /* that test has not ended */
    uint32_t failures; /* in a row */
    uint64_t failing_since_ms, failed_ms;
    bool is_reported; /* as failing: after two failures, so that one lost packet warns nobody */
    char cause[REASON_SIZE];
};

#define ROUTE_ID_START UINT64_C(0xcbf29ce484222325)
/* Continues an id with one more of the texts that tell the route from others. */
uint64_t route_id_add(uint64_t id, const char *text);

static inline bool route_is_due(const struct route *route, uint64_t now_ms) {
    return !route->is_busy && now_ms >= route->due_ms;
}

void route_begin_test(struct route *route, uint64_t now_ms);
/* cause NULL: the route works. every_ms: the interval between two tests of a route that works. */
void route_end_test(struct route *route, const char *cause, uint64_t now_ms, uint64_t every_ms);
/* Another request than a test has shown that the route works. */
void route_note_working(struct route *route, uint64_t now_ms, uint64_t every_ms);
/* Call each second: a test that hangs fails before its own time-out. */
void route_note_silence(struct route *route, uint64_t now_ms);

/* Adds the route to the report if it fails. The last place of a kind takes all further ones. */
void route_report_failure(const struct route *route, uint64_t now_ms, struct report *report);
/* Adds that the route worked at that time, if the report has room. */
void route_report_success(const struct route *route, uint64_t worked_ms, uint64_t now_ms,
                          struct report *report);

#endif
