#include "core/policy.h"

#include <string.h>

#include "apply/apply.h"
#include "base/text.h"
#include "core/clocks.h"
#include "core/errors.h"
#include "core/move.h"
#include "core/repair.h"
#include "core/schedule.h"
#include "plan_rules.h"
#include "policy_private.h"

#define TICK_FRESH_MS 2000 /* before SUSPECT and REPAIR */
/* From feature level 4 on, DECIDE's TICK is no older. The rest of BEGIN_WITHIN_MS is enough to wait
 * once for a hanging member of a replica set. */
#define TICK_FOR_DECISION_MS 4000
#define TICK_IN_EXECUTION_MS 1000
#define TICK_FOR_EXPIRY_MS 10000 /* while something will end */
#define TICK_AT_END_MS 1000      /* when it does, until committed time has got there */
#define AGAIN_MS 250

struct round {
    const struct state *state;
    const struct policy_input *input;
    struct policy_output *out;
    bool wants_tick;
};

static struct command *propose(struct round *r, enum command_kind kind) {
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

static bool report_is_usable(const struct round *r, uint32_t node) {
    const struct report *report = r->input->reports[node];
    return report != NULL && r->input->now_ms - r->input->received_ms[node] <= REPORT_EXPIRE_MS &&
           report->spec_index == r->state->spec_index;
}

/* Regions and storages that nodes have told since NODES. */
static void propose_nodes(struct round *r) {
    static const uint8_t zero[16];
    bool news = false;
    for (uint32_t n = 0; n < r->state->node_count; n++) {
        const struct report *report = r->input->reports[n];
        const struct node *node = &r->state->nodes[n];
        news = news || (report != NULL && node->region[0] == '\0' && report->region[0] != '\0');
    }
    struct command *command = news ? propose(r, COMMAND_NODES) : NULL;
    if (command == NULL) {
        return;
    }
    struct command_nodes *c = &command->nodes;
    memcpy(c->cluster, r->state->cluster, sizeof c->cluster);
    c->incarnation = r->state->incarnation;
    c->nodes_index = r->state->nodes_index;
    c->count = r->state->node_count;
    for (uint32_t n = 0; n < c->count; n++) {
        const struct report *report = r->input->reports[n];
        const struct node *node = &r->state->nodes[n];
        bool fill = report != NULL && node->region[0] == '\0';
        bool fill_storage = report != NULL && memcmp(node->storage, zero, sizeof zero) == 0;
        c->nodes[n].id = node->id;
        memcpy(c->nodes[n].name, node->name, sizeof c->nodes[n].name);
        memcpy(c->nodes[n].region, fill ? report->region : node->region, sizeof c->nodes[n].region);
        memcpy(c->nodes[n].storage, fill_storage ? report->storage : node->storage,
               sizeof c->nodes[n].storage);
    }
}

static void propose_feature(struct round *r) {
    uint32_t level = FEATURE_LEVEL_NEWEST;
    for (uint32_t n = 0; n < r->state->node_count; n++) {
        const struct report *report = r->input->reports[n];
        uint32_t supported = report == NULL ? 0 : report->feature_level;
        level = supported < level ? supported : level;
    }
    if (level > r->state->feature_level) {
        struct command *command = propose(r, COMMAND_FEATURE);
        if (command != NULL) {
            command->feature.level = level;
        }
    }
}

/* Two nodes that applied the same entry and hold different states: corruption, or a bug. */
static void propose_halt(struct round *r) {
    if (r->state->halted) {
        return;
    }
    for (uint32_t i = 0; i < r->state->node_count; i++) {
        for (uint32_t j = 0; j < i; j++) {
            const struct report *a = r->input->reports[i];
            const struct report *b = r->input->reports[j];
            if (a == NULL || b == NULL || a->digest_index == 0 ||
                a->digest_index != b->digest_index ||
                memcmp(a->digest, b->digest, sizeof a->digest) == 0) {
                continue;
            }
            struct command *command = propose(r, COMMAND_HALT);
            if (command != NULL) {
                command->halt.index = a->digest_index;
                command->halt.node_id = a->node_id;
            }
            return;
        }
    }
}

static bool is_probed(const struct state *state, uint32_t service, uint32_t region) {
    return spec_may_serve(&state->spec, service, region);
}

static bool is_committed(const struct report_opinion *said, const struct opinion *committed) {
    return said->value == committed->value && said->errors == committed->errors &&
           said->is_better == committed->is_better;
}

/* By now: the report may have waited. */
static uint32_t failing_ms_of(const struct round *r, uint32_t n,
                              const struct report_opinion *said) {
    uint64_t ms = said->failing_ms + (r->input->now_ms - r->input->received_ms[n]);
    bool is_told = r->state->feature_level >= 3 && said->value == OPINION_DOWN;
    return is_told && ms <= UINT32_MAX ? (uint32_t)ms : 0;
}

/* OPINION whenever it differs from the committed one (not only on a change: one may have been lost
 * with a dead leader, or by an EXPIRE). */
static void propose_opinions_of(struct round *r, uint32_t n) {
    const struct report *report = r->input->reports[n];
    const struct node *node = &r->state->nodes[n];
    bool new_boot = report->boot != node->boot;
    bool proposed = false;
    for (uint32_t s = 0; s < r->state->spec.service_count; s++) {
        for (uint32_t g = 0; g < r->state->spec.region_count; g++) {
            static const struct opinion unknown;
            const struct report_opinion *said = &report->opinions[s][g];
            if (!is_probed(r->state, s, g) ||
                is_committed(said, new_boot ? &unknown : &r->state->services[s].opinions[g][n])) {
                continue;
            }
            struct command *command = propose(r, COMMAND_OPINION);
            if (command == NULL) {
                return;
            }
            command->opinion = (struct command_opinion){.node_id = node->id,
                                                        .boot = report->boot,
                                                        .sequence = report->sequence,
                                                        .service = s,
                                                        .region = g,
                                                        .value = said->value,
                                                        .errors = said->errors,
                                                        .is_better = said->is_better,
                                                        .spec_index = report->spec_index};
            command->opinion.failing_ms = failing_ms_of(r, n, said);
            proposed = true;
        }
    }
    if (!proposed && (new_boot || node->expired) && r->state->spec.service_count > 0) {
        /* Nothing to say, but the old boot's opinions must go, and it is heard again. */
        struct command *command = propose(r, COMMAND_OPINION);
        if (command != NULL) {
            command->opinion = (struct command_opinion){.node_id = node->id,
                                                        .boot = report->boot,
                                                        .sequence = report->sequence,
                                                        .spec_index = report->spec_index};
        }
    }
}

static void propose_opinions(struct round *r) {
    for (uint32_t n = 0; n < r->state->node_count; n++) {
        const struct node *node = &r->state->nodes[n];
        const struct report *report = r->input->reports[n];
        uint64_t heard_ms = report != NULL ? r->input->received_ms[n] : r->input->term_start_ms;
        bool silent = r->input->now_ms - heard_ms > REPORT_EXPIRE_MS;
        bool older =
            report != NULL && (report->boot < node->boot ||
                               (report->boot == node->boot && report->sequence < node->sequence));
        if (silent && !node->expired && (node->boot != 0 || report != NULL)) {
            struct command *command = propose(r, COMMAND_EXPIRE);
            if (command != NULL) {
                bool newer = report != NULL && !older;
                command->expire =
                    (struct command_expire){.node_id = node->id,
                                            .boot = newer ? report->boot : node->boot,
                                            .sequence = newer ? report->sequence : node->sequence};
            }
        } else if (!silent && !older && report_is_usable(r, n) &&
                   !(node->expired && report->boot == node->boot &&
                     report->sequence == node->sequence)) {
            propose_opinions_of(r, n);
        }
    }
}

void policy_cite(const struct state *state, const struct policy_input *input, uint32_t service,
                 struct citations *ret) {
    memset(ret, 0, sizeof *ret);
    const struct service *s = &state->services[service];
    if (!s->suspect.open || input == NULL) {
        return;
    }
    uint32_t region = s->suspect.region;
    bool by_errors = errors_are_the_reason(state, service);
    uint64_t ages[NODE_MAX] = {0};
    uint32_t down = 0, down_but_tick = 0; /* nodes, as bits */
    for (uint32_t n = 0; n < state->node_count; n++) {
        const struct report *report = input->reports[n];
        const struct node *node = &state->nodes[n];
        if (report == NULL || report->spec_index != state->spec_index ||
            report->boot != node->boot || report->sequence < node->sequence || node->expired) {
            continue;
        }
        const struct report_opinion *opinion = &report->opinions[service][region];
        const struct report_window *window = &report->windows[service];
        struct cited_report *cited = &ret->cited[ret->count++];
        cited->node = n;
        cited->boot = report->boot;
        cited->sequence = report->sequence;
        cited->first_index = opinion->first_index;
        cited->last_index = opinion->last_index;
        cited->knows_suspect = window->suspect_index == s->suspect.index;
        cited->suspect_age_ms = cited->knows_suspect ? window->age_ms : 0;
        ages[n] = cited->suspect_age_ms;
        bool says_so =
            opinion->value == OPINION_DOWN || (by_errors && opinion->errors == ERRORS_TOO_MANY);
        bool but_tick = says_so && errors_may_cite(state, service, n, by_errors) &&
                        opinion->first_index >= s->suspect.index &&
                        opinion->last_index >= opinion->first_index &&
                        opinion->last_index >= state->leader_index;
        cited->down = but_tick && opinion->last_index >= state->tick_index;
        down |= (uint32_t)cited->down << n;
        down_but_tick |= (uint32_t)but_tick << n;
    }
    ret->votes = votes_tally(state, region, down).others;
    ret->votes_but_tick = votes_tally(state, region, down_but_tick).others;
    /* Ages sorted down; what a majority has reached. */
    for (uint32_t i = 1; i < state->node_count; i++) {
        uint64_t age = ages[i];
        uint32_t at = i;
        for (; at > 0 && ages[at - 1] < age; at--) {
            ages[at] = ages[at - 1];
        }
        ages[at] = age;
    }
    ret->majority_age_ms = state->node_count == 0 ? 0 : ages[majority(state->node_count) - 1];
}

static bool tick_is_of_term(const struct round *r) {
    return r->state->tick_index > r->state->leader_index;
}

static uint64_t tick_age_ms(const struct round *r) {
    return tick_is_of_term(r) && r->input->tick_proposed_ms != 0
               ? r->input->now_ms - r->input->tick_proposed_ms
               : UINT64_MAX;
}

static bool tick_is_too_old_to_decide(const struct round *r) {
    return tick_age_ms(r) >
           (r->state->feature_level >= 4 ? TICK_FOR_DECISION_MS : TICK_IN_WINDOW_MS);
}

/* A TICK is the end of what rests on the one before: a move that is decided and not begun couldn't
 * begin any more. So it waits for the beginning, or for the lapse, at most BEGIN_WITHIN_MS. */
static bool tick_must_wait(const struct round *r) {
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

static void propose_tick(struct round *r) {
    struct command *command = tick_must_wait(r) ? NULL : propose(r, COMMAND_TICK);
    if (command == NULL) {
        return;
    }
    command->tick.count = r->state->node_count;
    for (uint32_t n = 0; n < r->state->node_count; n++) {
        const struct report *report = r->input->reports[n];
        if (r->state->nodes[n].id == r->input->self_id) {
            command->tick.clock_ms[n] = r->input->wall_ms;
        } else if (report != NULL) {
            command->tick.clock_ms[n] = report->wall_ms;
        }
    }
}

static uint32_t longest_interval_ms(const struct spec_service *spec) {
    uint32_t longest = 0;
    for (uint32_t i = 0; i < spec->check_count; i++) {
        uint32_t interval = spec->checks[i].critical ? spec->checks[i].interval_ms : 0;
        longest = interval > longest ? interval : longest;
    }
    return longest;
}

/* The window is about to end, and only evidence after a TICK is missing, if that. Such evidence
 * takes one report; below feature level 4, one probe. */
static bool window_is_ripe(const struct state *state, uint32_t service,
                           const struct citations *citations) {
    uint64_t ahead_ms = state->feature_level >= 4
                            ? REPORT_INTERVAL_MS
                            : longest_interval_ms(&state->spec.services[service]);
    struct votes votes;
    votes_count(state, service, state->services[service].active, &votes);
    return citations->majority_age_ms + ahead_ms >= steady_confirm_ms(state, service) &&
           citations->votes_but_tick >= votes.need;
}

/* When the standing of one of the service's regions changes next, or errors may raise a cold
 * standby again. UINT64_MAX: never. */
static uint64_t next_change_ms(const struct state *state, uint32_t s) {
    uint64_t next_ms = UINT64_MAX;
    for (uint32_t g = 0; g < state->spec.region_count; g++) {
        uint64_t change_ms = standing_changes_ms(state, s, g);
        uint64_t retry_ms = errors_retry_ms(state, s, g);
        next_ms = change_ms != 0 && change_ms < next_ms ? change_ms : next_ms;
        next_ms = retry_ms > state->time_ms && retry_ms < next_ms ? retry_ms : next_ms;
    }
    return next_ms;
}

/* A region has gone down or come back, and only a TICK says when. */
static bool has_undated_region(const struct state *state) {
    bool has = false;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        for (uint32_t g = 0; g < state->spec.region_count; g++) {
            has = has || standing_changes_ms(state, s, g) == 0;
        }
    }
    return has;
}

/* The next moment, by committed time, at which something ends by that alone: an override, a
 * cooldown, `max_moves`, a standing. UINT64_MAX: nothing does. */
static uint64_t next_end_ms(const struct state *state) {
    uint64_t next_ms = UINT64_MAX;
    for (uint32_t i = 0; i < state->override_count; i++) {
        uint64_t until_ms = state->overrides[i].until_ms;
        next_ms = until_ms != 0 && until_ms < next_ms ? until_ms : next_ms;
    }
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        uint64_t cool_ms = policy_cooldown_end_ms(state, s);
        uint64_t calm_ms = state->services[s].suspect.open ? policy_flapping_end_ms(state, s) : 0;
        uint64_t change_ms = next_change_ms(state, s);
        next_ms = change_ms < next_ms ? change_ms : next_ms;
        next_ms = cool_ms > state->time_ms && cool_ms < next_ms ? cool_ms : next_ms;
        next_ms = calm_ms > state->time_ms && calm_ms < next_ms ? calm_ms : next_ms;
    }
    return next_ms;
}

