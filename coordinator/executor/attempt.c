/* Proposes the log entry ATTEMPT for a step. Once that entry is applied, sends the step's request
 * once, provided that this node still leads in the same Raft term (see steps.h). Every
 * attempt to change a target goes through this file, so the log knows of every request that may
 * take effect. See Invariant 11 (docs/internals/protocol.md). */
#include "steps.h"

#include <stdio.h>

#include "base/text.h"
#include "core/move.h"
#include "driver/target_of.h"
#include "driver/zone_records.h"
#include "test_point.h"

static void on_attempt_proposed(void *context, enum error_code error, enum core_error answer,
                                uint64_t index) {
    struct task *task = context;
    uint32_t service;
    if (error != ERROR_OK || answer != CORE_OK) {
        task_on_proposed(context, error, answer, index);
        return;
    }
    /* The entry ATTEMPT is applied. Send the request only if this node still leads in the same Raft
     * term, the step is still in the phase ATTEMPTED, and the commit took at most SEND_DEADLINE_MS.
     * Otherwise send nothing: the task's next round, or the next leader, begins by reading the
     * target. */
    bool late = executor_now(task->executor) > task->proposed_ms + SEND_DEADLINE_MS;
    if (!task_locate(task, &service) || task_step(task, service)->phase != STEP_ATTEMPTED) {
        task_end(task, 0);
        return;
    }
    if (late && step_is(task_step(task, service)->kind, CLASS_ONCE)) {
        /* This step gets only one attempt. End it now, so that nobody waits for a request that was
         * never sent. */
        task_propose_outcome(
            task, service, STEP_UNKNOWN,
            marked_format("nothing was sent: committing the attempt took too long"));
        return;
    }
    if (late || task_is_cancelled(task, service)) {
        task_end(task, 0);
        return;
    }
    TEST_POINT("after-attempt");
    task->send(task, service);
}

static bool is_queued_lowering(const struct task *task) {
    uint32_t service;
    return task_locate(task, &service) && task_step(task, service)->kind == STEP_LOWER &&
           task_driver(task, service)->ops->capacity->queue_moved_ms != NULL;
}

bool task_is_crowded_out(const struct task *task, uint32_t service) {
    const struct executor *executor = task->executor;
    const struct spec_zone *zone = step_zone(executor_state(executor), service, task->step);
    bool lowers = is_queued_lowering(task);
    uint32_t total_count = 0;
    uint32_t same_zone_count = 0;
    uint32_t lowering_count = 0;
    for (uint32_t i = 0; (zone != NULL || lowers) && i < executor->task_count; i++) {
        const struct task *other = &executor->tasks[i];
        if (!other->busy || other->proposed != COMMAND_ATTEMPT ||
            executor_now(executor) - other->proposed_ms >= SEND_DEADLINE_MS) {
            continue;
        }
        if (zone == NULL) {
            lowering_count += is_queued_lowering(other);
        } else if (other->zone[0] != '\0') {
            total_count++;
            same_zone_count += text_equal(other->zone, zone->id);
        }
    }
    return total_count >= ATTEMPTS_AT_ONCE || same_zone_count >= ATTEMPTS_OF_ZONE_AT_ONCE ||
           lowering_count >= LOWERINGS_AT_ONCE;
}

bool task_end_if_records_must_stay(struct task *task, uint32_t service,
                                   const struct blob *records) {
    const struct state *state = executor_state(task->executor);
    const struct step *step = task_step(task, service);
    if (step->kind != STEP_DNS || step_is_latch(step)) {
        return false;
    }
    struct driver_target target;
    struct driver_reading reading = {.state = *records};
    target_of_zone(state, service, step->zone, &target);
    const struct zone_view view = {state, service, step->zone, &target.zone, &reading};
    uint32_t region = zone_points_only_to(&view);
    if (region == NONE_INDEX || !move_keeps_users_in(state, service, region)) {
        return false;
    }
    struct marked_text why =
        marked_format("the records point to %-s, and stay there while %-s is down",
                      state->spec.regions[region].name,
                      state->spec.regions[state->services[service].execution.to].name);
    task_end_in_trouble(task, why);
    return true;
}

void task_attempt(struct task *task, uint32_t service, task_send_cb send) {
    const struct step *step = task_step(task, service);
    const struct blob *blobs = executor_state(task->executor)->blobs;
    struct command_step fields = task_fields(task, service);
    fields.attempt = step->attempts + 1;
    if (!task->busy) {
        task_begin(task);
    }
    /* Make no attempt if replacing the zone's records would now send users to a region that is
     * down. This check uses the records that the step's INTENT entry saved (`state_before`), and
     * doesn't read the zone again. That is enough, because the step's request would fail anyway if
     * the zone's records were no longer the saved ones. */
    if (step->state_before < BLOB_MAX &&
        task_end_if_records_must_stay(task, service, &blobs[step->state_before])) {
        return;
    }
    const struct spec_zone *zone = step_zone(executor_state(task->executor), service, task->step);
    (void)TEXT_COPY(task->zone, zone == NULL ? "" : zone->id);
    task->send = send;
    task->proposed_ms = executor_now(task->executor);
    TEST_POINT("before-attempt");
    task_propose(task, COMMAND_ATTEMPT, &fields, on_attempt_proposed);
}
