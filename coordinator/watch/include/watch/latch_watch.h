/* Checks that the latches would work if a move needed them. The findings are shown to people, and
 * never block a move.
 *
 * Every node tests whether it may write each latch's S3 object. Two pollers share that work: the
 * one in reach_watch.h tests one latch in each bucket, and this one tests the other latches. The
 * leader also reads each latch's Route 53 health checks, to learn whether Route 53's checkers can
 * read the object. The object's content and the DNS records are checked elsewhere (inspector.h).
 *
 * This header also offers latch_watch_survey, which reads everything about one latch for `noctuactl
 * dns prepare`. */
#ifndef WATCH_LATCH_WATCH_H
#define WATCH_LATCH_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "core/state.h"
#include "driver/latch.h"
#include "watch/inspector.h"
#include "watch/reach_watch.h"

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

/* The result of latch_watch_survey. */
struct latch_survey_result {
    enum latch_stage stage;
    /* Tells people what the latch's setup still lacks, or what the setup is waiting for. */
    char words[REASON_SIZE];

    /* With LATCH_NEEDS_ADMIN, and with LATCH_PREPARED if the timer was asked for; else empty. */
    struct buffer script;
    uint64_t follows_ms; /* latch_follows_ms */
};

struct latch_watch;

/* Creates the poller (poller/poller.h). */
struct latch_watch *latch_watch_create(const struct poller_options *options,
                                       const struct reach_watch *reach);
/* Returns a bitmask, by index in the spec, of the services whose latch object this node couldn't
 * write in its last test. */
uint64_t latch_watch_unwritable(const struct latch_watch *watch);
/* Gives what this node knows of the service's latch, including what the inspector has read of the
 * service's failover pairs. */
void latch_watch_find_facts(const struct latch_watch *watch, const struct inspector *inspector,
                            uint32_t service, struct latch_facts *ret);

/* Receives the result of latch_watch_survey. It is called exactly once, and only after that
 * function has returned. If something couldn't be read, `error` says what, and `look` is NULL. Both
 * pointers are valid only during the callback. */
typedef void (*latch_surveyed_cb)(void *context, const struct error *error,
                                  const struct latch_survey_result *look);
/* Reads the service's zones, latch object and health checks afresh, and passes to on_looked how far
 * the latch's setup has got (enum latch_stage). The service must have a latch, and be active in its
 * home region. */
void latch_watch_survey(struct latch_watch *watch, uint32_t service, struct latch_wish wish,
                        latch_surveyed_cb on_looked, void *context);

/* --- pure functions, in latch_judge.c --- */

/* Describes what is wrong with a latch's health checks. Writes "" if nothing is wrong. Returns true
 * if the only problem is that Route 53's checkers can't read the latch's object. */
bool latch_judge_checks(const struct latch_checks *checks, char words[REASON_SIZE]);

/* Everything that latch_watch_survey has read about a latch. */
struct latch_findings {
    struct driver_reading object;
    char no_bucket[REASON_SIZE]; /* the error if the bucket is missing; else "" */

    /* Why this node can't write the latch's object; "" if it can. */
    char write_error[REASON_SIZE];

    struct latch_checks checks;
    struct latch_wish wish;
    uint32_t zone_count;
    bool are_pairs[ZONE_MAX], are_armed[ZONE_MAX];

    /* For each zone, true if the zone's failover pairs depend only on the latch's Route 53 health
     * check named `move`. That check then decides whether Route 53 answers with a pair's primary or
     * secondary record. */
    bool follow[ZONE_MAX];
};
/* Returns true, and writes what is missing to `words`, if the latch lacks something that the setup
 * script creates: the bucket, a health check, or the failover pairs. */
bool latch_needs_setup(const struct latch_findings *found, char words[REASON_SIZE]);
/* Returns the stage of the latch's preparation, and writes what is missing to `words`. `home` is
 * the name of the service's home region. */
enum latch_stage latch_find_stage(const struct latch_findings *found, const char *home,
                                  char words[REASON_SIZE]);

#endif
