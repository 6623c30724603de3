/* Detects two things that would compete with a service's moves over where its replica set's primary
 * is. One is another service that uses the same set. The other is member priorities that somebody
 * else wrote into the set's config. */
#ifndef CORE_MONGO_STEER_H
#define CORE_MONGO_STEER_H

#include "core/state.h"

/* Whether both services use the same replica set, according to their committed lists of members
 * (rosters). Returns false if either list isn't known. */
bool mongo_is_shared(const struct state *state, uint32_t service, uint32_t other);

/* Returns the other service of the spec that wrote `fence` and still needs it. `fence` is what was
 * read in this service's replica set. Returns NONE_INDEX if no other service needs the fence, and
 * `adopt` may then replace it. */
uint32_t mongo_fence_keeper(const struct state *state, uint32_t service, const char *fence);

/* Returns the index of an electable member outside `region` that has a higher priority than every
 * electable member in `region`. MongoDB would move the primary to such a member. Returns NONE_INDEX
 * if there is no such member, or if the region has no electable member. */
uint32_t mongo_priority_rival(const struct mongo_facts *facts, uint32_t region);

#endif
