/* A move as a shell script of `aws`, `kubectl` and `mongosh` lines, for the day when Noctua is gone
 * (docs/operate.md). People keep the script for months, so it reads each target when it runs, and
 * holds nothing but what the spec says. Each kind of target writes its lines in its folder's
 * by_hand.c. Pure; `noctuactl` links it. */
#ifndef DRIVER_BY_HAND_H
#define DRIVER_BY_HAND_H

#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"
#include "core/spec.h"

struct by_hand {
    const struct spec *spec;
    const char *cluster;
    struct buffer *script;
    uint32_t service, to;          /* places in the spec */
    uint32_t copies[CAPACITY_MAX]; /* that a move wants today */
};

/* Appends the script. INVALID, NO_MEMORY. */
enum error_code by_hand_write(const struct by_hand *move, struct error *error);

/* --- for the kinds of target --- */

/* route53_by_hand(), ...: the lines for the target at a place (core/limits.h). They run in a
 * subshell with `set -eu`, and may use the directory $work and the function `larger A B`. */
#define X(number, NAME, word, ...)                                                                 \
    enum error_code word##_by_hand(const struct by_hand *move, uint32_t place, struct error *error);
#include "core/target_kinds.def"

/* The line NAME=VALUE, quoted. */
void by_hand_set(const struct by_hand *move, const char *name, const char *value);
/* The line after which `aws` acts as that role; nothing for "". */
void by_hand_assume(const struct by_hand *move, const char *role, const char *external_id);

#endif
