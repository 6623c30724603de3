/* Interprets a Deployment or StatefulSet and its autoscaler, and writes the JSON Patches that scale
 * it up, scale it down or restart it. want.h documents the functions, which driver.c calls.
 *
 * Each step of a move or run has a unique ID, the "eid". When a step patches a Kubernetes object,
 * it writes its ID into an annotation of that object. The code calls this annotation the "mark". */
#include "want.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "core/execution.h"

#define MARK "noctua.io/capacity"
#define RESTART_MARK "noctua.io/restarted"
#define WAKE_PATH "/metadata/annotations/noctua.io~1woken"

/* --- what was read --- */

static const char *version_of(const json_t *json) {
    return json_member_text(json_object_get(json, "metadata"), "resourceVersion");
}

/* Returns the number at json[part][key]. A missing number counts as 0, because the API server omits
 * zeros. */
static uint32_t number_in(const json_t *json, const char *part, const char *key) {
    return driver_count(json_integer_value(part_of(json, part, key)));
}

static uint32_t replicas_of(const struct kubernetes_reading *reading) {
    return number_in(reading->object, "spec", "replicas");
}

static uint32_t floor_of(const json_t *autoscaler) {
    return part_of(autoscaler, "spec", "minReplicas") == NULL
               ? 1 /* the API's default */
               : number_in(autoscaler, "spec", "minReplicas");
}

static bool is_stateful(const json_t *object) {
    return text_equal(json_member_text(object, "kind"), "StatefulSet");
}

const json_t *kubernetes_find_autoscaler_of(const json_t *list, const char *kind, const char *name,
                                            const char *suffix) {
    size_t i;
    const json_t *autoscaler;
    json_array_foreach(json_object_get(list, "items"), i, autoscaler) {
        const json_t *target = part_of(autoscaler, "spec", "scaleTargetRef");
        const char *scaled = json_member_text(target, "name");
        if (text_equal(json_member_text(target, "kind"), kind) && text_starts_with(scaled, name) &&
            text_equal(scaled + strlen(name), suffix)) {
            return autoscaler;
        }
    }
    return NULL;
}

const json_t *kubernetes_find_autoscaler(const json_t *list, const json_t *object) {
    const char *name = json_member_text(json_object_get(object, "metadata"), "name");
    return kubernetes_find_autoscaler_of(list, json_member_text(object, "kind"), name, "");
}

/* --- the object's status --- */

/* Whether the controllers have seen the object's current spec. Until then, the status describes an
 * older spec. */
static bool is_observed(const json_t *object) {
    const json_t *observed = part_of(object, "status", "observedGeneration");
    return json_is_integer(observed) &&
           json_integer_value(observed) >=
               json_integer_value(part_of(object, "metadata", "generation"));
}

/* Finds out from managedFields who last wrote `field` in the object's `spec`, and copies that
 * writer's name into `manager`. Returns the time of that write, or "" if it is unknown. The times
 * are in UTC and have one format, so they can be compared as strings. */
static const char *find_manager(const json_t *json, const char *field, char manager[64]) {
    const char *last = "";
    size_t i;
    const json_t *entry;
    json_array_foreach(part_of(json, "metadata", "managedFields"), i, entry) {
        const json_t *fields = json_object_get(entry, "fieldsV1");
        if (part_of(fields, "f:spec", field) != NULL &&
            strcmp(json_member_text(entry, "time"), last) >= 0) {
            last = json_member_text(entry, "time");
            driver_copy_words(manager, 64, json_member_text(entry, "manager"));
        }
    }
    return last;
}

static const json_t *find_condition(const json_t *object, const char *type, const char *status) {
    size_t i;
    const json_t *condition;
    json_array_foreach(part_of(object, "status", "conditions"), i, condition) {
        if (text_equal(json_member_text(condition, "type"), type) &&
            text_equal(json_member_text(condition, "status"), status)) {
            return condition;
        }
    }
    return NULL;
}

/* Returns the status condition with which a Deployment reports that the cluster refuses to create
 * its pods, for example because of a quota. Returns NULL if there is no such condition. */
static const json_t *find_refusal(const json_t *object) {
    return find_condition(object, "ReplicaFailure", "True");
}

/* Returns the status condition with which a Deployment reports that no pod has become ready within
 * its progressDeadlineSeconds. Returns NULL if there is no such condition. */
