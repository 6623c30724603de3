/* Puts into words why a service doesn't fail over by itself (see explain/outlook_words.h). */
#include "explain/outlook_words.h"

#include <inttypes.h>

#include "core/rule_rows.h"
#include "explain/databases.h"
#include "explain/preview.h"
#include "explain/words.h"

struct obstacle_words next_obstacle_words(const struct next *next) {
    static const struct obstacle_words words[] = {
#define X(name, code, in_table, on_web_page) {code, in_table, on_web_page},
        OBSTACLE_TABLE(X)
#undef X
    };
    if (next->obstacles == 0) {
        return (struct obstacle_words){};
    }
    enum obstacle first = (enum obstacle)__builtin_ctz(next->obstacles);
    if (first != OBSTACLE_GATE) {
        return words[first];
    }
    enum gate gate = (enum gate)__builtin_ctz(next->failing);
    return (struct obstacle_words){.code = gate_word(gate),
                                   .on_web_page = gate_obstacle_text(gate)};
}

/* --- all obstacles in an outage --- */

/* Collects the reasons why a service doesn't move. They are written one after another to the member
 * `text`, separated by semicolons. */
struct reasons {
    const struct facts *facts;
    const struct outage *outage;
    const struct service *service;
    struct move_preview move; /* the failover that the policy would make, for its gates' values */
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
        outage_of_region(reasons->facts, service, r, &standby);
        uint32_t lack = ruling->regions[r].lack;
        if (reason_needs_own_text(lack) || lack == REASON_NOT_STARTED) {
            concern_say(next_reason(reasons), "%s %s", name, reason_text(lack));
            has_stopped_trying =
                has_stopped_trying || rule_row_needs_dns_after_tries(ruling->regions[r].lack_row);
        } else if (why_not[r] == GATE_TARGET_HEALTHY && outage_is_apparent(&standby)) {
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

void outlook_say_obstacles(const struct facts *facts, const struct outlook *outlook,
                           char text[CONCERN_TEXT_SIZE]) {
    const struct outage *outage = &outlook->outage;
    const struct next *next = &outlook->next;
    struct reasons reasons = {
        .facts = facts, .outage = outage, .service = &facts->state->services[outage->service]};
    reasons.text = text;
    if (next_has_obstacle(next, OBSTACLE_NO_QUORUM)) {
        concern_say(text, "%s has no quorum%s", facts->node,
                    outage->is_alone ? ", and sees only its own probes" : "");
        return;
    }
    if (next_has_obstacle(next, OBSTACLE_OBSERVE)) {
        concern_say(next_reason(&reasons), "mode observe only records moves");
    }
    if (next_has_obstacle(next, OBSTACLE_MAINTENANCE)) {
        say_override(&reasons, OVERRIDE_MAINTENANCE, region_name(facts->state, outage->region));
    }
    if (next_has_obstacle(next, OBSTACLE_FEW_VOTES)) {
        say_missing_votes(&reasons);
    }
    preview_automatic_to(facts, outage->service, next->to, &reasons.move);
    for (enum gate gate = 0; gate < GATE_COUNT; gate++) {
        /* The missing votes have told of the observers. */
        if ((next->failing & GATE_BIT(gate)) != 0 && gate != GATE_OBSERVERS) {
            say_failing_gate(&reasons, gate);
        }
    }
    if (next_has_obstacle(next, OBSTACLE_NO_TARGET)) {
        say_no_destination(&reasons);
    }
}
