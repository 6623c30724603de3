/* Decides whether a service has an outage, and puts it into words (see explain/outage.h). It
 * combines the committed votes with this node's own probes, so that a node without a quorum can
 * still tell of an outage. */
#include "explain/outage.h"

#include <assert.h>
#include <inttypes.h>
#include <limits.h>

#include "base/advice.h"
#include "base/number.h"
#include "base/text.h"
#include "core/pending.h"
#include "core/early_raise.h"
#include "core/errors.h"
#include "core/move.h"
#include "core/rule_rows.h"
#include "core/run_nodes.h"
#include "core/standing.h"
#include "explain/checks.h"
#include "explain/concern.h"
#include "explain/ending.h"
#include "explain/databases.h"
#include "explain/group.h"
#include "explain/preview.h"
#include "explain/set_choices.h"
#include "explain/waiting_steps.h"
#include "explain/words.h"
#include "explain/dns.h"

/* A working leader ends a veto within this time after the veto has run out by this node's clock. */
#define VETO_END_MS (CLOCK_SPREAD_MAX_MS + 2000)

/* If this node's opinion is still uncommitted after this long, the node treats the committed votes
 * as out of date. A working leader commits an opinion within a second or two. */
#define UNHEARD_MS 15000
/* If two moves within this time haven't helped, no third one is advised. */
#define RESTLESS_MS 3600000

/* --- which nodes see the region down --- */

/* Returns whether this node has no contact with a quorum. A short gap in the contact, as during an
 * election, is ignored. Otherwise alarms would end and begin again with each new leader. */
static bool node_is_alone(const struct facts *facts) {
    return !facts->was_caught_up || facts_age_ms(facts) > QUORUM_RECENT_MS;
}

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

/* Fills in the votes on the region, and which nodes see it down or up. This node's own opinion is
 * taken from its latest probes, which are newer than its committed opinion. If this node has no
 * quorum, the other nodes' committed opinions are out of date, and count as unknown. */
