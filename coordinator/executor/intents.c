/* Begins a step: reads its target, and proposes what the step will change, or why the step is
 * refused (see steps.h). */
#include "steps.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "core/adoption.h"
#include "core/mongo_steer.h"
#include "driver/latch.h"
#include "driver/mongo.h"
#include "driver/target_of.h"
#include "driver/zone_records.h"
#include "test_point.h"

static void copy_blob(struct blob *to, const struct blob *from) {
    assert(from->size_bytes <= BLOB_SIZE);
    to->used = true;
    to->size_bytes = from->size_bytes;
    memcpy(to->bytes, from->bytes, from->size_bytes);
}

/* Returns false if the target's fence comes from a move that the group doesn't remember, because
 * the fence's epoch is above that of every recorded move of the service. This happens when the
 * nodes' disks were restored from older copies. The group may then also be wrong about which region
 * is active.
 *
 * Returns true for a fence of an earlier incarnation of the group, whatever its epoch. */
static bool knows_fence(const struct state *state, uint32_t service,
                        const struct driver_reading *reading) {
    const char *name = state->services[service].name;
    uint64_t newest = 0;
    struct fence fence;
    if (!reading->fence_present || !fence_parse(reading->fence, state->cluster, &fence) ||
        !text_equal(fence.service, name)) {
        /* The fence is missing, or another group or service wrote it. So it can't show that this
         * group has forgotten a move of the service. */
        return true;
    }
    for (uint32_t i = 0; i < MOVE_MAX; i++) {
        const struct move *move = &state->moves[i];
        if (text_equal(move->service, name) && move->epoch > newest) {
            newest = move->epoch;
        }
    }
    return fence.incarnation < service_incarnation(state, service) || fence.epoch <= newest;
}

/* Returns true if the latch has no S3 object yet, or if the object already sends users to the
 * region that `target` asks for. Otherwise sets *error. An adoption needs this check because it
 * only adds a fence: it wouldn't correct an object that sends users to the wrong region. */
static bool latch_matches_region(const struct driver_target *target,
                                 const struct driver_reading *reading, struct error *error) {
    struct blob desired;
    char diff[REASON_SIZE] = "";
    if (reading->state.size_bytes > 0) {
        latch_desired(&target->latch, &reading->state, &desired, diff, sizeof diff);
    }
    if (diff[0] != '\0') {
        error_fill(error, ERROR_CONFLICT, "the latch's object says something else: %.150s", diff);
    }
    return diff[0] == '\0';
}

/* An adoption states which region is active. Returns whether the target agrees, for example whether
 * a zone's records point to that region. If not, sets *error.
 *
 * There is one exception. If Noctua already manages the service, and the adoption names its current
 * active region, the records may point elsewhere. Such an adoption only restores lost fences, and a
 * repair corrects the records afterwards. Without the exception, somebody would have to edit
 * records by hand in the middle of an outage.
 *
 * After a recovery, the primary may be elsewhere too, if a person has overruled the targets or the
 * adoption has already switched. The lost group must be fenced out in any case. */
static bool target_matches_adoption(struct task *task, uint32_t service,
                                    const struct driver_target *target,
                                    const struct driver_reading *reading, struct error *error) {
    const struct state *state = executor_state(task->executor);
    const struct execution *execution = &state->services[service].execution;
    bool is_settled = execution->overrules || execution_owes_fences(execution);
    bool stays = is_settled || (service_is_managed(&state->services[service]) &&
                                state->services[service].active == execution->to &&
                                knows_fence(state, service, reading));
    char diff[REASON_SIZE];
    uint32_t zone = execution->steps[task->step].zone;
    if (step_is_of_set(state, service, task->step)) {
        bool matches = is_settled || reading->database.primary_region == execution->to;
        if (!matches) {
            error_fill(error, ERROR_CONFLICT, "the replica set's primary isn't in %-s (%.120s)",
                       state->spec.regions[execution->to].name, reading->summary);
        }
        return matches;
    }
    if (zone == TARGET_NUMBER_OF_LATCH) {
        return (stays && execution->kind == EXECUTION_ADOPT) ||
               latch_matches_region(target, reading, error);
    }
    if (!marked_is_empty(&reading->obstacle)) {
        error_fill(error, ERROR_CONFLICT, MARKED, MARKED_ARGS(reading->obstacle));
        return false;
    }
    if (stays) {
        return true;
    }
    const struct zone_view view = {state, service, zone, &target->zone, reading};
    if (zone_compare(&view, execution->to, diff, sizeof diff, error) != ERROR_OK) {
        return false;
    }
    if (diff[0] != '\0') {
        const char *advice = zone_advise_on_difference(&view);
        error_fill(error, ERROR_CONFLICT, "the zone doesn't point to %-s: %s%s%s",
                   state->spec.regions[execution->to].name, advice, advice[0] == '\0' ? "" : ": ",
                   diff);
        return false;
    }
    return zone_can_move(&view, error);
}

