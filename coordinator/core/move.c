#include "core/move.h"

#include <string.h>

#include "apply/apply.h"
#include "core/before_switch.h"
#include "core/capacity.h"
#include "core/debts.h"
#include "core/errors.h"
#include "old_moves.h"
#include "plan_rules.h"

/* --- how far a move has come --- */

enum move_stage move_stage_of(enum step_kind kind) {
    switch (kind) {
    case STEP_LEASE:
    case STEP_PREFER:
    case STEP_FORCE:
    case STEP_PROMOTE:
    case STEP_BEFORE_SWITCH:
    case STEP_SWITCH:
        return MOVE_CUTS_OVER;
    case STEP_DNS:
        return MOVE_REDIRECTS;
    default:
        return MOVE_PREPARES;
    }
}

bool move_has_cut_over(const struct execution *execution) {
    bool has = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        has = has || (move_stage_of(step->kind) == MOVE_CUTS_OVER && step->start_index != 0);
    }
    return has;
}

bool move_has_promoted(const struct execution *execution) {
    bool has = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        has = has || step_may_promote(&execution->steps[i]);
    }
    return has;
}

bool move_has_redirected(const struct service *service) {
    const struct execution *execution = &service->execution;
    bool has = execution_find_step(execution, STEP_DNS) == NULL;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        bool is_taken = step->phase == STEP_ACCEPTED || step->phase == STEP_DONE;
        has = has || (step->kind == STEP_DNS && is_taken &&
                      (!step_is_latch(step) || service_latch_moves_users(service)));
    }
    return has && execution->to == service->active;
}

uint32_t move_users_region(const struct service *service) {
    return service->users_behind != 0 ? (uint32_t)__builtin_ctz(service->users_behind)
                                      : service->active;
}

uint32_t move_origin(const struct service *service, uint32_t to) {
    const struct execution *last = &service->execution;
    if (to != service->active) {
        return service->active;
    }
    /* The last operation's other region. A repair has none: then the runbook's memory tells. */
    uint32_t from = last->from != to ? last->from : last->to;
    uint32_t stray = before_switch_stray_region(service);
    return from == to && stray != NONE_INDEX ? stray : from;
}

/* Whether the service would be left between two regions if the move just ended. */
static bool leaves_traces(const struct service *service) {
    return service->half_moved || service->execution.to == service->active ||
           move_has_promoted(&service->execution);
}

/* A switchover's plan makes every step wait for `capacity`. A failover because of errors waits in
 * the same way, but only while its origin is alive. */
static bool errors_failover_prepares(const struct execution *execution) {
    const struct step *capacity = execution_find_step(execution, STEP_CAPACITY);
    return execution->of_errors && capacity != NULL && !step_is_ended(capacity->phase) &&
           !move_has_cut_over(execution);
}

static bool is_failover_by_person(const struct execution *execution) {
    return execution->kind == EXECUTION_FAILOVER && !execution->automatic;
}

/* Noctua judges the regions of every open move, unless a person has skipped `target_healthy`. */
static bool is_judged(const struct execution *execution) {
    return execution->has_stages && execution_is_open(execution) &&
           execution->phase != EXECUTION_CANCELLING &&
           (execution->skipped_gates & GATE_BIT(GATE_TARGET_HEALTHY)) == 0;
}

/* --- the question --- */

/* Also if the redirection waits for a person: after a switch, `cooldown` would hold the users. */
static bool may_be_redirected(const struct state *state, uint32_t service) {
    const uint32_t of_people = GATE_BIT(GATE_MODE) | GATE_BIT(GATE_VETOED) | GATE_BIT(GATE_PAUSED);
    uint32_t region = move_turn_target(state, service);
    if (region == NONE_INDEX) {
        return false;
    }
    enum gate gate = move_turn_gate(state, service, region);
    return gate == GATE_COUNT || (GATE_BIT(gate) & of_people) != 0;
}

/* Nobody is taken to a region that is down, unless the region where they are is dead. Then the
 * steps before `switch` go on: the destination's check may fail only because the destination has no
 * primary yet, or because `before_switch` has to start it. */
