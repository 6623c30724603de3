/* Scales a service's replicas up and down, and waits for them (see steps.h). This never delays a
 * failover for longer than the spec allows. If the replicas can't be scaled up, the step records
 * why, and the users are moved anyway.
 *
 * A move to a cold standby is the exception. It also waits for the standby's checks to pass, and
 * keeps waiting for them even if the API that scales the standby doesn't answer. */
#include "steps.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/backoff.h"
#include "base/log.h"
#include "base/text.h"
#include "core/capacity.h"
#include "core/move.h"
#include "core/steady.h"
#include "test_point.h"
#include "readings/reports.h"
#include "readings/tries.h"

/* For the first SOON_MS of a step, the replicas are counted every LOOK_SOON_MS, because most of
 * them start within seconds. After that they are counted every LOOK_LATER_MS. */
#define LOOK_SOON_MS 250
#define LOOK_LATER_MS 1000
#define SOON_MS 10000

/* After a failed request, the step pauses for at least this long, less a random amount of up to
 * half (jitter). */
#define TROUBLE_AGAIN_MS 2000

/* A failover stops waiting for replicas if their platform's API hasn't answered for this long. */
#define SILENT_MS 10000

/* A platform such as Kubernetes may report that it can't start more replicas. A step believes that
 * only once the report has lasted this long. An early report may mislead: the platform may report
 * one refused replica before it reports the other replicas, which do start. */
#define STUCK_MS 5000

/* If somebody has set the number of replicas back down, the step raises it again after this
 * time. */
#define UNDONE_AGAIN_MS 30000

/* If the number of replicas keeps being set back down, a step raises it again this many times, and
 * then gives up. */
#define RAISE_AGAIN_MAX 3

/* The longest pause before a failed request to scale is repeated. The pause grows up to this limit,
 * because each attempt adds an entry to the log, and quick retries would flood it. */
#define FAILED_AGAIN_MS 30000

/* A step `scale` keeps trying for the spec's `ready_within` plus this time. Then it gives up, and
 * leaves the scaling to people. */
#define RAISE_FOR_MS 900000
/* A platform that failed to start replicas may pause before it tries again. The step tells it to
 * retry at this interval, in case somebody has raised a quota meanwhile. */
#define WAKE_AGAIN_MS 20000
/* How long the step `lower` waits for a read of the target to show the lower number of replicas. */
#define LOWER_SHOWS_MS 60000
/* How long the step `lower` waits for a fresh reading of the zones. */
#define DNS_READ_MS 15000

/* Returns the capacity that the execution's step with index i scales. */
static const struct spec_capacity *capacity_of(const struct task *task, uint32_t service,
                                               uint32_t i) {
    const struct state *state = executor_state(task->executor);
    uint32_t target = state->services[service].execution.steps[i].zone;
    assert(target >= TARGET_NUMBER_OF_CAPACITY);
    return &state->spec.services[service].capacity[target - TARGET_NUMBER_OF_CAPACITY];
}

static void schedule_next_read(struct task *task) {
    task_end(task, task_tried_ms(task) < SOON_MS ? LOOK_SOON_MS : LOOK_LATER_MS);
}

/* Ends the task's round after a failure. The next round starts after at least a second, which is
 * the pause that a busy API server asks for (Retry-After). */
static void end_round_with_back_off(struct task *task, struct marked_text trouble) {
    task->delay_ms = task->delay_ms < TROUBLE_AGAIN_MS ? TROUBLE_AGAIN_MS : task->delay_ms;
    task_end_in_trouble(task, trouble);
}

/* Writes a text such as "6 of 12 ready: exceeded quota ...". */
static struct marked_text describe_copies(const struct driver_copies *copies, uint32_t wanted) {
    char ready[16] = "?";
    if (!copies->lacks_ready) {
        (void)snprintf(ready, sizeof ready, "%" PRIu32, copies->ready);
    }
    return marked_format("%-s of %" PRIu32 " ready%-s" MARKED, ready, wanted,
                         marked_is_empty(&copies->obstacle) ? "" : ": ",
                         MARKED_ARGS(marked_cut(copies->obstacle, 180)));
}