static const json_t *find_standstill(const json_t *object) {
    return find_condition(object, "Progressing", "False");
}

/* Stores in `copies` why a Deployment lacks pods, and whether it is stuck. The Deployment's status
 * conditions can show two reasons:
 * - The cluster refuses to create the pods.
 * - The rollout has passed its progress deadline. This condition may be left over from an older
 *   rollout. So it is ignored if it dates from before the number of replicas was last set. The
 *   argument `written` is the time when that number was set.
 *
 * A StatefulSet has no conditions, so no reason is found for it. */
static void find_obstacle(const json_t *object, const char *written, struct driver_copies *copies) {
    const json_t *obstacle = find_refusal(object);
    const json_t *standstill = find_standstill(object);
    if (obstacle == NULL && strcmp(json_member_text(standstill, "lastUpdateTime"), written) >= 0) {
        obstacle = standstill;
    }
    /* A pod that exists but isn't ready is assumed to be starting. If the cluster refuses to create
     * more pods, the Deployment is reported as stuck only if no pod is starting. If the rollout has
     * passed its progress deadline, the Deployment is always reported as stuck, because its pods
     * have already had minutes to start. */
    bool is_starting = number_in(object, "status", "replicas") > copies->ready;
    copies->is_stuck = obstacle != NULL && (obstacle == standstill || !is_starting);
    /* The HTTP port shows the first word, so that must be a code, such as FailedCreate. */
    const char *code = json_member_text(obstacle, "reason");
    code = code[0] != '\0' ? code : json_member_text(obstacle, "type");
    copies->obstacle = marked_line(marked_format(MARKED "%-s%s", MARKED_ARGS(marked_code(code)),
                                                 code[0] == '\0' ? "" : ": ",
                                                 json_member_text(obstacle, "message")));
}

/* Warns of two cases in which added pods wouldn't all become ready:
 * - A Deployment's rollout is stuck. The Deployment then divides added pods between the old and the
 *   new version, and the pods of the new version don't become ready.
 * - A StatefulSet has a pod that isn't ready. It then starts no further pod, unless its
 *   podManagementPolicy is Parallel. With Parallel, there is a warning only during a rollout. */
struct marked_text kubernetes_warn_of_shortfall(const struct kubernetes_reading *reading) {
    const json_t *object = reading->object;
    const json_t *standstill = find_standstill(object);
    uint32_t ready = number_in(object, "status", "readyReplicas");
    bool is_parallel = text_equal(
        json_member_text(json_object_get(object, "spec"), "podManagementPolicy"), "Parallel");
    bool rolls_out = !json_equal(part_of(object, "status", "currentRevision"),
                                 part_of(object, "status", "updateRevision"));
    if (standstill != NULL) {
        return marked_line(marked_format("its rollout is stuck, so a raise would fall short: %s",
                                         json_member_text(standstill, "message")));
    }
    if (is_stateful(object) && is_observed(object) && ready < replicas_of(reading) &&
        (rolls_out || !is_parallel)) {
        return marked_format(
            "%-s %" PRIu32 " of %" PRIu32 " pods ready, so a raise would fall short",
            rolls_out ? "its rollout has" : "the StatefulSet has", ready, replicas_of(reading));
    }
    return MARKED_EMPTY;
}

static void count_copies(const struct kubernetes_reading *reading, struct driver_copies *ret) {
    const json_t *object = reading->object;
    uint32_t replicas = replicas_of(reading);
    *ret = (struct driver_copies){
        .asked = replicas, .floor = NONE_INDEX, .lacks_ready = !is_observed(object)};
    const char *written = find_manager(object, "f:replicas", ret->manager);
    if (reading->autoscaler != NULL) {
        ret->floor = floor_of(reading->autoscaler);
        /* Normally the requested number of copies (ret->asked) is the object's spec.replicas. But
         * if that is above 0 and below the autoscaler's minimum, the autoscaler will raise it
         * within seconds. In that case, report the minimum as the requested number. */
        ret->asked = replicas > 0 && ret->floor > replicas ? ret->floor : replicas;
        ret->ceiling = number_in(reading->autoscaler, "spec", "maxReplicas");
        /* ret->manager tells people who chose the number of copies. While there are replicas, the
         * autoscaler controls their number, so name whoever set the autoscaler's minimum. An
         * autoscaler never scales to 0. So at 0 replicas, keep the name of whoever set
         * spec.replicas. */
        if (replicas > 0) {
            (void)find_manager(reading->autoscaler, "f:minReplicas", ret->manager);
        }
    }
    if (is_observed(object)) {
        ret->ready = number_in(object, "status",
                               is_stateful(object) ? "readyReplicas" : "availableReplicas");
        /* If fewer copies are ready than requested, look for the reason in the status conditions.
         * Do so only once spec.replicas equals the requested number (ret->asked). Until the
         * autoscaler has raised spec.replicas that far, the conditions refer to the old, smaller
         * number. */
        if (ret->ready < ret->asked && replicas == ret->asked) {
            find_obstacle(object, written, ret);
        }
    }
}

