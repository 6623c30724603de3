/* Parses the answers of a database's program, and measures lags with them (database_lag.h). */
#include "database_lag.h"

#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

/* --- the program's output --- */

/* Returns false unless the value is absent, or a whole number from 0 to `highest`. */
static bool read_number(const json_t *value, uint64_t highest, uint64_t *ret) {
    *ret = value == NULL ? UINT64_MAX : (uint64_t)json_integer_value(value);
    return value == NULL || (json_is_integer(value) && *ret <= highest);
}

/* Returns NULL, or what is wrong with the object. */
static const char *read_object(const struct spec *spec, json_t *object,
                               struct database_answer *ret) {
    const char *role = "", *obstacle = "";
    json_t *position = NULL, *lag = NULL, *followers = NULL;
    if (json_unpack(object, "{s:s, s?s, s?o, s?o, s?o !}", "role", &role, "obstacle", &obstacle,
                    "position", &position, "lag_ms", &lag, "followers", &followers) != 0) {
        return "it needs `role`, and may have `position`, `lag_ms`, `followers` and `obstacle`";
    }
    ret->role = DATABASE_PRIMARY;
    while (database_answers(ret->role) && !text_equal(role, database_role_text(ret->role))) {
        ret->role--;
    }
    if (!database_answers(ret->role)) {
        return "`role` must be primary, standby or changing";
    }
    if (!read_number(position, INT64_MAX, &ret->position) ||
        !read_number(lag, TIME_MAX_MS, &ret->lag_ms)) {
        return "`position` and `lag_ms` must be whole numbers";
    }
    if (followers != NULL && !json_is_array(followers)) {
        return "`followers` must be a list of regions";
    }
    for (size_t i = 0; i < json_array_size(followers); i++) {
        const char *name = json_string_value(json_array_get(followers, i));
        uint32_t region = name == NULL ? NONE_INDEX : spec_find_region(spec, name);
        ret->followers |= region == NONE_INDEX ? 0 : UINT32_C(1) << region;
    }
    (void)snprintf(ret->obstacle, sizeof ret->obstacle, "%s", obstacle); /* cut if it is long */
    return NULL;
}

enum error_code database_parse_answer(const struct spec *spec, const char *text,
                                      struct database_answer *ret, struct error *error) {
    struct database_answer answer = {.began_ms = ret->began_ms, .began_index = ret->began_index};
    json_t *object = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
    const char *wrong =
        json_is_object(object) ? read_object(spec, object, &answer) : "it isn't one JSON object";
    json_decref(object);
    if (wrong != NULL) {
        return error_set(error, ERROR_PROTOCOL, "the program's output is wrong: %s", wrong);
    }
    *ret = answer;
    return ERROR_OK;
}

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
        measure_lag(history, region);
    } else if (answer->role == DATABASE_STANDBY && answer->lag_ms != UINT64_MAX &&
               source->role == DATABASE_PRIMARY && (source->followers >> region & 1) != 0) {
        /* A standby that has lost its primary may well believe that it lacks nothing. */
        set_lag(&history->regions[region], answer->lag_ms, answer->began_ms, live_ms);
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
        (void)TEXT_COPY(reading.obstacle, known->answer.obstacle);
        (void)text_make_line(text_clean(reading.obstacle));
    }
    if (reading.has_lag) {
        reading.lag_ms = known->lag_ms;
        reading.lag_age_ms = history->live_ms - known->lag_live_ms;
        reading.lag_since_ms = history->now_ms - known->lag_began_ms;
    }
    return reading;
}
