/* The driver against a played API server; its refusals are those of a real one (kubernetes.jsonl:
 * Kubernetes 1.20). */
#include <stdio.h>
#include <string.h>

#include "test.h"
#include <jansson.h>

#include "access_double.h"
#include "base/text.h"
#include "stub_server.h"

#define OBJECT_PATH "/apis/apps/v1/namespaces/nocturnal/deployments/nocturnal-app"
#define SCALERS_PATH "/apis/autoscaling/v2/namespaces/nocturnal/horizontalpodautoscalers"
#define QUOTAS_PATH "/api/v1/namespaces/nocturnal/resourcequotas"
#define OLD_SCALERS_PATH "/apis/autoscaling/v1/namespaces/nocturnal/horizontalpodautoscalers"
#define OBJECT(replicas)                                                                           \
    "{\"kind\":\"Deployment\",\"metadata\":{\"name\":\"nocturnal-app\",\"resourceVersion\":\"7\"," \
    "\"annotations\":{}},\"spec\":{\"replicas\":" replicas "}}"
#define NO_SCALERS "{\"items\":[]}"
#define SCALERS(minimum)                                                                           \
    "{\"items\":[{\"metadata\":{\"name\":\"app\",\"resourceVersion\":\"8\",\"annotations\":{}},"   \
    "\"spec\":{\"scaleTargetRef\":{\"kind\":\"Deployment\",\"name\":\"nocturnal-app\"},"           \
    "\"minReplicas\":" minimum ",\"maxReplicas\":50}}]}"

static const char *transcripts; /* a path */

static struct scene {
    uv_loop_t loop;
    struct stub_server server;
    struct driver *driver;
    struct capacity_target target;
    /* What the server answers: */
    const char *object, *scalers;
    int status; /* of a refusal; 0: none */
    const char *refusal, *refused_method;
    unsigned refusals_left;
    bool is_cut, is_silent; /* instead of an answer to a PATCH */
    bool lacks_v2, hides_quotas;
    /* What it got: */
    char log[2048]; /* "GET PATH\n" ... */
    char patch[1024];
    unsigned patch_connection, read_connection;
    /* What the driver says: */
    bool done, closed, has_seen, is_inside;
    struct error error;
    struct capacity_seen seen;
    struct driver_sent sent;
} scene;

static bool answer(void *context, const struct stub_request *request, struct buffer *reply) {
    bool changes = text_equal(request->method, "PATCH");
    size_t used = strlen(scene.log);
    (void)context;
    (void)snprintf(scene.log + used, sizeof scene.log - used, "%s %s\n", request->method,
                   request->path);
    if (changes) {
        (void)snprintf(scene.patch, sizeof scene.patch, "%s", request->body);
        assert_non_null(strstr(request->headers, "Content-Type: application/json-patch+json"));
    }
    *(changes ? &scene.patch_connection : &scene.read_connection) = request->connection;
    assert_non_null(strstr(request->headers, "Authorization: Bearer token-"));
    if (changes && (scene.is_cut || scene.is_silent)) {
        return !scene.is_cut;
    }
    if (scene.lacks_v2 && strstr(request->path, "/v2/") != NULL) {
        stub_reply(reply, 404, "{}");
    } else if (scene.hides_quotas && text_equal(request->path, QUOTAS_PATH)) {
        stub_reply(reply, 403, "{\"message\":\"User \\\"n1\\\" cannot list resource\"}");
    } else if (scene.refusals_left > 0 && text_equal(request->method, scene.refused_method)) {
        scene.refusals_left--;
        stub_reply(reply, scene.status, scene.refusal);
    } else {
        stub_reply(reply, 200,
                   strstr(request->path, "/autoscaling/") != NULL ? scene.scalers : scene.object);
    }
    return true;
}

static int begin(void **state) {
    struct capacity_options options = {.loop = &scene.loop, .clock = &clock_system};
    (void)state;
    memset(&scene, 0, sizeof scene);
    memset(&access_double, 0, sizeof access_double);
    scene.object = OBJECT("3");
    scene.scalers = NO_SCALERS;
    scene.refused_method = "PATCH";
    scene.target.number = 12;
    (void)TEXT_COPY(scene.target.region, "us-east-1");
    (void)TEXT_COPY(scene.target.settings,
                    "cluster eks/nocturnal\nnamespace nocturnal\ndeployment nocturnal-app\n");
    assert_int_equal(uv_loop_init(&scene.loop), 0);
    stub_server_start(&scene.server, &scene.loop, answer, NULL);
    access_double.server = scene.server.url;
    return kubernetes_create(&options, &scene.driver, NULL) == ERROR_OK ? 0 : -1;
}

