/* Runs of runbooks (docs/topics/runbooks.md): each program once for each time that it was
 * committed, steps in their order, none while the service moves, and no end that isn't so. */
#include <string.h>

#include "base/shell_words.h"
#include "base/text.h"
#include "executor/runs.h"
#include "machine/programs.h"
#include "outside/runbooks.h"
#include "private.h"

#define SILENT_MS 70000 /* a program's node, before it is given up */
#define BEGINS_MS 10000
#define FINDS_NODE_MS 30000
#define START_WITHIN_US (11 * SIM_SECOND) /* local_programs.c, and a wall clock that drifts */

static const struct judged_run *find_judged(const struct judged *judged, uint64_t number) {
    for (uint32_t i = 0; i < RUN_MAX; i++) {
        if (judged->runs[i].number == number) {
            return &judged->runs[i];
        }
    }
    return NULL;
}

/* --- what runs do outside --- */

/* "svc1/1.r45/2", and ".1" behind it after a retry. */
bool judged_is_of_run(const char *id) {
    const char *slash = strchr(id, '/');
    const char *dot = slash == NULL ? NULL : strchr(slash, '.');
    return dot != NULL && dot[1] == 'r';
}

void judge_run_acted(struct sim *sim, const char *id, uint32_t before, uint32_t after) {
    if (!judged_has_eid(&sim->judged->run_steps, id)) {
        sim_broken(sim, "a run's step is committed first (25)", "copies were changed for '%s'", id);
    }
    if (after < before) {
        sim_broken(sim, "runs lower no capacity (23)", "%s: %u to %u", id, before, after);
    }
}

void judge_users_served(struct sim *sim, const char *service) {
    sim->judged->served_us[service[3] - '1'] = sim->now_us; /* svc1, svc2 */
}

void judge_run_told(struct sim *sim, uint64_t number) {
    const struct judged_run *kept = find_judged(sim->judged, number);
    if (kept == NULL || !judged_has_eid(&sim->judged->run_steps, kept->id)) {
        sim_broken(sim, "a run's step is committed first (25)", "people are told for run %llu",
                   (unsigned long long)number);
    }
}

/* The run whose current step has that id, as the node knows it; NULL: there is none. */
static const struct run *find_run(const struct state *state, const char *id) {
    for (uint32_t i = 0; i < state->run_count; i++) {
        char other[EID_SIZE];
        run_step_eid(&state->runs[i], state->incarnation, other);
        if (text_equal(id, other)) {
            return &state->runs[i];
        }
    }
    return NULL;
}

const struct run *judged_find_run_of_move(const struct state *state, uint32_t service) {
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        if (run->epoch != 0 && run_is_open(run) &&
            text_equal(run->service, state->services[service].name)) {
            return run;
        }
    }
    return NULL;
}

static void judge_place_and_input(struct sim_node *node, const struct run *run,
                                  const char *command) {
    const struct spec_run_step *step = &run->steps[run->step].what;
    char text[RUN_TEXT_SIZE];
    char *words[2];
    size_t count = 0;
    if (step->on[0] != '\0' && !text_equal(step->on, node->name) &&
        !text_equal(step->on, node->region)) {
        sim_broken(node->sim, "a program starts where the spec says (26)", "%s on %s", command,
                   node->name);
    }
    if (run->epoch != 0 && text_equal(node->region, run->from)) {
        sim_broken(node->sim, "before_switch runs outside the old region (27)", "%s on %s", command,
                   node->name);
    }
    (void)TEXT_COPY(text, command);
    if (strchr(step->text, '$') != NULL && (!shell_words_split(text, words, 2, &count) ||
                                            count != 2 || !text_equal(words[1], RUNBOOK_BACKUP))) {
        sim_broken(node->sim, "an input is one argument (25)", "%s", command);
    }
}

