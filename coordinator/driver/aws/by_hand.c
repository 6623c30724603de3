/* Writes the part of `plan --shell` that ECS and Auto Scaling share: the lines that set the shell
 * variables and assume the IAM role. ecs/by_hand.c and autoscaling/by_hand.c call this with their
 * own commands (place.h). */
#include "driver/by_hand.h"

#include <inttypes.h>

#include "place.h"

enum error_code aws_by_hand(const struct by_hand *move, uint32_t target_number, const char *lines,
                            struct error *error) {
    uint32_t capacity = target_number - TARGET_NUMBER_OF_CAPACITY;
    struct aws_location location;
    enum error_code code =
        aws_settings_read(move->spec->services[move->service].capacity[capacity].settings,
                          move->spec->regions[move->to].name, &location, error);
    if (code != ERROR_OK) {
        return code;
    }
    buffer_append_format(move->script, "    copies=%" PRIu32 "\n", move->copies[capacity]);
    by_hand_set(move, "region", location.region);
    by_hand_set(move, "name", location.name);
    if (location.cluster[0] != '\0') {
        by_hand_set(move, "cluster", location.cluster);
    }
    by_hand_assume(move, location.role, location.external_id);
    buffer_append_text(move->script, lines);
    return ERROR_OK;
}
