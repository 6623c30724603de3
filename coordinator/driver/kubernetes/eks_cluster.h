/* An EKS cluster: its name, where it is, and the token that it takes. Pure.
 * Source: EKS API reference, DescribeCluster; `aws eks get-token` of the AWS CLI. */
#ifndef DRIVER_KUBERNETES_EKS_CLUSTER_H
#define DRIVER_KUBERNETES_EKS_CLUSTER_H

#include <stddef.h>
#include <stdint.h>

#include "aws/partition.h"
#include "aws/sign.h"
#include "base/buffer.h"
#include "base/error.h"

struct eks_name {
    char region[AWS_REGION_SIZE]; /* one of AWS's */
    char cluster[101];
    char arn[256]; /* as given; "": it was named by its name */
};

/* `text`: "eks/NAME", or a cluster's ARN, which names its own region. ERROR_INVALID. */
enum error_code eks_name_read(const char *text, const char *region, struct eks_name *ret_name,
                              struct error *error);

#define EKS_CA_SIZE 16384

struct eks_cluster {
    char arn[256];
    char endpoint[512];   /* https://..., without a slash at its end */
    char ca[EKS_CA_SIZE]; /* PEM */
};

/* From DescribeCluster's reply, or what eks_cluster_write made of one. ERROR_UNAVAILABLE: it has no
 * address yet; ERROR_DENIED: it is the cluster of another account. */
enum error_code eks_cluster_read(const char *json, size_t size_bytes, const struct eks_name *name,
                                 struct eks_cluster *ret_cluster, struct error *error);
bool eks_cluster_write(const struct eks_cluster *cluster, struct buffer *json);

#define EKS_TOKEN_LIFE_MS ((uint64_t)14 * 60 * 1000)

/* Appends the token: a signed question to STS, which the cluster asks to learn who we are. */
enum error_code eks_append_token(const struct eks_name *name, const struct aws_keys *keys,
                                 uint64_t wall_ms, struct buffer *token, struct error *error);

#endif
