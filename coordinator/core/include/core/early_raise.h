/* The early raise. With `prepare: suspected`, Noctua scales up the likely destination of a failover
 * as soon as the active region is suspected, so that its copies (pods, tasks or instances) start
 * during `confirm`.
 *
 * An early raise is not an execution. The log entry RAISE only allows the leader to send requests
 * (executor/early_raise.h). The entry uses no epoch, and no gate depends on it, so it can't hold up
 * a failover or a person's command. A failover runs its own steps `scale`, and finds the copies
 * ready. */
#ifndef CORE_EARLY_RAISE_H
#define CORE_EARLY_RAISE_H

#include "core/policy.h"

/* Returns the region for which the leader should propose a RAISE entry now, which allows scaling
 * that region up before a failover is decided. Returns NONE_INDEX if there is none. */
uint32_t early_raise_choose(const struct state *state, const struct policy_input *input,
                            uint32_t service);

/* Returns a bitmask of the regions that the leader may now scale up to service->early_copies. A
 * region is included if a RAISE entry has named it during the open confirm window, and
 * early_raise_refusal still allows it. */
uint32_t early_raise_regions(const struct state *state, uint32_t service);

/* Returns a bitmask of the cold standbys (regions normally scaled to zero) that are being scaled up
 * before a failover is decided, and that the nodes must probe so that their checks already pass at
 * the decision. */
uint32_t early_raise_probed_regions(const struct state *state, uint32_t service);

/* Whether the region is a cold standby that the nodes probe while it is scaled up before a failover
 * is decided. Its failed probes then only show that its copies (pods, tasks or instances) haven't
 * started yet. */
static inline bool early_raise_is_starting(const struct state *state, uint32_t service,
                                           uint32_t region) {
    return region < REGION_MAX && (early_raise_probed_regions(state, service) >> region & 1) != 0;
}

/* Writes the ID (eid) with which a standby's capacity is marked when it is scaled up before a
 * failover is decided. The ID has the service's next epoch, and a step index that no step `scale`
 * or `lower` (scaling up or down) has. So a delayed step `lower` of an earlier operation finds a
 * newer mark and changes nothing, but the next operation may still scale the region down. */
void early_raise_eid(const struct state *state, uint32_t service, char eid[EID_SIZE]);

#endif