/* Ends the step without success. The outcome is "unknown" if a request was attempted, and otherwise
 * "refused". An attempted request may still change the number of replicas later, which is
 * harmless. */
static void give_up_step(struct task *task, uint32_t service, struct marked_text why) {
    bool sent = task_step(task, service)->attempts > 0;
    task_propose_outcome(task, service, sent ? STEP_UNKNOWN : STEP_REFUSED, why);
}

/* Handles a target that is set to fewer replicas than the step asked for. Either the step's request
 * hasn't taken effect yet, or somebody has set the number of replicas back down. */
static void raise_again(struct task *task, uint32_t service, const struct capacity_seen *seen) {
    const struct step *step = task_step(task, service);
    uint64_t since_ms = executor_now(task->executor) - task->acted_ms;
    /* After a failed request, pause for 2 s, 4 s, 8 s and so on. A successful read of the target
     * doesn't reset the pause, because it doesn't show that the next request to scale will succeed.
     */
    if (task->refusals > 0 && since_ms < backoff_after_ms(task->refusals, 1000, FAILED_AGAIN_MS)) {
        /* Keep reading during the pause, because somebody may add the replicas by hand. */
        schedule_next_read(task);
        return;
    }
    task->wakes = false;
    if (step->attempts == 0 || task->acted_ms == 0 || task->refusals > 0) {
        task_attempt(task, service, task_change_capacity);
        return;
    }
    /* Decide whether somebody has set the number of replicas back down. That is certain if an
     * earlier read showed the higher number (`was_raised`). But another controller may undo the
     * scaling so quickly that no read sees the higher number. So also assume it if the target has
     * accepted two or more requests to scale up (`raises`), and is still set too low. */
    bool is_set_back = task->was_raised || task->raises > 1;
    const char *manager = seen->copies.manager[0] == '\0' ? "somebody" : seen->copies.manager;
    if (since_ms < (is_set_back ? UNDONE_AGAIN_MS : TASK_ACT_AGAIN_MS)) {
        if (is_set_back) {
            task->trouble = marked_format("set back by %.60s: %.180s", manager, seen->words.whole);
        } else {
            task->trouble = seen->words;
        }
        schedule_next_read(task);
    } else if (task->raises > RAISE_AGAIN_MAX) {
        struct marked_text why =
            marked_format("%.60s sets the number back to %" PRIu32 ", and wins: raise it there",
                          manager, seen->copies.asked);
        give_up_step(task, service, why);
    } else {
        task_attempt(task, service, task_change_capacity);
    }
}

/* Handles a target that is set to the wanted number of replicas, but whose replicas aren't all
 * ready yet. */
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
    struct marked_text words = describe_copies(&seen->copies, step->number);
    if (step->attempts == 0) {
        /* Send the first request even if the target is already set to enough replicas. An earlier
         * request to scale down may still be under way, and this request must supersede it. */
        task_attempt(task, service, task_change_capacity);
    } else if (seen->holds && seen->copies.ready >= step->number) {
        task->trouble = MARKED_EMPTY;
        task_propose_outcome(task, service, STEP_DONE, words);
    } else if (task_tried_ms(task) >
               capacity_of(task, service, task->step)->ready_within_ms + RAISE_FOR_MS) {
        give_up_step(task, service, task->refusals > 0 ? task->trouble : words);
    } else if (seen->holds) {
        task->trouble = words;
        await_copies(task, service, seen);
    } else {
        raise_again(task, service, seen);
    }
}

