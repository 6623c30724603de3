/* What Noctua makes of a Deployment, a StatefulSet and their autoscalers. */
#include <stdio.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "want.h"

#define META(rest)                                                                                 \
    "\"metadata\":{\"name\":\"a\",\"resourceVersion\":\"70\",\"generation\":3" rest "}"
#define DEPLOYMENT(meta, spec, status)                                                             \
    "{\"kind\":\"Deployment\"," META(meta) ",\"spec\":{" spec "},\"status\":{" status "}}"
#define STATEFULSET(meta, spec, status)                                                            \
    "{\"kind\":\"StatefulSet\"," META(meta) ",\"spec\":{" spec "},\"status\":{" status "}}"
#define SCALER(meta, spec) "{" META(meta) ",\"spec\":{" spec "}}"
#define NOTED ",\"annotations\":{\"x\":\"y\"}"
#define WITH_MARK ",\"annotations\":{\"noctua.io/capacity\":\"s/1.7/scale\"}"

#define PATCH_TEST(path, value) "{\"op\":\"test\",\"path\":\"" path "\",\"value\":" value "}"
#define ADD(path, value) "{\"op\":\"add\",\"path\":\"" path "\",\"value\":" value "}"
#define SAME PATCH_TEST("/metadata/resourceVersion", "\"70\"")
#define MARK "/metadata/annotations/noctua.io~1capacity"
#define TEST_MARK PATCH_TEST(MARK, "\"s/1.7/scale\"")
#define ADD_MARK ADD(MARK, "\"s/1.8/scale\"")
#define ADD_FIRST ADD("/metadata/annotations", "{\"noctua.io/capacity\":\"s/1.8/scale\"}")
#define REPLICAS(from, to) PATCH_TEST("/spec/replicas", from) "," ADD("/spec/replicas", to)
#define MINIMUM(from, to) PATCH_TEST("/spec/minReplicas", from) "," ADD("/spec/minReplicas", to)
#define MAXIMUM(from, to) PATCH_TEST("/spec/maxReplicas", from) "," ADD("/spec/maxReplicas", to)

static json_t *load(const char *text) {
    json_error_t where;
    json_t *json = text == NULL ? NULL : json_loads(text, 0, &where);
    if (text != NULL && json == NULL) {
        fail_msg("%s: %s", text, where.text);
    }
    return json;
}

/* What is high enough gets the mark alone. */
#define MARK_ONLY "[" TEST_MARK "," ADD_MARK "]"
#define MARK_FIRST_ONLY "[" ADD_MARK "]"
#define MARK_NEW_ONLY "[" SAME "," ADD_FIRST "]"

#define THREE_TO_TWELVE "[" TEST_MARK "," ADD_MARK "," REPLICAS("3", "12") "]"

