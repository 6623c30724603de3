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
    /* What a person should do about the concern. It is NULL if the concern has an alarm, because
     * alarms.def then gives that advice. */
    const char *remedy;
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
    /* The region that the concern is about: the one that is down, or the one that a move leaves. It
     * is NONE_INDEX if there is no such region. */
    uint32_t region;
    uint64_t since_wall_ms; /* 0 if unknown */

    /* The alarm that this node raises for the concern, or ALARM_NONE if it raises none. */
    enum alarm alarm;
    /* The alarm is only sent once the concern has lasted this long without a break. */
    uint32_t page_after_ms;
    /* A number that rises when something new happens while the alarm is open, such as the epoch of
     * the latest repair. Normally an alarm pages people only once. It pages them again if this
     * number is greater than it was when the alarm last paged. */
    uint64_t news;
    /* True if a person has rejected or vetoed the failover for this outage. That person knows about
     * the outage already. So this concern's alarm is only sent if no other alarm has been sent for
     * the same outage. */
    bool told_once;
    /* True if the concern is left out of what people are shown. A hidden concern still raises its
     * alarm and keeps it open. */
    bool hidden;

    /* A complete sentence about the concern that can be understood without any context, for example
     * "shop is between two regions." */
    char sentence[CONCERN_TEXT_SIZE];
    /* The next three fields locate the parts of the string `sentence`, if it ends with a command.
     * Take "shop is moving. To stop it: noctuactl cancel shop" as an example. `statement_length` is
     * the length of "shop is moving", `purpose` is "To stop it", and `command_offset` is the
     * position of "noctuactl". If the sentence has no command, `purpose` is NULL. */
    size_t statement_length, command_offset;
    const char *purpose;
    /* The details of the concern, which are shown after the service's name. This text doesn't end
     * with a full stop. */
    char text[CONCERN_TEXT_SIZE];
    /* A command line that would help a person in the present situation; "" if there is none. */
    char command[CONCERN_TEXT_SIZE];
};

/* Receives each concern that is found. The concern is valid only during the call. */
typedef void (*concern_visit)(void *context, const struct concern *concern);

/* Calls `visit` for every current concern, beginning with the most urgent. The callback may get
 * several concerns with the same alarm and the same service, and even of the same kind. */
void concerns_each(const struct facts *facts, concern_visit visit, void *context);
/* Visits only the concerns whose alarm is in `alarms`, a mask of ALARM_BIT values. Asking for
 * ALARM_NOT_READY is expensive, because it simulates a failover of each service
 * (explain/rehearsal.h). The other alarms cost little while all is well. */
void concerns_of_alarms(const struct facts *facts, uint64_t alarms, concern_visit visit,
                        void *context);
/* Visits only the concerns of one service, and those of the group. */
void concerns_of_service(const struct facts *facts, uint32_t service, concern_visit visit,
                         void *context);

/* Returns whether this node has the information that it needs to decide whether `alarm` is due for
 * the service. Pass NONE_INDEX as `service` to ask about the whole group. If the result is false,
 * the problem may exist even though this node finds no concern. For example, a follower knows
 * neither the other nodes' clocks nor the state of the targets, and a node that is replaying its
 * log knows only the past. */
bool concerns_can_tell(const struct facts *facts, enum alarm alarm, uint32_t service);

/* Writes the concern as the one-line text of an alarm: "shop: us-east-1 is down; noctuactl approve
 * shop". If `size` is too small, the description is cut short so that the command stays whole. */
void concern_line(const struct facts *facts, const struct concern *concern, char *line,
                  size_t size);

const char *concern_level_text(enum concern_level level);

#endif
