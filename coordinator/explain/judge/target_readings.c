/* See explain/target_readings.h. */
#include "explain/target_readings.h"

bool targets_find_result(const struct facts *facts, uint32_t service, unsigned result,
                         bool with_latch, struct found_target *ret) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    uint32_t count = spec->zone_count + spec_writes_config(&spec->mongo);
    for (uint32_t i = 0; i < count + (with_latch && spec_has_latch(spec)); i++) {
        ret->zone = i < spec->zone_count ? spec->zones[i].id : i < count ? NULL : LATCH_NAME;
        ret->target = facts_read_target(facts, service, ret->zone);
        if (ret->target.result == result) {
            return true;
        }
    }
    return false;
}

bool targets_are_read(const struct facts *facts, uint32_t service) {
    struct found_target unread;
    return readings_are_leaders(facts->readings) &&
           !targets_find_result(facts, service, TARGET_NOT_READ, false, &unread);
}

bool targets_are_readable(const struct facts *facts, uint32_t service) {
    struct found_target failed;
    return readings_are_leaders(facts->readings) &&
           !targets_find_result(facts, service, TARGET_UNREADABLE, true, &failed);
}
