/* Staged worlds that need no script, only a fixed mix of a few frequent faults. An ordinary world
 * draws such a mix too seldom for the mutants that need it.
 * stagings.c has turned all other faults off, and the worlds have no features but those of --with.
 */
#include "damage.h"
#include "set/set.h"
#include "world.h"

#define WISH(name) (UINT32_C(1) << WISH_##name)
#define MIX_FAULT_MAX 5
/* A fault at this rate seldom comes by itself, but may still strike at a chosen moment. */
#define AT_MOMENTS_MS 3600000
#define CLOCK_AHEAD_MOST_MS 3000
#define STANDBY_LAG_MS 300
#define RECORDS_STUCK_US (10 * SIM_SECOND)

static const struct mix {
    uint32_t wishes; /* what people may ask for */
    struct {
        enum sim_fault fault;
        uint64_t every_ms;
    } faults[MIX_FAULT_MAX];
} mixes[STAGING_COUNT] = {
    [STAGING_DECISIONS] = {WISH(VETO) | WISH(PAUSE),
                           {{SIM_REGION_DOWN, 15000}, {SIM_CRASH_INSIDE, AT_MOMENTS_MS}}},
    [STAGING_ELECTIONS] = {0, {{SIM_REGION_DOWN, 15000}, {SIM_TRANSFER, 4000}}},
    [STAGING_STOPS] = {0, {{SIM_STOP, 10000}, {SIM_TRANSFER, 5000}, {SIM_TARGET_DEAD, 5000}}},
    [STAGING_CLOCK_STEPS] = {0, {{SIM_REGION_DOWN, 20000}}},
    [STAGING_HANDOVERS] =
        {WISH(FAILOVER) | WISH(SWITCHOVER),
         {{SIM_OPERATOR, 1500}, {SIM_TRANSFER, 10000}, {SIM_STALL, 15000}, {SIM_LINK_SLOW, 20000}}},
    [STAGING_LATE_REQUESTS] = {WISH(FAILOVER) | WISH(SWITCHOVER) | WISH(RELEASE_STEP) |
                                   WISH(STANDBY),
                               {{SIM_OPERATOR, 2000}}},
    [STAGING_LOST_STORAGE] = {WISH(VETO) | WISH(END),
                              {{SIM_OPERATOR, 1000},
                               {SIM_CRASH, 4000},
                               {SIM_NODE_WIPED, 10000},
                               {SIM_LOG_LOST, 10000},
                               {SIM_PUT_BACK, 4000}}},
    [STAGING_FULL_DISKS] = {0, {{SIM_DISK_FULL, 8000}, {SIM_CRASH, 5000}, {SIM_TRANSFER, 5000}}},
    [STAGING_NEW_MEMBERS] = {WISH(VETO) | WISH(END),
                             {{SIM_OPERATOR, 400},
                              {SIM_NODE_ADDED, 12000},
                              {SIM_NODE_REMOVED, 18000},
                              {SIM_DISK_SLOW, 5000},
                              {SIM_CRASH, 3000}}},
    [STAGING_RIVALS] = {WISH(SWITCHOVER),
                        {{SIM_OPERATOR, 2000}, {SIM_SET_STEPPED_UP, AT_MOMENTS_MS}}},
    [STAGING_SLOW_STANDBY] = {WISH(SWITCHOVER), {{SIM_OPERATOR, 5000}}},
    [STAGING_LONG_LEASE] = {0, {{SIM_REGION_DOWN, 30000}}},
    [STAGING_STUCK_RECORDS] = {WISH(RELEASE_STEP) | WISH(REPAIR),
                               {{SIM_REGION_DOWN, 15000}, {SIM_TRANSFER, 30000}}},
    [STAGING_EDITED_RECORDS] = {0, {{SIM_REGION_DOWN, 30000}}},
    [STAGING_DAMAGED_STATES] = {WISH(VETO) | WISH(END) | WISH(SWITCHOVER),
                                {{SIM_OPERATOR, 400}, {SIM_REGION_DOWN, 30000}}},
    [STAGING_LAGGARDS] = {WISH(VETO) | WISH(END),
                          {{SIM_OPERATOR, 200},
                           {SIM_DISK_SLOW, 5000},
                           {SIM_LINK_SLOW, 15000},
                           {SIM_CRASH, 6000},
                           {SIM_TRANSFER, 3000}}},
};

bool staging_is_mix(enum sim_staging staging) {
    return mixes[staging].faults[0].every_ms > 0;
}

/* All wall clocks step together, as when their time server is wrong. They still agree, so the gate
 * `clock` stays open. */
static void on_clock_step(void *context) {
    struct sim *sim = context;
    if (sim->faults_on) {
        int64_t ahead_ms = (int64_t)chance_below(&sim->chance, CLOCK_AHEAD_MOST_MS);
        sim_say(sim, "world", "all wall clocks are %lld ms ahead", (long long)ahead_ms);
        sim_count(sim, SIM_CLOCK_JUMP);
        for (uint32_t i = 0; i < sim->node_count; i++) {
            sim->nodes[i].wall_offset_ms = ahead_ms;
        }
    }
    if (sim->healed_us == 0) {
        sim_at(sim, sim->now_us + sim->confirm_ms * SIM_MS, on_clock_step, sim);
    }
}

