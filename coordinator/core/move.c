/* Implements the rules of core/move.h: how far a move has come, whether its next step may go ahead,
 * how Noctua gets out of a move to a dead destination, and when a failover may replace an open
 * move. Moves that were opened below feature level 4 follow old_moves.c instead. */
#include "core/move.h"

#include <assert.h>
#include <string.h>

#include "apply/apply.h"
#include "core/before_switch.h"
#include "core/capacity.h"
#include "core/debts.h"
#include "core/errors.h"
#include "old_moves.h"
#include "plan_rules.h"

/* --- how far a move has come --- */

bool move_has_cut_over(const struct execution *execution) {
    bool has = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        has =
            has || (step_kinds[step->kind].move_stage == MOVE_CUTS_OVER && step->start_index != 0);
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
    /* The move's destination, `to`, is already the active region, so the origin must be another
     * region. If the last operation involved a region other than `to`, that region is the origin.
     * Otherwise, for example after a repair, the origin is the region in which the runbook
     * `before_switch` may have left a database writable, if there is one. */
    uint32_t from = last->from != to ? last->from : last->to;
    uint32_t stray = before_switch_stray_region(service);
    return from == to && stray != NONE_INDEX ? stray : from;
}

/* Whether ending the open move now would leave the service half-moved. */
static bool would_be_half_moved(const struct service *service) {
    return service->half_moved || service->execution.to == service->active ||
           move_has_promoted(&service->execution);
}

/* Whether the execution is a failover that was caused by errors (too many failed probes), and is
 * still waiting for its copies to start in the destination.
 *
 * Such a failover delays its cut-over until the step `capacity` has ended, unless the origin is
 * dead. A plan can't express a wait that depends on a region's health, so move_hold_of enforces
 * this wait. */
static bool errors_failover_prepares(const struct execution *execution) {
    const struct step *capacity = execution_find_step(execution, STEP_CAPACITY);
    return execution->of_errors && capacity != NULL && !step_is_ended(capacity->phase) &&
           !move_has_cut_over(execution);
}

static bool is_failover_by_person(const struct execution *execution) {
    return execution->kind == EXECUTION_FAILOVER && !execution->automatic;
}

/* Whether the open move reacts to the standings of its regions, for example by waiting while its
 * destination is down. Every move that was opened at feature level 4 or later (has_stages) does so,
 * with two exceptions: a move that is being cancelled, and a move for which a person has skipped
 * the gate `target_healthy`. */
static bool follows_standings(const struct execution *execution) {
    return execution->has_stages && execution_is_open(execution) &&
           execution->phase != EXECUTION_CANCELLING &&
           (execution->skipped_gates & GATE_BIT(GATE_TARGET_HEALTHY)) == 0;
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
    uint32_t region = move_turn_destination(state, service);
    if (region == NONE_INDEX) {
        return false;
    }
    enum gate gate = move_turn_gate(state, service, region);
    return gate == GATE_COUNT || (GATE_BIT(gate) & gates_of_people) != 0;
}

/* Whether a step may go ahead although the destination is down. `origin` is the standing of the
 * region that the move leaves.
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
        /* Change a zone only if the region to which that zone points now is dead. That region is
         * normally `users`. But `users` becomes the destination as soon as the first zone has been
         * changed, while the other zones still point to the origin. In that case, test the origin's
         * standing. */
        return (users == execution->to ? origin : standing_of(state, service, users)) ==
               STANDING_DEAD;
    }
    if (kind != STEP_SWITCH) {
        return origin == STANDING_DEAD || (is_failover_by_person(execution) &&
                                           standing_is_starting(state, service, execution->to));
    }
    /* The step is `switch`. A cold standby gets the standing "dead" if its checks don't pass within
     * the time that it has to start. But some checks can't pass until their region is the active
     * one. So a failover out of a dead region switches to such a standby anyway, unless the move
     * could be redirected to a third region. */
    return execution->kind == EXECUTION_FAILOVER && origin == STANDING_DEAD &&
           capacity_is_cold(state, service, execution->to) &&
           standing_of(state, service, execution->to) == STANDING_DEAD &&
           !may_be_redirected(state, service);
}

enum move_hold move_hold_of(const struct state *state, uint32_t service, enum step_kind kind) {
    assert(service < SERVICE_MAX);
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    if (!execution->has_stages) {
        return old_move_hold_of(state, service, kind);
    }
    if (!follows_standings(execution) || step_kinds[kind].move_stage == MOVE_PREPARES) {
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
     * the origin is alive and the destination is not clearly better than the origin. But the move
     * goes on if a database in the destination may already have been promoted
     * (would_be_half_moved), because the origin then can't serve any more. */
    case STANDING_SICK:
        return execution->automatic && standing_is_alive(origin) && !would_be_half_moved(s) &&
                       !errors_region_is_better(state, service, execution->to)
                   ? HOLD_SICK
                   : HOLD_NONE;
    case STANDING_RETURNED:
        return execution->automatic && step_kinds[kind].needs_steady ? HOLD_RETURNED : HOLD_NONE;
    default:
        return may_go_to_down_region(state, service, kind, origin) ? HOLD_NONE : HOLD_DOWN;
    }
}

