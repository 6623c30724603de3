/* What state_apply demands of a move's steps and of its replacement, whatever the leader's rule
 * says (core/move.h). Moves that were opened below feature level 5 follow past/level4_moves.c or
 * past/old_moves.c instead. */
#include "core/move.h"

#include <assert.h>

#include "core/capacity.h"
#include "core/debts.h"
#include "past/level4_moves.h"
#include "past/old_moves.h"
#include "past/past.h"
#include "plan_rules.h"

/* --- whether a step may go ahead --- */

/* Whether records would lead to a region that is down, from a region that isn't dead. Once the
 * first zone has changed, the destination is the users' region, but the other zones still point to
 * the origin. An undo only confirms where the users are, unless a change that was sent earlier may
 * have moved them. */
static bool sends_users_to_down_region(const struct state *state, uint32_t service) {
    const struct execution *execution = &state->services[service].execution;
    uint32_t users = move_users_region(&state->services[service]);
    uint32_t left = users == execution->to ? execution->from : users;
    bool only_confirms = execution->turn == TURN_UNDO && execution->has_untouched_zones &&
                         execution_find_step(execution, STEP_SETTLE) == NULL;
    return move_follows_standings(execution) && !only_confirms &&
           !standing_is_alive(standing_of(state, service, execution->to)) &&
           standing_of(state, service, left) != STANDING_DEAD;
}

enum move_hold move_hold_of(const struct state *state, uint32_t service, enum step_kind kind) {
    assert(service < SERVICE_MAX);
    const struct execution *execution = &state->services[service].execution;
    if (past_is_old_move(execution)) {
        return execution_has_stages(execution) ? level4_hold_of(state, service, kind)
                                               : old_move_hold_of(state, service, kind);
    }
    bool redirects = step_kinds[kind].move_stage == MOVE_REDIRECTS;
    return redirects && sends_users_to_down_region(state, service) ? HOLD_DOWN : HOLD_NONE;
}

enum allowance move_allowance(const struct service *service) {
    const struct execution *execution = &service->execution;
    const struct ruling *ruling = &service->ruling;
    if (!execution_is_ruled(execution) || execution->phase == EXECUTION_CANCELLING) {
        return ALLOW_ALL;
    }
    return ruling->epoch == execution->epoch ? ruling->allowance : ALLOW_PREPARING;
}

bool move_is_ruled_to_go_on(const struct service *service) {
    return execution_is_ruled(&service->execution) && move_allowance(service) == ALLOW_ALL;
}

bool move_may_take_step(const struct state *state, uint32_t service, enum step_kind kind) {
    enum move_stage stage = step_kinds[kind].move_stage;
    enum allowance needed = stage == MOVE_PREPARES                           ? ALLOW_PREPARING
                            : stage == MOVE_CUTS_OVER && kind != STEP_SWITCH ? ALLOW_CUT_OVER
                                                                             : ALLOW_ALL;
    return move_allowance(&state->services[service]) >= needed &&
           move_hold_of(state, service, kind) == HOLD_NONE;
}

bool move_keeps_users_in(const struct state *state, uint32_t service, uint32_t region) {
    const struct execution *execution = &state->services[service].execution;
    /* A cold standby is probed only while a move involves it, so at other times its standing may be
     * out of date. Therefore believe that `region` is dead only if the nodes are probing it. */
    bool is_probed = !capacity_is_cold(state, service, region) ||
                     (capacity_probed_regions(state, service) >> region & 1) != 0;
    bool is_known_dead = is_probed && standing_of(state, service, region) == STANDING_DEAD;
    return move_follows_standings(execution) &&
           !standing_is_alive(standing_of(state, service, execution->to)) && !is_known_dead;
}

const char *capacity_objection(const struct state *state, uint32_t service) {
    const struct execution *execution = &state->services[service].execution;
    if (execution->kind == EXECUTION_TRY) {
        return capacity_awaits_checks(state, service) ? CAPACITY_TRY_FAILS : NULL;
    }
    if (past_is_old_move(execution)) {
        return level4_capacity_objection(state, service);
    }
    enum core_error error =
        execution_is_preparing(execution)
            ? check_overrides(state, service, execution->to, execution->skipped_gates)
            : CORE_OK;
    return error == CORE_OK ? NULL : core_error_text(error);
}

/* --- replacing the move --- */

/* Whether a failover replaced another move, and then lapsed before it had sent anything. */
static bool has_lapsed_takeover(const struct service *service) {
    return service->execution.turn == TURN_TAKEOVER && service->execution.result == RESULT_LAPSED;
}

bool move_may_be_replaced(const struct service *service) {
    const struct execution *execution = &service->execution;
    bool is_up_to_noctua = execution->automatic
                               ? execution->phase == EXECUTION_RUNNING
                               : execution->kind == EXECUTION_SWITCHOVER && !service->half_moved;
    /* A new spec may have removed the destination of a move that has lapsed. */
    return execution_is_ruled(execution) && execution->to != NONE_INDEX &&
           (has_lapsed_takeover(service) || (is_up_to_noctua && move_follows_standings(execution) &&
                                             execution_find_step(execution, STEP_FORCE) == NULL));
}

bool move_has_left_dead_region(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    uint32_t users = move_users_region(s);
    return execution_is_open(&s->execution) && users != s->active &&
           standing_of(state, service, users) == STANDING_DEAD;
}

