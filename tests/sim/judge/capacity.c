/* How much runs where (23, 24), by what the clusters have done and told. */
#include <string.h>

#include "base/text.h"
#include "private.h"

static bool is_of_capacity(const struct step *step) {
    return step->kind == STEP_SCALE || step->kind == STEP_CAPACITY || step->kind == STEP_LOWER;
}

static const struct step *find_wait(const struct execution *execution) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        if (execution->steps[i].kind == STEP_CAPACITY) {
            return &execution->steps[i];
        }
    }
    return NULL;
}

bool judge_is_of_capacity(const struct execution *execution) {
    bool any = false;
    bool others = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        any = any || is_of_capacity(step);
        others = others || (!is_of_capacity(step) && judged_is_begun(step));
    }
    return any && !others;
}

enum yielding judged_yielding(const struct execution *execution) {
    const struct step *wait = find_wait(execution);
    bool open = execution->phase != EXECUTION_NONE && execution->phase != EXECUTION_ENDED;
    bool others = false;
    if (open && execution->after_recovery && judged_has_switched(execution)) {
        return YIELDS_TO_ALL;
    }
    if (open && execution->kind == EXECUTION_SWITCHOVER && wait != NULL &&
        wait->phase < STEP_DONE) {
        return YIELDS_TO_FAILOVER;
    }
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        /* The latch's region may be the one that has died: nobody waits for it. */
        bool of_latch = step->kind == STEP_DNS && step->zone == TARGET_NUMBER_OF_LATCH;
        others = others || (!is_of_capacity(step) && !of_latch && step->phase < STEP_DONE);
    }
    bool is_repair = execution->automatic && execution->kind == EXECUTION_REPAIR;
    return open && (!others || is_repair) ? YIELDS_TO_ALL : YIELDS_TO_NONE;
}

bool judge_is_prepared(struct sim *sim, uint32_t service) {
    const struct state *state = world_newest_state(sim);
    return state != NULL &&
           judged_yielding(&state->services[service].execution) == YIELDS_TO_FAILOVER;
}

/* --- what clusters have done --- */

void judge_cluster_failed(struct sim *sim, uint32_t region) {
    sim->judged->hindered_us[region] = sim->now_us;
}

void judge_copies_told(struct sim *sim, const struct copies *copies, uint32_t ready) {
    struct judged_copies *kept =
        &sim->judged->services[copies->service].copies[copies->capacity][copies->region];
    kept->most_ready = ready > kept->most_ready ? ready : kept->most_ready;
}

void judge_scaled(struct sim *sim, const struct copies *copies, const char *eid, uint32_t before,
                  uint32_t after) {
    if (judged_is_of_run(eid)) {
        judge_run_acted(sim, eid, before, after);
        return;
    }
    struct judged *judged = sim->judged;
    struct judged_copies *kept =
        &judged->services[copies->service].copies[copies->capacity][copies->region];
    uint64_t *raised_epoch = &kept->raised_epoch[copies->scaler];
    bool lowers = judged_has_eid(&judged->lowered, eid);
    struct fence fence;
    if (!eid_parse(eid, &fence) || (!lowers && !judged_has_eid(&judged->raised, eid))) {
        sim_broken(sim, "intent first (11)", "copies were changed for '%s' without an ATTEMPT",
                   eid);
    }
    if (!lowers && after < before) {
        sim_broken(sim, "moves lower no capacity (23)", "%s: %u to %u", eid, before, after);
    }
    if (lowers && after < before && fence.epoch < *raised_epoch) {
        sim_broken(sim, "nothing is lowered after a later raise (23)", "%s after epoch %llu", eid,
                   (unsigned long long)*raised_epoch);
    }
    if (!lowers && fence.epoch > *raised_epoch) {
        *raised_epoch = fence.epoch;
    }
}

/* --- what the log says --- */

/* `ready_within` counts from the first move that asked for the copies,
 * until the users have come or the standby was lowered. A switchover gets the whole time again. */
