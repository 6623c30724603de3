#include "aws_api.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

#include "alloc.h"
#include "base/text.h"
#include "route53_parse.h"
#include "sigv4_verify.h"

#define AWS_PATH_SEGMENTS_MAX 8
#define AWS_API_VERSION "2013-04-01"

/* "/2013-04-01/hostedzone/Z1/rrset/" to its parts; empty ones, and the prefixes that an id may
 * carry
 * ("/hostedzone/Z1", "/change/C1"), fall out. */
static size_t aws_request_split_path(char *path, char *segments[AWS_PATH_SEGMENTS_MAX]) {
    size_t count = 0;
    for (char *rest = path; rest != NULL;) {
        char *segment = strsep(&rest, "/");
        if (segment[0] == '\0' || (count == 2 && text_equal(segment, segments[1]))) {
            continue;
        }
        if (count == AWS_PATH_SEGMENTS_MAX) {
            return 0;
        }
        segments[count++] = segment;
    }
    return count;
}

static void aws_request_set(struct aws_request *request, enum aws_action action,
                            enum fault_operation operation) {
    request->action = action;
    request->operation = operation;
}

/* A zone id that is too long for any zone stays empty, and is found nowhere. */
static void aws_request_route_zone(struct aws_request *request, char **segments, size_t count) {
    const bool post = text_equal(request->exchange->request.method, "POST");
    const bool get = text_equal(request->exchange->request.method, "GET");
    if (count == 2 && get) {
        aws_request_set(request, AWS_LIST_ZONES, FAULT_OPERATION_ZONES);
        return;
    }
    (void)TEXT_COPY(request->zone_id, segments[2]);
    if (count == 3 && get) {
        aws_request_set(request, AWS_GET_ZONE, FAULT_OPERATION_ZONES);
    } else if (count == 4 && text_equal(segments[3], "rrset") && get) {
        aws_request_set(request, AWS_LIST_RECORD_SETS, FAULT_OPERATION_LIST);
    } else if (count == 4 && text_equal(segments[3], "rrset") && post) {
        aws_request_set(request, AWS_CHANGE_RECORD_SETS, FAULT_OPERATION_CHANGE);
    }
}

/* Of health checks: "/2013-04-01/FIRST[/ID[/LAST]]", where a tag has the kind before the id. */
static const struct aws_health_route {
    const char *method, *first, *last;
    size_t count; /* segments of the path */
    enum aws_action action;
} aws_health_routes[] = {
    {"POST", "healthcheck", NULL, 2, AWS_CREATE_HEALTH_CHECK},
    {"GET", "healthcheck", NULL, 2, AWS_LIST_HEALTH_CHECKS},
    {"GET", "healthcheck", NULL, 3, AWS_GET_HEALTH_CHECK},
    {"POST", "healthcheck", NULL, 3, AWS_UPDATE_HEALTH_CHECK},
    {"DELETE", "healthcheck", NULL, 3, AWS_DELETE_HEALTH_CHECK},
    {"GET", "healthcheck", "status", 4, AWS_GET_HEALTH_STATUS},
    {"POST", "tags", NULL, 4, AWS_CHANGE_TAGS},
    {"GET", "tags", NULL, 4, AWS_LIST_TAGS},
    {"GET", "checkeripranges", NULL, 2, AWS_LIST_CHECKER_RANGES},
};

static void aws_request_route_health(struct aws_request *request, char **segments, size_t count) {
    for (size_t i = 0; i < ARRAY_LENGTH(aws_health_routes); i++) {
        const struct aws_health_route *route = &aws_health_routes[i];
        const bool tags = text_equal(route->first, "tags");
        if (route->count == count && text_equal(route->first, segments[1]) &&
            text_equal(route->method, request->exchange->request.method) &&
            (!tags || text_equal(segments[2], "healthcheck")) &&
            (route->last == NULL || text_equal(route->last, segments[count - 1]))) {
            /* An id that is too long for any check stays empty, and is found nowhere. */
            (void)TEXT_COPY(request->health_id, count < 3 ? "" : segments[tags ? 3 : 2]);
            aws_request_set(request, route->action, FAULT_OPERATION_HEALTHCHECK);
            return;
        }
    }
}

