/* The leader reads each adopted service's records and fences in turn, its replica set's fence, too,
 * at an easy pace and while nothing moves (a move that doesn't end holds it up for a minute): so
 * that records that point to another region than the active one, what somebody else changed, and
 * what can't be read, is known before it is needed. It only reads; what it finds is told (log,
 * page, `status`, `ready`), and the policy may repair it (core/repair.h). */
#ifndef EXECUTOR_INSPECTOR_H
#define EXECUTOR_INSPECTOR_H

#include <stdbool.h>
#include <stdint.h>

#include "core/state.h"
#include "driver/driver.h"
#include "poller/poller.h"

enum inspection_result {
    INSPECTION_NONE, /* not read yet by this leader, or since the last move */
    INSPECTION_RIGHT,
    INSPECTION_FOREIGN,    /* somebody else changed the fence or a record */
    INSPECTION_UNREADABLE, /* no credentials, no such zone, no answer ... */
    INSPECTION_ELSEWHERE,  /* the fence is right, and the records point to another region */
    INSPECTION_IMMOVABLE,  /* all is right, but Route 53 would refuse to move it */
};

#define INSPECTION_SET "replica set" /* what stands for a zone's id: those have no spaces */

struct inspection {
    char service[NAME_SIZE], zone[NAME_SIZE];
    uint64_t epoch;   /* of the service when it was read */
    bool is_early;    /* read while that epoch's operation had yet to change it */
    uint64_t read_ms; /* CLOCK_BOOTTIME */
    enum inspection_result result;
    char words[REASON_SIZE]; /* "" when it is right */
    /* Foreign, elsewhere: what puts it right, by one word of noctuactl. "ready": a person must,
     * first. "edit": Noctua can't write these records, so a person must correct them. "spec": the
     * words name a change of the spec. */
    const char *remedy;
    char points_to[NAME_SIZE]; /* the region, besides the active one, to which its records, or some
                                  of them, point; "": none is known */
    uint16_t stray_to; /* elsewhere: the bit of the region to which all wrong records point */
    bool is_newer;     /* the fence is of an epoch that the group doesn't know */
    bool of_old_side;  /* the set's config is from before the last forced one */
    enum mongo_concern write_concern; /* of a replica set */
    /* For people; "": none is known. */
    char ttl[REASON_SIZE];  /* a TTL that isn't the spec's */
    char sets[REASON_SIZE]; /* what of weighted or failover sets a move leaves wrong */
    /* Of a zone whose service has a latch: its records are pairs, as that needs; and the latch
     * moves their traffic. */
    bool are_pairs, is_armed;
    char check_id[NAME_SIZE]; /* the health check that alone decides; "": none does */
};

/* An open operation that doesn't keep the inspector from reading, and may still change targets. */
static inline bool inspection_is_early(const struct service *service) {
    return execution_is_preparing(&service->execution) ||
           execution_is_repairing(&service->execution);
}

/* Whether no operation has changed the target since it was read. */
static inline bool inspection_is_current(const struct inspection *found,
                                         const struct service *service) {
    return found->epoch == service->epoch && (!found->is_early || inspection_is_early(service));
}

struct inspector;

/* Creates the poller (poller/poller.h). It pauses for every_ms between two rounds, but reads a
 * service soon after it has moved or was adopted. The caller closes the drivers. */
struct inspector *inspector_create(const struct poller_options *options,
                                   struct driver *const drivers[TARGET_KIND_COUNT]);
/* Each second: the version of the config that a majority of the service's replica set has. After a
 * change, the inspector reads the set's fence at once. */
void inspector_see_config(struct inspector *inspector, uint32_t service, uint64_t version);
/* What was found last about a service's zone, or INSPECTION_SET; NULL: nothing yet. */
const struct inspection *inspector_find(const struct inspector *inspector, const char *service,
                                        const char *zone);
/* The newest epoch that the fences of each service name, of this incarnation; 0: none was read. One
 * above the service's own: the group lost what it knew of the epochs between (core/policy.h). */
void inspector_fence_epochs(const struct inspector *inspector, uint64_t ret[SERVICE_MAX]);
/* Adds to ret what policy_input calls stray_zones. */
void inspector_stray_zones(const struct inspector *inspector, uint8_t ret[SERVICE_MAX][REGION_MAX]);

#endif
