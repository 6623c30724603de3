/* With the feature `databases`, each service's store (store.h) is a watched database. It has
 * positions and acknowledged writes, standbys that follow over a link that may stall, and a program
 * that reads it, in place of program/query.h.
 *
 * The *source* is the region whose store has the writes that the service goes by. */
#ifndef SIM_DATABASE_H
#define SIM_DATABASE_H

#include "core/state.h"
#include "sim.h"

#define DATABASE_REGIONS 3

struct sim_database {
    /* has_us[r][origin]: the last write that was acknowledged in `origin`, of those that r has. */
    uint64_t has_us[DATABASE_REGIONS][DATABASE_REGIONS];
    uint32_t followers[DATABASE_REGIONS]; /* of each writable store */
    uint32_t active, source;
    uint64_t source_us;       /* when the source was last writable and within reach */
    bool is_gone;             /* the source isn't so now */
    uint64_t back_us, gap_us; /* when it last came back, and after how long */
    uint64_t
        current_us[DATABASE_REGIONS]; /* when each region last had all of the source's writes */
    uint64_t follows_us[DATABASE_REGIONS];     /* when each was last writable, or streamed */
    uint64_t writable_index[DATABASE_REGIONS]; /* the last log index at which each was writable */
    uint64_t restarts_until_us[DATABASE_REGIONS];
    uint64_t judged_epoch, switched_epoch;
};

bool database_is_watched(const struct sim *sim);
void database_fill_spec(const struct sim *sim, struct spec_service *service);
/* Lets the writers and the links work up to now. */
void database_advance(struct sim *sim, uint32_t service);
/* A program has stopped the writes in the region, and lets its followers catch up. */
void database_drain(struct sim *sim, uint32_t service, uint32_t region);
bool database_has_all_of(const struct sim *sim, uint32_t service, uint32_t region, uint32_t other);
/* Whether the region is within `max_lag` of the source, so that it may be promoted. */
bool database_is_current(struct sim *sim, uint32_t service, uint32_t region);
/* Somebody copies the region's data to all other regions. */
void database_rebuild_from(struct sim *sim, uint32_t service, uint32_t region);
/* After each command that is applied for the first time: checks invariants 6 and 48. */
void database_judge(struct sim *sim, const struct state *state, uint32_t service);

#endif
