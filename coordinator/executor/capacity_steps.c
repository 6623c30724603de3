/* Scales replicas up and down, and waits for them (see capacity_steps.h). Nothing here delays a
 * failover for longer than the spec allows: if the replicas can't be scaled up, the step records
 * why, and the users are moved anyway. A cold standby is the exception. It must also pass its
 * checks, and the move waits for it even when its API doesn't answer. */
#include "capacity_steps.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "core/capacity.h"
#include "core/move.h"
#include "core/steady.h"
#include "attempt.h"
#include "target.h"
#include "test_point.h"

/* Read every LOOK_SOON_MS for the first SOON_MS, because most replicas start within seconds. */
#define LOOK_SOON_MS 250
#define LOOK_LATER_MS 1000
#define SOON_MS 10000
#define TROUBLE_AGAIN_MS 2000 /* the shortest back-off; jitter may halve it */
#define SILENT_MS 10000       /* a failover stops waiting for an API that is silent for this long */
/* Replicas count as stuck only after this time, because a platform shows a refused replica before
 * it counts the replicas that do start. */
#define STUCK_MS 5000
#define UNDONE_AGAIN_MS                                                                            \
    30000                     /* if somebody set the number back, raise it again after this time   \
                               */
#define RAISE_AGAIN_MAX 3     /* how often the number is raised again */
#define FAILED_AGAIN_MS 30000 /* the longest pause after failures; each attempt is a log entry */
/* This long after `ready_within`, the step gives up and leaves the scaling to people. */
#define RAISE_FOR_MS 900000
/* How often a target that has backed off is told to retry, in case somebody has raised a quota. */
#define WAKE_AGAIN_MS 20000
/* How long a lowered number may take to become visible. */
#define LOWER_SHOWS_MS 60000

static const struct spec_capacity *capacity_of(const struct task *task, uint32_t service) {
    assert(task_step(task, service)->zone >= TARGET_NUMBER_OF_CAPACITY);
    uint32_t capacity = task_step(task, service)->zone - TARGET_NUMBER_OF_CAPACITY;
    return &executor_state(task->executor)->spec.services[service].capacity[capacity];
}

/* Returns how long this leader has worked on the step. The first call starts the stopwatch. */
static uint64_t tried_ms(struct task *task) {
    uint64_t now_ms = executor_now(task->executor);
    task->first_ms = task->first_ms == 0 ? now_ms : task->first_ms;
    return now_ms - task->first_ms;
}

static void schedule_next_read(struct task *task) {
    task_end(task, tried_ms(task) < SOON_MS ? LOOK_SOON_MS : LOOK_LATER_MS);
}

/* Backs off for at least a second, which is what a busy API server asks for (Retry-After). */
static void end_round_with_back_off(struct task *task, const char *trouble) {
    task->delay_ms = task->delay_ms < TROUBLE_AGAIN_MS ? TROUBLE_AGAIN_MS : task->delay_ms;
    task_end_in_trouble(task, trouble);
}

/* Writes a text such as "6 of 12 ready: exceeded quota ...". */
static void describe_copies(const struct driver_copies *copies, uint32_t wanted, char *text,
                            size_t size) {
    char ready[16] = "?";
    if (!copies->lacks_ready) {
        (void)snprintf(ready, sizeof ready, "%" PRIu32, copies->ready);
    }
    (void)snprintf(text, size, "%s of %" PRIu32 " ready%s%.180s", ready, wanted,
                   copies->obstacle[0] == '\0' ? "" : ": ", copies->obstacle);
}

/* Ends the step without success. A request that was sent may still take effect, which is
 * harmless. */
static void give_up_step(struct task *task, uint32_t service, const char *why) {
    bool sent = task_step(task, service)->attempts > 0;
    task_propose_outcome(task, service, sent ? STEP_UNKNOWN : STEP_REFUSED, why);
}

/* Returns the pause after a failed change: 2 s, 4 s, 8 s and so on. A successful read doesn't reset
 * the pause, because it doesn't show that the next change will succeed. */
static uint64_t failed_again_ms(const struct task *task) {
    return task->refusals < 5 ? UINT64_C(1000) << task->refusals : FAILED_AGAIN_MS;
}

/* Handles a target whose number of replicas is lower than the step asked for. Either the request
 * hasn't taken effect yet, or somebody has set the number back. */
