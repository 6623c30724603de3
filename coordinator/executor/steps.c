/* Runs one round of work on a step (see steps.h). For a step with a fence, this file sends the
 * request and finds out what became of it. Other steps are passed on to set_steps.c and
 * capacity_steps.c. Every round that has begun ends in task_end. A round proposes what it found as
 * a log entry, and the next round starts from what was committed. */
#include "steps.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "core/adoption.h"
#include "executor/leases.h"
#include "driver/target_of.h"
#include "driver/zone_records.h"
#include "test_point.h"

/* --- steps that send nothing and only wait: `lease`, `capacity` and `writable` --- */

static void say_wrong_role(struct task *task, const char *database, const char *region,
                           const struct database_reading *reading) {
    marked_append(&task->trouble, "after before_switch, %-s in %-s is %-s", database, region,
                  database_role_text(reading->role));
    if (database_has_obstacle(reading)) {
        marked_append(&task->trouble, " (%s)", reading->obstacle);
    }
    task->trouble = marked_line(task->trouble);
}

/* Returns whether every watched database has been read as primary in the destination since the step
 * began. Otherwise says in task->trouble what the step waits for. */
static bool databases_are_writable(struct task *task, uint32_t service) {
    const struct executor_options *options = &task->executor->options;
    const struct state *state = executor_state(task->executor);
    const struct spec_service *spec = &state->spec.services[service];
    const struct execution *execution = &state->services[service].execution;
    struct policy_input input;
    options->policy_input(options->context, &input);
    /* A failover can't wait for an old primary that it may be unable to reach. */
    bool must_be_alone = execution->kind == EXECUTION_SWITCHOVER;
    task->trouble = MARKED_EMPTY;
    for (uint32_t d = 0; d < spec->database_count; d++) {
        struct database_view view;
        database_merge_view(state, &input, service, d, &view);
        const struct database_reading *there = &view.regions[execution->to];
        uint32_t others = view.primaries & ~(UINT32_C(1) << execution->to);
        if (there->began_index < task_step(task, service)->start_index) {
            task->trouble = marked_format("the databases are being read again");
            return false;
        }
        if (there->role != DATABASE_PRIMARY || (must_be_alone && others != 0)) {
            uint32_t region =
                there->role != DATABASE_PRIMARY ? execution->to : (uint32_t)__builtin_ctz(others);
            say_wrong_role(task, spec->databases[d].name, region_name(state, region),
                           &view.regions[region]);
            return false;
        }
    }
    return true;
}

static void await_databases(struct task *task, uint32_t service) {
    task_begin(task);
    if (databases_are_writable(task, service)) {
        task_propose_outcome(task, service, STEP_DONE, MARKED_EMPTY);
    } else {
        task_end(task, TASK_WAIT_MS);
    }
}

void task_outlast(struct task *task, uint32_t service) {
    const struct executor *executor = task->executor;
    if (task_step(task, service)->kind == STEP_CAPACITY) {
        task_await_capacity(task, service);
        return;
    }
    if (task_step(task, service)->kind == STEP_WRITABLE) {
        await_databases(task, service);
        return;
    }
    uint64_t wait_ms = executor->options.lease_wait_ms(executor->options.context, service);
    const struct service *s = &executor_state(executor)->services[service];
    if (service_is_given_up(s)) {
        /* The other group may have granted a lease until the person gave this command. */
        uint64_t tried_ms = task_tried_ms(task);
        uint64_t lease_ms = leases_outlasting_ms(s->longest_lease_ms);
        wait_ms =
            lease_ms > tried_ms && lease_ms - tried_ms > wait_ms ? lease_ms - tried_ms : wait_ms;
    }
    task_begin(task);
    if (wait_ms > 0) {
        wait_ms = wait_ms < TIME_MAX_MS ? wait_ms : TIME_MAX_MS;
        const struct state *state = executor_state(executor);
        uint32_t from = state->services[service].execution.from;
        char text[TEXT_DURATION_SIZE];
        task->trouble =
            marked_format("%-s may hold its lease for another %-s",
                          from == NONE_INDEX ? "a region" : state->spec.regions[from].name,
                          text_from_duration_ms((wait_ms + 999) / 1000 * 1000, text));
        task_end(task, wait_ms < TASK_WAIT_MS ? (uint32_t)wait_ms : TASK_WAIT_MS);
        return;
    }
    task->trouble = MARKED_EMPTY;
    task_propose_outcome(task, service, STEP_DONE, MARKED_EMPTY);
}

/* --- sending, once ATTEMPT is applied (attempt.c) --- */

