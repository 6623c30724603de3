/* What a source of the spec (core/spec.h) comes to in one region. Pure. */
#ifndef YAML_SOURCES_H
#define YAML_SOURCES_H

#include <stdbool.h>

#include "core/spec.h"

/* False: the query is too long with that region's name in it. */
bool source_expand_query(const struct check_source *source, const char *region,
                         char ret_query[QUERY_SIZE]);

struct source_alarm {
    char region[NAME_SIZE]; /* where CloudWatch is asked */
    char name[URL_SIZE];
};

/* `text` is the name of an alarm in `region`, or an ARN, which names a region of its own. False: it
 * begins like an ARN, and is not an alarm's. */
bool source_parse_alarm(const char *text, const char *region, struct source_alarm *ret);

#endif
