/* What a request asks for: authentication, rights, the object, and the change. */
#include <assert.h>
#include <stdio.h>

#include "alloc.h"
#include "base/text.h"
#include "kubernetes/json_patch.h"
#include "kubernetes/private.h"
#include "uri.h"

#define REQUEST_SEGMENTS_MAX 8
#define REQUEST_OPERATIONS_MAX 10000
#define REQUEST_MANAGER_SIZE 129
#define REQUEST_NAME_MAX 253

struct call {
    struct cluster *cluster;
    const struct cluster_request *request;
    char *path; /* cut up */
    struct uri_parameters parameters;
    const struct cluster_kind *kind;
    const char *namespace, *name, *subresource; /* "": none */
    const char *verb;
    char manager[REQUEST_MANAGER_SIZE];
    struct cluster_writer writer;
    bool dry_run;
    struct cluster_refusal refusal;
};

static const struct cluster_kind *call_find_kind(const char *group, const char *version,
                                                 const char *plural) {
    for (size_t i = 0; i < CLUSTER_KIND_COUNT; i++) {
        const struct cluster_kind *kind = &cluster_kinds[i];
        /* The fields that are modelled are the same in both versions of autoscaling. */
        bool is_v2 = i == CLUSTER_AUTOSCALER && text_equal(version, "v2");
        if (text_equal(kind->group, group) && (is_v2 || text_equal(kind->version, version)) &&
            text_equal(kind->plural, plural)) {
            return kind;
        }
    }
    return NULL;
}

/* "/apis/GROUP/VERSION[/namespaces/NAMESPACE]/PLURAL[/NAME[/SUBRESOURCE]]"; "/api/VERSION/..." is
 * the core group. False: there is nothing there. */
static bool call_route(struct call *call) {
    const char *parts[REQUEST_SEGMENTS_MAX + 1] = {0};
    size_t count = 0;
    for (char *rest = call->path; rest != NULL;) {
        const char *part = strsep(&rest, "/");
        if (part[0] != '\0' && count < REQUEST_SEGMENTS_MAX) {
            parts[count++] = part;
        }
    }
    const char **at = parts + 1;
    const char *group = "";
    if (count < 3 || (!text_equal(parts[0], "api") && !text_equal(parts[0], "apis"))) {
        return false;
    }
    if (text_equal(parts[0], "apis")) {
        group = *at++;
    }
    const char *version = *at++;
    if (at[0] != NULL && text_equal(at[0], "namespaces") && at[1] != NULL && at[2] != NULL) {
        call->namespace = at[1];
        at += 2;
    }
    if (at[0] == NULL) {
        return false;
    }
    call->kind = call_find_kind(group, version, at[0]);
    call->name = at[1] != NULL ? at[1] : "";
    call->subresource = at[1] != NULL && at[2] != NULL ? at[2] : "";
    return call->kind != NULL &&
           (call->namespace[0] != '\0' || call->name[0] == '\0' || !call->kind->is_namespaced) &&
           (call->subresource[0] == '\0' || text_equal(call->subresource, "status") ||
            (text_equal(call->subresource, "scale") && call->kind->has_replicas));
}

static const char *call_verb(const struct call *call) {
    static const struct {
        const char *method, *verb;
    } verbs[] = {{"POST", "create"}, {"PUT", "update"}, {"PATCH", "patch"}, {"DELETE", "delete"}};
    for (size_t i = 0; i < ARRAY_LENGTH(verbs); i++) {
        if (text_equal(verbs[i].method, call->request->method)) {
            return verbs[i].verb;
        }
    }
    return call->name[0] != '\0' ? "get" : "list";
}

static bool call_authenticate(struct call *call) {
    static const char scheme[] = "Bearer ";
    const struct cluster_options *options = &call->cluster->options;
    const char *header = call->request->authorization;
    const bool shown = header != NULL && text_starts_with(header, scheme);
    return options->allow == NULL ||
           options->allow(options->context, shown ? header + strlen(scheme) : "") ||
           cluster_refuse(&call->refusal, 401, "Unauthorized", "Unauthorized");
}

