/* Decides whether a service has an outage, and says so (see explain/outage.h). It
 * combines the committed votes with this node's own probes, so that a node without a quorum can
 * still tell of an outage. */
#include "explain/outage.h"

#include <assert.h>

#include "base/number.h"
#include "base/text.h"
#include "core/pending.h"
#include "core/early_raise.h"
#include "core/errors.h"
#include "core/move.h"
#include "core/run_nodes.h"
#include "explain/checks.h"
#include "explain/concern.h"
#include "explain/group.h"
#include "explain/set_choices.h"
#include "explain/waiting_steps.h"
#include "explain/words.h"

/* A working leader ends a veto within this time after the veto has run out by this node's clock. */
#define VETO_END_MS (CLOCK_SPREAD_MAX_MS + 2000)

/* If this node's opinion is still uncommitted after this long, the node treats the committed votes
 * as out of date. A working leader commits an opinion within a second or two. */
#define UNHEARD_MS 15000

/* --- which nodes see the region down --- */

/* If `node` is this node, returns its opinion from its own last report. Returns NULL for another
 * node, or if this node has no report under the current spec. */
static const struct report_opinion *own_opinion(const struct facts *facts, uint32_t node,
                                                uint32_t service, uint32_t region) {
    const struct report *own = facts->own_report;
    bool is_own = own != NULL && own->spec_index == facts->state->spec_index &&
                  text_equal(facts->state->nodes[node].name, facts->node);
    return is_own ? &own->opinions[service][region] : NULL;
}

/* Returns true if this node has seen the region down for UNHEARD_MS, but that opinion still isn't
 * committed to the log. The committed verdict is then out of date. This can happen when the leader
 * changes every few seconds: the group seems to have a quorum, but no leader lasts long enough to
 * commit anything. */
static bool own_opinion_is_uncommitted(const struct facts *facts, uint32_t service,
                                       uint32_t region) {
    uint32_t node = state_find_node_name(facts->state, facts->node);
    const struct report_opinion *own =
        node == NONE_INDEX ? NULL : own_opinion(facts, node, service, region);
    return own != NULL && own->value == OPINION_DOWN && own->failing_ms >= UNHEARD_MS &&
           facts->state->services[service].opinions[region][node].value != OPINION_DOWN;
}

void outage_of_region(const struct facts *facts, uint32_t service, uint32_t region,
                      struct outage *ret) {
    *ret = (struct outage){.service = service, .region = region, .is_alone = facts_is_alone(facts)};
    votes_count(facts->state, service, region, &ret->votes);
    enum opinion_value verdict = votes_verdict(&ret->votes);
    if (opinion_value_is_alive(verdict)) {
        ret->is_alone = ret->is_alone || own_opinion_is_uncommitted(facts, service, region);
    }
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        const struct report_opinion *own = own_opinion(facts, n, service, region);
        enum opinion_value committed = facts->state->services[service].opinions[region][n].value;
        enum opinion_value value = own != NULL     ? own->value
                                   : ret->is_alone ? OPINION_UNKNOWN
                                                   : committed;
        ret->down_nodes |= (uint32_t)(value == OPINION_DOWN) << n;
        ret->up_nodes |= (uint32_t)opinion_value_is_alive(value) << n;
    }
}

bool outage_is_voted_down(const struct outage *outage) {
    return outage->of_errors ||
           (!outage->is_alone && votes_verdict(&outage->votes) == OPINION_DOWN);
}

bool outage_is_apparent(const struct outage *outage) {
    enum opinion_value verdict = outage->is_alone ? OPINION_UNKNOWN : votes_verdict(&outage->votes);
    return verdict == OPINION_DOWN || (verdict == OPINION_UNKNOWN && outage->down_nodes != 0);
}

bool outage_looks_down(const struct facts *facts, uint32_t service, uint32_t region) {
    assert(service < facts->state->spec.service_count);
    struct outage outage;
    outage_of_region(facts, service, region, &outage);
    return outage_is_apparent(&outage) && !early_raise_is_starting(facts->state, service, region);
}

