/* Provides connections to EKS clusters for access.c. A cluster's address comes from EKS, and is
 * cached in memory and in a file. The cached address is used for as long as EKS doesn't answer, as
 * in an outage of its region. The file keeps the address even if this node restarts during such an
 * outage. Tokens are signed locally, without any request. */
#ifndef DRIVER_KUBERNETES_EKS_H
#define DRIVER_KUBERNETES_EKS_H

#include "access.h"

struct eks;

enum error_code eks_create(const struct capacity_options *options, struct eks **ret_eks,
                           struct error *error);

/* Like kubernetes_access_get, for the case that location->cluster names an EKS cluster. */
void eks_get(struct eks *eks, const struct kubernetes_location *location, bool refused,
             kubernetes_connection_cb on_connection, void *context);

/* Like kubernetes_access_close. */
void eks_close(struct eks *eks, void (*on_closed)(void *context), void *context);

#endif
