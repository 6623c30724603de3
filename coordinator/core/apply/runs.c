/* Applies the entries RUN, RUN_CHOICE and RUN_STEP, which change the runs of runbooks (core/run.h).
 * People start runs, approve steps, and decide what happens after a failure. The leader starts each
 * step and commits how it ended. The last part of the file updates open runs when the service moves
 * or the spec changes. */
#include <assert.h>
#include <string.h>

#include "apply.h"
#include "base/text.h"
#include "core/pending.h"
#include "core/run_nodes.h"
#include "core/tries.h"
#include "past/past.h"
#include "words.h"

static struct run *find_run(struct state *state, uint64_t number) {
    return (struct run *)(uintptr_t)state_find_run(state, number);
}

static struct event *add_run_event(struct apply *a, enum event_kind kind, const struct run *run) {
    struct event *event = event_add(a, kind);
    memcpy(event->service, run->service, sizeof event->service);
    memcpy(event->subject, run->runbook, sizeof event->subject);
    event->value = run->number;
    return event;
}

/* Counts the run's result in its runbook's history, unless the spec has dropped the runbook
 * meanwhile. */
static void record_run_result(struct apply *a, const struct run *run) {
    uint32_t service = state_find_service(a->state, run->service);
    uint32_t runbook = spec_find_runbook(&a->state->spec.services[service], run->runbook);
    if (runbook == NONE_INDEX) {
        return;
    }
    struct runbook_record *record = &a->state->services[service].records[runbook];
    if (run->phase == RUN_DONE) {
        record->good++;
        record->good_wall_ms = a->command->wall_ms;
    } else if (run_has_missed_its_try(run)) {
        slots_note_missed(a, service, runbook, 1, record->slot_ms, run->steps[0].detail);
    } else if (!run_tries(run) || !run_gave_way(run)) {
        record->bad++;
    }
}

static void end_run_with_detail(struct apply *a, struct run *run, enum run_phase phase,
                                const char *words) {
    run->phase = phase;
    run->asked_wall_ms = 0;
    run->ended_wall_ms = a->command->wall_ms;
    record_run_result(a, run);
    uint32_t service = state_find_service(a->state, run->service);
    uint32_t override_count = a->state->override_count;
    override_drop(a, run->number);
    /* A run of `before_switch` has held moves. The probes need time to see its restart end. */
    if (a->state->override_count < override_count && service != NONE_INDEX &&
        state_has(a->state, FEATURE_MENDING_HOLDS) &&
        text_equal(run->runbook, a->state->spec.services[service].before_switch)) {
        unsuspect(a, service, WORDS_RESTARTED);
    }
    (void)TEXT_COPY(add_run_event(a, EVENT_RUN_ENDED, run)->detail, words);
    before_switch_note_run(a, run);
}

static void end_run(struct apply *a, struct run *run, enum run_phase phase) {
    end_run_with_detail(a, run, phase, run_phase_text(phase));
}

/* Ends a step. If the step already has a `detail` text, that text is kept, so the reason for a
 * failure is still shown after a person skips the step. */
static void end_step(struct apply *a, struct run_step *step, enum run_step_phase phase,
                     struct marked_text detail) {
    step->phase = phase;
    step->ended_wall_ms = a->command->wall_ms;
    if (marked_is_empty(&step->detail)) {
        step->detail = detail;
    }
}

static void ask_person(struct apply *a, struct run *run, struct marked_text detail) {
    run->asked_wall_ms = a->command->wall_ms;
    event_set_detail(add_run_event(a, EVENT_RUN_ASKS, run), detail);
}

/* Goes on to the next step, or ends the run after its last step. */
static void advance_run(struct apply *a, struct run *run) {
    run->phase = RUN_OPEN;
    run->asked_wall_ms = 0;
    run->ready_wall_ms = a->command->wall_ms;
    if (run->step + 1 == run->step_count) {
        end_run(a, run, RUN_DONE);
    } else {
        run->step++;
    }
}

