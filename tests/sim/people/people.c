/* Operators: at random, through the API's own calls on the node that leads (operators/server.h). */
#include <stdlib.h>
#include <string.h>

#include "explain/preview.h"
#include "base/text.h"
#include "core/adoption.h"
#include "core/move.h"
#include "machine/parts.h"
#include "people_private.h"
#include "readings/tries.h"
#include "set/set.h"

#define ORDERED_FOR_MS 3600000

struct act {
    const char *runbook; /* of a try, or NULL */
    struct sim *sim;
    struct sim_node *node;
    enum people_wish wish;
    uint32_t service;
    bool tidies;
    bool is_order; /* people_order() */
    uint32_t region;
};

struct sim_node *people_leader(struct sim *sim) {
    for (uint32_t i = 0; i < sim->node_count; i++) {
        struct sim_node *node = &sim->nodes[i];
        struct replica_status status;
        struct replica *replica = node_replica(node);
        if (replica != NULL && !node->stalled && node->api != NULL) {
            replica_read_status(replica, &status);
            if (status.leads) {
                return node;
            }
        }
    }
    return NULL;
}

static struct command *new_command(enum command_kind kind) {
    struct command *command = calloc(1, sizeof *command);
    if (command == NULL) {
        abort();
    }
    command->kind = kind;
    return command;
}

/* Somebody's own plan: one zone after the other, or one that may fail. The step at the latch may
 * always fail, because no version of Noctua plans a move that depends on its latch. */
static void change_plan(struct sim *sim, struct plan *plan) {
    uint64_t dns = 0;
    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan->steps[i].kind == STEP_DNS) {
            plan->steps[i].needs |= chance_below(&sim->plan_chance, 2) == 0 ? dns : 0;
            bool may_fail = chance_below(&sim->plan_chance, 2) == 0;
            if (plan->steps[i].zone != TARGET_NUMBER_OF_LATCH) {
                plan->steps[i].continue_on_failure = may_fail;
            }
            dns |= UINT64_C(1) << i;
        }
    }
}

uint32_t people_region_of_record(struct sim *sim, uint32_t service) {
    char address[64];
    target_address(sim->target, 0, world_services[service], address);
    return world_region_at(address) == NONE_INDEX ? EAST : world_region_at(address);
}

static void ask_for_move(const struct act *act, const struct facts *facts, enum execution_kind kind,
                         uint32_t to, uint32_t skip) {
    const struct state *state = facts->state;
    struct move_preview preview;
    struct try_obstacle obstacle;
    /* The API refuses an order whose preview fails. Other people try apply's own checks. */
    if (preview_move(facts, act->service, kind, to, skip, &preview) != CORE_OK ||
        (act->is_order &&
         (preview.failing != 0 || readings_forbid_operation(facts->readings, state, act->service,
                                                            kind, preview.to, &obstacle)))) {
        return;
    }
    bool of_admin = execution_kind_is_of_admin(kind);
    struct command *command = new_command(of_admin ? COMMAND_ADOPT : COMMAND_MOVE);
    struct command_move *c = &command->move;
    preview_to_command(state, &preview, c);
    if (!act->is_order) {
        change_plan(act->sim, &c->plan);
    }
    people_ask(act->node, act->wish, act->tidies, command, NULL);
}