static void on_closed(void *context) {
    (void)context;
    scene.closed = true;
}

static int end(void **state) {
    (void)state;
    if (!scene.closed) {
        driver_close(scene.driver, on_closed, NULL);
        run_until(&scene.loop, &scene.closed);
    }
    stub_server_stop(&scene.server);
    (void)uv_run(&scene.loop, UV_RUN_DEFAULT);
    return uv_loop_close(&scene.loop);
}

static void on_look(void *context, const struct error *error, const struct capacity_seen *seen) {
    assert_ptr_equal(context, &scene);
    assert_false(scene.done || scene.is_inside);
    scene.done = true;
    scene.has_seen = seen != NULL;
    if (seen != NULL) {
        scene.seen = *seen;
    } else {
        scene.error = *error;
    }
}

static void on_sent(void *context, const struct driver_sent *sent) {
    assert_ptr_equal(context, &scene);
    assert_false(scene.done || scene.is_inside);
    scene.done = true;
    scene.sent = *sent;
}

static void start_look(void) {
    scene.done = false;
    scene.is_inside = true;
    capacity_look(scene.driver, &scene.target, CAPACITY_RAISED, "s/1.8/scale", on_look, &scene);
    scene.is_inside = false;
}

static void start_act(uint64_t within_ms) {
    scene.done = false;
    scene.is_inside = true;
    capacity_act(scene.driver, &scene.target, CAPACITY_RAISED, "s/1.8/scale",
                 clock_boottime_ms(&clock_system) + within_ms, on_sent, &scene);
    scene.is_inside = false;
}

static void look(void) {
    start_look();
    run_until(&scene.loop, &scene.done);
}

static void act(void) {
    start_act(5000);
    run_until(&scene.loop, &scene.done);
}

TEST(a_look_reads_the_object_and_its_autoscaler, begin, end) {
    look();
    assert_true(scene.has_seen);
    assert_false(scene.seen.holds);
    assert_int_equal(scene.seen.copies.asked, 3);
    assert_int_equal(scene.seen.copies.floor, NONE_INDEX);
    assert_string_equal(scene.log, "GET " OBJECT_PATH "\nGET " SCALERS_PATH "\n");
    assert_string_equal(access_double.place.region, "us-east-1");
    scene.scalers = SCALERS("12");
    look();
    assert_false(scene.seen.holds); /* the autoscaler would act only later */
    assert_int_equal(scene.seen.copies.floor, 12);
    scene.object = OBJECT("12");
    look();
    assert_true(scene.seen.holds);
}

TEST(an_act_patches_what_is_below, begin, end) {
    act();
    assert_int_equal(scene.sent.reply, DRIVER_REPLY_ACCEPTED);
    assert_string_equal(scene.log,
                        "GET " OBJECT_PATH "\nGET " SCALERS_PATH "\nPATCH " OBJECT_PATH "\n");
    assert_non_null(strstr(scene.patch, "\"path\":\"/spec/replicas\",\"value\":12}"));
    assert_non_null(strstr(scene.patch, "\"s/1.8/scale\""));
    assert_int_not_equal(scene.patch_connection, scene.read_connection);
}

TEST(an_act_only_marks_what_is_enough, begin, end) {
    scene.object = OBJECT("12");
    act();
    assert_int_equal(scene.sent.reply, DRIVER_REPLY_ACCEPTED);
    assert_non_null(strstr(scene.patch, "\"s/1.8/scale\""));
    assert_null(strstr(scene.patch, "/spec/"));
}

TEST(a_sleeping_autoscaler_gets_its_floor_first, begin, end) {
    scene.object = OBJECT("0");
    scene.scalers = SCALERS("2");
    act();
    assert_int_equal(scene.sent.reply, DRIVER_REPLY_ACCEPTED);
    assert_non_null(strstr(scene.log, "PATCH " SCALERS_PATH "/app\nPATCH " OBJECT_PATH "\n"));
}