bool task_holds_lowering(struct task *task, uint32_t service) {
    const struct state *state = executor_state(task->executor);
    const struct execution *execution = &state->services[service].execution;
    char why[REASON_SIZE];
    uint64_t waited_ms = task_tried_ms(task);
    enum dns_use use = readings_judge_dns_use(task->executor->options.readings, state, service,
                                              execution->to, why);
    if (use == DNS_IS_UNREAD && waited_ms < DNS_READ_MS) {
        task_begin(task);
        task->trouble = marked_format("%-s", why);
        task_end(task, TASK_WAIT_MS);
        return true;
    }
    /* A person may know where users are although DNS can't be read. Noctua doesn't. */
    if (use == DNS_LEADS_THERE || (use != DNS_LEADS_HOME && execution->is_of_try)) {
        task_begin(task);
        task_propose_outcome(task, service, STEP_REFUSED, marked_format("%-s", why));
        return true;
    }
    return false;
}

/* Continues the step `lower`, whose request is sent only once. */
static void continue_scaling_down(struct task *task, uint32_t service,
                                  const struct capacity_seen *seen) {
    if (seen->holds) {
        task->trouble = MARKED_EMPTY;
        task_propose_outcome(task, service, STEP_DONE, seen->words);
    } else if (task->force_failed || task_tried_ms(task) > LOWER_SHOWS_MS) {
        task_propose_outcome(task, service, STEP_UNKNOWN,
                             task->force_failed ? task->trouble : seen->words);
    } else {
        schedule_next_read(task);
    }
}

static bool copies_are_alike(const struct driver_copies *a, const struct driver_copies *b) {
    return a->asked == b->asked && a->ready == b->ready && a->floor == b->floor &&
           text_equal(a->obstacle.whole, b->obstacle.whole);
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
            lowers ? LOWER_SHOWS_MS
                   : capacity_of(task, service, task->step)->ready_within_ms + RAISE_FOR_MS;
        task->is_refused = !silent;
        if (task_tried_ms(task) > limit_ms) {
            give_up_step(task, service, error_marked(error));
        } else {
            end_round_with_back_off(task, error_marked(error));
        }
        return;
    }
    if (task->heard_ms == 0 || !copies_are_alike(&task->copies, &seen->copies)) {
        LOG_EVENT(TARGET_READ, LOG_TEXT("service", task->service), LOG_U64("epoch", task->epoch),
                  LOG_TEXT("step", step->name), LOG_TEXT("fence", ""),
                  LOG_U64("action", seen->holds), LOG_TEXT("why", seen->words.whole));
    }
    bool has_grown = seen->copies.ready > task->copies.ready;
    task->heard_ms = executor_now(task->executor);
    task->copies = seen->copies;
    /* The target reports in `is_stuck` that it can't start more replicas. Ignore that flag until
     * this step has made an attempt and the target is set to the wanted number of replicas
     * (`holds`). Until then, the flag describes the time before this step's request. */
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
    struct driver_target target;
    char eid[EID_SIZE];
    (void)task_tried_ms(task);
    task_begin(task);
    (void)task_target(task, service, &target, eid);
    capacity_look(task_driver(task, service), &target.capacity,
                  capacity_aim_of(task_step(task, service)), eid, on_capacity_read, task);
}

static void on_capacity_changed(void *context, const struct driver_sent *sent) {
    struct task *task = context;
    uint32_t service;
    LOG_EVENT(EFFECT_SENT, LOG_TEXT("service", task->service), LOG_U64("epoch", task->epoch),
              LOG_U64("reply", sent->reply), LOG_TEXT("words", sent->message.whole));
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
    struct driver_target target;
    char eid[EID_SIZE];
    task->acted_ms = executor_now(task->executor);
    (void)task_target(task, service, &target, eid);
    TEST_POINT("before-send");
    capacity_act(task_driver(task, service), &target.capacity,
                 capacity_aim_of(task_step(task, service)), eid,
                 task_send_until_ms(task->proposed_ms, &target), on_capacity_changed, task);
    TEST_POINT("after-send");
}

/* --- the step `capacity`, which waits for the replicas --- */

