#include "runbooks.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "main/node.h"
#include "core/run_nodes.h"
#include "kinds/month.h"
#include "machine/parts.h"
#include "machine/programs.h"
#include "world.h"

#define RUNBOOK_SALT UINT64_C(0x0072756e7302e115)
#define COPIES_WANTED 7 /* more than runs at first: clusters.c */
#define BEFORE_SWITCH_MS UINT64_C(13000)
#define LONG_PROGRAMS 12 /* times as long */
#define HTTP_TIMEOUT_US (5 * SIM_SECOND)

struct sim_runbooks {
    struct sim *sim;
    struct chance chance;
    enum run_failure failures[RUN_STEP_MAX]; /* of the steps with that place */
    bool holds;                              /* nobody moves a service that is being restored */
    bool of_moves;                           /* services have `before_switch` and `after` */
    bool copies_first; /* `before_switch` has a harmless step before the promotion */
    uint64_t length;   /* by which its time-outs are multiplied */
    uint64_t people_every_us, power_every_us;
    uint32_t per_million; /* answers to users that are wrong; and programs that something befalls */
    uint32_t backup_node, lacking_node; /* places among the world's nodes */
};

struct sim_runbooks *runbooks_create(struct sim *sim) {
    struct chance chance;
    chance_seed(&chance, sim->options.seed ^ RUNBOOK_SALT);
    if (!world_with(sim, WITH_RUNBOOKS)) {
        return NULL;
    }
    struct sim_runbooks *runbooks = calloc(1, sizeof *runbooks);
    if (runbooks == NULL) {
        abort();
    }
    runbooks->sim = sim;
    for (uint32_t i = 0; i < RUN_STEP_MAX; i++) {
        bool asks = chance_below(&chance, 2) == 0;
        runbooks->failures[i] =
            asks ? FAILURE_ASK : (enum run_failure)chance_below(&chance, RUN_FAILURE_COUNT);
    }
    runbooks->holds = chance_below(&chance, 2) == 0;
    runbooks->people_every_us = chance_between(&chance, 2, 15) * SIM_SECOND;
    runbooks->power_every_us = chance_between(&chance, 20, 120) * SIM_SECOND;
    runbooks->per_million =
        chance_below(&chance, 4) == 0 ? 0 : (uint32_t)chance_between(&chance, 20000, 300000);
    runbooks->backup_node = (uint32_t)chance_below(&chance, 3);
    runbooks->lacking_node = (uint32_t)chance_below(&chance, 8);
    if (sim->options.month) {
        runbooks->people_every_us *= 600;
        runbooks->power_every_us *= 600;
        runbooks->per_million /= 4;
    } else if (sim->is_calm && !sim->has_rarities) {
        runbooks->people_every_us *= 4;
        runbooks->power_every_us *= 8;
    } else if (sim->is_storm || sim->has_rarities) {
        runbooks->people_every_us = 3 * SIM_SECOND;
        runbooks->power_every_us = 30 * SIM_SECOND;
        runbooks->per_million = 400000;
    }
    chance_seed(&runbooks->chance, chance_next(&chance) ^ sim->options.salt);
    runbooks->of_moves = world_with(sim, WITH_BEFORE_SWITCH);
    runbooks->copies_first = chance_below(&chance, 2) == 0;
    runbooks->length = world_with(sim, WITH_LONG_PROGRAMS) ? LONG_PROGRAMS : 1;
    return runbooks;
}

void runbooks_destroy(struct sim_runbooks *runbooks) {
    free(runbooks);
}

/* --- the spec --- */

static struct spec_run_step *add_step(const struct sim_runbooks *runbooks,
                                      struct spec_runbook *runbook, enum run_step_kind kind,
                                      const char *text, uint64_t timeout_ms) {
    struct spec_run_step *step = &runbook->steps[runbook->step_count];
    *step = (struct spec_run_step){.kind = kind,
                                   .timeout_ms = timeout_ms,
                                   .on_failure = runbooks->failures[runbook->step_count]};
    (void)TEXT_COPY(step->text, text);
    runbook->step_count++;
    return step;
}

