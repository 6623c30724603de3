/* The choices that a person has when a replica set keeps a service from moving: the set has lost
 * its majority, has no member to promote, or was sent a forced reconfiguration whose result is
 * unknown. Each choice is a line of text, usually with a command to paste. `explain`, `status
 * SERVICE` and the alarms about outages show them. See explain/set_choices.h. */
#include "explain/set_choices.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "core/gates.h"
#include "core/debts.h"
#include "explain/concern.h"
#include "explain/document_memory.h"
#include "explain/group.h"
#include "explain/preview.h"
#include "explain/replica_set.h"
#include "explain/words.h"

/* What is known about a replica set that may keep its service from moving, and the list of choices
 * (lines of advice for a person) that is being built for that set. */
struct stuck {
    const struct facts *facts;
    const struct spec_service *spec;
    uint32_t service;
    struct mongo_view view;
    /* The members that don't answer. Bit n stands for member n of `view`. */
    uint32_t silent;
    /* The set's numbers of voters: how many it has, how many make a majority, and how many
     * answer. */
    struct mongo_verdict votes;
    /* The JSON array to which the lines of advice are appended. It is NULL if the caller only
     * examines the set, and wants no advice. */
    json_t *choices;
};

static bool majority_is_lost(const struct stuck *stuck) {
    return stuck->view.facts.member_total > 0 && stuck->votes.voters_alive < stuck->votes.need;
}

/* Whether a person may declare members of the replica set dead. The spec must allow a forced
 * reconfiguration. Also, the nodes' reports must list every member of the set, which they don't if
 * the set is too large. */
static bool may_be_declared(const struct stuck *stuck) {
    return spec_forbids_force(&stuck->spec->mongo) == NULL &&
           stuck->view.facts.member_total == stuck->view.facts.member_count;
}

static void init_stuck(struct stuck *stuck, const struct facts *facts, uint32_t service,
                       json_t *choices) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    *stuck = (struct stuck){.facts = facts, .spec = spec, .service = service, .choices = choices};
    facts_view_set(facts, service, &stuck->view);
    mongo_judge(&spec->mongo, &stuck->view, NONE_INDEX, &stuck->votes);
    for (uint32_t i = 0; i < stuck->view.facts.member_count; i++) {
        stuck->silent |= stuck->view.facts.members[i].answers ? 0 : UINT32_C(1) << i;
    }
}

/* Appends to `choices` a line of advice that consists of `words` and the command in the buffer
 * `command`. Then frees the buffer's memory. */
static void end_offer(json_t *choices, const char *words, struct buffer *command) {
    if (command->failed) {
        document_memory_lack();
    } else {
        document_offer(choices, words, command->data);
    }
    buffer_finish(command);
}

/* Appends a failover command to paste. `dead` has the members to declare dead, as bits of their
 * positions in `set`, and `skip` has the gates to skip. */
static void append_failover(const struct state *state, uint32_t service, uint32_t to,
                            const struct mongo_facts *set, uint32_t dead, uint32_t skip,
                            struct buffer *line) {
    struct buffer members = {0};
    char skips[512];
    buffer_append_text(&members, "");
    if (dead != 0) {
        (void)document_members_by_region(state, set, dead, ",", &members);
        /* Only a primary can settle a debt at the set, and the forced config makes it void. */
        const struct service *s = &state->services[service];
        for (uint32_t i = 0; i < debts_count(s); i++) {
            skip |= debts_target_of(s, i) == DEBT_AT_SET ? GATE_BIT(GATE_DEBTS) : 0;
        }
    }
    if (members.failed) {
        /* Memory ran out, so the list of members may be incomplete. Give no command at all, because
         * it would declare the wrong set of members dead. */
        line->failed = true;
    } else {
        ADVICE_APPEND(line, failover, state->services[service].name, region_name(state, to),
                      members.data, document_gate_list(skip, skips, sizeof skips));
    }
    buffer_finish(&members);
}

