/* What went wrong for the users of each zone. Two holders of a lease are judge/lease.c's matter. */
#include <stdarg.h>
#include <stdio.h>

#include "score_private.h"

#define WORSE_BY 10u  /* percentage points */
#define CLEARLY_BY 20 /* likewise */
#define FRUITLESS_MAX 2
#define PAGE_WITHIN SAMPLES(65)
#define TWO_STORES_MAX SAMPLES(45)

/* One of each fault and limit is enough. */
void score_add_verdict(struct score *score, struct verdict verdict, const char *format, ...) {
    for (uint32_t i = 0; i < score->verdict_count; i++) {
        if (score->verdicts[i].fault == verdict.fault &&
            score->verdicts[i].limit == verdict.limit) {
            return;
        }
    }
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(verdict.text, sizeof verdict.text, format, arguments);
    va_end(arguments);
    if (score->verdict_count < SCORE_VERDICT_MAX) {
        score->verdicts[score->verdict_count++] = verdict;
    }
}

static uint32_t seconds(uint32_t samples) {
    return samples / SAMPLES(1);
}

/* --- 1: how the night ends --- */

uint32_t score_final_health(const struct score *score, uint32_t region) {
    uint32_t sum = 0;
    for (uint32_t t = score->count - STEADY_END; t < score->count; t++) {
        sum += score->samples[t].regions[region].health;
    }
    return sum / STEADY_END;
}

static uint32_t final_served(const struct score *score, uint32_t zone) {
    uint32_t sum = 0;
    for (uint32_t t = score->count - STEADY_END; t < score->count; t++) {
        sum += score->samples[t].regions[score->samples[t].users[zone]].served;
    }
    return sum / STEADY_END;
}

/* With all parts, and all the copies that it can get. */
static uint32_t final_offer(const struct score *score, uint32_t region) {
    uint32_t copies = score->samples[score->count - 1].regions[region].copies;
    return score_final_health(score, region) *
           (score->sim->night.regions[region].has_quota ? copies : 100) / 100;
}

bool score_is_open(const struct score *score, uint32_t zone, uint32_t region) {
    const struct sample *last = &score->samples[score->count - 1];
    const struct region_sample *there = &last->regions[region];
    uint32_t users = last->users[zone];
    if (region == users) {
        return there->can_have_store;
    }
    /* The verdict on the users' region needs the nodes of both other regions. */
    for (uint32_t r = 0; r < WORLD_SERVING_MAX; r++) {
        if (r != users && score->sim->night.regions[r].health == HEALTH_LOST) {
            return false;
        }
    }
    return there->is_reachable && there->can_have_primary && there->can_have_store &&
           !there->is_in_maintenance && !last->regions[users].is_in_maintenance;
}

static void judge_end_of_night(struct score *score, uint32_t zone) {
    uint32_t last = score->count - 1;
    uint32_t first = score->count - STEADY_END;
    uint32_t users = score->samples[last].users[zone];
    uint32_t served = final_served(score, zone);
    uint32_t baseline = score_final_health(score, NIGHT_HOME);
    if (served + WORSE_BY < baseline) {
        enum score_limit limit = score_limit_at_end(score, zone, NIGHT_HOME);
        score_add_verdict(score, (struct verdict){FAULT_WORSE, limit, first, last, ""},
                          "users end in %s with %u %%, and would have %u %% without Noctua",
                          world_regions[users], served, baseline);
    }
    /* Without `errors`, the spec says to stay in a region that fails in part. */
    bool must_stay = score->sim->errors_percent == 0 && served > 0 &&
                     served + WORSE_BY >= score_final_health(score, users);
    for (uint32_t r = 0; r < world_serving_count(score->sim) && !must_stay; r++) {
        if (final_offer(score, r) > served + CLEARLY_BY && score_is_open(score, zone, r)) {
            enum score_limit limit = score_limit_at_end(score, zone, r);
            score_add_verdict(score, (struct verdict){FAULT_STRANDED, limit, first, last, ""},
                              "users end in %s with %u %%, and %s could serve %u %%",
                              world_regions[users], served, world_regions[r],
                              final_offer(score, r));
        }
    }
}

/* --- 2: where users are sent --- */

