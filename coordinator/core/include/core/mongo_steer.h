/* Detects when something other than this service's moves also controls where the primary of its
 * replica set is. That can be another service that uses the same set, or priorities that somebody
 * else wrote into the set's config. */
#ifndef CORE_MONGO_STEER_H
#define CORE_MONGO_STEER_H

#include "core/state.h"

/* Whether both services use the same replica set, according to their committed lists of members
 * (rosters). Returns false if either list isn't known. */
bool mongo_is_shared(const struct state *state, uint32_t service, uint32_t other);

/* `fence` was read in this service's replica set. If another service of the spec still needs that
 * fence, returns that service. Otherwise returns NONE_INDEX, and `adopt` may then replace the
 * fence. */
uint32_t mongo_fence_keeper(const struct state *state, uint32_t service, const char *fence);

/* Returns the index of the member whose priority would take the primary away from `region`. Returns
 * NONE_INDEX if there is no such member, or if the region has no electable member. */
uint32_t mongo_priority_rival(const struct mongo_facts *facts, uint32_t region);

#endif
