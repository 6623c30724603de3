/* What tests say to the cluster: how its copies fare, who interferes, what goes wrong. */
#include <assert.h>
#include <stdio.h>

#include "alloc.h"
#include "base/text.h"
#include "kubernetes/private.h"

#define BEHAVIOUR_NUMBER_MAX (24LL * 3600 * 1000) /* a day, where it is a time */

enum behaviour_type { BEHAVIOUR_TEXT, BEHAVIOUR_NUMBER, BEHAVIOUR_OBJECT };

static const struct behaviour_key {
    const char *name;
    enum behaviour_type type;
    bool of_object; /* means nothing without one */
} behaviour_keys[] = {
    {"object", BEHAVIOUR_TEXT, false},          {"ready_ms", BEHAVIOUR_NUMBER, false},
    {"controller_ms", BEHAVIOUR_NUMBER, false}, {"room", BEHAVIOUR_NUMBER, false},
    {"quota", BEHAVIOUR_NUMBER, false},         {"autoscaler_ms", BEHAVIOUR_NUMBER, false},
    {"load", BEHAVIOUR_NUMBER, true},           {"undo", BEHAVIOUR_OBJECT, true},
    {"denied", BEHAVIOUR_TEXT, false},          {"mishap", BEHAVIOUR_OBJECT, false},
    {"create", BEHAVIOUR_OBJECT, true},
};

static const char *const behaviour_mishaps[] = {
    [CLUSTER_ANSWER] = "answer",
    [CLUSTER_LOSE_REPLY] = "lose_reply",
    [CLUSTER_LOSE_REQUEST] = "lose_request",
    [CLUSTER_HANG] = "hang",
    [CLUSTER_DELAY] = "delay",
    [CLUSTER_DUPLICATE] = "duplicate",
    [CLUSTER_BLOAT] = "bloat",
};

static bool behaviour_fits(const json_t *value, enum behaviour_type type) {
    switch (type) {
    case BEHAVIOUR_TEXT:
        return json_is_string(value);
    case BEHAVIOUR_NUMBER:
        return json_is_integer(value) && json_integer_value(value) >= -1 &&
               json_integer_value(value) <= BEHAVIOUR_NUMBER_MAX;
    case BEHAVIOUR_OBJECT:
        return json_is_object(value);
    }
    return false;
}

static enum error_code behaviour_check(const json_t *body, struct error *error) {
    const char *key = NULL;
    json_t *value = NULL;
    if (json_object_size(body) == 0) {
        return error_set(error, ERROR_INVALID, "the body says what is to happen");
    }
    json_object_foreach((json_t *)body, key, value) {
        const struct behaviour_key *known = NULL;
        for (size_t i = 0; i < ARRAY_LENGTH(behaviour_keys); i++) {
            known = text_equal(behaviour_keys[i].name, key) ? &behaviour_keys[i] : known;
        }
        if (known == NULL || !behaviour_fits(value, known->type)) {
            return error_set(error, ERROR_INVALID, "'%.40s' is not known, or not with such a value",
                             key);
        }
        if (known->of_object && json_object_get(body, "object") == NULL) {
            return error_set(error, ERROR_INVALID, "'%s' needs an \"object\"", key);
        }
    }
    return ERROR_OK;
}

/* "PLURAL/NAMESPACE/NAME", cut up. */
struct behaviour_name {
    char text[640];
    const struct cluster_kind *kind;
    const char *namespace, *name;
};

static bool behaviour_split(const char *text, struct behaviour_name *ret_name) {
    if (!TEXT_COPY(ret_name->text, text)) {
        return false;
    }
    char *rest = ret_name->text;
    const char *plural = strsep(&rest, "/");
    ret_name->namespace = strsep(&rest, "/");
    ret_name->name = rest;
    ret_name->kind = NULL;
    for (size_t i = 0; i < CLUSTER_KIND_COUNT; i++) {
        if (cluster_kinds[i].is_namespaced && text_equal(cluster_kinds[i].plural, plural)) {
            ret_name->kind = &cluster_kinds[i];
        }
    }
    return ret_name->kind != NULL && ret_name->namespace != NULL && ret_name->name != NULL;
}

/* -1: never, or without end. */
static void behaviour_set(const json_t *body, const char *key, uint64_t endless, uint64_t *number) {
    const json_t *value = json_object_get(body, key);
    const json_int_t wanted = json_integer_value(value);
    if (value != NULL && wanted < 0) {
        *number = endless;
    } else if (value != NULL) {
        *number = (uint64_t)(wanted < BEHAVIOUR_NUMBER_MAX ? wanted : BEHAVIOUR_NUMBER_MAX);
    }
}