static void raise_again(struct task *task, uint32_t service, const struct capacity_seen *seen) {
    const struct step *step = task_step(task, service);
    uint64_t since_ms = executor_now(task->executor) - task->acted_ms;
    if (task->refusals > 0 && since_ms < failed_again_ms(task)) {
        schedule_next_read(task); /* keep reading, because somebody may raise the number by hand */
        return;
    }
    task->wakes = false;
    if (step->attempts == 0 || task->acted_ms == 0 || task->refusals > 0) {
        task_attempt(task, service, task_change_capacity);
        return;
    }
    /* A controller may set the number back so quickly that no read ever sees the raised number. */
    bool is_set_back = task->was_raised || task->raises > 1;
    const char *manager = seen->copies.manager[0] == '\0' ? "somebody" : seen->copies.manager;
    if (since_ms < (is_set_back ? UNDONE_AGAIN_MS : TASK_ACT_AGAIN_MS)) {
        if (is_set_back) {
            (void)snprintf(task->trouble, sizeof task->trouble, "set back by %.60s: %.180s",
                           manager, seen->words);
        } else {
            (void)TEXT_COPY(task->trouble, seen->words);
        }
        schedule_next_read(task);
    } else if (task->raises > RAISE_AGAIN_MAX) {
        char why[REASON_SIZE];
        (void)snprintf(why, sizeof why,
                       "%.60s sets the number back to %" PRIu32 ", and wins: raise it there",
                       manager, seen->copies.asked);
        give_up_step(task, service, why);
    } else {
        task_attempt(task, service, task_change_capacity);
    }
}

/* Handles a target that has the right number, but whose replicas aren't all ready yet. */
static void await_copies(struct task *task, uint32_t service, const struct capacity_seen *seen) {
    task->was_raised = true;
    if (seen->needs_waking && executor_now(task->executor) - task->acted_ms >= WAKE_AGAIN_MS) {
        task->wakes = true;
        task_attempt(task, service, task_change_capacity);
    } else {
        schedule_next_read(task);
    }
}

static void continue_scaling_up(struct task *task, uint32_t service,
                                const struct capacity_seen *seen) {
    const struct step *step = task_step(task, service);
    char words[REASON_SIZE];
    describe_copies(&seen->copies, step->number, words, sizeof words);
    if (step->attempts == 0) {
        /* Send the request even if the number is already high enough. An earlier request to lower
         * the number may still be under way, and this request must supersede it. */
        task_attempt(task, service, task_change_capacity);
    } else if (seen->holds && seen->copies.ready >= step->number) {
        task->trouble[0] = '\0';
        task_propose_outcome(task, service, STEP_DONE, words);
    } else if (tried_ms(task) > capacity_of(task, service)->ready_within_ms + RAISE_FOR_MS) {
        give_up_step(task, service, task->refusals > 0 ? task->trouble : words);
    } else if (seen->holds) {
        (void)TEXT_COPY(task->trouble, words);
        await_copies(task, service, seen);
    } else {
        raise_again(task, service, seen);
    }
}

/* Continues the step `lower`, whose request is sent only once. */
static void continue_scaling_down(struct task *task, uint32_t service,
                                  const struct capacity_seen *seen) {
    if (seen->holds) {
        task->trouble[0] = '\0';
        task_propose_outcome(task, service, STEP_DONE, seen->words);
    } else if (task->force_failed || tried_ms(task) > LOWER_SHOWS_MS) {
        task_propose_outcome(task, service, STEP_UNKNOWN,
                             task->force_failed ? task->trouble : seen->words);
    } else {
        schedule_next_read(task);
    }
}

static bool copies_are_alike(const struct driver_copies *a, const struct driver_copies *b) {
    return a->asked == b->asked && a->ready == b->ready && a->floor == b->floor &&
           text_equal(a->obstacle, b->obstacle);
}

