/* The inspector finds problems at targets before a move runs into them: records that point to
 * another region than the active one, changes by somebody else, and targets that can't be read.
 *
 * The leader slowly reads the records and fences of each adopted service in turn, including those
 * of its replica set and latch. It pauses while any service moves, but for at most a minute. The
 * inspector changes nothing. Its findings appear in the log, in alarms, in `status` and in `ready`,
 * and the policy may start a repair because of them (core/repair.h). */
#ifndef WATCH_INSPECTOR_H
#define WATCH_INSPECTOR_H

#include <stdint.h>

#include "core/policy.h"
#include "core/dns.h"
#include "core/state.h"
#include "driver/driver.h"
#include "explain/facts.h"
#include "poller/poller.h"
#include "watch/name_watch.h"

/* The value of `inspection.zone` in a finding about a replica set. It can't be mistaken for a
 * zone's ID, because IDs have no spaces. */
#define INSPECTION_SET "replica set"

/* The finding about one target of one service. */
struct inspection {
    char service[NAME_SIZE], zone[DNS_NAME_SIZE];
    uint64_t epoch; /* the service's epoch when the target was read */

    /* True if the target was read during an operation that could still change it, such as an
     * automatic repair (see inspection_is_early). The finding is out of date once that operation
     * has ended. */
    bool is_early;

    /* The texts of `facts` are NULL here. They are kept in the three arrays, and
     * inspector_find_facts points to them. */
    struct target_facts facts;
    char words[REASON_SIZE], points_to[NAME_SIZE], ttl[REASON_SIZE];
    /* The region to which the wrong records point, as the bit 1 << (index of the region). It is set
     * only if the result is TARGET_ELSEWHERE and all wrong records point to that one region.
     * Otherwise it is 0. */
    uint16_t stray_to;

    /* These two are for a zone whose service has a latch. `are_pairs` is true if each record is a
     * Route 53 failover pair (a primary and a secondary record), which the latch requires.
     * `is_armed` is true if the secondary records point to the standby, so that writing the latch
     * would send users there. */
    bool are_pairs, is_armed;
    /* The ID of the Route 53 health check that decides whether the zone's failover pairs answer
     * with their primary or their secondary record. "" unless one single check decides that for all
     * pairs. */
    char check_id[NAME_SIZE];
};

/* Returns true during two operations: an automatic repair that is still changing records, and a
 * switchover that still waits for its replicas. The inspector keeps reading the service's targets
 * during these operations. It marks such findings as "early", because the operation may still
 * change the targets. */
static inline bool inspection_is_early(const struct service *service) {
    return execution_is_preparing(&service->execution) ||
           execution_is_repairing(&service->execution);
}

/* Returns true if the finding is still valid, which means that no operation can have changed the
 * target since it was read. */
static inline bool inspection_is_current(const struct inspection *found,
                                         const struct service *service) {
    return found->epoch == service->epoch && (!found->is_early || inspection_is_early(service));
}

struct inspector;

/* Creates the poller (poller/poller.h). The poller reads all targets in a round, and pauses for
 * options->every_ms between two rounds. But it reads a service's targets soon after the service has
 * moved or was adopted. Each reading of a zone is passed on to `names`, unless that is NULL. */
struct inspector *inspector_create(const struct poller_options *options, struct name_watch *names);
/* Tells the inspector which version of the MongoDB config a majority of the members of the
 * service's replica set have. Call this each second. When the version changes, the inspector reads
 * the set's fence at once. */
void inspector_see_config(struct inspector *inspector, uint32_t service, uint64_t version);
/* Returns the last finding about a service's target, or NULL if there is none yet. `zone` is a
 * zone's ID, INSPECTION_SET or LATCH_NAME. */
const struct inspection *inspector_find(const struct inspector *inspector, const char *service,
                                        const char *zone);
/* Gives that finding if it is still valid, and else the result TARGET_NOT_READ. A `zone` of NULL
 * stands for the replica set. The texts are valid until control returns to the event loop. */
void inspector_find_facts(const struct inspector *inspector, const char *service, const char *zone,
                          struct target_facts *ret);
/* Fills in input->newest_fences, and input->fence_epochs from the fences of the service's own
 * incarnation. An epoch above the service's shows that the group has forgotten some operations, for
 * example because its disks were restored from older copies. */
void inspector_add_fences(const struct inspector *inspector, struct policy_input *input);
/* Reports the zones whose records point to a wrong region. ret[service][region] is a bitmask of the
 * service's zones. The function sets a zone's bit if all of the zone's wrong records point to that
 * region. It never clears a bit. The result is used as policy_input.stray_zones (core/policy.h). */
void inspector_stray_zones(const struct inspector *inspector, uint8_t ret[SERVICE_MAX][REGION_MAX]);

#endif