static bool call_authorize(struct call *call) {
    char resource[64];
    char right[160];
    char where[300] = " at the cluster scope";
    (void)snprintf(right, sizeof(right), "%s %s%s%s", call->verb, call->kind->plural,
                   call->subresource[0] != '\0' ? "/" : "", call->subresource);
    if (!text_equal(call->cluster->denied, "*") && !text_equal(call->cluster->denied, right)) {
        return true;
    }
    cluster_kind_resource(call->kind, resource);
    if (call->namespace[0] != '\0') {
        (void)snprintf(where, sizeof(where), " in the namespace \"%s\"", call->namespace);
    }
    const bool named = call->name[0] != '\0';
    return cluster_refuse_object(
        &call->refusal, 403, "Forbidden", call->kind, call->name,
        "%s%s%s%s is forbidden: User \"%s\" cannot %s resource \"%s\" in API group \"%s\"%s",
        resource, named ? " \"" : "", call->name, named ? "\"" : "", call->cluster->user,
        call->verb, strchr(right, ' ') + 1, call->kind->group, where);
}

/* Of a Scale it is "deployments/scale" that isn't found. */
static bool call_not_found(struct call *call) {
    const bool scale = text_equal(call->subresource, "scale");
    struct cluster_kind kind = *call->kind;
    char plural[64];
    char resource[64];
    (void)snprintf(plural, sizeof(plural), "%s%s", kind.plural, scale ? "/scale" : "");
    kind.plural = plural;
    cluster_kind_resource(&kind, resource);
    return cluster_refuse_object(&call->refusal, 404, "NotFound", &kind, call->name,
                                 "%s \"%s\" not found", resource, call->name);
}

/* --- reading --- */

static json_t *call_scale_of(const json_t *object) {
    static const char *const kept[] = {"name", "namespace", "uid", "resourceVersion",
                                       "creationTimestamp"};
    const json_t *labels =
        json_object_get(cluster_member(object, "spec", "selector"), "matchLabels");
    struct buffer selector = {0};
    json_t *metadata = json_object();
    const char *key = NULL;
    json_t *value = NULL;
    for (size_t i = 0; i < ARRAY_LENGTH(kept); i++) {
        (void)json_object_set(metadata, kept[i], cluster_member(object, "metadata", kept[i]));
    }
    json_object_foreach((json_t *)labels, key, value) {
        buffer_append_format(&selector, "%s%s=%s", selector.size_bytes > 0 ? "," : "", key,
                             json_string_value(value));
    }
    json_t *scale = json_pack("{s:s,s:s,s:o,s:{s:O},s:{s:I,s:s}}", "kind", "Scale", "apiVersion",
                              "autoscaling/v1", "metadata", metadata, "spec", "replicas",
                              cluster_member(object, "spec", "replicas"), "status", "replicas",
                              cluster_number(object, "status", "replicas"), "selector",
                              selector.size_bytes > 0 ? selector.data : "");
    buffer_finish(&selector);
    assert(scale != NULL);
    return scale;
}

static json_t *call_list(const struct call *call) {
    const struct cluster *cluster = call->cluster;
    char version[64];
    json_t *items = json_array();
    for (size_t i = 0; i < cluster->object_count; i++) {
        const struct cluster_object *object = cluster->objects[i];
        if (object->kind != call->kind ||
            (call->namespace[0] != '\0' && !text_equal(object->namespace, call->namespace))) {
            continue;
        }
        json_t *item = json_copy(object->json);
        (void)json_object_del(item, "kind"); /* the list has both */
        (void)json_object_del(item, "apiVersion");
        (void)json_array_append_new(items, item);
    }
    cluster_kind_version(call->kind, version);
    return json_pack("{s:o,s:s,s:{s:o},s:o}", "kind", json_sprintf("%sList", call->kind->name),
                     "apiVersion", version, "metadata", "resourceVersion",
                     json_sprintf("%llu", (unsigned long long)cluster->version), "items", items);
}