static struct spec_runbook *add_runbook(struct spec_service *service, const char *name) {
    assert(service->runbook_count < RUNBOOK_MAX);
    struct spec_runbook *runbook = &service->runbooks[service->runbook_count++];
    (void)TEXT_COPY(runbook->name, name);
    return runbook;
}

static void add_http(const struct sim_runbooks *runbooks, const struct spec_service *service,
                     struct spec_runbook *runbook, uint64_t for_ms) {
    char url[URL_SIZE];
    (void)snprintf(url, sizeof url, RUNBOOK_URL "%s/health", service->name);
    struct spec_run_step *step = add_step(runbooks, runbook, RUN_HTTP, url, 15000);
    step->expect[0] = (struct status_range){200, 399};
    step->expect_count = 1;
    step->for_ms = for_ms;
    (void)TEXT_COPY(step->match, RUNBOOK_ANSWER);
}

/* A restore of a named backup in a named place, on two people's word. */
static void add_places_and_inputs(const struct sim_runbooks *runbooks, struct spec_runbook *restore,
                                  struct spec_runbook *backup) {
    restore->inputs[restore->input_count++] = (struct spec_run_input){"backup", ".+", ""};
    restore->steps[0].by = runbooks->holds ? APPROVER_ANYBODY : APPROVER_ANOTHER;
    (void)TEXT_COPY(restore->steps[1].text, "restore.sh $backup");
    (void)TEXT_COPY(restore->steps[1].on, world_regions[1]);
    (void)TEXT_COPY(backup->steps[0].on, runbooks->sim->nodes[runbooks->backup_node].name);
}

/* The steps may take longer than the whole run is given. */
static void add_runbooks_of_moves(const struct sim_runbooks *runbooks,
                                  struct spec_service *service) {
    struct spec_runbook *before = add_runbook(service, STORE_RUNBOOK);
    if (runbooks->copies_first) {
        (void)add_step(runbooks, before, RUN_PROGRAM, STORE_PREFIX "copy.sh",
                       4000 * runbooks->length);
    }
    /* With `continue`, the spec would say that the store doesn't matter. */
    add_step(runbooks, before, RUN_PROGRAM, STORE_PROGRAM, 6000 * runbooks->length)->on_failure =
        FAILURE_STOP;
    if (service->capacity_count > 0) {
        add_step(runbooks, before, RUN_SCALE, service->capacity[0].name, 4000)->copies = 1;
    }
    (void)add_step(runbooks, before, RUN_PROGRAM, STORE_PREFIX "warm.sh", 10000 * runbooks->length);
    for (uint32_t i = 0; i < before->step_count; i++) {
        enum run_failure *on_failure = &before->steps[i].on_failure;
        *on_failure = *on_failure == FAILURE_ASK ? FAILURE_STOP : *on_failure;
    }
    before->timeout_ms = BEFORE_SWITCH_MS * runbooks->length;
    (void)TEXT_COPY(service->before_switch, before->name);
    database_fill_spec(runbooks->sim, service);
    struct spec_runbook *after = add_runbook(service, "verify");
    add_http(runbooks, service, after, 0);
    after->after_failover = true;
    after->after_switchover = runbooks->holds;
}

uint64_t runbooks_hold_switch_us(const struct sim_runbooks *runbooks) {
    return runbooks != NULL && runbooks->of_moves ? BEFORE_SWITCH_MS * runbooks->length * SIM_MS
                                                  : 0;
}

