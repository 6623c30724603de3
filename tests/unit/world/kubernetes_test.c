/* The cluster's rules on virtual time: what a client is told, and what happens behind its back. */
/* cmocka.h wants these first. */
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "kubernetes/cluster.h"
#include "kubernetes/json_patch.h"

#define APP "/apis/apps/v1/namespaces/nocturnal/deployments/app"
#define SCALER "/apis/autoscaling/v1/namespaces/nocturnal/horizontalpodautoscalers/app"

struct fixture {
    struct cluster *cluster;
    json_t *log;
};

static void fixture_log(void *context, json_t *entry) {
    (void)json_array_append_new(((struct fixture *)context)->log, entry);
}

static void fixture_change(struct fixture *f, const char *body) {
    struct error error = {0};
    json_t *json = json_loads(body, 0, NULL);
    assert_non_null(json);
    if (cluster_change(f->cluster, json, &error) != ERROR_OK) {
        fail_msg("%s: %s", body, error.message);
    }
    json_decref(json);
}

static int fixture_set_up(void **state) {
    struct fixture *f = calloc(1, sizeof(*f));
    const struct cluster_options options = {
        .name = "us-east-1", .user = "noctua", .context = f, .log = fixture_log};
    f->log = json_array();
    f->cluster = cluster_create(&options);
    fixture_change(f, "{\"object\": \"deployments/nocturnal/app\", \"create\": {\"replicas\": 2}}");
    cluster_run(f->cluster, 1000);
    *state = f;
    return 0;
}

static int fixture_tear_down(void **state) {
    struct fixture *f = *state;
    cluster_destroy(f->cluster);
    json_decref(f->log);
    free(f);
    return 0;
}

/* The answer, to be released; status 0: there was none. */
static json_t *fixture_ask(struct fixture *f, const char *method, const char *path,
                           const char *type, const char *body, int *ret_status) {
    const struct cluster_request request = {
        .method = method,
        .path = path,
        .query = "",
        .content_type = type,
        .user_agent = "noctuad/1.0",
        .body = body,
        .body_bytes = strlen(body),
    };
    struct cluster_reply reply;
    cluster_handle(f->cluster, &request, &reply);
    *ret_status = reply.outcome == CLUSTER_ANSWERED ? reply.status : 0;
    return reply.body;
}

static void fixture_patch(struct fixture *f, const char *path, const char *body, int expected) {
    int status = 0;
    json_decref(
        fixture_ask(f, "PATCH", path, "application/json-patch+json; charset=utf-8", body, &status));
    if (status != expected) {
        fail_msg("%s: %d", body, status);
    }
}

/* A number in the object, at a JSON path of three keys at most. */
static json_int_t fixture_number(struct fixture *f, const char *path, const char *outer,
                                 const char *inner) {
    int status = 0;
    json_t *object = fixture_ask(f, "GET", path, NULL, "", &status);
    assert_int_equal(status, 200);
    json_int_t number = json_integer_value(json_object_get(json_object_get(object, outer), inner));
    json_decref(object);
    return number;
}

static json_t *fixture_condition(struct fixture *f, const char *type) {
    int status = 0;
    json_t *object = fixture_ask(f, "GET", APP, NULL, "", &status);
    json_t *conditions = json_object_get(json_object_get(object, "status"), "conditions");
    json_t *condition = NULL;
    json_t *found = NULL;
    size_t i = 0;
    json_array_foreach(conditions, i, condition) {
        if (text_equal(json_string_value(json_object_get(condition, "type")), type)) {
            found = json_incref(condition);
        }
    }
    json_decref(object);
    return found;
}

static const char *fixture_last(const struct fixture *f, const char *key) {
    return json_string_value(
        json_object_get(json_array_get(f->log, json_array_size(f->log) - 1), key));
}

/* Who owns the number of replicas, as a client finds it out. */
static bool fixture_is_owner(struct fixture *f, const char *manager) {
    int status = 0;
    json_t *object = fixture_ask(f, "GET", APP, NULL, "", &status);
    json_t *entries = json_object_get(json_object_get(object, "metadata"), "managedFields");
    json_t *entry = NULL;
    size_t i = 0;
    unsigned owners = 0;
    bool found = false;
    json_array_foreach(entries, i, entry) {
        json_t *spec = json_object_get(json_object_get(entry, "fieldsV1"), "f:spec");
        if (json_object_get(spec, "f:replicas") != NULL) {
            owners++;
            found = text_equal(json_string_value(json_object_get(entry, "manager")), manager);
        }
    }
    json_decref(object);
    return found && owners == 1;
}

