/* The rules for moves that were opened at feature level 4 (level4_moves.h). They must never
 * change, so that entries that are already in the Raft log have the same effect whenever they are
 * applied. */
#include "past/level4_moves.h"

#include <assert.h>
#include <string.h>

#include "core/capacity.h"
#include "core/debts.h"
#include "core/errors.h"
#include "past/old_moves.h"
#include "plan_rules.h"

bool follows_level4(const struct execution *execution) {
    return execution_has_stages(execution) && !execution_is_ruled(execution);
}

/* Whether the execution is a failover that was caused by errors (too many failed probes), and is
 * still waiting for its copies (pods, tasks or instances) to start in the destination.
 *
 * Such a failover delays its cut-over until the step `capacity` has ended, unless the origin is
 * dead. A plan can't express a wait that depends on a region's health, so level4_hold_of enforces
 * this wait. */
static bool errors_failover_prepares(const struct execution *execution) {
    const struct step *capacity = execution_find_step(execution, STEP_CAPACITY);
    return execution->of_errors && capacity != NULL && !step_is_ended(capacity->phase) &&
           !move_has_cut_over(execution);
}

/* --- whether a step may go ahead --- */

/* Whether the move could be redirected to a third region. The result is also true if the
 * redirection only waits for a person to approve it, or to end a veto or pause.
 *
 * If the result is true, the move should wait instead of switching to its dead destination. A
 * switch would start the `cooldown`, during which no automatic failover could take the users out of
 * the dead region. */
static bool may_be_redirected(const struct state *state, uint32_t service) {
    const uint32_t gates_of_people =
        GATE_BIT(GATE_MODE) | GATE_BIT(GATE_VETOED) | GATE_BIT(GATE_PAUSED);
    uint32_t region = level4_turn_destination(state, service);
    if (region == NONE_INDEX) {
        return false;
    }
    enum gate gate = level4_turn_gate(state, service, region);
    return gate == GATE_COUNT || (GATE_BIT(gate) & gates_of_people) != 0;
}

/* Whether a step may go ahead although the destination is down. `origin` is the standing (recent
 * health) of the region that the move leaves.
 *
 * A step `dns` may go ahead only if the region to which users are sent now is dead.
 *
 * The steps before `switch` may go ahead if the origin is dead, because they may bring the
 * destination up. For example, the destination's check may be failing only because it has no
 * primary yet, or because `before_switch` has yet to start the application. */
static bool may_go_to_down_region(const struct state *state, uint32_t service, enum step_kind kind,
                                  enum standing origin) {
    const struct execution *execution = &state->services[service].execution;
    if (kind == STEP_DNS) {
        uint32_t users = move_users_region(&state->services[service]);
        /* The destination is down, so change a zone only if the region to which that zone points
         * now is dead. That region is normally `users`. But `users` becomes the destination as soon
         * as the first zone has been changed, while the other zones still point to the origin. In
         * that case, test whether the origin is dead. */
        return (users == execution->to ? origin : standing_of(state, service, users)) ==
               STANDING_DEAD;
    }
    if (kind != STEP_SWITCH) {
        return origin == STANDING_DEAD || (move_is_persons_failover(execution) &&
                                           standing_is_starting(state, service, execution->to));
    }
    /* The step is `switch`, and the destination is down. A cold standby (a region scaled to zero)
     * counts as dead if its checks don't pass within the time that it has to start. But some checks
     * can't pass until their region is the active one. So a failover out of a dead region switches
     * to such a standby anyway, unless the move could be redirected to a third region. */
    return execution->kind == EXECUTION_FAILOVER && origin == STANDING_DEAD &&
           capacity_is_cold(state, service, execution->to) &&
           standing_of(state, service, execution->to) == STANDING_DEAD &&
           !may_be_redirected(state, service);
}

