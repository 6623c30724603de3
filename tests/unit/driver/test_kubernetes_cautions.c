/* The cautions about other controllers and about readiness probes, for a raise to 6 replicas. */
#include <stdio.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "want.h"

/* The texts of this file are JSON with ' for ". */
#define PROBED "'containers':[{'ports':[{}]},{'readinessProbe':{}}]"
#define OWNER(version, kind, controller)                                                           \
    ",'ownerReferences':[{'apiVersion':'" version "','kind':'" kind                                \
    "','name':'a\\nb','controller':" controller "}]"
#define WRITER(manager, operation, field)                                                          \
    ",'managedFields':[{'manager':'" manager "','operation':'" operation                           \
    "','fieldsV1':{'f:spec':{'f:" field "':{}}}}]"
#define APPLIED(spec)                                                                              \
    ",'annotations':{'kubectl.kubernetes.io/last-applied-configuration':'{\\'spec\\':{" spec "}}'" \
    "}"
#define AUTOSCALER(kind, name, least, metadata)                                                    \
    "{'metadata':{'name':'h','resourceVersion':'1'" metadata "},'spec':{'scaleTargetRef':{'kind':" \
    "'" kind "','name':'" name "'},'minReplicas':" least ",'maxReplicas':20}}"
#define OWN_AUTOSCALER(least, metadata) AUTOSCALER("Deployment", "app", least, metadata)
#define KEDA OWNER("keda.sh/v1alpha1", "ScaledObject", "true")
#define FLAGGER OWNER("flagger.app/v1beta1", "Canary", "true")
#define KNATIVE OWNER("serving.knative.dev/v1", "Revision", "true")

struct row {
    int replicas;
    const char *metadata, *autoscaler;
    const char *words; /* of the only caution; NULL if there is none */
};

static json_t *load(char *text) {
    for (char *at = strchr(text, '\''); at != NULL; at = strchr(at, '\'')) {
        *at = '"';
    }
    json_t *json = json_loads(text, 0, NULL);
    assert_non_null(json);
    return json;
}

static const char *cautions_of(const struct row *row, const char *pod) {
    static struct capacity_seen seen;
    char text[2048];
    (void)snprintf(text, sizeof text,
                   "{'kind':'Deployment','metadata':{'name':'app','resourceVersion':'1'%s},"
                   "'spec':{'replicas':%d,'template':{'spec':{%s}}}}",
                   row->metadata, row->replicas, pod);
    json_t *object = load(text);
    (void)snprintf(text, sizeof text, "{'items':[%s]}", row->autoscaler);
    json_t *list = load(text);
    const struct kubernetes_reading reading = {object, kubernetes_find_autoscaler(list, object)};
    const struct kubernetes_want want = {CAPACITY_RAISED, 6, "s/1.8/0", RUN_OUTAGE_REFUSE};
    assert_int_equal(kubernetes_interpret_reading(&reading, &want, &seen, NULL), ERROR_OK);
    kubernetes_add_cautions(&reading, list, want.number, &seen);
    json_decref(object);
    json_decref(list);
    return seen.caution;
}

static void expect_rows(const struct row *rows, size_t count) {
    for (size_t i = 0; i < count; i++) {
        const char *told = cautions_of(&rows[i], PROBED);
        if (rows[i].words == NULL ? told[0] != '\0'
                                  : strstr(told, rows[i].words) == NULL || !text_is_line(told)) {
            fail_msg("row %zu: '%s'", i, told);
        }
    }
}

TEST(an_owner_is_told_if_the_move_changes_something) {
    static const struct row rows[] = {
        {2, "", OWN_AUTOSCALER("2", ""), NULL},
        {2, "", OWN_AUTOSCALER("2", KEDA), "ScaledObject a b owns the autoscaler"},
        {9, "", OWN_AUTOSCALER("2", KEDA), "minReplicaCount"},
        {6, "", OWN_AUTOSCALER("6", KEDA), NULL},
        {2, "", AUTOSCALER("Deployment", "other", "2", KEDA), NULL},
        {1, WRITER("keda", "Update", "replicas"), "", "remove `paused-replicas`"},
        {6, WRITER("keda", "Update", "replicas"), "", NULL},
        {2, KNATIVE, "", "the Revision a b owns the workload"},
        {6, KNATIVE, "", NULL},
        {2, KNATIVE ",'annotations':{'noctua.io/scalable':'true'}", "", NULL},
        {2, OWNER("v1", "ConfigMap", "false"), "", NULL},
    };
    expect_rows(rows, ARRAY_LENGTH(rows));
}

TEST(a_template_for_other_pods_is_told) {
    static const struct row rows[] = {
        {0, WRITER("flagger", "Update", "replicas"), "", "write `deployment: app-primary`"},
        {2, WRITER("flagger", "Update", "replicas"), "", NULL}, /* Flagger has handed it back */
        {1, "", AUTOSCALER("Deployment", "app-primary", "2", FLAGGER), "app-primary"},
        {2, "", AUTOSCALER("Deployment", "app-primary", "2", ""), NULL},
        {2, FLAGGER, OWN_AUTOSCALER("2", FLAGGER), NULL}, /* the spec names the primary */
        {0, WRITER("rollouts-controller", "Update", "replicas"), "", "an Argo Rollout"},
        {0, "", AUTOSCALER("Rollout", "app", "2", ""), "an Argo Rollout"},
        {0, "", AUTOSCALER("Rollout", "apple", "2", ""), NULL},
        {0, WRITER("noctuad", "Update", "replicas"), "", NULL}, /* a cold standby */
    };
    expect_rows(rows, ARRAY_LENGTH(rows));
}

