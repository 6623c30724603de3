/* Merges the nodes' readings of a watched database, and evaluates its gates (core/database.h). */
#include "core/database.h"

#include <assert.h>
#include <string.h>

#include "core/policy.h"

const char *database_role_text(enum database_role role) {
    static const char *const words[] = {"unread", "unknown", "changing", "standby", "primary"};
    assert(role < DATABASE_ROLE_COUNT);
    return words[role];
}

void database_fit_to_level(const struct state *state, struct database_reading *reading) {
    constexpr size_t longest_obstacle_of_level_6 = 127;
    if (!state_has(state, FEATURE_DATABASE_LIMITS)) {
        /* The promoting program refuses such a switchover by itself. */
        reading->obstacle[reading->blocks_only_switchovers ? 0 : longest_obstacle_of_level_6] =
            '\0';
        reading->blocks_only_switchovers = reading->needs_primary = false;
    }
}

/* An answer is worth more than a failure, because a node may fail for reasons of its own. */
static bool is_better(const struct database_reading *a, const struct database_reading *b) {
    if (database_answers(a->role) != database_answers(b->role)) {
        return database_answers(a->role);
    }
    return a->role != DATABASE_UNREAD && (b->role == DATABASE_UNREAD || a->age_ms < b->age_ms);
}

/* The newest role and the newest lag may come from different nodes. */
static void merge_reading(struct database_reading *into, const struct database_reading *from) {
    struct database_reading lag = *into;
    if (from->has_lag && (!into->has_lag || from->lag_since_ms < into->lag_since_ms)) {
        lag = *from;
    }
    if (is_better(from, into)) {
        *into = *from;
    }
    into->has_lag = lag.has_lag;
    into->lag_ms = lag.lag_ms;
    into->lag_age_ms = lag.lag_age_ms;
    into->lag_since_ms = lag.lag_since_ms;
}

void database_merge_view(const struct state *state, const struct policy_input *input,
                         uint32_t service, uint32_t database, struct database_view *ret) {
    assert(database < state->spec.services[service].database_count);
    const struct spec_database *spec = &state->spec.services[service].databases[database];
    const struct step *change =
        execution_find_step(&state->services[service].execution, STEP_SWITCH);
    /* Only a node that was suspended, or is overloaded, reports an older reading than this. */
    uint64_t fresh_ms = 2 * (spec->interval_ms + spec->timeout_ms) + REPORT_INTERVAL_MS;
    memset(ret, 0, sizeof *ret);
    for (uint32_t n = 0; n < state->node_count; n++) {
        uint64_t late_ms;
        const struct report *report = policy_current_report(state, input, n, &late_ms);
        for (uint32_t r = 0; report != NULL && r < state->spec.region_count; r++) {
            struct database_reading reading = report->opinions[service][r].databases[database];
            reading.age_ms += late_ms;
            reading.lag_age_ms += late_ms;
            reading.lag_since_ms += late_ms;
            reading.role = reading.age_ms <= fresh_ms ? reading.role : DATABASE_UNREAD;
            /* A node that doesn't know of the last switch measures against the old primary. */
            reading.has_lag &= change == NULL || report->applied_index >= change->start_index;
            merge_reading(&ret->regions[r], &reading);
        }
    }
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        ret->primaries |= (uint32_t)(ret->regions[r].role == DATABASE_PRIMARY) << r;
        ret->is_read = ret->is_read || ret->regions[r].role != DATABASE_UNREAD;
    }
}

uint32_t database_find_switchover_obstacle(const struct database_view *view, uint32_t to) {
    assert(to < REGION_MAX);
    if (__builtin_popcount(view->primaries) != 1 || view->primaries == UINT32_C(1) << to) {
        return NONE_INDEX;
    }
    uint32_t primary = (uint32_t)__builtin_ctz(view->primaries);
    if (view->regions[primary].obstacle[0] != '\0') {
        return primary;
    }
    return view->regions[to].blocks_only_switchovers ? to : NONE_INDEX;
}

