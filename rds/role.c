/* Judges a database's role (role.h). Source: the user guides of RDS and Aurora, "Viewing instance
 * status" and "Viewing DB cluster status". */
#include "role.h"

#include <string.h>

#include "base/text.h"

static bool is_listed(const char *status, const char *const *beginnings, size_t count) {
    for (size_t i = 0; i < count; i++) {
        if (text_starts_with(status, beginnings[i])) {
            return true;
        }
    }
    return false;
}

/* The statuses in which a database is down until a person acts. */
static bool is_broken(const char *status) {
    static const char *const words[] = {"deleting",
                                        "failed",
                                        "inaccessible-",
                                        "incompatible-network",
                                        "incompatible-restore",
                                        "insufficient-capacity",
                                        "restore-error",
                                        "stopped",
                                        "stopping",
                                        "storage-full"};
    return is_listed(status, words, ARRAY_LENGTH(words));
}

/* AWS keeps adding statuses for routine work, such as backups and changes of settings. So a
 * database counts as usable unless its status is known to mean the opposite. */
static bool is_usable(const char *status) {
    static const char *const words[] = {
        "backtracking", "creating", "failing-over", "maintenance",    "promoting",
        "rebooting",    "renaming", "starting",     "switching-over", "upgrading"};
    return status[0] != '\0' && !is_broken(status) &&
           !is_listed(status, words, ARRAY_LENGTH(words));
}

static bool is_global(const struct rds_facts *facts) {
    return facts->command->global_cluster[0] != '\0';
}

bool rds_is_writer(const struct rds_facts *facts) {
    const struct rds_member *own = rds_find_member(facts, facts->region);
    return is_global(facts) ? own != NULL && own->is_writer : !facts->is_replica;
}

bool rds_is_modifying(const struct rds_facts *facts) {
    return text_equal(facts->status, "modifying") || text_equal(facts->writer_status, "modifying");
}

bool rds_has_failed_over(const struct rds_facts *facts) {
    const struct rds_operation *operation = &facts->operation;
    const struct rds_member *writer = rds_find_writer(facts);
    return operation->allows_loss && !operation->is_cancelled && writer != NULL &&
           text_equal(operation->to, writer->region) && !rds_is_modifying(facts);
}

enum database_role rds_role(const struct rds_facts *facts) {
    if (facts->operation.is_running && !rds_has_failed_over(facts)) {
        return DATABASE_CHANGING;
    }
    if (rds_is_writer(facts)) {
        bool takes_writes = is_usable(facts->status) && is_usable(facts->writer_status);
        return takes_writes ? DATABASE_PRIMARY : DATABASE_CHANGING;
    }
    bool may_be_promoted = rds_is_modifying(facts) || text_equal(facts->status, "rebooting");
    return !is_global(facts) && may_be_promoted ? DATABASE_CHANGING : DATABASE_STANDBY;
}

bool rds_is_following(const struct rds_facts *facts) {
    const struct rds_member *own = rds_find_member(facts, facts->region);
    bool is_linked = is_global(facts) ? own != NULL && own->is_connected : facts->is_replicating;
    return rds_role(facts) == DATABASE_STANDBY && is_linked;
}

/* Returns the length of a version without its patch level. Only a version of three or more parts
 * has one, such as "8.0.mysql_aurora.3.05.2", but not "16.6". */
static size_t minor_length(const char *version) {
    const char *last = strrchr(version, '.');
    return last == strchr(version, '.') ? strlen(version) : (size_t)(last - version);
}

static bool do_versions_differ(const char *a, const char *b) {
    size_t length = minor_length(a);
    return a[0] != '\0' && b[0] != '\0' &&
           (length != minor_length(b) || strncmp(a, b, length) != 0);
}

bool rds_find_obstacle(const struct rds_facts *facts, char ret[DATABASE_OBSTACLE_SIZE]) {
    ret[0] = '\0';
    if (facts->instance_count == 0) {
        (void)text_append(ret, DATABASE_OBSTACLE_SIZE, "the cluster has no instance: add one");
    } else if (is_broken(facts->status) || is_broken(facts->writer_status)) {
        (void)text_append(ret, DATABASE_OBSTACLE_SIZE, "AWS shows it as %s",
                          is_broken(facts->status) ? facts->status : facts->writer_status);
    } else if (!rds_is_writer(facts) && do_versions_differ(facts->version, facts->global_version)) {
        (void)text_append(ret, DATABASE_OBSTACLE_SIZE,
                          "it runs %s and the global cluster %s: upgrade to the same version",
                          facts->version, facts->global_version);
    }
    return text_clean(ret)[0] != '\0';
}
