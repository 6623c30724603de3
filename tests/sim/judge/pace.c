/* Invariant 9, by the judge's own book of automatic moves and committed time. */
#include "core/policy.h"
#include "core/promise.h"
#include "private.h"

#define FALSE_ALARMS 5 /* so many within FALSE_ALARMS_MS make a window longer */
#define FALSE_ALARMS_MS UINT64_C(1800000)
#define LONGER 4
#define FRUITLESS_MS UINT64_C(3600000) /* two fruitless cut-overs within it bound the next */
#define FRUITLESS_BOUND "fruitless cut-overs are bounded (9)"

bool judged_is_of_cut_over(enum step_kind kind) {
    return kind == STEP_LEASE || kind == STEP_PREFER || kind == STEP_PROMOTE ||
           kind == STEP_FORCE || kind == STEP_BEFORE_SWITCH || kind == STEP_SWITCH;
}

bool judged_has_cut_over(const struct execution *execution) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (judged_is_of_cut_over(step->kind) && step->start_index != 0) {
            return true;
        }
    }
    return false;
}

static bool has_sent_promotion(const struct execution *execution) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (judged_is_of_cut_over(step->kind) && step->attempts > 0 &&
            step->phase != STEP_REFUSED) {
            return true;
        }
    }
    return false;
}

bool judged_may_have_promoted(const struct service *service) {
    return service->half_moved || service->promoted_away || has_sent_promotion(&service->execution);
}

bool judged_is_cooling(const struct judged *judged, const struct state *state, uint32_t s) {
    uint64_t cooled_ms = judged->services[s].pace.cooled_ms;
    return cooled_ms != 0 &&
           state->time_ms < cooled_ms + state->spec.services[s].policy.cooldown_ms;
}

static uint32_t count_within(const uint64_t times_ms[MOVE_END_KEPT_MAX], uint64_t window_ms,
                             const struct state *state) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < MOVE_END_KEPT_MAX; i++) {
        count += times_ms[i] != 0 && times_ms[i] + window_ms > state->time_ms;
    }
    return count;
}

bool judged_has_used_moves(const struct judged *judged, const struct state *state, uint32_t s) {
    const struct spec_policy *policy = &state->spec.services[s].policy;
    return count_within(judged->services[s].pace.counted_ms, policy->max_moves_window_ms, state) >=
           policy->max_moves;
}

uint64_t judged_window_ms(const struct judged *judged, const struct state *state, uint32_t s) {
    uint64_t confirm_ms = state->spec.services[s].policy.confirm_ms;
    uint32_t count = count_within(judged->services[s].pace.false_alarms_ms, FALSE_ALARMS_MS, state);
    return count >= FALSE_ALARMS ? LONGER * confirm_ms : confirm_ms;
}

static bool were_fruitless(const struct judged_pace *pace, const struct state *state) {
    return pace->fruitless_ms[1] != 0 && state->time_ms < pace->fruitless_ms[1] + FRUITLESS_MS;
}

/* The bound yields if the users' region has since been dead for four times `confirm`. An open
 * suspicion shows since when it has been failing. */
bool judged_is_bounded(const struct judged *judged, const struct state *state, uint32_t s) {
    const struct judged_service *kept = &judged->services[s];
    const struct suspect *suspect = &state->services[s].suspect;
    uint64_t since_ms = kept->pace.fruitless_ms[0];
    since_ms = suspect->open && suspect->since_ms > since_ms ? suspect->since_ms : since_ms;
    return were_fruitless(&kept->pace, state) &&
           (kept->voted_down_us[kept->move.users] == 0 ||
            state->time_ms < since_ms + LONGER * state->spec.services[s].policy.confirm_ms);
}

/* The move out of a dead region that hasn't answered since the users arrived is exempt, but not
 * twice in a row. Only the leader's rule knows whether the region has answered. */
static bool may_be_exempt(const struct sim *sim, uint32_t s) {
    const struct judged_service *kept = &sim->judged->services[s];
    return kept->voted_down_us[kept->move.active] != 0 && !kept->pace.was_exempt &&
           (!kept->pace.has_answered || sim->options.has_random_rule);
}

