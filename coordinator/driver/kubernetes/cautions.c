/* Finds the reasons why scaling a workload up (a "raise") may leave users with too few pods, even
 * though the Kubernetes API accepts it: another controller undoes the change, other pods serve the
 * users, or new pods count as ready too early or never. A dry run reveals none of these problems.
 * kubernetes_add_cautions is documented in want.h. */
#include "want.h"

#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "base/text.h"

#define LAST_APPLIED "kubectl.kubernetes.io/last-applied-configuration"
#define IF_HARMLESS ". If it leaves the number alone, annotate the workload " SCALABLE_MARK "=true"

static const char *annotation_of(const json_t *json, const char *key) {
    return json_member_text(part_of(json, "metadata", "annotations"), key);
}

/* Whether this entry of an object's managedFields owns `field` of the object's spec. `field` has
 * the prefix that managedFields uses, as in "f:replicas". */
static bool owns(const json_t *entry, const char *field) {
    return part_of(json_object_get(entry, "fieldsV1"), "f:spec", field) != NULL;
}

/* --- other pods serve the users --- */

/* Whether the field manager `manager` (a controller's name in managedFields) has scaled the
 * Kubernetes object to zero replicas. */
static bool is_emptied_by(const json_t *object, const char *manager) {
    size_t i;
    const json_t *entry;
    json_array_foreach(part_of(object, "metadata", "managedFields"), i, entry) {
        if (text_equal(json_member_text(entry, "manager"), manager) && owns(entry, "f:replicas")) {
            return json_integer_value(part_of(object, "spec", "replicas")) == 0;
        }
    }
    return false;
}

/* Returns the controller among the ownerReferences of `json`, or NULL. Owners that aren't marked as
 * the controller are ignored, because they only matter for garbage collection. */
static const json_t *find_controller(const json_t *json) {
    size_t i;
    const json_t *owner;
    json_array_foreach(part_of(json, "metadata", "ownerReferences"), i, owner) {
        if (json_is_true(json_object_get(owner, "controller"))) {
            return owner;
        }
    }
    return NULL;
}

static bool is_flagger(const json_t *owner) {
    return text_starts_with(json_member_text(owner, "apiVersion"), "flagger.app/");
}

/* Warns if Flagger or Argo Rollouts uses this Deployment only as a template for pods of its own.
 * Neither tool marks such a Deployment, so there are only indirect signs: the tool has set the
 * Deployment's replicas to 0, or `list` has an autoscaler for the tool's own workload. */
static void check_template_users(const json_t *object, const json_t *list,
                                 struct capacity_seen *seen) {
    const char *name = json_member_text(json_object_get(object, "metadata"), "name");
    if (is_emptied_by(object, "flagger") ||
        is_flagger(
            find_controller(kubernetes_find_autoscaler_of(list, "Deployment", name, "-primary")))) {
        driver_caution(seen,
                       "Flagger keeps this Deployment at 0, and sends users to other pods: write "
                       "`deployment: %.100s-primary`",
                       name);
    } else if (is_emptied_by(object, "rollouts-controller") ||
               kubernetes_find_autoscaler_of(list, "Rollout", name, "") != NULL) {
        driver_caution(seen,
                       "an Argo Rollout runs the pods that serve, and this Deployment is only "
                       "their template: scale the Rollout in a `before_switch` runbook instead");
    }
}

/* --- another controller undoes the scale-up --- */

/* Warns if a controller owns `json`, which is the workload or its autoscaler, because that
 * controller may undo Noctua's scale-up. Flagger causes no warning, because it rewrites its objects
 * (NAME-primary) only when it promotes a release. */
static void check_owner(const json_t *json, const char *what, struct capacity_seen *seen) {
    const json_t *owner = find_controller(json);
    const char *kind = json_member_text(owner, "kind");
    const char *name = json_member_text(owner, "name");
    if (text_equal(kind, "ScaledObject")) {
        driver_caution(seen,
                       "KEDA's ScaledObject %.64s owns the %s, and would undo a raise: set its "
                       "minReplicaCount to what a move asks for",
                       name, what);
    } else if (owner != NULL && !is_flagger(owner)) {
        driver_caution(seen,
                       "the %.40s %.64s owns the %s, and may undo a raise: set the number "
                       "there" IF_HARMLESS,
                       kind, name, what);
    }
}

