/* ECS services as capacity, against a played API: what is asked, what is changed, what is said.
 * These tests also cover what ECS services share with Auto Scaling groups. */
#include <stdio.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "scaler_scene.h"

/* The service, with one deployment that began 1.5 s before the stub's Date. */
#define SERVICE(desired, running, more)                                                            \
    "{\"failures\":[],\"services\":[{\"status\":\"ACTIVE\",\"desiredCount\":" desired              \
    ",\"runningCount\":" running ",\"deployments\":[{\"status\":\"PRIMARY\",\"createdAt\":"        \
    "1795467783.5}" more "}]}"
#define NO_MORE "]"
#define NO_SCALING "{\"ScalableTargets\":[]}"
#define SCALING(low, high)                                                                         \
    "{\"ScalableTargets\":[{\"MinCapacity\":" low ",\"MaxCapacity\":" high "}]}"

#define ASK_SERVICE "DescribeServices {\"cluster\":\"main\",\"services\":[\"api\"]}\n"
#define OF_SCALING                                                                                 \
    "{\"ServiceNamespace\":\"ecs\",\"ScalableDimension\":\"ecs:service:DesiredCount\","
#define ASK_SCALING                                                                                \
    "DescribeScalableTargets " OF_SCALING "\"ResourceIds\":[\"service/main/api\"]}\n"
#define REGISTER "RegisterScalableTarget " OF_SCALING "\"ResourceId\":\"service/main/api\","
#define UPDATE "UpdateService {\"cluster\":\"main\",\"service\":\"api\","

static void play_ecs(const char *service, const char *scaling) {
    scene.log[0] = '\0';
    play("DescribeServices", service, 0);
    play("DescribeScalableTargets", scaling, 0);
    play("RegisterScalableTarget", "{}", 0);
    play("UpdateService", "{}", 0);
}

static int begin(void **state) {
    (void)state;
    return begin_with(ecs_create, "cluster main\nservice api\n");
}

TEST(ecs_changes_what_its_number_follows, begin, end) {
    static const struct {
        enum capacity_aim aim;
        bool holds;                             /* before the change */
        const char *service, *scaling, *change; /* NULL: nothing */
    } rows[] = {
        {CAPACITY_RAISED, false, SERVICE("2", "2", NO_MORE), NO_SCALING,
         UPDATE "\"desiredCount\":6}\n"},
        {CAPACITY_RAISED, true, SERVICE("9", "2", NO_MORE), NO_SCALING, NULL},
        {CAPACITY_RAISED, false, SERVICE("2", "2", NO_MORE), SCALING("2", "10"),
         REGISTER "\"MinCapacity\":6}\n"},
        {CAPACITY_RAISED, false, SERVICE("9", "9", NO_MORE), SCALING("2", "10"),
         REGISTER "\"MinCapacity\":6}\n"},
        {CAPACITY_RAISED, false, SERVICE("2", "2", NO_MORE), SCALING("2", "4"),
         REGISTER "\"MinCapacity\":6,\"MaxCapacity\":6}\n"},
        /* Somebody went past the ceiling: AWS would take those away. */
        {CAPACITY_RAISED, false, SERVICE("9", "9", NO_MORE), SCALING("2", "4"),
         REGISTER "\"MinCapacity\":6,\"MaxCapacity\":9}\n"},
        /* Or below the floor: any change lets AWS add them. */
        {CAPACITY_RAISED, false, SERVICE("1", "1", NO_MORE), SCALING("8", "9"),
         REGISTER "\"MinCapacity\":8}\n"},
        {CAPACITY_RAISED, true, SERVICE("8", "1", NO_MORE), SCALING("8", "9"), NULL},
        {CAPACITY_LOWERED, false, SERVICE("9", "9", NO_MORE), NO_SCALING,
         UPDATE "\"desiredCount\":6}\n"},
        {CAPACITY_LOWERED, true, SERVICE("2", "2", NO_MORE), NO_SCALING, NULL},
        {CAPACITY_LOWERED, false, SERVICE("9", "9", NO_MORE), SCALING("8", "9"),
         REGISTER "\"MinCapacity\":6}\n"},
        {CAPACITY_LOWERED, true, SERVICE("9", "9", NO_MORE), SCALING("5", "9"), NULL},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        char wanted[1024];
        play_ecs(rows[i].service, rows[i].scaling);
        look(rows[i].aim);
        assert_true(scene.has_seen);
        assert_int_equal(scene.seen.holds, rows[i].holds);
        assert_string_equal(scene.log, ASK_SERVICE ASK_SCALING);
        scene.log[0] = '\0';
        act(rows[i].aim);
        assert_int_equal(scene.sent.reply, DRIVER_REPLY_ACCEPTED);
        (void)snprintf(wanted, sizeof wanted, ASK_SERVICE ASK_SCALING "%s",
                       rows[i].change == NULL ? "" : rows[i].change);
        assert_string_equal(scene.log, wanted);
    }
}

