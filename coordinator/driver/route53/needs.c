/* What a node needs for a service's zones. */
#include "driver/needs.h"

#include <stdio.h>

void route53_needs(const struct needs *needs, uint32_t service) {
    const struct spec_service *spec = &needs->spec->services[service];
    char arn[ARN_SIZE];
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        const struct spec_zone *zone = &spec->zones[z];
        (void)snprintf(arn, sizeof arn, "arn:%s:route53:::hostedzone/%s", needs_partition(needs),
                       zone->id);
        needs_aws(needs, &(struct aws_need){zone->role, zone->external_id,
                                            .actions = {"route53:ListResourceRecordSets",
                                                        "route53:ChangeResourceRecordSets"},
                                            .resource = arn});
        (void)snprintf(arn, sizeof arn, "arn:%s:route53:::change/*", needs_partition(needs));
        needs_aws(needs, &(struct aws_need){zone->role, zone->external_id,
                                            .actions = {"route53:GetChange"}, .resource = arn});
        needs_route53_host(needs, "dns");
    }
}
