/* Turns a copy of a lost group's state into the first state of a new group. The copy comes from a
 * survivor's disk or from a backup. See "Recovery" in docs/internals/protocol.md. */
#ifndef CORE_RECOVERY_H
#define CORE_RECOVERY_H

#include "core/command.h"

/* Returns an incarnation above `last`. Like that of a bootstrapped group it follows the wall clock,
 * so it also exceeds incarnations that the copy doesn't know. The random part keeps two recoveries
 * from the same copy apart. */
uint64_t recovery_choose_incarnation(uint64_t last, uint64_t wall_ms, uint64_t random);

/* Applies FEATURE if the copy is below feature level 4, and then RECOVER. No older node can be in
 * the new group. */
enum core_error recovery_apply(struct state *state, const struct command_recover *recover,
                               uint64_t wall_ms);

#endif
