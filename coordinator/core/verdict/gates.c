/* Evaluates the gates of a move (core/gate.h), and chooses the destination of a failover or of a
 * turn (an undo or redirection of an open move). The leader's policy decides with these functions,
 * and previews and `noctuactl status` use them to explain a decision. core/apply/ recomputes the
 * gates that depend only on committed state, with the helpers that plan_rules.h declares. In the
 * names of gates and functions here, "target" means the destination. */
#include <assert.h>
#include <string.h>

#include "apply/apply.h"
#include "core/capacity.h"
#include "core/clocks.h"
#include "core/move.h"
#include "core/rule.h"
#include "core/service_databases.h"
#include "plan_rules.h"

bool under_maintenance(const struct state *state, uint32_t service, uint32_t region) {
    return state_override(state, OVERRIDE_MAINTENANCE, state->services[service].name,
                          region_name(state, region)) != NULL;
}

/* Returns true if each of the service's DNS records has a value for the region. */
bool destination_has_values(const struct state *state, uint32_t service, uint32_t region) {
    const struct spec_service *spec = &state->spec.services[service];
    for (uint32_t i = 0; i < spec->record_count; i++) {
        if (spec->records[i].value[region].text[0] == '\0') {
            return false;
        }
    }
    return true;
}

/* Counts the services, other than this one, that are active in the region or are moving there. */
static uint32_t services_at_region(const struct state *state, uint32_t service, uint32_t region) {
    uint32_t count = 0;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct service *other = &state->services[s];
        /* Another service that is moving to this region is counted too. The exception is a
         * switchover that still waits for its copies to start: it is counted only once its cut-over
         * can begin. */
        bool moving = execution_is_disturbing(&other->execution) && other->execution.to == region &&
                      !execution_is_preparing(&other->execution);
        count += s != service && (moving || (other->adopted && other->active == region));
    }
    return count;
}

bool destination_has_room(const struct state *state, uint32_t service, uint32_t region) {
    uint32_t room = state->spec.regions[region].max_active;
    return room == 0 || services_at_region(state, service, region) < room;
}

/* Returns true if the region passes the gate target_healthy because it is a cold standby. A cold
 * standby needs no votes, because its checks can succeed only after a move has scaled it up.
 *
 * The exception is a cold standby that the open move is leaving. The nodes still probe that region,
 * so it passes only while they see it alive. */
bool destination_passes_as_cold(const struct state *state, uint32_t service, uint32_t region) {
    bool is_left = capacity_is_being_left(&state->services[service], region);
    return capacity_is_cold(state, service, region) &&
           (!is_left || standing_is_alive(standing_of(state, service, region)));
}

bool destination_is_healthy(const struct state *state, uint32_t service, uint32_t region) {
    return votes_say_alive(state, service, region) ||
           destination_passes_as_cold(state, service, region);
}

bool policy_lacks_history(const struct state *state, const struct policy_input *input,
                          uint32_t service) {
    return input->fence_epochs[service] > state->services[service].epoch;
}

/* Returns the rule's choice. During a confirm window that is the committed ruling, so all nodes
 * name the same region, although only the leader has the readings. */
static uint32_t read_choice(const struct state *state, const struct policy_input *input,
                            uint32_t service, enum reason lacks[REGION_MAX]) {
    const struct service *s = &state->services[service];
    if (!s->suspect.open || s->ruling.suspect_index != s->suspect.index) {
        struct situation situation;
        situation_read(state, input, service, &situation);
        return rule_choose(&situation, lacks);
    }
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        lacks[r] = (enum reason)s->ruling.regions[r].lack;
    }
    return s->ruling.chosen == 0 ? NONE_INDEX : (uint32_t)__builtin_ctz(s->ruling.chosen);
}

/* Fills in `why_not` from the rule's `lacks`. Returns `to`, the rule's choice, or without a choice
 * a region that must only stay up a little longer. */
