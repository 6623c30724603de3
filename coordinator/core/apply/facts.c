/* Applies the entries that record facts about the group and the regions: NODES, LEADER, FEATURE,
 * OPINION, EXPIRE, TICK, SUSPECT, NOTE, HALT, DAMAGE and ROSTER. No entry says that a suspicion has
 * ended. Instead, this file ends a suspicion while it applies the entry that removes the grounds
 * for it.
 *
 * See "From a failure to a move" in docs/internals/protocol.md, and tests/model/decide.pml. */
#include <assert.h>
#include <string.h>

#include "apply.h"
#include "base/text.h"
#include "core/capacity.h"
#include "core/errors.h"
#include "core/move.h"
#include "past/past.h"
#include "plan_rules.h"
#include "words.h"
#include "past/level4_moves.h"
#include "core/rule_rows.h"

void unsuspect(struct apply *a, uint32_t service, const char *why) {
    assert(service < a->state->spec.service_count);
    struct service *s = &a->state->services[service];
    if (!s->suspect.open) {
        return;
    }
    struct event *event = event_add_service(a, EVENT_UNSUSPECT, service);
    (void)TEXT_COPY(event->region, region_name(a->state, s->suspect.region));
    (void)TEXT_COPY(event->detail, why);
    memset(&s->suspect, 0, sizeof s->suspect);
    lapse(a, service, why);
}

static bool changes_region(const struct node *old, const struct configured_node *new) {
    return old->region[0] != '\0' && !text_equal(old->region, new->region);
}

/* Returns true if a NODES entry may say this of a node that the group has already.
 *
 * The ID of its data directory (`storage`) never changes once it is known. Another ID means that
 * the directory was wiped, so the node has lost its data and is no longer the same node. A known
 * region is never forgotten, but from feature level 4 on it may be corrected. The leader proposes
 * that only when an admin asks, so that a slip in a node's file can't shift the node's vote. */
static bool node_is_kept(const struct state *state, const struct node *old,
                         const struct configured_node *new) {
    static const uint8_t unknown[sizeof old->storage];
    bool may_correct =
        state_has(state, FEATURE_REGION_CORRECTION) && text_is_name(new->region, NAME_SIZE - 1);
    return (may_correct || !changes_region(old, new)) &&
           (memcmp(old->storage, unknown, sizeof unknown) == 0 ||
            memcmp(old->storage, new->storage, sizeof unknown) == 0);
}

static enum core_error check_nodes(const struct apply *a) {
    const struct command_nodes *c = &a->command->nodes;
    const struct state *state = a->state;
    if (c->count == 0 || c->count > NODE_MAX) {
        return CORE_LIMIT;
    }
    if (c->incarnation == 0 || !text_is_name(c->cluster, NAME_SIZE - 1)) {
        return CORE_MALFORMED;
    }
    if (state->incarnation != 0 &&
        (c->incarnation != state->incarnation || !text_equal(c->cluster, state->cluster))) {
        return CORE_CHANGED;
    }
    /* Both the leader's policy (verdict/node_facts.c) and the code that adds or removes nodes
     * (replica/members.c) propose NODES entries. Refuse an entry that was made from an outdated
     * list of nodes, because it would undo the change that was committed in between. */
    if (c->nodes_index != state->nodes_index) {
        return CORE_CHANGED;
    }
    for (uint32_t i = 0; i < c->count; i++) {
        if (c->nodes[i].id == 0 || !text_is_name(c->nodes[i].name, NAME_SIZE - 1)) {
            return CORE_MALFORMED;
        }
        for (uint32_t j = 0; j < i; j++) {
            if (c->nodes[i].id == c->nodes[j].id ||
                text_equal(c->nodes[i].name, c->nodes[j].name)) {
                return CORE_MALFORMED;
            }
        }
        uint32_t old = state_find_node(state, c->nodes[i].id);
        if (old != NONE_INDEX && !node_is_kept(state, &state->nodes[old], &c->nodes[i])) {
            return CORE_CHANGED;
        }
    }
    return CORE_OK;
}

/* Opinions are stored by the node's index in state->nodes. When that array changes, move each
 * node's opinions to its new index. */