static void on_capacity_read(void *context, const struct error *error,
                             const struct capacity_seen *seen) {
    struct task *task = context;
    uint32_t service;
    if (!task_locate(task, &service) || step_is_ended(task_step(task, service)->phase)) {
        task_end(task, 0);
        return;
    }
    const struct step *step = task_step(task, service);
    bool lowers = step->kind == STEP_LOWER;
    if (error != NULL) {
        bool silent = error_retryable(error->code) || error->code == ERROR_PROTOCOL;
        uint64_t limit_ms =
            lowers ? LOWER_SHOWS_MS : capacity_of(task, service)->ready_within_ms + RAISE_FOR_MS;
        task->is_refused = !silent;
        if (tried_ms(task) > limit_ms) {
            give_up_step(task, service, error->message);
        } else {
            end_round_with_back_off(task, error->message);
        }
        return;
    }
    if (task->heard_ms == 0 || !copies_are_alike(&task->copies, &seen->copies)) {
        LOG_EVENT(TARGET_READ, LOG_TEXT("service", task->service), LOG_U64("epoch", task->epoch),
                  LOG_TEXT("step", step->name), LOG_TEXT("fence", ""),
                  LOG_U64("action", seen->holds), LOG_TEXT("why", seen->words));
    }
    bool has_grown = seen->copies.ready > task->copies.ready;
    task->heard_ms = executor_now(task->executor);
    task->copies = seen->copies;
    /* The flag `is_stuck` counts only once the raised number has taken effect. Before that, it
     * describes the old number. */
    if (!seen->copies.is_stuck || !seen->holds || step->attempts == 0) {
        task->stuck_ms = 0;
    } else if (task->stuck_ms == 0 || has_grown) {
        task->stuck_ms = task->heard_ms;
    }
    task->refusals = seen->holds ? 0 : task->refusals;
    task->is_refused = task->is_refused && task->refusals > 0;
    task->delay_ms = 0;
    if (lowers) {
        continue_scaling_down(task, service, seen);
    } else {
        continue_scaling_up(task, service, seen);
    }
}

static enum capacity_aim capacity_aim_of(const struct step *step) {
    return step->kind == STEP_LOWER ? CAPACITY_LOWERED : CAPACITY_RAISED;
}

void task_look_at_capacity(struct task *task, uint32_t service) {
    const struct state *state = executor_state(task->executor);
    struct driver_target target;
    char eid[EID_SIZE];
    (void)tried_ms(task);
    task_begin(task);
    (void)target_of_step(state, service, task->step, &target);
    step_eid(state, service, task->step, eid);
    capacity_look(task_driver(task, service), &target.capacity,
                  capacity_aim_of(task_step(task, service)), eid, on_capacity_read, task);
}

static void on_capacity_changed(void *context, const struct driver_sent *sent) {
    struct task *task = context;
    uint32_t service;
    LOG_EVENT(EFFECT_SENT, LOG_TEXT("service", task->service), LOG_U64("epoch", task->epoch),
              LOG_U64("reply", sent->reply), LOG_TEXT("words", sent->message));
    if (sent->reply == DRIVER_REPLY_ACCEPTED) {
        TEST_POINT("after-reply");
        task->delay_ms = 0;
        task->refusals = 0;
        task->raises += !task->wakes;
        task_end(task, 0);
        return;
    }
    bool known = sent->reply != DRIVER_REPLY_UNKNOWN;
    task->is_refused = sent->reply == DRIVER_REPLY_REFUSED && !sent->retry_later;
    task->force_failed =
        known && task_locate(task, &service) && task_step(task, service)->kind == STEP_LOWER;
    task->refusals++;
    end_round_with_back_off(task, sent->message);
}

void task_change_capacity(struct task *task, uint32_t service) {
    const struct state *state = executor_state(task->executor);
    struct driver_target target;
    char eid[EID_SIZE];
    task->acted_ms = executor_now(task->executor);
    (void)target_of_step(state, service, task->step, &target);
    step_eid(state, service, task->step, eid);
    TEST_POINT("before-send");
    capacity_act(task_driver(task, service), &target.capacity,
                 capacity_aim_of(task_step(task, service)), eid,
                 task_send_until_ms(task->proposed_ms, &target), on_capacity_changed, task);
    TEST_POINT("after-send");
}

/* --- waiting --- */

void executor_note_waits(struct executor *executor) {
    const struct state *state = executor_state(executor);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct step *step = execution_find_step(&state->services[s].execution, STEP_CAPACITY);
        if (step != NULL && step->start_index != executor->waits[s].start_index) {
            executor->waits[s] = (struct seen_wait){step->start_index, executor_now(executor)};
        }
    }
}

/* Returns how long this node has seen the step wait. It uses the node's stopwatch, so no wall clock
 * needs to be right. */
