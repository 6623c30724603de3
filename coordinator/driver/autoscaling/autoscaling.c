/* Writes the requests and parses the replies for EC2 Auto Scaling groups, on behalf of the shared
 * driver in aws/scaler.h. Noctua raises a group's minimum, and the group then launches the missing
 * instances. Source: EC2 Auto Scaling API reference. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "aws/text.h"
#include "aws/xml_document.h"
#include "balancer.h"
#include "scaler.h"

/* All actions share one quota, which AWS doesn't publish. Noctua assumes 10 requests a second. */
static const struct aws_service auto_scaling = {
    .name = "autoscaling", .variable = "AUTO_SCALING", .requests_per_s = 8};

enum { GROUP, ACTIVITY, REFRESH, POLICY, HOOKS, QUESTION_COUNT };

/* How many of a group's latest scaling activities are read. Each launch of an instance is one
 * activity. Reading only the newest isn't enough, because launches in other availability zones may
 * be listed before a failed launch. */
#define ACTIVITIES_READ "20"

/* Writes `parameters` into the request's body as a URL-encoded form. The caller must leave the
 * first two entries of `parameters` empty, because this function fills them with the action and the
 * API version. */
static void write_form(struct scaler_request *request, const char *action,
                       struct aws_parameter *parameters, uint32_t count) {
    request->service = &auto_scaling;
    parameters[0] = (struct aws_parameter){"Action", action};
    parameters[1] = (struct aws_parameter){"Version", "2011-01-01"};
    (void)aws_append_query(&request->body, parameters, count);
}

static void write_group_question(const struct aws_location *location, enum capacity_aim aim,
                                 const struct scaler_reading *reading, unsigned question,
                                 struct scaler_request *request) {
    struct aws_parameter parameters[] = {
        {0}, {0}, {"AutoScalingGroupName", location->name}, {"MaxRecords", "1"}};
    if (question == GROUP) {
        parameters[2].name = "AutoScalingGroupNames.member.1";
        write_form(request, "DescribeAutoScalingGroups", parameters, 3);
    } else if (question == ACTIVITY && aim == CAPACITY_RAISED &&
               reading->ready < reading->desired) {
        parameters[3].value = ACTIVITIES_READ;
        write_form(request, "DescribeScalingActivities", parameters, 4);
    } else if (question == REFRESH && aim == CAPACITY_RESTARTED) {
        write_form(request, "DescribeInstanceRefreshes", parameters, 4);
    } else if (question == POLICY && aim == CAPACITY_LOWERED) {
        write_form(request, "DescribePolicies", parameters, 4);
    } else if (question == HOOKS && scaler_would_count_early(reading)) {
        write_form(request, "DescribeLifecycleHooks", parameters, 3);
        request->is_optional = true;
    }
}

/* --- answers --- */

static enum error_code read_number(const struct xml_document *xml, const struct xml_node *node,
                                   const char *key, uint32_t *ret, struct error *error) {
    uint64_t number;
    if (!text_to_u64(xml_child_text_or_empty(xml, node, key), 0, INT64_MAX, &number)) {
        return scaler_report_missing_number(key, error);
    }
    *ret = driver_count((int64_t)number);
    return ERROR_OK;
}

/* Counts the group's healthy instances that are in service, and notes whether any instance is
 * starting. An instance with the weight 4, for example, is counted as 4 copies. That matches the
 * group's minimum, maximum and desired capacity, which are sums of weights too. */
static void count_instances(const struct xml_document *xml, const struct xml_node *instances,
                            struct scaler_reading *reading) {
    const struct xml_node *item = xml_first_child(xml, instances);
    for (; item != NULL; item = xml_next(xml, item)) {
        const char *state = xml_child_text_or_empty(xml, item, "LifecycleState");
        reading->is_starting = reading->is_starting || text_starts_with(state, "Pending");
        if (text_equal(state, "InService") &&
            xml_child_equals(xml, item, "HealthStatus", "Healthy")) {
            uint32_t weight = 1;
            (void)read_number(xml, item, "WeightedCapacity", &weight, NULL);
            reading->ready = driver_count((int64_t)reading->ready + weight);
            balancers_add_instance(reading->balancers,
                                   xml_child_text_or_empty(xml, item, "InstanceId"), weight);
        }
    }
}

