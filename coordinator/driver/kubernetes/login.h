/* Logins from files: a kubeconfig in the secrets directory with the files that it names, or the
 * service account that each pod has for its own cluster. All of these files are
 * read anew for each call: tokens are exchanged, and an operator's change counts at once. */
#ifndef DRIVER_KUBERNETES_LOGIN_H
#define DRIVER_KUBERNETES_LOGIN_H

#include "access.h"
#include "base/buffer.h"
#include "exec_plugin.h"

/* As kubernetes_access_get, for a place with a `kubeconfig`. */
void kubeconfig_login(struct exec_plugins *plugins, const char *secrets,
                      const struct kubernetes_place *place, bool refused,
                      kubernetes_connection_cb on_connection, void *context);

#define IN_CLUSTER_DIRECTORY "/var/run/secrets/kubernetes.io/serviceaccount"

/* directory: with `token` and `ca.crt`, which the kubelet exchanges: they are read for each call.
 * As kubernetes_access_get; on_connection fires from inside the call. */
void in_cluster_login(const char *directory, kubernetes_connection_cb on_connection, void *context);

#endif