static void move(const struct act *act, const struct facts *facts, enum execution_kind kind) {
    const struct state *state = facts->state;
    const struct service *service = &state->services[act->service];
    bool moves = execution_kind_moves(kind);
    uint32_t active = service->adopted ? service->active : EAST;
    uint32_t other = act->sim->last_failure.is_near ? world_standby_of(active)
                                                    : world_draw_other(act->sim, active);
    uint32_t to = moves ? other : active;
    if (kind == EXECUTION_ADOPT && service_awaits_adoption(service)) {
        loss_adopt(act->node, facts, act->service);
        return;
    }
    if (kind == EXECUTION_ADOPT) { /* as the record says */
        to = people_region_of_record(act->sim, act->service);
    }
    if (kind == EXECUTION_STANDBY && chance_below(&act->sim->chance, 4) != 0) {
        to = other;
    }
    if (moves && service->half_moved && chance_below(&act->sim->chance, 3) != 0) {
        const struct sim_set *set = act->service == 0 ? act->sim->set : NULL;
        bool is_left_out = set != NULL && !set_has_voter(set, active); /* by a forced config */
        to = is_left_out ? to : active;
    }
    uint32_t skip = 0;
    bool is_careful = act->sim->is_calm && !act->tidies && chance_below(&act->sim->chance, 4) != 0;
    /* Without watched databases, their gates draw no numbers, so that seeds keep their worlds. */
    unsigned gate_count = database_is_watched(act->sim) ? GATE_COUNT : GATE_DATABASE_TARGET;
    for (unsigned gate = 0; gate < gate_count && !is_careful; gate++) {
        bool skips = gate_is_manual((enum gate)gate) && chance_below(&act->sim->chance, 3) != 0;
        skip |= skips && kind != EXECUTION_PREPARE ? GATE_BIT(gate) : 0;
    }
    ask_for_move(act, facts, kind, to, skip);
}

/* During a move, a region to which the move might be turned. To end a maintenance, its region. */
static uint32_t maintenance_region(const struct act *act, const struct state *state, bool end) {
    const struct service *service = &state->services[act->service];
    for (uint32_t r = 0; end && r < state->spec.region_count; r++) {
        if (state_override(state, OVERRIDE_MAINTENANCE, service->name, world_regions[r]) != NULL) {
            return r;
        }
    }
    bool moves =
        execution_is_open(&service->execution) && execution_kind_moves(service->execution.kind);
    return moves ? world_draw_other(act->sim, service->execution.to) : WEST;
}

static void override(const struct act *act, const struct facts *facts, enum override_kind kind,
                     bool end) {
    struct command *command = new_command(end ? COMMAND_OVERRIDE_END : COMMAND_OVERRIDE);
    struct command_override *c = &command->override;
    c->kind = kind;
    memcpy(c->service, facts->state->services[act->service].name, sizeof c->service);
    if (kind == OVERRIDE_MAINTENANCE) {
        uint32_t region = act->is_order ? act->region : maintenance_region(act, facts->state, end);
        memcpy(c->region, facts->state->spec.regions[region].name, sizeof c->region);
    }
    if (!end) {
        uint64_t from_ms =
            facts->state->time_ms > facts->wall_ms ? facts->state->time_ms : facts->wall_ms;
        uint64_t most_ms = chance_below(&act->sim->chance, 4) == 0 ? 120000 : 20000;
        c->until_ms = from_ms + (act->is_order ? ORDERED_FOR_MS
                                               : chance_between(&act->sim->chance, 1000, most_ms));
    }
    people_ask(act->node, act->wish, act->tidies, command, NULL);
}

static void choose(const struct act *act, const struct facts *facts, enum command_kind kind) {
    const struct service *service = &facts->state->services[act->service];
    struct command *command = new_command(kind);
    struct command_choice *c = &command->choice;
    memcpy(c->service, service->name, sizeof c->service);
    c->epoch = kind == COMMAND_APPROVE ? service->epoch + 1 : service->execution.epoch;
    if (kind == COMMAND_APPROVE) {
        bool of_the_last = service->epoch > 0 && chance_below(&act->sim->chance, 3) == 0;
        c->epoch -= of_the_last; /* that's what stood on the page */
        uint32_t to = move_turn_destination(facts->state, act->service); /* as the page says */
        to = to != NONE_INDEX
                 ? to
                 : world_draw_other(act->sim, service->adopted ? service->active : EAST);
        memcpy(c->to, facts->state->spec.regions[to].name, sizeof c->to);
    }
    for (uint32_t i = 0; kind == COMMAND_RELEASE && i < service->execution.step_count; i++) {
        const struct step *step = &service->execution.steps[i];
        bool waits = (step->kind == STEP_CAPACITY && step->phase == STEP_INTENDED) ||
                     (step->kind == STEP_DNS && act->sim->options.staging == STAGING_STUCK_RECORDS);
        if (!step_is_ended(step->phase) && (step->attempts > 0 || waits)) {
            memcpy(c->step, step->name, sizeof c->step);
        }
    }
    people_ask(act->node, act->wish, act->tidies, command, NULL);
}

