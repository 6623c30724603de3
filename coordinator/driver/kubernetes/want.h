/* The pure part of the Kubernetes driver: what the API's replies show, and which patch achieves an
 * aim. driver.c sends the requests.
 *
 * Two objects, or parts, can hold the number of replicas. An autoscaler (HPA) that is awake keeps
 * the object at or above its own floor, so Noctua changes that floor. At 0 replicas the autoscaler
 * sleeps, and Noctua changes the object itself. Source: Kubernetes API reference, apps/v1 and
 * autoscaling/v2; RFC 6902 (JSON Patch). */
#ifndef DRIVER_KUBERNETES_WANT_H
#define DRIVER_KUBERNETES_WANT_H

#include <jansson.h>

#include "base/buffer.h"
#include "driver/capacity.h"
#include "http/client.h"
#include "settings.h"
#include "driver/driver.h"

/* The objects as the API server sent them. */
struct kubernetes_reading {
    const json_t *object;
    const json_t *autoscaler; /* NULL if no autoscaler scales the object */
};

struct kubernetes_want {
    enum capacity_aim aim; /* RAISED, LOWERED, RESTARTED */
    uint32_t number;
    const char *eid;
    enum run_outage outage; /* only for CAPACITY_RESTARTED */
};

enum kubernetes_part { KUBERNETES_AUTOSCALER, KUBERNETES_OBJECT, KUBERNETES_PART_COUNT };

/* Returns the part to change first (turn 0) or second (turn 1). A raise begins with the autoscaler,
 * which then wakes up to its new floor. A lowering begins with the object, because an autoscaler
 * that is awake could react to a lower floor by changing the number that the object's patch
 * tests. */
enum kubernetes_part kubernetes_part_in_turn(enum capacity_aim aim, unsigned turn);

/* Returns the autoscaler in `list` (autoscaling/v2 or v1) that scales the object, or NULL. */
const json_t *kubernetes_find_autoscaler(const json_t *list, const json_t *object);

/* Fills in *ret from the reading. Returns ERROR_PROTOCOL if the object is not a Deployment or
 * StatefulSet, or if the autoscaler is malformed. */
enum error_code kubernetes_interpret_reading(const struct kubernetes_reading *reading,
                                             const struct kubernetes_want *want,
                                             struct capacity_seen *ret, struct error *error);

/* Why the object can't, or must not, be changed for the aim. */
struct kubernetes_objection {
    const char *words; /* NULL if there is no known objection */
    bool for_good;     /* waiting is of no use */
};
struct kubernetes_objection kubernetes_objection(const struct kubernetes_reading *reading,
                                                 const struct kubernetes_want *want);

/* Writes why additional replicas wouldn't all become ready although the API accepts the number, or
 * "" if no reason is known. */
void kubernetes_warn_of_shortfall(const struct kubernetes_reading *reading, char *text,
                                  size_t size);

/* Appends the JSON Patch for one part, or nothing if that part needs no change.
 * kubernetes_interpret_reading must have accepted the reading. A raise lowers nothing, and a
 * lowering raises nothing.
 *
 * The patch tests each number that it replaces, and the mark of Noctua's last change, so it takes
 * effect at most once. If there is no mark yet, a lowering or a restart tests that the whole object
 * is unchanged; a repeated raise is harmless. A raise always writes its mark, and wakes a
 * Deployment whose pods were refused. */
void kubernetes_write_patch(const struct kubernetes_reading *reading,
                            const struct kubernetes_want *want, enum kubernetes_part part,
                            struct buffer *patch);

/* quota.c: if the quotas in `list` don't let the object reach `number` pods, adds a caution to
 * `seen` that names the tightest quota. The estimate errs towards silence: it ignores quotas with
 * scopes, init containers, and what a LimitRange or a webhook adds to a pod. */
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
