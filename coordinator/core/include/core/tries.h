/* A try raises a standby, waits for its copies and its checks, and lowers it again. It moves no
 * user, so the rule for moves doesn't judge it. See "Tries" in docs/internals/protocol.md.
 *
 * The try itself is an execution with the steps `scale` and `capacity`. Opening it commits that a
 * lowering is owed (struct owed_lowering), which any leader later opens with the entry LOWER. */
#ifndef CORE_TRIES_H
#define CORE_TRIES_H

#include "core/state.h"

/* The word in a runbook's step `try` for the region that a failover would choose. */
#define TRY_ANY_STANDBY "standby"

/* A runbook may use the raised standby for this long after its try. If the standby isn't lowered
 * within the same time after that, people are told. */
#define TRY_KEPT_MS UINT64_C(3600000)

/* An AWS request whose effect was never seen is assumed to arrive within this time, or never. */
#define LOWERING_ARRIVES_MS UINT64_C(900000)

/* Returns the capacities that a try raises, as a bitmask by their indexes in the spec. */
uint32_t tries_capacities(const struct spec_service *spec);

/* Returns why no try of the region may begin now, as words for people, or NULL. This covers neither
 * the gates of a lowering, which a try must pass too, nor what only the leader has read. */
const char *tries_obstacle(const struct state *state, uint32_t service, uint32_t region);

/* Returns the region of the open try once all its copies are ready, and otherwise NONE_INDEX. The
 * nodes probe that region even if it is a cold standby. */
uint32_t tries_probed_region(const struct service *service);

/* Returns the region's last result, or NULL if it has none. */
const struct try_record *tries_find_record(const struct state *state, uint32_t service,
                                           uint32_t region);
/* Returns how long the region's copies needed to start in its last try. Returns 0 if that says
 * nothing about the next move. */
uint64_t tries_start_ms(const struct state *state, uint32_t service, uint32_t region);

/* Returns why the lowering that the service owes must wait, as words for people, or NULL. */
const char *tries_lowering_obstacle(const struct state *state, uint32_t service);
/* Whether the leader should now propose the entry LOWER for the service. */
bool tries_lowering_is_due(const struct state *state, uint32_t service, uint64_t wall_ms);

/* A lowering that arrives late can empty a region to which a move has led since. While that may
 * happen to this capacity, returns the number of copies that the move has asked for, and sets
 * *ret_region. Otherwise returns 0. */
uint32_t tries_copies_to_defend(const struct state *state, uint32_t service, uint32_t capacity,
                                uint64_t wall_ms, uint32_t *ret_region);

#endif
