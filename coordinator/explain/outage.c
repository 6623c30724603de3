#include "explain/outage.h"

#include <inttypes.h>
#include <limits.h>

#include "base/advice.h"
#include "base/text.h"
#include "core/pending.h"
#include "concerns/rows.h"
#include "core/errors.h"
#include "core/move.h"
#include "core/steady.h"
#include "documents/checks.h"
#include "documents/errors.h"
#include "explain/document_parts.h"

#define UNHEARD_MS 15000 /* a leader commits a node's opinion within a second or two */

/* --- who sees what --- */

/* An election is no loss of the quorum: incidents must not end and begin again with each leader. */
static bool is_alone(const struct facts *facts) {
    return !facts->was_caught_up || facts_age_ms(facts) > QUORUM_RECENT_MS;
}

/* NULL: that is another node, or this node has no current report. */
static const struct report_opinion *own_opinion(const struct facts *facts, uint32_t node,
                                                uint32_t service, uint32_t region) {
    const struct report *own = facts->own_report;
    bool is_own = own != NULL && own->spec_index == facts->state->spec_index &&
                  text_equal(facts->state->nodes[node].name, facts->node);
    return is_own ? &own->opinions[service][region] : NULL;
}

/* This node has long seen the region down, and the log still says otherwise. Leaders that change
 * every few seconds keep in touch with a node, and commit nothing: the verdict is old news. */
static bool is_unheard(const struct facts *facts, uint32_t service, uint32_t region) {
    uint32_t node = state_find_node_name(facts->state, facts->node);
    const struct report_opinion *own =
        node == NONE_INDEX ? NULL : own_opinion(facts, node, service, region);
    return own != NULL && own->value == OPINION_DOWN && own->failing_ms >= UNHEARD_MS &&
           facts->state->services[service].opinions[region][node].value != OPINION_DOWN;
}

/* This node's own probes are newer than its committed opinion. Without a quorum nothing else is
 * current. */
static void gather(const struct facts *facts, uint32_t service, uint32_t region,
                   struct outage *ret) {
    *ret = (struct outage){.service = service, .region = region, .is_alone = is_alone(facts)};
    votes_count(facts->state, service, region, &ret->votes);
    enum opinion_value verdict = votes_verdict(&ret->votes);
    if (verdict == OPINION_UP || verdict == OPINION_DEGRADED) {
        ret->is_alone = ret->is_alone || is_unheard(facts, service, region);
    }
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        const struct report_opinion *own = own_opinion(facts, n, service, region);
        enum opinion_value committed = facts->state->services[service].opinions[region][n].value;
        enum opinion_value value = own != NULL     ? own->value
                                   : ret->is_alone ? OPINION_UNKNOWN
                                                   : committed;
        ret->down_nodes |= (uint32_t)(value == OPINION_DOWN) << n;
        ret->up_nodes |= (uint32_t)(value == OPINION_UP || value == OPINION_DEGRADED) << n;
    }
}

static bool is_voted_down(const struct outage *outage) {
    return outage->of_errors ||
           (!outage->is_alone && votes_verdict(&outage->votes) == OPINION_DOWN);
}

/* Some node sees the region down, and no majority contradicts it. */
static bool looks_down(const struct outage *outage) {
    enum opinion_value verdict = outage->is_alone ? OPINION_UNKNOWN : votes_verdict(&outage->votes);
    return verdict == OPINION_DOWN || (verdict == OPINION_UNKNOWN && outage->down_nodes != 0);
}

