/* Describes for people how far an open move has come, and what happens next (see explain/course.h).
 * This file decides and predicts nothing. It puts the committed ruling (core/ruling.h) and the
 * move's steps into words. */
#include "explain/course.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/advice.h"
#include "base/text.h"
#include "core/before_switch.h"
#include "core/capacity.h"
#include "core/lease.h"
#include "core/move.h"
#include "core/pending.h"
#include "core/steady.h"
#include "explain/checks.h"
#include "explain/concern.h"
#include "explain/decision.h"
#include "explain/group.h"
#include "explain/words.h"

/* --- how far the move has come --- */

static bool is_open_move(const struct execution *execution) {
    return execution_kind_moves(execution->kind) &&
           (execution_is_moving(execution) || execution_is_preparing(execution));
}

static bool is_step_open(const struct execution *execution, enum step_kind kind) {
    const struct step *step = execution_find_step(execution, kind);
    return step != NULL && !step_is_ended(step->phase);
}

static bool has_lease_policy(const struct state *state, uint32_t service) {
    return state->spec.services[service].policy.lease_ms > 0;
}

/* Returns whether the move is still preparing the destination, so that users aren't affected yet.
 * Such a move isn't reported as stalled. That is safe even if the old region fails in the meantime:
 * a failover then replaces the switchover, and the outage raises the usual alarms. */
static bool only_prepares(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    bool serves = standing_is_settled(standing_of(state, service, s->active)) &&
                  !steady_is_voted_down(state, service, s->active) && !s->half_moved &&
                  (!has_lease_policy(state, service) || lease_region(state, service) == s->active);
    return execution_is_preparing(execution) ||
           (serves && execution->to != s->active && !move_has_cut_over(execution) &&
            !move_has_promoted(execution));
}

/* The result changes when one of the move's steps ends, which is what "progress" means here.
 * Retrying a step is no progress. Nor is finishing a single step inside the runbook
 * `before_switch`, because users must wait for the whole runbook. */
uint64_t course_progress(const struct state *state, uint32_t service) {
    assert(service < state->spec.service_count);
    const struct execution *execution = &state->services[service].execution;
    if (!is_open_move(execution) || only_prepares(state, service)) {
        return 0;
    }
    uint64_t progress = execution->epoch * (STEP_MAX + 1);
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        progress += step->kind != STEP_SCALE && step_is_ended(step->phase);
    }
    return progress;
}

bool course_may_be_replaced(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    if (!execution_kind_moves(execution->kind) || move_is_persons_failover(execution)) {
        return false;
    }
    if (s->suspect.open && !move_holds_failover(s, true)) {
        return true;
    }
    if (s->ruling.epoch == execution->epoch && s->ruling.to != execution->to &&
        !move_turn_only_ends(s, s->ruling.to)) {
        return true;
    }
    return !standing_is_alive(standing_of(state, service, execution->to)) &&
           !standing_is_starting(state, service, execution->to);
}

/* --- where the users are --- */

static bool has_unconfirmed_change(const struct execution *execution) {
    bool has = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        has = has || (step->kind == STEP_DNS && !step_is_latch(step) &&
                      (step->phase == STEP_ATTEMPTED || step->phase == STEP_CLOSING));
    }
    return has;
}