static void find_suspensions(const struct xml_document *xml, const struct xml_node *processes,
                             struct scaler_reading *reading) {
    const struct xml_node *item = xml_first_child(xml, processes);
    for (; item != NULL; item = xml_next(xml, item)) {
        const char *name = xml_child_text_or_empty(xml, item, "ProcessName");
        if (text_equal(name, "Launch")) {
            reading->blocked = marked_format("the group's process Launch is suspended: resume it");
        } else if (text_equal(name, "AddToLoadBalancer")) {
            reading->caution = "the group's process AddToLoadBalancer is suspended, so new "
                               "instances would get no traffic: resume it";
        }
    }
}

#define COUNTS_EARLY "a new instance counts as ready while it still boots"
#define ASK_BALANCER "write `ready_by: load_balancer`"

/* A group without a load balancer gets no warning, because it usually runs workers. */
static void find_balancers(const struct xml_document *xml, const struct xml_node *group,
                           struct scaler_reading *reading) {
    static const char *const lists[] = {"TargetGroupARNs", "LoadBalancerNames"};
    reading->are_workers = true;
    for (size_t i = 0; i < ARRAY_LENGTH(lists); i++) {
        const struct xml_node *item = xml_first_child(xml, xml_child(xml, group, lists[i]));
        for (; item != NULL; item = xml_next(xml, item)) {
            balancers_add(reading->balancers, xml_text(xml, item), false);
            reading->are_workers = false;
            /* This warning stands unless the group's lifecycle hooks can be read. */
            reading->counts_early =
                COUNTS_EARLY ", unless the group has a launch lifecycle hook: " ASK_BALANCER
                             ", or allow autoscaling:DescribeLifecycleHooks";
        }
    }
}

/* A launch lifecycle hook keeps an instance out of service until the instance reports that it is
 * ready. Without one, it is in service as soon as EC2 runs it. The group's own health check doesn't
 * help, because an instance is healthy throughout the grace period. */
static void read_hooks(const struct xml_document *xml, const struct xml_node *item,
                       struct scaler_reading *reading) {
    if (reading->counts_early != NULL) {
        reading->counts_early = COUNTS_EARLY ", so users may come too early: " ASK_BALANCER;
    }
    for (; item != NULL; item = xml_next(xml, item)) {
        if (xml_child_equals(xml, item, "LifecycleTransition",
                             "autoscaling:EC2_INSTANCE_LAUNCHING")) {
            reading->counts_early = NULL;
        }
    }
}

/* Finds out from the group's tags whether it supplies the machines of a cluster. */
static void find_owner(const struct xml_document *xml, const struct xml_node *tags,
                       struct scaler_reading *reading) {
#define ONLY_MACHINES(workload)                                                                    \
    " manages the group, and more instances run no more copies of the service: name its " workload \
    " in `capacity`, or tag the group " SCALABLE_MARK "=true"
    static const struct {
        const char *key, *warning;
    } owners[] = {
        {"AmazonECSManaged", "an ECS capacity provider" ONLY_MACHINES("ECS service")},
        {"eks:nodegroup-name", "an EKS node group" ONLY_MACHINES("Deployment")},
        {"k8s.io/cluster-autoscaler/enabled", "cluster-autoscaler" ONLY_MACHINES("Deployment")},
    };
    const struct xml_node *tag = xml_first_child(xml, tags);
    for (; tag != NULL; tag = xml_next(xml, tag)) {
        if (xml_child_equals(xml, tag, "Key", SCALABLE_MARK) &&
            xml_child_equals(xml, tag, "Value", "true")) {
            reading->owner = NULL;
            reading->are_workers = false;
            return;
        }
        for (size_t i = 0; i < ARRAY_LENGTH(owners); i++) {
            if (xml_child_equals(xml, tag, "Key", owners[i].key)) {
                reading->owner = owners[i].warning;
            }
        }
    }
}