static uint64_t time_seen_ms(struct task *task, uint32_t service) {
    uint64_t led_ms = tried_ms(task);
    const struct seen_wait *wait = &task->executor->waits[service];
    bool is_seen =
        wait->start_index != 0 && wait->start_index == task_step(task, service)->start_index;
    return is_seen ? executor_now(task->executor) - wait->since_ms : led_ms;
}

/* Returns how long the step `capacity` has waited. This node may have started after the wait began,
 * and then the wall clocks know more than its stopwatch. They count from the commit of the wait,
 * which a group without a quorum may have done long after somebody asked for the move.
 *
 * Committed time and this leader's clock must both show that the time has passed, because a clock
 * may be wrong, and committed time jumps when a node with a wrong clock joins or leaves. But
 * committed time stands still while a switchover prepares, and may have stood still for days before
 * the move. TICK_IN_WINDOW_MS is subtracted because it exceeds the difference between two clocks
 * that agree. */
static uint64_t time_waited_ms(struct task *task, uint32_t service) {
    const struct executor *executor = task->executor;
    const struct state *state = executor_state(executor);
    const struct execution *execution = &state->services[service].execution;
    uint64_t own_ms = time_seen_ms(task, service);
    if (task->proposed == COMMAND_INTENT) {
        return own_ms; /* this leader began the wait, so its stopwatch has seen all of it */
    }
    uint64_t from_ms = task_step(task, service)->started_wall_ms;
    uint64_t now_ms = clock_wall_ms(executor->options.clock);
    if (execution->start_ms > from_ms) {
        if (state->tick_index < execution->decide_index) {
            return own_ms; /* the step was dated by a wrong clock, and no TICK has dated the move */
        }
        from_ms = execution->start_ms;
    }
    if (!execution_is_preparing(execution) && state->time_ms < now_ms) {
        now_ms = state->time_ms;
    }
    uint64_t least_ms = from_ms + own_ms + TICK_IN_WINDOW_MS;
    return now_ms > least_ms ? now_ms - from_ms - TICK_IN_WINDOW_MS : own_ms;
}

/* Returns whether no more replicas can be expected. A refused request counts only while the
 * target's number is too low, because with the right number the replicas start without Noctua. */
static bool gets_no_more(const struct task *task, const struct step *step) {
    return (task->is_refused && task->copies.asked < step->number) ||
           (task->stuck_ms != 0 && task->heard_ms - task->stuck_ms >= STUCK_MS);
}

enum supply { CAPACITY_ENOUGH, CAPACITY_RISES, CAPACITY_HOPELESS };

/* Returns whether the step `scale` with index i has enough replicas, may still get them, or isn't
 * worth waiting for. `waiting` is the task of the step `capacity`. */
static enum supply supply_of(const struct task *waiting, uint32_t service, uint32_t i,
                             uint64_t waited_ms) {
    const struct state *state = executor_state(waiting->executor);
    const struct execution *execution = &state->services[service].execution;
    const struct step *step = &execution->steps[i];
    const struct spec_capacity *spec =
        &state->spec.services[service].capacity[step->zone - TARGET_NUMBER_OF_CAPACITY];
    bool prepares = execution->kind == EXECUTION_SWITCHOVER;
    uint32_t need = prepares ? step->number : capacity_enough(spec, step->number);
    const struct task *task = task_beside(waiting, i);
    if (step->phase == STEP_DONE || step->phase == STEP_RELEASED ||
        (task != NULL && task->heard_ms != 0 && task->copies.ready >= need)) {
        return CAPACITY_ENOUGH;
    }
    if (step_is_ended(step->phase) || waited_ms >= spec->ready_within_ms) {
        return CAPACITY_HOPELESS;
    }
    uint64_t heard_ms = task == NULL || task->heard_ms == 0 ? waiting->first_ms : task->heard_ms;
    bool silent = executor_now(waiting->executor) - heard_ms >= SILENT_MS;
    bool refused = task != NULL && gets_no_more(task, step);
    /* A switchover isn't urgent, so it keeps waiting for a silent or refusing API. */
    return !prepares && (silent || refused) ? CAPACITY_HOPELESS : CAPACITY_RISES;
}

