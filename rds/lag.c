/* Reads lags from CloudWatch (api.h). */
#include "base/text.h"
#include "call.h"
#include "engine.h"

#define LAG_WITHIN_MS 2500
#define RPO_LAG "AuroraGlobalDBRPOLag"
/* The end of a search lies in the future, because this machine's clock may be late. */
#define AHEAD_MS 900000

struct metric {
    const char *namespace, *name;
    uint32_t unit_ms;
    bool has_source_region; /* as a second dimension; a query must name all of them */
};

/* These are tried in order. */
static const struct metric of_aurora[] = {{"AWS/RDS", RPO_LAG, 1, false},
                                          {"AWS/RDS", RPO_LAG, 1, true},
                                          {"AWS/RDS", "AuroraGlobalDBReplicationLag", 1, false},
                                          {"AWS/RDS", "AuroraGlobalDBReplicationLag", 1, true},
                                          {NULL, NULL, 0, false}};
static const struct metric of_documentdb[] = {
    {"AWS/DocDB", "GlobalClusterReplicationLag", 1, false},
    {"AWS/DocDB", "GlobalClusterReplicationLag", 1, true},
    {NULL, NULL, 0, false}};
static const struct metric of_replica[] = {{"AWS/RDS", "ReplicaLag", 1000, false},
                                           {NULL, NULL, 0, false}};

/* CloudWatch returns at most 1,440 points. */
struct span {
    uint64_t back_ms;
    const char *period_s;
};
static const struct span minutes = {900000, "60"};
static const struct span four_weeks = {UINT64_C(28) * 86400000, "3600"};

struct search {
    const char *name; /* of the cluster or instance */
    const struct span *span;
    uint64_t deadline_ms;
    /* The results, beside the lag in the facts. */
    uint32_t unit_ms;
    uint64_t wall_ms; /* AWS's time */
};

static enum error_code read_metric(struct rds_api *api, const struct metric *metric,
                                   struct search *search, struct rds_facts *facts,
                                   struct error *error) {
    const struct rds_member *writer = rds_find_writer(facts);
    uint64_t wall_ms = aws_wall_ms(api->client);
    char start[CLOCK_TEXT_SIZE], end[CLOCK_TEXT_SIZE];
    struct call call =
        call_begin(facts->region, rds_page_action(RDS_PAGE_METRIC), search->deadline_ms);
    call_add(&call, "Namespace", metric->namespace);
    call_add(&call, "MetricName", metric->name);
    call_add(&call, "Dimensions.member.1.Name",
             rds_is_global(facts) ? "DBClusterIdentifier" : "DBInstanceIdentifier");
    call_add(&call, "Dimensions.member.1.Value", search->name);
    if (metric->has_source_region && writer != NULL) {
        call_add(&call, "Dimensions.member.2.Name", "SourceRegion");
        call_add(&call, "Dimensions.member.2.Value", writer->region);
    }
    call_add(&call, "StartTime", clock_format_utc(wall_ms - search->span->back_ms, start));
    call_add(&call, "EndTime", clock_format_utc(wall_ms + AHEAD_MS, end));
    call_add(&call, "Period", search->span->period_s);
    call_add(&call, "Statistics.member.1", "Maximum");
    enum error_code code = call_read_pages(api, &call, RDS_PAGE_METRIC, facts, error);
    search->unit_ms = metric->unit_ms;
    search->wall_ms = call.wall_ms != 0 ? call.wall_ms : wall_ms;
    return code;
}

/* Leaves `facts->lag` unknown if no metric has a point. */
static enum error_code search_metrics(struct rds_api *api, struct search *search,
                                      struct rds_facts *facts, struct error *error) {
    const struct metric *metric = !rds_is_global(facts)                    ? of_replica
                                  : rds_engine_of(facts) == RDS_DOCUMENTDB ? of_documentdb
                                                                           : of_aurora;
    enum error_code code = ERROR_OK;
    for (; metric->name != NULL && code == ERROR_OK && !facts->lag.is_known; metric++) {
        if (!text_equal(metric->name, RPO_LAG) || rds_measures_rpo_lag(facts)) {
            code = read_metric(api, metric, search, facts, error);
        }
    }
    return code;
}

enum error_code rds_read_lag(struct rds_api *api, struct rds_facts *facts, uint64_t *ret_lag_ms,
                             uint64_t *ret_age_ms, struct error *error) {
    struct search search = {.name = rds_is_global(facts)
                                        ? facts->cluster
                                        : rds_command_instance(api->command, facts->region),
                            .span = &minutes,
                            .deadline_ms = call_now_ms() + LAG_WITHIN_MS};
    enum error_code code = search_metrics(api, &search, facts, error);
    if (code == ERROR_OK && facts->lag.is_known) {
        *ret_lag_ms = facts->lag.value < 0 ? 0 : (uint64_t)(facts->lag.value * search.unit_ms);
        *ret_age_ms = search.wall_ms > facts->lag.wall_ms ? search.wall_ms - facts->lag.wall_ms : 0;
    }
    return code;
}

enum error_code rds_read_was_secondary(struct rds_api *api, const struct rds_facts *facts,
                                       const char *cluster, uint64_t deadline_ms, bool *ret,
                                       struct error *error) {
    static struct rds_facts of_cluster; /* large */
    struct search search = {.name = cluster, .span = &four_weeks, .deadline_ms = deadline_ms};
    of_cluster = *facts;
    (void)TEXT_COPY(of_cluster.version, facts->global_version);
    enum error_code code = search_metrics(api, &search, &of_cluster, error);
    if (code == ERROR_OK) {
        *ret = of_cluster.lag.is_known;
    }
    return code;
}
