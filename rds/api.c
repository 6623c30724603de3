/* Makes the requests to RDS and CloudWatch (api.h). The size of a reply is limited by
 * http/client.h, and the depth and size of its XML by aws/xml_document.h. */
#include "api.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "aws/client.h"
#include "base/allocate.h"
#include "base/text.h"

#define REQUEST_TIMEOUT_MS 4000
#define CONNECT_TIMEOUT_MS 2000
#define CHANGE_TIMEOUT_MS 10000
/* A reading, with its repeated requests and its pages, and then the search for a lag. */
#define READING_WITHIN_MS 6000
#define LAG_WITHIN_MS 2500
/* AWS advises exponential backoff with jitter for throttling and for errors of its servers. */
#define ATTEMPT_MAX 4
#define BACKOFF_FIRST_MS 200
#define PAGE_MAX 20
#define NO_CREDENTIALS "no AWS credentials: "
#define LAG_SEARCHED_MS 900000

static const struct aws_service rds_service = {.name = "rds", .variable = "RDS"};
static const struct aws_service cloudwatch = {.name = "monitoring", .variable = "CLOUDWATCH"};

struct rds_api {
    uv_loop_t loop;
    const struct rds_command *command;
    struct aws_client *client;
};

struct call {
    const struct aws_service *service;
    const char *region, *action;
    struct aws_parameter parameters[AWS_PARAMETER_MAX];
    uint32_t count;
    bool is_change;
    uint64_t deadline_ms;

    bool has_ended, may_have_arrived;
    enum aws_outcome outcome;
    struct error error;
    struct aws_error refusal;
    struct buffer body; /* of a successful reply; the caller frees it */
    uint64_t wall_ms;   /* by AWS's clock, if the reply tells it */
};

struct rds_api *rds_api_create(const struct rds_command *command, const char *region,
                               struct error *error) {
    struct rds_api *api = allocate_zeroed(sizeof *api);
    const struct credentials_options options = {.loop = &api->loop,
                                                .clock = &clock_system,
                                                .entropy = &entropy_system,
                                                .node = "rds",
                                                .region = region};
    struct aws_session *session;
    if (uv_loop_init(&api->loop) != 0) {
        (void)error_set(error, ERROR_IO, "can't make an event loop");
        free(api);
        return NULL;
    }
    if (aws_session_create(&options, &session, error) != ERROR_OK) {
        (void)uv_loop_close(&api->loop);
        free(api);
        return NULL;
    }
    api->command = command;
    api->client = aws_client_create(session);
    aws_session_release(session);
    return api;
}

void rds_api_destroy(struct rds_api *api) {
    aws_client_close(api->client, NULL, NULL);
    (void)uv_run(&api->loop, UV_RUN_DEFAULT);
    (void)uv_loop_close(&api->loop);
    free(api);
}

/* --- one request --- */

static uint64_t now_ms(void) {
    return clock_boottime_ms(&clock_system);
}

static void add(struct call *call, const char *name, const char *value) {
    assert(call->count < AWS_PARAMETER_MAX);
    call->parameters[call->count++] = (struct aws_parameter){name, value};
}

static struct call begin_call(const struct aws_service *service, const char *region,
                              const char *action, uint64_t deadline_ms) {
    struct call call = {
        .service = service, .region = region, .action = action, .deadline_ms = deadline_ms};
    add(&call, "Action", action);
    add(&call, "Version", service == &cloudwatch ? "2010-08-01" : "2014-10-31");
    return call;
}

static enum error_code write_request(void *context, struct aws_call_request *request,
                                     struct error *error) {
    const struct call *call = context;
    uint64_t now = now_ms();
    uint64_t limit_ms = call->is_change ? CHANGE_TIMEOUT_MS : REQUEST_TIMEOUT_MS;
    if (now >= call->deadline_ms) {
        return error_set(error, ERROR_TIMEOUT, "the time has run out");
    }
    request->service = call->service;
    request->region = call->region;
    request->method = "POST";
    request->headers[0] = AWS_FORM_HEADER;
    request->timeout_ms =
        (uint32_t)(call->deadline_ms - now < limit_ms ? call->deadline_ms - now : limit_ms);
    request->connect_timeout_ms = CONNECT_TIMEOUT_MS;
    request->effect = call->is_change;
    return aws_append_query(&request->body, call->parameters, call->count)
               ? ERROR_OK
               : error_set(error, ERROR_NO_MEMORY, "out of memory");
}

