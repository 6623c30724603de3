/* The state machines of steps and executions as tables, and simple questions about both
 * (core/execution.h). state_apply changes a phase only as these tables allow. The sentences in the
 * rows also appear in docs/internals/state-machines.md, which is generated from them. */
#include "core/execution.h"

#include <assert.h>

#include "base/text.h"

const struct execution_row execution_kinds[EXECUTION_KIND_COUNT] = {
#define X(number, NAME, word, region, ...) [number] = {word, TO_##region, __VA_ARGS__},
#include "core/executions.def"
#undef X
};

bool execution_kind_may_name(enum execution_kind kind, uint32_t to, uint32_t active,
                             bool half_moved) {
    switch (execution_kinds[kind].region) {
    case TO_OTHER:
        return to != active || half_moved;
    case TO_ACTIVE:
        return to == active;
    case TO_STANDBY:
        return to != active;
    case TO_ANY:
        break;
    }
    return true;
}

const struct step_row step_kinds[STEP_KIND_COUNT] = {
/* Every column is a named parameter, so that the preprocessor refuses a row that lacks one. */
#define X(number, NAME, word, class, stage, target, move_stage, part, usual_ms, now, then,         \
          purpose, has_states, may_promote, needs_steady, holds_switch, may_be_slow, may_delay)    \
    [number] = {word,                                                                              \
                CLASS_##class,                                                                     \
                STAGE_##stage,                                                                     \
                TARGET_##target,                                                                   \
                MOVE_##move_stage,                                                                 \
                PART_##part,                                                                       \
                usual_ms,                                                                          \
                now,                                                                               \
                then,                                                                              \
                purpose,                                                                           \
                has_states,                                                                        \
                may_promote,                                                                       \
                needs_steady,                                                                      \
                holds_switch,                                                                      \
                may_be_slow,                                                                       \
                may_delay},
#include "core/steps.def"
#undef X
};

static bool nothing_sent(const struct step *step) {
    return step->attempts == 0;
}

static bool nothing_to_delete(const struct step *step) {
    return step->kind == STEP_UNMARK && step->fence_before[0] == '\0' && nothing_sent(step);
}

static bool is_lease(const struct step *step) {
    return step->kind == STEP_LEASE;
}

static bool is_capacity(const struct step *step) {
    return step->kind == STEP_CAPACITY;
}

static bool is_before_switch(const struct step *step) {
    return step->kind == STEP_BEFORE_SWITCH;
}

static bool is_writable(const struct step *step) {
    return step->kind == STEP_WRITABLE;
}

static const struct step_guard of_writable = {"writable", is_writable};
static const struct step_guard of_runbook = {"before_switch", is_before_switch};
static const struct step_guard of_latch = {"latch", step_is_latch};
static const struct step_guard of_lease = {"lease", is_lease};
static const struct step_guard of_capacity = {"capacity", is_capacity};
static const struct step_guard unsent = {"nothing sent", nothing_sent};
static const struct step_guard unmarked = {"unmark, no fence", nothing_to_delete};

#define ANY UINT32_MAX
#define NOT(classes) (~(uint32_t)(classes))

/* A request that was sent may take effect at any later time. So a step that has been attempted ends
 * only after a read of its target, or when an operator releases it, which may leave a debt. */