static void apply_spec(const struct act *act, const struct facts *facts) {
    struct sim *sim = act->sim;
    struct spec *spec = world_make_spec(sim);
    bool is_first = facts->state->spec_index == 0;
    sim->has_spec_in_faults |= sim->healed_us == 0;
    for (uint32_t s = 0; act->tidies && !is_first && s < spec->service_count; s++) {
        spec->services[s].policy.max_moves = 16;
    }
    if (!is_first && !act->tidies) {
        struct spec_service *service = &spec->services[act->service];
        service->mode = chance_below(&sim->chance, 3) == 0
                            ? (enum service_mode)chance_below(&sim->chance, SERVICE_MODE_COUNT)
                            : sim->usual;
        service->policy.cooldown_ms = chance_below(&sim->chance, 30) * 1000;
        sim_say(sim, "somebody", "wants mode %s for %s", mode_text(service->mode), service->name);
        uint64_t most = chance_below(&sim->chance, 2) == 0 ? 2 : 16;
        service->policy.max_moves = (uint32_t)chance_between(&sim->chance, 1, most);
        service->policy.max_moves_window_ms = chance_between(&sim->chance, 20, 3600) * 1000;
        if (sim->lease_ms > 0) {
            service->policy.lease_ms = chance_between(&sim->chance, 2, 8) * 1000;
        }
    }
    struct command *command = new_command(COMMAND_SPEC);
    command->spec.spec = spec;
    command->spec.text = "version: 1\n";
    command->spec.text_size = 11;
    command->spec.expected_index = facts->state->spec_index;
    people_ask(act->node, act->wish, act->tidies, command, spec);
}

struct reading {
    struct sim *sim;
    struct sim_node *node;
    uint64_t answered_index;
};

static void on_read(void *context, enum error_code error) {
    struct reading *reading = context;
    const struct state *state = node_state(reading->node);
    if (error == ERROR_OK && state != NULL) {
        judge_read(reading->sim, reading->answered_index, state->applied_index);
        reading->sim->wishes[WISH_READ].accepted++;
    }
    free(reading);
}

/* As a query of the API does it. */
static void read_state(const struct act *act) {
    struct operator_calls *calls = &act->node->api->calls;
    struct reading *reading = malloc(sizeof *reading);
    if (reading == NULL) {
        abort();
    }
    *reading = (struct reading){act->sim, act->node, judge_answered_index(act->sim)};
    act->sim->wishes[WISH_READ].asked++;
    calls->barrier(calls->context, on_read, reading);
}

static void wish(const struct act *act, const struct facts *facts) {
    switch (act->wish) {
    case WISH_ADOPT:
        move(act, facts, EXECUTION_ADOPT);
        break;
    case WISH_FAILOVER:
        move(act, facts, EXECUTION_FAILOVER);
        break;
    case WISH_SWITCHOVER:
        move(act, facts, EXECUTION_SWITCHOVER);
        break;
    case WISH_REPAIR:
        move(act, facts, EXECUTION_REPAIR);
        break;
    case WISH_PREPARE:
        move(act, facts, EXECUTION_PREPARE);
        break;
    case WISH_RELEASE:
        move(act, facts, EXECUTION_RELEASE);
        break;
    case WISH_STANDBY:
        move(act, facts, EXECUTION_STANDBY);
        break;
    case WISH_VETO:
        override(act, facts, OVERRIDE_VETO, false);
        break;
    case WISH_PAUSE:
        override(act, facts, OVERRIDE_PAUSE, false);
        break;
    case WISH_MAINTENANCE:
        override(act, facts, OVERRIDE_MAINTENANCE, false);
        break;
    case WISH_END:
        override(act, facts,
                 (enum override_kind)chance_below(&act->sim->chance, OVERRIDE_KIND_COUNT), true);
        break;
    case WISH_CANCEL:
        choose(act, facts, COMMAND_CANCEL);
        break;
    case WISH_RELEASE_STEP:
        choose(act, facts, COMMAND_RELEASE);
        break;
    case WISH_APPROVE:
        choose(act, facts, COMMAND_APPROVE);
        break;
    case WISH_REJECT:
        choose(act, facts, COMMAND_REJECT);
        break;
    case WISH_SPEC:
        apply_spec(act, facts);
        break;
    case WISH_READ:
        read_state(act);
        break;
    case WISH_OF_SET:
    case WISH_RUN: /* runbooks.c */
    case WISH_RUN_CHOICE:
    case WISH_COUNT:
        break;
    }
}