/* Returns false if an automatic repair must not go on, because somebody has changed the DNS records
 * again since the inspector found them wrong. Returns true for all other executions.
 *
 * If the records change after this check, the repair doesn't overwrite them either. Its request
 * names the records as they were read here, and is refused if they differ. */
static bool repair_still_applies(const struct zone_view *view) {
    const struct service *s = &view->state->services[view->service];
    return !execution_is_own_repair(&s->execution) ||
           zone_points_only_to(view) == spec_find_region(&view->state->spec, s->repairs.region);
}

/* Computes what the step should write: the latch's object, the replica set's config or the zone's
 * records. `diff` receives the difference from what was read, as text for people. */
static enum error_code compute_desired(const struct zone_view *view,
                                       const struct driver_target *target, struct blob *ret,
                                       char diff[REASON_SIZE], struct error *error) {
    const struct execution *execution = &view->state->services[view->service].execution;
    const struct blob *read = &view->reading->state;
    if (execution->kind == EXECUTION_PREPARE) {
        return zone_armed(view, ret, diff, REASON_SIZE, error);
    }
    if (target->family == FAMILY_LATCH) {
        latch_desired(&target->latch, read, ret, diff, REASON_SIZE);
        return ERROR_OK;
    }
    return target->family == FAMILY_DATABASE
               ? mongo_driver_desired(&target->database, read, ret, diff, REASON_SIZE, error)
               : zone_desired(view, execution->to, ret, diff, REASON_SIZE, error);
}

/* A zone's difference begins with a record's name and type, which the spec has too. The values
 * after them were read from the zone. */
static struct marked_text mark_difference(const struct driver_target *target, const char *diff) {
    const char *type = target->family == FAMILY_ZONE ? strchr(diff, ' ') : NULL;
    size_t own_length = type == NULL ? 0 : (size_t)(type + 1 - diff) + strcspn(type + 1, " :");
    return marked_format("%-.*s%s", (int)own_length, diff, diff + own_length);
}

/* Returns where the target's fence is kept, for use in messages. */
static const char *target_fence_name(const struct driver_target *target) {
    return target->family == FAMILY_ZONE    ? target->zone.spec.fence_name
           : target->family == FAMILY_LATCH ? target->latch.bucket.fence_name
                                            : "in the replica set's tags";
}

/* Checks what was read from the target, and fills in the fields of the log entry INTENT. Returns an
 * error if the step must not begin. If the reason is that the fence is missing or wrong, also sets
 * *ret_cause. */