const struct step_transition step_transitions[] = {
    {STEP_WAITING, ON_INTENT, STEP_INTENDED, NOT(CLASS_BURN | CLASS_ENTRY | CLASS_WAIT), NULL,
     "the log records what the step will change"},
    {STEP_WAITING, ON_INTENT, STEP_INTENDED, CLASS_WAIT, &of_lease,
     "the old region gets no new lease; its last lease runs out"},
    {STEP_WAITING, ON_INTENT, STEP_INTENDED, CLASS_WAIT, &of_capacity,
     "the wait for ready copies in the new region begins"},
    {STEP_WAITING, ON_INTENT, STEP_INTENDED, CLASS_WAIT, &of_runbook,
     "the runbook's run begins, and counts as a promotion"},
    {STEP_WAITING, ON_INTENT, STEP_INTENDED, CLASS_WAIT, &of_writable, "the nodes read again"},
    {STEP_WAITING, ON_SWITCH, STEP_DONE, CLASS_ENTRY, NULL, "the log entry itself is the change"},
    {STEP_WAITING, ON_CLOSING, STEP_CLOSING, CLASS_BURN, NULL,
     "an older epoch's fence is burnt: replaced, so that its requests fail"},
    {STEP_WAITING, ON_REFUSED, STEP_REFUSED, ANY, NULL, "the step can't start; nothing was sent"},
    {STEP_WAITING, ON_CANCEL, STEP_REFUSED, ANY, NULL, "cancelled; nothing was sent"},
    {STEP_WAITING, ON_RELEASE, STEP_RELEASED, NOT(CLASS_ENTRY), NULL, "released; nothing was sent"},
    {STEP_INTENDED, ON_ATTEMPT, STEP_ATTEMPTED, NOT(CLASS_WAIT), NULL, "one request is sent"},
    {STEP_INTENDED, ON_DONE, STEP_DONE, CLASS_WAIT, &of_lease,
     "no region can hold an old lease any more"},
    {STEP_INTENDED, ON_DONE, STEP_DONE, CLASS_WAIT, &of_capacity,
     "enough copies are ready, or a failover gains nothing by waiting longer"},
    {STEP_INTENDED, ON_DONE, STEP_DONE, CLASS_WAIT, &of_writable, "each database is primary"},
    {STEP_INTENDED, ON_DONE, STEP_DONE, CLASS_WAIT, &of_runbook, "the run is done"},
    {STEP_INTENDED, ON_UNKNOWN, STEP_UNKNOWN, CLASS_WAIT, &of_runbook,
     "the run has stopped or was aborted: a failover goes on, a switchover ends"},
    {STEP_INTENDED, ON_CANCEL, STEP_UNKNOWN, CLASS_WAIT, &of_runbook,
     "cancelled: the run is aborted, and what it did stays"},
    {STEP_INTENDED, ON_RELEASE, STEP_RELEASED, CLASS_WAIT, &of_runbook,
     "an operator released the step: the run is aborted, and the move goes on"},
    {STEP_INTENDED, ON_DONE, STEP_DONE, ANY, &unmarked, "there is no fence to delete"},
    {STEP_INTENDED, ON_DONE, STEP_DONE, CLASS_REPEATABLE, NULL,
     "a read shows that the change is there already"},
    {STEP_INTENDED, ON_REFUSED, STEP_REFUSED, ANY, &unsent,
     "the step can't go on; nothing was sent"},
    {STEP_INTENDED, ON_CANCEL, STEP_REFUSED, ANY, &unsent, "cancelled; nothing was sent"},
    {STEP_INTENDED, ON_RELEASE, STEP_RELEASED, ANY, &unsent, "released; nothing was sent"},
    {STEP_ATTEMPTED, ON_ATTEMPT, STEP_ATTEMPTED, NOT(CLASS_ONCE), NULL,
     "a read shows no change: one more request is sent"},
    {STEP_ATTEMPTED, ON_INTENT, STEP_ATTEMPTED, CLASS_FENCED, &of_latch,
     "a debt's request has arrived first: further requests expect the debt's fence"},
    {STEP_ATTEMPTED, ON_ACCEPTED, STEP_ACCEPTED, NOT(CLASS_REPEATABLE | CLASS_ONCE), NULL,
     "the target accepted the request"},
    {STEP_ATTEMPTED, ON_CLOSING, STEP_CLOSING, NOT(CLASS_REPEATABLE | CLASS_ONCE), NULL,
     "no further attempt: the step's fence is burnt"},
    {STEP_ATTEMPTED, ON_DONE, STEP_DONE, CLASS_REPEATABLE, NULL, "a read shows the change"},
    {STEP_ATTEMPTED, ON_DONE, STEP_DONE, CLASS_ONCE, NULL,
     "a read shows that the one request took effect"},
    {STEP_ATTEMPTED, ON_DONE, STEP_DONE, ANY, NULL,
     "the step's fence is there and in sync (unmark: gone)"},
    {STEP_ATTEMPTED, ON_UNKNOWN, STEP_UNKNOWN, CLASS_REPEATABLE, NULL,
     "cancelled: a sent request may still take effect, without harm to data"},
    {STEP_ATTEMPTED, ON_UNKNOWN, STEP_UNKNOWN, CLASS_ONCE, NULL,
     "the change didn't show in time, or the step was cancelled: a person must look. The request "
     "is never sent again"},
    {STEP_ATTEMPTED, ON_UNKNOWN, STEP_UNKNOWN, ANY, NULL,
     "the fence is gone, or somebody else's: a person must look"},
    {STEP_ATTEMPTED, ON_RELEASE, STEP_RELEASED, CLASS_REPEATABLE, NULL,
     "an operator released the step: its request may still take effect, and leaves no debt"},
    {STEP_ATTEMPTED, ON_RELEASE, STEP_RELEASED, NOT(CLASS_ONCE), NULL,
     "an operator released the step: a debt"},
    {STEP_ACCEPTED, ON_ACCEPTED, STEP_ACCEPTED, ANY, NULL,
     "the ID of a newer change replaces the old one"},
    {STEP_ACCEPTED, ON_ATTEMPT, STEP_ATTEMPTED, ANY, NULL,
     "the target lost the change, and a read shows none: one more request"},
    {STEP_ACCEPTED, ON_CLOSING, STEP_CLOSING, ANY, NULL,
     "no further attempt: the step's fence is burnt"},
    {STEP_ACCEPTED, ON_DONE, STEP_DONE, ANY, NULL,
     "the step's fence is there and in sync (unmark: gone)"},
    {STEP_ACCEPTED, ON_UNKNOWN, STEP_UNKNOWN, ANY, NULL,
     "the fence is gone, or somebody else's: a person must look"},
    {STEP_ACCEPTED, ON_RELEASE, STEP_RELEASED, ANY, NULL, "an operator released the step: a debt"},
    {STEP_CLOSING, ON_DONE, STEP_DONE, CLASS_BURN, NULL,
     "no request of the released step can take effect any more: the debt is settled"},
    {STEP_CLOSING, ON_DONE, STEP_DONE, ANY, NULL,
     "the change took effect after all: the step's fence is there and in sync (unmark: gone)"},
    {STEP_CLOSING, ON_REFUSED, STEP_REFUSED, NOT(CLASS_BURN), NULL,
     "the fence is burnt: no request of the step can take effect any more"},
    {STEP_CLOSING, ON_UNKNOWN, STEP_UNKNOWN, ANY, NULL,
     "the fence is gone, or somebody else's: a person must look"},
    {STEP_CLOSING, ON_RELEASE, STEP_RELEASED, ANY, NULL, "an operator released the step: a debt"},
};
const uint32_t step_transition_count = ARRAY_LENGTH(step_transitions);

