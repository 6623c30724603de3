/* Asks Elastic Load Balancing about the health of a service's copies (ECS tasks or EC2 instances),
 * and counts the healthy ones (balancer.h). */
#include "balancer.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "aws/text.h"
#include "aws/xml_document.h"

/* The node's own rate limit for each of the two Elastic Load Balancing APIs. By default, AWS allows
 * 10 requests a second for each. */
#define REQUESTS_PER_S 7

static const struct aws_service elb_v2 = {.name = "elasticloadbalancing",
                                          .variable = "ELASTIC_LOAD_BALANCING_V2",
                                          .requests_per_s = REQUESTS_PER_S};
static const struct aws_service elb_classic = {.name = "elasticloadbalancing",
                                               .variable = "ELASTIC_LOAD_BALANCING",
                                               .requests_per_s = REQUESTS_PER_S};

/* The names of actions, parameters and XML elements that differ between the requests: for the
 * health of a target group, for that of a Classic Load Balancer, and for a target group's health
 * check. */
struct dialect {
    const struct aws_service *service;
    const char *version, *action, *parameter, *result, *list, *healthy;
};

static const struct dialect target_groups = {
    .service = &elb_v2,
    .version = "2015-12-01",
    .action = "DescribeTargetHealth",
    .parameter = "TargetGroupArn",
    .result = "DescribeTargetHealthResult",
    .list = "TargetHealthDescriptions",
    .healthy = "healthy",
};
static const struct dialect classic = {
    .service = &elb_classic,
    .version = "2012-06-01",
    .action = "DescribeInstanceHealth",
    .parameter = "LoadBalancerName",
    .result = "DescribeInstanceHealthResult",
    .list = "InstanceStates",
    .healthy = "InService",
};
static const struct dialect health_checks = {
    .service = &elb_v2,
    .version = "2015-12-01",
    .action = "DescribeTargetGroups",
    .parameter = "TargetGroupArns.member.1",
    .result = "DescribeTargetGroupsResult",
    .list = "TargetGroups",
};

/* Returns which request to send about the first balancer that hasn't been read in full. */
static const struct dialect *next_dialect(const struct balancers *balancers) {
    assert(balancers->answer_count < balancers->count);
    if (balancers->awaits_path) {
        return &health_checks;
    }
    const char *name = balancers->all[balancers->answer_count].name;
    return text_starts_with(name, "arn:") ? &target_groups : &classic;
}

/* --- collecting the balancers, and writing the requests --- */

static void note_too_many(struct balancers *balancers, int most, const char *what) {
    balancers->trouble = marked_format("it has more than %d %-s: take `ready_by` out", most, what);
}

void balancers_add(struct balancers *balancers, const char *name, bool is_alternate) {
    if (balancers == NULL) {
        return;
    }
    if (balancers->count == BALANCER_MAX) {
        note_too_many(balancers, BALANCER_MAX, "target groups and load balancers");
        return;
    }
    struct balancer *balancer = &balancers->all[balancers->count++];
    driver_copy_words(balancer->name, sizeof balancer->name, name);
    balancer->is_alternate = is_alternate;
}

void balancers_add_instance(struct balancers *balancers, const char *id, uint32_t weight) {
    if (balancers == NULL) {
        return;
    }
    if (balancers->instance_count == BALANCED_INSTANCE_MAX) {
        note_too_many(balancers, BALANCED_INSTANCE_MAX, "instances");
        return;
    }
    struct balanced_instance *instance = &balancers->instances[balancers->instance_count++];
    (void)TEXT_COPY(instance->id, id);
    instance->weight = weight;
}

bool balancers_ask(const struct balancers *balancers, struct scaler_request *request) {
    if (balancers->answer_count == balancers->count || !marked_is_empty(&balancers->trouble)) {
        return false;
    }
    const struct dialect *dialect = next_dialect(balancers);
    const struct aws_parameter parameters[] = {
        {"Action", dialect->action},
        {"Version", dialect->version},
        {dialect->parameter, balancers->all[balancers->answer_count].name}};
    request->service = dialect->service;
    request->is_optional = true;
    (void)aws_append_query(&request->body, parameters, ARRAY_LENGTH(parameters));
    return true;
}

/* --- answers --- */

