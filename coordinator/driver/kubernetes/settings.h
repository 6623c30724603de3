/* Which object in which cluster: what section.c writes into a capacity's settings (core/spec.h), as
 * "KEY VALUE" lines, and how it is read again for one region. Pure; `noctuactl` links it, too. */
#ifndef DRIVER_KUBERNETES_SETTINGS_H
#define DRIVER_KUBERNETES_SETTINGS_H

#include "base/error.h"
#include "core/limits.h"

#define KUBERNETES_NAMESPACE_SIZE 64
#define KUBERNETES_NAME_SIZE 254

/* For one region: settings with $region expanded. */
struct kubernetes_place {
    char cluster[URL_SIZE];    /* "eks/NAME", an EKS cluster's ARN, "in-cluster"; "": kubeconfig */
    char kubeconfig[URL_SIZE]; /* "file:NAME", in the secrets directory; "": none */
    char context[URL_SIZE];    /* of that kubeconfig; "": its current one */
    char region[NAME_SIZE];    /* Noctua's name of the region: where an EKS cluster is asked for */
    char namespace[KUBERNETES_NAMESPACE_SIZE];
    char resource[16]; /* "deployments", "statefulsets" */
    char name[KUBERNETES_NAME_SIZE];
    char
        role[ARN_SIZE]; /* of an EKS cluster: the IAM role to assume; "": the node's own identity */
    char external_id[128];
};

/* Whether the value, in which no variable stands any more, may belong to the key; else INVALID, and
 * a message that says what to write. Names go into URLs: nothing else may pass. */
enum error_code kubernetes_check_value(const char *key, const char *value, struct error *error);

/* INVALID: a later version wrote it, or nobody. */
enum error_code kubernetes_settings_read(const char *settings, const char *region,
                                         struct kubernetes_place *ret, struct error *error);

#endif
