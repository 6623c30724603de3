/* What the scripts of ECS and Auto Scaling share. */
#include "driver/by_hand.h"

#include <inttypes.h>

#include "place.h"

enum error_code aws_by_hand(const struct by_hand *move, uint32_t place, const char *lines,
                            struct error *error) {
    uint32_t capacity = place - PLACE_OF_CAPACITY;
    struct aws_place where;
    enum error_code code =
        aws_settings_read(move->spec->services[move->service].capacity[capacity].settings,
                          move->spec->regions[move->to].name, &where, error);
    if (code != ERROR_OK) {
        return code;
    }
    buffer_append_format(move->script, "    copies=%" PRIu32 "\n", move->copies[capacity]);
    by_hand_set(move, "region", where.region);
    by_hand_set(move, "name", where.name);
    if (where.cluster[0] != '\0') {
        by_hand_set(move, "cluster", where.cluster);
    }
    by_hand_assume(move, where.role, where.external_id);
    buffer_append_text(move->script, lines);
    return ERROR_OK;
}
