/* Adds the rows to the output of `noctuactl ready` that show the rehearsal, a simulated death of
 * the active region (explain/rehearsal.h). There is a row for the quorum, one for each gate, and
 * warnings about risks that no gate tests. A failing row names the nodes or replica set members
 * that would be missing. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include "explain/group.h"
#include "explain/preview.h"
#include "explain/reach.h"
#include "base/text.h"
#include "rows.h"
#include "config/control.h"
#include "explain/rehearsal.h"
#include "explain/words.h"

/* Returns a failing gate's value, followed by the time `end_ms` at which the gate will pass again:
 * "14s, until 03:37:20 UTC (in 30 minutes)". */
static json_t *value_with_end(const struct facts *facts, const char *value, uint64_t end_ms) {
    if (end_ms >= TIME_MAX_MS) {
        /* The time at which the gate will pass isn't known until the next TICK entry, so show only
         * the value. */
        return document_text(value);
    }
    return document_format("%s, until %s", value, CLOCK_OR_DATE_OF(facts, end_ms));
}

/* Appends why a node's opinion isn't "up". A check whose last probe has succeeded is no cause by
 * itself: the node is then cut off, or needs more probes. */
static void append_cause(const struct report *report, const struct report_opinion *opinion,
                         struct buffer *line) {
    if (opinion->value == OPINION_UNKNOWN &&
        report->control_reachable < control_need(report->control_total)) {
        buffer_append_text(line, " (it reaches too few of its `control` hosts)");
    } else if (text_equal(opinion->worst_code, "ok")) {
        buffer_append_format(line, " (check %s needs more probes)", opinion->worst_check);
    } else if (opinion->worst_check[0] != '\0') {
        buffer_append_format(line, " (check %s: %s)", opinion->worst_check, opinion->worst_code);
    }
}

/* Appends a phrase for each surviving node whose opinion of `region` would hinder the move. A node
 * without an opinion always hinders it: "; n3 can't tell whether us-west-2 is up". If
 * `must_be_alive` is true, as for the destination, so does a node that sees the region down: "; n3
 * sees us-west-2 down (check web: status)". */
static void append_dissent(const struct ready *ready, uint32_t region, bool must_be_alive,
                           struct buffer *line) {
    const struct state *state = ready->facts->state;
    for (uint32_t n = 0; n < state->node_count; n++) {
        enum opinion_value value = state->services[ready->service].opinions[region][n].value;
        if ((ready->rehearsal->heard >> n & 1) == 0 || opinion_value_is_alive(value) ||
            (value == OPINION_DOWN && !must_be_alive)) {
            continue;
        }
        buffer_append_format(
            line, value == OPINION_DOWN ? "; %s sees %s down" : "; %s can't tell whether %s is up",
            state->nodes[n].name, region_name(state, region));
        const struct report *report = facts_current_report(ready->facts, n);
        if (report != NULL) {
            append_cause(report, &report->opinions[ready->service][region], line);
        }
    }
}

/* Appends a phrase such as "; no survivor gets an answer from db-x1:27017" for certain voting
 * members of the replica set. These members are outside the active region, but would still be
 * unavailable after that region's death. */
static void append_silent_voters(const struct rehearsal *rehearsal, struct buffer *line) {
    const struct mongo_facts *set = &rehearsal->mongo.facts;
    for (uint32_t i = 0; i < set->member_count; i++) {
        const struct mongo_member *member = &set->members[i];
        if (member->votes && !member->answers && member->region != rehearsal->lost) {
            buffer_append_format(line,
                                 (rehearsal->cut_off_members >> i & 1) != 0
                                     ? "; the member to promote doesn't reach %s"
                                     : "; no survivor gets an answer from %s",
                                 member->host);
        }
    }
}

/* Appends "; n2 and n3 don't reach each other" for each pair of nodes outside the active region
 * whose link is down. */
static void append_cut_links(const struct ready *ready, struct buffer *line) {
    const struct state *state = ready->facts->state;
    uint32_t survivors = ready->rehearsal->survivors;
    for (uint32_t a = 0; a < state->node_count; a++) {
        for (uint32_t b = a + 1; b < state->node_count; b++) {
            if ((survivors >> a & survivors >> b & 1) != 0 &&
                reach_link_is_cut(ready->facts, a, b)) {
                buffer_append_format(line, "; %s and %s don't reach each other",
                                     state->nodes[a].name, state->nodes[b].name);
            }
        }
    }
}

/* Returns the text for a gate that passes now, but would fail if the active region died. The text
 * is `value`, followed by the nodes or replica set members that would then be missing. */
static json_t *value_without_region(const struct ready *ready, enum gate gate, const char *value) {
    const struct rehearsal *rehearsal = ready->rehearsal;
    struct buffer line = {0};
    buffer_append_format(&line, "%s without %s", value,
                         region_name(ready->facts->state, rehearsal->lost));
    if (gate == GATE_TARGET_HEALTHY) {
        append_dissent(ready, rehearsal->to, true, &line);
    } else if (gate == GATE_OBSERVERS) {
        append_dissent(ready, rehearsal->lost, false, &line);
    } else if (gate_is_of_database(gate)) {
        append_silent_voters(rehearsal, &line);
    }
    return document_take_line(&line);
}

