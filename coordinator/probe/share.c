#include "probe/share.h"

#include <string.h>

#define HOUR_MS 3600000
#define OUTAGE_FAILURES (ERRORS_FAILURES_MIN - 1) /* what the longest run counts for */

static uint32_t larger(uint32_t a, uint32_t b) {
    return a > b ? a : b;
}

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

void probe_share_forget(struct probe_share *share) {
    share->count = share->failures = share->next = 0;
    share->errors = ERRORS_FEW;
    share->is_at_limit = false;
    memset(share->failed, 0, sizeof share->failed);
}

static bool has_failed(const struct probe_share *share, uint32_t place) {
    return (share->failed[place / 8] >> place % 8 & 1) != 0;
}

/* The failures, but for most of the longest run: one outage of 25 s would be 20 % of two minutes,
 * and would look like errors long after it has ended. */
static uint32_t count_scattered(const struct probe_share *share) {
    uint32_t run = 0;
    uint32_t longest = OUTAGE_FAILURES;
    for (uint32_t i = 0; share->failures > longest && i < share->window; i++) {
        run = has_failed(share, (share->next + i) % share->window) ? run + 1 : 0;
        longest = larger(longest, run);
    }
    return share->failures - (longest - OUTAGE_FAILURES);
}

/* Errors end at half of the limit, or a share near the limit would come and go by chance. */
static void judge(struct probe_share *share) {
    uint32_t scattered = count_scattered(share);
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
    /* Of the whole window: a first probe that fails is not 100 %. */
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
    judge(share);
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