/* Returns the ID of the step with which Noctua last changed `json`, which is a Deployment,
 * StatefulSet or autoscaler. The ID is read from the annotation MARK. Returns "" if that annotation
 * is missing. */
static const char *mark_of(const json_t *json) {
    return json_member_text(part_of(json, "metadata", "annotations"), MARK);
}

/* Whether `json` (a Deployment, StatefulSet or autoscaler) was last changed by a newer move than
 * the one to which the step with the ID `eid` belongs. Noctua's annotation on `json` has the ID of
 * the step that changed it last. The result is true if that ID is of the same service, and has a
 * later incarnation or epoch than `eid`. */
static bool is_marked_later(const json_t *json, const char *eid) {
    struct fence own;
    struct fence last;
    return eid_parse(eid, &own) && eid_parse(mark_of(json), &last) &&
           text_equal(own.service, last.service) &&
           fence_is_after(&last, own.incarnation, own.epoch);
}

/* --- a restart --- */

/* Returns the annotations of the pod template, or NULL. */
static const json_t *template_annotations(const json_t *object) {
    const json_t *spec = json_object_get(object, "spec");
    return json_object_get(part_of(spec, "template", "metadata"), "annotations");
}

static bool is_marked_restarted(const struct kubernetes_reading *reading, const char *eid) {
    return text_equal(json_member_text(template_annotations(reading->object), RESTART_MARK), eid);
}

/* Whether the restart by the step with the ID `eid` has finished. A restart writes that ID into an
 * annotation of the pod template, which makes Kubernetes replace the pods. It has finished when all
 * pods come from that template, no older pod is left, and all pods can serve. */
static bool is_restarted(const struct kubernetes_reading *reading, const char *eid,
                         const struct driver_copies *copies) {
    const json_t *object = reading->object;
    uint32_t replicas = replicas_of(reading);
    return is_marked_restarted(reading, eid) && is_observed(object) &&
           number_in(object, "status", "updatedReplicas") == replicas &&
           number_in(object, "status", "replicas") == replicas && copies->ready == replicas;
}

static const json_t *strategy_of(const json_t *object) {
    return part_of(object, "spec", is_stateful(object) ? "updateStrategy" : "strategy");
}

/* Returns why a rollout would leave some pods as they are, or NULL if it replaces all pods. */
static const char *find_pods_left(const json_t *strategy) {
    if (text_equal(json_member_text(strategy, "type"), "OnDelete")) {
        return "its update strategy is OnDelete: delete its pods by hand";
    }
    return json_integer_value(part_of(strategy, "rollingUpdate", "partition")) > 0
               ? "`partition` keeps some pods as they are. Set it to 0"
               : NULL;
}

static bool recreates(const json_t *object) {
    return text_equal(json_member_text(strategy_of(object), "type"), "Recreate");
}

/* Returns the largest number of replicas at which a rollout would stop all pods at the same time.
 * For example, with `maxUnavailable: 2` the result is 2: a rollout stops all pods if there are 1 or
 * 2. If maxUnavailable is a percentage, a Deployment rounds the resulting number of pods down, and
 * a StatefulSet rounds it up. */
static uint32_t count_ended_at_once(const json_t *object) {
    const json_t *strategy = strategy_of(object);
    const json_t *most = part_of(strategy, "rollingUpdate", "maxUnavailable");
    if (recreates(object)) {
        return UINT32_MAX;
    }
    if (!json_is_string(most)) {
        return driver_count(json_integer_value(most));
    }
    uint32_t percent = driver_count(strtoll(json_string_value(most), NULL, 10));
    return percent >= 100 ? UINT32_MAX : is_stateful(object) ? 99 / (100 - percent) : 0;
}