/* The standard families begin with A, C, D, H, I, M, R, T or Z. A few others do too. */
static bool is_standard_type(const char *type) {
    static const char *const others[] = {"dl", "hpc", "inf", "mac", "trn"};
    bool is_standard = type[0] == '\0' || strchr("acdhimrtz", type[0]) != NULL;
    for (size_t i = 0; i < ARRAY_LENGTH(others); i++) {
        is_standard = is_standard && !text_starts_with(type, others[i]);
    }
    return is_standard;
}

/* Spot instances and the other families have quotas of their own. */
static enum vcpu_kind find_vcpu_kind(const struct xml_document *xml, const struct xml_node *group) {
    const struct xml_node *shares =
        xml_child(xml, xml_child(xml, group, "MixedInstancesPolicy"), "InstancesDistribution");
    bool applies = !xml_child_equals(xml, shares, "OnDemandPercentageAboveBaseCapacity", "0");
    const struct xml_node *item = xml_first_child(xml, xml_child(xml, group, "Instances"));
    for (; item != NULL; item = xml_next(xml, item)) {
        applies = applies && is_standard_type(xml_child_text_or_empty(xml, item, "InstanceType"));
    }
    return applies ? VCPU_INSTANCES : VCPU_NONE;
}

static enum error_code read_group(const struct xml_document *xml, const struct xml_node *group,
                                  struct scaler_reading *reading, struct error *error) {
    if (group == NULL) {
        return error_set(error, ERROR_NOT_FOUND, "there is no such Auto Scaling group");
    }
    if (read_number(xml, group, "DesiredCapacity", &reading->desired, error) != ERROR_OK ||
        read_number(xml, group, "MinSize", &reading->floor, error) != ERROR_OK ||
        read_number(xml, group, "MaxSize", &reading->ceiling, error) != ERROR_OK) {
        return ERROR_PROTOCOL;
    }
    aws_account_of_arn(xml_child_text_or_empty(xml, group, "AutoScalingGroupARN"),
                       reading->account);
    count_instances(xml, xml_child(xml, group, "Instances"), reading);
    find_suspensions(xml, xml_child(xml, group, "SuspendedProcesses"), reading);
    find_balancers(xml, group, reading);
    find_owner(xml, xml_child(xml, group, "Tags"), reading);
    reading->vcpu_kind = find_vcpu_kind(xml, group);
    return ERROR_OK;
}

/* Goes through the group's scaling activities, starting at `item`, the newest. Sets
 * reading->is_starting if an instance is being launched. If a launch has failed, stores the reason
 * for the latest failure in reading->obstacle, such as a lack of quota or of machines. */
static void read_activities(const struct xml_document *xml, const struct xml_node *item,
                            struct scaler_reading *reading) {
    for (; item != NULL; item = xml_next(xml, item)) {
        const char *status = xml_child_text_or_empty(xml, item, "StatusCode");
        if (text_starts_with(xml_child_text_or_empty(xml, item, "Description"), "Terminating")) {
            continue;
        }
        if (!text_equal(status, "Failed") && !text_equal(status, "Cancelled")) {
            reading->is_starting = reading->is_starting || !text_equal(status, "Successful");
        } else if (reading->obstacle[0] == '\0' &&
                   aws_parse_time(xml_child_text_or_empty(xml, item, "StartTime"),
                                  &reading->obstacle_since_ms)) {
            driver_copy_words(reading->obstacle, sizeof reading->obstacle,
                              xml_child_text_or_empty(xml, item, "StatusMessage"));
        }
    }
}

