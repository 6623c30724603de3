/* Faults by swarm: each world has its own settings, mix and rates (Groce et al. 2012, "Swarm
 * Testing"). */
#include <string.h>

#include "base/text.h"
#include "world.h"

static const enum sim_fault of_requests[] = {SIM_REQUEST_LOST,   SIM_REQUEST_LATE,
                                             SIM_REQUEST_TWICE,  SIM_REPLY_LOST,
                                             SIM_TARGET_REFUSES, SIM_TARGET_FORGETS};

static const enum sim_fault at_moments[] = {SIM_DIES_IN_PREPARATION, SIM_DIES_IN_CUT_OVER,
                                            SIM_DIES_IN_REDIRECT, SIM_TARGET_DEAD_LONG,
                                            SIM_OLD_RECORDS};

static void make_rare(struct sim *sim) {
    for (size_t i = 0; i < faults_timed_count(); i++) {
        sim->every_us[faults_timed(i)] *= 16;
    }
    memset(sim->per_million, 0, sizeof sim->per_million);
    sim->every_us[SIM_TWO_REGIONS] = 0;
}

/* Moves that follow each other: the active region falls again and again. */
static void draw_falling_regions(struct sim *sim) {
    struct chance *chance = &sim->chance;
    sim->falls_often = true;
    sim->every_us[SIM_REGION_DOWN] = chance_between(chance, 15, 25) * SIM_SECOND;
    sim->interval_ms = 1000;
    sim->confirm_ms = 3000;
    sim->cooldown_ms = chance_between(chance, 0, 5) * 1000;
    sim->max_moves = chance_below(chance, 2) == 0 ? (uint32_t)chance_between(chance, 1, 2) : 16;
}

/* Regions fail, and little else does. In half of these worlds people only ask for switchovers and
 * approve. */
static void draw_calm(struct sim *sim) {
    struct chance *chance = &sim->chance;
    bool has_people = chance_below(chance, 2) == 0;
    make_rare(sim);
    sim->disk_most_us = sim->disk_most_us > 30000 ? 2500 : sim->disk_most_us;
    sim->every_us[SIM_REGION_DOWN] = chance_between(chance, 30, 90) * SIM_SECOND;
    sim->every_us[SIM_OPERATOR] = chance_between(chance, 4, has_people ? 15 : 60) * SIM_SECOND;
    if (!has_people) {
        sim->unwished = ~(UINT32_C(1) << WISH_SWITCHOVER | UINT32_C(1) << WISH_APPROVE |
                          UINT32_C(1) << WISH_STANDBY | UINT32_C(1) << WISH_END);
    }
}

/* What befalls the health of regions and the course of moves, in calm and wild worlds alike. */
static void draw_health(struct sim *sim) {
    struct chance *chance = &sim->chance;
    for (size_t i = 0; i < ARRAY_LENGTH(at_moments); i++) {
        bool wanted = chance_below(chance, 5) < 2;
        sim->per_million[at_moments[i]] =
            wanted ? (uint32_t)chance_between(chance, 300000, 900000) : 0;
    }
    if (world_with(sim, WITH_REPAIR)) {
        sim->per_million[SIM_OLD_RECORDS] = 600000;
    }
    bool is_sick = chance_below(chance, 4) < (world_with(sim, WITH_ERRORS) ? 3 : 1);
    bool is_broken = chance_below(chance, 4) < (world_with(sim, WITH_COLD) ? 2 : 1);
    bool flaps = chance_below(chance, 3) == 0;
    sim->every_us[SIM_REGION_SICK] = is_sick ? chance_between(chance, 30, 120) * SIM_SECOND : 0;
    sim->every_us[SIM_STANDBY_BROKEN] =
        is_broken ? chance_between(chance, 30, 120) * SIM_SECOND : 0;
    sim->every_us[SIM_REGION_FLAP] = flaps ? chance_between(chance, 10, 60) * SIM_SECOND : 0;
    if (is_sick && sim->is_calm) {
        sim->every_us[SIM_REGION_DOWN] *= 4; /* a share of errors takes its time to show */
    }
}