static void reindex_opinions(struct state *state, const struct node *old, uint32_t old_count) {
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        for (uint32_t r = 0; r < REGION_MAX; r++) {
            struct opinion kept[NODE_MAX];
            memset(kept, 0, sizeof kept);
            for (uint32_t n = 0; n < state->node_count; n++) {
                for (uint32_t o = 0; o < old_count; o++) {
                    if (old[o].id == state->nodes[n].id) {
                        kept[n] = state->services[s].opinions[r][o];
                    }
                }
            }
            memcpy(state->services[s].opinions[r], kept, sizeof kept);
        }
    }
}

/* Stores a node's new opinion of a region.
 *
 * last_alive_index is the index of the last log entry at which the node still saw the region alive.
 * It is later compared with a SUSPECT entry's index, to find out whether the node has seen the
 * region alive since the suspicion began. An entry that changes the opinion from alive to down also
 * sets last_alive_index, because the node saw the region alive until that entry. */
static void set_opinion(struct apply *a, struct opinion *opinion, enum opinion_value value) {
    if (opinion_value_is_alive(opinion->value) || opinion_value_is_alive(value)) {
        opinion->last_alive_index = a->index;
    }
    opinion->value = value;
}

static void set_errors(struct apply *a, struct opinion *opinion, enum opinion_errors errors,
                       bool is_better) {
    if (errors != opinion->errors) {
        opinion->too_many_index = errors == ERRORS_TOO_MANY ? a->index : 0;
    }
    opinion->errors = errors;
    opinion->is_better = is_better;
}

static void forget_opinions(struct apply *a, uint32_t node) {
    assert(node < NODE_MAX);
    for (uint32_t s = 0; s < a->state->spec.service_count; s++) {
        for (uint32_t r = 0; r < a->state->spec.region_count; r++) {
            set_opinion(a, &a->state->services[s].opinions[r][node], OPINION_UNKNOWN);
            set_errors(a, &a->state->services[s].opinions[r][node], ERRORS_FEW, false);
        }
    }
}

/* Discards the opinions that a node gave for its old region, and records the correction. */
static void correct_region(struct apply *a, uint32_t node, const char *old_region) {
    const struct configured_node *new = &a->command->nodes.nodes[node];
    forget_opinions(a, node);
    struct event *event = event_add(a, EVENT_NODES);
    (void)TEXT_COPY(event->subject, new->name);
    (void)TEXT_COPY(event->region, old_region);
    (void)TEXT_COPY(event->to, new->region);
    event->value = a->command->nodes.count;
}

static void remember_removed_nodes(struct state *state, const struct node *old,
                                   uint32_t old_count) {
    for (uint32_t o = 0; o < old_count; o++) {
        if (state_find_node(state, old[o].id) != NONE_INDEX) {
            continue;
        }
        memmove(&state->removed_nodes[1], &state->removed_nodes[0],
                sizeof state->removed_nodes - sizeof state->removed_nodes[0]);
        state->removed_nodes[0] = old[o].id;
        state->removed_node_count += state->removed_node_count < REMOVED_NODE_MAX;
    }
}

enum core_error apply_nodes(struct apply *a) {
    enum core_error error = check_nodes(a);
    if (error != CORE_OK) {
        return error;
    }
    struct state *state = a->state;
    const struct command_nodes *c = &a->command->nodes;
    struct node old[NODE_MAX];
    uint32_t old_count = state->node_count;
    memcpy(old, state->nodes, sizeof old);
    memset(state->nodes, 0, sizeof state->nodes);
    for (uint32_t i = 0; i < c->count; i++) {
        struct node *node = &state->nodes[i];
        for (uint32_t o = 0; o < old_count; o++) {
            if (old[o].id == c->nodes[i].id) {
                *node = old[o];
            }
        }
        node->id = c->nodes[i].id;
        memcpy(node->name, c->nodes[i].name, sizeof node->name);
        memcpy(node->region, c->nodes[i].region, sizeof node->region);
        memcpy(node->storage, c->nodes[i].storage, sizeof node->storage);
    }
    state->node_count = c->count;
    state->nodes_index = a->index;
    memcpy(state->cluster, c->cluster, sizeof state->cluster);
    state->incarnation = c->incarnation;
    reindex_opinions(state, old, old_count);
    if (state_has(state, FEATURE_REMOVED_NODES)) {
        remember_removed_nodes(state, old, old_count);
    }
    event_add(a, EVENT_NODES)->value = c->count;
    for (uint32_t i = 0; i < c->count; i++) {
        for (uint32_t o = 0; o < old_count; o++) {
            if (old[o].id == c->nodes[i].id && changes_region(&old[o], &c->nodes[i])) {
                correct_region(a, i, old[o].region);
            }
        }
    }
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        for (uint32_t r = 0; state_has(state, FEATURE_MOVE_RULE) && r < state->spec.region_count;
             r++) {
            /* The list of nodes has changed, so the same opinions may now add up to a different
             * majority. Recompute the region's standing. */
            standing_note_votes(state, s, r);
        }
        unsuspect(a, s, WORDS_NODES);
        /* An automatic move that has not begun is dropped, because it rests on the votes of the old
         * list of nodes. A person's move doesn't rest on votes, and stays. */
        if (state->services[s].execution.automatic) {
            lapse(a, s, WORDS_NODES);
        }
    }
    return CORE_OK;
}

