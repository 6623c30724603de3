/* Who else changes a replica set: an operator that writes its config, or another service. */
#ifndef CORE_MONGO_STEER_H
#define CORE_MONGO_STEER_H

#include "core/state.h"

/* Whether the committed members of both services' sets are known, and show one and the same set. */
bool mongo_is_shared(const struct state *state, uint32_t service, uint32_t other);

/* The other service of the spec that needs `fence`, which was read in this service's set.
 * NONE_INDEX: no other service needs the fence, so `adopt` may replace it. */
uint32_t mongo_fence_keeper(const struct state *state, uint32_t service, const char *fence);

/* The place of the member that would take the primary away from `region` by its priority.
 * NONE_INDEX: there is no such member, or the region has no member to elect. */
uint32_t mongo_priority_rival(const struct mongo_facts *facts, uint32_t region);

#endif
