/* Decides from a window of recent probes whether a check fails too often without being down (see
 * probe/share.h). A long run of failures is an "outage", and other failures are "scattered". */
#include "probe/share.h"

#include <string.h>

#include "base/number.h"

#define HOUR_MS 3600000
#define OUTAGE_FAILURES (ERRORS_FAILURES_MIN - 1) /* the longest run counts as so many failures */

void probe_share_init(struct probe_share *share, uint32_t percent, uint32_t window_ms,
                      uint32_t interval_ms) {
    *share = (struct probe_share){.moves = percent != 0};
    if (!share->moves) {
        percent = SHARE_PAGE_PERCENT;
        window_ms = SHARE_PAGE_WINDOW_MS;
    }
    uint32_t window = larger(window_ms / larger(interval_ms, 1), ERRORS_PROBES_MIN);
    share->window = window < SHARE_PROBES_MAX ? window : SHARE_PROBES_MAX;
    share->limit = larger((share->window * percent + 99) / 100, ERRORS_FAILURES_MIN);
}

static bool has_failed(const struct probe_share *share, uint32_t place) {
    return (share->failed[place / 8] >> place % 8 & 1) != 0;
}

/* Returns how many failures in a row are an outage. Random failures almost always reach the limit
 * as scattered failures before they form a run of this length. */
static uint32_t outage_length(const struct probe_share *share) {
    return larger((share->limit + 1) / 2, OUTAGE_FAILURES);
}

struct runs {
    uint32_t longest, second;
};

static struct runs find_longest_runs(const struct probe_share *share) {
    struct runs runs = {0, 0};
    uint32_t run = 0;
    for (uint32_t i = 0; share->failures > 0 && i <= share->window; i++) {
        if (i < share->window && has_failed(share, (share->next + i) % share->window)) {
            run++;
            continue;
        }
        runs.second = larger(runs.second, run < runs.longest ? run : runs.longest);
        runs.longest = larger(runs.longest, run);
        run = 0;
    }
    return runs;
}

/* Counts the outages. The first failures of a second outage looked scattered and may have raised
 * `errors`, so `errors` is reset when that outage is recognized. But if the check had errors before
 * that outage, the outage counts as a third one: the region keeps failing. */
static void count_outages(struct probe_share *share, struct runs runs) {
    if (share->fail_run == 1) {
        share->had_errors = share->errors != ERRORS_FEW;
    }
    if (runs.longest < outage_length(share)) {
        share->outages = 0;
    } else if (share->fail_run == outage_length(share) && ++share->outages == 2) {
        if (share->had_errors) {
            share->outages++;
        } else {
            share->errors = ERRORS_FEW;
        }
    }
}

/* Counts the failures without the outages. Otherwise one outage of 25 s would be 20 % of two
 * minutes, and would look like errors long after its end. Two outages count as one. From the third
 * outage on, the region is taken to keep failing, and every failure counts, until an outage
 * lasts for half of the window. */
static uint32_t count_scattered(const struct probe_share *share, struct runs runs) {
    if (share->outages > 2 && runs.longest * 2 < share->window) {
        return share->failures;
    }
    return share->failures - (larger(runs.longest, OUTAGE_FAILURES) - OUTAGE_FAILURES) -
           (share->outages == 2 ? runs.second : 0);
}

static void forget_failures(struct probe_share *share) {
    share->failures = share->outages = 0;
    share->errors = ERRORS_FEW;
    share->is_at_limit = false;
    memset(share->failed, 0, sizeof share->failed);
}

void probe_share_forget(struct probe_share *share) {
    share->count = share->next = share->fail_run = share->ok_run = share->last_gap = 0;
    forget_failures(share);
}

/* Sets `errors`. Errors end only at half of the limit, so that they don't come and go by chance
 * while the share is near the limit. They also end when no probe has failed for half of the window,
 * however many failed before, unless the region has paused for nearly as long between failures. */
static void judge_error_share(struct probe_share *share) {
    if (share->errors != ERRORS_FEW && share->ok_run * 2 >= share->window &&
        share->ok_run > 2 * share->last_gap) {
        forget_failures(share);
    }
    struct runs runs = find_longest_runs(share);
    count_outages(share, runs);
    uint32_t scattered = count_scattered(share, runs);
    share->is_at_limit = scattered >= share->limit;
    if (share->is_at_limit) {
        share->errors = share->moves ? ERRORS_TOO_MANY : ERRORS_MANY;
    } else if (share->failures * 2 < share->limit) {
        share->errors = ERRORS_FEW;
    } else if (share->errors == ERRORS_TOO_MANY && scattered * 2 < share->limit) {
        share->errors = ERRORS_MANY;
    }
}

static void note_worst(struct probe_share *share, uint64_t hour) {
    for (uint64_t h = hour; h > share->hour && hour - h < SHARE_HOURS; h--) {
        share->worst_percent[h % SHARE_HOURS] = 0;
    }
    share->hour = hour;
    /* Divide by the whole window, so that a first probe that fails is not 100 %. */
    uint8_t *worst = &share->worst_percent[hour % SHARE_HOURS];
    *worst = (uint8_t)larger(*worst, share->failures * 100 / share->window);
}

void probe_share_feed(struct probe_share *share, bool failed, uint64_t now_ms) {
    uint32_t place = share->next;
    if (has_failed(share, place) != failed) {
        share->failed[place / 8] ^= (uint8_t)(1u << place % 8);
        share->failures = failed ? share->failures + 1 : share->failures - 1;
    }
    share->next = (place + 1) % share->window;
    share->count += share->count < share->window;
    share->last_gap = failed && share->ok_run > 0 ? share->ok_run : share->last_gap;
    share->fail_run = failed ? share->fail_run + 1 : 0;
    share->ok_run = failed ? 0 : share->ok_run + 1;
    judge_error_share(share);
    note_worst(share, now_ms / HOUR_MS);
}

uint32_t probe_share_percent(const struct probe_share *share) {
    return share->count == 0 ? 0 : share->failures * 100 / share->count;
}

uint32_t probe_share_day_percent(const struct probe_share *share) {
    uint32_t worst = probe_share_percent(share);
    for (uint32_t h = 0; h < SHARE_HOURS; h++) {
        worst = larger(worst, share->worst_percent[h]);
    }
    return worst;
}
