/* Evaluates the gates (core/gates.h). Each gate has one function here, which its row in gates.def
 * names. The function only measures; gates_read works out from the row whether the gate applies or
 * is skipped. In the names of gates, "target" means the destination. */
#include "core/gates.h"

#include <assert.h>
#include <string.h>

#include "core/clocks.h"
#include "core/debts.h"
#include "core/errors.h"
#include "core/move.h"
#include "core/service_databases.h"
#include "plan_rules.h"

/* The context of one call of gates_read. */
struct asking {
    const struct state *state;
    const struct policy_input *input;
    const struct gate_question *question;
    enum gate_purpose purpose;
    uint32_t service, to;
    bool has_destination;
    uint64_t time_ms;
    const struct service *s;
    const struct spec_service *spec;
    struct gate_evidence evidence;
    struct votes of_active; /* all zero if no region is active */
    const struct mongo_view *set;
    struct database_finding findings[DATABASE_MAX];
    /* The readings of the databases' gates, from the functions that apply calls too. */
    struct gate_reading of_databases[GATE_COUNT];
    enum gate gate; /* the gate that is being read */
};

static const struct gate_reading not_applicable = {.result = GATE_NOT_APPLICABLE};

static struct gate_reading make_gate_reading(bool pass, uint64_t value, uint64_t limit) {
    return (struct gate_reading){
        .result = pass ? GATE_PASS : GATE_FAIL, .value = value, .limit = limit};
}

static struct gate_reading fail_if(bool is_so) {
    return make_gate_reading(!is_so, is_so ? 1 : 0, 0);
}

static bool is_for(const struct asking *a, uint8_t purposes) {
    return (a->purpose & purposes) != 0;
}

/* --- what people allow --- */

static struct gate_reading read_mode(const struct asking *a) {
    enum service_mode mode = a->spec->mode;
    const struct execution *move = &a->s->execution;
    const struct suspect *suspect = &a->s->suspect;
    bool is_approved =
        a->purpose == FOR_TURN
            ? move->approved_by[0] != '\0' && move->approved_to == a->to
            : mode == MODE_ADVISE && suspect->approved && suspect->approved_to == a->to;
    return make_gate_reading(mode == MODE_AUTO || is_approved, mode, MODE_AUTO);
}

static struct gate_reading read_automation(const struct asking *a) {
    return fail_if(a->state->halted);
}

static struct gate_reading read_paused(const struct asking *a) {
    return fail_if(state_override(a->state, OVERRIDE_PAUSE, a->s->name, NULL) != NULL);
}

static struct gate_reading read_vetoed(const struct asking *a) {
    bool is_rejected = a->purpose == FOR_TURN
                           ? a->s->execution.is_turn_rejected
                           : is_for(a, FOR_UNATTENDED | FOR_STANDBY) && a->s->suspect.rejected;
    return fail_if(is_rejected ||
                   state_override(a->state, OVERRIDE_VETO, a->s->name, NULL) != NULL);
}

/* --- the evidence --- */

struct gate_evidence gates_cite_evidence(const struct state *state,
                                         const struct policy_input *input, uint32_t service) {
    struct citations citations;
    policy_cite(state, input, service, &citations);
    return (struct gate_evidence){citations.votes, citations.majority_age_ms};
}

static struct gate_reading read_verdict(const struct asking *a) {
    const struct votes *votes = &a->of_active;
    bool is_open = a->s->suspect.open;
    uint32_t down = is_open ? a->evidence.votes : votes->down;
    return make_gate_reading(
        is_open && votes->regions >= VERDICT_REGIONS_MIN && down >= votes->need, down, votes->need);
}

static struct gate_reading read_confirmed(const struct asking *a) {
    uint64_t confirm_ms = steady_confirm_ms(a->state, a->service);
    if (!a->s->suspect.open) {
        return make_gate_reading(false, 0, confirm_ms);
    }
    uint64_t age_ms = a->evidence.age_ms;
    return make_gate_reading(age_ms != UINT64_MAX && age_ms >= confirm_ms, age_ms, confirm_ms);
}