void executor_note_waits(struct executor *executor) {
    const struct state *state = executor_state(executor);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct step *step = execution_find_step(&state->services[s].execution, STEP_CAPACITY);
        if (step != NULL && step->start_index != executor->waits[s].start_index) {
            executor->waits[s] = (struct seen_wait){step->start_index, executor_now(executor)};
        }
    }
}

/* Returns how long ago this node first saw the step `capacity` waiting. The time is measured with
 * CLOCK_BOOTTIME, so it is right even if the wall clocks are wrong. */
static uint64_t time_seen_ms(struct task *task, uint32_t service) {
    uint64_t led_ms = task_tried_ms(task);
    const struct seen_wait *wait = &task->executor->waits[service];
    bool is_seen =
        wait->start_index != 0 && wait->start_index == task_step(task, service)->start_index;
    return is_seen ? executor_now(task->executor) - wait->since_ms : led_ms;
}

/* The TICK that dates a move may come a little after the move's first step. A difference above this
 * limit is taken as the sign of a wrong clock. */
#define WRONG_CLOCK_MS 60000

/* Returns how long the step `capacity` has waited for replicas. The function measures this in two
 * ways, and returns the longer result.
 *
 * The first measurement (`own_ms`) is the time since this node first saw the step waiting. It is
 * too short if this node started after the wait began.
 *
 * The second measurement is the difference between two wall-clock times, from_ms and now_ms.
 *
 * from_ms is the time of the log entry that began the wait. The time at which the move was
 * requested isn't used, because it may be much older if the group had no quorum. Committed time
 * isn't used either, because it may have stood still for days before the move.
 *
 * now_ms is the earlier of this leader's clock and committed time, because either may be too far
 * ahead: the clock may be wrong, and committed time jumps when a node with a wrong clock joins or
 * leaves. In a switchover, now_ms is always the leader's clock, because committed time stands still
 * while a switchover waits for its replicas.
 *
 * from_ms and now_ms may come from different nodes' clocks. Even clocks that are considered right
 * may differ by up to RIGHT_CLOCKS_APART_MS, so that much is subtracted from the second
 * measurement. */
static uint64_t time_waited_ms(struct task *task, uint32_t service) {
    const struct executor *executor = task->executor;
    const struct state *state = executor_state(executor);
    const struct execution *execution = &state->services[service].execution;
    uint64_t own_ms = time_seen_ms(task, service);
    if (task->proposed == COMMAND_INTENT) {
        /* This leader began the wait, so its own measurement covers all of it. */
        return own_ms;
    }
    uint64_t from_ms = task_step(task, service)->started_wall_ms;
    uint64_t now_ms = clock_wall_ms(executor->options.clock);
    if (execution->start_ms > from_ms) {
        if (state->tick_index < execution->decide_index ||
            execution->start_ms - from_ms > WRONG_CLOCK_MS) {
            /* The step's recorded start is earlier than the start of its move, so a node with a
             * wrong clock recorded it. The move's start is no substitute: it is out of date until a
             * TICK entry follows the decision, and a clock that is far behind may have held it
             * back even then. So return only the time that this node has measured itself. */
            return own_ms;
        }
        from_ms = execution->start_ms;
    }
    if (!execution_is_preparing(execution) && state->time_ms < now_ms) {
        now_ms = state->time_ms;
    }
    uint64_t least_ms = from_ms + own_ms + RIGHT_CLOCKS_APART_MS;
    return now_ms > least_ms ? now_ms - from_ms - RIGHT_CLOCKS_APART_MS : own_ms;
}

/* Returns true if the target can't be expected to start more replicas. That is so in two cases.
 * Either the target has refused a request, and is still set to fewer replicas than the step wants.
 * (If it is set to enough, the replicas start without any further request.) Or the target has
 * reported for STUCK_MS that it can't start more replicas. */