static void gather_opinions(const struct facts *facts, uint32_t service, uint32_t region,
                            struct outage *ret) {
    *ret = (struct outage){.service = service, .region = region, .is_alone = node_is_alone(facts)};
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

static bool is_voted_down(const struct outage *outage) {
    return outage->of_errors ||
           (!outage->is_alone && votes_verdict(&outage->votes) == OPINION_DOWN);
}

/* Returns whether the region looks down. That is so if the verdict is "down". It is also so if
 * there is no verdict, and at least one node sees the region down. */
static bool looks_down(const struct outage *outage) {
    enum opinion_value verdict = outage->is_alone ? OPINION_UNKNOWN : votes_verdict(&outage->votes);
    return verdict == OPINION_DOWN || (verdict == OPINION_UNKNOWN && outage->down_nodes != 0);
}

bool outage_looks_down(const struct facts *facts, uint32_t service, uint32_t region) {
    assert(service < facts->state->spec.service_count);
    struct outage outage;
    gather_opinions(facts, service, region, &outage);
    return looks_down(&outage) && !early_raise_is_starting(facts->state, service, region);
}

void outage_count_votes(const struct facts *facts, uint32_t service, uint32_t region,
                        struct votes *ret) {
    votes_count_without(facts->state, service, region, node_is_alone(facts) ? UINT32_MAX : 0, ret);
}

enum opinion_value outage_opinion_of(const struct facts *facts, uint32_t service, uint32_t region,
                                     uint32_t node) {
    if (!node_is_alone(facts)) {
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
        return looks_down(outage) ? OUTAGE_UNDECIDED : OUTAGE_NONE;
    }
    if (suspect->note == NOTE_BLOCKED) {
        return OUTAGE_BLOCKED;
    }
    if (!is_voted_down(outage) && looks_down(outage)) {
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
    if (move_is_leaving_region(facts, service) && !node_is_alone(facts)) {
        return false;
    }
    gather_opinions(facts, service, s->active, ret);
    uint32_t users = move_users_region(s);
    bool records_wait = users != s->active && (execution_is_moving(&s->execution) || s->half_moved);
    if (node_is_alone(facts) && records_wait && !looks_down(ret)) {
        /* A move has changed the active region, but the DNS records still send the users to the old
         * region. Without a quorum, nobody can change the records. The new active region doesn't
         * look down, so check whether the old region, where the users are, has an outage. */
        gather_opinions(facts, service, users, ret);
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
                is_voted_down(outage) ? "is"
                : looks_down(outage)  ? "looks"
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

/* Collects the reasons why a service doesn't move. They are written one after another to the member
 * `text`, separated by semicolons. */
struct reasons {
    const struct facts *facts;
    const struct outage *outage;
    const struct service *service;
    struct move_preview move; /* the failover that the policy would make */
    char *text;
    uint32_t count;
};

/* Starts another reason in the list, by appending "; " unless it is the first. Returns the buffer
 * to which the caller must append the reason. */
static char *next_reason(struct reasons *reasons) {
    concern_say(reasons->text, "%s", reasons->count++ == 0 ? "" : "; ");
    return reasons->text;
}

/* Appends the nodes' names and a verb, as in ", n1 and n3 see it up". `nodes` is a bit mask. */
static void say_nodes(const struct reasons *reasons, uint32_t nodes, const char *singular_verb,
                      const char *plural_verb) {
    uint32_t left = (uint32_t)__builtin_popcount(nodes);
    const char *verb = left == 1 ? singular_verb : plural_verb;
    const char *before = ", ";
    for (uint32_t n = 0; n < reasons->facts->state->node_count; n++) {
        if ((nodes >> n & 1) != 0) {
            left--;
            concern_say(reasons->text, "%s%s%s", before, reasons->facts->state->nodes[n].name,
                        left == 0 ? verb : "");
            before = left == 1 ? " and " : ", ";
        }
    }
}

static void say_missing_votes(struct reasons *reasons) {
    const struct outage *outage = reasons->outage;
    uint32_t everybody = (UINT32_C(1) << reasons->facts->state->node_count) - 1;
    if (outage->votes.regions < VERDICT_REGIONS_MIN) {
        concern_say(next_reason(reasons), "automatic moves need nodes in three regions");
        return;
    }
    concern_say(next_reason(reasons),
                "a move needs the votes of %" PRIu32 " other regions and has %" PRIu32,
                outage->votes.need, outage->votes.down);
    say_nodes(reasons, outage->up_nodes, " sees it up", " see it up");
    say_nodes(reasons, everybody & ~outage->up_nodes & ~outage->down_nodes, " doesn't vote",
              " don't vote");
}

static void say_override(struct reasons *reasons, enum override_kind kind, const char *region) {
    const struct override *held =
        state_override(reasons->facts->state, kind, reasons->service->name, region);
    if (held == NULL) {
        return;
    }
    const char *age = WHOLE_DURATION_OF(elapsed_ms(held->wall_ms, reasons->facts->wall_ms));
    if (kind == OVERRIDE_MAINTENANCE) {
        concern_say(next_reason(reasons), "%.64s put %s into maintenance %s ago", held->actor,
                    region, age);
    } else {
        concern_say(next_reason(reasons), "%.64s %s moves %s ago", held->actor,
                    kind == OVERRIDE_VETO ? "vetoed" : "paused", age);
    }
}

static void say_gate_closed_until(struct reasons *reasons, enum gate gate, uint64_t end_ms) {
    concern_say(next_reason(reasons), "gate %s blocks the move", gate_word(gate));
    if (end_ms > reasons->facts->wall_ms && end_ms < TIME_MAX_MS) {
        concern_say(reasons->text, " until %s", CLOCK_OR_DATE_OF(reasons->facts, end_ms));
    }
}

/* Appends, for each standby, why the policy won't choose it. */
static void say_no_destination(struct reasons *reasons) {
    const struct state *state = reasons->facts->state;
    uint32_t service = reasons->outage->service;
    enum gate why_not[REGION_MAX];
    (void)preview_judge_regions(reasons->facts, service, why_not);
    uint32_t count = reasons->count;
    const struct ruling *ruling = &reasons->service->ruling;
    bool has_stopped_trying = false;
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        const char *name = state->spec.regions[r].name;
        struct outage standby;
        gather_opinions(reasons->facts, service, r, &standby);
        uint32_t lack = ruling->regions[r].lack;
        if (reason_needs_own_text(lack) || lack == REASON_NOT_STARTED) {
            concern_say(next_reason(reasons), "%s %s", name, reason_text(lack));
            has_stopped_trying =
                has_stopped_trying || rule_row_needs_dns_after_tries(ruling->regions[r].lack_row);
        } else if (why_not[r] == GATE_TARGET_HEALTHY && looks_down(&standby)) {
            outage_say_down(reasons->facts, &standby, next_reason(reasons));
            concern_say(reasons->text, ", too");
            outage_say_evidence(reasons->facts, &standby, reasons->text);
        } else if (why_not[r] == GATE_TARGET_HEALTHY && votes_say_alive(state, service, r)) {
            concern_say(next_reason(reasons), "%s isn't clearly better", name);
        } else if (why_not[r] == GATE_TARGET_HEALTHY) {
            concern_say(next_reason(reasons), "too few regions see %s up", name);
        } else if (why_not[r] == GATE_TARGET_MAINTENANCE) {
            say_override(reasons, OVERRIDE_MAINTENANCE, name);
        } else if (why_not[r] != GATE_COUNT) {
            concern_say(next_reason(reasons), "gate %s fails for %s", gate_word(why_not[r]), name);
            char cause[CONCERN_TEXT_SIZE] = "";
            if (databases_say_obstacle(reasons->facts, service, r, GATE_BIT(why_not[r]), cause)) {
                concern_say(reasons->text, ", and %s", cause);
            }
        }
    }
    if (reasons->count == count) {
        concern_say(next_reason(reasons), "the spec names no other region");
    } else if (has_stopped_trying) {
        concern_say(next_reason(reasons), "after several tries, Noctua waits up to an hour for "
                                          "DNS; a manual move doesn't wait, but read its warnings");
    }
}

static void say_failing_gate(struct reasons *reasons, enum gate gate) {
    const struct state *state = reasons->facts->state;
    uint32_t service = reasons->outage->service;
    char value[GATE_TEXT_SIZE];
    char limit[GATE_TEXT_SIZE];
    switch (gate) {
    case GATE_AUTOMATION:
        concern_say(next_reason(reasons), "automation is halted");
        break;
    case GATE_PAUSED:
        say_override(reasons, OVERRIDE_PAUSE, NULL);
        break;
    case GATE_VETOED:
        say_override(reasons, OVERRIDE_VETO, NULL);
        if (reasons->service->suspect.open && reasons->service->suspect.rejected) {
            concern_say(next_reason(reasons), "a person rejected the move");
        }
        break;
    case GATE_IN_PROGRESS:
        if (execution_is_moving(&reasons->service->execution)) {
            concern_say(next_reason(reasons), "its %s is still open",
                        execution_kind_text(reasons->service->execution.kind));
        } else {
            concern_say(next_reason(reasons), "its last move ended between two regions");
        }
        break;
    case GATE_COOLDOWN:
        say_gate_closed_until(reasons, gate, policy_cooldown_end_ms(state, service));
        break;
    case GATE_FLAPPING:
        say_gate_closed_until(reasons, gate, policy_flapping_end_ms(state, service));
        if (gate_cause(gate, &reasons->move.gates[gate]) == CAUSE_FRUITLESS) {
            concern_say(reasons->text, ", because two cut-overs were given up");
        }
        break;
    case GATE_CLOCK:
        concern_say(next_reason(reasons), "the nodes' clocks differ");
        break;
    /* The policy never chooses a destination that is down. So if this gate fails, the destination
     * has only just come back up. */
    case GATE_TARGET_HEALTHY:
        concern_say(next_reason(reasons), "%s was down a moment ago, and must stay up for %s first",
                    region_name(state, reasons->move.to),
                    DURATION_OF(state->spec.services[service].policy.confirm_ms));
        break;
    default:
        document_gate_value(gate, &reasons->move.gates[gate], value);
        document_gate_limit(gate, &reasons->move.gates[gate], limit);
        concern_say(next_reason(reasons), "gate %s fails (%s, limit %s)", gate_word(gate), value,
                    limit);
        break;
    }
}

bool outage_say_why(const struct facts *facts, const struct outage *outage,
                    char text[CONCERN_TEXT_SIZE]) {
    /* The loop below leaves these gates out of the list of reasons, because the votes, the confirm
     * window and the mode are described in sentences of their own. */
    const uint32_t worded_elsewhere = GATE_BIT(GATE_VERDICT) | GATE_BIT(GATE_CONFIRMED) |
                                      GATE_BIT(GATE_OBSERVERS) | GATE_BIT(GATE_MODE);
    const struct state *state = facts->state;
    struct reasons reasons = {
        .facts = facts, .outage = outage, .service = &state->services[outage->service]};
    reasons.text = text;
    if (outage->is_alone) {
        concern_say(text, "%s has no quorum, and sees only its own probes", facts->node);
        return true;
    }
    if (facts_is_cut_off(facts)) {
        concern_say(text, "%s has no quorum", facts->node);
        return true;
    }
    if (state->spec.services[outage->service].mode == MODE_OBSERVE) {
        concern_say(next_reason(&reasons), "mode observe only records moves");
    }
    if (!reasons.service->suspect.open) {
        say_override(&reasons, OVERRIDE_MAINTENANCE, region_name(state, outage->region));
    }
    if (!is_voted_down(outage)) {
        say_missing_votes(&reasons);
    }
    preview_automatic(facts, outage->service, &reasons.move);
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        bool is_of_destination =
            gate == GATE_TARGET_HEALTHY || gate_is_of_database((enum gate)gate);
        if ((reasons.move.failing & ~worded_elsewhere & GATE_BIT(gate)) != 0 &&
            (reasons.move.to != NONE_INDEX || !is_of_destination)) {
            say_failing_gate(&reasons, (enum gate)gate);
        }
    }
    if (reasons.move.to == NONE_INDEX) {
        say_no_destination(&reasons);
    }
    return reasons.count > 0;
}

/* --- the command to advise --- */

bool outage_standby_is_silent(const struct facts *facts, uint32_t service, uint32_t region) {
    return region_is_silent(facts->state, region) &&
           !votes_say_alive(facts->state, service, region);
}

/* Returns whether a person's move would pass, and lists the gates that it would have to skip. The
 * suggested command may skip the gates `vetoed` and `paused`, which stand for people's earlier
 * decisions. Every other gate protects users or data, and may be skipped only if it is in `risks`.
 */
static bool would_pass(const struct facts *facts, uint32_t service, enum execution_kind kind,
                       uint32_t to, uint32_t risks, char skips[GATE_TEXT_SIZE]) {
    const uint32_t skippable = GATE_BIT(GATE_VETOED) | GATE_BIT(GATE_PAUSED) | risks;
    struct move_preview move;
    if (outage_standby_is_silent(facts, service, to) ||
        preview_move(facts, service, kind, to, 0, &move) != CORE_OK ||
        (move.failing & ~skippable) != 0) {
        return false;
    }
    (void)document_gate_list(move.failing, skips, GATE_TEXT_SIZE);
    return true;
}

static bool find_failover(const struct facts *facts, uint32_t service, uint32_t to, uint32_t risks,
                          char command[CONCERN_TEXT_SIZE]) {
    char skips[GATE_TEXT_SIZE];
    return would_pass(facts, service, EXECUTION_FAILOVER, to, risks, skips) &&
           text_copy(command, CONCERN_TEXT_SIZE,
                     ADVICE(failover, facts->state->services[service].name,
                            region_name(facts->state, to), "", skips));
}

bool outage_find_failover(const struct facts *facts, uint32_t service, uint32_t to,
                          char command[CONCERN_TEXT_SIZE]) {
    return find_failover(facts, service, to, 0, command);
}

bool outage_find_lossy_failover(const struct facts *facts, uint32_t service, uint32_t to,
                                char command[CONCERN_TEXT_SIZE]) {
    return find_failover(facts, service, to, GATE_BIT(GATE_REPLICATION_LAG), command);
}

bool outage_find_switchover(const struct facts *facts, uint32_t service, uint32_t to,
                            char command[CONCERN_TEXT_SIZE]) {
    const char *name = facts->state->services[service].name;
    const char *region = region_name(facts->state, to);
    char skips[GATE_TEXT_SIZE];
    return would_pass(facts, service, EXECUTION_SWITCHOVER, to, 0, skips) &&
           dns_can_follow(facts, service, to) &&
           text_copy(command, CONCERN_TEXT_SIZE,
                     skips[0] == '\0' ? ADVICE(switchover, name, region)
                                      : ADVICE(switchover_skipping, name, region, skips));
}

bool outage_say_doubt(const struct facts *facts, uint32_t service, char text[CONCERN_TEXT_SIZE]) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    if (outage_url_works(&s->outage) && !s->outage.of_errors && !node_is_alone(facts)) {
        concern_say(text, "a health check may be wrong, so find out whether users are served");
        return true;
    }
    /* Neither a runbook nor a bad release silences a region's nodes. */
    if (region_is_silent(state, s->active) || node_is_alone(facts)) {
        return false;
    }
    const struct run *run =
        run_find_open(state, s->name, state->spec.services[service].before_switch);
    if (run != NULL && !run_is_before_switch(run) && !run_waits_for_person(run) &&
        run_silent_node(state, run) == NULL) {
        concern_say(text, "runbook %s is running, and may be the cause. Let it end first",
                    run->runbook);
        return true;
    }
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
            concern_say(
                text,
                "the last switchover, to %s, has failed. Mend the cause before you order it again",
                move->to);
            return true;
        }
        count += (move->kind == EXECUTION_FAILOVER || is_escape) && move->result == RESULT_DONE &&
                 ending_of_epoch(state, s->name, move->epoch - 1).kind != ENDING_UNDONE;
    }
    if (count > 1) {
        concern_say(text,
                    "it has moved %" PRIu32 " times within an hour, so the failure may follow the "
                    "users. Look at the last release before you move it again",
                    count);
    }
    return count > 1;
}