/* ResourceQuotas aren't stored. A namespace has one for each workload whose manner has a quota.
 * NULL: the path is another one. */
static json_t *call_list_quotas(const struct call *call) {
    const struct cluster *cluster = call->cluster;
    char path[512];
    (void)snprintf(path, sizeof(path), "/api/v1/namespaces/%s/resourcequotas", call->namespace);
    if (!text_equal(call->request->path, path)) {
        return NULL;
    }
    json_t *items = json_array();
    for (size_t i = 0; i < cluster->object_count; i++) {
        const struct cluster_workload *workload = cluster->objects[i]->workload;
        if (workload != NULL && workload->manner.quota < CLUSTER_REPLICAS_MAX &&
            text_equal(cluster->objects[i]->namespace, call->namespace)) {
            (void)json_array_append_new(
                items, json_pack("{s:{s:s},s:{s:{s:o},s:{s:o}}}", "metadata", "name", "pods",
                                 "status", "hard", "pods",
                                 json_sprintf("%llu", (unsigned long long)workload->manner.quota),
                                 "used", "pods", json_sprintf("%zu", workload->count)));
        }
    }
    return json_pack("{s:s,s:s,s:o}", "kind", "ResourceQuotaList", "apiVersion", "v1", "items",
                     items);
}

/* --- changing --- */

static json_t *call_parse_body(struct call *call) {
    json_error_t error;
    json_t *body =
        json_loadb(call->request->body, call->request->body_bytes, JSON_REJECT_DUPLICATES, &error);
    if (body == NULL) {
        (void)cluster_refuse(&call->refusal, 400, "BadRequest",
                             "the object provided is unrecognized: %s", error.text);
    }
    return body;
}

/* Changes the document as the body says, in the way that its type says. */
static bool call_patch(struct call *call, json_t *document) {
    static const char json_patch[] = "application/json-patch+json";
    static const char merge_patch[] = "application/merge-patch+json";
    static const char strategic[] = "application/strategic-merge-patch+json";
    const char *type = call->request->content_type != NULL ? call->request->content_type : "";
    const size_t length = strcspn(type, "; ");
    const bool in_order = length == strlen(json_patch) && strncmp(type, json_patch, length) == 0;
    struct error error;
    if (!in_order && (length != strlen(merge_patch) || strncmp(type, merge_patch, length) != 0) &&
        (length != strlen(strategic) || strncmp(type, strategic, length) != 0)) {
        return cluster_refuse(&call->refusal, 415, "UnsupportedMediaType",
                              "415: Unsupported Media Type");
    }
    json_t *patch = call_parse_body(call);
    bool done = patch != NULL;
    if (done && in_order && !json_is_array(patch)) {
        done =
            cluster_refuse(&call->refusal, 400, "BadRequest",
                           "json: cannot unmarshal object into Go value of type jsonpatch.Patch");
    } else if (done && !in_order && !json_is_object(patch)) {
        done = cluster_refuse_patch(&call->refusal, patch, "it is no object");
    } else if (done && json_array_size(patch) > REQUEST_OPERATIONS_MAX) {
        done = cluster_refuse(&call->refusal, 413, "RequestEntityTooLarge",
                              "The allowed maximum operations in a JSON patch is %d, got %zu",
                              REQUEST_OPERATIONS_MAX, json_array_size(patch));
    } else if (done && !in_order) {
        json_patch_merge(document, patch);
    } else if (done && json_patch_apply(document, patch, &error) != ERROR_OK) {
        /* Which operation it was, the API doesn't tell. */
        done = cluster_refuse(&call->refusal, 422, "Invalid",
                              "the server rejected our request due to an error in our request");
    }
    json_decref(patch);
    return done;
}