static struct gate_reading read_observers(const struct asking *a) {
    const struct votes *votes = &a->of_active;
    if (a->s->active >= a->state->spec.region_count) {
        return make_gate_reading(false, 0, 0);
    }
    uint32_t observers = votes->up + votes->degraded + votes->down;
    return votes->regions < VERDICT_REGIONS_MIN
               ? make_gate_reading(false, observers, VERDICT_REGIONS_MIN)
               : make_gate_reading(observers >= votes->need, observers, votes->need);
}

/* The value is the larger of two durations: how far the clocks of a majority of the nodes differ
 * from each other, and how far this leader's clock differs from those clocks. */
static struct gate_reading read_clock(const struct asking *a) {
    if (a->input->is_stand_in) {
        return not_applicable;
    }
    struct clocks clocks;
    clocks_read(a->state, a->input, &clocks);
    uint64_t wall_ms = a->input->wall_ms;
    uint64_t own_ms =
        clocks.wall_ms > wall_ms ? clocks.wall_ms - wall_ms : wall_ms - clocks.wall_ms;
    uint64_t off_ms = own_ms > clocks.spread_ms ? own_ms : clocks.spread_ms;
    return make_gate_reading(off_ms <= CLOCK_SPREAD_MAX_MS, off_ms, CLOCK_SPREAD_MAX_MS);
}

/* --- earlier operations --- */

static bool is_other_operation_open(const struct asking *a) {
    switch (a->purpose) {
    case FOR_AUTOMATIC:
    case FOR_REHEARSAL:
        return move_holds_failover(a->s, true);
    case FOR_TURN:
        return false;
    case FOR_FAILOVER:
        return move_holds_operation(a->s, EXECUTION_FAILOVER);
    case FOR_STANDBY:
        return a->s->suspect.open || execution_is_open(&a->s->execution);
    default: /* the other operations wait for the same ones as a switchover */
        return move_holds_operation(a->s, EXECUTION_SWITCHOVER);
    }
}

static struct gate_reading read_in_progress(const struct asking *a) {
    if (is_other_operation_open(a)) {
        return fail_if(true);
    }
    bool is_half_moved = is_for(a, FOR_UNATTENDED | FOR_STANDBY) && move_needs_person(a->s);
    return make_gate_reading(!is_half_moved, 0, 0);
}

static struct gate_reading read_cooldown(const struct asking *a) {
    const struct state *state = a->state;
    uint64_t end_ms = service_last_move_ms(state, a->service);
    uint64_t limit_ms = a->spec->policy.cooldown_ms;
    if (end_ms == 0) {
        return make_gate_reading(true, UINT64_MAX, limit_ms);
    }
    uint64_t since_ms = a->time_ms > end_ms ? a->time_ms - end_ms : 0;
    return make_gate_reading(since_ms >= limit_ms || bounds_exempt_move(state, a->service),
                             since_ms, limit_ms);
}

static struct gate_reading read_flapping(const struct asking *a) {
    const struct state *state = a->state;
    uint32_t moves = service_recent_moves_at(state, a->service, a->time_ms);
    uint32_t limit = a->spec->policy.max_moves;
    bool is_undo = a->purpose == FOR_TURN && a->to == move_users_region(a->s);
    if (!is_undo && a->time_ms < bounds_fruitless_end_ms(state, a->service)) {
        return gate_reading_with_cause(GATE_FAIL, CAUSE_FRUITLESS, limit);
    }
    if (a->purpose == FOR_TURN) {
        return not_applicable; /* a turn continues a move that `max_moves` has allowed */
    }
    return make_gate_reading(moves < limit || bounds_exempt_move(state, a->service), moves, limit);
}

static struct gate_reading read_debts(const struct asking *a) {
    /* A turn leaves the open move's requests behind as debts. */
    uint32_t count = a->purpose == FOR_TURN ? debts_count(a->s) : a->s->debt_count;
    return make_gate_reading(count < DEBT_MAX, count, DEBT_MAX - 1);
}