static void read_refresh(const struct xml_document *xml, const struct xml_node *refresh,
                         struct scaler_reading *reading) {
    (void)aws_parse_time(xml_child_text_or_empty(xml, refresh, "StartTime"), &reading->restart_ms);
    const char *status = xml_child_text_or_empty(xml, refresh, "Status");
    reading->is_restarted = text_equal(status, "Successful");
    reading->is_undone = text_equal(status, "Failed") || text_starts_with(status, "Cancel") ||
                         text_starts_with(status, "Rollback");
    driver_copy_words(reading->obstacle, sizeof reading->obstacle,
                      xml_child_text_or_empty(xml, refresh, "StatusReason"));
}

static enum error_code read_group_answer(unsigned question, const char *body, size_t size_bytes,
                                         struct scaler_reading *reading, struct error *error) {
    static const struct {
        const char *result, *list;
    } names[QUESTION_COUNT] = {
        [GROUP] = {"DescribeAutoScalingGroupsResult", "AutoScalingGroups"},
        [ACTIVITY] = {"DescribeScalingActivitiesResult", "Activities"},
        [REFRESH] = {"DescribeInstanceRefreshesResult", "InstanceRefreshes"},
        [POLICY] = {"DescribePoliciesResult", "ScalingPolicies"},
        [HOOKS] = {"DescribeLifecycleHooksResult", "LifecycleHooks"},
    };
    assert(question < QUESTION_COUNT);
    struct xml_document xml;
    enum error_code code = xml_parse(body, size_bytes, &xml, error);
    if (code != ERROR_OK) {
        return code;
    }
    const struct xml_node *result = xml_child(&xml, xml_root(&xml), names[question].result);
    const struct xml_node *list = xml_child(&xml, result, names[question].list);
    const struct xml_node *first = xml_first_child(&xml, list);
    if (result == NULL || (question == HOOKS && list == NULL)) {
        code = error_set(error, ERROR_PROTOCOL, "the answer is none of Auto Scaling's");
    } else if (question == GROUP) {
        code = read_group(&xml, first, reading, error);
    } else if (question == POLICY) {
        reading->is_scaled = first != NULL;
    } else if (question == ACTIVITY) {
        read_activities(&xml, first, reading);
    } else if (question == HOOKS) {
        read_hooks(&xml, first, reading);
    } else if (first != NULL) {
        read_refresh(&xml, first, reading);
    }
    xml_finish(&xml);
    return code;
}

/* --- changes --- */

static void write_group_change(const struct aws_location *location,
                               const struct scaler_numbers *numbers,
                               struct scaler_request *request) {
    struct aws_parameter parameters[6] = {{0}, {0}, {"AutoScalingGroupName", location->name}};
    uint32_t count = 3;
    if (numbers == NULL) {
        write_form(request, "StartInstanceRefresh", parameters, count);
        return;
    }
    const struct {
        const char *name;
        uint32_t number;
    } rows[] = {{"MinSize", numbers->floor},
                {"MaxSize", numbers->ceiling},
                {"DesiredCapacity", numbers->desired}};
    char texts[ARRAY_LENGTH(rows)][16];
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        if (rows[i].number != NONE_INDEX) {
            (void)snprintf(texts[i], sizeof texts[i], "%u", (unsigned)rows[i].number);
            parameters[count++] = (struct aws_parameter){rows[i].name, texts[i]};
        }
    }
    write_form(request, "UpdateAutoScalingGroup", parameters, count);
}

const struct scaler_kind autoscaling_kind = {QUESTION_COUNT, write_group_question,
                                             read_group_answer, write_group_change};

enum error_code autoscaling_create(const struct capacity_options *options,
                                   struct driver **ret_driver, struct error *error) {
    (void)error;
    *ret_driver = scaler_create(&autoscaling_kind, options);
    return ERROR_OK;
}
