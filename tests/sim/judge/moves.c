/* Invariant 38: whatever the leader's rule answers, a move keeps to "What apply checks" in
 * docs/internals/protocol.md. The judge keeps its own books of the committed votes, of the users'
 * region, and of the evidence that a move rests on. Nothing here asks whether a move is wise. */
#include "core/move.h"
#include "core/policy.h"
#include "core/standing.h"
#include "private.h"

#define STANDINGS "standings follow the votes (38)"
#define TURNED "only some moves are turned (38)"
#define ENDED "only some moves are ended (38)"
#define EVIDENCE "a turn away from the users has evidence (38)"
#define REPORT_US (3 * SIM_SECOND) /* the age of a majority's clocks in a group that works well */
#define LATE_DEATH_MS 10000        /* more than the clocks of a majority may differ */

/* --- votes --- */

typedef bool opinion_test(const struct opinion *opinion);

static bool says_down(const struct opinion *opinion) {
    return opinion->value == OPINION_DOWN;
}

static bool says_alive(const struct opinion *opinion) {
    return opinion->value != OPINION_UNKNOWN && opinion->value != OPINION_DOWN;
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

/* A region becomes dead when it has been voted down for `confirm`: not before, and soon after. */
static void judge_death(struct sim *sim, const struct state *state, uint32_t s, uint32_t region) {
    struct judged_service *kept = &sim->judged->services[s];
    enum standing standing = standing_by_votes(state, s, region);
    if (standing == STANDING_DEAD && !kept->stood_dead[region] &&
        kept->voted_down_us[region] != NEVER_ANSWERED) {
        judge_is_dead(sim, state, s, region, "a standing has become `dead`");
    }
    kept->stood_dead[region] = standing == STANDING_DEAD;
    if (standing != STANDING_FAILING) {
        kept->failing_ms[region] = 0;
        return;
    }
    if (kept->failing_ms[region] == 0 && state->tick_index == state->applied_index) {
        kept->failing_ms[region] = state->time_ms;
    }
    uint64_t down_ms =
        kept->failing_ms[region] == 0 ? 0 : state->time_ms - kept->failing_ms[region];
    bool is_late = down_ms > state->spec.services[s].policy.confirm_ms + LATE_DEATH_MS &&
                   sim->counts[SIM_CLOCK_JUMP] == 0 && state->tick_index == state->applied_index;
    if (is_late && !sim->options.without_standings) {
        sim_broken(sim, STANDINGS, "svc%u: %s has been failing for %.0f s, and isn't dead", s + 1,
                   world_regions[region], (double)down_ms / 1e3);
    }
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
            sim_broken(sim, STANDINGS, "svc%u: missing votes have changed the standing of %s",
                       s + 1, world_regions[r]);
        }
        *stood_down = stands_down;
        judge_death(sim, state, s, r);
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
        sim_broken(sim, STANDINGS, "svc%u: %s, although %s %s", s + 1, action,
                   world_regions[region],
                   since_us == 0 ? "isn't voted down" : "was voted down less than `confirm` ago");
    }
}

/* --- the users' region --- */

/* An armed latch moves users only between home and its own region. */
static bool moves_users(const struct service *service, const struct step *step) {
    bool is_taken = step->phase == STEP_ACCEPTED || step->phase == STEP_DONE;
    return step->kind == STEP_DNS && is_taken &&
           (!step_is_latch(step) || (service->armed && service->execution.to <= LATCH_REGION));
}

/* Whoever releases a step `dns` is responsible for the records. */
static bool have_users_arrived(const struct service *service) {
    const struct execution *execution = &service->execution;
    bool have = judged_has_switched(execution) && execution_find_step(execution, STEP_DNS) == NULL;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        have = have || moves_users(service, &execution->steps[i]);
    }
    bool has_succeeded = execution->result == RESULT_DONE || execution->result == RESULT_RELEASED;
    return execution->to == service->active &&
           (have || (execution_kind_moves(execution->kind) && has_succeeded));
}

static void note_arrival(struct sim *sim, const struct state *state, uint32_t s) {
    struct judged_move *move = &sim->judged->services[s].move;
    move->users = state->services[s].active;
    move->has_evidence = false; /* one failure moves the users once */
    judge_pace_arrival(sim, state, s);
}

/* A move with only its latch or its copies left has succeeded, even if another operation ends it.
 */
void judge_note_replaced(struct sim *sim, const struct state *state, uint32_t s) {
    const struct judged_service *kept = &sim->judged->services[s];
    const struct event *end = judged_find_event(state, EVENT_MOVE_ENDED);
    if (state->services[s].execution.decide_index == state->applied_index &&
        kept->open_index != 0 && kept->move.is_move && kept->move.users != kept->move.active &&
        end != NULL && (end->value == RESULT_DONE || end->value == RESULT_RELEASED)) {
        note_arrival(sim, state, s);
    }
}

static void note_users(struct sim *sim, const struct state *state, uint32_t s) {
    struct judged_move *move = &sim->judged->services[s].move;
    const struct service *service = &state->services[s];
    bool follow_switch =
        !execution_kind_moves(service->execution.kind) && move->users == move->active;
    if (move->users != service->active && (follow_switch || have_users_arrived(service))) {
        note_arrival(sim, state, s);
    }
    if (service->adopted && move->users != move_users_region(service)) {
        sim_broken(sim, "Noctua knows where it has sent the users (38)", "svc%u: to %s", s + 1,
                   world_regions[move->users]);
    }
}

/* Once the first zone has changed, the other zones still name the origin. An undo only confirms
 * where the users are, unless the move before it has left a debt. */