/* Returns how long to wait before asking the target again whether a change has reached all of its
 * servers. For a replica set, the wait is always TASK_WAIT_MS. For other targets, the wait doubles
 * each time, up to TASK_LONGEST_DELAY_MS. A change of a DNS zone may take a minute, and frequent
 * questions would use up the rate limit that the whole AWS account shares. */
static uint32_t next_sync_check_ms(struct task *task, uint32_t service) {
    uint32_t wait_ms = TASK_WAIT_MS;
    if (!step_is_of_set(executor_state(task->executor), service, task->step)) {
        wait_ms = task->waited_ms < TASK_WAIT_MS            ? TASK_WAIT_MS
                  : task->waited_ms < TASK_LONGEST_DELAY_MS ? task->waited_ms
                                                            : TASK_LONGEST_DELAY_MS;
        task->waited_ms += wait_ms;
    }
    return wait_ms;
}

/* Called when the proposal of the log entry ACCEPTED has ended. The task's next job is to ask
 * whether the accepted change has reached all of the target's servers. A DNS zone always needs some
 * time for that, so the task pauses first. For a replica set, the task asks at once. */
static void on_accepted_proposed(void *context, enum error_code error, enum core_error answer,
                                 uint64_t index) {
    struct task *task = context;
    uint32_t service;
    if (error != ERROR_OK || answer != CORE_OK || !task_locate(task, &service) ||
        step_is_of_set(executor_state(task->executor), service, task->step)) {
        task_on_proposed(context, error, answer, index);
        return;
    }
    TEST_POINT_COMMITTED(task->proposed);
    task_end(task, next_sync_check_ms(task, service));
}

/* Handles the target's reply to a change. If the target accepted the change, the function proposes
 * the log entry ACCEPTED, so that later steps may start. (It doesn't for a forced config, or for a
 * step that is being given up.) Any other reply doesn't decide the step's outcome: the next round
 * reads the target to find out. */
static void on_sent(void *context, const struct driver_sent *sent) {
    struct task *task = context;
    uint32_t service;
    if (!task_locate(task, &service)) {
        task_end(task, 0);
        return;
    }
    const struct step *step = task_step(task, service);
    LOG_EVENT(EFFECT_SENT, LOG_TEXT("service", task->service), LOG_U64("epoch", task->epoch),
              LOG_TEXT("step", step->name), LOG_U64("reply", sent->reply),
              LOG_TEXT("change", sent->change_id), LOG_TEXT("words", sent->message.whole));
    task->refusals = sent->for_good ? task->refusals + 1 : 0;
    if (sent->reply != DRIVER_REPLY_ACCEPTED) {
        /* A forced config is sent only once. If the reply says that it failed, set `force_failed`,
         * so that the step doesn't wait for the config to appear in the replica set. A person must
         * then check the state of the set. */
        task->force_failed = step_is(step->kind, CLASS_ONCE) && sent->reply != DRIVER_REPLY_UNKNOWN;
        task->void_attempts +=
            task->sending == ACTION_ATTEMPT && sent->reply != DRIVER_REPLY_UNKNOWN;
        task_end_in_trouble(task, sent->message);
        return;
    }
    TEST_POINT("after-reply");
    task->delay_ms = 0;
    task->waited_ms = 0;
    if (step_is(step->kind, CLASS_ONCE)) {
        /* The replica set has accepted a forced config, but that doesn't prove that the config is
         * in effect. So propose no log entry now. The next round reads the set's config to find
         * out. */
        task_end(task, 0);
        return;
    }
    if (step->phase == STEP_CLOSING) {
        if (!step_is_of_set(executor_state(task->executor), service, task->step)) {
            task->trouble = MARKED_EMPTY;
        }
        (void)TEXT_COPY(task->sync_change_id, sent->change_id);
        memcpy(task->sync_fence, task->fence_sent, sizeof task->sync_fence);
        task_end(task, next_sync_check_ms(task, service));
        return;
    }
    task->trouble = MARKED_EMPTY;
    struct command_step fields = task_fields(task, service);
    fields.attempt = step->attempts;
    (void)TEXT_COPY(fields.change_id, sent->change_id);
    task_propose(task, COMMAND_ACCEPTED, &fields, on_accepted_proposed);
}

