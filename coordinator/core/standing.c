/* Maintains and reads the standing of each region: well, sick, returned, failing or dead
 * (core/standing.h). core/apply/ calls standing_note_*() when votes change, when a move opens, and
 * at each TICK entry. A standing follows from two times that are stored for the region.
 *
 * `back_ms` is STEADY_DOWN while the region is down. It then holds the time at which the region
 * came back, and becomes 0 once the region has been alive for `confirm`.
 *
 * `down_ms` holds the time at which the region went down, and becomes DOWN_FOR_LONG once the region
 * has been down for `confirm`. */
#include "core/standing.h"

#include <assert.h>

#include "core/capacity.h"
#include "core/errors.h"
#include "core/steady.h"
#include "past/past.h"
#include "plan_rules.h"

bool standing_is_starting(const struct state *state, uint32_t service, uint32_t region) {
    const struct execution *execution = &state->services[service].execution;
    const struct step *capacity = execution_find_step(execution, STEP_CAPACITY);
    return region == capacity_warming_region(state, service) && capacity != NULL &&
           !step_is_ended(capacity->phase);
}

enum standing standing_of(const struct state *state, uint32_t service, uint32_t region) {
    if (region >= state->spec.region_count) {
        return STANDING_DEAD; /* a region of an earlier move that is no longer in the spec */
    }
    enum standing standing = standing_by_votes(state, service, region);
    if (standing == STANDING_DEAD && standing_is_starting(state, service, region)) {
        return STANDING_FAILING;
    }
    if (standing == STANDING_RETURNED && region_is_steady(state, service, region)) {
        return errors_are_seen(state, service, region) ? STANDING_SICK : STANDING_WELL;
    }
    return standing;
}

enum standing standing_by_votes(const struct state *state, uint32_t service, uint32_t region) {
    const struct service *s = &state->services[service];
    if (s->back_ms[region] == STEADY_DOWN) {
        return s->down_ms[region] == DOWN_FOR_LONG ? STANDING_DEAD : STANDING_FAILING;
    }
    if (s->back_ms[region] != 0) {
        return STANDING_RETURNED;
    }
    return errors_are_seen(state, service, region) ? STANDING_SICK : STANDING_WELL;
}

static bool is_becoming_dead(const struct state *state, uint32_t service, uint32_t region) {
    const struct service *s = &state->services[service];
    return !past_lacks_dead_regions(state) && s->back_ms[region] == STEADY_DOWN &&
           s->down_ms[region] != DOWN_FOR_LONG;
}

uint64_t standing_changes_ms(const struct state *state, uint32_t service, uint32_t region) {
    const struct service *s = &state->services[service];
    uint64_t confirm_ms = state->spec.services[service].policy.confirm_ms;
    uint64_t back_ms = s->back_ms[region];
    if (is_becoming_dead(state, service, region)) {
        return s->down_ms[region] == 0 ? 0 : s->down_ms[region] + confirm_ms;
    }
    if (back_ms == 0 || back_ms == STEADY_DOWN) {
        return UINT64_MAX;
    }
    return back_ms == STEADY_UNDATED ? 0 : back_ms + confirm_ms;
}

void standing_note_votes(struct state *state, uint32_t service, uint32_t region) {
    assert(service < SERVICE_MAX);
    assert(region < REGION_MAX);
    struct service *s = &state->services[service];
    if (past_lacks_standings(state)) {
        return;
    }
    if (steady_is_voted_down(state, service, region)) {
        s->back_ms[region] = STEADY_DOWN;
    } else if (s->back_ms[region] == STEADY_DOWN && votes_say_alive(state, service, region)) {
        s->back_ms[region] = STEADY_UNDATED;
        s->down_ms[region] = 0;
    }
}

/* Called when a move opens. If its destination is a cold standby, marks that region as down, unless
 * the votes say that it is alive. This is needed because no node probes a cold standby between
 * moves, so its stored standing may be out of date.
 *
 * A region that is marked in this way has the standing "failing" while the step `capacity` waits
 * for its copies. It becomes "dead" if it still doesn't answer when that step ends. */
void standing_note_move(struct state *state, uint32_t service) {
    uint32_t cold = capacity_warming_region(state, service);
    if (cold != NONE_INDEX && !votes_say_alive(state, service, cold)) {
        state->services[service].back_ms[cold] = STEADY_DOWN;
        state->services[service].down_ms[cold] = DOWN_FOR_LONG;
    }
}

/* Updates, for each region, the stored time at which it went down or came back. The region's
 * standing is computed from those times.
 *
 * The times come from clocks_ms, which is the time on the clocks of a majority of the nodes.
 * Committed time would not do: it never goes back, so it may stand still for hours after clocks
 * that were ahead have been corrected.
 *
 * A stored time that is later than clocks_ms is replaced by clocks_ms. Such a time is either the
 * placeholder STEADY_UNDATED, or was stored before the clocks were set back. */
void standing_note_time(struct state *state, uint32_t service, uint64_t clocks_ms) {
    struct service *s = &state->services[service];
    uint64_t confirm_ms = state->spec.services[service].policy.confirm_ms;
    for (uint32_t r = 0; r < state->spec.region_count && clocks_ms != 0; r++) {
        if (is_becoming_dead(state, service, r)) {
            bool is_dated = s->down_ms[r] != 0 && s->down_ms[r] <= clocks_ms;
            uint64_t since_ms = is_dated ? s->down_ms[r] : clocks_ms;
            s->down_ms[r] = since_ms + confirm_ms <= clocks_ms ? DOWN_FOR_LONG : since_ms;
        } else if (s->back_ms[r] != 0 && s->back_ms[r] != STEADY_DOWN) {
            uint64_t since_ms = s->back_ms[r] <= clocks_ms ? s->back_ms[r] : clocks_ms;
            s->back_ms[r] = since_ms + confirm_ms <= clocks_ms ? 0 : since_ms;
        }
    }
}

bool errors_became_death(const struct state *state, uint32_t service) {
    return errors_are_the_reason(state, service) &&
           standing_by_votes(state, service, state->services[service].suspect.region) ==
               STANDING_DEAD;
}
