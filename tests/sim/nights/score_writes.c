/* Which acknowledged writes of a watched database users have left behind, and whether Noctua could
 * have kept those writes, or at least has said that they may be lost. */
#include "explain/databases.h"
#include "score_private.h"

#define ROUNDING SAMPLES(2)
/* The database is read, and the rule acts on that reading. */
#define READING SAMPLES(8)

/* Returns for how long, from `begin` to before `end`, the trip's old region has taken writes that
 * its new region lacks when users arrive there. */
static uint32_t count_lost(const struct score *score, const struct trip *trip, uint32_t begin,
                           uint32_t end) {
    uint64_t has_us = score->samples[trip->arrived].regions[trip->to].has_writes_us[trip->from];
    uint32_t count = 0;
    for (uint32_t t = begin + 1; t < end; t++) {
        uint64_t newest_us = score->samples[t].regions[trip->from].has_writes_us[trip->from];
        uint64_t before_us = score->samples[t - 1].regions[trip->from].has_writes_us[trip->from];
        count += newest_us > before_us && newest_us > has_us;
    }
    return count;
}

/* Returns the loss that `history` shows for all moves together, or UINT32_MAX if it is unknown. */
static uint32_t read_reported_loss(struct sim *sim) {
    const struct state *state = world_newest_state(sim);
    uint64_t sum_ms = 0;
    for (uint64_t i = 0; i < state->move_count && i < MOVE_MAX; i++) {
        uint64_t ms = 0;
        if (databases_may_have_lost(&state->moves[i], &ms) && ms == UINT64_MAX) {
            return UINT32_MAX;
        }
        sum_ms += ms;
    }
    return (uint32_t)(sum_ms * SIM_MS / SCORE_SAMPLE_US);
}

/* Returns the last sample before the trip in which its old region was down, or 0. */
static uint32_t find_return(const struct score *score, const struct trip *trip) {
    uint32_t t = trip->sent;
    while (t > 0 && score->samples[t].regions[trip->from].health > 0) {
        t--;
    }
    return t;
}

/* A change of records that was sent before the region's return has moved some users after it. Both
 * regions then have new writes, and those of one region are lost whatever Noctua does. */
static bool has_late_change(const struct score *score, uint32_t begin, uint32_t end) {
    for (uint32_t t = begin; t <= end; t++) {
        if (score->samples[t].has_late_change) {
            return true;
        }
    }
    return false;
}

void score_judge_writes(struct score *score) {
    struct trip trip = {0};
    bool is_in_history = !execution_is_open(&world_newest_state(score->sim)->services[0].execution);
    uint32_t reported = read_reported_loss(score->sim);
    while (database_is_watched(score->sim) && score_next_trip(score, 0, &trip)) {
        uint32_t lost = count_lost(score, &trip, 0, trip.arrived);
        if (is_in_history && lost > ROUNDING && lost - ROUNDING > reported) {
            score_add_verdict(score,
                              (struct verdict){FAULT_HIDDEN_LOSS, LIMIT_NONE, trip.arrived, 0, ""},
                              "%s lacks %u s of the writes of %s, and the history says up to %u s",
                              world_regions[trip.to], lost / SAMPLES(1), world_regions[trip.from],
                              reported / SAMPLES(1));
        }
        uint32_t returned = find_return(score, &trip);
        uint32_t since = returned == 0 ? 0 : count_lost(score, &trip, returned, trip.sent);
        if (!trip.is_ordered && since > score->notice + READING) {
            bool is_late = trip.is_late || has_late_change(score, returned, trip.sent);
            enum score_limit limit = is_late ? LIMIT_LATE_REQUEST : LIMIT_NONE;
            score_add_verdict(
                score, (struct verdict){FAULT_NEEDLESS_LOSS, limit, returned, trip.arrived, ""},
                "%s has returned, and users are sent to %s, which lacks %u s of the writes since",
                world_regions[trip.from], world_regions[trip.to], since / SAMPLES(1));
        }
    }
}