void judge_records_attempt(struct sim *sim, const struct state *state, uint32_t s) {
    const struct execution *execution = &state->services[s].execution;
    uint32_t users = sim->judged->services[s].move.users;
    bool only_confirms =
        execution->turn == TURN_UNDO && execution_find_step(execution, STEP_SETTLE) == NULL;
    if ((execution->skipped_gates & GATE_BIT(GATE_TARGET_HEALTHY)) == 0 && !only_confirms &&
        is_voted(state, s, execution->to, says_down)) {
        judge_is_dead(sim, state, s, users == execution->to ? execution->from : users,
                      "records lead to a region that is voted down");
    }
}

/* --- replacing a move --- */

/* Noctua may replace its own move, and a switchover of a whole service. */
static bool is_replaceable(const struct service *service) {
    const struct execution *execution = &service->execution;
    bool is_up_to_noctua = execution->automatic
                               ? execution->begun_index != 0
                               : execution->kind == EXECUTION_SWITCHOVER && !service->half_moved;
    return execution_kind_moves(execution->kind) && execution_is_open(execution) &&
           is_up_to_noctua && execution->phase != EXECUTION_CANCELLING &&
           (execution->skipped_gates & GATE_BIT(GATE_TARGET_HEALTHY)) == 0 &&
           execution_find_step(execution, STEP_FORCE) == NULL;
}

/* A move may be turned until it has switched and the users have arrived. */
void judge_turn(struct sim *sim, const struct state *state, uint32_t s) {
    const struct judged_service *kept = &sim->judged->services[s];
    const struct judged_move *old = &kept->move;
    const struct service *service = &state->services[s];
    const struct execution *execution = &service->execution;
    enum service_mode mode = state->spec.services[s].mode;
    bool undoes = execution->to == old->users;
    bool was_under_way = old->to != old->users || old->active != old->users || !old->has_switched;
    /* Only a promotion that readings can disprove is worth repeating. */
    bool may_repeat = old->awaits_databases && (old->has_evidence || old->has_left_dead_region);
    if (!(old->is_replaceable || old->has_lapsed_takeover) || !was_under_way ||
        (execution->to == old->to && !may_repeat) || undoes != (execution->turn == TURN_UNDO)) {
        sim_broken(sim, TURNED, "%s: the %s %s to %s was %s", service->name,
                   kept->open.automatic ? "automatic" : "ordered",
                   execution_kind_text(kept->open.kind), world_regions[old->to],
                   undoes ? "undone" : "redirected");
    }
    bool needs_evidence = !undoes && execution->to != old->active;
    if (needs_evidence && !old->has_evidence && !old->has_left_dead_region) {
        sim_broken(sim, EVIDENCE, "%s: no failure was confirmed, and epoch %llu leads to %s",
                   service->name, (unsigned long long)execution->epoch,
                   world_regions[execution->to]);
    }
    if (state->halted || (mode != MODE_AUTO && (kept->approved_epoch != execution->epoch ||
                                                kept->approved_to != execution->to))) {
        sim_broken(sim, "one approval a turn (7)", "%s was turned in mode %s%s", service->name,
                   mode_text(mode), state->halted ? ", although automation is halted" : "");
    }
}

/* Ending a move needs no permission, so it must leave every part of the service where it was. A
 * move also ends when its copies can't come. */
static void judge_end_of_move(struct sim *sim, const struct state *state, uint32_t s) {
    const struct judged_move *old = &sim->judged->services[s].move;
    const struct service *service = &state->services[s];
    if (!old->is_replaceable || judged_may_have_promoted(service) || old->to == old->active ||
        old->users != old->active) {
        sim_broken(sim, ENDED, "%s: the %s %s to %s was ended", service->name,
                   service->execution.automatic ? "automatic" : "ordered",
                   execution_kind_text(service->execution.kind), world_regions[old->to]);
    }
}

void judge_note_move(struct sim *sim, const struct state *state, uint32_t s) {
    const struct judged_service *kept = &sim->judged->services[s];
    struct judged_move *move = &sim->judged->services[s].move;
    const struct service *service = &state->services[s];
    const struct execution *execution = &service->execution;
    bool is_open = execution_is_open(execution);
    bool is_move = execution_kind_moves(execution->kind);
    if (execution->decide_index == state->applied_index && !judged_is_turn(execution)) {
        move->has_evidence = execution->automatic && execution->kind == EXECUTION_FAILOVER;
    } else if (execution->decide_index == state->applied_index && move->has_left_dead_region) {
        move->has_evidence |= execution->to != move->users && execution->to != move->active;
    }
    if (kept->open_index == execution->decide_index && !is_open && is_move &&
        execution->withdrawn) {
        judge_end_of_move(sim, state, s);
    }
    note_users(sim, state, s);
    move->has_evidence = move->has_evidence && is_open;
    move->has_left_dead_region = is_open && move->users != service->active &&
                                 move->users < REGION_MAX &&
                                 standing_of(state, s, move->users) == STANDING_DEAD;
    move->is_replaceable = is_replaceable(service);
    move->has_lapsed_takeover =
        is_move && execution->result == RESULT_LAPSED && service->half_moved;
    move->has_switched = judged_has_switched(execution);
    const struct step *proof = execution_find_step(execution, STEP_WRITABLE);
    move->awaits_databases = is_open && proof != NULL && proof->phase == STEP_INTENDED;
    move->is_move = is_move;
    move->to = execution->to;
    move->active = service->active;
    if (service->adopted && is_voted(state, s, move->users, says_alive)) {
        judge_pace_answer(sim, state, s);
    }
}
