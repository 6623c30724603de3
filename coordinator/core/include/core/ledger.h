/* The ledger is the part of the state from which `noctuactl report` is made. It records each
 * outage, and the results of backups and of drills (rehearsals by a runbook). These records are
 * kept for longer than the state's events.
 *
 * From feature level 3 on, state_apply derives the ledger from other facts in the state. From level
 * 4 on, an outage ends only with an entry OUTAGE, in which the leader says what it has observed
 * (readings/outage_news.h). No decision depends on the ledger. Each time in it comes from the wall
 * clock of the leader that proposed the log entry. */
#ifndef CORE_LEDGER_H
#define CORE_LEDGER_H

#include <stdint.h>

#include "core/limits.h"

/* What showed the leader that users were served again. */
enum outage_proof {
    /* The outage lasts, or it ended below feature level 4, or the service was released. */
    OUTAGE_PROOF_NONE,
    /* Nothing could be verified. The checks pass, and nothing is known against the records. */
    OUTAGE_PROOF_LACKING,
    OUTAGE_PROOF_NAME_SERVERS, /* the name servers answered with the active region */
    OUTAGE_PROOF_REQUEST,      /* a request for the service's `public_url` succeeded */
    OUTAGE_PROOF_COUNT
};

/* What the leader's requests for `public_url` show while the checks fail. */
enum outage_url {
    OUTAGE_URL_UNTRIED,
    OUTAGE_URL_FAILS,
    OUTAGE_URL_UNKNOWN, /* it has worked, but not reliably, or the leader can't tell now */
    OUTAGE_URL_WORKS,
    /* It has worked ever since the outage began, so only the checks are wrong. */
    OUTAGE_URL_KEEPS_WORKING,
    OUTAGE_URL_COUNT
};

/* What a post-mortem needs, and only a leader can know. Each text is "" if nothing was noted. */
struct outage_notes {
    /* A check that failed in the region, and its result, such as "status 503". */
    char check[NAME_SIZE], check_code[24];
    /* The step that held a move or a repair for the longest time, and the reason. */
    char held_step[NAME_SIZE], held_error[REASON_SIZE];
    /* For about how long that step held the move. It only decides which step is kept. */
    uint64_t held_ms;
    /* Why users were not served, although the active region passed its checks. */
    char unserved[REASON_SIZE];
    enum outage_url url; /* from feature level 5 on */
};

/* A time in which users were not served (docs/topics/report.md). */
struct outage_record {
    uint64_t began_wall_ms; /* time of the first failed probe; 0 if there is no outage */
    uint64_t ended_wall_ms; /* 0 while the outage lasts */
    /* When the newly promoted primary accepted Noctua's test write. It is 0 if no member was
     * promoted. */
    uint64_t writable_wall_ms;
    /* The epoch of the last move that changed the active region during this outage. It is 0 if the
     * service stayed in its region. */
    uint64_t epoch;
    uint64_t ttl_ms; /* how long DNS caches may keep the old address after the outage */
    char service[NAME_SIZE];
    char region[NAME_SIZE]; /* the region that failed */
    /* The region that should serve the users. It is the failed region until a move switches to
     * another. */
    char active[NAME_SIZE];
    /* True if the region still answered during the outage, but failed too many requests. */
    bool of_errors;
    /* True if a move has changed the active region, but DNS doesn't send users to the new region
     * yet. */
    bool awaits_traffic;
    /* True if Noctua stopped managing the service during the outage, because a person released it.
     * The outage's real end is then unknown. */
    bool was_released;

    /* From feature level 4 on: */
    /* True if only the latch sends users to the active region, so that the records say nothing. */
    bool by_latch;
    /* True if users may not reach the active region, although no step is left to send them there.
     * Either no step has proved the records, or the leader has seen that users aren't served. */
    bool is_doubted;
    enum outage_proof proof;
    /* The earliest time at which the outage can have ended. Since then the active region has passed
     * its checks, and `awaits_traffic` hasn't changed. It is 0 while the checks don't pass. */
    uint64_t may_end_wall_ms;
    /* The epoch of the operation whose records ended the outage: a move, a repair or an adoption.
     * It is 0 if there is none. */
    uint64_t mended_epoch;
    struct outage_notes notes;

    /* From feature level 5 on: */
    bool began_unseen; /* no node saw the outage begin, so it may be older than `began_wall_ms` */
    /* The log index at which errors last turned into a death, or `public_url` stopped working; or
     * 0. */
    uint64_t worse_index;

    /* From feature level 6 on: */
    bool of_quorum; /* the region was well, but had no lease, because the group had no quorum */
};

/* Whether `public_url` works, although the checks of the users' region fail. */
static inline bool outage_url_works(const struct outage_record *outage) {
    return outage->epoch == 0 &&
           (outage->notes.url == OUTAGE_URL_WORKS || outage->notes.url == OUTAGE_URL_KEEPS_WORKING);
}

/* Returns true if a service's open outage ends as soon as the leader sees that users are served.
 * The leader then looks more often than usual. */
static inline bool outage_awaits_users(const struct outage_record *open) {
    return open->may_end_wall_ms != 0;
}

struct run_tally {
    uint32_t good, bad, missed;
};

/* Counts the backups and drills of one service that ended on one day. */
struct run_day {
    /* The day, as the number of days since 1 January 1970 in UTC. */
    uint64_t day;
    struct run_tally backups, drills;
    char service[NAME_SIZE];
};

#endif
