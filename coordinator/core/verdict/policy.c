/* The leader's policy (core/policy.h). policy_next compares committed state with the nodes'
 * latest reports, and lists the entries that the leader should propose: facts about the nodes
 * (node_facts.c), TICKs (which advance committed time), suspicions, decisions, repairs and
 * scheduled runs. It is a pure function, and core/apply/ checks every proposal again.
 *
 * Among the indexes in this file, `s` is a service, `g` a region, and `n` a node. */
#include "core/policy.h"

#include <assert.h>
#include <string.h>

#include "apply/apply.h"
#include "core/adoption.h"
#include "core/clocks.h"
#include "core/early_raise.h"
#include "core/errors.h"
#include "core/gates.h"
#include "core/move.h"
#include "core/repair.h"
#include "core/rule.h"
#include "core/rule_rows.h"
#include "core/ruling_fields.h"
#include "core/schedule.h"
#include "core/tries.h"
#include "plan_rules.h"
#include "policy_round.h"

/* SUSPECT and REPAIR entries are proposed only if the last TICK entry is at most this old. */
#define TICK_FRESH_MS 2000
/* A DECIDE entry is proposed only if the last TICK entry is at most this
 * old. The move must then begin within BEGIN_WITHIN_MS of that TICK. The difference between the two
 * limits is long enough for the leader to wait once for a MongoDB member that hangs. */
#define TICK_FOR_DECISION_MS 4000
/* The next three values are intervals between TICK entries, which advance committed time. The first
 * applies while a move is under way. */
#define TICK_IN_EXECUTION_MS 1000
/* This interval between TICK entries applies while something, such as a veto, is due to end at a
 * later time. */
#define TICK_FOR_EXPIRY_MS 10000
/* This interval between TICK entries applies when something, such as a veto, is already over by the
 * nodes' clocks, but not yet by committed time. */
#define TICK_AT_END_MS 1000

#define AGAIN_MS 250 /* the longest time between two calls of policy_next */

struct command *add_proposal(struct policy_round *r, enum command_kind kind) {
    if (r->out->count >= POLICY_COMMAND_MAX) {
        return NULL;
    }
    struct command *command = &r->out->commands[r->out->count++];
    memset(command, 0, sizeof *command);
    command->kind = kind;
    command->term = r->input->term;
    command->wall_ms = r->input->wall_ms;
    return command;
}

/* Returns the time since this leader proposed the last TICK entry. Returns UINT64_MAX if no TICK
 * has been committed in this leader's Raft term. */
static uint64_t tick_age_ms(const struct policy_round *r) {
    return r->state->tick_index > r->state->leader_index && r->input->tick_proposed_ms != 0
               ? r->input->now_ms - r->input->tick_proposed_ms
               : UINT64_MAX;
}

static bool tick_is_too_old_to_decide(const struct policy_round *r) {
    return tick_age_ms(r) > TICK_FOR_DECISION_MS;
}

/* Returns true if no TICK entry may be proposed now, because an automatic move is decided (or is
 * being proposed) and has not begun. The move's evidence is dated by the last TICK, so after a new
 * TICK the move could no longer begin. The wait ends when the move begins or is dropped, which
 * takes at most BEGIN_WITHIN_MS. */
static bool tick_must_wait(const struct policy_round *r) {
    for (uint32_t i = 0; i < r->out->count; i++) {
        if (r->out->commands[i].kind == COMMAND_DECIDE) {
            return true;
        }
    }
    for (uint32_t s = 0; s < r->state->spec.service_count; s++) {
        const struct execution *execution = &r->state->services[s].execution;
        if (execution->automatic && execution->phase == EXECUTION_DECIDED) {
            return true;
        }
    }
    return false;
}

