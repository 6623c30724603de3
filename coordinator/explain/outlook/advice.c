/* Judges what a person could do about an outage or about errors, and whether anybody needs to. */
#include "judges.h"

#include "base/text.h"
#include "core/errors.h"
#include "core/move.h"
#include "core/pending.h"
#include "core/run_nodes.h"
#include "core/standing.h"
#include "explain/ending.h"
#include "explain/group.h"
#include "explain/words.h"

/* If two moves within this time haven't helped, no third one is advised. */
static constexpr uint64_t RESTLESS_MS = 3600000;

/* --- whether a move would help --- */

static bool runbook_may_be_cause(const struct state *state, uint32_t service) {
    const struct run *run = run_find_open(state, state->services[service].name,
                                          state->spec.services[service].before_switch);
    return run != NULL && !run_is_before_switch(run) && !run_waits_for_person(run) &&
           run_silent_node(state, run) == NULL;
}

static struct doubt find_doubt_in_history(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    /* People leave a region with errors by a switchover. Before a death, a switchover was a drill.
     */
    bool counts_switchovers = errors_are_seen(state, service, s->active) &&
                              standing_of(state, service, s->active) != STANDING_DEAD;
    uint32_t count = 0;
    for (uint64_t i = 0; i < MOVE_MAX && i < state->move_count; i++) {
        const struct move *move = &state->moves[i];
        if (move->would_have || !text_equal(move->service, s->name) ||
            !is_recent(facts, move->wall_ms + move->took_ms, RESTLESS_MS)) {
            continue;
        }
        bool is_escape = move->kind == EXECUTION_SWITCHOVER && counts_switchovers;
        bool has_failed = move->ending == ENDING_UNDONE
                              ? move->epoch + 1 == s->execution.epoch
                              : move->epoch == s->execution.epoch && move->result == RESULT_STOPPED;
        if (is_escape && has_failed) {
            return (struct doubt){.kind = MOVE_DOUBT_SWITCHOVER_FAILED, .failed = move};
        }
        count += (move->kind == EXECUTION_FAILOVER || is_escape) && move->result == RESULT_DONE &&
                 ending_of_epoch(state, s->name, move->epoch - 1).kind != ENDING_UNDONE;
    }
    return (struct doubt){.kind = count > 1 ? MOVE_DOUBT_RESTLESS : MOVE_DOUBT_NONE,
                          .move_count = count};
}

static struct doubt find_doubt(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    if (facts_is_alone(facts)) {
        return (struct doubt){};
    }
    if (outage_url_works(&s->outage) && !s->outage.of_errors) {
        return (struct doubt){.kind = MOVE_DOUBT_URL_WORKS};
    }
    /* Neither a runbook nor a bad release silences a region's nodes. */
    if (region_is_silent(state, s->active)) {
        return (struct doubt){};
    }
    if (runbook_may_be_cause(state, service)) {
        return (struct doubt){.kind = MOVE_DOUBT_RUNBOOK_RUNS};
    }
    return find_doubt_in_history(facts, service);
}

/* --- an outage --- */

static struct advised_move find_way_out(const struct facts *facts, const struct outlook *outlook) {
    const struct outage *outage = &outlook->outage;
    uint32_t to = outlook->next.to;
    /* In a region with errors, single nodes see it down by chance, so its own node counts too. */
    bool is_seen_up =
        outage->votes.up + outage->votes.degraded > 0 ||
        (outage->up_nodes != 0 && errors_are_seen(facts->state, outage->service, outage->region));
    bool is_disputed = is_seen_up && !outage_is_voted_down(outage);
    if (outage->is_alone || is_disputed || to == NONE_INDEX ||
        outlook->doubt.kind != MOVE_DOUBT_NONE) {
        return (struct advised_move){};
    }
    return outage->of_errors ? advise_switchover_to(facts, outage->service, to)
                             : advise_failover_to(facts, outage->service, to);
}