/* The bucket is the first part of the path, or of the host (BUCKET.s3.REGION.amazonaws.com). */
static void aws_request_route_s3(struct aws_request *request) {
    const struct http_request *http = &request->exchange->request;
    const char *host = http_request_header(http, "host");
    const char *dot = host != NULL ? strstr(host, ".s3.") : NULL;
    char *path = uri_decode(http->path, strlen(http->path), false);
    char *key = path != NULL ? path + strspn(path, "/") : NULL;
    bool fits = key != NULL;
    if (fits && dot != NULL) {
        fits = (size_t)(dot - host) < sizeof(request->bucket);
        (void)snprintf(request->bucket, sizeof(request->bucket), "%.*s", (int)(dot - host), host);
    } else if (fits) {
        fits = TEXT_COPY(request->bucket, strsep(&key, "/"));
    }
    if (!fits || (key != NULL && !TEXT_COPY(request->key, key))) {
        request->bucket[0] = '\0'; /* found nowhere */
    }
    free(path);
    enum fault_operation operation = FAULT_OPERATION_PUTOBJECT;
    if (request->key[0] == '\0') {
        operation = FAULT_OPERATION_BUCKET;
    } else if (text_equal(http->method, "GET") || text_equal(http->method, "HEAD")) {
        operation = FAULT_OPERATION_GETOBJECT;
    }
    aws_request_set(request, AWS_S3, operation);
}

static void aws_request_route(struct aws_request *request) {
    const struct http_request *http = &request->exchange->request;
    char *segments[AWS_PATH_SEGMENTS_MAX] = {0};
    char service[SIGV4_SCOPE_SIZE];
    /* Each region of a service has an endpoint of its own, which all are one here. */
    sigv4_read_scope(http, request->region, service);
    if (text_equal(service, "s3")) {
        aws_request_route_s3(request);
        return;
    }
    char *path = uri_decode(http->path, strlen(http->path), false);
    size_t count = path != NULL ? aws_request_split_path(path, segments) : 0;

    aws_request_set(request, AWS_UNKNOWN, FAULT_OPERATION_ZONES);
    if (text_equal(http->path, "/")) {
        aws_request_set(request, AWS_STS, FAULT_OPERATION_STS);
    } else if (count == 2 && text_equal(segments[0], "clusters") &&
               text_equal(http->method, "GET") && TEXT_COPY(request->cluster, segments[1])) {
        aws_request_set(request, AWS_DESCRIBE_CLUSTER, FAULT_OPERATION_EKS);
    } else if (count < 2 || !text_equal(segments[0], AWS_API_VERSION)) {
        request->action = AWS_UNKNOWN;
    } else if (text_equal(segments[1], "hostedzone")) {
        aws_request_route_zone(request, segments, count);
    } else if (text_equal(segments[1], "hostedzonesbyname") && count == 2) {
        aws_request_set(request, AWS_LIST_ZONES_BY_NAME, FAULT_OPERATION_ZONES);
    } else if (text_equal(segments[1], "change") && count == 3 && text_equal(http->method, "GET")) {
        aws_request_set(request, AWS_GET_CHANGE, FAULT_OPERATION_GETCHANGE);
        (void)TEXT_COPY(request->change_id, segments[2]);
    } else {
        aws_request_route_health(request, segments, count);
    }
    free(path);
}

struct aws_request *aws_request_create(struct http_exchange *exchange) {
    struct aws_request *request = alloc_zeroed(1, sizeof(*request));
    const struct http_request *http = &exchange->request;
    request->exchange = exchange;
    change_batch_init(&request->batch);
    aws_request_route(request);
    const bool form = request->action == AWS_STS && text_equal(http->method, "POST");
    if (!uri_parameters_parse(form ? http->body : http->query, &request->parameters)) {
        (void)aws_refuse(&request->refusal, 400, "MalformedInput", "The query is malformed.");
        return request;
    }
    request->parsed =
        request->action != AWS_CHANGE_RECORD_SETS ||
        route53_parse_batch(http->body, http->body_bytes, &request->batch, &request->refusal);
    return request;
}

void aws_request_destroy(struct aws_request *request) {
    if (request->exchange != NULL) {
        http_exchange_drop(request->exchange);
    }
    change_batch_finish(&request->batch);
    uri_parameters_finish(&request->parameters);
    free(request);
}