void runbooks_fill_spec(const struct sim_runbooks *runbooks, struct spec_service *service) {
    if (runbooks->sim->options.month) {
        month_fill_spec(service);
        return;
    }
    if (runbooks->sim->options.of_night) {
        return; /* night_fill_spec() adds the only one */
    }
    struct spec_runbook *restore = add_runbook(service, "restore");
    (void)add_step(runbooks, restore, RUN_APPROVE, "Over what is there?", 0);
    (void)add_step(runbooks, restore, RUN_PROGRAM, "restore.sh latest", 20000);
    (void)add_step(runbooks, restore, RUN_PROGRAM, "check-data.sh", 5000);
    add_http(runbooks, service, restore, 0);
    restore->expect_ms = 30000;
    restore->moves = runbooks->holds ? MOVES_HOLD : MOVES_ALLOW;
    struct spec_runbook *check = add_runbook(service, "check");
    add_http(runbooks, service, check, 3000);
    add_step(runbooks, check, RUN_WAIT, "", 0)->for_ms = 4000;
    add_http(runbooks, service, check, 0);
    struct spec_runbook *backup = add_runbook(service, "backup");
    (void)add_step(runbooks, backup, RUN_PROGRAM, "backup.sh", 10000);
    backup->schedule = (struct spec_schedule){.kind = SCHEDULE_EVERY, .every_ms = 60000};
    backup->counts_as = COUNTS_AS_BACKUP;
    add_places_and_inputs(runbooks, restore, backup);
    struct spec_runbook *drill = add_runbook(service, "drill");
    (void)add_step(runbooks, drill, RUN_SWITCHOVER, world_regions[1], 0);
    add_step(runbooks, drill, RUN_WAIT, "", 0)->for_ms = 2000;
    (void)add_step(runbooks, drill, RUN_NOTIFY, "It is there.", 0);
    add_http(runbooks, service, drill, 0);
    (void)add_step(runbooks, drill, RUN_SWITCHOVER, world_regions[0], 0);
    drill->counts_as = COUNTS_AS_DRILL;
    if (service->capacity_count > 0) {
        const char *name = service->capacity[0].name;
        struct spec_runbook *failure = add_runbook(service, "app-failure");
        add_step(runbooks, failure, RUN_SCALE, name, 20000)->copies = COPIES_WANTED;
        (void)add_step(runbooks, failure, RUN_RESTART, name, 20000);
        add_http(runbooks, service, failure, 0);
    }
    if (runbooks->of_moves) {
        add_runbooks_of_moves(runbooks, service);
    }
}

/* --- what users see --- */

struct answer {
    sim_reply_function function;
    void *context;
    struct sim_reply reply;
};

static void on_answer(void *context) {
    struct answer answer = *(struct answer *)context;
    free(context);
    answer.function(answer.context, &answer.reply);
}

static uint32_t region_of_users(struct sim *sim, const char *service) {
    char address[64];
    target_address(sim->target, 0, service, address);
    return world_region_at(address) == NONE_INDEX ? 0 : world_region_at(address);
}

void runbooks_send(struct sim_runbooks *runbooks, struct sim_node *node,
                   const struct sim_request *request, sim_reply_function function, void *context) {
    struct sim *sim = runbooks->sim;
    struct answer *answer = calloc(1, sizeof *answer);
    char service[NAME_SIZE];
    if (answer == NULL) {
        abort();
    }
    const char *name = request->url + strlen(RUNBOOK_URL);
    (void)snprintf(service, sizeof service, "%.*s", (int)strcspn(name, "/"), name);
    *answer =
        (struct answer){function, context, {.sent = true, .status = 200, .body = RUNBOOK_ANSWER}};
    uint64_t took_us = chance_between(&runbooks->chance, 1000, 100000);
    if (!judge_reaches(sim, node, region_of_users(sim, service))) {
        took_us = HTTP_TIMEOUT_US;
        answer->reply = (struct sim_reply){.sent = true, .body = ""};
        error_fill(&answer->reply.error, ERROR_TIMEOUT, "no answer in time");
    } else if (sim->faults_on && chance_hits(&runbooks->chance, runbooks->per_million)) {
        bool by_status = chance_below(&runbooks->chance, 2) == 0;
        answer->reply.status = by_status ? 503 : 200;
        answer->reply.body = by_status ? RUNBOOK_ANSWER : "sorry";
    } else {
        judge_users_served(sim, service);
    }
    answer->reply.body_bytes = strlen(answer->reply.body);
    sim_at_node(node, sim->now_us + took_us, on_answer, answer, true);
}