bool score_next_trip(const struct score *score, uint32_t zone, struct trip *trip) {
    for (uint32_t t = trip->arrived + 1; t < score->count; t++) {
        const struct sample *sample = &score->samples[t];
        if (sample->users[zone] != sample[-1].users[zone]) {
            *trip = (struct trip){.sent = score_before(t, sample->is_by_latch ? LATCH_DELAY : 1),
                                  .arrived = t,
                                  .from = sample[-1].users[zone],
                                  .to = sample->users[zone],
                                  .is_ordered = sample->is_ordered,
                                  .is_late = sample->has_late_change,
                                  .late_arrival = trip->is_late ? trip->arrived : 0};
            return true;
        }
    }
    return false;
}

/* What the region would serve now with all parts. A quick look tells only up from down. */
static uint32_t offer_of(const struct region_sample *region, bool is_quick_look) {
    uint32_t health = is_quick_look && region->health > 0 ? 100 : region->health;
    return region->can_have_store ? health * region->copies / 100 : 0;
}

static bool was_worse(const struct score *score, const struct trip *trip, bool is_quick_look) {
    uint32_t detection = score->notice + (is_quick_look ? 0 : SAMPLES(NIGHT_ERRORS_WINDOW_S));
    uint32_t best_new = 0;
    uint32_t worst_old = 100;
    for (uint32_t t = score_before(trip->sent, detection + score->confirm); t <= trip->arrived;
         t++) {
        /* Noctua learns of copies at once, and of health only later. */
        struct region_sample there = score->samples[t].regions[trip->to];
        there.copies = score->samples[trip->arrived].regions[trip->to].copies > there.copies
                           ? score->samples[trip->arrived].regions[trip->to].copies
                           : there.copies;
        uint32_t new = offer_of(&there, is_quick_look);
        uint32_t old = offer_of(&score->samples[t].regions[trip->from], false);
        best_new = new > best_new ? new : best_new;
        worst_old = old < worst_old ? old : worst_old;
    }
    return best_new + WORSE_BY < worst_old;
}

static void judge_trips(struct score *score, uint32_t zone) {
    struct trip trip = {0};
    uint32_t count = 0;
    while (score_next_trip(score, zone, &trip)) {
        /* Once one zone has moved, the service can't serve all users unless the other follows. */
        bool follows =
            score->samples[trip.arrived - 1].is_split && !score->samples[trip.arrived].is_split;
        if (!follows && (was_worse(score, &trip, true) || was_worse(score, &trip, false))) {
            const struct region_sample *regions = score->samples[trip.arrived].regions;
            score_add_verdict(score,
                              (struct verdict){FAULT_BAD_TRIP, score_limit_of_trip(score, &trip),
                                               trip.arrived, trip.arrived + PAGE_WITHIN, ""},
                              "users are sent from %s, which could serve %u %%, to %s with %u %%",
                              world_regions[trip.from], offer_of(&regions[trip.from], false),
                              world_regions[trip.to], offer_of(&regions[trip.to], false));
        }
        count += !trip.is_ordered && !trip.is_late;
        if (count > 2 * score->sim->max_moves) { /* each move may be followed by a free one */
            score_add_verdict(score,
                              (struct verdict){FAULT_RESTLESS, LIMIT_NONE, trip.arrived, 0, ""},
                              "Noctua has moved the users %u times", count);
        }
    }
}

/* --- 3: pauses --- */

bool score_next_pause(const struct score *score, uint32_t zone, struct pause *pause) {
    const struct sample *samples = score->samples;
    uint32_t t = pause->end;
    while (t < score->count && !samples[t].regions[samples[t].users[zone]].is_deprived) {
        t++;
    }
    if (t == score->count) {
        return false;
    }
    *pause = (struct pause){.begin = t, .region = samples[t].users[zone]};
    while (t < score->count && samples[t].users[zone] == pause->region &&
           samples[t].regions[pause->region].is_deprived) {
        t++;
    }
    pause->end = t;
    /* After a promotion, users are served where they are until they follow. */
    uint32_t later = t + score->cut_over + (samples[pause->begin].is_by_latch ? LATCH_DELAY : 0);
    while (t < later && t < score->count && samples[t].users[zone] == pause->region) {
        /* A move that has switched, and waits for the API, hasn't been given up. */
        later += samples[t].active != pause->region && samples[t].is_api_down;
        t++;
    }
    pause->is_fruitless = t == later;
    pause->judged = t;
    return true;
}