/* Who names a version means that one. */
static bool call_check_version(struct call *call, const json_t *document, const json_t *present) {
    const json_t *version = cluster_member(document, "metadata", "resourceVersion");
    char resource[64];
    if (version == NULL ||
        json_equal(version, cluster_member(present, "metadata", "resourceVersion")) != 0) {
        return true;
    }
    cluster_kind_resource(call->kind, resource);
    return cluster_refuse_object(&call->refusal, 409, "Conflict", call->kind, call->name,
                                 "Operation cannot be fulfilled on %s \"%s\": the object has been "
                                 "modified; please apply your changes to the latest version and "
                                 "try again",
                                 resource, call->name);
}

/* What only the server writes stays as it is, and so does the half that isn't asked for. */
static void call_keep(const struct call *call, json_t *document, const json_t *present) {
    static const char *const metadata[] = {
        "name",       "namespace",         "uid",          "resourceVersion",
        "generation", "creationTimestamp", "managedFields"};
    static const char *const rest[] = {"kind", "apiVersion"};
    if (!json_is_object(json_object_get(document, "metadata"))) {
        (void)json_object_set_new(document, "metadata", json_object());
    }
    for (size_t i = 0; i < ARRAY_LENGTH(metadata); i++) {
        json_t *value = cluster_member(present, "metadata", metadata[i]);
        if (value != NULL) {
            (void)json_object_set(json_object_get(document, "metadata"), metadata[i], value);
        }
    }
    for (size_t i = 0; i < ARRAY_LENGTH(rest); i++) {
        (void)json_object_set(document, rest[i], json_object_get(present, rest[i]));
    }
    const char *other = text_equal(call->subresource, "status") ? "spec" : "status";
    (void)json_object_set(document, other, json_object_get(present, other));
}

/* The object's next version from a Scale; NULL: refused. */
static json_t *call_take_scale(struct call *call, const json_t *scale, const json_t *present) {
    json_t *replicas = cluster_member(scale, "spec", "replicas");
    if (replicas != NULL && !json_is_integer(replicas)) {
        (void)cluster_refuse_patch(&call->refusal, scale, "replicas");
        return NULL;
    }
    if (json_integer_value(replicas) < 0) {
        (void)cluster_refuse_field(&call->refusal, "autoscaling", "Scale", call->name,
                                   "spec.replicas", replicas, "must be greater than or equal to 0");
        return NULL;
    }
    json_t *after = json_deep_copy(present);
    (void)json_object_set_new(json_object_get(after, "spec"), "replicas",
                              json_integer(json_integer_value(replicas)));
    return after;
}

static json_t *call_update(struct call *call, struct cluster_object *object) {
    const bool scaling = text_equal(call->subresource, "scale");
    json_t *document = NULL;
    json_t *after = NULL;
    json_t *reply = NULL;
    if (text_equal(call->verb, "patch")) {
        document = scaling ? call_scale_of(object->json) : json_deep_copy(object->json);
        if (!call_patch(call, document)) {
            goto cleanup;
        }
    } else if ((document = call_parse_body(call)) == NULL) {
        goto cleanup;
    }
    if (!call_check_version(call, document, object->json)) {
        goto cleanup;
    }
    if (scaling) {
        after = call_take_scale(call, document, object->json);
    } else {
        call_keep(call, document, object->json);
        cluster_kind_complete(call->kind, document);
        after =
            cluster_kind_check(call->kind, document, &call->refusal) ? json_incref(document) : NULL;
    }
    if (after != NULL) {
        cluster_write(call->cluster, object, after, &call->writer, call->dry_run);
        reply = scaling ? call_scale_of(after) : json_incref(after);
    }

cleanup:
    json_decref(after);
    json_decref(document);
    return reply;
}

