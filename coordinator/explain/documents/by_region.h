/* Groups the concerns of `status` when one outage has many services. Only by_region.c uses the
 * members of these structures. */
#ifndef EXPLAIN_BY_REGION_H
#define EXPLAIN_BY_REGION_H

#include <jansson.h>

#include "explain/concern.h"
#include "explain/outlook.h"

#define REGIONS_NAMED_MAX 3 /* the most regions that the summary of `status` names */

/* What happens to a service during the outage of its region. The summary lists the services in the
 * order of these values. */
enum fate { BLOCKED, STUCK, STAYS, WAITS, WILL_ASK, WILL_MOVE, MOVING, MOVED, FATE_COUNT };

/* A set of services, of which only the count and the index of the first service are kept. */
struct some {
    uint32_t count, first;
};

/* The counts from which the summary of `status` is written. `all` counts the services that each
 * region's outage affects, and `by_fate` splits that count by what happens to the services.
 * `regions` lists the regions that the summary names. */
struct tally {
    struct some all[REGION_MAX], by_fate[REGION_MAX][FATE_COUNT];
    /* The services that the summary mentions as "also need attention": they have an urgent concern
     * that the outages of the named regions don't explain. */
    struct some others;
    uint32_t regions[REGIONS_NAMED_MAX], region_count;
    bool is_counted[SERVICE_MAX];
    /* For each region, the service whose automatic failover will begin first. */
    uint32_t soonest[REGION_MAX];
};

struct grouping {
    const struct facts *facts;
    const struct outlook *outlooks;
    /* Maps each key of write_likeness to the position of its group's example, as a JSON number. All
     * concerns of a group hold a reference to the same number, so choosing a new example also
     * updates the earlier concerns. */
    json_t *examples;
    json_t *example_services; /* maps the same keys to the example's service */
    struct tally tally;
    bool is_urgent[SERVICE_MAX];
};

/* Groups the concerns of `status`, and adds these keys:
 * - `approvals` [{region, command, services [{name, to, epoch, lag_ms}]}]: the failovers that wait
 *   for approval, by the region that they leave. `epoch` is the one that the move would get.
 * - in each concern, `alike`: the position of the concern that stands for all that say the same
 *   of a service. It is the first of them, or the one with the shortest countdown.
 * - in each concern, `command_for_all`: the approval or the veto for several services, or null.
 * If an outage has many services, replaces the summary by one that counts them. */
void grouping_init(struct grouping *grouping, const struct facts *facts,
                   const struct outlook *outlooks);
/* Call this for each shown concern in turn. `row` is its JSON object, and is at `position`. */
void grouping_add(struct grouping *grouping, const struct concern *concern, size_t position,
                  json_t *row);
/* Completes a `status` that has its summary, and releases what `grouping` holds. `is_urgent` says
 * whether that summary is about a concern of level NOW. */
void grouping_complete(struct grouping *grouping, bool is_urgent, json_t *status);

#endif
