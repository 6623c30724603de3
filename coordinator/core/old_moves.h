/* The rules for moves that were opened below feature level 4. Entries that are already in the Raft
 * log must have the same effect whenever they are applied, so the behaviour of these functions must
 * never change. core/move.h has the current rules. */
#ifndef CORE_OLD_MOVES_H
#define CORE_OLD_MOVES_H

#include "apply/apply.h"
#include "core/move.h"

/* Returns why a step of this kind must wait, or HOLD_NONE. This is move_hold_of for moves that were
 * opened below feature level 4. Only the steps `before_switch` and `switch` of an automatic move
 * ever have to wait. */
enum move_hold old_move_hold_of(const struct state *state, uint32_t service, enum step_kind kind);
/* Called at each TICK entry. Gives up a move whose switch has to wait (old_move_hold_of), if the
 * service can simply stay where it is. That requires that no database was promoted, and that the
 * active region is alive and hasn't been down lately. */
void old_move_note_time(struct apply *a, uint32_t service);
/* Whether the service's move was opened below feature level 4, and the active region is still
 * alive. In that case, if the destination is a cold standby (a region scaled to zero replicas), the
 * step `capacity` can't end as done until the standby's checks pass. */
bool old_move_keeps_users(const struct state *state, uint32_t service);
/* Whether a failover may start its other steps before its debts at DNS zones are settled. If not,
 * it must settle those debts first. */
bool old_move_passes_zone_debts(const struct state *state, uint32_t service, uint32_t to);
/* Whether the execution is an automatic move that was opened below feature level 4, has begun, and
 * is still open. Such a move counts towards the limit `max_moves`, but is added to the service's
 * recent moves only when it ends. */
bool old_move_is_uncounted(const struct execution *execution);
/* Whether the service's open move has already switched and only its scaling is unfinished, but the
 * move isn't recorded for `max_moves` yet (old_move_is_uncounted). The `cooldown` after such a move
 * hasn't started yet. */
bool old_move_only_raises(const struct service *service);
/* Records a move that has just ended, for `cooldown` and `max_moves`. */
void old_move_count(struct apply *a, uint32_t service);

#endif