static void send_attempt(struct task *task, uint32_t service) {
    const struct state *state = executor_state(task->executor);
    const struct step *step = task_step(task, service);
    struct driver_target target;
    char eid[EID_SIZE];
    char fence[FENCE_SIZE];
    if (!task_target(task, service, &target, eid)) {
        task_end(task, 0);
        return;
    }
    fence_format(fence, state->cluster, eid);
    struct driver_change change = {
        .fence_before = step->fence_before[0] == '\0' ? NULL : step->fence_before,
        .fence_after = step->kind == STEP_UNMARK ? NULL : fence,
        /* The request must quote the old fence exactly as the target stores it, including its TTL
         * and quotation marks. This leader knows that form only if it has read the old fence
         * itself. Otherwise pass "", which makes the driver assume the usual form. If that guess is
         * wrong, the target refuses the request, and the next round reads the real form. */
        .fence_form = text_equal(task->fence_read, step->fence_before) ? task->fence_form : "",
        .comment = eid,
        .deadline_boottime_ms = task_send_until_ms(task->proposed_ms, &target),
    };
    if (step_kinds[step->kind].has_states) {
        change.state_before = &state->blobs[step->state_before];
        change.state_after = &state->blobs[step->state_after];
    }
    task->sending = ACTION_ATTEMPT;
    task->sync_change_id[0] = '\0';
    TEST_POINT("before-send");
    driver_send(task_driver(task, service), &target, &change, on_sent, task);
    TEST_POINT("after-send");
}

void task_attempt_first(struct task *task, uint32_t service) {
    enum step_kind kind = task_step(task, service)->kind;
    if (task_is_crowded_out(task, service) ||
        (kind == STEP_LOWER && task_holds_lowering(task, service))) {
        return;
    }
    task_attempt(task, service,
                 step_kinds[kind].target == TARGET_COPIES ? task_change_capacity
                 : step_has_fence(kind)                   ? send_attempt
                                                          : task_act);
}

/* --- reading what became of a request --- */

/* Sends a change that replaces only the target's fence, on the condition that the fence is still
 * the one that was last read.
 *
 * ACTION_BURN replaces the fence with "void(group/eid)", where eid is the step's ID. The step's
 * earlier requests expect the old fence, so they fail if they still arrive.
 *
 * ACTION_TOUCH writes the same fence again, to learn whether that fence is durable. The target
 * returns an ID for this new change, with which the task can ask for its status. Once the change
 * has reached all of the target's servers, the fence is known to be durable. */
static void send_fence(struct task *task, uint32_t service, enum step_action action) {
    assert(action == ACTION_BURN || action == ACTION_TOUCH);
    const struct state *state = executor_state(task->executor);
    struct driver_target target;
    char eid[EID_SIZE];
    char burnt[FENCE_SIZE];
    if (!task_target(task, service, &target, eid)) {
        task_end(task, 0);
        return;
    }
    fence_format_void(burnt, state->cluster, eid);
    struct driver_change change = {
        .fence_before = task->fence_read,
        .fence_after = action == ACTION_BURN ? burnt : task->fence_read,
        .fence_form = task->fence_form,
        .comment = eid,
        .deadline_boottime_ms = task_send_until_ms(executor_now(task->executor), &target),
    };
    task->sending = action;
    (void)TEXT_COPY(task->fence_sent, change.fence_after);
    if (action == ACTION_BURN) {
        TEST_POINT("before-burn");
    }
    driver_send(task_driver(task, service), &target, &change, on_sent, task);
    if (action == ACTION_BURN) {
        TEST_POINT("after-burn");
    }
}

/* Returns the reason to record for a step that ends as refused. Normally that is `why`. But for a
 * step that was given up (STEP_CLOSING), `why` only says that the fence was burnt. So the function
 * returns the reason for giving the step up, which tells people more. */
static struct marked_text why_refused(const struct task *task, uint32_t service,
                                      struct marked_text why) {
    const struct step *step = task_step(task, service);
    return step->phase == STEP_CLOSING ? step->detail : why;
}

/* Ends a step whose fence is at its target. A name server may write the fence and silently skip a
 * record of the same update. So the outcome says if the records that were read with the fence are
 * wrong, which raises the alarm `records_elsewhere`. */
static void end_as_done(struct task *task, uint32_t service, const struct driver_reading *reading) {
    const struct state *state = executor_state(task->executor);
    const struct step *step = task_step(task, service);
    const struct target_kind_row *kind =
        &target_kinds[step_target_kind(state, service, task->step)];
    char diff[REASON_SIZE] = "";

    if (step->kind == STEP_DNS && kind->family == FAMILY_ZONE && !kind->needs_sync) {
        struct driver_target target;
        target_of_zone(state, service, step->zone, &target);
        const struct zone_view view = {state, service, step->zone, &target.zone, reading};
        if (!marked_is_empty(&reading->obstacle)) {
            (void)TEXT_COPY(diff, reading->obstacle.whole);
        } else {
            (void)zone_compare(&view, state->services[service].execution.to, diff, sizeof diff,
                               NULL);
        }
    }
    if (diff[0] == '\0') {
        task_propose_outcome(task, service, STEP_DONE, MARKED_EMPTY);
        return;
    }
    struct marked_text detail =
        marked_format("the server took the update, but its records differ: %.200s", diff);
    task_propose_short(task, service, STEP_CAUSE_SKIPPED, detail);
}