/* How the replica set and the gates would be judged if a person ordered a failover to one
 * region. */
struct reading {
    struct mongo_verdict verdict;
    /* The gates that fail, as bits. The gate `mongo_election` is left out even if it fails. That
     * gate only gives the replica set time to elect a primary, so it passes by itself after a
     * while. */
    uint32_t failing;
    uint64_t early_ms; /* how much longer the gate `mongo_election` will block the move */
};

/* Evaluates the gates of a person's failover to the region, and stores the result in *ret. If the
 * replica set has lost its majority, and members may be declared dead, assumes that the person
 * declares all silent members dead. */
static void read_region_gates(const struct stuck *stuck, uint32_t region, struct reading *ret) {
    struct policy_input nothing;
    struct gate_reading gates[GATE_COUNT];
    struct mongo_view view = stuck->view;
    const struct gate_reading *election = &gates[GATE_MONGO_ELECTION];
    view.dead = majority_is_lost(stuck) && may_be_declared(stuck) ? stuck->silent : 0;
    mongo_judge(&stuck->spec->mongo, &view, region, &ret->verdict);
    const struct gate_question question = {
        .purpose = FOR_FAILOVER, .service = stuck->service, .to = region, .set = &view};
    ret->failing = gates_read(stuck->facts->state, facts_policy_input(stuck->facts, &nothing),
                              &question, gates) &
                   ~GATE_BIT(GATE_MONGO_ELECTION);
    ret->early_ms = election->result == GATE_FAIL ? election->limit - election->value : 0;
}

/* Takes a bit mask of gates, and returns only those that a person can't skip with --skip. */
static uint32_t unskippable_gates(uint32_t gates) {
    for (unsigned gate = 0; gate < GATE_COUNT; gate++) {
        gates &= gate_is_skippable((enum gate)gate) ? ~GATE_BIT(gate) : UINT32_MAX;
    }
    return gates;
}

/* Appends a line with the lag of the member that would be promoted, and what may be lost:
 * "db-w1:27017 could be promoted, 94s behind (51s old). May be lost: ..." */
static void say_member_to_promote(const struct stuck *stuck, const struct mongo_verdict *verdict) {
    assert(verdict->member < stuck->view.facts.member_count);
    struct buffer line = {0};
    const struct mongo_member *member = &stuck->view.facts.members[verdict->member];
    buffer_append_format(&line, "  %s ", member->host);
    if (verdict->lag_ms == UINT64_MAX || verdict->age_ms == UINT64_MAX) {
        buffer_append_text(&line, "could be promoted; its lag isn't known. ");
    } else {
        buffer_append_format(&line, "%s %s behind (%s old). ",
                             mongo_is_far_behind(&stuck->view, verdict) &&
                                     (member->unheard >> stuck->view.primary & 1) == 0
                                 ? "can be promoted only after it catches up or the primary is "
                                   "stopped; it is"
                                 : "could be promoted,",
                             DURATION_OF(verdict->lag_ms), DURATION_OF(verdict->age_ms));
    }
    document_loss_line(&stuck->view, verdict, &line);
    document_append(stuck->choices, document_take_line(&line));
}

/* Appends a choice that tells a person how to force a reconfiguration of the replica set by hand,
 * on the MongoDB servers. `why` says why Noctua can't do it: for example, the spec forbids it, or
 * Noctua doesn't know all the members that would stay in the set. */
static void say_force_by_hand(const struct stuck *stuck, uint32_t region, const char *why) {
    const struct mongo_facts *set = &stuck->view.facts;
    struct mongo_verdict verdict;
    struct buffer line = {0};
    mongo_judge(&stuck->spec->mongo, &stuck->view, region, &verdict);
    if (verdict.member == NONE_INDEX) {
        return;
    }
    buffer_append_format(&line, "by hand, because %s: run rs.reconfig() with force on %s, without ",
                         why, set->members[verdict.member].host);
    (void)document_members_by_region(stuck->facts->state, set, stuck->silent, ", ", &line);
    buffer_append_text(&line, " (docs/topics/mongodb-recovery.md, \"By hand\")");
    document_append(stuck->choices, document_take_line(&line));
    say_member_to_promote(stuck, &verdict);
}

