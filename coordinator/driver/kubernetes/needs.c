/* What a node needs for Deployments and StatefulSets. */
#include "driver/needs.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "settings.h"

#define AUTOSCALERS "horizontalpodautoscalers"
#define LABEL_SIZE (2 * URL_SIZE + 16)

/* `arn`: arn:PARTITION:eks:REGION:ACCOUNT:cluster/NAME, as settings.c has checked it. */
static void tell_eks(const struct needs *needs, const struct kubernetes_place *place,
                     const char *arn) {
    const char *from = strstr(arn, ":eks:") + strlen(":eks:");
    char region[NAME_SIZE];
    (void)snprintf(region, sizeof region, "%.*s", (int)strcspn(from, ":"), from);
    needs_aws(needs, &(struct aws_need){place->role, place->external_id,
                                        .actions = {"eks:DescribeCluster"}, .resource = arn});
    needs_aws_host(needs, "eks", region, "cluster", "EKS");
}

/* Tells what the login needs, and writes what people call the cluster. */
static void tell_access(const struct needs *needs, const struct kubernetes_place *place,
                        char label[LABEL_SIZE]) {
    char arn[LABEL_SIZE];
    (void)text_copy(label, LABEL_SIZE, place->cluster);
    if (place->kubeconfig[0] != '\0') {
        (void)snprintf(label, LABEL_SIZE, "%s%s%s", place->kubeconfig,
                       place->context[0] == '\0' ? "" : ", context ", place->context);
        needs_secret(needs, place->kubeconfig, "kubeconfig");
    } else if (text_starts_with(place->cluster, "arn:")) {
        tell_eks(needs, place, place->cluster);
    } else if (text_starts_with(place->cluster, "eks/")) {
        (void)snprintf(label, LABEL_SIZE, "%s in %s", place->cluster, place->region);
        (void)snprintf(arn, sizeof arn, "arn:%s:eks:%s:*:cluster/%s", needs_partition(needs),
                       place->region, place->cluster + strlen("eks/"));
        tell_eks(needs, place, arn);
    }
}

static void tell(const struct needs *needs, const char *settings, const char *region) {
    struct kubernetes_place place;
    char label[LABEL_SIZE];
    char words[LABEL_SIZE + 32];
    if (kubernetes_settings_read(settings, region, &place, NULL) != ERROR_OK) {
        return;
    }
    tell_access(needs, &place, label);
    bool by_file = place.kubeconfig[0] != '\0';
    (void)snprintf(words, sizeof words, "the API server of %s", label);
    needs->on_host(needs->context, &(struct host_need){NULL, by_file ? 0 : 443,
                                                       by_file ? "kubeconfig" : "cluster", words});
    needs->on_rbac(needs->context,
                   &(struct rbac_need){label, place.namespace, "apps", place.resource, place.name,
                                       .verbs = {"get", "patch"}});
    /* The spec doesn't name the autoscaler: the driver finds it in the list. */
    needs->on_rbac(needs->context,
                   &(struct rbac_need){label, place.namespace, "autoscaling", AUTOSCALERS, NULL,
                                       .verbs = {"list", "patch"}});
    needs->on_rbac(needs->context, &(struct rbac_need){label, place.namespace, "", "resourcequotas",
                                                       NULL, .verbs = {"list"}});
}

void kubernetes_needs(const struct needs *needs, uint32_t service) {
    needs_each_capacity(needs, service, KIND_KUBERNETES, tell);
}
