/* Lists the IAM permissions and the host that a node needs to query the load balancers of an ECS
 * service or Auto Scaling group. ecs/needs.c and autoscaling/needs.c call this (place.h). */
#include "driver/needs.h"

#include "place.h"

void aws_balancer_needs(const struct needs *needs, const struct aws_location *location) {
    /* IAM can't restrict these actions to a resource. DescribeInstanceHealth is for Classic Load
     * Balancers, and DescribeTargetHealth is for target groups. Only a warning of `noctuactl ready`
     * depends on DescribeTargetGroups. */
    needs_aws(needs, &(struct aws_need){location->role, location->external_id,
                                        .actions = {"elasticloadbalancing:DescribeInstanceHealth",
                                                    "elasticloadbalancing:DescribeTargetGroups",
                                                    "elasticloadbalancing:DescribeTargetHealth"},
                                        .resource = "*"});
    needs_aws_host(needs, "elasticloadbalancing", location->region, "ready_by",
                   "Elastic Load Balancing");
}
