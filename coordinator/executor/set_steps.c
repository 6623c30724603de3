/* Promotes a member of a replica set, makes the move's test write, and checks that write before the
 * switch (see steps.h).
 *
 * The requests of these steps carry no fence, so a delayed request may still take effect later.
 * That is acceptable, because none of these requests can destroy data that a majority of the
 * members has stored. Before a step repeats a request, it reads the set to see whether the earlier
 * request had an effect. */
#include "steps.h"

#include "base/log.h"
#include "base/text.h"
#include "core/pending.h"
#include "driver/database.h"
#include "driver/target_of.h"
#include "test_point.h"

static enum database_aim database_aim_of(enum step_kind kind) {
    return kind == STEP_PROMOTE ? DATABASE_PROMOTED : DATABASE_WRITTEN;
}

static void on_set_read(void *context, const struct error *error,
                        const struct database_seen *seen) {
    struct task *task = context;
    uint32_t service;
    if (!task_locate(task, &service) || step_is_ended(task_step(task, service)->phase)) {
        task_end(task, 0);
        return;
    }
    if (error != NULL) {
        task_end_in_trouble(task, error_marked(error));
        return;
    }
    const char *why = "";
    enum step_action action = step_after_unfenced_read(executor_state(task->executor), service,
                                                       task->step, seen->holds, &why);
    if (action == ACTION_ATTEMPT && task->acted_ms != 0 &&
        executor_now(task->executor) < task->acted_ms + TASK_ACT_AGAIN_MS) {
        task->trouble = seen->words;
        task_end(task, TASK_WAIT_MS);
        return;
    }
    LOG_EVENT(TARGET_READ, LOG_TEXT("service", task->service), LOG_U64("epoch", task->epoch),
              LOG_TEXT("step", task_step(task, service)->name),
              LOG_TEXT("fence", seen->words.whole), LOG_U64("action", action),
              LOG_TEXT("why", why));
    switch (action) {
    case ACTION_DONE:
        task->trouble = MARKED_EMPTY;
        task_propose_outcome(task, service, STEP_DONE, seen->words);
        break;
    case ACTION_ATTEMPT:
        task->trouble = !marked_is_empty(&task->obstacle) ? task->obstacle : seen->words;
        task_attempt(task, service, task_act);
        break;
    case ACTION_UNKNOWN:
        task_propose_outcome(task, service, STEP_UNKNOWN, marked_format("%-s", why));
        break;
    default:
        task_propose_outcome(task, service, STEP_REFUSED, marked_format("%-s", why));
        break;
    }
}

void task_look(struct task *task, uint32_t service) {
    struct driver_target target;
    char eid[EID_SIZE];
    const struct step *step = task_step(task, service);
    if (!task_target(task, service, &target, eid)) {
        return;
    }
    /* Before the first attempt there is no need to read the replica set here, because the driver
     * reads it before it sends anything. */
    if (step->attempts == 0 && !task_is_cancelled(task, service)) {
        task_attempt(task, service, task_act);
        return;
    }
    task_begin(task);
    database_look(task_driver(task, service), &target.database, database_aim_of(step->kind), eid,
                  on_set_read, task);
}

static void on_set_answered(void *context, const struct driver_sent *sent) {
    struct task *task = context;
    LOG_EVENT(EFFECT_SENT, LOG_TEXT("service", task->service), LOG_U64("epoch", task->epoch),
              LOG_U64("reply", sent->reply), LOG_TEXT("words", sent->message.whole));
    if (sent->reply != DRIVER_REPLY_ACCEPTED) {
        /* Clear the time of the failed request, so that the next round may send again as soon as it
         * has read the replica set. */
        task->acted_ms = 0;

        task->delay_ms = sent->retry_ms != 0 ? sent->retry_ms : task->delay_ms;
        if (sent->asked_step_down) {
            uint32_t doublings = task->failed_handovers < 2 ? task->failed_handovers : 2;
            task->next_handover_ms =
                executor_now(task->executor) + (HANDOVER_PAUSE_MS << doublings);
            task->failed_handovers++;
        }
        if (!marked_is_empty(&sent->message)) {
            task->obstacle = sent->message;
        }
        task_end_in_trouble(task, task->obstacle);
        return;
    }
    TEST_POINT("after-reply");
    task->obstacle = MARKED_EMPTY;
    task->delay_ms = 0;
    task_end(task, 0);
}

/* Sends the replica set the requests that achieve `aim`, such as promoting a member. The requests
 * must be sent within a limited time, which starts at from_ms. */
static void send_to_set(struct task *task, uint32_t service, enum database_aim aim,
                        uint64_t from_ms, driver_send_cb on_sent) {
    struct driver_target target;
    char eid[EID_SIZE];
    if (!task_target(task, service, &target, eid)) {
        task_end(task, 0);
        return;
    }
    target.database.pauses_step_down = executor_now(task->executor) < task->next_handover_ms;
    target.database.bars_takeover &= task_tried_ms(task) < BAR_TAKEOVER_MS;
    database_act(task_driver(task, service), &target.database, aim, eid,
                 task_send_until_ms(from_ms, &target), on_sent, task);
}

void task_act(struct task *task, uint32_t service) {
    task->acted_ms = executor_now(task->executor);
    TEST_POINT("before-send");
    send_to_set(task, service, database_aim_of(task_step(task, service)->kind), task->proposed_ms,
                on_set_answered);
    TEST_POINT("after-send");
}

