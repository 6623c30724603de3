/* Rules for capacity: how many replicas ("copies") of a service a region needs before users are
 * sent there, and which regions are cold standbys (regions scaled to zero replicas while idle). A
 * "raise" is the scaling up that a move asks for in its destination. All answers come from
 * committed state, so state_apply, the executor and `status` agree. See docs/topics/capacity.md. */
#ifndef CORE_CAPACITY_H
#define CORE_CAPACITY_H

#include "core/state.h"

/* Returns how many replicas a move asks for in its destination. That is the capacity's `replicas`
 * if the spec gives it, or else the highest number of replicas that the active region has run
 * lately. The result is never below the capacity's `minimum`. */
uint32_t capacity_wanted(const struct state *state, uint32_t service, uint32_t capacity);

/* Returns how many of the `wanted` replicas must be ready before a failover sends users to them. */
uint32_t capacity_enough(const struct spec_capacity *capacity, uint32_t wanted);

/* Whether the region is a cold standby of the service: a standby that may be scaled to zero
 * replicas while it is idle (from feature level 3 on). That is so if a capacity has `standby: 0`,
 * the service has no replica set, and every critical check skips the region. No check can show that
 * such a region works while it is idle, so a move scales it up first and then waits for its
 * checks. */
bool capacity_is_cold(const struct state *state, uint32_t service, uint32_t region);

/* Returns the destination of the open move if that region is a cold standby (a region scaled to
 * zero replicas), which the move has to scale up. Otherwise returns NONE_INDEX. */
uint32_t capacity_warming_region(const struct state *state, uint32_t service);

/* Returns a bitmask of the cold standbys (regions scaled to zero replicas while idle) that the
 * nodes must now probe with every check. These are the cold standbys to which the open move leads,
 * or which it has just left. */
uint32_t capacity_probed_regions(const struct state *state, uint32_t service);

/* Whether the open move is scaling up a cold standby (a region scaled to zero replicas), and the
 * service's checks don't pass there yet. */
bool capacity_awaits_checks(const struct state *state, uint32_t service);

/* Returns why the step `capacity` must not end as done, or NULL if it may. That step waits for the
 * replicas in the destination, and conditions can change meanwhile. For example, the active region
 * may have become suspected while a switchover waited. */
const char *capacity_objection(const struct state *state, uint32_t service);

/* Returns the index in the current spec of the capacity that a step scales up. The capacity is
 * found by name, because the spec may have changed since the execution ended. Returns NONE_INDEX if
 * the step isn't a `scale` step, or if the spec no longer has the capacity. */
uint32_t capacity_of_step(const struct spec_service *spec, const struct step *step);

/* Returns a bitmask, by index in the spec, of the capacities that the open execution is still
 * scaling up in the region. */
uint32_t capacity_still_raised(const struct service *service, uint32_t region);

/* Whether a new execution of this kind may take over the unfinished `scale` steps of the move that
 * it replaces. A repair, a readmission and an adoption may do so if they leave the service in its
 * active region (from feature level 3 on). */
bool capacity_may_continue(const struct state *state, uint32_t service, enum execution_kind kind,
                           uint32_t to);

/* Whether the open execution has finished its own work, and only has `scale` steps left that it
 * took over from a move. */
bool capacity_only_continues(const struct execution *execution);

/* Returns how many replicas were last asked for in the active region (the "raise"). Unlike
 * service->raise, the result includes what the service's open or last execution asked for. */
struct raise capacity_last_raise(const struct state *state, uint32_t service);

/* Called when the group reaches feature level 3. Forgets how many replicas each ended move asked
 * for (`asked` in struct raise). Below level 3, people were free to scale down after a move, so
 * fewer replicas are no fault. The record of replicas that never became ready (`unmet`) is kept. */
void capacity_forget_old_raises(struct state *state);

#endif
