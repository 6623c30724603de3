/* The inspector finds problems at targets before a move runs into them: records that point to
 * another region than the active one, changes by somebody else, and targets that can't be read.
 *
 * The leader slowly reads the records and fences of each adopted service in turn, including those
 * of its replica set and latch. It pauses while any service moves, but for at most a minute. The
 * inspector changes nothing. Its findings appear in the log, in alarms, in `status` and in `ready`,
 * and the policy may start a repair because of them (core/repair.h). */
#ifndef WATCH_INSPECTOR_H
#define WATCH_INSPECTOR_H

#include <stdbool.h>
#include <stdint.h>

#include "core/dns.h"
#include "core/state.h"
#include "driver/driver.h"
#include "poller/poller.h"
#include "watch/name_watch.h"

enum inspection_result {
    /* This leader hasn't read the target yet, or not since the last move. */
    INSPECTION_NONE,

    INSPECTION_RIGHT,
    INSPECTION_FOREIGN, /* somebody else changed the fence or a record */
    /* The target couldn't be read, for example because this node has no credentials or got no
     * answer. A latch that isn't set up yet has this result too. */
    INSPECTION_UNREADABLE,
    /* The fence is right, but the records point to a region other than the active one. */
    INSPECTION_ELSEWHERE,
    /* The fence and the records are right, but Route 53 would refuse the change that a move
     * needs. */
    INSPECTION_IMMOVABLE,
};

/* The value of `inspection.zone` in a finding about a replica set. It can't be mistaken for a
 * zone's ID, because IDs have no spaces. */
#define INSPECTION_SET "replica set"

/* The finding about one target of one service. */
struct inspection {
    char service[NAME_SIZE], zone[DNS_NAME_SIZE];
    enum target_kind kind;
    uint64_t epoch; /* the service's epoch when the target was read */

    /* True if the target was read during an operation that could still change it, such as an
     * automatic repair (see inspection_is_early). The finding is out of date once that operation
     * has ended. */
    bool is_early;

    uint64_t read_ms; /* CLOCK_BOOTTIME */
    enum inspection_result result;
    char words[REASON_SIZE]; /* describes the problem; "" if the target is right */
    /* What a person should do about the problem. Valid only if `result` is INSPECTION_FOREIGN or
     * INSPECTION_ELSEWHERE. */
    enum target_remedy remedy;
    /* A region other than the active one to which some or all records point; "" if none is
     * known. */
    char points_to[NAME_SIZE];
    /* The region to which the wrong records point, as the bit 1 << (index of the region). It is set
     * only if `result` is INSPECTION_ELSEWHERE and all wrong records point to that one region.
     * Otherwise it is 0. */
    uint16_t stray_to;

    /* True if the epoch in the target's fence is higher than the service's epoch in the group's
     * state. */
    bool is_newer;

    /* True if the config that was read is older than the replica set's last forced config. This
     * means that the read reached the "old side": the members that the forced config left out. */
    bool of_old_side;

    /* The replica set's default write concern. Not used for other targets. */
    enum mongo_concern write_concern;

    /* A warning for people about a TTL that differs from the spec, or "". */
    char ttl[REASON_SIZE];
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
 * moved or was adopted. The caller closes the drivers. */
struct inspector *inspector_create(const struct poller_options *options,
                                   struct driver *const drivers[TARGET_KIND_COUNT]);
/* Makes the inspector pass each reading of a zone on to the name watch. */
void inspector_share_readings(struct inspector *inspector, struct name_watch *names);
/* Tells the inspector which version of the MongoDB config a majority of the members of the
 * service's replica set have. Call this each second. When the version changes, the inspector reads
 * the set's fence at once. */
void inspector_see_config(struct inspector *inspector, uint32_t service, uint64_t version);
/* Returns the last finding about a service's target, or NULL if there is none yet. `zone` is a
 * zone's ID, INSPECTION_SET or LATCH_NAME. */
const struct inspection *inspector_find(const struct inspector *inspector, const char *service,
                                        const char *zone);
/* Writes to `ret`, for each service, the newest epoch that was read in its fences, or 0 if no fence
 * was read. Fences of other incarnations of the group are ignored. If the result is above the
 * service's epoch in the state, the group has forgotten some operations, for example because its
 * disks were restored from older copies (core/policy.h). */
void inspector_fence_epochs(const struct inspector *inspector, uint64_t ret[SERVICE_MAX]);
/* Reports the zones whose records point to a wrong region. ret[service][region] is a bitmask of the
 * service's zones. The function sets a zone's bit if all of the zone's wrong records point to that
 * region. It never clears a bit. The result is used as policy_input.stray_zones (core/policy.h). */
void inspector_stray_zones(const struct inspector *inspector, uint8_t ret[SERVICE_MAX][REGION_MAX]);

#endif
