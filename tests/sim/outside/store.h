/* Each service's store, such as a Redis. A program of the runbook `before_switch` makes the store
 * read-only in NOCTUA_FROM and writable in NOCTUA_TO. */
#ifndef SIM_STORE_H
#define SIM_STORE_H

#include "core/state.h"
#include "sim.h"

#define STORE_RUNBOOK "prepare-region"
#define STORE_PREFIX "store-" /* of that runbook's programs */
#define STORE_PROGRAM STORE_PREFIX "promote.sh"

struct sim_store {
    bool exists;         /* if not, it counts as writable everywhere */
    uint32_t writable;   /* bits of regions */
    bool has_missed_run; /* the last switch came without a whole run of the runbook */
    uint64_t adoption_index, skip_number; /* the last ones that people have done by hand */
};

void store_set(struct sim *sim, uint32_t service, uint32_t region, bool is_writable);
/* After each command that is applied for the first time: what people do to the store by hand. */
void store_follow(struct sim *sim, const struct state *state, uint32_t service);
/* A person reads the open `alarms` about a watched database, and sets its roles right by hand. */
void store_heed_roles(struct sim *sim, const struct state *state, uint32_t service,
                      uint64_t alarms);

#endif
