/* The capacity driver that ECS services and Auto Scaling groups share. An operation reads the
 * current numbers, and sends at most one change. These APIs have no conditional writes. So a change
 * is computed from what the same operation has just read, and is sent before its deadline, a few
 * seconds later, or not at all.
 *
 * Each kind supplies pure functions that write the requests and parse the replies (`struct
 * scaler_kind`); see ecs/ecs.c and autoscaling/autoscaling.c. */
#ifndef DRIVER_AWS_SCALER_H
#define DRIVER_AWS_SCALER_H

#include "base/buffer.h"
#include "aws/endpoint.h"
#include "place.h"
#include "driver/capacity.h"

struct scaler_request {
    const struct aws_service *service;
    const char *target; /* X-Amz-Target of a JSON request; NULL for a form, answered in XML */
    struct buffer body;
};

/* The combined answers to an operation's questions. */
struct scaler_reading {
    uint32_t desired, ready; /* copies */
    uint32_t floor, ceiling; /* an autoscaler's limits; without one, floor is NONE_INDEX */
    bool is_scaled;          /* an autoscaler removes copies above the floor when the load allows */
    bool is_starting;        /* some copies are starting */
    char blocked[256];       /* why no copy can start, however many are requested; or "" */
    char obstacle[256];      /* why the last copy didn't start, or the restart waits; or "" */
    uint64_t obstacle_since_ms; /* when `obstacle` arose, by AWS's clock; 0 if it holds now */
    const char *caution;        /* for capacity_seen.caution; may be NULL */
    uint64_t restart_ms;        /* when the last restart of all copies began, by AWS's clock */
    bool is_restarted;          /* that restart has finished */
    bool is_undone;             /* that restart has failed, was cancelled, or is rolled back */
};

/* The numbers that a change writes. NONE_INDEX leaves a number as it is. */
struct scaler_numbers {
    uint32_t floor, ceiling, desired;
};

struct scaler_kind {
    unsigned question_count;
    /* Writes the request for a question. An empty body skips the question. The first question is
     * never skipped. */
    void (*ask)(const struct aws_location *location, enum capacity_aim aim,
                const struct scaler_reading *reading, unsigned question,
                struct scaler_request *request);
    /* Adds the answer to a question to the reading. Returns ERROR_PROTOCOL for a malformed answer,
     * and ERROR_NOT_FOUND if the service or group doesn't exist. */
    enum error_code (*hear)(unsigned question, const char *body, size_t size_bytes,
                            struct scaler_reading *reading, struct error *error);
    /* Writes the request that sets `numbers`, or that restarts every copy if `numbers` is NULL. */
    void (*change)(const struct aws_location *location, const struct scaler_numbers *numbers,
                   struct scaler_request *request);
};

extern const struct scaler_kind autoscaling_kind, ecs_kind;

/* Computes the numbers to write. Returns false if the aim holds already. A raise lowers nothing,
 * and a lowering raises nothing. Pure. */
bool scaler_find_change(const struct scaler_reading *reading, enum capacity_aim aim,
                        uint32_t number, struct scaler_numbers *ret);

/* Sets and returns ERROR_PROTOCOL for an answer that lacks a number. A missing number must not
 * count as 0, because the resulting change could stop copies. */
enum error_code scaler_lacks_number(const char *key, struct error *error);

struct driver *scaler_create(const struct scaler_kind *kind,
                             const struct capacity_options *options);

#endif
