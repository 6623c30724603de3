/* Builds the report that this node sends to the leader. Changes nothing outside. */
#ifndef MAIN_REPORTING_H
#define MAIN_REPORTING_H

#include "node.h"

/* A window as this node's own stopwatch knows it. */
struct seen_window {
    uint64_t suspect_index;
    uint64_t seen_ms; /* CLOCK_BOOTTIME when its SUSPECT was applied here */
};

struct reporting {
    struct report report; /* the last one built */
    struct seen_window windows[SERVICE_MAX];
};

void node_build_report(struct noctuad *node);
/* A SUSPECT (or a restored state with one) is seen: its stopwatch starts. */
void node_note_windows(struct noctuad *node);

#endif
