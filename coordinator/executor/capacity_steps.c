/* Raising capacity, lowering it, and waiting for it. Nothing here holds a failover up for longer
 * than the spec says: whoever can't raise the copies says so, and users come. Only a cold standby
 * must also pass its checks, and is waited for even when its API is silent. */
#include "capacity_steps.h"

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

#define LOOK_SOON_MS 250 /* most copies come within seconds */
#define LOOK_LATER_MS 1000
#define SOON_MS 10000
#define TROUBLE_AGAIN_MS 2000 /* half of it at least */
#define SILENT_MS 10000       /* an API that answers nothing for so long is waited for no longer */
#define STUCK_MS 5000 /* a platform tells of a refused copy before it counts those that start */
#define UNDONE_AGAIN_MS 30000 /* somebody set the number back: raised again after that ... */
#define RAISE_AGAIN_MAX 3     /* ... so often */
#define FAILED_AGAIN_MS 30000 /* at last: each time is an entry in the log */
#define RAISE_FOR_MS 900000   /* beyond `ready_within`: then it is left to people */
#define WAKE_AGAIN_MS 20000   /* a target that has backed off: somebody may have raised a quota */
#define LOWER_SHOWS_MS 60000

static const struct spec_capacity *capacity_of(const struct task *task, uint32_t service) {
    uint32_t place = task_step(task, service)->zone - PLACE_OF_CAPACITY;
    return &executor_state(task->executor)->spec.services[service].capacity[place];
}

static uint64_t tried_ms(struct task *task) {
    uint64_t now_ms = executor_now(task->executor);
    task->first_ms = task->first_ms == 0 ? now_ms : task->first_ms;
    return now_ms - task->first_ms;
}

static void look_again(struct task *task) {
    task_end(task, tried_ms(task) < SOON_MS ? LOOK_SOON_MS : LOOK_LATER_MS);
}

/* A busy API server asks for a second (Retry-After). */
static void end_in_trouble(struct task *task, const char *trouble) {
    task->delay_ms = task->delay_ms < TROUBLE_AGAIN_MS ? TROUBLE_AGAIN_MS : task->delay_ms;
    task_end_in_trouble(task, trouble);
}

/* "6 of 12 ready: exceeded quota ..." */
static void describe(const struct driver_copies *copies, uint32_t wanted, char *text, size_t size) {
    char ready[16] = "?";
    if (!copies->lacks_ready) {
        (void)snprintf(ready, sizeof ready, "%" PRIu32, copies->ready);
    }
    (void)snprintf(text, size, "%s of %" PRIu32 " ready%s%.180s", ready, wanted,
                   copies->against[0] == '\0' ? "" : ": ", copies->against);
}

/* What was sent may still land, and harms nobody. */
static void give_up(struct task *task, uint32_t service, const char *why) {
    bool sent = task_step(task, service)->attempts > 0;
    task_propose_outcome(task, service, sent ? STEP_UNKNOWN : STEP_REFUSED, why);
}

/* 2 s, 4 s, 8 s ...: that it can be read says nothing of the next change. */
static uint64_t failed_again_ms(const struct task *task) {
    return task->refusals < 5 ? UINT64_C(1000) << task->refusals : FAILED_AGAIN_MS;
}

/* The number is lower than it was asked for: not landed yet, or set back by somebody. */
static void raise_again(struct task *task, uint32_t service, const struct driver_seen *seen) {
    const struct step *step = task_step(task, service);
    uint64_t since_ms = executor_now(task->executor) - task->acted_ms;
    if (task->refusals > 0 && since_ms < failed_again_ms(task)) {
        look_again(task); /* somebody may raise it by hand */
        return;
    }
    task->wakes = false;
    if (step->attempts == 0 || task->acted_ms == 0 || task->refusals > 0) {
        task_attempt(task, service, task_change_capacity);
        return;
    }
    /* A controller may be so quick that no look ever sees the raised number. */
    bool is_set_back = task->was_raised || task->raises > 1;
    const char *who = seen->copies.manager[0] == '\0' ? "somebody" : seen->copies.manager;
    if (since_ms < (is_set_back ? UNDONE_AGAIN_MS : TASK_ACT_AGAIN_MS)) {
        if (is_set_back) {
            (void)snprintf(task->trouble, sizeof task->trouble, "set back by %.60s: %.180s", who,
                           seen->words);
        } else {
            (void)TEXT_COPY(task->trouble, seen->words);
        }
        look_again(task);
    } else if (task->raises > RAISE_AGAIN_MAX) {
        char why[REASON_SIZE];
        (void)snprintf(why, sizeof why,
                       "%.60s sets the number back to %" PRIu32 ", and wins: raise it there", who,
                       seen->copies.asked);
        give_up(task, service, why);
    } else {
        task_attempt(task, service, task_change_capacity);
    }
}