void course_say_users(const struct state *state, uint32_t service, char text[CONCERN_TEXT_SIZE]) {
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    uint32_t users = move_users_region(s);
    uint32_t holder = lease_region(state, service);
    enum standing standing = standing_of(state, service, users);
    bool is_down = !standing_is_alive(standing) || steady_is_voted_down(state, service, users);
    concern_say(text, "Users are in %s, which %s", region_name(state, users),
                is_down && s->ruling.url_works ? "fails its checks"
                : is_down                      ? "is down"
                : standing == STANDING_SICK    ? "has errors"
                                               : "is up");
    if (holder == users) {
        concern_say(text, " and has the lease");
    } else if (holder != NONE_INDEX) {
        concern_say(text, "; %s has the lease", region_name(state, holder));
    } else if (has_lease_policy(state, service)) {
        concern_say(text, "; no region has the lease");
    }
    if (is_open_move(execution) && execution->to != users && has_unconfirmed_change(execution)) {
        concern_say(text, "; the records may point to %s already",
                    region_name(state, execution->to));
    }
    /* If the open move's destination is the region where the users already are, as in an undo, warn
     * that writes may not work there yet. */
    if (is_open_move(execution) && execution->to == users) {
        if (is_step_open(execution, STEP_PROMOTE)) {
            concern_say(text, "; the primary may still be in %s",
                        region_name(state, execution->from));
        }
        if (is_step_open(execution, STEP_BEFORE_SWITCH)) {
            concern_say(text, "; its store may be read-only until before_switch has ended");
        }
    } else if (is_open_move(execution) && move_has_promoted(execution)) {
        const struct step *runbook = execution_find_step(execution, STEP_BEFORE_SWITCH);
        const char *to = region_name(state, execution->to);
        if (spec_promotes(&state->spec.services[service].mongo)) {
            concern_say(text, "; the primary may be in %s already", to);
        }
        if (runbook != NULL && runbook->attempts > 0) {
            concern_say(text, "; before_switch may have made %s writable", to);
        }
    }
}

/* --- why the move waits, and what happens next --- */

/* What the functions below need to describe one move. They write their result to `course`. */
struct course_context {
    const struct facts *facts;
    const struct state *state;
    uint32_t service;
    const struct service *s;
    const struct execution *execution;
    const char *from, *to;       /* the names of the origin and the destination */
    const struct ruling *ruling; /* NULL unless the rule has judged this move */
    enum reason reason;          /* why the move may not go on */
    struct course *course;
};

static void advise_command(struct course *course, const char *purpose, const char *command) {
    course->purpose = purpose;
    (void)TEXT_COPY(course->command, command);
}

static enum course_wait wait_of(enum reason reason) {
    return reason == REASON_ERRORS                                 ? COURSE_SICK
           : reason == REASON_RETURNED                             ? COURSE_RETURNED
           : reason == REASON_DOWN || reason == REASON_NOT_STARTED ? COURSE_DOWN
                                                                   : COURSE_UNFIT;
}

static void say_reason(const struct course_context *context) {
    bool is_new =
        standing_of(context->state, context->service, context->execution->to) != STANDING_SICK &&
        context->course->only_prepares;
    if (context->reason == REASON_ERRORS && is_new) {
        concern_say(context->course->why,
                    "%s has only just started, and some of its first probes have failed",
                    context->to);
    } else if (context->reason == REASON_ERRORS) {
        document_say_errors(context->facts, context->service, context->execution->to,
                            context->course->why);
    } else {
        concern_say(context->course->why, "%s %s", context->to, reason_text(context->reason));
    }
}

/* `held` is a pause, a veto or a maintenance that blocks the move. Appends to course->why who
 * ordered it, and suggests the command that ends it. */
static void say_override(const struct course_context *context, const struct override *held) {
    struct course *course = context->course;
    if (held->kind == OVERRIDE_MAINTENANCE) {
        concern_say(course->why, "%.64s put %s into maintenance", held->actor, held->region);
    } else {
        concern_say(course->why, "%.64s %s moves", held->actor,
                    held->kind == OVERRIDE_VETO ? "vetoed" : "paused");
    }
    course->purpose = held->kind == OVERRIDE_PAUSE ? "To go on" : "To allow it";
    (void)document_end_command(held, course->command);
}

