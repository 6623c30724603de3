/* `autoscaling: {...}` of a capacity. */
#include "section.h"

static const struct value_row rows[] = {
    {"group", VALUE_OTHER, .required = true,
     .doc = "the name of the Auto Scaling group. `$region` and `$service` may stand in every value "
            "here"},
    AWS_ROLE_ROWS,
};
const struct value_table autoscaling_keys = {rows, ARRAY_LENGTH(rows), "an Auto Scaling group"};

static void read(const struct service_reader *s, const struct yaml_node *node,
                 char settings[CAPACITY_SETTINGS_SIZE]) {
    aws_section_read(s, node, &autoscaling_keys, settings);
}

const struct capacity_section autoscaling_section = {KIND_AUTOSCALING, "autoscaling", read};