void run_cut_short(struct apply *a, struct run *run, const char *why, enum run_phase phase) {
    struct run_step *step = &run->steps[run->step];
    bool runs = step->what.kind == RUN_PROGRAM && step->phase == RUN_STEP_STARTED;
    /* If the step's program is running, the step ends as UNKNOWN, because the program's node may be
     * cut off and still be running it. */
    if (run->phase == RUN_OPEN) {
        end_step(a, step, runs ? RUN_STEP_UNKNOWN : RUN_STEP_FAILED, own_words(a, why));
    }
    if (phase == RUN_ASKS) {
        run->phase = RUN_ASKS;
        ask_person(a, run, own_words(a, why));
    } else {
        end_run(a, run, phase);
    }
}

/* Whether the run belongs to a move's step `before_switch`, and a person must decide how to go on
 * if the run fails. That is so in a switchover, and in an undo of feature level 4. Any other
 * move goes on without asking. */
static bool move_waits_for_person(const struct run *run) {
    return run_is_before_switch(run) && (!run->of_failover || run->of_undo) && !run->never_asks;
}

/* Returns what the run does after its step has ended as FAILED or UNKNOWN. Normally the step's key
 * `on_failure` decides. There are three exceptions:
 *
 * - A run that tries stops, so that its standby is lowered.
 * - A run that a person started always asks a person after UNKNOWN. Other runs follow `on_failure`,
 *   because nobody is watching them, and the next run must be able to begin.
 * - A run whose move waits for a person (move_waits_for_person) asks after UNKNOWN. It also asks if
 *   `on_failure` says to stop. */
static enum run_failure after_failure(const struct run *run, enum run_step_phase phase) {
    enum run_failure wanted = run->steps[run->step].what.on_failure;
    if (run_tries(run)) {
        return FAILURE_STOP;
    }
    if (move_waits_for_person(run)) {
        return phase == RUN_STEP_UNKNOWN || wanted == FAILURE_STOP ? FAILURE_ASK : wanted;
    }
    return phase == RUN_STEP_UNKNOWN && !run->scheduled ? FAILURE_ASK : wanted;
}

static void fail_step(struct apply *a, struct run *run, enum run_step_phase phase,
                      struct marked_text detail) {
    struct run_step *step = &run->steps[run->step];
    end_step(a, step, phase, detail);
    switch (after_failure(run, phase)) {
    case FAILURE_CONTINUE:
        advance_run(a, run);
        break;
    case FAILURE_STOP:
        end_run(a, run, RUN_STOPPED);
        break;
    default:
        run->phase = RUN_ASKS;
        ask_person(a, run, step->detail);
        break;
    }
}

/* --- starting a run --- */

struct run *run_find_open(const struct state *state, const char *service, const char *runbook) {
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        if (run_is_open(run) && text_equal(run->service, service) &&
            text_equal(run->runbook, runbook)) {
            return (struct run *)(uintptr_t)run;
        }
    }
    return NULL;
}

/* Returns why a run may not begin by itself now (by its schedule, or after a move), or CORE_OK. A
 * pause or maintenance keeps such a run from beginning, unless the run is a backup. */
static enum core_error schedule_refusal(const struct state *state, uint32_t service,
                                        const struct spec_runbook *runbook) {
    const struct service *s = &state->services[service];
    bool moves = false;
    for (uint32_t i = 0; i < runbook->step_count; i++) {
        moves = moves || run_step_opens(runbook->steps[i].kind);
    }
    /* A run with `moves: hold` would keep a failover from beginning. So it must not begin during a
     * suspicion, when a failover may soon be needed. */
    if (state_holds_runs(state, service, moves) ||
        (s->suspect.open && runbook->moves == MOVES_HOLD)) {
        return CORE_IN_PROGRESS;
    }
    if (runbook->counts_as == COUNTS_AS_BACKUP) {
        return CORE_OK;
    }
    if (state->halted || state_override(state, OVERRIDE_PAUSE, s->name, NULL) != NULL) {
        return CORE_PAUSED;
    }
    const char *active = region_name(state, s->active);
    return state_override(state, OVERRIDE_MAINTENANCE, s->name, active) != NULL ? CORE_MAINTENANCE
                                                                                : CORE_OK;
}

