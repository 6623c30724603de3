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

#include <stdint.h>

#include "core/dns.h"
#include "core/state.h"
#include "driver/latch.h"
#include "readings/latch_survey.h"
#include "watch/reach_watch.h"

struct latch_watch;

/* Creates the poller (poller/poller.h). */
struct latch_watch *latch_watch_create(const struct poller_options *options,
                                       const struct reach_watch *reach);
/* Returns a bitmask, by index in the spec, of the services whose latch object this node couldn't
 * write in its last test. */
uint64_t latch_watch_unwritable(const struct latch_watch *watch);

/* Reads the service's zones, latch object and health checks afresh, and passes to on_looked how far
 * the latch's setup has got (enum latch_stage). The service must have a latch, and be active in its
 * home region. The callback is called exactly once, and only after this function has returned. */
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
    bool are_pairs, are_armed; /* each is true if it holds in all of the service's zones */
    /* True if the failover pairs of all zones depend only on the latch's Route 53 health check
     * named `move`. That check then decides whether Route 53 answers with a pair's primary or
     * secondary record. */
    bool follow;
};
/* Returns true, and writes what is missing to `words`, if the latch lacks something that the setup
 * script creates: the bucket, a health check, or the failover pairs. */
bool latch_needs_setup(const struct latch_findings *found, char words[REASON_SIZE]);
/* Returns the stage of the latch's preparation, and writes what is missing to `words`. `home` is
 * the name of the service's home region. */
enum latch_stage latch_find_stage(const struct latch_findings *found, const char *home,
                                  char words[REASON_SIZE]);

#endif