enum move_hold level4_hold_of(const struct state *state, uint32_t service, enum step_kind kind) {
    assert(service < SERVICE_MAX);
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    if (!move_follows_standings(execution) || step_kinds[kind].move_stage == MOVE_PREPARES) {
        return HOLD_NONE;
    }
    enum standing origin = standing_of(state, service, execution->from);
    if (errors_failover_prepares(execution) && origin != STANDING_DEAD) {
        return HOLD_PREPARING;
    }
    switch (standing_of(state, service, execution->to)) {
    case STANDING_WELL:
        return HOLD_NONE;
    /* The destination is sick: it answers, but many of its probes fail. An automatic move waits if
     * the origin is alive and the destination's error rate is not clearly below the origin's. But
     * the move goes on if a database in the destination may already have been promoted
     * (move_would_leave_parts), because the origin then can't serve any more. */
    case STANDING_SICK:
        return execution->automatic && standing_is_alive(origin) && !move_would_leave_parts(s) &&
                       !errors_region_is_better(state, service, execution->to)
                   ? HOLD_SICK
                   : HOLD_NONE;
    case STANDING_RETURNED:
        return execution->automatic && step_kinds[kind].needs_steady ? HOLD_RETURNED : HOLD_NONE;
    default:
        return may_go_to_down_region(state, service, kind, origin) ? HOLD_NONE : HOLD_DOWN;
    }
}

/* --- when the destination is dead --- */

/* Whether Noctua may end, undo or redirect the open move by itself. In these cases it may not:
 *
 * - The move is a person's failover, or a person's move of a half-moved service. The person may
 *   know of a danger that no check sees.
 * - The move forces a new config on the replica set. That config leaves out the members in the
 *   region that the service is leaving.
 * - The move is being cancelled, or a person has skipped the gate `target_healthy`.
 * - The move's destination is the active region, so there is no region to return to. */
static bool level4_may_be_given_up(const struct service *service) {
    const struct execution *execution = &service->execution;
    bool is_up_to_noctua = execution->automatic
                               ? execution->phase == EXECUTION_RUNNING
                               : execution->kind == EXECUTION_SWITCHOVER && !service->half_moved;
    return follows_level4(execution) && move_follows_standings(execution) && is_up_to_noctua &&
           execution_find_step(execution, STEP_FORCE) == NULL && execution->to != service->active;
}

enum move_way_out level4_way_out_of(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    if (!level4_may_be_given_up(s)) {
        return WAY_NONE;
    }
    enum standing origin = standing_of(state, service, execution->from);
    if (standing_of(state, service, execution->to) != STANDING_DEAD) {
        /* The destination isn't dead. Noctua still gives the move up if all of these are true:
         *
         * - The move is automatic, and its switch is waiting for the destination to recover.
         * - No database was promoted.
         * - The origin is healthy enough to serve.
         *
         * The origin gets no lease while the move waits, so waiting would keep a working region
         * from writing. */
        enum move_hold hold = level4_hold_of(state, service, STEP_SWITCH);
        if (!execution->automatic || hold == HOLD_NONE || hold == HOLD_PREPARING ||
            !standing_is_settled(origin) || move_has_promoted(execution)) {
            return WAY_NONE;
        }
    }
    if (standing_is_settled(origin)) {
        return move_would_leave_parts(s) ? WAY_UNDO : WAY_END;
    }
    /* The destination is dead, and the origin is down or has only just come back. If the move is a
     * person's switchover, end it, so that a failover can follow. But keep it open if ending it
     * would leave the service half-moved. */
    if (!execution->automatic) {
        return move_would_leave_parts(s) ? WAY_NONE : WAY_END;
    }
    return origin == STANDING_DEAD ? WAY_REDIRECT : WAY_NONE;
}

bool level4_may_turn_to(const struct state *state, uint32_t service, uint32_t region) {
    const struct service *s = &state->services[service];
    enum move_way_out way = level4_way_out_of(state, service);
    if (region == s->active) {
        return way == WAY_UNDO;
    }
    if (way != WAY_REDIRECT || region == s->execution.to ||
        !spec_may_serve(&state->spec, service, region)) {
        return false;
    }
    /* A move may be redirected to a cold standby (a region scaled to zero replicas) only if it
     * hasn't been redirected before. Otherwise it could go back and forth between two cold standbys
     * that both fail to start. */
    if (capacity_is_cold(state, service, region)) {
        return s->execution.turn != TURN_REDIRECT;
    }
    return standing_is_settled(standing_of(state, service, region)) &&
           votes_say_alive(state, service, region);
}

/* Lists the regions to which the open move could now be undone or redirected (level4_may_turn_to),
 * and returns their number. Regions that are voted alive and have the standing (recent health)
 * "well" come first. */
