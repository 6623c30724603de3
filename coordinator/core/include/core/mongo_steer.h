/* A service's moves decide in which region its replica set has its primary. The functions here
 * detect two things that could interfere with that:
 *   - another service that uses the same replica set;
 *   - member priorities that somebody else wrote into the set's config. */
#ifndef CORE_MONGO_STEER_H
#define CORE_MONGO_STEER_H

#include "core/state.h"

/* Whether both services use the same replica set, according to their committed lists of members
 * (rosters). Returns false if either list isn't known. */
bool mongo_is_shared(const struct state *state, uint32_t service, uint32_t other);

/* `fence` is the fence that was read in this service's replica set. If another service of the spec
 * wrote that fence and still needs it, returns the index of that other service. Otherwise returns
 * NONE_INDEX, which means that `adopt` may replace the fence. */
uint32_t mongo_fence_keeper(const struct state *state, uint32_t service, const char *fence);

/* Returns the index of an electable member outside `region` that has a higher priority than every
 * electable member in `region`. MongoDB would move the primary to such a member. Returns NONE_INDEX
 * if there is no such member, or if the region has no electable member. */
uint32_t mongo_priority_rival(const struct mongo_facts *facts, uint32_t region);

#endif
