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
    /* The last entry that shows that this node may have been cut off: LEADER, its own EXPIRE, or
     * the end of a snapshot. */
    uint64_t rejoined_index;
    bool is_masked;       /* the last report gave all opinions as unknown */
    uint64_t unmasked_ms; /* CLOCK_BOOTTIME when that last ended; 0: never */
};

void node_build_report(struct noctuad *node);
/* What the probes of node_probe_by_disk have found. This report is for people, and is never sent.
 * False: the probes go by the applied spec. */
bool node_report_by_disk(struct noctuad *node, const struct state *on_disk, struct report *ret);
/* A SUSPECT (or a restored state with one) is seen: its stopwatch starts. */
void node_note_windows(struct noctuad *node);
/* Call it for each applied command, and with NULL for a snapshot. */
void node_note_rejoining(struct noctuad *node, const struct command *command);
/* Whether the leader may need a report from after the last TICK to decide a move. */
bool node_has_open_window(const struct noctuad *node);

#endif
