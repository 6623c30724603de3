/* What the engines of global clusters can do, by version. Pure. Source: the user guides of Aurora
 * and DocumentDB, on disaster recovery and on upgrades of global databases, and Aurora's
 * "Cross-Region resiliency for Global Database secondary clusters". */
#ifndef RDS_ENGINE_H
#define RDS_ENGINE_H

#include "facts.h"

enum rds_engine { RDS_OTHER_ENGINE, RDS_AURORA_MYSQL, RDS_AURORA_POSTGRESQL, RDS_DOCUMENTDB };

enum rds_engine rds_engine_of(const struct rds_facts *facts);

/* Whether both versions are known, and differ. AWS then refuses a switchover with every engine. */
bool rds_versions_differ(const char *a, const char *b);
/* Whether both versions are known, and belong to one major version. */
bool rds_share_major_version(enum rds_engine engine, const char *a, const char *b);
/* Whether AWS refuses a failover, too, between clusters with these versions. */
bool rds_versions_prevent_failover(enum rds_engine engine, const char *a, const char *b);

/* Whether a secondary's instances restart with the writer, and answer no query until a writer is
 * back. */
bool rds_needs_primary(const struct rds_facts *facts);
/* Whether AuroraGlobalDBRPOLag is measured. Older versions publish that metric too, always as 0. */
bool rds_measures_rpo_lag(const struct rds_facts *facts);

#endif
