/* Asks CloudWatch for the state of an alarm, a metric alarm or a composite one.
 * Source: CloudWatch API reference, DescribeAlarms, in the query protocol. */
#ifndef AWS_CLOUDWATCH_H
#define AWS_CLOUDWATCH_H

#include <stddef.h>
#include <stdint.h>

#include "aws/client.h"
#include "yaml/sources.h"

enum cloudwatch_answer {
    CLOUDWATCH_OK,
    CLOUDWATCH_ALARM,
    CLOUDWATCH_NO_DATA, /* INSUFFICIENT_DATA */
    CLOUDWATCH_NO_ALARM,
    CLOUDWATCH_NO_ANSWER, /* also: throttled, or an error of the server */
    CLOUDWATCH_BAD_ANSWER,
    CLOUDWATCH_NO_CREDENTIALS,
    CLOUDWATCH_KEYS_REFUSED,
    CLOUDWATCH_DENIED,
    CLOUDWATCH_ANSWER_COUNT
};

/* Returns the state of the alarm `name` from CloudWatch's reply, or the reason why the reply
 * doesn't show that state. Pure. */
enum cloudwatch_answer cloudwatch_read(long status, const char *body, size_t size_bytes,
                                       const char *name);

struct cloudwatch_question {
    struct source_alarm alarm;
    char role[ARN_SIZE], external_id[EXTERNAL_ID_SIZE]; /* "": the node's own identity */
    uint32_t timeout_ms; /* counts from when the credentials have arrived */
};

typedef void (*cloudwatch_cb)(void *context, enum cloudwatch_answer answer);

/* Asks for the alarm's state. `question` is copied. on_answer is called exactly once, and never
 * from inside this call. If the client closes first, the answer is CLOUDWATCH_NO_ANSWER. */
void cloudwatch_ask(struct aws_client *client, const struct cloudwatch_question *question,
                    cloudwatch_cb on_answer, void *context);

#endif