static bool gets_no_more(const struct task *task, const struct step *step) {
    return (task->is_refused && task->copies.asked < step->number) ||
           (task->stuck_ms != 0 && task->heard_ms - task->stuck_ms >= STUCK_MS);
}

/* A switchover and a try aren't urgent, so they wait for every replica, or fail. */
static bool needs_all_copies(const struct execution *execution) {
    return execution->kind == EXECUTION_SWITCHOVER || execution->kind == EXECUTION_TRY;
}

enum supply { CAPACITY_ENOUGH, CAPACITY_RISES, CAPACITY_HOPELESS };

/* Judges the progress of the step `scale` with index i. The result says that enough replicas are
 * ready (CAPACITY_ENOUGH), that more may still start (CAPACITY_RISES), or that more waiting is of
 * no use (CAPACITY_HOPELESS). `waiting` is the task of the step `capacity`, which waits for the
 * replicas. */
static enum supply supply_of(const struct task *waiting, uint32_t service, uint32_t i,
                             uint64_t waited_ms) {
    const struct state *state = executor_state(waiting->executor);
    const struct execution *execution = &state->services[service].execution;
    const struct step *step = &execution->steps[i];
    const struct spec_capacity *spec = capacity_of(waiting, service, i);
    bool prepares = needs_all_copies(execution);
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
    uint64_t moved_ms = capacity_queue_moved_ms(waiting->executor->options.drivers[spec->kind],
                                                state->spec.regions[execution->to].name);
    heard_ms = moved_ms > heard_ms ? moved_ms : heard_ms;
    bool silent = executor_now(waiting->executor) - heard_ms >= SILENT_MS;
    bool refused = task != NULL && gets_no_more(task, step);
    /* A failover stops waiting for the replicas if the platform's API doesn't answer, or if the
     * platform won't start more of them. A switchover (`prepares`) isn't urgent, so it keeps
     * waiting. */
    return !prepares && (silent || refused) ? CAPACITY_HOPELESS : CAPACITY_RISES;
}

static bool is_all_ready(const struct task *waiting, const struct step *step, uint32_t i) {
    const struct task *task = task_beside(waiting, i);
    return step->phase == STEP_DONE ||
           (task != NULL && task->heard_ms != 0 && task->copies.ready >= step->number);
}

/* Appends a text such as "app: 6 of 12 ready" for the step `scale` with index i. */
static void describe_missing(const struct task *waiting, uint32_t service, uint32_t i,
                             struct marked_text *text) {
    const struct state *state = executor_state(waiting->executor);
    const struct step *step = &state->services[service].execution.steps[i];
    const struct task *task = task_beside(waiting, i);
    struct marked_text why = step_is_ended(step->phase) ? step->detail
                             : task != NULL             ? task->trouble
                                                        : MARKED_EMPTY;
    /* A try is made to find the cause, such as a refused request. A move shows its progress. */
    bool seeks_cause = state->services[service].execution.kind == EXECUTION_TRY;
    if (task != NULL && task->heard_ms != 0 && !(seeks_cause && !marked_is_empty(&why))) {
        why = describe_copies(&task->copies, step->number);
    } else if (marked_is_empty(&why)) {
        why = marked_format("no answer yet");
    }
    marked_append(text, "%-s%-s: " MARKED, marked_is_empty(text) ? "" : "; ",
                  capacity_of(waiting, service, i)->name,
                  MARKED_ARGS(seeks_cause ? why : marked_cut(why, 100)));
}

/* Appends which check fails in the region of the open try, and why. */
static void say_failing_check(const struct executor *executor, uint32_t service,
                              struct marked_text *text) {
    const struct state *state = executor_state(executor);
    struct policy_input input;
    executor->options.policy_input(executor->options.context, &input);
    const struct report_opinion *worst =
        reports_worst_opinion(state, &input, service, state->services[service].execution.to);
    if (worst != NULL) {
        marked_append(text, ": %s: %s", worst->worst_check, worst->worst_code);
    }
}