static void ask_for_try(const struct act *act, const struct facts *facts) {
    if (act->runbook == NULL) {
        ask_for_move(act, facts, EXECUTION_TRY, preview_choose_tried(facts, act->service), 0);
        return;
    }
    struct command *command = new_command(COMMAND_RUN);
    (void)TEXT_COPY(command->run.service, facts->state->services[act->service].name);
    (void)TEXT_COPY(command->run.runbook, act->runbook);
    command->run.spec_index = facts->state->spec_index;
    people_ask(act->node, WISH_RUN, false, command, NULL);
}

static void order(const struct act *act, const struct facts *facts) {
    if (act->wish == WISH_STANDBY) {
        ask_for_try(act, facts);
    } else if (act->wish == WISH_FAILOVER || act->wish == WISH_SWITCHOVER) {
        ask_for_move(act, facts,
                     act->wish == WISH_FAILOVER ? EXECUTION_FAILOVER : EXECUTION_SWITCHOVER,
                     act->region, 0);
    } else {
        override(act, facts, OVERRIDE_MAINTENANCE, act->wish == WISH_END);
    }
}

/* In the node that led when it was asked. */
static void on_act(void *context) {
    struct act *act = context;
    struct facts facts;
    struct operator_calls *calls = &act->node->api->calls;
    calls->facts(calls->context, &facts);
    if (facts.leads && (act->wish == WISH_SPEC || act->service < facts.state->spec.service_count)) {
        (act->is_order ? order : wish)(act, &facts);
    }
    free(act);
}

static void act_at(struct sim_node *node, struct act wanted) {
    struct act *act = malloc(sizeof *act);
    if (act == NULL) {
        abort();
    }
    *act = wanted;
    act->sim = node->sim;
    act->node = node;
    sim_at_node(node, node->sim->now_us, on_act, act, true);
}

void people_act_as(struct sim *sim, enum people_wish wish, uint32_t service, bool tidies) {
    struct sim_node *leader = people_leader(sim);
    if (leader != NULL) {
        act_at(leader, (struct act){.wish = wish, .service = service, .tidies = tidies});
    }
}

void people_try(struct sim *sim, const char *runbook) {
    struct sim_node *leader = people_leader(sim);
    if (leader != NULL) {
        act_at(leader,
               (struct act){
                   .wish = WISH_STANDBY, .tidies = true, .is_order = true, .runbook = runbook});
    }
}

void people_order(struct sim *sim, enum people_wish wish, uint32_t region) {
    struct sim_node *leader = people_leader(sim);
    if (leader != NULL) {
        act_at(leader,
               (struct act){.wish = wish, .tidies = true, .is_order = true, .region = region});
    }
}

void people_cancel(struct sim *sim) {
    people_act_as(sim, WISH_CANCEL, 0, false);
}

void people_release_step(struct sim *sim) {
    people_act_as(sim, WISH_RELEASE_STEP, 0, false);
}

/* Of each that thinks that it leads. */
static void read_everywhere(struct sim *sim) {
    for (uint32_t i = 0; i < sim->node_count; i++) {
        struct sim_node *node = &sim->nodes[i];
        struct replica_status status;
        struct replica *replica = node_replica(node);
        if (replica != NULL && node->api != NULL) {
            replica_read_status(replica, &status);
            if (status.leads) {
                act_at(node, (struct act){.wish = WISH_READ});
            }
        }
    }
}

