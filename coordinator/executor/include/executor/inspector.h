/* The inspector finds problems at targets before a move runs into them: records that point to
 * another region than the active one, changes by somebody else, and targets that can't be read.
 *
 * The leader slowly reads the records and fences of each adopted service in turn, including those
 * of its replica set and latch. It pauses while any service moves, but for at most a minute. The
 * inspector changes nothing. Its findings appear in the log, in alarms, in `status` and in `ready`,
 * and the policy may start a repair because of them (core/repair.h). */
#ifndef EXECUTOR_INSPECTOR_H
#define EXECUTOR_INSPECTOR_H

#include <stdbool.h>
#include <stdint.h>

#include "core/dns.h"
#include "core/state.h"
#include "driver/driver.h"
#include "poller/poller.h"

enum inspection_result {
    /* This leader hasn't read the target yet, or not since the last move. */
    INSPECTION_NONE,

    INSPECTION_RIGHT,
    INSPECTION_FOREIGN,    /* somebody else changed the fence or a record */
    INSPECTION_UNREADABLE, /* no credentials, no such zone, no answer ... */
    INSPECTION_ELSEWHERE,  /* the fence is right, and the records point to another region */
    INSPECTION_IMMOVABLE,  /* everything is right, but Route 53 would refuse a move */
};

/* The value of `inspection.zone` in a finding about a replica set. It can't be mistaken for a
 * zone's ID, because IDs have no spaces. */
#define INSPECTION_SET "replica set"

/* The finding about one target of one service. */
struct inspection {
    char service[NAME_SIZE], zone[NAME_SIZE];
    enum target_kind kind;
    uint64_t epoch; /* the service's epoch when the target was read */

    /* True if the target was read while the operation of `epoch` was still open, and could still
     * change the target. Such a finding is out of date once that operation has ended. */
    bool is_early;

    uint64_t read_ms; /* CLOCK_BOOTTIME */
    enum inspection_result result;
    char words[REASON_SIZE];   /* describes the problem; "" if the target is right */
    enum target_remedy remedy; /* valid only for INSPECTION_FOREIGN and _ELSEWHERE */
    /* A region other than the active one to which some or all records point; "" if none is
     * known. */
    char points_to[NAME_SIZE];
    /* If the result is INSPECTION_ELSEWHERE and all wrong records point to the same region, this is
     * 1 << that region's index. Otherwise it is 0. */
    uint16_t stray_to;

    /* True if the target's fence names a later epoch than the group has reached for the service. */
    bool is_newer;

    /* True if the config that was read is older than the replica set's last forced config. This
     * means that the read reached the "old side": the members that the forced config left out. */
    bool of_old_side;

    /* The replica set's default write concern. Not used for other targets. */
    enum mongo_concern write_concern;

    /* `ttl` and `sets` are warnings for people. Each is "" if no such problem is known. */
    char ttl[REASON_SIZE]; /* describes a TTL that differs from the spec */
    /* Describes the weighted or failover record sets that would still be wrong after a move. */
    char sets[REASON_SIZE];
    /* These are for a zone whose service has a latch. `are_pairs` says whether the records are
     * failover pairs, as the latch requires. `is_armed` says whether the pairs are set up so that
     * writing the latch would move traffic. */
    bool are_pairs, is_armed;
    /* The ID of the Route 53 health check that alone decides which record of each failover pair is
     * served; "" if there is no such check. */
    char check_id[NAME_SIZE];
};

/* Returns true if the service has an automatic repair that is still changing records, or a
 * switchover that still waits for its replicas. The inspector reads targets during these
 * operations, but its findings are "early": the operation may still change the targets. */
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
/* Call this each second. `version` is the version of the MongoDB config that a majority of the
 * members of the service's replica set have. When the version changes, the inspector reads the
 * set's fence at once. */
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
/* Reports the zones whose records point to a wrong region. If all wrong records of a service's zone
 * point to the same region, the function sets that zone's bit in ret[service][region]. It clears no
 * bit. The result is used as policy_input.stray_zones (core/policy.h). */
void inspector_stray_zones(const struct inspector *inspector, uint8_t ret[SERVICE_MAX][REGION_MAX]);

#endif
