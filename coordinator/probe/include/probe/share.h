/* One check's share of failures, in fixed memory (docs/internals/protocol.md, "Regions that fail in
 * part"). Pure: no clock, no I/O. The window is a number of probes, so it doesn't move while the
 * node can't probe. */
#ifndef PROBE_SHARE_H
#define PROBE_SHARE_H

#include <stdint.h>

#include "core/state.h"

/* The limit of a check without `errors`. */
#define SHARE_PAGE_PERCENT 20
#define SHARE_PAGE_WINDOW_MS 120000

#define SHARE_PROBES_MAX 3072 /* the longest window at the spec's shortest interval */
#define SHARE_HOURS 25        /* 24 whole ones, and the one that has begun */

struct probe_share {
    uint32_t window; /* in probes */
    uint32_t limit;  /* in failures */
    bool moves;      /* the check has `errors`, so reaching the limit may move the service */
    enum opinion_errors errors;
    bool had_errors; /* the check had errors before its last run of failures */
    bool is_at_limit;
    uint32_t count, failures;  /* in the window */
    uint32_t fail_run, ok_run; /* the last results, in a row */
    uint32_t last_gap;         /* successes in a row before the last run of failures */
    uint32_t outages;          /* counted since the window last had no outage */
    /* Index in `failed` of the next result, which replaces the oldest. */
    uint32_t next;
    uint8_t failed[SHARE_PROBES_MAX / 8]; /* a ring of bits */
    uint64_t hour;                        /* of the last result */
    uint8_t worst_percent[SHARE_HOURS];   /* a ring, by hour */
};

/* percent 0: the check has no `errors`. interval_ms 0: the longest window. */
void probe_share_init(struct probe_share *share, uint32_t percent, uint32_t window_ms,
                      uint32_t interval_ms);
void probe_share_feed(struct probe_share *share, bool failed, uint64_t now_ms);
/* Empties the window. The worst share of each past hour is kept. */
void probe_share_forget(struct probe_share *share);

uint32_t probe_share_percent(const struct probe_share *share);
/* Returns the highest share of the 24 hours before the last result. */
uint32_t probe_share_day_percent(const struct probe_share *share);

#endif