static void propose_switch(struct task *task, uint32_t service) {
    struct command_step fields = task_fields(task, service);
    fields.begin_age_ms = task_begin_age_ms(task);
    TEST_POINT("before-switch");
    task_propose(task, COMMAND_SWITCH, &fields, task_on_proposed);
}

static void on_write_verified(void *context, const struct error *error,
                              const struct database_seen *seen) {
    struct task *task = context;
    uint32_t service;
    if (!task_locate(task, &service) || task_step(task, service)->phase != STEP_WAITING) {
        task_end(task, 0);
        return;
    }
    if (error != NULL || !seen->holds) {
        task_end_in_trouble(task, error != NULL ? error_marked(error) : seen->words);
        return;
    }
    task->trouble = MARKED_EMPTY;
    propose_switch(task, service);
}

/* Reads the replica set again, and proposes SWITCH if the set still holds the test write that this
 * move made. `write` is the index of the step `write`, which made it. */
static void verify_write(struct task *task, uint32_t service, uint32_t write) {
    const struct state *state = executor_state(task->executor);
    struct driver_target target;
    char eid[EID_SIZE];
    if (!target_of_step(state, service, write, &target)) {
        return;
    }
    if (!spec_writes_config(&target.database.set)) {
        /* Noctua doesn't write this replica set's config. So if the primary has left the
         * destination region again, no later step would bring it back. If the check of the test
         * write demanded a primary in the destination, it could block the switch forever.
         * MONGO_STEER_NONE makes the check accept a primary in any region. */
        target.database.set.steer = MONGO_STEER_NONE;
    }
    step_eid(state, service, write, eid);
    task_begin(task);
    database_look(task->executor->options.drivers[KIND_MONGO], &target.database, DATABASE_WRITTEN,
                  eid, on_write_verified, task);
}

/* After a recovery, apply lets an adoption switch without its fences. The leader still gives the
 * targets some time, so that one which contradicts the adoption can stop it. */
static bool waits_for_fences(struct task *task, const struct execution *execution) {
    bool any = false;
    for (uint32_t i = 0; execution->after_recovery && i < task->step; i++) {
        any = any || ((execution->steps[task->step].needs >> i & 1) != 0 &&
                      !step_satisfies(&execution->steps[i]));
    }
    return any && task_tried_ms(task) < FENCES_WAIT_MS;
}

void task_switch(struct task *task, uint32_t service) {
    const struct execution *execution =
        &executor_state(task->executor)->services[service].execution;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        if (execution->steps[i].kind == STEP_WRITE && execution->steps[i].phase == STEP_DONE) {
            verify_write(task, service, i);
            return;
        }
    }
    task_begin(task);
    if (waits_for_fences(task, execution)) {
        task_end(task, TASK_WAIT_MS);
    } else {
        propose_switch(task, service);
    }
}

/* Receives the result of unfreezing the replica set's members, and ends the step `prefer` as done
 * whatever the result is. A member that couldn't be reached stays frozen (unable to become primary)
 * for two minutes at most. */
static void on_unfrozen(void *context, const struct driver_sent *sent) {
    struct task *task = context;
    uint32_t service;
    LOG_EVENT(EFFECT_SENT, LOG_TEXT("service", task->service), LOG_U64("epoch", task->epoch),
              LOG_U64("reply", sent->reply), LOG_TEXT("words", sent->message.whole));
    if (!task_locate(task, &service) || step_is_ended(task_step(task, service)->phase)) {
        task_end(task, 0);
        return;
    }
    task_propose_outcome(task, service, STEP_DONE, MARKED_EMPTY);
}

void task_end_preferred(struct task *task, uint32_t service) {
    const struct execution *execution =
        &executor_state(task->executor)->services[service].execution;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        /* If the step `promote` is still to come, end the step `prefer` without asking the members
         * to unfreeze (to take part in elections again). The move hasn't frozen any member yet, so
         * that request could only disturb the coming change of primary. */
        if (execution->steps[i].kind == STEP_PROMOTE && !step_is_ended(execution->steps[i].phase)) {
            task_propose_outcome(task, service, STEP_DONE, MARKED_EMPTY);
            return;
        }
    }
    send_to_set(task, service, DATABASE_UNFROZEN, executor_now(task->executor), on_unfrozen);
}

bool task_waits_for_set(struct task *task, uint32_t service, const struct driver_reading *reading) {
    enum step_kind kind = task_step(task, service)->kind;
    struct marked_text why = reading->obstacle_is_temporary ? reading->obstacle : MARKED_EMPTY;
    if (!step_is_of_set(executor_state(task->executor), service, task->step) ||
        step_is(kind, CLASS_BURN)) {
        return false;
    }
    if (kind == STEP_ADOPT && !reading->database.has_primary) {
        why = marked_format("the replica set has no primary");
    }
    if (marked_is_empty(&why)) {
        return false;
    }
    /* Other steps are refused after SET_WAITS_MS, but the step `prefer` waits without limit. If it
     * gave up, the replica set would move its primary back to the old region when the old primary
     * returns. An adoption after a recovery doesn't give up either, because it holds nothing up. */
    bool is_patient = kind == STEP_PREFER ||
                      executor_state(task->executor)->services[service].execution.after_recovery;
    if (task_tried_ms(task) >= SET_WAITS_MS && !is_patient) {
        task_propose_outcome(task, service, STEP_REFUSED, why);
    } else {
        task->delay_ms = task->delay_ms < SET_LOOKS_MS ? task->delay_ms : SET_LOOKS_MS;
        task_end_in_trouble(task, why);
    }
    return true;
}