/* --- the destination --- */

static bool destination_awaits_promotion(const struct asking *a) {
    struct service_databases databases;
    service_databases_read(a->state, a->input, a->service, a->set, &databases);
    return service_databases_await_promotion(&databases, a->state, a->service, a->to);
}

static struct gate_reading read_target_healthy(const struct asking *a) {
    const struct state *state = a->state;
    if (!a->has_destination) {
        return gate_reading_with_cause(GATE_FAIL, CAUSE_NO_DESTINATION,
                                       majority(state->node_count));
    }
    if (a->purpose == FOR_TURN && a->to == move_users_region(a->s)) {
        return not_applicable; /* the parts return even if the users' region is down */
    }
    struct votes votes;
    votes_count_without(state, a->service, a->to, a->input->absent_nodes, &votes);
    uint32_t alive = votes.up + votes.degraded + opinion_value_is_alive(votes.own);
    bool is_alive = opinion_value_is_alive(votes_verdict(&votes));
    bool is_healthy = is_alive || destination_passes_as_cold(state, a->service, a->to);
    /* A region that was down must be alive for `confirm` before an automatic move may go there.
     * Without an open window, any failover is at least that far away. */
    bool is_unsteady = is_healthy && is_for(a, FOR_UNATTENDED) && a->s->suspect.open &&
                       !region_is_steady(state, a->service, a->to);
    if (is_healthy && !is_unsteady) {
        return is_alive ? make_gate_reading(true, alive, votes.need)
                        : gate_reading_with_cause(GATE_PASS, CAUSE_COLD, votes.need);
    }
    if (destination_awaits_promotion(a)) {
        return gate_reading_with_cause(GATE_PASS, CAUSE_AWAITS_PROMOTION, votes.need);
    }
    return is_unsteady ? gate_reading_with_cause(GATE_FAIL, CAUSE_WAS_DOWN, votes.need)
                       : make_gate_reading(false, alive, votes.need);
}

static struct gate_reading read_target_maintenance(const struct asking *a) {
    if (!a->has_destination) {
        return not_applicable;
    }
    /* A maintenance of the users' region prevents a suspicion, but a turn needs none. */
    bool holds_turn =
        a->purpose == FOR_TURN && under_maintenance(a->state, a->service, move_users_region(a->s));
    return make_gate_reading(!holds_turn && !under_maintenance(a->state, a->service, a->to), 0, 0);
}

/* Whether `before_switch` runs a program whose failure holds the move. */
static bool needs_program_before_switch(const struct spec_service *spec) {
    uint32_t index = spec_find_runbook(spec, spec->before_switch);
    if (index == NONE_INDEX) {
        return false;
    }
    const struct spec_runbook *runbook = &spec->runbooks[index];
    for (uint32_t i = 0; i < runbook->step_count; i++) {
        if (runbook->steps[i].kind == RUN_PROGRAM &&
            runbook->steps[i].on_failure != FAILURE_CONTINUE) {
            return true;
        }
    }
    return false;
}

/* Whether the suspected region is left as soon as its outage is confirmed. */
static bool fails_over_by_itself(const struct asking *a) {
    enum gate why_not[REGION_MAX];
    struct gate_reading gates[GATE_COUNT];
    const struct gate_question automatic = {
        .purpose = FOR_REHEARSAL,
        .service = a->service,
        .to = policy_choose_destination(a->state, a->input, a->service, why_not)};
    return gates_read(a->state, a->input, &automatic, gates) == 0;
}

/* Whether a switchover would probably wait in vain for the active region, and so hold up a failover
 * that comes anyway. A switchover tells the programs of `before_switch` to hand the old store over,
 * and to fail if they can't. Unless that region's nodes are silent, only the application may be
 * down, and the handover saves the last writes. If no failover comes by itself, the switchover may
 * be a script's only answer to the outage, and its programs may not need the old region. */
