/* Reads the state of a database from RDS (api.h). */
#include "base/text.h"
#include "call.h"
#include "engine.h"

/* A reading, with its repeated requests and its pages. */
#define READING_WITHIN_MS 6000
/* The other members may be in dead regions. They get little time, and only what the reading and its
 * lag have left of the `timeout` that the manual advises. */
#define MEMBERS_WITHIN_MS 2000
#define ALL_WITHIN_MS 8500

static enum error_code describe(struct rds_api *api, enum rds_page page, const char *key,
                                const char *value, uint64_t deadline_ms, struct rds_facts *facts,
                                struct error *error) {
    struct call call = call_begin(facts->region, rds_page_action(page), deadline_ms);
    call_add(&call, key, value);
    if (page == RDS_PAGE_CLUSTER_INSTANCES) {
        call_add(&call, "Filters.Filter.1.Name", "db-cluster-id");
    }
    enum error_code code = call_read_pages(api, &call, page, facts, error);
    /* A cluster's instance may have been deleted since the cluster was read. */
    if (code == ERROR_OK && !facts->is_found && page != RDS_PAGE_CLUSTER_INSTANCES) {
        return call_say_unknown(api->command, facts->region, error);
    }
    return code;
}

/* --- one region --- */

/* A name alone doesn't show that a cluster ever was a secondary, but a lag in CloudWatch does. */
static enum error_code confirm_candidate(struct rds_api *api, uint64_t deadline_ms,
                                         const struct rds_facts *facts, struct error *error) {
    const char *name = facts->candidates.names[0];
    bool was_secondary = false;
    enum error_code code =
        rds_read_was_secondary(api, facts, name, deadline_ms, &was_secondary, error);
    if (was_secondary) {
        return ERROR_OK;
    }
    if (code == ERROR_OK) {
        code = error_set(error, ERROR_CONFLICT, "no lag in CloudWatch shows it as a secondary");
    }
    error_add_prefix(error, "if %.63s was detached, tag it " RDS_DETACHED_TAG "=%.63s", name,
                     api->command->global_cluster);
    return code;
}

/* RDS keeps no record of a global cluster's former members. A wrong cluster would end a failover
 * without a writer, so every doubt is an error, which people settle with the tag. A tag needs no
 * change of the spec, and so works in the middle of a move. */
static enum error_code find_detached(struct rds_api *api, uint64_t deadline_ms,
                                     struct rds_facts *facts, struct error *error) {
    const char *global = api->command->global_cluster;
    const struct rds_candidates *found = &facts->candidates;
    struct call call = call_begin(facts->region, rds_page_action(RDS_PAGE_CANDIDATES), deadline_ms);
    enum error_code code = call_read_pages(api, &call, RDS_PAGE_CANDIDATES, facts, error);
    if (code != ERROR_OK) {
        return code;
    }
    if (found->count == 0) {
        return error_set(
            error, ERROR_NOT_FOUND,
            "%.32s has no cluster in %s: add one, or tag a detached one " RDS_DETACHED_TAG
            "=%.63s. Or correct `targets` or --global-cluster",
            global, facts->region, global);
    }
    if (found->count > 1 && found->are_tagged) {
        return error_set(error, ERROR_CONFLICT,
                         "%.63s and %.63s have the tag " RDS_DETACHED_TAG ": remove it from one",
                         found->names[0], found->names[1]);
    }
    if (found->count > 1) {
        return error_set(error, ERROR_CONFLICT,
                         "if %.63s or %.63s was detached, tag it " RDS_DETACHED_TAG "=%.63s",
                         found->names[0], found->names[1], global);
    }
    code = found->are_tagged ? ERROR_OK : confirm_candidate(api, deadline_ms, facts, error);
    if (code == ERROR_OK) {
        facts->is_detached = true;
        (void)TEXT_COPY(facts->cluster, found->names[0]);
    }
    return code;
}

