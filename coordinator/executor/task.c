/* The functions that every kind of step uses to begin a round, propose what it found, and end the
 * round (see task.h). */
#include "task.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/backoff.h"
#include "base/text.h"
#include "driver/target_of.h"
#include "test_point.h"
#include "readings/table.h"

uint64_t executor_now(const struct executor *executor) {
    return clock_boottime_ms(executor->options.clock);
}

const struct state *executor_state(const struct executor *executor) {
    return executor->options.proposer.state(executor->options.proposer.context);
}

bool task_locate(const struct task *task, uint32_t *ret_service) {
    const struct executor *executor = task->executor;
    if (!executor->leads || executor->closing || executor->term != task->term) {
        return false;
    }
    const struct state *state = executor_state(executor);
    uint32_t service = state_find_service(state, task->service);
    if (service == NONE_INDEX) {
        return false;
    }
    const struct execution *execution = &state->services[service].execution;
    if (!execution_is_open(execution) || execution->epoch != task->epoch ||
        task->step >= execution->step_count) {
        return false;
    }
    *ret_service = service;
    return true;
}

const struct task *task_beside(const struct task *task, uint32_t step) {
    const struct executor *executor = task->executor;
    for (uint32_t i = 0; i < executor->task_count; i++) {
        const struct task *other = &executor->tasks[i];
        if (other->step == step && other->epoch == task->epoch && other->term == task->term &&
            text_equal(other->service, task->service)) {
            return other;
        }
    }
    return NULL;
}

uint64_t task_tried_ms(struct task *task) {
    uint64_t now_ms = executor_now(task->executor);
    task->first_ms = task->first_ms == 0 ? now_ms : task->first_ms;
    return now_ms - task->first_ms;
}

void task_show_trouble(const struct task *task) {
    const struct executor *executor = task->executor;
    if (!executor->leads || executor->term != task->term) {
        return;
    }
    const struct state *state = executor_state(executor);
    uint32_t s = state_find_service(state, task->service);
    if (s != NONE_INDEX && state->services[s].execution.epoch == task->epoch) {
        service_row_set_step_trouble(readings_row(executor->options.readings, state, s),
                                     task->epoch, task->step, task->trouble);
    }
}

void task_begin(struct task *task) {
    assert(!task->busy);
    task->busy = true;
    task->begun_ms = executor_now(task->executor);
    task->executor->busy_count++;
}

void task_end(struct task *task, uint32_t delay_ms) {
    assert(task->busy && task->executor->busy_count > 0);
    task->busy = false;
    task->executor->busy_count--;
    task->next_ms = executor_now(task->executor) + delay_ms;
    task_show_trouble(task);
    task->executor->on_task_ended(task->executor);
}

void task_end_in_trouble(struct task *task, struct marked_text trouble) {
    uint32_t delay_ms = task->delay_ms == 0 ? TASK_FIRST_DELAY_MS : task->delay_ms;
    task->delay_ms =
        (uint32_t)backoff_next_ms(delay_ms, TASK_FIRST_DELAY_MS, TASK_LONGEST_DELAY_MS);
    task->trouble = trouble;
    /* Add jitter, so that several zones of one account don't retry at the same moment. */
    delay_ms = (uint32_t)entropy_between(task->executor->options.entropy, delay_ms / 2, delay_ms);
    /* A round that has waited for a timeout needs no further pause, in which the target might
     * return unseen. */
    bool has_waited = executor_now(task->executor) - task->begun_ms >= TASK_LONGEST_DELAY_MS;
    task_end(task, has_waited ? 0 : delay_ms);
}

void task_propose(struct task *task, enum command_kind kind, const struct command_step *fields,
                  propose_cb on_done) {
    struct executor *executor = task->executor;
    struct command command = {
        .kind = kind, .term = executor->term, .wall_ms = clock_wall_ms(executor->options.clock)};
    task->proposed = kind;
    task_show_trouble(task);
    command.step = *fields;
    command.step.detail = state_fit_detail(executor_state(executor), fields->detail);
    executor->options.proposer.propose(executor->options.proposer.context, &command, on_done, task);
}

const struct step *task_step(const struct task *task, uint32_t service) {
    assert(service < SERVICE_MAX);
    return &executor_state(task->executor)->services[service].execution.steps[task->step];
}

struct command_step task_fields(const struct task *task, uint32_t service) {
    return (struct command_step){.service = service, .epoch = task->epoch, .step = task->step};
}

