/* Regions: places that fail as one, with the coordinator's nodes in them, or only what serves there
 * does. */
#include <stdlib.h>

#include "base/text.h"
#include "machine/programs.h"
#include "machine/transport.h"
#include "set/set.h"
#include "world.h"

#define NOT_CRITICAL 2u /* a bit a check: world_checks */

static uint64_t later_us(struct sim *sim, uint64_t least_ms, uint64_t most_ms) {
    return sim->now_us + chance_between(&sim->chance, least_ms, most_ms) * SIM_MS;
}

static void extend(uint64_t *until_us, uint64_t to_us) {
    *until_us = to_us > *until_us ? to_us : *until_us;
}

uint32_t world_region_of(const struct sim_node *node) {
    return node->place % WORLD_SERVING_MAX;
}

uint32_t world_region_at(const char *address) {
    for (uint32_t r = 0; r < WORLD_SERVING_MAX; r++) {
        if (text_equal(address, world_addresses[r])) {
            return r;
        }
    }
    return NONE_INDEX;
}

uint32_t world_region_named(const char *name) {
    for (uint32_t r = 0; r < WORLD_SERVING_MAX; r++) {
        if (text_equal(name, world_regions[r])) {
            return r;
        }
    }
    return NONE_INDEX;
}

uint32_t world_serving_count(const struct sim *sim) {
    return world_with(sim, WITH_THIRD_REGION) ? 3 : 2;
}

uint32_t world_standby_of(uint32_t region) {
    return region == 0 ? 1 : 0;
}

uint32_t world_draw_other(struct sim *sim, uint32_t region) {
    uint32_t count = world_serving_count(sim);
    return (region + 1 + (uint32_t)chance_below(&sim->chance, count - 1)) % count;
}

uint32_t regions_failing_percent(const struct sim *sim, uint32_t region) {
    if (sim->options.of_night) {
        return night_failing_percent(sim, region);
    }
    return sim->now_us < sim->region_sick_until_us[region] ? sim->sick_percent[region] : 0;
}

bool regions_are_apart(const struct sim *sim, uint32_t a, uint32_t b) {
    return a != b &&
           (sim->now_us < sim->region_cut_until_us[a] || sim->now_us < sim->region_cut_until_us[b]);
}

/* --- the ways to fall --- */

static const enum sim_fault counters[REGION_FALL_COUNT] = {
    [REGION_SERVICES] = SIM_REGION_DOWN,
    [REGION_KILLED] = SIM_REGION_KILLED,
    [REGION_STALLED] = SIM_REGION_STALLED,
    [REGION_CUT] = SIM_REGION_CUT,
};

static enum region_fall draw_fall(struct sim *sim) {
    enum region_fall how = (enum region_fall)chance_below(&sim->chance, REGION_FALL_COUNT);
    bool keeps_quorum = sim->falls_often || (sim->is_calm && world_with(sim, WITH_SETBACKS));
    how = keeps_quorum && chance_below(&sim->chance, 4) != 0 ? REGION_SERVICES : how;
    return world_has(sim, counters[how]) ? how : REGION_SERVICES;
}

static void break_links(struct sim *sim, uint32_t region) {
    for (uint32_t a = 0; a < sim->node_count; a++) {
        for (uint32_t b = 0; b < sim->node_count; b++) {
            bool leaves = world_region_of(&sim->nodes[a]) == region &&
                          world_region_of(&sim->nodes[b]) != region;
            if (leaves) {
                transport_break(&sim->nodes[a], &sim->nodes[b]);
            }
        }
    }
}

/* Whether a node fell with it. */
static bool take_nodes(struct sim *sim, uint32_t region, enum region_fall how, uint64_t until_us) {
    bool any = false;
    for (uint32_t i = 0; i < sim->node_count; i++) {
        struct sim_node *node = &sim->nodes[i];
        if (world_region_of(node) == region && how == REGION_KILLED) {
            programs_power_cut(node);
        }
        if (world_region_of(node) != region || !node->alive) {
            continue;
        }
        any = true;
        if (how == REGION_KILLED) {
            node_kill(node, "with its region");
        } else if (how == REGION_STALLED) {
            faults_stop_node(node, until_us);
        }
    }
    return any;
}

