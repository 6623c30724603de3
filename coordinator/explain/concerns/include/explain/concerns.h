/* Finds the concerns (explain/concern.h), the things that a person should know. The output of
 * `status`, its exit code with `--check`, metrics and alarms are all made from the list of
 * concerns; no other code decides whether something is wrong. Each kind of concern is a row of the
 * table in concerns/concerns.c.
 *
 * The functions are pure: the same facts give the same concerns. The code that raises alarms
 * measures how long a concern has lasted. */
#ifndef EXPLAIN_CONCERNS_H
#define EXPLAIN_CONCERNS_H

#include <stddef.h>
#include <stdint.h>

#include "explain/concern.h"
#include "explain/facts.h"
#include "base/alarm.h"
#include "explain/outlook.h"

#define CONCERN_KIND_MAX 96

/* A kind of concern, as docs/reference/alarms.md lists it. `meaning` and `remedy` are Markdown. In
 * them, "{name}" is a placeholder for the command that has this name in base/advice.def. */
struct concern_kind {
    const char *word;
    enum concern_level level;
    enum alarm alarm;
    const char *meaning;
    /* What a person should do about the concern. It is NULL if the concern has an alarm, because
     * alarms.def then gives that advice. */
    const char *remedy;
};

/* Returns the kind of concern in row number `kind` of the table in concerns/concerns.c, or NULL if
 * `kind` is past the last row. */
const struct concern_kind *concern_kind_at(uint32_t kind);

/* Receives each concern that is found. The concern is valid only during the call. */
typedef void (*concern_visit)(void *context, const struct concern *concern);

/* Calls `visit` for every current concern, beginning with the most urgent. The callback may get
 * several concerns with the same alarm and the same service, and even of the same kind. */
void concerns_each(const struct facts *facts, concern_visit visit, void *context);
/* Visits only the concerns whose alarm is in `alarms`, a mask of ALARM_BIT values. Asking for
 * ALARM_NOT_READY is expensive, because it needs each service's forecast
 * (explain/outlook.h). The other alarms cost little while all is well. */
void concerns_of_alarms(const struct facts *facts, uint64_t alarms, concern_visit visit,
                        void *context);
/* Like concerns_each, for a caller that has the outlooks of all services, with their forecasts. */
void concerns_of_outlooks(const struct facts *facts, const struct outlook *outlooks,
                          concern_visit visit, void *context);
/* Visits only the concerns of the outlook's service, and those of the group. */
void concerns_of_service(const struct facts *facts, const struct outlook *outlook,
                         concern_visit visit, void *context);

/* Returns whether this node has the information that it needs to decide whether `alarm` is due for
 * the service. Pass NONE_INDEX as `service` to ask about the whole group. If the result is false,
 * the problem may exist even though this node finds no concern. For example, a follower knows
 * neither the other nodes' clocks nor the state of the targets, and a node that is replaying its
 * log knows only the past. */
bool concerns_can_tell(const struct facts *facts, enum alarm alarm, uint32_t service);

/* Writes the concern as the one-line text of an alarm, which ends with the command, and returns the
 * length of what stands before that end. If `size` is too small, the description is cut short so
 * that the command stays whole. */
size_t concern_line(const struct facts *facts, const struct concern *concern, char *line,
                    size_t size);

/* Writes the concern's text, sentence and command for the outage in concern->outlook. All concerns
 * about outages call this function, and so does `noctuactl explain`. */
void concern_describe_outage(const struct facts *facts, struct concern *concern);

/* The row ERRORS of the table. `noctuactl explain` calls it too. */
bool concern_errors(const struct facts *facts, uint32_t service, struct concern *concern);

/* Returns what people see in place of a concern's word. Scripts read the word, so it can't change
 * even where it is hard to understand. */
const char *concern_title(const char *word);

const char *concern_level_text(enum concern_level level);

#endif
