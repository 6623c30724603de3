/* A driver for ECS services or Auto Scaling groups, and the played API that it talks to. */
#ifndef TESTS_DRIVER_SCALER_SCENE_H
#define TESTS_DRIVER_SCALER_SCENE_H

#include "stub_server.h"
#include "driver/capacity.h"

#define ANSWER_MAX 8

/* What begins a request's body, or its X-Amz-Target, and the answer to it. */
struct answer {
    const char *to, *body;
    int status; /* 0: 200 */
};

extern struct scene {
    uv_loop_t loop;
    struct stub_server server;
    struct driver *driver;
    struct capacity_target target;
    struct answer answers[ANSWER_MAX];
    char log[4096];     /* "OPERATION BODY\n" ... */
    char headers[2048]; /* of the last request */
    bool is_silent, done, closed, is_inside, has_seen;
    struct error error;
    struct capacity_seen seen;
    struct driver_sent sent;
} scene;

typedef enum error_code (*create_fn)(const struct capacity_options *options,
                                     struct driver **ret_driver, struct error *error);

/* The setup and teardown of a test. The target is in us-west-2, and wants 6 copies. */
int begin_with(create_fn create, const char *settings);
int end(void **state);
void on_closed(void *context);

/* Sets the answer to the operation `to`. */
void play(const char *to, const char *body, int status);

/* These two only start an operation. */
void start_look(enum capacity_aim aim);
void start_act(enum capacity_aim aim, uint64_t within_ms);
/* These two wait for its end. */
void look(enum capacity_aim aim);
void act(enum capacity_aim aim);

/* Looks, and expects an obstacle that contains `words`, or none if `words` is "". */
void expect_obstacle(const char *words, bool is_stuck);

#endif