const struct execution_transition execution_transitions[] = {
    {EXECUTION_NONE, ON_DECIDE, EXECUTION_DECIDED, "a move is accepted, with a new epoch"},
    {EXECUTION_ENDED, ON_DECIDE, EXECUTION_DECIDED, "a move is accepted, with a new epoch"},
    {EXECUTION_DECIDED, ON_BEGIN, EXECUTION_RUNNING, "the first intent or switch is committed"},
    {EXECUTION_DECIDED, ON_LAPSE, EXECUTION_ENDED,
     "a new leader, a veto, pause, maintenance, the end of the suspicion, or 10 s without a start"},
    {EXECUTION_DECIDED, ON_OPERATOR_CANCEL, EXECUTION_CANCELLING,
     "nothing was sent, so no step starts and all steps end"},
    {EXECUTION_RUNNING, ON_OPERATOR_CANCEL, EXECUTION_CANCELLING,
     "no new step starts; steps that were sent are closed"},
    {EXECUTION_RUNNING, ON_WITHDRAW, EXECUTION_CANCELLING,
     "the conditions of an automatic repair have ended"},
    {EXECUTION_DECIDED, ON_GIVE_WAY, EXECUTION_ENDED,
     "Noctua ends a move whose destination is down, or another operation takes its place"},
    {EXECUTION_RUNNING, ON_GIVE_WAY, EXECUTION_ENDED,
     "Noctua ends a move whose destination is down, or another operation takes its place; sent "
     "steps become debts"},
    {EXECUTION_CANCELLING, ON_GIVE_WAY, EXECUTION_ENDED,
     "a failover takes the place of a repair, or of a move that has only the latch left"},
    {EXECUTION_RUNNING, ON_ALL_ENDED, EXECUTION_ENDED, "every step has ended"},
    {EXECUTION_CANCELLING, ON_ALL_ENDED, EXECUTION_ENDED, "every step has ended"},
};
const uint32_t execution_transition_count = ARRAY_LENGTH(execution_transitions);

