/* The driver of capacity behind AWS's own APIs: it asks what is there, and sends one change at
 * most. None of these APIs takes a condition, so a change follows from what the same call has just
 * read, and is sent before its deadline, some seconds later, or not at all.
 *
 * What a kind asks, what the answers mean and what a change says is in its own folder, and pure. */
#ifndef DRIVER_AWS_SCALER_H
#define DRIVER_AWS_SCALER_H

#include "base/buffer.h"
#include "aws/endpoint.h"
#include "place.h"
#include "driver/capacity.h"

struct scaler_request {
    const struct aws_service *service;
    const char *target; /* X-Amz-Target; NULL: a form, answered in XML, not in JSON */
    struct buffer body;
};

/* What the answers say, together. */
struct scaler_reading {
    uint32_t desired, ready; /* copies */
    uint32_t floor, ceiling; /* that an autoscaler keeps to; floor NONE_INDEX: there is none */
    bool is_scaled;          /* copies above the floor go by themselves when the load allows */
    bool is_starting;        /* some copies are on their way */
    char blocked[256];       /* why no copy can start, however many are asked for; "": one can */
    char against[256];       /* why the last copy didn't start, or the restart waits; "": unknown */
    uint64_t against_ms;     /* when that was found, by AWS's clock; 0: it is so */
    const char *caution;     /* for driver_seen; NULL: none */
    uint64_t restart_ms;     /* when the last restart of all copies began, by AWS's clock */
    bool is_restarted;       /* ... and it is over */
    bool is_undone;          /* ... or it has failed, was cancelled, or is rolled back */
};

/* What a change writes; NONE_INDEX: this stays. */
struct scaler_numbers {
    uint32_t floor, ceiling, desired;
};

struct scaler_kind {
    unsigned question_count;
    /* An empty body skips the question. The first question is never skipped. */
    void (*ask)(const struct aws_place *place, enum driver_aim aim,
                const struct scaler_reading *reading, unsigned question,
                struct scaler_request *request);
    /* Adds an answer to the reading. PROTOCOL, NOT_FOUND. */
    enum error_code (*hear)(unsigned question, const char *body, size_t size_bytes,
                            struct scaler_reading *reading, struct error *error);
    /* numbers NULL: to start every copy again. */
    void (*change)(const struct aws_place *place, const struct scaler_numbers *numbers,
                   struct scaler_request *request);
};

extern const struct scaler_kind autoscaling_kind, ecs_kind;

/* Pure. False: all is as the aim wants it. Raising lowers nothing, and lowering raises nothing. */
bool scaler_find_change(const struct scaler_reading *reading, enum driver_aim aim, uint32_t number,
                        struct scaler_numbers *ret);

/* PROTOCOL, for an answer that lacks a number: a change that took it for 0 could stop copies. */
enum error_code scaler_lacks_number(const char *key, struct error *error);

struct driver *scaler_create(const struct scaler_kind *kind,
                             const struct capacity_options *options);

#endif
