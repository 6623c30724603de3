/* The hosted zone that an alias to an AWS endpoint needs, from the endpoint's DNS name. Pure.
 * Source: AWS General Reference, "Elastic Load Balancing endpoints" (hosted zone ids; they never
 * change for a region); "Getting Started with AWS in China" (CloudFront). Load balancers of the
 * European Sovereign Cloud are not known here: nothing confirms their ids. */
#ifndef CONFIG_ALIAS_ZONE_H
#define CONFIG_ALIAS_ZONE_H

#include <stdbool.h>

#include "core/limits.h"

/* dns_name: lower case, with or without a dot at its end. NULL: not known here. */
const char *alias_zone_find(const char *dns_name);

/* The functions below only serve warnings. Their names are in lower case, without a last dot. */

/* Like alias_zone_find, but also knows the regional endpoints of API Gateway. A spec must still
 * give their ids, because nodes of older versions don't know them. */
const char *alias_zone_expected(const char *name);
/* Whether alias_zone_expected returns this id for some name. */
bool alias_zone_is_known(const char *zone_id);

enum alias_target_kind {
    ALIAS_TARGET_OTHER, /* not known as an endpoint of AWS */
    ALIAS_TARGET_CLOUDFRONT,
    ALIAS_TARGET_S3_WEBSITE,
    ALIAS_TARGET_AWS, /* any other endpoint of AWS */
};
enum alias_target_kind alias_target_kind(const char *name);
/* Finds the region in the name of an endpoint of AWS. Returns false if there is none. */
bool alias_target_region(const char *name, char region[NAME_SIZE]);

#endif