bool outage_find_way_out(const struct facts *facts, const struct outage *outage,
                         char command[CONCERN_TEXT_SIZE]) {
    uint32_t to = preview_choose_destination(facts, outage->service);
    /* In a region with errors, single nodes see it down by chance, so its own node counts too. */
    bool is_seen_up =
        outage->votes.up + outage->votes.degraded > 0 ||
        (outage->up_nodes != 0 && errors_are_seen(facts->state, outage->service, outage->region));
    bool is_disputed = is_seen_up && !is_voted_down(outage);
    char doubt[CONCERN_TEXT_SIZE] = "";
    if (outage->is_alone || is_disputed || to == NONE_INDEX ||
        outage_say_doubt(facts, outage->service, doubt)) {
        return false;
    }
    return outage->of_errors ? outage_find_switchover(facts, outage->service, to, command)
                             : outage_find_failover(facts, outage->service, to, command);
}

/* --- whether the next outage could be detected --- */

/* Returns the nodes, as bits, that have an opinion of the active region or are about to have
 * one. */
static uint32_t observing_nodes(const struct facts *facts, uint32_t service) {
    const struct service *s = &facts->state->services[service];
    uint32_t nodes = 0;
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        bool observes = s->opinions[s->active][n].value != OPINION_UNKNOWN ||
                        facts_node_is_probing(facts, n, service, s->active);
        nodes |= (uint32_t)observes << n;
    }
    return nodes;
}

