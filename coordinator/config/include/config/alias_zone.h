/* A Route 53 alias record must give the hosted zone ID of its target. These pure functions derive
 * that ID from the DNS name of an AWS endpoint.
 *
 * Sources: AWS General Reference, "Elastic Load Balancing endpoints" (a region's IDs never change);
 * "Getting Started with AWS in China" (CloudFront). The load balancers of the European Sovereign
 * Cloud are left out, because no source confirms their IDs. */
#ifndef CONFIG_ALIAS_ZONE_H
#define CONFIG_ALIAS_ZONE_H

#include "core/limits.h"

/* Returns the Route 53 hosted zone ID of an AWS endpoint, such as a load balancer, or NULL if the
 * ID is unknown. `dns_name` must be in lower case, and may end with a dot. */
const char *alias_zone_find(const char *dns_name);

/* The functions below are used only for warnings. The DNS names passed to them must be in lower
 * case, without a trailing dot. */

/* Returns the hosted zone ID of an AWS endpoint, like alias_zone_find, but also knows the regional
 * endpoints of API Gateway. The result is only for checking an ID in the spec. A spec must still
 * state the IDs of API Gateway's endpoints, because nodes with older versions can't derive them. */
const char *alias_zone_expected(const char *name);
/* Whether the ID is the hosted zone ID of any AWS endpoint that alias_zone_expected knows. */
bool alias_zone_is_known(const char *zone_id);

enum alias_target_kind {
    ALIAS_TARGET_OTHER, /* not known as an endpoint of AWS */
    ALIAS_TARGET_CLOUDFRONT,
    ALIAS_TARGET_S3_WEBSITE,
    ALIAS_TARGET_AWS, /* any other endpoint of AWS */
};
enum alias_target_kind alias_target_kind(const char *name);
/* Extracts the AWS region from the DNS name of an AWS endpoint. Returns false if the name contains
 * no region. */
bool alias_target_region(const char *name, char region[NAME_SIZE]);

#endif
