/* The drivers of all kinds of capacity (core/target_kinds.def). Each has `look` and `act` for
 * DRIVER_RAISED, DRIVER_LOWERED and DRIVER_RESTARTED, and reads the target first in both. */
#ifndef DRIVER_CAPACITY_H
#define DRIVER_CAPACITY_H

#include <uv.h>

#include "base/clock.h"
#include "driver/driver.h"

struct aws_session;

struct capacity_options {
    uv_loop_t *loop;
    const struct clock *clock;
    struct aws_session *aws;
    const char *secrets; /* the directory: what the spec names as `file:NAME` */
    const char *data;    /* the directory where a driver keeps what it needs after a restart */
};

/* WORD_create() for each kind. */
#define CAPACITY_KINDS_ONLY
#define X(number, NAME, word, ...)                                                                 \
    enum error_code word##_create(const struct capacity_options *options,                          \
                                  struct driver **ret_driver, struct error *error);
#include "core/target_kinds.def"
#undef CAPACITY_KINDS_ONLY

#endif
