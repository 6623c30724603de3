/* Writes the requests and parses the replies for ECS services, on behalf of the shared driver in
 * aws/scaler.h. If Application Auto Scaling scales the service, Noctua changes the minimum capacity
 * there, and Application Auto Scaling adjusts the number of tasks. Otherwise Noctua changes the
 * service's desired count. Source: ECS and Application Auto Scaling API references. */
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "balancer.h"
#include "scaler.h"

#define ECS "AmazonEC2ContainerServiceV20141113."
#define SCALING "AnyScaleFrontendService."

/* By default, ECS allows 20 reads and 5 changes of services a second. AWS doesn't publish the quota
 * of Application Auto Scaling; Noctua assumes 10, the lowest of the related APIs. */
static const struct aws_service ecs_reads = {
    .name = "ecs", .variable = "ECS", .answers_in_json = true, .requests_per_s = 16};
static const struct aws_service ecs_changes = {
    .name = "ecs", .variable = "ECS", .answers_in_json = true, .requests_per_s = 4};
static const struct aws_service scaling_service = {.name = "application-autoscaling",
                                                   .variable = "APPLICATION_AUTO_SCALING",
                                                   .answers_in_json = true,
                                                   .requests_per_s = 8};

enum { SERVICE, SCALABLE_TARGET, QUESTION_COUNT };

/* Addresses the request to Application Auto Scaling, and writes the fields that all such requests
 * share. */
static void address_to_scaling(struct scaler_request *request, const char *target) {
    request->service = &scaling_service;
    request->target = target;
    buffer_append_text(&request->body, "{\"ServiceNamespace\":\"ecs\","
                                       "\"ScalableDimension\":\"ecs:service:DesiredCount\",");
}

static void write_ecs_question(const struct aws_location *location, enum capacity_aim aim,
                               const struct scaler_reading *reading, unsigned question,
                               struct scaler_request *request) {
    (void)aim;
    (void)reading;
    if (question == SERVICE) {
        request->service = &ecs_reads;
        request->target = ECS "DescribeServices";
        buffer_append_format(&request->body, "{\"cluster\":\"%s\",\"services\":[\"%s\"]}",
                             location->cluster, location->name);
    } else {
        address_to_scaling(request, SCALING "DescribeScalableTargets");
        buffer_append_format(&request->body, "\"ResourceIds\":[\"service/%s/%s\"]}",
                             location->cluster, location->name);
    }
}

static enum error_code read_number(const json_t *json, const char *key, uint32_t *ret,
                                   struct error *error) {
    const json_t *number = json_object_get(json, key);
    if (!json_is_integer(number) || json_integer_value(number) < 0) {
        return scaler_report_missing_number(key, error);
    }
    *ret = driver_count(json_integer_value(number));
    return ERROR_OK;
}

/* Stores in reading->obstacle why ECS can't start tasks. The reason is taken from the service's
 * newest event that says "unable to" or "failed to". Even an old event is used, because ECS doesn't
 * repeat such an event for hours while the problem lasts.
 *
 * ECS lists the newest event first. The search stops at an event that reports a steady state,
 * because all older problems were solved by then. */
static void find_obstacle(const json_t *service, struct scaler_reading *reading) {
    size_t i;
    const json_t *event;
    json_array_foreach(json_object_get(service, "events"), i, event) {
        const char *message = json_member_text(event, "message");
        if (strstr(message, "has reached a steady state") != NULL) {
            return;
        }
        if (strstr(message, " unable to ") != NULL || strstr(message, " failed to ") != NULL) {
            driver_copy_words(reading->obstacle, sizeof reading->obstacle, message);
            return;
        }
    }
}

/* Records that a failed deployment blocks the service. If ECS doesn't roll a failed deployment
 * back, the deployment keeps the status PRIMARY and starts no more tasks. */
static void note_failed_deployment(const json_t *deployment, struct scaler_reading *reading) {
    reading->blocked =
        marked_line(marked_format("the deployment has failed and starts no tasks. %.200s",
                                  json_member_text(deployment, "rolloutStateReason")));
}

/* Finds the service's latest restart, and whether it has finished or failed. Every ECS deployment
 * replaces all tasks, so any deployment is treated as a restart. The restart isn't finished while
 * an older deployment is left.
 *
 * The latest restart is normally the deployment with the status PRIMARY. But after a rollback an
 * older deployment is PRIMARY again, and the latest restart is the deployment that has failed. */
