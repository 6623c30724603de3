/* What the scripts of ECS and Auto Scaling share. */
#ifndef DRIVER_AWS_BY_HAND_H
#define DRIVER_AWS_BY_HAND_H

#include "driver/by_hand.h"

/* Sets $copies, $region, $name and, of an ECS service, $cluster; assumes the role; then `lines`. */
enum error_code aws_by_hand(const struct by_hand *move, uint32_t place, const char *lines,
                            struct error *error);

#endif