/* --- patches --- */

static void check_patch(const char *before, const char *patch, const char *after) {
    json_t *document = json_loads(before, 0, NULL);
    json_t *operations = json_loads(patch, 0, NULL);
    struct error error;
    enum error_code code = json_patch_apply(document, operations, &error);
    if (after == NULL) {
        assert_int_not_equal(code, ERROR_OK);
    } else {
        json_t *expected = json_loads(after, 0, NULL);
        assert_int_equal(code, ERROR_OK);
        assert_true(json_equal(document, expected) != 0);
        json_decref(expected);
    }
    json_decref(operations);
    json_decref(document);
}

TEST(test_json_patch) {
    check_patch("{\"a\":{\"x/y\":1,\"~\":2}}",
                "[{\"op\":\"test\",\"path\":\"/a/x~1y\",\"value\":1},"
                "{\"op\":\"replace\",\"path\":\"/a/~0\",\"value\":3}]",
                "{\"a\":{\"x/y\":1,\"~\":3}}");
    check_patch("{\"l\":[1,2]}",
                "[{\"op\":\"add\",\"path\":\"/l/1\",\"value\":9},"
                "{\"op\":\"add\",\"path\":\"/l/-\",\"value\":8},"
                "{\"op\":\"remove\",\"path\":\"/l/0\"},{\"op\":\"replace\",\"path\":\"/l/0\","
                "\"value\":7}]",
                "{\"l\":[7,2,8]}");
    check_patch("{}", "[{\"op\":\"test\",\"path\":\"/a\",\"value\":null}]", "{}");
    check_patch("{}", "[{\"op\":\"test\",\"path\":\"/a/b\",\"value\":null}]", NULL);
    check_patch("{\"a\":2}", "[{\"op\":\"test\",\"path\":\"/a\",\"value\":\"2\"}]", NULL);
    check_patch("{}", "[{\"op\":\"replace\",\"path\":\"/a\",\"value\":1}]", NULL);
    check_patch("{}", "[{\"op\":\"remove\",\"path\":\"/a\"}]", NULL);
    check_patch("{}", "[{\"op\":\"add\",\"path\":\"/a/b\",\"value\":1}]", NULL);
    check_patch("{\"l\":[1]}", "[{\"op\":\"add\",\"path\":\"/l/2\",\"value\":1}]", NULL);
    check_patch("{\"a\":1}", "[{\"op\":\"add\",\"path\":\"a\",\"value\":1}]", NULL);
    check_patch("{\"a\":1}", "[{\"op\":\"add\",\"path\":\"/a~2\",\"value\":1}]", NULL);
    check_patch("{\"a\":1}", "[{\"op\":\"add\",\"path\":\"/b\"}]", NULL);
}

TEST(test_a_refused_patch_changes_nothing, fixture_set_up, fixture_tear_down) {
    struct fixture *f = *state;
    const size_t lines = json_array_size(f->log);
    fixture_patch(f, APP,
                  "[{\"op\":\"replace\",\"path\":\"/spec/replicas\",\"value\":9},"
                  "{\"op\":\"test\",\"path\":\"/spec/replicas\",\"value\":2}]",
                  422);
    assert_int_equal(fixture_number(f, APP, "spec", "replicas"), 2);
    assert_int_equal(json_array_size(f->log), lines + 1);
    assert_string_equal(fixture_last(f, "kind"), "refused");
    /* What changes nothing is no new version either. */
    fixture_patch(f, APP, "[{\"op\":\"replace\",\"path\":\"/spec/replicas\",\"value\":2}]", 200);
    assert_int_equal(fixture_number(f, APP, "metadata", "generation"), 1);
    assert_int_equal(json_array_size(f->log), lines + 1);
}

/* --- copies --- */

