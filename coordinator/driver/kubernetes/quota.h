/* Whether a namespace's ResourceQuotas have room for a raise. Pure.
 * Source: Kubernetes documentation, "Resource Quotas"; API reference, Quantity. */
#ifndef DRIVER_KUBERNETES_QUOTA_H
#define DRIVER_KUBERNETES_QUOTA_H

#include <jansson.h>

#include "driver/driver.h"

/* Cautions of the quota in the list that leaves room for the fewest pods, if the Deployment or
 * StatefulSet can't reach `number` pods within it. The estimate errs towards silence: it leaves out
 * quotas with scopes, init containers, and what a LimitRange or a webhook adds to a pod. */
void kubernetes_check_quotas(const json_t *list, const json_t *object, uint32_t number,
                             struct driver_seen *seen);

#endif