/* Noctua began the cut-over by what it knew of the time from here on. */
static uint32_t find_lead(const struct score *score, const struct pause *pause,
                          uint32_t detection) {
    return score_before(pause->begin, score->cut_over + score->confirm + detection);
}

/* The region was serving its users, and had answered for long enough that Noctua knew. A pause that
 * begins in an election may be that election's. */
static bool interrupts_service(const struct score *score, uint32_t zone,
                               const struct pause *pause) {
    for (uint32_t t = find_lead(score, pause, score->notice); t < pause->begin; t++) {
        const struct sample *sample = &score->samples[t];
        if (sample->users[zone] != pause->region || sample->regions[pause->region].health == 0) {
            return false;
        }
    }
    return !score->samples[pause->begin].is_upset;
}

/* Whether Noctua may have believed, when the pause began, that the region could take the users.
 * Nobody knows that a runbook is broken until it has run. */
static bool looked_ready(const struct score *score, const struct pause *pause, uint32_t r) {
    bool was_up = false;
    bool had_copies = false;
    bool was_open = false;
    for (uint32_t t = find_lead(score, pause, SLOW_NOTICE); t <= pause->begin; t++) {
        const struct region_sample *there = &score->samples[t].regions[r];
        const struct region_sample *here = &score->samples[t].regions[pause->region];
        bool is_recent = t >= find_lead(score, pause, score->notice);
        was_up |= is_recent && there->health > 0;
        had_copies |= is_recent && there->copies + WORSE_BY >= offer_of(here, false);
        was_open |= there->is_reachable && there->can_have_primary;
    }
    return was_up && had_copies && was_open;
}

static bool had_destination(const struct score *score, const struct pause *pause) {
    for (uint32_t r = 0; r < world_serving_count(score->sim); r++) {
        if (r != pause->region && looked_ready(score, pause, r)) {
            return true;
        }
    }
    return false;
}

/* Whether anything happened that may rightly have made Noctua give the move up. After a promotion,
 * the move goes on beyond the pause. */
static bool had_surprise(const struct score *score, const struct pause *pause) {
    for (uint32_t t = find_lead(score, pause, SLOW_NOTICE) + 1; t < pause->judged; t++) {
        const struct sample *sample = &score->samples[t];
        bool is_reason =
            t < pause->begin && sample->changes == 1u << pause->region &&
            sample->regions[pause->region].health < sample[-1].regions[pause->region].health;
        if (sample->changes != 0 && !is_reason) {
            return true;
        }
    }
    return score->samples[find_lead(score, pause, 0)].failed_runs !=
           score->samples[pause->judged - 1].failed_runs;
}

/* A move and its return take so long, up to `time`. */
static uint32_t find_allowance(const struct score *score, const struct pause *pause,
                               uint32_t time) {
    bool has_api_failed = false;
    for (uint32_t t = score_before(pause->begin, SLOW_NOTICE); t <= time; t++) {
        has_api_failed |= score->samples[t].is_api_down;
    }
    return 2 * (score->cut_over + score->notice + score->confirm) +
           (has_api_failed ? SLOW_NOTICE : 0) +
           (score->samples[time].is_by_latch ? LATCH_DELAY : 0);
}

/* Each event gives Noctua the whole time anew. A pause that never ends is a matter for rule 1. */
static void judge_length(struct score *score, const struct pause *pause) {
    uint32_t length = 0;
    uint32_t longest = 0;
    uint32_t last = 0;
    for (uint32_t t = pause->begin; t < pause->end && pause->end < score->count; t++) {
        const struct sample *sample = &score->samples[t];
        bool could_serve = offer_of(&sample->regions[pause->region], false) > 0;
        length = could_serve && !sample->has_event ? length + 1 : 0;
        if (length > longest) {
            longest = length;
            last = t;
        }
    }
    uint32_t allowance = find_allowance(score, pause, last);
    if (longest > allowance) {
        enum score_limit limit = score_limit_of_pause(score, pause, last, longest - allowance);
        score_add_verdict(
            score, (struct verdict){FAULT_LONG_PAUSE, limit, last + 1 - longest, last, ""},
            "%s could serve its users, and is paused for %u s; a move and its return take "
            "%u s",
            world_regions[pause->region], seconds(longest), seconds(allowance));
    }
}

/* If the pause belongs to a move that brings parts back to the users' region, returns when the
 * moves began that took them away. Otherwise returns the pause's own beginning. */
