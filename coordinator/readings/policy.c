/* Turns the readings into the input of the rule for moves (see readings/policy.h). */
#include "readings/policy.h"

#include "base/number.h"
#include "core/capacity.h"
#include "core/rule.h"
#include "readings/dns_follows.h"
#include "readings/table.h"

/* The rule for moves begins no cut-over on an older answer of a zone's API. */
static constexpr uint64_t DNS_FRESH_MS = 10000;

static_assert(REGION_MAX <= 16, "stray_to has a bit for each region");

static void find_stray_zones(const struct service_row *row, const struct state *state,
                             uint32_t service, uint8_t ret[REGION_MAX]) {
    for (uint32_t z = 0; z < state->spec.services[service].zone_count; z++) {
        const struct inspection *zone = &row->zones[z].target;
        if (zone->stray_to != 0 && zone->spec_index == state->spec_index &&
            inspection_is_current(zone, &state->services[service])) {
            ret[__builtin_ctz(zone->stray_to)] |= (uint8_t)(1u << z);
        }
    }
}

static void add_reach(const struct reach_reading *reach, uint64_t now_ms,
                      struct service_readings *ret) {
    uint64_t answered_ms = reach->zones_answered_ms;
    ret->zones_fail = reach->zones_fail;
    ret->latch_fails = reach->latch_fails;
    ret->zones_are_unread = answered_ms == 0 || elapsed_ms(answered_ms, now_ms) > DNS_FRESH_MS;
}

static void add_copies(const struct readings *readings, const struct state *state, uint32_t service,
                       uint32_t region, struct service_readings *ret) {
    bool has_all = true;
    bool has_failed = false;
    for (uint32_t c = 0; c < state->spec.services[service].capacity_count; c++) {
        const struct copies_facts found = readings_copies(readings, state, service, c, region);
        has_all = has_all && found.known && found.ready >= capacity_wanted(state, service, c);
        has_failed = has_failed || (found.read_ms != 0 && !found.known);
    }
    ret->ready_regions |= (uint32_t)has_all << region;
    ret->unread_regions |= (uint32_t)has_failed << region;
}

void readings_find_dns_obstacles(const struct readings *readings, const struct state *state,
                                 uint32_t service, struct service_readings *ret) {
    ret->cannot_sign = readings_find_unsigned_zone(readings, state, service) != NULL;
    ret->refused_regions = 0;
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        if (spec_may_serve(&state->spec, service, r) &&
            !readings_dns_can_follow(readings, state, service, r)) {
            ret->refused_regions |= region_bit(r);
        }
    }
}

static struct service_readings read_service(const struct readings *readings,
                                            const struct state *state, uint32_t service,
                                            uint64_t now_ms) {
    struct service_readings ret = {.left_regions =
                                       readings_dns(readings, state, service).answers.left_regions};
    readings_find_dns_obstacles(readings, state, service, &ret);
    add_reach(&readings_find_row(readings, state, service)->of_spec.reach, now_ms, &ret);
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        if (spec_may_serve(&state->spec, service, r)) {
            add_copies(readings, state, service, r, &ret);
        }
    }
    return ret;
}

void readings_fill_policy_input(const struct readings *readings, const struct state *state,
                                struct policy_input *input) {
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        find_stray_zones(readings_find_row(readings, state, s), state, s, input->stray_zones[s]);
        if (rule_is_needed(state, s)) {
            input->readings[s] = read_service(readings, state, s, input->now_ms);
        }
    }
}
