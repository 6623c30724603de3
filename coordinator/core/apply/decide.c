/* Applies the log entries that open an execution: DECIDE for an automatic failover, and MOVE or
 * ADOPT for an operation that a person asks for. Besides REPAIR and TURN, only these entries raise
 * a service's epoch. This file also applies LAPSE, which ends a decided move that did not begin in
 * time.
 *
 * The leader's policy (verdict/policy.c) is not trusted: its evidence, gates and plan are checked
 * here against committed state. Its gate readings are stored with the execution as evidence. */
#include <assert.h>
#include <string.h>

#include "apply.h"
#include "base/text.h"
#include "core/adoption.h"
#include "core/capacity.h"
#include "core/errors.h"
#include "core/move.h"
#include "core/tries.h"
#include "past/past.h"
#include "plan_rules.h"
#include "words.h"

void lapse(struct apply *a, uint32_t service, const char *why) {
    assert(service < a->state->spec.service_count);
    struct service *s = &a->state->services[service];
    struct execution *execution = &s->execution;
    const struct execution_transition *row = execution_transition_find(execution, ON_LAPSE);
    if (row == NULL) {
        return;
    }
    execution->phase = row->to;
    execution->result = RESULT_LAPSED;
    execution->end_wall_ms = a->command->wall_ms;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        step_end(a, &execution->steps[i], STEP_REFUSED);
    }
    struct event *event = event_add_service(a, EVENT_LAPSED, service);
    (void)TEXT_COPY(event->to, region_name(a->state, execution->to));
    (void)TEXT_COPY(event->detail, why);
    history_add_move(a, service);
    runs_note_end(a, service);
    if (s->suspect.open) {
        /* Close the confirm window too. A window allows only one DECIDE entry, so the next decision
         * needs a new window. */
        memset(&s->suspect, 0, sizeof s->suspect);
    }
}

enum core_error apply_lapse(struct apply *a) {
    const struct command_step *c = &a->command->step;
    if (c->service >= a->state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    const struct execution *execution = &a->state->services[c->service].execution;
    if (execution->phase != EXECUTION_DECIDED || execution->epoch != c->epoch ||
        !execution->automatic) {
        return CORE_NOT_OPEN;
    }
    lapse(a, c->service, WORDS_NOT_BEGUN);
    return CORE_OK;
}

/* Checks one node's report that a DECIDE entry cites as evidence. The report must be at least as
 * new as the node's last committed report. If it is cited for the opinion "down", all of these must
 * be true too:
 *
 * 1. The node's committed opinion hasn't called the region alive since the SUSPECT entry.
 *    (errors_may_cite has the rule for a region that is suspected because of errors.)
 * 2. All of the report's failed probes started after the node had applied the SUSPECT entry.
 * 3. The last probe started after the last LEADER entry.
 * 4. The last probe started after the last TICK entry, or its failure was still the current result
 *    after that TICK (see struct report_opinion). */
static enum core_error check_citation(const struct apply *a, const struct cited_report *cited,
                                      const struct suspect *suspect, uint32_t service) {
    const struct state *state = a->state;
    if (cited->node >= state->node_count) {
        return CORE_NO_NODE;
    }
    const struct node *node = &state->nodes[cited->node];
    if (cited->boot != node->boot || cited->sequence < node->sequence || node->expired) {
        return CORE_STALE_REPORT;
    }
    if (!cited->down) {
        return CORE_OK;
    }
    bool down_since =
        errors_may_cite(state, service, cited->node, errors_are_the_reason(state, service));
    bool fresh = cited->first_index >= suspect->index && cited->last_index >= cited->first_index &&
                 cited->last_index >= state->leader_index &&
                 cited->last_index >= state->tick_index && cited->last_index < a->index;
    return down_since && fresh ? CORE_OK : CORE_EVIDENCE;
}

/* Counts the other regions that vote the active region down, using only the nodes' reports that the
 * DECIDE entry cites. */
static uint32_t cited_votes(const struct state *state, const struct command_decide *c) {
    uint32_t down = 0;
    for (uint32_t i = 0; i < c->cited_count; i++) {
        down |= (uint32_t)c->cited[i].down << c->cited[i].node;
    }
    return votes_tally(state, c->from, down).others;
}

/* Checks that the cited reports alone give the verdict "down", and that a majority of the nodes has
 * known of the suspicion for the whole confirm window. */
static enum core_error check_evidence(const struct apply *a) {
    const struct command_decide *c = &a->command->decide;
    const struct state *state = a->state;
    const struct service *service = &state->services[c->service];
    if (c->cited_count > NODE_MAX) {
        return CORE_LIMIT;
    }
    uint32_t confirmed = 0;
    uint64_t confirm_ms = state_has(state, FEATURE_STEADY_REGIONS)
                              ? steady_confirm_ms(state, c->service)
                              : state->spec.services[c->service].policy.confirm_ms;
    for (uint32_t i = 0; i < c->cited_count; i++) {
        enum core_error error = check_citation(a, &c->cited[i], &service->suspect, c->service);
        if (error != CORE_OK) {
            return error;
        }
        for (uint32_t j = 0; j < i; j++) {
            if (c->cited[j].node == c->cited[i].node) {
                return CORE_EVIDENCE;
            }
        }
        confirmed += c->cited[i].knows_suspect && c->cited[i].suspect_age_ms >= confirm_ms;
    }
    struct votes votes;
    votes_count(state, c->service, c->from, &votes);
    if (votes.regions < VERDICT_REGIONS_MIN || cited_votes(state, c) < votes.need) {
        return CORE_VOTES;
    }
    return confirmed >= majority(state->node_count) ? CORE_OK : CORE_NOT_CONFIRMED;
}

/* Recomputes the gates about the replica set and the watched databases, from what the log entry
 * says of them (`view` and `findings`). Returns true if each gate passes or is skipped. These gates
 * apply to every move, whoever asked for it. See invariants 6 and 37
 * (docs/internals/protocol.md). */
static bool database_gates_pass(const struct state *state, uint32_t service, uint32_t to,
                                uint32_t skip, const struct mongo_view *view,
                                const struct database_finding findings[DATABASE_MAX]) {
    struct gate_reading gates[GATE_COUNT];
    mongo_read_gates(&state->spec.services[service].mongo, view, to, gates);
    database_read_gates(state, service, to, findings, gates);
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        bool skipped = (skip & GATE_BIT(gate)) != 0 && gate_is_skippable((enum gate)gate);
        if (gate_is_of_database((enum gate)gate) && gates[gate].result == GATE_FAIL && !skipped) {
            return false;
        }
    }
    return true;
}