/* By the clocks of a majority: a TICK will show it, now or in a moment. */
static bool has_come(const struct round *r, uint64_t end_ms) {
    struct clocks clocks;
    if (end_ms == UINT64_MAX) {
        return false;
    }
    clocks_read(r->state, r->input, &clocks);
    return clocks.agree && clocks.wall_ms >= end_ms;
}

/* TICKs that something in committed state waits for. A steady group needs none. While a window is
 * ripe they come only as often as it needs them itself: each one asks for younger evidence, and
 * with one a second the second service of a dead region might never be decided on. */
static void want_due_tick(struct round *r) {
    const struct state *state = r->state;
    uint64_t age_ms = tick_age_ms(r);
    bool ripe = false;
    bool execution = false;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (state->services[s].suspect.open) {
            struct citations citations;
            policy_cite(state, r->input, s, &citations);
            ripe = ripe || window_is_ripe(state, s, &citations);
        }
        execution = execution || execution_is_moving(&state->services[s].execution);
    }
    uint64_t end_ms = next_end_ms(state);
    bool due = (execution && age_ms > TICK_IN_EXECUTION_MS) ||
               (age_ms > TICK_AT_END_MS && has_undated_region(state)) ||
               (age_ms > TICK_FOR_EXPIRY_MS && end_ms != UINT64_MAX);
    bool ends = age_ms > TICK_AT_END_MS && has_come(r, end_ms);
    r->wants_tick = r->wants_tick || ends || (due && (!ripe || tick_is_too_old_to_decide(r)));
}