TEST(an_old_server_is_asked_through_v1, begin, end) {
    scene.lacks_v2 = true;
    scene.scalers = SCALERS("2");
    act();
    assert_int_equal(scene.sent.reply, DRIVER_REPLY_ACCEPTED);
    assert_string_equal(scene.log,
                        "GET " OBJECT_PATH "\nGET " SCALERS_PATH "\nGET " OLD_SCALERS_PATH
                        "\nPATCH " OLD_SCALERS_PATH "/app\nPATCH " OBJECT_PATH "\n");
}

TEST(a_rehearsal_sends_dry_runs, begin, end) {
    scene.target.rehearses = true;
    scene.scalers = SCALERS("2");
    look();
    assert_string_equal(scene.log,
                        "GET " OBJECT_PATH "\nGET " SCALERS_PATH "\nPATCH " SCALERS_PATH
                        "/app?dryRun=All\nPATCH " OBJECT_PATH "?dryRun=All\nGET " QUOTAS_PATH "\n");
    assert_string_equal(scene.seen.caution, "");
    assert_string_equal(scene.seen.warning.whole, "");
    /* A refusal leaves the numbers known. */
    scene.status = 403;
    scene.refusal = "{\"message\":\"frozen\"}";
    scene.refusals_left = 1;
    look();
    assert_true(scene.has_seen);
    assert_int_equal(scene.seen.copies.asked, 3);
    assert_string_equal(scene.seen.warning.whole,
                        "a dry run of the raise failed: refused (403): frozen");
    assert_false(scene.seen.lacks_rights);
    scene.refusal = "{\"message\":\"forbidden: User \\\"n2\\\" cannot patch resource\"}";
    scene.refusals_left = 1;
    look();
    assert_true(scene.seen.lacks_rights);
    /* Another writer was faster, twice. */
    scene.status = 409;
    scene.refusals_left = 2;
    look();
    assert_int_equal(scene.refusals_left, 0);
    assert_string_equal(scene.seen.warning.whole, "");
}

TEST(a_rehearsal_cautions, begin, end) {
    scene.target.rehearses = true;
    scene.target.number = 60;
    scene.scalers = SCALERS("2");
    scene.hides_quotas = true;
    look();
    assert_string_equal(scene.seen.caution,
                        "the maximum is 50: a move raises it to 60, which leaves no room to scale "
                        "further\nquotas are not checked: add {apiGroups: [\"\"], resources: "
                        "[resourcequotas], verbs: [list]} to Noctua's Role");
    /* A Role from before this check still raises. */
    assert_string_equal(scene.seen.warning.whole, "");
    assert_false(scene.seen.lacks_rights);
}

TEST(another_namespace_in_the_kubeconfig_is_told, begin, end) {
#define IN_DEFAULT "kubeconfig file:kube\nnamespace default\ndeployment nocturnal-app\n"
    static const struct {
        const char *settings, *of_kubeconfig;
        bool is_told;
    } rows[] = {
        {IN_DEFAULT, "shop", true},
        {IN_DEFAULT, "default", false},
        {IN_DEFAULT, NULL, false},
        {"kubeconfig file:kube\nnamespace nocturnal\ndeployment nocturnal-app\n", "shop", false},
    };
    scene.status = 404;
    scene.refusal = "{\"message\":\"not found\"}";
    scene.refused_method = "GET";
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        (void)TEXT_COPY(scene.target.settings, rows[i].settings);
        access_double.namespace = rows[i].of_kubeconfig;
        look();
        assert_int_equal(strstr(scene.seen.caution, "kubeconfig means shop") != NULL,
                         rows[i].is_told);
        scene.refusals_left = 1;
        look();
        assert_int_equal(scene.error.code, ERROR_NOT_FOUND);
        assert_int_equal(strstr(scene.error.message, "kubeconfig means shop") != NULL,
                         rows[i].is_told);
    }
    assert_null(strstr(scene.log, "/shop/"));
}

static json_t *find_transcript(const char *name) {
    char line[8192];
    FILE *file = fopen(transcripts, "r");
    assert_non_null(file);
    json_t *found = NULL;
    while (found == NULL && fgets(line, sizeof line, file) != NULL) {
        json_t *transcript = json_loads(line, 0, NULL);
        assert_non_null(transcript);
        if (text_equal(json_string_value(json_object_get(transcript, "case")), name)) {
            found = transcript;
        } else {
            json_decref(transcript);
        }
    }
    (void)fclose(file);
    assert_non_null(found);
    return found;
}