static bool holds_up_failover(const struct asking *a) {
    const struct state *state = a->state;
    bool is_suspected_dead = a->s->suspect.open && (!errors_are_the_reason(state, a->service) ||
                                                    errors_became_death(state, a->service));
    return is_suspected_dead && a->to != a->s->active && region_is_silent(state, a->s->active) &&
           needs_program_before_switch(a->spec) && fails_over_by_itself(a);
}

/* Whether the move would make the service's names invalid for validating resolvers, although the
 * active region still serves. The rule guards Noctua's own moves against this. */
static bool breaks_signatures(const struct asking *a) {
    return is_for(a, FOR_FAILOVER | FOR_SWITCHOVER) && a->input->readings[a->service].cannot_sign &&
           a->to != a->s->active && !a->s->half_moved &&
           votes_say_alive(a->state, a->service, a->s->active);
}

bool policy_lacks_history(const struct state *state, const struct policy_input *input,
                          uint32_t service) {
    return input->fence_epochs[service] > state->services[service].epoch;
}

/* Without a cause, the value is the number of other services in the destination. */
static struct gate_reading read_target_ready(const struct asking *a) {
    const struct state *state = a->state;
    if (!a->has_destination) {
        return not_applicable;
    }
    if (policy_lacks_history(state, a->input, a->service)) {
        return gate_reading_with_cause(GATE_FAIL, CAUSE_NEWER_FENCE, 0);
    }
    uint32_t room = state->spec.regions[a->to].max_active;
    uint64_t limit = room == 0 ? UINT64_MAX : room - 1;
    uint32_t others = destination_count_others(state, a->service, a->to);
    if (!destination_has_values(state, a->service, a->to) ||
        !destination_has_room(state, a->service, a->to)) {
        return make_gate_reading(false, others, limit);
    }
    if (a->purpose == FOR_SWITCHOVER && holds_up_failover(a)) {
        return gate_reading_with_cause(GATE_FAIL, CAUSE_NEEDS_FAILOVER, 0);
    }
    bool lacks_dns = a->purpose == FOR_SWITCHOVER &&
                     (a->input->readings[a->service].refused_regions >> a->to & 1) != 0;
    if (lacks_dns && a->spec->policy.switchover_needs_dns) {
        return gate_reading_with_cause(GATE_FAIL, CAUSE_LACKS_DNS, 0);
    }
    if (breaks_signatures(a)) {
        return gate_reading_with_cause(GATE_FAIL, CAUSE_UNSIGNED, 0);
    }
    return lacks_dns ? gate_reading_with_cause(GATE_PASS, CAUSE_LACKS_DNS, limit)
                     : make_gate_reading(true, others, limit);
}

/* --- the databases --- */

/* Without a destination, the gates about its database fail although nothing was measured. Returns
 * true if no standby has failed this gate either. */
static bool is_blameless(const struct asking *a) {
    const uint32_t of_destination = GATE_BIT(GATE_REPLICATION_LAG) | GATE_BIT(GATE_MONGO_MEMBER) |
                                    GATE_BIT(GATE_DATABASE_TARGET);
    const enum gate *why_not = a->question->why_not;
    bool is = why_not != NULL && !a->has_destination && (of_destination & GATE_BIT(a->gate)) != 0;
    for (uint32_t r = 0; is && r < a->state->spec.region_count; r++) {
        is = why_not[r] != a->gate;
    }
    return is;
}

static struct gate_reading read_of_databases(const struct asking *a) {
    return is_blameless(a) ? not_applicable : a->of_databases[a->gate];
}

static struct gate_reading read_mongo_config(const struct asking *a) {
    return mongo_is_old_side(a->s, a->set) ? gate_reading_with_cause(GATE_FAIL, CAUSE_OLD_SIDE, 1)
                                           : read_of_databases(a);
}

static struct gate_reading read_database_source(const struct asking *a) {
    return a->purpose == FOR_SWITCHOVER
               ? database_read_source_gate(a->state, a->service, a->findings)
               : not_applicable;
}

/* --- all gates --- */

static struct gate_reading (*const functions[GATE_COUNT])(const struct asking *) = {
#define X(name, function, ...) [GATE_##name] = (function),
#include "core/gates.def"
#undef X
};