static uint32_t complete_choice(const struct state *state, uint32_t service, uint32_t to,
                                const enum reason lacks[REGION_MAX],
                                enum gate why_not[REGION_MAX]) {
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        why_not[r] = reason_gate(lacks[r]);
    }
    const struct spec_service *spec = &state->spec.services[service];
    for (uint32_t i = 0; to == NONE_INDEX && i <= spec->target_count; i++) {
        uint32_t r = i == 0 ? spec->home : spec->targets[i - 1];
        if (lacks[r] == REASON_RETURNED && !capacity_is_cold(state, service, r)) {
            to = r;
            why_not[r] = GATE_COUNT;
        }
    }
    return to;
}

uint32_t policy_choose_destination(const struct state *state, const struct policy_input *input,
                                   uint32_t service, enum gate why_not[REGION_MAX]) {
    assert(service < SERVICE_MAX);
    enum reason lacks[REGION_MAX];
    uint32_t to = read_choice(state, input, service, lacks);
    return complete_choice(state, service, to, lacks, why_not);
}

uint32_t policy_choose_standby(const struct state *state, const struct policy_input *input,
                               uint32_t service, enum gate why_not[REGION_MAX]) {
    assert(service < SERVICE_MAX);
    const struct service *s = &state->services[service];
    if (move_users_region(s) == s->active) {
        return policy_choose_destination(state, input, service, why_not);
    }
    struct situation situation;
    enum reason lacks[REGION_MAX];
    situation_read_without_move(state, input, service, &situation);
    uint32_t to = rule_choose(&situation, lacks);
    return complete_choice(state, service, to, lacks, why_not);
}

static struct gate_reading make_gate_reading(bool pass, uint64_t value, uint64_t limit) {
    return (struct gate_reading){
        .result = pass ? GATE_PASS : GATE_FAIL, .value = value, .limit = limit};
}

static struct gate_reading read_cooldown(const struct state *state, uint32_t service) {
    uint64_t end_ms = service_last_move_ms(state, service);
    uint64_t limit_ms = state->spec.services[service].policy.cooldown_ms;
    if (end_ms == 0) {
        return make_gate_reading(true, UINT64_MAX, limit_ms);
    }
    uint64_t since_ms = state->time_ms > end_ms ? state->time_ms - end_ms : 0;
    return make_gate_reading(since_ms >= limit_ms || bounds_exempt_move(state, service), since_ms,
                             limit_ms);
}

uint64_t policy_cooldown_end_ms(const struct state *state, uint32_t service) {
    uint64_t end_ms = service_last_move_ms(state, service);
    return end_ms == 0 ? 0 : end_ms + state->spec.services[service].policy.cooldown_ms;
}

/* At most `limit` moves are allowed within `window_ms`. Returns the earliest time at which that
 * rule allows another move. times_ms lists the times of the recent moves. Returns 0 if fewer than
 * `limit` moves are listed. */
static uint64_t limit_reached_until_ms(const uint64_t times_ms[RECENT_MOVE_MAX], uint32_t limit,
                                       uint64_t window_ms) {
    uint64_t end_ms = 0;
    for (uint32_t i = 0; i < RECENT_MOVE_MAX; i++) {
        uint32_t younger = 0;
        for (uint32_t j = 0; j < RECENT_MOVE_MAX; j++) {
            younger += times_ms[j] >= times_ms[i];
        }
        if (times_ms[i] != 0 && younger >= limit && times_ms[i] + window_ms > end_ms) {
            end_ms = times_ms[i] + window_ms;
        }
    }
    return end_ms;
}

uint64_t policy_flapping_end_ms(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const struct spec_policy *policy = &state->spec.services[service].policy;
    uint64_t moves_ms =
        limit_reached_until_ms(s->recent_move_ms, policy->max_moves, policy->max_moves_window_ms);
    uint64_t fruitless_ms = bounds_fruitless_end_ms(state, service);
    return moves_ms > fruitless_ms ? moves_ms : fruitless_ms;
}