static void note_asking(struct sim *sim, const struct state *state, uint32_t s) {
    struct judged_service *kept = &sim->judged->services[s];
    const struct execution *execution = &state->services[s].execution;
    if (execution->decide_index == state->applied_index && execution->to < WORLD_SERVING_MAX) {
        uint64_t *asked_us = &kept->asked_us[execution->to];
        if (execution->kind == EXECUTION_STANDBY) {
            *asked_us = 0;
        } else if (execution_kind_moves(execution->kind) &&
                   (*asked_us == 0 || !execution->automatic)) {
            *asked_us = sim->now_us;
        }
    }
    if (kept->move.users < WORLD_SERVING_MAX) {
        kept->asked_us[kept->move.users] = 0;
    }
}

static uint64_t asked_us_of(const struct judged_service *kept, const struct execution *execution) {
    uint64_t asked_us = kept->asked_us[execution->to];
    return execution_kind_moves(execution->kind) && asked_us != 0 ? asked_us : kept->opened_us;
}

/* Users come: there is enough, or waiting was of no use. A refused pod is no excuse while others
 * are starting (clusters.c). A move to where the users are already, such as an undo, waits for no
 * copies. */
static void judge_copies(struct sim *sim, const struct state *state, uint32_t s) {
    const struct judged_service *kept = &sim->judged->services[s];
    const struct execution *execution = &state->services[s].execution;
    const struct step *wait = find_wait(execution);
    bool prepared = execution->kind == EXECUTION_SWITCHOVER;
    uint64_t asked_us = asked_us_of(kept, execution);
    bool hindered = sim->judged->hindered_us[execution->to] >= asked_us;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        uint32_t capacity = step->zone - TARGET_NUMBER_OF_CAPACITY;
        if (step->kind != STEP_SCALE || step->phase == STEP_RELEASED ||
            wait->phase == STEP_RELEASED || capacity >= JUDGED_CAPACITY_MAX) {
            continue;
        }
        const struct spec_capacity *spec = &state->spec.services[s].capacity[capacity];
        uint32_t percent = prepared ? 100 : spec->enough_percent;
        uint32_t ready = kept->copies[capacity][execution->to].most_ready;
        bool late = sim->now_us - asked_us >= spec->ready_within_ms * 990;
        if (ready * 100 < step->number * percent && (prepared || (!late && !hindered))) {
            sim_broken(sim, "users come to enough capacity (24)",
                       "svc%u: %s has %u of %u ready after %.1f s", s + 1, step->name, ready,
                       step->number, (double)(sim->now_us - asked_us) / 1e6);
        }
    }
}

uint32_t judged_count_witnesses(const struct state *state, uint32_t s, uint32_t region) {
    uint32_t count = 0;
    for (uint32_t n = 0; n < state->node_count; n++) {
        enum opinion_value value = state->services[s].opinions[region][n].value;
        count += value == OPINION_UP || value == OPINION_DEGRADED;
    }
    return count;
}

/* Whether the group's time can have run ahead by so much: most clocks have jumped during the wait,
 * or one clock is ahead, and so many nodes are down that the right clocks are no majority. */
static bool may_time_run_ahead(const struct sim *sim, const struct state *state, uint64_t by_ms,
                               bool has_jumped) {
    uint32_t ahead = 0, right = 0;
    for (uint32_t n = 0; n < sim->node_count; n++) {
        const struct sim_node *node = &sim->nodes[n];
        if (state_find_node(state, node->id) != NONE_INDEX) {
            ahead += node->wall_offset_ms >= (int64_t)by_ms;
            right += node->wall_offset_ms < (int64_t)by_ms && node_state(node) != NULL;
        }
    }
    return 2 * ahead > state->node_count ? has_jumped : ahead > 0 && 2 * right <= state->node_count;
}

/* The wait for capacity has just ended. If no node sees the cold standby alive, only a failover may
 * go on, after `ready_within`. */