TEST(each_aim_has_its_patch) {
    static const struct {
        const char *object, *scaler;
        enum capacity_aim aim;
        uint32_t number;
        const char *patch[KUBERNETES_PART_COUNT]; /* "": nothing to do */
    } rows[] = {
        /* up */
        {DEPLOYMENT("", "\"replicas\":3", ""),
         NULL,
         CAPACITY_RAISED,
         12,
         {"", "[" SAME "," ADD_FIRST "," REPLICAS("3", "12") "]"}},
        {DEPLOYMENT(NOTED, "\"replicas\":3", ""),
         NULL,
         CAPACITY_RAISED,
         12,
         {"", "[" ADD_MARK "," REPLICAS("3", "12") "]"}},
        {STATEFULSET(WITH_MARK, "\"replicas\":0", ""),
         NULL,
         CAPACITY_RAISED,
         1,
         {"", "[" TEST_MARK "," ADD_MARK "," REPLICAS("0", "1") "]"}},
        {DEPLOYMENT(WITH_MARK, "\"replicas\":12", ""), NULL, CAPACITY_RAISED, 12, {"", MARK_ONLY}},
        {DEPLOYMENT(WITH_MARK, "\"replicas\":13", ""), NULL, CAPACITY_RAISED, 12, {"", MARK_ONLY}},
        {DEPLOYMENT(WITH_MARK, "\"replicas\":0", ""), NULL, CAPACITY_RAISED, 0, {"", MARK_ONLY}},
        /* up, with an autoscaler: its floor, a lower maximum, and the replicas at once */
        {DEPLOYMENT(WITH_MARK, "\"replicas\":3", ""),
         SCALER(WITH_MARK, "\"minReplicas\":2,\"maxReplicas\":20"),
         CAPACITY_RAISED,
         12,
         {"[" TEST_MARK "," ADD_MARK "," MINIMUM("2", "12") "]", THREE_TO_TWELVE}},
        {DEPLOYMENT(WITH_MARK, "\"replicas\":3", ""),
         SCALER("", "\"minReplicas\":2,\"maxReplicas\":5"),
         CAPACITY_RAISED,
         12,
         {"[" SAME "," ADD_FIRST "," MINIMUM("2", "12") "," MAXIMUM("5", "12") "]",
          THREE_TO_TWELVE}},
        {DEPLOYMENT(WITH_MARK, "\"replicas\":30", ""),
         SCALER(NOTED, "\"maxReplicas\":50"),
         CAPACITY_RAISED,
         12,
         {"[" ADD_MARK "," ADD("/spec/minReplicas", "12") "]", MARK_ONLY}},
        {DEPLOYMENT(WITH_MARK, "\"replicas\":3", ""),
         SCALER("", "\"minReplicas\":12,\"maxReplicas\":20"),
         CAPACITY_RAISED,
         12,
         {MARK_NEW_ONLY, THREE_TO_TWELVE}},
        /* asleep, it has to be woken, too */
        {DEPLOYMENT(WITH_MARK, "\"replicas\":0", ""),
         SCALER(WITH_MARK, "\"minReplicas\":2,\"maxReplicas\":20"),
         CAPACITY_RAISED,
         12,
         {"[" TEST_MARK "," ADD_MARK "," MINIMUM("2", "12") "]",
          "[" TEST_MARK "," ADD_MARK "," REPLICAS("0", "12") "]"}},
        {DEPLOYMENT(WITH_MARK, "\"replicas\":0", ""),
         SCALER("", "\"minReplicas\":12,\"maxReplicas\":20"),
         CAPACITY_RAISED,
         12,
         {MARK_NEW_ONLY, "[" TEST_MARK "," ADD_MARK "," REPLICAS("0", "12") "]"}},
        /* down: a late one must find what it was made for */
        {DEPLOYMENT(WITH_MARK, "\"replicas\":12", ""),
         NULL,
         CAPACITY_LOWERED,
         2,
         {"", "[" TEST_MARK "," ADD_MARK "," REPLICAS("12", "2") "]"}},
        {DEPLOYMENT(NOTED, "\"replicas\":12", ""),
         NULL,
         CAPACITY_LOWERED,
         2,
         {"", "[" SAME "," ADD_MARK "," REPLICAS("12", "2") "]"}},
        {DEPLOYMENT(WITH_MARK, "\"replicas\":2", ""), NULL, CAPACITY_LOWERED, 2, {"", ""}},
        {DEPLOYMENT(WITH_MARK, "\"replicas\":1", ""), NULL, CAPACITY_LOWERED, 2, {"", ""}},
        {DEPLOYMENT(WITH_MARK, "\"replicas\":12", ""),
         SCALER(WITH_MARK, "\"minReplicas\":12,\"maxReplicas\":20"),
         CAPACITY_LOWERED,
         2,
         {"[" TEST_MARK "," ADD_MARK "," MINIMUM("12", "2") "]", ""}},
        {DEPLOYMENT(WITH_MARK, "\"replicas\":12", ""),
         SCALER(WITH_MARK, "\"minReplicas\":1,\"maxReplicas\":20"),
         CAPACITY_LOWERED,
         2,
         {"", ""}},
        /* no autoscaler goes down to 0: it is put to sleep, and loses the floor that a move wrote
         */
        {DEPLOYMENT(WITH_MARK, "\"replicas\":12", ""),
         SCALER(WITH_MARK, "\"minReplicas\":12,\"maxReplicas\":20"),
         CAPACITY_LOWERED,
         0,
         {"[" TEST_MARK "," ADD_MARK "," MINIMUM("12", "1") "]",
          "[" TEST_MARK "," ADD_MARK "," REPLICAS("12", "0") "]"}},
        {DEPLOYMENT(WITH_MARK, "\"replicas\":0", ""),
         SCALER(WITH_MARK, "\"minReplicas\":1,\"maxReplicas\":20"),
         CAPACITY_LOWERED,
         0,
         {"", ""}},
        {DEPLOYMENT(WITH_MARK, "\"replicas\":12", ""),
         SCALER(NOTED, "\"minReplicas\":12,\"maxReplicas\":20"),
         CAPACITY_LOWERED,
         0,
         {"", "[" TEST_MARK "," ADD_MARK "," REPLICAS("12", "0") "]"}},
        {DEPLOYMENT(WITH_MARK, "\"replicas\":0", ""),
         SCALER(WITH_MARK, "\"minReplicas\":12,\"maxReplicas\":20"),
         CAPACITY_LOWERED,
         2,
         {"[" TEST_MARK "," ADD_MARK "," MINIMUM("12", "2") "]", ""}},
        /* somebody else's text in the mark isn't tested, but replaced */
        {DEPLOYMENT(",\"annotations\":{\"noctua.io/capacity\":\"a\\\"b\"}", "\"replicas\":3", ""),
         NULL,
         CAPACITY_RAISED,
         12,
         {"", "[" ADD_MARK "," REPLICAS("3", "12") "]"}},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        json_t *object = load(rows[i].object);
        json_t *scaler = load(rows[i].scaler);
        const struct kubernetes_reading reading = {object, scaler};
        const struct kubernetes_want want = {rows[i].aim, rows[i].number, "s/1.8/scale",
                                             RUN_OUTAGE_REFUSE};
        struct capacity_seen seen;
        struct error error;
        assert_int_equal(kubernetes_interpret_reading(&reading, &want, &seen, &error), ERROR_OK);
        bool is_done = true;
        for (unsigned part = 0; part < KUBERNETES_PART_COUNT; part++) {
            struct buffer patch;
            buffer_init(&patch, 0);
            kubernetes_write_patch(&reading, &want, part, &patch);
            const char *text = patch.data == NULL ? "" : patch.data;
            if (!text_equal(text, rows[i].patch[part])) {
                fail_msg("row %zu, part %u: %s\nwanted: %s", i, part, text, rows[i].patch[part]);
            }
            is_done = is_done && strstr(text, "/spec/") == NULL;
            buffer_finish(&patch);
        }
        assert_int_equal(seen.holds, is_done);
        json_decref(object);
        json_decref(scaler);
    }
}