static void on_reply(void *context, const struct aws_reply *reply) {
    struct call *call = context;
    call->has_ended = true;
    call->may_have_arrived = reply->http->sent;
    call->outcome = reply->outcome;
    call->error = reply->error;
    call->refusal = reply->refusal;
    call->wall_ms = reply->http->has_date ? reply->http->date_wall_ms : 0;
    if (reply->outcome == AWS_SUCCEEDED && !call->is_change) {
        (void)buffer_append(&call->body, reply->http->body, reply->http->body_size_bytes);
    }
}

static void send_once(struct rds_api *api, struct call *call) {
    call->has_ended = false;
    uv_update_time(&api->loop); /* the program may have slept */
    aws_call(api->client, api->command->role, api->command->external_id, write_request, on_reply,
             call);
    while (!call->has_ended) {
        (void)uv_run(&api->loop, UV_RUN_ONCE);
    }
}

static bool is_refused_as(const struct call *call, enum aws_error_class class) {
    return call->outcome == AWS_REFUSED && call->refusal.class == class;
}

static bool is_unknown_object(const struct call *call) {
    return strstr(call->refusal.code, "NotFound") != NULL;
}

static enum error_code say_unknown(const struct rds_command *command, const char *region,
                                   struct error *error) {
    const char *instance = rds_command_instance(command, region);
    return error_set(error, ERROR_NOT_FOUND, "AWS has no %s %.32s: correct the name, or add --role",
                     instance != NULL ? "instance" : "global cluster",
                     instance != NULL ? instance : command->global_cluster);
}

/* Sets the error of a call that has failed. A node shows only the start of the message. */
static enum error_code say_failure(const struct rds_api *api, const struct call *call,
                                   struct error *error) {
    if (is_unknown_object(call) && !call->is_change) {
        return say_unknown(api->command, call->region, error);
    }
    if (is_refused_as(call, AWS_ERROR_DENIED) &&
        text_starts_with(call->refusal.code, "AccessDenied")) {
        return error_set(error, ERROR_DENIED, "allow %s:%s, as `noctuactl spec needs` prints. %s",
                         call->service == &cloudwatch ? "cloudwatch" : "rds", call->action,
                         call->error.message);
    }
    if (call->outcome == AWS_NO_KEYS) {
        return error_set(error, ERROR_UNAVAILABLE, "%s%s",
                         text_starts_with(call->error.message, NO_CREDENTIALS) ? ""
                                                                               : NO_CREDENTIALS,
                         call->error.message);
    }
    bool may_pass = call->outcome != AWS_REFUSED || is_refused_as(call, AWS_ERROR_SERVER) ||
                    is_refused_as(call, AWS_ERROR_STRANGE) ||
                    is_refused_as(call, AWS_ERROR_CREDENTIALS);
    enum error_code code = may_pass ? ERROR_UNAVAILABLE : ERROR_REFUSED;
    return error_set(error, is_refused_as(call, AWS_ERROR_THROTTLED) ? ERROR_LIMIT : code, "%s: %s",
                     call->action, call->error.message);
}

/* --- reading --- */

static enum error_code ask(struct rds_api *api, struct call *call, struct error *error) {
    for (uint32_t attempt = 1;; attempt++) {
        send_once(api, call);
        if (call->outcome == AWS_SUCCEEDED) {
            return ERROR_OK;
        }
        uint64_t pause_ms =
            entropy_between(&entropy_system, 0, (uint64_t)BACKOFF_FIRST_MS << attempt);
        enum error_code code = say_failure(api, call, error);
        if (!rds_may_pass(code) || call->outcome == AWS_NO_KEYS || attempt == ATTEMPT_MAX ||
            now_ms() + pause_ms + BACKOFF_FIRST_MS >= call->deadline_ms) {
            return code;
        }
        uv_sleep((unsigned)pause_ms);
    }
}

/* Reads pages until one shows the object, or none is left. A page may be empty and still have a
 * successor. */
static enum error_code read_pages(struct rds_api *api, struct call *call, enum rds_page page,
                                  struct rds_facts *facts, struct error *error) {
    char marker[RDS_MARKER_SIZE];
    facts->is_found = false;
    for (uint32_t count = 0; count < PAGE_MAX; count++) {
        enum error_code code = ask(api, call, error);
        if (code == ERROR_OK && rds_facts_add(facts, page, call->body.data, call->body.size_bytes,
                                              marker, error) != ERROR_OK) {
            code = error->code = ERROR_UNAVAILABLE; /* a proxy may have answered */
        }
        buffer_finish(&call->body);
        call->count -= count > 0; /* the last page's marker */
        if (code != ERROR_OK || facts->is_found || marker[0] == '\0') {
            return code;
        }
        add(call, "Marker", marker);
    }
    call->count--;
    return error_set(error, ERROR_PROTOCOL, "%s has over %d pages", call->action, PAGE_MAX);
}

