/* Counts the regions' votes about errors, that is, about a region that answers but fails too many
 * probes. Such errors can open a confirm window and lead to a failover. The leader's policy and the
 * checks in core/apply/ both use these counts. See core/errors.h. */
#include "core/errors.h"

#include <assert.h>

#include "core/capacity.h"
#include "core/policy.h"
#include "core/move.h"
#include "plan_rules.h"

/* A condition on one node's opinion. The tests whose names end in "_since" require that the
 * condition has held since before the log entry `index`. The other tests ignore `index`. */
typedef bool opinion_test(const struct opinion *opinion, uint64_t index);

static bool has_errors(const struct opinion *opinion, uint64_t index) {
    (void)index;
    return opinion->errors != ERRORS_FEW;
}

static bool is_better(const struct opinion *opinion, uint64_t index) {
    (void)index;
    return opinion->is_better;
}

static bool has_too_many_since(const struct opinion *opinion, uint64_t index) {
    return opinion->errors == ERRORS_TOO_MANY && opinion->too_many_index < index;
}

static bool is_down_since(const struct opinion *opinion, uint64_t index) {
    return opinion->value == OPINION_DOWN && opinion->last_alive_index < index;
}

/* Counts the regions in which most nodes have an opinion of `region` that passes the test. */
static struct vote_tally tally_opinions(const struct state *state, uint32_t service,
                                        uint32_t region, opinion_test *test, uint64_t index) {
    uint32_t passing = 0;
    for (uint32_t n = 0; n < state->node_count; n++) {
        passing |= (uint32_t)test(&state->services[service].opinions[region][n], index) << n;
    }
    return votes_tally(state, region, passing);
}

static bool is_majority(struct vote_tally tally) {
    return tally.others + tally.own >= majority(tally.regions);
}

/* Returns true if the tally meets the same rule as the verdict "down". A majority of the regions
 * must agree, without the vote of the region that is being judged, and the group must have nodes in
 * at least three regions. */
static bool is_verdict(struct vote_tally tally) {
    return tally.regions >= VERDICT_REGIONS_MIN && tally.others >= majority(tally.regions);
}

bool errors_are_seen(const struct state *state, uint32_t service, uint32_t region) {
    return is_majority(tally_opinions(state, service, region, has_errors, 0));
}

uint64_t errors_retry_ms(const struct state *state, uint32_t service, uint32_t region) {
    uint64_t failed_ms = state->services[service].failed_start_ms[region];
    return failed_ms == 0 ? 0 : failed_ms + state->spec.services[service].policy.cooldown_ms;
}

bool errors_region_is_better(const struct state *state, uint32_t service, uint32_t region) {
    bool is_cold = capacity_is_cold(state, service, region);
    if (is_cold && state->time_ms < errors_retry_ms(state, service, region)) {
        return false;
    }
    return is_majority(tally_opinions(state, service, region, is_better, 0)) ||
           (is_cold && !errors_are_seen(state, service, region));
}

uint32_t errors_votes(const struct state *state, uint32_t service, uint64_t before_index) {
    uint32_t active = state->services[service].active;
    return tally_opinions(state, service, active, has_too_many_since, before_index).others;
}

bool errors_call_for_move(const struct state *state, uint32_t service) {
    const struct execution *execution = &state->services[service].execution;
    uint32_t active = state->services[service].active;
    /* Errors don't interrupt a switchover, or a move that is still bringing the service to the
     * active region. At feature level 4, that is so until the move ends. */
    bool is_arriving = execution_is_ruled(execution)
                           ? execution_is_open(execution) && !move_has_switched(execution) &&
                                 (!execution->automatic || execution->to == active)
                           : execution_is_move(execution) && execution_is_moving(execution) &&
                                 execution->to == active;
    if (is_arriving ||
        !is_verdict(tally_opinions(state, service, active, has_too_many_since, UINT64_MAX))) {
        return false;
    }
    bool has_better = false;
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        has_better = has_better || (r != active && spec_may_serve(&state->spec, service, r) &&
                                    errors_region_is_better(state, service, r));
    }
    return has_better;
}

uint32_t votes_down_since_suspect(const struct state *state, uint32_t service) {
    const struct suspect *suspect = &state->services[service].suspect;
    return tally_opinions(state, service, suspect->region, is_down_since, suspect->index).others;
}

bool errors_are_the_reason(const struct state *state, uint32_t service) {
    const struct suspect *suspect = &state->services[service].suspect;
    return suspect->open &&
           is_verdict(tally_opinions(state, service, suspect->region, has_too_many_since,
                                     suspect->index)) &&
           !is_verdict(
               tally_opinions(state, service, suspect->region, is_down_since, suspect->index)) &&
           errors_call_for_move(state, service);
}

bool errors_may_cite(const struct state *state, uint32_t service, uint32_t node, bool by_errors) {
    assert(node < NODE_MAX);
    const struct service *s = &state->services[service];
    const struct opinion *opinion = &s->opinions[s->suspect.region][node];
    return is_down_since(opinion, s->suspect.index) ||
           (by_errors && has_too_many_since(opinion, s->suspect.index));
}
