/* The result of reading everything about one latch, which watch/latch_watch.h does on request. */
#ifndef READINGS_LATCH_SURVEY_H
#define READINGS_LATCH_SURVEY_H

#include <stdint.h>

#include "base/error.h"
#include "core/limits.h"

/* The next thing to do in setting up a latch with `noctuactl dns prepare`. */
enum latch_stage {
    /* An AWS administrator must run the setup script (latch_survey_result.script). */
    LATCH_NEEDS_ADMIN,
    /* Noctua must write the latch's S3 object. */
    LATCH_NEEDS_OBJECT,

    /* The setup can't go on yet, for example because Route 53's checkers haven't read the S3
     * object. latch_survey_result.words gives the reason. */
    LATCH_WAITS,

    LATCH_MAY_BE_ARMED,
    LATCH_PREPARED
};

/* What the leader has found when it read everything about a latch for `noctuactl dns prepare`. */
struct latch_survey_result {
    enum latch_stage stage;
    /* Tells people what the latch's setup still lacks, or what the setup is waiting for. */
    char words[REASON_SIZE];

    /* With LATCH_NEEDS_ADMIN, and with LATCH_PREPARED if the timer was asked for; else NULL. */
    const char *script;
    uint64_t follows_ms; /* how soon Route 53 should follow the latch */
};

/* If something couldn't be read, `error` says what, and `look` is NULL. Both pointers are valid
 * only during the callback. */
typedef void (*latch_surveyed_cb)(void *context, const struct error *error,
                                  const struct latch_survey_result *look);

#endif
