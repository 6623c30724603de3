/* Answers the questions of core/tries.h. apply/tries.c changes the state. */
#include "core/tries.h"

#include "base/text.h"
#include "core/capacity.h"
#include "core/errors.h"
#include "plan_rules.h"

/* A lowering that has failed is repeated after as much time as it has been owed, within these
 * limits. */
#define AGAIN_FIRST_MS UINT64_C(30000)
#define AGAIN_LONGEST_MS UINT64_C(900000)
/* No lowering follows a move or a repair within this time or the TTL, because that operation's last
 * messages may still be unsent, and DNS caches may still lead to the standby. */
#define SETTLED_MS UINT64_C(300000)

bool may_lower_standby(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    return !s->suspect.open && !s->half_moved && !execution_is_open(&s->execution) &&
           state->time_ms >= policy_cooldown_end_ms(state, service);
}

uint32_t tries_capacities(const struct spec_service *spec) {
    uint32_t capacities = 0;
    for (uint32_t c = 0; c < spec->capacity_count; c++) {
        capacities |= (uint32_t)(spec->capacity[c].tried != TRIED_NEVER) << c;
    }
    return capacities;
}

/* --- when a try may begin, and when its standby may be lowered --- */

static bool is_active_well(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    return !s->suspect.open && votes_say_alive(state, service, s->active) &&
           !errors_are_seen(state, service, s->active);
}

bool tries_is_region_needed(const struct state *state, uint32_t region) {
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct execution *execution = &state->services[s].execution;
        if (execution_is_open(execution) && execution_kind_moves(execution->kind) &&
            execution->to == region) {
            return true;
        }
    }
    return false;
}

/* Returns what keeps the service from being at rest. A new execution would hide an operation that
 * has stopped, before a person has seen it. */
static const char *find_unrest(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    if (!is_active_well(state, service)) {
        return "the active region isn't well";
    }
    if (under_maintenance(state, service, s->active)) {
        return "the active region is in maintenance";
    }
    bool has_stopped =
        !execution_kind_scales_standby(s->execution.kind) && s->execution.result == RESULT_STOPPED;
    return s->half_moved || has_stopped ? "the last operation has stopped" : NULL;
}

const char *tries_obstacle(const struct state *state, uint32_t service, uint32_t region) {
    const struct service *s = &state->services[service];
    if (s->lowering.region[0] != '\0') {
        return "the last try's standby hasn't been lowered yet";
    }
    if ((s->raised_early & region_bit(region)) != 0) {
        return "the region is still raised for a failover that didn't come";
    }
    if (tries_is_region_needed(state, region)) {
        return "a service is moving to the region";
    }
    return find_unrest(state, service);
}

const char *tries_lowering_obstacle(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const char *unrest = find_unrest(state, service);
    if (unrest != NULL) {
        return unrest;
    }
    uint32_t region = spec_find_region(&state->spec, s->lowering.region);
    if (state->halted || check_overrides(state, service, region, 0) != CORE_OK) {
        return "a veto, pause or maintenance is in force, or automation is halted";
    }
    return may_lower_standby(state, service) ? NULL
                                             : "an operation is open, or `cooldown` isn't over";
}

bool tries_lowering_is_due(const struct state *state, uint32_t service, uint64_t wall_ms) {
    const struct owed_lowering *owed = &state->services[service].lowering;
    if (owed->region[0] == '\0' || tries_lowering_obstacle(state, service) != NULL) {
        return false;
    }
    const struct execution *last = &state->services[service].execution;
    uint64_t settled_ms = larger(SETTLED_MS, spec_longest_ttl_ms(&state->spec.services[service]));
    if (!execution_kind_scales_standby(last->kind) && wall_ms < last->end_wall_ms + settled_ms) {
        return false;
    }
    if (owed->run != 0) {
        return wall_ms >= owed->since_wall_ms + TRY_KEPT_MS;
    }
    if (last->kind != EXECUTION_STANDBY) {
        return true;
    }
    uint64_t owed_ms = larger(last->end_wall_ms, owed->since_wall_ms) - owed->since_wall_ms;
    uint64_t pause_ms =
        larger(AGAIN_FIRST_MS, owed_ms < AGAIN_LONGEST_MS ? owed_ms : AGAIN_LONGEST_MS);
    /* The last lowering may have been dated by a clock that was ahead. */
    return wall_ms >= last->end_wall_ms + pause_ms || wall_ms + pause_ms < last->end_wall_ms;
}

/* --- the open try, and its result --- */

const struct try_record *tries_find_record(const struct state *state, uint32_t service,
                                           uint32_t region) {
    const struct service *s = &state->services[service];
    for (uint32_t i = 0; i < s->try_count; i++) {
        if (text_equal(s->tries[i].region, region_name(state, region))) {
            return &s->tries[i];
        }
    }
    return NULL;
}

uint64_t tries_start_ms(const struct state *state, uint32_t service, uint32_t region) {
    const struct spec_service *spec = &state->spec.services[service];
    const struct try_record *record = tries_find_record(state, service, region);
    uint64_t wanted = 0;
    for (uint32_t c = 0; c < spec->capacity_count; c++) {
        uint32_t copies = capacity_wanted(state, service, c);
        if (spec->capacity[c].tried != TRIED_NEVER) {
            wanted += copies;
        } else if (copies > spec->capacity[c].standby) {
            return 0; /* a move also waits for these copies, which no try has timed */
        }
    }
    return record != NULL && wanted < 2 * (uint64_t)record->copies ? record->start_ms : 0;
}

/* --- late lowerings --- */

uint32_t tries_copies_to_defend(const struct state *state, uint32_t service, uint32_t capacity,
                                uint64_t wall_ms, uint32_t *ret_region) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    bool may_arrive =
        s->unconfirmed.region[0] != '\0' && wall_ms < s->unconfirmed.wall_ms + LOWERING_ARRIVES_MS;
    if (!may_arrive || !service_is_managed(s)) {
        return 0;
    }
    *ret_region = spec_find_region(&state->spec, s->unconfirmed.region);
    if (*ret_region == s->active) {
        return capacity_last_raise(state, service).asked[capacity];
    }
    bool is_arriving = execution_is_open(execution) && execution_kind_moves(execution->kind) &&
                       execution->to == *ret_region;
    return is_arriving ? capacity_wanted(state, service, capacity) : 0;
}