/* Returns the pause, veto or maintenance that makes `gate` fail, or NULL if there is none. */
static const struct override *find_override(const struct course_context *context, enum gate gate) {
    const char *name = context->s->name;
    if (gate == GATE_PAUSED || gate == GATE_VETOED) {
        return state_override(context->state, gate == GATE_PAUSED ? OVERRIDE_PAUSE : OVERRIDE_VETO,
                              name, NULL);
    }
    const uint32_t regions[] = {context->course->turn_to, move_users_region(context->s)};
    const struct override *held = NULL;
    for (size_t i = 0; gate == GATE_TARGET_MAINTENANCE && held == NULL && i < 2; i++) {
        held = state_override(context->state, OVERRIDE_MAINTENANCE, name,
                              region_name(context->state, regions[i]));
    }
    return held;
}

/* Finds out whether Noctua now wants to turn the move, that is, to undo or redirect it. Sets
 * course->turn_to to the turn's destination, and course->turn_gate to the gate that blocks the
 * turn. A follower leaves out the gates about the replica set, because it lacks the other nodes'
 * reports. */
static void find_turn(const struct course_context *context) {
    struct course *course = context->course;
    struct gate_reading gates[GATE_COUNT];
    course->turn_to = move_turn_destination(context->state, context->service);
    course->turn_gate = GATE_COUNT;
    if (course->turn_to != NONE_INDEX) {
        course->turn_gate = context->facts->policy != NULL
                                ? policy_choose_turn(context->state, context->facts->policy,
                                                     context->service, &course->turn_to, gates)
                                : move_turn_gate(context->state, context->service, course->turn_to);
    }
}

/* Appends how Noctua replaces the move if the service is to be in `region`. */
static void say_turn(const struct course_context *context, uint32_t region) {
    const char *name = region_name(context->state, region);
    if (move_turn_only_ends(context->s, region)) {
        concern_say(context->course->next, "Noctua ends the move");
    } else if (region == move_users_region(context->s)) {
        concern_say(context->course->next, "Noctua undoes the move, back to %s,", name);
    } else if (region == context->execution->to) {
        concern_say(context->course->next, "Noctua begins the move again");
    } else {
        concern_say(context->course->next, "Noctua redirects the move to %s", name);
    }
}

/* Describes the turn that is due: Noctua wants to undo the move, or to redirect it to another
 * region. If a gate or a missing approval blocks the turn, the description says so. */
static void describe_turn(const struct course_context *context) {
    struct course *course = context->course;
    const char *turn_region = region_name(context->state, course->turn_to);
    const struct override *held = find_override(context, course->turn_gate);
    bool knows_all_gates = context->facts->policy != NULL ||
                           !spec_has_database(&context->state->spec.services[context->service]);
    const char *when = knows_all_gates ? " now" : " unless a gate of the database blocks that";
    say_reason(context);
    course->wait = wait_of(context->reason);
    if (course->turn_gate == GATE_MODE) {
        course->wait = COURSE_APPROVAL;
        /* The database of a lost region seldom passes its gates, and only the leader knows. */
        course->is_doubtful = !knows_all_gates && context->s->ruling.is_lost &&
                              course->turn_to == move_users_region(context->s);
        when = course->is_doubtful ? " when you approve, unless a gate of the database blocks that"
                                   : " when you approve";
        if (!course->is_doubtful) {
            advise_command(course, "To approve", ADVICE(approve, context->s->name, turn_region));
        }
    } else if (course->turn_gate != GATE_COUNT) {
        course->wait = COURSE_GATE;
        when = " as soon as nothing blocks that";
        concern_say(course->why, ", and ");
        if (held != NULL) {
            say_override(context, held);
        } else if (course->turn_gate == GATE_VETOED) {
            concern_say(course->why, "a person has rejected a change of the move");
            when = context->s->ruling.is_lost ? " only if you approve"
                                              : " if you approve, or if the users' region dies";
            advise_command(course, "To approve", ADVICE(approve, context->s->name, turn_region));
        } else {
            concern_say(course->why, "gate %s fails for %s", gate_word(course->turn_gate),
                        turn_region);
        }
    }
    say_turn(context, course->turn_to);
    concern_say(course->next, "%s", when);
}

/* Whether state_apply would refuse the move's next change of records, because the destination is
 * down. */
