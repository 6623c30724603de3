#include "world_features.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "world.h"

#define SALT UINT64_C(0x66656174)
/* The feature `early-raise` is drawn with this salt, which gives it to none of the worlds that
 * regressions and older mutants name. */
#define EARLY_RAISE_SALT UINT64_C(0x612b)

static const struct {
    const char *word;
    uint32_t percent;
    enum world_feature whole;
} rows[] = {
#define X(name, word, percent, whole) {word, percent, WITH_##whole},
    WORLD_FEATURE_TABLE(X)
#undef X
};

/* What the spec's rules forbid: a world has at most one feature of each row. */
static const uint32_t exclusions[] = {
    WITH(STEER_NONE) | WITH(STEER_PRIMARY) | WITH(STEER_CONFIG), /* values of one key */
    WITH(COLD) | WITH(WARM),                                     /* likewise */
    WITH(COLD) | WITH(SET), /* only nights with tries have both; see features_draw */
};

const char *feature_word(enum world_feature feature) {
    return rows[feature].word;
}

enum world_feature feature_named(const char *word) {
    int feature = 0;
    while (feature < WITH_COUNT && !text_equal(rows[feature].word, word)) {
        feature++;
    }
    return (enum world_feature)feature;
}

uint32_t features_complete(uint32_t features) {
    for (int i = WITH_COUNT; i-- > 0;) { /* a whole stands above its parts */
        if ((features >> i & 1) != 0 && rows[i].whole != WITH_NOTHING) {
            features |= UINT32_C(1) << rows[i].whole;
        }
    }
    return features;
}

bool features_fit(uint32_t features) {
    for (size_t i = 0; i < ARRAY_LENGTH(exclusions); i++) {
        if (__builtin_popcount(features_complete(features) & exclusions[i]) > 1) {
            return false;
        }
    }
    return true;
}

/* Worlds that follow a script draw only the features that the script can deal with. */
static uint32_t find_allowed(const struct sim_options *options) {
    uint32_t capacity = WITH(CAPACITY) | WITH(COLD) | WITH(WARM);
    uint32_t set = WITH(SET) | WITH(STEER_CONFIG) | WITH(STEADY_WRITES);
    uint32_t sizes = WITH(TWO_SERVICES) | WITH(TWO_ZONES) | WITH(FIVE_NODES);
    if (options->month || options->story != STORY_NONE || staging_is_mix(options->staging) ||
        night_is_staged(options->staging)) {
        return 0;
    }
    if (options->of_night) {
        return ~(WITH(ADVISE) | WITH(PACES) | WITH(SETBACKS) | WITH(LONG_PROGRAMS) |
                 WITH(TWO_SERVICES));
    }
    if (options->staging == STAGING_OLD_RECORDS) {
        return capacity | WITH(TWO_ZONES);
    }
    if (options->of_ready || options->staging != STAGING_NONE) {
        return capacity | set | sizes | WITH(LEASE) | WITH(DISTANCE);
    }
    return ~(options->small ? sizes : 0) & ~(options->of_set ? WITH(SETBACKS) : 0);
}

void features_draw(struct sim *sim) {
    const struct sim_options *options = &sim->options;
    uint32_t allowed = find_allowed(options);
    allowed &= options->of_night ? UINT32_MAX : ~FEATURES_OF_NIGHTS_ONLY;
    allowed &= options->has_old_features ? WITH(DATABASES) - 1 : UINT32_MAX;
    struct chance chance;
    chance_seed(&chance, options->seed ^ SALT);
    sim->features = features_complete(options->with | night_scene_features(options->staging) |
                                      (options->of_set ? WITH(SET) : 0) |
                                      (options->month ? WITH(RUNBOOKS) : 0) |
                                      (options->staging == STAGING_OLD_RECORDS ? WITH(REPAIR) : 0));
    for (int i = 0; i < WITH_COUNT; i++) {
        uint32_t bit = UINT32_C(1) << i;
        if (i == WITH_EARLY_RAISE) {
            chance_seed(&chance, options->seed ^ EARLY_RAISE_SALT);
        }
        bool is_drawn = chance_below(&chance, 100) < rows[i].percent && (allowed & bit) != 0;
        bool has_whole = rows[i].whole == WITH_NOTHING || world_with(sim, rows[i].whole);
        uint32_t ignored = options->has_tries && i == WITH_COLD
                               ? WITH(SET) | WITH(STEER_NONE) | WITH(STEER_PRIMARY) |
                                     WITH(STEER_CONFIG) | WITH(STEADY_WRITES)
                               : 0;
        bool is_cold_beside_set =
            options->has_tries && world_with(sim, WITH_COLD) && i != WITH_WARM;
        ignored |= is_cold_beside_set ? WITH(COLD) : 0;
        if (is_drawn && has_whole && features_fit((sim->features & ~ignored) | bit)) {
            sim->features |= bit;
        }
    }
}

bool world_with(const struct sim *sim, enum world_feature feature) {
    return (sim->features >> feature & 1) != 0;
}

void features_text(const struct sim *sim, char *ret_text, size_t size) {
    ret_text[0] = '\0';
    for (int i = 0; i < WITH_COUNT; i++) {
        size_t used = strlen(ret_text);
        if (world_with(sim, (enum world_feature)i)) {
            (void)snprintf(ret_text + used, size - used, " %s", rows[i].word);
        }
    }
}