static void propose_suspect(struct round *r, uint32_t s) {
    const struct state *state = r->state;
    const struct service *service = &state->services[s];
    if (!service_is_managed(service) || service->suspect.open ||
        move_holds_failover(service, true) ||
        state_override(state, OVERRIDE_MAINTENANCE, service->name,
                       region_name(state, service->active)) != NULL) {
        return;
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
    struct command *command = propose(r, COMMAND_SUSPECT);
    if (command != NULL) {
        command->suspect.service = s;
        command->suspect.region = service->active;
    }
}

/* The first region that records point to, and for which a repair may begin; or would after a TICK.
 */
static uint32_t find_repair(const struct round *r, uint32_t s) {
    for (uint32_t g = 0; g < r->state->spec.region_count; g++) {
        const char *why;
        enum core_error error = r->input->stray_zones[s][g] == 0
                                    ? CORE_NO_REGION
                                    : repair_refusal(r->state, s, g, &why);
        if (error == CORE_OK ||
            (error == CORE_LIMIT && has_come(r, repair_limit_end_ms(&r->state->services[s])))) {
            return g;
        }
    }
    return NONE_INDEX;
}

static void propose_repair(struct round *r, uint32_t s) {
    const struct state *state = r->state;
    uint32_t region = find_repair(r, s);
    if (region == NONE_INDEX || policy_lacks_history(state, r->input, s)) {
        return;
    }
    if (tick_age_ms(r) > TICK_FRESH_MS) {
        r->wants_tick = true;
        return;
    }
    bool is_allowed = state->time_ms >= repair_limit_end_ms(&state->services[s]);
    struct command *command = is_allowed ? propose(r, COMMAND_REPAIR) : NULL;
    if (command != NULL) {
        command->repair = (struct command_repair){.spec_index = state->spec_index,
                                                  .epoch = state->services[s].epoch + 1,
                                                  .tick_index = state->tick_index,
                                                  .service = s,
                                                  .region = region,
                                                  .zones = r->input->stray_zones[s][region]};
    }
}

static void propose_note(struct round *r, uint32_t s, enum suspect_note note, uint32_t to,
                         uint32_t failing, const struct gate_reading gates[GATE_COUNT]) {
    const struct suspect *suspect = &r->state->services[s].suspect;
    bool told = note == NOTE_BLOCKED ? (failing & ~suspect->noted_gates) == 0
                                     : suspect->note == (uint32_t)note;
    struct command *command = told ? NULL : propose(r, COMMAND_NOTE);
    if (command != NULL) {
        command->note = (struct command_note){.service = s,
                                              .suspect_index = suspect->index,
                                              .note = note,
                                              .to = to,
                                              .failing_gates = failing};
        memcpy(command->note.gates, gates, sizeof command->note.gates);
        policy_view_set(r->state, r->input, s, &command->note.mongo);
    }
}

/* NULL: there is no room for the command, or no plan. */
static struct command_decide *propose_move(struct round *r, enum command_kind kind, uint32_t s,
                                           uint32_t to,
                                           const struct gate_reading gates[GATE_COUNT]) {
    const struct service *service = &r->state->services[s];
    struct command *command = propose(r, kind);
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
    policy_view_set(r->state, r->input, s, &c->mongo);
    if (policy_plan(r->state, s, EXECUTION_FAILOVER, to, 0, &c->mongo, &c->plan) != CORE_OK) {
        r->out->count--;
        return NULL;
    }
    return c;
}

static void propose_decide(struct round *r, uint32_t s, uint32_t to,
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

/* An open window: a TICK shortly before its end, which dates the evidence; then DECIDE, or what
 * mode and gates make of it. */
static void propose_in_window(struct round *r, uint32_t s) {
    const struct state *state = r->state;
    const struct spec_service *spec = &state->spec.services[s];
    struct citations citations;
    struct gate_reading gates[GATE_COUNT];
    enum gate why_not[REGION_MAX];
    policy_cite(state, r->input, s, &citations);
    uint32_t to = policy_choose_target(state, r->input, s, why_not);
    uint32_t failing = policy_read_gates(state, r->input, s, to, true, 0, NULL, gates);
    const uint32_t evidence = GATE_BIT(GATE_VERDICT) | GATE_BIT(GATE_CONFIRMED);
    uint32_t others = failing & ~evidence;
    if (!window_is_ripe(state, s, &citations)) {
        return;
    }
    if (tick_is_too_old_to_decide(r) || state->tick_index < state->services[s].suspect.index) {
        if (others == 0) {
            r->wants_tick = true;
            return;
        }
    }
    if (others == GATE_BIT(GATE_TARGET_HEALTHY) &&
        gates[GATE_TARGET_HEALTHY].value == GATE_TARGET_WAS_DOWN) {
        return; /* passes by itself within `confirm`: nobody is needed */
    }
    bool confirmed = citations.majority_age_ms >= steady_confirm_ms(state, s);
    if (failing == 0) {
        propose_decide(r, s, to, &citations, gates);
    } else if (state->feature_level >= 4 && others == GATE_BIT(GATE_MODE) &&
               (failing & evidence) != 0) {
        return; /* a TICK has just come: the note shall have the evidence of the next reports */
    } else if (confirmed && others == GATE_BIT(GATE_MODE)) {
        propose_note(r, s, spec->mode == MODE_ADVISE ? NOTE_ASKED : NOTE_WOULD_HAVE, to, others,
                     gates);
    } else if (confirmed && others != 0) {
        propose_note(r, s, NOTE_BLOCKED, to, others, gates);
    }
}

static void propose_turn(struct round *r, uint32_t s) {
    struct gate_reading gates[GATE_COUNT];
    uint32_t to;
    if (policy_choose_turn(r->state, r->input, s, &to, gates) == GATE_COUNT && to != NONE_INDEX) {
        (void)propose_move(r, COMMAND_TURN, s, to, gates);
    }
}

static void propose_lapse(struct round *r, uint32_t s) {
    const struct execution *execution = &r->state->services[s].execution;
    if (execution->phase != EXECUTION_DECIDED || !execution->automatic ||
        tick_age_ms(r) <= BEGIN_WITHIN_MS) {
        return;
    }
    struct command *command = propose(r, COMMAND_LAPSE);
    if (command != NULL) {
        command->step.service = s;
        command->step.epoch = execution->epoch;
    }
}

void policy_next(const struct state *state, const struct policy_input *input,
                 struct policy_output *out) {
    struct round r = {.state = state, .input = input, .out = out};
    out->count = 0;
    out->again_ms = AGAIN_MS;
    propose_nodes(&r);
    if (out->count > 0) {
        return; /* places of nodes may change */
    }
    propose_feature(&r);
    propose_halt(&r);
    propose_opinions(&r);
    if (out->count > 0) {
        return; /* decide on committed facts */
    }
    want_due_tick(&r);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        propose_turn(&r, s);
        if (state->services[s].execution.phase == EXECUTION_DECIDED) {
            propose_lapse(&r, s);
        } else if (state->services[s].suspect.open) {
            propose_in_window(&r, s);
        } else {
            propose_suspect(&r, s);
            propose_repair(&r, s);
        }
    }
    if (r.wants_tick) {
        propose_tick(&r);
    }
    struct command_slot slot;
    if (state->feature_level >= 2 && schedule_due(state, input, &slot)) {
        struct command *command = propose(&r, COMMAND_SLOT);
        if (command != NULL) {
            command->slot = slot;
        }
    }
}