/* While a primary elsewhere takes writes, these members are never as new as the other voters. */
static void on_slow_standby(void *context) {
    struct sim *sim = context;
    if (sim->set != NULL) {
        set_slow_region(sim->set, world_standby_of(0), STANDBY_LAG_MS);
    }
}

/* Route 53 dies with the active region. Somebody soon releases the step `dns`, and repairs the
 * records when Route 53 is back. */
static void on_stuck_records(void *context) {
    struct sim *sim = context;
    const struct state *state = world_newest_state(sim);
    if (state != NULL && sim->faults_on) {
        const struct service *service = &state->services[0];
        bool is_dead = sim->now_us < sim->target_dead_until_us;
        bool acts = chance_below(&sim->chance, 3) == 0;
        if (service->suspect.open && !is_dead) {
            sim_count(sim, SIM_TARGET_DEAD);
            sim->target_dead_until_us = sim->now_us + RECORDS_STUCK_US;
        } else if (acts && is_dead && judged_has_switched(&service->execution) &&
                   execution_is_open(&service->execution)) {
            people_release_step(sim);
        } else if (acts && !is_dead && service->execution.result == RESULT_RELEASED) {
            people_ask_for(sim, WISH_REPAIR, 0);
        }
    }
    if (sim->healed_us == 0) {
        sim_at(sim, sim->now_us + SIM_SECOND, on_stuck_records, sim);
    }
}

/* Route 53 dies with the active region, and the destination dies after the switch. Somebody points
 * the records to the third region before Noctua can reach Route 53 again. */
static void on_edited_records(void *context) {
    struct sim *sim = context;
    const struct state *state = world_newest_state(sim);
    if (state != NULL && sim->faults_on && world_serving_count(sim) == 3) {
        const struct service *service = &state->services[0];
        const struct execution *move = &service->execution;
        bool is_dead = sim->now_us < sim->target_dead_until_us;
        if (service->suspect.open && !execution_is_open(move) && !is_dead) {
            sim_count(sim, SIM_TARGET_DEAD);
            sim->target_dead_until_us = sim->now_us + 3 * RECORDS_STUCK_US;
            regions_prolong(sim, service->active, sim->target_dead_until_us);
        } else if (is_dead && execution_is_open(move) && move->kind == EXECUTION_FAILOVER &&
                   judged_has_switched(move) && regions_failing_percent(sim, move->to) == 0) {
            uint32_t third = 3 - move->from - move->to;
            regions_prolong(sim, move->from, sim->now_us + 3 * RECORDS_STUCK_US);
            regions_fail_in_part(sim, move->to, 100, sim->now_us + 3 * RECORDS_STUCK_US);
            target_edit_record(sim->target, 0, service->name, world_addresses[third]);
            sim->target_dead_until_us =
                sim->now_us + RECORDS_STUCK_US + chance_below(&sim->chance, RECORDS_STUCK_US);
        }
    }
    if (sim->healed_us == 0) {
        sim_at(sim, sim->now_us + SIM_SECOND, on_edited_records, sim);
    }
}

void staging_draw_mix(struct sim *sim) {
    enum sim_staging staging = sim->options.staging;
    const struct mix *mix = &mixes[staging];
    for (size_t i = 0; i < MIX_FAULT_MAX && mix->faults[i].every_ms > 0; i++) {
        sim->every_us[mix->faults[i].fault] = mix->faults[i].every_ms * SIM_MS;
    }
    sim->unwished = ~mix->wishes;
    sim->oldest_level = FEATURE_LEVEL_NEWEST;
    sim->node_count = sim->member_count;
    sim->disk_most_us = 2500;
    sim->max_moves = 16;
    sim->cooldown_ms = chance_below(&sim->chance, 20) * 1000;
    if (sim->every_us[SIM_REGION_DOWN] > 0) {
        sim->falls_often = true;
        sim->interval_ms = 1000;
        sim->confirm_ms = 3000;
    }
    if (staging == STAGING_CLOCK_STEPS) {
        sim_at(sim, 0, on_clock_step, sim);
    } else if (staging == STAGING_LATE_REQUESTS) {
        sim->per_million[SIM_REQUEST_LATE] = 500000;
        sim->per_million[SIM_TARGET_FORGETS] = 300000;
        sim->lateness_ms = 30000;
    } else if (staging == STAGING_LOST_STORAGE) {
        sim->node_count++; /* a spare */
    } else if (staging == STAGING_SLOW_STANDBY) {
        sim_at(sim, 0, on_slow_standby, sim);
    } else if (staging == STAGING_STUCK_RECORDS) {
        sim_at(sim, 0, on_stuck_records, sim);
    } else if (staging == STAGING_EDITED_RECORDS) {
        sim->confirm_ms = 20000; /* so that no redirection comes first */
        sim_at(sim, 0, on_edited_records, sim);
    } else if (staging == STAGING_LONG_LEASE) {
        sim->setback_course = SETBACKS_SICKEN;
        sim->lease_ms = 60000; /* longer than the window of `errors` */
    } else if (staging == STAGING_DAMAGED_STATES) {
        damage_begin(sim);
    } else if (staging == STAGING_LAGGARDS) {
        sim->snapshot_threshold = 4;
    } else if (staging == STAGING_NEW_MEMBERS) {
        sim->node_count = SIM_NODE_MAX;
        sim->snapshot_threshold = 20;
    }
}