/* Returns how many regions could stop voting before too few are left to find the service's active
 * region down. For example, the result is 1 if three regions vote and two votes are needed. Returns
 * -1 if too few regions vote already. A node that is still making its first probes is treated as
 * able to vote. */
static int spare_observers(const struct facts *facts, uint32_t service, uint32_t silent_nodes) {
    assert(service < facts->state->spec.service_count);
    const struct state *state = facts->state;
    uint32_t active = state->services[service].active;
    struct votes votes;
    if (active >= state->spec.region_count) {
        return -1;
    }
    votes_count(state, service, active, &votes);
    struct vote_tally observers =
        votes_tally(state, active, observing_nodes(facts, service) & ~silent_nodes);
    int spare = (int)observers.others - (int)votes.need;
    return votes.regions < VERDICT_REGIONS_MIN || spare < 0 ? -1 : spare;
}

/* Returns spare_observers for a screen or for an alarm, or INT_MAX if the service is left out. */
static int shown_spare_observers(const struct facts *facts, uint32_t service, bool for_alarm) {
    const struct state *state = facts->state;
    if (!service_is_managed(&state->services[service]) ||
        (for_alarm && state->spec.services[service].mode == MODE_OBSERVE)) {
        return INT_MAX;
    }
    return spare_observers(facts, service, for_alarm ? 0 : facts_silent_nodes(facts));
}

int outage_least_spare_observers(const struct facts *facts, bool for_alarm) {
    int least = INT_MAX;
    for (uint32_t s = 0; s < facts->state->spec.service_count; s++) {
        int spare = shown_spare_observers(facts, s, for_alarm);
        least = spare < least ? spare : least;
    }
    return least;
}

const char *outage_scope_of_missing_votes(const struct facts *facts, bool for_alarm,
                                          char text[CONCERN_TEXT_SIZE]) {
    uint32_t lacking = 0;
    bool has_others = false;
    text[0] = '\0';
    for (uint32_t s = 0; s < facts->state->spec.service_count; s++) {
        int spare = shown_spare_observers(facts, s, for_alarm);
        has_others = has_others || (spare >= 0 && spare != INT_MAX);
        if (spare < 0 && lacking++ == 0) {
            concern_say(text, " of %s", facts->state->services[s].name);
        }
    }
    if (!has_others) {
        text[0] = '\0';
    } else if (lacking > 1) {
        concern_say(text, " and %" PRIu32 " more", lacking - 1);
    }
    return text;
}