bool people_may_wish(const struct sim *sim, enum people_wish wish) {
    return (sim->unwished >> wish & 1) == 0;
}

void people_ask_for(struct sim *sim, enum people_wish wish, uint32_t service) {
    if (people_may_wish(sim, wish)) {
        people_act_as(sim, wish, service, false);
    }
}

const struct state *people_leader_state(struct sim *sim) {
    const struct sim_node *leader = people_leader(sim);
    return leader == NULL ? NULL : node_state(leader);
}

/* What somebody who looks at the service is likely to do. */
static enum people_wish likely_wish(struct sim *sim, const struct service *service) {
    static const enum people_wish in_a_move[] = {WISH_CANCEL, WISH_RELEASE_STEP, WISH_RELEASE_STEP,
                                                 WISH_PAUSE, WISH_END};
    static const enum people_wish at_rest[] = {WISH_FAILOVER, WISH_SWITCHOVER};
    if (execution_is_open(&service->execution)) {
        return in_a_move[chance_below(&sim->chance, ARRAY_LENGTH(in_a_move))];
    }
    if (service->half_moved && chance_below(&sim->chance, 3) == 0) {
        return WISH_REPAIR;
    }
    return service->adopted && !service->released
               ? at_rest[chance_below(&sim->chance, ARRAY_LENGTH(at_rest))]
               : WISH_ADOPT;
}

bool people_act(struct sim *sim) {
    /* A release of the whole service is rare: it ends everything that is of interest. */
    static const enum people_wish wishes[] = {
        WISH_ADOPT,       WISH_ADOPT,      WISH_ADOPT,        WISH_FAILOVER,     WISH_FAILOVER,
        WISH_FAILOVER,    WISH_SWITCHOVER, WISH_SWITCHOVER,   WISH_SWITCHOVER,   WISH_VETO,
        WISH_PAUSE,       WISH_END,        WISH_END,          WISH_CANCEL,       WISH_CANCEL,
        WISH_MAINTENANCE, WISH_APPROVE,    WISH_RELEASE_STEP, WISH_RELEASE_STEP, WISH_REPAIR,
        WISH_REJECT,      WISH_RELEASE,
    };
    const struct state *state = people_leader_state(sim);
    uint32_t service = (uint32_t)chance_below(&sim->chance, sim->service_count);
    enum people_wish wish = wishes[chance_below(&sim->chance, ARRAY_LENGTH(wishes))];
    if (state != NULL && service < state->spec.service_count &&
        chance_below(&sim->chance, 2) == 0) {
        wish = likely_wish(sim, &state->services[service]);
    }
    if (people_may_wish(sim, wish)) {
        people_act_as(sim, wish, service, false);
    }
    read_everywhere(sim);
    return false;
}

struct news {
    struct sim *sim;
    enum people_wish wish;
    uint32_t service;
    bool is_of_last_failure;
};

static void on_news(void *context) {
    struct news news = *(struct news *)context;
    free(context);
    /* With slow checks a reaction may come minutes late. It must not meet the last failure. */
    bool is_outdated = news.sim->last_failure.is_near && !news.is_of_last_failure;
    if (!is_outdated && people_may_wish(news.sim, news.wish)) {
        people_act_as(news.sim, news.wish, news.service, false);
    }
}

static void act_between(struct sim *sim, enum people_wish wish, uint32_t service, uint64_t least_us,
                        uint64_t most_us) {
    struct news *news = malloc(sizeof *news);
    if (news == NULL) {
        abort();
    }
    *news = (struct news){sim, wish, service, sim->last_failure.is_near};
    sim_at(sim, sim->now_us + chance_between(&sim->chance, least_us, most_us), on_news, news);
}

static void act_later(struct sim *sim, enum people_wish wish, uint32_t service,
                      uint64_t within_us) {
    act_between(sim, wish, service, 0, within_us);
}