static struct gate_reading read_flapping(const struct state *state, uint32_t service) {
    uint32_t moves = service_recent_moves(state, service);
    uint32_t limit = state->spec.services[service].policy.max_moves;
    if (state->time_ms < bounds_fruitless_end_ms(state, service)) {
        return make_gate_reading(false, GATE_FLAPPING_FRUITLESS, limit);
    }
    return make_gate_reading(moves < limit || bounds_exempt_move(state, service), moves, limit);
}

/* Evaluates the gate `clock`. The gate's value is the larger of two durations: how far the clocks
 * of a majority of the nodes differ from each other, and how far this leader's clock differs from
 * those clocks. */
static struct gate_reading read_clock(const struct state *state, const struct policy_input *input) {
    struct clocks clocks;
    clocks_read(state, input, &clocks);
    uint64_t own_ms = clocks.wall_ms > input->wall_ms ? clocks.wall_ms - input->wall_ms
                                                      : input->wall_ms - clocks.wall_ms;
    uint64_t off_ms = own_ms > clocks.spread_ms ? own_ms : clocks.spread_ms;
    return make_gate_reading(off_ms <= CLOCK_SPREAD_MAX_MS, off_ms, CLOCK_SPREAD_MAX_MS);
}

/* Reads the gates target_healthy, target_maintenance and target_ready. `to` may be NONE_INDEX. */
static void read_destination_gates(const struct state *state, const struct policy_input *input,
                                   uint32_t service, uint32_t to,
                                   struct gate_reading gates[GATE_COUNT]) {
    struct votes votes;
    if (to >= state->spec.region_count) {
        gates[GATE_TARGET_HEALTHY] =
            make_gate_reading(false, GATE_TARGET_IS_NONE, majority(state->node_count));
        gates[GATE_TARGET_MAINTENANCE].result = GATE_NOT_APPLICABLE;
        gates[GATE_TARGET_READY].result = GATE_NOT_APPLICABLE;
        return;
    }
    votes_count_without(state, service, to, input->absent_nodes, &votes);
    enum opinion_value verdict = votes_verdict(&votes);
    uint32_t alive =
        votes.up + votes.degraded + (votes.own == OPINION_UP || votes.own == OPINION_DEGRADED);
    gates[GATE_TARGET_HEALTHY] =
        make_gate_reading(verdict == OPINION_UP || verdict == OPINION_DEGRADED, alive, votes.need);
    if (gates[GATE_TARGET_HEALTHY].result == GATE_FAIL &&
        destination_passes_as_cold(state, service, to)) {
        gates[GATE_TARGET_HEALTHY] = make_gate_reading(true, GATE_TARGET_IS_COLD, votes.need);
    }
    gates[GATE_TARGET_MAINTENANCE] =
        make_gate_reading(!under_maintenance(state, service, to), 0, 0);
    uint32_t room = state->spec.regions[to].max_active;
    bool ready =
        destination_has_values(state, service, to) && destination_has_room(state, service, to);
    gates[GATE_TARGET_READY] = make_gate_reading(ready, services_at_region(state, service, to),
                                                 room == 0 ? UINT64_MAX : room - 1);
    if (policy_lacks_history(state, input, service)) {
        gates[GATE_TARGET_READY] = make_gate_reading(false, GATE_TARGET_IS_NEWER, 0);
    }
}

/* `to` may be NONE_INDEX. */
static bool destination_awaits_promotion(const struct state *state,
                                         const struct policy_input *input, uint32_t service,
                                         uint32_t to, const struct mongo_view *view) {
    if (to >= state->spec.region_count) {
        return false;
    }
    struct service_databases databases;
    service_databases_read(state, input, service, view, &databases);
    return service_databases_await_promotion(&databases, state, service, to);
}