static bool may_go_to_down_region(const struct state *state, uint32_t service, enum step_kind kind,
                                  enum standing origin) {
    const struct execution *execution = &state->services[service].execution;
    if (kind == STEP_DNS) {
        uint32_t users = move_users_region(&state->services[service]);
        /* Once one zone has moved its users, the other zones still name the origin. */
        return (users == execution->to ? origin : standing_of(state, service, users)) ==
               STANDING_DEAD;
    }
    if (kind != STEP_SWITCH) {
        return origin == STANDING_DEAD || (is_failover_by_person(execution) &&
                                           standing_is_starting(state, service, execution->to));
    }
    /* A cold standby that has had its time may pass its checks only once it is active. */
    return execution->kind == EXECUTION_FAILOVER && origin == STANDING_DEAD &&
           capacity_is_cold(state, service, execution->to) &&
           standing_of(state, service, execution->to) == STANDING_DEAD &&
           !may_be_redirected(state, service);
}

enum move_hold move_hold_of(const struct state *state, uint32_t service, enum step_kind kind) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    if (!execution->has_stages) {
        return old_move_hold_of(state, service, kind);
    }
    if (!is_judged(execution) || move_stage_of(kind) == MOVE_PREPARES) {
        return HOLD_NONE;
    }
    enum standing origin = standing_of(state, service, execution->from);
    if (errors_failover_prepares(execution) && origin != STANDING_DEAD) {
        return HOLD_PREPARING;
    }
    switch (standing_of(state, service, execution->to)) {
    case STANDING_WELL:
        return HOLD_NONE;
    case STANDING_SICK: /* after a promotion, the origin can't serve any more */
        return execution->automatic && standing_is_alive(origin) && !leaves_traces(s) &&
                       !errors_region_is_better(state, service, execution->to)
                   ? HOLD_SICK
                   : HOLD_NONE;
    case STANDING_RETURNED:
        return execution->automatic && (kind == STEP_BEFORE_SWITCH || kind == STEP_SWITCH)
                   ? HOLD_RETURNED
                   : HOLD_NONE;
    default:
        return may_go_to_down_region(state, service, kind, origin) ? HOLD_NONE : HOLD_DOWN;
    }
}

bool move_keeps_users_in(const struct state *state, uint32_t service, uint32_t region) {
    const struct execution *execution = &state->services[service].execution;
    /* Nobody probes a cold standby at rest, so it never counts as dead, though it can't serve. */
    bool is_at_rest = capacity_is_cold(state, service, region) &&
                      (capacity_probed_regions(state, service) >> region & 1) == 0;
    return is_judged(execution) && !standing_is_alive(standing_of(state, service, execution->to)) &&
           standing_of(state, service, region) != STANDING_DEAD && !is_at_rest;
}

/* --- when the destination is dead --- */

/* A person who orders a failover may know of a danger that no check sees, and so may one who moves
 * a half-moved service. A forced config has left the origin's members out. A move to the active
 * region has no way back. */
bool move_may_be_given_up(const struct service *service) {
    const struct execution *execution = &service->execution;
    bool is_noctuas = execution->automatic
                          ? execution->phase == EXECUTION_RUNNING
                          : execution->kind == EXECUTION_SWITCHOVER && !service->half_moved;
    return is_judged(execution) && is_noctuas &&
           execution_find_step(execution, STEP_FORCE) == NULL && execution->to != service->active;
}

enum move_way_out move_way_out_of(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    if (!move_may_be_given_up(s)) {
        return WAY_NONE;
    }
    enum standing origin = standing_of(state, service, execution->from);
    if (standing_of(state, service, execution->to) != STANDING_DEAD) {
        /* An automatic move doesn't keep an origin that could serve waiting without its lease. */
        enum move_hold hold = move_hold_of(state, service, STEP_SWITCH);
        if (!execution->automatic || hold == HOLD_NONE || hold == HOLD_PREPARING ||
            !standing_is_settled(origin) || move_has_promoted(execution)) {
            return WAY_NONE;
        }
    }
    if (standing_is_settled(origin)) {
        return leaves_traces(s) ? WAY_UNDO : WAY_END;
    }
    if (!execution->automatic) {
        return leaves_traces(s) ? WAY_NONE : WAY_END; /* a failover may follow the switchover */
    }
    return origin == STANDING_DEAD ? WAY_REDIRECT : WAY_NONE;
}

bool move_may_turn_to(const struct state *state, uint32_t service, uint32_t region) {
    const struct service *s = &state->services[service];
    enum move_way_out way = move_way_out_of(state, service);
    if (region == s->active) {
        return way == WAY_UNDO;
    }
    if (way != WAY_REDIRECT || region == s->execution.to ||
        !spec_may_serve(&state->spec, service, region)) {
        return false;
    }
    /* Only the first redirection may try a cold standby, so that two of them can't take turns. */
    if (capacity_is_cold(state, service, region)) {
        return s->execution.turn != TURN_REDIRECT;
    }
    return standing_is_settled(standing_of(state, service, region)) &&
           votes_say_alive(state, service, region);
}