/* --- notify's announce.c --- */

struct telling {
    runs_message_sent_cb on_told;
    void *context;
};

static void finish_telling(void *context) {
    struct telling telling = *(struct telling *)context;
    free(context);
    telling.on_told(telling.context, marked_format("1 of 1 told"));
}

/* Some receivers take their time. */
bool messages_send_for_run(struct messages *messages, const struct run *run,
                           messages_told_cb on_told, void *context) {
    struct sim_node *node = sim_current();
    struct chance *chance = &node->sim->runbooks->chance;
    struct telling *telling = malloc(sizeof *telling);
    (void)messages;
    if (telling == NULL) {
        abort();
    }
    *telling = (struct telling){on_told, context};
    judge_run_told(node->sim, run->number);
    sim_at_node(node, sim_now(node->sim) + chance_between(chance, 1000, 3 * SIM_SECOND),
                finish_telling, telling, true);
    return true;
}

/* --- programs --- */

bool runbooks_lacks_program(struct sim_runbooks *runbooks) {
    struct sim *sim = runbooks->sim;
    uint32_t rarer = sim->is_storm || sim->has_rarities ? 1 : 4;
    bool lacks = sim->faults_on && world_has(sim, SIM_PROGRAM_MISSING) &&
                 chance_hits(&runbooks->chance, runbooks->per_million / rarer);
    sim->counts[SIM_PROGRAM_MISSING] += lacks;
    return lacks;
}

bool runbooks_node_lacks(const struct sim_runbooks *runbooks, const struct sim_node *node,
                         const char *command) {
    const struct sim *sim = runbooks->sim;
    return sim->faults_on && world_has(sim, SIM_PROGRAM_MISSING) &&
           node - sim->nodes == runbooks->lacking_node && text_starts_with(command, "restore.sh");
}

static bool befalls(struct sim_runbooks *runbooks, enum sim_fault fault) {
    struct sim *sim = runbooks->sim;
    bool does = sim->faults_on && world_has(sim, fault) &&
                chance_hits(&runbooks->chance, runbooks->per_million);
    sim->counts[fault] += does;
    return does;
}

void runbooks_draw_fate(struct sim_runbooks *runbooks, uint64_t timeout_us,
                        struct runbook_fate *ret) {
    struct chance *chance = &runbooks->chance;
    bool hangs = befalls(runbooks, SIM_PROGRAM_HANGS);
    bool is_quick = !runbooks->sim->options.month &&
                    (runbooks->sim->healed_us != 0 || chance_below(chance, 2) == 0);
    uint64_t most_us = is_quick && timeout_us > 4 * SIM_SECOND ? 4 * SIM_SECOND : timeout_us;
    *ret = (struct runbook_fate){
        .sync_us = chance_between(chance, 1000, 50000),
        .runs_us = hangs ? timeout_us : chance_between(chance, SIM_MS, most_us * 99 / 100),
        .ignores_signals = chance_below(chance, 2) == 0,
        .fails = befalls(runbooks, SIM_PROGRAM_FAILS),
        .is_lost = befalls(runbooks, SIM_PROGRAM_LOST),
    };
}

/* --- people --- */

struct act {
    struct sim_runbooks *runbooks;
    struct sim_node *node;
    uint32_t service;
    uint32_t runbook; /* NONE_INDEX: whatever somebody does who looks at the service's runs */
    bool mends;       /* a store */
};

static struct command *new_command(enum command_kind kind) {
    struct command *command = calloc(1, sizeof *command);
    if (command == NULL) {
        abort();
    }
    command->kind = kind;
    return command;
}

