/* The played API of scaler_scene.h. */
#include "scaler_scene.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "node_session.h"

struct scene scene;

/* The operation: what follows the dot of X-Amz-Target, or the Action of a form. */
static void find_operation(const struct stub_request *request, char operation[64]) {
    const char *target = strcasestr(request->headers, "x-amz-target: ");
    const char *at = target == NULL ? request->body + strlen("Action=") : strchr(target, '.') + 1;
    (void)snprintf(operation, 64, "%.*s", (int)strcspn(at, "&\r"), at);
}

static bool answer(void *context, const struct stub_request *request, struct buffer *reply) {
    char operation[64];
    size_t used = strlen(scene.log);
    (void)context;
    find_operation(request, operation);
    assert_string_equal(request->method, "POST");
    assert_string_equal(request->path, "/");
    (void)snprintf(scene.log + used, sizeof scene.log - used, "%s %s\n", operation, request->body);
    (void)snprintf(scene.headers, sizeof scene.headers, "%s", request->headers);
    for (size_t i = 0; i < ANSWER_MAX && !scene.is_silent; i++) {
        const struct answer *one = &scene.answers[i];
        if (one->to != NULL && text_equal(one->to, operation)) {
            stub_reply(reply, one->status == 0 ? 200 : one->status, one->body);
            return true;
        }
    }
    return scene.is_silent;
}

void play(const char *to, const char *body, int status) {
    size_t i = 0;
    while (scene.answers[i].to != NULL && !text_equal(scene.answers[i].to, to)) {
        i++;
    }
    assert_true(i < ANSWER_MAX);
    scene.answers[i] = (struct answer){to, body, status};
}

int begin_with(create_fn create, const char *settings) {
    memset(&scene, 0, sizeof scene);
    assert_int_equal(uv_loop_init(&scene.loop), 0);
    stub_server_start(&scene.server, &scene.loop, answer, NULL);
    setenv("AWS_ENDPOINT_URL", scene.server.url, 1);
    setenv("AWS_ACCESS_KEY_ID", "AKIDEXAMPLE", 1);
    setenv("AWS_SECRET_ACCESS_KEY", "secret", 1);
    (void)TEXT_COPY(scene.target.region, "us-west-2");
    (void)TEXT_COPY(scene.target.settings, settings);
    scene.target.number = 6;
    struct capacity_options options = {
        .loop = &scene.loop,
        .clock = &clock_system,
        .aws = node_session(&scene.loop, &clock_system, "n1", "us-east-1")};
    enum error_code code = create(&options, &scene.driver, NULL);
    aws_session_release(options.aws);
    return code == ERROR_OK ? 0 : -1;
}

void on_closed(void *context) {
    (void)context;
    scene.closed = true;
}

int end(void **state) {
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

void start_look(enum capacity_aim aim) {
    scene.done = false;
    scene.is_inside = true;
    capacity_look(scene.driver, &scene.target, aim, "s/1.8/scale", on_look, &scene);
    scene.is_inside = false;
}

void start_act(enum capacity_aim aim, uint64_t within_ms) {
    scene.done = false;
    scene.is_inside = true;
    capacity_act(scene.driver, &scene.target, aim, "s/1.8/scale",
                 clock_boottime_ms(&clock_system) + within_ms, on_sent, &scene);
    scene.is_inside = false;
}

void look(enum capacity_aim aim) {
    start_look(aim);
    run_until(&scene.loop, &scene.done);
}

void act(enum capacity_aim aim) {
    start_act(aim, 5000);
    run_until(&scene.loop, &scene.done);
}

void expect_obstacle(const char *words, bool is_stuck) {
    const struct driver_copies *copies = &scene.seen.copies;
    look(CAPACITY_RAISED);
    assert_true(scene.has_seen);
    if (strstr(copies->obstacle.whole, words) == NULL || copies->is_stuck != is_stuck ||
        (words[0] == '\0' && copies->obstacle.whole[0] != '\0')) {
        fail_msg("'%s', stuck %d; wanted '%s', %d", copies->obstacle, copies->is_stuck, words,
                 is_stuck);
    }
}