static json_t *call_create(struct call *call) {
    char version[64];
    json_t *document = call_parse_body(call);
    const char *name = json_string_value(cluster_member(document, "metadata", "name"));
    if (document == NULL) {
        return NULL;
    }
    if (name == NULL || name[0] == '\0' || strlen(name) > REQUEST_NAME_MAX) {
        (void)cluster_refuse(&call->refusal, 422, "Invalid",
                             "%s \"\" is invalid: metadata.name: Required value: name or "
                             "generateName is required",
                             call->kind->name);
        goto refused;
    }
    call->name = name;
    if (call->kind->is_namespaced && cluster_find(call->cluster, &cluster_kinds[CLUSTER_NAMESPACE],
                                                  "", call->namespace) == NULL) {
        (void)cluster_refuse_object(&call->refusal, 404, "NotFound",
                                    &cluster_kinds[CLUSTER_NAMESPACE], call->namespace,
                                    "namespaces \"%s\" not found", call->namespace);
        goto refused;
    }
    if (cluster_find(call->cluster, call->kind, call->namespace, name) != NULL) {
        char resource[64];
        cluster_kind_resource(call->kind, resource);
        (void)cluster_refuse_object(&call->refusal, 409, "AlreadyExists", call->kind, name,
                                    "%s \"%s\" already exists", resource, name);
        goto refused;
    }
    cluster_kind_version(call->kind, version);
    (void)json_object_set_new(document, "kind", json_string(call->kind->name));
    (void)json_object_set_new(document, "apiVersion", json_string(version));
    if (call->kind->is_namespaced) {
        (void)json_object_set_new(json_object_get(document, "metadata"), "namespace",
                                  json_string(call->namespace));
    }
    (void)json_object_del(document, "status");
    cluster_kind_complete(call->kind, document);
    if (!cluster_kind_check(call->kind, document, &call->refusal)) {
        goto refused;
    }
    const struct cluster_object *object =
        cluster_add(call->cluster, call->kind, document, &call->writer);
    call->name = "";
    if (object == NULL) {
        (void)cluster_refuse(&call->refusal, 507, "InternalError", "the test world is full");
        return NULL;
    }
    return json_incref(object->json);

refused:
    call->name = "";
    json_decref(document);
    return NULL;
}

static json_t *call_delete(struct call *call, struct cluster_object *object) {
    json_t *reply = json_pack(
        "{s:s,s:s,s:{},s:s,s:{s:s,s:s,s:s,s:O}}", "kind", "Status", "apiVersion", "v1", "metadata",
        "status", "Success", "details", "name", call->name, "group", call->kind->group, "kind",
        call->kind->plural, "uid", cluster_member(object->json, "metadata", "uid"));
    if (!call->dry_run) {
        cluster_remove(call->cluster, object, &call->writer);
    }
    return reply;
}

/* --- the whole of it --- */

/* What would be answered wrongly is better not answered. */
static bool call_read_parameters(struct call *call) {
    static const char *const unknown[] = {"watch", "fieldSelector", "labelSelector", "continue"};
    if (!uri_parameters_parse(call->request->query, &call->parameters)) {
        return cluster_refuse(&call->refusal, 400, "BadRequest", "the query is malformed");
    }
    for (size_t i = 0; i < ARRAY_LENGTH(unknown); i++) {
        if (uri_parameters_get(&call->parameters, unknown[i]) != NULL) {
            return cluster_refuse(&call->refusal, 501, "NotImplemented",
                                  "the test world doesn't know '%s'", unknown[i]);
        }
    }
    const char *manager = uri_parameters_get(&call->parameters, "fieldManager");
    const char *agent = call->request->user_agent != NULL ? call->request->user_agent : "unknown";
    (void)snprintf(call->manager, sizeof(call->manager), "%.*s",
                   manager != NULL ? REQUEST_MANAGER_SIZE : (int)strcspn(agent, "/"),
                   manager != NULL ? manager : agent);
    call->writer.manager = call->manager;
    call->writer.subresource = call->subresource;
    call->dry_run = uri_parameters_get(&call->parameters, "dryRun") != NULL;
    return true;
}