const struct step_transition *step_transition_find(const struct step *step, enum step_event event) {
    for (uint32_t i = 0; i < step_transition_count; i++) {
        const struct step_transition *row = &step_transitions[i];
        if (row->from == step->phase && row->on == event && step_is(step->kind, row->classes) &&
            (row->guard == NULL || row->guard->holds(step))) {
            return row;
        }
    }
    return NULL;
}

const struct execution_transition *execution_transition_find(const struct execution *execution,
                                                             enum execution_event event) {
    for (uint32_t i = 0; i < execution_transition_count; i++) {
        const struct execution_transition *row = &execution_transitions[i];
        if (row->from == execution->phase && row->on == event) {
            return row;
        }
    }
    return NULL;
}

const struct step *execution_find_step(const struct execution *execution, enum step_kind kind) {
    for (uint32_t i = 0; i < execution->step_count; i++) {
        if (execution->steps[i].kind == kind) {
            return &execution->steps[i];
        }
    }
    return NULL;
}

bool step_satisfies(const struct step *step) {
    bool failed = step->phase == STEP_REFUSED || step->phase == STEP_UNKNOWN;
    /* By releasing a step, an operator allows the plan to go on without it. */
    return step->phase == STEP_ACCEPTED || step->phase == STEP_DONE ||
           step->phase == STEP_RELEASED || (failed && step->continue_on_failure);
}

bool execution_is_preparing(const struct execution *execution) {
    const struct step *capacity = execution_find_step(execution, STEP_CAPACITY);
    return capacity != NULL && !step_is_ended(capacity->phase) && execution_is_open(execution) &&
           execution->kind == EXECUTION_SWITCHOVER;
}

bool execution_is_repairing(const struct execution *execution) {
    bool writes = false;
    for (uint32_t i = 0; execution_is_own_repair(execution) && i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        writes = writes || (step->kind == STEP_DNS && !step_is_ended(step->phase));
    }
    return writes;
}

bool execution_owes_fences(const struct execution *execution) {
    const struct step *change = execution_find_step(execution, STEP_SWITCH);
    return execution->after_recovery && execution_is_open(execution) && change != NULL &&
           change->phase == STEP_DONE;
}

bool execution_is_moving(const struct execution *execution) {
    if (execution_is_own_repair(execution) || execution_owes_fences(execution)) {
        return false;
    }
    bool others = false;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        bool holds = step_kinds[step->kind].stage != STAGE_CAPACITY && !step_is_latch(step);
        others = others || (holds && !step_is_ended(step->phase));
    }
    return others && execution_is_open(execution) && !execution_is_preparing(execution);
}

bool step_can_start(const struct execution *execution, uint32_t step) {
    assert(step < STEP_MAX);
    bool passes_fences = execution->after_recovery && execution->steps[step].kind == STEP_SWITCH;
    for (uint32_t i = 0; i < step; i++) {
        const struct step *need = &execution->steps[i];
        bool needed = (execution->steps[step].needs >> i & 1) != 0;
        if (passes_fences && step_has_fence(need->kind) && !step_is_ended(need->phase)) {
            continue;
        }
        if (needed && !step_satisfies(&execution->steps[i])) {
            return false;
        }
    }
    return true;
}
