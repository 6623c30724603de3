/* The ledger is the part of the state from which `noctuactl report` is made. It records each
 * outage, and how backups and drills ended, and it keeps them for longer than events are kept. From
 * feature level 3 on, state_apply derives the ledger from other facts in the state. No decision
 * reads the ledger. All its times are by the wall clock of the leader that proposed the log
 * entry. */
#ifndef CORE_LEDGER_H
#define CORE_LEDGER_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

/* A time in which users were not served (docs/topics/report.md). */
struct outage_record {
    uint64_t began_wall_ms;    /* time of the first failed probe; 0 if there is no outage */
    uint64_t ended_wall_ms;    /* 0 while the outage lasts */
    uint64_t writable_wall_ms; /* first write of the promoted primary; 0 without a promotion */
    uint64_t epoch;            /* of the last move that switched; 0 if the service stayed */
    uint64_t ttl_ms;           /* how long DNS caches may keep the old address after the outage */
    char service[NAME_SIZE];
    char region[NAME_SIZE]; /* the region that failed */
    /* The region that should serve the users. It is the failed region until a move switches to
     * another. */
    char active[NAME_SIZE];
    bool of_errors;      /* the region answered, but failed too many requests */
    bool awaits_traffic; /* DNS doesn't send users to `active` yet */
    /* The service was released during the outage, so the outage's real end is unknown. */
    bool was_released;
};

struct run_tally {
    uint32_t good, bad, missed;
};

/* Counts the backups and drills of one service that ended on one day. */
struct run_day {
    uint64_t day; /* since 1970, in UTC */
    struct run_tally backups, drills;
    char service[NAME_SIZE];
};

#endif