/* Whether the path begins with a group that there is: "/apis/apps/". */
static bool call_is_group(const char *path) {
    for (size_t i = 0; i < CLUSTER_KIND_COUNT; i++) {
        char prefix[64];
        (void)snprintf(prefix, sizeof(prefix), "/apis/%s/", cluster_kinds[i].group);
        if (cluster_kinds[i].group[0] != '\0' && text_starts_with(path, prefix)) {
            return true;
        }
    }
    return text_starts_with(path, "/api/");
}

static json_t *call_serve(struct call *call) {
    const bool found = call_route(call);
    if (!call_authenticate(call)) {
        return NULL;
    }
    json_t *discovered = found ? NULL : cluster_discover(call->request->path);
    if (discovered != NULL) {
        return discovered;
    }
    json_t *quotas = call_list_quotas(call);
    if (quotas != NULL) {
        return quotas;
    }
    if (!found && !call_is_group(call->request->path)) {
        call->refusal.code = 404; /* not from the API itself, but from the server around it */
        return json_string("404 page not found\n");
    }
    if (!found) {
        (void)cluster_refuse(&call->refusal, 404, "NotFound",
                             "the server could not find the requested resource");
        return NULL;
    }
    call->verb = call_verb(call);
    if (!call_read_parameters(call) || !call_authorize(call)) {
        return NULL;
    }
    if (text_equal(call->verb, "list")) {
        return call_list(call);
    }
    if (text_equal(call->verb, "create") && call->name[0] == '\0') {
        return call_create(call);
    }
    if (text_equal(call->verb, "create") || call->name[0] == '\0') {
        (void)cluster_refuse(&call->refusal, 405, "MethodNotAllowed",
                             "the server does not allow this method on the requested resource");
        return NULL;
    }
    struct cluster_object *object =
        cluster_find(call->cluster, call->kind, call->namespace, call->name);
    if (object == NULL) {
        (void)call_not_found(call);
        return NULL;
    }
    if (text_equal(call->verb, "get")) {
        return text_equal(call->subresource, "scale") ? call_scale_of(object->json)
                                                      : json_incref(object->json);
    }
    return text_equal(call->verb, "delete") ? call_delete(call, object) : call_update(call, object);
}

/* A change that was refused; reading and dry runs leave no trace. */
static void call_log_refusal(const struct call *call) {
    const struct cluster_options *options = &call->cluster->options;
    if (options->log == NULL || text_equal(call->request->method, "GET") || call->dry_run) {
        return;
    }
    json_t *entry = json_pack(
        "{s:s,s:s,s:o,s:s,s:i,s:s}", "kind", "refused", "region", call->cluster->name, "object",
        json_sprintf("%s/%s/%s", call->kind != NULL ? call->kind->plural : "", call->namespace,
                     call->name),
        "manager", call->manager, "status", call->refusal.code, "message", call->refusal.message);
    assert(entry != NULL);
    if (call->writer.late != NULL) {
        (void)json_object_set_new(entry, "late", json_string(call->writer.late));
    }
    options->log(options->context, entry);
}

int cluster_serve(struct cluster *cluster, const struct cluster_request *request, const char *late,
                  json_t **ret_body) {
    struct call call = {
        .cluster = cluster,
        .request = request,
        .path = uri_decode(request->path, strlen(request->path), false),
        .namespace = "",
        .name = "",
        .subresource = "",
        .writer = {.late = late},
    };
    int status = 0;
    if (call.path == NULL) {
        call.path = alloc_text("");
    }
    json_t *body = call_serve(&call);
    if (body == NULL) {
        call_log_refusal(&call);
        status = call.refusal.code;
        body = cluster_refusal_dump(&call.refusal);
    } else if (call.refusal.code != 0) {
        status = call.refusal.code;
    } else {
        status = text_equal(request->method, "POST") ? 201 : 200;
    }
    uri_parameters_finish(&call.parameters);
    free(call.path);
    *ret_body = body;
    return status;
}
