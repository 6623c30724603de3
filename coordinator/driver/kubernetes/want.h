/* The pure part of the Kubernetes driver. It interprets the API's replies, and writes the patches
 * that scale a Deployment or StatefulSet up (a "raise"), scale it down (a "lowering"), or restart
 * it. The code calls the Deployment or StatefulSet the "object". driver.c sends the requests.
 *
 * If the object has a HorizontalPodAutoscaler, there are two "parts" that Noctua may patch:
 * - While the object has replicas, the autoscaler keeps their number at or above its minReplicas
 *   (the "floor"). So Noctua changes minReplicas.
 * - The autoscaler acts up to 15 s late, and does nothing at 0 replicas. So a raise also changes
 *   the object itself, and so does a lowering to 0.
 *
 * Source: Kubernetes API reference, apps/v1 and autoscaling/v2; RFC 6902 (JSON Patch). */
#ifndef DRIVER_KUBERNETES_WANT_H
#define DRIVER_KUBERNETES_WANT_H

#include <jansson.h>

#include "base/buffer.h"
#include "driver/capacity.h"
#include "http/client.h"
#include "settings.h"
#include "driver/driver.h"

/* The Deployment or StatefulSet (`object`) and its autoscaler, as the API server sent them. */
struct kubernetes_reading {
    const json_t *object;
    const json_t *autoscaler; /* NULL if no autoscaler scales the object */
};

/* Returns json[part][key], or NULL if that is missing. */
static inline const json_t *part_of(const json_t *json, const char *part, const char *key) {
    return json_object_get(json_object_get(json, part), key);
}

struct kubernetes_want {
    enum capacity_aim aim; /* RAISED, LOWERED, RESTARTED */
    uint32_t number;
    const char *eid;
    enum run_outage outage; /* only for CAPACITY_RESTARTED */
};

enum kubernetes_part { KUBERNETES_AUTOSCALER, KUBERNETES_OBJECT, KUBERNETES_PART_COUNT };

/* Returns whether the autoscaler or the object (the Deployment or StatefulSet) gets the first patch
 * (`turn` is 0) or the second patch (`turn` is 1).
 *
 * When scaling up, the autoscaler is patched first. Without its new minimum, it could take the
 * object's new replicas away again.
 *
 * When scaling down, the object is patched first. If the autoscaler's minimum were lowered first,
 * the autoscaler could change the object's replicas. The object's patch would then fail, because it
 * requires the old number of replicas. */
enum kubernetes_part kubernetes_part_in_turn(enum capacity_aim aim, unsigned turn);

/* Returns the autoscaler in `list` (autoscaling/v2 or v1) that scales the object, or NULL. */
const json_t *kubernetes_find_autoscaler(const json_t *list, const json_t *object);
/* Returns the autoscaler in `list` that scales the workload of this `kind` whose name is `name`
 * followed by `suffix`. Returns NULL if there is none. */
const json_t *kubernetes_find_autoscaler_of(const json_t *list, const char *kind, const char *name,
                                            const char *suffix);

/* Fills in *ret from the reading. Returns ERROR_PROTOCOL if the object is not a Deployment or
 * StatefulSet, or if the autoscaler is malformed. */
enum error_code kubernetes_interpret_reading(const struct kubernetes_reading *reading,
                                             const struct kubernetes_want *want,
                                             struct capacity_seen *ret, struct error *error);

/* A reason to refuse a request to scale down or restart a Deployment or StatefulSet. */
struct kubernetes_objection {
    /* The reason in words for people, or NULL if there is no reason to refuse. */
    const char *words;
    /* True if the reason is permanent, so that trying again later won't help. */
    bool for_good;
};
struct kubernetes_objection kubernetes_objection(const struct kubernetes_reading *reading,
                                                 const struct kubernetes_want *want);

/* Writes to `text` why additional replicas wouldn't all become ready, even if the API accepts a
 * higher number of replicas. Writes "" if no reason is known. */
struct marked_text kubernetes_warn_of_shortfall(const struct kubernetes_reading *reading);

/* Appends the JSON Patch for `part`, which is either the object (the Deployment or StatefulSet) or
 * its autoscaler. The patch scales up, scales down or restarts, as `want` says. Appends nothing if
 * that part needs no change. kubernetes_interpret_reading must have accepted the reading. Scaling
 * up never lowers a number of replicas, and scaling down never raises one.
 *
 * The patch takes effect at most once, because the API applies it only if the following are
 * unchanged since they were read:
 * - Each number that the patch replaces.
 * - The annotation in which Noctua records the ID of the step that made its last change.
 * - The whole object, if that annotation doesn't exist yet. Scaling up doesn't need this condition,
 *   because repeating it is harmless.
 *
 * Scaling up writes the annotation even if no number changes. If the cluster has refused to create
 * a Deployment's pods, scaling up also makes the Deployment try again at once. */
void kubernetes_write_patch(const struct kubernetes_reading *reading,
                            const struct kubernetes_want *want, enum kubernetes_part part,
                            struct buffer *patch);

/* Estimates whether the ResourceQuotas in `list` let the object have `number` pods. If they don't,
 * adds a sentence to seen->caution that names the quota with the least room. The estimate may miss
 * a shortage, because it ignores init containers, quotas that have scopes, and what a LimitRange or
 * a webhook adds to a pod. Defined in quota.c. */
void kubernetes_check_quotas(const json_t *list, const json_t *object, uint32_t number,
                             struct capacity_seen *seen);

/* Adds a line to seen->caution for each controller that would undo or bypass a raise to `number`,
 * and a line if the new pods would count before their application runs, or never. `list` has the
 * namespace's autoscalers. kubernetes_interpret_reading must have filled in `seen`. Defined in
 * cautions.c. */
void kubernetes_add_cautions(const struct kubernetes_reading *reading, const json_t *list,
                             uint32_t number, struct capacity_seen *seen);

/* --- refusal.c --- */

struct kubernetes_refusal {
    struct error error;
    /* Says whether a failed patch was not sent, was refused, or may have been applied. It has no
     * meaning if the failed request was a read. */
    enum driver_reply reply;
    bool retry_later, for_good;
};

/* Returns false if the response is a success. Otherwise fills in *ret and returns true. `resource`
 * is what the request asked for, such as "deployments". */
bool kubernetes_is_refused(const struct http_response *response,
                           const struct kubernetes_location *location, const char *resource,
                           struct kubernetes_refusal *ret);

#endif
