/* The AWS session of a node, for the tests and tools that create a driver. The caller releases the
 * session once it has created the driver. The session then closes together with the driver. */
#ifndef TESTS_DRIVER_NODE_SESSION_H
#define TESTS_DRIVER_NODE_SESSION_H

#include <stdio.h>
#include <stdlib.h>

#include "aws/client.h"

static inline struct aws_session *node_session(uv_loop_t *loop, const struct clock *clock,
                                               const char *node, const char *region) {
    const struct credentials_options options = {
        .loop = loop, .clock = clock, .entropy = &entropy_system, .node = node, .region = region};
    struct aws_session *session = NULL;
    struct error error;
    if (aws_session_create(&options, &session, &error) != ERROR_OK) {
        (void)fprintf(stderr, "%s\n", error.message);
        exit(1);
    }
    return session;
}

#endif