static enum error_code describe(struct rds_api *api, enum rds_page page, const char *key,
                                const char *value, uint64_t deadline_ms, struct rds_facts *facts,
                                struct error *error) {
    struct call call = begin_call(&rds_service, facts->region, rds_page_action(page), deadline_ms);
    add(&call, key, value);
    if (page == RDS_PAGE_CLUSTER_INSTANCES) {
        add(&call, "Filters.Filter.1.Name", "db-cluster-id");
    }
    enum error_code code = read_pages(api, &call, page, facts, error);
    /* A cluster's instance may have been deleted since the cluster was read. */
    if (code == ERROR_OK && !facts->is_found && page != RDS_PAGE_CLUSTER_INSTANCES) {
        return say_unknown(api->command, facts->region, error);
    }
    return code;
}

static enum error_code read_global_cluster(struct rds_api *api, uint64_t deadline_ms,
                                           struct rds_facts *facts, struct error *error) {
    const char *name = api->command->global_cluster;
    enum error_code code = describe(api, RDS_PAGE_GLOBAL_CLUSTERS, "GlobalClusterIdentifier", name,
                                    deadline_ms, facts, error);
    if (code != ERROR_OK) {
        return code;
    }
    const struct rds_member *own = rds_find_member(facts, facts->region);
    if (own == NULL) {
        return error_set(error, ERROR_NOT_FOUND,
                         "%.32s has no cluster in %s: add one, or correct `targets`", name,
                         facts->region);
    }
    code = describe(api, RDS_PAGE_CLUSTERS, "DBClusterIdentifier", own->name, deadline_ms, facts,
                    error);
    if (code != ERROR_OK || facts->instance_count == 0) {
        return code;
    }
    return describe(api, RDS_PAGE_CLUSTER_INSTANCES, "Filters.Filter.1.Values.Value.1", own->name,
                    deadline_ms, facts, error);
}

enum error_code rds_read(struct rds_api *api, const char *region, struct rds_facts *ret,
                         struct error *error) {
    uint64_t deadline_ms = now_ms() + READING_WITHIN_MS;
    const char *instance = rds_command_instance(api->command, region);
    *ret = (struct rds_facts){.command = api->command, .region = region};
    if (api->command->global_cluster[0] != '\0') {
        return read_global_cluster(api, deadline_ms, ret, error);
    }
    if (instance == NULL) {
        return error_set(error, ERROR_INVALID, "add --instance %s=NAME", region);
    }
    return describe(api, RDS_PAGE_INSTANCES, "DBInstanceIdentifier", instance, deadline_ms, ret,
                    error);
}

/* --- lags --- */

struct metric {
    const char *namespace, *name;
    uint32_t unit_ms;
    bool has_source_region; /* as a second dimension; a query must name all of them */
};

/* These are tried in order. Older versions of Aurora MySQL have no RPOLag. */
static const struct metric of_aurora[] = {{"AWS/RDS", "AuroraGlobalDBRPOLag", 1, false},
                                          {"AWS/RDS", "AuroraGlobalDBRPOLag", 1, true},
                                          {"AWS/RDS", "AuroraGlobalDBReplicationLag", 1, false},
                                          {"AWS/RDS", "AuroraGlobalDBReplicationLag", 1, true},
                                          {NULL, NULL, 0, false}};
static const struct metric of_documentdb[] = {
    {"AWS/DocDB", "GlobalClusterReplicationLag", 1, false},
    {"AWS/DocDB", "GlobalClusterReplicationLag", 1, true},
    {NULL, NULL, 0, false}};
static const struct metric of_replica[] = {{"AWS/RDS", "ReplicaLag", 1000, false},
                                           {NULL, NULL, 0, false}};