static void propose_tick(struct policy_round *r) {
    struct command *command = tick_must_wait(r) ? NULL : add_proposal(r, COMMAND_TICK);
    if (command == NULL) {
        return;
    }
    command->tick.count = r->state->node_count;
    for (uint32_t n = 0; n < r->state->node_count; n++) {
        const struct report *report = r->input->reports[n];
        if (r->state->nodes[n].id == r->input->self_id) {
            command->tick.clock_ms[n] = r->input->wall_ms;
        } else if (report != NULL &&
                   r->input->now_ms - r->input->received_ms[n] <= REPORT_EXPIRE_MS) {
            /* An older report is left out, because its time would look like a clock that was set
             * back. A region that has just gone down would then count as dead too early. */
            command->tick.clock_ms[n] = report->wall_ms;
        }
    }
}

/* Returns true if the confirm window is about to end and enough regions vote down.
 *
 * The window is about to end if the time left is at most the time that it takes to get new reports.
 * That is one report interval. The votes are counted
 * from all reports, even those from before the last TICK entry, which a decision couldn't use. */
static bool window_is_about_to_end(const struct state *state, uint32_t service,
                                   const struct citations *citations) {
    struct votes votes;
    votes_count(state, service, state->services[service].active, &votes);
    return citations->majority_age_ms + REPORT_INTERVAL_MS >= steady_confirm_ms(state, service) &&
           citations->votes_ignoring_tick >= votes.need;
}

/* Returns the next time at which one of the service's regions changes merely because time passes,
 * or UINT64_MAX if there is none. There are two such changes:
 *
 * - The region's standing changes, for example from failing to dead.
 * - The region is a cold standby that failed to start, and the wait before the next try ends. A
 *   failover because of errors (too many failed probes) may then choose it again. */
static uint64_t next_standing_change_ms(const struct state *state, uint32_t s) {
    uint64_t next_ms = UINT64_MAX;
    for (uint32_t g = 0; g < state->spec.region_count; g++) {
        uint64_t change_ms = standing_changes_ms(state, s, g);
        uint64_t retry_ms = errors_retry_ms(state, s, g);
        next_ms = change_ms != 0 && change_ms < next_ms ? change_ms : next_ms;
        next_ms = retry_ms > state->time_ms && retry_ms < next_ms ? retry_ms : next_ms;
    }
    return next_ms;
}

/* Returns true if a region has gone down or come back since the last TICK entry. The state has no
 * time for that change yet; the next TICK will record one. */
static bool has_undated_region(const struct state *state) {
    bool has = false;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        for (uint32_t g = 0; g < state->spec.region_count; g++) {
            has = has || standing_changes_ms(state, s, g) == 0;
        }
    }
    return has;
}

/* Returns the next committed time at which something ends merely because time passes. That may be a
 * veto, pause or maintenance, a cooldown, a block by the limit `max_moves`, or a region's standing
 * (such as failing, which turns into dead). Returns UINT64_MAX if nothing is due to end. */
static uint64_t next_end_ms(const struct state *state) {
    uint64_t next_ms = UINT64_MAX;
    for (uint32_t i = 0; i < state->override_count; i++) {
        uint64_t until_ms = state->overrides[i].until_ms;
        next_ms = until_ms != 0 && until_ms < next_ms ? until_ms : next_ms;
    }
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        uint64_t cool_ms = policy_cooldown_end_ms(state, s);
        uint64_t calm_ms = state->services[s].suspect.open ? policy_flapping_end_ms(state, s) : 0;
        uint64_t change_ms = next_standing_change_ms(state, s);
        next_ms = change_ms < next_ms ? change_ms : next_ms;
        next_ms = cool_ms > state->time_ms && cool_ms < next_ms ? cool_ms : next_ms;
        next_ms = calm_ms > state->time_ms && calm_ms < next_ms ? calm_ms : next_ms;
    }
    return next_ms;
}

/* Returns true if the clocks of a majority of the nodes have reached end_ms. A TICK entry that is
 * proposed now, or in a moment, then advances committed time to end_ms. */