static void judge_cold_standby(struct sim *sim, const struct state *state, uint32_t s) {
    const struct service *service = &state->services[s];
    const struct execution *execution = &service->execution;
    const struct spec_service *spec = &state->spec.services[s];
    uint64_t waited_us = sim->now_us - asked_us_of(&sim->judged->services[s], execution);
    if (spec->checks[0].standby != STANDBY_SKIP || execution->to == service->active ||
        execution->turn == TURN_UNDO ||
        (execution->skipped_gates & GATE_BIT(GATE_TARGET_HEALTHY)) != 0 ||
        judged_count_witnesses(state, s, execution->to) > 0) {
        return;
    }
    bool is_early = waited_us < spec->capacity[0].ready_within_ms * 990;
    bool has_jumped = sim->truth.clocks_jumped_us + SIM_SECOND >= sim->now_us - waited_us;
    if (is_early && state->leader_index > execution->decide_index &&
        may_time_run_ahead(sim, state, spec->capacity[0].ready_within_ms - waited_us / SIM_MS,
                           has_jumped)) {
        judge_users_excuse(sim, s, EXCUSE_CLOCKS_JUMPED);
        is_early = false;
    }
    if (execution->kind != EXECUTION_FAILOVER || is_early) {
        sim_broken(sim, "a cold standby passes its checks first (24)",
                   "svc%u: nobody sees %s alive after %.1f s", s + 1, world_regions[execution->to],
                   (double)waited_us / 1e6);
    }
}

static void judge_lowering(struct sim *sim, const struct state *state, uint32_t s) {
    const struct service *service = &state->services[s];
    if (service->active == service->execution.to || service->suspect.open) {
        sim_broken(sim, "capacity is lowered at rest, and elsewhere (23)", "svc%u: %s in %s", s + 1,
                   service->suspect.open ? "suspected" : "active", world_regions[service->active]);
    }
}

static void judge_step_of_capacity(struct sim *sim, const struct state *state, uint32_t s,
                                   uint32_t i) {
    struct judged *judged = sim->judged;
    const struct execution *execution = &state->services[s].execution;
    const struct step *step = &execution->steps[i];
    bool lowers = step->kind == STEP_LOWER;
    if (execution->phase == EXECUTION_CANCELLING && step->phase < STEP_DONE) {
        sim_broken(sim, "a cancel waits for no copies (24)", "svc%u: %s is open", s + 1,
                   step->name);
    }
    if (step->attempts > 0 && step->kind != STEP_CAPACITY) {
        char eid[EID_SIZE];
        eid_format(eid, state->services[s].name, state->incarnation, execution->epoch, i);
        if (lowers && !judged_has_eid(&judged->lowered, eid)) {
            judge_lowering(sim, state, s);
        }
        judged_add_eid(lowers ? &judged->lowered : &judged->raised, eid);
    }
}

void judge_capacity(struct sim *sim, const struct state *state, uint32_t s) {
    const struct judged_service *kept = &sim->judged->services[s];
    const struct execution *execution = &state->services[s].execution;
    const struct step *wait = find_wait(execution);
    bool prepares = wait != NULL && execution->kind == EXECUTION_SWITCHOVER &&
                    wait->phase != STEP_DONE && wait->phase != STEP_RELEASED;
    /* Only the rule makes a move wait for copies. */
    bool must_wait = !sim->options.has_random_rule && sim->options.bad_rule != BAD_RULE_RECKLESS;
    note_asking(sim, state, s);
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (must_wait && step == wait && step->phase == STEP_DONE && kept->phases[i] != STEP_DONE) {
            judge_cold_standby(sim, state, s);
        }
        if (is_of_capacity(step)) {
            judge_step_of_capacity(sim, state, s, i);
        } else if (prepares && judged_is_begun(step)) {
            sim_broken(sim, "a preparation moves nothing (39)", "svc%u: %s has begun", s + 1,
                       step->name);
        } else if (must_wait && wait != NULL && execution->turn != TURN_UNDO &&
                   !kept->opened_at_users && step->kind == STEP_SWITCH &&
                   step->phase == STEP_DONE && kept->phases[i] != STEP_DONE) {
            judge_copies(sim, state, s);
        }
    }
}
