/* Invariant 38 by the judge's own book of committed votes. The judge for users must allow for the
 * time that probes take; this one knows the votes at each entry. */
#include "core/policy.h"
#include "core/standing.h"
#include "judge_private.h"

#define QUESTION "the question is asked (38)"
#define REPORT_US (3 * SIM_SECOND) /* the age of a majority's clocks in a group that works well */

typedef bool opinion_test(const struct opinion *opinion);

static bool says_down(const struct opinion *opinion) {
    return opinion->value == OPINION_DOWN;
}

static bool says_alive(const struct opinion *opinion) {
    return opinion->value != OPINION_UNKNOWN && opinion->value != OPINION_DOWN;
}

static bool says_errors(const struct opinion *opinion) {
    return opinion->errors != ERRORS_FEW;
}

static bool says_better(const struct opinion *opinion) {
    return opinion->is_better;
}

/* Whether a majority of the regions with nodes says that of the region. A new node whose region
 * isn't known yet counts as a region that doesn't vote. */
static bool is_voted(const struct state *state, uint32_t s, uint32_t region, opinion_test *says) {
    uint32_t nodes[WORLD_SERVING_MAX] = {0};
    uint32_t saying[WORLD_SERVING_MAX] = {0};
    uint32_t regions = 0;
    uint32_t votes = 0;
    for (uint32_t n = 0; n < state->node_count; n++) {
        uint32_t r = world_region_named(state->nodes[n].region);
        regions += r == NONE_INDEX;
        if (r != NONE_INDEX) {
            nodes[r]++;
            saying[r] += says(&state->services[s].opinions[region][n]);
        }
    }
    for (uint32_t r = 0; r < WORLD_SERVING_MAX; r++) {
        regions += nodes[r] > 0;
        votes += saying[r] * 2 > nodes[r];
    }
    return votes * 2 > regions;
}

bool judged_is_voted_alive(const struct state *state, uint32_t s, uint32_t region) {
    return is_voted(state, s, region, says_alive);
}

void judge_note_standings(struct sim *sim, const struct state *state, uint32_t s) {
    const struct execution *execution = &state->services[s].execution;
    uint64_t *since_us = sim->judged->services[s].voted_down_us;
    for (uint32_t r = 0; r < world_serving_count(sim); r++) {
        if (is_voted(state, s, r, says_alive)) {
            since_us[r] = 0;
        } else if (since_us[r] == 0 && is_voted(state, s, r, says_down)) {
            since_us[r] = sim->now_us;
        }
    }
    /* A cold standby that never answers is dead when its time is over, however short that is. */
    if (execution->decide_index == state->applied_index && execution_kind_moves(execution->kind) &&
        state->spec.services[s].checks[0].standby == STANDBY_SKIP &&
        !is_voted(state, s, execution->to, says_alive)) {
        since_us[execution->to] = NEVER_ANSWERED;
    }
    for (uint32_t r = 0; r < world_serving_count(sim) && r < state->spec.region_count; r++) {
        bool *stood_down = &sim->judged->services[s].stood_down[r];
        bool stands_down = !standing_is_alive(standing_of(state, s, r));
        bool is_voted_so = stands_down ? since_us[r] != 0
                                       : is_voted(state, s, r, says_alive) ||
                                             state->spec_index == state->applied_index;
        if (stands_down != *stood_down && !is_voted_so && !sim->options.without_standings) {
            sim_broken(sim, QUESTION, "svc%u: missing votes have changed the standing of %s", s + 1,
                       world_regions[r]);
        }
        *stood_down = stands_down;
    }
}

