/* Builds the view that the endpoint thread answers from. */
#ifndef MAIN_PUBLISHING_H
#define MAIN_PUBLISHING_H

#include "endpoints/view.h"
#include "node.h"

struct publishing {
    struct view *view;     /* the last one, for its documents */
    uint64_t documents_ms; /* CLOCK_BOOTTIME when /status and /metrics were rendered */
    struct probe_facts *probe_facts;
    uint32_t probe_count, probe_max;
    uint64_t probes_ms; /* when they were gathered */
};

/* Builds the view and hands it to the endpoint thread. False: a change of the routing answers is
 * left out, and waits for the disk. */
bool node_publish(struct noctuad *node);
void node_finish_publishing(struct noctuad *node);

#endif
