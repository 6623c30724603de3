/* What a node needs for ECS services. */
#include "driver/needs.h"

#include <stdio.h>

#include "base/text.h"
#include "place.h"

static void tell(const struct needs *needs, const char *settings, const char *region) {
    struct aws_place place;
    char arn[sizeof place.cluster + sizeof place.name + 128];
    if (aws_settings_read(settings, region, &place, NULL) != ERROR_OK) {
        return;
    }
    (void)snprintf(arn, sizeof arn, "arn:%s:ecs:%s:*:service/%s/%s", needs_partition(needs), region,
                   place.cluster, place.name);
    const struct aws_need rights[] = {
        {place.role, place.external_id, .actions = {"ecs:DescribeServices", "ecs:UpdateService"},
         .resource = arn},
        {place.role, place.external_id,
         .actions = {"application-autoscaling:DescribeScalableTargets"}, .resource = "*"},
        {place.role, place.external_id,
         .actions = {"application-autoscaling:RegisterScalableTarget"}, .resource = "*",
         .condition_key = "application-autoscaling:service-namespace", .condition_value = "ecs"},
        /* Noctua never calls these. RegisterScalableTarget checks that its caller has them
         * (Application Auto Scaling user guide, "Permissions validation"). */
        {place.role, place.external_id,
         .actions = {"cloudwatch:DescribeAlarms", "cloudwatch:PutMetricAlarm",
                     "cloudwatch:DeleteAlarms"},
         .resource = "*"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rights); i++) {
        needs_aws(needs, &rights[i]);
    }
    needs_aws_host(needs, "ecs", region, "ecs", "ECS");
    needs_aws_host(needs, "application-autoscaling", region, "ecs", "Application Auto Scaling");
}

void ecs_needs(const struct needs *needs, uint32_t service) {
    needs_each_capacity(needs, service, KIND_ECS, tell);
}
