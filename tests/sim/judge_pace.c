/* Invariant 9, by the judge's own book of automatic moves and committed time. */
#include "judge_private.h"

#define FALSE_ALARMS 5 /* within the next time make a window longer */
#define FALSE_ALARMS_MS UINT64_C(1800000)
#define LONGER 4

bool judged_is_of_cut_over(enum step_kind kind) {
    return kind == STEP_LEASE || kind == STEP_PREFER || kind == STEP_PROMOTE ||
           kind == STEP_FORCE || kind == STEP_BEFORE_SWITCH || kind == STEP_SWITCH;
}

bool judged_may_have_promoted(const struct service *service) {
    return service->half_moved || service->promoted_away;
}

/* A group of the first release counts also what people moved. */
bool judged_is_cooling(const struct judged *judged, const struct state *state, uint32_t s) {
    const struct judged_pace *pace = &judged->services[s].pace;
    uint64_t end_ms = state->feature_level < 2 ? pace->end_ms : pace->cooled_ms;
    bool untimed = state->feature_level < 2 && pace->end_untimed;
    end_ms = pace->cools_at_once ? state->time_ms : end_ms;
    return untimed ||
           (end_ms != 0 && state->time_ms < end_ms + state->spec.services[s].policy.cooldown_ms);
}

bool judged_has_used_moves(const struct judged *judged, const struct state *state, uint32_t s) {
    const struct judged_pace *pace = &judged->services[s].pace;
    const struct spec_policy *policy = &state->spec.services[s].policy;
    uint32_t recent = 0;
    for (uint32_t i = 0; i < pace->count && i < MOVE_END_KEPT_MAX; i++) {
        recent += pace->counted_ms[i] + policy->max_moves_window_ms > state->time_ms;
    }
    return recent >= policy->max_moves;
}

uint64_t judged_window_ms(const struct judged *judged, const struct state *state, uint32_t s) {
    uint64_t confirm_ms = state->spec.services[s].policy.confirm_ms;
    return judged->services[s].window_count >= FALSE_ALARMS ? LONGER * confirm_ms : confirm_ms;
}

void judge_pace(struct sim *sim, const struct state *state, uint32_t s) {
    if (judged_is_cooling(sim->judged, state, s)) {
        sim_broken(sim, "cooldown (9)", "svc%u was decided too soon after the end of its last move",
                   s + 1);
    }
    if (judged_has_used_moves(sim->judged, state, s)) {
        sim_broken(sim, "moves a window (9)", "svc%u has made as many as `max_moves` allows",
                   s + 1);
    }
}

static bool has_begun_cut_over(const struct execution *execution) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (judged_is_of_cut_over(step->kind) && step->phase != STEP_WAITING &&
            step->phase != STEP_REFUSED && step->phase != STEP_RELEASED) {
            return true;
        }
    }
    return false;
}

static void note_end(struct judged_pace *pace, const struct state *state, bool counts, bool cools) {
    if (counts) {
        pace->counted_ms[pace->count++ % MOVE_END_KEPT_MAX] = state->time_ms;
    }
    pace->cooled_ms = cools ? state->time_ms : pace->cooled_ms;
}

void judge_note_pace(struct sim *sim, const struct state *state, uint32_t s) {
    struct judged_pace *pace = &sim->judged->services[s].pace;
    const struct execution *execution = &state->services[s].execution;
    bool is_open = execution_is_open(execution);
    bool is_new = execution->decide_index != pace->index;
    bool moves = execution_kind_moves(execution->kind) && execution->begun_index != 0;
    if (is_new && pace->is_open && pace->is_automatic) {
        pace->end_ms = state->time_ms;
        note_end(pace, state, true, true);
    }
    if (is_new) {
        pace->index = execution->decide_index;
        pace->has_stages = state->feature_level >= USERS_LEVEL;
        pace->has_cut_over = false;
    }
    pace->has_cut_over = pace->has_cut_over || has_begun_cut_over(execution);
    if (!is_new && pace->is_open && !is_open && moves) {
        bool counts = pace->has_stages ? pace->has_cut_over : !execution->withdrawn;
        note_end(pace, state, execution->automatic && counts,
                 execution->automatic && !execution->withdrawn);
        /* By the clocks at DECIDE or since; a person's move may end long after the last TICK. */
        if (!execution->withdrawn) {
            pace->end_untimed =
                !execution->automatic && state->tick_index < execution->decide_index;
            pace->end_ms = state->time_ms;
        }
    } else if (pace->end_untimed && state->tick_index == state->applied_index) {
        pace->end_untimed = false;
        pace->end_ms = state->time_ms;
    }
    pace->is_open = is_open;
    pace->is_automatic = moves && execution->automatic;
    pace->cools_at_once = is_open && pace->is_automatic &&
                          state->services[s].active == execution->to &&
                          judged_yielding(execution) == YIELDS_TO_ALL;
}