/* Each fault about once a minute. What often finds nothing to befall is tried more often. */
static void draw_storm(struct sim *sim) {
    static const enum sim_fault losses[] = {SIM_NODE_WIPED, SIM_LOG_LOST, SIM_PUT_BACK};
    static const enum sim_fault picky[] = {SIM_SPEC_CHANGE,  SIM_TRANSFER,    SIM_OPERATOR,
                                           SIM_NODE_REMOVED, SIM_LINK_BROKEN, SIM_UPGRADE};
    struct chance *chance = &sim->chance;
    for (size_t i = 0; i < faults_timed_count(); i++) {
        sim->every_us[faults_timed(i)] = chance_between(chance, 50, 150) * SIM_SECOND;
    }
    for (size_t i = 0; i < ARRAY_LENGTH(picky); i++) {
        sim->every_us[picky[i]] = chance_between(chance, 4, 12) * SIM_SECOND;
    }
    sim->every_us[losses[chance_below(chance, ARRAY_LENGTH(losses))]] = 5 * SIM_SECOND;
    for (size_t i = 0; i < ARRAY_LENGTH(of_requests); i++) {
        sim->per_million[of_requests[i]] = of_requests[i] == SIM_TARGET_FORGETS ? 500000 : 150000;
    }
    for (size_t i = 0; i < ARRAY_LENGTH(at_moments); i++) {
        sim->per_million[at_moments[i]] = at_moments[i] == SIM_OLD_RECORDS ? 1000000 : 300000;
    }
    sim->unwished = 0;
    sim->node_count = SIM_NODE_MAX;
    sim->disk_most_us = 2500;
}

/* In a storm these seldom find a group that works, or a move to befall. */
static void draw_rarities(struct sim *sim) {
    static const enum sim_fault losses[] = {SIM_NODE_WIPED, SIM_LOG_LOST, SIM_PUT_BACK,
                                            SIM_PUT_BACK};
    static const enum sim_fault rare[] = {SIM_SPEC_CHANGE, SIM_TRANSFER, SIM_FILES_FAIL,
                                          SIM_DISK_FULL, SIM_LINK_BROKEN};
    struct chance *chance = &sim->chance;
    for (size_t i = 0; i < ARRAY_LENGTH(rare); i++) {
        sim->every_us[rare[i]] = chance_between(chance, 30, 90) * SIM_SECOND;
    }
    sim->every_us[losses[chance_below(chance, ARRAY_LENGTH(losses))]] = 8 * SIM_SECOND;
    sim->per_million[SIM_TARGET_FORGETS] = 600000;
    sim->per_million[SIM_OLD_RECORDS] = 1000000;
    sim->per_million[SIM_DIES_IN_REDIRECT] = 300000;
    sim->node_count = SIM_NODE_MAX;
    sim->unwished = 0;
}

static void draw_settings(struct sim *sim) {
    static const uint32_t levels[] = {FEATURE_LEVEL_NEWEST, FEATURE_LEVEL_FLOOR,
                                      FEATURE_LEVEL_OF_PRODUCT};
    static const uint64_t intervals_ms[] = {1000, 1000, 2000, 5000};
    static const uint64_t disks_us[] = {2500, 2500, 2500, 2500, 30000, 30000, 120000, 400000};
    struct chance *chance = &sim->chance;
    sim->member_count = world_with(sim, WITH_FIVE_NODES) ? 5 : 3;
    sim->node_count = sim->member_count + (uint32_t)chance_below(chance, 5);
    sim->node_count = sim->node_count > SIM_NODE_MAX ? SIM_NODE_MAX : sim->node_count;
    if (!sim->is_calm) {
        (void)chance_next(chance); /* the recorded seeds need this draw to give their worlds */
    }
    sim->oldest_level = levels[chance_below(chance, ARRAY_LENGTH(levels))];
    if (sim->options.level != 0) {
        sim->oldest_level = sim->options.level;
    } else if (sim->options.has_random_rule) {
        sim->oldest_level = FEATURE_LEVEL_OF_PRODUCT;
    }
    sim->service_count = world_with(sim, WITH_TWO_SERVICES) ? 2 : 1;
    sim->zone_count = world_with(sim, WITH_TWO_ZONES) ? 2 : 1;
    sim->check_count = (uint32_t)chance_between(chance, 1, WORLD_CHECK_MAX);
    sim->interval_ms = intervals_ms[chance_below(chance, ARRAY_LENGTH(intervals_ms))];
    sim->errors_percent = world_with(sim, WITH_ERRORS) ? 20 : 0;
    sim->disk_most_us = disks_us[chance_below(chance, ARRAY_LENGTH(disks_us))];
    sim->distance_us = world_with(sim, WITH_DISTANCE) ? chance_between(chance, 30, 40) * SIM_MS : 0;
    sim->usual = world_with(sim, WITH_ADVISE) ? MODE_ADVISE : MODE_AUTO;
    sim->snapshot_threshold = (uint32_t)chance_between(chance, 8, 200);
    sim->lease_ms = world_with(sim, WITH_LEASE) ? 5000 : 0;
    sim->confirm_ms = chance_between(chance, 3, 10) * 1000;
    if (chance_below(chance, 5) == 0 && sim->is_calm) { /* far longer than probes take to notice */
        sim->confirm_ms = 25000;
        sim->lease_ms *= 3;
    }
    sim->cooldown_ms = chance_between(chance, 0, chance_below(chance, 3) == 0 ? 300 : 20) * 1000;
    sim->max_moves = chance_below(chance, 3) == 0 ? (uint32_t)chance_between(chance, 1, 2) : 16;
}