/* Appends a line for a region that has no member to promote. The line names the region's members
 * that could be promoted once they answer or become secondaries. */
static void say_nobody_to_promote(const struct stuck *stuck, uint32_t region) {
    const struct mongo_facts *set = &stuck->view.facts;
    struct buffer line = {0};
    bool any = false;
    buffer_append_format(&line,
                         "%s has no member to promote: ", region_name(stuck->facts->state, region));
    for (uint32_t i = 0; i < set->member_count; i++) {
        const struct mongo_member *member = &set->members[i];
        if (member->region == region && mongo_member_is_electable(member)) {
            buffer_append_format(&line, "%s%s to %s", any ? " or " : "wait for ", member->host,
                                 member->answers ? "become a secondary" : "answer");
            any = true;
        }
    }
    buffer_append_text(&line, any ? "" : "none of its members can be elected");
    document_append(stuck->choices, document_take_line(&line));
}

/* Appends the advice about moving the service to `region`: either a failover command, or the reason
 * why no failover to that region is possible. */
static void say_choice_for_region(const struct stuck *stuck, uint32_t region) {
    const struct state *state = stuck->facts->state;
    bool lost = majority_is_lost(stuck);
    struct reading reading;
    struct buffer line = {0};
    read_region_gates(stuck, region, &reading);
    if (reading.verdict.member == NONE_INDEX) {
        say_nobody_to_promote(stuck, region);
        return;
    }
    if (lost && !may_be_declared(stuck)) {
        const char *forbidden = spec_forbids_force(&stuck->spec->mongo);
        char why[REASON_SIZE] = "the set has more members than Noctua reports";
        if (forbidden != NULL) {
            (void)snprintf(why, sizeof why, "the spec says %s", forbidden);
        }
        say_force_by_hand(stuck, region, why);
        return;
    }
    if (unskippable_gates(reading.failing) != 0) {
        buffer_append_format(
            &line,
            "%s: wait for more members to answer: those that answer can't elect a primary there",
            region_name(state, region));
        document_append(stuck->choices, document_take_line(&line));
    } else {
        append_failover(state, stuck->service, region, &stuck->view.facts, lost ? stuck->silent : 0,
                        reading.failing, &line);
        end_offer(stuck->choices, "", &line);
    }
    if ((reading.failing & GATE_BIT(GATE_TARGET_HEALTHY)) != 0) {
        document_append(stuck->choices,
                        document_format("  but %s isn't seen up: that helps only if it lacks "
                                        "nothing but the database",
                                        region_name(state, region)));
    }
    if (reading.early_ms > 0) {
        document_append(
            stuck->choices,
            document_format("  but wait another %s: until then the set may elect a primary itself",
                            DURATION_OF(reading.early_ms)));
    }
    say_member_to_promote(stuck, &reading.verdict);
}

/* Appends a choice for each region in which the service may run: first its home, then the regions
 * of the spec's `targets`. */
static void say_choices_for_regions(const struct stuck *stuck) {
    const struct service *s = &stuck->facts->state->services[stuck->service];
    for (uint32_t i = 0; i <= stuck->spec->target_count; i++) {
        uint32_t region = i == 0 ? stuck->spec->home : stuck->spec->targets[i - 1];
        if (i > 0 && region == stuck->spec->home) {
            continue;
        }
        if (region != s->active || s->half_moved) {
            say_choice_for_region(stuck, region);
        } else if (majority_is_lost(stuck)) {
            say_force_by_hand(stuck, region,
                              "the service is there already, and a failover moves it elsewhere");
        }
    }
}