static bool are_records_held(const struct course_context *context) {
    const struct execution *execution = context->execution;
    bool are_next = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        are_next = are_next || (step->kind == STEP_DNS && step->phase < STEP_ACCEPTED &&
                                step_can_start(execution, i));
    }
    return are_next && move_hold_of(context->state, context->service, STEP_DNS) == HOLD_DOWN;
}

/* Returns why the move may not go on: the ruling's reason, or else that of a hold in state_apply.
 */
static enum reason find_reason(const struct course_context *context) {
    if (context->ruling != NULL && context->ruling->reason != REASON_NONE) {
        return (enum reason)context->ruling->reason;
    }
    if (context->course->turn_to == NONE_INDEX && !are_records_held(context)) {
        return REASON_NONE;
    }
    if (capacity_awaits_checks(context->state, context->service)) {
        bool is_starting =
            standing_is_starting(context->state, context->service, context->execution->to);
        return is_starting ? REASON_STARTING : REASON_NOT_STARTED;
    }
    return REASON_DOWN;
}

/* Returns the pause that keeps the move from starting new steps. Returns NULL if there is no pause,
 * or if the move was ordered with the gate `paused` skipped. */
static const struct override *find_pause(const struct course_context *context) {
    bool is_skipped = (context->execution->skipped_gates & GATE_BIT(GATE_PAUSED)) != 0;
    return is_skipped ? NULL
                      : state_override(context->state, OVERRIDE_PAUSE, context->s->name, NULL);
}

/* Appends what the ruling says of a move that it is going to replace. */
static void say_coming_turn(const struct course_context *context) {
    const struct ruling *ruling = context->ruling;
    char *next = context->course->next;
    concern_say(next, "Unless that changes, ");
    say_turn(context, ruling->to);
    if (ruling->turn_ms == RULING_UNDATED) {
        concern_say(next, " when that region is back");
    } else {
        concern_say(next, " at %s", CLOCK_OR_DATE_OF(context->facts, ruling->turn_ms));
    }
    if ((context->state->spec.services[context->service].mode == MODE_ADVISE ||
         context->execution->is_turn_rejected) &&
        !move_turn_only_ends(context->s, ruling->to)) {
        concern_say(next, ", if you approve then");
    }
}

/* Describes a move that waits because its destination is unfit, for example because it is down. */
static void describe_hold(const struct course_context *context) {
    struct course *course = context->course;
    const struct override *pause = find_pause(context);
    course->wait = wait_of(context->reason);
    say_reason(context);
    if (pause != NULL) {
        concern_say(course->why, ", and ");
        say_override(context, pause);
    }
    if (context->ruling != NULL && context->ruling->to != context->execution->to) {
        say_coming_turn(context);
        return;
    }
    concern_say(course->next, "%s %s when %s ", pause != NULL ? "After the pause, the" : "The",
                course->has_switched ? "records follow" : "move goes on", context->to);
    if (context->reason == REASON_ERRORS) {
        concern_say(course->next, "is clearly better than %s", context->from);
    } else if (context->reason == REASON_NO_DNS) {
        concern_say(course->next, "can get the users");
    } else if (context->reason == REASON_FEW_COPIES) {
        concern_say(course->next, "has them all");
    } else if (context->reason == REASON_RETURNED ||
               (context->execution->automatic && !course->has_switched)) {
        concern_say(course->next, "has been up for %s",
                    DURATION_OF(context->state->spec.services[context->service].policy.confirm_ms));
    } else {
        concern_say(course->next, "is up");
    }
    bool awaits_death = context->reason == REASON_NO_DNS || context->reason == REASON_FEW_COPIES;
    if (awaits_death && context->ruling != NULL && context->ruling->certain_ms != 0) {
        concern_say(course->next, ", or at %s if %s is still down",
                    CLOCK_OR_DATE_OF(context->facts, context->ruling->certain_ms), context->from);
    }
    if (move_is_persons_failover(context->execution)) {
        concern_say(course->next, ". Noctua never gives up a person's failover");
    } else if (!context->execution->automatic && move_holds_failover(context->s, true) &&
               !move_may_be_replaced(context->s)) {
        concern_say(course->next, ". Noctua doesn't give this move up by itself");
        advise_command(course, "To end it", ADVICE(cancel, context->s->name));
    }
}