TEST(refusals_say_what_to_do, begin, end) {
    static const struct {
        const char *name; /* of a transcript; NULL: status and body */
        int status;
        const char *body;
        enum driver_reply reply;
        bool retry_later, for_good;
        const char *words;
    } rows[] = {
        {"patch: test replicas stale", 0, NULL, DRIVER_REPLY_REFUSED, true, false,
         "somebody changed it at the same time, so nothing was written"},
        {"scale put stale", 0, NULL, DRIVER_REPLY_REFUSED, true, false, "nothing was written"},
        {"patch: replicas negative", 0, NULL, DRIVER_REPLY_REFUSED, false, true,
         "refused (422): Deployment.apps \"nocturnal-app\" is invalid: spec.replicas"},
        {"patch: forbidden", 0, NULL, DRIVER_REPLY_REFUSED, false, false,
         "add {apiGroups: [apps], resources: [deployments], verbs: [get, patch]} to Noctua's Role "
         "in namespace nocturnal (deploy/kubernetes/rbac.yaml): User \"viewer\" cannot"},
        {"patch: unauthorized", 0, NULL, DRIVER_REPLY_REFUSED, false, false,
         "eks/nocturnal in us-east-1 doesn't know Noctua (401): on EKS add an access entry"},
        {"patch: not found", 0, NULL, DRIVER_REPLY_REFUSED, false, false,
         "deployments.apps \"nobody\" not found (namespace nocturnal of eks/nocturnal in us-east"},
        {"patch: wrong type", 0, NULL, DRIVER_REPLY_REFUSED, false, true, "refused (415): 415"},
        {NULL, 403, "{\"message\":\"admission webhook \\\"x\\\" denied the request: frozen\"}",
         DRIVER_REPLY_REFUSED, false, false, "refused (403): admission webhook \"x\" denied"},
        {NULL, 429, "Too many requests, please try again later.", DRIVER_REPLY_REFUSED, true, false,
         "eks/nocturnal in us-east-1 answers 429: no reason given"},
        {NULL, 503, "{\"message\":\"shutting\\ndown\"}", DRIVER_REPLY_UNKNOWN, true, false,
         "answers 503: shutting down"},
        {NULL, 500, "", DRIVER_REPLY_UNKNOWN, false, false, "answers 500"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        json_t *transcript = rows[i].name == NULL ? NULL : find_transcript(rows[i].name);
        char *body = json_dumps(json_object_get(transcript, "reply"), 0);
        scene.status = transcript == NULL
                           ? rows[i].status
                           : (int)json_integer_value(json_object_get(transcript, "status"));
        scene.refusal = body == NULL ? rows[i].body : body;
        scene.refusals_left = 2;
        act();
        if (scene.sent.reply != rows[i].reply || scene.sent.retry_later != rows[i].retry_later ||
            scene.sent.for_good != rows[i].for_good ||
            strstr(scene.sent.message.whole, rows[i].words) == NULL) {
            fail_msg("%d: %d, later %d, for good %d: %s", scene.status, scene.sent.reply,
                     scene.sent.retry_later, scene.sent.for_good, scene.sent.message);
        }
        free(body);
        json_decref(transcript);
    }
}

/* Whatever was there in between: a raise is made for what is there now. */
TEST(a_raise_that_met_another_change_reads_again, begin, end) {
    scene.status = 409;
    scene.refusal = "{}";
    scene.refusals_left = 1;
    act();
    assert_int_equal(scene.sent.reply, DRIVER_REPLY_ACCEPTED);
#define ROUND "GET " OBJECT_PATH "\nGET " SCALERS_PATH "\nPATCH " OBJECT_PATH "\n"
    assert_string_equal(scene.log, ROUND ROUND);
    scene.log[0] = '\0';
    scene.object = OBJECT("20");
    scene.refusals_left = 1;
    scene.done = false;
    capacity_act(scene.driver, &scene.target, CAPACITY_LOWERED, "s/1.8/scale",
                 clock_boottime_ms(&clock_system) + 5000, on_sent, &scene);
    run_until(&scene.loop, &scene.done);
    assert_int_equal(scene.sent.reply, DRIVER_REPLY_REFUSED);
    assert_string_equal(scene.log, ROUND);
}

TEST(a_refused_reading_sends_nothing, begin, end) {
    scene.refused_method = "GET";
    scene.status = 429;
    scene.refusal = "{}";
    scene.refusals_left = 2;
    act();
    assert_int_equal(scene.sent.reply, DRIVER_REPLY_NOT_SENT);
    assert_true(scene.sent.retry_later);
    look();
    assert_int_equal(scene.error.code, ERROR_UNAVAILABLE);
    assert_null(strstr(scene.log, "PATCH"));
    /* A kind that isn't the object's. */
    scene.object = "{\"kind\":\"Status\"}";
    look();
    assert_int_equal(scene.error.code, ERROR_PROTOCOL);
    scene.object = "<html>Please log in</html>";
    look();
    assert_int_equal(scene.error.code, ERROR_PROTOCOL);
    assert_non_null(strstr(scene.error.message, "the answer is no JSON"));
}

TEST(credentials_are_renewed_once, begin, end) {
    scene.status = 401;
    scene.refusal = "{}";
    scene.refusals_left = 1;
    act();
    assert_int_equal(scene.sent.reply, DRIVER_REPLY_ACCEPTED);
    assert_int_equal(access_double.refused, 1);
    scene.refused_method = "GET";
    scene.refusals_left = 5;
    look();
    assert_int_equal(scene.error.code, ERROR_DENIED);
    assert_int_equal(access_double.refused, 2);
    assert_int_equal(scene.refusals_left, 3);
}

TEST(a_reply_has_a_limit, begin, end) {
    size_t size = (size_t)10 * 1024 * 1024;
    char *large = malloc(size + 1);
    assert_non_null(large);
    memset(large, ' ', size);
    large[size] = '\0';
    scene.object = large;
    look();
    assert_int_equal(scene.error.code, ERROR_UNAVAILABLE); /* perhaps a proxy's page */
    assert_non_null(strstr(scene.error.message, "eks/nocturnal in us-east-1: the reply is larger"));
    free(large);
}

TEST(a_broken_connection_leaves_the_outcome_open, begin, end) {
    scene.is_cut = true;
    act();
    assert_int_equal(scene.sent.reply, DRIVER_REPLY_UNKNOWN);
    assert_int_equal(scene.patch_connection != 0, 1);
}

TEST(nothing_leaves_after_the_deadline, begin, end) {
    start_act(0);
    run_until(&scene.loop, &scene.done);
    assert_int_equal(scene.sent.reply, DRIVER_REPLY_NOT_SENT);
    assert_string_equal(scene.log, "");
}

TEST(no_way_to_the_cluster_is_told, begin, end) {
    error_fill(&access_double.error, ERROR_NOT_FOUND, "there is no such cluster");
    look();
    assert_int_equal(scene.error.code, ERROR_UNAVAILABLE); /* the workload may be there */
    assert_non_null(strstr(scene.error.message, "there is no such cluster"));
    act();
    assert_int_equal(scene.sent.reply, DRIVER_REPLY_NOT_SENT);
    (void)TEXT_COPY(scene.target.settings, "rollout x\n");
    look();
    assert_int_equal(scene.error.code, ERROR_INVALID);
    assert_string_equal(scene.error.message, "'rollout' is no setting of this version");
}

TEST(preparing_asks_for_the_way_alone, begin, end) {
    driver_prepare(scene.driver, &(struct driver_target){.capacity = scene.target});
    assert_int_equal(access_double.asked, 1);
    assert_string_equal(access_double.place.cluster, "eks/nocturnal");
    assert_string_equal(scene.log, "");
}

/* While it waits for the way, and for an answer to what may have changed something. */
TEST(closing_ends_what_is_under_way, begin, end) {
    access_double.is_silent = true;
    start_look();
    driver_close(scene.driver, on_closed, NULL);
    run_until(&scene.loop, &scene.closed);
    assert_true(scene.done);
    assert_int_equal(scene.error.code, ERROR_CANCELLED);
}

TEST(closing_leaves_an_outcome_open, begin, end) {
    scene.is_silent = true;
    start_act(5000);
    while (scene.patch_connection == 0) {
        (void)uv_run(&scene.loop, UV_RUN_ONCE);
    }
    driver_close(scene.driver, on_closed, NULL);
    run_until(&scene.loop, &scene.closed);
    assert_true(scene.done);
    assert_int_equal(scene.sent.reply, DRIVER_REPLY_UNKNOWN);
}

int main(int count, char **arguments) {
    assert_int_equal(count, 2);
    transcripts = arguments[1];
    return test_run_all(NULL, NULL);
}
