/* The role that the facts about one region give its database. Pure. */
#ifndef RDS_ROLE_H
#define RDS_ROLE_H

#include "core/database.h"
#include "facts.h"

/* Whether the region has the global cluster's writer, a detached cluster, or an instance that is no
 * replica. Such a database may still be unable to take writes. */
bool rds_is_writer(const struct rds_facts *facts);
/* Whether the listed operation is a failover whose target is the writer by now. AWS may go on
 * listing it for as long as the old region is dead. */
bool rds_has_failed_over(const struct rds_facts *facts);
/* Returns DATABASE_PRIMARY, DATABASE_STANDBY or DATABASE_CHANGING. */
enum database_role rds_role(const struct rds_facts *facts);
/* Whether AWS shows the cluster or instance as `modifying`, as it does during a promotion. */
bool rds_is_modifying(const struct rds_facts *facts);
/* Whether the region is a standby that receives the primary's writes. */
bool rds_is_following(const struct rds_facts *facts);

#endif