enum core_error apply_leader(struct apply *a) {
    struct state *state = a->state;
    uint32_t node = state_find_node(state, a->command->leader.id);
    if (node == NONE_INDEX) {
        return CORE_NO_NODE;
    }
    state->leader_term = a->command->term;
    state->leader_id = a->command->leader.id;
    state->leader_index = a->index;
    struct event *event = event_add(a, EVENT_LEADER);
    memcpy(event->subject, state->nodes[node].name, sizeof event->subject);
    event->value = a->command->term;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (state->services[s].execution.automatic) {
            lapse(a, s, WORDS_NEW_LEADER);
        }
    }
    return CORE_OK;
}

enum core_error apply_feature(struct apply *a) {
    uint32_t level = a->command->feature.level;
    if (level <= a->state->feature_level || level > FEATURE_LEVEL_NEWEST) {
        return CORE_NOT_SUPPORTED;
    }
    past_raise_level(a->state, level);
    event_add(a, EVENT_FEATURE)->value = level;
    return CORE_OK;
}

/* Records the time at which a suspected region turned out to be alive. An outage that has outlasted
 * its window was real, although a gate or the mode has prevented the move. If it counted, a longer
 * window would hide the next such outages from the person on call. */
static void count_false_alarm(const struct state *state, struct service *service) {
    if (service->suspect.note == NOTE_NONE || !state_has(state, FEATURE_TRUE_ALARMS)) {
        service->unsuspect_ms[service->unsuspect_next] = committed_time_nonzero(state);
        service->unsuspect_next = (service->unsuspect_next + 1) % RECENT_MOVE_MAX;
    }
}

/* Closes each confirm window that the votes no longer support. There are two cases:
 *
 * 1. Too few regions vote down, and another region sees the suspected region alive. If votes are
 *    merely missing, the window stays open and the decision waits.
 * 2. Enough regions vote down now, but too few of them have voted down during the whole window. A
 *    vote that began after the SUSPECT entry is no evidence for this window. So the window is
 *    closed, and a new one can open in which that vote is evidence.
 *
 * The log entry that changes the votes also closes the window. If a separate entry closed it, a
 * DECIDE could be committed between the two, as the model in tests/model shows. */
static void derive_unsuspect(struct apply *a) {
    struct state *state = a->state;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        struct service *service = &state->services[s];
        if (!service->suspect.open || errors_are_the_reason(state, s)) {
            continue;
        }
        struct votes votes;
        votes_count(state, s, service->suspect.region, &votes);
        bool is_alive_again = votes.down < votes.need && votes.up + votes.degraded > 0;
        if (is_alive_again && errors_call_for_move(state, s)) {
            unsuspect(a, s, WORDS_ERRORS_NOW);
        } else if (is_alive_again && service->suspect.of_errors) {
            unsuspect(a, s, WORDS_ERRORS_OVER);
        } else if (is_alive_again) {
            count_false_alarm(state, service);
            unsuspect(a, s, WORDS_ALIVE);
        } else if (votes.down >= votes.need && votes_down_since_suspect(state, s) < votes.need) {
            unsuspect(a, s, WORDS_OTHER_REGIONS);
        }
    }
}

