/* What it means when a cluster's API doesn't do what it was asked, in words that say what to do. */
#ifndef DRIVER_KUBERNETES_REFUSAL_H
#define DRIVER_KUBERNETES_REFUSAL_H

#include "http/client.h"
#include "settings.h"
#include "driver/driver.h"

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
