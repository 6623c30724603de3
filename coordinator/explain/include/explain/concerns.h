/* The one judgement of how things stand. A concern is one thing that a person should know. Screens,
 * `status --check`, metrics and pages are all made from this list; no other place decides whether
 * something is wrong. Each kind of concern is a row of the table in concerns.c.
 *
 * Pure: the same facts give the same concerns. Whoever pages keeps the stopwatches. */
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
    CONCERN_SOON, /* a person must act if it lasts; it becomes NOW once it has been paged */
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

/* NULL after the last kind. */
const struct concern_kind *concern_kind_at(uint32_t kind);

struct concern {
    uint32_t kind;    /* its row, below CONCERN_KIND_MAX; differs between versions */
    const char *word; /* "BLOCKED", "vetoed" */
    enum concern_level level;
    uint32_t service;       /* place in the spec; NONE_INDEX: the group, or all services */
    uint32_t region;        /* that is down, or that a move leaves; else NONE_INDEX */
    uint64_t since_wall_ms; /* 0: not known */

    enum alarm alarm;       /* ALARM_NONE: this node doesn't page it */
    uint32_t page_after_ms; /* for so long (kind, service) must hold without a break */
    uint64_t news; /* higher than that of the last page of its incident: it pages again; 0: never */
    bool told_once; /* a person has decided about this outage: page only if nobody was */
    bool hidden;    /* keeps its alarm open; screens leave it out */

    char sentence[CONCERN_TEXT_SIZE]; /* by itself, for anybody: "shop is between two regions." */
    char text[CONCERN_TEXT_SIZE];     /* the details, behind the service's name; no full stop */
    char command[CONCERN_TEXT_SIZE];  /* what helps, tried on the facts; "": no command does */
};

/* The concern lives as long as the call. */
typedef void (*concern_visit)(void *context, const struct concern *concern);

/* Every concern, loudest first. Several may have the same alarm and service, also the same kind. */
void concerns_each(const struct facts *facts, concern_visit visit, void *context);
/* Only those that have one of these alarms (ALARM_BIT). ALARM_NOT_READY costs a rehearsal for each
 * service; the others cost little while all is well. */
void concerns_of_alarms(const struct facts *facts, uint64_t alarms, concern_visit visit,
                        void *context);
/* Only those of one service, and of the group. */
void concerns_of_service(const struct facts *facts, uint32_t service, concern_visit visit,
                         void *context);

/* Whether this node would find the alarm's concerns about the service (NONE_INDEX: the group) if
 * there were any. False: their absence says nothing. Only the leader hears all clocks and reads
 * targets, and a node that replays its log knows only the past. */
bool concerns_can_tell(const struct facts *facts, enum alarm alarm, uint32_t service);

/* For a page: "shop: us-east-1 is down; noctuactl approve shop". Where the room is too small, the
 * text is cut and the command stays whole. */
void concern_line(const struct facts *facts, const struct concern *concern, char *line,
                  size_t size);

const char *concern_level_text(enum concern_level level);

#endif
