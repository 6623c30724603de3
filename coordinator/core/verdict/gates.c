/* Evaluates the gates of a move (core/gate.h), and chooses the destination of a failover or of a
 * turn (an undo or redirection of an open move). The leader's policy decides with these functions,
 * and previews and `noctuactl status` use them to explain a decision. core/apply/ recomputes the
 * gates that depend only on committed state, with the helpers that plan_rules.h declares. In the
 * names of gates and functions here, "target" means the destination. */
#include <assert.h>
#include <string.h>

#include "apply/apply.h"
#include "base/text.h"
#include "core/capacity.h"
#include "core/clocks.h"
#include "core/errors.h"
#include "core/move.h"
#include "plan_rules.h"

bool under_maintenance(const struct state *state, uint32_t service, uint32_t region) {
    return state_override(state, OVERRIDE_MAINTENANCE, state->services[service].name,
                          region_name(state, region)) != NULL;
}

/* Returns true if each of the service's DNS records has a value for the region. */
static bool target_has_values(const struct state *state, uint32_t service, uint32_t region) {
    const struct spec_service *spec = &state->spec.services[service];
    for (uint32_t i = 0; i < spec->record_count; i++) {
        if (spec->records[i].value[region].text[0] == '\0') {
            return false;
        }
    }
    return true;
}

uint32_t services_at_region(const struct state *state, uint32_t service, uint32_t region) {
    uint32_t count = 0;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct service *other = &state->services[s];
        /* Another service that is moving to this region is counted too. The exception is a
         * switchover that still waits for its copies to start: it is counted only once its cut-over
         * can begin. */
        bool moving = execution_is_open(&other->execution) && other->execution.to == region &&
                      other->execution.kind != EXECUTION_STANDBY &&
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
static bool passes_as_cold(const struct state *state, uint32_t service, uint32_t region) {
    bool is_left = region != state->services[service].execution.to && region < REGION_MAX &&
                   (capacity_probed_regions(state, service) >> region & 1) != 0;
    return capacity_is_cold(state, service, region) &&
           (!is_left || standing_is_alive(standing_of(state, service, region)));
}

bool destination_is_healthy(const struct state *state, uint32_t service, uint32_t region) {
    return votes_say_alive(state, service, region) || passes_as_cold(state, service, region);
}

bool policy_lacks_history(const struct state *state, const struct policy_input *input,
                          uint32_t service) {
    return input->fence_epochs[service] > state->services[service].epoch;
}

/* Returns the first gate that rules the region out as a destination, or GATE_COUNT if none does. */
static enum gate first_failing_destination_gate(const struct state *state,
                                                const struct policy_input *input, uint32_t service,
                                                const struct mongo_view *view, uint32_t region) {
    struct votes votes;
    votes_count_without(state, service, region, input->absent_nodes, &votes);
    enum opinion_value verdict = votes_verdict(&votes);
    if (verdict != OPINION_UP && verdict != OPINION_DEGRADED &&
        !passes_as_cold(state, service, region)) {
        return GATE_TARGET_HEALTHY;
    }
    if (errors_are_the_reason(state, service) && !errors_region_is_better(state, service, region)) {
        return GATE_TARGET_HEALTHY;
    }
    if (under_maintenance(state, service, region)) {
        return GATE_TARGET_MAINTENANCE;
    }
    if (!target_has_values(state, service, region) ||
        !destination_has_room(state, service, region) ||
        policy_lacks_history(state, input, service)) {
        return GATE_TARGET_READY;
    }
    struct gate_reading gates[GATE_COUNT];
    mongo_read_gates(&state->spec.services[service].mongo, view, region, gates);
    if (gates[GATE_MONGO_MEMBER].result == GATE_FAIL) {
        return GATE_MONGO_MEMBER;
    }
    return gates[GATE_REPLICATION_LAG].result == GATE_FAIL ? GATE_REPLICATION_LAG : GATE_COUNT;
}

static bool shares_risk(const struct spec *spec, uint32_t a, uint32_t b) {
    return spec->regions[a].risk_group[0] != '\0' &&
           text_equal(spec->regions[a].risk_group, spec->regions[b].risk_group);
}

/* Returns true if the region has nodes and all of them have stopped reporting. This is used for a
 * cold standby (a region scaled to zero copies). No check can show whether such a standby works,
 * but silent nodes suggest that its region is down. */
static bool has_fallen_silent(const struct state *state, uint32_t region) {
    uint32_t nodes = 0;
    uint32_t silent = 0;
    for (uint32_t n = 0; n < state->node_count; n++) {
        if (text_equal(state->nodes[n].region, region_name(state, region))) {
            nodes++;
            silent += state->nodes[n].expired;
        }
    }
    return nodes > 0 && silent == nodes;
}

uint32_t policy_choose_destination(const struct state *state, const struct policy_input *input,
                                   uint32_t service, enum gate why_not[REGION_MAX]) {
    assert(service < SERVICE_MAX);
    const struct spec_service *spec = &state->spec.services[service];
    struct mongo_view view;
    policy_merge_set_view(state, input, service, &view);
    uint32_t active = state->services[service].active;
    uint32_t order[REGION_MAX + 2];
    uint32_t count = 0;
    const struct suspect *suspect = &state->services[service].suspect;
    if (suspect->approved && suspect->approved_to < state->spec.region_count) {
        order[count++] = suspect->approved_to; /* a person's choice comes first */
    }
    order[count++] = spec->home;
    for (uint32_t i = 0; i < spec->target_count; i++) {
        order[count++] = spec->targets[i];
    }
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        why_not[r] = GATE_COUNT;
    }
    uint32_t second_choice = NONE_INDEX;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t region = order[i];
        if (region == active) {
            continue;
        }
        why_not[region] = first_failing_destination_gate(state, input, service, &view, region);
        if (why_not[region] != GATE_COUNT) {
            continue;
        }
        /* A region that passes the gates is still risky in these cases:
         *
         * - It has the same `risk_group` in the spec as the active region.
         * - It was down lately, or it fails many probes.
         * - It is a cold standby whose nodes have stopped reporting.
         *
         * A risky region is chosen only if a person has approved it, or if every region that passes
         * the gates is risky. */
        bool risky = active < state->spec.region_count && shares_risk(&state->spec, region, active);
        risky = risky || !region_is_steady(state, service, region);
        risky = risky || errors_are_seen(state, service, region);
        risky =
            risky || (capacity_is_cold(state, service, region) && has_fallen_silent(state, region));
        if (!risky || (suspect->approved && region == suspect->approved_to)) {
            return region;
        }
        if (second_choice == NONE_INDEX || (!region_is_steady(state, service, second_choice) &&
                                            region_is_steady(state, service, region))) {
            second_choice = region;
        }
    }
    return second_choice;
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
    return make_gate_reading(since_ms >= limit_ms, since_ms, limit_ms);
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
    return limit_reached_until_ms(s->recent_move_ms, policy->max_moves,
                                  policy->max_moves_window_ms);
}

