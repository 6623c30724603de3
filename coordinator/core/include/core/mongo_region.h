/* Matches the region tag of a replica set's member with the regions of the spec. A tag may have the
 * region's name, or the spelling that MongoDB Atlas uses. */
#ifndef CORE_MONGO_REGION_H
#define CORE_MONGO_REGION_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

struct mongo_region {
    char name[NAME_SIZE];
    /* The region's name as MongoDB Atlas writes it in its own tags, such as US_EAST_1 for
     * us-east-1. It is "" if that spelling would be ambiguous, because it is also the name or the
     * Atlas spelling of another region of the spec. */
    char atlas[NAME_SIZE];
};

/* Returns the spellings of the region names[place]. `names` must list all regions of the spec. */
struct mongo_region mongo_region_at(const char *const *names, uint32_t count, uint32_t place);

/* Whether the tag names this region. A tag names at most one region of a spec, and NULL and "" name
 * no region. */
bool mongo_region_has_tag(const struct mongo_region *region, const char *tag);

#endif