/* Called when the move has stopped waiting for more replicas. Normally ends the step `capacity` as
 * done. But capacity_objection may give a reason why the move must not go on, for example that a
 * cold standby's checks don't pass. The step then keeps waiting, and may end as refused once `late`
 * is true, which means that the spec's `ready_within` has passed. */
static void end_waiting(struct task *task, uint32_t service, bool late,
                        struct marked_text missing) {
    const struct state *state = executor_state(task->executor);
    const struct service *s = &state->services[service];
    const char *objection = capacity_objection(state, service);
    /* If this step ends as refused, the move ends, and the users stay in the active region. An
     * automatic move may end that way only if the active region has recovered, which means that it
     * hasn't been down lately (region_is_steady). A region that merely answers for a moment hasn't
     * recovered. */
    bool may_end = !s->execution.automatic || region_is_steady(state, service, s->active);
    if (objection == NULL) {
        task->trouble = MARKED_EMPTY;
        task_propose_outcome(task, service, STEP_DONE, missing);
    } else if (late && may_end) {
        struct marked_text why = marked_format("%-s", objection);
        if (s->execution.kind == EXECUTION_TRY) {
            say_failing_check(task->executor, service, &why);
        }
        task_propose_outcome(task, service, STEP_REFUSED, why);
    } else {
        task->trouble = marked_format("%-s", objection);
        task_end(task, TASK_WAIT_MS);
    }
}

void task_await_capacity(struct task *task, uint32_t service) {
    const struct state *state = executor_state(task->executor);
    const struct execution *execution = &state->services[service].execution;
    bool prepares = needs_all_copies(execution);
    bool late = true;
    bool all_ready = true;
    uint64_t waited_ms = time_waited_ms(task, service);
    uint32_t rising = 0, hopeless = 0;
    struct marked_text missing = {0};
    for (uint32_t i = 0; i < execution->step_count; i++) {
        if (execution->steps[i].kind != STEP_SCALE) {
            continue;
        }
        enum supply supply = supply_of(task, service, i, waited_ms);
        late = late && waited_ms >= capacity_of(task, service, i)->ready_within_ms;
        all_ready = all_ready && is_all_ready(task, &execution->steps[i], i);
        rising += supply == CAPACITY_RISES;
        hopeless += supply == CAPACITY_HOPELESS;
        if (supply != CAPACITY_ENOUGH) {
            describe_missing(task, service, i, &missing);
        }
    }
    bool tries_copies = execution->kind == EXECUTION_TRY && !all_ready;
    if (capacity_awaits_checks(state, service) && !tries_copies) {
        marked_append(&missing, "%-sthe checks of %-s don't pass yet",
                      marked_is_empty(&missing) ? "" : "; ",
                      state->spec.regions[execution->to].name);
        rising += !late;
    }
    const struct service *s = &state->services[service];
    bool users_never_left = execution->turn == TURN_UNDO && move_users_region(s) == execution->to;
    bool moves = execution_kind_moves(execution->kind);
    bool is_allowed = move_is_ruled_to_go_on(s);
    task_begin(task);
    if (prepares && hopeless > 0) {
        task_propose_outcome(task, service, STEP_REFUSED, missing);
    } else if (rising > 0 && !users_never_left && !is_allowed) {
        task->trouble = missing;
        task_end(task, TASK_WAIT_MS);
    } else if (moves && prepares && capacity_awaits_checks(state, service)) {
        task_propose_outcome(task, service, STEP_REFUSED, marked_format(CAPACITY_CHECKS_FAIL));
    } else if (moves && hopeless > 0) {
        task->trouble = MARKED_EMPTY;
        task_propose_short(task, service, STEP_CAUSE_TOO_FEW, missing);
    } else {
        end_waiting(task, service, late,
                    all_ready && marked_is_empty(&missing) ? marked_format("all copies are ready")
                                                           : missing);
    }
}
