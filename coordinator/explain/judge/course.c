/* Judges how far an open move has come, and for what it waits (see explain/course.h). The reasons
 * are those of the committed ruling (core/ruling.h). */
#include "explain/course.h"

#include <assert.h>

#include "core/before_switch.h"
#include "core/capacity.h"
#include "core/lease.h"
#include "core/move.h"
#include "core/pending.h"
#include "core/steady.h"
#include "explain/group.h"

/* --- how far the move has come --- */

bool course_is_open(const struct execution *execution) {
    return execution_kind_moves(execution->kind) &&
           (execution_is_moving(execution) || execution_is_preparing(execution));
}

bool course_has_open_step(const struct execution *execution, enum step_kind kind) {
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
    if (!course_is_open(execution) || only_prepares(state, service)) {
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

/* --- why the move waits --- */

/* Finds out whether Noctua now wants to turn the move, that is, to undo or redirect it, and which
 * gate blocks that. A follower leaves out the gates about databases, because it lacks the other
 * nodes' reports. */
static void find_turn(const struct facts *facts, uint32_t service, struct course *course) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    uint32_t users = move_users_region(s);
    struct gate_reading gates[GATE_COUNT];
    struct policy_input own_input;
    course->turn_gate = policy_choose_turn(state, facts_policy_input(facts, &own_input), service,
                                           &course->turn_to, gates);
    course->turn_from = course->turn_to == users ? s->execution.to : users;
    course->knows_all_gates =
        facts->policy != NULL || !spec_has_database(&state->spec.services[service]);
    /* The database of a lost region seldom passes its gates, and only the leader knows. */
    course->is_doubtful = course->turn_gate == GATE_MODE && !course->knows_all_gates &&
                          s->ruling.is_lost && course->turn_to == users;
}

/* Whether state_apply would refuse the move's next change of records, because the destination is
 * down. */
static bool are_records_held(const struct state *state, uint32_t service) {
    const struct execution *execution = &state->services[service].execution;
    bool are_next = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        are_next = are_next || (step->kind == STEP_DNS && step->phase < STEP_ACCEPTED &&
                                step_can_start(execution, i));
    }
    return are_next && move_hold_of(state, service, STEP_DNS) == HOLD_DOWN;
}

/* Returns why the move may not go on: the ruling's reason, or else that of a hold in state_apply.
 */
static enum reason find_reason(const struct state *state, uint32_t service,
                               const struct course *course) {
    if (course->ruling != NULL && course->ruling->reason != REASON_NONE) {
        return (enum reason)course->ruling->reason;
    }
    if (course->turn_to == NONE_INDEX && !are_records_held(state, service)) {
        return REASON_NONE;
    }
    if (capacity_awaits_checks(state, service)) {
        bool is_starting =
            standing_is_starting(state, service, state->services[service].execution.to);
        return is_starting ? REASON_STARTING : REASON_NOT_STARTED;
    }
    return REASON_DOWN;
}

static enum course_wait wait_of(enum reason reason) {
    return reason == REASON_ERRORS                                 ? COURSE_SICK
           : reason == REASON_RETURNED                             ? COURSE_RETURNED
           : reason == REASON_DOWN || reason == REASON_NOT_STARTED ? COURSE_DOWN
                                                                   : COURSE_UNFIT;
}

static uint32_t find_startable_step(const struct execution *execution) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        if (execution->steps[i].phase == STEP_WAITING && step_can_start(execution, i)) {
            return i;
        }
    }
    return NONE_INDEX;
}

/* Returns the move's first step that is under way or may start, ignoring the steps that scale
 * capacity. Returns NONE_INDEX if there is none, for example while all other steps wait for copies
 * to start in the destination. */
static uint32_t find_working_step(const struct state *state, uint32_t service) {
    const struct execution *execution = &state->services[service].execution;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        bool works =
            step->phase != STEP_WAITING ||
            (step_can_start(execution, i) && move_may_take_step(state, service, step->kind));
        if (works && !step_is_ended(step->phase) &&
            step_kinds[step->kind].stage != STAGE_CAPACITY) {
            return i;
        }
    }
    return NONE_INDEX;
}