enum core_error run_refusal(const struct state *state, uint32_t service, uint32_t runbook,
                            bool by_schedule) {
    const struct spec_runbook *wanted = &state->spec.services[service].runbooks[runbook];
    if (!service_is_managed(&state->services[service])) {
        return CORE_NOT_ADOPTED;
    }
    if (run_find_open(state, state->services[service].name, wanted->name) != NULL) {
        return CORE_IN_PROGRESS;
    }
    if (run_find_place(state, wanted, by_schedule) == NONE_INDEX ||
        (wanted->moves == MOVES_HOLD && state->override_count >= OVERRIDE_MAX)) {
        return CORE_LIMIT;
    }
    return by_schedule ? schedule_refusal(state, service, wanted) : CORE_OK;
}

void run_hold_moves(struct apply *a, const struct run *run, uint64_t until_ms) {
    struct command_override veto = {.kind = OVERRIDE_VETO, .until_ms = until_ms};
    memcpy(veto.service, run->service, sizeof veto.service);
    struct override *held = override_add(a, &veto);
    memcpy(held->actor, run->actor, sizeof held->actor);
    (void)TEXT_COPY(held->reason, WORDS_HOLDS);
}

/* Returns the region whose store a run of this runbook would make read-only again, or NONE_INDEX.
 */
static uint32_t find_stray_region(const struct state *state, uint32_t service,
                                  const struct spec_runbook *runbook) {
    const struct service *s = &state->services[service];
    return text_equal(runbook->name, state->spec.services[service].before_switch)
               ? before_switch_from(s, s->active)
               : NONE_INDEX;
}

struct run *run_begin(struct apply *a, uint32_t service, uint32_t runbook, uint32_t run_index,
                      const char *starter) {
    assert(run_index <= a->state->run_count && run_index < RUN_MAX);
    struct state *state = a->state;
    struct service *s = &state->services[service];
    const struct spec_runbook *wanted = &state->spec.services[service].runbooks[runbook];
    struct run *run = &state->runs[run_index];
    if (run_index < state->run_count && run_is_open(run)) {
        end_run_with_detail(a, run, RUN_STOPPED,
                            run_waits_for_person(run) ? WORDS_DISPLACED : WORDS_MOVE_NEEDS_PLACE);
    }
    state->run_count += run_index == state->run_count;
    memset(run, 0, sizeof *run);
    run->number = a->index;
    run->phase = RUN_OPEN;
    run->begun_wall_ms = a->command->wall_ms;
    run->ready_wall_ms = a->command->wall_ms;
    memcpy(run->service, state->services[service].name, sizeof run->service);
    memcpy(run->runbook, wanted->name, sizeof run->runbook);
    run->scheduled = starter != NULL;
    (void)TEXT_COPY(run->actor, run->scheduled ? starter : a->command->origin.actor);
    (void)run_fill(run, wanted, a->command->run.inputs,
                   run->scheduled ? 0 : a->command->run.input_count);
    if (spec_runbook_is_of_moves(wanted)) {
        (void)TEXT_COPY(run->to, region_name(state, s->active));
        uint32_t stray = find_stray_region(state, service, wanted);
        (void)TEXT_COPY(run->from, stray != NONE_INDEX ? region_name(state, stray) : s->left);
        /* The service may have been adopted in the region that its last move left. */
        if (text_equal(run->from, run->to) && state_has(state, FEATURE_MENDING_HOLDS)) {
            memset(run->from, 0, sizeof run->from);
        }
    }
    s->records[runbook].missed_ms = 0;
    (void)TEXT_COPY(add_run_event(a, EVENT_RUN, run)->actor, run->actor);
    return run;
}

enum core_error run_find_runbook(const struct apply *a, uint32_t service, const char *name,
                                 uint64_t spec_index, uint64_t hold_until_ms, uint32_t *ret) {
    const struct state *state = a->state;
    if (spec_index != state->spec_index) {
        return CORE_CHANGED;
    }
    *ret = spec_find_runbook(&state->spec.services[service], name);
    if (*ret == NONE_INDEX) {
        return CORE_NO_RUN;
    }
    bool holds = state->spec.services[service].runbooks[*ret].moves == MOVES_HOLD;
    return holds ? (hold_until_ms > state->time_ms ? CORE_OK : CORE_MALFORMED)
                 : (hold_until_ms == 0 ? CORE_OK : CORE_MALFORMED);
}