void region_falls(struct sim *sim, uint32_t region, enum region_fall how, uint64_t until_us) {
    static const char *const words[] = {"is down", "dies", "is stopped", "is cut off"};
    sim_say(sim, "region", "%s %s until %.1f s", world_regions[region], words[how],
            (double)until_us / 1e6);
    switch (how) {
    case REGION_KILLED:
    case REGION_STALLED:
        extend(&sim->nodes_down_until_us[region], until_us);
        extend(&sim->region_down_until_us[region], until_us);
        break;
    case REGION_CUT:
        extend(&sim->region_cut_until_us[region], until_us);
        break_links(sim, region);
        break;
    default:
        extend(&sim->region_down_until_us[region], until_us);
        break;
    }
    if (how != REGION_SERVICES && take_nodes(sim, region, how, until_us)) {
        sim_count(sim, counters[how]);
    }
    if (sim->set != NULL) {
        set_region_falls(sim->set, region, how, until_us);
    }
}

void region_returns(struct sim *sim, uint32_t region) {
    sim->region_down_until_us[region] = sim->nodes_down_until_us[region] = sim->now_us;
    for (uint32_t i = 0; i < sim->node_count; i++) {
        struct sim_node *node = &sim->nodes[i];
        if (world_region_of(node) == region && !node->alive && node->wanted) {
            node_start(node);
        }
    }
    if (sim->set != NULL) {
        set_region_returns(sim->set, region);
    }
}

/* --- each kind of fault, once (faults.c) --- */

static uint32_t active_or_any(struct sim *sim) {
    const struct state *state = world_newest_state(sim);
    uint32_t region = (uint32_t)chance_below(&sim->chance, world_serving_count(sim));
    bool adopted = state != NULL && state->services[0].adopted;
    return adopted && chance_below(&sim->chance, 4) != 0 ? state->services[0].active : region;
}

void regions_fail_in_part(struct sim *sim, uint32_t region, uint32_t percent, uint64_t until_us) {
    sim->sick_percent[region] = percent;
    sim->region_sick_since_us[region] = sim->now_us;
    sim->region_sick_until_us[region] = until_us;
    sim_say(sim, "region", "%s fails %u %% of its requests until %.1f s", world_regions[region],
            percent, (double)until_us / 1e6);
}

bool regions_have_moments(const struct sim *sim) {
    return (sim->faults_on || sim->now_us < sim->moments_until_us) && !sim->last_failure.is_near;
}

/* Of the faults that wait for their moment. */
static bool befalls(struct sim *sim, enum sim_fault fault) {
    bool does = regions_have_moments(sim) && chance_hits(&sim->chance, sim->per_million[fault]);
    sim->counts[fault] += does;
    return does;
}

bool regions_sicken_one(struct sim *sim) {
    uint32_t region = active_or_any(sim);
    if (regions_failing_percent(sim, region) > 0) {
        return false;
    }
    regions_fail_in_part(sim, region, (uint32_t)chance_between(&sim->chance, 20, 55),
                         later_us(sim, 30000, 200000));
    return true;
}

/* A bad release, say: copies come, and don't answer. Nobody sees that in a cold standby at rest. */
bool regions_break_standby(struct sim *sim) {
    const struct state *state = world_newest_state(sim);
    uint32_t active = state != NULL && state->services[0].adopted ? state->services[0].active : 0;
    regions_fail_in_part(sim, world_draw_other(sim, active), 100, later_us(sim, 20000, 150000));
    return true;
}

/* What befalls a region a little later. */
struct later {
    struct sim *sim;
    uint32_t service, region;
};