/* Evaluates the gates `verdict`, `confirmed` and `observers`, and stores the results in `gates`. */
static void read_verdict_gates(const struct state *state, const struct policy_input *input,
                               uint32_t service, struct gate_reading gates[GATE_COUNT]) {
    struct citations citations;
    struct votes votes;
    uint32_t active = state->services[service].active;
    policy_cite(state, input, service, &citations);
    uint64_t confirm_ms = steady_confirm_ms(state, service);
    if (active >= state->spec.region_count) {
        gates[GATE_VERDICT] = make_gate_reading(false, 0, 0);
        gates[GATE_CONFIRMED] = make_gate_reading(false, 0, confirm_ms);
        gates[GATE_OBSERVERS] = make_gate_reading(false, 0, 0);
        return;
    }
    votes_count_without(state, service, active, input->absent_nodes, &votes);
    bool open = state->services[service].suspect.open;
    uint32_t down = open ? citations.votes : votes.down;
    bool has_enough_regions = votes.regions >= VERDICT_REGIONS_MIN;
    gates[GATE_VERDICT] =
        make_gate_reading(open && has_enough_regions && down >= votes.need, down, votes.need);
    gates[GATE_CONFIRMED] = make_gate_reading(open && citations.majority_age_ms >= confirm_ms,
                                              citations.majority_age_ms, confirm_ms);
    uint32_t observers = votes.up + votes.degraded + votes.down;
    gates[GATE_OBSERVERS] =
        make_gate_reading(has_enough_regions && observers >= votes.need, observers,
                          has_enough_regions ? votes.need : VERDICT_REGIONS_MIN);
}

uint32_t policy_read_gates(const struct state *state, const struct policy_input *input,
                           uint32_t service, uint32_t to, bool automatic, uint32_t skip,
                           const struct mongo_view *view, struct gate_reading gates[GATE_COUNT]) {
    assert(service < SERVICE_MAX);
    assert(gates != NULL);
    const struct service *s = &state->services[service];
    const struct spec_service *spec = &state->spec.services[service];
    memset(gates, 0, GATE_COUNT * sizeof gates[0]);
    bool approved = s->suspect.approved && s->suspect.approved_to == to;
    gates[GATE_MODE] = make_gate_reading(
        spec->mode == MODE_AUTO || (spec->mode == MODE_ADVISE && approved), spec->mode, MODE_AUTO);
    /* NOLINTBEGIN(bugprone-swapped-arguments): these gates record a flag as their number */
    gates[GATE_AUTOMATION] = make_gate_reading(!state->halted, state->halted, 0);
    bool paused = state_override(state, OVERRIDE_PAUSE, s->name, NULL) != NULL;
    gates[GATE_PAUSED] = make_gate_reading(!paused, paused, 0);
    bool vetoed = state_override(state, OVERRIDE_VETO, s->name, NULL) != NULL ||
                  (automatic && s->suspect.rejected);
    gates[GATE_VETOED] = make_gate_reading(!vetoed, vetoed, 0);
    read_verdict_gates(state, input, service, gates);
    bool open = move_holds_failover(s, automatic);
    gates[GATE_IN_PROGRESS] =
        make_gate_reading(!open && !(automatic && move_needs_person(s)), open, 0);
    /* NOLINTEND(bugprone-swapped-arguments) */
    gates[GATE_COOLDOWN] = read_cooldown(state, service);
    gates[GATE_FLAPPING] = read_flapping(state, service);
    read_destination_gates(state, input, service, to, gates);
    /* A region that was recently down must be alive for the time `confirm` before an automatic move
     * may go there. Apply this rule only while a confirm window is open. Without an open window,
     * any failover is at least `confirm` away, so the destination has time to meet the rule. */
    if (automatic && s->suspect.open && gates[GATE_TARGET_HEALTHY].result == GATE_PASS &&
        !region_is_steady(state, service, to)) {
        gates[GATE_TARGET_HEALTHY].result = GATE_FAIL;
        gates[GATE_TARGET_HEALTHY].value = GATE_TARGET_WAS_DOWN;
    }
    struct mongo_view seen;
    if (view == NULL) {
        policy_merge_set_view(state, input, service, &seen);
        view = &seen;
    }
    if (gates[GATE_TARGET_HEALTHY].result == GATE_FAIL &&
        destination_awaits_promotion(state, input, service, to, view)) {
        gates[GATE_TARGET_HEALTHY].result = GATE_PASS;
        gates[GATE_TARGET_HEALTHY].value = GATE_TARGET_AWAITS_PROMOTION;
    }
    struct database_finding findings[DATABASE_MAX];
    database_find(state, input, service, to, findings);
    mongo_read_gates(&spec->mongo, view, to, gates);
    database_read_gates(state, service, to, findings, gates);
    if (mongo_is_old_side(s, view)) {
        gates[GATE_MONGO_CONFIG] = make_gate_reading(false, GATE_CONFIG_OF_OLD_SIDE, 1);
        /* The nodes see the "old side": the members that a forced reconfiguration left out, running
         * as a separate replica set. No step may change that set, so a person can't skip this
         * gate. */
        skip &= ~GATE_BIT(GATE_MONGO_CONFIG);
    }
    gates[GATE_DEBTS] = make_gate_reading(s->debt_count < DEBT_MAX, s->debt_count, DEBT_MAX - 1);
    gates[GATE_CLOCK] = read_clock(state, input);
    if (policy_lacks_history(state, input, service)) {
        /* The fences at the targets have a later epoch than the group knows. A person can't skip
         * this gate, because the targets would refuse the move's requests, and the service would
         * end up half-moved. */
        skip &= ~GATE_BIT(GATE_TARGET_READY);
    }
    uint32_t failing = 0;
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        if (!automatic && !gate_is_manual((enum gate)gate)) {
            gates[gate].result = GATE_NOT_APPLICABLE;
        }
        if (gates[gate].result == GATE_FAIL && (skip & GATE_BIT(gate)) != 0 &&
            gate_is_skippable((enum gate)gate)) {
            gates[gate].result = GATE_SKIPPED;
        }
        failing |= gates[gate].result == GATE_FAIL ? GATE_BIT(gate) : 0;
    }
    return failing;
}

