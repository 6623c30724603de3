/* What would keep a move from giving a region a writable primary with all data. Pure. Each function
 * writes the cause and then the cure, and returns false if it knows of nothing.
 *
 * A needless obstacle leaves users in a dead region. So nothing that the primary's death can cause
 * is an obstacle to a failover, and neither is a fact that couldn't be read. No cure discards a
 * database, because that may be the only copy. */
#ifndef RDS_OBSTACLES_H
#define RDS_OBSTACLES_H

#include "core/database.h"
#include "facts.h"

/* Why the region's database can't take writes, even if it is or becomes the writer. */
bool rds_find_failure(const struct rds_facts *facts, char ret[DATABASE_OBSTACLE_SIZE]);
/* What prevents every move to the region. That includes a failure. */
bool rds_find_obstacle(const struct rds_facts *facts, char ret[DATABASE_OBSTACLE_SIZE]);
/* What prevents a switchover to a standby, or away from a primary. */
bool rds_find_switchover_obstacle(const struct rds_facts *facts, char ret[DATABASE_OBSTACLE_SIZE]);

#endif