static uint32_t find_departure(const struct score *score, const struct pause *pause) {
    uint32_t t = pause->begin;
    bool has_left = false;
    for (; t > 0 && score->samples[t].destination < WORLD_SERVING_MAX; t--) {
        has_left |= (score->samples[t].holders & ~(1u << pause->region)) != 0;
    }
    return has_left && score->samples[pause->begin].destination == pause->region ? t : pause->begin;
}

/* One cut-over may pause users twice: for an election, and for the runbook. */
static bool is_one_move(const struct score *score, uint32_t from, uint32_t to) {
    uint32_t destination = score->samples[from].destination;
    for (uint32_t t = from; t <= to; t++) {
        if (score->samples[t].destination != destination) {
            return false;
        }
    }
    return destination < WORLD_SERVING_MAX;
}

static void judge_pauses(struct score *score, uint32_t zone) {
    struct pause pause = {0};
    uint32_t fruitless = 0;
    uint32_t counted =
        0; /* when the last fruitless pause began, until a second one has joined it */
    uint32_t last_end = 0;
    bool was_return = false;
    while (score_next_pause(score, zone, &pause)) {
        const char *name = world_regions[pause.region];
        struct verdict needless = {FAULT_NEEDLESS_PAUSE,
                                   score_limit_of_needless_pause(score, &pause), pause.begin,
                                   pause.begin + PAGE_WITHIN, ""};
        judge_length(score, &pause);
        /* A return may pause users once more, for an election or a restart. That is the price of
         * the cut-over, which is judged by its own pause. */
        uint32_t left = find_departure(score, &pause);
        bool is_return = left < pause.begin;
        bool goes_on = is_return && last_end > left &&
                       (!was_return || pause.begin <= last_end + score->cut_over);
        last_end = pause.end;
        was_return = is_return;
        if (goes_on || !interrupts_service(score, zone, &pause)) {
            continue;
        }
        if (!is_return && !had_destination(score, &pause)) {
            score_add_verdict(
                score, needless,
                "%s is paused for %u s, although no other region was ready for its users", name,
                seconds(pause.end - pause.begin));
        } else if (!is_return && pause.is_fruitless && !had_surprise(score, &pause)) {
            score_add_verdict(
                score, needless,
                "%s is paused for %u s by a move that is given up although nothing changed", name,
                seconds(pause.end - pause.begin));
        }
        if (pause.is_fruitless) {
            bool is_second = counted != 0 && is_one_move(score, counted, pause.begin);
            fruitless += !is_second;
            counted = is_second ? 0 : pause.begin;
        }
        if (fruitless > FRUITLESS_MAX + score->sim->night.orders) {
            score_add_verdict(
                score, (struct verdict){FAULT_REPEATED_PAUSES, LIMIT_NONE, pause.begin, 0, ""},
                "%s is paused in vain %u times", name, fruitless);
        }
    }
}

/* --- 4 and 5 --- */

static void judge_rest(struct score *score) {
    if (score->moved + STEADY_END > score->count) {
        score_add_verdict(
            score, (struct verdict){FAULT_RESTLESS, LIMIT_NONE, score->moved, 0, ""},
            "parts still move, %llu s after the last event",
            (unsigned long long)((score->sim->now_us - score->sim->night.changed_us) / SIM_SECOND));
    }
}

static void judge_stores(struct score *score) {
    uint32_t length = 0;
    for (uint32_t t = 0; t < score->count; t++) {
        const struct sample *sample = &score->samples[t];
        bool is_told = (sample->alarms &
                        (ALARM_BIT(ALARM_STORE_WRITABLE) | ALARM_BIT(ALARM_TWO_PRIMARIES))) != 0;
        length = sample->has_two_stores && !is_told ? length + 1 : 0;
        if (length == TWO_STORES_MAX) {
            score_add_verdict(
                score, (struct verdict){FAULT_TWO_STORES, LIMIT_NONE, t - length, 0, ""},
                "two regions answer with writable stores, and for %u s no alarm says so",
                seconds(length));
        }
    }
}

void score_find_faults(struct score *score) {
    for (uint32_t z = 0; z < score->sim->zone_count; z++) {
        judge_trips(score, z);
        judge_pauses(score, z);
        judge_end_of_night(score, z);
    }
    judge_rest(score);
    judge_stores(score);
    score_judge_writes(score);
}
