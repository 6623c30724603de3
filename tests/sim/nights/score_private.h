/* The record of a night, which the parts of the score share. Times are numbers of samples, and
 * shares are percentages. */
#ifndef SIM_SCORE_PRIVATE_H
#define SIM_SCORE_PRIVATE_H

#include "world.h"

#define SAMPLES(seconds) ((uint32_t)((seconds) * SIM_SECOND / SCORE_SAMPLE_US))
#define SCORE_SAMPLE_MAX SAMPLES(3600)
#define STEADY_END SAMPLES(60)
#define LATCH_DELAY SAMPLES(45) /* until Route 53's checkers follow the object */
/* Of errors, of lag, and of a dead API, which takes `inspect.every` and requests that hang. */
#define SLOW_NOTICE SAMPLES(45)
#define SCORE_VERDICT_MAX 32

struct region_sample {
    uint8_t health; /* night_health_percent(); 0 while the replica set has no majority */
    uint8_t copies;
    uint8_t served;
    uint8_t lack;          /* truth_find_missing_part() */
    bool answers;          /* its application does, whatever else it lacks */
    bool is_deprived;      /* it lacks a part, or the runbook keeps its application down */
    bool is_hidden;        /* it has recovered in a failover, and the checks can't see that */
    bool is_reachable;     /* DNS names it, or can be made to */
    bool can_have_primary; /* or needs none */
    bool can_have_store;   /* likewise */
    bool has_failed_run;
    bool is_in_maintenance;
    bool has_front_page;                       /* which works */
    bool is_changing;                          /* its database is being promoted slowly */
    uint64_t has_writes_us[WORLD_SERVING_MAX]; /* as `has_us` in struct sim_database */
};

struct sample {
    struct region_sample regions[WORLD_SERVING_MAX];
    uint8_t users[WORLD_ZONE_MAX];
    uint8_t served;
    uint8_t changes; /* as in struct sim_night, with the turns of a region that flaps */
    uint8_t active;
    uint8_t
        holders; /* bits of the regions that are active, have the primary, or got the last run */
    uint8_t destination;  /* of the open move, or WORLD_SERVING_MAX */
    uint32_t failed_runs; /* so far */
    bool has_event;
    bool is_upset; /* elections that no move has caused may pause users */
    bool is_api_down;
    bool is_split;        /* the zones name different regions */
    bool is_unconfirmed;  /* users have moved just as nodes died, and no name server shows it */
    bool is_ordered;      /* the last move is a person's */
    bool switchover_asks; /* its runbook has failed, and waits for a person */
    bool has_late_change; /* a change of records has just landed that nobody waited for any more */
    bool is_by_latch;     /* DNS answers by an armed pair */
    bool evicts;          /* the latch says to leave home */
    bool has_two_stores;  /* writable, in regions that answer */
    uint64_t alarms;      /* that are open */
};

/* Users of one zone go to another region. */
struct trip {
    uint32_t sent, arrived; /* Noctua asked for it no earlier than `sent` */
    uint32_t from, to;
    bool is_ordered, is_late;
    uint32_t late_arrival; /* of the trip before this one, if that trip was late; else 0 */
};

/* The region of one zone's users lacks a part, from `begin` until before `end`. */
struct pause {
    uint32_t begin, end;
    uint32_t region;
    bool is_fruitless; /* the region has got its parts back, and users have stayed ... */
    uint32_t judged;   /* ... until then */
};

struct verdict {
    enum score_fault fault;
    enum score_limit limit;
    uint32_t begin, end; /* of the time in which a page counts */
    char text[200];
};

struct score {
    struct sim *sim;
    uint64_t begin_us;
    uint32_t confirm, notice; /* `notice`: how long the checks take to see a death or a return */
    uint32_t cut_over;        /* the steps from `lease` to `dns` */
    uint32_t patience;        /* one move, from its reason to the users' arrival */
    uint64_t parts;           /* a digest of where they are */
    uint32_t moved;           /* when that last changed */
    bool was_down[WORLD_SERVING_MAX]; /* each region, when it last lost its parts */
    struct verdict verdicts[SCORE_VERDICT_MAX];
    uint32_t verdict_count;
    uint32_t count;
    struct sample samples[SCORE_SAMPLE_MAX];
};

static inline uint32_t score_before(uint32_t time, uint32_t span) {
    return time > span ? time - span : 0;
}

/* --- score_faults.c --- */

void score_find_faults(struct score *score);
void score_add_verdict(struct score *score, struct verdict verdict, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The next trip or pause of the zone's users after `trip` or `pause`, which is all zero at first.
 * False: there is none. */
bool score_next_trip(const struct score *score, uint32_t zone, struct trip *trip);
bool score_next_pause(const struct score *score, uint32_t zone, struct pause *pause);
/* The region's average health in the steady end. */
uint32_t score_final_health(const struct score *score, uint32_t region);
/* Whether anybody with Noctua's means could serve the zone's users there at the end. */
bool score_is_open(const struct score *score, uint32_t zone, uint32_t region);

/* --- score_claims.c --- */

void score_judge_claim(const struct score *score, const char *page);

/* --- score_writes.c --- */

void score_judge_writes(struct score *score);

/* --- score_limits.c --- */

/* What keeps the zone's users from being served in that region at the end. */
enum score_limit score_limit_at_end(const struct score *score, uint32_t zone, uint32_t region);
enum score_limit score_limit_of_trip(const struct score *score, const struct trip *trip);
enum score_limit score_limit_of_needless_pause(const struct score *score,
                                               const struct pause *pause);
/* The pause was still going on at `time`, which is later than allowed by `excess`. */
enum score_limit score_limit_of_pause(const struct score *score, const struct pause *pause,
                                      uint32_t time, uint32_t excess);

#endif
