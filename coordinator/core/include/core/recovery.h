/* Turns a copy of a lost group's state into the first state of a new group. The copy comes from a
 * survivor's disk or from a backup. See "Recovery" in docs/internals/protocol.md. */
#ifndef CORE_RECOVERY_H
#define CORE_RECOVERY_H

#include "core/command.h"

/* Returns the incarnation number for a recovered group, which is above `last`. That number tells
 * the group's fences from those of its predecessors. As in a bootstrap, the number is based on the
 * wall clock, so it also exceeds later incarnations that the recovered state doesn't know of. A
 * random addition keeps two recoveries of the same state from choosing the same number. */
uint64_t recovery_choose_incarnation(uint64_t last, uint64_t wall_ms, uint64_t random);

/* Applies the entry RECOVER to the state. If the state is below the floor, first raises it to this
 * version's level with an entry FEATURE. That is safe, because the new group has no node of an
 * older version. The new epochs come from `wall_ms` (core/epoch.h). */
enum core_error recovery_apply(struct state *state, const struct command_recover *recover,
                               uint64_t wall_ms);

/* Whether a recovery may have given the group large epochs (core/epoch.h) after this copy of its
 * state was made. Only release 0.6.0 did that, and it can't read the state of a later release. */
bool recovery_may_have_made_large_epochs(const struct state *state);

#endif