/* A program of the runbook `before_switch` may still be running although it was told to stop. If
 * `run` is waiting for such a program to end, returns the node that runs the program. Otherwise
 * returns NONE_INDEX. */
static uint32_t find_awaited_node(const struct facts *facts, uint32_t service,
                                  const struct run *run) {
    const struct state *state = facts->state;
    const struct started_program *program = before_switch_stopped_program(state, service);
    uint32_t node = program == NULL ? NONE_INDEX : state_find_node(state, program->node_id);
    bool awaits = node != NONE_INDEX && run->steps[run->step].phase == RUN_STEP_WAITING &&
                  before_switch_awaits_program(state, run, facts_node_report(facts, node));
    return awaits ? node : NONE_INDEX;
}

/* Whether the rule keeps the move from going on, or is going to replace it. */
static bool is_held_by_rule(const struct course *course, const struct execution *execution,
                            const struct run *run) {
    bool is_unfit =
        course->reason != REASON_NONE && reason_kind(course->reason) != REASON_KIND_WAIT;
    bool differs = course->ruling != NULL && course->ruling->to != execution->to;
    /* A run that asks a person is the cause of the ruling, and has the command that helps. */
    bool asks = run != NULL && run_waits_for_person(run) && course->reason == REASON_FAILED;
    return (is_unfit || differs) && !asks;
}

/* Returns the most important reason for which the move waits, and sets the step or the node that
 * belongs to that reason. */
static enum course_wait judge_wait(const struct facts *facts, uint32_t service,
                                   struct course *course) {
    const struct state *state = facts->state;
    const struct execution *execution = &state->services[service].execution;
    const struct run *run = state_find_before_switch(state, service);
    if (course->turn_gate != GATE_COUNT) {
        return course->turn_gate == GATE_MODE ? COURSE_APPROVAL : COURSE_GATE;
    }
    if (course->turn_to != NONE_INDEX || is_held_by_rule(course, execution, run)) {
        return wait_of(course->reason);
    }
    if (course->pause != NULL && run != NULL && before_switch_is_paused(state, run)) {
        return COURSE_PAUSE;
    }
    if (course->pause != NULL && find_startable_step(execution) != NONE_INDEX) {
        course->step = find_startable_step(execution);
        return COURSE_PAUSE;
    }
    if (run != NULL) {
        course->awaited_node = find_awaited_node(facts, service, run);
        return course->awaited_node == NONE_INDEX ? COURSE_RUNBOOK : COURSE_PROGRAM;
    }
    course->step = find_working_step(state, service);
    if (course->step != NONE_INDEX) {
        return execution->steps[course->step].kind == STEP_LEASE ? COURSE_LEASE : COURSE_STEP;
    }
    bool lacks_copies =
        course->reason == REASON_COPIES || course_has_open_step(execution, STEP_CAPACITY);
    return lacks_copies ? COURSE_COPIES : COURSE_STEP;
}

bool course_judge(const struct facts *facts, uint32_t service, struct course *ret) {
    assert(service < facts->state->spec.service_count);
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    const struct execution *execution = &s->execution;
    if (!course_is_open(execution)) {
        return false;
    }
    bool is_ruled = s->ruling.epoch == execution->epoch && execution->phase != EXECUTION_CANCELLING;
    bool skips_pause = (execution->skipped_gates & GATE_BIT(GATE_PAUSED)) != 0;
    *ret = (struct course){
        .ruling = is_ruled ? &s->ruling : NULL,
        .pause = skips_pause ? NULL : state_override(state, OVERRIDE_PAUSE, s->name, NULL),
        .step = NONE_INDEX,
        .awaited_node = NONE_INDEX,
        .only_prepares = only_prepares(state, service),
        .has_switched =
            !course_has_open_step(execution, STEP_SWITCH) && execution->to == s->active};
    find_turn(facts, service, ret);
    ret->reason = find_reason(state, service, ret);
    ret->wait = judge_wait(facts, service, ret);
    return true;
}
