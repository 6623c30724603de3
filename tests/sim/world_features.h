/* What a world's services have. Each world draws every feature by itself, so that features meet
 * each other and every fault; pairs.h shows which have not met. */
#ifndef SIM_WORLD_FEATURES_H
#define SIM_WORLD_FEATURES_H

#include "sim.h"

/* X(NAME, "word", percent, the feature that it is a part of). The percentage is of the worlds in
 * which the feature is still possible after the rows above it. */
#define WORLD_FEATURE_TABLE(X)                                                                     \
    X(SET, "set", 45, NOTHING)                                                                     \
    X(STEER_NONE, "steer-none", 22, SET)                                                           \
    X(STEER_PRIMARY, "steer-primary", 28, SET)                                                     \
    X(STEER_CONFIG, "steer-config", 100, SET)                                                      \
    X(STEADY_WRITES, "steady-writes", 33, SET)                                                     \
    X(LEASE, "lease", 50, NOTHING)                                                                 \
    X(CAPACITY, "capacity", 50, NOTHING)                                                           \
    X(COLD, "cold", 60, CAPACITY)                                                                  \
    X(WARM, "warm", 100, CAPACITY)                                                                 \
    X(ERRORS, "errors", 40, NOTHING)                                                               \
    X(RUNBOOKS, "runbooks", 55, NOTHING)                                                           \
    X(BEFORE_SWITCH, "before-switch", 80, RUNBOOKS)                                                \
    X(LONG_PROGRAMS, "long-programs", 40, BEFORE_SWITCH)                                           \
    X(LATCH, "latch", 25, NOTHING)                                                                 \
    X(REPAIR, "repair", 35, NOTHING)                                                               \
    X(THIRD_REGION, "third-region", 35, NOTHING)                                                   \
    X(ADVISE, "advise", 17, NOTHING)                                                               \
    X(PACES, "paces", 20, NOTHING)                                                                 \
    X(DISTANCE, "distance", 60, NOTHING)                                                           \
    X(TWO_SERVICES, "two-services", 30, NOTHING)                                                   \
    X(TWO_ZONES, "two-zones", 33, NOTHING)                                                         \
    X(FIVE_NODES, "five-nodes", 20, NOTHING)                                                       \
    X(SETBACKS, "setbacks", 35, NOTHING)                                                           \
    X(EARLY_RAISE, "early-raise", 25, CAPACITY)                                                    \
    X(DATABASES, "databases", 35, BEFORE_SWITCH)                                                   \
    X(SLOW_PROMOTION, "slow-promotion", 25, DATABASES)                                             \
    X(PUBLIC_URL, "public-url", 50, NOTHING)                                                       \
    X(FRONT_PAGE, "front-page", 40, PUBLIC_URL)

enum world_feature {
#define X(name, word, percent, whole) WITH_##name,
    WORLD_FEATURE_TABLE(X)
#undef X
        WITH_COUNT,
    WITH_NOTHING = WITH_COUNT
};

/* Sets of features are the bits of a uint32_t. */
#define WITH(name) (UINT32_C(1) << WITH_##name)
#define FEATURES_OF_NIGHTS_ONLY (WITH(SLOW_PROMOTION) | WITH(PUBLIC_URL) | WITH(FRONT_PAGE))

const char *feature_word(enum world_feature feature);
/* WITH_NOTHING: there is none of that name. */
enum world_feature feature_named(const char *word);
/* These features, and those that they are parts of. */
uint32_t features_complete(uint32_t features);
/* Whether a spec can have all of these at once. */
bool features_fit(uint32_t features);

/* Before all other draws. */
void features_draw(struct sim *sim);
bool world_with(const struct sim *sim, enum world_feature feature);

/* The words of the world's features, each behind a space. */
void features_text(const struct sim *sim, char *ret_text, size_t size);

#endif
