/* AWS's partitions: clouds apart, each with its own regions, accounts, domain and Route 53. Pure.
 * Source: partitions.json and endpoints.json of the AWS SDKs. */
#ifndef AWS_PARTITION_H
#define AWS_PARTITION_H

#define AWS_REGION_SIZE 33

struct aws_partition {
    const char *domain;         /* of regional endpoints: SERVICE.REGION.domain */
    const char *route53_url;    /* one for all its regions */
    const char *route53_region; /* that requests to it are signed for */
    const char
        *spare_regions[2]; /* that every account has: asked when another region's STS fails */
    const char *name;      /* in ARNs */
};

/* By a region's name. NULL: no region of AWS's has such a name, as in "hetzner-fsn-1". */
const struct aws_partition *aws_partition_find(const char *region);

#endif
