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

/* Whether the region is a cold standby of the service. A standby is cold
 * if both of these are true:
 *   - one of the service's capacities has `standby: 0`, so it may run no replicas there;
 *   - every critical check of the region has `standby: skip`.
 * No check can show that an idle cold standby works. So a move first scales it up, and then waits
 * for its checks to pass. */
bool capacity_is_cold(const struct state *state, uint32_t service, uint32_t region);
/* Whether the region is a cold standby whenever it isn't active. */
bool capacity_rests_cold(const struct state *state, uint32_t service, uint32_t region);

/* Returns the destination of the open move if that region is a cold standby (a region scaled to
 * zero replicas), which the move has to scale up. Otherwise returns NONE_INDEX. */
uint32_t capacity_warming_region(const struct state *state, uint32_t service);

/* Whether the open move takes the service or its users out of the region. */
bool capacity_is_being_left(const struct service *service, uint32_t region);
/* Returns a bitmask of the cold standbys that the nodes must now probe with every check, because
 * the open move leads to them or has just left them, or because the rule still waits for copies
 * that an earlier move asked for. The same holds once a try's copies are ready. Otherwise a cold
 * standby is probed only during an early raise. */
uint32_t capacity_probed_regions(const struct state *state, uint32_t service);

/* Whether the open move is scaling up a cold standby (a region scaled to zero replicas), and the
 * service's checks don't pass there yet. A try awaits the checks of any standby. */
bool capacity_awaits_checks(const struct state *state, uint32_t service);

#define CAPACITY_TRY_FAILS "all copies are ready, but the checks don't pass"
#define CAPACITY_CHECKS_FAIL                                                                       \
    "the cold standby's checks don't pass, so users stay in the active region"

/* Returns why state_apply wouldn't let the step `capacity` end as done, or NULL. From feature
 * level 5 on, the only reason is an override that holds a switchover, or the checks of a try. */
const char *capacity_objection(const struct state *state, uint32_t service);

/* Returns the index, in the current spec, of the capacity that a step `scale` scales up. The step
 * may belong to an execution that ended under an older spec, so the capacity is looked up by name.
 * Returns NONE_INDEX for other kinds of steps, or if the spec no longer has the capacity. */
uint32_t capacity_of_step(const struct spec_service *spec, const struct step *step);

/* Returns a bitmask, by index in the spec, of the capacities that the open execution is still
 * scaling up in the region. */
uint32_t capacity_still_raised(const struct service *service, uint32_t region);

/* Whether a new execution of this kind may continue the unfinished `scale` steps of the move that
 * it replaces. A repair, a readmission or an adoption may do so, provided
 * that its region `to` is the active region. */
bool capacity_may_continue(const struct state *state, uint32_t service, enum execution_kind kind,
                           uint32_t to);

/* Whether the open execution only continues the scaling that an earlier move began. That is so if
 * it has unfinished `scale` steps from that move, and has finished all its own steps. */
bool capacity_only_continues(const struct execution *execution);

/* Returns how many replicas Noctua last asked for in the active region. service->raise stores these
 * numbers too, but may lack the requests of service->execution, the open or last execution. The
 * result includes those requests. */
struct raise capacity_last_raise(const struct state *state, uint32_t service);

#endif
