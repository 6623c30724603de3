/* EC2 Auto Scaling groups. A group's minimum is raised, and the group then launches what is
 * missing. Source: EC2 Auto Scaling API reference. */
#include <stdio.h>

#include "base/text.h"
#include "aws/text.h"
#include "aws/xml_document.h"
#include "scaler.h"

enum { GROUP, ACTIVITY, REFRESH, POLICY, QUESTION_COUNT };

/* `parameters`: room for two before those that are given. */
static void write_form(struct scaler_request *request, const char *action,
                       struct aws_parameter *parameters, uint32_t count) {
    request->service = "autoscaling";
    request->variable = "AUTO_SCALING";
    parameters[0] = (struct aws_parameter){"Action", action};
    parameters[1] = (struct aws_parameter){"Version", "2011-01-01"};
    (void)aws_append_query(&request->body, parameters, count);
}

static void ask(const struct aws_place *place, enum driver_aim aim,
                const struct scaler_reading *reading, unsigned question,
                struct scaler_request *request) {
    /* The newest of each is enough. */
    struct aws_parameter parameters[] = {
        {0}, {0}, {"AutoScalingGroupName", place->name}, {"MaxRecords", "1"}};
    if (question == GROUP) {
        parameters[2].name = "AutoScalingGroupNames.member.1";
        write_form(request, "DescribeAutoScalingGroups", parameters, 3);
    } else if (question == ACTIVITY && aim == DRIVER_RAISED && reading->ready < reading->desired) {
        write_form(request, "DescribeScalingActivities", parameters, 4);
    } else if (question == REFRESH && aim == DRIVER_RESTARTED) {
        write_form(request, "DescribeInstanceRefreshes", parameters, 4);
    } else if (question == POLICY && aim == DRIVER_LOWERED) {
        write_form(request, "DescribePolicies", parameters, 4);
    }
}

/* --- answers --- */

static const char *text_in(const struct xml_document *xml, const struct xml_node *node,
                           const char *key) {
    const char *text = xml_child_text(xml, node, key);
    return text == NULL ? "" : text;
}

static uint32_t number_in(const struct xml_document *xml, const struct xml_node *node,
                          const char *key) {
    uint64_t number = 0;
    (void)text_to_u64(text_in(xml, node, key), 0, INT64_MAX, &number);
    return driver_count((int64_t)number);
}

/* Instances may have weights, and the group's numbers then mean their sums. */
static uint32_t count_ready(const struct xml_document *xml, const struct xml_node *instances) {
    uint32_t ready = 0;
    const struct xml_node *one = xml_first_child(xml, instances);
    for (; one != NULL; one = xml_next(xml, one)) {
        if (text_equal(text_in(xml, one, "LifecycleState"), "InService") &&
            text_equal(text_in(xml, one, "HealthStatus"), "Healthy")) {
            uint32_t weight = number_in(xml, one, "WeightedCapacity");
            ready = driver_count((int64_t)ready + (weight == 0 ? 1 : weight));
        }
    }
    return ready;
}

static void find_suspension(const struct xml_document *xml, const struct xml_node *processes,
                            struct scaler_reading *reading) {
    const struct xml_node *one = xml_first_child(xml, processes);
    for (; one != NULL; one = xml_next(xml, one)) {
        if (text_equal(text_in(xml, one, "ProcessName"), "Launch")) {
            (void)TEXT_COPY(reading->against, "the group's process Launch is suspended: resume it");
        }
    }
}

static enum error_code hear_of_group(const struct xml_document *xml, const struct xml_node *group,
                                     struct scaler_reading *reading, struct error *error) {
    if (group == NULL) {
        return error_set(error, ERROR_NOT_FOUND, "there is no such Auto Scaling group");
    }
    reading->desired = number_in(xml, group, "DesiredCapacity");
    reading->floor = number_in(xml, group, "MinSize");
    reading->ceiling = number_in(xml, group, "MaxSize");
    reading->ready = count_ready(xml, xml_child(xml, group, "Instances"));
    if (reading->ready < reading->desired) {
        find_suspension(xml, xml_child(xml, group, "SuspendedProcesses"), reading);
    }
    return ERROR_OK;
}

/* Why the group's last try to launch something failed: no quota, no machines of that type. */
static void hear_of_activity(const struct xml_document *xml, const struct xml_node *activity,
                             struct scaler_reading *reading) {
    if (reading->against[0] == '\0' && text_equal(text_in(xml, activity, "StatusCode"), "Failed") &&
        aws_parse_time(text_in(xml, activity, "StartTime"), &reading->against_ms)) {
        driver_copy_words(reading->against, sizeof reading->against,
                          text_in(xml, activity, "StatusMessage"));
    }
}

static void hear_of_refresh(const struct xml_document *xml, const struct xml_node *refresh,
                            struct scaler_reading *reading) {
    (void)aws_parse_time(text_in(xml, refresh, "StartTime"), &reading->restart_ms);
    const char *status = text_in(xml, refresh, "Status");
    reading->is_restarted = text_equal(status, "Successful");
    reading->is_undone = text_equal(status, "Failed") || text_starts_with(status, "Cancel") ||
                         text_starts_with(status, "Rollback");
    driver_copy_words(reading->against, sizeof reading->against,
                      text_in(xml, refresh, "StatusReason"));
}

static enum error_code hear(unsigned question, const char *body, size_t size_bytes,
                            struct scaler_reading *reading, struct error *error) {
    static const struct {
        const char *result, *list;
    } names[QUESTION_COUNT] = {
        [GROUP] = {"DescribeAutoScalingGroupsResult", "AutoScalingGroups"},
        [ACTIVITY] = {"DescribeScalingActivitiesResult", "Activities"},
        [REFRESH] = {"DescribeInstanceRefreshesResult", "InstanceRefreshes"},
        [POLICY] = {"DescribePoliciesResult", "ScalingPolicies"},
    };
    struct xml_document xml;
    enum error_code code = xml_parse(body, size_bytes, &xml, error);
    if (code != ERROR_OK) {
        return code;
    }
    const struct xml_node *result = xml_child(&xml, xml_root(&xml), names[question].result);
    const struct xml_node *list = xml_child(&xml, result, names[question].list);
    const struct xml_node *first = xml_first_child(&xml, list);
    if (result == NULL) {
        code = error_set(error, ERROR_PROTOCOL, "the answer is none of Auto Scaling's");
    } else if (question == GROUP) {
        code = hear_of_group(&xml, first, reading, error);
    } else if (question == POLICY) {
        reading->is_scaled = first != NULL;
    } else if (first != NULL) {
        (question == ACTIVITY ? hear_of_activity : hear_of_refresh)(&xml, first, reading);
    }
    xml_finish(&xml);
    return code;
}

/* --- changes --- */

static void change(const struct aws_place *place, const struct scaler_numbers *numbers,
                   struct scaler_request *request) {
    struct aws_parameter parameters[6] = {{0}, {0}, {"AutoScalingGroupName", place->name}};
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

const struct scaler_kind autoscaling_kind = {QUESTION_COUNT, ask, hear, change};

enum error_code autoscaling_create(const struct capacity_options *options,
                                   struct driver **ret_driver, struct error *error) {
    return scaler_create(&autoscaling_kind, options, ret_driver, error);
}