static void say_silent_voters(const struct stuck *stuck) {
    const struct mongo_facts *set = &stuck->view.facts;
    uint32_t more = stuck->votes.need - stuck->votes.voters_alive;
    struct buffer line = {0};
    buffer_append_format(&line,
                         "wait for %" PRIu32 " more of %s's voters (%" PRIu32 " of %" PRIu32
                         " answer), then the set elects a primary itself: ",
                         more, set->set_name, stuck->votes.voters_alive, stuck->votes.voters);
    uint32_t voters = 0;
    for (uint32_t i = 0; i < set->member_count; i++) {
        voters |= (uint32_t)set->members[i].votes << i;
    }
    document_list_hosts(set, voters & stuck->silent, &line);
    document_append(stuck->choices, document_take_line(&line));
}

/* Whether the replica set blocks the move, because it has no member to promote or that member lags
 * too much. If the move has no destination, returns whether some region was refused for one of
 * these two reasons. */
static bool set_blocks_move(const struct facts *facts, const struct move_preview *move) {
    const uint32_t of_member = GATE_BIT(GATE_MONGO_MEMBER) | GATE_BIT(GATE_REPLICATION_LAG);
    enum gate why_not[REGION_MAX];
    if (move->to != NONE_INDEX) {
        return (move->failing & of_member) != 0;
    }
    (void)preview_judge_regions(facts, move->service, why_not);
    bool holds = false;
    for (uint32_t r = 0; r < facts->state->spec.region_count; r++) {
        holds = holds || why_not[r] == GATE_MONGO_MEMBER || why_not[r] == GATE_REPLICATION_LAG;
    }
    return holds;
}

bool document_append_set_choices(const struct facts *facts, const struct move_preview *move,
                                 bool is_calm, json_t *choices) {
    struct stuck stuck;
    if (!facts->state->spec.services[move->service].mongo.used) {
        return false;
    }
    init_stuck(&stuck, facts, move->service, choices);
    if (document_append_old_side_choices(facts, move->service, &stuck.view, choices)) {
        return true;
    }
    bool lost = majority_is_lost(&stuck);
    if (!lost && (is_calm || !set_blocks_move(facts, move))) {
        return false;
    }
    if (stuck.view.facts.member_total == 0) {
        document_offer(choices, "no node has read the replica set's config",
                       ADVICE(ready, stuck.spec->name));
        return true;
    }
    if (lost) {
        say_silent_voters(&stuck);
    }
    if (spec_promotes(&stuck.spec->mongo)) {
        say_choices_for_regions(&stuck);
    } else {
        document_append(choices,
                        document_text("the spec says steer: none, so recover the set where it is "
                                      "steered: by its own service, or by its provider"));
    }
    return true;
}

bool document_append_choices_after_force(const struct facts *facts, uint32_t service,
                                         json_t *choices) {
    const struct state *state = facts->state;
    const struct execution *execution = &state->services[service].execution;
    struct mongo_verdict verdict;
    char eid[EID_SIZE];
    char fence[FENCE_SIZE];
    struct buffer line = {0};
    uint32_t step = 0;
    while (step < execution->step_count && (execution->steps[step].kind != STEP_FORCE ||
                                            execution->steps[step].phase != STEP_UNKNOWN)) {
        step++;
    }
    if (execution_is_open(execution) || step == execution->step_count) {
        return false;
    }
    mongo_judge(&state->spec.services[service].mongo, &execution->mongo, execution->to, &verdict);
    const struct mongo_facts *set = &execution->mongo.facts;
    eid_format(eid, state->services[service].name, service_incarnation(state, service),
               execution->epoch, step);
    fence_format(fence, state->cluster, eid);
    buffer_append_format(
        &line,
        "first look yourself: restart %s, so that the sent request can't take effect later, then "
        "run rs.conf() there. The forced config took effect if its members have the tag noctua: "
        "\"%s\"",
        verdict.member == NONE_INDEX ? "each survivor" : set->members[verdict.member].host, fence);
    document_append(choices, document_take_line(&line));
    append_failover(state, service, execution->to, set, 0, 0, &line);
    end_offer(choices, "it took effect, continue", &line);
    append_failover(state, service, execution->to, set, execution->mongo.dead,
                    execution->skipped_gates, &line);
    end_offer(choices, "it didn't, declare the members dead again and retry", &line);
    document_append(
        choices, document_text("the member can't be started: declare it dead, too, and never start "
                               "it again with its data: it may form a set of its own"));
    return true;
}

