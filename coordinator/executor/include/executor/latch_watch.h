/* What a node knows of latches: whether it may write the object. And what the leader knows: beside
 * the object and the records, which the inspector reads, whether this node may write the object,
 * and whether Route 53's checkers can read it. All of that is told, and stands in the way of no
 * move. And the look at everything that prepares a latch. */
#ifndef EXECUTOR_LATCH_WATCH_H
#define EXECUTOR_LATCH_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "core/state.h"
#include "driver/latch.h"
#include "poller/poller.h"

/* Of one service. */
struct latch_reading {
    uint64_t write_ms;                 /* CLOCK_BOOTTIME of the last answer; 0: none yet */
    char write[REASON_SIZE];           /* why this node can't write the object; "": it can */
    uint64_t checks_ms;                /* as above */
    char checks[REASON_SIZE];          /* what is wrong with the checks; "": nothing */
    char move_id[LATCH_CHECK_ID_SIZE]; /* the check that is to move traffic; "": there is none */
    char silence[REASON_SIZE]; /* why the last question about them had no answer; "": it had */
};

/* What is to be done next. */
enum latch_stage {
    LATCH_NEEDS_ADMIN,  /* the script */
    LATCH_NEEDS_OBJECT, /* Noctua writes it */
    LATCH_WAITS,        /* for checkers, or for what `words` says */
    LATCH_MAY_BE_ARMED,
    LATCH_PREPARED
};

struct latch_look {
    enum latch_stage stage;
    char words[REASON_SIZE]; /* what is missing, or why it waits */
    struct buffer script;    /* of NEEDS_ADMIN */
};

struct latch_watch;

/* Creates the poller (poller/poller.h). The caller closes the drivers. */
struct latch_watch *latch_watch_create(const struct poller_options *options,
                                       struct driver *const drivers[TARGET_KIND_COUNT]);
/* Bits of places in the spec: services whose object this node couldn't write when it last tried. */
uint64_t latch_watch_unwritable(const struct latch_watch *watch);
/* NULL: nothing yet. */
const struct latch_reading *latch_watch_find(const struct latch_watch *watch, const char *service);

/* Fires once, never from inside the call. error: what couldn't be read, and look NULL. Nothing
 * outlives the call. */
typedef void (*latch_looked_cb)(void *context, const struct error *error,
                                const struct latch_look *look);
/* Reads everything anew. `service` has a latch, and is active at home. */
void latch_watch_look(struct latch_watch *watch, uint32_t service, latch_looked_cb on_looked,
                      void *context);

/* --- latch_judge.c: pure --- */

/* What is wrong with a latch's checks, in words; "": nothing. */
void latch_judge_checks(const struct latch_checks *checks, char words[REASON_SIZE]);

/* All that was read of a latch. */
struct latch_findings {
    struct driver_reading object;
    char no_bucket[REASON_SIZE]; /* there is none; "": there is */
    char write[REASON_SIZE];     /* as in latch_reading */
    struct latch_checks checks;
    uint32_t zone_count;
    bool are_pairs[ZONE_MAX], are_armed[ZONE_MAX];
    bool follow[ZONE_MAX]; /* the pairs follow the check `move`, and nothing else */
};
enum latch_stage latch_find_stage(const struct latch_findings *found, const char *home,
                                  char words[REASON_SIZE]);

#endif
