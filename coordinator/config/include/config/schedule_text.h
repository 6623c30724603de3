/* The time of a runbook or backup as people write it: "03:00", "sun 04:00", "mon-fri 03:00",
 * "2nd tue 03:00", "day 15 of jan,jul 03:00". */
#ifndef CONFIG_SCHEDULE_TEXT_H
#define CONFIG_SCHEDULE_TEXT_H

#include "core/spec.h"

#define SCHEDULE_TEXT_SIZE 192

/* Returns false if the text is no schedule. *ret is undefined then. */
bool schedule_parse(const char *text, struct spec_schedule *ret);
/* Writes a schedule as people write it, which may also be "every 1h". Writes "" if the runbook has
 * no schedule. Returns `text`. */
const char *schedule_format(const struct spec_schedule *schedule, char text[SCHEDULE_TEXT_SIZE]);
/* Like schedule_format, but adds the moves that start the runbook: "every 1h, after failover". */
const char *schedule_format_starts(const struct spec_runbook *runbook,
                                   char text[SCHEDULE_TEXT_SIZE]);

#endif