void judge_is_dead(struct sim *sim, const struct state *state, uint32_t s, uint32_t region,
                   const char *action) {
    uint64_t since_us = sim->judged->services[s].voted_down_us[region];
    /* The times are those of TICKs, by clocks that may have jumped, in reports that may be old. */
    uint64_t oldest_us = REPORT_EXPIRE_MS * SIM_MS;
    bool is_steady = truth_observed_us(sim, NONE_INDEX) > sim->now_us - since_us + oldest_us;
    uint64_t slack_us = is_steady ? REPORT_US + 4 * sim->disk_most_us : oldest_us;
    bool is_early =
        (sim->counts[SIM_CLOCK_JUMP] == 0 || is_steady) &&
        sim->now_us - since_us + slack_us < state->spec.services[s].policy.confirm_ms * SIM_MS;
    if ((since_us == 0 || is_early) && !sim->options.without_standings) {
        sim_broken(sim, QUESTION, "svc%u: %s, although %s %s", s + 1, action, world_regions[region],
                   since_us == 0 ? "isn't voted down" : "was voted down less than `confirm` ago");
    }
}

void judge_question(struct sim *sim, const struct state *state, uint32_t s,
                    const struct step *step) {
    const struct execution *execution = &state->services[s].execution;
    bool is_cold = state->spec.services[s].checks[0].standby == STANDBY_SKIP;
    bool is_failover = execution->kind == EXECUTION_FAILOVER;
    bool raises_by_hand = is_cold && is_failover && !execution->automatic &&
                          judged_is_open_step(execution, STEP_CAPACITY);
    if ((execution->skipped_gates & GATE_BIT(GATE_TARGET_HEALTHY)) != 0 || raises_by_hand ||
        sim->options.without_standings || !is_voted(state, s, execution->to, says_down)) {
        return;
    }
    if (step->kind == STEP_SWITCH && !(is_cold && is_failover)) {
        sim_broken(sim, QUESTION, "svc%u switches to %s, which is voted down", s + 1,
                   world_regions[execution->to]);
    }
    /* After a move that gave way, the records may name any region. */
    if (step->kind != STEP_DNS || sim->judged->services[s].records_are_known) {
        judge_is_dead(sim, state, s, execution->from, "a step goes to a region that is voted down");
    }
}

/* judge_users_moves.c holds the standing `returned` to the true health. */
void judge_living_destination(struct sim *sim, const struct state *state, uint32_t s,
                              const struct step *step, bool has_promoted) {
    const struct execution *execution = &state->services[s].execution;
    const uint64_t *down_us = sim->judged->services[s].voted_down_us;
    uint32_t to = execution->to;
    if (!execution->automatic || down_us[to] != 0 || sim->options.without_standings) {
        return;
    }
    bool is_cold = state->spec.services[s].checks[0].standby == STANDBY_SKIP;
    if (!(is_cold && execution->turn != TURN_UNDO) &&
        standing_of(state, s, to) == STANDING_RETURNED) {
        if (step->kind == STEP_BEFORE_SWITCH || step->kind == STEP_SWITCH) {
            sim_broken(sim, QUESTION, "svc%u: %s starts, although %s has only just come back",
                       s + 1, step->name, world_regions[to]);
        }
    } else if (!has_promoted && down_us[execution->from] == 0 &&
               is_voted(state, s, to, says_errors) && !is_voted(state, s, to, says_better)) {
        sim_broken(sim, QUESTION,
                   "svc%u: %s starts, although %s has errors and is no better than %s", s + 1,
                   step->name, world_regions[to], world_regions[execution->from]);
    }
}

/* A promotion that has begun may have left the set without a primary, so no attempt is held. */
void judge_attempt(struct sim *sim, const struct state *state, const struct command *command) {
    const struct command_step *c = &command->step;
    const struct execution *execution = &state->services[c->service].execution;
    const struct step *step = &execution->steps[c->step];
    bool is_refused = command->term == state->leader_term && c->epoch == execution->epoch &&
                      execution->phase == EXECUTION_RUNNING && c->attempt == step->attempts + 1;
    if (is_refused && step->kind == STEP_PROMOTE &&
        (step->phase == STEP_INTENDED || step->phase == STEP_ATTEMPTED)) {
        sim_broken(sim, "a promotion that has begun is not held (35)",
                   "svc%u: attempt %u is refused", c->service + 1, c->attempt);
    }
}