/* A ScaledObject with the annotation `paused-replicas` has no autoscaler. KEDA then sets the
 * workload's number itself, whenever it reconciles. */
static void check_paused_keda(const json_t *object, struct capacity_seen *seen) {
    size_t i;
    const json_t *entry;
    json_array_foreach(part_of(object, "metadata", "managedFields"), i, entry) {
        if (text_starts_with(json_member_text(entry, "manager"), "keda") &&
            owns(entry, "f:replicas")) {
            driver_caution(
                seen,
                "KEDA has set the number, and would undo a raise: remove `paused-replicas` from "
                "its ScaledObject, and set minReplicaCount to what a move asks for" IF_HARMLESS);
            return;
        }
    }
}

/* Returns "Argo CD" or "Flux" if that tool wrote this entry of managedFields, and otherwise NULL.
 * These tools revert changes that others make. Flux's helm-controller is left out, because by
 * default it writes only during an upgrade, as Helm does. */
static const char *find_tool(const json_t *entry) {
    const char *manager = json_member_text(entry, "manager");
    if (text_starts_with(manager, "argocd")) {
        return "Argo CD";
    }
    return text_equal(manager, "kustomize-controller") ? "Flux" : NULL;
}

/* Whether the manifest from which Argo CD or Flux manages the object `json` sets `field`
 * ("f:NAME"). `entry` is the tool's entry in the object's managedFields.
 *
 * After a server-side apply, the entry owns exactly the fields of the manifest. After a client-side
 * apply, ownership is misleading: the entry also owns fields that only got a default value, and
 * loses a field when Noctua writes it. So in that case, this function reads the copy of the
 * manifest in the annotation LAST_APPLIED. */
static bool manifest_has(const json_t *json, const json_t *entry, const char *field) {
    if (text_equal(json_member_text(entry, "operation"), "Apply")) {
        return owns(entry, field);
    }
    json_t *manifest = json_loads(annotation_of(json, LAST_APPLIED), 0, NULL);
    bool has = json_is_integer(part_of(manifest, "spec", field + strlen("f:")));
    json_decref(manifest);
    return has;
}

/* Warns if Argo CD or Flux sets `field` of the object from a manifest, because the tool's next sync
 * would undo the scaling. */
static void check_manifest(const json_t *json, const char *field, struct capacity_seen *seen) {
    size_t i;
    const json_t *entry;
    json_array_foreach(part_of(json, "metadata", "managedFields"), i, entry) {
        const char *tool = find_tool(entry);
        if (tool != NULL && manifest_has(json, entry, field)) {
            driver_caution(seen,
                           "%s manages `%s`, and its next sync would undo a raise: take the field "
                           "out of the manifest, by the steps in Noctua's manual" IF_HARMLESS,
                           tool, field + strlen("f:"));
            return;
        }
    }
}

/* --- new pods count as ready too early --- */

/* Whether the container seems to serve users: it declares a port whose name doesn't suggest metrics
 * or health checks. */
static bool takes_requests(const json_t *container) {
    size_t i;
    const json_t *port;
    json_array_foreach(json_object_get(container, "ports"), i, port) {
        const char *name = json_member_text(port, "name");
        if (strstr(name, "metrics") == NULL && !text_starts_with(name, "prom") &&
            !text_starts_with(name, "health")) {
            return true;
        }
    }
    return false;
}

static bool is_server(const json_t *object) {
    size_t i;
    const json_t *container;
    json_array_foreach(part_of(part_of(object, "spec", "template"), "spec", "containers"), i,
                       container) {
        if (takes_requests(container)) {
            return true;
        }
    }
    return false;
}

/* Warns if the pods serve requests, but have no readiness probe, startup probe or readiness gate.
 * Such a pod counts as ready as soon as its containers have started. Background workers cause no
 * warning, because no user is sent to them. */