TEST(a_pipeline_is_told_if_its_manifest_has_the_number) {
#define ARGO(field) WRITER("argocd-controller", "Update", field)
#define FLUX(field) WRITER("kustomize-controller", "Apply", field)
    static const struct row rows[] = {
        {1, FLUX("replicas"), "", "Flux manages `replicas`"},
        {6, FLUX("replicas"), "", NULL},
        {2, FLUX("template"), "", NULL},
        {2, FLUX("replicas"), OWN_AUTOSCALER("2", ""), "Flux manages `replicas`"},
        {2, "", OWN_AUTOSCALER("2", FLUX("minReplicas")), "Flux manages `minReplicas`"},
        {0, "", OWN_AUTOSCALER("6", FLUX("minReplicas")), NULL},
        {2, ARGO("replicas") APPLIED("\\'replicas\\':2"), "", "Argo CD manages `replicas`"},
        {2, ARGO("template") APPLIED("\\'replicas\\':2"), "", "Argo CD"}, /* after a move */
        {2, ARGO("replicas") APPLIED(""), "", NULL},
        /* By default a HelmRelease corrects no drift, and its chart may look the number up. */
        {2, WRITER("helm-controller", "Update", "replicas"), "", NULL},
        {2, WRITER("kubectl", "Apply", "replicas"), "", NULL},
    };
    expect_rows(rows, ARRAY_LENGTH(rows));
}

#define PORTS(list) "'containers':[{'livenessProbe':{},'ports':[" list "]}]"

TEST(new_pods_that_take_requests_need_a_probe) {
    const struct row few = {2, "", "", NULL};
    const struct row enough = {6, "", "", NULL};
    assert_non_null(strstr(cautions_of(&few, PORTS("{'name':'metrics'},{'containerPort':80}")),
                           "give its container a readinessProbe"));
    assert_string_equal(cautions_of(&enough, PORTS("{}")), "");
    assert_string_equal(cautions_of(&few, "'containers':[{'ports':[{}],'startupProbe':{}}]"), "");
    assert_string_equal(cautions_of(&few, PORTS("{}") ",'readinessGates':[{}]"), "");
}

TEST(a_worker_needs_no_probe) {
    const struct row few = {2, "", "", NULL};
    assert_string_equal(cautions_of(&few, "'containers':[{}]"), "");
    assert_string_equal(cautions_of(&few, PORTS("{'name':'http-metrics'}")), "");
    assert_string_equal(cautions_of(&few, PORTS("{'name':'prometheus'},{'name':'healthz'}")), "");
}

#define PROBE(kind, action) "'containers':[{},{'" kind "Probe':{" action "}}]"
#define CURL(url) "'exec':{'command':['curl','-fsS','" url "']}"
#define GET(path) "'httpGet':{'path':'" path "'}"

TEST(a_probe_must_pass_in_a_standby) {
    static const char *const asking[] = {
        PROBE("readiness", CURL("http://10.0.1.20:7602/services/a/regions/us-west-2/active")),
        PROBE("readiness", GET("/noctua/active")),
        "'initContainers':[{'readinessProbe':{" GET("/noctua/active") "}}]",
        PROBE("startup", CURL("$(NOCTUA_URL)/lease")),
        PROBE("liveness", GET("/services/a/regions/b/lease")),
    };
    static const char *const harmless[] = {
        PROBE("readiness", GET("/health/active")),
        PROBE("readiness", GET("/api/regions/active")),
        PROBE("readiness", CURL("/opt/noctua-shop/bin/activemq")),
        PROBE("readiness", CURL("http://noctua:7602/services/a/primary")),
        "'containers':[{'args':['http://noctua:7602/services/a/regions/b/lease']}]",
    };
    /* A move waits for ready pods even if it adds none. */
    const struct row enough = {6, "", "", NULL};
    for (size_t i = 0; i < ARRAY_LENGTH(asking); i++) {
        assert_non_null(strstr(cautions_of(&enough, asking[i]), "Probe asks Noctua's /"));
    }
    for (size_t i = 0; i < ARRAY_LENGTH(harmless); i++) {
        assert_string_equal(cautions_of(&enough, harmless[i]), "");
    }
}

TEST(all_cautions_are_told_in_full) {
    const struct row row = {2, KNATIVE FLUX("replicas"),
                            OWN_AUTOSCALER("2", KEDA FLUX("minReplicas")), NULL};
    const char *told = cautions_of(&row, PORTS("{}"));
    unsigned lines = 1;
    for (const char *at = told; *at != '\0'; at++) {
        lines += *at == '\n';
    }
    assert_int_equal(lines, 5);
    assert_string_equal(strrchr(told, ' '), " readinessProbe");
}
