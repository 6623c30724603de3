/* The settings that say which object in which cluster is scaled. section.c stores them in the
 * capacity (core/spec.h) as "KEY VALUE" lines, and the driver reads them back for one region. Pure;
 * `noctuactl` links this code, too. */
#ifndef DRIVER_KUBERNETES_SETTINGS_H
#define DRIVER_KUBERNETES_SETTINGS_H

#include "base/error.h"
#include "core/limits.h"

#define KUBERNETES_NAMESPACE_SIZE 64
#define KUBERNETES_NAME_SIZE 254

/* Identifies the Deployment or StatefulSet that is scaled in one region, and its cluster. The
 * variable $region is already expanded in all values. */
struct kubernetes_location {
    /* The cluster, as "eks/NAME", as an EKS cluster's ARN, or as "in-cluster". It is "" if the spec
     * names a kubeconfig instead. */
    char cluster[URL_SIZE];
    /* The kubeconfig, as "file:NAME", where NAME is a file in the secrets directory. It is "" if
     * the spec names the cluster directly. */
    char kubeconfig[URL_SIZE];
    /* The name of the kubeconfig's context to use, or "" to use its current context. */
    char context[URL_SIZE];
    /* The region's name in the spec. If `cluster` is "eks/NAME", the EKS cluster is looked up in
     * the AWS region with this name. */
    char region[NAME_SIZE];
    char namespace[KUBERNETES_NAMESPACE_SIZE];
    char resource[16]; /* "deployments", "statefulsets" */
    char name[KUBERNETES_NAME_SIZE];
    /* The IAM role to assume for an EKS cluster, or "" if the node uses its own AWS credentials. */
    char role[ARN_SIZE];
    char external_id[128];
};

/* Checks the value of one key of the spec's section `kubernetes:`. Variables such as $region must
 * be expanded already. Returns ERROR_INVALID with a message that says what to write instead. The
 * check is strict because the names go into URLs. */
enum error_code kubernetes_check_value(const char *key, const char *value, struct error *error);

/* The keys of the settings, each with its check and its member of struct kubernetes_location. */
extern const struct settings_table kubernetes_settings;

/* Reads a capacity's stored `settings` into *ret, with the values for `region`. Returns
 * ERROR_INVALID if the settings are malformed, or were written by a later version of Noctua. */
enum error_code kubernetes_settings_read(const char *settings, const char *region,
                                         struct kubernetes_location *ret, struct error *error);

#endif
