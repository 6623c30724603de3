/* AWS's partitions, such as the standard partition, China and GovCloud. Each has its own regions,
 * accounts, domain and Route 53. Pure. Source: partitions.json and endpoints.json of the AWS
 * SDKs. */
#ifndef BASE_AWS_PARTITION_H
#define BASE_AWS_PARTITION_H

#define AWS_REGION_SIZE 33

struct aws_partition {
    const char *domain;         /* of regional endpoints: SERVICE.REGION.domain */
    const char *route53_url;    /* the same for all regions of the partition */
    const char *route53_region; /* the region for which requests to Route 53 are signed */
    /* Regions that every account has. Their STS is called if another region's STS fails. */
    const char *spare_regions[2];
    const char *name; /* in ARNs */
};

/* Returns the partition of a region. Returns NULL if the name doesn't have the form of an AWS
 * region, like "hetzner-fsn-1". */
const struct aws_partition *aws_partition_find(const char *region);
/* Like aws_partition_find, but returns the standard partition for a name that it doesn't know. */
const struct aws_partition *aws_partition_of(const char *region);
/* Whether a host name, in lower case and without a final dot, is below some partition's domain. */
bool aws_partition_owns_host(const char *host);

#endif