/* Evaluates the gates for turning the open move to the region `to`. A turn has the same gates as a
 * person's move, except the gate in_progress. Returns the gate that blocks the turn, or GATE_COUNT
 * if none does. If the service's mode and another gate both block it, the other gate is
 * returned. */
enum gate policy_read_turn_gates(const struct state *state, const struct policy_input *input,
                                 uint32_t service, uint32_t to,
                                 struct gate_reading gates[GATE_COUNT]) {
    enum gate first = move_turn_gate(state, service, to);
    uint32_t failing = policy_read_gates(state, input, service, to, false, 0, NULL, gates);
    gates[GATE_IN_PROGRESS] = (struct gate_reading){.result = GATE_NOT_APPLICABLE};
    failing &= ~GATE_BIT(GATE_IN_PROGRESS);
    const struct service *s = &state->services[service];
    if (to == move_users_region(s)) {
        /* The parts return even if the users' region is down. */
        gates[GATE_TARGET_HEALTHY] = (struct gate_reading){.result = GATE_NOT_APPLICABLE};
        failing &= ~GATE_BIT(GATE_TARGET_HEALTHY);
    }
    bool is_open = first == GATE_COUNT || first == GATE_MODE;
    return is_open && failing != 0 ? (enum gate)__builtin_ctz(failing) : first;
}

enum gate policy_choose_turn(const struct state *state, const struct policy_input *input,
                             uint32_t service, uint32_t *ret_to,
                             struct gate_reading gates[GATE_COUNT]) {
    const struct service *s = &state->services[service];
    *ret_to = move_turn_destination(state, service);
    memset(gates, 0, GATE_COUNT * sizeof gates[0]);
    return *ret_to == NONE_INDEX || move_turn_only_ends(s, *ret_to)
               ? GATE_COUNT
               : policy_read_turn_gates(state, input, service, *ret_to, gates);
}