static struct gate_reading read_flapping(const struct state *state, uint32_t service) {
    uint32_t moves = service_recent_moves(state, service);
    uint32_t limit = state->spec.services[service].policy.max_moves;
    return make_gate_reading(moves < limit, moves, limit);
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
        gates[GATE_TARGET_HEALTHY] = make_gate_reading(false, 0, majority(state->node_count));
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
    if (gates[GATE_TARGET_HEALTHY].result == GATE_FAIL && passes_as_cold(state, service, to)) {
        gates[GATE_TARGET_HEALTHY] = make_gate_reading(true, GATE_TARGET_IS_COLD, votes.need);
    }
    gates[GATE_TARGET_MAINTENANCE] =
        make_gate_reading(!under_maintenance(state, service, to), 0, 0);
    uint32_t room = state->spec.regions[to].max_active;
    bool ready = target_has_values(state, service, to) && destination_has_room(state, service, to);
    gates[GATE_TARGET_READY] = make_gate_reading(ready, services_at_region(state, service, to),
                                                 room == 0 ? UINT64_MAX : room - 1);
    if (policy_lacks_history(state, input, service)) {
        gates[GATE_TARGET_READY] = make_gate_reading(false, GATE_TARGET_IS_NEWER, 0);
    }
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
    mongo_read_gates(&spec->mongo, view, to, gates);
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
static enum gate read_turn_gates(const struct state *state, const struct policy_input *input,
                                 uint32_t service, uint32_t to,
                                 struct gate_reading gates[GATE_COUNT]) {
    enum gate first = move_turn_gate(state, service, to);
    uint32_t failing = policy_read_gates(state, input, service, to, false, 0, NULL, gates);
    gates[GATE_IN_PROGRESS] = (struct gate_reading){.result = GATE_NOT_APPLICABLE};
    failing &= ~GATE_BIT(GATE_IN_PROGRESS);
    bool is_open = first == GATE_COUNT || first == GATE_MODE;
    return is_open && failing != 0 ? (enum gate)__builtin_ctz(failing) : first;
}

enum gate policy_choose_turn(const struct state *state, const struct policy_input *input,
                             uint32_t service, uint32_t *ret_to,
                             struct gate_reading gates[GATE_COUNT]) {
    uint32_t regions[REGION_MAX];
    uint32_t count = move_list_turns(state, service, regions);
    enum gate best = GATE_COUNT;
    *ret_to = NONE_INDEX;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t region = regions[i];
        enum gate gate = read_turn_gates(state, input, service, region, gates);
        if (*ret_to == NONE_INDEX || gate == GATE_COUNT ||
            (gate == GATE_MODE && best != GATE_MODE)) {
            *ret_to = region;
            best = gate;
        }
        if (gate == GATE_COUNT) {
            break;
        }
    }
    return best;
}
