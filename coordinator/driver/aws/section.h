/* Shared code for reading the spec's sections about capacity in AWS (see config/spec/reader.h). It
 * defines the keys `role` and `external_id` for ECS, Auto Scaling and EKS. It also declares the
 * function that reads a section `ecs:` or `autoscaling:`. The functions are in place.c. */
#ifndef DRIVER_AWS_SECTION_H
#define DRIVER_AWS_SECTION_H

#include "spec/settings.h"

/* Two table rows that declare and document the spec's keys `role` and `external_id`. The sections
 * `ecs:` and `autoscaling:` each have a table of their keys, and both tables end with these
 * rows. */
#define AWS_ROLE_ROWS                                                                              \
    {"role", BY_REGION, .doc = "the IAM role to assume"},                                          \
        {"external_id", BY_REGION, .doc = "the external ID for that role"}

/* These two macros are the rows for the spec's keys `role` and `external_id` in a `struct
 * settings_table`. Each row says how the key's value is checked, and in which struct member it is
 * stored. `type` is that struct, and must have the members `role` and `external_id`. */
#define AWS_ROLE_SETTING(type)                                                                     \
    {"role", SETTING_AT(type, role), aws_is_role,                                                  \
     "not a role's ARN, as in arn:aws:iam::111122223333:role/noctua-capacity"}
#define AWS_EXTERNAL_ID_SETTING(type)                                                              \
    {"external_id", SETTING_AT(type, external_id), aws_is_external_id,                             \
     "no external ID: 2 to 127 letters, digits and _ + = , . @ : / -"}
bool aws_is_role(const char *value);
bool aws_is_external_id(const char *value);

void aws_section_read(const struct service_reader *service_reader, const struct yaml_node *node,
                      const struct value_table *keys, char settings[CAPACITY_SETTINGS_SIZE]);

#endif
