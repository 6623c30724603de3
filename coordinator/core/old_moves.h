/* The rules for moves that were opened below feature level 4. Stored entries must apply as they
 * did, so nothing here may change. core/move.h has today's rules. */
#ifndef CORE_OLD_MOVES_H
#define CORE_OLD_MOVES_H

#include "apply/apply.h"
#include "core/move.h"

/* Only `before_switch` and `switch` of an automatic move are ever held. */
enum move_hold old_move_hold_of(const struct state *state, uint32_t service, enum step_kind kind);
/* At a TICK: withdraws a held move if its origin is steady and nothing was promoted. */
void old_move_note_time(struct apply *a, uint32_t service);
/* Whether a failover's `capacity` can't end as done while its cold standby doesn't answer. */
bool old_move_keeps_users(const struct state *state, uint32_t service);
/* Whether a failover settles debts at zones beside its other steps. */
bool old_move_passes_zone_debts(const struct state *state, uint32_t service, uint32_t to);
/* Whether the execution is an open move that counts for `max_moves`, and is noted at its end. */
bool old_move_is_uncounted(const struct execution *execution);
/* Whether such a move has switched and only raises copies: its cooldown hasn't started yet. */
bool old_move_only_raises(const struct service *service);
/* Notes a move that has just ended, for `cooldown` and `max_moves`. */
void old_move_count(struct apply *a, uint32_t service);

#endif
