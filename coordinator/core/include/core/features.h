/* Feature levels make sure that nodes of two versions apply every log entry in the same way.
 * Commands and rules above the group's committed level are neither proposed nor applied.
 * features.def lists what each level adds.
 *
 * Code tests for a feature by its name, and never compares a level with a number. Use
 * `state_has(state, FEATURE_RUNBOOKS)` (core/state.h), or level_has where there is no state. */
#ifndef CORE_FEATURES_H
#define CORE_FEATURES_H

#include <stdint.h>

#define FEATURE_LEVEL_FIRST 1
/* The highest level of the product. To begin a new level, raise this number. */
#define FEATURE_LEVEL_OF_PRODUCT 7
/* The level of the last release, which is the lowest at which a group works. */
#define FEATURE_LEVEL_FLOOR (FEATURE_LEVEL_OF_PRODUCT - 1)

/* The highest level that this build supports. Upgrade tests use a build with NOCTUA_NEXT, which
 * simulates the next release and has one more level. */
#ifdef NOCTUA_NEXT
#define FEATURE_LEVEL_NEWEST (FEATURE_LEVEL_OF_PRODUCT + 1)
#else
#define FEATURE_LEVEL_NEWEST FEATURE_LEVEL_OF_PRODUCT
#endif

/* The value of each constant is the level that adds the feature. So the features of one level have
 * equal values. */
enum feature {
    FEATURE_NONE, /* every level has it */
#define X(NAME, level, sentence) FEATURE_##NAME = (level),
#include "core/features.def"
#undef X
};

#define X(NAME, level, sentence)                                                                   \
    static_assert((level) > FEATURE_LEVEL_FIRST && (level) <= FEATURE_LEVEL_NEWEST,                \
                  "FEATURE_" #NAME " needs a level that this build has");
#include "core/features.def"
#undef X

/* Returns the first level that has the feature. */
static inline uint32_t feature_first_level(enum feature feature) {
    return (uint32_t)feature;
}

/* Whether the feature is available at this feature level, which may be that of the group, of
 * another node, or the level recorded in a view of a replica set. */
static inline bool level_has(uint32_t level, enum feature feature) {
    return level >= feature_first_level(feature);
}

/* Whether this level is the first that has the feature. */
static inline bool level_adds(uint32_t level, enum feature feature) {
    return level == feature_first_level(feature);
}

#endif
