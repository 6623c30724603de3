/* The order in which requests leave the queues for AWS's quotas. The clock moves only when a test
 * moves it, so an empty bucket stays empty. */
#include <string.h>

#include "test.h"
#include "stub_server.h"
#include "queue.h"

enum { ECS, GROUPS, QUEUE_COUNT, REQUEST_MAX = 8, ONE_REQUEST_MS = 10 };

static const struct aws_service api = {.requests_per_s = 1000 / ONE_REQUEST_MS};
static const struct aws_quota west = {&api, "", "us-west-2"}, east = {&api, "", "us-east-1"};

static struct {
    uv_loop_t loop;
    uint64_t now_ms;
    struct aws_budget budget;
    struct request_queue *queues[QUEUE_COUNT];
    struct queued_request requests[REQUEST_MAX]; /* named 'a', 'b' and so on */
    char sent[REQUEST_MAX + 1];                  /* their names, in the order of leaving */
    bool has_sent, is_stopped[QUEUE_COUNT];
} scene;

static uint64_t played_ms(void *context) {
    (void)context;
    return scene.now_ms;
}

static void note_sent(struct queued_request *request) {
    scene.sent[strlen(scene.sent)] = (char)('a' + (request - scene.requests));
    scene.has_sent = true;
}

/* The west's bucket is empty. */
static int begin(void **state) {
    static const struct clock clock = {played_ms, played_ms, NULL};
    (void)state;
    memset(&scene, 0, sizeof scene);
    scene.now_ms = 1000000;
    assert_int_equal(uv_loop_init(&scene.loop), 0);
    for (size_t i = 0; i < QUEUE_COUNT; i++) {
        scene.queues[i] = request_queue_create(&scene.loop, &clock, &scene.budget, note_sent);
    }
    aws_budget_empty(&scene.budget, &west, scene.now_ms);
    return 0;
}

static void on_closed(void *context) {
    (void)context;
}

static int end(void **state) {
    (void)state;
    for (size_t i = 0; i < QUEUE_COUNT; i++) {
        if (!scene.is_stopped[i]) {
            request_queue_stop(scene.queues[i]);
        }
        request_queue_close(scene.queues[i], on_closed, NULL);
    }
    (void)uv_run(&scene.loop, UV_RUN_DEFAULT);
    aws_budget_finish(&scene.budget);
    return uv_loop_close(&scene.loop);
}

static struct queued_request *named(char name) {
    return &scene.requests[name - 'a'];
}

/* The operations began in the order of their names. */
static void add(size_t queue, char name, const struct aws_quota *quota) {
    named(name)->quota = *quota;
    named(name)->begun_ms = (uint64_t)name;
    request_queue_add(scene.queues[queue], named(name));
}

static void expect_after(uint64_t ms, const char *sent) {
    scene.now_ms += ms;
    while (strlen(scene.sent) < strlen(sent)) {
        scene.has_sent = false;
        run_until(&scene.loop, &scene.has_sent);
    }
    (void)uv_run(&scene.loop, UV_RUN_NOWAIT);
    assert_string_equal(scene.sent, sent);
}

/* ECS services and Auto Scaling groups both ask the load balancers. */
TEST(test_the_oldest_request_of_all_drivers_goes_first, begin, end) {
    add(ECS, 'b', &west);
    add(ECS, 'c', &west);
    add(GROUPS, 'd', &west);
    add(GROUPS, 'a', &west);
    expect_after(ONE_REQUEST_MS, "a");
    expect_after(ONE_REQUEST_MS, "ab");
    expect_after(ONE_REQUEST_MS, "abc");
    expect_after(ONE_REQUEST_MS, "abcd");
}

TEST(test_a_request_that_must_wait_holds_up_no_other, begin, end) {
    named('a')->need = AWS_NEED_LOOK;
    add(ECS, 'a', &west);
    add(ECS, 'b', &west);
    add(ECS, 'c', &east);
    assert_string_equal(scene.sent, "");
    expect_after(0, "c");
    expect_after(ONE_REQUEST_MS, "cb");
    expect_after(AWS_BUDGET_BURST_MS, "cba");
}

TEST(test_a_late_request_leaves_at_no_cost, begin, end) {
    named('a')->deadline_ms = scene.now_ms + ONE_REQUEST_MS - 1;
    add(ECS, 'a', &west);
    add(ECS, 'b', &west);
    expect_after(0, "");
    expect_after(ONE_REQUEST_MS, "ab");
}

TEST(test_throttling_empties_the_bucket, begin, end) {
    add(ECS, 'a', &east);
    expect_after(0, "a");
    request_queue_note_throttled(scene.queues[ECS], named('a'));
    add(GROUPS, 'b', &east);
    expect_after(0, "a");
    expect_after(ONE_REQUEST_MS, "ab");
}

TEST(test_a_stopped_queue_releases_only_its_own_requests, begin, end) {
    add(GROUPS, 'a', &west);
    expect_after(0, "");
    add(ECS, 'b', &west);
    expect_after(0, "");
    request_queue_stop(scene.queues[ECS]);
    scene.is_stopped[ECS] = true;
    add(ECS, 'c', &west);
    assert_string_equal(scene.sent, "bc");
    expect_after(ONE_REQUEST_MS, "bca");
}

static uint64_t moved_ms(size_t queue, const struct aws_quota *quota) {
    return request_queue_moved_ms(scene.queues[queue], quota->region);
}

TEST(test_only_a_success_after_a_wait_moves_the_queue, begin, end) {
    add(ECS, 'a', &west);
    add(ECS, 'b', &east);
    expect_after(0, "b");
    expect_after(ONE_REQUEST_MS, "ba");
    assert_int_equal(moved_ms(ECS, &west), 0);
    request_queue_note_success(scene.queues[ECS], named('a'));
    request_queue_note_success(scene.queues[ECS], named('b'));
    assert_int_equal(moved_ms(ECS, &west), scene.now_ms);
    assert_int_equal(moved_ms(ECS, &east), 0);
    assert_int_equal(moved_ms(GROUPS, &west), 0);
}

/* Otherwise its API would look silent, and users would be moved before their replicas. */
TEST(test_a_driver_that_waits_behind_another_sees_the_queue_move, begin, end) {
    add(ECS, 'a', &west);
    add(GROUPS, 'b', &west);
    expect_after(0, "");
    expect_after(ONE_REQUEST_MS, "a");
    request_queue_note_success(scene.queues[ECS], named('a'));
    assert_int_equal(moved_ms(GROUPS, &west), scene.now_ms);
}
