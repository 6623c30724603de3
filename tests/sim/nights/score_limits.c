/* A limit explains a fault only if the limit would have forced that fault on a faultless Noctua.
 * How users got into the situation is judged by itself, as a trip or a pause. */
#include "judge/name_servers.h"
#include "outside/database.h"
#include "score_private.h"

static const struct region_sample *final_region(const struct score *score, uint32_t region) {
    return &score->samples[score->count - 1].regions[region];
}

/* Whether one move has sent users away by the armed latch, and an automatic one has sent them back.
 * That leaves no trip if Route 53's checkers were slower, but Noctua can't know how many checkers
 * have followed. If the first move was a person's, home must have answered since the second. */
static bool has_recalled_latch(const struct score *score) {
    uint32_t automatic = 0, ordered = 0;
    for (uint32_t t = 1; t < score->count; t++) {
        const struct sample *sample = &score->samples[t];
        bool has_changed = sample[-1].is_by_latch && sample->evicts != sample[-1].evicts;
        automatic += has_changed && !sample->is_ordered;
        ordered += has_changed && sample->is_ordered && sample->evicts;
        if (automatic > 0 && ordered > 0 && !sample->evicts &&
            sample->regions[NIGHT_HOME].answers) {
            return true;
        }
    }
    return automatic > 1;
}

/* A night is shorter than `cooldown`, so it has one automatic move. A second one is free if the
 * region hasn't answered since users were sent there. */
static bool is_cooling(const struct score *score, uint32_t zone) {
    struct trip trip = {0};
    uint32_t moves = 0;
    while (score_next_trip(score, zone, &trip)) {
        moves += !trip.is_ordered;
    }
    for (uint32_t t = trip.sent; moves == 1 && t < score->count; t++) {
        if (score->samples[t].regions[trip.to].answers) {
            return true;
        }
    }
    return moves > 1 || (moves == 0 && has_recalled_latch(score));
}

/* A cut-over shows as a pause, or else as a part that is in another region for a while. A
 * redirection gives one up, too. */
static uint32_t count_fruitless(const struct score *score, uint32_t zone) {
    uint32_t count = 0;
    bool has_left = false;
    for (uint32_t t = 1; t < score->count; t++) {
        const struct sample *sample = &score->samples[t];
        uint32_t users = sample->users[zone];
        const struct region_sample *here = &sample->regions[users];
        bool elects = sample->is_upset && here->lack == LACKS_DATABASE;
        bool is_taken =
            sample->destination < WORLD_SERVING_MAX && (sample->holders & ~(1u << users)) != 0;
        bool is_away = (here->is_deprived && !elects) || sample->active != users || is_taken;
        bool stays = users == sample[-1].users[zone];
        bool is_redirected =
            sample->destination != sample[-1].destination && sample->destination != users &&
            sample->destination < WORLD_SERVING_MAX && sample[-1].destination != users;
        count += has_left && stays && (!is_away || is_redirected);
        has_left = is_away && stays;
    }
    return count;
}

/* Route 53's API has failed while a change was on its way, and fails still. Noctua can't read where
 * the users are, and can't bring the zones together. An API that is back for a moment between two
 * of Noctua's requests changes nothing. */
static bool is_in_the_dark(const struct score *score, uint32_t time) {
    uint32_t down = score->samples[time].is_api_down ? time : 0;
    for (uint32_t t = down; t > 0 && t + SAMPLES(2) >= down; t--) {
        const struct sample *sample = &score->samples[t];
        if (sample->is_api_down &&
            (sample->has_late_change || sample->is_split || sample->is_unconfirmed)) {
            return true;
        }
        down = sample->is_api_down ? t : down;
    }
    return false;
}

/* Noctua was in the dark when it began what happens at `time`. Name servers that answer would have
 * shown where the users are. */
static bool was_blind(const struct score *score, uint32_t time) {
    bool was_dark = false;
    for (uint32_t t = score_before(time, score->cut_over + SLOW_NOTICE); t <= time; t++) {
        was_dark |= is_in_the_dark(score, t);
    }
    return was_dark && name_servers_of(score->sim) != NAME_SERVERS_ANSWER;
}

/* What keeps the region from passing its checks for `confirm`. */
static enum score_limit find_limit_of_checks(const struct score *score, uint32_t region) {
    const struct night_region *there = &score->sim->night.regions[region];
    if (there->is_stopped) {
        return LIMIT_HIDDEN;
    }
    if (there->has_wrong_check) {
        return LIMIT_WRONG_CHECK;
    }
    bool is_unsteady =
        there->health == HEALTH_FLAPS && SAMPLES(there->up_s) < score->confirm + score->notice;
    return is_unsteady ? LIMIT_UNSTEADY : LIMIT_NONE;
}

