/* What a node needs for Auto Scaling groups. */
#include "driver/needs.h"

#include <stdio.h>

#include "place.h"

static void tell(const struct needs *needs, const char *settings, const char *region) {
    struct aws_place place;
    char arn[sizeof place.name + 192];
    if (aws_settings_read(settings, region, &place, NULL) != ERROR_OK) {
        return;
    }
    (void)snprintf(arn, sizeof arn,
                   "arn:%s:autoscaling:%s:*:autoScalingGroup:*:autoScalingGroupName/%s",
                   needs_partition(needs), region, place.name);
    needs_aws(needs, &(struct aws_need){place.role, place.external_id,
                                        .actions = {"autoscaling:DescribeAutoScalingGroups",
                                                    "autoscaling:DescribeInstanceRefreshes",
                                                    "autoscaling:DescribePolicies",
                                                    "autoscaling:DescribeScalingActivities"},
                                        .resource = "*"});
    needs_aws(needs, &(struct aws_need){place.role, place.external_id,
                                        .actions = {"autoscaling:StartInstanceRefresh",
                                                    "autoscaling:UpdateAutoScalingGroup"},
                                        .resource = arn});
    needs_aws_host(needs, "autoscaling", region, "autoscaling", "EC2 Auto Scaling");
}

void autoscaling_needs(const struct needs *needs, uint32_t service) {
    needs_each_capacity(needs, service, KIND_AUTOSCALING, tell);
}