struct target {
    const char *id, *state, *reason;
};

static struct target read_target(const struct xml_document *xml, const struct xml_node *item,
                                 const struct dialect *dialect) {
    if (dialect == &classic) {
        return (struct target){xml_child_text_or_empty(xml, item, "InstanceId"),
                               xml_child_text_or_empty(xml, item, "State"),
                               xml_child_text_or_empty(xml, item, "Description")};
    }
    const struct xml_node *health = xml_child(xml, item, "TargetHealth");
    return (struct target){xml_child_text_or_empty(xml, xml_child(xml, item, "Target"), "Id"),
                           xml_child_text_or_empty(xml, health, "State"),
                           xml_child_text_or_empty(xml, health, "Reason")};
}

static struct balanced_instance *find_instance(struct balancers *balancers, const char *id) {
    for (uint32_t i = 0; i < balancers->instance_count && id[0] != '\0'; i++) {
        if (text_equal(balancers->instances[i].id, id)) {
            return &balancers->instances[i];
        }
    }
    return NULL;
}

/* Counts the healthy and unhealthy targets (registered tasks or instances) in one load balancer's
 * answer. `item` is the first target in the answer. Draining
 * targets aren't counted. */
static void read_targets(const struct xml_document *xml, const struct xml_node *item,
                         struct balancers *balancers) {
    const struct dialect *dialect = next_dialect(balancers);
    struct balancer *balancer = &balancers->all[balancers->answer_count];
    uint32_t unused = 0;
    for (; item != NULL; item = xml_next(xml, item)) {
        struct target target = read_target(xml, item, dialect);
        struct balanced_instance *own = find_instance(balancers, target.id);
        if (text_equal(target.state, dialect->healthy)) {
            balancer->healthy++;
            if (own != NULL) {
                own->healthy_in |= UINT32_C(1) << balancers->answer_count;
            }
        } else if (strstr(target.state, "draining") == NULL) {
            bool is_unused = text_equal(target.reason, "Target.NotInUse");
            bool may_be_own = own != NULL || balancers->instance_count == 0;
            balancer->unhealthy++;
            unused += is_unused;
            if (may_be_own && (!is_unused || balancers->reason[0] == '\0')) {
                driver_copy_words(balancers->reason, sizeof balancers->reason, target.reason);
            }
        }
    }
    balancer->is_idle = unused > 0 && unused == balancer->healthy + balancer->unhealthy;
    bool passes = balancer->healthy > 0 && balancer->unhealthy == 0;
    balancers->awaits_path = balancers->wants_paths && dialect == &target_groups && !passes;
    balancers->answer_count += !balancers->awaits_path;
}

/* Notes whether a target group's health check asks Noctua, and advances to the next balancer. */
static void take_path(struct balancers *balancers, const char *path) {
    if (balancers->endpoint == NULL) {
        balancers->endpoint = driver_find_endpoint(path);
    }
    balancers->awaits_path = false;
    balancers->answer_count++;
}

enum error_code balancers_hear(struct balancers *balancers, const char *body, size_t size_bytes,
                               struct error *error) {
    const struct dialect *dialect = next_dialect(balancers);
    struct xml_document xml;
    enum error_code code = xml_parse(body, size_bytes, &xml, error);
    if (code != ERROR_OK) {
        return code;
    }
    const struct xml_node *list =
        xml_child(&xml, xml_child(&xml, xml_root(&xml), dialect->result), dialect->list);
    if (list == NULL) {
        code = error_set(error, ERROR_PROTOCOL, "the answer is none of Elastic Load Balancing's");
    } else if (balancers->awaits_path) {
        const struct xml_node *group = xml_first_child(&xml, list);
        take_path(balancers, xml_child_text_or_empty(&xml, group, "HealthCheckPath"));
    } else {
        read_targets(&xml, xml_first_child(&xml, list), balancers);
    }
    xml_finish(&xml);
    return code;
}

void balancers_fail(struct balancers *balancers, const struct error *error) {
    if (balancers->awaits_path) { /* only a warning depends on the path */
        take_path(balancers, "");
        return;
    }
    const char *action = next_dialect(balancers)->action;
    struct marked_text why = marked_line(error_marked(error));
    if (error->code == ERROR_DENIED) {
        balancers->trouble = marked_format(
            "its load balancer can't be asked: allow elasticloadbalancing:%-s (" MARKED ")", action,
            MARKED_ARGS(marked_cut(why, 140)));
    } else {
        balancers->trouble =
            marked_format("its load balancer can't be asked: " MARKED, MARKED_ARGS(why));
    }
}