/* An automatic move may begin only if the last TICK entry is recent. This function measures the
 * TICK's age at the moment when the entry that begins the move is proposed. That entry may be
 * committed much later if the leader stalls. Such a delay can't let a forbidden move begin, for
 * these reasons.
 *
 * Suppose that another entry forbids the move during the delay: a veto, a pause, the end of the
 * suspicion (UNSUSPECT), or a new leader's LEADER entry. If the forbidding entry comes first in the
 * log, state_apply refuses the move's entry. If the forbidding entry comes second, it would have
 * been too late even without the delay.
 *
 * The whole group may also stall between the proposal and the commit. The effect is the same as if
 * the group stalled just after the move had begun, and no rule can prevent that. In both cases, the
 * target's fence makes a late request harmless. */
uint64_t task_begin_age_ms(const struct task *task) {
    const struct executor *executor = task->executor;
    uint64_t tick_ms = executor->options.tick_proposed_ms(executor->options.context);
    uint64_t now_ms = executor_now(executor);
    return tick_ms == 0 || tick_ms > now_ms ? TIME_MAX_MS : now_ms - tick_ms;
}

void task_on_proposed(void *context, enum error_code error, enum core_error answer,
                      uint64_t index) {
    struct task *task = context;
    (void)index;
    if (error == ERROR_OK && answer == CORE_OK) {
        TEST_POINT_COMMITTED(task->proposed);
        task->delay_ms = 0;
        task_end(task, 0);
        return;
    }
    /* The step may have ended while the entry was on its way, for example because a person released
     * it. The refusal then says nothing about the step, and must not replace the target's error. */
    uint32_t service;
    if (!task_locate(task, &service) || step_is_ended(task_step(task, service)->phase)) {
        task_end(task, 0);
        return;
    }
    task_end_in_trouble(task, marked_format("%-s", error != ERROR_OK ? error_text(error)
                                                                     : core_error_text(answer)));
}

uint64_t task_send_until_ms(uint64_t from_ms, const struct driver_target *target) {
    uint64_t look_ms = target->family == FAMILY_DATABASE
                           ? SET_LOOK_TIMEOUTS * (uint64_t)target->database.set.timeout_ms
                           : 0;
    return from_ms + SEND_DEADLINE_MS + look_ms;
}

bool task_target(const struct task *task, uint32_t service, struct driver_target *ret,
                 char ret_eid[EID_SIZE]) {
    const struct state *state = executor_state(task->executor);
    step_eid(state, service, task->step, ret_eid);
    return target_of_step(state, service, task->step, ret);
}

struct driver *task_driver(const struct task *task, uint32_t service) {
    const struct executor *executor = task->executor;
    enum target_kind kind = step_target_kind(executor_state(executor), service, task->step);
    assert(kind < TARGET_KIND_COUNT);
    return executor->options.drivers[kind];
}

static void propose_outcome(struct task *task, uint32_t service, enum step_phase outcome,
                            enum step_cause cause, struct marked_text detail) {
    struct command_step fields = task_fields(task, service);
    fields.cause = cause;
    fields.outcome = outcome;
    (void)TEXT_COPY(fields.fence, task->fence_read);
    fields.detail = detail;
    TEST_POINT("before-outcome");
    task_propose(task, COMMAND_OUTCOME, &fields, task_on_proposed);
}

void task_propose_outcome(struct task *task, uint32_t service, enum step_phase outcome,
                          struct marked_text detail) {
    propose_outcome(task, service, outcome, STEP_CAUSE_UNRECORDED, detail);
}

void task_propose_refusal(struct task *task, uint32_t service, enum step_cause cause,
                          struct marked_text detail) {
    propose_outcome(task, service, STEP_REFUSED, cause, detail);
}

void task_propose_short(struct task *task, uint32_t service, enum step_cause cause,
                        struct marked_text detail) {
    propose_outcome(task, service, STEP_DONE, cause, detail);
}

void task_keep_fence(struct task *task, const struct driver_reading *reading) {
    (void)snprintf(task->fence_read, sizeof task->fence_read, "%s",
                   reading->fence_present ? reading->fence : "");
    memcpy(task->fence_form, reading->fence_form, sizeof task->fence_form);
}

bool task_is_cancelled(const struct task *task, uint32_t service) {
    const struct state *state = executor_state(task->executor);
    return state->services[service].execution.phase == EXECUTION_CANCELLING;
}