#define CONDITION(type, status, message, time)                                                     \
    "{\"type\":\"" type "\",\"status\":\"" status "\",\"message\":\"" message                      \
    "\",\"lastUpdateTime\":\"2026-12-20T" time "Z\"}"
#define WRITTEN(manager, field, time)                                                              \
    "{\"manager\":\"" manager "\",\"time\":\"2026-12-20T" time                                     \
    "Z\",\"fieldsV1\":{\"f:spec\":{\"" field "\":{}}}}"
#define MANAGERS                                                                                   \
    ",\"managedFields\":[" WRITTEN("argocd-controller", "f:replicas", "11:00:00") "," WRITTEN(     \
        "noctua", "f:replicas", "10:00:00") "," WRITTEN("kubectl", "f:template", "12:00:00") "]"

TEST(copies_are_counted) {
    static const struct {
        const char *object, *scaler;
        struct {
            uint32_t asked, ready, floor;
            bool is_stuck;
            const char *obstacle, *manager;
        } copies;
        const char *words;
    } rows[] = {
        {DEPLOYMENT("", "\"replicas\":3",
                    "\"observedGeneration\":3,\"availableReplicas\":2,\"readyReplicas\":3"),
         NULL,
         {3, 2, NONE_INDEX, false, "", ""},
         "3 asked for, 2 ready"},
        {STATEFULSET("", "\"replicas\":3",
                     "\"observedGeneration\":4,\"availableReplicas\":2,\"readyReplicas\":3"),
         NULL,
         {3, 3, NONE_INDEX, false, "", ""},
         "3 asked for, 3 ready"},
        /* the status is of an older number */
        {DEPLOYMENT("", "\"replicas\":3", "\"observedGeneration\":2,\"availableReplicas\":3"),
         NULL,
         {3, 0, NONE_INDEX, false, "", ""},
         "3 asked for, ? ready"},
        {DEPLOYMENT("", "\"replicas\":3", ""), NULL, {3, 0, NONE_INDEX, false, "", ""}, "? ready"},
        {DEPLOYMENT("", "\"replicas\":3", "\"observedGeneration\":3,\"availableReplicas\":3"),
         SCALER("", "\"minReplicas\":6,\"maxReplicas\":9"),
         {6, 3, 6, false, "", ""},
         "6 asked for, 3 ready, an autoscaler keeps at least 6"},
        {DEPLOYMENT("", "\"replicas\":0", "\"observedGeneration\":3"),
         SCALER("", "\"maxReplicas\":9"),
         {0, 0, 1, false, "", ""},
         "0 asked for, 0 ready, an autoscaler keeps at least 1"},
        /* what is in the way */
        {DEPLOYMENT(MANAGERS, "\"replicas\":3",
                    "\"observedGeneration\":3,\"availableReplicas\":2,\"conditions\":[" CONDITION(
                        "Progressing", "False", "late",
                        "12:00:00") "," CONDITION("ReplicaFailure", "True", "exceeded quota: q",
                                                  "12:00:00") "]"),
         NULL,
         {3, 2, NONE_INDEX, true, "ReplicaFailure: exceeded quota: q", "argocd-controller"},
         "3 asked for, 2 ready: ReplicaFailure: exceeded quota: q"},
        {DEPLOYMENT(MANAGERS, "\"replicas\":3",
                    "\"observedGeneration\":3,\"conditions\":[" CONDITION(
                        "Progressing", "False", "has timed\\nout", "11:10:00") "]"),
         NULL,
         {3, 0, NONE_INDEX, true, "Progressing: has timed out", "argocd-controller"},
         "has timed out"},
        /* ... of one pod, while two others start */
        {DEPLOYMENT(
             "", "\"replicas\":5",
             "\"observedGeneration\":3,\"replicas\":4,\"availableReplicas\":2,"
             "\"conditions\":[" CONDITION("ReplicaFailure", "True", "quota", "12:00:00") "]"),
         NULL,
         {5, 2, NONE_INDEX, false, "ReplicaFailure: quota", ""},
         "5 asked for, 2 ready: ReplicaFailure: quota"},
        /* an autoscaler never sets 0 */
        {DEPLOYMENT(MANAGERS, "\"replicas\":0", ""),
         SCALER(",\"managedFields\":[" WRITTEN("noctua", "f:minReplicas", "09:00:00") "]",
                "\"minReplicas\":6,\"maxReplicas\":9"),
         {0, 0, 6, false, "", "argocd-controller"},
         "0 asked for"},
        /* ... an older rollout told, before the number was written */
        {DEPLOYMENT(MANAGERS, "\"replicas\":3",
                    "\"observedGeneration\":3,\"conditions\":[" CONDITION(
                        "Progressing", "False", "late",
                        "10:50:00") "," CONDITION("ReplicaFailure", "False", "was",
                                                  "12:00:00") "," CONDITION("Progressing", "True",
                                                                            "goes on",
                                                                            "12:00:00") "]"),
         NULL,
         {3, 0, NONE_INDEX, false, "", "argocd-controller"},
         "3 asked for, 0 ready"},
        /* ... all are there */
        {DEPLOYMENT("", "\"replicas\":3",
                    "\"observedGeneration\":3,\"availableReplicas\":3,\"conditions\":[" CONDITION(
                        "Progressing", "False", "late", "12:00:00") "]"),
         NULL,
         {3, 3, NONE_INDEX, false, "", ""},
         "3 asked for, 3 ready"},
        {DEPLOYMENT(MANAGERS, "\"replicas\":3", ""),
         SCALER(",\"managedFields\":[" WRITTEN("keda-operator", "f:minReplicas", "09:00:00") "]",
                "\"minReplicas\":1,\"maxReplicas\":9"),
         {3, 0, 1, false, "", "keda-operator"},
         "3 asked for"},
        {DEPLOYMENT("", "\"replicas\":99999999999", ""),
         NULL,
         {COPIES_MAX, 0, NONE_INDEX, false, "", ""},
         "100000 asked for"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        json_t *object = load(rows[i].object);
        json_t *scaler = load(rows[i].scaler);
        const struct kubernetes_reading reading = {object, scaler};
        const struct kubernetes_want want = {CAPACITY_RAISED, 0, "", RUN_OUTAGE_REFUSE};
        const typeof(rows[i].copies) *wanted = &rows[i].copies;
        struct capacity_seen seen;
        struct error error;
        assert_int_equal(kubernetes_interpret_reading(&reading, &want, &seen, &error), ERROR_OK);
        print_message("%s\n", seen.words.whole);
        assert_true(seen.holds);
        assert_int_equal(seen.copies.asked, wanted->asked);
        assert_int_equal(seen.copies.ready, wanted->ready);
        assert_int_equal(seen.copies.floor, wanted->floor);
        assert_int_equal(seen.copies.is_stuck, wanted->is_stuck);
        assert_string_equal(seen.copies.obstacle.whole, wanted->obstacle);
        assert_string_equal(seen.copies.manager, wanted->manager);
        assert_non_null(strstr(seen.words.whole, rows[i].words));
        json_decref(object);
        json_decref(scaler);
    }
}

#define TEMPLATE(annotations)                                                                      \
    "\"replicas\":2,\"template\":{\"metadata\":{\"labels\":{}" annotations "}}"
#define RESTARTED(eid) ",\"annotations\":{\"noctua.io/restarted\":\"" eid "\"}"
#define TEMPLATE_NOTES "/spec/template/metadata/annotations"
#define STATUS(all, updated, ready)                                                                \
    "\"observedGeneration\":3,\"replicas\":" all ",\"updatedReplicas\":" updated                   \
    ",\"availableReplicas\":" ready

TEST(a_restart_is_done_when_all_are_new) {
    static const struct {
        const char *object, *patch;
        bool holds;
        const char *objection;
    } rows[] = {
        {DEPLOYMENT("", TEMPLATE(""), STATUS("2", "2", "2")),
         "[" SAME "," ADD(TEMPLATE_NOTES, "{\"noctua.io/restarted\":\"s/1.8/scale\"}") "]", false,
         NULL},
        {DEPLOYMENT("", TEMPLATE(",\"annotations\":{\"x\":\"y\"}"), STATUS("2", "2", "2")),
         "[" SAME "," ADD(TEMPLATE_NOTES "/noctua.io~1restarted", "\"s/1.8/scale\"") "]", false,
         NULL},
        {DEPLOYMENT("", TEMPLATE(RESTARTED("old")), STATUS("2", "2", "2")),
         "[" PATCH_TEST(TEMPLATE_NOTES "/noctua.io~1restarted", "\"old\"") "," ADD(
             TEMPLATE_NOTES "/noctua.io~1restarted", "\"s/1.8/scale\"") "]",
         false, NULL},
        {DEPLOYMENT("", TEMPLATE(RESTARTED("s/1.8/scale")), STATUS("2", "2", "2")), "", true, NULL},
        {DEPLOYMENT("", TEMPLATE(RESTARTED("s/1.8/scale")), STATUS("3", "2", "2")), "", false,
         NULL},
        {DEPLOYMENT("", TEMPLATE(RESTARTED("s/1.8/scale")), STATUS("2", "1", "2")), "", false,
         NULL},
        {DEPLOYMENT("", TEMPLATE(RESTARTED("s/1.8/scale")), STATUS("2", "2", "1")), "", false,
         NULL},
        {DEPLOYMENT("", TEMPLATE(RESTARTED("s/1.8/scale")) ",\"paused\":true",
                    STATUS("2", "1", "1")),
         "", false, "kubectl rollout resume"},
        {STATEFULSET(
             "", TEMPLATE(RESTARTED("s/1.8/scale")) ",\"updateStrategy\":{\"type\":\"OnDelete\"}",
             ""),
         "", false, "delete its pods by hand"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        json_t *object = load(rows[i].object);
        const struct kubernetes_reading reading = {object, NULL};
        const struct kubernetes_want want = {CAPACITY_RESTARTED, 0, "s/1.8/scale",
                                             RUN_OUTAGE_REFUSE};
        struct capacity_seen seen;
        struct error error;
        struct buffer patch;
        buffer_init(&patch, 0);
        assert_int_equal(kubernetes_interpret_reading(&reading, &want, &seen, &error), ERROR_OK);
        kubernetes_write_patch(&reading, &want, KUBERNETES_AUTOSCALER, &patch);
        assert_int_equal(patch.size_bytes, 0);
        kubernetes_write_patch(&reading, &want, KUBERNETES_OBJECT, &patch);
        assert_string_equal(patch.data == NULL ? "" : patch.data, rows[i].patch);
        assert_int_equal(seen.holds, rows[i].holds);
        assert_int_equal(seen.is_undone, rows[i].patch[0] != '\0');
        const char *objection = kubernetes_objection(&reading, &want).words;
        assert_true(rows[i].objection == NULL ? objection == NULL
                                              : strstr(objection, rows[i].objection) != NULL);
        buffer_finish(&patch);
        json_decref(object);
    }
}

#define STRATEGY(key, replicas, content) "\"replicas\":" replicas ",\"" key "\":{" content "}"
#define ROLLING(content) "\"type\":\"RollingUpdate\",\"rollingUpdate\":{" content "}"

TEST(a_restart_ends_several_pods_at_once_only_by_consent) {
    static const struct {
        const char *object, *words; /* NULL: no objection */
    } rows[] = {
        {DEPLOYMENT("", STRATEGY("strategy", "6", "\"type\":\"Recreate\""), ""), "Recreate"},
        {DEPLOYMENT("", STRATEGY("strategy", "6", ROLLING("\"maxUnavailable\":\"100%\"")), ""),
         "every pod"},
        {DEPLOYMENT("", STRATEGY("strategy", "2", ROLLING("\"maxUnavailable\":2")), ""),
         "every pod"},
        {DEPLOYMENT("", STRATEGY("strategy", "2", ROLLING("\"maxUnavailable\":1")), ""), NULL},
        {DEPLOYMENT("", STRATEGY("strategy", "1", ROLLING("\"maxUnavailable\":\"99%\"")), ""),
         NULL},
        {DEPLOYMENT("", STRATEGY("strategy", "1", ROLLING("\"maxSurge\":0")), ""), NULL},
        {DEPLOYMENT("", STRATEGY("strategy", "1", "\"type\":\"Recreate\""), ""), NULL},
        {DEPLOYMENT("", STRATEGY("strategy", "2", ROLLING("\"maxSurge\":\"0%\"")), ""), NULL},
        {DEPLOYMENT("", STRATEGY("strategy", "0", ROLLING("\"maxUnavailable\":1")), ""), NULL},
        {STATEFULSET("", STRATEGY("updateStrategy", "1", ROLLING("")), ""), NULL},
        {STATEFULSET("", STRATEGY("updateStrategy", "3", ROLLING("\"maxUnavailable\":\"67%\"")),
                     ""),
         "every pod"},
        {STATEFULSET("", STRATEGY("updateStrategy", "3", ROLLING("\"maxUnavailable\":\"66%\"")),
                     ""),
         NULL},
        {STATEFULSET("", STRATEGY("updateStrategy", "1", "\"type\":\"OnDelete\""), ""), "OnDelete"},
        {STATEFULSET("", STRATEGY("updateStrategy", "2", ROLLING("\"partition\":0")), ""), NULL},
        {STATEFULSET("", STRATEGY("updateStrategy", "2", ROLLING("\"partition\":1")), ""),
         "partition"},
        /* It has begun already. */
        {DEPLOYMENT("", TEMPLATE(RESTARTED("s/1.8/scale")) ",\"strategy\":{\"type\":\"Recreate\"}",
                    ""),
         NULL},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        json_t *object = load(rows[i].object);
        const struct kubernetes_reading reading = {object, NULL};
        const struct kubernetes_want want = {CAPACITY_RESTARTED, 0, "s/1.8/scale",
                                             RUN_OUTAGE_REFUSE};
        struct kubernetes_objection objection = kubernetes_objection(&reading, &want);
        assert_int_equal(objection.words != NULL, rows[i].words != NULL);
        assert_int_equal(objection.for_good, rows[i].words != NULL);
        assert_true(rows[i].words == NULL ||
                    (objection.words != NULL && strstr(objection.words, rows[i].words) != NULL));
        /* No consent makes a rollout replace the pods that it leaves. */
        const struct kubernetes_want accepted = {CAPACITY_RESTARTED, 0, "s/1.8/scale",
                                                 RUN_OUTAGE_ACCEPT};
        bool leaves_pods = objection.words != NULL && strstr(objection.words, "every pod") == NULL;
        assert_int_equal(kubernetes_objection(&reading, &accepted).words != NULL, leaves_pods);
        json_decref(object);
    }
}

#define REVISIONS(update, ready)                                                                   \
    "\"observedGeneration\":3,\"currentRevision\":\"a\",\"updateRevision\":\"" update              \
    "\",\"readyReplicas\":" ready
#define PARALLEL "\"replicas\":2,\"podManagementPolicy\":\"Parallel\""

TEST(a_stuck_rollout_is_foreseen) {
    static const struct {
        const char *object, *words;
    } rows[] = {
        /* The old pods serve. */
        {DEPLOYMENT("", "\"replicas\":2",
                    STATUS("3", "1", "2") ",\"conditions\":[" CONDITION(
                        "Progressing", "False", "timed\\nout", "12:00:00") "]"),
         "its rollout is stuck, so a raise would fall short: timed out"},
        {DEPLOYMENT("", "\"replicas\":2", STATUS("3", "1", "1")), ""},
        {STATEFULSET("", "\"replicas\":2", REVISIONS("b", "2")), ""},
        {STATEFULSET("", "\"replicas\":2", REVISIONS("a", "1")),
         "the StatefulSet has 1 of 2 pods ready, so a raise would fall short"},
        {STATEFULSET("", PARALLEL, REVISIONS("a", "1")), ""},
        {STATEFULSET("", PARALLEL, REVISIONS("b", "1")),
         "its rollout has 1 of 2 pods ready, so a raise would fall short"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        json_t *object = load(rows[i].object);
        struct marked_text words =
            kubernetes_warn_of_shortfall(&(struct kubernetes_reading){object, NULL});
        assert_string_equal(words.whole, rows[i].words);
        json_decref(object);
    }
}

/* The raise has landed, and a quota has refused a pod. */
TEST(a_deployment_that_backed_off_is_woken) {
    json_t *object = load(DEPLOYMENT(WITH_MARK, "\"replicas\":3",
                                     STATUS("2", "2", "2") ",\"conditions\":[" CONDITION(
                                         "ReplicaFailure", "True", "quota", "12:00:00") "]"));
    const struct kubernetes_reading reading = {object, NULL};
    const struct kubernetes_want want = {CAPACITY_RAISED, 3, "s/1.7/scale", RUN_OUTAGE_REFUSE};
    struct capacity_seen seen;
    struct buffer patch;
    assert_int_equal(kubernetes_interpret_reading(&reading, &want, &seen, NULL), ERROR_OK);
    assert_true(seen.holds && seen.needs_waking);
    buffer_init(&patch, 0);
    kubernetes_write_patch(&reading, &want, KUBERNETES_OBJECT, &patch);
    assert_string_equal(patch.data, "[" TEST_MARK "," ADD(MARK, "\"s/1.7/scale\"") "," ADD(
                                        "/metadata/annotations/noctua.io~1woken", "\"70\"") "]");
    buffer_finish(&patch);
    json_decref(object);
}

/* It was decided before the raise, and comes after it. */
TEST(a_later_raise_is_not_lowered) {
#define RAISED_BY(eid) ",\"annotations\":{\"noctua.io/capacity\":\"" eid "\"}"
    static const struct {
        const char *object_mark, *scaler_mark;
        bool may;
    } rows[] = {
        {RAISED_BY("s/1.9/0"), "", false},    {"", RAISED_BY("s/1.9/0"), false},
        {RAISED_BY("s/2.1/0"), "", false},    {RAISED_BY("s/1.8/1"), RAISED_BY("s/1.7/0"), true},
        {RAISED_BY("other/1.9/0"), "", true},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        char text[512];
        (void)snprintf(text, sizeof text, DEPLOYMENT("%s", "\"replicas\":12", ""),
                       rows[i].object_mark);
        json_t *object = load(text);
        (void)snprintf(text, sizeof text, SCALER("%s", "\"minReplicas\":12,\"maxReplicas\":12"),
                       rows[i].scaler_mark);
        json_t *scaler = load(text);
        const struct kubernetes_reading reading = {object, scaler};
        const struct kubernetes_want lowered = {CAPACITY_LOWERED, 2, "s/1.8/0", RUN_OUTAGE_REFUSE};
        const struct kubernetes_want raised = {CAPACITY_RAISED, 12, "s/1.8/0", RUN_OUTAGE_REFUSE};
        assert_int_equal(kubernetes_objection(&reading, &lowered).words == NULL, rows[i].may);
        assert_null(kubernetes_objection(&reading, &raised).words);
        json_decref(object);
        json_decref(scaler);
    }
}

TEST(an_autoscaler_is_found_by_its_target) {
#define TARGET(kind, name)                                                                         \
    "{\"spec\":{\"scaleTargetRef\":{\"kind\":\"" kind "\",\"name\":\"" name "\"}}}"
    json_t *object = load(DEPLOYMENT("", "\"replicas\":3", ""));
    json_t *none =
        load("{\"items\":[{}," TARGET("StatefulSet", "a") "," TARGET("Deployment", "b") "]}");
    json_t *one = load("{\"items\":[" TARGET("Deployment", "b") "," TARGET("Deployment", "a") "]}");
    json_t *empty = load("{}");
    assert_null(kubernetes_find_autoscaler(none, object));
    assert_null(kubernetes_find_autoscaler(empty, object));
    assert_ptr_equal(kubernetes_find_autoscaler(one, object),
                     json_array_get(json_object_get(one, "items"), 1));
    json_decref(object);
    json_decref(none);
    json_decref(one);
    json_decref(empty);
}

TEST(other_answers_are_refused) {
    static const struct {
        const char *object, *scaler;
    } rows[] = {
        {"{}", NULL},
        {"{\"kind\":\"Status\"," META("") "}", NULL},
        {"{\"kind\":\"DaemonSet\"," META("") ",\"spec\":{\"replicas\":1}}", NULL},
        {DEPLOYMENT("", "\"replicas\":\"3\"", ""), NULL},
        {"{\"kind\":\"Deployment\",\"metadata\":{\"name\":\"a\"},\"spec\":{\"replicas\":1}}", NULL},
        {DEPLOYMENT("", "\"replicas\":3", ""), SCALER("", "")},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        json_t *object = load(rows[i].object);
        json_t *scaler = load(rows[i].scaler);
        const struct kubernetes_reading reading = {object, scaler};
        const struct kubernetes_want want = {CAPACITY_RAISED, 0, "", RUN_OUTAGE_REFUSE};
        struct capacity_seen seen;
        struct error error;
        assert_int_equal(kubernetes_interpret_reading(&reading, &want, &seen, &error),
                         ERROR_PROTOCOL);
        json_decref(object);
        json_decref(scaler);
    }
}