static void behaviour_set_manner(const json_t *body, struct cluster_manner *manner) {
    behaviour_set(body, "ready_ms", CLUSTER_NEVER_MS, &manner->ready_ms);
    behaviour_set(body, "controller_ms", CLUSTER_NEVER_MS, &manner->controller_ms);
    behaviour_set(body, "room", CLUSTER_REPLICAS_MAX, &manner->room);
    behaviour_set(body, "quota", CLUSTER_REPLICAS_MAX, &manner->quota);
}

/* {"manager", "replicas", "after_ms", "times"}; {} ends it. */
static void behaviour_set_undo(const json_t *body, struct cluster_object *object) {
    const char *manager = json_string_value(json_object_get(body, "manager"));
    const json_t *replicas = json_object_get(body, "replicas");
    struct cluster_undo undo = {
        .replicas = replicas != NULL ? json_integer_value(replicas)
                                     : cluster_number(object->json, "spec", "replicas"),
        .times = json_object_size(body) > 0 ? UINT64_MAX : 0,
        .due_ms = CLUSTER_NEVER_MS,
    };
    (void)TEXT_COPY(undo.manager, manager != NULL ? manager : "argocd-controller");
    behaviour_set(body, "after_ms", 0, &undo.after_ms);
    behaviour_set(body, "times", UINT64_MAX, &undo.times);
    object->undo = undo;
}

/* body: NULL: there is none. */
static enum error_code behaviour_read_mishap(const struct cluster *cluster, const json_t *body,
                                             struct cluster_mishap *ret_mishap,
                                             struct error *error) {
    const char *word = json_string_value(json_object_get(body, "kind"));
    const char *method = json_string_value(json_object_get(body, "method"));
    const json_t *status = json_object_get(body, "status");
    struct cluster_mishap mishap = {.count = 1, .status = 500};
    size_t kind = 0;
    if (body == NULL) {
        return ERROR_OK;
    }
    while (kind < ARRAY_LENGTH(behaviour_mishaps) &&
           (word == NULL || !text_equal(behaviour_mishaps[kind], word))) {
        kind++;
    }
    if (kind == ARRAY_LENGTH(behaviour_mishaps) ||
        (method != NULL && !TEXT_COPY(mishap.method, method)) ||
        (status != NULL &&
         (json_integer_value(status) < 400 || json_integer_value(status) > 599))) {
        return error_set(error, ERROR_INVALID,
                         "a mishap's kind is answer (with a status from 400 to 599), lose_reply, "
                         "lose_request, hang, delay, duplicate or bloat");
    }
    if (cluster->mishap_count == CLUSTER_MISHAPS_MAX) {
        return error_set(error, ERROR_LIMIT, "more than %d mishaps", CLUSTER_MISHAPS_MAX);
    }
    mishap.kind = (enum cluster_mishap_kind)kind;
    mishap.status = status != NULL ? (int)json_integer_value(status) : mishap.status;
    behaviour_set(body, "retry_after", 0, &mishap.retry_after_s);
    behaviour_set(body, "ms", 0, &mishap.ms);
    behaviour_set(body, "count", UINT64_MAX, &mishap.count);
    *ret_mishap = mishap;
    return ERROR_OK;
}

static void behaviour_add_namespace(struct cluster *cluster, const char *name,
                                    const struct cluster_writer *writer) {
    const struct cluster_kind *kind = &cluster_kinds[CLUSTER_NAMESPACE];
    if (cluster_find(cluster, kind, "", name) == NULL) {
        json_t *json = json_pack("{s:s,s:s,s:{s:s}}", "kind", kind->name, "apiVersion",
                                 kind->version, "metadata", "name", name);
        cluster_kind_complete(kind, json);
        (void)cluster_add(cluster, kind, json, writer);
    }
}