static enum error_code prepare_intent(struct task *task, uint32_t service,
                                      const struct driver_target *target,
                                      const struct driver_reading *reading,
                                      struct command_step *fields, enum step_cause *ret_cause,
                                      struct error *error) {
    const struct state *state = executor_state(task->executor);
    const struct execution *execution = &state->services[service].execution;
    const struct step *step = &execution->steps[task->step];
    const char *name = state->services[service].name;
    bool of_set = step_is_of_set(state, service, task->step);
    (void)snprintf(fields->fence, sizeof fields->fence, "%s",
                   reading->fence_present ? reading->fence : "");
    struct fence there;
    bool ours = reading->fence_present && fence_parse(reading->fence, state->cluster, &there);
    uint64_t incarnation = service_incarnation(state, service);
    if (ours && (there.incarnation > incarnation ||
                 (text_equal(there.service, name) &&
                  !fence_is_before(&there, incarnation, execution->epoch)))) {
        *ret_cause = STEP_CAUSE_WRONG_FENCE;
        return error_set(error, ERROR_CONFLICT,
                         "the fence is of a later epoch than this move: %.150s", reading->fence);
    }
    if (execution_refuses_fence(state, service, fields->fence)) {
        *ret_cause = STEP_CAUSE_WRONG_FENCE;
        return error_set(error, ERROR_CONFLICT,
                         "the fence is of another recovery of the group: %.120s. If that group is "
                         "stopped for good, adopt with --skip target_ready",
                         reading->fence);
    }
    uint32_t keeper = of_set ? mongo_fence_keeper(state, service, fields->fence) : NONE_INDEX;
    if (keeper != NONE_INDEX) {
        return error_set(error, ERROR_CONFLICT, SET_IS_SHARED, state->services[keeper].name, name);
    }
    if (of_set && step->kind != STEP_ADOPT && ours &&
        fence_is_of_old_side(&there, state->services[service].forced_epoch)) {
        return error_set(error, ERROR_CONFLICT,
                         "the members that answer have a config older than the forced one: the old "
                         "side is up. Keep it cut off, or adopt it (%.100s)",
                         reading->fence);
    }
    if (step->kind == STEP_UNMARK && !reading->fence_present) {
        return ERROR_OK;
    }
    if (step->kind == STEP_ADOPT) {
        return target_matches_adoption(task, service, target, reading, error) ? ERROR_OK
                                                                              : error->code;
    }
    if (!reading->fence_present) {
        *ret_cause = STEP_CAUSE_NO_FENCE;
        return error_set(error, ERROR_NOT_FOUND, "there is no fence %-s: run %-s first",
                         target_fence_name(target),
                         step->zone == TARGET_NUMBER_OF_LATCH ? ADVICE(dns_prepare, name)
                                                              : ADVICE(adopt, name));
    }
    if (!ours || !text_equal(there.service, name)) {
        *ret_cause = STEP_CAUSE_WRONG_FENCE;
        return error_set(error, ERROR_CONFLICT, "the fence is another %-s: %.150s",
                         ours ? "service's" : "group's", reading->fence);
    }
    if (!step_kinds[step->kind].has_states) {
        return ERROR_OK;
    }
    struct blob desired;
    char diff[REASON_SIZE];
    if (!marked_is_empty(&reading->obstacle)) {
        return error_set(error, ERROR_CONFLICT, MARKED, MARKED_ARGS(reading->obstacle));
    }
    const struct zone_view view = {state, service, step->zone, &target->zone, reading};
    if (!repair_still_applies(&view)) {
        return error_set(error, ERROR_CONFLICT, "somebody has changed the records again");
    }
    enum error_code code = compute_desired(&view, target, &desired, diff, error);
    if (code == ERROR_OK && step->kind == STEP_FORCE) {
        fields->forced_version = mongo_driver_forced_version(&target->database, &reading->state);
        code = mongo_driver_left_out(&target->database, &reading->state, fields->left_out,
                                     &fields->left_out_count, error);
    }
    if (code == ERROR_OK) {
        copy_blob(&fields->before, &reading->state);
        copy_blob(&fields->after, &desired);
        fields->detail = mark_difference(target, diff);
    }
    return code;
}

/* A step reads its target before it proposes INTENT. Returns true if that read has failed with an
 * error that won't go away by waiting. The caller then ends the step as refused, which is safe
 * because no change was sent yet.
 *
 * Two errors need explaining. A replica set's ERROR_CONFLICT means that its members disagree. They
 * will come to agree by themselves, so the step waits. A latch's ERROR_DENIED ends the step after
 * LATCH_DENIED_MAX reads in a row, because S3 denies every request for a latch that isn't set up
 * yet, and the move must not wait forever. */