bool leaders_gates_pass(const struct state *state, const struct command_decide *c) {
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        enum gate_result result = c->gates[gate].result;
        if (result != GATE_PASS && result != GATE_NOT_APPLICABLE) {
            return false;
        }
    }
    bool has_old_rules = state->spec.services[c->service].mongo.used &&
                         state_has(state, FEATURE_SET_SAFEGUARDS) &&
                         !level_has(c->mongo.feature_level, FEATURE_SET_SAFEGUARDS);
    return c->mongo.dead == 0 && c->mongo.readmit[0] == '\0' && !has_old_rules &&
           !mongo_is_old_side(&state->services[c->service], &c->mongo) &&
           database_gates_pass(state, c->service, c->to, 0, &c->mongo, c->databases);
}

static bool is_within_bounds(const struct state *state, uint32_t service) {
    return state->time_ms >= policy_cooldown_end_ms(state, service) &&
           service_recent_moves(state, service) < state->spec.services[service].policy.max_moves;
}

/* From feature level 5 on, only the leader judges the destination's health. */
static bool old_level_accepts_destination(const struct state *state, uint32_t service,
                                          uint32_t to) {
    return state_has(state, FEATURE_RULINGS) ||
           (destination_is_healthy(state, service, to) && region_is_steady(state, service, to) &&
            (!errors_are_the_reason(state, service) ||
             errors_region_is_better(state, service, to)));
}

/* Recomputes the gates of an automatic failover from committed state, as far as that is
 * possible. */
static enum core_error check_automatic_gates(const struct apply *a) {
    const struct command_decide *c = &a->command->decide;
    const struct state *state = a->state;
    const struct service *service = &state->services[c->service];
    const struct spec_service *spec = &state->spec.services[c->service];
    const struct suspect *suspect = &service->suspect;
    bool allowed = spec->mode == MODE_AUTO || (spec->mode == MODE_ADVISE && suspect->approved &&
                                               suspect->approved_to == c->to);
    if (!allowed || state->halted || move_needs_person(service)) {
        return CORE_GATE;
    }
    if (suspect->rejected) {
        return CORE_VETOED;
    }
    if (!is_within_bounds(state, c->service) && !bounds_exempt_move(state, c->service)) {
        return CORE_GATE;
    }
    if (state->time_ms < bounds_fruitless_end_ms(state, c->service)) {
        return CORE_GATE;
    }
    if (service->debt_count >= DEBT_MAX || !destination_has_room(state, c->service, c->to) ||
        !old_level_accepts_destination(state, c->service, c->to)) {
        return CORE_GATE;
    }
    return leaders_gates_pass(state, c) ? check_overrides(state, c->service, c->to, 0) : CORE_GATE;
}