/* As the API does it. */
static void start(const struct act *act, const struct facts *facts, uint32_t runbook) {
    const struct state *state = facts->state;
    uint64_t now_ms = state->time_ms > facts->wall_ms ? state->time_ms : facts->wall_ms;
    const struct spec_service *spec = &state->spec.services[act->service];
    if (runbook >= spec->runbook_count) {
        return; /* the group doesn't know of them yet */
    }
    struct command *command = new_command(COMMAND_RUN);
    memcpy(command->run.service, spec->name, sizeof command->run.service);
    memcpy(command->run.runbook, spec->runbooks[runbook].name, sizeof command->run.runbook);
    command->run.spec_index = state->spec_index;
    command->run.hold_until_ms = run_hold_end_ms(&spec->runbooks[runbook], now_ms);
    command->run.input_count = spec->runbooks[runbook].input_count;
    if (command->run.input_count > 0) {
        command->run.inputs[0] = (struct run_input){"backup", RUNBOOK_BACKUP};
    }
    people_ask(act->node, WISH_RUN, false, command, NULL);
}

static void decide(const struct act *act, const struct state *state, const struct run *run) {
    const struct node *silent = run_silent_node(state, run);
    static const enum run_choice of_failed[] = {CHOICE_RETRY, CHOICE_RETRY, CHOICE_RETRY,
                                                CHOICE_SKIP,  CHOICE_SKIP,  CHOICE_ABORT};
    struct chance *chance = &act->runbooks->chance;
    uint64_t draw = chance_next(chance);
    struct command *command = new_command(COMMAND_RUN_CHOICE);
    struct command_run_choice *c = &command->run_choice;
    c->number = run->number;
    c->step = run->step;
    if (draw % 8 == 0) { /* by an older page, or the wrong word */
        c->step -= c->step > 0;
        c->choice = (enum run_choice)chance_below(chance, RUN_CHOICE_COUNT);
        c->dead_node_id = run->steps[run->step].node_id;
    } else if (run->phase == RUN_ASKS || silent != NULL) {
        c->dead_node_id = silent != NULL ? silent->id : 0;
        c->choice = of_failed[chance_below(chance, ARRAY_LENGTH(of_failed))];
    } else {
        c->choice = run_waits_for_person(run) ? CHOICE_APPROVE : CHOICE_ABORT;
    }
    people_ask(act->node, WISH_RUN_CHOICE, false, command, NULL);
}

/* Any open run of the service that somebody would do something about; NULL: there is none. */
static const struct run *find_run(const struct act *act, const struct state *state) {
    const struct run *found = NULL;
    uint64_t seen = 0;
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        bool is_of_interest = run_waits_for_person(run) || run_silent_node(state, run) != NULL ||
                              chance_below(&act->runbooks->chance, 8) == 0;
        if (run_is_open(run) && is_of_interest &&
            text_equal(run->service, state->services[act->service].name) &&
            chance_below(&act->runbooks->chance, ++seen) == 0) {
            found = run;
        }
    }
    return found;
}

/* An older run of the runbook that waits for a person would keep the new one from starting. */
static void mend(const struct act *act, const struct facts *facts) {
    const struct state *state = facts->state;
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        if (run_waits_for_person(run) && text_equal(run->runbook, STORE_RUNBOOK) &&
            text_equal(run->service, world_services[act->service])) {
            decide(act, state, run);
        }
    }
    start(act, facts, act->runbook);
}

static void do_something(const struct act *act, const struct facts *facts) {
    const struct state *state = facts->state;
    struct chance *chance = &act->runbooks->chance;
    uint32_t count = state->spec.services[act->service].runbook_count;
    const struct run *run = act->runbook == NONE_INDEX ? find_run(act, state) : NULL;
    if (act->mends) {
        mend(act, facts);
    } else if (run != NULL && chance_below(chance, 4) != 0) {
        decide(act, state, run);
    } else if (act->runbook == NONE_INDEX && count > 0) {
        start(act, facts, (uint32_t)chance_below(chance, count));
    } else {
        start(act, facts, act->runbook);
    }
}

/* In the node that led when it was asked. */
static void on_act(void *context) {
    struct act act = *(struct act *)context;
    struct facts facts;
    const struct operator_calls *calls = &act.node->api->calls;
    free(context);
    calls->facts(calls->context, &facts);
    if (facts.leads && act.service < facts.state->spec.service_count) {
        do_something(&act, &facts);
    }
}