static bool clocks_have_reached(const struct policy_round *r, uint64_t end_ms) {
    struct clocks clocks;
    if (end_ms == UINT64_MAX) {
        return false;
    }
    clocks_read(r->state, r->input, &clocks);
    return clocks.agree && clocks.wall_ms >= end_ms;
}

/* Asks for a TICK entry, which advances committed time, if something in committed state is waiting
 * for time to pass. An idle group needs no TICKs.
 *
 * Too many TICKs can prevent a failover, because a decision needs reports that are newer than the
 * last TICK. Suppose that a region with two services dies. The first service's move causes a TICK
 * every second, so the reports about the second service might never be new enough.
 *
 * Therefore routine TICKs are left out while a confirm window is about to end, unless the last TICK
 * is too old for a decision. */
static void want_due_tick(struct policy_round *r) {
    const struct state *state = r->state;
    uint64_t age_ms = tick_age_ms(r);
    bool is_window_ending = false;
    bool execution = false;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (state->services[s].suspect.open) {
            struct citations citations;
            policy_cite(state, r->input, s, &citations);
            is_window_ending = is_window_ending || window_is_about_to_end(state, s, &citations);
        }
        execution = execution || execution_is_moving(&state->services[s].execution);
    }
    uint64_t end_ms = next_end_ms(state);
    bool due = (execution && age_ms > TICK_IN_EXECUTION_MS) ||
               (age_ms > TICK_AT_END_MS && has_undated_region(state)) ||
               (age_ms > TICK_FOR_EXPIRY_MS && end_ms != UINT64_MAX);
    bool ends = age_ms > TICK_AT_END_MS && clocks_have_reached(r, end_ms);
    r->wants_tick =
        r->wants_tick || ends || (due && (!is_window_ending || tick_is_too_old_to_decide(r)));
}

static void propose_suspect(struct policy_round *r, uint32_t s) {
    const struct state *state = r->state;
    const struct service *service = &state->services[s];
    if (!service_is_managed(service) || service->suspect.open ||
        move_holds_failover(service, true) || under_maintenance(state, s, service->active) ||
        ruling_excuses(&service->ruling, service->active)) {
        return;
    }
    if (move_may_be_replaced(service) && move_users_region(service) != service->active &&
        !service->ruling.is_lost) {
        return; /* the users are served elsewhere, so an undo is all that can be needed */
    }
    struct votes votes;
    votes_count(state, s, service->active, &votes);
    if (votes_verdict(&votes) != OPINION_DOWN && !errors_call_for_move(state, s)) {
        return;
    }
    if (tick_age_ms(r) > TICK_FRESH_MS) {
        r->wants_tick = true;
        return;
    }
    struct command *command = add_proposal(r, COMMAND_SUSPECT);
    if (command != NULL) {
        command->suspect.service = s;
        command->suspect.region = service->active;
    }
}

/* Looks for a region to which the service's DNS records wrongly point. Returns the first such
 * region for which an automatic repair may begin, either now or after the next TICK entry. Returns
 * NONE_INDEX if there is no such region. */
static uint32_t find_region_to_repair(const struct policy_round *r, uint32_t s) {
    for (uint32_t g = 0; g < r->state->spec.region_count; g++) {
        const char *why;
        enum core_error error = r->input->stray_zones[s][g] == 0
                                    ? CORE_NO_REGION
                                    : repair_refusal(r->state, s, g, &why);
        if (error == CORE_OK ||
            (error == CORE_LIMIT &&
             clocks_have_reached(r, repair_limit_end_ms(&r->state->services[s])))) {
            return g;
        }
    }
    return NONE_INDEX;
}