/* Sets *ret_wall_ms to AWS's time. */
static enum error_code read_metric(struct rds_api *api, const struct metric *metric,
                                   uint64_t deadline_ms, struct rds_facts *facts,
                                   uint64_t *ret_wall_ms, struct error *error) {
    const char *instance = rds_command_instance(api->command, facts->region);
    const struct rds_member *writer = rds_find_writer(facts);
    uint64_t wall_ms = aws_wall_ms(api->client);
    char start[CLOCK_TEXT_SIZE], end[CLOCK_TEXT_SIZE];
    struct call call =
        begin_call(&cloudwatch, facts->region, rds_page_action(RDS_PAGE_METRIC), deadline_ms);
    add(&call, "Namespace", metric->namespace);
    add(&call, "MetricName", metric->name);
    add(&call, "Dimensions.member.1.Name",
        instance != NULL ? "DBInstanceIdentifier" : "DBClusterIdentifier");
    add(&call, "Dimensions.member.1.Value",
        instance != NULL ? instance : rds_find_member(facts, facts->region)->name);
    if (metric->has_source_region && writer != NULL) {
        add(&call, "Dimensions.member.2.Name", "SourceRegion");
        add(&call, "Dimensions.member.2.Value", writer->region);
    }
    add(&call, "StartTime", clock_format_utc(wall_ms - LAG_SEARCHED_MS, start));
    add(&call, "EndTime",
        clock_format_utc(wall_ms + LAG_SEARCHED_MS, end)); /* our clock may be late */
    add(&call, "Period", "60");
    add(&call, "Statistics.member.1", "Maximum");
    enum error_code code = read_pages(api, &call, RDS_PAGE_METRIC, facts, error);
    *ret_wall_ms = call.wall_ms != 0 ? call.wall_ms : wall_ms;
    return code;
}

enum error_code rds_read_lag(struct rds_api *api, struct rds_facts *facts, uint64_t *ret_lag_ms,
                             uint64_t *ret_age_ms, struct error *error) {
    uint64_t deadline_ms = now_ms() + LAG_WITHIN_MS;
    const struct metric *metric = api->command->instance_count > 0     ? of_replica
                                  : text_equal(facts->engine, "docdb") ? of_documentdb
                                                                       : of_aurora;
    for (; metric->name != NULL; metric++) {
        uint64_t wall_ms;
        enum error_code code = read_metric(api, metric, deadline_ms, facts, &wall_ms, error);
        if (code != ERROR_OK) {
            return code;
        }
        if (facts->lag.is_known) {
            *ret_lag_ms = facts->lag.value < 0 ? 0 : (uint64_t)(facts->lag.value * metric->unit_ms);
            *ret_age_ms = wall_ms > facts->lag.wall_ms ? wall_ms - facts->lag.wall_ms : 0;
            break;
        }
    }
    return ERROR_OK;
}

/* --- changing --- */

static enum rds_answer judge_answer(const struct call *call) {
    if (call->outcome == AWS_SUCCEEDED) {
        return RDS_ACCEPTED;
    }
    if (call->outcome != AWS_REFUSED) {
        return call->may_have_arrived ? RDS_UNANSWERED : RDS_REFUSED;
    }
    if (is_refused_as(call, AWS_ERROR_THROTTLED)) {
        return RDS_THROTTLED;
    }
    if (is_unknown_object(call) || is_refused_as(call, AWS_ERROR_DENIED)) {
        return RDS_FORBIDDEN;
    }
    bool is_in_doubt =
        is_refused_as(call, AWS_ERROR_SERVER) || is_refused_as(call, AWS_ERROR_STRANGE);
    return is_in_doubt ? RDS_UNANSWERED : RDS_REFUSED;
}

enum rds_answer rds_send(struct rds_api *api, enum rds_change change, const char *at,
                         const struct rds_facts *there, struct error *error) {
    static const char *const actions[] = {[RDS_SWITCH_OVER] = "SwitchoverGlobalCluster",
                                          [RDS_FAIL_OVER] = "FailoverGlobalCluster",
                                          [RDS_PROMOTE_REPLICA] = "PromoteReadReplica"};
    struct call call = begin_call(&rds_service, at, actions[change], now_ms() + CHANGE_TIMEOUT_MS);
    call.is_change = true;
    if (change == RDS_PROMOTE_REPLICA) {
        add(&call, "DBInstanceIdentifier", rds_command_instance(api->command, there->region));
    } else {
        add(&call, "GlobalClusterIdentifier", api->command->global_cluster);
        add(&call, "TargetDbClusterIdentifier", rds_find_member(there, there->region)->arn);
    }
    if (change == RDS_FAIL_OVER) {
        add(&call, "AllowDataLoss", "true");
    }
    send_once(api, &call);
    if (call.outcome != AWS_SUCCEEDED) {
        (void)say_failure(api, &call, error);
    }
    return judge_answer(&call);
}
