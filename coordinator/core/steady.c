/* Keeps regions that fail and recover repeatedly from causing moves. False alarms lengthen the
 * confirm window, and a region that was down must be alive for `confirm` before it can be the
 * destination of an automatic move. See core/steady.h; standing.c maintains the times. */
#include "core/steady.h"

#include "core/capacity.h"
#include "core/policy.h"
#include "plan_rules.h"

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

bool region_is_steady(const struct state *state, uint32_t service, uint32_t region) {
    return state->services[service].back_ms[region] == 0 ||
           capacity_is_cold(state, service, region);
}
