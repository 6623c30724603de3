/* A source is a check that asks Prometheus or CloudWatch (core/spec.h). These pure functions give a
 * source's query or alarm for one region. */
#ifndef CONFIG_SOURCES_H
#define CONFIG_SOURCES_H

#include "core/spec.h"

/* Copies the check's PromQL query to ret_query, with `region` in place of each $region. Returns
 * false if the result is too long. */
bool source_expand_query(const struct check_source *source, const char *region,
                         char ret_query[QUERY_SIZE]);

struct source_alarm {
    char region[NAME_SIZE]; /* the AWS region that has the CloudWatch alarm */
    char name[URL_SIZE];
    char account[NAME_SIZE]; /* the AWS account in the alarm's ARN; "" if no ARN was given */
};

/* Reasons why the state of a CloudWatch alarm may be a poor measure of the service's health.
 * `noctuactl ready` warns about them. They never change a node's vote. */
enum source_doubt {
    SOURCE_ACTIONS_DISABLED, /* the alarm has actions, and somebody has switched them off */
    SOURCE_SUPPRESSOR,       /* another alarm suppresses this one's actions, but not its state */
    SOURCE_SCALES,           /* the alarm triggers a scaling policy */
    SOURCE_PARTIAL_DATA,     /* CloudWatch evaluates only a part of the alarm's data */
    SOURCE_NOT_EVALUATED,    /* CloudWatch fails to evaluate the alarm */
    SOURCE_IDLE_ALARM,       /* the alarm is in ALARM, and a mere lack of traffic may be why */
    /* CloudWatch's request quota prevents the node from polling the alarm as often as the check's
     * interval requires. */
    SOURCE_ASKED_LATE,
    SOURCE_DOUBT_COUNT
};

struct source_doubts {
    uint32_t kinds;  /* one bit for each enum source_doubt */
    uint32_t hold_s; /* how long the alarm can stay in ALARM after its cause ends; 0 if unknown */
};

/* Parses a reference to a CloudWatch alarm. `text` is either the name of an alarm in `region`, or
 * an ARN, which includes its own region. Returns false if the text begins like an ARN, but isn't
 * the ARN of an alarm. */
bool source_parse_alarm(const char *text, const char *region, struct source_alarm *ret);

#endif
