/* Converts what the state remembers from lower feature levels, when FEATURE raises the level. */
#include <string.h>

#include "apply/apply.h"
#include "core/capacity.h"
#include "core/move.h"
#include "core/standing.h"
#include "past/past.h"
#include "plan_rules.h"

/* Called when the group reaches feature level 2. From that level on, only automatic moves start a
 * service's cooldown. So recompute the start of the cooldown (last_move_end_ms) from
 * recent_move_ms, which lists only automatic moves. */
static void forget_moves_by_people(struct state *state) {
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        struct service *service = &state->services[s];
        service->last_move_end_ms = 0;
        for (uint32_t i = 0; i < RECENT_MOVE_MAX; i++) {
            service->last_move_end_ms =
                larger(service->last_move_end_ms, service->recent_move_ms[i]);
        }
    }
}

/* Called when the group reaches feature level 3. For each service without an open execution,
 * forgets how many replicas its last move asked for (the field `asked` of struct raise). Below
 * level 3, people were free to scale down after a move, so Noctua must not now report those
 * replicas as missing. The field `unmet`, which records requests whose replicas never all became
 * ready, is kept. */
static void forget_old_raises(struct state *state) {
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        struct service *service = &state->services[s];
        if (!execution_is_open(&service->execution)) {
            service->raise = capacity_last_raise(state, s);
            memset(service->raise.asked, 0, sizeof service->raise.asked);
        }
    }
}

/* Gives an open move from before level 4 what later moves record as they go. */
static void add_stages(struct state *state, uint32_t service) {
    const struct spec_service *spec = &state->spec.services[service];
    struct service *s = &state->services[service];
    struct execution *execution = &s->execution;
    execution->is_beyond_latch =
        spec_has_latch(spec) && execution->to != spec->latch.region && execution->to != spec->home;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        struct step *step = &execution->steps[i];
        step->start_index = step->started_wall_ms != 0 ? execution->begun_index : 0;
    }
    if (!move_has_switched(execution)) {
        standing_note_move(state, service);
    } else if (execution->from != execution->to && execution->from < state->spec.region_count) {
        /* The old rules counted a move at its end. Today's count it when the users arrive. */
        s->users_behind = UINT32_C(1) << execution->from;
        move_note_redirect(state, service);
    }
}

/* Puts the service's last move under the leader's rule. Where the state doesn't tell what a ruled
 * move would know, the careful value stays: the zones may have been touched, an undo has no
 * evidence for another destination, and a move that was counted isn't counted again. */
static void convert_move(struct state *state, uint32_t service) {
    struct execution *execution = &state->services[service].execution;
    bool had_stages = execution_has_stages(execution);
    execution->has_stages = execution->is_ruled = true;
    if (!execution_is_open(execution)) {
        return;
    }
    execution->has_evidence = execution->automatic && execution->turn != TURN_UNDO;
    if (!had_stages) {
        add_stages(state, service);
    }
}

void past_raise_level(struct state *state, uint32_t level) {
    if (!state_has(state, FEATURE_AUTOMATIC_COOLDOWN)) {
        forget_moves_by_people(state);
    }
    if (!state_has(state, FEATURE_LASTING_RAISE) && level_has(level, FEATURE_LASTING_RAISE)) {
        forget_old_raises(state);
    }
    state->feature_level = level;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (state_has(state, FEATURE_CONVERTED_MOVES) &&
            past_is_old_move(&state->services[s].execution)) {
            convert_move(state, s);
        }
    }
}
