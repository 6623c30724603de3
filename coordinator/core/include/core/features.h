/* Feature levels make sure that nodes of two versions apply every log entry in the same way.
 * Commands and rules above the group's committed level are neither proposed nor applied.
 * features.def lists what the levels above the floor add.
 *
 * Code tests for a feature by its name, and never compares a level with a number. Use
 * `state_has(state, FEATURE_NAME)` (core/state.h), or level_has where there is no state. The
 * features up to the floor are private to core/past/, because every working group has them. */
#ifndef CORE_FEATURES_H
#define CORE_FEATURES_H

#include <stdint.h>

#define FEATURE_LEVEL_FIRST 1
/* The highest level of the product. To begin a new level, raise this number. */
#define FEATURE_LEVEL_OF_PRODUCT 7
/* The level of the last release, which is the lowest at which a group works. Below it, a node only
 * applies entries, and a leader only raises the level (replica/leadership.c). */
#define FEATURE_LEVEL_FLOOR (FEATURE_LEVEL_OF_PRODUCT - 1)
#define RELEASE_OF_FLOOR "0.7.0"
static_assert(FEATURE_LEVEL_FLOOR == 6, "name the release of the new floor");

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
    static_assert((level) <= FEATURE_LEVEL_NEWEST,                                                 \
                  "FEATURE_" #NAME " needs a level that this build has");                          \
    static_assert((level) > FEATURE_LEVEL_FLOOR,                                                   \
                  "move FEATURE_" #NAME " to core/past/features.def");
#include "core/features.def"
#undef X

/* Whether the feature is available at this feature level, which may be that of the group, of
 * another node, or the level recorded in a view of a replica set. */
static inline bool level_has(uint32_t level, uint32_t feature) {
    return level >= feature;
}

/* Whether this level is the first that has the feature. */
static inline bool level_adds(uint32_t level, uint32_t feature) {
    return level == feature;
}

#endif
