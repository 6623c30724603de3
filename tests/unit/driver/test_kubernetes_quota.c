/* How many pods a namespace's quotas have room for. */

#include "test.h"
#include "base/text.h"
#include "want.h"

/* Two pods run. Each requests 0.1 processors, and 1 GiB by its limit. */
static const char object_text[] =
    "{\"status\":{\"replicas\":2},\"spec\":{\"template\":{\"spec\":{\"containers\":["
    "{\"resources\":{\"requests\":{\"cpu\":\"75m\"},\"limits\":{\"cpu\":\"1\",\"memory\":\"1Gi\"}}}"
    ","
    "{\"resources\":{\"requests\":{\"cpu\":\"0.025\"}}},{}]}}}}";

#define QUOTA(name, spec, resource, hard, used)                                                    \
    "{\"metadata\":{\"name\":\"" name "\"},\"spec\":{" spec "},\"status\":{\"hard\":{\"" resource  \
    "\":\"" hard "\"},\"used\":{\"" resource "\":\"" used "\"}}}"
#define LIST(items) "{\"items\":[" items "]}"
#define ONE(resource, hard, used) LIST(QUOTA("q", "", resource, hard, used))
#define ROOM(pods, resource) "the quota q has room for " pods " of 6 pods: raise its " resource

TEST(the_tightest_quota_is_told) {
    static const struct {
        const char *list, *caution;
    } rows[] = {
        {LIST(""), ""},
        {ONE("pods", "5", "2"), ROOM("5", "pods")},
        {ONE("pods", "6", "2"), ""},
        {ONE("count/pods", "10", "9"), ROOM("3", "count/pods")},
        {ONE("pods", "1", "4"), ROOM("2", "pods")},
        {ONE("cpu", "600m", "200m"), ""},
        {ONE("requests.cpu", "599m", "200m"), ROOM("5", "requests.cpu")},
        {ONE("limits.cpu", "4", "2"), ROOM("4", "limits.cpu")},
        {ONE("requests.memory", "6G", "2Gi"), ROOM("5", "requests.memory")},
        {ONE("memory", "6144Mi", "2Gi"), ""},
        {ONE("pods", "1e999", "2"), ""},
        {LIST(QUOTA("a", "", "pods", "5", "2") "," QUOTA("q", "", "pods", "3", "2")),
         ROOM("3", "pods")},
        /* Nothing is known of these. */
        {ONE("services", "1", "1"), ""},
        {ONE("pods", "many", "2"), ""},
        {ONE("pods", "3x", "2"), ""},
        {ONE("pods", "3", ""), ""},
        {LIST(QUOTA("q", "\"scopes\":[\"BestEffort\"]", "pods", "0", "0")), ""},
    };
    json_t *object = json_loads(object_text, 0, NULL);
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        struct capacity_seen seen = {.holds = false};
        json_t *list = json_loads(rows[i].list, 0, NULL);
        assert_non_null(list);
        kubernetes_check_quotas(list, object, 6, &seen);
        assert_string_equal(seen.caution, rows[i].caution);
        json_decref(list);
    }
    json_decref(object);
}
