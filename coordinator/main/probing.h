/* Gives the probes the check addresses of the committed spec. */
#ifndef MAIN_PROBING_H
#define MAIN_PROBING_H

#include "node.h"

struct probing {
    uint64_t spec_index;          /* what the probes are configured for; UINT64_MAX: nothing */
    uint64_t failed_spec_index;   /* the spec that they couldn't be configured for; logged once */
    uint32_t active[SERVICE_MAX]; /* the region, as it was then */
    uint32_t cold[SERVICE_MAX];   /* likewise: capacity_probed_regions() */
    uint32_t feature_level;       /* likewise */
    bool is_from_disk;            /* node_probe_by_disk has configured the probes */
};

/* The probes count as not configured. */
void node_init_probing(struct noctuad *node);
/* Brings the probes in line with the spec, the active regions and the feature level. */
void node_configure_probes(struct noctuad *node);
/* ... when other regions than before have members of a replica set. */
void node_configure_checks(struct noctuad *node);
/* A node that starts without a quorum applies nothing after its snapshot, so its log may hold a
 * newer spec or another active region. This configures the probes by that state until the next
 * entry is applied. The state may be uncommitted, so the probes count as not configured, and the
 * node casts no vote. */
void node_probe_by_disk(struct noctuad *node, const struct state *on_disk);

#endif
