/* Searches the leader's last readings of a service's targets. */
#ifndef EXPLAIN_TARGET_READINGS_H
#define EXPLAIN_TARGET_READINGS_H

#include "explain/facts.h"

/* `zone` is the zone's ID, NULL for the replica set, or LATCH_NAME. */
struct found_target {
    const char *zone;
    struct target_facts target;
};

/* Finds the service's first target whose last reading has this result, such as TARGET_FOREIGN. The
 * zones come first, then the replica set if it has a fence, and then the latch if `with_latch` is
 * true. On a follower, every reading has the result TARGET_NOT_READ. */
bool targets_find_result(const struct facts *facts, uint32_t service, unsigned result,
                         bool with_latch, struct found_target *ret);

/* Whether the leader has read each of the service's DNS zones, and its replica set if that has a
 * fence, during the service's current epoch. It does so within seconds of its election and of each
 * move. */
bool targets_are_read(const struct facts *facts, uint32_t service);
/* Whether this node can read all of the service's targets: its zones, its replica set and its
 * latch. False if the last reading of any of them failed, and on a node that doesn't lead, because
 * only the leader reads targets. A target that hasn't been read yet counts as readable. */
bool targets_are_readable(const struct facts *facts, uint32_t service);

#endif
