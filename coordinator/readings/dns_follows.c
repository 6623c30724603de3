/* Decides whether DNS would follow a move (see readings/dns_follows.h). */
#include "readings/dns_follows.h"

#include <assert.h>

#include "core/capacity.h"
#include "readings/table.h"

bool zone_is_unchangeable(const struct target_facts *zone) {
    bool needs_person = zone->result == TARGET_FOREIGN && zone->remedy != TARGET_REMEDY_NONE &&
                        zone->remedy != TARGET_REMEDY_REPAIR;
    return needs_person || zone->result == TARGET_UNREADABLE || zone->result == TARGET_IMMOVABLE;
}

bool readings_set_check_fails(const struct readings *readings, const struct state *state,
                              uint32_t service, uint32_t region) {
    const struct dns_reading *dns = &readings_find_row(readings, state, service)->dns;
    return dns->spec_index == state->spec_index && region < REGION_MAX &&
           dns->checks.regions[region].result == SET_CHECK_FAILS &&
           !capacity_is_cold(state, service, region);
}

enum latch_use readings_judge_latch(const struct readings *readings, const struct state *state,
                                    uint32_t service, uint32_t to) {
    const struct spec_service *spec = &state->spec.services[service];
    if (!spec_has_latch(spec) || (to != spec->latch.region && to != spec->home)) {
        return LATCH_USELESS;
    }
    const struct latch_facts latch = readings_latch(readings, state, service);
    if (!dns_latch_is_armed(&state->services[service], &latch)) {
        return LATCH_USELESS;
    }
    bool works = readings_target(readings, state, service, LATCH_NAME).result == TARGET_RIGHT &&
                 latch.write_error[0] == '\0' && latch.checks_problem[0] == '\0';
    return works ? LATCH_MOVES_USERS : LATCH_FAULTY;
}

bool readings_dns_can_follow(const struct readings *readings, const struct state *state,
                             uint32_t service, uint32_t to) {
    assert(service < state->spec.service_count);
    const struct spec_service *spec = &state->spec.services[service];
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        const struct target_facts zone =
            readings_target(readings, state, service, spec->zones[z].id);
        if (zone_is_unchangeable(&zone)) {
            return readings_judge_latch(readings, state, service, to) == LATCH_MOVES_USERS;
        }
    }
    return !readings_set_check_fails(readings, state, service, to);
}

const struct spec_zone *readings_find_unsigned_zone(const struct readings *readings,
                                                    const struct state *state, uint32_t service) {
    const struct spec_service *spec = &state->spec.services[service];
    const struct service_row *row = readings_find_row(readings, state, service);
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        if (row->zones[z].rehearsal.cannot_sign) {
            return &spec->zones[z];
        }
    }
    return NULL;
}
