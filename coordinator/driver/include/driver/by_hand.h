/* Writes a move as a shell script of `aws`, `kubectl` and `mongosh` commands, for the day when
 * Noctua is gone (docs/operate.md). People keep the script for months, so it contains little more
 * than the spec says, and reads each target when it runs. Each kind of target writes its commands
 * in its folder's by_hand.c. The code is pure (it does no I/O), and `noctuactl` links it. */
#ifndef DRIVER_BY_HAND_H
#define DRIVER_BY_HAND_H

#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"
#include "core/spec.h"

#define BY_HAND_MEMBER_MAX 7 /* only voters can become primary */

struct by_hand {
    const struct spec *spec;
    const char *cluster;
    struct buffer *script;
    uint32_t service, to; /* indexes in the spec of the service and the destination */
    /* For each of the service's capacities, how many copies the destination is to get. */
    uint32_t copies[CAPACITY_MAX];
    /* The hosts of the replica set's members in the destination, as far as a node knows them. The
     * spec's URI may name only members in the dead region. */
    const char *members[BY_HAND_MEMBER_MAX];
    uint32_t member_count;
    /* True while the step that waits for a capacity's load balancer is written, and false for the
     * step that scales it up. by_hand_write sets this for the kinds of target. */
    bool waits;
};

/* Appends the script to move->script. Fails with ERROR_INVALID or ERROR_NO_MEMORY. */
enum error_code by_hand_write(const struct by_hand *move, struct error *error);

/* --- for the kinds of target --- */

/* Declares WORD_by_hand() for each kind of target, such as route53_by_hand(). Each function appends
 * to move->script the commands that change one target. `target_number` identifies that target among
 * the service's targets, which are numbered in the order zones, replica set, capacities, latch
 * (core/limits.h).
 *
 * The commands run in a subshell with `set -eu`. They may use the temporary directory $work, and
 * the shell function `larger A B`, which prints the larger of two numbers. */
#define X(number, NAME, word, ...)                                                                 \
    enum error_code word##_by_hand(const struct by_hand *move, uint32_t target_number,             \
                                   struct error *error);
#include "core/target_kinds.def"

/* Appends the line NAME=VALUE to the script, with the value quoted for the shell. */
void by_hand_set(const struct by_hand *move, const char *name, const char *value);
/* Appends a line that makes later `aws` commands assume the IAM role `role`. Does nothing if `role`
 * is "". */
void by_hand_assume(const struct by_hand *move, const char *role, const char *external_id);

#endif
