/* Turns the concerns that have an alarm into pages. */
#ifndef MAIN_ALARMS_H
#define MAIN_ALARMS_H

#include "node.h"

/* Times are CLOCK_BOOTTIME. */
struct paging {
    uint64_t readiness_ms; /* of the last look at `not_ready` */
    uint64_t last_word_ms; /* of the last look for one */
    uint64_t upgrade_ms;   /* when the version before may last have paged; 0: it hasn't */
    uint64_t old_keys;     /* alarms whose key of that version may be open, as bits */
};

void node_begin_alarms(struct noctuad *node);
/* The facts that a page goes by. */
void node_alarm_facts(struct noctuad *node, struct facts *ret);
void node_look_at_alarms(struct noctuad *node, const struct facts *facts);

#endif
