/* Matches the region tags of replica set members with the spec's regions. A tag may have the
 * region's own name or the spelling that MongoDB Atlas uses. See core/mongo_region.h. */
#include "core/mongo_region.h"

#include "base/text.h"

/* Writes a region's name as MongoDB Atlas spells it. For example, us-east-1 becomes US_EAST_1. */
static void spell_as_atlas(const char *name, char ret[NAME_SIZE]) {
    (void)text_copy(ret, NAME_SIZE, name);
    for (char *at = ret; *at != '\0'; at++) {
        if (*at == '-') {
            *at = '_';
        } else if (*at >= 'a' && *at <= 'z') {
            *at = (char)(*at - 'a' + 'A');
        }
    }
}

struct mongo_region mongo_region_at(const char *const *names, uint32_t count, uint32_t place) {
    struct mongo_region region = {"", ""};
    (void)TEXT_COPY(region.name, names[place]);
    spell_as_atlas(region.name, region.atlas);
    for (uint32_t r = 0; r < count; r++) {
        char other[NAME_SIZE];
        spell_as_atlas(names[r], other);
        if (r != place && text_equal(other, region.atlas)) {
            /* Another region has the same Atlas spelling. A tag with that spelling would be
             * ambiguous, so it must match neither region. */
            region.atlas[0] = '\0';
        }
    }
    return region;
}

bool mongo_region_has_tag(const struct mongo_region *region, const char *tag) {
    return tag != NULL && tag[0] != '\0' &&
           (text_equal(tag, region->name) || text_equal(tag, region->atlas));
}