bool aws_request_verify(struct world *world, struct aws_request *request,
                        struct aws_refusal *ret_refusal) {
    struct sigv4_scope scope = {.service = "route53", .region = "us-east-1"};
    const char *action = uri_parameters_get(&request->parameters, "Action");
    if (request->action == AWS_STS && action != NULL &&
        text_equal(action, "AssumeRoleWithWebIdentity")) {
        return true; /* its token is the proof */
    }
    if (request->action == AWS_STS) {
        scope = (struct sigv4_scope){.service = "sts"};
    } else if (request->action == AWS_DESCRIBE_CLUSTER) {
        scope = (struct sigv4_scope){.service = "eks"};
    } else if (request->action == AWS_S3) {
        scope = (struct sigv4_scope){.service = "s3"};
    }
    const struct credential *credential =
        sigv4_verify(&request->exchange->request, &world->credentials, &scope,
                     clock_wall_ms(&world->clock), ret_refusal);
    if (credential == NULL) {
        if (request->action == AWS_S3 && text_equal(ret_refusal->code, "InvalidClientTokenId")) {
            ret_refusal->code = "InvalidAccessKeyId"; /* the same by another name */
        }
        return false;
    }
    TEXT_COPY(request->caller_arn, credential->arn);
    TEXT_COPY(request->access_key, credential->id);
    return true;
}

void aws_request_log(struct world *world, const struct aws_request *request, const char *kind,
                     json_t *entry) {
    json_t *line = json_pack("{s:s,s:s,s:s,s:s}", "kind", kind, "operation",
                             fault_operation_text(request->operation), "zone", request->zone_id,
                             "request_id", request->exchange->request_id);
    assert(line != NULL);
    if (request->batch.comment != NULL) {
        json_object_set_new(line, "comment", json_string(request->batch.comment));
    }
    if (request->action == AWS_CHANGE_RECORD_SETS && request->change_id[0] != '\0') {
        json_object_set_new(line, "change_id", json_string(request->change_id));
    }
    if (request->action == AWS_S3) {
        json_object_set_new(line, "bucket", json_string(request->bucket));
        json_object_set_new(line, "key", json_string(request->key));
    }
    if (request->access_key[0] != '\0') {
        json_object_set_new(line, "access_key", json_string(request->access_key));
    }
    if (request->fault_id != 0) {
        json_object_set_new(line, "fault", json_integer(request->fault_id));
    }
    if (request->late != NULL) {
        json_object_set_new(line, "late", json_string(request->late));
    }
    json_object_set_new(line, "effective", json_false());
    if (entry != NULL) {
        json_object_update(line, entry);
        json_decref(entry);
    }
    ledger_write(world->ledger, line);
}

/* The reply is lost on the way back: what the request did stays done. */
static void aws_request_drop(struct world *world, struct aws_request *request, int status) {
    aws_request_log(world, request, "dropped_reply", json_pack("{s:i}", "status", status));
    aws_request_destroy(request);
}

void aws_request_reply_with(struct world *world, struct aws_request *request, int status,
                            const char *content_type, const char *headers,
                            struct buffer *document) {
    assert(!document->failed);
    if (request->drop_reply) {
        buffer_finish(document);
        aws_request_drop(world, request, status);
        return;
    }
    http_exchange_reply(request->exchange, status, content_type, headers, document->data,
                        document->size_bytes);
    buffer_finish(document);
    request->exchange = NULL;
    aws_request_destroy(request);
}

void aws_request_reply(struct world *world, struct aws_request *request, int status,
                       struct buffer *document) {
    aws_request_reply_with(world, request, status,
                           document->data[0] == '{' ? "application/json" : "text/xml", NULL,
                           document);
}

void aws_request_refuse(struct world *world, struct aws_request *request,
                        const struct aws_refusal *refusal) {
    world->counters.refused++;
    aws_request_log(world, request, "refused",
                    json_pack("{s:s,s:s,s:i}", "code", refusal->code, "message", refusal->message,
                              "status", refusal->status));
    if (request->drop_reply) {
        aws_request_drop(world, request, refusal->status);
        return;
    }
    const char *xml_namespace = AWS_NAMESPACE_ROUTE53;
    if (request->action == AWS_STS) {
        xml_namespace = AWS_NAMESPACE_STS;
    } else if (request->action == AWS_DESCRIBE_CLUSTER) {
        xml_namespace = NULL;
    } else if (request->action == AWS_S3) {
        xml_namespace = AWS_NAMESPACE_NONE;
    }
    aws_reply_refusal(request->exchange, refusal, xml_namespace);
    request->exchange = NULL;
    aws_request_destroy(request);
}

void aws_request_fail(struct world *world, struct aws_request *request, int status,
                      const char *code, const char *format, ...) {
    struct aws_refusal refusal = {.status = status, .code = code};
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(refusal.message, sizeof(refusal.message), format, arguments);
    va_end(arguments);
    aws_request_refuse(world, request, &refusal);
}