/* Returns the number of copies that a step `scale` or `lower` asks for, and 0 for other steps.
 *
 * The number is computed once, when the execution opens. It can depend on the most copies that
 * lately ran in the active region (the peak). The peak may fall during the move, and that must not
 * change what the step asks for. */
static uint32_t copies_for_step(const struct state *state, uint32_t service,
                                const struct step *step) {
    if (step_kinds[step->kind].target != TARGET_COPIES) {
        return 0;
    }
    uint32_t capacity = step->zone - TARGET_NUMBER_OF_CAPACITY;
    return step->kind == STEP_LOWER ? state->spec.services[service].capacity[capacity].standby
                                    : capacity_wanted(state, service, capacity);
}

struct execution *open_execution(struct apply *a, uint32_t service, uint32_t to,
                                 enum execution_kind kind, uint64_t epoch,
                                 const struct plan *plan) {
    assert(service < a->state->spec.service_count);
    assert(plan->count <= STEP_MAX);
    struct service *s = &a->state->services[service];
    bool may_have_touched =
        (execution_is_open(&s->execution) && !s->execution.is_of_try) || s->half_moved;
    bool has_untouched_zones =
        may_have_touched ? s->execution.has_untouched_zones : s->debt_count == 0;
    execution_give_way(a, service, ENDING_GAVE_WAY);
    if (state_has(a->state, FEATURE_LASTING_RAISE)) {
        s->raise = capacity_last_raise(a->state, service);
    }
    uint32_t from = execution_kind_moves(kind) ? move_origin(s, to) : s->active;
    struct execution *execution = &s->execution;
    memset(execution, 0, sizeof *execution);
    execution->phase = EXECUTION_DECIDED;
    execution->kind = kind;
    s->epoch = epoch;
    execution->epoch = epoch;
    execution->from = from;
    execution->to = to;
    execution->decide_index = a->index;
    execution->decide_term = a->command->term;
    execution->start_ms = a->state->time_ms;
    execution->start_wall_ms = a->command->wall_ms;
    execution->step_count = plan->count;
    for (uint32_t i = 0; i < plan->count; i++) {
        struct step *step = &execution->steps[i];
        memcpy(step->name, plan->steps[i].name, sizeof step->name);
        step->kind = plan->steps[i].kind;
        step->needs = plan->steps[i].needs;
        step->zone = plan->steps[i].zone;
        step->debt = plan->steps[i].debt;
        step->continue_on_failure = plan->steps[i].continue_on_failure;
        step->state_before = NONE_INDEX;
        step->state_after = NONE_INDEX;
        step->number = copies_for_step(a->state, service, step);
        if (step_is(step->kind, CLASS_BURN)) {
            memcpy(step->debt_eid, s->debts[step->debt].eid, sizeof step->debt_eid);
        }
    }
    execution->has_stages = state_has(a->state, FEATURE_MOVE_RULE) && execution_kind_moves(kind);
    if (execution_has_stages(execution)) {
        const struct spec_service *spec = &a->state->spec.services[service];
        execution->is_beyond_latch =
            spec_has_latch(spec) && to != spec->latch.region && to != spec->home;
        execution->is_ruled = state_has(a->state, FEATURE_RULINGS);
        execution->has_untouched_zones = execution_is_ruled(execution) && has_untouched_zones;
        standing_note_move(a->state, service);
    }
    struct event *event = event_add_service(a, EVENT_DECIDED, service);
    (void)TEXT_COPY(event->region, region_name(a->state, from));
    (void)TEXT_COPY(event->to, region_name(a->state, to));
    event->value = kind;
    return execution;
}

/* Checks that the DECIDE entry isn't out of date: it must name the current spec, the service's next
 * epoch, the open confirm window and the latest TICK entry. */