TEST(each_service_is_asked_by_its_own_name, begin, end) {
    play_ecs(SERVICE("2", "2", NO_MORE), NO_SCALING);
    act(CAPACITY_RAISED);
    assert_non_null(strstr(scene.headers, "/us-west-2/ecs/aws4_request"));
    assert_non_null(strstr(scene.headers, "Content-Type: application/x-amz-json-1.1\r\n"));
    play_ecs(SERVICE("2", "2", NO_MORE), SCALING("1", "9"));
    act(CAPACITY_RAISED);
    assert_non_null(strstr(scene.headers, "/us-west-2/application-autoscaling/aws4_request"));
    assert_non_null(strstr(scene.headers, "X-Amz-Target: AnyScaleFrontendService.Register"));
}

TEST(copies_are_counted, begin, end) {
    play_ecs(SERVICE("4", "3", NO_MORE), SCALING("6", "9"));
    look(CAPACITY_RAISED);
    assert_int_equal(scene.seen.copies.asked, 4);
    assert_int_equal(scene.seen.copies.ready, 3);
    assert_int_equal(scene.seen.copies.floor, 6);
    assert_false(scene.seen.copies.is_stuck);
    assert_string_equal(scene.seen.words.whole,
                        "4 asked for, 3 ready, an autoscaler keeps at least 6");
}

#define EVENT(text) "{\"message\":\"(service api) " text "\"}"
#define EVENTS(pending, list) "],\"pendingCount\":" pending ",\"events\":[" list "]"
#define NO_MACHINE EVENT("was unable to place a task because no container instance met")
#define AT_LIMIT EVENT("was unable to place a task. Reason: You've reached the limit on vCPUs")
#define LIMITER "{\"message\":\"(service rate-limiter) was unable to place a task\"}"
#define BROKEN(status)                                                                             \
    ",{\"status\":\"" status "\",\"rolloutState\":\"FAILED\",\"rolloutStateReason\":\"breaker\"}"

TEST(ecs_tells_why_tasks_are_missing, begin, end) {
    static const struct {
        const char *service, *words;
        bool is_stuck;
    } rows[] = {
        {SERVICE("6", "3", EVENTS("0", AT_LIMIT)), "reached the limit", true},
        {SERVICE("6", "3", EVENTS("0", AT_LIMIT)), "AWS reports a quota: (service", true},
        {SERVICE("6", "3", EVENTS("0", NO_MACHINE)), "AWS reports: (service", false},
        {SERVICE("6", "3", EVENTS("2", AT_LIMIT)), "reached the limit", false},
        {SERVICE("6", "3", EVENTS("0", EVENT("has started 1 tasks") "," NO_MACHINE)),
         "no container", false},
        {SERVICE("6", "3", EVENTS("0", EVENT("has reached a steady state.") "," AT_LIMIT)), "",
         false},
        {SERVICE("6", "3", EVENTS("0", LIMITER)), "unable to place", false},
        {SERVICE("6", "6", EVENTS("0", AT_LIMIT)), "", false},
        {SERVICE("6", "3", BROKEN("PRIMARY") EVENTS("0", "")), "starts no tasks. breaker", true},
        {SERVICE("6", "3", BROKEN("ACTIVE") EVENTS("0", "")), "", false}, /* rolled back */
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        play_ecs(rows[i].service, NO_SCALING);
        expect_obstacle(rows[i].words, rows[i].is_stuck);
    }
}

/* All tasks of the standby run. */
TEST(ecs_foresees_a_raise, begin, end) {
    scene.target.rehearses = true;
    play_ecs(SERVICE("2", "2", NO_MORE), SCALING("2", "6"));
    look(CAPACITY_RAISED);
    assert_true(scene.seen.warning.whole[0] == '\0' && scene.seen.caution[0] == '\0');
    play_ecs(SERVICE("2", "2", BROKEN("PRIMARY") NO_MORE), SCALING("2", "4"));
    look(CAPACITY_RAISED);
    assert_non_null(strstr(scene.seen.warning.whole, "the deployment has failed"));
    assert_non_null(strstr(scene.seen.caution, "the maximum is 4"));
}