void people_hear_of(struct sim *sim, uint32_t service) {
    static const enum people_wish wishes[] = {WISH_VETO,        WISH_VETO,   WISH_PAUSE,
                                              WISH_MAINTENANCE, WISH_REJECT, WISH_APPROVE};
    uint64_t within_us = (sim->confirm_ms + paces_notice_ms(sim, service) + 1500) * SIM_MS;
    bool asked = sim->usual == MODE_ADVISE;
    enum people_wish wish = wishes[chance_below(&sim->chance, ARRAY_LENGTH(wishes))];
    if (sim->faults_on && (asked || chance_below(&sim->chance, 4) == 0)) {
        act_later(sim, asked ? WISH_APPROVE : wish, service, within_us);
    }
}

/* In the call that applies the decision: what is asked for comes into the log behind it, and before
 * anything of the move. */
static void act_at_once(struct sim_node *node, enum people_wish wish, uint32_t service) {
    struct act *act = malloc(sizeof *act);
    if (act == NULL) {
        abort();
    }
    *act = (struct act){.sim = node->sim, .node = node, .wish = wish, .service = service};
    on_act(act);
}

void people_hear_of_decision(struct sim *sim, uint32_t service) {
    static const enum people_wish wishes[] = {WISH_VETO, WISH_VETO, WISH_PAUSE, WISH_CANCEL};
    if (!sim->faults_on || chance_below(&sim->chance, 3) != 0) {
        return;
    }
    enum people_wish wish = wishes[chance_below(&sim->chance, ARRAY_LENGTH(wishes))];
    struct sim_node *leader = people_leader(sim);
    if (chance_below(&sim->chance, 2) == 0 || leader != sim_current()) {
        act_later(sim, wish, service, 20 * SIM_MS);
    } else if (people_may_wish(sim, wish)) {
        act_at_once(leader, wish, service);
    }
}

void people_hear_of_run(struct sim *sim, uint32_t service, uint32_t step) {
    uint64_t draw = sim->faults_on ? chance_below(&sim->chance, 6) : UINT64_MAX;
    if (draw == 0 || (draw < 3 && step > 0)) {
        act_later(sim, draw == 0 ? WISH_PAUSE : WISH_CANCEL, service, 2 * SIM_SECOND);
    }
}

void people_hear_of_setback(struct sim *sim, uint32_t service) {
    static const enum people_wish wishes[] = {WISH_VETO, WISH_PAUSE, WISH_MAINTENANCE};
    people_act_as(sim, wishes[chance_below(&sim->chance, ARRAY_LENGTH(wishes))], service, false);
}

/* In haste, or one thing after the other: first the records, then a move. */
void people_follow_up(struct sim *sim, const char *service_name) {
    static const enum people_wish wishes[] = {WISH_FAILOVER, WISH_SWITCHOVER, WISH_ADOPT};
    uint32_t service = (uint32_t)(service_name[3] - '1'); /* svc1, svc2 */
    if (chance_below(&sim->chance, 2) == 0) {
        act_between(sim, WISH_REPAIR, service, SIM_SECOND, 3 * SIM_SECOND);
        act_between(sim, wishes[chance_below(&sim->chance, 2)], service, 8 * SIM_SECOND,
                    14 * SIM_SECOND);
        return;
    }
    for (int i = 0; i < 3; i++) {
        act_later(sim, wishes[chance_below(&sim->chance, ARRAY_LENGTH(wishes))], service,
                  10 * SIM_SECOND);
    }
}

void people_plan_switchover(struct sim *sim, uint32_t service, uint64_t after_us) {
    act_between(sim, WISH_SWITCHOVER, service, after_us, after_us + 10 * SIM_SECOND);
}

void people_first_spec(struct sim *sim) {
    people_act_as(sim, WISH_SPEC, 0, true);
}

bool people_change_spec(struct sim *sim) {
    people_act_as(sim, WISH_SPEC, (uint32_t)chance_below(&sim->chance, sim->service_count), false);
    return false;
}
