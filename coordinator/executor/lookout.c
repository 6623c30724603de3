/* Finds out whether a change of DNS that got no reply has taken effect (see steps.h). The rule for
 * moves must know that before it undoes the move. The step's own rounds are too slow for this job:
 * each may hang until its timeout, and miss an API that answers again for only a few seconds. */
#include "steps.h"

#include "base/text.h"
#include "driver/target_of.h"

#define OVERDUE_MS 2000 /* a reply normally comes sooner */
/* The pauses between two reads for one step, and for any steps. */
#define STEP_GAP_MS 1000
#define GAP_MS 500
#define READS_AT_ONCE 32 /* leaves most places in the driver's queue to the moves */

/* Returns true if the task's step changes the records of a zone, and writes `fence` with them. */
static bool moves_users_with(const struct task *task, uint32_t service, const char *fence) {
    const struct state *state = executor_state(task->executor);
    const struct step *step = task_step(task, service);
    const struct step_fences fences = step_fences_of(state, service, task->step);
    return step->kind == STEP_DNS && !step_is_latch(step) && text_equal(fence, fences.own);
}

void task_note_fence(struct task *task, const struct driver_reading *reading) {
    uint32_t service;
    if (reading->fence_present && task_locate(task, &service) &&
        moves_users_with(task, service, reading->fence)) {
        task->has_read_change = true;
    }
}

bool executor_has_read_change(const struct executor *executor, uint32_t service) {
    for (uint32_t i = 0; i < executor->task_count; i++) {
        uint32_t s;
        const struct task *task = &executor->tasks[i];
        if (task->has_read_change && task_locate(task, &s) && s == service) {
            return true;
        }
    }
    return false;
}

/* The task may belong to another step by now. That is harmless, because a fence names its step. */
static void on_read(void *context, const struct error *error,
                    const struct driver_reading *reading) {
    struct task *task = context;
    if (error == NULL) {
        task_note_fence(task, reading);
    }
    task->executor->look_count--;
    task->executor->on_task_ended(task->executor);
}

static bool is_in_doubt(const struct task *task, uint32_t service, uint64_t now_ms) {
    const struct state *state = executor_state(task->executor);
    const struct step *step = task_step(task, service);
    bool is_unanswered = (step->phase == STEP_ATTEMPTED || step->phase == STEP_CLOSING) &&
                         step->attempts > task->void_attempts;
    bool is_overdue =
        !marked_is_empty(&task->trouble) || (task->busy && now_ms - task->begun_ms >= OVERDUE_MS);
    return step->kind == STEP_DNS && is_unanswered && is_overdue && !task->has_read_change &&
           target_kinds[step_target_kind(state, service, task->step)].needs_sync &&
           execution_kind_moves(state->services[service].execution.kind);
}

void executor_look_out(struct executor *executor) {
    uint64_t now_ms = executor_now(executor);
    if (now_ms - executor->looked_ms < GAP_MS || executor->look_count >= READS_AT_ONCE) {
        return;
    }
    struct task *next = NULL;
    uint32_t service = 0;
    for (uint32_t i = 0; i < executor->task_count; i++) {
        uint32_t s;
        struct task *task = &executor->tasks[i];
        if (now_ms - task->looked_ms >= STEP_GAP_MS && task_locate(task, &s) &&
            is_in_doubt(task, s, now_ms) && (next == NULL || task->looked_ms < next->looked_ms)) {
            next = task;
            service = s;
        }
    }
    struct driver_target target;
    if (next != NULL && target_of_step(executor_state(executor), service, next->step, &target)) {
        target.zone.is_background = true;
        executor->looked_ms = next->looked_ms = now_ms;
        executor->look_count++;
        driver_read(task_driver(next, service), &target, "", on_read, next);
    }
}
