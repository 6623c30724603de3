/* Logins from files, for access.c: a kubeconfig in the secrets directory with the files that it
 * names, or the service account that each pod has for its own cluster. All of these files are read
 * again for each call, because tokens are rotated, and an operator's change should take effect at
 * once. */
#ifndef DRIVER_KUBERNETES_LOGIN_H
#define DRIVER_KUBERNETES_LOGIN_H

#include "access.h"
#include "base/buffer.h"
#include "exec_plugin.h"

/* Like kubernetes_access_get, for the case that location->kubeconfig is set. */
void kubeconfig_login(struct exec_plugins *plugins, const char *secrets,
                      const struct kubernetes_location *location, bool refused,
                      kubernetes_connection_cb on_connection, void *context);

#define IN_CLUSTER_DIRECTORY "/var/run/secrets/kubernetes.io/serviceaccount"

/* Like kubernetes_access_get, but on_connection is always called from inside this call. `directory`
 * holds `token` and `ca.crt`, which the kubelet rotates. */
void in_cluster_login(const char *directory, kubernetes_connection_cb on_connection, void *context);

#endif
