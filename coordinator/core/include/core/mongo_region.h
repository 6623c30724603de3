/* Matches the region tag of a replica set's member with the regions of the spec. A tag may have the
 * region's name, or the spelling that MongoDB Atlas uses. */
#ifndef CORE_MONGO_REGION_H
#define CORE_MONGO_REGION_H

#include <stdint.h>

#include "core/limits.h"

struct mongo_region {
    char name[NAME_SIZE];
    /* The region's name as MongoDB Atlas writes it in its own tags, such as US_EAST_1 for
     * us-east-1. It is "" if a tag with that spelling could also mean another region of the
     * spec. */
    char atlas[NAME_SIZE];
};

/* Returns the names by which a member's tag may refer to the region names[place]: the region's own
 * name, and MongoDB Atlas's spelling of it. `names` must list all regions of the spec. */
struct mongo_region mongo_region_at(const char *const *names, uint32_t count, uint32_t place);

/* Whether a member's tag names this region. No tag can match two regions of the same spec. A tag
 * that is NULL or "" matches no region. */
bool mongo_region_has_tag(const struct mongo_region *region, const char *tag);

#endif
