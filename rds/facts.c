/* Parses the replies of RDS and CloudWatch (facts.h). A list's items are read whatever their names
 * are, because those names differ from list to list. */
#include "facts.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "aws/text.h"
#include "aws/xml_document.h"
#include "base/text.h"
#include "engine.h"
#include "health.h"

#define LAG_VALUE_MAX 1e12
#define RETENTION_MAX_DAYS 35

struct item {
    const struct xml_document *document;
    const struct xml_node *node;
};

static struct item child(struct item item, const char *name) {
    return (struct item){item.document, xml_child(item.document, item.node, name)};
}

static struct item first_in(struct item item, const char *list) {
    return (struct item){item.document, xml_first_child(item.document, child(item, list).node)};
}

static struct item next(struct item item) {
    return (struct item){item.document, xml_next(item.document, item.node)};
}

static const char *text_of(struct item item, const char *name) {
    return xml_child_text_or_empty(item.document, item.node, name);
}

static bool is_true(struct item item, const char *name) {
    return text_equal(text_of(item, name), "true");
}

static bool is_named(struct item item, const char *key, const char *name) {
    return name != NULL && strcasecmp(text_of(item, key), name) == 0;
}

static void copy_line(char *to, size_t size, const char *text) {
    to[0] = '\0';
    (void)text_append(to, size, "%s", text);
    (void)text_make_line(text_clean(to));
}

/* An ARN is arn:PARTITION:rds:REGION:ACCOUNT:KIND:NAME. Returns false for any other text. */
static bool read_arn(const char *arn, struct rds_member *ret) {
    char copy[RDS_ARN_SIZE];
    const char *fields[7];
    char *rest = copy;
    if (!TEXT_COPY(copy, arn) || !text_is_line(arn)) {
        return false;
    }
    for (size_t i = 0; i < ARRAY_LENGTH(fields); i++) {
        fields[i] = strsep(&rest, ":");
    }
    return fields[6] != NULL && aws_partition_find(fields[3]) != NULL && TEXT_COPY(ret->arn, arn) &&
           TEXT_COPY(ret->region, fields[3]) && TEXT_COPY(ret->name, fields[6]);
}

static void add_member(struct rds_facts *facts, const struct rds_member *member) {
    if (facts->member_count < RDS_MEMBER_MAX) {
        facts->members[facts->member_count++] = *member;
    }
}

/* --- global clusters --- */

/* At rest, FailoverState is missing or empty. AWS's list of its statuses is incomplete, so any word
 * means that an operation runs. */
static struct rds_operation read_operation(struct item state) {
    struct rds_member to = {.region = ""};
    const char *status = text_of(state, "Status");
    struct rds_operation operation = {.is_running = status[0] != '\0',
                                      .allows_loss = is_true(state, "IsDataLossAllowed"),
                                      .is_cancelled = text_equal(status, "cancelling")};
    (void)read_arn(text_of(state, "ToDbClusterArn"), &to);
    (void)TEXT_COPY(operation.to, to.region);
    return operation;
}

static void read_global_cluster(struct rds_facts *facts, struct item global) {
    if (facts->is_found ||
        !is_named(global, "GlobalClusterIdentifier", facts->command->global_cluster)) {
        return;
    }
    facts->is_found = true;
    copy_line(facts->engine, sizeof facts->engine, text_of(global, "Engine"));
    copy_line(facts->global_version, sizeof facts->global_version,
              text_of(global, "EngineVersion"));
    copy_line(facts->database_name, sizeof facts->database_name, text_of(global, "DatabaseName"));
    for (struct item one = first_in(global, "GlobalClusterMembers"); one.node != NULL;
         one = next(one)) {
        const char *link = text_of(one, "SynchronizationStatus");
        struct rds_member member = {.is_writer = is_true(one, "IsWriter"),
                                    .is_connected =
                                        link[0] == '\0' || text_equal(link, "connected"),
                                    .has_failed_to_resync = text_equal(link, "resync-failed")};
        if (read_arn(text_of(one, "DBClusterArn"), &member)) {
            add_member(facts, &member);
        }
    }
    /* The global cluster's operations don't concern a cluster that has left it. */
    const struct rds_member *own = rds_find_member(facts, facts->region);
    if (own != NULL) {
        (void)TEXT_COPY(facts->cluster, own->name);
        facts->operation = read_operation(child(global, "FailoverState"));
    }
}

