#include <stdio.h>

#include "base/text.h"
#include "kubernetes/private.h"

static void kind_default(json_t *object, const char *key, json_t *value) {
    const json_t *present = json_object_get(object, key);
    if (present == NULL || json_is_null(present)) {
        (void)json_object_set_new(object, key, value);
    } else {
        json_decref(value);
    }
}

static json_t *kind_object(json_t *object, const char *key) {
    if (!json_is_object(json_object_get(object, key))) {
        (void)json_object_set_new(object, key, json_object());
    }
    return json_object_get(object, key);
}

static void kind_complete_template(json_t *spec) {
    json_t *template = kind_object(spec, "template");
    json_t *pod = kind_object(template, "spec");
    json_t *containers = json_object_get(pod, "containers");
    json_t *container = NULL;
    size_t i = 0;
    kind_default(kind_object(template, "metadata"), "creationTimestamp", json_null());
    kind_default(pod, "restartPolicy", json_string("Always"));
    kind_default(pod, "terminationGracePeriodSeconds", json_integer(30));
    kind_default(pod, "dnsPolicy", json_string("ClusterFirst"));
    kind_default(pod, "securityContext", json_object());
    kind_default(pod, "schedulerName", json_string("default-scheduler"));
    json_array_foreach(containers, i, container) {
        kind_default(container, "resources", json_object());
        kind_default(container, "terminationMessagePath", json_string("/dev/termination-log"));
        kind_default(container, "terminationMessagePolicy", json_string("File"));
        kind_default(container, "imagePullPolicy", json_string("Always"));
    }
}

static void kind_complete_deployment(json_t *object) {
    json_t *spec = kind_object(object, "spec");
    kind_default(spec, "replicas", json_integer(1));
    kind_default(spec, "strategy",
                 json_pack("{s:s,s:{s:s,s:s}}", "type", "RollingUpdate", "rollingUpdate",
                           "maxUnavailable", "25%", "maxSurge", "25%"));
    kind_default(spec, "revisionHistoryLimit", json_integer(10));
    kind_default(spec, "progressDeadlineSeconds", json_integer(600));
    kind_complete_template(spec);
    kind_default(object, "status", json_object());
}

static void kind_complete_statefulset(json_t *object) {
    json_t *spec = kind_object(object, "spec");
    kind_default(spec, "replicas", json_integer(1));
    kind_default(spec, "serviceName", json_string(""));
    kind_default(spec, "podManagementPolicy", json_string("OrderedReady"));
    kind_default(
        spec, "updateStrategy",
        json_pack("{s:s,s:{s:i}}", "type", "RollingUpdate", "rollingUpdate", "partition", 0));
    kind_default(spec, "revisionHistoryLimit", json_integer(10));
    kind_complete_template(spec);
    kind_default(object, "status", json_pack("{s:i}", "replicas", 0));
}

static void kind_complete_autoscaler(json_t *object) {
    json_t *spec = kind_object(object, "spec");
    kind_default(spec, "minReplicas", json_integer(1));
    kind_default(spec, "targetCPUUtilizationPercentage", json_integer(80));
    kind_default(object, "status",
                 json_pack("{s:i,s:i}", "currentReplicas", 0, "desiredReplicas", 0));
}

static void kind_complete_namespace(json_t *object) {
    kind_default(kind_object(object, "spec"), "finalizers", json_pack("[s]", "kubernetes"));
    kind_default(object, "status", json_pack("{s:s}", "phase", "Active"));
}

const struct cluster_kind cluster_kinds[CLUSTER_KIND_COUNT] = {
    [CLUSTER_NAMESPACE] = {"", "v1", "namespaces", "Namespace", "ns", kind_complete_namespace,
                           CLUSTER_NAMESPACE, .is_namespaced = false},
    [CLUSTER_DEPLOYMENT] = {"apps", "v1", "deployments", "Deployment", "deploy",
                            kind_complete_deployment, CLUSTER_DEPLOYMENT, .is_namespaced = true,
                            .has_replicas = true, .generation_has_annotations = true},
    [CLUSTER_STATEFULSET] = {"apps", "v1", "statefulsets", "StatefulSet", "sts",
                             kind_complete_statefulset, CLUSTER_STATEFULSET, .is_namespaced = true,
                             .has_replicas = true},
    [CLUSTER_AUTOSCALER] = {"autoscaling", "v1", "horizontalpodautoscalers",
                            "HorizontalPodAutoscaler", "hpa", kind_complete_autoscaler,
                            CLUSTER_AUTOSCALER, .is_namespaced = true},
};