void judge_program(struct sim_node *node, const char *id, const char *command) {
    struct sim *sim = node->sim;
    struct judged *judged = sim->judged;
    const struct run *run = find_run(node_state(node), id);
    const struct run_step *step = run == NULL ? NULL : &run->steps[run->step];
    struct replica_status status;
    if (programs_has_begun(sim, id)) {
        sim_broken(sim, "a program starts once (26)", "%s on %s", id, node->name);
    }
    if (!judged_has_eid(&judged->run_steps, id) || step == NULL ||
        step->phase != RUN_STEP_STARTED) {
        sim_broken(sim, "a run's step is committed first (25)", "%s on %s", id, node->name);
    }
    replica_read_status(node_replica(node), &status);
    if (step->node_id != node->id || step->boot != status.boot) {
        sim_broken(sim, "a program starts where the log says (26)", "%s on %s", id, node->name);
    }
    judge_place_and_input(node, run, command);
    const struct judged_run *kept = find_judged(judged, run->number);
    bool is_late =
        kept != NULL && kept->step == run->step && sim->now_us > kept->started_us + START_WITHIN_US;
    if (is_late && sim->counts[SIM_CLOCK_JUMP] == 0) {
        sim_broken(sim, "a program starts at once or never (26)", "%s, %.1f s late", id,
                   (double)(sim->now_us - kept->started_us) / 1e6);
    }
    if (kept != NULL && kept->has_failed) {
        sim_broken(sim, "what has failed doesn't start (26)", "%s on %s", id, node->name);
    }
}

/* --- one step, after each command --- */

/* Where its steps are to work. */
static const char *region_of(const struct state *state, const struct run *run) {
    const struct service *service = &state->services[state_find_service(state, run->service)];
    return world_regions[run->epoch != 0 ? service->execution.to : service->active];
}

/* An unknown step counts as failed in a run that waits for nobody: one that began by itself, unless
 * it stands before the switch of a switchover. */
static bool is_behind(const struct run *run, const struct run_step *step) {
    bool waits_for_nobody = run->scheduled && (run->epoch == 0 || run->never_asks);
    bool has_failed =
        step->phase == RUN_STEP_FAILED || (step->phase == RUN_STEP_UNKNOWN && waits_for_nobody);
    return step->phase == RUN_STEP_DONE || step->phase == RUN_STEP_SKIPPED ||
           (has_failed && step->what.on_failure == FAILURE_CONTINUE);
}

static void judge_order_of(struct sim *sim, const struct run *run) {
    for (uint32_t i = 0; i < run->step_count; i++) {
        const struct run_step *step = &run->steps[i];
        bool fits = i < run->step ? is_behind(run, step)
                                  : i == run->step || step->phase == RUN_STEP_WAITING;
        if (!fits) {
            sim_broken(sim, "a run's steps in their order (25)",
                       "%s %llu is at step %u, and %u is %s", run->runbook,
                       (unsigned long long)run->number, run->step + 1, i + 1,
                       run_step_phase_text(step->phase));
        }
    }
}

/* By the judge's own rules of what holds others up, as it was before this command. */
static void judge_start(struct sim *sim, const struct state *state, const struct run *run,
                        const char *id) {
    uint32_t s = state_find_service(state, run->service);
    const struct run_step *step = &run->steps[run->step];
    const struct judged_service *kept = &sim->judged->services[s];
    bool may_pass = (kept->open.only_dns || run->epoch == kept->opened_epoch) &&
                    !run_step_moves(step->what.kind);
    if (kept->open_index != 0 && kept->open.yielding == YIELDS_TO_NONE && !may_pass) {
        sim_broken(sim, "no step starts while the service moves (27)", "%s in epoch %llu", id,
                   (unsigned long long)kept->opened_epoch);
    }
    judge_users_run_step(sim, state, run);
    if (!text_equal(step->region, region_of(state, run))) {
        sim_broken(sim, "a run works where the service is (27)", "%s in %s", id, step->region);
    }
}

/* Only what a leader has said of it: a person, a move or a new spec ends it whatever it does. */
static void judge_result(struct sim *sim, const struct state *state, const struct run *run,
                         const struct judged_run *kept, const char *id) {
    const struct run_step *step = &run->steps[kept->step];
    bool done = step->phase == RUN_STEP_DONE;
    uint64_t took_us = sim->now_us - kept->started_us;
    switch (step->what.kind) {
    case RUN_PROGRAM:
        if (done ? !programs_has_succeeded(sim, id)
                 : step->phase == RUN_STEP_FAILED &&
                       (programs_is_running(sim, id) || programs_has_succeeded(sim, id))) {
            sim_broken(sim, "a program's end is told as it was (26)", "%s is %s", id,
                       run_step_phase_text(step->phase));
        }
        break;
    case RUN_HTTP:
        if (done && (sim->judged->served_us[run->service[3] - '1'] < kept->started_us ||
                     took_us < step->what.for_ms * 990)) {
            sim_broken(sim, "done is what was seen (25)", "%s after %.1f s", id,
                       (double)took_us / 1e6);
        }
        break;
    case RUN_FAILOVER:
    case RUN_SWITCHOVER:
        if (done && !text_equal(region_of(state, run), step->what.text)) {
            sim_broken(sim, "done is what was seen (25)", "%s: %s is in %s", id, run->service,
                       region_of(state, run));
        }
        break;
    case RUN_WAIT:
        /* Since its start was proposed. */
        took_us = sim->now_us - (step->started_wall_ms - WORLD_START_WALL_MS) * SIM_MS;
        if (done && took_us < step->what.for_ms * SIM_MS && sim->counts[SIM_CLOCK_JUMP] == 0) {
            sim_broken(sim, "done is what was seen (25)", "%s after %.1f s", id,
                       (double)took_us / 1e6);
        }
        break;
    default:
        break;
    }
}