static bool has_source(struct item cluster) {
    return text_of(cluster, "ReplicationSourceIdentifier")[0] != '\0';
}

static void read_cluster(struct rds_facts *facts, struct item cluster) {
    if (facts->is_found || !is_named(cluster, "DBClusterIdentifier", facts->cluster)) {
        return;
    }
    const struct rds_member *own = rds_find_member(facts, facts->region);
    bool takes_writes = own == NULL || own->is_writer;
    facts->is_found = true;
    copy_line(facts->status, sizeof facts->status, text_of(cluster, "Status"));
    copy_line(facts->version, sizeof facts->version, text_of(cluster, "EngineVersion"));
    facts->has_pending_changes = first_in(cluster, "PendingModifiedValues").node != NULL;
    facts->is_replica = facts->is_detached && has_source(cluster);
    for (struct item one = first_in(cluster, "DBClusterMembers"); one.node != NULL;
         one = next(one)) {
        facts->instance_count++;
        if (takes_writes && is_true(one, "IsClusterWriter")) {
            copy_line(facts->writer_instance, sizeof facts->writer_instance,
                      text_of(one, "DBInstanceIdentifier"));
        }
    }
}

/* AWS can make any instance of a secondary the writer, so the best one speaks for the cluster. */
static void read_cluster_instance(struct rds_facts *facts, struct item instance) {
    const char *status = text_of(instance, "DBInstanceStatus");
    bool is_better = facts->writer_status[0] == '\0' || text_equal(status, "available") ||
                     rds_health_of(status) > rds_health_of(facts->writer_status);
    if (facts->writer_instance[0] == '\0'
            ? is_better
            : is_named(instance, "DBInstanceIdentifier", facts->writer_instance)) {
        facts->is_found = true;
        copy_line(facts->writer_status, sizeof facts->writer_status, status);
    }
}

static void read_actions(struct item resource, struct rds_maintenance *maintenance) {
    for (struct item one = first_in(resource, "PendingMaintenanceActionDetails"); one.node != NULL;
         one = next(one)) {
        maintenance->has_patch |= text_equal(text_of(one, "Action"), "system-update");
        maintenance->is_scheduled |= text_equal(text_of(one, "OptInStatus"), "next-maintenance");
    }
}

static void read_maintenance(struct rds_facts *facts, struct item resource) {
    for (uint32_t i = 0; i < facts->member_count; i++) {
        if (is_named(resource, "ResourceIdentifier", facts->members[i].arn)) {
            facts->is_found = true;
            read_actions(resource, &facts->members[i].maintenance);
        }
    }
}

/* --- detached clusters --- */

/* Returns the length of the word if the text begins with it, and otherwise 0. */
static size_t match_word(const char *text, const char *word) {
    size_t length = strlen(word);
    return text_starts_with(text, word) && strcspn(text + length, "-") == 0 ? length : 0;
}

/* Writes the name without its region, and without the words that only tell a cluster's role. All
 * other words stay, even numbers, because `orders-2` and `orders-staging` are other databases. */
static void find_stem(const char *name, const char *region, char ret[RDS_NAME_SIZE]) {
    static const char *const roles[] = {"cluster", "dr",        "global", "primary",
                                        "replica", "secondary", "standby"};
    ret[0] = '\0';
    while (*name != '\0') {
        size_t length = match_word(name, region);
        for (size_t i = 0; length == 0 && i < ARRAY_LENGTH(roles); i++) {
            length = match_word(name, roles[i]);
        }
        if (length == 0) {
            length = strcspn(name, "-");
            (void)text_append(ret, RDS_NAME_SIZE, "-%.*s", (int)length, name);
        }
        name += length + strspn(name + length, "-");
    }
}