/* If a pause keeps a step of the move or of its runbook from starting, describes that and returns
 * true. `run` is the move's run of the runbook `before_switch`, or NULL. */
static bool describe_pause(const struct course_context *context, const struct run *run) {
    const struct override *pause = find_pause(context);
    if (pause == NULL) {
        return false;
    }
    if (run != NULL && before_switch_is_paused(context->state, run)) {
        concern_say(context->course->next,
                    "After the pause, runbook %s goes on with step %" PRIu32 " of %" PRIu32,
                    run->runbook, run->step + 1, run->step_count);
    }
    for (uint32_t i = 0; i < context->execution->step_count && context->course->next[0] == '\0';
         i++) {
        const struct step *step = &context->execution->steps[i];
        if (step->phase == STEP_WAITING && step_can_start(context->execution, i)) {
            concern_say(context->course->next, "After the pause, the move goes on with step %s",
                        step->name);
        }
    }
    if (context->course->next[0] == '\0') {
        return false;
    }
    context->course->wait = COURSE_PAUSE;
    say_override(context, pause);
    return true;
}

/* A program of the runbook `before_switch` may still be running although it was told to stop. If
 * `run` is waiting for such a program to end, returns the node that runs the program. Otherwise
 * returns NONE_INDEX. */
static uint32_t find_awaited_node(const struct course_context *context, const struct run *run) {
    const struct started_program *program =
        before_switch_stopped_program(context->state, context->service);
    uint32_t node =
        program == NULL ? NONE_INDEX : state_find_node(context->state, program->node_id);
    bool awaits =
        node != NONE_INDEX && run->steps[run->step].phase == RUN_STEP_WAITING &&
        before_switch_awaits_program(context->state, run, facts_node_report(context->facts, node));
    return awaits ? node : NONE_INDEX;
}

static void describe_runbook(const struct course_context *context, const struct run *run) {
    struct course *course = context->course;
    uint32_t node = find_awaited_node(context, run);
    advise_command(course, "The run", ADVICE(runs, DIGITS_OF(run->number)));
    course->wait = node == NONE_INDEX ? COURSE_RUNBOOK : COURSE_PROGRAM;
    if (node != NONE_INDEX) {
        const char *name = context->state->nodes[node].name;
        concern_say(course->why, "a stopped program of runbook %s may still run on %s",
                    run->runbook, name);
        concern_say(course->next, "The runbook goes on when that program ends, or %s falls silent",
                    name);
        return;
    }
    concern_say(course->why, "runbook %s %s step %" PRIu32 " of %" PRIu32, run->runbook,
                run_waits_for_person(run) ? "has stopped at" : "is at", run->step + 1,
                run->step_count);
    if (run_waits_for_person(run)) {
        concern_say(course->next, "The move goes on when a person retries or skips that step");
        return;
    }
    bool asks = !run->never_asks && (!run->of_failover || run->of_undo);
    bool is_judged_again = move_may_be_replaced(context->s) && !run->of_undo;
    concern_say(course->next, "If the runbook hasn't ended by %s, %s",
                CLOCK_OR_DATE_OF(context->facts, run->timed_wall_ms + run->timeout_ms),
                asks              ? "it asks a person"
                : is_judged_again ? "the step fails"
                                  : "the move goes on without it");
}

