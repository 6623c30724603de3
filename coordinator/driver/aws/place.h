/* Which ECS service or Auto Scaling group it is, and who may scale it: what the sections of both
 * kinds become in a capacity's settings (core/spec.h), and how they are read again for one region.
 * Pure; `noctuactl` links it, too. */
#ifndef DRIVER_AWS_PLACE_H
#define DRIVER_AWS_PLACE_H

#include <stdint.h>

#include "base/error.h"
#include "core/limits.h"

struct aws_place {
    char region[NAME_SIZE]; /* where AWS is asked: Noctua's name of the region */
    char cluster[256];      /* of an ECS service */
    char name[256];         /* of the ECS service, or the Auto Scaling group */
    char role[256];         /* its ARN; "": the node's own identity */
    char external_id[128];
};

/* INVALID: a later version wrote it, or nobody. */
enum error_code aws_settings_read(const char *settings, const char *region, struct aws_place *ret,
                                  struct error *error);

struct by_hand;

/* For `plan --shell`: sets $copies, $region, $name and, of an ECS service, $cluster; assumes the
 * role; then `lines`. */
enum error_code aws_by_hand(const struct by_hand *move, uint32_t place, const char *lines,
                            struct error *error);

#endif