static void find_deployment(const json_t *service, struct scaler_reading *reading) {
    const json_t *deployments = json_object_get(service, "deployments");
    size_t i;
    const json_t *deployment;
    json_array_foreach(deployments, i, deployment) {
        double created_s = json_number_value(json_object_get(deployment, "createdAt"));
        uint64_t created_ms = created_s > 0 && created_s < 1e11 ? (uint64_t)(created_s * 1000) : 0;
        bool has_failed = text_equal(json_member_text(deployment, "rolloutState"), "FAILED");
        bool is_primary = text_equal(json_member_text(deployment, "status"), "PRIMARY");
        if (has_failed && is_primary) {
            note_failed_deployment(deployment, reading);
        }
        if ((has_failed || is_primary) && created_ms > reading->restart_ms) {
            reading->restart_ms = created_ms;
            reading->is_undone = has_failed;
        }
    }
    reading->is_restarted = json_array_size(deployments) == 1 && !reading->is_undone &&
                            reading->ready >= reading->desired;
}

/* Finds the load balancers of the tasks that serve users. If the service has task sets, those are
 * the tasks of the primary set.
 *
 * A container health check doesn't end the warning, because runningCount includes a task whose
 * health is still unknown. */
static void find_balancers(const json_t *service, struct scaler_reading *reading) {
    const json_t *balancers = json_object_get(service, "loadBalancers");
    size_t i;
    const json_t *item;
    json_array_foreach(json_object_get(service, "taskSets"), i, item) {
        const json_t *of_set = json_object_get(item, "loadBalancers");
        if (text_equal(json_member_text(item, "status"), "PRIMARY") &&
            json_array_size(of_set) > 0) {
            balancers = of_set;
        }
    }
    reading->are_workers = json_array_size(balancers) == 0 &&
                           json_array_size(json_object_get(service, "serviceRegistries")) == 0;
    json_array_foreach(balancers, i, item) {
        const char *arn = json_member_text(item, "targetGroupArn");
        const char *alternate = json_member_text(json_object_get(item, "advancedConfiguration"),
                                                 "alternateTargetGroupArn");
        balancers_add(reading->balancers,
                      arn[0] != '\0' ? arn : json_member_text(item, "loadBalancerName"), false);
        if (alternate[0] != '\0') {
            balancers_add(reading->balancers, alternate, true);
        }
        reading->counts_early = "a new task counts as ready before its application answers, so "
                                "users may come too early: write `ready_by: load_balancer`";
    }
}

/* Finds out whether something other than the desired count decides how many tasks serve. With the
 * deployment controllers CODE_DEPLOY and EXTERNAL, each task set runs a percentage of that count. A
 * single set at 100 % follows the count exactly, as CodeDeploy's does between deployments. */
static void find_owner(const json_t *service, struct scaler_reading *reading) {
#define TASK_SETS                                                                                  \
    " divides the tasks among task sets, so not all that are counted may serve users: leave one "  \
    "task set, at 100 %"
    const char *type = json_member_text(json_object_get(service, "deploymentController"), "type");
    const json_t *sets = json_object_get(service, "taskSets");
    const json_t *scale = json_object_get(json_array_get(sets, 0), "scale");
    if (json_array_size(sets) == 1 && json_number_value(json_object_get(scale, "value")) >= 100) {
        return;
    }
    if (text_equal(type, "CODE_DEPLOY")) {
        reading->owner = "the deployment controller CODE_DEPLOY" TASK_SETS;
    } else if (text_equal(type, "EXTERNAL")) {
        reading->owner = "the deployment controller EXTERNAL" TASK_SETS;
    } else if (text_equal(json_member_text(service, "schedulingStrategy"), "DAEMON")) {
        reading->owner = "a DAEMON service runs one task on each instance, so a raise would fail: "
                         "name the instances' Auto Scaling group in `capacity` instead";
    }
}

/* A service has either a launch type or capacity providers. Spot tasks have a quota of their own.
 * Any provider but Fargate's two is taken to run on-demand instances. */