/* Enough is asked for, and not all of it is ready. */
static void await_copies(struct task *task, uint32_t service, const struct driver_seen *seen) {
    task->was_raised = true;
    if (seen->needs_waking && executor_now(task->executor) - task->acted_ms >= WAKE_AGAIN_MS) {
        task->wakes = true;
        task_attempt(task, service, task_change_capacity);
    } else {
        look_again(task);
    }
}

static void judge_raised(struct task *task, uint32_t service, const struct driver_seen *seen) {
    const struct step *step = task_step(task, service);
    char words[REASON_SIZE];
    describe(&seen->copies, step->number, words, sizeof words);
    if (step->attempts == 0) {
        /* Also where enough is asked for: it must be said so after any lowering that is under way.
         */
        task_attempt(task, service, task_change_capacity);
    } else if (seen->holds && seen->copies.ready >= step->number) {
        task->trouble[0] = '\0';
        task_propose_outcome(task, service, STEP_DONE, words);
    } else if (tried_ms(task) > capacity_of(task, service)->ready_within_ms + RAISE_FOR_MS) {
        give_up(task, service, task->refusals > 0 ? task->trouble : words);
    } else if (seen->holds) {
        (void)TEXT_COPY(task->trouble, words);
        await_copies(task, service, seen);
    } else {
        raise_again(task, service, seen);
    }
}

/* It was asked for once. */
static void judge_lowered(struct task *task, uint32_t service, const struct driver_seen *seen) {
    if (seen->holds) {
        task->trouble[0] = '\0';
        task_propose_outcome(task, service, STEP_DONE, seen->words);
    } else if (task->force_failed || tried_ms(task) > LOWER_SHOWS_MS) {
        task_propose_outcome(task, service, STEP_UNKNOWN,
                             task->force_failed ? task->trouble : seen->words);
    } else {
        look_again(task);
    }
}

static bool copies_are_alike(const struct driver_copies *a, const struct driver_copies *b) {
    return a->asked == b->asked && a->ready == b->ready && a->floor == b->floor &&
           text_equal(a->against, b->against);
}

static void on_look(void *context, const struct error *error, const struct driver_seen *seen) {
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
            give_up(task, service, error->message);
        } else {
            end_in_trouble(task, error->message);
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
    /* What is said of fewer copies, before the raise landed, says nothing of more. */
    if (!seen->copies.is_stuck || !seen->holds || step->attempts == 0) {
        task->stuck_ms = 0;
    } else if (task->stuck_ms == 0 || has_grown) {
        task->stuck_ms = task->heard_ms;
    }
    task->refusals = seen->holds ? 0 : task->refusals;
    task->is_refused = task->is_refused && task->refusals > 0;
    task->delay_ms = 0;
    if (lowers) {
        judge_lowered(task, service, seen);
    } else {
        judge_raised(task, service, seen);
    }
}

static enum driver_aim aim_of(const struct step *step) {
    return step->kind == STEP_LOWER ? DRIVER_LOWERED : DRIVER_RAISED;
}

void task_look_at_capacity(struct task *task, uint32_t service) {
    const struct state *state = executor_state(task->executor);
    struct driver_target target;
    char eid[EID_SIZE];
    (void)tried_ms(task);
    task_begin(task);
    (void)target_of_step(state, service, task->step, &target);
    step_eid(state, service, task->step, eid);
    driver_look(task_driver(task, service), &target, aim_of(task_step(task, service)), eid, on_look,
                task);
}

