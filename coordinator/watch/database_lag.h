/* Works out the roles and lags of one watched database from this node's readings. The functions are
 * pure. See "Watched databases" in docs/internals/protocol.md.
 *
 * The *source* is the region whose database has the service's latest writes. All times are those of
 * this node's stopwatch. */
#ifndef WATCH_DATABASE_LAG_H
#define WATCH_DATABASE_LAG_H

#include "database_answer.h"

#define DATABASE_MARK_MAX 32

/* A reading in which the source answered as primary. */
struct database_mark {
    uint64_t began_ms, ended_ms; /* 0 if the mark is unused */
    uint64_t live_ms;            /* when it began, by the history's `live_ms` */
    uint64_t position;
    uint32_t followers;
};

struct database_region {
    struct database_answer answer; /* the last one */
    uint64_t lag_ms;
    uint64_t lag_began_ms, lag_live_ms; /* when the lag was read, and that by `live_ms` */
    uint64_t lag_delay_ms;              /* how old the program said that it was then */
    uint64_t reached_ms; /* when the newest mark began that this region has reached, or 0 */
    /* The region's last position as a standby, and since when that is known; 0 if it never was. */
    uint64_t standby_position, standby_since_ms;
    bool has_lag;      /* `lag_ms` and the three members after it are valid */
    bool has_diverged; /* it stands at a position that the source hadn't reached */
};

struct database_history {
    uint32_t active, source;
    uint64_t source_ms; /* since when `source` has been the source */
    uint64_t now_ms;
    /* A clock for the ages of lags. It stands still while the source's region is voted down and
     * its database doesn't answer as primary, because no new reading can come during `confirm`. */
    uint64_t live_ms;
    struct database_mark marks[DATABASE_MARK_MAX]; /* the newest first */
    struct database_region regions[REGION_MAX];
};

void database_history_init(struct database_history *history, uint32_t active, uint64_t now_ms);
/* Follows a new spec, in which the region r has the index `indexes[r]`, or NONE_INDEX if it can't
 * serve any more. The active region and the source must still have an index. */
void database_history_reindex(struct database_history *history, const uint32_t indexes[REGION_MAX]);
/* Call this often, and before each of the following two functions. */
void database_history_advance(struct database_history *history, uint32_t active,
                              bool is_source_down, uint64_t now_ms);
/* `is_settled` is false while a move may have promoted a region that isn't active. */
void database_history_add(struct database_history *history, const struct spec_database *spec,
                          uint32_t region, const struct database_answer *answer, bool is_settled);
struct database_reading database_history_read(const struct database_history *history,
                                              uint32_t region);

#endif