static void propose_repair(struct policy_round *r, uint32_t s) {
    const struct state *state = r->state;
    uint32_t region = find_region_to_repair(r, s);
    if (region == NONE_INDEX || policy_lacks_history(state, r->input, s)) {
        return;
    }
    if (tick_age_ms(r) > TICK_FRESH_MS) {
        r->wants_tick = true;
        return;
    }
    bool is_allowed = state->time_ms >= repair_limit_end_ms(&state->services[s]);
    struct command *command = is_allowed ? add_proposal(r, COMMAND_REPAIR) : NULL;
    if (command != NULL) {
        command->repair = (struct command_repair){.spec_index = state->spec_index,
                                                  .epoch = state->services[s].epoch + 1,
                                                  .tick_index = state->tick_index,
                                                  .service = s,
                                                  .region = region,
                                                  .zones = r->input->stray_zones[s][region]};
    }
}

/* Proposes a NOTE entry, which records why a confirmed failure leads to no move. Proposes nothing
 * if the same note was already recorded in this confirm window. If gates block the move, another
 * note is proposed only when a gate or a row of the rule holds that no earlier note named. */
static void propose_note(struct policy_round *r, uint32_t s, enum suspect_note note, uint32_t to,
                         uint32_t failing, const struct gate_reading gates[GATE_COUNT]) {
    const struct suspect *suspect = &r->state->services[s].suspect;
    bool is_noted = suspect->note == (uint32_t)note;
    if (note == NOTE_BLOCKED) {
        is_noted =
            (failing & ~suspect->noted_gates) == 0 && rule_rows_are_recorded(r->state, s, to);
    }
    struct command *command = is_noted ? NULL : add_proposal(r, COMMAND_NOTE);
    if (command != NULL) {
        command->note = (struct command_note){.service = s,
                                              .suspect_index = suspect->index,
                                              .note = note,
                                              .to = to,
                                              .failing_gates = failing};
        memcpy(command->note.gates, gates, sizeof command->note.gates);
        policy_merge_set_view(r->state, r->input, s, &command->note.mongo);
    }
}

/* Appends to the output a DECIDE entry (a failover) or a TURN entry (an undo or redirection of the
 * open move), with the plan of its steps. Returns NULL, and appends nothing, if the output is full
 * or no plan can be made. */
static struct command_decide *propose_move(struct policy_round *r, enum command_kind kind,
                                           uint32_t s, uint32_t to,
                                           const struct gate_reading gates[GATE_COUNT]) {
    const struct service *service = &r->state->services[s];
    struct command *command = add_proposal(r, kind);
    if (command == NULL) {
        return NULL;
    }
    struct command_decide *c = &command->decide;
    c->service = s;
    c->from = service->active;
    c->to = to;
    c->spec_index = r->state->spec_index;
    c->epoch = service->epoch + 1;
    memcpy(c->gates, gates, sizeof c->gates);
    database_find(r->state, r->input, s, to, c->databases);
    policy_merge_set_view(r->state, r->input, s, &c->mongo);
    if (policy_plan(r->state, s, EXECUTION_FAILOVER, to, 0, &c->mongo, &c->plan) != CORE_OK) {
        r->out->count--;
        return NULL;
    }
    return c;
}

static void propose_decide(struct policy_round *r, uint32_t s, uint32_t to,
                           const struct citations *citations,
                           const struct gate_reading gates[GATE_COUNT]) {
    struct command_decide *c = propose_move(r, COMMAND_DECIDE, s, to, gates);
    if (c != NULL) {
        c->suspect_index = r->state->services[s].suspect.index;
        c->tick_index = r->state->tick_index;
        memcpy(c->cited, citations->cited, sizeof c->cited);
        c->cited_count = citations->count;
    }
}

/* Handles a service whose confirm window is open. Shortly before the window ends, this function
 * asks for a TICK entry; only reports that are newer than that TICK count as evidence. It then
 * proposes a DECIDE entry for the failover, or a NOTE entry if the service's mode or another gate
 * prevents the move. */