bool outage_looks_down(const struct facts *facts, uint32_t service, uint32_t region) {
    struct outage outage;
    gather(facts, service, region, &outage);
    return looks_down(&outage);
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

/* By what is committed, so that all nodes page alike. */
static enum outage_stage stage_of(const struct outage *outage, const struct suspect *suspect) {
    if (!suspect->open || outage->is_alone) {
        return looks_down(outage) ? OUTAGE_UNDECIDED : OUTAGE_NONE;
    }
    if (suspect->note == NOTE_BLOCKED) {
        return OUTAGE_BLOCKED;
    }
    if (!is_voted_down(outage) && looks_down(outage)) {
        return OUTAGE_UNDECIDED; /* the window is open, and has lost votes */
    }
    return suspect->note == NOTE_ASKED && !suspect->approved ? OUTAGE_ASKS : OUTAGE_CONFIRMING;
}

/* The last entry at which the region was alive for a node that sees it down now. A window may be
 * younger: a lapsed move or a new spec closes it, and the next one opens. */
static uint64_t began_at(const struct state *state, const struct service *s) {
    uint64_t index = UINT64_MAX;
    for (uint32_t n = 0; n < state->node_count; n++) {
        const struct opinion *opinion = &s->opinions[s->active][n];
        if (opinion->value == OPINION_DOWN &&
            (index == UINT64_MAX || opinion->last_alive_index > index)) {
            index = opinion->last_alive_index;
        }
    }
    return s->suspect.open && s->suspect.index < index ? s->suspect.index : index;
}

/* An open move takes the service out of its active region, so that region's outage needs no second
 * answer. After the switch, or in a switchover that sticks, the outage is news. */
static bool is_leaving(const struct facts *facts, uint32_t service) {
    const struct service *s = &facts->state->services[service];
    const struct execution *execution = &s->execution;
    const struct run *run = state_find_before_switch(facts->state, service);
    return execution_is_moving(execution) && execution_kind_moves(execution->kind) &&
           s->active != execution->to && (run == NULL || !run_waits_for_person(run)) &&
           (execution->kind == EXECUTION_FAILOVER || facts->waiting[service].for_ms < STEP_LATE_MS);
}

bool outage_judge(const struct facts *facts, uint32_t service, struct outage *ret) {
    const struct service *s = &facts->state->services[service];
    *ret = (struct outage){.service = service, .region = NONE_INDEX};
    if (!service_is_managed(s) || s->active >= facts->state->spec.region_count) {
        return false;
    }
    /* Without a quorum an open move stands still. */
    if (is_leaving(facts, service) && !is_alone(facts)) {
        return false;
    }
    gather(facts, service, s->active, ret);
    uint32_t users = move_users_region(s);
    bool records_wait = users != s->active && (execution_is_moving(&s->execution) || s->half_moved);
    if (is_alone(facts) && records_wait && !looks_down(ret)) {
        gather(facts, service, users, ret); /* without a quorum, the records stay as they are */
    }
    ret->of_errors = !ret->is_alone && errors_are_the_reason(facts->state, service);
    ret->stage = stage_of(ret, &s->suspect);
    if (ret->stage == OUTAGE_NONE) {
        return false;
    }
    ret->since_index = began_at(facts->state, s);
    const struct report_opinion *worst = document_worst_opinion(facts, service, ret->region);
    if (s->suspect.open) {
        ret->since_wall_ms = s->suspect.since_wall_ms;
    } else if (worst != NULL && worst->failing_ms > 0 && worst->failing_ms < facts->wall_ms) {
        ret->since_wall_ms = facts->wall_ms - worst->failing_ms;
    }
    return true;
}

bool outage_is_declined(const struct facts *facts, const struct outage *outage) {
    const struct service *s = &facts->state->services[outage->service];
    return (s->suspect.open && s->suspect.rejected) ||
           state_has_persons_veto_after(facts->state, s->name, outage->since_index);
}

/* --- in words --- */

void outage_say_down(const struct facts *facts, const struct outage *outage,
                     char text[CONCERN_TEXT_SIZE]) {
    if (outage->of_errors) {
        document_say_errors(facts, outage->service, outage->region, text);
        return;
    }
    concern_say(text, "%s %s down", document_region_name(facts->state, outage->region),
                is_voted_down(outage) ? "is"
                : looks_down(outage)  ? "looks"
                                      : "was");
}

void outage_say_evidence(const struct facts *facts, const struct outage *outage,
                         char text[CONCERN_TEXT_SIZE]) {
    const struct report_opinion *worst =
        document_worst_opinion(facts, outage->service, outage->region);
    if (worst != NULL && worst->failing_ms > 0 && !outage->of_errors) {
        concern_say(text, " (check %s: %s)", worst->worst_check, worst->worst_code);
    }
}

/* A list of reasons, as it grows. */
struct why {
    const struct facts *facts;
    const struct outage *outage;
    const struct service *service;
    struct move_preview move; /* what policy would do */
    char *text;
    uint32_t count;
};

/* Begins the next reason. */
static char *next(struct why *why) {
    concern_say(why->text, "%s", why->count++ == 0 ? "" : "; ");
    return why->text;
}

/* ", n1 and n3 see it up" */
static void say_nodes(const struct why *why, uint32_t nodes, const char *one, const char *many) {
    uint32_t left = (uint32_t)__builtin_popcount(nodes);
    const char *verb = left == 1 ? one : many;
    const char *before = ", ";
    for (uint32_t n = 0; n < why->facts->state->node_count; n++) {
        if ((nodes >> n & 1) != 0) {
            left--;
            concern_say(why->text, "%s%s%s", before, why->facts->state->nodes[n].name,
                        left == 0 ? verb : "");
            before = left == 1 ? " and " : ", ";
        }
    }
}

static void say_votes(struct why *why) {
    const struct outage *outage = why->outage;
    uint32_t everybody = (UINT32_C(1) << why->facts->state->node_count) - 1;
    if (outage->votes.regions < 3) {
        concern_say(next(why), "automatic moves need nodes in three regions");
        return;
    }
    concern_say(next(why), "a move needs the votes of %" PRIu32 " other regions and has %" PRIu32,
                outage->votes.need, outage->votes.down);
    say_nodes(why, outage->up_nodes, " sees it up", " see it up");
    say_nodes(why, everybody & ~outage->up_nodes & ~outage->down_nodes, " doesn't vote",
              " don't vote");
}

static void say_override(struct why *why, enum override_kind kind, const char *region) {
    const struct override *held =
        state_override(why->facts->state, kind, why->service->name, region);
    char age[DURATION_TEXT_SIZE];
    if (held == NULL) {
        return;
    }
    uint64_t age_ms = why->facts->wall_ms > held->wall_ms ? why->facts->wall_ms - held->wall_ms : 0;
    (void)document_duration(age_ms / 1000 * 1000, age);
    if (kind == OVERRIDE_MAINTENANCE) {
        concern_say(next(why), "%.64s put %s into maintenance %s ago", held->actor, region, age);
    } else {
        concern_say(next(why), "%.64s %s moves %s ago", held->actor,
                    kind == OVERRIDE_VETO ? "vetoed" : "paused", age);
    }
}

static void say_until(struct why *why, enum gate gate, uint64_t end_ms) {
    char at[CLOCK_TEXT_SIZE];
    concern_say(next(why), "%s holds the move", gate_word(gate));
    if (end_ms > why->facts->wall_ms && end_ms < TIME_MAX_MS) {
        concern_say(why->text, " until %s", document_clock_or_date(why->facts, end_ms, at));
    }
}

/* Of each region that the service may move to, why policy won't choose it. */
static void say_no_target(struct why *why) {
    const struct state *state = why->facts->state;
    uint32_t service = why->outage->service;
    struct policy_input own;
    enum gate why_not[REGION_MAX];
    (void)policy_choose_target(state, document_policy(why->facts, &own), service, why_not);
    uint32_t count = why->count;
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        const char *name = state->spec.regions[r].name;
        struct outage target;
        gather(why->facts, service, r, &target);
        if (why_not[r] == GATE_TARGET_HEALTHY && looks_down(&target)) {
            outage_say_down(why->facts, &target, next(why));
            concern_say(why->text, ", too");
            outage_say_evidence(why->facts, &target, why->text);
        } else if (why_not[r] == GATE_TARGET_HEALTHY && votes_say_alive(state, service, r)) {
            concern_say(next(why), "%s isn't clearly better", name);
        } else if (why_not[r] == GATE_TARGET_HEALTHY) {
            concern_say(next(why), "too few regions see %s up", name);
        } else if (why_not[r] == GATE_TARGET_MAINTENANCE) {
            say_override(why, OVERRIDE_MAINTENANCE, name);
        } else if (why_not[r] != GATE_COUNT) {
            concern_say(next(why), "gate %s fails for %s", gate_word(why_not[r]), name);
        }
    }
    if (why->count == count) {
        concern_say(next(why), "the spec names no other region");
    }
}