static void carry_out_action(struct task *task, uint32_t service,
                             const struct driver_reading *reading, enum step_action action,
                             struct marked_text why) {
    struct command_step fields = task_fields(task, service);
    bool uses_targets_reason = task->refusals > 0 && !task_is_cancelled(task, service);
    switch (action) {
    case ACTION_DONE:
        if (task_step(task, service)->kind == STEP_PREFER) {
            task_end_preferred(task, service);
        } else {
            end_as_done(task, service, reading);
        }
        break;
    case ACTION_REFUSED:
        task_propose_refusal(task, service, STEP_CAUSE_OTHER, why_refused(task, service, why));
        break;
    case ACTION_UNKNOWN:
        /* If the step's only request has failed, record the target's error message (task->trouble).
         * It tells people more than the general reason in `why`. */
        task_propose_outcome(task, service, STEP_UNKNOWN, task->force_failed ? task->trouble : why);
        break;
    case ACTION_ATTEMPT:
        task_attempt(task, service, send_attempt);
        break;
    case ACTION_INTEND:
        task_intend_again(task, service, reading);
        break;
    case ACTION_CLOSE:
        fields.detail = uses_targets_reason ? task->trouble : why;
        TEST_POINT("before-closing");
        task_propose(task, COMMAND_CLOSING, &fields, task_on_proposed);
        break;
    case ACTION_BURN:
    case ACTION_TOUCH:
        send_fence(task, service, action);
        break;
    case ACTION_WAIT:
    case STEP_ACTION_COUNT:
        task_end(task, next_sync_check_ms(task, service));
        break;
    }
}

static bool state_is_as_before(const struct state *state, const struct step *step,
                               const struct blob *read) {
    if (step->state_before >= BLOB_MAX) {
        /* The step changes only the fence, so there is no recorded content to compare. */
        return true;
    }
    const struct blob *before = &state->blobs[step->state_before];
    return before->size_bytes == read->size_bytes &&
           memcmp(before->bytes, read->bytes, read->size_bytes) == 0;
}

/* The task has just read two things from a target: its fence (`fence`), and whether one particular
 * change has reached all name servers. Returns true if that change is the one that wrote `fence`.
 * Only then can the change's status prove that `fence` is durable.
 *
 * The result is false if another change wrote `fence`, because the task hasn't asked for that
 * change's status. For example, the task asked about its own burn, but the step's original request
 * reached the target first. Or another leader has burnt the fence. */
static bool change_wrote(const struct task *task, uint32_t service, const char *fence) {
    const struct state *state = executor_state(task->executor);
    if (!target_kinds[step_target_kind(state, service, task->step)].needs_sync) {
        /* Only Route 53 needs time to make a change durable. If a read of a zone's primary server,
         * of S3, or of a majority of a replica set shows a fence, then that fence is already
         * durable. */
        return true;
    }
    if (task->sync_change_id[0] != '\0') {
        return text_equal(task->sync_fence, fence);
    }
    const struct step_fences fences = step_fences_of(state, service, task->step);
    return text_equal(fences.own, fence);
}

/* Returns true if a step `force` or `readmit` has waited long enough and should stop. Returns false
 * for all other steps.
 *
 * `force` waits up to FORCE_SHOWS_MS for its forced config to appear in a read of the replica set.
 * It stops at once if its request is known to have failed. `readmit` waits up to READMIT_TRIES_MS
 * for an obstacle to go away. Both waits begin with the first call of this function for the
 * task. */
static bool has_waited_enough(struct task *task, uint32_t service) {
    uint64_t now_ms = executor_now(task->executor);
    enum step_kind kind = task_step(task, service)->kind;
    bool once = step_is(kind, CLASS_ONCE);
    if (!once && kind != STEP_READMIT) {
        return false;
    }
    task->resolving_ms = task->resolving_ms == 0 ? now_ms : task->resolving_ms;
    uint64_t limit_ms = once ? FORCE_SHOWS_MS : READMIT_TRIES_MS;
    return task->force_failed || now_ms - task->resolving_ms >= limit_ms;
}