static void propose_in_window(struct policy_round *r, uint32_t s) {
    const struct state *state = r->state;
    const struct spec_service *spec = &state->spec.services[s];
    struct citations citations;
    struct gate_reading gates[GATE_COUNT];
    enum gate why_not[REGION_MAX];
    policy_cite(state, r->input, s, &citations);
    uint32_t to = policy_choose_destination(state, r->input, s, why_not);
    const struct gate_question question = {.purpose = FOR_AUTOMATIC, .service = s, .to = to};
    uint32_t failing = gates_read(state, r->input, &question, gates);
    const uint32_t evidence = GATE_BIT(GATE_VERDICT) | GATE_BIT(GATE_CONFIRMED);
    uint32_t others = failing & ~evidence;
    if (!window_is_about_to_end(state, s, &citations)) {
        return;
    }
    bool needs_tick =
        tick_is_too_old_to_decide(r) || state->tick_index < state->services[s].suspect.index;
    if (needs_tick && others == 0) {
        r->wants_tick = true;
        return;
    }
    if (others == GATE_BIT(GATE_TARGET_HEALTHY) &&
        gate_cause(GATE_TARGET_HEALTHY, &gates[GATE_TARGET_HEALTHY]) == CAUSE_WAS_DOWN) {
        /* The only obstacle is that the destination was down until recently. That gate will pass by
         * itself within `confirm`, so don't propose a note that would call for a person. */
        return;
    }
    bool confirmed = citations.majority_age_ms >= steady_confirm_ms(state, s);
    if (failing == 0) {
        propose_decide(r, s, to, &citations, gates);
    } else if (others == GATE_BIT(GATE_MODE) && (failing & evidence) != 0) {
        /* The service's mode forbids an automatic move, so a NOTE entry should record that. The
         * note should also show the evidence for the failure. But the nodes' reports are older than
         * the last TICK entry, so they are no evidence. Wait for the next reports. */
        return;
    } else if (confirmed && others == GATE_BIT(GATE_MODE)) {
        propose_note(r, s, spec->mode == MODE_ADVISE ? NOTE_ASKED : NOTE_WOULD_HAVE, to, others,
                     gates);
    } else if (confirmed && others != 0) {
        propose_note(r, s, NOTE_BLOCKED, to, others, gates);
    }
}

static void propose_turn(struct policy_round *r, uint32_t s) {
    const struct service *service = &r->state->services[s];
    struct gate_reading gates[GATE_COUNT];
    uint32_t to;
    if (policy_choose_turn(r->state, r->input, s, &to, gates) != GATE_COUNT || to == NONE_INDEX) {
        return;
    }
    if (!move_turn_only_ends(service, to)) {
        (void)propose_move(r, COMMAND_TURN, s, to, gates);
        return;
    }
    struct command *command = add_proposal(r, COMMAND_TURN);
    if (command != NULL) {
        command->decide.service = s;
        command->decide.from = command->decide.to = to;
        command->decide.spec_index = r->state->spec_index;
        command->decide.epoch = service->epoch + 1;
    }
}

/* Asks the rule, and proposes its answer if that differs from the committed ruling. Returns true in
 * that case, so that nothing else is proposed on the grounds of the old answer. */
static bool propose_ruling(struct policy_round *r, uint32_t s) {
    const struct service *service = &r->state->services[s];
    struct situation situation;
    struct ruling ruling;
    if (!rule_is_needed(r->state, s)) {
        return false;
    }
    situation_read(r->state, r->input, s, &situation);
    rule_judge(&situation, &ruling);
    ruling_limit_to_level(&ruling, r->state->feature_level);
    if (rulings_are_alike(&ruling, &service->ruling)) {
        return false;
    }
    struct command *command = add_proposal(r, COMMAND_RULING);
    if (command != NULL) {
        command->ruling = (struct command_ruling){r->state->spec_index, service->epoch, s, ruling};
    }
    return true;
}

/* Proposes a LAPSE entry, which drops an automatic move, if the move has not begun within
 * BEGIN_WITHIN_MS of the TICK entry that its decision cited. */