/* A turn belongs to the move whose place it takes. */
void judge_pace(struct sim *sim, const struct state *state, uint32_t s) {
    struct judged_pace *pace = &sim->judged->services[s].pace;
    const struct execution *execution = &state->services[s].execution;
    bool is_turn = judged_is_turn(execution);
    if (execution->turn != TURN_UNDO && judged_is_bounded(sim->judged, state, s)) {
        sim_broken(sim, FRUITLESS_BOUND, "svc%u tries %s after two of them", s + 1,
                   world_regions[execution->to]);
    }
    if (!is_turn) {
        pace->is_exempt = execution_kind_moves(execution->kind) && may_be_exempt(sim, s) &&
                          (judged_is_cooling(sim->judged, state, s) ||
                           judged_has_used_moves(sim->judged, state, s));
    }
    if (pace->is_exempt) {
        return;
    }
    if (!is_turn && judged_is_cooling(sim->judged, state, s)) {
        sim_broken(sim, "cooldown (9)", "svc%u was decided too soon after its last move", s + 1);
    }
    if (!is_turn && judged_has_used_moves(sim->judged, state, s)) {
        sim_broken(sim, "moves a window (9)", "svc%u has made as many as `max_moves` allows",
                   s + 1);
    }
}

static uint64_t now_ms(const struct state *state) {
    return state->time_ms > 0 ? state->time_ms : 1;
}

static void count_move(struct judged_pace *pace, const struct state *state) {
    pace->counted_ms[pace->count++ % MOVE_END_KEPT_MAX] = now_ms(state);
}

/* A window for `down` that an opinion closes was a false alarm, unless a NOTE had confirmed it. */
static void note_window(struct judged_pace *pace, const struct state *state, uint32_t s,
                        const struct command *command) {
    const struct suspect *suspect = &state->services[s].suspect;
    bool by_votes =
        command == NULL || command->kind == COMMAND_OPINION || command->kind == COMMAND_EXPIRE;
    if (pace->is_suspected && !suspect->open && by_votes) {
        pace->false_alarms_ms[pace->false_alarm_count++ % MOVE_END_KEPT_MAX] = now_ms(state);
    }
    pace->is_suspected = suspect->open && !suspect->of_errors && suspect->note == NOTE_NONE;
}

static bool has_written_latch(const struct execution *execution) {
    bool has = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        has = has || (step_is_latch(&execution->steps[i]) && execution->steps[i].attempts > 0);
    }
    return has;
}

/* An automatic move counts, and starts `cooldown`, when it moves the users. */
void judge_pace_arrival(struct sim *sim, const struct state *state, uint32_t s) {
    struct judged_pace *pace = &sim->judged->services[s].pace;
    pace->arrived_us = sim->now_us;
    pace->has_answered = pace->may_be_fruitless = false;
    pace->is_by_latch = has_written_latch(&state->services[s].execution);
    if (!pace->is_move) {
        return;
    }
    pace->was_exempt = pace->is_automatic && pace->is_exempt;
    if (pace->is_automatic) {
        pace->cooled_ms = now_ms(state);
    }
    if (pace->is_automatic && !pace->is_exempt) {
        count_move(pace, state);
    }
}

/* Users have arrived when the records are in sync, or Route 53 has had the time to follow the
 * latch. Votes from just after the arrival may rest on earlier probes. */
void judge_pace_answer(struct sim *sim, const struct state *state, uint32_t s) {
    struct judged_pace *pace = &sim->judged->services[s].pace;
    const struct execution *execution = &state->services[s].execution;
    bool is_by_latch = pace->is_by_latch || has_written_latch(execution);
    uint64_t seen_us =
        2 * truth_notice_us(sim, state, s) + (is_by_latch ? LATCH_FOLLOWS_MS * SIM_MS : 0);
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (!step_is_latch(step) && step->kind == STEP_DNS && step->phase == STEP_ACCEPTED) {
            pace->arrived_us = sim->now_us;
        }
    }
    pace->has_answered |=
        sim->now_us - pace->arrived_us > seen_us && truth_observed_us(sim, NONE_INDEX) > seen_us;
}

