/* What committed state says about a region as a service's destination. The gates, the rule's facts
 * and the checks of apply all ask these questions (plan_rules.h). */
#include <assert.h>

#include "core/capacity.h"
#include "core/standing.h"
#include "plan_rules.h"

bool under_maintenance(const struct state *state, uint32_t service, uint32_t region) {
    return state_override(state, OVERRIDE_MAINTENANCE, state->services[service].name,
                          region_name(state, region)) != NULL;
}

/* Returns true if each of the service's DNS records has a value for the region. */
bool destination_has_values(const struct state *state, uint32_t service, uint32_t region) {
    const struct spec_service *spec = &state->spec.services[service];
    for (uint32_t i = 0; i < spec->record_count; i++) {
        if (spec->records[i].value[region].text[0] == '\0') {
            return false;
        }
    }
    return true;
}

uint32_t destination_count_others(const struct state *state, uint32_t service, uint32_t region) {
    uint32_t count = 0;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct service *other = &state->services[s];
        /* Another service that is moving to this region is counted too. The exception is a
         * switchover that still waits for its copies to start: it is counted only once its cut-over
         * can begin. */
        bool moving = execution_is_disturbing(&other->execution) && other->execution.to == region &&
                      !execution_is_preparing(&other->execution);
        count += s != service && (moving || (other->adopted && other->active == region));
    }
    return count;
}

bool destination_has_room(const struct state *state, uint32_t service, uint32_t region) {
    uint32_t room = state->spec.regions[region].max_active;
    return room == 0 || destination_count_others(state, service, region) < room;
}

/* Returns true if the region passes the gate target_healthy because it is a cold standby. A cold
 * standby needs no votes, because its checks can succeed only after a move has scaled it up.
 *
 * The exception is a cold standby that the open move is leaving. The nodes still probe that region,
 * so it passes only while they see it alive. */
bool destination_passes_as_cold(const struct state *state, uint32_t service, uint32_t region) {
    bool is_left = capacity_is_being_left(&state->services[service], region);
    return capacity_is_cold(state, service, region) &&
           (!is_left || standing_is_alive(standing_of(state, service, region)));
}

bool destination_is_healthy(const struct state *state, uint32_t service, uint32_t region) {
    return votes_say_alive(state, service, region) ||
           destination_passes_as_cold(state, service, region);
}

enum core_error check_overrides(const struct state *state, uint32_t service, uint32_t to,
                                uint32_t skip) {
    assert(service < SERVICE_MAX);
    const char *name = state->services[service].name;
    if ((skip & GATE_BIT(GATE_VETOED)) == 0 &&
        state_override(state, OVERRIDE_VETO, name, NULL) != NULL) {
        return CORE_VETOED;
    }
    if ((skip & GATE_BIT(GATE_PAUSED)) == 0 &&
        state_override(state, OVERRIDE_PAUSE, name, NULL) != NULL) {
        return CORE_PAUSED;
    }
    if ((skip & GATE_BIT(GATE_TARGET_MAINTENANCE)) == 0 && under_maintenance(state, service, to)) {
        return CORE_MAINTENANCE;
    }
    return CORE_OK;
}

bool operator_gates_pass(const struct state *state, uint32_t service, uint32_t to, uint32_t skip) {
    uint32_t failing = 0;
    if (!destination_is_healthy(state, service, to)) {
        failing |= GATE_BIT(GATE_TARGET_HEALTHY);
    }
    if (!destination_has_room(state, service, to)) {
        failing |= GATE_BIT(GATE_TARGET_READY);
    }
    if (state->services[service].debt_count >= DEBT_MAX) {
        failing |= GATE_BIT(GATE_DEBTS);
    }
    return (failing & ~skip) == 0;
}