void document_append_choices_without_quorum(const struct facts *facts, uint32_t service,
                                            json_t *choices) {
    document_offer(choices, "start the silent nodes", ADVICE(nodes));
    document_offer(choices,
                   "if users can't wait, print a script that moves the service without Noctua",
                   ADVICE(plan_shell, facts->state->services[service].name));
}

/* Returns the first region in which a member could be promoted if the silent members were declared
 * dead, or NONE_INDEX. *ret gets the results of the gates for a move to that region. */
static uint32_t find_region_to_force(const struct stuck *stuck, struct reading *ret) {
    const struct service *s = &stuck->facts->state->services[stuck->service];
    for (uint32_t i = 0; i <= stuck->spec->target_count; i++) {
        uint32_t region = i == 0 ? stuck->spec->home : stuck->spec->targets[i - 1];
        read_region_gates(stuck, region, ret);
        if ((region != s->active || s->half_moved) && ret->verdict.declared &&
            unskippable_gates(ret->failing) == 0) {
            return region;
        }
    }
    return NONE_INDEX;
}

bool set_has_lost_majority(const struct facts *facts, uint32_t service) {
    struct stuck stuck;
    if (!facts->state->spec.services[service].mongo.used) {
        return false;
    }
    init_stuck(&stuck, facts, service, NULL);
    return majority_is_lost(&stuck);
}

bool document_majority_line(const struct facts *facts, uint32_t service, char *text, size_t size,
                            char command[ADVICE_SIZE]) {
    const struct state *state = facts->state;
    const char *name = state->services[service].name;
    struct stuck stuck;
    struct buffer line = {0};
    struct reading way_out;
    char question[CONCERN_TEXT_SIZE] = "; are the others dead?";
    if (!set_has_lost_majority(facts, service)) {
        return false;
    }
    init_stuck(&stuck, facts, service, NULL);
    (void)snprintf(text, size, "%s of %s has no majority (%" PRIu32 " of %" PRIu32 ")",
                   stuck.view.facts.set_name, name, stuck.votes.voters_alive, stuck.votes.voters);
    uint32_t to = find_region_to_force(&stuck, &way_out);
    if (to != NONE_INDEX) {
        append_failover(state, service, to, &stuck.view.facts, stuck.silent, way_out.failing,
                        &line);
    }
    if (to != NONE_INDEX && (way_out.failing & GATE_BIT(GATE_TARGET_HEALTHY)) != 0) {
        (void)snprintf(question, sizeof question,
                       ", and %s isn't seen up either. Does it lack only the database, and are the "
                       "other members dead?",
                       region_name(state, to));
    }
    /* `text` says that the replica set has no majority. Offer the failover command only if the
     * text, the question and the whole command fit into `size` bytes together, because a truncated
     * command is useless. Otherwise point to `noctuactl explain`. */
    bool fits = to != NONE_INDEX && !line.failed &&
                strlen(text) + strlen(question) + 1 + line.size_bytes < size;
    if (fits) {
        (void)text_append(text, size, "%s", question);
    } else if (spec_forbids_force(&stuck.spec->mongo) != NULL) {
        (void)text_append(text, size, "; the spec forbids a forced reconfiguration");
    }
    (void)text_copy(command, ADVICE_SIZE, fits ? line.data : ADVICE(explain, name));
    buffer_finish(&line);
    return true;
}