bool outage_standby_is_silent(const struct facts *facts, uint32_t service, uint32_t region) {
    return region_is_silent(facts->state, region) &&
           !votes_say_alive(facts->state, service, region);
}

void outage_count_votes(const struct facts *facts, uint32_t service, uint32_t region,
                        struct votes *ret) {
    votes_count_without(facts->state, service, region, facts_is_alone(facts) ? UINT32_MAX : 0, ret);
}

enum opinion_value outage_opinion_of(const struct facts *facts, uint32_t service, uint32_t region,
                                     uint32_t node) {
    if (!facts_is_alone(facts)) {
        return facts->state->services[service].opinions[region][node].value;
    }
    const struct report_opinion *own = own_opinion(facts, node, service, region);
    return own != NULL ? own->value : OPINION_UNKNOWN;
}

bool outage_is_everywhere(const struct facts *facts, const struct outage *outage) {
    const struct spec *spec = &facts->state->spec;
    uint32_t others = 0;
    for (uint32_t r = 0; r < spec->region_count; r++) {
        if (r != outage->region && spec_may_serve(spec, outage->service, r)) {
            if (!outage_looks_down(facts, outage->service, r)) {
                return false;
            }
            others++;
        }
    }
    return others > 0;
}

/* Returns the stage of the outage. The stage is derived from the suspicion in the committed state,
 * so that all nodes raise the same alarm. */
static enum outage_stage outage_stage_of(const struct outage *outage,
                                         const struct suspect *suspect) {
    if (!suspect->open || outage->is_alone) {
        return outage_is_apparent(outage) ? OUTAGE_UNDECIDED : OUTAGE_NONE;
    }
    if (suspect->note == NOTE_BLOCKED) {
        return OUTAGE_BLOCKED;
    }
    if (!outage_is_voted_down(outage) && outage_is_apparent(outage)) {
        /* The confirm window is still open, but too few regions now vote the region down. */
        return OUTAGE_UNDECIDED;
    }
    return suspect->note == NOTE_ASKED && !suspect->approved ? OUTAGE_ASKS : OUTAGE_CONFIRMING;
}

/* Returns the log index at which the outage began. That is the earlier of two indexes:
 * - the last index at which any of the nodes that now see the active region down saw it alive;
 * - the index of the SUSPECT entry that opened the confirm window, if a window is open.
 * Returns UINT64_MAX if no node sees the region down and no window is open.
 *
 * The second index alone would be misleading, because one outage can have several windows. A new
 * spec closes the window, and so does a move that was decided but never began. A new window then
 * opens.
 *
 * An outage that has become worse counts from then on, so that an earlier veto doesn't silence it.
 * That is so if errors have turned into a death, or if `public_url` has stopped working. */
static uint64_t find_outage_start(const struct state *state, const struct service *s) {
    uint64_t index = UINT64_MAX;
    for (uint32_t n = 0; n < state->node_count; n++) {
        const struct opinion *opinion = &s->opinions[s->active][n];
        if (opinion->value == OPINION_DOWN &&
            (index == UINT64_MAX || opinion->last_alive_index > index)) {
            index = opinion->last_alive_index;
        }
    }
    if (s->suspect.open && s->suspect.index < index) {
        index = s->suspect.index;
    }
    return index > s->outage.worse_index ? index : s->outage.worse_index;
}

/* Returns true if an open move is taking the service out of its active region. That move already
 * deals with the region's outage, so the outage needs no report of its own.
 *
 * In three cases the result is false although a move is open, so that an outage is reported: the
 * destination has already become the active region, the move waits for a person, or the move is a
 * switchover that is stuck. */
