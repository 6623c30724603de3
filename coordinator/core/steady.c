/* Keeps regions that fail and recover repeatedly from causing moves: a region that was down must be
 * alive for `confirm` before an automatic move may go there. See core/steady.h. standing.c
 * maintains the times, and recent_moves.c lengthens the confirm window after false alarms. */
#include "core/steady.h"

#include "core/capacity.h"
#include "core/policy.h"
#include "plan_rules.h"

bool steady_is_voted_down(const struct state *state, uint32_t service, uint32_t region) {
    struct votes votes;
    votes_count(state, service, region, &votes);
    return votes.down + (votes.own == OPINION_DOWN) >= votes.need;
}

bool region_is_steady(const struct state *state, uint32_t service, uint32_t region) {
    return state->services[service].back_ms[region] == 0 ||
           capacity_is_cold(state, service, region);
}