/* Users are in the region, and it could serve them better. */
static enum score_limit find_limit_here(const struct score *score, uint32_t users) {
    const struct region_sample *here = final_region(score, users);
    if (here->is_deprived && here->has_failed_run) {
        return LIMIT_FAILED_RUN;
    }
    /* The checks see no recovery, and the move waits for DNS. */
    for (uint32_t t = score->count - STEADY_END; t < score->count; t++) {
        if (score->samples[t].regions[users].is_hidden && score->samples[t].is_api_down) {
            return LIMIT_HIDDEN;
        }
    }
    /* The latch has sent users home from a dead region, and home is no destination. */
    const struct sample *last = &score->samples[score->count - 1];
    bool is_sent_home = last->is_by_latch && last->is_api_down && last->active != users;
    if (is_sent_home && find_limit_of_checks(score, users) != LIMIT_NONE) {
        return find_limit_of_checks(score, users);
    }
    if (here->is_deprived && is_in_the_dark(score, score->count - 1)) {
        return LIMIT_LATE_REQUEST;
    }
    return here->is_deprived && !here->can_have_primary ? LIMIT_MONGO : LIMIT_NONE;
}

/* What keeps Noctua from leaving the users' region at all. */
static enum score_limit find_limit_of_leaving(const struct score *score, uint32_t zone) {
    uint32_t users = score->samples[score->count - 1].users[zone];
    const struct region_sample *here = final_region(score, users);
    uint32_t health = score_final_health(score, users);
    const struct sim_night *night = &score->sim->night;
    bool looks_down = health == 0 || here->copies == 0 || night->regions[users].is_stopped ||
                      (here->is_deprived && night->has_deep_check);
    if ((looks_down || health < 100) &&
        (is_cooling(score, 0) || is_cooling(score, score->sim->zone_count - 1))) {
        return LIMIT_COOLDOWN;
    }
    if (!looks_down && here->is_deprived && !here->can_have_primary) {
        return LIMIT_MONGO; /* the open move can be neither finished nor undone */
    }
    if (looks_down || (health < 100 && score->sim->errors_percent != 0)) {
        return LIMIT_NONE;
    }
    if (here->is_deprived) {
        return find_limit_here(score, users);
    }
    return here->copies < 100 ? LIMIT_FEW_COPIES : LIMIT_NONE;
}

/* A switchover's runbook has failed, and the users' region is dead except for its nodes. The
 * runbook itself may have stopped the watched database there, so only a person may order a
 * failover. */
static bool has_died_in_switchover(const struct score *score, uint32_t users, uint32_t to) {
    const struct sample *last = &score->samples[score->count - 1];
    const struct night_region *regions = score->sim->night.regions;
    return last->switchover_asks && last->destination == to && regions[to].has_failed_run &&
           regions[users].health == HEALTH_DEAD && database_is_watched(score->sim);
}

/* What keeps Noctua from going to the region. Some limits hold only while the users' region
 * answers. */
static enum score_limit find_limit_of_going(const struct score *score, uint32_t zone, uint32_t to) {
    const struct night_region *there = &score->sim->night.regions[to];
    uint32_t users = score->samples[score->count - 1].users[zone];
    uint32_t health = score_final_health(score, users);
    if (find_limit_of_checks(score, to) != LIMIT_NONE) {
        return find_limit_of_checks(score, to);
    }
    if (has_died_in_switchover(score, users, to)) {
        return LIMIT_FAILED_RUN;
    }
    if (health == 0 || final_region(score, users)->copies == 0) {
        bool is_fully_ready = !there->has_failed_run && !there->has_quota &&
                              score_final_health(score, to) == 100 &&
                              count_fruitless(score, zone) < 2;
        return final_region(score, users)->has_front_page && !is_fully_ready ? LIMIT_FRONT_PAGE
                                                                             : LIMIT_NONE;
    }
    if (there->has_failed_run) {
        return LIMIT_FAILED_RUN;
    }
    if (health < 100 && 3 * (100 - score_final_health(score, to)) > 100 - health) {
        return LIMIT_SLIGHTLY_BETTER;
    }
    return count_fruitless(score, zone) >= 2 ? LIMIT_FRUITLESS : LIMIT_NONE;
}

