/* What a Deployment or StatefulSet says of itself, and the change that an aim needs. Pure.
 *
 * Two objects can hold the number: an autoscaler (HPA) that is awake keeps its target at its own
 * floor, so that floor is what changes. At 0 replicas it sleeps, and the object itself changes.
 * Source: Kubernetes API reference, apps/v1 and autoscaling/v2; RFC 6902 (JSON Patch). */
#ifndef DRIVER_KUBERNETES_WANT_H
#define DRIVER_KUBERNETES_WANT_H

#include <jansson.h>

#include "base/buffer.h"
#include "driver/capacity.h"
#include "http/client.h"
#include "settings.h"
#include "driver/driver.h"

/* As the API server answered. */
struct kubernetes_reading {
    const json_t *object;
    const json_t *autoscaler; /* NULL: none scales it */
};

struct kubernetes_want {
    enum capacity_aim aim; /* RAISED, LOWERED, RESTARTED */
    uint32_t number;
    const char *eid;
    enum run_outage outage; /* RESTARTED */
};

enum kubernetes_part { KUBERNETES_AUTOSCALER, KUBERNETES_OBJECT, KUBERNETES_PART_COUNT };

/* The part that is changed first (turn 0), and second. A raise begins with the autoscaler, which
 * then wakes up to its new floor. A lowering begins with the object: an autoscaler that is awake
 * could answer a lower floor by changing the number that the object's patch tests. */
enum kubernetes_part kubernetes_part_in_turn(enum capacity_aim aim, unsigned turn);

/* The autoscaler of the list (autoscaling/v2 or v1) that scales the object; NULL: none does. */
const json_t *kubernetes_find_autoscaler(const json_t *list, const json_t *object);

/* PROTOCOL: that is no Deployment or StatefulSet, or its autoscaler is none. */
enum error_code kubernetes_see(const struct kubernetes_reading *reading,
                               const struct kubernetes_want *want, struct capacity_seen *ret,
                               struct error *error);

/* Why the object can't, or must not, be changed for the aim. */
struct kubernetes_objection {
    const char *words; /* NULL: nothing is known to be against the change */
    bool for_good;     /* waiting is of no use */
};
struct kubernetes_objection kubernetes_objection(const struct kubernetes_reading *reading,
                                                 const struct kubernetes_want *want);

/* Why more replicas wouldn't all become ready, though the API accepts the number; "": no reason is
 * known. */
void kubernetes_foresee(const struct kubernetes_reading *reading, char *text, size_t size);

/* Appends the JSON Patch for one part of what kubernetes_see has taken; nothing: that part is as
 * wanted. Raising lowers nothing, and lowering raises nothing. The patch tests each number that it
 * replaces, and the mark of Noctua's last change, so it lands once. Where there is no mark yet to
 * test, a lowering and a restart test that the object is wholly unchanged; raising is harmless. A
 * raise writes its mark in any case, and wakes a Deployment whose pods were refused. */
void kubernetes_write_patch(const struct kubernetes_reading *reading,
                            const struct kubernetes_want *want, enum kubernetes_part part,
                            struct buffer *patch);

/* quota.c: cautions of the quota in the list that leaves room for the fewest pods, if the
 * Deployment or StatefulSet can't reach `number` pods within it. The estimate errs towards silence:
 * it leaves out quotas with scopes, init containers, and what a LimitRange or a webhook adds to a
 * pod. */
void kubernetes_check_quotas(const json_t *list, const json_t *object, uint32_t number,
                             struct capacity_seen *seen);

/* --- refusal.c --- */

struct kubernetes_refusal {
    struct error error;
    enum driver_reply reply; /* where it was to change something */
    bool retry_later, for_good;
};

/* False: the answer is a success. `resource` was asked for: "deployments" ... */
bool kubernetes_is_refused(const struct http_response *response,
                           const struct kubernetes_place *place, const char *resource,
                           struct kubernetes_refusal *ret);

#endif