static enum core_error check_decide(const struct apply *a) {
    const struct command_decide *c = &a->command->decide;
    const struct state *state = a->state;
    if (c->service >= state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    const struct service *service = &state->services[c->service];
    if (!service_is_managed(service)) {
        return CORE_NOT_ADOPTED;
    }
    if (move_holds_failover(service, true)) {
        return CORE_IN_PROGRESS;
    }
    if (!service->suspect.open || service->suspect.index != c->suspect_index) {
        return CORE_NOT_SUSPECTED;
    }
    if (c->spec_index != state->spec_index || c->epoch != service->epoch + 1 ||
        c->from != service->active) {
        return CORE_CHANGED;
    }
    if (!spec_may_serve(&state->spec, c->service, c->to) || c->to == c->from) {
        return CORE_NO_REGION;
    }
    if (state->tick_index < state->leader_index || c->tick_index != state->tick_index) {
        return CORE_NO_TICK;
    }
    return CORE_OK;
}

/* Returns the event in which a person approved this failover in mode `advise`. From feature level 2
 * on, the move carries that person's name and reason. Returns NULL if no approval was needed, or if
 * the event has already left the ring buffer state->events. */
static const struct event *find_approval(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    if (!state_has(state, FEATURE_APPROVER) || !s->suspect.approved ||
        state->spec.services[service].mode != MODE_ADVISE) {
        return NULL;
    }
    for (uint64_t i = 1; i <= state->event_count && i <= EVENT_MAX; i++) {
        const struct event *event = &state->events[(state->event_count - i) % EVENT_MAX];
        if (event->kind == EVENT_APPROVED && text_equal(event->service, s->name)) {
            return event->index > s->suspect.index ? event : NULL;
        }
    }
    return NULL;
}

enum core_error apply_decide(struct apply *a) {
    const struct command_decide *c = &a->command->decide;
    enum core_error error = check_decide(a);
    if (error == CORE_OK) {
        error = check_evidence(a);
    }
    if (error == CORE_OK) {
        error = check_automatic_gates(a);
    }
    if (error == CORE_OK &&
        !plan_is_sound(a->state, c->service, EXECUTION_FAILOVER, c->to, 0, &c->mongo, &c->plan)) {
        error = CORE_PLAN;
    }
    if (error != CORE_OK) {
        return error;
    }
    bool is_exempt = !is_within_bounds(a->state, c->service);
    struct execution *execution =
        open_execution(a, c->service, c->to, EXECUTION_FAILOVER, c->epoch, &c->plan);
    execution->automatic = true;
    execution->has_evidence = execution_is_ruled(execution);
    execution->is_counted = is_exempt;
    if (execution_has_stages(execution)) {
        execution->of_errors = errors_are_the_reason(a->state, c->service);
        execution->turn = a->state->services[c->service].half_moved ? TURN_TAKEOVER : TURN_NONE;
    }
    const struct event *approval = find_approval(a->state, c->service);
    execution->suspect_index = c->suspect_index;
    execution->tick_index = c->tick_index;
    (void)TEXT_COPY(execution->actor, WORDS_AUTO);
    if (approval != NULL) {
        memcpy(execution->actor, approval->actor, sizeof execution->actor);
        memcpy(execution->reason, approval->detail, sizeof execution->reason);
    }
    memcpy(execution->gates, c->gates, sizeof execution->gates);
    execution->mongo = c->mongo;
    memcpy(execution->cited, c->cited, c->cited_count * sizeof c->cited[0]);
    execution->cited_count = c->cited_count;
    return CORE_OK;
}

/* Returns true if the command names a valid epoch for its operation. That is normally the service's
 * epoch plus one. Only an adoption may name a higher epoch. This is needed after the nodes' disks
 * were restored from older copies: the fences at the targets then have higher epochs than the group
 * knows, and the adoption must exceed them. */
static bool epoch_is_right(const struct state *state, const struct service *service,
                           const struct command_move *c) {
    bool may_jump = c->kind == EXECUTION_ADOPT && state_has(state, FEATURE_ADOPT_ABOVE_FENCES);
    bool may_leap = may_jump && state_has(state, FEATURE_SUCCESSORS) && c->epoch <= JUMP_MAX;
    return c->epoch > service->epoch &&
           (may_leap || c->epoch - service->epoch <= (may_jump ? ADOPT_EPOCHS_MAX : 1));
}

static enum core_error check_move(const struct apply *a, const struct command_move *c,
                                  uint32_t service, uint32_t to) {
    const struct state *state = a->state;
    const struct service *s = &state->services[service];
    bool adopt = c->kind == EXECUTION_ADOPT;
    if (execution_kind_is_of_admin(c->kind) != (a->command->kind == COMMAND_ADOPT) ||
        (unsigned)c->kind >= EXECUTION_KIND_COUNT ||
        (c->overrules && !service_awaits_adoption(s))) {
        return CORE_MALFORMED;
    }
    if (c->kind == EXECUTION_TRY && !state_has(state, FEATURE_TRIES)) {
        return CORE_NOT_SUPPORTED;
    }
    if (!adopt && !service_is_managed(s)) {
        return CORE_NOT_ADOPTED;
    }
    if (move_holds_operation(s, c->kind)) {
        return CORE_IN_PROGRESS;
    }
    if (execution_kind_scales_standby(c->kind) && !may_lower_standby(state, service)) {
        return CORE_GATE;
    }
    if (c->kind == EXECUTION_TRY && tries_obstacle(state, service, to) != NULL) {
        return CORE_GATE;
    }
    if (c->spec_index != state->spec_index || !epoch_is_right(state, s, c)) {
        return CORE_CHANGED;
    }
    if (!spec_may_serve(&state->spec, service, to) ||
        !execution_kind_may_name(c->kind, to, s->active, s->half_moved)) {
        return CORE_NO_REGION;
    }
    /* Check what the command says about members of the replica set. It may declare members dead
     * only if it is a move that needs a forced reconfiguration, and only if they are exactly the
     * members that don't answer. A readmission must name the member to readmit, and no other
     * operation may name one. */
    struct mongo_verdict verdict;
    mongo_judge(&state->spec.services[service].mongo, &c->mongo, to, &verdict);
    if ((c->mongo.dead != 0 && !(verdict.declared && execution_kind_moves(c->kind))) ||
        (c->mongo.readmit[0] != '\0') != (c->kind == EXECUTION_READMIT)) {
        return CORE_GATE;
    }
    if (c->kind == EXECUTION_READMIT && mongo_readmit_refusal(state, service, &c->mongo) != NULL) {
        return CORE_GATE;
    }
    bool is_old_side = state_has(state, FEATURE_OLD_SIDE_GATE) && mongo_is_old_side(s, &c->mongo);
    /* Only the leader has the readings that explain the destination's outage. */
    bool awaits_promotion =
        c->kind == EXECUTION_FAILOVER && s->ruling.regions[to].fell_with_users &&
        gate_cause(GATE_TARGET_HEALTHY, &c->gates[GATE_TARGET_HEALTHY]) == CAUSE_AWAITS_PROMOTION;
    uint32_t waived = c->skipped_gates | (awaits_promotion ? GATE_BIT(GATE_TARGET_HEALTHY) : 0);
    if (execution_kind_moves(c->kind) &&
        (is_old_side || !operator_gates_pass(state, service, to, waived) ||
         !database_gates_pass(state, service, to, c->skipped_gates, &c->mongo, c->databases))) {
        return CORE_GATE;
    }
    if (c->kind == EXECUTION_SWITCHOVER &&
        database_read_source_gate(state, service, c->databases).result == GATE_FAIL) {
        return CORE_GATE;
    }
    enum core_error error = check_overrides(state, service, to, c->skipped_gates);
    if (error != CORE_OK) {
        return error;
    }
    bool sound = plan_is_sound(state, service, c->kind, to, c->skipped_gates, &c->mongo, &c->plan);
    return sound ? CORE_OK : CORE_PLAN;
}

enum core_error apply_move(struct apply *a) {
    return move_open(a, &a->command->move, &a->command->origin);
}

enum core_error move_open(struct apply *a, const struct command_move *c,
                          const struct command_origin *by) {
    uint32_t service;
    enum core_error error = find_service_owned_by(a->state, by, c->service, &service);
    if (error != CORE_OK) {
        return error;
    }
    uint32_t to = spec_find_region(&a->state->spec, c->to);
    error = check_move(a, c, service, to);
    if (error != CORE_OK) {
        return error;
    }
    struct execution *execution = open_execution(a, service, to, c->kind, c->epoch, &c->plan);
    service_take_back(a->state, service);
    if (c->kind == EXECUTION_TRY) {
        tries_note_open(a, service);
    }
    if (execution_is_ruled(execution) || !execution_is_preparing(execution)) {
        /* The person's operation replaces any open suspicion. */
        memset(&a->state->services[service].suspect, 0, sizeof a->state->services[service].suspect);
    }
    execution->after_recovery = service_awaits_adoption(&a->state->services[service]);
    execution->overrules = c->overrules;
    execution->skipped_gates = c->skipped_gates;
    memcpy(execution->gates, c->gates, sizeof execution->gates);
    execution->mongo = c->mongo;
    memcpy(execution->actor, by->actor, sizeof execution->actor);
    memcpy(execution->reason, by->reason, sizeof execution->reason);
    return CORE_OK;
}