static enum vcpu_kind find_vcpu_kind(const json_t *service) {
    const char *type = json_member_text(service, "launchType");
    size_t i;
    const json_t *item;
    json_array_foreach(json_object_get(service, "capacityProviderStrategy"), i, item) {
        const char *provider = json_member_text(item, "capacityProvider");
        if (text_equal(provider, "FARGATE")) {
            return VCPU_FARGATE;
        }
        type = text_equal(provider, "FARGATE_SPOT") ? type : "EC2";
    }
    return text_equal(type, "FARGATE") ? VCPU_FARGATE
           : text_equal(type, "EC2")   ? VCPU_INSTANCES
                                       : VCPU_NONE;
}

static enum error_code read_service(const json_t *answer, struct scaler_reading *reading,
                                    struct error *error) {
    const json_t *service = json_array_get(json_object_get(answer, "services"), 0);
    if (!text_equal(json_member_text(service, "status"), "ACTIVE")) {
        return error_set(error, ERROR_NOT_FOUND, "the cluster has no such service, or no more");
    }
    if (read_number(service, "desiredCount", &reading->desired, error) != ERROR_OK ||
        read_number(service, "runningCount", &reading->ready, error) != ERROR_OK) {
        return ERROR_PROTOCOL;
    }
    /* If pendingCount is missing, assume that tasks are starting. */
    uint32_t pending = 1;
    (void)read_number(service, "pendingCount", &pending, NULL);
    reading->is_starting = pending > 0;
    if (reading->ready < reading->desired) {
        find_obstacle(service, reading);
    }
    aws_account_of_arn(json_member_text(service, "serviceArn"), reading->account);
    find_deployment(service, reading);
    find_balancers(service, reading);
    find_owner(service, reading);
    reading->vcpu_kind = find_vcpu_kind(service);
    return ERROR_OK;
}

static enum error_code read_scalable_target(const json_t *answer, struct scaler_reading *reading,
                                            struct error *error) {
    const json_t *target = json_array_get(json_object_get(answer, "ScalableTargets"), 0);
    reading->is_scaled = target != NULL;
    if (target != NULL &&
        (read_number(target, "MinCapacity", &reading->floor, error) != ERROR_OK ||
         read_number(target, "MaxCapacity", &reading->ceiling, error) != ERROR_OK)) {
        return ERROR_PROTOCOL;
    }
    return ERROR_OK;
}

static enum error_code read_ecs_answer(unsigned question, const char *body, size_t size_bytes,
                                       struct scaler_reading *reading, struct error *error) {
    json_t *answer = json_loadb(body, size_bytes, 0, NULL);
    enum error_code code = ERROR_OK;
    if (!json_is_object(answer)) {
        code = error_set(error, ERROR_PROTOCOL, "the answer is no JSON: is a proxy in between?");
    } else if (question == SERVICE) {
        code = read_service(answer, reading, error);
    } else {
        code = read_scalable_target(answer, reading, error);
    }
    json_decref(answer);
    return code;
}

static void write_ecs_change(const struct aws_location *location,
                             const struct scaler_numbers *numbers, struct scaler_request *request) {
    struct buffer *body = &request->body;
    if (numbers != NULL && numbers->floor != NONE_INDEX) {
        address_to_scaling(request, SCALING "RegisterScalableTarget");
        buffer_append_format(body, "\"ResourceId\":\"service/%s/%s\",\"MinCapacity\":%u",
                             location->cluster, location->name, (unsigned)numbers->floor);
        if (numbers->ceiling != NONE_INDEX) {
            buffer_append_format(body, ",\"MaxCapacity\":%u", (unsigned)numbers->ceiling);
        }
        buffer_append_text(body, "}");
        return;
    }
    request->service = &ecs_changes;
    request->target = ECS "UpdateService";
    buffer_append_format(body, "{\"cluster\":\"%s\",\"service\":\"%s\",", location->cluster,
                         location->name);
    if (numbers == NULL) {
        buffer_append_text(body, "\"forceNewDeployment\":true}");
    } else {
        buffer_append_format(body, "\"desiredCount\":%u}", (unsigned)numbers->desired);
    }
}

const struct scaler_kind ecs_kind = {QUESTION_COUNT, write_ecs_question, read_ecs_answer,
                                     write_ecs_change};

enum error_code ecs_create(const struct capacity_options *options, struct driver **ret_driver,
                           struct error *error) {
    (void)error;
    *ret_driver = scaler_create(&ecs_kind, options);
    return ERROR_OK;
}