void cluster_kind_version(const struct cluster_kind *kind, char text[64]) {
    (void)snprintf(text, 64, "%s%s%s", kind->group, kind->group[0] != '\0' ? "/" : "",
                   kind->version);
}

void cluster_kind_resource(const struct cluster_kind *kind, char text[64]) {
    (void)snprintf(text, 64, "%s%s%s", kind->plural, kind->group[0] != '\0' ? "." : "",
                   kind->group);
}

void cluster_kind_complete(const struct cluster_kind *kind, json_t *object) {
    static const char *const maps[] = {"annotations", "labels"};
    json_t *metadata = kind_object(object, "metadata");
    /* An empty map is as good as none, and isn't kept. */
    for (size_t i = 0; i < ARRAY_LENGTH(maps); i++) {
        const json_t *map = json_object_get(metadata, maps[i]);
        if (json_is_null(map) || (json_is_object(map) && json_object_size(map) == 0)) {
            (void)json_object_del(metadata, maps[i]);
        }
    }
    kind->complete(object);
}

/* Numbers and texts where the API's types have them: else the object can't even be read. */
static const char *kind_find_wrong_type(const json_t *object) {
    static const char *const numbers[] = {"replicas", "minReplicas", "maxReplicas"};
    const json_t *annotations = cluster_member(object, "metadata", "annotations");
    const char *key = NULL;
    json_t *value = NULL;
    for (size_t i = 0; i < ARRAY_LENGTH(numbers); i++) {
        const json_t *number = cluster_member(object, "spec", numbers[i]);
        if (number != NULL && (!json_is_integer(number) ||
                               json_integer_value(number) != (int)json_integer_value(number))) {
            return numbers[i];
        }
    }
    if (annotations != NULL && !json_is_object(annotations)) {
        return "annotations";
    }
    json_object_foreach((json_t *)annotations, key, value) {
        if (!json_is_string(value)) {
            return "annotations";
        }
    }
    return NULL;
}

static void kind_check_autoscaler(const struct cluster_kind *kind, const char *name,
                                  const json_t *object, struct cluster_refusal *refusal) {
    static const char metrics[] = "must specify at least one Object or External metric to support "
                                  "scaling to zero replicas";
    const json_t *minimum = cluster_member(object, "spec", "minReplicas");
    const json_t *maximum = cluster_member(object, "spec", "maxReplicas");
    if (json_integer_value(minimum) < 1) {
        cluster_refuse_field(refusal, kind->group, kind->name, name, "spec.minReplicas", minimum,
                             "must be greater than or equal to 1");
    }
    if (json_integer_value(maximum) < 1) {
        cluster_refuse_field(refusal, kind->group, kind->name, name, "spec.maxReplicas", maximum,
                             "must be greater than 0");
    }
    if (json_integer_value(maximum) < json_integer_value(minimum)) {
        cluster_refuse_field(refusal, kind->group, kind->name, name, "spec.maxReplicas", maximum,
                             "must be greater than or equal to `minReplicas`");
    }
    if (json_integer_value(minimum) == 0) {
        cluster_refuse_field(refusal, kind->group, kind->name, name, "spec.metrics", NULL, metrics);
    }
}

bool cluster_kind_check(const struct cluster_kind *kind, const json_t *object,
                        struct cluster_refusal *ret_refusal) {
    const char *name = json_string_value(cluster_member(object, "metadata", "name"));
    const char *wrong = kind_find_wrong_type(object);
    *ret_refusal = (struct cluster_refusal){0};
    if (wrong != NULL) {
        return cluster_refuse_patch(ret_refusal, object, wrong);
    }
    if (kind->resource == CLUSTER_AUTOSCALER) {
        kind_check_autoscaler(kind, name, object, ret_refusal);
    }
    const json_t *replicas = cluster_member(object, "spec", "replicas");
    if (json_integer_value(replicas) < 0) {
        cluster_refuse_field(ret_refusal, kind->group, kind->name, name, "spec.replicas", replicas,
                             "must be greater than or equal to 0");
    }
    return ret_refusal->code == 0;
}