static struct restart_strategy read_strategy(const json_t *object) {
    return (struct restart_strategy){.obstacle = find_pods_left(strategy_of(object)),
                                     .at_once = count_ended_at_once(object),
                                     .recreates = recreates(object)};
}

/* Returns why the object must not be restarted, or NULL. */
static const char *find_restart_obstacle(const struct kubernetes_reading *reading,
                                         const struct kubernetes_want *want) {
    struct restart_strategy strategy = read_strategy(reading->object);
    /* A restart causes an outage if there are several pods and it stops them all at once. Such a
     * restart is refused, unless want->outage accepts the outage. But it is too late to refuse a
     * restart that has already begun, for example under an earlier leader. The outage is then
     * treated as accepted. */
    bool has_begun = is_marked_restarted(reading, want->eid);
    return restart_refusal(&strategy, replicas_of(reading),
                           has_begun ? RUN_OUTAGE_ACCEPT : want->outage);
}

/* --- the aim --- */

struct kubernetes_objection kubernetes_objection(const struct kubernetes_reading *reading,
                                                 const struct kubernetes_want *want) {
    struct kubernetes_objection objection = {.words = NULL};
    if (want->aim == CAPACITY_LOWERED && (is_marked_later(reading->object, want->eid) ||
                                          is_marked_later(reading->autoscaler, want->eid))) {
        objection.words = "a later move has raised it, so nothing was lowered";
    } else if (want->aim == CAPACITY_RESTARTED) {
        objection.words = find_restart_obstacle(reading, want);
        objection.for_good = objection.words != NULL;
        if (!objection.for_good && json_is_true(part_of(reading->object, "spec", "paused"))) {
            objection.words = "its rollouts are paused: run kubectl rollout resume";
        }
    }
    return objection;
}

enum kubernetes_part kubernetes_part_in_turn(enum capacity_aim aim, unsigned turn) {
    assert(turn < KUBERNETES_PART_COUNT);
    return (aim == CAPACITY_LOWERED) == (turn == 0) ? KUBERNETES_OBJECT : KUBERNETES_AUTOSCALER;
}

/* Returns the minReplicas to write to the autoscaler. The API accepts no value below 1. */
static uint32_t floor_for(const struct kubernetes_want *want) {
    return want->number > 0 ? want->number : 1;
}

/* Whether scaling down must also lower the autoscaler's minimum (minReplicas, the "floor"). The
 * answer is no if the minimum is already low enough. Otherwise there are two cases:
 * - The Deployment or StatefulSet has replicas, and will keep some. The minimum must be lowered, or
 *   the autoscaler would keep too many pods running.
 * - It has 0 replicas, or is being scaled to 0. The autoscaler is then inactive, so its minimum
 *   keeps no pod running. The minimum is lowered only if Noctua's annotation shows that Noctua has
 *   changed the autoscaler. Suppose that a move raised the minimum to 10: if it stayed at 10, a
 *   person who later starts one pod would get 10. */
static bool is_floor_too_high(const struct kubernetes_reading *reading,
                              const struct kubernetes_want *want) {
    bool stays_awake = want->number > 0 && replicas_of(reading) > 0;
    return floor_of(reading->autoscaler) > floor_for(want) &&
           (stays_awake || mark_of(reading->autoscaler)[0] != '\0');
}

/* Whether the wanted number of replicas must be written to `part`. That is either the autoscaler's
 * minimum, or spec.replicas of the object (the Deployment or StatefulSet).
 *
 * Scaling up writes both, because Kubernetes looks at an autoscaler only every 15 s, even after its
 * minimum has changed. Scaling down writes only the minimum, and leaves spec.replicas to the
 * autoscaler. The exception is scaling down to 0, which an autoscaler never does. */
static bool is_to_change(const struct kubernetes_reading *reading,
                         const struct kubernetes_want *want, enum kubernetes_part part) {
    uint32_t replicas = replicas_of(reading);
    uint32_t number = want->number;
    bool is_scaled = reading->autoscaler != NULL;
    if (part == KUBERNETES_AUTOSCALER) {
        return is_scaled &&
               ((want->aim == CAPACITY_RAISED && floor_of(reading->autoscaler) < number) ||
                (want->aim == CAPACITY_LOWERED && is_floor_too_high(reading, want)));
    }
    return (want->aim == CAPACITY_RAISED && replicas < number) ||
           (want->aim == CAPACITY_LOWERED && replicas > number && (!is_scaled || number == 0));
}

