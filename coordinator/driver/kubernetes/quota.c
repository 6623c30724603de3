/* Estimates whether a namespace's ResourceQuotas have room for the pods that scaling up would add
 * (want.h). driver.c calls this at the end of a dry run. Pure. Source: Kubernetes documentation,
 * "Resource Quotas"; API reference, Quantity. */
#include "want.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"

/* Added to a number of pods before it is rounded down, because in floating point 0.3 / 0.1 is a
 * little less than 3. */
#define ROUNDING 1e-6

/* Parses a quantity such as "500m", "2Gi" or "1e3". Returns -1 if the value is not a quantity. */
static double read_quantity(const json_t *json) {
    static const struct {
        const char *suffix;
        double factor;
    } units[] = {{"", 1},        {"n", 1e-9},    {"u", 1e-6},    {"m", 1e-3},
                 {"k", 1e3},     {"M", 1e6},     {"G", 1e9},     {"T", 1e12},
                 {"P", 1e15},    {"E", 1e18},    {"Ki", 0x1p10}, {"Mi", 0x1p20},
                 {"Gi", 0x1p30}, {"Ti", 0x1p40}, {"Pi", 0x1p50}, {"Ei", 0x1p60}};
    const char *text = json_string_value(json);
    char *suffix;
    if (text == NULL || text[0] < '0' || text[0] > '9') {
        return -1;
    }
    double value = strtod(text, &suffix);
    for (size_t i = 0; i < ARRAY_LENGTH(units); i++) {
        if (text_equal(suffix, units[i].suffix)) {
            return value * units[i].factor;
        }
    }
    return -1;
}

/* Returns how much one pod uses of a quota's resource, such as "pods", "cpu", "requests.memory" or
 * "limits.cpu". If a container has no request for the resource, its limit counts as its request. */
static double use_of_pod(const json_t *object, const char *resource) {
    if (text_equal(resource, "pods") || text_equal(resource, "count/pods")) {
        return 1;
    }
    bool of_limits = text_starts_with(resource, "limits.");
    const char *name =
        of_limits || text_starts_with(resource, "requests.") ? strchr(resource, '.') + 1 : resource;
    double sum = 0;
    size_t i;
    const json_t *container;
    json_array_foreach(part_of(part_of(object, "spec", "template"), "spec", "containers"), i,
                       container) {
        const json_t *resources = json_object_get(container, "resources");
        const json_t *request = of_limits ? NULL : part_of(resources, "requests", name);
        double use = read_quantity(request != NULL ? request : part_of(resources, "limits", name));
        sum += use > 0 ? use : 0;
    }
    return sum;
}

/* Returns how many more pods fit within the quota's limit for one resource, such as "cpu". Returns
 * COPIES_MAX if no limit is known. */
static uint32_t count_room(const json_t *quota, const json_t *object, const char *resource) {
    const json_t *status = json_object_get(quota, "status");
    double hard = read_quantity(part_of(status, "hard", resource));
    double used = read_quantity(part_of(status, "used", resource));
    double each = use_of_pod(object, resource);
    if (hard < 0 || used < 0 || each <= 0) {
        return COPIES_MAX;
    }
    double room = (hard > used ? (hard - used) / each : 0) + ROUNDING;
    return room < COPIES_MAX ? (uint32_t)room : COPIES_MAX;
}

void kubernetes_check_quotas(const json_t *list, const json_t *object, uint32_t number,
                             struct capacity_seen *seen) {
    uint32_t pods = driver_count(json_integer_value(part_of(object, "status", "replicas")));
    uint32_t fewest = number;
    const char *tightest = NULL;
    const char *tightest_resource = NULL;
    size_t i;
    const json_t *quota;
    json_array_foreach(json_object_get(list, "items"), i, quota) {
        const char *name = json_string_value(part_of(quota, "metadata", "name"));
        if (name == NULL || part_of(quota, "spec", "scopes") != NULL ||
            part_of(quota, "spec", "scopeSelector") != NULL) {
            continue;
        }
        json_t *hard = json_object_get(json_object_get(quota, "status"), "hard");
        for (void *at = json_object_iter(hard); at != NULL; at = json_object_iter_next(hard, at)) {
            uint32_t most = pods + count_room(quota, object, json_object_iter_key(at));
            if (most < fewest) {
                fewest = most;
                tightest = name;
                tightest_resource = json_object_iter_key(at);
            }
        }
    }
    if (tightest != NULL) {
        driver_caution(
            seen, "the quota %.64s has room for %" PRIu32 " of %" PRIu32 " pods: raise its %.64s",
            tightest, fewest, number, tightest_resource);
    }
}