/* --- counting --- */

static uint32_t lesser(uint32_t a, uint32_t b) {
    return a < b ? a : b;
}

/* Adds up the Auto Scaling weights (capacity units) of the instances that are healthy in all of the
 * balancers in the bit mask `used`. */
static uint32_t count_instances(const struct balancers *balancers, uint32_t used) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < balancers->instance_count; i++) {
        const struct balanced_instance *instance = &balancers->instances[i];
        count += (instance->healthy_in & used) == used ? instance->weight : 0;
    }
    return count;
}

/* Returns how many of the ECS service's `running` tasks are certain to be healthy in this balancer.
 * The balancer doesn't say which service a target belongs to, so its healthy targets may be another
 * service's. But ECS registers each task with the balancer before the task counts as running. So
 * the worst case is that every unhealthy target is one of this service's running tasks, and the
 * remaining tasks are healthy. */
static uint32_t count_tasks(const struct balancer *balancer, uint32_t running) {
    return lesser(balancer->healthy, running - lesser(running, balancer->unhealthy));
}

/* Returns how many of the `running` copies (tasks or instances) are healthy in every balancer that
 * is in use. Of the two target groups of a blue/green deployment, the group with more healthy tasks
 * counts. */
static uint32_t count_healthy(const struct balancers *balancers, uint32_t running) {
    uint32_t used = 0;
    uint32_t tasks = running;
    for (uint32_t i = 0; i < balancers->count; i++) {
        const struct balancer *balancer = &balancers->all[i];
        uint32_t count = count_tasks(balancer, running);
        bool is_idle = balancer->is_idle;
        if (i + 1 < balancers->count && balancer[1].is_alternate) {
            uint32_t of_alternate = count_tasks(&balancers->all[++i], running);
            count = of_alternate > count ? of_alternate : count;
            is_idle = false;
        }
        if (!is_idle) {
            used |= UINT32_C(1) << i;
            tasks = lesser(tasks, count);
        }
    }
    if (used == 0) {
        return 0;
    }
    return balancers->instance_count > 0 ? lesser(running, count_instances(balancers, used))
                                         : tasks;
}

void balancers_judge(const struct balancers *balancers, bool rehearses,
                     struct capacity_seen *seen) {
    struct driver_copies *copies = &seen->copies;
    uint32_t running = copies->ready;
    struct marked_text trouble =
        balancers->count == 0
            ? marked_format("it has no load balancer: attach one, or take `ready_by` out")
            : balancers->trouble;
    bool has_count = marked_is_empty(&trouble);
    copies->lacks_ready = !has_count && running > 0;
    copies->ready = !has_count ? 0 : count_healthy(balancers, running);
    assert(copies->ready <= running);
    copies->unconfirmed = running - copies->ready;
    /* If the load balancers can't say how many copies (tasks or instances) are healthy, report the
     * scale-up as stuck once all requested copies run. A failover then stops waiting for a health
     * report that won't come. */
    copies->is_stuck = copies->is_stuck || (copies->lacks_ready && running >= copies->asked);
    if (balancers->endpoint != NULL) {
        driver_caution(seen, "a target group's health check " ASKS_NOCTUA, balancers->endpoint);
    }
    if (!has_count && rehearses) {
        driver_caution(seen, "no copy would count as ready, so a switchover would stop: %s",
                       trouble.whole);
    } else if (!marked_is_empty(&copies->obstacle)) {
        return; /* keep the more important message, which says why tasks or instances don't start */
    } else if (!has_count) {
        copies->obstacle = trouble;
    } else if (copies->ready < lesser(running, copies->asked)) {
        copies->obstacle = marked_format(
            "the load balancer calls %" PRIu32 " of %" PRIu32 " running copies healthy%-s" MARKED,
            copies->ready, running, balancers->reason[0] == '\0' ? "" : ": ",
            MARKED_ARGS(marked_code(balancers->reason)));
    }
}
