/* Worlds with the feature `setbacks`: the destinations of most moves fail, and more happens while
 * Noctua deals with that. Undos and redirections are common there, and so is everything that must
 * hold them, or must not. */
#include <stdlib.h>

#include "judge/private.h"
#include "set/set.h"

#define FAILS_FOR_US (120 * SIM_SECOND)

/* Other failures of regions, and people's moves, would disturb such a course. */
static void draw_course(struct sim *sim) {
    static const uint32_t needs[SETBACK_COURSE_COUNT] = {[SETBACKS_WANDER] = WITH(THIRD_REGION),
                                                         [SETBACKS_SICKEN] = WITH(ERRORS),
                                                         [SETBACKS_RELAPSE] = WITH(REPAIR)};
    enum setback_course course;
    do {
        course = (enum setback_course)chance_below(&sim->chance, SETBACK_COURSE_COUNT);
    } while ((needs[course] & ~sim->features) != 0);
    if (course == SETBACKS_BY_CHANCE || sim->has_rarities) {
        return;
    }
    sim->setback_course = course;
    sim->every_us[SIM_REGION_DOWN] = 200 * SIM_SECOND;
    sim->every_us[SIM_OPERATOR] = 60 * SIM_SECOND;
    sim->every_us[SIM_REGION_SICK] = 0;
    sim->every_us[SIM_REGION_FLAP] = 0;
    sim->every_us[SIM_STANDBY_BROKEN] = 0;
    sim->falls_often = false;
    if (course == SETBACKS_WAY_HOME) {
        sim->cooldown_ms = 300000;
    }
}

void setbacks_draw(struct sim *sim) {
    struct chance *chance = &sim->chance;
    sim->per_million[SIM_DIES_IN_PREPARATION] = 400000;
    sim->per_million[SIM_DIES_IN_CUT_OVER] = (uint32_t)chance_between(chance, 500000, 900000);
    sim->lease_ms = sim->lease_ms == 0 ? 0 : chance_between(chance, 5, 15) * 1000;
    if (!sim->is_calm) {
        return;
    }
    sim->interval_ms = 1000; /* the checks notice a failure before the move is over */
    sim->every_us[SIM_OPERATOR] = chance_between(chance, 4, 30) * SIM_SECOND;
    if (chance_below(chance, 3) != 0) { /* people let Noctua deal with it */
        sim->unwished |= UINT32_C(1) << WISH_CANCEL | UINT32_C(1) << WISH_RELEASE_STEP |
                         UINT32_C(1) << WISH_FAILOVER | UINT32_C(1) << WISH_RELEASE;
    }
    if (chance_below(chance, 2) == 0) {
        sim->cooldown_ms = chance_between(chance, 60, 300) * 1000;
    }
    if (chance_below(chance, 2) == 0) {
        sim->max_moves = 1;
    }
    draw_course(sim);
}

void setbacks_open(struct sim *sim) {
    if (world_has(sim, SIM_REGION_DOWN)) {
        sim_count(sim, SIM_REGION_DOWN);
        regions_fail_in_part(sim, 0, 100, sim->now_us + FAILS_FOR_US);
    }
}

struct recovery {
    struct sim *sim;
    uint32_t region;
};

/* Nodes and members that fell with the region have their own times, so such a fall isn't ended. */
static void on_recovery(void *context) {
    struct recovery recovery = *(struct recovery *)context;
    struct sim *sim = recovery.sim;
    uint32_t region = recovery.region;
    free(context);
    if (!regions_have_moments(sim)) {
        return;
    }
    sim_say(sim, "region", "%s recovers early", world_regions[region]);
    sim->region_sick_until_us[region] = 0;
    if (sim->set == NULL && sim->now_us >= sim->nodes_down_until_us[region]) {
        sim->region_down_until_us[region] = 0;
    }
}

static void recover_soon(struct sim *sim, uint32_t region) {
    struct recovery *recovery = malloc(sizeof *recovery);
    if (recovery == NULL) {
        abort();
    }
    *recovery = (struct recovery){sim, region};
    sim_at(sim, sim->now_us + chance_below(&sim->chance, 3 * SIM_SECOND), on_recovery, recovery);
}

static void wander(struct sim *sim, uint32_t active, uint32_t to) {
    regions_fail_in_part(sim, to, 100, sim->now_us + FAILS_FOR_US);
    for (uint32_t r = 0; r < world_serving_count(sim); r++) {
        if (r == active && chance_below(&sim->chance, 6) != 0) {
            regions_prolong(sim, r, sim->now_us + FAILS_FOR_US);
        } else if (r != to) {
            recover_soon(sim, r);
        }
    }
}

bool setbacks_at_step(struct sim *sim, const struct service *service, enum step_kind kind) {
    uint32_t to = service->execution.to;
    if (sim->setback_course == SETBACKS_BY_CHANCE || !service->execution.automatic) {
        return false;
    }
    bool is_spared =
        sim->setback_course == SETBACKS_WAY_HOME || sim->setback_course == SETBACKS_RELAPSE;
    if (is_spared || !judged_is_of_cut_over(kind) || !regions_have_moments(sim) ||
        !world_has(sim, SIM_DIES_IN_CUT_OVER) || to == service->active || !judge_is_up(sim, to) ||
        regions_failing_percent(sim, to) > 0) {
        return true;
    }
    sim_count(sim, SIM_DIES_IN_CUT_OVER);
    if (sim->setback_course == SETBACKS_WANDER) {
        wander(sim, service->active, to);
    } else {
        regions_fail_in_part(sim, to, 50, sim->now_us + FAILS_FOR_US);
        recover_soon(sim, service->active);
    }
    return true;
}

void setbacks_at_end_of_move(struct sim *sim, uint32_t service, const struct execution *execution) {
    if (sim->setback_course == SETBACKS_BY_CHANCE || !execution->automatic || !sim->faults_on) {
        return;
    }
    recover_soon(sim, execution->from);
    if (sim->setback_course == SETBACKS_WAY_HOME) {
        people_plan_switchover(sim, service, 6 * SIM_SECOND);
    }
}

void setbacks_follow(struct sim *sim, uint32_t service, uint32_t destination, uint64_t until_us) {
    struct chance *chance = &sim->chance;
    for (uint32_t r = 0; r < world_serving_count(sim); r++) {
        if (r == destination || (judge_is_up(sim, r) && regions_failing_percent(sim, r) < 100)) {
            continue;
        }
        if (chance_below(chance, 2) == 0) {
            recover_soon(sim, r);
        } else {
            regions_prolong(sim, r, until_us);
        }
    }
    if (sim->faults_on && chance_below(chance, 3) == 0) {
        people_hear_of_setback(sim, service);
    }
    if (sim->faults_on && sim->set != NULL && world_has(sim, SIM_MEMBER_LAGS) &&
        chance_below(chance, 3) == 0) {
        set_lag_outside(sim->set, chance_below(chance, 2) == 0
                                      ? destination
                                      : world_draw_other(sim, destination));
    }
}
