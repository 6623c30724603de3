/* Leases, by what those who poll for them were told (invariants 2 and 36). */
#include "base/text.h"
#include "private.h"

/* A writer whose stopwatch is as slow as is assumed of any; it counts from before it asked. */
#define SLOW_PPM 4500

/* From here on the new region may be granted a lease, so nobody may hold the old one's any more. */
void judge_switch(struct sim *sim, uint32_t service, uint32_t active) {
    const struct state *state = world_newest_state(sim);
    const struct execution *execution = &state->services[service].execution;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        if (execution->steps[i].kind == STEP_LEASE && execution->steps[i].phase != STEP_DONE) {
            return; /* let go by a person */
        }
    }
    for (uint32_t n = 0; n < sim->node_count; n++) {
        for (uint32_t r = 0; r < WORLD_SERVING_MAX; r++) {
            uint64_t until_us = sim->judged->held_until_us[service][n][r];
            if (r != active && until_us > sim->now_us) {
                sim_broken(sim, "one holder of a lease (2)",
                           "svc%u switched %llu ms before the lease of %s has run out on %s",
                           service + 1, (unsigned long long)((until_us - sim->now_us) / 1000),
                           world_regions[r], sim->nodes[n].name);
            }
        }
    }
}

static void judge_beside(struct sim *sim, uint32_t service, uint32_t place, uint32_t region) {
    const struct promotion *promotion = &sim->judged->services[service].promotion;
    uint64_t until_us = sim->judged->held_until_us[service][place][region];
    if (promotion->open && region != promotion->to && until_us > sim->now_us &&
        until_us > promotion->excused_until_us) {
        sim_broken(sim, "no lease beside a promotion (36)",
                   "svc%u: %s on %s for %llu ms; epoch %llu has promoted %s", service + 1,
                   world_regions[region], sim->nodes[place].name,
                   (unsigned long long)((until_us - sim->now_us) / SIM_MS),
                   (unsigned long long)promotion->epoch, world_regions[promotion->to]);
    }
}

static bool has_switched(const struct execution *execution) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        if (execution->steps[i].kind == STEP_SWITCH && execution->steps[i].phase == STEP_DONE) {
            return true;
        }
    }
    return false;
}

/* Whoever has let the wait for the lease go takes it upon himself, as long as that lasts. */
static bool was_let_go(const struct execution *execution) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        if (execution->steps[i].kind == STEP_LEASE) {
            return execution->steps[i].phase == STEP_RELEASED;
        }
    }
    return false;
}

/* By the run, whatever the move's step says of itself. */
static bool has_begun_runbook(const struct state *state, uint32_t s) {
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        if (run->epoch == state->services[s].execution.epoch && run->epoch != 0 &&
            text_equal(run->service, state->services[s].name)) {
            return true;
        }
    }
    return false;
}

static void open_promotion(struct sim *sim, const struct state *state, uint32_t s, uint32_t step) {
    const struct service *service = &state->services[s];
    struct promotion *promotion = &sim->judged->services[s].promotion;
    uint64_t longest_us = service->longest_lease_ms * (1000000 + 2 * SLOW_PPM) / 1000;
    *promotion = (struct promotion){
        .open = true,
        .epoch = service->execution.epoch,
        .step = step,
        .to = service->execution.to,
        .excused_until_us = was_let_go(&service->execution) ? sim->now_us + longest_us : 0,
    };
    for (uint32_t n = 0; n < sim->node_count; n++) {
        for (uint32_t r = 0; r < WORLD_SERVING_MAX; r++) {
            judge_beside(sim, s, n, r);
        }
    }
}

void judge_promotion(struct sim *sim, const struct state *state, uint32_t s) {
    struct promotion *promotion = &sim->judged->services[s].promotion;
    const struct execution *execution = &state->services[s].execution;
    bool undone = promotion->open && execution->epoch == promotion->epoch &&
                  execution->steps[promotion->step].phase == STEP_REFUSED;
    if (has_switched(execution) || undone) {
        promotion->open = false;
        return;
    }
    for (uint32_t i = 0; i < execution->step_count && !promotion->open; i++) {
        const struct step *step = &execution->steps[i];
        bool promotes = step->kind == STEP_PROMOTE || step->kind == STEP_FORCE;
        bool has_run = step->kind == STEP_BEFORE_SWITCH && has_begun_runbook(state, s);
        if (((promotes && step->attempts > 0) || has_run) && step->phase != STEP_REFUSED &&
            execution->to != state->services[s].active) {
            open_promotion(sim, state, s, i);
        }
    }
}

void judge_lease(struct sim *sim, uint32_t service, uint32_t place, uint32_t region,
                 uint64_t left_ms) {
    uint64_t (*held_until_us)[WORLD_SERVING_MAX] = sim->judged->held_until_us[service];
    held_until_us[place][region] = sim->now_us + left_ms * (1000000 + SLOW_PPM) / 1000;
    judge_beside(sim, service, place, region);
    for (uint32_t i = 0; i < sim->node_count * WORLD_SERVING_MAX; i++) {
        uint32_t n = i / WORLD_SERVING_MAX;
        uint32_t other = i % WORLD_SERVING_MAX;
        if (other != region && held_until_us[n][other] > sim->now_us) {
            sim_broken(sim, "one holder of a lease (2)", "svc%u: %s on %s, and %s on %s",
                       service + 1, world_regions[region], sim->nodes[place].name,
                       world_regions[other], sim->nodes[n].name);
        }
    }
}

bool judge_holds_lease(const struct sim *sim, uint32_t service, uint32_t region) {
    bool held = false;
    for (uint32_t n = 0; n < sim->node_count; n++) {
        held = held || sim->judged->held_until_us[service][n][region] > sim->now_us;
    }
    return held;
}