static void at_later(struct later later, uint64_t within_us, sim_function function) {
    struct later *kept = malloc(sizeof *kept);
    if (kept == NULL) {
        abort();
    }
    *kept = later;
    sim_at(later.sim, later.sim->now_us + chance_below(&later.sim->chance, within_us), function,
           kept);
}

void regions_prolong(struct sim *sim, uint32_t region, uint64_t until_us) {
    if (regions_failing_percent(sim, region) > 0) {
        extend(&sim->region_sick_until_us[region], until_us);
        sim_say(sim, "region", "%s goes on failing", world_regions[region]);
    }
    if (!judge_is_up(sim, region)) {
        region_falls(sim, region, REGION_SERVICES, until_us);
    }
}

/* It gets errors, is down just long enough to be voted down, or dies for a while. */
static void on_destination_fails(void *context) {
    struct later later = *(struct later *)context;
    struct sim *sim = later.sim;
    uint64_t notice_ms = paces_notice_ms(sim, later.service);
    uint64_t until_us = later_us(sim, 3000, chance_below(&sim->chance, 4) == 0 ? 15000 : 150000);
    uint64_t draw = chance_below(&sim->chance, 8);
    free(context);
    if (!regions_have_moments(sim)) {
        return;
    }
    if (draw < (world_with(sim, WITH_ERRORS) ? 2 : 1) && world_has(sim, SIM_REGION_SICK)) {
        regions_fail_in_part(sim, later.region, (uint32_t)chance_between(&sim->chance, 35, 55),
                             until_us);
    } else if (draw == 2) {
        regions_fail_in_part(sim, later.region, 100,
                             later_us(sim, notice_ms * 3 / 4, notice_ms * 3 / 2));
    } else if (draw < 5) {
        regions_fail_in_part(sim, later.region, 100, until_us);
    } else {
        region_falls(sim, later.region, draw_fall(sim), until_us);
    }
    if (world_with(sim, WITH_SETBACKS)) {
        setbacks_follow(sim, later.service, later.region, until_us);
    }
}

void regions_at_step(struct sim *sim, uint32_t service, enum step_kind kind, uint32_t to) {
    enum step_stage stage = step_kinds[kind].stage;
    enum sim_fault fault = stage == STAGE_CAPACITY  ? SIM_DIES_IN_PREPARATION
                           : stage == STAGE_TRAFFIC ? SIM_DIES_IN_REDIRECT
                                                    : SIM_DIES_IN_CUT_OVER;
    bool has_promotion = world_with(sim, WITH_BEFORE_SWITCH) || (service == 0 && sim->set != NULL);
    bool is_well = judge_is_up(sim, to) && regions_failing_percent(sim, to) == 0;
    /* A move that fails while it waits for the lease never gets to its promotion. */
    bool is_spared = kind == STEP_SCALE || kind == STEP_SETTLE ||
                     (kind == STEP_LEASE && has_promotion && chance_below(&sim->chance, 3) != 0);
    if (!is_spared && is_well && befalls(sim, fault)) {
        at_later((struct later){sim, service, to},
                 chance_below(&sim->chance, 4) != 0 ? 10 * SIM_MS : 3 * SIM_SECOND,
                 on_destination_fails);
    }
}

static void on_old_region_fails(void *context) {
    struct later later = *(struct later *)context;
    free(context);
    if (regions_have_moments(later.sim) && world_has(later.sim, SIM_REGION_DOWN)) {
        regions_fail_in_part(later.sim, later.region, 100, later_us(later.sim, 3000, 60000));
    }
}

/* The region that the records name again may fail when the leader has read them. */
static void on_old_records(void *context) {
    struct later later = *(struct later *)context;
    struct sim *sim = later.sim;
    free(context);
    if (!regions_have_moments(sim)) {
        return;
    }
    sim->has_old_records[later.service] = true;
    target_edit_record(sim->target, (uint32_t)chance_below(&sim->chance, sim->zone_count),
                       world_services[later.service], world_addresses[later.region]);
    if (world_with(sim, WITH_REPAIR) && chance_below(&sim->chance, 2) == 0) {
        at_later(later, 40 * SIM_SECOND, on_old_region_fails);
    }
}

