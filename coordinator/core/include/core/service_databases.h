/* One view of all databases that a move of a service promotes, whatever their kind: the replica set
 * (core/mongo.h) and the watched databases (core/database.h). Use this view to ask where the
 * primaries are, or whether a region's databases could take over.
 *
 * A replica set with `steer: none` isn't listed. Noctua promotes none of its members, so neither
 * its primary's region nor its lag says anything about where the service can run. */
#ifndef CORE_SERVICE_DATABASES_H
#define CORE_SERVICE_DATABASES_H

#include "core/database.h"
#include "core/mongo.h"

enum database_kind { DATABASE_KIND_SET, DATABASE_KIND_WATCHED };

struct database_in_region {
    enum database_role role;
    uint64_t began_index; /* as in struct database_reading; 0 for the replica set */
    /* The region has no member that could become primary, doesn't answer, or names an obstacle. */
    bool has_obstacle;
    bool needs_primary; /* as in struct database_reading */
    /* The gate replication_lag, as this database alone would set it for a move to the region. */
    struct gate_reading lag;
};

struct service_database {
    enum database_kind kind;
    const char *name;   /* a watched database's name in the spec; "" for the replica set */
    uint32_t primaries; /* a bitmask of regions */
    struct database_in_region regions[REGION_MAX];
};

struct service_databases {
    uint32_t count;
    struct service_database each[1 + DATABASE_MAX]; /* the replica set comes first */
    /* False if some database has no reading at all, as just after an election. This includes a
     * replica set that isn't listed. */
    bool is_read;
};

/* `set` is the service's merged view of its replica set (policy_merge_set_view). */
void service_databases_read(const struct state *state, const struct policy_input *input,
                            uint32_t service, const struct mongo_view *set,
                            struct service_databases *ret);

/* Whether a watched database in the region has stopped answering. */
bool service_databases_have_died(const struct service_databases *databases, uint32_t region);
/* Whether a watched database in the region can't be read at all, so that it may be dead or only cut
 * off. */
bool service_databases_are_silent(const struct service_databases *databases, uint32_t region);
/* Whether a watched database in the region may answer no query while its primary is down. */
bool service_databases_need_primary(const struct service_databases *databases, uint32_t region);
/* Whether the region is voted down, and only a promotion is needed to bring it back, as far as
 * Noctua can tell: the region fell together with the users' region, which is down too, its nodes
 * report, and one of its databases needs a primary that no node reads. A failover may then lead
 * there. */
bool service_databases_await_promotion(const struct service_databases *databases,
                                       const struct state *state, uint32_t service,
                                       uint32_t region);
/* Returns the span of the watched databases' writes that a promotion of the region would lose now,
 * or UINT64_MAX if a lag is unknown. */
uint64_t service_databases_loss_ms(const struct service_databases *databases, uint32_t region);
/* Returns the regions, as a bitmask, in which a watched database is primary by a reading that began
 * at the log index or later. */
uint32_t service_databases_primaries(const struct service_databases *databases, uint64_t index);
/* Whether every database has its only primary in the region `from`, and none is being promoted in
 * the region `to`. The watched databases' readings must have begun at the log index or later. */
bool service_databases_stay_in(const struct service_databases *databases, uint32_t from,
                               uint32_t to, uint64_t index);

#endif
