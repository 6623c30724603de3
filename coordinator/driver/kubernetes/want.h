/* The pure part of the Kubernetes driver: what the API's replies show, and which patch raises,
 * lowers or restarts a Deployment or StatefulSet (the "object"). driver.c sends the requests.
 *
 * Two "parts" can hold the number of replicas: the object, and its autoscaler (HPA). While the
 * object has replicas, the autoscaler is "awake": it keeps the object at or above its minReplicas
 * (the "floor"), so Noctua changes that floor. At 0 replicas the autoscaler "sleeps" and does
 * nothing, so Noctua changes the object itself. Source: Kubernetes API reference, apps/v1 and
 * autoscaling/v2; RFC 6902 (JSON Patch). */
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

/* Returns which of the two is patched at position `turn` (0 for first, 1 for second): the
 * autoscaler, or the object (the Deployment or StatefulSet).
 *
 * A raise patches the autoscaler first. An autoscaler becomes active when the object gets more than
 * 0 replicas, and its new minimum must be in place by then.
 *
 * A lowering patches the object first. If the autoscaler's minimum were lowered first, the
 * autoscaler could change the object's replicas. The object's patch would then fail, because it
 * requires the old number of replicas. */
enum kubernetes_part kubernetes_part_in_turn(enum capacity_aim aim, unsigned turn);

/* Returns the autoscaler in `list` (autoscaling/v2 or v1) that scales the object, or NULL. */
const json_t *kubernetes_find_autoscaler(const json_t *list, const json_t *object);

/* Fills in *ret from the reading. Returns ERROR_PROTOCOL if the object is not a Deployment or
 * StatefulSet, or if the autoscaler is malformed. */
enum error_code kubernetes_interpret_reading(const struct kubernetes_reading *reading,
                                             const struct kubernetes_want *want,
                                             struct capacity_seen *ret, struct error *error);

/* Why the Deployment or StatefulSet can't, or must not, be lowered or restarted as wanted. */
struct kubernetes_objection {
    const char *words; /* NULL if there is no known objection */
    bool for_good;     /* the objection won't go away by waiting */
};
struct kubernetes_objection kubernetes_objection(const struct kubernetes_reading *reading,
                                                 const struct kubernetes_want *want);

/* Writes to `text` why additional replicas wouldn't all become ready, even if the API accepts a
 * higher number of replicas. Writes "" if no reason is known. */
void kubernetes_warn_of_shortfall(const struct kubernetes_reading *reading, char *text,
                                  size_t size);

/* Appends the JSON Patch that raises, lowers or restarts `part` (the object or its autoscaler).
 * Appends nothing if that part needs no change. kubernetes_interpret_reading must have accepted the
 * reading. A raise never lowers a number of replicas, and a lowering never raises one.
 *
 * The patch takes effect at most once, because the API applies it only if these values are still as
 * they were read:
 * - Each number that the patch replaces.
 * - The "mark", which is the annotation that names Noctua's last change.
 * - If there is no mark yet: the whole object. A raise doesn't need this condition, because
 *   repeating a raise is harmless.
 *
 * A raise writes its mark even if no number changes. If the cluster has refused a Deployment's
 * pods, a raise also makes the Deployment try again at once. */
void kubernetes_write_patch(const struct kubernetes_reading *reading,
                            const struct kubernetes_want *want, enum kubernetes_part part,
                            struct buffer *patch);

/* Estimates whether the ResourceQuotas in `list` let the object have `number` pods. If they don't,
 * adds a sentence to seen->caution that names the quota with the least room. The estimate may miss
 * a shortage, because it ignores init containers, quotas that have scopes, and what a LimitRange or
 * a webhook adds to a pod. Defined in quota.c. */
void kubernetes_check_quotas(const json_t *list, const json_t *object, uint32_t number,
                             struct capacity_seen *seen);

/* --- refusal.c --- */

struct kubernetes_refusal {
    struct error error;
    enum driver_reply reply; /* meaningful only if the request was a change */
    bool retry_later, for_good;
};

/* Returns false if the response is a success. Otherwise fills in *ret and returns true. `resource`
 * is what the request asked for, such as "deployments". */
bool kubernetes_is_refused(const struct http_response *response,
                           const struct kubernetes_location *location, const char *resource,
                           struct kubernetes_refusal *ret);

#endif
