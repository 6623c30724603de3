/* The way that each pod has to the API of its own cluster.
 * Source: Kubernetes, "Accessing the API from within a Pod"; client-go, rest/config.go. */
#ifndef DRIVER_KUBERNETES_IN_CLUSTER_H
#define DRIVER_KUBERNETES_IN_CLUSTER_H

#include "access.h"

#define IN_CLUSTER_DIRECTORY "/var/run/secrets/kubernetes.io/serviceaccount"

/* directory: with `token` and `ca.crt`, which the kubelet exchanges: they are read for each call.
 * As kubernetes_access_get; on_connection fires from inside the call. */
void in_cluster_login(const char *directory, kubernetes_connection_cb on_connection, void *context);

#endif