static void propose_lapse(struct policy_round *r, uint32_t s) {
    const struct execution *execution = &r->state->services[s].execution;
    if (execution->phase != EXECUTION_DECIDED || !execution->automatic ||
        tick_age_ms(r) <= BEGIN_WITHIN_MS) {
        return;
    }
    struct command *command = add_proposal(r, COMMAND_LAPSE);
    if (command != NULL) {
        command->step.service = s;
        command->step.epoch = execution->epoch;
    }
}

static void propose_raises(struct policy_round *r) {
    for (uint32_t s = 0; s < r->state->spec.service_count; s++) {
        uint32_t region = early_raise_choose(r->state, r->input, s);
        struct command *command = region == NONE_INDEX ? NULL : add_proposal(r, COMMAND_RAISE);
        if (command != NULL) {
            command->raise = (struct command_raise){r->state->services[s].suspect.index, s, region};
        }
    }
}

static void propose_lowerings(struct policy_round *r) {
    for (uint32_t s = 0; s < r->state->spec.service_count; s++) {
        struct command *command = tries_lowering_is_due(r->state, s, r->input->wall_ms)
                                      ? add_proposal(r, COMMAND_LOWER)
                                      : NULL;
        if (command != NULL) {
            command->lower =
                (struct command_lower){r->state->spec_index, r->state->services[s].epoch + 1, s};
        }
    }
}

/* Proposes what follows from the committed rulings, except for the services in the bitmask
 * `changing`, whose rulings are out of date. */
static void follow_rulings(struct policy_round *r, uint64_t changing) {
    const struct state *state = r->state;
    want_due_tick(r);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct execution *execution = &state->services[s].execution;
        if ((changing >> s & 1) != 0) {
            continue;
        }
        propose_turn(r, s);
        if (execution->phase == EXECUTION_DECIDED && execution_is_disturbing(execution) &&
            (execution->automatic || !execution_is_ruled(execution))) {
            propose_lapse(r, s);
        } else if (state->services[s].suspect.open) {
            propose_in_window(r, s);
        } else {
            propose_suspect(r, s);
            propose_repair(r, s);
        }
    }
    if (r->wants_tick) {
        propose_tick(r);
    }
    struct command_slot slot;
    if (schedule_due(state, r->input, &slot)) {
        struct command *command = add_proposal(r, COMMAND_SLOT);
        if (command != NULL) {
            command->slot = slot;
        }
    }
    if (r->out->count == 0) {
        /* These must not take the place of another entry, so they get a round of their own. */
        propose_raises(r);
        propose_lowerings(r);
    }
}

static void propose_superseded(struct policy_round *r, uint32_t s) {
    const struct newest_fence *fence = &r->input->newest_fences[s];
    struct command *command = incarnation_supersedes(r->state, s, fence->incarnation)
                                  ? add_proposal(r, COMMAND_SUPERSEDED)
                                  : NULL;
    if (command != NULL) {
        command->superseded =
            (struct command_superseded){r->state->spec_index, s, fence->incarnation, fence->epoch};
    }
}

void policy_next(const struct state *state, const struct policy_input *input,
                 struct policy_output *out) {
    assert(input != NULL);
    assert(out->commands != NULL);
    struct policy_round r = {.state = state, .input = input, .out = out};
    out->count = 0;
    out->again_ms = AGAIN_MS;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        propose_superseded(&r, s);
    }
    if (out->count == 0) {
        propose_node_facts(&r);
    }
    if (out->count > 0) {
        /* These entries must be committed before anything is decided. */
        return;
    }
    uint64_t changing = 0;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        changing |= (uint64_t)propose_ruling(&r, s) << s;
    }
    follow_rulings(&r, changing);
}

void policy_replay(const struct state *state, const struct policy_input *input,
                   struct policy_output *out) {
    out->count = 0;
    follow_rulings(&(struct policy_round){.state = state, .input = input, .out = out}, 0);
}