enum core_error apply_run(struct apply *a) {
    const struct command_run *c = &a->command->run;
    const struct command_origin *origin = &a->command->origin;
    uint32_t service, runbook;
    enum core_error error = find_owned_service(a, c->service, &service);
    if (error == CORE_OK) {
        error = run_find_runbook(a, service, c->runbook, c->spec_index, c->hold_until_ms, &runbook);
    }
    if (error == CORE_OK) {
        error = run_refusal(a->state, service, runbook, false);
    }
    if (error != CORE_OK) {
        return error;
    }
    const struct spec_runbook *wanted = &a->state->spec.services[service].runbooks[runbook];
    struct run trial;
    if (!run_fill(&trial, wanted, c->inputs, c->input_count)) {
        return CORE_MALFORMED;
    }
    struct run *run = run_begin(a, service, runbook, run_find_place(a->state, wanted, false), NULL);
    memcpy(run->reason, origin->reason, sizeof run->reason);
    if (origin->role != ROLE_ADMIN) {
        memcpy(run->owner, origin->owner, sizeof run->owner);
    }
    if (c->hold_until_ms != 0) {
        run_hold_moves(a, run, c->hold_until_ms);
    } else if (state_has(a->state, FEATURE_MENDING_HOLDS) &&
               a->state->override_count < OVERRIDE_MAX &&
               find_stray_region(a->state, service, wanted) != NONE_INDEX &&
               !execution_is_moving(&a->state->services[service].execution)) {
        /* The runbook may restart the application, and no move excuses that outage now. During
         * a move, the run would wait for the move, and the veto would keep that move from being
         * undone. */
        uint64_t now_ms = larger(a->command->wall_ms, a->state->time_ms);
        run_hold_moves(a, run, now_ms + wanted->timeout_ms);
    }
    return CORE_OK;
}

/* --- people's choices --- */

static enum core_error approve_step(struct apply *a, struct run *run, struct run_step *step) {
    if (step->what.kind != RUN_APPROVE || step->phase != RUN_STEP_STARTED) {
        return CORE_PHASE;
    }
    end_step(a, step, RUN_STEP_DONE, own_words(a, a->command->origin.actor));
    advance_run(a, run);
    return CORE_OK;
}

static void retry_step(const struct apply *a, struct run *run, struct run_step *step) {
    struct run_step again = {.what = step->what, .retries = step->retries + 1};
    *step = again;
    run->ready_wall_ms = a->command->wall_ms;
    run->phase = RUN_OPEN;
    run->asked_wall_ms = 0;
}

/* Whether a person may retry or skip the current step. That is allowed when the run is asking a
 * person how to go on (RUN_ASKS). It is also allowed if the step's program is on a silent node, and
 * the person declares that node dead. */
static bool may_retry_or_skip(const struct apply *a, const struct run *run) {
    const struct node *silent = run_silent_node(a->state, run);
    return run->phase == RUN_ASKS ||
           (state_has(a->state, FEATURE_PROGRAM_NODES) && silent != NULL &&
            silent->id == a->command->run_choice.dead_node_id);
}

enum core_error apply_run_choice(struct apply *a) {
    const struct command_run_choice *c = &a->command->run_choice;
    struct run *run = find_run(a->state, c->number);
    uint32_t service;
    if (run == NULL) {
        return CORE_NO_RUN;
    }
    if (!run_is_open(run)) {
        return CORE_NOT_OPEN;
    }
    enum core_error error = find_owned_service(a, run->service, &service);
    if (error != CORE_OK) {
        return error;
    }
    if (c->step != run->step) {
        return CORE_CHANGED;
    }
    if ((c->choice == CHOICE_RETRY || c->choice == CHOICE_SKIP) && !may_retry_or_skip(a, run)) {
        return CORE_PHASE;
    }
    if (c->choice != CHOICE_ABORT && !service_is_managed(&a->state->services[service])) {
        return CORE_NOT_ADOPTED;
    }
    struct run_step *step = &run->steps[run->step];
    if ((c->choice == CHOICE_APPROVE || c->choice == CHOICE_SKIP) &&
        run_needs_other_approver(run, step, a->command->origin.actor)) {
        return CORE_ROLE;
    }
    if (run_is_before_switch(run) && run->phase == RUN_ASKS &&
        (c->choice == CHOICE_RETRY || c->choice == CHOICE_SKIP)) {
        run->timed_wall_ms = a->command->wall_ms; /* the run's timeout starts again */
    }
    switch (c->choice) {
    case CHOICE_APPROVE:
        return approve_step(a, run, step);
    case CHOICE_RETRY:
        retry_step(a, run, step);
        return CORE_OK;
    case CHOICE_SKIP:
        end_step(
            a, step, RUN_STEP_SKIPPED,
            own_words(a, run->phase == RUN_ASKS ? a->command->origin.actor : WORDS_DECLARED_DEAD));
        advance_run(a, run);
        return CORE_OK;
    case CHOICE_ABORT:
        if (step->phase == RUN_STEP_STARTED) {
            end_step(a, step, RUN_STEP_FAILED, own_words(a, WORDS_ABORTED));
        }
        end_run(a, run, RUN_ABORTED);
        return CORE_OK;
    default:
        return CORE_MALFORMED;
    }
}

