/* The replica sets of the spec: watched here, told in reports, and a check of each region. */
#ifndef MAIN_WATCHING_H
#define MAIN_WATCHING_H

#include "node.h"

struct watching {
    uint32_t roster_proposals; /* under way */
};

enum error_code node_start_watching(struct noctuad *node, struct error *error);
/* Each second: gives the watchers the members that the group knows; a leader commits new ones. */
void node_share_rosters(struct noctuad *node);
/* Each second: tells the inspector which config each set has. */
void node_notice_configs(struct noctuad *node);
/* What this node knows of them, for its report and its endpoints. */
void node_report_sets(const struct noctuad *node, struct report *ret);
void node_primaries(const struct noctuad *node, struct primary_facts ret[SERVICE_MAX]);

#endif
