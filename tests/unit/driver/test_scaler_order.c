/* What becomes of changes that wait for AWS's quota. The clock moves only when a test moves it, so
 * an empty bucket stays empty. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "stub_server.h"
#include "driver/capacity.h"
#include "node_session.h"

#define ACCOUNT "111122223333"
#define API "cluster main\nservice api\n"
#define OTHER "cluster main\nservice other\n"

enum { BURST_OF_CHANGES = 20 };

struct outcome {
    bool is_known;
    struct driver_sent sent;
};

static struct {
    uv_loop_t loop;
    struct stub_server server;
    uint64_t now_ms;
    struct driver *driver;
    unsigned tasks; /* of the service `api` */
    /* Called once, when a change of `api` has reached AWS but isn't in effect yet. */
    void (*on_change)(void);
    /* Called once, when a read of `api` has reached AWS. */
    void (*on_read)(void);
    struct outcome first, second, other;
    bool has_raise_begun;
} scene;

static uint64_t played_ms(void *context) {
    (void)context;
    return scene.now_ms;
}

/* No service has an autoscaler. All but `api` always have 9 tasks. */
static bool answer(void *context, const struct stub_request *request, struct buffer *reply) {
    char body[512];
    bool is_api = strstr(request->body, "\"api\"") != NULL;
    const char *count = strstr(request->body, "\"desiredCount\":");
    (void)context;
    void (**hook)(void) = count != NULL ? &scene.on_change : &scene.on_read;
    if (is_api && *hook != NULL) {
        void (*call)(void) = *hook;
        *hook = NULL;
        call();
        return true; /* it stays unanswered */
    }
    if (is_api && count != NULL) {
        scene.tasks = (unsigned)strtoul(strchr(count, ':') + 1, NULL, 10);
    }
    (void)snprintf(body, sizeof body,
                   "{\"services\":[{\"status\":\"ACTIVE\",\"desiredCount\":%u,\"runningCount\":0,"
                   "\"serviceArn\":\"arn:aws:ecs:us-west-2:" ACCOUNT ":service/main/x\"}]}",
                   is_api ? scene.tasks : 9);
    stub_reply(reply, 200,
               strstr(request->body, "Action=AssumeRole") == NULL
                   ? body
                   : "<R><AssumeRoleResult><Credentials><AccessKeyId>ASIA</AccessKeyId>"
                     "<SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>"
                     "<Expiration>2099-01-01T00:00:00Z</Expiration></Credentials>"
                     "</AssumeRoleResult></R>");
    return true;
}

static void on_sent(void *context, const struct driver_sent *sent) {
    *(struct outcome *)context = (struct outcome){true, *sent};
}

static void start_act(const char *settings, enum capacity_aim aim, uint32_t number,
                      struct outcome *ret) {
    struct capacity_target target = {.region = "us-west-2", .number = number};
    (void)TEXT_COPY(target.settings, settings);
    *ret = (struct outcome){0};
    capacity_act(scene.driver, &target, aim, "s/1.8/scale", scene.now_ms + 5000, on_sent, ret);
}

static void expect(struct outcome *outcome, enum driver_reply reply) {
    run_until(&scene.loop, &outcome->is_known);
    assert_int_equal(outcome->sent.reply, reply);
}

/* Lets earlier operations get as far as they can, by running some that need no change. */
static void settle(void) {
    for (unsigned i = 0; i < 2; i++) {
        struct outcome outcome;
        start_act("cluster main\nservice idle\n", CAPACITY_RAISED, 1, &outcome);
        expect(&outcome, DRIVER_REPLY_ACCEPTED);
    }
}

/* The bucket of changes is empty, and those of reads nearly full. */
static int begin(void **state) {
    static const struct clock clock = {played_ms, played_ms, NULL};
    (void)state;
    memset(&scene, 0, sizeof scene);
    scene.now_ms = STUB_DATE_MS;
    scene.tasks = 9;
    assert_int_equal(uv_loop_init(&scene.loop), 0);
    stub_server_start(&scene.server, &scene.loop, answer, NULL);
    setenv("AWS_ENDPOINT_URL", scene.server.url, 1);
    setenv("AWS_ACCESS_KEY_ID", "AKIDEXAMPLE", 1);
    setenv("AWS_SECRET_ACCESS_KEY", "secret", 1);
    const struct capacity_options options = {
        .loop = &scene.loop,
        .clock = &clock,
        .aws = node_session(&scene.loop, &clock, "n1", "us-east-1")};
    assert_int_equal(ecs_create(&options, &scene.driver, NULL), ERROR_OK);
    aws_session_release(options.aws);
    for (unsigned i = 0; i < 2 * BURST_OF_CHANGES; i++) {
        scene.now_ms += i >= BURST_OF_CHANGES ? 250 : 0;
        start_act(OTHER, CAPACITY_RAISED, 12, &scene.other);
        expect(&scene.other, DRIVER_REPLY_ACCEPTED);
    }
    return 0;
}

static void on_closed(void *context) {
    *(bool *)context = true;
}

static int end(void **state) {
    bool is_closed = false;
    (void)state;
    driver_close(scene.driver, on_closed, &is_closed);
    run_until(&scene.loop, &is_closed);
    assert_true(scene.first.is_known && scene.second.is_known && scene.other.is_known);
    stub_server_stop(&scene.server);
    (void)uv_run(&scene.loop, UV_RUN_DEFAULT);
    return uv_loop_close(&scene.loop);
}

