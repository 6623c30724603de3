/* Measures lags with the answers of a database's program (database_lag.h). */
#include "database_lag.h"

#include <assert.h>
#include <string.h>

#include "base/text.h"

/* --- the source --- */

static void void_lags(struct database_history *history) {
    memset(history->marks, 0, sizeof history->marks);
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        history->regions[r] = (struct database_region){.answer = history->regions[r].answer};
    }
}

static void set_source(struct database_history *history, uint32_t region) {
    if (region != history->source) {
        history->source = region;
        history->source_ms = history->now_ms;
        void_lags(history);
    }
}

void database_history_init(struct database_history *history, uint32_t active, uint64_t now_ms) {
    *history = (struct database_history){.active = active, .source = active, .now_ms = now_ms};
}

static uint32_t reindex_regions(uint32_t regions, const uint32_t indexes[REGION_MAX]) {
    uint32_t found = 0;
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        found |= indexes[r] == NONE_INDEX ? 0 : (regions >> r & 1) << indexes[r];
    }
    return found;
}

void database_history_reindex(struct database_history *history,
                              const uint32_t indexes[REGION_MAX]) {
    struct database_region regions[REGION_MAX] = {};
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        struct database_region *old = &history->regions[r];
        if (indexes[r] != NONE_INDEX) {
            old->answer.followers = reindex_regions(old->answer.followers, indexes);
            regions[indexes[r]] = *old;
        }
    }
    memcpy(history->regions, regions, sizeof regions);
    for (uint32_t i = 0; i < DATABASE_MARK_MAX; i++) {
        history->marks[i].followers = reindex_regions(history->marks[i].followers, indexes);
    }
    history->active = indexes[history->active];
    history->source = indexes[history->source];
    assert(history->active < REGION_MAX && history->source < REGION_MAX);
}

void database_history_advance(struct database_history *history, uint32_t active,
                              bool is_source_down, uint64_t now_ms) {
    assert(active < REGION_MAX && now_ms >= history->now_ms);
    bool is_gone =
        is_source_down && history->regions[history->source].answer.role != DATABASE_PRIMARY;
    history->live_ms += is_gone ? 0 : now_ms - history->now_ms;
    history->now_ms = now_ms;
    if (active != history->active) {
        history->active = active;
        set_source(history, active);
    }
}

/* A reading from before the last change of the source must not change the source again. */
static bool has_role(const struct database_history *history, uint32_t region,
                     enum database_role role) {
    const struct database_answer *answer = &history->regions[region].answer;
    return answer->role == role && answer->began_ms >= history->source_ms;
}

/* A second primary doesn't have the latest writes merely because it is a primary. It becomes the
 * source only if Noctua has made its region active, or if the source has stepped down and one of
 * the two is known to have followed the other. */
static void follow_primary(struct database_history *history, bool is_settled) {
    if (is_settled && has_role(history, history->active, DATABASE_PRIMARY)) {
        set_source(history, history->active);
    }
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        const struct database_region *other = &history->regions[r];
        if (has_role(history, history->source, DATABASE_STANDBY) &&
            has_role(history, r, DATABASE_PRIMARY) &&
            (other->has_lag || (other->answer.followers >> history->source & 1) != 0)) {
            set_source(history, r);
        }
    }
}

/* Keeps a reading of the source. The marks are thinned out, so that they cover twice `max_lag`. */
static void add_mark(struct database_history *history, const struct spec_database *spec,
                     const struct database_answer *answer, uint64_t live_ms) {
    struct database_mark *marks = history->marks;
    if (answer->position < marks[0].position) {
        void_lags(history); /* the database counts anew, so old positions mean nothing */
    }
    if (marks[1].ended_ms == 0 ||
        marks[0].began_ms - marks[1].began_ms >= spec->max_lag_ms / (DATABASE_MARK_MAX / 2)) {
        memmove(&marks[1], &marks[0], (DATABASE_MARK_MAX - 1) * sizeof marks[0]);
    }
    marks[0] = (struct database_mark){answer->began_ms, history->now_ms, live_ms, answer->position,
                                      answer->followers};
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        /* Two primaries diverge. */
        history->regions[r].has_lag &= history->regions[r].answer.role != DATABASE_PRIMARY;
    }
}

/* --- lags --- */

static void set_lag(struct database_region *region, uint64_t lag_ms, uint64_t began_ms,
                    uint64_t live_ms) {
    region->has_lag = true;
    region->lag_ms = lag_ms;
    region->lag_began_ms = began_ms;
    region->lag_live_ms = live_ms;
    region->lag_delay_ms = 0;
}

/* A standby's lag runs from the newest mark that lists it and whose position it has reached, to the
 * newest mark of all. A mark that was made while the standby was being read doesn't count against
 * the standby, or every standby of a busy primary would seem to lag by one interval. */