/* Returns true if a report of the node is out of date. `boot` (which rises when the node restarts)
 * and `sequence` give the report's place among the node's reports.
 *
 * A report is out of date if it is older than the node's last committed report. The last committed
 * report itself is out of date once an EXPIRE entry has marked the node as silent. */
static bool report_is_stale(const struct node *node, uint64_t boot, uint64_t sequence) {
    return boot < node->boot ||
           (boot == node->boot &&
            (sequence < node->sequence || (node->expired && sequence == node->sequence)));
}

enum core_error apply_opinion(struct apply *a) {
    const struct command_opinion *c = &a->command->opinion;
    struct state *state = a->state;
    uint32_t n = state_find_node(state, c->node_id);
    if (n == NONE_INDEX) {
        return CORE_NO_NODE;
    }
    if (c->spec_index != state->spec_index) {
        /* The entry names its service and region by their indexes in another spec. In the current
         * spec, those indexes may mean something else. */
        return CORE_CHANGED;
    }
    if (c->service >= state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    if (c->region >= state->spec.region_count) {
        return CORE_NO_REGION;
    }
    if ((unsigned)c->value >= OPINION_VALUE_COUNT || c->boot == 0 ||
        (unsigned)c->errors >= OPINION_ERRORS_COUNT) {
        return CORE_MALFORMED;
    }
    if ((!state_has(state, FEATURE_ERRORS) && (c->errors != ERRORS_FEW || c->is_better)) ||
        (!state_has(state, FEATURE_LEDGER) && c->failing_ms != 0) ||
        (!state_has(state, FEATURE_OUTAGE_DOUBTS) && c->began_unseen)) {
        return CORE_NOT_SUPPORTED;
    }
    struct node *node = &state->nodes[n];
    if (report_is_stale(node, c->boot, c->sequence)) {
        return CORE_STALE_REPORT;
    }
    if (c->boot != node->boot) {
        forget_opinions(a, n);
    }
    node->boot = c->boot;
    node->sequence = c->sequence;
    node->expired = false;
    struct opinion *opinion = &state->services[c->service].opinions[c->region][n];
    bool changed = opinion->value != c->value;
    set_opinion(a, opinion, c->value);
    set_errors(a, opinion, c->errors, c->is_better);
    standing_note_votes(state, c->service, c->region);
    before_switch_note_health(a);
    if (changed) {
        struct event *event = event_add_service(a, EVENT_OPINION, c->service);
        (void)TEXT_COPY(event->region, region_name(state, c->region));
        memcpy(event->subject, node->name, sizeof event->subject);
        event->value = c->value;
    }
    derive_unsuspect(a);
    return CORE_OK;
}

enum core_error apply_expire(struct apply *a) {
    const struct command_expire *c = &a->command->expire;
    uint32_t n = state_find_node(a->state, c->node_id);
    if (n == NONE_INDEX) {
        return CORE_NO_NODE;
    }
    struct node *node = &a->state->nodes[n];
    if (c->boot < node->boot || (c->boot == node->boot && c->sequence < node->sequence)) {
        return CORE_STALE_REPORT;
    }
    node->boot = c->boot;
    node->sequence = c->sequence;
    node->expired = true;
    forget_opinions(a, n);
    before_switch_note_health(a);
    struct event *event = event_add(a, EVENT_EXPIRE);
    memcpy(event->subject, node->name, sizeof event->subject);
    derive_unsuspect(a);
    return CORE_OK;
}

/* Corrects the start time of each move that a person has ordered since the previous TICK entry.
 * Committed time advances only with TICKs, so it may have been days out of date when the move was
 * opened. The first TICK after the order gives the real start time. */
static void date_ordered_moves(struct state *state) {
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        struct execution *execution = &state->services[s].execution;
        if (execution_has_stages(execution) && !execution->automatic &&
            execution_is_open(execution) && state->tick_index < execution->decide_index) {
            execution->start_ms = state->time_ms;
        }
    }
}

void outage_note_worse(struct apply *a, uint32_t service) {
    struct service *s = &a->state->services[service];
    s->outage.worse_index = s->outage.began_wall_ms == 0 ? 0 : a->index;
    if (s->suspect.open && s->suspect.rejected) {
        unsuspect(a, service, WORDS_WORSE);
    }
}