static bool move_is_leaving_region(const struct facts *facts, uint32_t service) {
    const struct service *s = &facts->state->services[service];
    const struct execution *execution = &s->execution;
    const struct run *run = state_find_before_switch(facts->state, service);
    if (execution_is_moving(execution) && move_is_leaving(s) && move_may_be_replaced(s)) {
        /* The rule deals with both regions, unless a failover is about to replace a switchover. */
        return !s->suspect.open || move_holds_failover(s, true);
    }
    return execution_is_moving(execution) && execution_kind_moves(execution->kind) &&
           s->active != execution->to && (run == NULL || !run_waits_for_person(run)) &&
           (execution->kind == EXECUTION_FAILOVER || facts->waiting[service].for_ms < STEP_LATE_MS);
}

bool outage_judge(const struct facts *facts, uint32_t service, struct outage *ret) {
    assert(service < facts->state->spec.service_count);
    const struct service *s = &facts->state->services[service];
    *ret = (struct outage){.service = service, .region = NONE_INDEX};
    if (!service_is_managed(s) || s->active >= facts->state->spec.region_count) {
        return false;
    }
    /* Report no outage if an open move is already taking the service out of the region. But if this
     * node has no contact with a quorum, the move can't advance, so do report the outage. */
    if (move_is_leaving_region(facts, service) && !facts_is_alone(facts)) {
        return false;
    }
    outage_of_region(facts, service, s->active, ret);
    uint32_t users = move_users_region(s);
    bool records_wait = users != s->active && (execution_is_moving(&s->execution) || s->half_moved);
    if (facts_is_alone(facts) && records_wait && !outage_is_apparent(ret)) {
        /* A move has changed the active region, but the DNS records still send the users to the old
         * region. Without a quorum, nobody can change the records. The new active region doesn't
         * look down, so check whether the old region, where the users are, has an outage. */
        outage_of_region(facts, service, users, ret);
    }
    ret->of_errors = !ret->is_alone && errors_are_the_reason(facts->state, service) &&
                     !errors_became_death(facts->state, service);
    ret->stage = outage_stage_of(ret, &s->suspect);
    if (ret->stage == OUTAGE_NONE) {
        return false;
    }
    ret->since_index = find_outage_start(facts->state, s);
    const struct report_opinion *worst = facts_worst_opinion(facts, service, ret->region);
    if (s->suspect.open) {
        ret->since_wall_ms = s->suspect.since_wall_ms;
    } else if (worst != NULL && worst->failing_ms > 0 && worst->failing_ms < facts->wall_ms) {
        ret->since_wall_ms = facts->wall_ms - worst->failing_ms;
    }
    return true;
}

bool outage_has_veto_after(const struct facts *facts, uint32_t service, uint64_t index) {
    return state_has_persons_veto_after(facts->state, facts->state->services[service].name, index,
                                        elapsed_ms(VETO_END_MS, facts->wall_ms));
}

bool outage_is_declined(const struct facts *facts, const struct outage *outage) {
    const struct service *s = &facts->state->services[outage->service];
    bool is_answered = (s->suspect.open && s->suspect.rejected) ||
                       outage_has_veto_after(facts, outage->service, outage->since_index);
    /* No answer about a move makes up for a database that takes no writes. */
    return is_answered &&
           !(outage->stage == OUTAGE_BLOCKED && set_has_lost_majority(facts, outage->service));
}

/* --- the outage in words --- */

void outage_say_down(const struct facts *facts, const struct outage *outage,
                     char text[CONCERN_TEXT_SIZE]) {
    if (outage->of_errors) {
        document_say_error_share(facts, outage->service, outage->region, text);
        return;
    }
    concern_say(text, "%s %s down", region_name(facts->state, outage->region),
                outage_is_voted_down(outage) ? "is"
                : outage_is_apparent(outage) ? "looks"
                                             : "was");
}

void outage_say_evidence(const struct facts *facts, const struct outage *outage,
                         char text[CONCERN_TEXT_SIZE]) {
    const struct report_opinion *worst =
        facts_worst_opinion(facts, outage->service, outage->region);
    if (outage->of_errors) {
        document_say_error_check(facts, outage->service, outage->region, text);
    } else if (worst != NULL && worst->failing_ms > 0) {
        concern_say(text, " (check %s: %s)", worst->worst_check, worst->worst_code);
    }
}