static void say_gate(struct why *why, enum gate gate) {
    const struct state *state = why->facts->state;
    uint32_t service = why->outage->service;
    char value[GATE_TEXT_SIZE];
    char limit[GATE_TEXT_SIZE];
    switch (gate) {
    case GATE_AUTOMATION:
        concern_say(next(why), "automation is halted");
        break;
    case GATE_PAUSED:
        say_override(why, OVERRIDE_PAUSE, NULL);
        break;
    case GATE_VETOED:
        say_override(why, OVERRIDE_VETO, NULL);
        if (why->service->suspect.open && why->service->suspect.rejected) {
            concern_say(next(why), "a person rejected the move");
        }
        break;
    case GATE_IN_PROGRESS:
        if (execution_is_moving(&why->service->execution)) {
            concern_say(next(why), "its %s is still open",
                        execution_kind_text(why->service->execution.kind));
        } else {
            concern_say(next(why), "its last move ended between two regions");
        }
        break;
    case GATE_COOLDOWN:
        say_until(why, gate, policy_cooldown_end_ms(state, service));
        break;
    case GATE_FLAPPING:
        say_until(why, gate, policy_flapping_end_ms(state, service));
        break;
    case GATE_CLOCK:
        concern_say(next(why), "the nodes' clocks differ");
        break;
    case GATE_TARGET_HEALTHY: /* policy chooses no target that is down */
        concern_say(next(why), "%s was down a moment ago, and must stay up for %s first",
                    document_region_name(state, why->move.to),
                    document_duration(state->spec.services[service].policy.confirm_ms, value));
        break;
    default:
        document_gate_value(gate, &why->move.gates[gate], value);
        document_gate_limit(gate, &why->move.gates[gate], limit);
        concern_say(next(why), "gate %s fails (%s, limit %s)", gate_word(gate), value, limit);
        break;
    }
}

