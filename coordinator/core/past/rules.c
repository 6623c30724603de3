/* How the rules that apply shares with the leader differed below the floor. See past.h. */
#include "past/past.h"

bool past_lacks_cold_standbys(const struct state *state, const struct spec_service *spec) {
    return !state_has(state, FEATURE_COLD_STANDBY) ||
           (spec->mongo.used && !state_has(state, FEATURE_COLD_BESIDE_SETS));
}

bool past_drops_raises(const struct state *state) {
    return !state_has(state, FEATURE_LASTING_RAISE);
}

bool past_lacks_standings(const struct state *state) {
    return !state_has(state, FEATURE_STEADY_REGIONS);
}

bool past_lacks_dead_regions(const struct state *state) {
    return !state_has(state, FEATURE_MOVE_RULE);
}

bool past_counts_drills(const struct state *state) {
    return !state_has(state, FEATURE_UNCOUNTED_DRILLS);
}

/* Whether the service's last automatic repair left all of the service's debts at DNS zones.
 *
 * A failover may start before such debts are settled. If a request of the repair arrives late, it
 * only points the records to the active region. That does no harm before the failover has changed
 * the records. */
static bool has_only_debts_of_repair(const struct service *service) {
    bool has = service->repairs.epoch != 0;
    for (uint32_t i = 0; i < service->debt_count; i++) {
        const struct debt *debt = &service->debts[i];
        has = has && (debt->of_latch || debt->of_set || debt->epoch == service->repairs.epoch);
    }
    return has;
}

bool past_waits_for_zone_debts(const struct state *state, uint32_t service, uint32_t to) {
    if (state_has(state, FEATURE_FAILOVER_PASSES_DEBTS)) {
        return false;
    }
    const struct spec_service *spec = &state->spec.services[service];
    bool by_latch = spec_has_latch(spec) && (to == spec->latch.region || to == spec->home);
    return !state_has(state, FEATURE_LATCH_PASSES_DEBTS) ||
           !(by_latch || has_only_debts_of_repair(&state->services[service]));
}

bool past_loses_latch_to_debts(const struct state *state) {
    return !state_has(state, FEATURE_FAILOVER_PASSES_DEBTS);
}

bool past_holds_runs_for_dns(const struct state *state) {
    return !state_has(state, FEATURE_RUNS_PASS_DNS);
}

bool past_ignores_clocks_set_back(const struct state *state) {
    return !state_has(state, FEATURE_CALENDAR);
}

bool past_keeps_few_runs(const struct state *state) {
    return !state_has(state, FEATURE_RUNBOOK_DETAILS);
}
