/* A source is a check that asks Prometheus or CloudWatch (core/spec.h). These pure functions give a
 * source's query or alarm for one region. */
#ifndef CONFIG_SOURCES_H
#define CONFIG_SOURCES_H

#include <stdbool.h>

#include "core/spec.h"

/* Replaces $region in the query. Returns false if the result is too long. */
bool source_expand_query(const struct check_source *source, const char *region,
                         char ret_query[QUERY_SIZE]);

struct source_alarm {
    char region[NAME_SIZE]; /* where CloudWatch is asked */
    char name[URL_SIZE];
    char account[NAME_SIZE]; /* from the ARN; "" for a plain name */
};

/* The reasons why the state of a CloudWatch alarm may not mean what a check takes it to mean.
 * `noctuactl ready` warns of them. They never change a vote. */
enum source_doubt {
    SOURCE_ACTIONS_DISABLED, /* the alarm has actions, and somebody has switched them off */
    SOURCE_SUPPRESSOR,       /* another alarm suppresses its actions, but not its state */
    SOURCE_SCALES,           /* it triggers a scaling policy */
    SOURCE_PARTIAL_DATA,
    SOURCE_NOT_EVALUATED,
    SOURCE_IDLE_ALARM, /* it is in ALARM, and a lack of traffic can cause or keep that state */
    SOURCE_ASKED_LATE, /* the quota keeps the node from asking at the check's interval */
    SOURCE_DOUBT_COUNT
};

struct source_doubts {
    uint32_t kinds;  /* one bit for each enum source_doubt */
    uint32_t hold_s; /* how long ALARM can outlast its cause; 0 if that is unknown */
};

/* `text` is the name of an alarm in `region`, or an ARN, which names its own region. Returns false
 * if the text begins like an ARN, but is not the ARN of an alarm. */
bool source_parse_alarm(const char *text, const char *region, struct source_alarm *ret);

#endif
