/* Chooses the epoch with which a service goes on after a recovery, or after another group has had
 * the service. The new epoch must exceed epochs that this group has never seen, so it comes from
 * the clock.
 *
 * Writers may keep an epoch in 31 bits, so the clock counts seconds since 2020, which lasts until
 * 2083. No group uses an epoch every second. An epoch must also stay close to the clock, or a later
 * recovery from another copy would not exceed it.
 *
 * Release 0.6.0 counted milliseconds since 1970 instead.
 * An epoch of that size is *large*, and goes on by that clock, because epochs must never fall. */
#ifndef CORE_EPOCH_H
#define CORE_EPOCH_H

#include "core/command.h"

/* Another group may go on moving a service until somebody stops it, and its fences show a move only
 * late. So a group that takes the service over leaves this many epochs to the other group. */
#define EPOCH_RIVAL_MARGIN 60

bool epoch_is_large(uint64_t epoch);

/* Returns the epoch that follows `epoch` in a recovery at the time `wall_ms`. The result rises with
 * every second, so it also exceeds the epochs of a group that the same copy has founded earlier. */
uint64_t epoch_after_recovery(uint64_t epoch, const struct command_recover *recover,
                              uint64_t wall_ms);

/* Returns the epoch of a service that is given up to the group with the incarnation `successor`.
 * `seen` is the highest epoch that is known of either group. The result is large only if it must
 * be. `group` is this group's incarnation. */
uint64_t epoch_after_giving_up(uint64_t seen, uint64_t successor, uint64_t group, uint64_t wall_ms);
/* The same below FEATURE_SMALL_EPOCHS, where the result is always large. */
uint64_t epoch_large_after_giving_up(uint64_t seen, uint64_t successor, uint64_t group,
                                     uint64_t wall_ms);

/* Returns the incarnation with which `group` takes a service back in this epoch. If two groups take
 * one service back, the group with the higher epoch gets the higher incarnation, and so goes on. */
uint64_t epoch_to_incarnation(uint64_t epoch, uint64_t group);

#endif
