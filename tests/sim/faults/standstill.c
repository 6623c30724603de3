/* The standstill between the faults and the healing. Nodes, disks and links are well again, no new
 * fault comes, and people at most approve, or run a runbook that a page names. Outages of regions,
 * clusters and Route 53 go on, some of them to the end. So whatever the faults have left, Noctua
 * must deal with it alone, and the judge for users has the minutes that it needs. */
#include "set/set.h"
#include "world.h"

#define STANDSTILL_US (240 * SIM_SECOND) /* at most */
#define HEEDED_EVERY_S 8
#define MOMENTS_US (40 * SIM_SECOND) /* for so long, the destination of a move may still fail */
#define SETTLED_US (6 * SIM_SECOND)

/* A region that fails in part serves its users, and may yet be left. */
static bool may_move_for_errors(struct sim *sim, uint64_t begin_us) {
    const struct state *state = world_newest_state(sim);
    return world_with(sim, WITH_ERRORS) && state != NULL && state->services[0].adopted &&
           regions_failing_percent(sim, state->services[0].active) > 0 &&
           sim->now_us < begin_us + STANDSTILL_US / 4;
}

void standstill(struct sim *sim) {
    uint64_t begin_us = sim->now_us;
    uint64_t unsettled_us = begin_us;
    bool is_on_call = chance_below(&sim->chance, 2) == 0;
    sim_say(sim, "world", "stands still");
    faults_stop(sim);
    sim->moments_until_us = begin_us + MOMENTS_US;
    for (uint32_t r = 0; r < world_serving_count(sim); r++) {
        if (chance_below(&sim->chance, 3) != 0) {
            regions_prolong(sim, r, begin_us + STANDSTILL_US);
        }
    }
    while (sim->now_us < begin_us + STANDSTILL_US && sim->now_us < unsettled_us + SETTLED_US) {
        world_run_until(sim, sim->now_us + SIM_SECOND);
        if (is_on_call && (sim->now_us - begin_us) / SIM_SECOND % HEEDED_EVERY_S == 1) {
            people_heed_pages(sim);
        }
        if (!judge_users_are_settled(sim) || may_move_for_errors(sim, begin_us)) {
            unsettled_us = sim->now_us;
        }
    }
    sim->moments_until_us = 0;
}