static uint32_t level4_list_turns(const struct state *state, uint32_t service,
                                  uint32_t regions[REGION_MAX]) {
    const struct spec_service *spec = &state->spec.services[service];
    uint32_t count = 0;
    uint32_t well_count = 0;
    for (uint32_t i = 0; i <= spec->target_count && count < REGION_MAX; i++) {
        uint32_t region = i == 0 ? spec->home : spec->targets[i - 1];
        if (!level4_may_turn_to(state, service, region)) {
            continue;
        }
        bool is_well = votes_say_alive(state, service, region) &&
                       standing_of(state, service, region) == STANDING_WELL;
        uint32_t position = is_well ? well_count++ : count;
        memmove(&regions[position + 1], &regions[position],
                (count++ - position) * sizeof regions[0]);
        regions[position] = region;
    }
    return count;
}

uint32_t level4_turn_destination(const struct state *state, uint32_t service) {
    uint32_t regions[REGION_MAX];
    uint32_t count = level4_list_turns(state, service, regions);
    for (uint32_t i = 0; i < count; i++) {
        enum gate gate = level4_turn_gate(state, service, regions[i]);
        if (gate == GATE_COUNT || gate == GATE_MODE) {
            return regions[i];
        }
    }
    return count == 0 ? NONE_INDEX : regions[0];
}

enum gate level4_turn_gate(const struct state *state, uint32_t service, uint32_t region) {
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
        {GATE_TARGET_HEALTHY, !destination_is_healthy(state, service, region)},
        {GATE_TARGET_READY, !destination_has_room(state, service, region)},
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

/* Whether a new failover out of the active region may replace the open move.
 *
 * Only a move whose destination is the active region can be replaced. Such a move has already
 * switched, or it mends a half-moved service (one with parts in two regions). If the active region
 * is down, finishing that move helps nobody.
 *
 * For a person's failover, this function checks that the active region has been voted down. An
 * automatic failover needs no such check, because it always follows a suspicion of that region. */
bool level4_gives_way(const struct service *service, bool automatic) {
    const struct execution *execution = &service->execution;
    const struct step *force = execution_find_step(execution, STEP_FORCE);
    if (!execution_has_stages(execution) || execution->to != service->active ||
        debts_count(service) >= DEBT_MAX || (force != NULL && !step_is_ended(force->phase))) {
        return false;
    }
    if (automatic) {
        return execution->phase == EXECUTION_RUNNING && move_follows_standings(execution) &&
               !move_is_persons_failover(execution);
    }
    return execution->phase != EXECUTION_CANCELLING &&
           service->back_ms[service->active] == STEADY_DOWN;
}

/* --- capacity and the lease --- */

/* Whether this one gate fails for the open move's destination, and the person who ordered the move
 * hasn't skipped that gate. */
static bool gate_fails(const struct state *state, uint32_t service, enum gate gate) {
    const struct execution *execution = &state->services[service].execution;
    return !operator_gates_pass(state, service, execution->to,
                                execution->skipped_gates | ~GATE_BIT(gate));
}

const char *level4_capacity_objection(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    uint32_t skip = execution->skipped_gates;
    bool prepares = execution_is_preparing(execution);
    if (capacity_awaits_checks(state, service) &&
        (prepares || old_move_keeps_users(state, service))) {
        return CAPACITY_CHECKS_FAIL;
    }
    if (!prepares) {
        return NULL;
    }
    if (s->suspect.open) {
        return "the active region is suspected: only a failover leaves it";
    }
    if (!operator_gates_pass(state, service, execution->to, skip)) {
        return gate_fails(state, service, GATE_TARGET_HEALTHY)
                   ? "the region that is to take over isn't healthy any more"
               : gate_fails(state, service, GATE_TARGET_READY)
                   ? "the region that is to take over has no room (max_active)"
                   : "too many released steps may still take effect";
    }
    enum core_error error = check_overrides(state, service, execution->to, skip);
    return error == CORE_OK ? NULL : core_error_text(error);
}

/* Whether the origin (the region being left) still gets its lease although a move is open. In a
 * switchover, and in a failover caused by many failing probes, the origin is alive, so it keeps the
 * lease until the cut-over begins. */
bool level4_keeps_lease(const struct execution *execution) {
    const struct step *lease = execution_find_step(execution, STEP_LEASE);
    bool leaves_living = execution->kind == EXECUTION_SWITCHOVER || execution->of_errors;
    return execution_is_preparing(execution) || (execution_has_stages(execution) && leaves_living &&
                                                 lease != NULL && lease->phase == STEP_WAITING);
}