/* Returns the text that `noctuactl ready` shows for a gate, assuming that the active region has
 * died. The parameter `value` is the gate's usual text. Returns NULL if that usual text should be
 * shown unchanged. */
static json_t *rehearsed_value(const struct ready *ready, enum gate gate, const char *value) {
    const struct rehearsal *rehearsal = ready->rehearsal;
    const struct gate_reading *reading = &rehearsal->gates[gate];
    char clocks[REASON_SIZE];
    if (reading->result != GATE_FAIL) {
        bool elects = gate == GATE_MONGO_ELECTION && rehearsal->mongo.primary == NONE_INDEX;
        return gate == GATE_OBSERVERS
                   ? document_format("%" PRIu64 " to spare", reading->value - reading->limit)
               : elects ? document_text("the survivors would elect a primary")
                        : NULL;
    }
    switch (gate) {
    case GATE_COOLDOWN:
        return value_with_end(ready->facts, value, rehearsal->cooldown_end_ms);
    case GATE_FLAPPING:
        return value_with_end(ready->facts, value, rehearsal->flapping_end_ms);
    case GATE_CLOCK:
        return document_clock_line(ready->facts, clocks, sizeof clocks) != CLOCKS_FINE
                   ? document_text(clocks)
                   : value_without_region(ready, gate, value);
    case GATE_OBSERVERS:
        return value_without_region(ready, gate, "too few");
    default:
        return gate_is_manual(gate) ? value_without_region(ready, gate, value) : NULL;
    }
}

/* Adds the row for one gate to the output of `noctuactl ready`. The row normally shows the gate as
 * it would be after the active region's death. But the gate may fail already, with that region
 * alive. The row then shows the present failure, because it also blocks a move that an operator
 * orders. The parameter `today` is the preview of such a move. */
static void add_gate(struct ready *ready, const struct move_preview *today, enum gate gate) {
    const struct rehearsal *rehearsal = ready->rehearsal;
    bool fails_today = (today->failing & GATE_BIT(gate)) != 0;
    const struct gate_reading *reading =
        fails_today ? &today->gates[gate] : &rehearsal->gates[gate];
    /* For some gates, a failure after the region's death is only a warning. Two of them are
     * `cooldown` and `flapping`, which pass again by themselves after a while. The others, in
     * rehearsal->by_layout, fail because of how the replica set's members are spread over the
     * regions. That layout is the operator's choice. */
    const uint32_t only_warn =
        GATE_BIT(GATE_COOLDOWN) | GATE_BIT(GATE_FLAPPING) | rehearsal->by_layout;
    char value[GATE_TEXT_SIZE];
    char limit[GATE_TEXT_SIZE];
    if (!gate_applies(gate, reading)) {
        return;
    }
    document_gate_value(gate, reading, value);
    document_gate_limit(gate, reading, limit);
    json_t *shown = fails_today ? NULL : rehearsed_value(ready, gate, value);
    bool passes = reading->result != GATE_FAIL;
    uint32_t failures = ready->failures;
    ready_add(ready, gate_word(gate), shown == NULL ? document_text(value) : shown,
              gate == GATE_OBSERVERS ? "0" : limit,
              !fails_today && (only_warn & GATE_BIT(gate)) != 0 ? ready_warn_unless(passes)
                                                                : ready_pass_if(passes));
    bool needs_probes =
        gate == GATE_OBSERVERS || gate == GATE_TARGET_HEALTHY || gate_is_of_database(gate);
    ready->unprobed += ready->failures > failures && needs_probes && ready->is_probing;
}

static void add_quorum(struct ready *ready) {
    const struct rehearsal *rehearsal = ready->rehearsal;
    char limit[32];
    (void)snprintf(limit, sizeof limit, "%" PRIu32 " nodes", rehearsal->quorum);
    struct buffer line = {0};
    buffer_append_format(&line, "%d without %s", __builtin_popcount(rehearsal->heard),
                         region_name(ready->facts->state, rehearsal->lost));
    append_cut_links(ready, &line);
    ready_add(ready, "quorum", document_take_line(&line), limit,
              ready_pass_if(rehearsal->leaders != 0));
}

/* Returns how many more services may become active in a region before it reaches its `max_active`,
 * or UINT32_MAX if it has no such limit. The gate `target_ready` enforces that limit. The argument
 * is that gate's result for a move to the region, and has the numbers that are needed here. */
static uint32_t room_in_region(const struct gate_reading *target_ready) {
    return target_ready->limit == UINT64_MAX ? UINT32_MAX
           : target_ready->result == GATE_FAIL
               ? 0
               : (uint32_t)(target_ready->limit + 1 - target_ready->value);
}

/* When the active region dies, all its services move at the same time, and a standby accepts at
 * most `max_active` services. So other services may fill the standbys before this one moves. Warns
 * if the standbys don't have room for all of them. */