bool move_keeps_users_in(const struct state *state, uint32_t service, uint32_t region) {
    const struct execution *execution = &state->services[service].execution;
    /* A cold standby is probed only while a move involves it, so at other times its standing may be
     * out of date. Therefore believe that `region` is dead only if the nodes are probing it. */
    bool is_probed = !capacity_is_cold(state, service, region) ||
                     (capacity_probed_regions(state, service) >> region & 1) != 0;
    bool is_known_dead = is_probed && standing_of(state, service, region) == STANDING_DEAD;
    return follows_standings(execution) &&
           !standing_is_alive(standing_of(state, service, execution->to)) && !is_known_dead;
}

/* --- when the destination is dead --- */

/* Whether Noctua may give up the open move by itself. In these cases it may not:
 *
 * - The move is a person's failover, or a person's move of a half-moved service. The person may
 *   know of a danger that no check sees.
 * - The move forces a new config on the replica set. That config leaves out the members in the
 *   region that the service is leaving.
 * - The move's destination is the active region, so there is no region to return to. */
bool move_may_be_given_up(const struct service *service) {
    const struct execution *execution = &service->execution;
    bool is_up_to_noctua = execution->automatic
                               ? execution->phase == EXECUTION_RUNNING
                               : execution->kind == EXECUTION_SWITCHOVER && !service->half_moved;
    return follows_standings(execution) && is_up_to_noctua &&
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
        /* The destination isn't dead. Noctua still gives the move up if all of these are true:
         *
         * - The move is automatic, and its switch is waiting for the destination to recover.
         * - No database was promoted.
         * - The origin is healthy enough to serve.
         *
         * The origin gets no lease while the move waits, so waiting would keep a working region
         * from writing. */
        enum move_hold hold = move_hold_of(state, service, STEP_SWITCH);
        if (!execution->automatic || hold == HOLD_NONE || hold == HOLD_PREPARING ||
            !standing_is_settled(origin) || move_has_promoted(execution)) {
            return WAY_NONE;
        }
    }
    if (standing_is_settled(origin)) {
        return would_be_half_moved(s) ? WAY_UNDO : WAY_END;
    }
    /* The destination is dead, and the origin is down or has only just come back. If the move is a
     * person's switchover, end it, so that a failover can follow. But keep it open if ending it
     * would leave the service half-moved. */
    if (!execution->automatic) {
        return would_be_half_moved(s) ? WAY_NONE : WAY_END;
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
    /* A move may be redirected to a cold standby (a region scaled to zero replicas) only if it
     * hasn't been redirected before. Otherwise it could go back and forth between two cold standbys
     * that both fail to start. */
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
        uint32_t position = is_well ? well_count++ : count;
        memmove(&regions[position + 1], &regions[position],
                (count++ - position) * sizeof regions[0]);
        regions[position] = region;
    }
    return count;
}

uint32_t move_turn_destination(const struct state *state, uint32_t service) {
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
 * switched, or it mends a half-moved service. If the active region is down, finishing that move
 * helps nobody.
 *
 * For a person's failover, this function checks that the active region has been voted down. An
 * automatic failover needs no such check, because it always follows a suspicion of that region. */
static bool gives_way_to_failover(const struct service *service, bool automatic) {
    const struct execution *execution = &service->execution;
    const struct step *force = execution_find_step(execution, STEP_FORCE);
    if (!execution->has_stages || execution->to != service->active ||
        debts_count(service) >= DEBT_MAX || (force != NULL && !step_is_ended(force->phase))) {
        return false;
    }
    if (automatic) {
        return execution->phase == EXECUTION_RUNNING && follows_standings(execution) &&
               !is_failover_by_person(execution);
    }
    return execution->phase != EXECUTION_CANCELLING &&
           service->back_ms[service->active] == STEADY_DOWN;
}

bool move_holds_failover(const struct service *service, bool automatic) {
    return execution_is_moving(&service->execution) && !gives_way_to_failover(service, automatic);
}

bool move_needs_person(const struct service *service) {
    /* A half-moved service normally needs a person. One exception is marked by has_lapsed: a
     * failover replaced another move (TURN_TAKEOVER), and was then dropped before it sent any
     * request. No person is needed then, because Noctua decides that failover again by itself. */
    bool has_lapsed =
        service->execution.turn == TURN_TAKEOVER && service->execution.result == RESULT_LAPSED;
    return service->half_moved && !gives_way_to_failover(service, true) && !has_lapsed;
}