static enum error_code read_global_cluster(struct rds_api *api, uint64_t deadline_ms,
                                           struct rds_facts *facts, struct error *error) {
    enum error_code code = describe(api, RDS_PAGE_GLOBAL_CLUSTERS, "GlobalClusterIdentifier",
                                    api->command->global_cluster, deadline_ms, facts, error);
    if (code == ERROR_OK && rds_find_member(facts, facts->region) == NULL) {
        code = find_detached(api, deadline_ms, facts, error);
    }
    if (code == ERROR_OK) {
        code = describe(api, RDS_PAGE_CLUSTERS, "DBClusterIdentifier", facts->cluster, deadline_ms,
                        facts, error);
    }
    if (code != ERROR_OK || facts->instance_count == 0) {
        return code;
    }
    return describe(api, RDS_PAGE_CLUSTER_INSTANCES, "Filters.Filter.1.Values.Value.1",
                    facts->cluster, deadline_ms, facts, error);
}

enum error_code rds_read(struct rds_api *api, const char *region, struct rds_facts *ret,
                         struct error *error) {
    uint64_t deadline_ms = call_now_ms() + READING_WITHIN_MS;
    const char *instance = rds_command_instance(api->command, region);
    *ret = (struct rds_facts){.command = api->command, .region = region};
    if (rds_is_global(ret)) {
        return read_global_cluster(api, deadline_ms, ret, error);
    }
    if (instance == NULL) {
        return error_set(error, ERROR_INVALID, "add --instance %s=NAME", region);
    }
    return describe(api, RDS_PAGE_INSTANCES, "DBInstanceIdentifier", instance, deadline_ms, ret,
                    error);
}

/* --- the members of a global cluster --- */

static enum error_code read_version(struct rds_api *api, struct rds_member *member,
                                    uint64_t deadline_ms, struct error *error) {
    static struct rds_facts there; /* large */
    there = (struct rds_facts){.command = api->command, .region = member->region};
    (void)TEXT_COPY(there.cluster, member->name);
    enum error_code code = describe(api, RDS_PAGE_CLUSTERS, "DBClusterIdentifier", member->name,
                                    deadline_ms, &there, error);
    (void)TEXT_COPY(member->version, there.version);
    return code;
}

/* AWS doesn't say whose version a global cluster shows during an upgrade. So only the primary's own
 * region can confirm a difference that blocks a failover. */
static bool needs_version(const struct rds_facts *facts, const struct rds_member *member) {
    if (text_equal(member->region, facts->region)) {
        return false;
    }
    return member->is_writer ? rds_versions_differ(facts->version, facts->global_version)
                             : rds_engine_of(facts) == RDS_DOCUMENTDB;
}

static enum error_code read_member(struct rds_api *api, struct rds_facts *facts,
                                   struct rds_member *member, uint64_t deadline_ms,
                                   struct error *error) {
    enum error_code code =
        needs_version(facts, member) ? read_version(api, member, deadline_ms, error) : ERROR_OK;
    if (code != ERROR_OK || rds_engine_of(facts) != RDS_DOCUMENTDB) {
        return code;
    }
    struct call call =
        call_begin(member->region, rds_page_action(RDS_PAGE_MAINTENANCE), deadline_ms);
    call_add(&call, "ResourceIdentifier", member->arn);
    code = call_read_pages(api, &call, RDS_PAGE_MAINTENANCE, facts, error);
    member->maintenance.is_read = code == ERROR_OK;
    return code;
}

/* The region's own member matters most, and then the primary. */
static uint32_t turn_of(const struct rds_facts *facts, const struct rds_member *member) {
    if (text_equal(member->region, facts->region)) {
        return 0;
    }
    return member->is_writer ? 1 : 2;
}

enum error_code rds_read_members(struct rds_api *api, struct rds_facts *facts, uint64_t began_ms,
                                 struct error *error) {
    uint64_t deadline_ms = call_now_ms() + MEMBERS_WITHIN_MS;
    if (deadline_ms > began_ms + ALL_WITHIN_MS) {
        deadline_ms = began_ms + ALL_WITHIN_MS;
    }
    enum error_code first = ERROR_OK;
    for (uint32_t turn = 0; turn <= 2; turn++) {
        for (uint32_t i = 0; i < facts->member_count; i++) {
            struct rds_member *member = &facts->members[i];
            struct error failure;
            if (turn_of(facts, member) == turn &&
                read_member(api, facts, member, deadline_ms, &failure) != ERROR_OK &&
                first == ERROR_OK) {
                first = error_set(error, failure.code, "%s: %s", member->region, failure.message);
            }
        }
    }
    return first;
}
