/* The executor's main loop (see executor/executor.h). A timer asks core/pending.h for the steps
 * that have work to do. For each such step it finds the task (the leader's memory of the step), and
 * starts the task's next round of work. */
#include "executor/executor.h"

#include <assert.h>
#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"
#include "steps.h"

#define LOOK_AGAIN_MS 100

/* Returns a task that can be reused, because its execution is over or it belongs to an earlier Raft
 * term. If there is none, returns a task that was never used. Returns NULL if all tasks are in
 * use. */
static struct task *find_spare_task(struct executor *executor) {
    for (uint32_t i = 0; i < executor->task_count; i++) {
        uint32_t service;
        struct task *task = &executor->tasks[i];
        if (!task->busy && !task_locate(task, &service)) {
            return task;
        }
    }
    return executor->task_count < TASK_MAX ? &executor->tasks[executor->task_count++] : NULL;
}

/* Returns the task for the step that `effect` (a piece of pending work) belongs to. Creates the
 * task if the step has none yet. Returns NULL if no task is free. */
static struct task *find_or_create_task(struct executor *executor, const struct effect *effect) {
    assert(effect->service < SERVICE_MAX);
    const char *name = executor_state(executor)->services[effect->service].name;
    for (uint32_t i = 0; i < executor->task_count; i++) {
        struct task *task = &executor->tasks[i];
        if (task->epoch == effect->epoch && task->step == effect->step &&
            task->term == executor->term && text_equal(task->service, name)) {
            return task;
        }
    }
    struct task *spare = find_spare_task(executor);
    if (spare == NULL) {
        /* All tasks are in use. The step gets one when another execution has ended. */
        return NULL;
    }
    *spare = (struct task){
        .executor = executor, .epoch = effect->epoch, .step = effect->step, .term = executor->term};
    (void)TEXT_COPY(spare->service, name);
    return spare;
}

static void on_effect(void *context, const struct effect *effect) {
    static void (*const rounds[EFFECT_KIND_COUNT])(struct task *task, uint32_t service) = {
        [EFFECT_SWITCH] = task_switch,         [EFFECT_INTEND] = task_intend,
        [EFFECT_ATTEMPT] = task_attempt_first, [EFFECT_OUTLAST] = task_outlast,
        [EFFECT_RESOLVE] = task_resolve,
    };
    struct executor *executor = context;
    struct task *task = find_or_create_task(executor, effect);
    if (task == NULL) {
        return;
    }
    if (!task->busy && executor_now(executor) >= task->next_ms) {
        rounds[effect->kind](task, effect->service);
    }
    task_show_trouble(task);
}

/* Returns the time until the earliest waiting task is due, but at most LOOK_AGAIN_MS. */
static uint64_t time_until_next_task_ms(const struct executor *executor) {
    uint64_t now_ms = executor_now(executor);
    uint64_t wait_ms = LOOK_AGAIN_MS;
    for (uint32_t i = 0; i < executor->task_count; i++) {
        const struct task *task = &executor->tasks[i];
        if (!task->busy && task->next_ms > now_ms && task->next_ms - now_ms < wait_ms) {
            wait_ms = task->next_ms - now_ms;
        }
    }
    return wait_ms;
}

static bool has_work(const struct executor *executor) {
    const struct state *state = executor_state(executor);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (execution_is_open(&state->services[s].execution)) {
            return true;
        }
    }
    return false;
}

static void on_timer(uv_timer_t *timer) {
    struct executor *executor = timer->data;
    if (!executor->leads || executor->closing) {
        return;
    }
    state_pending(executor_state(executor), on_effect, executor);
    executor_look_out(executor);
    if (has_work(executor) && !uv_is_active((const uv_handle_t *)timer)) {
        uv_timer_start(timer, on_timer, time_until_next_task_ms(executor), 0);
    }
}

void executor_poke(struct executor *executor) {
    if (executor->closing) {
        return;
    }
    executor_note_waits(executor);
    if (executor->leads) {
        uv_timer_start(&executor->timer, on_timer, 0, 0);
    }
}

static void on_timer_closed(uv_handle_t *handle) {
    struct executor *executor = handle->data;
    void (*on_closed)(void *) = executor->on_closed;
    void *context = executor->closed_context;
    free(executor);
    on_closed(context);
}

static void finish_if_idle(struct executor *executor) {
    if (executor->closing && executor->busy_count == 0 && executor->look_count == 0 &&
        !uv_is_closing((uv_handle_t *)&executor->timer)) {
        uv_close((uv_handle_t *)&executor->timer, on_timer_closed);
    }
}

static void on_task_ended(struct executor *executor) {
    executor_poke(executor);
    finish_if_idle(executor);
}

struct executor *executor_create(const struct executor_options *options) {
    struct executor *executor = allocate_zeroed(sizeof *executor);
    executor->options = *options;
    executor->on_task_ended = on_task_ended;
    uv_timer_init(options->loop, &executor->timer);
    executor->timer.data = executor;
    return executor;
}

void executor_lead(struct executor *executor, bool leads, uint64_t term) {
    if (executor->leads && !executor->closing && (!leads || term != executor->term)) {
        /* A change that waits for a quota could otherwise undo one of the next leader's. This also
         * covers runbooks and early raises, which use the same drivers. */
        for (unsigned kind = 0; kind < TARGET_KIND_COUNT; kind++) {
            capacity_withdraw(executor->options.drivers[kind]);
        }
    }
    executor->leads = leads;
    executor->term = term;
    if (leads) {
        executor_poke(executor);
    } else if (!executor->closing) {
        uv_timer_stop(&executor->timer);
    }
}

void executor_close(struct executor *executor, void (*on_closed)(void *context), void *context) {
    executor->closing = true;
    executor->leads = false;
    executor->on_closed = on_closed;
    executor->closed_context = context;
    finish_if_idle(executor);
}
