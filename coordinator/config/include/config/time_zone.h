/* A time zone's rule, from its name. The leader reads it once, when a spec is applied, and the rule
 * is committed with the spec. */
#ifndef CONFIG_TIME_ZONE_H
#define CONFIG_TIME_ZONE_H

#include "core/spec.h"

#define TIME_ZONE_DIRECTORY "/usr/share/zoneinfo"

/* Reads the rule of a zone such as "Europe/Berlin" from this machine's time zone database. "UTC"
 * needs no database. Returns NULL, or the rest of a sentence that says what is wrong with the
 * name. */
const char *time_zone_read(const char *name, struct spec_time_zone *ret);

/* Parses a POSIX rule such as "CET-1CEST,M3.5.0,M10.5.0/3". Each file of the database ends with
 * such a rule (RFC 8536, 3.3). ret->name is not changed. Returns false if core can't follow the
 * rule, and *ret is undefined then. */
bool time_zone_parse_rule(const char *text, struct spec_time_zone *ret);

#endif
