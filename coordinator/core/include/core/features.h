/* Feature levels let two versions apply every log entry alike: commands and rules above the
 * committed level are neither proposed nor applied. features.def names what each level adds.
 *
 * Code asks for a rule by its name, and never compares a level with a number:
 * `state_has(state, FEATURE_RUNBOOKS)` (core/state.h), or level_has where there is no state. */
#ifndef CORE_FEATURES_H
#define CORE_FEATURES_H

#include <stdbool.h>
#include <stdint.h>

#define FEATURE_LEVEL_FIRST 1
/* The highest level of the product. To begin a new level, raise this number. */
#define FEATURE_LEVEL_OF_PRODUCT 5

/* The highest level of this build. The tests' build that plays the next version has one more. */
#ifdef NOCTUA_NEXT
#define FEATURE_LEVEL_NEWEST (FEATURE_LEVEL_OF_PRODUCT + 1)
#else
#define FEATURE_LEVEL_NEWEST FEATURE_LEVEL_OF_PRODUCT
#endif

/* A feature's value is its level, so the features of one level are equal. */
enum feature {
    FEATURE_NONE, /* every level has it */
#define X(NAME, level, sentence) FEATURE_##NAME = (level),
#include "core/features.def"
#undef X
};

#define X(NAME, level, sentence)                                                                   \
    _Static_assert((level) > FEATURE_LEVEL_FIRST && (level) <= FEATURE_LEVEL_NEWEST,               \
                   "FEATURE_" #NAME " needs a level that this build has");
#include "core/features.def"
#undef X

/* Returns the first level that has the feature. */
static inline uint32_t feature_first_level(enum feature feature) {
    return (uint32_t)feature;
}

/* Whether a group, a peer or a view at this level has the feature. */
static inline bool level_has(uint32_t level, enum feature feature) {
    return level >= feature_first_level(feature);
}

/* Whether this level is the first that has the feature. */
static inline bool level_adds(uint32_t level, enum feature feature) {
    return level == feature_first_level(feature);
}

#endif
