/* Counts the copies (tasks or instances) of an ECS service or Auto Scaling group that its load
 * balancers report as healthy, for `ready_by: load_balancer`. A "balancer" here is a target group
 * or a Classic Load Balancer.
 *
 * While ecs.c and autoscaling.c parse AWS's answers, they add the balancers that they find, and
 * autoscaling.c also adds the group's instances. scaler.c then sends one request for each balancer.
 * No function here does I/O. Source: Elastic Load Balancing API references, versions 2015-12-01 and
 * 2012-06-01. */
#ifndef DRIVER_AWS_BALANCER_H
#define DRIVER_AWS_BALANCER_H

#include "scaler.h"

#define BALANCER_MAX 10            /* balancers of one ECS service or Auto Scaling group */
#define BALANCED_INSTANCE_MAX 2000 /* instances of one Auto Scaling group */

struct balancer {
    char name[256]; /* a target group's ARN, or a Classic Load Balancer's name */
    /* True for the second target group of an ECS blue/green deployment. The tasks that serve users
     * are either in this group, or in the previous element of balancers.all. */
    bool is_alternate;
    /* True if the target group has targets, but no load balancer uses the group. AWS doesn't check
     * the health of such a group's targets. */
    bool is_idle;
    /* `healthy` counts the balancer's healthy targets (registered tasks or instances). `unhealthy`
     * counts its targets that are neither healthy nor draining. */
    uint32_t healthy, unhealthy;
};

struct balanced_instance {
    char id[24];
    uint32_t weight;
    uint32_t healthy_in; /* a bit for each balancer that calls the instance healthy */
};

/* The load balancers of one ECS service or Auto Scaling group, and their health reports so far. A
 * zeroed struct is empty and ready for use. */
struct balancers {
    uint32_t count, answer_count, instance_count;
    struct balancer all[BALANCER_MAX];
    char reason[128];           /* AWS's reason why a target isn't healthy, or "" */
    struct marked_text trouble; /* why the healthy tasks or instances can't be counted, or "" */
    /* The driver sets `wants_paths` for a rehearsal. A target group's health report is then
     * followed by a request for the path of its health check, unless the report shows that the
     * check passes. `awaits_path` is true between the two answers. */
    bool wants_paths, awaits_path;
    const char *endpoint; /* Noctua's endpoint that a health check asks, or NULL */
    struct balanced_instance instances[BALANCED_INSTANCE_MAX];
};

/* Add a balancer, or an instance of an Auto Scaling group. Both functions do nothing if `balancers`
 * is NULL. If there are too many balancers or instances, they store an error message in
 * `balancers->trouble`. */
void balancers_add(struct balancers *balancers, const char *name, bool is_alternate);
void balancers_add_instance(struct balancers *balancers, const char *id, uint32_t weight);

/* Writes the request that asks the next load balancer for the health of its targets. Returns false
 * if all have answered, or if an earlier failure (`trouble`) has made the count impossible. */
bool balancers_ask(const struct balancers *balancers, struct scaler_request *request);
/* Parses the answer to the request that balancers_ask wrote last. */
enum error_code balancers_hear(struct balancers *balancers, const char *body, size_t size_bytes,
                               struct error *error);
/* Records that the request from balancers_ask has failed. If it asked for a health report, no
 * further balancer is asked. */
void balancers_fail(struct balancers *balancers, const struct error *error);

/* Replaces ECS's or Auto Scaling's count of ready copies (tasks or instances) in `seen` with the
 * number of copies that the balancers report as healthy. If the balancers can't provide that
 * number, no copy counts as ready, and the reason is stored in seen->copies.obstacle unless that is
 * already set. In a dry run (`rehearses`), the reason is only added to the warnings in
 * seen->caution, because the problem wouldn't keep copies from starting. */
void balancers_judge(const struct balancers *balancers, bool rehearses, struct capacity_seen *seen);

#endif
