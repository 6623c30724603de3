/* `kubernetes: {...}` of a capacity. */
#include <string.h>

#include "spec/settings.h"

/* In the order of the settings, which hold a line for each. */
static const struct value_row rows[] = {
    {"cluster", VALUE_OTHER,
     .doc = "`eks/NAME`: the EKS cluster of that name in each region; or an EKS cluster's ARN; or "
            "`in-cluster`: the one that Noctua's own nodes run in, where it spans all regions"},
    {"kubeconfig", VALUE_OTHER,
     .doc = "for any other cluster: `file:NAME`, a kubeconfig in the secrets directory",
     .pattern = "^file:"},
    {"context", VALUE_OTHER, .doc = "the kubeconfig's context; default: its current context"},
    {"namespace", VALUE_OTHER, .standard = "default", .doc = "the object's namespace"},
    {"deployment", VALUE_OTHER,
     .doc =
         "the Deployment that is scaled. `$region` and `$service` may stand in every value here"},
    {"statefulset", VALUE_OTHER, .doc = "the StatefulSet that is scaled"},
    {"role", VALUE_OTHER, .doc = "for an EKS cluster in another account: the IAM role to assume"},
    {"external_id", VALUE_OTHER, .doc = "the external ID for that role"},
};
const struct value_table kubernetes_keys = {rows, ARRAY_LENGTH(rows), "a Kubernetes object"};
extern const struct settings_table kubernetes_settings; /* settings.c */

/* Exactly one of two keys. */
static void check_choice(const struct service_reader *s, const struct yaml_node *node,
                         const char *one, const char *other, const char *missing,
                         const char *both) {
    const struct yaml_node *second = yaml_find(node, other);
    bool has_one = yaml_find(node, one) != NULL;
    if (has_one && second != NULL) {
        find_error_at_key(s->reader->findings, second, "%s: %s", other, both);
    } else if (!has_one && second == NULL) {
        find_error_at_key(s->reader->findings, node, "kubernetes needs %s", missing);
    }
}

/* Only eks/NAME is another cluster in each region by itself. */
static void check_regions(const struct service_reader *s, const struct yaml_node *node,
                          const char *settings) {
    const struct yaml_node *cluster = yaml_find(node, "cluster");
    if (cluster != NULL && text_starts_with(cluster->text, "eks/")) {
        settings_need_aws_region(s, cluster,
                                 "no EKS cluster is found there; write the cluster's ARN, or a "
                                 "kubeconfig");
    } else if (strstr(settings, "$region") == NULL && s->service->target_count > 0) {
        find_warning(s->reader->findings, node->key,
                     "kubernetes: this is one object for all regions; where each has its own, put "
                     "$region into the value that differs");
    }
}

/* Other clusters don't log in with AWS's credentials. */
static void check_role(const struct service_reader *s, const struct yaml_node *node) {
    const struct yaml_node *role = yaml_find(node, "role");
    const struct yaml_node *cluster = yaml_find(node, "cluster");
    bool is_eks = cluster != NULL &&
                  !(cluster->kind == YAML_SCALAR && text_equal(cluster->text, "in-cluster"));
    if (role != NULL && !is_eks) {
        find_error_at_key(s->reader->findings, role,
                          "role: only for an EKS cluster, as in `cluster: eks/NAME`");
    }
    settings_need(s, node, "external_id", "role");
}

static void check_keys(const struct service_reader *s, const struct yaml_node *node) {
    check_choice(s, node, "cluster", "kubeconfig",
                 "'cluster' (eks/NAME, an EKS cluster's ARN, in-cluster) or 'kubeconfig' "
                 "(file:NAME)",
                 "`cluster` says already which one it is; take one of them out");
    check_choice(s, node, "deployment", "statefulset", "'deployment' or 'statefulset', by its name",
                 "there is a `deployment` already; make two capacities of them");
    settings_need(s, node, "context", "kubeconfig");
    check_role(s, node);
}

static void read(const struct service_reader *s, const struct yaml_node *node,
                 char settings[CAPACITY_SETTINGS_SIZE]) {
    uint32_t errors_before = s->reader->findings->error_count;
    if (settings_write(s, node, &kubernetes_keys, &kubernetes_settings, settings)) {
        check_keys(s, node);
    }
    if (s->reader->findings->error_count == errors_before) {
        check_regions(s, node, settings);
    }
}

const struct capacity_section kubernetes_section = {KIND_KUBERNETES, "kubernetes", read};
