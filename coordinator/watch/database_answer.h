/* What the program of a watched database prints (see "Your own program" in
 * docs/topics/databases.md). */
#ifndef WATCH_DATABASE_ANSWER_H
#define WATCH_DATABASE_ANSWER_H

#include "base/error.h"
#include "core/database.h"
#include "core/spec.h"

/* The value of NOCTUA_KEYS. Older nodes refuse keys that they don't know, so a program prints a
 * newer key only if this variable names it. */
#define DATABASE_KEYS "role position lag_ms lag_age_ms followers obstacle one_way"
#define DATABASE_KEYS_OF_LIMITS " switchover_obstacle needs_primary" /* FEATURE_DATABASE_LIMITS */
#define DATABASE_KEYS_OF_EXAMINATION " warnings"
#define DATABASE_KEYS_ALL DATABASE_KEYS DATABASE_KEYS_OF_LIMITS DATABASE_KEYS_OF_EXAMINATION

/* The result of one run of the program. */
struct database_answer {
    uint64_t began_ms, began_index;
    enum database_role role;
    uint64_t position, lag_ms; /* UINT64_MAX if the program has printed none */
    uint64_t lag_age_ms;       /* how long before the reading `lag_ms` was true */
    uint32_t followers;
    bool is_one_way, needs_primary;
    char obstacle[DATABASE_OBSTACLE_SIZE], switchover_obstacle[DATABASE_OBSTACLE_SIZE];
};

/* Reads what a program has printed into `role` and the members after it, and into the warnings. */
enum error_code database_parse_answer(const struct spec *spec, const char *text,
                                      struct database_answer *ret,
                                      struct database_warnings *ret_warnings, struct error *error);

#endif