static void act_as(struct sim_runbooks *runbooks, uint32_t service, uint32_t runbook, bool mends) {
    struct sim_node *leader = people_leader(runbooks->sim);
    struct act *act = leader == NULL ? NULL : malloc(sizeof *act);
    if (act != NULL) {
        *act = (struct act){runbooks, leader, service, runbook, mends};
        sim_at_node(leader, runbooks->sim->now_us, on_act, act, true);
    }
}

void runbooks_start_all(struct sim_runbooks *runbooks, uint32_t service) {
    const struct state *state = world_newest_state(runbooks->sim);
    const struct spec_service *spec = &state->spec.services[service];
    for (uint32_t i = 0; i < spec->runbook_count; i++) {
        if (spec->runbooks[i].moves == MOVES_ALLOW &&
            !run_step_moves(spec->runbooks[i].steps[0].kind)) {
            act_as(runbooks, service, i, false);
        }
    }
}

void runbooks_mend_store(struct sim_runbooks *runbooks, uint32_t service) {
    const struct state *state = world_newest_state(runbooks->sim);
    uint32_t runbook = state == NULL
                           ? NONE_INDEX
                           : spec_find_runbook(&state->spec.services[service], STORE_RUNBOOK);
    if (runbook != NONE_INDEX) {
        act_as(runbooks, service, runbook, true);
    }
}

/* In the node that led when it was asked. */
static void on_paged(void *context) {
    struct act act = *(struct act *)context;
    const struct state *state = node_state(act.node);
    free(context);
    for (uint32_t i = 0; state != NULL && i < state->run_count; i++) {
        if (state->runs[i].epoch != 0 && run_waits_for_person(&state->runs[i])) {
            decide(&act, state, &state->runs[i]);
        }
    }
}

void runbooks_answer_switchovers(struct sim_runbooks *runbooks) {
    struct sim_node *leader =
        runbooks_hold_switch_us(runbooks) == 0 ? NULL : people_leader(runbooks->sim);
    struct act *act = leader == NULL ? NULL : malloc(sizeof *act);
    if (act != NULL) {
        *act = (struct act){.runbooks = runbooks, .node = leader};
        sim_at_node(leader, runbooks->sim->now_us, on_paged, act, true);
    }
}

static void on_people(void *context) {
    struct sim_runbooks *runbooks = context;
    struct sim *sim = runbooks->sim;
    if (!sim->faults_on) {
        return;
    }
    if (!sim->last_failure.is_near && (sim->unwished >> WISH_RUN & 1) == 0) {
        act_as(runbooks, (uint32_t)chance_below(&runbooks->chance, sim->service_count), NONE_INDEX,
               false);
    }
    uint64_t every_us = runbooks->people_every_us;
    sim_at(sim, sim->now_us + chance_between(&runbooks->chance, every_us / 8, every_us * 15 / 8),
           on_people, runbooks);
}

/* Mostly the leader's, where programs are. */
static void on_power(void *context) {
    struct sim_runbooks *runbooks = context;
    struct sim *sim = runbooks->sim;
    struct sim_node *node = people_leader(sim);
    if (!sim->faults_on) {
        return;
    }
    if (node == NULL || chance_below(&runbooks->chance, 4) == 0) {
        node = &sim->nodes[chance_below(&runbooks->chance, sim->node_count)];
    }
    if (node->alive && !sim->last_failure.is_near && world_has(sim, SIM_MACHINE_DOWN)) {
        sim_count(sim, SIM_MACHINE_DOWN);
        node_kill(node, "its machine goes down");
        programs_power_cut(node);
        if (chance_below(&runbooks->chance, 4) == 0) {
            programs_lose_folder(node);
        }
    }
    uint64_t every_us = runbooks->power_every_us;
    sim_at(sim, sim->now_us + chance_between(&runbooks->chance, every_us / 4, every_us * 7 / 4),
           on_power, runbooks);
}

void runbooks_begin(struct sim_runbooks *runbooks) {
    on_people(runbooks);
    sim_at(runbooks->sim, runbooks->sim->now_us + runbooks->power_every_us, on_power, runbooks);
}