TEST(test_copies_become_ready_together, fixture_set_up, fixture_tear_down) {
    struct fixture *f = *state;
    assert_int_equal(fixture_number(f, APP, "status", "availableReplicas"), 2);
    fixture_patch(f, APP, "[{\"op\":\"replace\",\"path\":\"/spec/replicas\",\"value\":6}]", 200);
    /* Until the controller has looked, the status is about the old number. */
    assert_int_equal(fixture_number(f, APP, "metadata", "generation"), 2);
    assert_int_equal(fixture_number(f, APP, "status", "observedGeneration"), 1);
    cluster_run(f->cluster, 1100);
    assert_int_equal(fixture_number(f, APP, "status", "observedGeneration"), 2);
    assert_int_equal(fixture_number(f, APP, "status", "replicas"), 6);
    assert_int_equal(fixture_number(f, APP, "status", "availableReplicas"), 2);
    assert_int_equal(fixture_number(f, APP, "status", "unavailableReplicas"), 4);
    cluster_run(f->cluster, 1210);
    assert_int_equal(fixture_number(f, APP, "status", "availableReplicas"), 6);
    assert_true(cluster_next_ms(f->cluster) == CLUSTER_NEVER_MS);
}

TEST(test_room_and_quota, fixture_set_up, fixture_tear_down) {
    struct fixture *f = *state;
    fixture_change(f, "{\"room\": 3}");
    fixture_patch(f, APP, "[{\"op\":\"replace\",\"path\":\"/spec/replicas\",\"value\":5}]", 200);
    cluster_run(f->cluster, 100000);
    assert_int_equal(fixture_number(f, APP, "status", "replicas"), 5);
    assert_int_equal(fixture_number(f, APP, "status", "availableReplicas"), 3);
    assert_null(fixture_condition(f, "ReplicaFailure"));

    fixture_change(f, "{\"room\": -1, \"quota\": 7}");
    fixture_patch(f, APP, "[{\"op\":\"replace\",\"path\":\"/spec/replicas\",\"value\":9}]", 200);
    cluster_run(f->cluster, 200000);
    assert_int_equal(fixture_number(f, APP, "status", "replicas"), 7);
    assert_int_equal(fixture_number(f, APP, "status", "availableReplicas"), 7);
    json_t *failure = fixture_condition(f, "ReplicaFailure");
    assert_non_null(
        strstr(json_string_value(json_object_get(failure, "message")), "exceeded quota"));
    json_decref(failure);

    fixture_change(f, "{\"quota\": -1}");
    cluster_run(f->cluster, 300000);
    assert_int_equal(fixture_number(f, APP, "status", "availableReplicas"), 9);
    assert_null(fixture_condition(f, "ReplicaFailure"));
}

TEST(test_a_restart_replaces_every_copy, fixture_set_up, fixture_tear_down) {
    struct fixture *f = *state;
    int status = 0;
    fixture_patch(f, APP, "[{\"op\":\"replace\",\"path\":\"/spec/replicas\",\"value\":8}]", 200);
    cluster_run(f->cluster, 2000);
    json_decref(fixture_ask(f, "PATCH", APP, "application/strategic-merge-patch+json",
                            "{\"spec\":{\"template\":{\"metadata\":{\"annotations\":{\"at\":\"1\"}"
                            "}}}}",
                            &status));
    assert_int_equal(status, 200);
    const json_t *line = json_array_get(f->log, json_array_size(f->log) - 1);
    assert_true(json_is_true(json_object_get(line, "rollout")));
    assert_string_equal(
        json_string_value(json_object_get(json_object_get(line, "annotation"), "at")), "1");
    size_t rounds = 0;
    while (cluster_next_ms(f->cluster) != CLUSTER_NEVER_MS) {
        cluster_run(f->cluster, cluster_next_ms(f->cluster));
        assert_true(fixture_number(f, APP, "status", "availableReplicas") >= 6);
        assert_true(fixture_number(f, APP, "status", "replicas") <= 10);
        rounds++;
    }
    assert_true(rounds > 2);
    assert_int_equal(fixture_number(f, APP, "status", "updatedReplicas"), 8);
    assert_int_equal(fixture_number(f, APP, "status", "replicas"), 8);
    assert_int_equal(fixture_number(f, APP, "status", "availableReplicas"), 8);
}

