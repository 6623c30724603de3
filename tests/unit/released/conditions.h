/* Lets a test choose the answer to each test of a feature level in core, here called a condition.
 *
 * meson.build compiles core once more, with this header before each source file. Every use of
 * state_has, level_has or level_adds then asks condition_answer, and puts its address into the
 * section `conditions`. So the program knows all conditions, also those that never run. */
#ifndef TEST_CONDITIONS_H
#define TEST_CONDITIONS_H

#include "core/state.h"

struct condition {
    const char *file, *function;
    uint32_t line;
    const char *call; /* as it is written */
    /* The level that adds the feature, or 0 if the call chooses its feature at run time. */
    uint32_t level;
};

/* Returns one of two answers: the true one, or the one that the newest level would give. `level` is
 * the level that adds the feature. */
bool condition_answer(const struct condition *condition, uint32_t level, bool answer,
                      bool newest_answer);

#define CONDITION(text, feature, answer, newest_answer)                                            \
    __extension__({                                                                                \
        static const struct condition condition_ = {                                               \
            __FILE__, __func__, __LINE__, text, __builtin_constant_p(feature) ? (feature) : 0};    \
        __attribute__((used, section("conditions"))) static const struct condition *address_ =     \
            &condition_;                                                                           \
        condition_answer(address_, feature, answer, newest_answer);                                \
    })

/* A name in parentheses calls the function, and not the macro. */
#define state_has(state, feature)                                                                  \
    CONDITION("state_has(" #state ", " #feature ")", feature, (state_has)(state, feature),         \
              (level_has)(FEATURE_LEVEL_NEWEST, feature))
#define level_has(level, feature)                                                                  \
    CONDITION("level_has(" #level ", " #feature ")", feature, (level_has)(level, feature),         \
              (level_has)(FEATURE_LEVEL_NEWEST, feature))
#define level_adds(level, feature)                                                                 \
    CONDITION("level_adds(" #level ", " #feature ")", feature, (level_adds)(level, feature),       \
              (level_adds)(FEATURE_LEVEL_NEWEST, feature))

#endif