/* --- the leader's entries --- */

/* Opens the execution that the leader has planned for a step `failover`, `switchover` or `try`. It
 * is checked like an operator's, on behalf of the run's actor. */
static enum core_error start_move(struct apply *a, struct run *run, struct run_step *step) {
    const struct command_move *c = &a->command->run_step.move;
    struct command_origin by = {.role = ROLE_OPERATOR};
    bool names_region = step->what.kind != RUN_TRY || !text_equal(step->what.text, TRY_ANY_STANDBY);
    if (c->kind != run_step_execution_kind(step->what.kind) ||
        !text_equal(c->service, run->service) ||
        (names_region && !text_equal(c->to, step->what.text))) {
        return CORE_MALFORMED;
    }
    memcpy(by.actor, run->actor, sizeof by.actor);
    memcpy(by.owner, run->owner, sizeof by.owner);
    memcpy(by.reason, run->reason, sizeof by.reason);
    step->epoch = c->epoch;
    enum core_error error = move_open(a, c, &by);
    if (error == CORE_OK && c->kind == EXECUTION_TRY) {
        (void)TEXT_COPY(run->to, c->to);
        a->state->services[state_find_service(a->state, run->service)].lowering.run = run->number;
    }
    return error;
}

/* Whether the step has started a program, and the RUN_STEP entry that is being applied names the
 * node of that program. */
static bool is_about_program(const struct apply *a, const struct run_step *step) {
    return step->phase == RUN_STEP_STARTED && step->start_index != 0 &&
           a->command->run_step.node_id == step->node_id;
}

/* Whether the leader may start the step's program a second time on the same node. It does so when
 * the node has shown that the first start never launched the program.
 *
 * A second start is refused if the group's list of nodes has changed since the first. The node may
 * then have a new data directory, so it can't know whether the program has already run. See
 * invariant 26 (docs/internals/protocol.md). */
static bool may_start_again(const struct apply *a, const struct run_step *step) {
    return is_about_program(a, step) && !step->has_begun &&
           a->command->run_step.boot >= step->boot && a->state->nodes_index < step->start_index;
}

static enum core_error note_program_began(const struct apply *a, struct run_step *step) {
    if (!is_about_program(a, step)) {
        return CORE_PHASE;
    }
    step->has_begun = true;
    return CORE_OK;
}

/* Asks the question of a step `approve`. A long question is truncated, and cleaned in case that has
 * cut a UTF-8 character in two. */
static void ask_question(struct apply *a, struct run *run) {
    char question[RUN_TEXT_SIZE];
    (void)run_step_text(run, run->step, question);
    ask_person(a, run, own_words(a, question));
}

