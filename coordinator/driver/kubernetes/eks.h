/* The way to EKS clusters: where they are is asked for, kept in memory and in a file, and used for
 * as long as EKS is silent: its region may be in the middle of an outage, and this node may have
 * just restarted. Tokens need nobody: they are signed here. */
#ifndef DRIVER_KUBERNETES_EKS_H
#define DRIVER_KUBERNETES_EKS_H

#include "access.h"

struct eks;

enum error_code eks_create(const struct capacity_options *options, struct eks **ret_eks,
                           struct error *error);

/* As kubernetes_access_get, for a place with a `cluster`. */
void eks_get(struct eks *eks, const struct kubernetes_place *place, bool refused,
             kubernetes_connection_cb on_connection, void *context);

/* As kubernetes_access_close. */
void eks_close(struct eks *eks, void (*on_closed)(void *context), void *context);

#endif