TEST(ecs_takes_no_missing_number_for_zero, begin, end) {
    static const struct {
        const char *service, *scaling, *key;
    } rows[] = {
        {SERVICE("null", "10", NO_MORE), NO_SCALING, "desiredCount"},
        {SERVICE("-1", "10", NO_MORE), NO_SCALING, "desiredCount"},
        {SERVICE("2", "\"2\"", NO_MORE), NO_SCALING, "runningCount"},
        {SERVICE("2", "2", NO_MORE), SCALING("null", "20"), "MinCapacity"},
        {SERVICE("2", "2", NO_MORE), SCALING("2", "null"), "MaxCapacity"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        play_ecs(rows[i].service, rows[i].scaling);
        act(CAPACITY_RAISED);
        assert_int_equal(scene.sent.reply, DRIVER_REPLY_NOT_SENT);
        assert_non_null(strstr(scene.sent.message.whole, rows[i].key));
    }
}

/* The last deployment began 1.5 s before the server's Date. */
TEST(a_restart_is_done_once, begin, end) {
    play_ecs(SERVICE("2", "2", NO_MORE), NO_SCALING);
    scene.target.asked_ms_ago = 100;
    look(CAPACITY_RESTARTED);
    assert_false(scene.seen.holds);
    assert_string_equal(scene.seen.words.whole, "2 asked for, 2 ready, not started again yet");
    scene.log[0] = '\0';
    act(CAPACITY_RESTARTED);
    assert_string_equal(scene.log, ASK_SERVICE ASK_SCALING UPDATE "\"forceNewDeployment\":true}\n");
    scene.target.asked_ms_ago = 5000;
    look(CAPACITY_RESTARTED);
    assert_true(scene.seen.holds);
    scene.log[0] = '\0';
    act(CAPACITY_RESTARTED);
    assert_string_equal(scene.log, ASK_SERVICE ASK_SCALING);
    assert_string_equal(scene.sent.message.whole, "it is so already");
    /* Tasks of the older deployment are still there. */
    play_ecs(SERVICE("2", "2", ",{\"status\":\"ACTIVE\",\"createdAt\":1}]"), NO_SCALING);
    look(CAPACITY_RESTARTED);
    assert_false(scene.seen.holds);
    assert_string_equal(scene.seen.words.whole, "2 asked for, 2 ready, starting again");
    assert_false(scene.seen.is_undone);
    /* The circuit breaker has rolled it back. */
    play_ecs(SERVICE("2", "2", ",{\"rolloutState\":\"FAILED\",\"createdAt\":1795467784}]"),
             NO_SCALING);
    look(CAPACITY_RESTARTED);
    assert_true(scene.seen.is_undone && !scene.seen.holds);
    /* A single task is restarted like several. */
    play_ecs(SERVICE("1", "1", NO_MORE), NO_SCALING);
    scene.target.asked_ms_ago = 100;
    scene.log[0] = '\0';
    act(CAPACITY_RESTARTED);
    assert_string_equal(scene.log, ASK_SERVICE ASK_SCALING UPDATE "\"forceNewDeployment\":true}\n");
}

TEST(refusals_are_told, begin, end) {
#define DENIED                                                                                     \
    "{\"__type\":\"AccessDeniedException\",\"Message\":\"User: x is not authorized to perform: "   \
    "ecs:UpdateService\"}"
    static const struct {
        const char *to, *body;
        int status;
        enum driver_reply reply;
        bool retry_later, for_good;
        const char *words;
    } rows[] = {
        {"UpdateService", DENIED, 400, DRIVER_REPLY_REFUSED, false, false,
         "api in us-west-2: AccessDeniedException: User: x is not authorized to perform: ecs:Upd"},
        {"UpdateService", "{\"__type\":\"ThrottlingException\",\"message\":\"Rate exceeded\"}", 400,
         DRIVER_REPLY_REFUSED, true, false, "Rate exceeded"},
        {"UpdateService", "{\"__type\":\"InvalidParameterException\",\"message\":\"no\"}", 400,
         DRIVER_REPLY_REFUSED, false, true, "InvalidParameterException: no"},
        {"UpdateService", "{\"__type\":\"ServerException\",\"message\":\"sorry\"}", 500,
         DRIVER_REPLY_UNKNOWN, false, false, "ServerException: sorry"},
        {"DescribeScalableTargets", DENIED, 400, DRIVER_REPLY_NOT_SENT, false, false, "not auth"},
        {"DescribeServices", "{\"__type\":\"ClusterNotFoundException\",\"message\":\"no\"}", 400,
         DRIVER_REPLY_NOT_SENT, false, false, "ClusterNotFoundException"},
        {"DescribeServices", "{\"services\":[],\"failures\":[{\"reason\":\"MISSING\"}]}", 200,
         DRIVER_REPLY_NOT_SENT, false, false, "the cluster has no such service"},
        {"DescribeServices", "<html>Log in</html>", 200, DRIVER_REPLY_NOT_SENT, false, false,
         "the answer is no JSON"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        play_ecs(SERVICE("2", "2", NO_MORE), NO_SCALING);
        play(rows[i].to, rows[i].body, rows[i].status);
        act(CAPACITY_RAISED);
        if (scene.sent.reply != rows[i].reply || scene.sent.retry_later != rows[i].retry_later ||
            scene.sent.for_good != rows[i].for_good ||
            strstr(scene.sent.message.whole, rows[i].words) == NULL) {
            fail_msg("%zu: %d, later %d, for good %d: %s", i, scene.sent.reply,
                     scene.sent.retry_later, scene.sent.for_good, scene.sent.message);
        }
    }
    look(CAPACITY_RAISED);
    assert_int_equal(scene.error.code, ERROR_PROTOCOL);
}

/* Keys that are known no more are asked for anew, once. */
TEST(old_keys_are_renewed, begin, end) {
    play_ecs(SERVICE("2", "2", NO_MORE), NO_SCALING);
    play("DescribeServices", "{\"__type\":\"ExpiredTokenException\",\"message\":\"old\"}", 400);
    look(CAPACITY_RAISED);
    assert_int_equal(scene.error.code, ERROR_DENIED);
    assert_string_equal(scene.log, ASK_SERVICE ASK_SERVICE);
}

/* A move stops waiting for copies after a refused raise, so expired keys must not be the reason. */
TEST(a_change_is_repeated_once_with_new_keys, begin, end) {
    play_ecs(SERVICE("2", "2", NO_MORE), NO_SCALING);
    play("UpdateService", "{\"__type\":\"ExpiredTokenException\",\"message\":\"old\"}", 400);
    act(CAPACITY_RAISED);
    assert_int_equal(scene.sent.reply, DRIVER_REPLY_REFUSED);
    assert_false(scene.sent.for_good);
    assert_int_equal(scene.server.requests, 4); /* two questions, and the change twice */
}

TEST(nothing_leaves_without_a_place_or_in_time, begin, end) {
    play_ecs(SERVICE("2", "2", NO_MORE), NO_SCALING);
    start_act(CAPACITY_RAISED, 0);
    run_until(&scene.loop, &scene.done);
    assert_int_equal(scene.sent.reply, DRIVER_REPLY_NOT_SENT);
    assert_null(strstr(scene.log, "Update"));
    scene.log[0] = '\0';
    (void)TEXT_COPY(scene.target.region, "frankfurt");
    look(CAPACITY_RAISED);
    assert_string_equal(scene.error.message, "api in frankfurt: AWS has no region of that name");
    (void)TEXT_COPY(scene.target.settings, "rollout x\n");
    act(CAPACITY_RAISED);
    assert_string_equal(scene.sent.message.whole, "'rollout' is no setting of this version");
    assert_string_equal(scene.log, "");
}

TEST(closing_ends_what_is_under_way, begin, end) {
    scene.is_silent = true;
    start_look(CAPACITY_RAISED);
    while (scene.log[0] == '\0') {
        (void)uv_run(&scene.loop, UV_RUN_ONCE);
    }
    driver_prepare(scene.driver, &(struct driver_target){.capacity = scene.target});
    driver_close(scene.driver, on_closed, NULL);
    run_until(&scene.loop, &scene.closed);
    assert_true(scene.done);
    assert_int_equal(scene.error.code, ERROR_CANCELLED);
}

/* Before it had its keys. */
TEST(closing_ends_what_has_just_begun, begin, end) {
    start_act(CAPACITY_RAISED, 5000);
    driver_close(scene.driver, on_closed, NULL);
    run_until(&scene.loop, &scene.closed);
    assert_true(scene.done);
    assert_int_equal(scene.sent.reply, DRIVER_REPLY_NOT_SENT);
}

TEST(a_service_names_its_vcpu_quota, begin, end) {
#define PROVIDER(name) "{\"capacityProvider\":\"" name "\"}"
#define PROVIDERS(list) SERVICE("2", "2", "],\"capacityProviderStrategy\":[" list "]")
    static const struct {
        const char *service;
        enum vcpu_kind kind;
    } rows[] = {
        {SERVICE("2", "2", "],\"launchType\":\"FARGATE\""), VCPU_FARGATE},
        {SERVICE("2", "2", "],\"launchType\":\"EC2\""), VCPU_INSTANCES},
        {SERVICE("2", "2", "],\"launchType\":\"EXTERNAL\""), VCPU_NONE},
        {PROVIDERS(PROVIDER("FARGATE_SPOT")), VCPU_NONE},
        {PROVIDERS(PROVIDER("FARGATE_SPOT") "," PROVIDER("FARGATE")), VCPU_FARGATE},
        {PROVIDERS(PROVIDER("machines")), VCPU_INSTANCES},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        play_ecs(rows[i].service, NO_SCALING);
        look(CAPACITY_RAISED);
        assert_int_equal(scene.seen.pool.kind, rows[i].kind);
        assert_string_equal(scene.seen.pool.region, "us-west-2");
    }
}