/* --- one run --- */

static uint64_t hash_steps(const struct run *run) {
    uint64_t hash = JUDGED_HASH_START;
    for (uint32_t i = 0; i < run->step_count; i++) {
        hash = judged_mix(hash, &run->steps[i].what, sizeof run->steps[i].what);
    }
    return hash;
}

static void judge_same_run(struct sim *sim, const struct run *run, const struct judged_run *kept) {
    if (kept->steps_hash != hash_steps(run)) {
        sim_broken(sim, "a run keeps its steps (25)", "%s %llu", run->runbook,
                   (unsigned long long)run->number);
    }
    if (kept->ended && run_is_open(run)) {
        sim_broken(sim, "an ended run stays so (25)", "%s %llu", run->runbook,
                   (unsigned long long)run->number);
    }
}

/* A person's choice that has changed the run's current step. */
static void judge_choice(struct sim *sim, const struct state *state, const struct command *command,
                         const struct run *run, const struct judged_run *kept) {
    const struct command_run_choice *c = &command->run_choice;
    const struct run_step *step = &run->steps[kept->step];
    uint32_t dead = state_find_node(state, c->dead_node_id);
    bool passes_over = c->choice == CHOICE_RETRY || c->choice == CHOICE_SKIP;
    if (passes_over && kept->phase == RUN_STEP_STARTED &&
        (dead == NONE_INDEX || !state->nodes[dead].expired)) {
        sim_broken(sim, "only a silent node is declared dead (26)", "%s", kept->id);
    }
    if (step->what.by == APPROVER_ANOTHER &&
        (c->choice == CHOICE_APPROVE || c->choice == CHOICE_SKIP) &&
        text_equal(command->origin.actor, run->actor)) {
        sim_broken(sim, "another person approves (17)", "%s by %s", kept->id, run->actor);
    }
}

/* An open run of `before_switch`, by the move's other steps and whatever its plan says. */
static void judge_before_switch(struct sim *sim, const struct state *state, const struct run *run) {
    const struct execution *execution =
        &state->services[state_find_service(state, run->service)].execution;
    bool is_failover = execution->kind == EXECUTION_FAILOVER;
    if (execution->epoch != run->epoch || execution->phase != EXECUTION_RUNNING) {
        sim_broken(sim, "before_switch ends with its move (27)", "run %llu",
                   (unsigned long long)run->number);
    }
    if (is_failover && execution->turn != TURN_UNDO && run_waits_for_person(run)) {
        sim_broken(sim, "a failover asks nobody (40)", "run %llu", (unsigned long long)run->number);
    }
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        bool comes_first = step->kind == STEP_LEASE || step->kind == STEP_WRITE ||
                           (step->kind == STEP_CAPACITY && !is_failover);
        if ((comes_first && step->phase != STEP_DONE && step->phase != STEP_RELEASED) ||
            (step->kind == STEP_SWITCH && step->phase == STEP_DONE)) {
            sim_broken(sim, "before_switch has its place (15)", "run %llu, and %s is %s",
                       (unsigned long long)run->number, step->name, step_phase_text(step->phase));
        }
    }
}

