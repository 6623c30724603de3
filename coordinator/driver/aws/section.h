/* What the spec's sections for capacity in AWS share (yaml/spec/reader.h): the keys `role` and
 * `external_id`, which EKS uses too, and the reader for ECS and Auto Scaling. See place.c. */
#ifndef DRIVER_AWS_SECTION_H
#define DRIVER_AWS_SECTION_H

#include "spec/settings.h"

/* The rows for the keys `role` and `external_id`. They end the tables that list and document the
 * keys of the spec's sections `ecs:` and `autoscaling:`. */
#define AWS_ROLE_ROWS                                                                              \
    {"role", VALUE_OTHER, .doc = "the IAM role to assume"}, {                                      \
        "external_id", VALUE_OTHER, .doc = "the external ID for that role"                         \
    }

/* The rows for the keys `role` and `external_id` in a `struct settings_table`, which checks the
 * values and says where they are stored. `type` is the struct that the values are read into, and
 * must have the members `role` and `external_id`. */
#define AWS_ROLE_SETTING(type)                                                                     \
    {                                                                                              \
        "role", SETTING_AT(type, role), aws_is_role,                                               \
            "not a role's ARN, as in arn:aws:iam::111122223333:role/noctua-capacity"               \
    }
#define AWS_EXTERNAL_ID_SETTING(type)                                                              \
    {                                                                                              \
        "external_id", SETTING_AT(type, external_id), aws_is_external_id,                          \
            "no external ID: 2 to 127 letters, digits and _ + = , . @ : / -"                       \
    }
bool aws_is_role(const char *value);
bool aws_is_external_id(const char *value);

void aws_section_read(const struct service_reader *service_reader, const struct yaml_node *node,
                      const struct value_table *keys, char settings[CAPACITY_SETTINGS_SIZE]);

#endif