static bool aim_holds(const struct kubernetes_reading *reading, const struct kubernetes_want *want,
                      const struct driver_copies *copies) {
    if (want->aim == CAPACITY_RESTARTED) {
        return is_restarted(reading, want->eid, copies);
    }
    return !is_to_change(reading, want, KUBERNETES_AUTOSCALER) &&
           !is_to_change(reading, want, KUBERNETES_OBJECT);
}

static void describe_reading(const struct kubernetes_reading *reading,
                             const struct kubernetes_want *want, struct capacity_seen *seen) {
    char restarted[64] = "";
    if (seen->is_undone) {
        seen->words = marked_format("the pod template has lost this restart's annotation: "
                                    "somebody has undone the rollout, or replaced it by another");
        return;
    }
    if (want->aim == CAPACITY_RESTARTED) {
        (void)snprintf(restarted, sizeof restarted, ", %" PRIu32 " started again",
                       number_in(reading->object, "status", "updatedReplicas"));
    }
    driver_describe_copies(seen, restarted);
}

/* Whether `json` has everything that is needed to build a patch for it: a name, an integer in the
 * spec's field that the argument `number` names, and a resourceVersion. The resourceVersion must
 * have no characters that need escaping, because it is copied into the patch as it is. */
static bool is_scalable(const json_t *json, const char *number) {
    return json_is_integer(part_of(json, "spec", number)) &&
           json_is_string(part_of(json, "metadata", "name")) &&
           driver_fence_is_valid(version_of(json));
}

enum error_code kubernetes_interpret_reading(const struct kubernetes_reading *reading,
                                             const struct kubernetes_want *want,
                                             struct capacity_seen *ret, struct error *error) {
    const char *kind = json_member_text(reading->object, "kind");
    if ((!text_equal(kind, "Deployment") && !text_equal(kind, "StatefulSet")) ||
        !is_scalable(reading->object, "replicas")) {
        return error_set(error, ERROR_PROTOCOL, "the answer is no Deployment or StatefulSet");
    }
    if (reading->autoscaler != NULL && !is_scalable(reading->autoscaler, "maxReplicas")) {
        return error_set(error, ERROR_PROTOCOL, "the answer is no HorizontalPodAutoscaler");
    }
    *ret = (struct capacity_seen){.holds = false};
    count_copies(reading, &ret->copies);
    ret->copies.restart = read_strategy(reading->object);
    ret->holds = aim_holds(reading, want, &ret->copies);
    ret->needs_waking =
        !marked_is_empty(&ret->copies.obstacle) && find_refusal(reading->object) != NULL;
    ret->is_undone = want->aim == CAPACITY_RESTARTED && !is_marked_restarted(reading, want->eid);
    describe_reading(reading, want, ret);
    return ERROR_OK;
}

/* --- the patch --- */

static void add_operation(struct buffer *patch, const char *name, const char *path,
                          const char *value) {
    buffer_append_format(patch, "%s{\"op\":\"%s\",\"path\":\"%s\",\"value\":%s}",
                         patch->size_bytes == 0 ? "[" : ",", name, path, value);
}

static void add_text(struct buffer *patch, const char *name, const char *path, const char *text) {
    char value[DRIVER_FENCE_MAX + 2];
    (void)snprintf(value, sizeof value, "\"%s\"", text);
    add_operation(patch, name, path, value);
}

/* Appends two operations to the patch. The first tests that the field `key` in the object's `spec`
 * still has the value that was read. The second sets that field to `number`. If the object lacks
 * the field, as it may for minReplicas, the test is left out. */
static void add_number(struct buffer *patch, const json_t *json, const char *key, uint32_t number) {
    const json_t *old_value = part_of(json, "spec", key);
    char path[64];
    char value[32];
    (void)snprintf(path, sizeof path, "/spec/%s", key);
    if (old_value != NULL) {
        (void)snprintf(value, sizeof value, "%" JSON_INTEGER_FORMAT, json_integer_value(old_value));
        add_operation(patch, "test", path, value);
    }
    (void)snprintf(value, sizeof value, "%" PRIu32, number);
    add_operation(patch, "add", path, value);
}

