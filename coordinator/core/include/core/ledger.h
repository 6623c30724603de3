/* The ledger is the part of the state from which `noctuactl report` is made. It records each
 * outage, and the results of backups and of drills (rehearsals by a runbook). These records are
 * kept for longer than the state's events.
 *
 * From feature level 3 on, state_apply derives the ledger from other facts in the state. No
 * decision depends on the ledger. Each time in it comes from the wall clock of the leader that
 * proposed the log entry. */
#ifndef CORE_LEDGER_H
#define CORE_LEDGER_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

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
};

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
