/* The capacity driver that ECS services and Auto Scaling groups share. An operation reads the
 * current numbers of copies, and sends at most one change. These AWS APIs can't make a write depend
 * on the old value. So the driver avoids acting on old numbers: it computes a change from what the
 * same operation has just read. If the change can't be sent by the operation's deadline, a few
 * seconds later, it is not sent at all. Operations that may change the same object run one after
 * the other, because the later one would compute its change from numbers that are about to change.
 *
 * Each of the two kinds of capacity supplies pure functions that write the requests and parse the
 * replies (`struct scaler_kind`); see ecs/ecs.c and autoscaling/autoscaling.c. */
#ifndef DRIVER_AWS_SCALER_H
#define DRIVER_AWS_SCALER_H

#include "base/buffer.h"
#include "aws/endpoint.h"
#include "aws/text.h"
#include "place.h"
#include "driver/capacity.h"

struct balancers;

struct scaler_request {
    const struct aws_service *service;
    /* For an API that uses JSON: the value of the header X-Amz-Target, which names the action. NULL
     * for an API that takes a form and answers in XML. */
    const char *target;
    struct buffer body;
    /* True if the operation goes on without the answer if the request fails. */
    bool is_optional;
};

/* What the driver knows of a target's copies. It may need several requests to AWS to fill this in.
 */
struct scaler_reading {
    /* The driver sets these two before the first request. `rehearsed` is the number of copies that
     * the next move would ask for, or 0 if the operation is no rehearsal. `balancers` is NULL
     * unless the load balancers will be asked (balancer.h). */
    uint32_t rehearsed;
    struct balancers *balancers;

    char account[AWS_ACCOUNT_SIZE]; /* from the object's ARN; "" if the answer has none */
    uint32_t desired, ready;        /* how many copies are requested, and how many can serve */
    /* The minimum and maximum number of copies that the autoscaler allows. If there is no
     * autoscaler, `floor` is NONE_INDEX. */
    uint32_t floor, ceiling;
    /* True if an autoscaler adjusts the number of copies to the load. It then removes unneeded
     * copies by itself, down to `floor`. */
    bool is_scaled;
    bool is_starting; /* some copies are starting */
    /* A problem that keeps all new copies from starting, such as a failed ECS deployment, in words
     * for people. It is "" if there is no such problem. */
    struct marked_text blocked;
    /* AWS's message about why the last copy didn't start, or about why a restart is waiting. "" if
     * there is none. */
    char obstacle[256];
    /* When the problem in `obstacle` arose, by AWS's clock. If this is 0, the time is unknown, and
     * Noctua assumes that the problem exists now. */
    uint64_t obstacle_since_ms;
    /* A warning about a problem that needn't prevent scaling up, but that a person should check. An
     * example is that new instances would get no traffic. NULL if there is no such problem. */
    const char *caution;
    /* A warning that another controller decides how many copies serve, or NULL. */
    const char *owner;
    /* A warning that the platform counts a new copy before its application runs, or NULL. */
    const char *counts_early;
    bool are_workers;         /* as in struct driver_copies */
    enum vcpu_kind vcpu_kind; /* the quota that the copies count against */
    uint64_t restart_ms;      /* when the last restart of all copies began, by AWS's clock */
    bool is_restarted;        /* that restart has finished */
    bool is_undone;           /* that restart has failed, was cancelled, or is rolled back */
};

/* The numbers of copies that a change writes: minimum, maximum and desired count. NONE_INDEX leaves
 * a number as it is. */
struct scaler_numbers {
    uint32_t floor, ceiling, desired;
};

struct scaler_kind {
    unsigned question_count;
    /* Writes the read request with the index `question`. If this function leaves the body empty,
     * that request is skipped. The first request is never skipped. */
    void (*ask)(const struct aws_location *location, enum capacity_aim aim,
                const struct scaler_reading *reading, unsigned question,
                struct scaler_request *request);
    /* Parses the answer to the read request `question`, and adds what it says to `reading`. Returns
     * ERROR_PROTOCOL for a malformed answer, and ERROR_NOT_FOUND if the service or group doesn't
     * exist. */
    enum error_code (*hear)(unsigned question, const char *body, size_t size_bytes,
                            struct scaler_reading *reading, struct error *error);
    /* Writes the request that sets `numbers`, or that restarts every copy if `numbers` is NULL. */
    void (*change)(const struct aws_location *location, const struct scaler_numbers *numbers,
                   struct scaler_request *request);
};

extern const struct scaler_kind autoscaling_kind, ecs_kind;

/* Computes which minimum, maximum and desired count must be written to scale the capacity up or
 * down (`aim`) to `number` copies. Returns false if nothing has to change. Scaling up never lowers
 * any of the three values, and scaling down never raises any. Pure. */
bool scaler_find_change(const struct scaler_reading *reading, enum capacity_aim aim,
                        uint32_t number, struct scaler_numbers *ret);

/* Whether the rehearsed move would start copies, and count them before their application runs. */
bool scaler_would_count_early(const struct scaler_reading *reading);

/* Sets and returns ERROR_PROTOCOL for an answer that lacks the number `key`, such as a desired
 * count. A missing number must not count as 0, because a change computed from that 0 could stop
 * running copies. */
enum error_code scaler_report_missing_number(const char *key, struct error *error);

struct driver *scaler_create(const struct scaler_kind *kind,
                             const struct capacity_options *options);

#endif
