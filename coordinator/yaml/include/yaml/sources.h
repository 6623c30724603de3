/* A source is a check that asks Prometheus or CloudWatch (core/spec.h). These pure functions give a
 * source's query or alarm for one region. */
#ifndef YAML_SOURCES_H
#define YAML_SOURCES_H

#include <stdbool.h>

#include "core/spec.h"

/* Replaces $region in the query. Returns false if the result is too long. */
bool source_expand_query(const struct check_source *source, const char *region,
                         char ret_query[QUERY_SIZE]);

struct source_alarm {
    char region[NAME_SIZE]; /* where CloudWatch is asked */
    char name[URL_SIZE];
};

/* `text` is the name of an alarm in `region`, or an ARN, which names its own region. Returns false
 * if the text begins like an ARN, but is not the ARN of an alarm. */
bool source_parse_alarm(const char *text, const char *region, struct source_alarm *ret);

#endif