static bool has_fitting_name(const struct rds_facts *facts, const char *name) {
    char stem[RDS_NAME_SIZE], other[RDS_NAME_SIZE];
    find_stem(name, facts->region, stem);
    find_stem(facts->command->global_cluster, facts->region, other);
    for (uint32_t i = 0; !text_equal(stem, other) && i < facts->member_count; i++) {
        find_stem(facts->members[i].name, facts->members[i].region, other);
    }
    return stem[0] != '\0' && text_equal(stem, other);
}

static bool has_tag(const struct rds_facts *facts, struct item cluster) {
    for (struct item tag = first_in(cluster, "TagList"); tag.node != NULL; tag = next(tag)) {
        if (is_named(tag, "Key", RDS_DETACHED_TAG) &&
            is_named(tag, "Value", facts->command->global_cluster)) {
            return true;
        }
    }
    return false;
}

static bool may_be_detached(const struct rds_facts *facts, struct item cluster) {
    const char *database = text_of(cluster, "DatabaseName");
    bool has_other_data = database[0] != '\0' && facts->database_name[0] != '\0' &&
                          !text_equal(database, facts->database_name);
    /* Just after the detachment, the cluster may still name its global cluster and its source. */
    bool is_leaving = is_named(cluster, "GlobalClusterIdentifier", facts->command->global_cluster);
    bool follows = has_source(cluster) && text_equal(text_of(cluster, "Status"), "available");
    bool stands_alone = text_of(cluster, "GlobalClusterIdentifier")[0] == '\0' && !follows;
    return is_named(cluster, "Engine", facts->engine) && !has_other_data &&
           (is_leaving || stands_alone);
}

static void read_candidate(struct rds_facts *facts, struct item cluster) {
    struct rds_candidates *candidates = &facts->candidates;
    const char *name = text_of(cluster, "DBClusterIdentifier");
    if (!may_be_detached(facts, cluster)) {
        return;
    }
    bool is_tagged = has_tag(facts, cluster);
    if (is_tagged && !candidates->are_tagged) {
        *candidates = (struct rds_candidates){.are_tagged = true};
    }
    bool fits = !candidates->are_tagged && has_fitting_name(facts, name) &&
                rds_share_major_version(rds_engine_of(facts), facts->global_version,
                                        text_of(cluster, "EngineVersion"));
    if ((is_tagged || fits) && candidates->count < ARRAY_LENGTH(candidates->names)) {
        copy_line(candidates->names[candidates->count++], RDS_NAME_SIZE, name);
    }
}

/* --- read replicas --- */

static void read_instance(struct rds_facts *facts, struct item instance) {
    const struct rds_command *command = facts->command;
    if (facts->is_found ||
        !is_named(instance, "DBInstanceIdentifier", rds_command_instance(command, facts->region))) {
        return;
    }
    facts->is_found = true;
    facts->instance_count = 1;
    copy_line(facts->engine, sizeof facts->engine, text_of(instance, "Engine"));
    copy_line(facts->status, sizeof facts->status, text_of(instance, "DBInstanceStatus"));
    (void)TEXT_COPY(facts->writer_status, facts->status);
    facts->is_replica = text_of(instance, "ReadReplicaSourceDBInstanceIdentifier")[0] != '\0';
    facts->is_in_cluster = text_of(instance, "DBClusterIdentifier")[0] != '\0';
    uint64_t days = 0;
    (void)text_to_u64(text_of(instance, "BackupRetentionPeriod"), 0, RETENTION_MAX_DAYS, &days);
    facts->retention_days = (uint32_t)days;
    for (struct item one = first_in(instance, "StatusInfos"); one.node != NULL; one = next(one)) {
        if (text_equal(text_of(one, "StatusType"), "read replication")) {
            copy_line(facts->replication, sizeof facts->replication, text_of(one, "Status"));
        }
    }
    /* A replica in another region is listed by its ARN. Only the command's replicas count. */
    for (struct item one = first_in(instance, "ReadReplicaDBInstanceIdentifiers"); one.node != NULL;
         one = next(one)) {
        struct rds_member replica = {.is_connected = true};
        const char *wanted = read_arn(xml_text(one.document, one.node), &replica)
                                 ? rds_command_instance(command, replica.region)
                                 : NULL;
        if (wanted != NULL && strcasecmp(wanted, replica.name) == 0) {
            add_member(facts, &replica);
        }
    }
}

