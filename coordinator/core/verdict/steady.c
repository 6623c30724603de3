#include "core/steady.h"

#include "apply/apply.h"
#include "base/text.h"
#include "core/capacity.h"
#include "core/errors.h"
#include "core/policy.h"
#include "plan_rules.h"
#include "words.h"

uint64_t steady_confirm_ms(const struct state *state, uint32_t service) {
    uint64_t confirm_ms = state->spec.services[service].policy.confirm_ms;
    return service_recent_unsuspects(state, service) >= FLAP_MAX ? FLAP_CONFIRM_FACTOR * confirm_ms
                                                                 : confirm_ms;
}

bool steady_is_voted_down(const struct state *state, uint32_t service, uint32_t region) {
    struct votes votes;
    votes_count(state, service, region, &votes);
    return votes.down + (votes.own == OPINION_DOWN) >= votes.need;
}

uint64_t steady_from_ms(const struct state *state, uint32_t service, uint32_t region) {
    uint64_t back_ms = state->services[service].back_ms[region];
    return back_ms == 0 || back_ms >= STEADY_UNDATED
               ? back_ms
               : back_ms + state->spec.services[service].policy.confirm_ms;
}

bool steady_region_is(const struct state *state, uint32_t service, uint32_t region) {
    return state->services[service].back_ms[region] == 0 ||
           capacity_is_cold(state, service, region);
}

bool steady_holds_switch(const struct state *state, uint32_t service) {
    const struct execution *execution = &state->services[service].execution;
    if (!execution->automatic || !execution_is_open(execution) ||
        execution->phase == EXECUTION_CANCELLING) {
        return false;
    }
    bool is_to_switch = false;
    bool is_raised = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        is_to_switch = is_to_switch || (step->kind == STEP_SWITCH && step->phase == STEP_WAITING);
        is_raised = is_raised || (step->kind == STEP_CAPACITY && step->phase == STEP_DONE);
    }
    /* This adds only a cold standby that has had its time, while users are served at home. */
    bool is_worse = is_raised && steady_is_voted_down(state, service, execution->to) &&
                    votes_say_alive(state, service, state->services[service].active);
    bool is_useless = errors_make_move_useless(state, service, execution->to) &&
                      !execution_has_promoted(execution);
    return is_to_switch &&
           (is_worse || is_useless || !steady_region_is(state, service, execution->to));
}

bool execution_has_promoted(const struct execution *execution) {
    bool has = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        has = has || step_may_promote(&execution->steps[i]);
    }
    return has;
}

void steady_note_votes(struct state *state, uint32_t service, uint32_t region) {
    uint64_t *back_ms = &state->services[service].back_ms[region];
    if (state->feature_level < 3) {
        return;
    }
    if (steady_is_voted_down(state, service, region)) {
        *back_ms = STEADY_DOWN;
    } else if (*back_ms == STEADY_DOWN && votes_say_alive(state, service, region)) {
        *back_ms = STEADY_UNDATED;
    }
}

/* Users are served where they are, and nothing of the move would have to be undone. */
static bool may_withdraw(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    return steady_holds_switch(state, service) && s->execution.phase == EXECUTION_RUNNING &&
           !execution_has_promoted(&s->execution) && votes_say_alive(state, service, s->active) &&
           steady_region_is(state, service, s->active);
}

/* Not by committed time: after clocks were ahead it stands still, perhaps for hours. */
void steady_note_time(struct apply *a, uint64_t clocks_ms) {
    struct state *state = a->state;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        for (uint32_t r = 0; r < state->spec.region_count; r++) {
            uint64_t *back_ms = &state->services[s].back_ms[r];
            if (*back_ms == 0 || *back_ms == STEADY_DOWN || clocks_ms == 0) {
                continue;
            }
            *back_ms =
                *back_ms > clocks_ms ? clocks_ms : *back_ms; /* undated, or clocks went back */
            *back_ms = steady_from_ms(state, s, r) <= clocks_ms ? 0 : *back_ms;
        }
        if (may_withdraw(state, s)) {
            execution_withdraw(a, s, WORDS_WITHDRAWN);
        }
    }
}