/* Applies a TICK entry, which carries the nodes' clocks. It advances committed time
 * (state->time_ms) to the latest time that the clocks of a majority of all configured nodes have
 * reached. Committed time never goes back, and a minority of wrong clocks can't move it in either
 * direction. */
enum core_error apply_tick(struct apply *a) {
    const struct command_tick *c = &a->command->tick;
    struct state *state = a->state;
    if (c->count != state->node_count) {
        return CORE_CHANGED;
    }
    for (uint32_t i = 0; i < c->count; i++) {
        if (c->clock_ms[i] > TIME_MAX_MS) {
            return CORE_MALFORMED;
        }
    }
    uint64_t reached = value_at_rank(c->clock_ms, c->count, majority(c->count) - 1);
    state->time_ms = larger(state->time_ms, reached);
    date_ordered_moves(state);
    state->tick_index = a->index;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (state->services[s].last_move_end_ms == MOVE_END_UNTIMED_MS) {
            state->services[s].last_move_end_ms = committed_time_nonzero(state);
        }
    }
    overrides_end_expired(a);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        bool was_dead = errors_became_death(state, s);
        standing_note_time(state, s, reached);
        if (state_has(state, FEATURE_WORSE_OUTAGES) && !was_dead && errors_became_death(state, s)) {
            outage_note_worse(a, s);
        }
        if (past_is_old_move(&state->services[s].execution)) {
            level4_end_if_due(a, s);
        }
    }
    return CORE_OK;
}

