/* `ecs: {...}` of a capacity. */
#include "section.h"

static const struct value_row rows[] = {
    {"cluster", VALUE_OTHER, .required = true,
     .doc = "the name of the service's ECS cluster. `$region` and `$service` may stand in every "
            "value here"},
    {"service", VALUE_OTHER, .required = true, .doc = "the name of the ECS service"},
    AWS_ROLE_ROWS,
};
const struct value_table ecs_keys = {rows, ARRAY_LENGTH(rows), "an ECS service"};

static void read(const struct service_reader *s, const struct yaml_node *node,
                 char settings[CAPACITY_SETTINGS_SIZE]) {
    aws_section_read(s, node, &ecs_keys, settings);
}

const struct capacity_section ecs_section = {KIND_ECS, "ecs", read};
