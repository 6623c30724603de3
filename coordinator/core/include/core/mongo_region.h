/* Which values of a member's tag name a region of the spec. */
#ifndef CORE_MONGO_REGION_H
#define CORE_MONGO_REGION_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

struct mongo_region {
    char name[NAME_SIZE];
    /* Atlas tags its members itself, and writes us-east-1 as US_EAST_1. "": another region of the
     * spec has that name, or the same spelling. */
    char atlas[NAME_SIZE];
};

/* The region at `place` among the names of all the spec's regions. */
struct mongo_region mongo_region_at(const char *const *names, uint32_t count, uint32_t place);

/* A tag names at most one region of a spec. NULL and "" name none. */
bool mongo_region_has_tag(const struct mongo_region *region, const char *tag);

#endif