bool move_has_way_back(const struct service *service) {
    const struct execution *execution = &service->execution;
    uint32_t users = move_users_region(service);
    bool has_old_primary =
        service->ruling.epoch == execution->epoch && service->ruling.has_old_primary;
    bool goes_on = execution_is_open(execution) && execution->phase != EXECUTION_CANCELLING;
    return goes_on && has_old_primary && execution->to == service->active &&
           users != service->active && service->back_ms[users] != STEADY_DOWN;
}

bool move_may_turn_to(const struct state *state, uint32_t service, uint32_t region) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    if (past_is_old_move(execution)) {
        return level4_may_turn_to(state, service, region);
    }
    bool has_evidence = (execution->has_evidence && execution_is_open(execution)) ||
                        move_has_left_dead_region(state, service);
    /* A move whose databases stay read-only may be begun again, which repeats its runbook. */
    const struct step *proof = execution_find_step(execution, STEP_WRITABLE);
    bool may_repeat = has_evidence && proof != NULL && proof->phase == STEP_INTENDED;
    return move_may_be_replaced(s) && (move_is_leaving(s) || !move_has_switched(execution)) &&
           (region != execution->to || may_repeat) &&
           spec_may_serve(&state->spec, service, region) &&
           (has_evidence || region == move_users_region(s) || region == s->active);
}

bool move_turn_only_ends(const struct service *service, uint32_t region) {
    return execution_is_move(&service->execution) && region == service->active &&
           region == move_users_region(service) && !move_would_leave_parts(service);
}

uint32_t move_turn_destination(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    if (past_is_old_move(&s->execution)) {
        return level4_turn_destination(state, service);
    }
    bool is_due = s->ruling.epoch == s->execution.epoch && s->ruling.is_turn_due;
    return is_due && move_may_turn_to(state, service, s->ruling.to) ? s->ruling.to : NONE_INDEX;
}

enum gate move_turn_gate(const struct state *state, uint32_t service, uint32_t region) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    if (past_is_old_move(execution)) {
        return level4_turn_gate(state, service, region);
    }
    if (move_turn_only_ends(s, region)) {
        return GATE_COUNT;
    }
    uint32_t users = move_users_region(s);
    bool is_approved = execution->approved_by[0] != '\0' && execution->approved_to == region;
    const struct {
        enum gate gate;
        bool fails;
    } gates[] = {
        {GATE_AUTOMATION, state->halted},
        {GATE_PAUSED, state_override(state, OVERRIDE_PAUSE, s->name, NULL) != NULL},
        {GATE_VETOED, state_override(state, OVERRIDE_VETO, s->name, NULL) != NULL ||
                          execution->is_turn_rejected},
        {GATE_TARGET_MAINTENANCE,
         under_maintenance(state, service, region) || under_maintenance(state, service, users)},
        {GATE_TARGET_READY, !destination_has_room(state, service, region)},
        {GATE_DEBTS, debts_count(s) >= DEBT_MAX},
        {GATE_FLAPPING,
         region != users && state->time_ms < bounds_fruitless_end_ms(state, service)},
        {GATE_MODE, state->spec.services[service].mode != MODE_AUTO && !is_approved},
    };
    for (size_t i = 0; i < sizeof gates / sizeof gates[0]; i++) {
        if (gates[i].fails) {
            return gates[i].gate;
        }
    }
    return GATE_COUNT;
}

/* --- the next failover --- */

/* Whether a new failover out of the active region may replace the open move.
 *
 * Noctua's failover replaces a switchover, the undo of a switchover, or a move that has nothing
 * more to take away from the users' region. All other moves are replaced by TURN. A
 * person's failover replaces a move that only prepares, or whose new active region is down, or that
 * has a way back (move_has_way_back), or a switchover whose old region is down. */
static bool gives_way_to_failover(const struct service *service, bool automatic) {
    const struct execution *execution = &service->execution;
    const struct step *force = execution_find_step(execution, STEP_FORCE);
    if (past_is_old_move(execution)) {
        return level4_gives_way(service, automatic);
    }
    if (!execution_is_move(execution) || debts_count(service) >= DEBT_MAX ||
        (force != NULL && !step_is_ended(force->phase)) ||
        execution->phase == EXECUTION_CANCELLING) {
        return false;
    }
    if (!automatic) {
        bool is_down = service->back_ms[service->active] == STEADY_DOWN;
        return execution->to == service->active
                   ? is_down || move_has_way_back(service)
                   : (!move_has_cut_over(execution) && !move_is_persons_failover(execution)) ||
                         (is_down && execution->kind == EXECUTION_SWITCHOVER);
    }
    if (!move_is_leaving(service)) {
        return execution->phase == EXECUTION_RUNNING && move_follows_standings(execution) &&
               !move_is_persons_failover(execution);
    }
    return !execution->has_evidence && move_may_be_replaced(service);
}

bool move_holds_failover(const struct service *service, bool automatic) {
    return execution_is_moving(&service->execution) && !gives_way_to_failover(service, automatic);
}

bool move_holds_operation(const struct service *service, enum execution_kind kind) {
    const struct execution *execution = &service->execution;
    return kind == EXECUTION_FAILOVER
               ? move_holds_failover(service, false)
               : execution_is_moving(execution) || execution_is_preparing(execution);
}

bool move_needs_person(const struct service *service) {
    /* After a lapsed takeover, Noctua decides that failover again, or brings the parts back. */
    return service->half_moved && !gives_way_to_failover(service, true) &&
           !has_lapsed_takeover(service);
}