enum score_limit score_limit_at_end(const struct score *score, uint32_t zone, uint32_t region) {
    if (region == score->samples[score->count - 1].users[zone]) {
        return find_limit_here(score, region);
    }
    enum score_limit limit = find_limit_of_leaving(score, zone);
    if (limit != LIMIT_NONE) {
        return limit;
    }
    return score_is_open(score, zone, region) ? find_limit_of_going(score, zone, region)
                                              : LIMIT_WAY_CLOSED;
}

/* A run for the region has failed, and the region has lacked a part at every moment since. */
static bool is_spoilt_by_run(const struct score *score, uint32_t region, uint32_t time) {
    bool is_spoilt = score->samples[time].regions[region].has_failed_run;
    for (uint32_t t = time; t > 0 && score->samples[t].regions[region].has_failed_run; t--) {
        is_spoilt = is_spoilt && score->samples[t].regions[region].is_deprived;
    }
    return is_spoilt;
}

enum score_limit score_limit_of_trip(const struct score *score, const struct trip *trip) {
    const struct region_sample *left = &score->samples[trip->sent].regions[trip->from];
    /* A late change may have sent users to a region that the service had left already. */
    bool fetches_strays = trip->late_arrival != 0 && left->is_deprived;
    for (uint32_t t = trip->late_arrival; fetches_strays && t < trip->sent; t++) {
        fetches_strays = score->samples[t].regions[trip->from].is_deprived;
    }
    if (trip->is_late || fetches_strays || was_blind(score, trip->sent)) {
        return LIMIT_LATE_REQUEST;
    }
    if (left->is_deprived && !left->can_have_primary) {
        return LIMIT_MONGO;
    }
    if (is_spoilt_by_run(score, trip->from, trip->sent)) {
        return LIMIT_FAILED_RUN;
    }
    /* The move can't be undone, and nobody knows which store the failed run has left writable.
     * Holding the users would strand them whenever the run had already moved the store. */
    if (!left->can_have_primary && score->samples[trip->arrived].regions[trip->to].has_failed_run) {
        return LIMIT_FAILED_RUN;
    }
    /* No check could see the new region's errors while its application waited for the database. */
    for (uint32_t t = score_before(trip->sent, SAMPLES(NIGHT_ERRORS_WINDOW_S)); t < trip->arrived;
         t++) {
        const struct region_sample *new = &score->samples[t].regions[trip->to];
        if (new->is_changing && new->health > 0 && new->health < 100) {
            return LIMIT_HIDDEN;
        }
    }
    /* The checks needed to see the recovery for `confirm`. The check `mongo` can't pass while the
     * deaths of members leave the set without a primary. */
    uint32_t without_primary = 0;
    for (uint32_t t = score_before(trip->sent, score->notice + score->confirm); t < trip->arrived;
         t++) {
        const struct region_sample *old = &score->samples[t].regions[trip->from];
        without_primary += score->samples[t].is_upset && old->lack == LACKS_DATABASE;
        if (old->is_hidden || without_primary >= score->notice) {
            return LIMIT_HIDDEN;
        }
    }
    return LIMIT_NONE;
}

enum score_limit score_limit_of_needless_pause(const struct score *score,
                                               const struct pause *pause) {
    return was_blind(score, pause->begin) ? LIMIT_LATE_REQUEST : LIMIT_NONE;
}

enum score_limit score_limit_of_pause(const struct score *score, const struct pause *pause,
                                      uint32_t time, uint32_t excess) {
    bool has_run_failed = score->samples[score_before(pause->begin, score->cut_over)].failed_runs !=
                          score->samples[time].failed_runs;
    uint32_t hidden = 0;
    uint32_t without_primary = 0;
    uint32_t dark = 0;
    for (uint32_t t = pause->begin; t <= time; t++) {
        const struct region_sample *regions = score->samples[t].regions;
        hidden += regions[pause->region].is_hidden;
        without_primary += !regions[pause->region].can_have_primary;
        dark += is_in_the_dark(score, t);
    }
    if (hidden >= excess) {
        return LIMIT_HIDDEN;
    }
    if (dark >= excess) {
        return LIMIT_LATE_REQUEST;
    }
    if (without_primary >= excess) {
        return LIMIT_MONGO;
    }
    /* A run may take its whole time-out, and a switchover waits as long again for a person. */
    bool is_waited_for = excess <= 2 * SAMPLES(night_runbook_timeout_s(score->sim));
    bool has_failed_here = score->samples[time].regions[pause->region].has_failed_run;
    return (has_run_failed && is_waited_for) || has_failed_here ? LIMIT_FAILED_RUN : LIMIT_NONE;
}
