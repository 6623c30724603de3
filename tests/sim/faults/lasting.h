/* Faults that last, and that nobody notices while the active region lives: what `ready` is there
 * to find (ready.h). */
#ifndef SIM_LASTING_H
#define SIM_LASTING_H

#include "sim.h"

#define LASTING_TABLE(X)                                                                           \
    X(NODE_DEAD, "node-dead")                                                                      \
    X(NODE_STOPPED, "node-stopped")                                                                \
    X(DISK_FULL, "disk-full")                                                                      \
    X(CLOCK_WRONG, "clock-wrong")                                                                  \
    X(LINK_CUT, "link-cut")                                                                        \
    X(LINK_ONE_WAY, "link-one-way")                                                                \
    X(REGION_UNSEEN, "region-unseen")                                                              \
    X(CHECKS_UNREACHED, "checks-unreached")                                                        \
    X(INSIDE_UNREACHED, "inside-unreached")                                                        \
    X(ZONES_UNREACHED, "zones-unreached")                                                          \
    X(ROUTE_BY_HOME, "route-by-home")                                                              \
    X(RECORD_CHANGED, "record-changed")                                                            \
    X(MEMBER_DEAD, "member-dead")                                                                  \
    X(MEMBER_LAGS, "member-lags")                                                                  \
    X(MEMBERS_CUT, "members-cut")                                                                  \
    X(CLUSTER_REFUSES, "cluster-refuses")                                                          \
    X(PEAK_UNREAD, "peak-unread")

enum lasting_fault {
#define X(name, text) LASTING_##name,
    LASTING_TABLE(X)
#undef X
        LASTING_COUNT
};

/* What has no place among the faults that end (world.h). Nodes are bits of their places. */
struct sim_lasting {
    uint32_t without_zones;  /* nodes whose requests to Route 53 fail */
    bool zones_hang;         /* ... by a time-out, else at once */
    uint32_t routed_by_home; /* nodes that lose Route 53 together with the active region */
    /* By node, bits of regions: where an allow list keeps it from the health checks; where it
     * reaches no member and no cluster. */
    uint32_t without_checks[SIM_NODE_MAX], without_inside[SIM_NODE_MAX];
};

const char *lasting_text(enum lasting_fault fault);
/* One that this world has the parts for. */
enum lasting_fault lasting_draw(struct sim *sim);
/* It must be there before the first spec. */
bool lasting_is_from_the_start(enum lasting_fault fault);
/* Where it strikes is drawn. The services are at home, in the first region. */
void lasting_plant(struct sim *sim, enum lasting_fault fault);
/* The active region dies: the routes through it end. */
void lasting_on_death_of_region(struct sim *sim);
/* Ends every fault that was planted. */
void lasting_mend(struct sim *sim);
/* Runs the world while half of every node's requests to Route 53 hang. Returns how often leadership
 * changed meanwhile. */
uint32_t lasting_hang_zones_for_all(struct sim *sim, uint32_t seconds);

#endif