static void describe_capacity_wait(const struct course_context *context) {
    struct course *course = context->course;
    bool is_cold = capacity_awaits_checks(context->state, context->service);
    course->wait = COURSE_COPIES;
    concern_say(course->why, "%s %s", context->to,
                reason_text(is_cold ? REASON_STARTING : REASON_COPIES));
    concern_say(course->next, "The %s when %s is ready",
                course->only_prepares ? "cut-over begins" : "move goes on", context->to);
    uint64_t due_ms =
        context->ruling == NULL ? 0 : context->ruling->regions[context->execution->to].due_ms;
    if (context->execution->kind == EXECUTION_SWITCHOVER) {
        concern_say(course->next, ". If ready_within is over first, the move stops");
    } else if (due_ms != 0) {
        concern_say(course->next, ". The wait (ready_within) ends at %s",
                    CLOCK_OR_DATE_OF(context->facts, due_ms));
    }
    advise_command(course, "To see how many are ready", ADVICE(capacity, context->s->name));
}

/* Returns the move's first step that is under way or may start, ignoring the steps that scale
 * capacity. Returns NULL if there is none, for example while all other steps wait for copies to
 * start in the destination. */
static const struct step *find_working_step(const struct course_context *context) {
    for (uint32_t i = 0; i < context->execution->step_count; i++) {
        const struct step *step = &context->execution->steps[i];
        bool works = step->phase != STEP_WAITING ||
                     (step_can_start(context->execution, i) &&
                      move_may_take_step(context->state, context->service, step->kind));
        if (works && !step_is_ended(step->phase) &&
            step_kinds[step->kind].stage != STAGE_CAPACITY) {
            return step;
        }
    }
    return NULL;
}

static void describe_step(const struct course_context *context, const struct step *step) {
    struct course *course = context->course;
    if (step == NULL && context->reason != REASON_NONE) {
        say_reason(context);
        concern_say(course->next, "The move goes on when that changes");
        return;
    }
    if (step == NULL) {
        concern_say(course->why, "a step has not ended");
    } else if (step->kind == STEP_LEASE) {
        course->wait = COURSE_LEASE;
        concern_say(course->why, "the last lease of %s has not run out", context->from);
    } else if (step->kind == STEP_DNS && step->phase == STEP_ACCEPTED) {
        concern_say(course->why, "step %s is accepted, but not yet in force everywhere",
                    step->name);
    } else {
        concern_say(course->why, "step %s has not ended", step->name);
    }
    bool is_down =
        step != NULL &&
        !standing_is_alive(standing_of(context->state, context->service, context->execution->to)) &&
        !standing_is_starting(context->state, context->service, context->execution->to);
    if (is_down) {
        concern_say(course->why, ", and %s is down", context->to);
    }
    concern_say(course->next, "The move %s after that",
                context->execution->phase == EXECUTION_CANCELLING ? "is cancelled" : "goes on");
}

/* Describes the most important reason for which the move waits. */
static void describe_wait(const struct course_context *context) {
    const struct run *run = state_find_before_switch(context->state, context->service);
    const struct step *step = find_working_step(context);
    bool is_unfit =
        context->reason != REASON_NONE && reason_kind(context->reason) != REASON_KIND_WAIT;
    bool differs = context->ruling != NULL && context->ruling->to != context->execution->to;
    /* A run that asks a person is the cause of the ruling, and has the command that helps. */
    bool asks = run != NULL && run_waits_for_person(run) && context->reason == REASON_FAILED;
    if (context->course->turn_to != NONE_INDEX) {
        describe_turn(context);
    } else if ((is_unfit || differs) && !asks) {
        describe_hold(context);
    } else if (describe_pause(context, run)) {
        return;
    } else if (run != NULL) {
        describe_runbook(context, run);
    } else if (step == NULL && (context->reason == REASON_COPIES ||
                                is_step_open(context->execution, STEP_CAPACITY))) {
        describe_capacity_wait(context);
    } else {
        describe_step(context, step);
    }
    if (asks && differs && context->course->wait == COURSE_RUNBOOK) {
        concern_say(context->course->next, ". ");
        say_coming_turn(context);
    }
}

