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
    CONCERN_SOON, /* a person must act if it lasts; becomes CONCERN_NOW once it has paged */
    CONCERN_NOW   /* a person must look: `status --check` fails */
};

/* A kind of concern, as docs/reference/alarms.md lists it. The texts are Markdown, in which {name}
 * stands for that command of base/advice.def. */
struct concern_kind {
    const char *word;
    enum concern_level level;
    enum alarm alarm;
    const char *meaning;
    const char *remedy; /* what to do; NULL if there is an alarm, whose remedy is in alarms.def */
};

/* Returns the kind in this row of the table, or NULL after the last row. */
const struct concern_kind *concern_kind_at(uint32_t kind);

struct concern {
    uint32_t kind;    /* the row in the table, below CONCERN_KIND_MAX; differs between versions */
    const char *word; /* "BLOCKED", "vetoed" */
    enum concern_level level;
    /* Index in the spec; NONE_INDEX if the concern is about the group or all services. */
    uint32_t service;
    uint32_t region;        /* the region that is down or that a move leaves, or NONE_INDEX */
    uint64_t since_wall_ms; /* 0 if unknown */

    enum alarm alarm;       /* ALARM_NONE if this node raises no alarm for the concern */
    uint32_t page_after_ms; /* how long the concern must last without a break before it pages */
    /* An open incident pages again when this number exceeds the number at its last page. 0 never
     * pages again. */
    uint64_t news;
    /* A person has already decided about this outage, so page only if nobody was paged for it. */
    bool told_once;
    bool hidden; /* the concern keeps its alarm open, but isn't shown to people */

    /* A sentence that anybody can understand on its own: "shop is between two regions." */
    char sentence[CONCERN_TEXT_SIZE];
    /* The details, to be shown after the service's name. They have no full stop. */
    char text[CONCERN_TEXT_SIZE];
    /* A command that helps, checked against the facts; "" if there is none. */
    char command[CONCERN_TEXT_SIZE];
};

/* Receives each concern that is found. The concern is valid only during the call. */
typedef void (*concern_visit)(void *context, const struct concern *concern);

/* Visits every concern, the most urgent first. Several concerns may have the same alarm and
 * service, and even the same kind. */
void concerns_each(const struct facts *facts, concern_visit visit, void *context);
/* Visits only the concerns that have one of these alarms (a mask of ALARM_BIT). ALARM_NOT_READY
 * costs a rehearsal for each service; the other alarms cost little while all is well. */
void concerns_of_alarms(const struct facts *facts, uint64_t alarms, concern_visit visit,
                        void *context);
/* Visits only the concerns of one service, and those of the group. */
void concerns_of_service(const struct facts *facts, uint32_t service, concern_visit visit,
                         void *context);

/* Returns whether this node would find this alarm's concerns about the service (or the group, with
 * NONE_INDEX) if there were any. If not, their absence proves nothing. Only the leader hears all
 * clocks and reads the targets, and a node that is replaying its log knows only the past. */
bool concerns_can_tell(const struct facts *facts, enum alarm alarm, uint32_t service);

/* Writes the line for an alarm: "shop: us-east-1 is down; noctuactl approve shop". If `size` is too
 * small, the text is cut and the command stays whole. */
void concern_line(const struct facts *facts, const struct concern *concern, char *line,
                  size_t size);

const char *concern_level_text(enum concern_level level);

#endif
