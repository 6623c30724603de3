/* Rules for capacity: how many replicas ("copies") of a service a region needs before users are
 * sent there, and which regions are cold standbys. A "raise" is the scaling up that a move asks for
 * in its destination. All answers come from committed state, so apply, the executor and `status`
 * agree. See docs/topics/capacity.md. */
#ifndef CORE_CAPACITY_H
#define CORE_CAPACITY_H

#include "core/state.h"

/* Returns how many replicas a move asks for in its destination: the spec's `replicas` if given,
 * else the active region's peak, and never fewer than `minimum`. */
uint32_t capacity_wanted(const struct state *state, uint32_t service, uint32_t capacity);

/* Returns how many of the `wanted` replicas must be ready before a failover sends users to them. */
uint32_t capacity_enough(const struct spec_capacity *capacity, uint32_t wanted);

/* Whether the region is a cold standby of the service (from feature level 3 on). That is so if a
 * capacity has `standby: 0`, the service has no replica set, and every critical check skips the
 * region. No check can show that such a region works while it is idle, so a move scales it up first
 * and then waits for its checks. */
bool capacity_is_cold(const struct state *state, uint32_t service, uint32_t region);

/* Returns the cold standby that the open move is scaling up, or NONE_INDEX. */
uint32_t capacity_warming_region(const struct state *state, uint32_t service);

/* Returns a bitmask of the cold standbys that nodes must probe with every check, because the open
 * move leads to them or has just left them. */
uint32_t capacity_probed_regions(const struct state *state, uint32_t service);

/* Whether the open move is scaling up a cold standby whose checks don't pass yet. */
bool capacity_awaits_checks(const struct state *state, uint32_t service);

/* Returns the reason why the step `capacity` can't end as done, or NULL if it can. For example, the
 * active region may have become suspected while a switchover waited for its replicas. */
const char *capacity_objection(const struct state *state, uint32_t service);

/* Returns the index in the current spec of the capacity that a step scales up. The capacity is
 * found by name, because the spec may have changed since the execution ended. Returns NONE_INDEX if
 * the step isn't a `scale` step, or if the spec no longer has the capacity. */
uint32_t capacity_of_step(const struct spec_service *spec, const struct step *step);

/* Returns a bitmask, by index in the spec, of the capacities that the open execution is still
 * scaling up in the region. */
uint32_t capacity_still_raised(const struct service *service, uint32_t region);

/* Whether an execution of this kind leaves the service where it is, and may take over the
 * unfinished `scale` steps of the move that it replaces (from feature level 3 on). */
bool capacity_may_continue(const struct state *state, uint32_t service, enum execution_kind kind,
                           uint32_t to);

/* Whether the open execution has finished its own work, and only has `scale` steps left that it
 * took over from a move. */
bool capacity_only_continues(const struct execution *execution);

/* Returns the last raise in the active region, including what the open or last execution asked
 * for. */
struct raise capacity_last_raise(const struct state *state, uint32_t service);

/* Called when the group reaches feature level 3. Forgets the numbers of replicas that ended moves
 * asked for, because people were free to lower those numbers until then. Replicas that never became
 * ready still count as missing. */
void capacity_forget_old_raises(struct state *state);

#endif
