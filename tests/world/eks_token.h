/* The tokens by which EKS knows who calls a cluster: a presigned GetCallerIdentity of STS, which
 * also names the cluster. Source: kubernetes-sigs/aws-iam-authenticator, pkg/token. */
#ifndef WORLD_EKS_TOKEN_H
#define WORLD_EKS_TOKEN_H

#include <stdint.h>

#include "credentials.h"

#define EKS_TOKEN_PREFIX "k8s-aws-v1."

bool eks_token_verify(const char *token, const char *cluster, const struct credentials *credentials,
                      uint64_t wall_ms);

#endif