static enum core_error start_step(struct apply *a, struct run *run, struct run_step *step) {
    uint32_t s = state_find_service(a->state, run->service);
    const struct service *service = &a->state->services[s];
    bool names_node = state_has(a->state, FEATURE_PROGRAM_NODES) && step->what.kind == RUN_PROGRAM;
    uint32_t node = state_find_node(a->state, a->command->run_step.node_id);
    if (run->phase != RUN_OPEN || (step->phase != RUN_STEP_WAITING && !may_start_again(a, step))) {
        return CORE_PHASE;
    }
    if (names_node && (node == NONE_INDEX || !run_may_use_node(a->state, run, run->step, node))) {
        return CORE_NO_NODE;
    }
    if (!service_is_managed(service)) {
        return CORE_NOT_ADOPTED;
    }
    if (state_holds_run(a->state, run, step->what.kind)) {
        return CORE_IN_PROGRESS;
    }
    if (run_step_opens(step->what.kind)) {
        struct run_step kept = *step;
        enum core_error error = start_move(a, run, step);
        if (error != CORE_OK) {
            *step = kept;
            return error;
        }
    }
    step->phase = RUN_STEP_STARTED;
    step->started_wall_ms = a->command->wall_ms;
    step->node_id = a->command->run_step.node_id;
    step->boot = a->command->run_step.boot;
    step->start_index = names_node ? a->index : 0;
    (void)TEXT_COPY(step->region,
                    run_is_before_switch(run) ? run->to : region_name(a->state, service->active));
    before_switch_note_start(a, run);
    if (step->what.kind == RUN_APPROVE) {
        ask_question(a, run);
    }
    return CORE_OK;
}

/* Whether the leader may end the run's current step with the result in the argument `as`.
 *
 * Once a step `failover` or `switchover` has started, it ends together with its move, and the
 * leader may not end it. Before its start, the leader may end it if no move is needed or none may
 * begin.
 *
 * The leader may end any other step before its start in two cases:
 * - as UNKNOWN, if the step is so late that nobody knows whether it is still wanted;
 * - as FAILED, if the step's program may run only on certain nodes (run_step_chooses_node), and
 *   none of them is available. */
static bool leader_may_end(const struct run *run, const struct run_step *step,
                           enum run_step_phase as) {
    bool from_waiting = run_step_opens(step->what.kind) || as == RUN_STEP_UNKNOWN ||
                        (as == RUN_STEP_FAILED && run_step_chooses_node(run, run->step));
    bool from_started = !run_step_opens(step->what.kind) && step->what.kind != RUN_APPROVE;
    return run->phase == RUN_OPEN && ((step->phase == RUN_STEP_WAITING && from_waiting) ||
                                      (step->phase == RUN_STEP_STARTED && from_started));
}

enum core_error apply_run_step(struct apply *a) {
    const struct command_run_step *c = &a->command->run_step;
    struct run *run = find_run(a->state, c->number);
    if (run == NULL) {
        return CORE_NO_RUN;
    }
    if (!run_is_open(run) || c->step != run->step) {
        return CORE_PHASE;
    }
    struct run_step *step = &run->steps[run->step];
    bool may_end = leader_may_end(run, step, c->phase);
    switch (c->phase) {
    case RUN_STEP_STARTED:
        return c->has_begun ? note_program_began(a, step) : start_step(a, run, step);
    case RUN_STEP_DONE:
        if (!may_end && !(run->phase == RUN_OPEN && run_move_is_latched(a->state, run))) {
            return CORE_PHASE;
        }
        before_switch_note_report(a, run);
        end_step(a, step, RUN_STEP_DONE, c->detail);
        advance_run(a, run);
        return CORE_OK;
    case RUN_STEP_FAILED:
    case RUN_STEP_UNKNOWN:
        if (!may_end) {
            return CORE_PHASE;
        }
        if (c->phase == RUN_STEP_FAILED) {
            before_switch_note_report(a, run);
        }
        fail_step(a, run, c->phase, c->detail);
        return CORE_OK;
    case RUN_STEP_LAPSED:
        if (run_is_before_switch(run) && run->phase == RUN_OPEN) {
            run_cut_short(a, run, WORDS_RUN_TIMED_OUT,
                          move_waits_for_person(run) ? RUN_ASKS : RUN_STOPPED);
            return CORE_OK;
        }
        if (!run_waits_for_person(run)) {
            return CORE_PHASE;
        }
        end_step(a, step, RUN_STEP_LAPSED, own_words(a, WORDS_NOT_ANSWERED));
        end_run(a, run, RUN_STOPPED);
        return CORE_OK;
    default:
        return CORE_MALFORMED;
    }
}

/* --- when something else changes --- */