bool outage_say_why(const struct facts *facts, const struct outage *outage,
                    char text[CONCERN_TEXT_SIZE]) {
    /* The votes, the window and the mode have words of their own. */
    const uint32_t told = GATE_BIT(GATE_VERDICT) | GATE_BIT(GATE_CONFIRMED) |
                          GATE_BIT(GATE_OBSERVERS) | GATE_BIT(GATE_MODE);
    const struct state *state = facts->state;
    struct why why = {
        .facts = facts, .outage = outage, .service = &state->services[outage->service]};
    why.text = text;
    if (outage->is_alone) {
        concern_say(text, "%s has no quorum, and sees only its own probes", facts->node);
        return true;
    }
    if (state->spec.services[outage->service].mode == MODE_OBSERVE) {
        concern_say(next(&why), "mode observe only records moves");
    }
    if (!why.service->suspect.open) {
        say_override(&why, OVERRIDE_MAINTENANCE, document_region_name(state, outage->region));
    }
    if (!is_voted_down(outage)) {
        say_votes(&why);
    }
    preview_automatic(facts, outage->service, &why.move);
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        bool is_of_target = gate == GATE_TARGET_HEALTHY || gate_is_of_set((enum gate)gate);
        if ((why.move.failing & ~told & GATE_BIT(gate)) != 0 &&
            (why.move.to != NONE_INDEX || !is_of_target)) {
            say_gate(&why, (enum gate)gate);
        }
    }
    if (why.move.to == NONE_INDEX) {
        say_no_target(&why);
    }
    return why.count > 0;
}

/* --- what to type --- */

bool outage_find_failover(const struct facts *facts, uint32_t service, uint32_t to,
                          char command[CONCERN_TEXT_SIZE]) {
    /* People's earlier decisions. Every other gate guards users or data. */
    const uint32_t harmless = GATE_BIT(GATE_VETOED) | GATE_BIT(GATE_PAUSED);
    struct move_preview move;
    char skips[GATE_TEXT_SIZE];
    if (preview_move(facts, service, EXECUTION_FAILOVER, to, 0, &move) != CORE_OK ||
        (move.failing & ~harmless) != 0) {
        return false;
    }
    return text_copy(command, CONCERN_TEXT_SIZE,
                     ADVICE(failover, facts->state->services[service].name,
                            document_region_name(facts->state, to), "",
                            document_gate_list(move.failing, skips, sizeof skips)));
}

bool outage_find_way_out(const struct facts *facts, const struct outage *outage,
                         char command[CONCERN_TEXT_SIZE]) {
    uint32_t to = preview_choose_target(facts, outage->service);
    bool is_disputed = outage->votes.up + outage->votes.degraded > 0 && !is_voted_down(outage);
    return !outage->is_alone && !is_disputed && to != NONE_INDEX &&
           outage_find_failover(facts, outage->service, to, command);
}

/* --- the next outage --- */

/* The nodes that have an opinion of the active region, or will have one in a moment; as bits. */
static uint32_t observing_nodes(const struct facts *facts, uint32_t service) {
    const struct service *s = &facts->state->services[service];
    uint32_t nodes = 0;
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        bool observes = s->opinions[s->active][n].value != OPINION_UNKNOWN ||
                        document_node_is_probing(facts, n, service, s->active);
        nodes |= (uint32_t)observes << n;
    }
    return nodes;
}

int outage_spare_observers(const struct facts *facts, uint32_t service) {
    const struct state *state = facts->state;
    uint32_t active = state->services[service].active;
    struct votes votes;
    if (active >= state->spec.region_count) {
        return -1;
    }
    votes_count(state, service, active, &votes);
    struct vote_tally observers = votes_tally(state, active, observing_nodes(facts, service));
    int spare = (int)observers.others - (int)votes.need;
    return votes.regions < 3 || spare < 0 ? -1 : spare;
}

int outage_least_spare_observers(const struct facts *facts, bool automatic_only) {
    const struct state *state = facts->state;
    int least = INT_MAX;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (service_is_managed(&state->services[s]) &&
            (!automatic_only || state->spec.services[s].mode != MODE_OBSERVE)) {
            int spare = outage_spare_observers(facts, s);
            least = spare < least ? spare : least;
        }
    }
    return least;
}
