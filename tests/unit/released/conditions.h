/* Lets a test choose the answer to each test of a feature level in core, here called a condition.
 *
 * meson.build compiles core once more, with this header before each source file. Every use of
 * a function that has a macro below then asks condition_answer, and puts its address into the
 * section `conditions`. So the program knows all conditions, also those that never run. */
#ifndef TEST_CONDITIONS_H
#define TEST_CONDITIONS_H

#include "core/state.h"
#include "past/past.h"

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

/* These ask for the level at which a move began, or at which a view of a replica set was made. */
#define execution_has_stages(execution)                                                            \
    CONDITION("execution_has_stages(" #execution ")", FEATURE_MOVE_RULE,                           \
              (execution_has_stages)(execution), execution_is_move(execution))
#define execution_is_ruled(execution)                                                              \
    CONDITION("execution_is_ruled(" #execution ")", FEATURE_RULINGS,                               \
              (execution_is_ruled)(execution), execution_is_move(execution))
#define past_is_old_move(execution)                                                                \
    CONDITION("past_is_old_move(" #execution ")", FEATURE_RULINGS, (past_is_old_move)(execution),  \
              false)
#define past_lacks_set_safeguards(view)                                                            \
    CONDITION("past_lacks_set_safeguards(" #view ")", FEATURE_SET_SAFEGUARDS,                      \
              (past_lacks_set_safeguards)(view), false)

#endif
