/* Finds the address of a cluster's API and the credentials for it: from a kubeconfig, from the
 * pod's service account, or from EKS. driver.c asks for a connection before each request. */
#ifndef DRIVER_KUBERNETES_ACCESS_H
#define DRIVER_KUBERNETES_ACCESS_H

#include "base/error.h"
#include "http/client.h"
#include "settings.h"
#include "driver/capacity.h"
#include "base/buffer.h"

/* Everything that a request to the API needs. It holds secrets, and is valid only during the
 * callback; the secrets may be wiped afterwards. */
struct kubernetes_connection {
    char server[512]; /* https://HOST[:PORT][/PATH], without a slash at its end */
    /* The HTTP header line "Authorization: Bearer ...". It is NULL if the login needs no such
     * header, for example because it uses a client certificate. */
    const char *authorization;
    const char *namespace; /* the namespace of the kubeconfig's context; NULL if there is none */
    struct http_tls tls;   /* see http/client.h */
};

/* Receives a cluster's address and credentials. On success `error` is NULL, and on failure
 * `connection` is NULL. Both are valid only during the callback. */
typedef void (*kubernetes_connection_cb)(void *context, const struct error *error,
                                         const struct kubernetes_connection *connection);

struct kubernetes_access;

enum error_code kubernetes_access_create(const struct capacity_options *options,
                                         struct kubernetes_access **ret_access,
                                         struct error *error);

/* Finds the address and credentials for the cluster in `place`, and calls on_connection exactly
 * once, perhaps from inside this call. Set `refused` if the API answered 401 to the previous
 * credentials, so that a cached token is replaced. */
void kubernetes_access_get(struct kubernetes_access *access,
                           const struct kubernetes_location *place, bool refused,
                           kubernetes_connection_cb on_connection, void *context);

/* Ends all open calls with ERROR_CANCELLED, calls on_closed, and frees `access`. */
void kubernetes_access_close(struct kubernetes_access *access, void (*on_closed)(void *context),
                             void *context);

#define IN_CLUSTER_DIRECTORY "/var/run/secrets/kubernetes.io/serviceaccount"

/* Like kubernetes_access_get, for a pod's own service account. on_connection is always called from
 * inside this call. `directory` holds `token` and `ca.crt`, which the kubelet rotates. */
void in_cluster_login(const char *directory, kubernetes_connection_cb on_connection, void *context);

/* --- eks.c --- */

struct eks;

enum error_code eks_create(const struct capacity_options *options, struct eks **ret_eks,
                           struct error *error);

/* Like kubernetes_access_get, for the case that location->cluster names an EKS cluster. */
void eks_get(struct eks *eks, const struct kubernetes_location *location, bool refused,
             kubernetes_connection_cb on_connection, void *context);

/* Like kubernetes_access_close. */
void eks_close(struct eks *eks, void (*on_closed)(void *context), void *context);

/* --- base64.c --- */

/* Decodes `encoded` and appends the result to `text`. Spaces and line ends are ignored. Returns
 * false if the input is not base64, or the result contains a NUL. */
bool base64_decode(const char *encoded, struct buffer *text);

enum base64_form { BASE64_PLAIN, BASE64_URL /* with - and _, and without = at its end */ };
bool base64_encode(const char *text, enum base64_form form, struct buffer *encoded);

#endif