/* Whether the service's execution is the move that the run's current step has started. */
static bool is_own_move(const struct state *state, const struct run *run, uint32_t service) {
    const struct run_step *step = &run->steps[run->step];
    return run_step_opens(step->what.kind) && step->phase == RUN_STEP_STARTED &&
           step->epoch == state->services[service].execution.epoch;
}

void runs_note_move(struct apply *a, uint32_t service) {
    const char *why = a->state->services[service].released ? WORDS_LEFT_ALONE : WORDS_MOVED;
    for (uint32_t i = 0; i < a->state->run_count; i++) {
        struct run *run = &a->state->runs[i];
        if (run->phase != RUN_OPEN || !text_equal(run->service, a->state->services[service].name) ||
            is_own_move(a->state, run, service)) {
            continue;
        }
        run_cut_short(a, run, why, run->scheduled || run_tries(run) ? RUN_STOPPED : RUN_ASKS);
    }
}

void runs_note_end(struct apply *a, uint32_t service) {
    const struct execution *execution = &a->state->services[service].execution;
    enum execution_result result = execution->result;
    for (uint32_t i = 0; i < a->state->run_count; i++) {
        struct run *run = &a->state->runs[i];
        if (run->phase != RUN_OPEN || !text_equal(run->service, a->state->services[service].name) ||
            !is_own_move(a->state, run, service)) {
            continue;
        }
        if (result == RESULT_DONE || result == RESULT_RELEASED) {
            end_step(a, &run->steps[run->step], RUN_STEP_DONE,
                     own_words(a, execution_result_text(result)));
            advance_run(a, run);
        } else if (run_tries(run)) {
            struct marked_text why = execution_find_step(execution, STEP_CAPACITY)->detail;
            fail_step(a, run, RUN_STEP_FAILED,
                      result == RESULT_STOPPED ? why : own_words(a, WORDS_TRY_INTERRUPTED));
        } else {
            fail_step(a, run, RUN_STEP_FAILED, own_words(a, execution_result_text(result)));
        }
    }
}

/* Whether the new spec `to` leaves unchanged what the run's remaining steps work on: the service,
 * the capacities, and the regions to which the run moves the service. */
static bool keeps_targets(const struct spec *from, const struct spec *to, const struct run *run) {
    uint32_t old_index = spec_find_service(from, run->service);
    uint32_t new_index = spec_find_service(to, run->service);
    if (new_index == NONE_INDEX) {
        return false;
    }
    const struct spec_service *old = &from->services[old_index];
    const struct spec_service *new = &to->services[new_index];
    for (uint32_t i = run->step; i < run->step_count; i++) {
        const struct spec_run_step *step = &run->steps[i].what;
        if (run_step_moves(step->kind) &&
            !spec_may_serve(to, new_index, spec_find_region(to, step->text))) {
            return false;
        }
        if (step->kind != RUN_SCALE && step->kind != RUN_RESTART) {
            continue;
        }
        uint32_t before = spec_find_capacity(old, step->text);
        uint32_t after = spec_find_capacity(new, step->text);
        if (before == NONE_INDEX || after == NONE_INDEX ||
            old->capacity[before].kind != new->capacity[after].kind ||
            !text_equal(old->capacity[before].settings, new->capacity[after].settings)) {
            return false;
        }
    }
    return true;
}

void runs_note_spec(struct apply *a, const struct spec *spec) {
    for (uint32_t i = 0; i < a->state->run_count; i++) {
        struct run *run = &a->state->runs[i];
        if (run_is_open(run) && !keeps_targets(&a->state->spec, spec, run)) {
            end_step(a, &run->steps[run->step], RUN_STEP_FAILED, own_words(a, WORDS_SPEC));
            end_run(a, run, RUN_STOPPED);
        }
    }
}

bool run_gave_way(const struct run *run) {
    bool gave = run_has_missed_its_try(run);
    for (uint32_t i = 0; i < run->step_count; i++) {
        const char *why = run->steps[i].detail.whole;
        gave = gave || text_equal(why, WORDS_SPEC) || text_equal(why, WORDS_LEFT_ALONE) ||
               text_equal(why, WORDS_MOVE_RUNS_IT) || text_equal(why, WORDS_RECOVERED) ||
               text_equal(why, WORDS_TRY_INTERRUPTED) ||
               (run->scheduled && text_equal(why, WORDS_MOVED));
    }
    return gave;
}
