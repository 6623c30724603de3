/* Asks CloudWatch for the states of many alarms in one request: metric, composite and log alarms.
 * Source: CloudWatch API reference, DescribeAlarms, in the query protocol. */
#ifndef AWS_CLOUDWATCH_H
#define AWS_CLOUDWATCH_H

#include <stddef.h>
#include <stdint.h>

#include "aws/client.h"
#include "aws/text.h"
#include "config/sources.h"

#define CLOUDWATCH_NAME_MAX 100 /* in one request */
#define CLOUDWATCH_TOKEN_SIZE 4096

enum cloudwatch_answer {
    CLOUDWATCH_OK,
    CLOUDWATCH_ALARM,
    CLOUDWATCH_NO_DATA, /* INSUFFICIENT_DATA */
    CLOUDWATCH_NO_ALARM,
    CLOUDWATCH_NO_ANSWER, /* also: throttled, or an error of the server */
    CLOUDWATCH_BAD_ANSWER,
    CLOUDWATCH_NO_CREDENTIALS,
    CLOUDWATCH_KEYS_REFUSED,
    CLOUDWATCH_DENIED,  /* the keys are known, but lack the right */
    CLOUDWATCH_INVALID, /* a parameter of the request was refused */
    CLOUDWATCH_ANSWER_COUNT
};

struct cloudwatch_question {
    char region[NAME_SIZE];
    char role[ARN_SIZE], external_id[EXTERNAL_ID_SIZE]; /* "": the node's own identity */
    uint32_t timeout_ms; /* counts from when the credentials have arrived */
    bool omits_log_alarms;
    uint32_t name_count; /* at least 1 */
    char names[CLOUDWATCH_NAME_MAX][URL_SIZE];
    char token[CLOUDWATCH_TOKEN_SIZE]; /* of the previous page; "" for the first page */
};

struct cloudwatch_alarm {
    /* The alarm's state, or the reason why the page doesn't show it. */
    enum cloudwatch_answer answer;
    char account[AWS_ACCOUNT_SIZE]; /* from the alarm's ARN; "" if the page doesn't show it */
    struct source_doubts doubts;
};

struct cloudwatch_page {
    /* CLOUDWATCH_OK if the reply lists alarms. Otherwise every alarm has this answer. */
    enum cloudwatch_answer answer;
    struct cloudwatch_alarm alarms[CLOUDWATCH_NAME_MAX]; /* in the order of the question's names */
    char token[CLOUDWATCH_TOKEN_SIZE];                   /* "" on the last page */
};

/* Parses CloudWatch's reply to the question. Pure. */
void cloudwatch_read(long status, const char *body, size_t size_bytes,
                     const struct cloudwatch_question *question, struct cloudwatch_page *ret);

typedef void (*cloudwatch_cb)(void *context, const struct cloudwatch_page *page);

/* Asks for one page. `question` must stay unchanged until on_page is called. That happens exactly
 * once, and never from inside this call. If the client closes first, the answer is
 * CLOUDWATCH_NO_ANSWER. */
void cloudwatch_ask(struct aws_client *client, const struct cloudwatch_question *question,
                    cloudwatch_cb on_page, void *context);

#endif
