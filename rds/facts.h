/* What AWS says about a database in one region, and the parsers that read it from the replies of
 * RDS and CloudWatch. Pure. Source: RDS API reference (2014-10-31); CloudWatch API reference,
 * GetMetricStatistics, in the query protocol. */
#ifndef RDS_FACTS_H
#define RDS_FACTS_H

#include "config/rds_command.h"

#define RDS_WORD_SIZE 64 /* a status, engine or version; a longer one is cut */
#define RDS_ARN_SIZE 512
#define RDS_MARKER_SIZE 2048
/* AWS allows a global cluster 11 members, and an instance 15 replicas. */
#define RDS_MEMBER_MAX 32
/* With this tag, people say that a cluster was detached from the global cluster in its value. */
#define RDS_DETACHED_TAG "detached-from"

/* What AWS plans for a cluster. */
struct rds_maintenance {
    bool is_read;
    bool has_patch;    /* a newer patch level of the engine waits to be applied */
    bool is_scheduled; /* somebody has ordered an action for the next maintenance window */
};

/* A cluster of a global cluster, or a read replica. */
struct rds_member {
    char arn[RDS_ARN_SIZE], region[AWS_REGION_SIZE], name[RDS_NAME_SIZE];
    bool is_writer, is_connected, has_failed_to_resync;
    /* Only the member's own region tells these two, so they are often unknown. */
    char version[RDS_WORD_SIZE];
    struct rds_maintenance maintenance;
};

/* The clusters that may have been detached from the global cluster: those with the tag if any has
 * it, and otherwise those whose version and name fit. Two are enough to show a doubt. */
struct rds_candidates {
    char names[2][RDS_NAME_SIZE];
    uint32_t count;
    bool are_tagged;
};

/* A switchover or failover of a global cluster. */
struct rds_operation {
    bool is_running, allows_loss, is_cancelled;
    char to[AWS_REGION_SIZE];
};

struct rds_lag {
    bool is_known;
    double value;     /* in the metric's unit; negative if replication has stopped */
    uint64_t wall_ms; /* the start of the minute that it describes */
};

struct rds_facts {
    /* The caller sets these two before any page is read, and zeroes the rest. */
    const struct rds_command *command;
    const char *region;

    bool is_found; /* the last kind of page has shown the object that was asked for */
    struct rds_member members[RDS_MEMBER_MAX];
    uint32_t member_count;
    struct rds_operation operation;
    char engine[RDS_WORD_SIZE], global_version[RDS_WORD_SIZE];
    char database_name[RDS_NAME_SIZE];

    /* The region's cluster. If that is no member, the caller chooses it from the candidates. */
    char cluster[RDS_NAME_SIZE];
    bool is_detached;
    struct rds_candidates candidates;

    /* Of the region's cluster, or of its instance if the database has no global cluster. */
    char status[RDS_WORD_SIZE], version[RDS_WORD_SIZE];
    bool has_pending_changes;
    uint32_t instance_count;
    /* The cluster's instance that takes the writes, if it has one, and the status of that or the
     * best instance. */
    char writer_instance[RDS_NAME_SIZE], writer_status[RDS_WORD_SIZE];
    bool is_replica; /* also of a detached cluster that AWS hasn't promoted yet */
    /* Only of an instance. */
    bool is_in_cluster;
    char replication[RDS_WORD_SIZE]; /* its status, or "" */
    uint32_t retention_days;         /* of its backups; 0 if it has none */

    struct rds_lag lag;
};

/* The kinds of pages, in the order in which they must be read. */
enum rds_page {
    RDS_PAGE_GLOBAL_CLUSTERS,
    RDS_PAGE_CANDIDATES, /* only if the region has no member */
    RDS_PAGE_CLUSTERS,
    RDS_PAGE_CLUSTER_INSTANCES,
    RDS_PAGE_MAINTENANCE,
    RDS_PAGE_INSTANCES, /* instead of all the above */
    RDS_PAGE_METRIC,
    RDS_PAGE_COUNT
};

/* Returns the name of the API's action that answers with such a page. */
const char *rds_page_action(enum rds_page page);

/* Adds the body of a successful reply to the facts. Sets `ret_marker` to the value that requests
 * the next page, or to "". */
enum error_code rds_facts_add(struct rds_facts *facts, enum rds_page page, const char *body,
                              size_t size_bytes, char ret_marker[RDS_MARKER_SIZE],
                              struct error *error);

static inline bool rds_is_global(const struct rds_facts *facts) {
    return facts->command->global_cluster[0] != '\0';
}

/* These return NULL if there is no such member. */
const struct rds_member *rds_find_member(const struct rds_facts *facts, const char *region);
const struct rds_member *rds_find_writer(const struct rds_facts *facts);

#endif
