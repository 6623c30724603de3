/* A time zone's rule, from its name. The leader reads it once, when a spec is applied, and the rule
 * is committed with the spec. */
#ifndef YAML_TIME_ZONE_H
#define YAML_TIME_ZONE_H

#include <stdbool.h>

#include "core/spec.h"

#define TIME_ZONE_DIRECTORY "/usr/share/zoneinfo"

/* "Europe/Berlin", as this machine's time zone database has it. "UTC" needs no database. Returns
 * NULL, or what is wrong with the name, as the rest of a sentence. */
const char *time_zone_read(const char *name, struct spec_time_zone *ret);

/* A rule as POSIX writes it, and as each file of the database ends (RFC 8536, 3.3):
 * "CET-1CEST,M3.5.0,M10.5.0/3". Leaves the name as it is. False: core can't follow this rule, and
 * *ret is undefined. */
bool time_zone_parse_rule(const char *text, struct spec_time_zone *ret);

#endif