static bool is_all_ready(const struct task *waiting, const struct step *step, uint32_t i) {
    const struct task *task = task_beside(waiting, i);
    return step->phase == STEP_DONE ||
           (task != NULL && task->heard_ms != 0 && task->copies.ready >= step->number);
}

/* Appends a text such as "app: 6 of 12 ready" for the step `scale` with index i. */
static void describe_missing(const struct task *waiting, uint32_t service, uint32_t i, char *text,
                             size_t size) {
    const struct state *state = executor_state(waiting->executor);
    const struct step *step = &state->services[service].execution.steps[i];
    const struct task *task = task_beside(waiting, i);
    const char *name =
        state->spec.services[service].capacity[step->zone - TARGET_NUMBER_OF_CAPACITY].name;
    size_t used = strlen(text);
    if (task != NULL && task->heard_ms != 0) {
        char copies[REASON_SIZE];
        describe_copies(&task->copies, step->number, copies, sizeof copies);
        (void)snprintf(text + used, size - used, "%s%s: %.100s", used == 0 ? "" : "; ", name,
                       copies);
    } else {
        const char *why = step_is_ended(step->phase) ? step->detail
                          : task != NULL             ? task->trouble
                                                     : "";
        (void)snprintf(text + used, size - used, "%s%s: %.100s", used == 0 ? "" : "; ", name,
                       why[0] == '\0' ? "no answer yet" : why);
    }
}

/* Called when the move waits for no more replicas. The step is done unless capacity_objection
 * objects. With an objection, the step keeps waiting, and may be refused once `ready_within` has
 * passed (`late`). */
static void end_waiting(struct task *task, uint32_t service, bool late, const char *missing) {
    const struct state *state = executor_state(task->executor);
    const struct service *s = &state->services[service];
    const char *objection = capacity_objection(state, service);
    /* An automatic move isn't ended just because the active region answers for a moment. */
    bool may_end = !s->execution.automatic || region_is_steady(state, service, s->active);
    if (objection == NULL) {
        task->trouble[0] = '\0';
        task_propose_outcome(task, service, STEP_DONE, missing);
    } else if (late && may_end) {
        task_propose_outcome(task, service, STEP_REFUSED, objection);
    } else {
        (void)TEXT_COPY(task->trouble, objection);
        task_end(task, TASK_WAIT_MS);
    }
}

void task_await_capacity(struct task *task, uint32_t service) {
    const struct state *state = executor_state(task->executor);
    const struct execution *execution = &state->services[service].execution;
    bool prepares = execution->kind == EXECUTION_SWITCHOVER;
    bool late = true;
    bool all_ready = true;
    uint64_t waited_ms = time_waited_ms(task, service);
    uint32_t rising = 0, hopeless = 0;
    char missing[REASON_SIZE] = "";
    for (uint32_t i = 0; i < execution->step_count; i++) {
        if (execution->steps[i].kind != STEP_SCALE) {
            continue;
        }
        enum supply supply = supply_of(task, service, i, waited_ms);
        uint32_t capacity = execution->steps[i].zone - TARGET_NUMBER_OF_CAPACITY;
        late =
            late && waited_ms >= state->spec.services[service].capacity[capacity].ready_within_ms;
        all_ready = all_ready && is_all_ready(task, &execution->steps[i], i);
        rising += supply == CAPACITY_RISES;
        hopeless += supply == CAPACITY_HOPELESS;
        if (supply != CAPACITY_ENOUGH) {
            describe_missing(task, service, i, missing, sizeof missing);
        }
    }
    if (capacity_awaits_checks(state, service)) {
        size_t used = strlen(missing);
        (void)snprintf(missing + used, sizeof missing - used, "%sthe checks of %s don't pass yet",
                       used == 0 ? "" : "; ", state->spec.regions[execution->to].name);
        rising += !late;
    }
    bool users_never_left = execution->turn == TURN_UNDO &&
                            move_users_region(&state->services[service]) == execution->to;
    task_begin(task);
    if (prepares && hopeless > 0) {
        task_propose_outcome(task, service, STEP_REFUSED, missing);
    } else if (rising > 0 && !users_never_left) {
        (void)TEXT_COPY(task->trouble, missing);
        task_end(task, TASK_WAIT_MS);
    } else {
        end_waiting(task, service, late,
                    all_ready && missing[0] == '\0' ? "all copies are ready" : missing);
    }
}
