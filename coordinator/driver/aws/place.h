/* The settings that say which ECS service or Auto Scaling group is scaled, and with which role. The
 * spec's sections `ecs:` and `autoscaling:` are stored as text in a capacity's `settings`
 * (core/spec.h), and the driver reads that text back for one region. Pure; `noctuactl` links this
 * code, too. */
#ifndef DRIVER_AWS_PLACE_H
#define DRIVER_AWS_PLACE_H

#include <stdint.h>

#include "base/error.h"
#include "core/limits.h"

struct aws_location {
    char region[NAME_SIZE]; /* Noctua's region, which is also the AWS region */
    char cluster[256];      /* the ECS service's cluster; "" for an Auto Scaling group */
    char name[256];         /* the name of the ECS service or of the Auto Scaling group */
    char role[256];         /* the role's ARN; "" for the node's own identity */
    char external_id[128];
};

/* Reads a capacity's stored `settings` into *ret, with the values for `region`. Returns
 * ERROR_INVALID if the settings are malformed, or were written by a later version of Noctua. */
enum error_code aws_settings_read(const char *settings, const char *region,
                                  struct aws_location *ret, struct error *error);

struct by_hand;

/* Writes lines for `plan --shell` that set $copies, $region, $name and, for an ECS service,
 * $cluster, and that assume the capacity's IAM role, if it has one. Then appends `lines`, the
 * commands that use these variables. */
enum error_code aws_by_hand(const struct by_hand *move, uint32_t target_number, const char *lines,
                            struct error *error);

#endif