TEST(test_a_statefulset, fixture_set_up, fixture_tear_down) {
    struct fixture *f = *state;
    static const char database[] = "/apis/apps/v1/namespaces/nocturnal/statefulsets/db";
    fixture_change(f, "{\"object\": \"statefulsets/nocturnal/db\", \"create\": {\"replicas\": 3}}");
    cluster_run(f->cluster, 2000);
    assert_int_equal(fixture_number(f, database, "status", "readyReplicas"), 3);
    fixture_patch(f, database, "[{\"op\":\"add\",\"path\":\"/spec/template/x\",\"value\":1}]", 200);
    while (cluster_next_ms(f->cluster) != CLUSTER_NEVER_MS) {
        cluster_run(f->cluster, cluster_next_ms(f->cluster));
        assert_true(fixture_number(f, database, "status", "readyReplicas") >= 2);
        assert_true(fixture_number(f, database, "status", "replicas") <= 3);
    }
    assert_int_equal(fixture_number(f, database, "status", "updatedReplicas"), 3);
    assert_int_equal(fixture_number(f, database, "status", "readyReplicas"), 3);
    fixture_patch(f, database, "[{\"op\":\"replace\",\"path\":\"/spec/replicas\",\"value\":0}]",
                  200);
    cluster_run(f->cluster, 100000);
    assert_int_equal(fixture_number(f, database, "status", "replicas"), 0);
}

/* --- who interferes --- */

TEST(test_an_autoscaler_keeps_its_bounds, fixture_set_up, fixture_tear_down) {
    struct fixture *f = *state;
    fixture_change(f, "{\"object\": \"horizontalpodautoscalers/nocturnal/app\", \"create\": "
                      "{\"minReplicas\": 2, \"maxReplicas\": 5, \"scaleTargetRef\": {\"kind\": "
                      "\"Deployment\", \"name\": \"app\"}}}");
    fixture_patch(f, APP, "[{\"op\":\"replace\",\"path\":\"/spec/replicas\",\"value\":9}]", 200);
    assert_true(fixture_is_owner(f, "noctuad"));
    cluster_run(f->cluster, 2000);
    assert_int_equal(fixture_number(f, APP, "spec", "replicas"), 5);
    assert_true(fixture_is_owner(f, "kube-controller-manager"));
    /* A raised floor lasts. */
    fixture_patch(f, SCALER,
                  "[{\"op\":\"replace\",\"path\":\"/spec/minReplicas\",\"value\":8},"
                  "{\"op\":\"replace\",\"path\":\"/spec/maxReplicas\",\"value\":8}]",
                  200);
    cluster_run(f->cluster, 3000);
    assert_int_equal(fixture_number(f, APP, "spec", "replicas"), 8);
    assert_int_equal(fixture_number(f, SCALER, "status", "currentReplicas"), 8);
    /* None below 0 replicas: it is switched off then. */
    fixture_patch(f, APP, "[{\"op\":\"replace\",\"path\":\"/spec/replicas\",\"value\":0}]", 200);
    cluster_run(f->cluster, 4000);
    assert_int_equal(fixture_number(f, APP, "spec", "replicas"), 0);
    fixture_patch(f, SCALER, "[{\"op\":\"replace\",\"path\":\"/spec/minReplicas\",\"value\":0}]",
                  422);
}

TEST(test_somebody_sets_it_back, fixture_set_up, fixture_tear_down) {
    struct fixture *f = *state;
    fixture_change(f, "{\"object\": \"deployments/nocturnal/app\", \"undo\": {\"after_ms\": 500, "
                      "\"times\": 2}}");
    for (uint64_t i = 0; i < 2; i++) {
        fixture_patch(f, APP, "[{\"op\":\"replace\",\"path\":\"/spec/replicas\",\"value\":6}]",
                      200);
        cluster_run(f->cluster, 1499 + i * 1000);
        assert_int_equal(fixture_number(f, APP, "spec", "replicas"), 6);
        cluster_run(f->cluster, 2000 + i * 1000);
        assert_int_equal(fixture_number(f, APP, "spec", "replicas"), 2);
        assert_true(fixture_is_owner(f, "argocd-controller"));
        assert_string_equal(fixture_last(f, "manager"), "argocd-controller");
    }
    fixture_patch(f, APP, "[{\"op\":\"replace\",\"path\":\"/spec/replicas\",\"value\":6}]", 200);
    cluster_run(f->cluster, 10000);
    assert_int_equal(fixture_number(f, APP, "spec", "replicas"), 6);
}

