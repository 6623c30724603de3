/* Implements core/capacity.h and core/restart_strategy.h. See docs/topics/capacity.md for the
 * behaviour that users see. */
#include "core/capacity.h"

#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "core/move.h"
#include "core/policy.h"
#include "core/restart_strategy.h"
#include "core/tries.h"
#include "past/past.h"
#include "plan_rules.h"

uint32_t capacity_wanted(const struct state *state, uint32_t service, uint32_t capacity) {
    assert(service < SERVICE_MAX);
    assert(capacity < CAPACITY_MAX);
    const struct spec_capacity *spec = &state->spec.services[service].capacity[capacity];
    uint32_t usual =
        spec->replicas != 0 ? spec->replicas : state->services[service].peaks[capacity];
    return usual > spec->minimum ? usual : spec->minimum;
}

uint32_t capacity_enough(const struct spec_capacity *capacity, uint32_t wanted) {
    uint64_t part = (uint64_t)wanted * capacity->enough_percent;
    return (uint32_t)((part + 99) / 100);
}

static bool scales_down_to_zero(const struct spec_service *spec) {
    bool any = false;
    for (uint32_t i = 0; i < spec->capacity_count; i++) {
        any = any || (spec->capacity[i].has_standby && spec->capacity[i].standby == 0);
    }
    return any;
}

/* Whether the region has critical checks, and all of them have `standby: skip`. */
static bool checks_skip_region(const struct spec_service *spec, uint32_t region) {
    uint32_t checks = 0;
    uint32_t skipping = 0;
    for (uint32_t i = 0; i < spec->check_count; i++) {
        const struct spec_check *check = &spec->checks[i];
        if (spec_check_vouches(check) && check->url[region][0] != '\0') {
            checks++;
            skipping += check->standby == STANDBY_SKIP;
        }
    }
    return checks > 0 && skipping == checks;
}

bool capacity_rests_cold(const struct state *state, uint32_t service, uint32_t region) {
    const struct spec_service *spec = &state->spec.services[service];
    return !past_lacks_cold_standbys(state, spec) && scales_down_to_zero(spec) &&
           spec_may_serve(&state->spec, service, region) && checks_skip_region(spec, region);
}

bool capacity_is_cold(const struct state *state, uint32_t service, uint32_t region) {
    const struct service *s = &state->services[service];
    return s->adopted && region != s->active && capacity_rests_cold(state, service, region);
}

uint32_t capacity_warming_region(const struct state *state, uint32_t service) {
    const struct execution *execution = &state->services[service].execution;
    bool moves = execution_is_open(execution) && execution_kind_moves(execution->kind);
    return moves && capacity_is_cold(state, service, execution->to) ? execution->to : NONE_INDEX;
}

bool capacity_is_being_left(const struct service *service, uint32_t region) {
    const struct execution *execution = &service->execution;
    return execution_has_stages(execution) && execution_is_open(execution) &&
           region != execution->to &&
           (region == execution->from || region == move_users_region(service));
}

uint32_t capacity_probed_regions(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    uint32_t warming = capacity_warming_region(state, service);
    uint32_t regions = 0;
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        bool is_probed = r == warming || r == tries_probed_region(s) ||
                         capacity_is_being_left(s, r) || s->ruling.regions[r].due_ms != 0;
        regions |= (uint32_t)(is_probed && capacity_is_cold(state, service, r)) << r;
    }
    return regions;
}

bool capacity_awaits_checks(const struct state *state, uint32_t service) {
    const struct execution *execution = &state->services[service].execution;
    uint32_t region =
        execution->kind == EXECUTION_TRY ? execution->to : capacity_warming_region(state, service);
    uint32_t skip = execution->skipped_gates;
    return region != NONE_INDEX && (skip & GATE_BIT(GATE_TARGET_HEALTHY)) == 0 &&
           !votes_say_alive(state, service, region);
}

uint32_t capacity_of_step(const struct spec_service *spec, const struct step *step) {
    static const char prefix[] = "scale-";
    bool raises = step->kind == STEP_SCALE && text_starts_with(step->name, prefix);
    return raises ? spec_find_capacity(spec, step->name + strlen(prefix)) : NONE_INDEX;
}

uint32_t capacity_still_raised(const struct service *service, uint32_t region) {
    const struct execution *execution = &service->execution;
    uint32_t capacity_bits = 0;
    for (uint32_t i = 0; i < execution->step_count && execution->to == region; i++) {
        const struct step *step = &execution->steps[i];
        if (step->kind == STEP_SCALE && !step_is_ended(step->phase)) {
            capacity_bits |= UINT32_C(1) << (step->zone - TARGET_NUMBER_OF_CAPACITY);
        }
    }
    return capacity_bits;
}

bool capacity_may_continue(const struct state *state, uint32_t service, enum execution_kind kind,
                           uint32_t to) {
    return !past_drops_raises(state) && to == state->services[service].active &&
           (kind == EXECUTION_REPAIR || kind == EXECUTION_READMIT || kind == EXECUTION_ADOPT);
}

bool capacity_only_continues(const struct execution *execution) {
    bool raises = false;
    bool others = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (step->kind == STEP_SCALE) {
            raises = raises || !step_is_ended(step->phase);
        } else {
            others = others || !step_is_ended(step->phase) || !step_satisfies(step);
        }
    }
    return raises && !others && !execution_kind_moves(execution->kind) &&
           execution->kind != EXECUTION_TRY;
}

struct raise capacity_last_raise(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    struct raise raise = s->raise;
    if (execution->to != s->active) {
        /* The execution has asked for no copies in the active region: it hasn't switched yet, or it
         * scales down a standby. */
        return raise;
    }
    if (raise.epoch == execution->epoch) {
        /* The stored numbers already include the copies that this execution asked for.
         * The rise to feature level 3 (past/rise.c) has stored them in s->raise. */
        return raise;
    }
    if (execution->from != execution->to || s->released) {
        raise = (struct raise){.epoch = 0};
    }
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        uint32_t capacity = capacity_of_step(&state->spec.services[service], step);
        if (capacity != NONE_INDEX) {
            raise.epoch = execution->epoch;
            raise.wall_ms = execution->start_wall_ms;
            /* If a person has given up the step (STEP_RELEASED), nobody expects its copies any
             * more. Record the step as if it had asked for 0 copies. */
            raise.asked[capacity] = step->phase == STEP_RELEASED ? 0 : step->number;
            raise.unmet[capacity] = step->phase == STEP_DONE ? 0 : raise.asked[capacity];
        }
    }
    return raise;
}

/* A restart that stops all copies at once is an outage, and may cause a failover. So it is refused
 * unless the step has `outage: accept`. A service with a single copy is exempt: its operator has
 * already accepted that every restart is an outage. */
const char *restart_refusal(const struct restart_strategy *strategy, uint32_t copies,
                            enum run_outage outage) {
    if (strategy->obstacle != NULL) {
        return strategy->obstacle;
    }
    if (copies <= 1 || copies > strategy->at_once || outage != RUN_OUTAGE_REFUSE) {
        return NULL;
    }
    return strategy->recreates ? "the strategy Recreate would end every pod at once. Change the "
                                 "strategy, or add `outage: accept` to the step"
                               : "its maxUnavailable would end every pod at once. Lower that "
                                 "number, or add `outage: accept` to the step";
}

uint32_t tries_probed_region(const struct service *service) {
    const struct execution *execution = &service->execution;
    bool is_probed = execution->kind == EXECUTION_TRY && execution_is_open(execution) &&
                     capacity_still_raised(service, execution->to) == 0;
    return is_probed ? execution->to : NONE_INDEX;
}
