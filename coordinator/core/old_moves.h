/* The rules for moves that were opened below feature level 4. Stored entries must apply as they
 * always did, so the behaviour of these functions must never change. core/move.h has the current
 * rules. */
#ifndef CORE_OLD_MOVES_H
#define CORE_OLD_MOVES_H

#include "apply/apply.h"
#include "core/move.h"

/* Like move_hold_of. Under the old rules, only the steps `before_switch` and `switch` of an
 * automatic move are ever held. */
enum move_hold old_move_hold_of(const struct state *state, uint32_t service, enum step_kind kind);
/* Called at a TICK. Withdraws a held move if its origin is steady and nothing was promoted. */
void old_move_note_time(struct apply *a, uint32_t service);
/* Whether this is an old move whose active region is still alive. The step `capacity` of such a
 * failover can't end as done while its cold standby doesn't answer. */
bool old_move_keeps_users(const struct state *state, uint32_t service);
/* Whether a failover settles its debts at zones in parallel with its other steps, instead of
 * first. */
bool old_move_passes_zone_debts(const struct state *state, uint32_t service, uint32_t to);
/* Whether the execution is an open old move that counts for `max_moves`, but hasn't been recorded
 * yet, because old moves are recorded when they end. */
bool old_move_is_uncounted(const struct execution *execution);
/* Whether such an unrecorded move has switched and is only scaling up. Its cooldown hasn't started
 * yet. */
bool old_move_only_raises(const struct service *service);
/* Records a move that has just ended, for `cooldown` and `max_moves`. */
void old_move_count(struct apply *a, uint32_t service);

#endif
