/* Keeps the results of testing whether this node can reach one outside system, and writes them into
 * the node's report (see poller/reach_record.h). */
#include "poller/reach_record.h"

#include <assert.h>
#include <stdio.h>

#include "base/log.h"
#include "base/text.h"

/* The delay before a retry doubles at most this many times. By then it exceeds the longest
 * `inspect.every` that the configuration allows. */
#define DOUBLINGS_MAX 12

/* The hash is FNV-1a. It includes the text's final NUL, so that adding "ab" and "c" gives another
 * ID than adding "a" and "bc". */
uint64_t reach_id_add(uint64_t id, const char *text) {
    do {
        id = (id ^ (unsigned char)*text) * UINT64_C(0x100000001b3);
    } while (*text++ != '\0');
    return id == REACH_ID_OTHERS ? 1 : id;
}

void reach_begin_test(struct reach_record *route, uint64_t now_ms) {
    route->is_busy = true;
    route->began_ms = now_ms;
}

static void note_failure(struct reach_record *route, const char *cause, uint64_t now_ms) {
    if (route->failing_since_ms == 0) {
        route->failing_since_ms = route->began_ms;
    }
    route->failed_ms = now_ms;
    (void)snprintf(route->cause, sizeof route->cause, "%s", cause);
    (void)text_make_line(text_clean(route->cause));
    bool lasts = route->failures >= 2 || now_ms - route->failing_since_ms >= REACH_SILENT_MS;
    if (lasts && !route->is_reported) {
        route->is_reported = true;
        LOG_EVENT(ROUTE_FAILS, LOG_TEXT("route", route->name), LOG_TEXT("why", route->cause));
    }
}

void reach_note_working(struct reach_record *route, uint64_t now_ms, uint64_t every_ms) {
    if (route->is_reported) {
        LOG_EVENT(ROUTE_WORKS, LOG_TEXT("route", route->name));
    }
    route->is_reported = false;
    route->failures = 0;
    route->failing_since_ms = 0;
    /* A test that began before this success may still hang. Restart its clock, so that
     * reach_note_silence doesn't count it as failed right after the success. */
    route->began_ms = now_ms;
    route->due_ms = now_ms + every_ms;
}

void reach_end_test(struct reach_record *route, const char *cause, uint64_t now_ms,
                    uint64_t every_ms) {
    route->is_busy = false;
    if (cause == NULL) {
        reach_note_working(route, now_ms, every_ms);
        return;
    }
    uint64_t retry_ms = (uint64_t)REACH_RETRY_MS << route->failures;
    route->failures += route->failures < DOUBLINGS_MAX;
    route->due_ms = route->began_ms + (retry_ms < every_ms ? retry_ms : every_ms);
    note_failure(route, cause, now_ms);
}

void reach_note_silence(struct reach_record *route, uint64_t now_ms) {
    char cause[32];
    if (route->is_busy && now_ms - route->began_ms >= REACH_SILENT_MS) {
        (void)snprintf(cause, sizeof cause, "no answer within %ds", REACH_SILENT_MS / 1000);
        note_failure(route, cause, now_ms);
    }
}

/* Appends an entry about `route` to the report, and returns the entry. Returns NULL if the report
 * already has REACH_OF_KIND_MAX entries of the kind route->kind. *ret_last is then the last of
 * those entries. */
static struct reach_entry *add_entry(const struct reach_record *route, struct report *report,
                                     struct reach_entry **ret_last) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < report->route_count; i++) {
        if (report->routes[i].kind == route->kind) {
            *ret_last = &report->routes[i];
            count++;
        }
    }
    if (count == REACH_OF_KIND_MAX) {
        return NULL;
    }
    assert(report->route_count < ARRAY_LENGTH(report->routes));
    struct reach_entry *entry = &report->routes[report->route_count++];
    *entry = (struct reach_entry){
        .id = route->id, .kind = route->kind, .services = route->services, .region = route->region};
    (void)TEXT_COPY(entry->name, route->name);
    return entry;
}

void reach_report_failure(const struct reach_record *route, uint64_t now_ms,
                          struct report *report) {
    struct reach_entry *last = NULL;
    struct reach_entry *entry = route->is_reported ? add_entry(route, report, &last) : NULL;
    if (entry != NULL) {
        entry->since_ms = now_ms - route->failing_since_ms;
        entry->last_ms = now_ms - route->failed_ms;
        (void)TEXT_COPY(entry->cause, route->cause);
    } else if (last != NULL) {
        last->id = REACH_ID_OTHERS;
        last->services |= route->services;
        last->region = last->region == route->region ? last->region : NONE_INDEX;
        (void)snprintf(last->name, sizeof last->name, "%.100s and others", route->name);
        (void)TEXT_COPY(last->cause, route->cause);
    }
}

void reach_report_success(const struct reach_record *route, uint64_t worked_ms, uint64_t now_ms,
                          struct report *report) {
    struct reach_entry *last = NULL;
    struct reach_entry *entry = add_entry(route, report, &last);
    if (entry != NULL) {
        entry->works = true;
        entry->since_ms = now_ms - worked_ms;
    }
}