static bool is_worth_waiting(const struct state *state, const struct outlook *outlook) {
    const struct service *s = &state->services[outlook->service];
    const struct override *veto = state_override(state, OVERRIDE_VETO, s->name, NULL);
    const struct override *pause = state_override(state, OVERRIDE_PAUSE, s->name, NULL);
    bool is_held = s->suspect.rejected || state->halted || (veto != NULL && veto->until_ms == 0) ||
                   (pause != NULL && pause->until_ms == 0);
    return !is_held && state->spec.services[outlook->service].mode != MODE_OBSERVE &&
           outlook->outage.stage != OUTAGE_ASKS && !outlook->decision.is_needed;
}

static void judge_approval(const struct facts *facts, struct outlook *outlook) {
    const struct outage *outage = &outlook->outage;
    outlook->approval_from = outlook->approval_to = NONE_INDEX;
    if (outlook->has_course && outlook->course.wait == COURSE_APPROVAL) {
        if (!facts_is_cut_off(facts)) {
            outlook->approval_from = outlook->course.turn_from;
            outlook->approval_to = outlook->course.turn_to;
        }
    } else if (outage->stage == OUTAGE_ASKS && outlook->next.action == NEXT_WAITS &&
               !outage_is_declined(facts, outage) &&
               move_turn_destination(facts->state, outlook->service) == NONE_INDEX) {
        outlook->approval_from = outage->region;
        outlook->approval_to = outlook->next.to;
    }
}

/* --- errors --- */

/* Whether the failed probes of the active region could start an automatic failover. That needs a
 * check with the key `errors`. A node's opinion becomes ERRORS_TOO_MANY only above that limit. */
static bool errors_may_move_service(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    bool moves = false;
    for (uint32_t n = 0; n < state->node_count; n++) {
        moves = moves || s->opinions[s->active][n].errors == ERRORS_TOO_MANY;
    }
    return moves;
}

/* Among the standbys that would serve users better, prefers the one that a failover would choose,
 * and otherwise returns the first. */
static uint32_t find_better_standby(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    uint32_t chosen = preview_choose_destination(facts, service);
    uint32_t better = NONE_INDEX;
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        if (r != state->services[service].active && spec_may_serve(&state->spec, service, r) &&
            errors_region_is_better(state, service, r) && (better == NONE_INDEX || r == chosen)) {
            better = r;
        }
    }
    return better;
}

static void judge_errors(const struct facts *facts, struct outlook *outlook) {
    uint32_t service = outlook->service;
    const struct service *s = &facts->state->services[service];
    struct errors_outlook *errors = &outlook->errors;
    errors->better = find_better_standby(facts, service);
    errors->needs_order = errors->better != NONE_INDEX &&
                          !errors_may_move_service(facts->state, service) &&
                          !move_holds_operation(s, EXECUTION_SWITCHOVER) && !s->suspect.open &&
                          !outage_looks_down(facts, service, s->active);
    if (errors->needs_order && outlook->doubt.kind == MOVE_DOUBT_NONE) {
        errors->switchover = advise_switchover_to(facts, service, errors->better);
    }
}

void outlook_judge_advice(const struct facts *facts, struct outlook *outlook) {
    const struct service *s = &facts->state->services[outlook->service];
    outlook->errors.are_seen =
        service_is_managed(s) && errors_are_seen(facts->state, outlook->service, s->active);
    if (outlook->has_outage || s->suspect.open || outlook->errors.are_seen) {
        outlook->doubt = find_doubt(facts, outlook->service);
    }
    if (outlook->errors.are_seen) {
        judge_errors(facts, outlook);
    }
    if (outlook->next.action == NEXT_STAYS) {
        outlook->way_out = find_way_out(facts, outlook);
    }
    outlook->is_worth_waiting = is_worth_waiting(facts->state, outlook);
    judge_approval(facts, outlook);
}