static struct gate_reading read_gate(const struct asking *a) {
    const struct gate_row *row = &gate_rows[a->gate];
    if (!state_has(a->state, row->feature)) {
        return (struct gate_reading){0}; /* the codec leaves this out of an entry */
    }
    struct gate_reading reading = functions[a->gate](a);
    if (reading.result == GATE_PASS && !gate_applies(a->gate, &reading)) {
        reading.age_limit_ms = UINT64_MAX; /* only zeros would mean that it wasn't recorded */
    }
    bool is_skipped = (a->question->skip & GATE_BIT(a->gate)) != 0;
    if (!is_for(a, row->purposes)) {
        reading.result = GATE_NOT_APPLICABLE;
    } else if (reading.result == GATE_FAIL && is_skipped &&
               gate_yields_to_skip(a->gate, &reading)) {
        reading.result = GATE_SKIPPED;
    }
    return reading;
}

/* The readings go into commands and the state, whose padding is zero as if they were decoded. The
 * padding of a returned struct may hold anything. */
static void store_reading(struct gate_reading reading, struct gate_reading *ret) {
    memset(ret, 0, sizeof *ret);
    ret->result = reading.result;
    ret->value = reading.value;
    ret->limit = reading.limit;
    ret->age_ms = reading.age_ms;
    ret->age_limit_ms = reading.age_limit_ms;
}

uint32_t gates_read(const struct state *state, const struct policy_input *input,
                    const struct gate_question *question, struct gate_reading gates[GATE_COUNT]) {
    uint32_t service = question->service;
    assert(service < SERVICE_MAX);
    assert(__builtin_popcount(question->purpose) == 1);
    struct mongo_view merged;
    if (question->set == NULL) {
        policy_merge_set_view(state, input, service, &merged);
    }
    struct asking a = {.state = state,
                       .input = input,
                       .question = question,
                       .purpose = question->purpose,
                       .service = service,
                       .to = question->to,
                       .has_destination = question->to < state->spec.region_count,
                       .time_ms = larger(state->time_ms, question->time_ms),
                       .s = &state->services[service],
                       .spec = &state->spec.services[service],
                       .evidence = question->evidence != NULL
                                       ? *question->evidence
                                       : gates_cite_evidence(state, input, service),
                       .set = question->set != NULL ? question->set : &merged};
    if (a.s->active < state->spec.region_count) {
        votes_count_without(state, service, a.s->active, input->absent_nodes, &a.of_active);
    }
    database_find(state, input, service, a.to, a.findings);
    mongo_read_gates(&a.spec->mongo, a.set, a.to, a.of_databases);
    database_read_gates(state, service, a.to, a.findings, a.of_databases);
    for (a.gate = 0; a.gate < GATE_COUNT; a.gate++) {
        store_reading(read_gate(&a), &gates[a.gate]);
    }
    return gates_failing(gates);
}

enum gate policy_read_turn_gates(const struct state *state, const struct policy_input *input,
                                 uint32_t service, uint32_t to,
                                 struct gate_reading gates[GATE_COUNT]) {
    const struct gate_question turn = {.purpose = FOR_TURN, .service = service, .to = to};
    uint32_t failing = gates_read(state, input, &turn, gates);
    for (enum gate gate = 0; gate < GATE_COUNT && input->is_stand_in; gate++) {
        failing &= gate_is_of_database(gate) ? ~GATE_BIT(gate) : UINT32_MAX;
    }
    /* If several gates fail, prefer the one for which apply would refuse the turn, because every
     * node can judge that one. Apply also knows the gates of a move that began below level 5. */
    enum gate refusing = move_turn_gate(state, service, to);
    if (refusing != GATE_COUNT && refusing != GATE_MODE) {
        return refusing;
    }
    uint32_t others = failing & ~GATE_BIT(GATE_MODE);
    return others != 0 ? (enum gate)__builtin_ctz(others) : failing != 0 ? GATE_MODE : GATE_COUNT;
}