uint32_t move_list_turns(const struct state *state, uint32_t service,
                         uint32_t regions[REGION_MAX]) {
    const struct spec_service *spec = &state->spec.services[service];
    uint32_t count = 0;
    uint32_t well_count = 0;
    for (uint32_t i = 0; i <= spec->target_count && count < REGION_MAX; i++) {
        uint32_t region = i == 0 ? spec->home : spec->targets[i - 1];
        if (!move_may_turn_to(state, service, region)) {
            continue;
        }
        bool is_well = votes_say_alive(state, service, region) &&
                       standing_of(state, service, region) == STANDING_WELL;
        uint32_t place = is_well ? well_count++ : count;
        memmove(&regions[place + 1], &regions[place], (count++ - place) * sizeof regions[0]);
        regions[place] = region;
    }
    return count;
}

uint32_t move_turn_target(const struct state *state, uint32_t service) {
    uint32_t regions[REGION_MAX];
    uint32_t count = move_list_turns(state, service, regions);
    for (uint32_t i = 0; i < count; i++) {
        enum gate gate = move_turn_gate(state, service, regions[i]);
        if (gate == GATE_COUNT || gate == GATE_MODE) {
            return regions[i];
        }
    }
    return count == 0 ? NONE_INDEX : regions[0];
}

enum gate move_turn_gate(const struct state *state, uint32_t service, uint32_t region) {
    const struct service *s = &state->services[service];
    const struct spec_service *spec = &state->spec.services[service];
    const struct execution *execution = &s->execution;
    bool is_approved = execution->approved_by[0] != '\0' && execution->approved_to == region;
    bool redirects_again = execution->turn == TURN_REDIRECT && region != s->active;
    const struct {
        enum gate gate;
        bool fails;
    } gates[] = {
        {GATE_AUTOMATION, state->halted},
        {GATE_PAUSED, state_override(state, OVERRIDE_PAUSE, s->name, NULL) != NULL},
        {GATE_VETOED, state_override(state, OVERRIDE_VETO, s->name, NULL) != NULL},
        {GATE_TARGET_MAINTENANCE,
         under_maintenance(state, service, region) || under_maintenance(state, service, s->active)},
        {GATE_TARGET_HEALTHY, !target_is_healthy(state, service, region)},
        {GATE_TARGET_READY, !target_has_room(state, service, region)},
        {GATE_DEBTS, debts_count(s) >= DEBT_MAX},
        {GATE_FLAPPING,
         redirects_again && service_recent_moves(state, service) >= spec->policy.max_moves},
        {GATE_MODE, spec->mode != MODE_AUTO && !is_approved},
    };
    for (size_t i = 0; i < sizeof gates / sizeof gates[0]; i++) {
        if (gates[i].fails) {
            return gates[i].gate;
        }
    }
    return GATE_COUNT;
}

/* --- the next failover --- */

/* A move leads to the active region if it has switched, or if it puts a half-moved service right.
 * When that region is down, the move can't help anybody. An automatic failover has a suspicion to
 * prove that. */
static bool gives_way(const struct service *service, bool automatic) {
    const struct execution *execution = &service->execution;
    const struct step *force = execution_find_step(execution, STEP_FORCE);
    if (!execution->has_stages || execution->to != service->active ||
        debts_count(service) >= DEBT_MAX || (force != NULL && !step_is_ended(force->phase))) {
        return false;
    }
    if (automatic) {
        return execution->phase == EXECUTION_RUNNING && is_judged(execution) &&
               !is_failover_by_person(execution);
    }
    return execution->phase != EXECUTION_CANCELLING &&
           service->back_ms[service->active] == STEADY_DOWN;
}

bool move_holds_failover(const struct service *service, bool automatic) {
    return execution_is_moving(&service->execution) && !gives_way(service, automatic);
}

bool move_needs_person(const struct service *service) {
    /* A failover that took a move's place may lapse, and is then decided again. */
    bool has_lapsed =
        service->execution.turn == TURN_TAKEOVER && service->execution.result == RESULT_LAPSED;
    return service->half_moved && !gives_way(service, true) && !has_lapsed;
}