/* Adds a decision that is up to a person, unless the move already waits for another answer. */
static void describe_decision(const struct course_context *context) {
    struct course *course = context->course;
    struct decision decision;
    if (!decision_find(context->facts, context->service, &decision)) {
        return;
    }
    bool is_held = context->ruling != NULL && context->ruling->reason == REASON_NEW_WRITES;
    if (decision.kind == DECISION_WAY_BACK && is_held) {
        (void)snprintf(course->why, sizeof course->why, "both regions may have new writes");
        (void)snprintf(course->next, sizeof course->next,
                       "A person must decide. The move goes on only if you stop the old primary");
    }
    bool awaits_answer = course->wait == COURSE_PAUSE || course->wait >= COURSE_GATE;
    if (decision.kind == DECISION_WAY_BACK || !awaits_answer) {
        concern_say(course->why, "; %s", decision.why);
        advise_command(course, decision.opening, decision.command);
    }
}

bool course_judge(const struct facts *facts, uint32_t service, struct course *ret) {
    assert(service < facts->state->spec.service_count);
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    if (!is_open_move(&s->execution)) {
        return false;
    }
    *ret = (struct course){.only_prepares = only_prepares(state, service),
                           .has_switched = !is_step_open(&s->execution, STEP_SWITCH) &&
                                           s->execution.to == s->active};
    struct course_context context = {.facts = facts,
                                     .state = state,
                                     .service = service,
                                     .s = s,
                                     .execution = &s->execution,
                                     .from = region_name(state, s->execution.from),
                                     .to = region_name(state, s->execution.to),
                                     .course = ret};
    advise_command(ret, "The choices", ADVICE(explain, s->name));
    course_say_users(state, service, ret->users);
    if (s->ruling.epoch == s->execution.epoch && s->execution.phase != EXECUTION_CANCELLING) {
        context.ruling = &s->ruling;
    }
    find_turn(&context);
    ret->turn_from = ret->turn_to == move_users_region(s) ? s->execution.to : move_users_region(s);
    ret->reason = context.reason = find_reason(&context);
    describe_wait(&context);
    describe_decision(&context);
    if (facts_is_cut_off(facts)) {
        advise_command(ret, "The silent nodes", ADVICE(nodes));
    }
    return true;
}

void course_say(const struct course *course, char text[CONCERN_TEXT_SIZE]) {
    concern_say(text, "%s. %s. %s", course->why, course->users, course->next);
}

const char *course_turn_word(enum execution_turn turn) {
    assert(turn < EXECUTION_TURN_COUNT);
    static const char *const words[EXECUTION_TURN_COUNT] = {"", "undo", "redirect", "takeover"};
    return words[turn];
}

json_t *course_document(const struct facts *facts, uint32_t service) {
    static const char *const waits[] = {"step",    "lease", "copies", "runbook",
                                        "program", "pause", "sick",   "returned",
                                        "down",    "unfit", "gate",   "approval"};
    static_assert(ARRAY_LENGTH(waits) == COURSE_APPROVAL + 1, "a word for each");
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    struct course course;
    char text[CONCERN_TEXT_SIZE] = "The move waits: ";
    if (!course_judge(facts, service, &course)) {
        return NULL;
    }
    course_say(&course, text);
    const char *gate = course.turn_gate == GATE_COUNT ? NULL : gate_word(course.turn_gate);
    json_t *object = json_object();
    document_set(object, "waits_for", document_text(waits[course.wait]));
    document_set(object, "reason",
                 course.reason == REASON_NONE ? NULL : document_text(reason_word(course.reason)));
    document_set(object, "held", document_bool(course_is_held(&course)));
    document_set(object, "only_prepares", document_bool(course.only_prepares));
    document_set(object, "stalled_ms", document_number(facts->waiting[service].stalled_ms));
    document_set(object, "users_in", document_region(state, move_users_region(s)));
    document_set(object, "lease_in", document_region(state, lease_region(state, service)));
    document_set(object, "turn_to", document_region(state, course.turn_to));
    document_set(object, "turn_gate", document_text(gate));
    document_set(object, "text", document_format("%s.", text));
    document_set(object, "command", document_text(course.command));
    return object;
}