/* An object with this spec, as if kubectl had applied it, in a namespace that is made with it. */
static enum error_code behaviour_create(struct cluster *cluster, const struct behaviour_name *name,
                                        json_t *spec, struct error *error) {
    static const struct cluster_writer writer = {.manager = "kubectl", .subresource = ""};
    struct cluster_refusal refusal;
    char version[64];
    cluster_kind_version(name->kind, version);
    json_t *json = json_pack("{s:s,s:s,s:{s:s,s:s},s:o}", "kind", name->kind->name, "apiVersion",
                             version, "metadata", "name", name->name, "namespace", name->namespace,
                             "spec", json_deep_copy(spec));
    assert(json != NULL);
    if (name->kind->has_replicas && json_object_get(spec, "template") == NULL) {
        (void)json_object_set_new(json_object_get(json, "spec"), "template",
                                  json_pack("{s:{s:[{s:s,s:[{s:i}],s:{s:{s:i}}}]}}", "spec",
                                            "containers", "name", "app", "ports", "containerPort",
                                            80, "readinessProbe", "tcpSocket", "port", 80));
    }
    cluster_kind_complete(name->kind, json);
    if (!cluster_kind_check(name->kind, json, &refusal)) {
        json_decref(json);
        error_fill(error, ERROR_INVALID, "%.200s", refusal.message);
        json_decref(cluster_refusal_dump(&refusal));
        return ERROR_INVALID;
    }
    behaviour_add_namespace(cluster, name->namespace, &writer);
    return cluster_add(cluster, name->kind, json, &writer) != NULL
               ? ERROR_OK
               : error_set(error, ERROR_LIMIT, "more than %d objects", CLUSTER_OBJECTS_MAX);
}

static enum error_code behaviour_change_object(struct cluster *cluster, const json_t *body,
                                               struct error *error) {
    const char *text = json_string_value(json_object_get(body, "object"));
    json_t *spec = json_object_get(body, "create");
    const json_t *undo = json_object_get(body, "undo");
    const json_t *load = json_object_get(body, "load");
    struct behaviour_name name;
    if (!behaviour_split(text, &name)) {
        return error_set(error, ERROR_INVALID,
                         "an object is deployments/NAMESPACE/NAME, for example, not '%.60s'", text);
    }
    struct cluster_object *object = cluster_find(cluster, name.kind, name.namespace, name.name);
    if (spec != NULL && object == NULL) {
        if (behaviour_create(cluster, &name, spec, error) != ERROR_OK) {
            return error->code;
        }
        object = cluster_find(cluster, name.kind, name.namespace, name.name);
    } else if (spec != NULL) {
        return error_set(error, ERROR_EXISTS, "'%.60s' is there already", text);
    }
    if (object == NULL) {
        return error_set(error, ERROR_NOT_FOUND, "no object '%.60s'", text);
    }
    if (object->workload != NULL) {
        behaviour_set_manner(body, &object->workload->manner);
    }
    if (undo != NULL) {
        behaviour_set_undo(undo, object);
    }
    if (load != NULL) {
        object->load = json_integer_value(load);
    }
    cluster_watchers_notice(cluster, object);
    return ERROR_OK;
}

static void behaviour_change_all(struct cluster *cluster, const json_t *body) {
    behaviour_set_manner(body, &cluster->manner);
    for (size_t i = 0; i < cluster->object_count; i++) {
        struct cluster_object *object = cluster->objects[i];
        if (object->workload != NULL) {
            behaviour_set_manner(body, &object->workload->manner);
            cluster_watchers_notice(cluster, object);
        }
    }
}

enum error_code cluster_change(struct cluster *cluster, const json_t *body, struct error *error) {
    const json_t *denied = json_object_get(body, "denied");
    const bool of_object = json_object_get(body, "object") != NULL;
    struct cluster_mishap mishap = {.count = 0};
    /* Whatever can fail comes first. */
    if (behaviour_check(body, error) != ERROR_OK ||
        behaviour_read_mishap(cluster, json_object_get(body, "mishap"), &mishap, error) !=
            ERROR_OK ||
        (of_object && behaviour_change_object(cluster, body, error) != ERROR_OK)) {
        return error->code;
    }
    if (!of_object) {
        behaviour_change_all(cluster, body);
    }
    if (mishap.count > 0) {
        cluster->mishaps[cluster->mishap_count++] = mishap;
    }
    if (denied != NULL) {
        (void)TEXT_COPY(cluster->denied, json_string_value(denied));
    }
    behaviour_set(body, "autoscaler_ms", CLUSTER_NEVER_MS, &cluster->autoscaler_ms);
    return ERROR_OK;
}

json_t *cluster_view(const struct cluster *cluster) {
    json_t *objects = json_object();
    for (size_t i = 0; i < cluster->object_count; i++) {
        const struct cluster_object *object = cluster->objects[i];
        char name[640];
        (void)snprintf(name, sizeof(name), "%s/%s/%s", object->kind->plural, object->namespace,
                       object->name);
        if (object->kind->is_namespaced) {
            (void)json_object_set(objects, name, object->json);
        }
    }
    return json_pack("{s:o,s:I,s:I,s:I}", "objects", objects, "requests",
                     (json_int_t)cluster->requests, "mishaps", (json_int_t)cluster->mishap_count,
                     "late", (json_int_t)cluster->late_count);
}
