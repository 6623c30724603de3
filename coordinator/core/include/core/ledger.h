/* What `noctuactl report` needs for longer than the events are kept: each outage, and how backups
 * and drills ended. state_apply derives the ledger from other facts, from feature level 3 on, and
 * no decision reads it. Times are wall times of the leader that proposed the entry. */
#ifndef CORE_LEDGER_H
#define CORE_LEDGER_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

/* A time in which users were not served (docs/topics/report.md). */
struct outage_record {
    uint64_t began_wall_ms;    /* the first failed probe; 0: there is no outage */
    uint64_t ended_wall_ms;    /* 0: it lasts */
    uint64_t writable_wall_ms; /* a promoted primary took its first write; 0: none was promoted */
    uint64_t epoch;            /* of the last move that switched; 0: the service stayed */
    uint64_t ttl_ms;           /* for so long after the end, DNS may give the old address */
    char service[NAME_SIZE];
    char region[NAME_SIZE]; /* that failed */
    char active[NAME_SIZE]; /* that is to serve: the same, until a move switches */
    bool of_errors;         /* the region answered, and failed too many requests */
    bool awaits_traffic;    /* DNS doesn't send users to `active` yet */
    bool was_released;      /* the service was released first: the real end is not known */
};

struct run_tally {
    uint32_t good, bad, missed;
};

/* The runs of one service that ended on one day. */
struct run_day {
    uint64_t day; /* since 1970, in UTC */
    struct run_tally backups, drills;
    char service[NAME_SIZE];
};

#endif