static bool read_error_is_final(struct task *task, uint32_t service, enum error_code code) {
    enum target_kind kind = step_target_kind(executor_state(task->executor), service, task->step);
    task->missing = code == ERROR_DENIED ? task->missing + 1 : 0;
    return code == ERROR_NOT_FOUND || (kind == KIND_LATCH && task->missing >= LATCH_DENIED_MAX) ||
           code == ERROR_INVALID ||
           (kind != KIND_MONGO &&
            (code == ERROR_CONFLICT || code == ERROR_UNSUPPORTED || code == ERROR_LIMIT));
}

static void on_read_for_intent(void *context, const struct error *read_error,
                               const struct driver_reading *reading) {
    struct task *task = context;
    uint32_t service;
    if (!task_locate(task, &service) || task_step(task, service)->phase != STEP_WAITING) {
        task_end(task, 0);
        return;
    }
    if (read_error != NULL && !read_error_is_final(task, service, read_error->code)) {
        task_end_in_trouble(task, error_marked(read_error));
        return;
    }
    if (read_error == NULL && task_waits_for_set(task, service, reading)) {
        return;
    }
    struct error error = {0};
    struct driver_target target;
    struct command_step fields = task_fields(task, service);
    fields.begin_age_ms = task_begin_age_ms(task);
    if (read_error != NULL) {
        error = *read_error;
    } else {
        task_keep_fence(task, reading);
        if (!target_of_step(executor_state(task->executor), service, task->step, &target)) {
            task_end(task, 0);
            return;
        }
    }
    if ((error.code == ERROR_OK || error.code == ERROR_NOT_FOUND) &&
        step_is(task_step(task, service)->kind, CLASS_BURN)) {
        task_propose(task, COMMAND_CLOSING, &fields, task_on_proposed);
        return;
    }
    enum step_cause cause = error.code == ERROR_NOT_FOUND ? STEP_CAUSE_NO_TARGET : STEP_CAUSE_OTHER;
    enum error_code code = read_error != NULL ? error.code
                                              : prepare_intent(task, service, &target, reading,
                                                               &fields, &cause, &error);
    if (code == ERROR_NO_MEMORY) {
        task_end_in_trouble(task, error_marked(&error));
        return;
    }
    if (code != ERROR_OK) {
        /* No change was sent to the target, so the step can end as refused, with the error's
         * message as the reason. */
        task_propose_refusal(task, service, cause, error_marked(&error));
        return;
    }
    if (task_end_if_records_must_stay(task, service, &fields.before)) {
        return;
    }
    TEST_POINT("before-intent");
    task_propose(task, COMMAND_INTENT, &fields, task_on_proposed);
}

void task_intend_again(struct task *task, uint32_t service, const struct driver_reading *reading) {
    struct error error = {0};
    enum step_cause cause = STEP_CAUSE_OTHER;
    struct driver_target target;
    struct command_step fields = task_fields(task, service);
    if (!target_of_step(executor_state(task->executor), service, task->step, &target)) {
        task_end(task, 0);
    } else if (prepare_intent(task, service, &target, reading, &fields, &cause, &error) !=
               ERROR_OK) {
        task_end_in_trouble(task, error_marked(&error));
    } else {
        task_propose(task, COMMAND_INTENT, &fields, task_on_proposed);
    }
}

void task_intend(struct task *task, uint32_t service) {
    struct driver_target target;
    if (!step_has_fence(task_step(task, service)->kind)) {
        /* This step has no fence, so propose INTENT without reading the target. Only a step with a
         * fence needs that read, because its INTENT records the target's content before the change.
         * For example, the step `lease` has no target: it only changes which region is granted
         * leases. And the step `promote` reads the replica set later, before each attempt. */
        struct command_step fields = task_fields(task, service);
        fields.begin_age_ms = task_begin_age_ms(task);
        task_begin(task);
        TEST_POINT("before-intent");
        task_propose(task, COMMAND_INTENT, &fields, task_on_proposed);
        return;
    }
    if (!target_of_step(executor_state(task->executor), service, task->step, &target)) {
        return;
    }
    task_begin(task);
    driver_read(task_driver(task, service), &target, "", on_read_for_intent, task);
}
