/* Detects when something other than this service's moves also steers its replica set: another
 * service that uses the same set, or priorities that somebody else wrote into the set's config. */
#ifndef CORE_MONGO_STEER_H
#define CORE_MONGO_STEER_H

#include "core/state.h"

/* Whether the committed rosters of both services are known, and describe the same replica set. */
bool mongo_is_shared(const struct state *state, uint32_t service, uint32_t other);

/* Returns the other service of the spec that needs `fence`, which was read in this service's set.
 * Returns NONE_INDEX if no other service needs the fence, so that `adopt` may replace it. */
uint32_t mongo_fence_keeper(const struct state *state, uint32_t service, const char *fence);

/* Returns the index of the member whose priority would take the primary away from `region`. Returns
 * NONE_INDEX if there is no such member, or if the region has no electable member. */
uint32_t mongo_priority_rival(const struct mongo_facts *facts, uint32_t region);

#endif