static void judge_run(struct sim *sim, const struct state *state, const struct command *command,
                      uint32_t place) {
    const struct run *run = &state->runs[place];
    struct judged_run *kept = &sim->judged->runs[place];
    const struct run_step *step = &run->steps[run->step];
    char id[EID_SIZE];
    if (kept->number == run->number) {
        judge_same_run(sim, run, kept);
    } else if (kept->number != 0 && !kept->ended && command != NULL &&
               !((kept->may_give_way || run->epoch != 0) && state->run_count == RUN_MAX) &&
               !(run->epoch != 0 && text_equal(kept->runbook, run->runbook))) {
        sim_broken(sim, "a run is never lost (25)", "%llu was open when %llu came",
                   (unsigned long long)kept->number, (unsigned long long)run->number);
    } else {
        *kept = (struct judged_run){.number = run->number, .steps_hash = hash_steps(run)};
    }
    (void)TEXT_COPY(kept->runbook, run->runbook);
    judge_order_of(sim, run);
    if (run->epoch != 0 && run_is_open(run)) {
        judge_before_switch(sim, state, run);
    }
    bool by_leader = command != NULL && command->kind == COMMAND_RUN_STEP &&
                     command->run_step.number == run->number;
    if (by_leader && kept->phase == RUN_STEP_STARTED && kept->step == command->run_step.step) {
        judge_result(sim, state, run, kept, kept->id);
    }
    if (by_leader && run->epoch != 0 && !kept->ended &&
        command->run_step.phase == RUN_STEP_LAPSED) {
        judge_users_run_lapsed(sim, state, run);
    }
    run_step_eid(run, state->incarnation, id);
    if (command != NULL && command->kind == COMMAND_RUN_CHOICE &&
        command->run_choice.number == run->number &&
        (!text_equal(kept->id, id) || kept->phase != step->phase)) {
        judge_choice(sim, state, command, run, kept);
    }
    if (by_leader && step->start_index == state->applied_index && kept->phase == RUN_STEP_STARTED) {
        judge_start(sim, state, run, id); /* again, since its program never began */
        kept->started_us = sim->now_us;
    }
    if (!text_equal(kept->id, id)) {
        kept->has_failed = false;
        (void)TEXT_COPY(kept->id, id);
    } else if (step->phase == RUN_STEP_WAITING && kept->phase != RUN_STEP_WAITING) {
        sim_broken(sim, "a program starts once (26)", "%s is to start again", id);
    }
    if (step->phase == RUN_STEP_STARTED && !judged_has_eid(&sim->judged->run_steps, id)) {
        if (by_leader) {
            judge_start(sim, state, run, id);
            faults_at_moment(sim, 4);
        }
        if (by_leader && run->epoch != 0) {
            people_hear_of_run(sim, state_find_service(state, run->service), run->step);
        }
        judged_add_eid(&sim->judged->run_steps, id);
        kept->started_us = by_leader ? sim->now_us : 0;
    }
    if (run->phase == RUN_OPEN && step->phase == RUN_STEP_STARTED &&
        !run_step_moves(step->what.kind) && !text_equal(step->region, region_of(state, run))) {
        sim_broken(sim, "a run asks when its service has moved (27)", "%s", id);
    }
    kept->has_failed = kept->has_failed || (by_leader && step->phase == RUN_STEP_FAILED);
    kept->step = run->step;
    kept->phase = step->phase;
    kept->may_give_way = run_waits_for_person(run);
    kept->ended = !run_is_open(run);
}

void judge_runs(struct sim *sim, const struct state *state, const struct command *command) {
    for (uint32_t i = 0; i < state->run_count; i++) {
        judge_run(sim, state, command, i);
    }
}

/* Its current step is given time by the spec. What the clocks of a past leader say of a time to
 * come is none. */
static bool is_in_time(const struct sim *sim, const struct run *run) {
    const struct run_step *step = &run->steps[run->step];
    uint64_t now_ms = WORLD_START_WALL_MS + sim->now_us / SIM_MS;
    bool started = step->phase == RUN_STEP_STARTED;
    uint64_t since_ms = started ? step->started_wall_ms : run->ready_wall_ms;
    uint64_t within_ms = started ? step->what.timeout_ms + step->what.for_ms + SILENT_MS
                                 : BEGINS_MS + (step->what.on[0] == '\0' ? 0 : FINDS_NODE_MS);
    if (run->epoch != 0 && now_ms > run->timed_wall_ms + run->timeout_ms + BEGINS_MS) {
        return false;
    }
    return since_ms <= now_ms && now_ms < since_ms + within_ms;
}

bool judge_runs_are_over(const struct sim *sim, const struct state *state, struct error *why) {
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        if (run_is_open(run) && !run_waits_for_person(run) && !is_in_time(sim, run)) {
            error_fill(why, ERROR_UNAVAILABLE,
                       "a run ends or asks (28): %s %llu is still at step %u, %s", run->runbook,
                       (unsigned long long)run->number, run->step + 1,
                       run_step_phase_text(run->steps[run->step].phase));
            return false;
        }
    }
    return true;
}
