/* Below level 7, a spec that changed the regions erased most of a ruling. See past.h. */
#include "past/past.h"

void past_reindex_ruling(struct ruling *ruling, const struct spec *from, const struct spec *to) {
    struct ruling kept = {.time_ms = ruling->time_ms,
                          .trial_ms = ruling->trial_ms,
                          .certain_ms = ruling->certain_ms,
                          .has_come_back = ruling->has_come_back,
                          .retry_ms = ruling->retry_ms};
    bool is_same = from->region_count == to->region_count;
    for (uint32_t r = 0; r < from->region_count; r++) {
        uint32_t new_index = spec_find_region(to, from->regions[r].name);
        is_same = is_same && new_index == r;
        if (new_index != NONE_INDEX) {
            kept.regions[new_index] = ruling->regions[r];
        }
    }
    if (!is_same) {
        *ruling = kept;
    }
}