static void note_fruitless(struct judged_pace *pace, const struct state *state) {
    pace->fruitless_ms[1] = pace->fruitless_ms[0];
    pace->fruitless_ms[0] = now_ms(state);
    pace->may_be_fruitless = false;
}

static bool only_awaits_lease(const struct state *state, const struct execution *execution,
                              uint64_t lease_ms) {
    struct execution rest = *execution;
    for (uint32_t i = 0; i < rest.step_count; i++) {
        uint64_t half_ms = rest.steps[i].started_wall_ms + lease_ms / 2;
        bool has_waited = rest.steps[i].phase == STEP_DONE && rest.steps[i].ended_wall_ms > half_ms;
        if (rest.steps[i].kind == STEP_LEASE && !has_waited && state->time_ms <= half_ms) {
            rest.steps[i] = (struct step){.kind = STEP_LEASE};
        }
    }
    return !judged_has_cut_over(&rest);
}

/* A cut-over that a person has cancelled isn't fruitless, but it starts `cooldown`. */
static void note_cut_over(struct judged_pace *pace, const struct state *state, uint32_t s,
                          uint32_t users) {
    const struct execution *execution = &state->services[s].execution;
    bool has_succeeded = execution->result == RESULT_DONE || execution->result == RESULT_RELEASED;
    if (pace->is_automatic && execution->to != users && execution->cancelled &&
        !execution->withdrawn && !execution_is_open(execution)) {
        pace->cooled_ms = now_ms(state);
    }
    pace->may_be_fruitless =
        execution->kind != EXECUTION_SWITCHOVER &&
        !only_awaits_lease(state, execution, state->spec.services[s].policy.lease_ms) &&
        execution->to != users && !has_succeeded && (!execution->cancelled || execution->withdrawn);
    if (pace->may_be_fruitless && !execution_is_open(execution)) {
        note_fruitless(pace, state);
    }
}

/* Another execution has come, perhaps in the place of an open one. */
static void note_next(struct judged_pace *pace, const struct state *state,
                      const struct execution *execution) {
    if (pace->may_be_fruitless) {
        note_fruitless(pace, state);
    }
    pace->is_exempt = pace->is_exempt && execution->automatic;
    pace->index = execution->decide_index;
    pace->is_move = execution_kind_moves(execution->kind);
    pace->is_open = false;
}

/* The gates must not hold more than the book says either. */
void judge_gates_of_pace(struct sim *sim, const struct state *state, uint32_t s) {
    if (state->time_ms < policy_cooldown_end_ms(state, s) &&
        !judged_is_cooling(sim->judged, state, s)) {
        sim_broken(sim, "cooldown (9)", "svc%u is held, although no move has started it", s + 1);
    }
    if (state->time_ms < policy_flapping_end_ms(state, s) &&
        !judged_has_used_moves(sim->judged, state, s) &&
        !were_fruitless(&sim->judged->services[s].pace, state)) {
        sim_broken(sim, "moves a window (9)", "svc%u is held before it has reached a bound", s + 1);
    }
}

void judge_note_pace(struct sim *sim, const struct state *state, uint32_t s,
                     const struct command *command) {
    struct judged_pace *pace = &sim->judged->services[s].pace;
    const struct execution *execution = &state->services[s].execution;
    bool moves = execution_kind_moves(execution->kind) && execution->begun_index != 0;
    note_window(pace, state, s, command);
    if (execution->decide_index != pace->index) {
        note_next(pace, state, execution);
    }
    bool goes_on = pace->is_open || execution_is_open(execution);
    pace->is_open = execution_is_open(execution);
    pace->is_automatic = moves && execution->automatic;
    if (execution_kind_moves(execution->kind) && goes_on) {
        note_cut_over(pace, state, s, sim->judged->services[s].move.users);
    }
}
