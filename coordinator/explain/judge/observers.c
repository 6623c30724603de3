/* Counts the regions that could vote on the next outage (see explain/observers.h). */
#include "explain/observers.h"

#include <assert.h>
#include <inttypes.h>
#include <limits.h>

#include "explain/checks.h"
#include "explain/group.h"

/* Returns the nodes, as bits, that have an opinion of the active region or are about to have
 * one. */
static uint32_t observing_nodes(const struct facts *facts, uint32_t service) {
    const struct service *s = &facts->state->services[service];
    uint32_t nodes = 0;
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        bool observes = s->opinions[s->active][n].value != OPINION_UNKNOWN ||
                        facts_node_is_probing(facts, n, service, s->active);
        nodes |= (uint32_t)observes << n;
    }
    return nodes;
}

/* Returns how many regions could stop voting before too few are left to find the service's active
 * region down. For example, the result is 1 if three regions vote and two votes are needed. Returns
 * -1 if too few regions vote already. A node that is still making its first probes is treated as
 * able to vote. */
static int spare_observers(const struct facts *facts, uint32_t service, uint32_t silent_nodes) {
    assert(service < facts->state->spec.service_count);
    const struct state *state = facts->state;
    uint32_t active = state->services[service].active;
    struct votes votes;
    if (active >= state->spec.region_count) {
        return -1;
    }
    votes_count(state, service, active, &votes);
    struct vote_tally observers =
        votes_tally(state, active, observing_nodes(facts, service) & ~silent_nodes);
    int spare = (int)observers.others - (int)votes.need;
    return votes.regions < VERDICT_REGIONS_MIN || spare < 0 ? -1 : spare;
}

/* Returns spare_observers for a screen or for an alarm, or INT_MAX if the service is left out. */
static int shown_spare_observers(const struct facts *facts, uint32_t service, bool for_alarm) {
    const struct state *state = facts->state;
    if (!service_is_managed(&state->services[service]) ||
        (for_alarm && state->spec.services[service].mode == MODE_OBSERVE)) {
        return INT_MAX;
    }
    return spare_observers(facts, service, for_alarm ? 0 : facts_silent_nodes(facts));
}

int observers_least_spare(const struct facts *facts, bool for_alarm) {
    int least = INT_MAX;
    for (uint32_t s = 0; s < facts->state->spec.service_count; s++) {
        int spare = shown_spare_observers(facts, s, for_alarm);
        least = spare < least ? spare : least;
    }
    return least;
}

const char *observers_scope_of_missing_votes(const struct facts *facts, bool for_alarm,
                                             char text[CONCERN_TEXT_SIZE]) {
    uint32_t lacking = 0;
    bool has_others = false;
    text[0] = '\0';
    for (uint32_t s = 0; s < facts->state->spec.service_count; s++) {
        int spare = shown_spare_observers(facts, s, for_alarm);
        has_others = has_others || (spare >= 0 && spare != INT_MAX);
        if (spare < 0 && lacking++ == 0) {
            concern_say(text, " of %s", facts->state->services[s].name);
        }
    }
    if (!has_others) {
        text[0] = '\0';
    } else if (lacking > 1) {
        concern_say(text, " and %" PRIu32 " more", lacking - 1);
    }
    return text;
}