/* --- mishaps --- */

TEST(test_a_late_request, fixture_set_up, fixture_tear_down) {
    struct fixture *f = *state;
    static const char raise[] = "[{\"op\":\"test\",\"path\":\"/spec/replicas\",\"value\":2},"
                                "{\"op\":\"replace\",\"path\":\"/spec/replicas\",\"value\":6}]";
    fixture_change(f, "{\"mishap\": {\"kind\": \"delay\", \"method\": \"PATCH\", \"ms\": 500}}");
    assert_int_equal(fixture_number(f, APP, "spec", "replicas"), 2); /* a GET isn't meant */
    fixture_patch(f, APP, raise, 0);
    assert_int_equal(fixture_number(f, APP, "spec", "replicas"), 2);
    fixture_patch(f, APP, raise, 200);
    cluster_run(f->cluster, 2000);
    assert_int_equal(fixture_number(f, APP, "spec", "replicas"), 6);
    assert_string_equal(fixture_last(f, "kind"), "refused");
    assert_string_equal(fixture_last(f, "late"), "delayed");
}

TEST(test_lost_replies_and_requests, fixture_set_up, fixture_tear_down) {
    struct fixture *f = *state;
    fixture_change(f, "{\"mishap\": {\"kind\": \"lose_request\"}}");
    fixture_change(f, "{\"mishap\": {\"kind\": \"lose_reply\"}}");
    fixture_patch(f, APP, "[{\"op\":\"replace\",\"path\":\"/spec/replicas\",\"value\":3}]", 0);
    assert_int_equal(json_array_size(f->log), 1);
    fixture_patch(f, APP, "[{\"op\":\"replace\",\"path\":\"/spec/replicas\",\"value\":4}]", 0);
    assert_int_equal(fixture_number(f, APP, "spec", "replicas"), 4);
}

TEST(test_answers_on_command, fixture_set_up, fixture_tear_down) {
    struct fixture *f = *state;
    int status = 0;
    fixture_change(f, "{\"mishap\": {\"kind\": \"answer\", \"status\": 403}}");
    json_t *reply = fixture_ask(f, "PATCH", APP, "application/json-patch+json", "[]", &status);
    assert_int_equal(status, 403);
    assert_string_equal(json_string_value(json_object_get(reply, "message")),
                        "deployments.apps \"app\" is forbidden: User \"noctua\" cannot patch "
                        "resource \"deployments\" in API group \"apps\" in the namespace "
                        "\"nocturnal\"");
    json_decref(reply);
    fixture_change(f, "{\"denied\": \"patch horizontalpodautoscalers\"}");
    fixture_patch(f, APP, "[]", 200);
    fixture_patch(f, SCALER, "[]", 403);
    fixture_change(f, "{\"mishap\": {\"kind\": \"bloat\"}}");
    reply = fixture_ask(f, "GET", APP, NULL, "", &status);
    assert_int_equal(json_string_length(json_object_get(reply, "filler")), 10 * 1024 * 1024);
    json_decref(reply);
}

TEST(test_what_isnt_understood, fixture_set_up, fixture_tear_down) {
    static const char *const bodies[] = {
        "{}",
        "{\"ready\": 1}",
        "{\"ready_ms\": \"1\"}",
        "{\"undo\": {}}",
        "{\"object\": \"deployments/nocturnal\", \"room\": 1}",
        "{\"object\": \"deployments/nocturnal/nobody\", \"room\": 1}",
        "{\"object\": \"deployments/nocturnal/app\", \"create\": {}}",
        "{\"mishap\": {\"kind\": \"rain\"}}",
        "{\"mishap\": {\"kind\": \"answer\", \"status\": 200}}",
    };
    struct fixture *f = *state;
    for (size_t i = 0; i < ARRAY_LENGTH(bodies); i++) {
        struct error error;
        json_t *body = json_loads(bodies[i], 0, NULL);
        if (cluster_change(f->cluster, body, &error) == ERROR_OK) {
            fail_msg("accepted: %s", bodies[i]);
        }
        json_decref(body);
    }
}