static void check_probes(const json_t *object, struct capacity_seen *seen) {
    const json_t *pod = json_object_get(part_of(object, "spec", "template"), "spec");
    bool is_probed = json_array_size(json_object_get(pod, "readinessGates")) > 0;
    size_t i;
    const json_t *container;
    json_array_foreach(json_object_get(pod, "containers"), i, container) {
        is_probed = is_probed || json_is_object(json_object_get(container, "readinessProbe")) ||
                    json_is_object(json_object_get(container, "startupProbe"));
    }
    if (is_server(object) && !is_probed) {
        driver_caution(seen, "a new pod counts as ready before its application runs, so users may "
                             "come too early: give its container a readinessProbe");
    }
}

/* --- new pods never become ready --- */

/* Warns if a probe passes only in the active region. A move switches only when the pods are ready,
 * so each would wait for the other. */
static void check_probed_endpoints(const json_t *object, const char *list,
                                   struct capacity_seen *seen) {
    static const char *const probes[] = {"readinessProbe", "startupProbe", "livenessProbe"};
    const json_t *containers = part_of(part_of(object, "spec", "template"), "spec", list);
    size_t i;
    const json_t *container;
    json_array_foreach(containers, i, container) {
        for (size_t p = 0; p < ARRAY_LENGTH(probes); p++) {
            char *text = json_dumps(json_object_get(container, probes[p]), 0);
            const char *endpoint = text == NULL ? NULL : driver_find_endpoint(text);
            free(text);
            if (endpoint != NULL) {
                driver_caution(seen, "a %s " ASKS_NOCTUA, probes[p], endpoint);
                return;
            }
        }
    }
}

static bool runs_noctua_hold(const json_t *container) {
    static const char *const lists[] = {"command", "args"};
    for (size_t l = 0; l < ARRAY_LENGTH(lists); l++) {
        size_t i;
        const json_t *word;
        json_array_foreach(json_object_get(container, lists[l]), i, word) {
            if (json_is_string(word) && strstr(json_string_value(word), "noctua-hold") != NULL) {
                return true;
            }
        }
    }
    return false;
}

/* Warns if a worker under noctua-hold has a probe. The worker starts only when its region has the
 * lease, and a move grants the lease only when the pods are ready. A probe that asks noctua-hold
 * itself passes without the worker. */
static void check_held_workers(const json_t *object, struct capacity_seen *seen) {
    static const char *const probes[] = {"readinessProbe", "startupProbe", "livenessProbe"};
    size_t i;
    const json_t *container;
    json_array_foreach(part_of(part_of(object, "spec", "template"), "spec", "containers"), i,
                       container) {
        for (size_t p = 0; runs_noctua_hold(container) && p < ARRAY_LENGTH(probes); p++) {
            const json_t *probe = json_object_get(container, probes[p]);
            if (json_is_object(probe) && !runs_noctua_hold(json_object_get(probe, "exec"))) {
                driver_caution(
                    seen,
                    "its %s fails while noctua-hold waits for the lease, so a move would "
                    "wait for these pods in vain: remove that probe",
                    probes[p]);
                return;
            }
        }
    }
}

void kubernetes_add_cautions(const struct kubernetes_reading *reading, const json_t *list,
                             uint32_t number, struct capacity_seen *seen) {
    if (!text_equal(annotation_of(reading->object, SCALABLE_MARK), "true")) {
        seen->copies.are_workers = !is_server(reading->object);
        check_template_users(reading->object, list, seen);
        /* If the workload already has enough pods, Noctua changes nothing that a controller could
         * undo. */
        if (!seen->holds) {
            check_owner(reading->object, "workload", seen);
            check_owner(reading->autoscaler, "autoscaler", seen);
            check_manifest(reading->object, "f:replicas", seen);
        }
        if (!seen->holds && reading->autoscaler == NULL) {
            check_paused_keda(reading->object, seen);
        }
        if (seen->copies.floor < number) {
            check_manifest(reading->autoscaler, "f:minReplicas", seen);
        }
    }
    if (seen->copies.asked < number) {
        check_probes(reading->object, seen);
    }
    check_held_workers(reading->object, seen);
    check_probed_endpoints(reading->object, "containers", seen);
    check_probed_endpoints(reading->object, "initContainers", seen); /* sidecars */
}