void regions_at_end_of_move(struct sim *sim, uint32_t service, uint32_t from) {
    if (befalls(sim, SIM_OLD_RECORDS)) {
        at_later((struct later){sim, service, from}, 5 * SIM_SECOND, on_old_records);
    }
}

bool regions_kill_one(struct sim *sim) {
    uint32_t region = active_or_any(sim); /* mostly the one that hurts */
    enum region_fall how = draw_fall(sim);
    uint64_t until_us = later_us(sim, 10000, sim->falls_often ? 20000 : 60000);
    if (sim->set != NULL && chance_below(&sim->set_chance, 2) == 0) {
        until_us += chance_below(&sim->set_chance, 60 * SIM_SECOND); /* a set takes its time */
    }
    if (sim->is_calm && chance_below(&sim->chance, 3) == 0) {
        regions_fail_in_part(sim, region, 100, until_us);
    } else {
        region_falls(sim, region, how, until_us);
    }
    if (befalls(sim, SIM_TARGET_DEAD_LONG)) { /* as when us-east-1 fails */
        extend(&sim->target_dead_until_us, later_us(sim, 30000, 150000));
        sim_say(sim, "route53", "is dead until %.1f s", (double)sim->target_dead_until_us / 1e6);
    }
    return true;
}

bool regions_flap_one(struct sim *sim) {
    region_falls(sim, (uint32_t)chance_below(&sim->chance, world_serving_count(sim)),
                 REGION_SERVICES, later_us(sim, 500, sim->confirm_ms + 3000));
    return true;
}

/* At once, or, while a service moves, the region that it moves to. */
bool regions_kill_two(struct sim *sim) {
    const struct state *state = world_newest_state(sim);
    uint32_t region = (uint32_t)chance_below(&sim->chance, WORLD_SERVING_MAX);
    uint32_t other = (region + 1) % WORLD_SERVING_MAX;
    if (state != NULL && execution_is_open(&state->services[0].execution) &&
        execution_kind_moves(state->services[0].execution.kind)) {
        region = state->services[0].execution.to;
        other = state->services[0].execution.from;
    }
    region_falls(sim, region, draw_fall(sim), later_us(sim, 5000, 60000));
    region_falls(sim, other, draw_fall(sim), later_us(sim, 5000, 60000));
    return true;
}

static void on_two(void *context) {
    struct sim *sim = context;
    if (sim->faults_on) {
        sim_count(sim, SIM_TWO_REGIONS);
        (void)regions_kill_two(sim);
    }
}

void regions_fall_in_move(struct sim *sim) {
    sim_at(sim, sim->now_us + chance_below(&sim->chance, 5 * SIM_SECOND), on_two, sim);
}

/* Some checks, or all, answer near their timeout, beyond it, or both by turns. */
bool regions_slow_one(struct sim *sim) {
    uint32_t region = active_or_any(sim);
    extend(&sim->region_slow_until_us[region], later_us(sim, 10000, 60000));
    uint64_t some = chance_between(&sim->chance, 1, (1u << WORLD_CHECK_MAX) - 1);
    sim->slow_checks[region] = chance_below(&sim->chance, 2) == 0 ? NOT_CRITICAL : (uint32_t)some;
    sim->slow_percent[region] = (uint32_t)chance_between(&sim->chance, 70, 140);
    sim_say(sim, "region", "%s is slow until %.1f s, checks %x, from %u %% of their timeout on",
            world_regions[region], (double)sim->region_slow_until_us[region] / 1e6,
            sim->slow_checks[region], sim->slow_percent[region]);
    return true;
}
