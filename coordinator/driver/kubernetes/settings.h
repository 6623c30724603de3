/* The settings that say which object in which cluster is scaled. section.c stores them in the
 * capacity (core/spec.h) as "KEY VALUE" lines, and the driver reads them back for one region. Pure;
 * `noctuactl` links this code, too. */
#ifndef DRIVER_KUBERNETES_SETTINGS_H
#define DRIVER_KUBERNETES_SETTINGS_H

#include "base/error.h"
#include "core/limits.h"

#define KUBERNETES_NAMESPACE_SIZE 64
#define KUBERNETES_NAME_SIZE 254

/* The cluster and the object that are scaled in one region, with $region expanded. */
struct kubernetes_location {
    /* "eks/NAME", an EKS cluster's ARN or "in-cluster"; "" if `kubeconfig` is used */
    char cluster[URL_SIZE];
    char kubeconfig[URL_SIZE]; /* "file:NAME", in the secrets directory; or "" */
    char context[URL_SIZE];    /* in that kubeconfig; "" for its current context */
    char region[NAME_SIZE];    /* Noctua's region, also the AWS region of eks/NAME */
    char namespace[KUBERNETES_NAMESPACE_SIZE];
    char resource[16]; /* "deployments", "statefulsets" */
    char name[KUBERNETES_NAME_SIZE];
    char role[ARN_SIZE]; /* the IAM role for EKS; "" for the node's own identity */
    char external_id[128];
};

/* Checks the value of one key of the spec's section `kubernetes:`. Variables such as $region must
 * be expanded already. Returns ERROR_INVALID with a message that says what to write instead. The
 * check is strict because the names go into URLs. */
enum error_code kubernetes_check_value(const char *key, const char *value, struct error *error);

/* Reads a capacity's stored `settings` into *ret, with the values for `region`. Returns
 * ERROR_INVALID if the settings are malformed, or were written by a later version of Noctua. */
enum error_code kubernetes_settings_read(const char *settings, const char *region,
                                         struct kubernetes_location *ret, struct error *error);

#endif