static void add_room(struct ready *ready) {
    const struct state *state = ready->facts->state;
    const struct rehearsal *rehearsal = ready->rehearsal;
    uint64_t room = room_in_region(&rehearsal->gates[GATE_TARGET_READY]);
    uint32_t leaving = 1;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        leaving += s != ready->service && service_is_managed(&state->services[s]) &&
                   state->services[s].active == rehearsal->lost &&
                   state->spec.services[s].mode != MODE_OBSERVE &&
                   spec_may_serve(&state->spec, s, rehearsal->to);
    }
    if (room == 0) {
        /* The gate `target_ready` already has a failing row that says that the destination is
         * full. */
        return;
    }
    for (uint32_t r = 0; r < state->spec.region_count && room < leaving; r++) {
        struct rehearsal elsewhere;
        if (r != rehearsal->lost && r != rehearsal->to &&
            spec_may_serve(&state->spec, ready->service, r)) {
            rehearse(ready->facts, ready->service, r, &elsewhere);
            room += (elsewhere.failing & ~rehearsal->failing) == 0
                        ? room_in_region(&elsewhere.gates[GATE_TARGET_READY])
                        : 0;
        }
    }
    if (room < leaving) {
        ready_warn(ready, "room", "every service",
                   "%" PRIu32 " services would leave %s, and the targets have room "
                   "for %" PRIu64 " (`max_active`)",
                   leaving, region_name(state, rehearsal->lost), room);
    }
}

/* Warns if the failover depends on a member of the replica set whose region is unknown. The
 * simulated failover assumes that such a member survives, but it may really be in the active
 * region. Noctua learns a member's region from its MongoDB tags. Arbiters can't have tags, so there
 * is no warning about them. */
static void add_voters_without_region(struct ready *ready) {
    const struct state *state = ready->facts->state;
    const struct rehearsal *rehearsal = ready->rehearsal;
    const struct spec_mongo *mongo = &state->spec.services[ready->service].mongo;
    struct mongo_view view = rehearsal->mongo;
    struct mongo_verdict verdict;
    const char *host = NULL;
    for (uint32_t i = 0; i < view.facts.member_count; i++) {
        struct mongo_member *member = &view.facts.members[i];
        if (member->region == NONE_INDEX && member->votes && !member->arbiter && member->answers) {
            member->answers = false;
            host = member->host;
        }
    }
    mongo_judge(mongo, &view, rehearsal->to, &verdict);
    if (host != NULL &&
        (verdict.voters_alive < verdict.need || verdict.data_alive < verdict.data_need)) {
        ready_warn(ready, "mongo tags", "a region",
                   "the move needs %s, which may stand in %s: its tag `%s` names no "
                   "region of the spec",
                   host, region_name(state, rehearsal->lost), mongo->region_tag);
    }
}

static bool member_survives(const struct rehearsal *rehearsal, uint32_t index) {
    assert(index < rehearsal->mongo.facts.member_count);
    const struct mongo_member *member = &rehearsal->mongo.facts.members[index];
    return member->votes && (member->answers || (rehearsal->cut_off_members >> index & 1) != 0);
}

/* Warns of voting members of the replica set that would survive the active region, but can't reach
 * each other. Such a broken link goes unnoticed as long as the primary in the active region reaches
 * all members. */
static void add_member_links(struct ready *ready) {
    const struct rehearsal *rehearsal = ready->rehearsal;
    const struct mongo_facts *set = &rehearsal->mongo.facts;
    for (uint32_t a = 0; a < set->member_count; a++) {
        for (uint32_t b = 0; b < set->member_count; b++) {
            bool mutual = (set->members[b].unheard >> a & 1) != 0;
            if ((set->members[a].unheard >> b & 1) != 0 && member_survives(rehearsal, a) &&
                member_survives(rehearsal, b) && (!mutual || a < b)) {
                ready_warn(ready, "mongo links", "every voter",
                           mutual ? "%s and %s don't reach each other" : "%s doesn't reach %s",
                           set->members[a].host, set->members[b].host);
            }
        }
    }
}

/* Warns if the active region is in maintenance, because Noctua then ignores its failures. */
static void add_maintenance(struct ready *ready) {
    const struct state *state = ready->facts->state;
    const struct service *s = &state->services[ready->service];
    const char *region = region_name(state, s->active);
    const struct override *held = state_override(state, OVERRIDE_MAINTENANCE, s->name, region);
    if (held != NULL) {
        ready_warn(ready, "maintenance", "no", "%s, until %s", region,
                   held->until_ms == 0 ? "somebody ends it"
                                       : CLOCK_OR_DATE_OF(ready->facts, held->until_ms));
    }
}

void ready_add_rehearsal(struct ready *ready, const struct move_preview *today) {
    add_quorum(ready);
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        /* Skip the gate `mode`, because ready.c adds its row at the end of the output. */
        if (gate != GATE_MODE) {
            add_gate(ready, today, (enum gate)gate);
        }
    }
    add_room(ready);
    add_voters_without_region(ready);
    add_member_links(ready);
    add_maintenance(ready);
}
