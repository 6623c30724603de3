/* Finds the obstacles to moves (obstacles.h). */
#include "obstacles.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/text.h"
#include "engine.h"
#include "health.h"
#include "role.h"

/* Returns true. */
__attribute__((format(printf, 2, 3))) static bool say(char ret[DATABASE_OBSTACLE_SIZE],
                                                      const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(ret, DATABASE_OBSTACLE_SIZE, format, arguments);
    va_end(arguments);
    (void)text_clean(ret);
    return true;
}

/* Returns the status of the cluster or of its instance, whichever is worse. */
static const char *worse_status(const struct rds_facts *facts) {
    return rds_health_of(facts->writer_status) < rds_health_of(facts->status) ? facts->writer_status
                                                                              : facts->status;
}

static bool say_failed(char ret[DATABASE_OBSTACLE_SIZE], const char *status) {
    return say(ret, "AWS shows it as %s: %s", status,
               text_starts_with(status, "stop") ? "start it"
                                                : "repair it; its events in RDS say more");
}

static bool say_versions(char ret[DATABASE_OBSTACLE_SIZE], const struct rds_facts *facts,
                         const char *other, const char *version) {
    return say(ret, "it runs %s and %s %s: upgrade to the same version", facts->version, other,
               version);
}

bool rds_find_failure(const struct rds_facts *facts, char ret[DATABASE_OBSTACLE_SIZE]) {
    if (facts->instance_count == 0) {
        return say(ret, "the cluster has no instance: add one");
    }
    if (facts->is_in_cluster) {
        return say(ret, "AWS can't promote a cluster's instance: use --global-cluster");
    }
    return rds_health_of(worse_status(facts)) == RDS_FAILED && say_failed(ret, worse_status(facts));
}

/* --- every move --- */

/* The statuses `error` and `terminated` aren't among these, because a replica may show them when
 * its source has died or was deleted. Such a replica has no current lag, and that closes a gate if
 * the source lives. */
static bool find_replica_obstacle(const struct rds_facts *facts, char ret[DATABASE_OBSTACLE_SIZE]) {
    static const struct {
        const char *status, *cure;
    } rows[] = {
        {"stopped", "start the replication"},
        {"replication stop point reached",
         "start the replication, unless it was stopped to rescue data"},
        {"replication degraded", "find the database that gets no updates in its events in RDS"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        if (text_equal(facts->replication, rows[i].status)) {
            return say(ret, "its replication has the status `%s`, so a move would lose writes: %s",
                       rows[i].status, rows[i].cure);
        }
    }
    /* Such an instance may run, but RDS promotes only an available one. */
    return text_equal(facts->status, "incompatible-option-group") && say_failed(ret, facts->status);
}

/* DocumentDB demands one version in all regions, and Aurora only that of the primary. */
static bool find_version_obstacle(const struct rds_facts *facts, char ret[DATABASE_OBSTACLE_SIZE]) {
    enum rds_engine engine = rds_engine_of(facts);
    for (uint32_t i = 0; i < facts->member_count; i++) {
        const struct rds_member *member = &facts->members[i];
        if ((member->is_writer || engine == RDS_DOCUMENTDB) &&
            rds_versions_prevent_failover(engine, facts->version, member->version)) {
            return say_versions(ret, facts, member->region, member->version);
        }
    }
    return false;
}

static bool find_secondary_obstacle(const struct rds_facts *facts, const struct rds_member *own,
                                    char ret[DATABASE_OBSTACLE_SIZE]) {
    bool is_documentdb = rds_engine_of(facts) == RDS_DOCUMENTDB;
    if (own->has_failed_to_resync) {
        return say_failed(ret, "resync-failed");
    }
    if (is_documentdb && facts->has_pending_changes) {
        return say(ret, "DocumentDB promotes no cluster that has a pending modification: apply it "
                        "now, or revert it");
    }
    if (is_documentdb && own->maintenance.is_scheduled) {
        return say(ret, "DocumentDB promotes no cluster with maintenance for the next window: run "
                        "`aws docdb apply-pending-maintenance-action` with the opt-in type "
                        "immediate or undo-opt-in");
    }
    return find_version_obstacle(facts, ret);
}

bool rds_find_obstacle(const struct rds_facts *facts, char ret[DATABASE_OBSTACLE_SIZE]) {
    if (rds_find_failure(facts, ret)) {
        return true;
    }
    if (rds_is_writer(facts)) {
        return false;
    }
    const struct rds_member *own = rds_find_member(facts, facts->region);
    return rds_is_global(facts) ? own != NULL && find_secondary_obstacle(facts, own, ret)
                                : find_replica_obstacle(facts, ret);
}

/* --- only a switchover --- */

/* DocumentDB's versions don't show the patch level, which must be equal too. AWS's way to find a
 * cluster that is behind is to look for a patch that waits there. That is only a guess, because AWS
 * offers a patch region by region, and the levels stay equal until it is applied. */
static bool find_uneven_patch(const struct rds_facts *facts, char ret[DATABASE_OBSTACLE_SIZE]) {
    const struct rds_member *own = rds_find_member(facts, facts->region);
    for (uint32_t i = 0; own != NULL && own->maintenance.is_read && i < facts->member_count; i++) {
        const struct rds_member *other = &facts->members[i];
        if (other->maintenance.is_read &&
            other->maintenance.has_patch != own->maintenance.has_patch) {
            bool is_own = own->maintenance.has_patch;
            return say(ret,
                       "an engine patch waits in %s but not in %s, so the patch levels may "
                       "differ: apply the same patches in every region",
                       is_own ? own->region : other->region, is_own ? other->region : own->region);
        }
    }
    return false;
}

static bool find_primary_obstacle(const struct rds_facts *facts, char ret[DATABASE_OBSTACLE_SIZE]) {
    if (facts->is_detached) {
        return say(ret,
                   "%.63s was detached, so no other region gets its writes: build a global "
                   "cluster from it",
                   facts->cluster);
    }
    for (uint32_t i = 0; rds_engine_of(facts) == RDS_DOCUMENTDB && i < facts->member_count; i++) {
        const struct rds_member *member = &facts->members[i];
        if (!member->is_writer && !member->is_connected) {
            return say(ret,
                       "DocumentDB's switchover waits for every secondary, and that in %s "
                       "doesn't replicate: wait for it, or remove it",
                       member->region);
        }
    }
    return false;
}

bool rds_find_switchover_obstacle(const struct rds_facts *facts, char ret[DATABASE_OBSTACLE_SIZE]) {
    enum database_role role = rds_role(facts);
    if (role != DATABASE_STANDBY) {
        return role == DATABASE_PRIMARY && find_primary_obstacle(facts, ret);
    }
    if (!rds_is_following(facts) || (facts->lag.is_known && facts->lag.value < 0)) {
        return say(ret, "AWS says that it doesn't replicate from the primary: wait if it is being "
                        "rebuilt, and otherwise see its events in RDS");
    }
    const struct rds_member *writer = rds_find_writer(facts);
    if (writer == NULL) {
        return false;
    }
    const char *version = writer->version[0] != '\0' ? writer->version : facts->global_version;
    if (rds_versions_differ(facts->version, version)) {
        return say_versions(ret, facts, writer->region, version);
    }
    if (rds_engine_of(facts) == RDS_DOCUMENTDB && find_uneven_patch(facts, ret)) {
        return true;
    }
    return rds_health_of(worse_status(facts)) == RDS_BUSY &&
           say(ret, "AWS shows it as '%s': wait until it is available", worse_status(facts));
}
