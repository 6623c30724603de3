/* Reads, checks and documents the section `kubernetes: {...}` of a capacity in the spec. The spec
 * reader calls it through kubernetes_section; settings.c checks the single values. */
#include "settings.h"
#include "spec/settings.h"

/* The keys of the section. The capacity's stored settings have one "KEY VALUE" line for each key
 * that has a value, in the order of these rows. */
static const struct value_row rows[] = {
    {"cluster", BY_REGION,
     .doc = "`eks/NAME`: the EKS cluster of that name in each region; or an EKS cluster's ARN; or "
            "`in-cluster`: the one that Noctua's own nodes run in, where it spans all regions"},
    {"kubeconfig", VALUE_OTHER,
     .doc = "for any other cluster: `file:NAME`, a kubeconfig in the secrets directory",
     .schema = "{\"type\": [\"string\", \"object\"], \"pattern\": \"^file:\"}"},
    {"context", BY_REGION, .doc = "the kubeconfig's context; default: its current context"},
    {"namespace", BY_REGION, .standard = "default", .doc = "the object's namespace"},
    {"deployment", BY_REGION, .doc = "the Deployment that is scaled"},
    {"statefulset", BY_REGION, .doc = "the StatefulSet that is scaled"},
    {"role", BY_REGION, .doc = "for an EKS cluster in another account: the IAM role to assume"},
    {"external_id", BY_REGION, .doc = "the external ID for that role"},
};
const struct value_table kubernetes_keys = {rows, ARRAY_LENGTH(rows), "a Kubernetes object"};

/* Reports an error unless the region has exactly one of two keys, whose names are in the arguments
 * `one` and `other`. If it has neither key, the error includes the text in the argument `missing`.
 * If it has both keys, the error includes the text in the argument `both`. */
static void check_choice(const struct section_view *view, const char *one, const char *other,
                         const char *missing, const char *both) {
    bool has_one = section_find(view, one) != NULL;
    bool has_other = section_find(view, other) != NULL;
    if (has_one && has_other) {
        find_error_at_key(view->s->findings, yaml_find(view->node, other), "%s: %s", other, both);
    } else if (!has_one && !has_other) {
        find_error_at_key(view->s->findings, view->node, "kubernetes needs %s in %s", missing,
                          view->region_name);
    }
}

/* Checks that the region has its own Deployment or StatefulSet.
 * - With `cluster: eks/NAME`, each region has its own EKS cluster of that name. The function then
 *   only checks that the region is an AWS region.
 * - Otherwise, some value in the section should differ from the other regions' values. If none
 *   does, the regions would scale the same object, and the function warns of that. */
static void check_own_object(const struct section_view *view) {
    const struct yaml_node *cluster = section_find(view, "cluster");
    if (cluster != NULL && text_starts_with(cluster->text, "eks/")) {
        settings_need_aws_region(view, yaml_find(view->node, "cluster"),
                                 "no EKS cluster is found there; write the cluster's ARN, or a "
                                 "kubeconfig");
        return;
    }
    for (uint32_t other = view->region + 1; other < view->s->spec->region_count; other++) {
        const char *name = view->s->spec->regions[other].name;
        if (reader_may_serve(view->s, other) &&
            settings_are_same(view->settings, view->region_name, view->settings, name)) {
            find_warning(view->s->findings, view->node->key,
                         "kubernetes: this is one object for %s and %s; where each has its own, "
                         "put $region into the value that differs, or write a value for each",
                         view->region_name, name);
            return;
        }
    }
}

/* `role` is only for EKS, because other clusters don't log in with AWS credentials. */
static void check_role(const struct section_view *view) {
    const struct yaml_node *cluster = section_find(view, "cluster");
    bool is_eks = cluster != NULL && !text_equal(cluster->text, "in-cluster");
    if (section_find(view, "role") != NULL && !is_eks) {
        find_error_at_key(view->s->findings, yaml_find(view->node, "role"),
                          "role: only for an EKS cluster, as in `cluster: eks/NAME`");
    }
}

static void check_keys(const struct section_view *view) {
    check_choice(view, "cluster", "kubeconfig",
                 "'cluster' (eks/NAME, an EKS cluster's ARN, in-cluster) or 'kubeconfig' "
                 "(file:NAME)",
                 "`cluster` says already which one it is; take one of them out");
    check_choice(view, "deployment", "statefulset", "'deployment' or 'statefulset', by its name",
                 "there is a `deployment` already; make two capacities of them");
    check_role(view);
}

static void read_kubernetes_section(const struct service_reader *service_reader,
                                    const struct yaml_node *node,
                                    char settings[CAPACITY_SETTINGS_SIZE]) {
    uint32_t errors_before = service_reader->findings->error_count;
    if (settings_write(service_reader, node, &kubernetes_keys, &kubernetes_settings, settings)) {
        settings_check_regions(service_reader, node, settings, check_keys);
        settings_need(service_reader, node, "context", "kubeconfig");
        settings_need(service_reader, node, "external_id", "role");
    }
    if (service_reader->findings->error_count == errors_before) {
        settings_check_regions(service_reader, node, settings, check_own_object);
    }
}

const struct capacity_section kubernetes_section = {
    KIND_KUBERNETES, "kubernetes", read_kubernetes_section,
    "Take the key out, and give the pods a readinessProbe. With a pod readiness gate, a pod is "
    "ready only when its load balancer calls it healthy"};
