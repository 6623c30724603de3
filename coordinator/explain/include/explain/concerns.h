/* A concern is one thing that a person should know, such as an outage or a veto. The output of
 * `status`, its exit code with `--check`, metrics and alarms are all made from the list of
 * concerns; no other code decides whether something is wrong. Each kind of concern is a row of the
 * table in concerns/concerns.c.
 *
 * The functions are pure: the same facts give the same concerns. The code that raises alarms
 * measures how long a concern has lasted. */
#ifndef EXPLAIN_CONCERNS_H
#define EXPLAIN_CONCERNS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "explain/facts.h"
#include "base/alarm.h"

#define CONCERN_KIND_MAX 64
#define CONCERN_TEXT_SIZE 512

enum concern_level {
    CONCERN_KNOW, /* nobody has to act */
    /* A person must act if the problem lasts. The level becomes CONCERN_NOW once the concern's
     * alarm has been sent. */
    CONCERN_SOON,
    CONCERN_NOW /* a person must look: `status --check` fails */
};

/* A kind of concern, as docs/reference/alarms.md lists it. `meaning` and `remedy` are Markdown. In
 * them, "{name}" is a placeholder for the command that has this name in base/advice.def. */
struct concern_kind {
    const char *word;
    enum concern_level level;
    enum alarm alarm;
    const char *meaning;
    const char *remedy; /* what to do; NULL if there is an alarm, whose remedy is in alarms.def */
};

/* Returns the kind of concern in row number `kind` of the table in concerns/concerns.c, or NULL if
 * `kind` is past the last row. */
const struct concern_kind *concern_kind_at(uint32_t kind);

struct concern {
    /* `kind` is the number of the concern's row in the table in concerns/concerns.c. It is below
     * CONCERN_KIND_MAX, and may differ between versions of Noctua. */
    uint32_t kind;
    const char *word; /* "BLOCKED", "vetoed" */
    enum concern_level level;
    /* The service's index in the spec; NONE_INDEX if the concern is about the group or about all
     * services. */
    uint32_t service;
    uint32_t region;        /* the region that is down or that a move leaves, or NONE_INDEX */
    uint64_t since_wall_ms; /* 0 if unknown */

    enum alarm alarm;       /* ALARM_NONE if this node raises no alarm for the concern */
    uint32_t page_after_ms; /* how long the concern must last without a break before it pages */
    /* Lets an open alarm page people a second time, when something new has happened. The alarm
     * pages again whenever `news` is greater than it was at the alarm's last page. If `news` stays
     * 0, the alarm pages only once. */
    uint64_t news;
    /* True if a person has already rejected or vetoed the failover for this outage. The concern
     * then pages only if no other alarm has paged for the outage. */
    bool told_once;
    /* True if the concern is left out of what people are shown. A hidden concern still raises its
     * alarm and keeps it open. */
    bool hidden;

    /* A sentence that anybody can understand on its own: "shop is between two regions." */
    char sentence[CONCERN_TEXT_SIZE];
    /* These three fields split a `sentence` that ends with a command, such as "shop is moving. To
     * stop it: noctuactl cancel shop". The first `statement_length` bytes are the statement ("shop
     * is moving"), `purpose` is "To stop it", and the command begins at `command_offset`. If the
     * sentence has no command, `purpose` is NULL. */
    size_t statement_length, command_offset;
    const char *purpose;
    /* The details, to be shown after the service's name. They have no full stop. */
    char text[CONCERN_TEXT_SIZE];
    /* A command line that would help a person in the present situation; "" if there is none. */
    char command[CONCERN_TEXT_SIZE];
};

/* Receives each concern that is found. The concern is valid only during the call. */
typedef void (*concern_visit)(void *context, const struct concern *concern);

/* Visits every concern, the most urgent first. Several concerns may have the same alarm and
 * service, and even the same kind. */
void concerns_each(const struct facts *facts, concern_visit visit, void *context);
/* Visits only the concerns whose alarm is in `alarms`, a mask of ALARM_BIT values. Asking for
 * ALARM_NOT_READY is expensive, because it simulates a failover of each service
 * (explain/rehearsal.h). The other alarms cost little while all is well. */
void concerns_of_alarms(const struct facts *facts, uint64_t alarms, concern_visit visit,
                        void *context);
/* Visits only the concerns of one service, and those of the group. */
void concerns_of_service(const struct facts *facts, uint32_t service, concern_visit visit,
                         void *context);

/* Returns whether this node knows enough to find the concerns that raise `alarm` for the service,
 * or for the group if `service` is NONE_INDEX. If it returns false, a problem may exist although
 * the node finds no concern. For example, only the leader knows all nodes' clocks and reads the
 * targets, and a node that is replaying its log knows only the past. */
bool concerns_can_tell(const struct facts *facts, enum alarm alarm, uint32_t service);

/* Writes the concern as the one-line text of an alarm: "shop: us-east-1 is down; noctuactl approve
 * shop". If `size` is too small, the description is cut short so that the command stays whole. */
void concern_line(const struct facts *facts, const struct concern *concern, char *line,
                  size_t size);

const char *concern_level_text(enum concern_level level);

#endif