static void on_changed(void *context, const struct driver_sent *sent) {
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
    end_in_trouble(task, sent->message);
}

void task_change_capacity(struct task *task, uint32_t service) {
    const struct state *state = executor_state(task->executor);
    struct driver_target target;
    char eid[EID_SIZE];
    task->acted_ms = executor_now(task->executor);
    (void)target_of_step(state, service, task->step, &target);
    step_eid(state, service, task->step, eid);
    TEST_POINT("before-send");
    driver_act(task_driver(task, service), &target, aim_of(task_step(task, service)), eid,
               task_send_until_ms(task->proposed_ms, &target), on_changed, task);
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

/* By this node's stopwatch, which needs no clock to be right. */
static uint64_t time_seen_ms(struct task *task, uint32_t service) {
    uint64_t led_ms = tried_ms(task);
    const struct seen_wait *wait = &task->executor->waits[service];
    bool is_seen =
        wait->start_index != 0 && wait->start_index == task_step(task, service)->start_index;
    return is_seen ? executor_now(task->executor) - wait->since_ms : led_ms;
}

/* A node may have started since the wait began. Then the clocks tell more: the time since the wait
 * was committed, which a group without a quorum may have done long after somebody asked for the
 * move. Committed time and this leader's clock must both say so: a clock may be wrong, and
 * committed time jumps when a node with a wrong clock comes or goes. It stands while a switchover
 * prepares, and may have stood for days before the move. TICK_IN_WINDOW_MS is more than two clocks
 * that agree may differ. */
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

/* A refused request counts only while too few are asked for: copies that are asked for come without
 * Noctua. */
static bool gets_no_more(const struct task *task, const struct step *step) {
    return (task->is_refused && task->copies.asked < step->number) ||
           (task->stuck_ms != 0 && task->heard_ms - task->stuck_ms >= STUCK_MS);
}

enum supply { CAPACITY_ENOUGH, CAPACITY_RISES, CAPACITY_HOPELESS };

static enum supply supply_of(const struct task *waiting, uint32_t service, uint32_t i,
                             uint64_t waited_ms) {
    const struct state *state = executor_state(waiting->executor);
    const struct execution *execution = &state->services[service].execution;
    const struct step *step = &execution->steps[i];
    const struct spec_capacity *spec =
        &state->spec.services[service].capacity[step->zone - PLACE_OF_CAPACITY];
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
    /* Nobody is in a hurry for a switchover, and an API may come back. */
    return !prepares && (silent || refused) ? CAPACITY_HOPELESS : CAPACITY_RISES;
}

static bool is_all_ready(const struct task *waiting, const struct step *step, uint32_t i) {
    const struct task *task = task_beside(waiting, i);
    return step->phase == STEP_DONE ||
           (task != NULL && task->heard_ms != 0 && task->copies.ready >= step->number);
}

/* "app 6 of 12 ready", for each that isn't. */
static void describe_missing(const struct task *waiting, uint32_t service, uint32_t i, char *text,
                             size_t size) {
    const struct state *state = executor_state(waiting->executor);
    const struct step *step = &state->services[service].execution.steps[i];
    const struct task *task = task_beside(waiting, i);
    const char *name = state->spec.services[service].capacity[step->zone - PLACE_OF_CAPACITY].name;
    size_t used = strlen(text);
    if (task != NULL && task->heard_ms != 0) {
        char copies[REASON_SIZE];
        describe(&task->copies, step->number, copies, sizeof copies);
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

/* No more copies are waited for: the move goes on, or waits no longer than copies may take. */
static void end_waiting(struct task *task, uint32_t service, bool late, const char *missing) {
    const struct state *state = executor_state(task->executor);
    const struct service *s = &state->services[service];
    const char *objection = capacity_objection(state, service);
    /* A region that answers for a moment ends no failover. */
    bool may_end = !s->execution.automatic || steady_region_is(state, service, s->active);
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
        uint32_t place = execution->steps[i].zone - PLACE_OF_CAPACITY;
        late = late && waited_ms >= state->spec.services[service].capacity[place].ready_within_ms;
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
