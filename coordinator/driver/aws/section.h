/* What the sections of all capacity in AWS share (yaml/spec/reader.h). */
#ifndef DRIVER_AWS_SECTION_H
#define DRIVER_AWS_SECTION_H

#include "spec/settings.h"

/* The last rows of each. */
#define AWS_ROLE_ROWS                                                                              \
    {"role", VALUE_OTHER, .doc = "the IAM role to assume"}, {                                      \
        "external_id", VALUE_OTHER, .doc = "the external ID for that role"                         \
    }

/* ... and their rows among the settings, which are read into a `type` with these two members. */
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

void aws_section_read(const struct service_reader *s, const struct yaml_node *node,
                      const struct value_table *keys, char settings[CAPACITY_SETTINGS_SIZE]);

#endif
