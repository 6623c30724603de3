/* Computes from a service's checks how long the group may need to decide a failover. `noctuactl
 * status` shows these times as upper bounds. See core/pace.h. */
#include "core/pace.h"

#include "base/number.h"
#include "core/steady.h"

/* The time allowed for the nodes to elect a new leader, since the leader may die with the active
 * region. It is enough for the default value of `raft.election`. */
#define ELECTION_MS 5000
/* The time allowed for committing the log entries from OPINION to DECIDE, and for one report to
 * reach the leader. */
#define ENTRIES_MS 2000
#define ROUNDING_MS 5000

uint64_t pace_results_ms(uint32_t interval_ms, uint32_t timeout_ms, uint32_t count) {
    uint64_t longest_interval_ms = (uint64_t)interval_ms + interval_ms / PACE_JITTER_DIVISOR;
    return count * larger(longest_interval_ms, timeout_ms) + timeout_ms;
}

/* Returns the longest time that a node needs to see `fall` new probes fail in a row, which makes
 * its opinion "down". The service's slowest check sets this time, because a region that hangs may
 * still pass a quicker check, such as a TCP check. Checks that query Prometheus or CloudWatch are
 * ignored, because their data lags by an unknown time. */
uint64_t pace_fall_ms(const struct spec_service *spec) {
    const struct spec_mongo *mongo = &spec->mongo;
    uint64_t slowest_ms =
        mongo->used ? pace_results_ms(mongo->interval_ms, mongo->timeout_ms, mongo->fall) : 0;
    for (uint32_t i = 0; i < spec->check_count; i++) {
        const struct spec_check *check = &spec->checks[i];
        uint64_t ms = pace_results_ms(check->interval_ms, check->timeout_ms, check->fall);
        slowest_ms = larger(slowest_ms, spec_check_vouches(check) ? ms : 0);
    }
    return slowest_ms;
}

uint64_t pace_window_ms(const struct state *state, uint32_t service) {
    return larger(steady_confirm_ms(state, service), pace_fall_ms(&state->spec.services[service]));
}

uint64_t pace_decision_ms(const struct spec_service *spec, uint64_t confirm_ms) {
    uint64_t run_ms = pace_fall_ms(spec);
    return larger(run_ms, ELECTION_MS) + larger(run_ms, confirm_ms) + ENTRIES_MS;
}

uint64_t pace_promise_ms(const struct spec_service *spec, uint64_t confirm_ms) {
    return (pace_decision_ms(spec, confirm_ms) + ROUNDING_MS - 1) / ROUNDING_MS * ROUNDING_MS;
}

uint64_t pace_next_report_ms(const struct state *state, const struct report *report) {
    uint64_t next_ms = UINT64_MAX;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (!state->services[s].suspect.open) {
            continue;
        }
        uint64_t age_ms = report->windows[s].age_ms;
        uint64_t confirm_ms = steady_confirm_ms(state, s);
        if (age_ms < confirm_ms && confirm_ms - age_ms < next_ms) {
            next_ms = confirm_ms - age_ms;
        }
    }
    return next_ms;
}
