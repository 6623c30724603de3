/* The rules for moves that were opened below feature level 4. Entries that are already in the Raft
 * log must have the same effect whenever they are applied, so the behaviour of these functions must
 * never change. core/move.h has the current rules. */
#ifndef CORE_OLD_MOVES_H
#define CORE_OLD_MOVES_H

#include "apply/apply.h"
#include "core/move.h"

/* Like move_hold_of. Under the old rules, only the steps `before_switch` and `switch` of an
 * automatic move are ever held. */
enum move_hold old_move_hold_of(const struct state *state, uint32_t service, enum step_kind kind);
/* Called at each TICK entry. Gives up a move whose switch is being held, if nothing was promoted
 * and the origin is alive and hasn't been down lately. */
void old_move_note_time(struct apply *a, uint32_t service);
/* Whether the service's move was opened below feature level 4, and the active region is still
 * alive. In that case, if the destination is a cold standby (a region scaled to zero replicas), the
 * step `capacity` can't end as done until the standby's checks pass. */
bool old_move_keeps_users(const struct state *state, uint32_t service);
/* Whether a failover settles its debts at zones in parallel with its other steps, instead of
 * first. */
bool old_move_passes_zone_debts(const struct state *state, uint32_t service, uint32_t to);
/* Whether the execution is an open move from below feature level 4 that counts for `max_moves` but
 * hasn't been recorded yet. Such moves are recorded only when they end. */
bool old_move_is_uncounted(const struct execution *execution);
/* Whether old_move_is_uncounted holds for the service's move, and the move has switched and is now
 * only scaling up. The `cooldown` after that move hasn't started yet. */
bool old_move_only_raises(const struct service *service);
/* Records a move that has just ended, for `cooldown` and `max_moves`. */
void old_move_count(struct apply *a, uint32_t service);

#endif