/* Returns true if the target has refused the step's change REFUSAL_MAX times in a row because of
 * what the change contains. (A refusal because the target has changed meanwhile isn't counted.) The
 * same request would keep failing until somebody cancelled the move. So the caller gives the step
 * up. A later execution reads the target again, and builds a new request. */
static bool is_refused_for_good(const struct task *task) {
    return task->refusals >= REFUSAL_MAX;
}

/* Returns true if a step `readmit` should end as done although the member has no election priority
 * yet.
 *
 * A readmission may need two changes of the replica set's config (driver/mongo.h). The first gives
 * the member its vote. The second, ACTION_TOUCH, writes the same fence again and gives the member
 * its priority. If the second change keeps failing, or the execution is cancelled, the step ends
 * without that change. Readmitting the member again adds the priority later. */
static bool ends_without_priority(struct task *task, uint32_t service) {
    return task_step(task, service)->kind == STEP_READMIT && task->sending == ACTION_TOUCH &&
           (is_refused_for_good(task) || task_is_cancelled(task, service) ||
            has_waited_enough(task, service));
}

static void on_read_to_resolve(void *context, const struct error *error,
                               const struct driver_reading *reading) {
    static const struct driver_reading nothing = {.sync = TARGET_NOT_ASKED};
    struct task *task = context;
    uint32_t service;
    if (!task_locate(task, &service)) {
        task_end(task, 0);
        return;
    }
    const struct state *state = executor_state(task->executor);
    const struct step *step = task_step(task, service);
    bool is_missing = error != NULL && error->code == ERROR_NOT_FOUND &&
                      !step_is_of_set(state, service, task->step);
    task->missing = is_missing ? task->missing + 1 : 0;
    bool is_gone = task->missing >= MISSING_MAX;
    if (is_gone) { /* the zone was deleted, and its fence with it */
        reading = &nothing;
    } else if (error != NULL) {
        if (step_is(step->kind, CLASS_ONCE) && has_waited_enough(task, service) &&
            step->phase == STEP_ATTEMPTED) {
            task_propose_outcome(task, service, STEP_UNKNOWN, error_marked(error));
        } else {
            task_end_in_trouble(task, error_marked(error));
        }
        return;
    }
    task_keep_fence(task, reading);
    task_note_fence(task, reading);
    struct target_reading seen = {
        .sync = change_wrote(task, service, task->fence_read) ? reading->sync : TARGET_NOT_ASKED,
        .fence_present = reading->fence_present,
        .fence = task->fence_read,
        .state_as_before = state_is_as_before(state, step, &reading->state),
        .late = has_waited_enough(task, service),
        .obstacle = marked_is_empty(&reading->obstacle) ? NULL : reading->obstacle.whole,
    };
    if (step_is_ended(step->phase)) {
        task_end(task, 0);
        return;
    }
    const char *reason = "";
    enum step_action action = step_after_read(state, service, task->step, &seen, &reason);
    struct marked_text why =
        reason == seen.obstacle ? reading->obstacle : marked_format("%-s", reason);
    if (action == ACTION_ATTEMPT && is_refused_for_good(task)) {
        action = ACTION_CLOSE;
    }
    if (action == ACTION_TOUCH && ends_without_priority(task, service)) {
        task_propose_outcome(
            task, service, STEP_DONE,
            marked_format("the member has its vote, but no priority: readmit it again"));
        return;
    }
    if (is_gone && action == ACTION_UNKNOWN) {
        why = error_marked(error);
    }
    if (action != ACTION_WAIT) {
        LOG_EVENT(TARGET_READ, LOG_TEXT("service", task->service), LOG_U64("epoch", task->epoch),
                  LOG_TEXT("step", step->name), LOG_TEXT("fence", task->fence_read),
                  LOG_U64("action", action), LOG_TEXT("why", why.whole));
    }
    carry_out_action(task, service, reading, action, why);
}

void task_resolve(struct task *task, uint32_t service) {
    const struct state *state = executor_state(task->executor);
    const struct step *step = task_step(task, service);
    struct driver_target target;
    if (step_kinds[step->kind].target == TARGET_COPIES) {
        task_look_at_capacity(task, service);
        return;
    }
    if (!step_has_fence(step->kind)) {
        task_look(task, service);
        return;
    }
    if (!target_of_step(state, service, task->step, &target)) {
        return;
    }
    const char *change_id =
        task->sync_change_id[0] != '\0' ? task->sync_change_id : step->change_id;
    task_begin(task);
    driver_read(task_driver(task, service), &target, change_id, on_read_to_resolve, task);
}
