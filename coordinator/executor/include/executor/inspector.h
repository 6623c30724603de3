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

#include "core/state.h"
#include "driver/driver.h"
#include "poller/poller.h"

enum inspection_result {
    INSPECTION_NONE, /* not read yet by this leader, or not since the last move */
    INSPECTION_RIGHT,
    INSPECTION_FOREIGN,    /* somebody else changed the fence or a record */
    INSPECTION_UNREADABLE, /* no credentials, no such zone, no answer ... */
    INSPECTION_ELSEWHERE,  /* the fence is right, and the records point to another region */
    INSPECTION_IMMOVABLE,  /* everything is right, but Route 53 would refuse a move */
};

/* Stands for the replica set in `inspection.zone`. No zone has this ID, because IDs have no
 * spaces. */
#define INSPECTION_SET "replica set"

/* The finding about one target of one service. */
struct inspection {
    char service[NAME_SIZE], zone[NAME_SIZE];
    uint64_t epoch;   /* the service's epoch when the target was read */
    bool is_early;    /* The target was read while that epoch's operation could still change it. */
    uint64_t read_ms; /* CLOCK_BOOTTIME */
    enum inspection_result result;
    char words[REASON_SIZE]; /* describes the problem; "" if the target is right */
    /* For FOREIGN and ELSEWHERE, one word for the remedy. "adopt" and "repair" are commands of
     * noctuactl. "ready" means that a person must investigate first. "edit" means that Noctua can't
     * write these records, so a person must correct them. "spec" means that `words` describes a
     * change of the spec. */
    const char *remedy;
    /* A region other than the active one to which some or all records point; "" if none is
     * known. */
    char points_to[NAME_SIZE];
    /* For ELSEWHERE, the bit of the region to which all wrong records point; 0 if there is no
     * single such region. */
    uint16_t stray_to;
    bool is_newer;    /* the fence is of an epoch that the group doesn't know */
    bool of_old_side; /* the replica set's config is older than the last forced config */
    enum mongo_concern write_concern; /* only for a replica set */
    /* Two warnings for people. Each is "" if no such problem is known. */
    char ttl[REASON_SIZE]; /* describes a TTL that differs from the spec */
    /* describes the weighted or failover record sets that a move leaves wrong */
    char sets[REASON_SIZE];
    /* For a zone whose service has a latch: whether the records are failover pairs, as the latch
     * requires, and whether the latch controls their traffic. */
    bool are_pairs, is_armed;
    /* the health check that alone decides the answer; "" if there is none */
    char check_id[NAME_SIZE];
};

/* Returns whether the service has an open operation that may still change targets, but doesn't keep
 * the inspector from reading. */
static inline bool inspection_is_early(const struct service *service) {
    return execution_is_preparing(&service->execution) ||
           execution_is_repairing(&service->execution);
}

/* Returns whether the finding still holds, because no operation can have changed the target since
 * it was read. */
static inline bool inspection_is_current(const struct inspection *found,
                                         const struct service *service) {
    return found->epoch == service->epoch && (!found->is_early || inspection_is_early(service));
}

struct inspector;

/* Creates the poller (poller/poller.h). The poller pauses for every_ms between two rounds, but
 * reads a service soon after the service has moved or was adopted. The caller closes the
 * drivers. */
struct inspector *inspector_create(const struct poller_options *options,
                                   struct driver *const drivers[TARGET_KIND_COUNT]);
/* Call this each second with the version of the config that a majority of the service's replica set
 * has. When the version changes, the inspector reads the set's fence at once. */
void inspector_see_config(struct inspector *inspector, uint32_t service, uint64_t version);
/* Returns the last finding about a service's target, or NULL if there is none yet. `zone` is a
 * zone's ID, INSPECTION_SET or LATCH_NAME. */
const struct inspection *inspector_find(const struct inspector *inspector, const char *service,
                                        const char *zone);
/* Writes, for each service, the newest epoch of this incarnation that its fences name, or 0 if no
 * fence was read. An epoch above the service's own means that the group has lost its knowledge of
 * the epochs in between (core/policy.h). */
void inspector_fence_epochs(const struct inspector *inspector, uint64_t ret[SERVICE_MAX]);
/* Sets the bits of policy_input.stray_zones (core/policy.h) in `ret`, and clears none. */
void inspector_stray_zones(const struct inspector *inspector, uint8_t ret[SERVICE_MAX][REGION_MAX]);

#endif
