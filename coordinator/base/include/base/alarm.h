/* The kinds of alarms, for which a person is paged. explain/concerns.h decides when an alarm's
 * condition holds, and notify/pager.h delivers the alarm. */
#ifndef BASE_ALARM_H
#define BASE_ALARM_H

#include <stdint.h>

enum alarm {
    ALARM_NONE,
#define X(name, word, judge, doc, remedy) ALARM_##name,
#include "base/alarms.def"
#undef X
    ALARM_COUNT
};

/* Sets of alarms are the bits of a uint64_t. */
#define ALARM_BIT(alarm) (UINT64_C(1) << (alarm))

enum alarm_judge {
    ALARM_BY_ALL,    /* every node knows whether the alarm holds */
    ALARM_BY_LEADER, /* only the leader knows */
    ALARM_BY_ONE     /* the alarm is about one node, and only that node knows */
};

/* When a person must act on an alarm. The most urgent value comes first. */
enum urgency {
    URGENCY_NOW,
    URGENCY_SOON, /* by day */
    URGENCY_KNOW, /* not at all */
    URGENCY_COUNT
};

/* Returns "now", "soon" or "know". */
static inline const char *urgency_word(enum urgency urgency) {
    return urgency == URGENCY_NOW ? "now" : urgency == URGENCY_SOON ? "soon" : "know";
}

/* These functions return the columns of alarms.def. `alarm` must not be ALARM_NONE. */
const char *alarm_word(enum alarm alarm);
const char *alarm_doc(enum alarm alarm);
enum alarm_judge alarm_judge(enum alarm alarm);

#endif