enum core_error apply_suspect(struct apply *a) {
    struct state *state = a->state;
    uint32_t s = a->command->suspect.service;
    uint32_t region = a->command->suspect.region;
    if (s >= state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    struct service *service = &state->services[s];
    if (!service_is_managed(service)) {
        return CORE_NOT_ADOPTED;
    }
    if (region != service->active) {
        return CORE_NO_REGION;
    }
    if (service->suspect.open || move_holds_failover(service, true)) {
        return CORE_IN_PROGRESS;
    }
    if (state->tick_index < state->leader_index) {
        return CORE_NO_TICK;
    }
    if (under_maintenance(state, s, region)) {
        return CORE_MAINTENANCE;
    }
    struct votes votes;
    votes_count(state, s, region, &votes);
    bool of_errors = errors_call_for_move(state, s);
    if (votes_verdict(&votes) != OPINION_DOWN && !of_errors) {
        return CORE_VOTES;
    }
    memset(&service->suspect, 0, sizeof service->suspect);
    service->suspect.open = true;
    service->suspect.of_errors = of_errors;
    service->suspect.region = region;
    service->suspect.index = a->index;
    service->suspect.since_ms = state->time_ms;
    service->suspect.since_wall_ms = a->command->wall_ms;
    struct event *event = event_add_service(a, EVENT_SUSPECT, s);
    (void)TEXT_COPY(event->region, region_name(state, region));
    event->value = of_errors ? errors_votes(state, s, a->index) : votes.down;
    (void)TEXT_COPY(event->detail, of_errors ? WORDS_ERRORS : "");
    return CORE_OK;
}

/* Returns true if the history of moves already has a "would have moved" row for the confirm window
 * that began at the log entry suspect_index. Such a row records a failover that mode `observe`
 * didn't carry out, and each window gets at most one. */
static bool has_would_have_row(const struct state *state, const char *service,
                               uint64_t suspect_index) {
    uint64_t kept = state->move_count < MOVE_MAX ? state->move_count : MOVE_MAX;
    for (uint64_t i = state->move_count - kept; i < state->move_count; i++) {
        const struct move *move = &state->moves[i % MOVE_MAX];
        if (move->would_have && move->index > suspect_index && text_equal(move->service, service)) {
            return true;
        }
    }
    return false;
}

/* Adds a "would have moved" row to the history of moves. The row shows the failover that Noctua
 * would have made if the service weren't in mode `observe`. */
static void add_would_have_row(struct apply *a, const struct event *event) {
    const struct command_note *c = &a->command->note;
    struct state *state = a->state;
    struct move *move = &state->moves[state->move_count % MOVE_MAX];
    state->move_count++;
    memset(move, 0, sizeof *move);
    move->index = a->index;
    move->wall_ms = a->command->wall_ms;
    move->would_have = true;
    memcpy(move->service, event->service, sizeof move->service);
    memcpy(move->from, event->region, sizeof move->from);
    memcpy(move->to, event->to, sizeof move->to);
    (void)TEXT_COPY(move->actor, WORDS_AUTO);
    memcpy(move->gates, c->gates, sizeof move->gates);
    struct plan plan;
    if (policy_plan(state, c->service, EXECUTION_FAILOVER, c->to, 0, &c->mongo, &plan) == CORE_OK) {
        for (uint32_t i = 0; i < plan.count; i++) {
            history_add_step_name(move, plan.steps[i].name);
        }
    }
}

enum core_error apply_note(struct apply *a) {
    /* Indexed by enum suspect_note. NOTE_NONE is refused below. */
    static const enum event_kind kinds[] = {EVENT_KIND_COUNT, EVENT_WOULD_HAVE, EVENT_ASKED,
                                            EVENT_BLOCKED};
    const struct command_note *c = &a->command->note;
    struct state *state = a->state;
    if (c->service >= state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    struct suspect *suspect = &state->services[c->service].suspect;
    if (!suspect->open || suspect->index != c->suspect_index) {
        return CORE_NOT_SUSPECTED;
    }
    if (c->note == NOTE_NONE || (unsigned)c->note >= SUSPECT_NOTE_COUNT ||
        (c->to != NONE_INDEX && c->to >= state->spec.region_count)) {
        return CORE_MALFORMED;
    }
    suspect->note = c->note;
    suspect->noted_gates |= c->failing_gates;
    struct event *event = event_add_service(a, kinds[c->note], c->service);
    (void)TEXT_COPY(event->region, region_name(state, suspect->region));
    (void)TEXT_COPY(event->to, region_name(state, c->to));
    event->value = c->failing_gates;
    if (c->note == NOTE_BLOCKED) {
        event->lack_rows = rule_rows_against(&state->services[c->service], c->to);
    }
    if (c->note == NOTE_WOULD_HAVE && !has_would_have_row(state, event->service, suspect->index)) {
        add_would_have_row(a, event);
    }
    return CORE_OK;
}

void automation_halt(struct apply *a) {
    struct state *state = a->state;
    if (state->halted && !state->recovery.is_halting) {
        return;
    }
    state->halted = true;
    state->recovery.is_halting = false;
    struct event *event = event_add(a, EVENT_HALT);
    if (a->command->kind == COMMAND_HALT) {
        event->value = a->command->halt.index;
        uint32_t node = state_find_node(state, a->command->halt.node_id);
        if (node != NONE_INDEX) {
            memcpy(event->subject, state->nodes[node].name, sizeof event->subject);
        }
    } else {
        event->value = a->index;
        (void)TEXT_COPY(event->detail, WORDS_LATER_FENCE);
    }
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (state->services[s].execution.automatic) {
            lapse(a, s, WORDS_STOPPED);
        }
    }
}

enum core_error apply_damage(struct apply *a) {
    uint32_t n = state_find_node(a->state, a->command->halt.node_id);
    if (n == NONE_INDEX) {
        return CORE_NO_NODE;
    }
    struct event *event = event_add(a, EVENT_DAMAGED);
    event->value = a->command->halt.index;
    memcpy(event->subject, a->state->nodes[n].name, sizeof event->subject);
    return CORE_OK;
}

enum core_error apply_halt(struct apply *a) {
    automation_halt(a);
    return CORE_OK;
}

enum core_error apply_roster(struct apply *a) {
    const struct command_roster *c = &a->command->roster;
    static const struct roster_member none[MONGO_MEMBER_MAX];
    struct state *state = a->state;
    /* A roster is the recorded list of a replica set's members. It may also have details about
     * them, such as their region tags. */
    bool has_details = memcmp(c->roster.members, none, sizeof none) != 0;
    if (!state_has(state, has_details ? FEATURE_ROSTER_DETAILS : FEATURE_ROSTER)) {
        return CORE_NOT_SUPPORTED;
    }
    if (c->spec_index != state->spec_index) {
        return CORE_CHANGED;
    }
    if (c->service >= state->spec.service_count) {
        return CORE_NO_SERVICE;
    }
    state->services[c->service].roster = c->roster;
    return CORE_OK;
}