/* A random rule can only do harm to moves, so there are many of them, by Noctua and by people.
 * Overrides would stop most of them, so random_rule.c sets these at the moments that matter. */
static void draw_many_moves(struct sim *sim) {
    struct chance *chance = &sim->chance;
    for (size_t i = 0; i < faults_timed_count(); i++) {
        enum sim_fault fault = faults_timed(i);
        bool is_of_errors = fault == SIM_REGION_SICK && world_with(sim, WITH_ERRORS);
        sim->every_us[fault] = is_of_errors ? 60 * SIM_SECOND : 0;
    }
    memset(sim->per_million, 0, sizeof sim->per_million);
    sim->per_million[SIM_DIES_IN_REDIRECT] = (uint32_t)chance_below(chance, 2) * 500000;
    sim->per_million[SIM_REQUEST_LATE] = (uint32_t)chance_below(chance, 2) * 100000;
    sim->every_us[SIM_TRANSFER] = chance_below(chance, 2) * 40 * SIM_SECOND;
    draw_falling_regions(sim);
    sim->cooldown_ms += chance_below(chance, 2) * 60000;
    sim->every_us[SIM_OPERATOR] = chance_between(chance, 5, 30) * SIM_SECOND;
    sim->unwished = ~(UINT32_C(1) << WISH_SWITCHOVER | UINT32_C(1) << WISH_APPROVE |
                      UINT32_C(1) << WISH_END | UINT32_C(1) << WISH_OF_SET);
    if (chance_below(chance, 2) == 0) {
        sim->unwished &= ~(UINT32_C(1) << WISH_FAILOVER | UINT32_C(1) << WISH_CANCEL |
                           UINT32_C(1) << WISH_RELEASE_STEP | UINT32_C(1) << WISH_SPEC);
    }
}

static void draw_kind(struct sim *sim) {
    if (sim->is_calm) {
        draw_calm(sim);
    }
    draw_health(sim);
    if (sim->is_storm) {
        draw_storm(sim);
    } else if (sim->has_rarities) {
        draw_rarities(sim);
    }
    if (sim->is_calm && sim->options.has_random_rule && !world_with(sim, WITH_PACES)) {
        draw_many_moves(sim);
    } else if (sim->is_calm && !sim->has_rarities && !world_with(sim, WITH_PACES) &&
               chance_below(&sim->chance, 5) == 0) {
        draw_falling_regions(sim);
    }
}

void faults_draw(struct sim *sim) {
    const struct sim_options *options = &sim->options;
    struct chance *chance = &sim->chance;
    bool is_plain = !options->of_set && options->staging == STAGING_NONE && !options->month &&
                    !options->of_ready && options->story == STORY_NONE;
    uint64_t calm_eighths =
        world_with(sim, WITH_SETBACKS) || options->has_random_rule ? 6 : 3; /* half of all worlds */
    sim->is_calm = chance_below(chance, 8) < calm_eighths && is_plain && !options->wild;
    sim->has_rarities = chance_below(chance, 4) == 0 && sim->is_calm && !options->has_random_rule;
    sim->is_storm = chance_below(chance, 4) == 0 && is_plain && !sim->is_calm;
    draw_settings(sim);
    /* In some worlds faults are far apart; in others hardly anything works. */
    uint64_t apart = UINT64_C(1) << chance_below(chance, 6);
    for (size_t i = 0; i < faults_timed_count(); i++) {
        uint64_t every_ms = chance_between(chance, 3000, 40000) * apart;
        bool wanted = chance_below(chance, 2) == 0;
        sim->every_us[faults_timed(i)] = wanted ? every_ms * SIM_MS : 0;
    }
    /* Moves are what the rest is about: in half of the worlds operators do nearly all of them, in
     * the others the coordinator by itself, while hardly anybody is there to stop it. */
    uint64_t absent = chance_below(chance, 2) == 0 ? 10 : 1;
    sim->every_us[SIM_OPERATOR] = chance_between(chance, 1, 10) * absent * SIM_SECOND;
    sim->every_us[SIM_SPEC_CHANGE] *= absent;
    sim->every_us[SIM_REGION_DOWN] = chance_between(chance, 20, 80) * SIM_SECOND;
    uint64_t draw = chance_next(chance);
    sim->unwished = (uint32_t)(draw & draw >> 32); /* a quarter of all */
    sim->lateness_ms = chance_below(chance, 2) == 0 ? 20000 : 240000;
    for (size_t i = 0; i < ARRAY_LENGTH(of_requests); i++) {
        bool wanted = chance_below(chance, 2) == 0;
        sim->per_million[of_requests[i]] =
            wanted ? (uint32_t)chance_between(chance, 20000, 600000) : 0;
    }
    if (options->of_set) {
        make_rare(sim);
    } else {
        draw_kind(sim);
    }
    if (world_with(sim, WITH_SETBACKS)) {
        setbacks_draw(sim);
    }
}