/* --- lags --- */

/* The points come in no order. */
static void read_point(struct rds_facts *facts, struct item point) {
    const char *number = text_of(point, "Maximum");
    char *end;
    struct rds_lag lag = {.is_known = true, .value = strtod(number, &end)};
    bool is_number = end != number && *end == '\0' && fabs(lag.value) <= LAG_VALUE_MAX;
    if (is_number && aws_parse_time(text_of(point, "Timestamp"), &lag.wall_ms) &&
        (!facts->lag.is_known || lag.wall_ms > facts->lag.wall_ms)) {
        facts->is_found = true;
        facts->lag = lag;
    }
}

/* --- pages --- */

static const struct {
    const char *action, *result, *list;
    void (*read)(struct rds_facts *facts, struct item item);
} pages[RDS_PAGE_COUNT] = {
#define ACTION(name) name, name "Result"
    [RDS_PAGE_GLOBAL_CLUSTERS] = {ACTION("DescribeGlobalClusters"), "GlobalClusters",
                                  read_global_cluster},
    [RDS_PAGE_CANDIDATES] = {ACTION("DescribeDBClusters"), "DBClusters", read_candidate},
    [RDS_PAGE_CLUSTERS] = {ACTION("DescribeDBClusters"), "DBClusters", read_cluster},
    [RDS_PAGE_CLUSTER_INSTANCES] = {ACTION("DescribeDBInstances"), "DBInstances",
                                    read_cluster_instance},
    [RDS_PAGE_MAINTENANCE] = {ACTION("DescribePendingMaintenanceActions"),
                              "PendingMaintenanceActions", read_maintenance},
    [RDS_PAGE_INSTANCES] = {ACTION("DescribeDBInstances"), "DBInstances", read_instance},
    [RDS_PAGE_METRIC] = {ACTION("GetMetricStatistics"), "Datapoints", read_point},
#undef ACTION
};

const char *rds_page_action(enum rds_page page) {
    return pages[page].action;
}

enum error_code rds_facts_add(struct rds_facts *facts, enum rds_page page, const char *body,
                              size_t size_bytes, char ret_marker[RDS_MARKER_SIZE],
                              struct error *error) {
    struct xml_document document;
    enum error_code code = xml_parse(body, size_bytes, &document, error);
    if (code != ERROR_OK) {
        return code;
    }
    struct item result = child((struct item){&document, xml_root(&document)}, pages[page].result);
    if (result.node == NULL || !text_copy(ret_marker, RDS_MARKER_SIZE, text_of(result, "Marker"))) {
        code = error_set(error, ERROR_PROTOCOL, "the reply is no answer to %s", pages[page].action);
    }
    for (struct item one = first_in(result, pages[page].list); code == ERROR_OK && one.node != NULL;
         one = next(one)) {
        pages[page].read(facts, one);
    }
    xml_finish(&document);
    return code;
}

const struct rds_member *rds_find_member(const struct rds_facts *facts, const char *region) {
    for (uint32_t i = 0; i < facts->member_count; i++) {
        if (text_equal(facts->members[i].region, region)) {
            return &facts->members[i];
        }
    }
    return NULL;
}

const struct rds_member *rds_find_writer(const struct rds_facts *facts) {
    for (uint32_t i = 0; i < facts->member_count; i++) {
        if (facts->members[i].is_writer) {
            return &facts->members[i];
        }
    }
    return NULL;
}