/* Appends to the patch an operation that writes this step's ID (want->eid) to the annotation `key`.
 * A test precedes the write, so that the patch fails if somebody has made a change since the read:
 * - If the annotation exists, the patch tests that it still has its old value.
 * - Otherwise the patch tests that the object's resourceVersion is unchanged. A test that the
 *   annotation is still missing wouldn't work on every version of Kubernetes.
 *
 * When scaling up, the test of resourceVersion is normally left out, because any update of the
 * object's status would make it fail. It is kept if the object has no annotations at all. The patch
 * then writes the whole map of annotations, and without the test it could erase an annotation that
 * somebody has just added. */
static void add_mark(struct buffer *patch, const json_t *json, const json_t *annotations,
                     const char *path, const char *key, const struct kubernetes_want *want) {
    char value[2 * DRIVER_FENCE_MAX];
    char mark_path[128];
    const char *mark = json_member_text(annotations, key);
    assert(text_starts_with(key, "noctua.io/"));
    (void)snprintf(mark_path, sizeof mark_path, "%s/noctua.io~1%s", path, strchr(key, '/') + 1);
    if (driver_fence_is_valid(mark)) {
        add_text(patch, "test", mark_path, mark);
    } else if (annotations == NULL || want->aim != CAPACITY_RAISED) {
        add_text(patch, "test", "/metadata/resourceVersion", version_of(json));
    }
    if (annotations != NULL) {
        add_text(patch, "add", mark_path, want->eid);
    } else {
        (void)snprintf(value, sizeof value, "{\"%s\":\"%s\"}", key, want->eid);
        add_operation(patch, "add", path, value);
    }
}

static void write_restart(const struct kubernetes_reading *reading,
                          const struct kubernetes_want *want, struct buffer *patch) {
    if (!is_marked_restarted(reading, want->eid)) {
        add_mark(patch, reading->object, template_annotations(reading->object),
                 "/spec/template/metadata/annotations", RESTART_MARK, want);
        buffer_append_text(patch, "]");
    }
}

/* Whether a step that scales up still has to write its ID (want->eid) to the annotation MARK. The
 * step writes its ID even if there are enough replicas already. The reason is that an earlier patch
 * that scales down may be delayed, and arrive later. That patch requires the annotation's old
 * value, so the API refuses it once the new ID is there. */
static bool is_to_mark(const json_t *json, const struct kubernetes_want *want) {
    return want->aim == CAPACITY_RAISED && json != NULL && !text_equal(mark_of(json), want->eid);
}

/* Whether the patch must make a Deployment retry creating its pods at once. That is needed when
 * scaling up, if the cluster has refused pods, for example because of a quota. After each refused
 * pod, Kubernetes doubles its pause before the next try, up to 17 minutes. Raising the quota
 * doesn't end that pause, but any new annotation on the Deployment does. */
static bool is_to_wake(const json_t *json, const struct kubernetes_want *want) {
    return want->aim == CAPACITY_RAISED && find_refusal(json) != NULL;
}

void kubernetes_write_patch(const struct kubernetes_reading *reading,
                            const struct kubernetes_want *want, enum kubernetes_part part,
                            struct buffer *patch) {
    const json_t *json = part == KUBERNETES_OBJECT ? reading->object : reading->autoscaler;
    assert(driver_fence_is_valid(want->eid));
    if (want->aim == CAPACITY_RESTARTED && part == KUBERNETES_OBJECT) {
        write_restart(reading, want, patch);
    }
    bool changes = is_to_change(reading, want, part);
    if (!changes && !is_to_mark(json, want) && !is_to_wake(json, want)) {
        return;
    }
    add_mark(patch, json, part_of(json, "metadata", "annotations"), "/metadata/annotations", MARK,
             want);
    if (is_to_wake(json, want)) {
        add_text(patch, "add", WAKE_PATH, version_of(json));
    }
    if (changes && part == KUBERNETES_OBJECT) {
        add_number(patch, json, "replicas", want->number);
    } else if (changes) {
        add_number(patch, json, "minReplicas", floor_for(want));
        if (number_in(json, "spec", "maxReplicas") < want->number) {
            add_number(patch, json, "maxReplicas", want->number);
        }
    }
    buffer_append_text(patch, "]");
}