struct database_finding database_find_in_view(const struct database_view *view, uint32_t to) {
    static const struct database_reading unread = {.role = DATABASE_UNREAD};
    const struct database_reading *there = to < REGION_MAX ? &view->regions[to] : &unread;
    struct database_finding finding = {
        .role = there->role,
        .has_obstacle = database_has_obstacle(there),
        .lag_ms = there->has_lag ? there->lag_ms : UINT64_MAX,
        .lag_age_ms = there->has_lag ? there->lag_age_ms : UINT64_MAX,
    };
    if (to < REGION_MAX && __builtin_popcount(view->primaries) == 1) {
        const struct database_reading *primary = &view->regions[__builtin_ctz(view->primaries)];
        uint32_t followers = primary->is_one_way ? 0 : primary->followers;
        finding.can_hand_over = ((view->primaries | followers) >> to & 1) != 0 &&
                                database_find_switchover_obstacle(view, to) == NONE_INDEX;
    }
    return finding;
}

void database_find(const struct state *state, const struct policy_input *input, uint32_t service,
                   uint32_t to, struct database_finding ret[DATABASE_MAX]) {
    memset(ret, 0, DATABASE_MAX * sizeof ret[0]);
    for (uint32_t d = 0; d < state->spec.services[service].database_count; d++) {
        struct database_view view;
        database_merge_view(state, input, service, d, &view);
        ret[d] = database_find_in_view(&view, to);
    }
}

struct gate_reading database_read_lag_gate(const struct state *state, uint32_t service,
                                           uint32_t database, uint32_t to,
                                           const struct database_finding *finding) {
    const struct spec_service *of_service = &state->spec.services[service];
    const struct spec_database *spec = &of_service->databases[database];
    /* Only the active region has held the lease, so no other region can have taken writes. */
    bool has_all_writes = to == state->services[service].active && of_service->policy.lease_ms > 0;
    uint64_t lag_ms = has_all_writes ? 0 : finding->lag_ms;
    uint64_t age_ms = has_all_writes ? 0 : finding->lag_age_ms;
    bool passes = lag_ms <= spec->max_lag_ms && age_ms <= spec->max_lag_age_ms;
    return (struct gate_reading){passes ? GATE_PASS : GATE_FAIL, lag_ms, spec->max_lag_ms, age_ms,
                                 spec->max_lag_age_ms};
}

static bool is_worse(const struct gate_reading *a, const struct gate_reading *b) {
    if (a->result != b->result) {
        return b->result != GATE_FAIL;
    }
    return a->result == GATE_PASS ? a->value + a->age_ms > b->value + b->age_ms
                                  : a->value > b->value;
}

/* The value of both database gates is the number of databases that pass. */
static struct gate_reading all_pass(uint32_t count, uint32_t total) {
    return (struct gate_reading){
        .result = count == total ? GATE_PASS : GATE_FAIL, .value = count, .limit = total};
}

void database_read_gates(const struct state *state, uint32_t service, uint32_t to,
                         const struct database_finding findings[DATABASE_MAX],
                         struct gate_reading gates[GATE_COUNT]) {
    const struct spec_service *spec = &state->spec.services[service];
    uint32_t count = 0;
    for (uint32_t d = 0; d < spec->database_count; d++) {
        struct gate_reading lag = database_read_lag_gate(state, service, d, to, &findings[d]);
        if (is_worse(&lag, &gates[GATE_REPLICATION_LAG])) {
            gates[GATE_REPLICATION_LAG] = lag;
        }
        count += database_can_be_promoted(&findings[d]);
        gates[GATE_DATABASE_TARGET] = all_pass(count, spec->database_count);
    }
}

struct gate_reading
database_read_source_gate(const struct state *state, uint32_t service,
                          const struct database_finding findings[DATABASE_MAX]) {
    uint32_t total = state->spec.services[service].database_count;
    uint32_t count = 0;
    for (uint32_t d = 0; d < total; d++) {
        count += findings[d].can_hand_over;
    }
    return total > 0 ? all_pass(count, total)
                     : (struct gate_reading){.result = GATE_NOT_APPLICABLE};
}
