/* How many copies of a service a region needs before users come (docs/topics/capacity.md). */
#ifndef CORE_CAPACITY_H
#define CORE_CAPACITY_H

#include "core/state.h"

/* For whichever region is to take over: the spec's number, or the active region's peak. */
uint32_t capacity_wanted(const struct state *state, uint32_t service, uint32_t capacity);

/* How many of `wanted` must be ready before a failover sends users there. */
uint32_t capacity_enough(const struct spec_capacity *capacity, uint32_t wanted);

/* Whether the region is a cold standby of the service (from feature level 3 on): a capacity has
 * `standby: 0`, there is no replica set, and every critical check skips the region. Nothing can
 * vouch for such a region at rest, so a move raises it first and waits for its checks. */
bool capacity_is_cold(const struct state *state, uint32_t service, uint32_t region);

/* The cold standby that an open move is raising; NONE_INDEX: there is none. */
uint32_t capacity_warming_region(const struct state *state, uint32_t service);

/* Bits of the cold standbys that nodes probe with every check: those that an open move leads to or
 * has just left. */
uint32_t capacity_probed_regions(const struct state *state, uint32_t service);

/* Whether the open move raises a cold standby whose checks don't pass yet. */
bool capacity_awaits_checks(const struct state *state, uint32_t service);

/* What has come in between while a switchover waited for its capacity, so that the wait can't end
 * as done; NULL: nothing. */
const char *capacity_objection(const struct state *state, uint32_t service);

/* The place in today's spec of the capacity that a step raises: the spec may have changed since the
 * execution ended. NONE_INDEX: the step raises nothing, or the spec has lost the capacity. */
uint32_t capacity_of_step(const struct spec_service *spec, const struct step *step);

/* The capacities that the open execution still raises in the region, as bits of their places. */
uint32_t capacity_still_raised(const struct service *service, uint32_t region);

/* Whether an execution of this kind moves nothing, and may continue the raise of the move whose
 * place it takes (from feature level 3 on). */
bool capacity_may_continue(const struct state *state, uint32_t service, enum execution_kind kind,
                           uint32_t to);

/* Whether the open execution has done its own work, and only continues a move's raise. */
bool capacity_only_continues(const struct execution *execution);

/* The raise in the active region, including the open or last execution. */
struct raise capacity_last_raise(const struct state *state, uint32_t service);

/* When the group reaches feature level 3: forgets what ended moves asked for. People were free to
 * lower those numbers. Copies that never came are still missed. */
void capacity_forget_old_raises(struct state *state);

#endif