/* The raise finds enough tasks, so it changes nothing, and users are moved to them. */
TEST(test_a_raise_withdraws_a_lowering_that_still_waits, begin, end) {
    start_act(API, CAPACITY_LOWERED, 2, &scene.first);
    start_act(OTHER, CAPACITY_LOWERED, 2, &scene.other);
    settle();
    start_act(API, CAPACITY_RAISED, 6, &scene.second);
    expect(&scene.second, DRIVER_REPLY_ACCEPTED);
    scene.now_ms += 1000;
    expect(&scene.first, DRIVER_REPLY_NOT_SENT);
    assert_non_null(strstr(scene.first.sent.message.whole, "a later raise"));
    expect(&scene.other, DRIVER_REPLY_ACCEPTED);
    assert_int_equal(scene.tasks, 9);
}

TEST(test_all_changes_that_wait_can_be_withdrawn, begin, end) {
    start_act(API, CAPACITY_RAISED, 20, &scene.first);
    start_act(API, CAPACITY_RAISED, 30, &scene.second);
    settle();
    start_act(OTHER, CAPACITY_RESTARTED, 0, &scene.other);
    capacity_withdraw(scene.driver);
    expect(&scene.first, DRIVER_REPLY_NOT_SENT);
    expect(&scene.second, DRIVER_REPLY_NOT_SENT);
    expect(&scene.other, DRIVER_REPLY_NOT_SENT);
    assert_int_equal(scene.tasks, 9);
}

static void begin_raise(void) {
    start_act(API, CAPACITY_RAISED, 6, &scene.second);
    scene.has_raise_begun = true;
}

static void on_look(void *context, const struct error *error, const struct capacity_seen *seen) {
    assert_true(error == NULL && seen != NULL);
    *(bool *)context = true;
}

/* A step `scale` does this before each raise. */
static void look_at_api(void) {
    struct capacity_target target = {.region = "us-west-2", .number = 6, .settings = API};
    bool has_looked = false;
    capacity_look(scene.driver, &target, CAPACITY_RAISED, "s/1.8/scale", on_look, &has_looked);
    run_until(&scene.loop, &has_looked);
}

TEST(test_a_raise_does_not_wait_for_the_lost_read_of_a_lowering, begin, end) {
    scene.on_read = begin_raise;
    start_act(API, CAPACITY_LOWERED, 2, &scene.first);
    expect(&scene.second, DRIVER_REPLY_ACCEPTED);
    assert_false(scene.first.is_known);
}

TEST(test_a_raise_waits_for_a_sent_lowering_only_until_a_look_shows_it, begin, end) {
    scene.on_change = begin_raise;
    scene.now_ms += 1000;
    start_act(API, CAPACITY_LOWERED, 2, &scene.first);
    run_until(&scene.loop, &scene.has_raise_begun);
    scene.now_ms += 1000;
    look_at_api();
    settle();
    assert_false(scene.second.is_known);

    scene.tasks = 2;
    scene.now_ms += 1000;
    look_at_api();
    expect(&scene.second, DRIVER_REPLY_ACCEPTED);
    assert_false(scene.first.is_known);
    assert_int_equal(scene.tasks, 6);
}

TEST(test_a_smaller_raise_does_not_undo_a_larger_one, begin, end) {
    start_act(API, CAPACITY_RAISED, 20, &scene.first);
    start_act(API, CAPACITY_RAISED, 12, &scene.second);
    settle();
    scene.now_ms += 1000;
    expect(&scene.first, DRIVER_REPLY_ACCEPTED);
    expect(&scene.second, DRIVER_REPLY_ACCEPTED);
    assert_string_equal(scene.second.sent.message.whole, "it is so already");
    assert_int_equal(scene.tasks, 20);
}

TEST(test_a_lowering_follows_a_raise_that_still_waits, begin, end) {
    start_act(API, CAPACITY_RAISED, 20, &scene.first);
    start_act(API, CAPACITY_LOWERED, 9, &scene.second);
    settle();
    scene.now_ms += 1000;
    expect(&scene.first, DRIVER_REPLY_ACCEPTED);
    expect(&scene.second, DRIVER_REPLY_ACCEPTED);
    assert_int_equal(scene.tasks, 9);
}

/* The service of the other account only has the same name. */
TEST(test_the_node_shares_its_quota_with_the_roles_of_its_account, begin, end) {
    start_act(API "role arn:aws:iam::" ACCOUNT ":role/a\n", CAPACITY_LOWERED, 2, &scene.first);
    start_act(API "role arn:aws:iam::444455556666:role/a\n", CAPACITY_RAISED, 12, &scene.second);
    expect(&scene.second, DRIVER_REPLY_ACCEPTED);
    settle();
    assert_false(scene.first.is_known);
    scene.now_ms += 1000;
    expect(&scene.first, DRIVER_REPLY_ACCEPTED);
}

TEST(test_a_raise_in_another_account_does_not_withdraw_a_lowering_of_the_node, begin, end) {
    start_act(API, CAPACITY_LOWERED, 2, &scene.first);
    start_act(API "role arn:aws:iam::444455556666:role/a\n", CAPACITY_RAISED, 12, &scene.second);
    expect(&scene.second, DRIVER_REPLY_ACCEPTED);
    scene.now_ms += 1000;
    expect(&scene.first, DRIVER_REPLY_ACCEPTED);
}
