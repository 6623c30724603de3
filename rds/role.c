/* Judges a database's role (role.h). */
#include "role.h"

#include "base/text.h"
#include "health.h"

bool rds_is_writer(const struct rds_facts *facts) {
    const struct rds_member *own = rds_find_member(facts, facts->region);
    return rds_is_global(facts) ? facts->is_detached || (own != NULL && own->is_writer)
                                : !facts->is_replica;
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
        bool takes_writes = !facts->is_replica && rds_health_of(facts->status) == RDS_USABLE &&
                            rds_health_of(facts->writer_status) == RDS_USABLE;
        return takes_writes ? DATABASE_PRIMARY : DATABASE_CHANGING;
    }
    bool may_be_promoted = rds_is_modifying(facts) || text_equal(facts->status, "rebooting");
    return !rds_is_global(facts) && may_be_promoted ? DATABASE_CHANGING : DATABASE_STANDBY;
}

/* A replica goes on replicating until it has reached a stop point. */
static bool is_replicating(const char *status) {
    return status[0] == '\0' || text_equal(status, "replicating") ||
           text_equal(status, "replication stop point set");
}

bool rds_is_following(const struct rds_facts *facts) {
    const struct rds_member *own = rds_find_member(facts, facts->region);
    bool is_linked = rds_is_global(facts) ? own != NULL && own->is_connected
                                          : is_replicating(facts->replication);
    return rds_role(facts) == DATABASE_STANDBY && is_linked;
}