static void measure_lag(struct database_history *history, uint32_t r) {
    struct database_region *region = &history->regions[r];
    const struct database_mark *newest = NULL;
    for (uint32_t i = DATABASE_MARK_MAX; i-- > 0;) {
        const struct database_mark *mark = &history->marks[i];
        if (mark->ended_ms == 0) {
            continue;
        }
        if (newest == NULL && region->reached_ms >= mark->began_ms) {
            region->reached_ms = 0; /* the marks must show it again, as a standby may be rebuilt */
        }
        bool has_reached =
            (mark->followers >> r & 1) != 0 && mark->position <= region->answer.position;
        region->reached_ms = has_reached ? mark->began_ms : region->reached_ms;
        newest = has_reached || mark->ended_ms <= region->answer.began_ms ? mark : newest;
    }
    region->has_lag = false;
    if (newest != NULL && region->reached_ms != 0) {
        set_lag(region, newest->began_ms - region->reached_ms, newest->began_ms, newest->live_ms);
    }
}

/* A standby that streams may still be unable to replay, because it has writes of its own. Its
 * position then stands still, and may be higher than the source's. A true follower is never ahead
 * of a later reading of the source. Returns whether the standby's position can be trusted. */
static bool shares_history(struct database_history *history, uint32_t r) {
    struct database_region *region = &history->regions[r];
    const struct database_mark *mark = &history->marks[0];
    bool is_first = region->standby_since_ms == 0;
    bool is_ahead = mark->ended_ms != 0 && region->answer.position > mark->position;
    if (is_first || region->answer.position != region->standby_position) {
        region->standby_position = region->answer.position;
        region->standby_since_ms = history->now_ms;
        region->has_diverged = false;
        return !(is_first && is_ahead); /* the next reading shows whether it moves */
    }
    region->has_diverged |= is_ahead && mark->began_ms > region->standby_since_ms;
    return !region->has_diverged;
}

void database_history_add(struct database_history *history, const struct spec_database *spec,
                          uint32_t region, const struct database_answer *answer, bool is_settled) {
    assert(region < REGION_MAX && answer->began_ms <= history->now_ms);
    uint64_t live_ms = history->live_ms - (history->now_ms - answer->began_ms);
    history->regions[region].answer = *answer;
    follow_primary(history, is_settled);
    const struct database_answer *source = &history->regions[history->source].answer;
    if (region == history->source && database_answers(answer->role)) {
        if (answer->role == DATABASE_PRIMARY) {
            add_mark(history, spec, answer, live_ms);
        }
        set_lag(&history->regions[region], 0, answer->began_ms, live_ms);
    } else if (answer->role == DATABASE_STANDBY && answer->position != UINT64_MAX) {
        if (shares_history(history, region)) {
            measure_lag(history, region);
        } else {
            history->regions[region].has_lag = false;
            history->regions[region].reached_ms = 0;
        }
    } else if (answer->role == DATABASE_STANDBY && answer->lag_ms != UINT64_MAX &&
               source->role == DATABASE_PRIMARY && (source->followers >> region & 1) != 0) {
        /* A standby that has lost its primary may well believe that it lacks nothing. */
        set_lag(&history->regions[region], answer->lag_ms, answer->began_ms, live_ms);
        history->regions[region].lag_delay_ms = answer->lag_age_ms;
    }
}

struct database_reading database_history_read(const struct database_history *history,
                                              uint32_t region) {
    const struct database_region *known = &history->regions[region];
    struct database_reading reading = {.role = known->answer.role, .has_lag = known->has_lag};
    if (reading.role != DATABASE_UNREAD) {
        reading.began_index = known->answer.began_index;
        reading.age_ms = history->now_ms - known->answer.began_ms;
        reading.followers = known->answer.followers;
        reading.is_one_way = known->answer.is_one_way;
        for (uint32_t r = 0; r < REGION_MAX; r++) {
            reading.followers &= ~((uint32_t)history->regions[r].has_diverged << r);
        }
        reading.needs_primary = known->answer.needs_primary;
        reading.blocks_only_switchovers =
            known->answer.obstacle[0] == '\0' && known->answer.switchover_obstacle[0] != '\0';
        (void)TEXT_COPY(reading.obstacle, reading.blocks_only_switchovers
                                              ? known->answer.switchover_obstacle
                                              : known->answer.obstacle);
        (void)text_make_line(text_clean(reading.obstacle));
    }
    if (reading.has_lag) {
        reading.lag_ms = known->lag_ms;
        reading.lag_age_ms = history->live_ms - known->lag_live_ms + known->lag_delay_ms;
        reading.lag_since_ms = history->now_ms - known->lag_began_ms + known->lag_delay_ms;
    }
    return reading;
}
